// Parses a line of an access log: by a given format, as JSON, or in a known format.
#include <algorithm>
#include <string>

#include "sim/base/text.h"
#include "sim/extensions/proxies/logs/format.h"
#include "sim/scenario/json.h"
#include "sim/scenario/request_formats.h"

namespace ballast::logs {
namespace {

bool describes_request(const Value& object) {
  return std::ranges::any_of(object.children, [](const Value& member) {
    const Role role = field_named(member.key).role;
    return role >= Role::status && role <= Role::client;
  });
}

// {"upstream": {"addr": ...}} counts as upstream_addr. The members of a nested object count by
// their own names only if it describes a request, and only for what the objects around it have not
// said.
void read_members(const Value& object, LineFields& fields, bool is_nested = false,
                  bool is_within_nginx = false) {
  const auto has = [&](std::string_view key) { return object.find(key) != nullptr; };
  const bool is_of_envoy =
      has("response_flags") ||
      (has("start_time") && (has("upstream_host") || has("upstream_service_time")));
  // A shipper of logs may have rewritten the numbers, but keeps the names of these variables.
  constexpr std::string_view marks_of_nginx[] = {"msec",          "time_local",
                                                 "time_iso8601",  "body_bytes_sent",
                                                 "upstream_addr", "upstream_response_time"};
  const bool is_of_nginx = std::ranges::any_of(marks_of_nginx, has);
  const LineFields outer = fields;
  const bool has_own_names = !is_nested || describes_request(object);
  for (const Value& member : object.children) {
    if (member.is(Value::Kind::object) || member.is(Value::Kind::array)) continue;
    Field field = field_named(object.key + "_" + member.key);
    const bool has_outer_name = field.role != Role::none;
    if (!has_outer_name && has_own_names) field = field_named(member.key, is_of_envoy);
    field.is_writer_known = is_of_nginx || (has_outer_name && is_within_nginx);
    if (!outer.has(field.role)) fields.set(field, member.text);
  }
  for (const Value& member : object.children) {
    if (member.is(Value::Kind::object))
      read_members(member, fields, /*is_nested=*/true, is_of_nginx);
  }
}

class LineParser final : public LogParser {
 public:
  explicit LineParser(const std::vector<std::string>& formats)
      : given_(formats.begin(), formats.end()) {
    std::ranges::stable_sort(given_, std::greater(), &LogFormat::size);
    for (const RequestFormat& format : request_formats()) {
      if (!format.line.empty()) known_.emplace_back(format.line);
    }
  }

  std::optional<LoggedRequest> read(std::string_view line, std::string_view unit) override {
    std::optional<LoggedRequest> found = read_by(given_, line, unit);
    if (!found) found = read_json(line, unit);
    return found ? found : read_by(known_, line, unit);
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
  std::vector<LogFormat> known_;
  std::optional<Value> json_;  // holds the texts of the latest request
};

const RegisterLogParser registered_parser{
    [](const std::vector<std::string>& formats) -> std::unique_ptr<LogParser> {
      return std::make_unique<LineParser>(formats);
    }};

}  // namespace
}  // namespace ballast::logs
