// Triggers fire a fault on an event, or after another fault, instead of at a fixed time.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/fault/role_tracker.h"
#include "sim/fault/selector.h"

namespace ballast {

// The causes that a trigger can wait for. The first nine are events, named as in traces.
//   any           booted, received, fired, persisted, stated or sent
// The others are states of RoleTracker::leader_group(), and trigger when they become true.
//   uncommitted   the leader's log holds an entry that it has not committed
//   leaderless    nobody leads any more
//   two_leaders   two nodes lead, in different terms
//   candidates    two nodes stand for election at once
BALLAST_ENUM(TriggerEvent, booted, received, fired, persisted, stated, sent, dropped, flushed,
             crashed, any, uncommitted, leaderless, two_leaders, candidates);

struct When {
  TriggerEvent what = TriggerEvent::stated;
  std::string of;
  std::optional<Selector> node;
  std::uint64_t nth = 1;
  bool repeated = false;
  static constexpr std::string_view name = "when";
  static constexpr std::string_view doc =
      "Waits, from `at` on, for an event or for a state to become true. The fault fires "
      "immediately after that event, before any other event or pending flush.";
  static constexpr auto fields = Fields{
      field("what", &When::what, "The event or state; may be given alone instead of the object.")
          .needed(),
      field("of", &When::of,
            "Only this message (received, sent, dropped), timer (fired), record (persisted) or "
            "fact (stated); by default any. For persisted, it may also be the end of the path of a "
            "file that is being synced, as in \"snap/*.tmp\"."),
      field("node", &When::node, "Only events at these nodes; for sent and dropped, the sender."),
      field("nth", &When::nth, "Trigger on the nth occurrence, counted from 1.").at_least(1),
      field("repeated", &When::repeated, "Trigger on every nth occurrence instead of only once.")};
};

// Ends a fault at an event.
struct Until {
  TriggerEvent what = TriggerEvent::stated;
  std::string of;
  std::optional<Selector> node;
  std::uint64_t nth = 1;
  static constexpr std::string_view name = "until";
  static constexpr std::string_view doc =
      "Ends the fault a nanosecond after an event, or after a state becomes true. With `for`, the "
      "earlier of the two ends the fault.";
  static constexpr auto fields = Fields{
      field("what", &Until::what, "The event or state; may be given alone instead of the object.")
          .needed(),
      field("of", &Until::of, "Only this message, timer, record or fact, as for `when`."),
      field("node", &Until::node,
            "Only events at these nodes; \"trigger\" is the node whose event began the fault."),
      field("nth", &Until::nth, "End at the nth occurrence since the start of the fault.")
          .at_least(1)};

  When as_when() const { return {what, of, node, nth}; }
};

// A fault with `after` follows either the end or the start of another fault.
BALLAST_ENUM(FaultBoundary, end, start);

struct After {
  std::string fault;
  FaultBoundary point = FaultBoundary::end;
  static constexpr std::string_view name = "after";
  static constexpr std::string_view doc = "Fires after each firing of another fault.";
  static constexpr auto fields = Fields{
      field("fault", &After::fault,
            "The \"id\" of that fault; may be given alone instead of the object.")
          .needed(),
      field("point", &After::point, "Whether to follow the end or the start of that fault.")};
};

// Whether the selector matches this node now. A randomly chosen role matches every eligible node.
bool selects(const Selector& selector, NodeId node, const std::vector<Group>& groups,
             const RoleTracker& roles);

// Counts the occurrences that one fault waits for.
class Trigger {
 public:
  Trigger(When when, Time from) : when_(std::move(when)), armed_from_(from) {}

  Time armed_from() const { return armed_from_; }
  // Whether the trigger has fired and cannot fire again.
  bool is_spent() const { return !when_.repeated && match_count_ >= when_.nth; }
  bool asks_for_leader() const {
    return when_.what == TriggerEvent::leaderless || (when_.node && when_.node->asks_for_leader());
  }
  // These return the kinds of events to pass to see(), and the kinds of node reports that the
  // RoleTracker needs for this trigger.
  OccurrenceMask occurrences() const;
  FactSet facts() const;
  // Counts a matching occurrence, and returns whether the trigger fires. If the occurrence is a
  // node's report, `roles` must have received it first.
  bool see(const Occurrence& seen, const World& world, const std::vector<Group>& groups,
           const RoleTracker& roles);

 private:
  bool awaits_event() const { return when_.what < TriggerEvent::uncommitted; }
  bool state_holds(const std::vector<NodeId>& members, const RoleTracker& roles) const;
  std::string_view subject_name(const Occurrence& seen, const World& world) const;

  When when_;
  Time armed_from_;
  OccurrenceMask watched_occurrences_ = occurrences();
  std::uint64_t match_count_ = 0;
  // Whether the awaited state held at the last check. A state counts only when it becomes true.
  bool state_held_ = false;
};

}  // namespace ballast
