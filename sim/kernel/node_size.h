// The memory of a node, as budget.megabytes counts it; see sim/run/README.md.
#pragma once

#include <cstdint>

namespace ballast {

// This covers an idle node's machine, its process, and what the observers keep about it. A pool of
// 10,000 endpoints takes about 80 MB before its first event.
inline constexpr std::uint64_t bytes_per_node = 8192;

}  // namespace ballast
