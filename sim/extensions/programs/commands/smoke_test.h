// Runs an external program in a small scenario, and keeps both sides of the conversation.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/extensions/programs/program.h"
#include "sim/run/run.h"

namespace ballast {

// An event, with the program's answer and its standard error.
struct Turn {
  std::uint64_t number = 0;  // from 1
  NodeId node;
  std::string event, answer, log;
};

struct SmokeTest {
  Verdict verdict = Verdict::violated;
  std::string property;  // if violated
  std::string sentence;
  std::string scenario;             // as JSON; empty if the program failed at `hello`
  std::vector<std::string> checks;  // those that had something to judge
  std::uint64_t events = 0;         // that the program was given
  std::vector<Turn> turns;
};

// Keeps all turns, or else the first of each kind and the one that failed. Returns nothing and adds
// to the problems if the program or its options make no valid scenario.
std::optional<SmokeTest> smoke_test(const external::Launch& launch, std::uint64_t nodes,
                                    bool all_turns, Problems& problems);

}  // namespace ballast
