// An Occurrence that outlives its world. Stories, `show`, `diff` and the exports all read these.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "sim/kernel/observer.h"
#include "sim/output/text/names.h"
#include "sim/protocol/user_event.h"

namespace ballast {

struct TraceRecord {
  // Copies the numbers and the fact.
  static TraceRecord of(const Occurrence& seen);
  // Also copies the name, and writes a message as JSON of this style.
  static TraceRecord of(const Occurrence& seen, const World& world,
                        JsonWriter::Style style = JsonWriter::Style::compact);

  // Whether a handler of the node runs for this occurrence.
  bool begins_step() const {
    using enum OccurrenceKind;
    return what == received || what == fired || what == booted ||
           (what == imposed && name == sigterm_command);
  }

  // As in Occurrence.
  OccurrenceKind what = OccurrenceKind::booted;
  EventId event;
  EventId cause;
  Time at;
  NodeId node;
  Incarnation incarnation;
  NodeId peer;
  std::uint64_t message = 0;
  DropReason reason = DropReason::lost;
  std::uint64_t records = 0;
  std::optional<Fact> fact;
  std::shared_ptr<const UserEvent> user_event;  // This keeps such a fact valid after the run.

  std::uint8_t arrivals = 0;  // sent: the number of copies on their way
  std::string name;           // of the message, fact, timer or condition; the broken rule
  std::string json;           // the fields of the message
  bool is_kill = false;
  bool is_exit = false;
  bool replaces_journal = false;
  bool is_notable = false;

  // These cost more, so only the recorders that need them set them.
  std::uint64_t number = 0;          // the position among the recorder's records, from 0
  std::string text;                  // see occurrence_text()
  std::string state;                 // of the node, as JSON
  std::string state_after;           // if it begins a step: after that step
  std::optional<RequestId> request;  // sent, received: set for a request or a response
  Response response;                 // sent, received: of a response
};

// Names the nodes. A long run of them has one entry, as in {"n1..n3000", "c2"}.
std::vector<std::string> node_names(const NodeSet& nodes, const World& world);

// Describes the parts of an occurrence that enter the fingerprint: "voted for n1 in term 1".
std::string occurrence_text(const Occurrence& seen, const World& world, const Names& names);
// The same without a world. `subject` words the occurrence's message or fact, or names its timer or
// its assertion.
std::string occurrence_text(const Occurrence& seen, const std::string& subject, const Names& names);

}  // namespace ballast
