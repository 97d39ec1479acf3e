// What programs cost, in the units of sim/base/work_meter.h. The figures fit nodes in Python, and
// the starters of real servers. What a program computes cannot be counted, so one server may well
// cost several times as much as another for the same count.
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
// A real server takes longer to load than a node does, and does more between two calls.
constexpr std::uint64_t server_factor = 4;
// A template's command starts. That lies between the costs of a shell and of Python with an SDK.
constexpr std::uint64_t command = 50'000;
// A program does not answer within its timeout.
constexpr std::uint64_t silence(Duration timeout) {
  return static_cast<std::uint64_t>(timeout.ns / 1000);
}

}  // namespace ballast::external::work_of
