// A missed deadline is a violation only if the nodes are to blame. An excuse is a reason why they
// may not be: nobody asked them, they had no quorum, they were overloaded, or they were unlucky.
#pragma once

#include <cstdint>
#include <optional>

#include "sim/run/liveness/core.h"
#include "sim/run/run_check.h"
#include "sim/run/usage.h"

namespace ballast {

// What a check knows when the clients have not got their answers in time.
struct MissedDeadline {
  const RunView& run;

  // The remaining members are set only if the check has healed a chosen quorum, which is `core`.
  const Core* core = nullptr;
  UsageMark usage_at_healing = {};
  Duration time_without_answer = {};
  AwaitedAnswer awaited = {};
  // Whether a client has sent any request since the healing, and whether so many have failed that
  // chance does not explain it.
  bool was_asked = true;
  bool was_asked_enough = true;
  // This is false if the latest request was answered, and the clients have been idle since.
  bool has_unanswered_request = true;
  bool is_client_retrying = false;
  bool nodes_worked_on_backlog = false;
  bool nodes_held_elections = false;
  // External programs have grown so slow to simulate that any further simulation must be short.
  bool have_programs_spent_allowance = false;
};

// Whether a group that does not state its voters has members outside the core. A server may keep
// some nodes as learners, as Vault does at first, so the healed majority may be no quorum.
bool is_quorum_guessed(const RunView& run, const Core& core);

// Whether an admin command may have changed the set of voters, although no node has reported a
// change to the checks. It is false if the algorithm has a FaultTolerance, which tracks by itself
// which nodes are needed. For real servers it is true after any change, because nothing shows which
// of them know of it.
bool has_unknown_voters(const RunView& run);

// Returns why this group of real servers may lack a quorum even if all its nodes run, or else an
// empty string.
std::string why_voters_may_be_gone(const RunView& run, std::size_t group);

// No system owes progress after it has lost more than its fault model allows, as when a disk has
// lied about a sync. That concerns only the nodes that depend on the damaged one.
//
// Names a fault outside the fault model that has hit the group of this node, or a group that it may
// rely on. Clients rely on the workload's target.
std::optional<Note> fault_outside_model_of(NodeId node, const RunView& run);

}  // namespace ballast
