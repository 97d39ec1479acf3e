#include "sim/scenario/hints.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>

#include "sim/base/escape.h"
#include "sim/base/format_place.h"
#include "sim/base/similar_names.h"
#include "sim/base/text.h"
#include "sim/scenario/metrics.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/scenario.h"

namespace ballast {
namespace {

using Shape = TypeInfo::Kind;

FormatPlace place_at(const Value& document, std::string_view path) {
  static const TypeInfo format = scenario_info();
  return follow_path({&format, &document}, path);
}

// --- Unknown keys --------------------------------------------------------------------------------

bool is_key_of_programs_only(std::string_view key) {
  static const std::vector<FieldInfo> fields = programs().fields();
  return std::ranges::count(fields, key, &FieldInfo::name) > 0;
}

bool is_kind_of_fault(std::string_view key) { return std::ranges::count(AnyFault::names, key) > 0; }

bool has_kind_of_fault(const FormatPlace& place) {
  return place.pattern == "faults[]" && place.value != nullptr &&
         std::ranges::any_of(place.value->children, is_kind_of_fault, &Value::key);
}

// Returns the keys of an object, or the names of all alternatives that may stand at this place.
std::vector<std::string> keys_of(const FormatPlace& place) {
  std::vector<std::string> keys;
  for (const FieldInfo& field : place.type->fields) keys.push_back(field.name);
  if (place.type->kind != Shape::one_of) return keys;
  for (const TypeInfo& part : place.type->parts) {
    // The named objects of a variant's `config` belong to different algorithms.
    if (!part.name.empty() && (place.field == nullptr || part.name != place.field->name)) continue;
    for (const FieldInfo& field : part.fields) keys.push_back(field.name);
  }
  return keys;
}

// Returns the places directly below this one. That of a list is the element that could be added.
std::vector<FormatPlace> places_below(const FormatPlace& place) {
  static const Value no_options{Value::Kind::object};
  static const Value absent;
  if (place.type == nullptr) return {};
  const Value& given = place.value == nullptr ? absent : *place.value;
  if (place.type->kind == Shape::list)
    return {step_into(place, formatted("[{}]", given.children.size()))};
  std::vector<std::string> keys = keys_of(place);
  for (const Value& member : given.children) {
    if (place.type->kind == Shape::map && !is_comment_key(member.key)) keys.push_back(member.key);
  }
  if (place.pattern == "nodes.NAME" && command_of(given) == nullptr)
    std::erase_if(keys, is_key_of_programs_only);
  std::vector<FormatPlace> places;
  for (const std::string& key : keys) {
    FormatPlace inner = step_into(place, key);
    if (given.text == key) inner.value = &no_options;  // as in "arrivals": "closed"
    if (inner.type != nullptr) places.push_back(std::move(inner));
  }
  const bool is_body = !place.type->parts.empty() && place.type->parts[0].name == given.key;
  if (is_body && is_shortened(place) && !places.empty()) places.front().value = place.value;
  return places;
}

// --- The nearest place that has a key ------------------------------------------------------------
// The distance of a setting is the number of steps in the format's tree from the object with the
// unknown key to the object with that setting. An alternative stands in the place of its key, so
// that step is free: "poisson" is as near to the workload as "clients".
//
// The way may lead through what the document does not have, such as an alternative that it has not
// chosen, or a further element of a list. That is a detour, and only the same name counts behind
// it. Leaving the object is a detour too, because keys are more often put too high than too deep.

constexpr int detour = 2;

// A name that is only similar adds to the distance. Nothing is suggested beyond that of `none`.
int distance_of(Likeness likeness) {
  constexpr std::array distances{8, 5, 3, 2, 0};
  return distances.at(static_cast<std::size_t>(likeness));
}

struct WayToSetting {
  int distance = 0;
  Likeness needed = Likeness::synonym;
  auto operator<=>(const WayToSetting&) const = default;
};
using SettingsByWay = std::map<WayToSetting, std::vector<FormatPlace>>;

WayToSetting step_down(WayToSetting way, const FormatPlace& from, const FormatPlace& to) {
  if (to.pattern == "faults[]") return way;  // Its kinds are the alternatives.
  if (to.value == nullptr) {
    // The options of a feature that is off, such as workload.backoff, are least likely to be meant.
    if (to.type->may_be_null) return {way.distance + 3 * detour, Likeness::same};
    // A choice without a default is not made, as with the trigger of a fault.
    const bool is_choice = from.type->kind == Shape::one_of || to.type->kind == Shape::one_of;
    if (to.field == nullptr || (is_choice && to.field->default_json.empty()))
      return {way.distance + 1 + detour, Likeness::same};
  }
  return {way.distance + (to.type->kind == Shape::one_of ? 0 : 1), way.needed};
}

// Adds the settings below `parent`, but not those below the place with the path `visited`.
void add_settings(const FormatPlace& parent, WayToSetting way, std::string_view visited,
                  SettingsByWay& settings) {
  if (way.distance > distance_of(Likeness::none)) return;
  for (const FormatPlace& each : places_below(parent)) {
    const bool is_absent = each.value == nullptr;
    const bool is_new_fault =
        parent.pattern == "faults[]" && is_absent && is_kind_of_fault(each.field->name);
    // A new entry of the faults needs a kind, and an existing one cannot have a second.
    if (parent.pattern == "faults[]" &&
        (is_new_fault ? has_kind_of_fault(parent) : parent.value == nullptr))
      continue;
    if (each.field != nullptr) settings[way].push_back(each);
    // The parameters of all faults and distributions together have nearly every name.
    if (is_new_fault || (is_absent && !parent.type->definition.empty()) || each.path == visited)
      continue;
    add_settings(each, step_down(way, parent, each), {}, settings);
  }
}

SettingsByWay settings_around(const Value& document, const FormatPlace& here) {
  SettingsByWay settings;
  add_settings(here, {}, {}, settings);
  std::erase_if(settings[{}], [&](const FormatPlace& each) {
    return each.path == joined({here.path, each.field->name}, ".");
  });
  WayToSetting way{detour};
  // The keys of an element speak of that element, and not of the rest of the scenario.
  for (std::string inner = here.path; !inner.empty() && !inner.ends_with(']');) {
    const std::size_t last_step = inner.find_last_of(".[");
    const std::string outer = inner.substr(0, last_step == std::string::npos ? 0 : last_step);
    ++way.distance;
    add_settings(place_at(document, outer), way, inner, settings);
    inner = outer;
  }
  return settings;
}

struct SettingMatch {
  FormatPlace place = {};
  Likeness likeness = Likeness::none;
};

// A key may also spell out the parent of a setting, as "network_latency" does.
SettingMatch best_setting(std::string_view key, const std::vector<FormatPlace>& settings) {
  const auto match = [&](auto name_of_setting) -> SettingMatch {
    std::vector<std::string_view> names;
    for (const FormatPlace& each : settings) names.push_back(name_of_setting(each));
    const auto [name, likeness] = best_match(key, names);
    if (likeness == Likeness::none) return {};
    return {*(settings.begin() + (std::ranges::find(names, name) - names.begin())), likeness};
  };
  const SettingMatch by_name =
      match([](const FormatPlace& each) -> std::string_view { return each.field->name; });
  const SettingMatch by_path =
      match([](const FormatPlace& each) -> std::string_view { return each.path; });
  return by_path.likeness >= std::max(by_name.likeness, Likeness::synonym) ? by_path : by_name;
}

// A lasting setting such as nic.bandwidth comes before a fault, even if its name is only a synonym.
SettingMatch best_at_one_distance(std::string_view key, std::vector<FormatPlace> settings) {
  const SettingMatch any = best_setting(key, settings);
  std::erase_if(settings,
                [](const FormatPlace& each) { return each.pattern.starts_with("faults[]"); });
  const SettingMatch lasting = best_setting(key, settings);
  return lasting.likeness >= std::min(any.likeness, Likeness::synonym) ? lasting : any;
}

// Returns the nearest setting at another place, unless a key of this place is nearer.
std::optional<FormatPlace> setting_elsewhere(const Value& document, const FormatPlace& here,
                                             std::string_view key, Likeness of_key_here) {
  std::optional<FormatPlace> nearest;
  std::optional<FormatPlace> weak;
  int limit = distance_of(of_key_here);
  for (const auto& [way, settings] : settings_around(document, here)) {
    if (way.distance > limit) break;
    const auto [place, likeness] = best_at_one_distance(key, settings);
    if (here.pattern == "expect" && place.pattern != "check") continue;  // Its keys are metrics.
    // A weak likeness suffices for the options of a group or a fault, which are often misplaced.
    const bool is_option = here.pattern == "nodes.NAME"
                               ? way.distance == 1
                               : here.pattern == "faults[]" && way.distance == 0;
    if (is_option && likeness > of_key_here) weak = place;
    if (likeness < way.needed || way.distance + distance_of(likeness) > limit) continue;
    nearest = place;
    // At the same distance, only the same name replaces a similar one.
    limit = way.distance + distance_of(likeness) - (likeness == Likeness::same ? 1 : 0);
  }
  return nearest ? nearest : weak;
}

// --- The advice ----------------------------------------------------------------------------------

std::string meaning_of(const FormatPlace& setting) {
  if (setting.type == nullptr || setting.field == nullptr) return {};
  const std::string example = example_at(setting);
  return formatted("{}: {}{}", visible(setting.path), first_sentence(setting.field->doc),
                   example.empty() ? "" : " For example: " + example);
}

// Returns an empty string unless every scenario has a metric of this name.
std::string meaning_of_metric(std::string_view name) {
  for (const std::vector<MetricInfo>& metrics : {request_metric_infos(), service_metric_infos()}) {
    const auto found = std::ranges::find(metrics, name, &MetricInfo::name);
    if (found != metrics.end())
      return formatted("expect.{}: {}", name, first_sentence(std::string(found->summary)));
  }
  return {};
}

std::string meanings_of_service_metrics() {
  std::vector<std::string> lines;
  for (const ServiceMetric& each : service_metrics()) {
    if (!each.is_on_demand) lines.push_back(meaning_of_metric(each.info.name));
  }
  lines.resize(std::min(lines.size(), max_explained_names));
  return joined(lines, "\n");
}

// Explains the suggested key. If that only shares a word with the unknown one, so may others:
// "failures" is as near to "consecutive_failures" as to "failure_rate". They are explained too.
std::string meanings_of_match(const FormatPlace& here, std::string_view key, const NameMatch& match,
                              const std::vector<std::string>& valid_keys) {
  const auto meaning = [&](std::string_view name) {
    return here.pattern == "expect" ? meaning_of_metric(name)
                                    : meaning_of(step_into(here, std::string(name)));
  };
  std::string text = meaning(match.name);
  if (match.likeness != Likeness::shared_words) return text;
  for (const std::string_view other : valid_keys) {
    if (other != match.name && best_match(key, {&other, 1}).likeness == Likeness::shared_words)
      text = joined({text, meaning(other)}, "\n");
  }
  return text;
}

// A key is common if it stands under no topic, as in `ballast describe`.
void put_common_keys_first(std::vector<std::string>& keys, const FormatPlace& place) {
  std::vector<std::string> common;
  for (const FormatPlace& each : places_below(place)) {
    if (each.field != nullptr && each.field->topic.empty()) common.push_back(each.field->name);
  }
  std::ranges::stable_sort(keys, {},
                           [&](const std::string& key) { return std::ranges::find(common, key); });
}

// People often put an option of the algorithm beside `count`.
std::string options_of_group(const FormatPlace& group) {
  const FormatPlace config = step_into(group, "config");
  if (config.type == nullptr) return R"(The options of an algorithm go under "config".)";
  std::vector<std::string> options;
  for (const FieldInfo& each : config.type->fields) options.push_back(each.name);
  put_common_keys_first(options, config);
  return formatted(R"(The options of {} go under "config": {})", config.type->name,
                   first_few(options, max_explained_names));
}

// Returns a line for each key of a small object, so that a reader can choose by meaning.
std::string meanings_of_keys(const FormatPlace& object) {
  std::vector<std::string> lines;
  for (const FormatPlace& each : places_below(object)) {
    if (each.field == nullptr) continue;
    lines.push_back(formatted("{}: {}", each.field->name, first_sentence(each.field->doc)));
    if (each.field->name == "nodes" && object.pattern.starts_with("faults[]"))
      lines.back() += " Give a group, a zone, a role, or nodes, numbered from 1 across all groups.";
  }
  return lines.size() > max_explained_names ? "" : joined(lines, "\n");
}

// Other tools give the kind of a fault as a value, as in {"type": "crash", "node": 1}. Returns the
// advice for such an entry, or an empty string for any other place.
std::string advice_on_kind_as_value(const FormatPlace& fault) {
  if (fault.pattern != "faults[]" || fault.value == nullptr || has_kind_of_fault(fault)) return {};
  for (const std::string_view key : {"type", "kind", "action", "fault", "event"}) {
    const Value* value = member_at_place(fault, key);
    const std::string_view kind = value == nullptr ? "" : closest(value->text, AnyFault::names);
    if (kind.empty()) continue;
    return "The kind of a fault is a key, and its options go inside it.\n" +
           meaning_of(step_into(fault, std::string(kind)));
  }
  return {};
}

// Returns the valid key of this place that an unknown one most likely stands for.
NameMatch best_key_here(std::string_view key, const FormatPlace& here,
                        const std::vector<std::string>& valid_keys) {
  std::vector<std::string_view> keys(valid_keys.begin(), valid_keys.end());
  if (member_at_place(here, "algorithm") != nullptr) std::erase_if(keys, is_key_of_programs_only);
  const NameMatch match = best_match(key, keys);
  // An entry cannot have a second kind.
  if (has_kind_of_fault(here) && is_kind_of_fault(match.name)) return {};
  // In "max_failover", the first word is the direction of the bound, and not the metric "max".
  constexpr std::string_view max = "max";
  const std::size_t max_at = lower(key).find(max);
  const bool shares_only_max = match.name == max && match.likeness == Likeness::shared_words;
  if (here.pattern != "expect" || !shares_only_max || max_at == std::string::npos) return match;
  return best_match(std::string(key).erase(max_at, max.size()), keys);
}

// What looks like an option of a fault may be another fault, as in {"crash": 1, "wipe_disk": true}.
std::string other_kind_of_fault(const FormatPlace& fault, std::string_view key) {
  const std::string_view kind = closest(key, AnyFault::names);
  if (kind.empty() || member_at_place(fault, kind) != nullptr) return {};
  return formatted("If you mean the fault {}, give it an entry of its own: {}", in_quotes(kind),
                   first_sentence(step_into(fault, std::string(kind)).field->doc));
}

// People also put an option of a fault beside `at`. The kind of that fault may be misnamed too.
std::string options_of_fault(const FormatPlace& fault) {
  if (fault.value == nullptr) return {};
  for (const Value& member : fault.value->children) {
    const auto [kind, likeness] = best_match(member.key, AnyFault::names);
    // "delay" is a key of every entry, but means "latency" in one without a kind.
    const bool is_other_key = member.key != kind && has_kind_of_fault(fault);
    if (likeness < Likeness::misspelled || is_other_key) continue;
    FormatPlace options = step_into(fault, std::string(kind));
    options.value = &member;
    return formatted("The options of a fault go inside it, as in {}. They are:\n{}",
                     example_at(options), meanings_of_keys(options));
  }
  return {};
}

// Points from an unknown key to the setting at another place that it stands for.
void advise_to_move(const FormatPlace& here, const Value& member, const FormatPlace& setting,
                    Problem& error) {
  KeyHelp& help = error.help;
  error.suggestion.clear();
  // Moving the name to "check" would leave the scenario with fewer checks than it has now.
  if (here.pattern == "expect" && setting.pattern == "check") {
    help.meaning =
        R"(By default, all safety checks of the algorithm run. The list "check", at the top )"
        R"(level, selects among them or adds others. To expect a violation of one, name it in )"
        "expect.property.";
    return;
  }
  if (setting.value == nullptr || member.key_at.line == 0) {
    help.move_to = setting.path;
  } else {
    error.sentence += "; the scenario already sets " + setting.path;
  }
  help.meaning = meaning_of(setting);
  // An object such as "health_check" may stand for several options.
  if (here.pattern == "nodes.NAME" && member.is(Value::Kind::object) && !is_compound(*setting.type))
    help.meaning += "\n" + options_of_group(here);
}

// Renaming is not enough for some keys of other tools, because their value means something else.
void explain_conversion(const FormatPlace& here, std::string_view key, Problem& error) {
  if (key.starts_with("rtt"))
    error.sentence += "; a latency is one way, so give half of the round trip";
  if (error.suggestion == "for" && (key.starts_with("end") || key.ends_with("at")))
    error.sentence += R"(; a fault has a duration, so subtract "at" from this time)";
  if (key.starts_with("jitter") && here.pattern.starts_with("network")) {
    error.help.meaning =
        R"(Jitter is part of the latency, as in "latency": {"uniform": ["1ms", "5ms"]}.)";
  }
}

}  // namespace

std::string ScenarioHints::example(std::string_view path) const {
  const FormatPlace place = place_at(document_, path);
  if (place.type == nullptr) return {};
  const FormatPlace parent = place_at(document_, path.substr(0, path.rfind('.')));
  if (is_shortened(parent) && !parent.written_example.empty()) return parent.written_example;
  if (!place.written_example.empty() || is_compound(*place.type)) return example_at(place);
  return is_shortened(parent) ? example_at(parent) : "";
}

void ScenarioHints::advise(std::string_view path, const Value& member, Problem& error) const {
  if (member.key == "seeds" && path == "scenario") {
    error.sentence += "; a scenario has one seed, and `sweep --seeds 1..100` runs it with many";
    return;
  }
  if (member.key == "requests" && path == "workload" && member.is(Value::Kind::number)) {
    error.sentence += R"(; their number follows from "arrivals" and the scenario's "duration")";
    return;
  }
  const FormatPlace here = place_at(document_, path == "scenario" ? "" : path);
  if (here.type == nullptr) return;
  KeyHelp& help = error.help;
  put_common_keys_first(help.valid_keys, here);
  const NameMatch match = best_key_here(member.key, here, help.valid_keys);
  error.suggestion = match.name;
  const std::string on_kind = advice_on_kind_as_value(here);
  if (!on_kind.empty() && (match.likeness < Likeness::synonym || is_kind_of_fault(match.name))) {
    error.suggestion.clear();
    help.meaning = on_kind;
  } else if (const auto setting = setting_elsewhere(document_, here, member.key, match.likeness)) {
    advise_to_move(here, member, *setting, error);
  } else if (!error.suggestion.empty()) {
    help.meaning = meanings_of_match(here, member.key, match, help.valid_keys);
  } else if (here.pattern == "nodes.NAME") {
    help.meaning = options_of_group(here);
  } else if (here.pattern == "faults[]") {
    help.meaning = joined({other_kind_of_fault(here, member.key), options_of_fault(here)}, "\n");
  } else if (here.pattern == "expect") {
    help.meaning =
        R"(A bound is written as in "p99": "<200ms". The metrics of the service include:)"
        "\n" +
        meanings_of_service_metrics();
  } else {
    help.meaning = meanings_of_keys(here);
  }
  explain_conversion(here, lower(member.key), error);
}

}  // namespace ballast
