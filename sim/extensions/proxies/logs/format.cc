#include "sim/extensions/proxies/logs/format.h"

#include <algorithm>

#include "sim/base/text.h"

namespace ballast::logs {
namespace {

constexpr int max_tries = 1'000;  // for one line; also limits the recursion
constexpr std::string_view name_characters =
    "0123456789_abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
constexpr std::string_view letters = name_characters.substr(11);

std::string_view take_name(std::string_view& rest, std::string_view characters = name_characters) {
  const std::string_view name = rest.substr(0, rest.find_first_not_of(characters));
  rest.remove_prefix(name.size());
  return name;
}

// Takes the text between a pair of brackets, if `rest` starts with one.
std::string_view take_bracketed(std::string_view& rest, char open, char close) {
  return rest.starts_with(open) ? take_until(rest, close).substr(1) : "";
}

}  // namespace

LogFormat::LogFormat(std::string_view format) : is_json_(format.starts_with("%{+json}o")) {
  const bool is_envoy = format.find("%START_TIME") != format.npos;
  const char mark = std::ranges::count(format, '$') > std::ranges::count(format, '%') ? '$' : '%';
  format = format.substr(0, format.find_last_not_of(" \n") + 1);
  for (literal() += take_until(format, mark); !format.empty();
       literal() += take_until(format, mark)) {
    if (mark == '$') {
      add(format.starts_with('{') ? take_bracketed(format, '{', '}') : take_name(format));
    } else {
      is_envoy ? take_envoy(format) : take_haproxy(format);
    }
  }
  if (is_json_) literal() = "}";
}

// Nothing separates two fields as in $uri$args, so they count as the first.
void LogFormat::add(std::string_view name, bool is_of_envoy) {
  if (parts_.empty() || !literal().empty()) parts_.push_back({field_named(name, is_of_envoy)});
}

// DURATION% or REQ(X-ENVOY-ORIGINAL-PATH?:PATH)%
void LogFormat::take_envoy(std::string_view& rest) {
  const std::string_view name = take_name(rest);
  const std::string_view header = take_bracketed(rest, '(', ')');
  take_until(rest, '%');
  add(lower(name == "REQ" || name == "RESP" ? header.substr(header.rfind(':') + 1) : name),
      /*is_of_envoy=*/true);
}

// Tr, {+Q}r, (key)ST or [src]. Captured headers may be absent, together with their blank.
void LogFormat::take_haproxy(std::string_view& rest) {
  std::string_view key = take_bracketed(rest, '(', ')');
  const bool is_quoted = take_bracketed(rest, '{', '}').find("+Q") != rest.npos;
  const std::string name(take_bracketed(rest, '[', ']').empty() ? take_name(rest, letters) : "");
  if (is_json_) {
    if (key.empty()) return;
    literal() = (parts_.empty() ? "{\"" : ", \"") + std::string(take_until(key, ':')) + "\": ";
    return add("%" + name);
  }
  if (name == "o" || name.starts_with("hr") || name.starts_with("hs")) {
    take_name(rest, " ");
    if (rest.empty() && literal().ends_with(' ')) literal().pop_back();
    if (name == "o") return;  // it only sets flags
  }
  const std::string_view quote = is_quoted && name == "r" ? "\"" : "";
  literal() += quote;
  add("%" + name);
  literal() += quote;
}

// Gives each field the shortest value with which the rest of the line matches.
std::optional<LoggedRequest> LogFormat::match(std::size_t part, std::string_view rest,
                                              const LineFields& fields, int& tries) const {
  if (part == parts_.size()) return rest.empty() ? fields.request() : std::nullopt;
  const auto& [field, then] = parts_[part];
  for (std::size_t end = then.empty() ? rest.size() : rest.find(then);
       end != rest.npos && --tries > 0; end = rest.find(then, end + 1)) {
    const std::string_view value = rest.substr(0, end);
    const bool is_closed = then.starts_with('"') && !value.ends_with('\\');
    const bool splits_list =
        value.ends_with(',') || value.ends_with(" :") || rest.substr(end).starts_with(" : ");
    if (splits_list && then.starts_with(' ') && !then.starts_with(" :")) continue;
    if (field.role == Role::request && then == " " && value.find(" HTTP/") == value.npos) continue;
    if (LineFields more = fields; more.set(field, value)) {
      if (auto found = match(part + 1, rest.substr(end + then.size()), more, tries)) return found;
    }
    if (is_closed) break;
  }
  return {};
}

bool LogFormat::has_literals(std::string_view line) const {
  return std::ranges::all_of(parts_, [&](const Part& part) {
    const std::size_t at = line.find(part.then);
    if (at != line.npos) line.remove_prefix(at + part.then.size());
    return at != line.npos;
  });
}

std::optional<LoggedRequest> LogFormat::read(std::string_view line, std::string_view unit) const {
  if (!has_literals(line)) return {};
  for (int tries = max_tries; !line.empty() && tries > 0; take_until(line, ' ')) {
    if (!line.starts_with(opening_)) continue;
    if (auto found = match(0, line.substr(opening_.size()), LineFields(unit), tries)) return found;
  }
  return {};
}

}  // namespace ballast::logs
