#include "sim/run/promises/event_check.h"

#include <algorithm>

#include "sim/base/json_number.h"
#include "sim/base/text.h"
#include "sim/scenario/json.h"

namespace ballast {
namespace {

std::vector<EventField> fields_of_fact(const Fact& fact) {
  if (const UserEvent* event = user_event_of(fact)) return event->fields;
  std::string json;
  JsonWriter w(json);
  fact.kind().write(w, fact);
  Problems none;
  return event_fields_of(parse_json(json, "", none).value_or(Value{}));
}

// Returns the JSON that a logged field may also stand for: 19.5 for 19.50, and "2.0" for 2.0.
std::string other_reading_of(const EventField& logged) {
  const std::string& text = *logged.as_logged;
  if (!logged.json.starts_with('"')) return text == logged.json ? "" : to_json(text);
  if (text.find_first_not_of("+-.0123456789Ee") != text.npos) return {};
  Problems ignored;
  return parse_json(text, "", ignored) ? normal_json_number(text) : "";
}

}  // namespace

std::strong_ordering EventKey::operator<=>(const EventKey& other) const {
  SIM_ASSERT(fields.size() == other.fields.size(), "the keys of one check have the same fields");
  for (std::size_t i = 0; i < fields.size(); ++i) {
    if (const auto order = fields[i].plain_value() <=> other.fields[i].plain_value(); order != 0)
      return order;
  }
  return std::strong_ordering::equal;
}

bool EventRunCheck::is_named(const StatedFact& heard, std::string_view name) const {
  if (heard.fact->name() != name || name.empty()) return false;
  if (user_event_of(*heard.fact) != nullptr) return true;
  const auto has_such_event = [&](const NodeGroup& group) {
    return std::ranges::count(group.algorithm->events, name) > 0;
  };
  return heard.node.value <= run_.scenario.server_count() &&
         std::ranges::none_of(run_.scenario.groups, has_such_event);
}

bool EventRunCheck::is_in_doubt(const EventField& field) {
  const std::pair reading{field.name, field.as_logged ? other_reading_of(field) : field.json};
  if (reading.second.empty()) return false;
  (field.as_logged ? other_readings_ : stated_values_).insert(reading);
  return other_readings_.contains(reading) && stated_values_.contains(reading);
}

std::optional<EventKey> EventRunCheck::key_of(const StatedFact& heard, const FieldNames& wanted) {
  if (has_stopped_) return std::nullopt;
  const std::vector<EventField> fields = fields_of_fact(*heard.fact);
  EventKey key;
  for (const std::string& name : wanted.names) {
    const auto found = std::ranges::find(fields, name, &EventField::name);
    if (found == fields.end()) {
      has_stopped_ = true;
      const Sentence why("{} stated {}, which has no field {}", heard.node,
                         event_words(heard.fact->name(), fields), in_quotes(name));
      cannot_judge(
          Note("missing_field", why.brief(run_.scenario.node_names())).with("field", name));
      return std::nullopt;
    }
    if (is_in_doubt(*found)) {
      has_stopped_ = true;
      const Sentence why(
          "{} stated {}; a log and the SDK spell this number differently, so it may be one key or "
          "two",
          heard.node, event_words(heard.fact->name(), fields));
      cannot_judge(Note("key_in_doubt", why.brief(run_.scenario.node_names())).with("field", name));
      return std::nullopt;
    }
    key.fields.push_back(*found);
  }
  return key;
}

void EventRunCheck::report_clash(std::string code, const std::string& promise,
                                 const Sentence& sentence, SubjectEvent subject,
                                 const EventKey& key, const EventOrigin& earlier,
                                 const EventOrigin& now) {
  if (std::exchange(has_stopped_, true)) return;
  std::vector<EventId> witnesses{earlier.event};
  if (now.event != earlier.event) witnesses.push_back(now.event);
  report_.violations.push_back({.property = std::string(property()),
                                .sentence = sentence,
                                .event = now.event,
                                .at = now.at,
                                .node = now.node,
                                .witnesses = std::move(witnesses),
                                .code = std::move(code),
                                .promise = promise,
                                .step = now.step});
  for (const EventField& field : key.fields)
    report_.violations.back().values.emplace_back(field.plain_value());
  report_.evidence.event = std::move(subject);
}

void EventRunCheck::never_stated(std::string_view event) {
  if (has_stopped_) return;
  // An application may put values into the names of its events.
  constexpr std::size_t max_listed = 8;
  std::vector<std::string> others;
  for (const Blob name : run_.world.pools().user_events.names()) {
    if (others.size() < max_listed) others.push_back(in_quotes(name.bytes()));
  }
  starve(Note("event_never_stated",
              formatted("no node stated {}{}{}", in_quotes(event),
                        others.empty() ? "" : "; among the events are ", joined(others)))
             .with("event", event));
}

void EventRunCheck::sum_up() {
  tally(judged_count_);
  report_.checks.back().is_promise = true;
}

}  // namespace ballast
