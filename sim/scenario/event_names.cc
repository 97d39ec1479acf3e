#include "sim/scenario/event_names.h"

#include <algorithm>

#include "sim/base/similar_names.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

std::vector<std::string_view> registered_fact_names() {
  std::vector<std::string_view> names;
  for (const FactKind* kind : fact_kinds()) {
    if (find_fact_kind(kind->name) != nullptr) names.push_back(kind->name);
  }
  return names;
}

std::vector<std::string_view> declared_event_names(const Scenario& scenario) {
  std::vector<std::string_view> names;
  for (const NodeGroup& group : scenario.groups) names.append_range(group.algorithm->events);
  names.append_range(registered_fact_names());
  return names;
}

struct EventUse {
  std::string setting;
  std::string_view name;
};

std::vector<EventUse> event_uses_in(const Scenario& scenario) {
  std::vector<EventUse> uses;
  for (std::size_t i = 0; i < scenario.faults.size(); ++i) {
    const auto add = [&](const auto& trigger) {
      if (trigger && trigger->what == TriggerEvent::stated && !trigger->of.empty())
        uses.push_back({formatted("faults.{}.{}", i, trigger->name), trigger->of});
    };
    add(scenario.faults[i].when);
    add(scenario.faults[i].until);
  }
  for (const EventCheck& check : scenario.check.events) {
    for (const std::string_view name : events_of(check))
      uses.push_back({formatted("check.{}", name_of(check)), name});
  }
  return uses;
}

// Returns a declared user event that no check reads, if `name` looks like a typing error for it.
std::string_view misspelt_event(const Scenario& scenario, std::string_view name) {
  std::vector<std::string_view> unread;
  for (const NodeGroup& group : scenario.groups) unread.append_range(group.algorithm->events);
  for (const EventCheck& check : scenario.check.events) {
    for (const std::string_view each : events_of(check)) std::erase(unread, each);
  }
  return closest_spelling(name, unread);
}

}  // namespace

bool check_event_name(const Scenario& scenario, std::string_view setting, std::string_view name,
                      Position at, Reader& r) {
  const std::vector<std::string_view> names = declared_event_names(scenario);
  if (std::ranges::contains(names, name)) return true;
  if (const std::string_view meant = misspelt_event(scenario, name); !meant.empty())
    return r.error(ErrorCode::unknown_name, at,
                   formatted("{}: no group declares the event {}", setting, in_quotes(name)),
                   meant);
  if (!scenario.all_have(Ability::declared_types)) return true;
  return r.error(
      ErrorCode::unknown_name, at,
      formatted("{}: there is no fact {}; `ballast list facts --all` shows them all, and an "
                "algorithm lists its user events in `events`",
                setting, in_quotes(name)),
      closest(name, names));
}

void note_event_names(const Scenario& scenario, const Notes& notes) {
  const std::vector<std::string_view> names = declared_event_names(scenario);
  for (const auto& [setting, name] : event_uses_in(scenario)) {
    const std::string_view meant = closest_spelling(name, names);
    if (std::ranges::count(names, name) > 0 || meant.empty()) continue;
    notes.add("undeclared_event", setting,
              formatted("names the event {}, which a program must state itself; did you mean {}?",
                        in_quotes(name), in_quotes(meant)));
  }
}

std::optional<Note> lookalike_event_warning(const Scenario& scenario, std::string_view name) {
  const FactKind* kind = find_fact_kind(name);
  if (kind == nullptr) kind = find_fact_kind(closest_spelling(name, registered_fact_names()));
  if (kind == nullptr || std::ranges::count(event_uses_in(scenario), name, &EventUse::name) > 0)
    return std::nullopt;
  const std::vector<std::string> fields(kind->field_names().begin(), kind->field_names().end());
  return Note("lookalike_event", formatted("{} is a user event, which the built-in checks do not "
                                           "hear; they know the fact {} with the fields: {}",
                                           in_quotes(name), in_quotes(kind->name), joined(fields)))
      .with("event", name)
      .with("fact", kind->name);
}

}  // namespace ballast
