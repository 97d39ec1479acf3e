// What a story says about single events, as data. selection.cc, fault_selection.cc and trail.cc
// make the statements. step_wording.cc has a sentence for each kind, and claims.cc its JSON.
#pragma once

#include <optional>
#include <variant>
#include <vector>

#include "sim/output/record/trace_record.h"
#include "sim/output/story/holdings.h"

namespace ballast {

// Each statement is about one `record`. All pointers point into the EventLog, the Scenario or the
// RunOutcome, and are null only where a comment says so. A "trigger" is the arrival, timer or boot
// that began a step.
struct Statement {
  // The record is a fact, a failed assertion, or a step that left its node in a wrong state.
  struct Happened {
    const TraceRecord* trigger;  // It is null if it has left the log, or adds nothing.
  };
  // The record is an arrival of a request that was delivered twice.
  struct DeliveredTwice {
    bool is_first;
  };
  // The record is the sending of one of the answers that conflict.
  struct Answered {
    const Returned* result;
  };
  // The record is the latest election before the wrong answer.
  struct LeaderAtAnswer {
    std::uint64_t term;
    // Shows what the leader knew when another server answered. It may be null.
    const TraceRecord* last_state = nullptr;
  };
  // The record is a line in the log of a real server.
  struct Logged {};

  // The next five kinds are faults. The first two have no record.

  struct Injected {
    const Fault* fault;  // It has its actual time and nodes.
    // A pause does not outlast a crash. If one of its nodes was down meanwhile, this is the first.
    NodeId crashed_node = {};
  };
  // A run has too many faults to tell them all.
  struct UntoldFaults {
    const Fault* first;
    std::uint64_t count;
  };
  // The record is the sending of a message whose fate the scenario dictates.
  struct ScriptedMessage {
    const MessageSpec* fate;
  };
  struct Crashed {
    const TraceRecord* restart;  // It is null if the node was still down at the violation.
  };
  struct Restarted {
    const TraceRecord* state_before_crash;  // It is null if the states are not to be compared.
  };

  // The remaining kinds form the trail of an update; see trail.h. The "reader" is the server that
  // gave the wrong answer.

  // The record is the sending of the acknowledgement. The lists describe that moment.
  struct UpdateAcknowledged {
    std::vector<NodeId> reached;
    // These servers had written a record of the update, and had not lost or replaced it since.
    // The list is missing if that is unknown for some server.
    std::optional<std::vector<NodeId>> recorded_by;
  };
  // The record is the arrival of the forwarded request at the reader, which did not write it down.
  struct UpdateIgnored {};
  // The record is the wrong answer, before which no server had sent the update to the reader.
  struct UpdateNeverSent {};
  // The record is the last sending of the update to the reader.
  struct UpdateUndelivered {
    const TraceRecord* drop;  // It is null if the message had not arrived yet.
  };
  // The record is the trigger with which the reader got the update.
  struct UpdateReceived {
    const TraceRecord* write;  // It is null if the reader never wrote the update to disk.
  };
  // The record is the crash, or the trigger of the step, in which a server gave the update up.
  struct UpdateDropped {
    UpdateLoss loss;
  };
  // The record is the wrong answer, and nothing shows that the reader had given the update up.
  struct UpdateKept {
    std::optional<bool> has_record;  // See Holding.
    // This is the last message, record or state of the reader that held the update.
    const TraceRecord* last_sign;
  };
  // The record is the arrival of the message on which the reader took its role, or else answered.
  struct LastPeerMessage {
    const TraceRecord* sending;
    // It is empty if the message arrived before any server had the update, or if the sender had
    // given the update up.
    std::optional<bool> sender_had_update;
  };

  using Content =
      std::variant<Happened, DeliveredTwice, Answered, LeaderAtAnswer, Logged, Injected,
                   UntoldFaults, ScriptedMessage, Crashed, Restarted, UpdateAcknowledged,
                   UpdateIgnored, UpdateNeverSent, UpdateUndelivered, UpdateReceived, UpdateDropped,
                   UpdateKept, LastPeerMessage>;

  const TraceRecord* record;
  Content content;
  // Whether the event is one of those that together violate the property.
  bool is_witness = false;

  // Returns the fault of a statement that has no record, or else null.
  const Fault* fault() const {
    if (const auto* injected = std::get_if<Injected>(&content)) return injected->fault;
    const auto* untold = std::get_if<UntoldFaults>(&content);
    return untold == nullptr ? nullptr : untold->first;
  }
  bool tells_fault() const {
    return record == nullptr || std::holds_alternative<ScriptedMessage>(content) ||
           record->what == OccurrenceKind::crashed || std::holds_alternative<Restarted>(content);
  }
  Time at() const { return record != nullptr ? record->at : fault()->at; }
  // A fault fires between two events, and bears the number of the earlier one.
  EventId event() const {
    return record != nullptr ? record->event : EventId{fault()->after_event.value_or(0)};
  }
};

}  // namespace ballast
