#include "sim/scenario/checks.h"

#include <algorithm>
#include <utility>

#include "sim/base/parts.h"
#include "sim/base/similar_names.h"
#include "sim/protocol/checking/checker.h"
#include "sim/scenario/metrics.h"

namespace ballast {
namespace {

bool read_excepted(const Value& v, CheckSpec& check, Reader& r) {
  if (!v.is(Value::Kind::string)) return r.wrong(v, "the name of a check");
  const std::vector<std::string_view> names = check_names();
  if (std::ranges::count(names, v.text) == 0) {
    const bool is_misspelt = !v.text.contains(' ') && !closest(v.text, names).empty();
    if (is_misspelt || !needs_absent_part(v.text).empty()) return r.unknown(v.at, v.text, names);
    return r.error(
        ErrorCode::unknown_name, v.at,
        formatted("no check is called {}; `ballast list checks --all` has them all, and the "
                  "top-level list \"known_failures\" takes the failures of a program",
                  in_quotes(v.text)));
  }
  if (!check.excepts(v.text)) check.except.push_back(v.text);
  return true;
}

bool read_except(const NamedBody& named, CheckSpec& check, Reader& r) {
  if (named.body == nullptr) {
    return r.error(ErrorCode::missing_key, named.name_at,
                   R"(except needs names, as in {"except": ["log_matching"]})");
  }
  if (!named.body->is(Value::Kind::array)) return read_excepted(*named.body, check, r);
  bool good = true;
  for (const Value& each : named.body->children) good = read_excepted(each, check, r) && good;
  return good;
}

// What a user asks for as a check may be a metric, as "no_lost_writes" is.
bool report_unknown_check(const NamedBody& named, const std::vector<std::string_view>& checks,
                          Reader& r) {
  std::string sentence = formatted(
      "no check is called {}; `ballast list checks --all` has them all", in_quotes(named.name));
  std::vector<std::string_view> metrics;
  for (const ServiceMetric& each : service_metrics()) metrics.push_back(each.info.name);
  const std::string_view check = closest(named.name, checks);
  const std::string_view metric = closest(named.name, metrics);
  if (check.empty() && !metric.empty())
    sentence += formatted(R"(, and "expect" can bound the metric {})", in_quotes(metric));
  return r.error(ErrorCode::unknown_name, named.name_at, sentence, check);
}

bool read_safety_check(const NamedBody& named, CheckSpec& check, Reader& r) {
  if (find_check(named.name) == nullptr) {
    std::vector<std::string_view> names = check_names();
    names.emplace_back("except");
    if (!needs_absent_part(named.name).empty()) return r.unknown(named.name_at, named.name, names);
    return report_unknown_check(named, names, r);
  }
  if (named.body != nullptr) {
    return r.error(ErrorCode::unknown_key, named.name_at,
                   "the check " + in_quotes(named.name) + " has no options");
  }
  if (std::ranges::count(*check.safety, named.name) == 0) check.safety->emplace_back(named.name);
  return true;
}

bool read_check(const Value& v, CheckSpec& check, Reader& r) {
  const std::optional<NamedBody> named =
      read_named(v, "the name of a check, or an object with that one key", r);
  if (!named) return false;
  if (std::ranges::count(event_check_names, named->name) > 0) {
    EventCheck over_events;
    if (!read_alternative(*named, over_events, r)) return false;
    check.events.push_back(std::move(over_events));
    return true;
  }
  const Reader::Level level = r.enter(named->name);
  if (named->name == "except") return read_except(*named, check, r);
  if (named->name == Liveness::name && check.liveness) {
    return r.error(ErrorCode::duplicate, named->name_at,
                   "liveness is named twice; a run heals in one way");
  }
  std::optional<bool> is_read;
  CheckSpec::run_checks.each([&](const auto& each) {
    if (each.name == named->name) is_read = read_body(*named, (check.*each.member).emplace(), r);
  });
  return is_read ? *is_read : read_safety_check(*named, check, r);
}

}  // namespace

std::string Liveness::problem() const {
  const Liveness usual;
  if (within && timeout_multiple != usual.timeout_multiple)
    return "within and timeout_multiple both give the time limit; keep one";
  if (heal != Heal::all && share != usual.share) return "share needs \"heal\": \"all\"";
  if (heal != Heal::core &&
      (operations != usual.operations || outside_core != usual.outside_core || optional)) {
    return "operations, outside_core and optional need \"heal\": \"core\"";
  }
  return {};
}

void CheckSpec::drop_later_phases() {
  liveness.reset();
  std::erase_if(events, is_eventually);
}

bool CheckSpec::excepts(std::string_view name) const { return std::ranges::contains(except, name); }

bool CheckSpec::has(std::string_view name) const {
  return !excepts(name) && (!safety || std::ranges::contains(*safety, name));
}

bool CheckSpec::selects_safety_checks() const {
  return safety && std::ranges::any_of(checks(), [&](const CheckInfo& info) {
           return !excepts(info.name) && !std::ranges::contains(*safety, info.name);
         });
}

bool read(const Value& v, CheckSpec& check, Reader& r, const Limits&) {
  if (!v.is(Value::Kind::array)) return r.wrong(v, "a list of checks");
  check.safety.emplace();
  bool good = true;
  for (std::size_t i = 0; i < v.children.size(); ++i) {
    const Reader::Level level = r.enter(i);
    good = read_check(v.children[i], check, r) && good;
  }
  for (const Value& each : v.children) {
    const std::string& name = each.children.empty() ? each.text : each.children[0].key;
    if (!check.excepts(name)) continue;
    good = r.error(ErrorCode::conflict, each.at,
                   "the check " + in_quotes(name) + " is both named and excepted");
  }
  // A list that names only whole-run checks keeps all safety checks.
  if (check.safety->empty()) check.safety.reset();
  return good;
}

void write_json(JsonWriter& w, const CheckSpec& check) {
  const auto write_named = [&](std::string_view name, const auto& body) {
    write_json(w.begin_object().key(name), body);
    w.end_object();
  };
  w.begin_array();
  if (check.safety) {
    for (const std::string& name : *check.safety) write_json(w, name);
  } else {
    for (const CheckInfo& info : checks()) {
      if (!check.excepts(info.name)) w.value(info.name);
    }
  }
  if (!check.except.empty()) write_named("except", check.except);
  CheckSpec::run_checks.each([&](const auto& each) {
    if (check.*each.member) write_named(each.name, check.*each.member);
  });
  for (const EventCheck& each : check.events) write_json(w, each);
  w.end_array();
}

TypeInfo make_type_info(Type<CheckSpec>, const Limits&) {
  const std::vector<std::string_view> names = check_names();
  std::vector<TypeInfo> forms{TypeInfo::word(std::span(names).first(checks().size()))};
  for (const TypeInfo& info : run_check_infos()) forms.push_back(TypeInfo::named(info));
  const TypeInfo name = TypeInfo::word(names);
  forms.push_back(TypeInfo::object(
      "", "",
      {FieldInfo::required("except", TypeInfo::one_of({name, TypeInfo::list_of(name)}),
                           "Checks that stay off although they are on by default.")}));
  TypeInfo entry = TypeInfo::one_of(std::move(forms));
  entry.name = "check";
  return TypeInfo::list_of(std::move(entry));
}

std::vector<std::string_view> check_names() {
  std::vector<std::string_view> names;
  for (const CheckInfo& info : checks()) names.push_back(info.name);
  CheckSpec::run_checks.each([&](const FieldSpec& each) { names.push_back(each.name); });
  names.append_range(event_check_names);
  return names;
}

std::vector<TypeInfo> run_check_infos() {
  std::vector<TypeInfo> infos;
  CheckSpec::run_checks.each(
      [&]<class F>(const F&) { infos.push_back(type_info<typename F::Type::value_type>()); });
  for (const DescribeFunction describe : alternatives_of(Type<EventCheck>{}))
    infos.push_back(describe({}));
  return infos;
}

}  // namespace ballast
