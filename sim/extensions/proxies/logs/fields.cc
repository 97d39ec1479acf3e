#include "sim/extensions/proxies/logs/fields.h"

#include <algorithm>
#include <string>

#include "sim/base/csv.h"
#include "sim/base/parse.h"
#include "sim/base/text.h"

namespace ballast::logs {
namespace {

using enum Role;

constexpr std::pair<Field, std::string_view> names[] = {
    {{start}, " start_time startTime accept_date request_date %t %T %Tl %tr %trg %trl %Ts "},
    {{end}, " time_local time_iso8601 msec time timestamp @timestamp ts date datetime "},
    {{total, "s"}, " request_time requestTime rt session_time "},
    {{total, "ms"}, " duration_ms %Ta %Tt %Tu "},
    {{total}, " duration response_time responsetime responseTime req_time reqtime latency "},
    {{upstream, "s"}, " upstream_response_time upstreamResponseTime upstream_session_time urt "},
    {{upstream, "ms"}, " upstream_service_time x_envoy_upstream_service_time %Tr "},
    {{upstream}, " upstream_time upstreamtime upstream_duration upstream_latency apptime "},
    {{reading, "ms"}, " %TR %Tq "},
    {{queued, "ms"}, " %Tw "},
    {{connecting, "ms"}, " %Tc "},
    {{milliseconds, "ms"}, " %ms "},
    {{status}, " status status_code response response_code response_status %ST "},
    {{request}, " request %r "},
    {{method}, " method request_method http_method %HM "},
    {{uri}, " uri request_uri url requestUrl path x_envoy_origin_path %HU %HP %HPO "},
    {{client}, " remote_addr remote_ip client client_ip clientip downstream_remote_address %ci "},
    {{port}, " %cp "},
    {{backend}, " backend backend_name upstream_cluster %b "},
    {{server},
     " upstream_addr upstreamAddr upstream_address upstream_host upstreamhost upstream %s "}};

// This limit keeps all sums of times far from overflow.
constexpr Duration longest{100'000'000'000'000'000};

std::optional<Duration> duration_of(std::string_view text, std::string_view unit) {
  if (text.starts_with('+')) text.remove_prefix(1);
  while (text.size() > 1 && text[0] == '0' && text[1] != '.') text.remove_prefix(1);
  if (text.find_first_not_of("0123456789.") != text.npos) return {};
  const std::size_t point = std::min(text.find('.'), text.size());
  if (unit.empty()) unit = point < text.size() ? "s" : "ms";
  return parse_duration(std::string(text.substr(0, point + 7)).append(unit)).value;
}

// 06/Feb/2009:12:14:14.655, 10/Oct/2000:13:55:36 -0700, or ISO 8601.
std::optional<std::int64_t> logged_date(std::string_view text) {
  if (text.size() < 20 || text[2] != '/') return parse_instant(text);
  const std::size_t place =
      std::string_view("JanFebMarAprMayJunJulAugSepOctNovDec").find(text.substr(3, 3));
  if (place == std::string_view::npos) return std::nullopt;
  std::string iso(text.substr(7, 4));
  iso.append(place < 27 ? "-0" : "-").append(std::to_string(place / 3 + 1)).append("-");
  return parse_instant(iso.append(text.substr(0, 2)).append("T").append(text.substr(12)));
}

// The target of a request line such as GET /a?b HTTP/1.1. HAProxy logs a whole URL for HTTP/2.
std::string_view target_of(std::string_view request) {
  take_until(request, ' ');
  const std::string_view target = take_until(request, ' ');
  const std::size_t scheme = target.starts_with('/') ? std::string_view::npos : target.find("://");
  if (scheme == std::string_view::npos) return target;
  return target.substr(std::min(target.find('/', scheme + 3), target.size()));
}

std::optional<Duration> stamp_of(std::string_view text) {
  if (const std::optional<std::int64_t> date = logged_date(text)) return Duration{*date};
  const std::optional<Duration> since_1970 = duration_of(text, text.size() == 13 ? "" : "s");
  return since_1970 > longest ? since_1970 : std::nullopt;
}

}  // namespace

Field field_named(std::string_view name) {
  std::string word = " " + std::string(name) + " ";
  std::ranges::replace(word, '-', '_');
  for (const auto& [field, list] : names) {
    if (list.find(word) != list.npos) return field;
  }
  return {};
}

bool LineFields::set(Field field, std::string_view text) {
  const Role role = field.role;
  if (text.size() > 1 && text.starts_with('"') && text.ends_with('"'))
    text = text.substr(1, text.size() - 2);
  if (role == upstream || role == server) {
    while (text.ends_with(" : -")) text.remove_suffix(4);  // an internal redirect
    const std::size_t blank = text.rfind(' ');
    const std::string_view before = text.substr(0, blank);
    if (before.ends_with(',') || before.ends_with(" :")) text.remove_prefix(blank + 1);
  }
  Entry entry{text.empty() || text == "-1" ? "-" : text};
  Entry& old = entries_[static_cast<std::size_t>(role)];
  if (role == start || role == end) {
    if (!(entry.time = stamp_of(text))) return false;
    if (old.text.find('.') != text.npos) return true;  // the finer of two dates stays
  } else if (role >= total && role <= status && entry.text != "-") {
    entry.time = duration_of(text, field.unit);
    if (!entry.time || entry.time > longest) return false;
    entry.has_unit = !field.unit.empty();
    if (role == total && old.time && old.time < entry.time) return true;  // %Tt includes idle time
  } else if (role > Role::request && text.find(' ') != text.npos) {
    return false;
  }
  old = entry;
  return true;
}

// HAProxy marks a step that did not end with -1.
void LineFields::add_times(LoggedRequest& out) const {
  const auto length = [&](Role role) { return at(role).time.value_or(Duration{}); };
  const Duration before = length(reading) + length(queued) + length(connecting);
  out.is_whole_request = !at(upstream).time && !has(connecting);
  out.response = at(upstream).time;
  out.has_unit = at(out.response ? upstream : total).has_unit;
  if (!out.response && at(total).time >= before) out.response = length(total) - before;
  if (has(start)) {
    out.arrival = length(reading);
    out.forwarded = before;
  } else {
    out.forwarded = Duration{} - out.response.value_or(Duration{});
    out.arrival = at(total).time ? Duration{} - length(total) : out.forwarded;
  }
  const std::string_view code = text(status);
  const bool is_unanswered = has(connecting) ? text(connecting) == "-" || text(upstream) == "-"
                                             : code == "499" || code == "502" || code == "504";
  if (is_unanswered) out.response.reset();
}

std::optional<LoggedRequest> LineFields::request() const {
  const Entry& date = at(has(start) ? start : end);
  if (!date.time || !(has(status) || has(Role::request) || has(uri) || has(server) || has(total)))
    return {};
  const auto word = [&](Role role) { return text(role) == "-" ? "" : text(role); };
  LoggedRequest out;
  out.stamp = *date.time;
  out.has_fraction = date.text.find('.') != date.text.npos || date.text.size() == 13;
  if (!out.has_fraction && at(milliseconds).time) {
    out.stamp += *at(milliseconds).time;
    out.has_fraction = true;
  }
  add_times(out);
  out.is_own_answer = text(server) == "-" || text(server).starts_with('<');
  out.is_error = text(status).starts_with('5');
  out.backend = word(backend);
  out.server = word(server);
  out.client = word(client);
  if (std::ranges::count(out.client, ':') == 1)
    out.client = out.client.substr(0, out.client.find(':'));
  const std::string_view line = word(Role::request);
  out.method = has(method) ? word(method) : line.substr(0, line.find(' '));
  out.uri = line.starts_with('/') ? line
            : has(Role::request)  ? target_of(line)
                                  : word(has(uri) ? uri : client);
  return out;
}

}  // namespace ballast::logs
