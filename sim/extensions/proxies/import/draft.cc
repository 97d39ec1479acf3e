#include "sim/extensions/proxies/import/draft.h"

#include <algorithm>
#include <charconv>
#include <ranges>

#include "sim/base/escape.h"
#include "sim/base/similar_names.h"
#include "sim/base/text.h"

namespace ballast::importing {
namespace {

// A remark shares its line with a reason, so a long directive is cut short.
std::string shortened(const std::string& text) {
  return visible(utf8(text.size() > 60 ? text.substr(0, 57) + "..." : text));
}

// Three words say which directive is meant. A later one may be a password, as in a health check.
std::string beginning_of(const Directive& directive) {
  constexpr std::size_t shown = 3;
  return joined(directive.words | std::views::take(shown) | std::ranges::to<Words>(), " ") +
         (directive.words.size() > shown ? " ..." : "");
}

}  // namespace

std::string json_of(std::string_view text) {
  std::string json;
  JsonWriter(json).value(utf8(text));
  return json;
}

std::string json_of(Duration duration) { return json_of(to_text(duration)); }

Words split(std::string_view text, std::string_view separators) {
  Words words;
  for (std::size_t at = 0; (at = text.find_first_not_of(separators, at)) != text.npos;) {
    words.emplace_back(text.substr(at, text.find_first_of(separators, at) - at));
    at += words.back().size();
  }
  return words;
}

bool is_among(std::string_view word, std::string_view list) {
  return word.find(' ') == word.npos &&
         (" " + std::string(list) + " ").find(" " + std::string(word) + " ") != list.npos;
}

bool is_host_name(std::string_view address) {
  const std::string_view host = address.substr(0, address.find(':'));
  return host.find_first_not_of("0123456789.") != host.npos && !host.starts_with('[') &&
         !is_among(host, "localhost unix") && std::count(address.begin(), address.end(), ':') < 2;
}

std::optional<std::size_t> Draft::choose(const Words& names, Position file,
                                         const std::string& noun) {
  if (names.empty() && problems.empty())
    problems.add(ErrorCode::no_data, file, "the file has no " + noun + hint_of_unread_file);
  if (names.empty()) return {};
  const bool is_plain = answers.backend.empty() && names.size() == 1;
  const auto found = is_plain ? names.begin() : std::ranges::find(names, answers.backend);
  if (found != names.end()) {
    result.backend = *found;
    return static_cast<std::size_t>(found - names.begin());
  }
  if (!problems.empty()) return {};
  Words shown = names;
  if (shown.size() > 30) shown.resize(30), shown.push_back("...");
  throw UsageError{ErrorCode::missing_argument,
                   "choose with --backend one of: " + visible(utf8(joined(shown, ", ")))};
}

std::size_t Draft::choose(const std::vector<RouteChoice>& routes) const {
  const bool has_main_route =
      std::ranges::contains(routes, true, &RouteChoice::takes_remaining_traffic);
  std::vector<const RouteChoice*> fitting;
  Words shown;
  for (const RouteChoice& each : routes) {
    shown.push_back(formatted("{} ({})", each.name, result.place(each.at)));
    if (answers.route.empty() ? each.takes_remaining_traffic == has_main_route
                              : answers.route == each.name || answers.route == shown.back() ||
                                    answers.route == std::to_string(each.at.line))
      fitting.push_back(&each);
  }
  const auto is_alike = [&](const RouteChoice* each) {
    return each->settings == fitting.front()->settings;
  };
  if (!fitting.empty() && std::ranges::all_of(fitting, is_alike))
    return static_cast<std::size_t>(fitting.front() - routes.data());
  throw UsageError{
      ErrorCode::missing_argument,
      "choose with --route the path or the line of one of: " + visible(utf8(first_few(shown, 30)))};
}

void Draft::report_unread() {
  for (const auto& [id, item] : inventory.listed) {
    if (inventory.read.contains(id)) continue;
    const bool changes_key = item.changes_path && is_among(logged_key, "path uri");
    result.remarks.emplace(
        id.at, Remark{shortened(item.name),
                      changes_key ? Fate::ignored : item.fate,
                      {changes_key ? "changes the path that the policy hashes" : item.reason}});
  }
}

void Draft::note(const Directive& from, Fate fate, const std::string& reason) {
  inventory.mark_read({from.at});
  auto found = result.remarks.find(from.at);
  if (found == result.remarks.end())
    found = result.remarks.emplace(from.at, Remark{shortened(beginning_of(from)), fate});
  Remark& remark = found->second;
  if (fate == Fate::approximated || remark.fate == Fate::harmless) remark.fate = fate;
  if (std::ranges::count(remark.reasons, reason) == 0) remark.reasons.push_back(reason);
}

void Draft::ignore(const Directive& from, const std::string& name, const std::string& reason) {
  inventory.mark_read({from.at});
  inventory.list({from.at, "ignored " + name}, name, {Fate::ignored, {}, reason});
}

void Draft::set(const std::string& path, const std::string& json, std::uint32_t line) {
  Setting* place = &config;
  for (const std::string& key : split(path, ".")) {
    const auto found = std::ranges::find(place->parts, key, &Setting::key);
    place = found != place->parts.end() ? &*found : &place->parts.emplace_back(Setting{key});
    if (place->line == 0) place->line = line;
  }
  *place = {place->key, json, line};
}

bool Draft::has(std::string_view option) const {
  return std::ranges::count(config.parts, option, &Setting::key) > 0;
}

void Draft::take(const Directive& from, const std::string& path, const std::string& json) {
  set(path, json, from.at.line);
  note(from, Fate::taken, path);
}

void Draft::take_conditions(const Directive& from, const Words& conditions) {
  Words list;
  for (const char* each : {"connect", "refused", "connect_timeout", "reset", "timeout", "status"}) {
    if (std::ranges::count(conditions, each) > 0) list.push_back(json_of(each));
  }
  take(from, "retry_on", "[" + joined(list, ", ") + "]");
}

void Draft::pin_connections() {
  set("connections", R"({"per_client": 1, "max_age": null})");
  result.assumed.push_back(
      {"assumed_persistent_connections",
       "each client keeps one TCP connection; delete \"connections\" if each request opens one"});
}

void Draft::spare_posts() {
  if (answers.posts) return set("non_idempotent", json_of(to_text(*answers.posts)));
  result.needs_posts = true;
  result.assumed.push_back({"assumed_idempotent",
                            "requests may be repeated, as a GET may and a POST may not (--posts)"});
}

void Draft::hash_by(const Directive& from, const std::string& key, const char* form) {
  logged_key = key.empty() ? "path" : key;
  if (form != nullptr) set("key_form", json_of(form), from.at.line);
  if (answers.log.empty()) {
    if (key == "client") set("hash_on", json_of(key), from.at.line);
    result.assumed.push_back({"assumed_keys", "the keys of the hash are made up (--log)"});
  }
  if (key.empty())
    note(from, Fate::approximated, "a run hashes the workload's key, or a log's path");
}

bool Draft::note_typo(const Directive& from, const Words& name, std::string_view list) {
  const Words known = split(list, " ");
  const std::vector<std::string_view> views(known.begin(), known.end());
  const std::string_view meant = closest_spelling(name.back(), views);
  if (meant.empty() || meant == name.back()) return false;
  ignore(from, joined(name, " "),
         in_quotes(utf8(name.back())) + " is unknown; did you mean " + std::string(meant) + "?");
  return true;
}

void Draft::reject(const Directive& from, std::string_view word, const std::string& expected) {
  const bool is_unset = word.find("${") != word.npos;
  problems.add(ErrorCode::wrong_value, from.at,
               visible(utf8(from.words[0])) + ": expected " + expected + ", found " +
                   (word.empty() ? "nothing" : in_quotes(utf8(word))) +
                   (is_unset ? "; the variable has no value without --env NAME" : ""));
}

std::uint64_t Draft::number(const Directive& from, std::string_view word, std::uint64_t most) {
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), value);
  if (error == std::errc{} && end == word.data() + word.size() && value <= most) return value;
  reject(from, word, "a whole number up to " + with_commas(most));
  return 0;
}

Duration Draft::duration(const Directive& from, std::string_view word, Duration unit) {
  using namespace literals;
  constexpr Duration day = 86'400_s, longest = day * 3'650;
  const std::map<std::string_view, Duration> units{
      {"", unit},     {"us", 1_us}, {"ms", 1_ms},   {"s", 1_s},      {"m", 60_s},
      {"h", 3'600_s}, {"d", day},   {"w", day * 7}, {"M", day * 30}, {"y", day * 365}};
  Duration sum;
  for (std::string_view rest = word;;) {
    std::int64_t count = 0;
    const auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), count);
    rest.remove_prefix(static_cast<std::size_t>(end - rest.data()));
    const auto found = units.find(rest.substr(0, rest.find_first_of("0123456789 ")));
    if (error != std::errc{} || count < 0 || found == units.end() ||
        count > (longest - sum) / found->second) {
      reject(from, word, "a time such as 500ms or 5s");
      return {};
    }
    sum += found->second * count;
    rest.remove_prefix(std::min(rest.size(), rest.find_first_not_of(' ', found->first.size())));
    if (rest.empty()) return sum;
  }
}

}  // namespace ballast::importing
