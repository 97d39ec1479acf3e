// What a story says about single events, as data. selection.cc and trail.cc make the statements,
// and wording.cc has one function for each kind.
#pragma once

#include <variant>
#include <vector>

#include "sim/output/record/trace_record.h"

namespace ballast {

// Each statement is about one `record`. All pointers point into the EventLog, and are null only
// where a comment says so. A "trigger" is the arrival, timer or boot that began a step.
struct Statement {
  // The record is a witness. The hops lead from its step back through the messages that caused it.
  struct CausalChain {
    struct Hop {
      const TraceRecord* trigger;
      const TraceRecord* sending = nullptr;  // It is null if the chain ends with the trigger.
    };
    std::vector<Hop> hops;
  };
  // The record is an arrival of a request that was delivered twice.
  struct DeliveredTwice {
    bool is_first;
  };
  // The record is the sending of one of the answers that conflict.
  struct Answered {
    RequestId request;
  };
  // The record is the latest election before the wrong answer.
  struct LeaderAtAnswer {
    std::uint64_t term;
    bool gave_the_answer;
    // Shows what the leader knew when another server answered. It may be null.
    const TraceRecord* last_state = nullptr;
  };
  // The record is a line in the log of a real server.
  struct Logged {};
  struct Crashed {};
  struct Restarted {
    const TraceRecord* state_before_crash;  // It is null if the states are not to be compared.
  };

  // The remaining kinds form the trail of an update; see trail.h. The "reader" is the server that
  // gave the wrong answer.

  // The record is a crash that came before the update was durable.
  struct UpdateNotDurable {};
  // The record is the sending of the acknowledgement. The lists describe that moment.
  struct UpdateAcknowledged {
    const TraceRecord* trigger;
    std::vector<NodeId> reached;
    std::vector<NodeId> written_by;
  };
  // The record is the arrival of the forwarded request at the reader, which did not write it down.
  struct UpdateIgnored {};
  // The record is the wrong answer, before which no server had sent the update to the reader.
  struct UpdateNeverSent {};
  // The record is the last sending of the update to the reader.
  struct UpdateUndelivered {
    const TraceRecord* drop;  // It is null if the message was still in flight.
  };
  // The record is the trigger with which the reader got the update.
  struct UpdateReceived {
    NodeId reader;
    const TraceRecord* write;  // It is null if the reader never wrote the update to disk.
    // After this crash, message or disk write, the reader showed no sign of the update. It is null
    // if the wrong answer itself carries the update.
    const TraceRecord* gone_after;
  };
  // The record is the arrival of the message on which the reader took its role, or else answered.
  struct LastPeerMessage {
    const TraceRecord* sending;
    const TraceRecord* sender_trigger;
    bool sender_had_update;
  };

  using Content =
      std::variant<CausalChain, DeliveredTwice, Answered, LeaderAtAnswer, Logged, Crashed,
                   Restarted, UpdateNotDurable, UpdateAcknowledged, UpdateIgnored, UpdateNeverSent,
                   UpdateUndelivered, UpdateReceived, LastPeerMessage>;

  const TraceRecord* record;
  Content content;
};

}  // namespace ballast
