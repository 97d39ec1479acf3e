// The three checks over an application's own events. A scenario may list each of them several
// times. They also take registered facts, by the names that a trace shows. sim/run/promises/ has
// their code.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "sim/base/read.h"
#include "sim/base/type_info.h"

namespace ballast {

// The names of some fields of an event. A scenario gives one name, or a list.
struct FieldNames {
  std::vector<std::string> names;
};
bool read(const Value& v, FieldNames& out, Reader& r, const Limits& limits = {});
void write_json(JsonWriter& w, const FieldNames& fields);
TypeInfo make_type_info(Type<FieldNames>, const Limits&);

struct AtMostOnce {
  std::string event;
  FieldNames key;
  std::vector<std::string_view> events() const { return {event}; }
  static constexpr std::string_view name = "at_most_once";
  static constexpr std::string_view doc =
      "An event happens at most once for each key, on all nodes and across their restarts.";
  static constexpr auto fields = Fields{
      field("event", &AtMostOnce::event, "The name of the event, such as \"job_ran\".").needed(),
      field("key", &AtMostOnce::key,
            "The field that holds the key, such as \"job\", or a list of fields. With [], the "
            "event may happen once in a run.")
          .needed()};
};

struct OneHolder {
  std::string from;
  std::string until;
  FieldNames key;
  FieldNames holder;
  std::vector<std::string_view> events() const;
  std::string problem() const;
  static constexpr std::string_view name = "one_holder";
  static constexpr std::string_view doc =
      "A lock, a lease or a role has one holder at a time. A node holds it from one event until "
      "another, or until it crashes or stops. A paused node still holds it.";
  static constexpr auto fields = Fields{
      field("from", &OneHolder::from,
            "The event with which a node begins to hold. The holder may repeat it.")
          .needed(),
      field("until", &OneHolder::until,
            "The event with which that node stops. Without it, only a crash or a stop does."),
      field("key", &OneHolder::key,
            "The field of both events that says what is held, or a list of fields. By default "
            "there is one thing to hold."),
      field("holder", &OneHolder::holder,
            "The field of both events that tells apart the holders on one node, such as its "
            "threads. By default a node is one holder.")};
};

struct Eventually {
  std::string after;
  std::string event;
  FieldNames key;
  bool any_order = false;
  std::optional<Duration> within;
  std::vector<std::string_view> events() const { return {after, event}; }
  std::string problem() const;
  static constexpr std::string_view name = "eventually";
  static constexpr std::string_view doc =
      "Each event of one kind is followed by one of another kind with the same key, on any node. "
      "If some are still missing after the duration, the check heals all faults and waits for "
      "them.";
  static constexpr auto fields = Fields{
      field("after", &Eventually::after, "The event that must be followed, such as \"job_queued\".")
          .needed(),
      field("event", &Eventually::event, "The event that must follow, such as \"job_ran\".")
          .needed(),
      field("key", &Eventually::key,
            "The field that must be equal in both, or a list of fields. With [], one event follows "
            "all earlier ones.")
          .needed(),
      field("any_order", &Eventually::any_order,
            "Whether `event` also counts if it came first, as when a worker runs a job before its "
            "producer hears that it is queued. Use this only if no key is used twice."),
      field("within", &Eventually::within,
            "The time limit after the healing. By default, the wait goes on until no missing event "
            "has come for 50 inactivity timeouts, such as a server's max_timeout.")
          .at_least(1)};
};

using EventCheck = std::variant<AtMostOnce, OneHolder, Eventually>;
inline constexpr std::array event_check_names{AtMostOnce::name, OneHolder::name, Eventually::name};

// Returns the names of the events that the check reads.
std::vector<std::string_view> events_of(const EventCheck& check);
inline bool is_eventually(const EventCheck& check) {
  return std::holds_alternative<Eventually>(check);
}

}  // namespace ballast
