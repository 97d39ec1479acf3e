// Parses a line of an access log: by a given format, as JSON, or in a standard format of HAProxy,
// nginx or Envoy.
#include <algorithm>
#include <string>

#include "sim/base/text.h"
#include "sim/extensions/proxies/logs/format.h"
#include "sim/scenario/json.h"

namespace ballast::logs {
namespace {

// This matches Envoy's default format, and Istio's.
constexpr std::string_view envoy_format =
    R"([$start_time] "$request" $status $_ $duration_ms $upstream_service_time )"
    R"("$_" "$_" "$_" "$_" "$upstream_host"$_)";

// HAProxy's formats httplog and tcplog come first. Syslog may cut their lines short.
constexpr std::string_view standard_formats[] = {
    R"(%ci:%cp [%tr] %ft %b/%s %TR/%Tw/%Tc/%Tr/%Ta %other"%r"%other)",
    R"(%ci:%cp [%tr] %ft %b/%s %TR/%Tw/%Tc/%Tr/%Ta %other"%r)",
    "%ci:%cp [%tr] %ft %b/%s %TR/%Tw/%Tc/%Tr/%Ta %other",
    "%ci:%cp [%t] %ft %b/%s %Tw/%Tc/%Tt %other",
    envoy_format,
};

struct NginxField {
  std::string_view name;
  std::string_view value;
};

// Takes VALUE or NAME=VALUE, with or without quotes. Of the list that several tries leave, such as
// "0.001, 0.020", only the last counts.
NginxField take_field(std::string_view& rest) {
  NginxField field;
  const std::size_t mark = rest.find_first_of("=\" ");
  if (mark != std::string_view::npos && rest[mark] == '=') field.name = take_until(rest, '=');
  if (rest.starts_with('"')) {
    rest.remove_prefix(1);
    field.value = take_until(rest, '"');
    field.value.remove_prefix(field.value.rfind(' ') + 1);
    take_until(rest, ' ');
    return field;
  }
  field.value = take_until(rest, ' ');
  while (field.value.ends_with(',') || rest.starts_with(": ")) {
    if (rest.starts_with(": ")) rest.remove_prefix(2);
    field.value = take_until(rest, ' ');
  }
  return field;
}

// CLIENT - USER [DATE] "REQUEST" STATUS BYTES "REFERRER" "AGENT" FIELDS. Fields without names are
// known by their form. The request's time comes first, and the upstream's last.
std::optional<LoggedRequest> read_combined(std::string_view line, std::string_view unit) {
  const std::size_t close = line.find("] \"");
  const std::size_t open = line.rfind(" [", close);
  if (close == line.npos || open == line.npos) return {};
  const std::string_view before = line.substr(0, std::min(line.substr(0, open).rfind(" - "), open));
  if (before.size() == open && line[close - 1] == 'Z') return {};  // Envoy's, after a prefix
  std::string_view rest = line.substr(close + 3);
  LineFields fields(unit);
  const std::string_view date = line.substr(open + 2, close - open - 2);
  fields.set({Role::end}, date);
  fields.set({Role::client}, before.substr(before.rfind(' ') + 1));
  fields.set({Role::request}, take_until(rest, '"'));
  take_until(rest, ' ');
  if (rest.empty() || !fields.set({Role::status}, take_until(rest, ' '))) return {};
  take_until(rest, ' ');
  for (int i = 0; i < 2 && rest.starts_with('"'); ++i) take_field(rest);
  while (!rest.empty()) {
    const auto [name, value] = take_field(rest);
    const bool is_time = value.size() > 4 && value.find('.') == value.size() - 4;
    if (is_time && fields.set({Role::end}, value)) continue;  // $msec
    if ((name.empty() || name == "ua") && is_server_address(value)) {
      fields.set({Role::server}, value);
    } else if (!name.empty()) {
      fields.set(field_named(name), value);
    } else if (value.ends_with("ms")) {
      // Traefik ends with the duration, and its date is that of the start.
      if (fields.set({Role::total}, value)) fields.set({Role::start}, date);
    } else if (is_time) {
      fields.set({fields.has(Role::total) ? Role::upstream : Role::total, "s"}, value);
    }
  }
  return fields.request();
}

// {"upstream": {"addr": ...}} counts as upstream_addr.
void read_members(const Value& object, LineFields& fields) {
  const auto has = [&](std::string_view key) { return object.find(key) != nullptr; };
  const bool is_of_envoy = has("start_time") && (has("upstream_host") || has("response_flags") ||
                                                 has("upstream_service_time"));
  for (const Value& member : object.children) {
    if (member.is(Value::Kind::object)) {
      read_members(member, fields);
    } else if (!member.is(Value::Kind::array)) {
      const Field nested = field_named(object.key + "_" + member.key);
      fields.set(nested.role != Role::none ? nested : field_named(member.key, is_of_envoy),
                 member.text);
    }
  }
}

class LineParser final : public LogParser {
 public:
  explicit LineParser(const std::vector<std::string>& formats)
      : given_(formats.begin(), formats.end()) {
    std::ranges::stable_sort(given_, std::greater(), &LogFormat::size);
  }

  std::optional<LoggedRequest> read(std::string_view line, std::string_view unit) override {
    std::optional<LoggedRequest> found = read_by(given_, line, unit);
    if (!found) found = read_json(line, unit);
    if (!found) found = read_combined(line, unit);
    return found ? found : read_by(standard_, line, unit);
  }

 private:
  static std::optional<LoggedRequest> read_by(const std::vector<LogFormat>& formats,
                                              std::string_view line, std::string_view unit) {
    for (const LogFormat& format : formats) {
      if (const std::optional<LoggedRequest> found = format.read(line, unit)) return found;
    }
    return {};
  }

  std::optional<LoggedRequest> read_json(std::string_view line, std::string_view unit) {
    if (!line.ends_with('}')) return {};
    Problems ignored;
    json_ = parse_limited_json(line.substr(std::min(line.find('{'), line.size())), "", ignored);
    LineFields fields(unit);
    if (json_) read_members(*json_, fields);
    return fields.request();
  }

  std::vector<LogFormat> given_;
  std::vector<LogFormat> standard_{std::begin(standard_formats), std::end(standard_formats)};
  std::optional<Value> json_;  // holds the texts of the latest request
};

const RegisterLogParser registered_parser{
    [](const std::vector<std::string>& formats) -> std::unique_ptr<LogParser> {
      return std::make_unique<LineParser>(formats);
    }};

}  // namespace
}  // namespace ballast::logs
