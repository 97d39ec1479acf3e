// The reads-from relation: the write that each read saw, where values identify writes.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/history/weaker/consistency.h"

namespace ballast::history {

// Applies to registers and keys. An ambiguous read becomes a doubt, never a violation.
struct ReadsFrom {
  static constexpr std::uint32_t nobody = 0xFFFFFFFF;   // not a read, or ambiguous
  static constexpr std::uint32_t initial = 0xFFFFFFFE;  // a read of the initial value

  std::vector<std::uint32_t> writer;  // by operation
  std::vector<Violation> breaches;    // reads without a possible writer
  std::uint64_t breach_count = 0;
  std::vector<std::string> unchecked;
  std::vector<bool> skipped;  // by object: has appends, so is not checked
};
// `by_time`: whether a read that returned before a write was called cannot have seen it.
ReadsFrom find_writers(const History& history, bool by_time = true);

// Splits the history into sessions: the operations of one process, by call. An unknown operation
// ends its session, because it may still be running.
std::vector<OperationList> by_session(const History& history);

// "write 5 (1.2 s to 1.3 s)", and "process 3's write 5 (1.2 s to 1.3 s)"
std::string in_brief(const History& history, std::uint32_t index);
std::string with_process(const History& history, std::uint32_t index);
// "key x: " where objects have names.
std::string of_key(const History& history, std::uint32_t object);

void add_breach(ConsistencyVerdict& verdict, Violation breach);
// Sets the answer: no if there is a breach, unknown if there is a doubt, and yes otherwise.
void conclude(ConsistencyVerdict& verdict);

}  // namespace ballast::history
