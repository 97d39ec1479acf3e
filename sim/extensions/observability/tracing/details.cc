#include "sim/extensions/observability/tracing/details.h"

#include <string>

#include "sim/scenario/json.h"
#include "sim/stored/edit.h"

namespace ballast::tracing {

std::string_view DetailsOfWorld::name() const {
  if (seen_.what == OccurrenceKind::fired)
    return world_.process(seen_.node).timer_name(seen_.timer);
  return world_.pools()[seen_.payload].message_name(seen_.payload.slot);
}

MessageRole DetailsOfWorld::role() const {
  if (seen_.payload.type == Pools::request_type) return MessageRole::request;
  return seen_.payload.type == Pools::answer_type ? MessageRole::answer : MessageRole::other;
}

// JSON is the only view that all types of messages offer, those of programs too.
Value DetailsOfWorld::fields() const {
  std::string json;
  JsonWriter w(json);
  world_.pools()[seen_.payload].write_members(seen_.payload.slot, w.begin_object());
  w.end_object();
  Problems ignored;
  return parse_json(json, "message", ignored).value_or(Value{});
}

Outcome DetailsOfWorld::outcome() const {
  const auto& answers = static_cast<const Pool<Answer>&>(world_.pools()[seen_.payload]);
  return answers[seen_.payload.slot].response.outcome;
}

std::optional<Duration> DetailsOfWorld::held() const {
  const Answer* answer = payload_as<Answer>(world_.pools(), seen_.payload);
  if (answer == nullptr || answer->header.held == Duration::max()) return std::nullopt;
  return answer->header.held;
}

MessageRole DetailsOfRecord::role() const {
  if (record_.name == Request::name) return MessageRole::request;
  return record_.name == Answer::name ? MessageRole::answer : MessageRole::other;
}

Outcome DetailsOfRecord::outcome() const {
  const Value* const response =
      record_.fields != nullptr ? record_.fields->find("response") : nullptr;
  return response != nullptr ? stored::read_at(*response, "outcome", Outcome::ok) : Outcome::ok;
}

}  // namespace ballast::tracing
