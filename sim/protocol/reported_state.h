// The part of a node's state that can be derived from its facts.
#pragma once

#include <cstdint>

#include "sim/protocol/fact_ids.h"

namespace ballast {

// An algorithm's `ReportedState account() const` reports this state as the node really holds it.
// The check state_matches_facts compares it with the facts, so a node can neither change it
// silently nor restart with less than it has stated. Members that an algorithm never states stay
// empty.
struct ReportedState {
  // Durable.
  Term term;            // TermStarted
  NodeId voted_for;     // VoteGranted in this term
  LogIndex last_index;  // Appended, Truncated and SnapshotInstalled
  Ballot promised;      // Promised, Accepted and SlotAccepted
  Ballot accepted;      // Accepted: the highest ballot
  ValueDigest value;    // Accepted: the value of that ballot
  Slot last_slot;       // SlotAccepted and Checkpointed: the highest
  // Volatile; after a crash the commit index is that of the last snapshot.
  LogIndex commit_index;  // Committed
  bool leads = false;     // Elected and SteppedDown

  friend bool operator==(const ReportedState&, const ReportedState&) = default;
};

// The parts of an account, in the order in which differences are reported.
enum class ReportedPart : std::uint8_t {
  term,
  vote,
  log,
  promise,
  accepted,
  slots,
  commit,
  leadership,
  none
};

// An account as the node's facts describe it. An algorithm's own facts update it through
// FactOptions::account.
struct StatedAccount {
  ReportedState stated;
  bool on_disk = true;  // false if a crash erases the whole account
};

}  // namespace ballast
