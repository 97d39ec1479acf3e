// The wall clock. It paces progress lines and checkpoints, and keeps the limits that a user gives
// as a time. No default may depend on it, or a busy machine would give other results than an idle
// one.
#pragma once

#include <cstdint>

namespace ballast {

// Reads a monotonic clock with an arbitrary origin. A signal handler may call this.
std::uint64_t wall_milliseconds();

}  // namespace ballast
