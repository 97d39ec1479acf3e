// The interface for observing a running world. Observers have no effect on the run or its
// fingerprint.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "sim/kernel/network.h"
#include "sim/protocol/checking/fault_timeline.h"
#include "sim/protocol/fact.h"
#include "sim/protocol/host/broken_rule.h"
#include "sim/protocol/host/payload.h"

namespace ballast {

class Process;
class World;

// The kinds of observable occurrences: the first column of a trace line.
//   booted      a node started, for the first time or again, and has run on_start
//   received    a message reached its node; shown before the handler runs
//   fired       a timer went off; shown before the handler runs
//   persisted   a step wrote records; they are not durable yet
//   stated      a fact left its node
//   sent        a message left its node
//   dropped     a message will not arrive
//   flushed     a step's records became durable, and its facts and messages leave now
//   assertion_failed
//               an algorithm's ensure() failed
//   crashed, paused, resumed, cut, healed, clock_set   a fault, or its end
//   imposed, lifted   a condition of links, or one of a node, named by the sentence. A
//                     command is imposed and lifted at once.
//   corrupted  a message was damaged on its link, undetectably
//   damaged      durable records of a node, in the way that the sentence says
//   refused      a node found its journal unreadable and did not start
//   finished     a step has paid its CPU costs, and its records and effects move on
//   retransmitted
//                TCP has sent a packet to the peer again
//   logged       a real server has written the sentence to its log
//   held_up      TCP delivers or drops a message otherwise than `sent` has announced. This is part
//                of no event, so traces and all_occurrences leave it out.
//   handled      the handler of a step has returned, and the state is the one after the step. This
//                only completes the step's first occurrence, so all_occurrences leaves it out.
//   impending   the next event is about to change the node. The sentence names the event's kind.
//               This comes at least once before each event, except before a delivery or a timer,
//               whose own occurrence comes early enough. It also comes before a condition that is
//               no event, with the event 0. all_occurrences leaves it out.
enum class OccurrenceKind : std::uint8_t {
  booted,
  received,
  fired,
  persisted,
  stated,
  sent,
  dropped,
  flushed,
  assertion_failed,
  crashed,
  paused,
  resumed,
  cut,
  healed,
  clock_set,
  imposed,
  lifted,
  corrupted,
  damaged,
  refused,
  finished,
  retransmitted,
  logged,
  held_up,
  handled,
  impending
};
constexpr auto enumerators(OccurrenceKind) {
  return std::array<std::string_view, 26>{
      "booted",   "received",      "fired",     "persisted",        "stated",
      "sent",     "dropped",       "flushed",   "assertion_failed", "crashed",
      "paused",   "resumed",       "cut",       "healed",           "clock_set",
      "imposed",  "lifted",        "corrupted", "damaged",          "refused",
      "finished", "retransmitted", "logged",    "held_up",          "handled",
      "impending"};
}

using OccurrenceMask = std::uint32_t;
constexpr OccurrenceMask mask_of(OccurrenceKind s) {
  return OccurrenceMask{1} << static_cast<unsigned>(s);
}
constexpr OccurrenceMask all_occurrences = mask_of(OccurrenceKind::held_up) - 1;

struct Occurrence {
  OccurrenceKind what = OccurrenceKind::booted;
  EventId event;  // the event during which it happened
  EventId cause;  // the event that sent the message, set the timer or ran the step
  Time at;
  NodeId node;  // for links: the first sender
  Incarnation incarnation;
  NodeId peer;                           // received: the sender; else the receiver
  PayloadRef payload;                    // received, sent, dropped, corrupted: the current content
  std::uint64_t message = 0;             // the message's number, shared by its duplicates
  const Delivery* delivery = nullptr;    // sent: the outcome
  DropReason reason = DropReason::lost;  // dropped
  std::uint64_t timer_key = 0;           // fired
  std::uint32_t timer = 0;               // fired
  const Fact* fact = nullptr;            // stated
  std::string_view sentence;             // assertion_failed, imposed, lifted, damaged, crashed
  const BrokenRule* broken_rule = nullptr;   // assertion_failed
  bool is_kill = false;                      // crashed: Only the process was killed.
  bool is_exit = false;                      // crashed: The process ended without a kill.
  bool replaces_journal = false;             // persisted: A record replaces all earlier ones.
  bool is_notable = false;                   // logged: see LogLine
  Duration step;                             // clock_set
  const LinkSet* links = nullptr;            // cut, healed; imposed, lifted: of links
  const LinkCondition* condition = nullptr;  // imposed, lifted: of links
  FaultTarget target = FaultTarget::link;    // imposed, lifted
  // persisted: the number of new records; crashed: the number of lost records; damaged, refused:
  // the index of the first affected record.
  std::uint64_t records = 0;
  // The state that the algorithm shows, as JSON members; before the step for `received` and
  // `fired`, after it for all others. Empty unless the observer asked for states.
  std::string_view state;
};

// The condition of a CPU from the moment at which a step has waited for `overload_wait`,
// until no step waits. Checks treat the node as they treat one that a fault has slowed down.
inline constexpr std::string_view cpu_overloaded = "cpu_overloaded";
inline constexpr Duration overload_wait{250'000'000};

// The command that shows the beginning of a graceful stop.
inline constexpr std::string_view sigterm_command = "sigterm";

// The command that shows that routes have changed; see World::converge().
inline constexpr std::string_view rerouting = "rerouting";
inline bool is_rerouting(const Occurrence& seen) {
  return seen.what == OccurrenceKind::imposed && seen.sentence == rerouting;
}

class Observer {
 public:
  virtual ~Observer() = default;
  // The kinds of occurrences that this observer receives; queried once, when it is attached.
  virtual OccurrenceMask wants() const = 0;
  // Whether it gets `received` for requests and answers, even if it wants no other messages.
  virtual bool wants_requests() const { return false; }
  virtual bool wants_states() const { return false; }
  // Whether the observer needs the state of the next occurrence. Serialising a state can cost more
  // than the step itself, so the world asks each time.
  virtual bool wants_next_state() const { return true; }
  virtual JsonWriter::Style state_style() const { return JsonWriter::Style::compact; }
  // Appends the text that comes back as Occurrence::state; by default an object in that style.
  virtual void write_state(NodeId node, const Process& process, std::string& state) const;
  virtual void see(const Occurrence& occurrence, const World& world) = 0;
};

}  // namespace ballast
