// What programs cost, in the units of sim/base/work_meter.h. The figures are those of Python nodes
// and of the starters of real servers; results/speed.md compares them with the CPU time.
#pragma once

#include <cstdint>

#include "sim/base/time.h"

namespace ballast::external::work_of {

// A process starts, and the program loads.
constexpr std::uint64_t process = 20'000;
// A program gets an event, and answers it.
constexpr std::uint64_t answer = 40;
// A hosted program makes a system call that the simulator must serve.
constexpr std::uint64_t system_call = 20;
// A program does not answer within its timeout.
constexpr std::uint64_t silence(Duration timeout) {
  return static_cast<std::uint64_t>(timeout.ns / 1000);
}

}  // namespace ballast::external::work_of
