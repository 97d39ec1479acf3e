// A claim is something that a command has to judge, such as a check or a bound. The verdict and the
// exit code of a run, a sweep or a fix follow from its list of claims, and from nothing else.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/note.h"
#include "sim/run/exit_code.h"

namespace ballast {

//   check         a property, such as linearizable
//   assertion     one assertion of a program, by its message
//   bound         a bound of `expect`
//   command       an operator's command
//   work          something without which a pass would prove nothing, such as a successful read
//   kept_failure  an entry of a corpus, or the failure that `replay --fixed` tries
//   expectation   the verdict that a scenario expects in place of `held`
//   determinism   a repeated run gives the same result
//   completion    nobody has interrupted the command
BALLAST_ENUM(ClaimKind, check, assertion, bound, command, work, kept_failure, expectation,
             determinism, completion);

// A claim ends as met, broken or undecided. One of many runs has three more ways to say nothing,
// and only these allow a sweep to leave it out:
//
//   idle     the run gave the claim no occasion
//   exempt   its plan rules the claim out, as a random fault outside the fault model does
//   starved  the run did too little to test the claim, and nothing was owed when it ended
//
// If two parts of a run disagree, the later state in this list counts.
BALLAST_ENUM(ClaimState, idle, met, exempt, starved, undecided, broken);

struct Claim {
  ClaimKind kind = ClaimKind::check;
  std::string name;
  ClaimState state = ClaimState::undecided;
  std::optional<Note> why = {};  // A claim that is not met says why.
  // The user expects this end, as of a check that a planted bug breaks. So the claim passes.
  bool is_expected = false;

  bool is_open() const { return state == ClaimState::starved || state == ClaimState::undecided; }
  // Returns "check linearizable", which is unique within a run.
  std::string title() const;
};

Verdict verdict_of(const Claim& claim);
ExitCode exit_code_of(const Claim& claim);

template <class Claims>
Verdict verdict_of_all(const Claims& claims) {
  Verdict worst = Verdict::held;
  for (const Claim& each : claims) {
    if (worst != Verdict::violated && verdict_of(each) != Verdict::held) worst = verdict_of(each);
  }
  return worst;
}

template <class Claims>
ExitCode exit_code_of_all(const Claims& claims) {
  ExitCode code = ExitCode::held;
  for (const Claim& each : claims) code = worse(code, exit_code_of(each));
  return code;
}

// Adds a claim to the list. If that has it already, the later state of ClaimState stays.
void settle(std::vector<Claim>& claims, Claim claim);

}  // namespace ballast
