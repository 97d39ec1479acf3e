// Parses a line of an access log of HAProxy (httplog, tcplog) or nginx (combined, and what
// follows).
#include "sim/scenario/access_log.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <string>

#include "sim/base/csv.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

// 32 bits keep all sums of times far from overflow.
std::optional<std::int64_t> logged_number(std::string_view text) {
  std::uint32_t n = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), n);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return n;
}

// nginx writes seconds with three decimals.
std::optional<Duration> logged_seconds(std::string_view text) {
  const auto whole = logged_number(take_until(text, '.'));
  const auto thousandths = logged_number(text);
  if (!whole || !thousandths || text.size() != 3) return std::nullopt;
  return Duration{(*whole * 1'000 + *thousandths) * 1'000'000};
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

// CLIENT:PORT [DATE] FRONTEND BACKEND/SERVER TIMERS ... "REQUEST". The date is the beginning, and
// the timers are TR/Tw/Tc/Tr/Ta for HTTP and Tw/Tc/Tt for TCP; -1 marks a step that did not end.
bool parse_haproxy(std::string_view before, std::string_view rest, LoggedRequest& out) {
  out.client = before.substr(before.rfind(' ') + 1);
  out.client = out.client.substr(0, out.client.rfind(':'));
  take_until(rest, ' ');
  out.server = take_until(rest, ' ');
  std::array<std::int64_t, 5> ms{};
  std::size_t count = 0;
  for (std::string_view timers = take_until(rest, ' '); !timers.empty(); ++count) {
    std::string_view timer = take_until(timers, '/');
    if (timer.starts_with('+')) timer.remove_prefix(1);
    const std::optional<std::int64_t> n = timer == "-1" ? -1 : logged_number(timer);
    if (!n || count == ms.size()) return false;
    ms[count] = *n;
  }
  if (count == 3) {
    ms = {0, ms[0], ms[1], ms[2] - ms[0] - ms[1], ms[2]};
    out.uri = out.client;
  } else if (count == 5) {
    take_until(rest, '"');
    out.uri = target_of(take_until(rest, '"'));
  } else {
    return false;
  }
  out.arrival = {std::max<std::int64_t>(ms[0], 0) * 1'000'000};
  if (*std::min_element(ms.begin(), ms.end()) >= 0) {
    out.forwarded = {(ms[0] + ms[1] + ms[2]) * 1'000'000};
    out.response = Duration{ms[3] * 1'000'000};
  }
  return true;
}

bool is_server_address(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  return text.starts_with("unix:") ||
         (colon != std::string_view::npos && logged_number(text.substr(colon + 1)));
}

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

// CLIENT - USER [DATE] "REQUEST" STATUS BYTES "REFERRER" "AGENT" FIELDS. The date is the end.
// Fields without names are known by their form; the request's time precedes the upstream's.
bool parse_nginx(std::string_view before, std::string_view rest, LoggedRequest& out) {
  before = before.substr(0, before.rfind(" - "));
  out.client = before.substr(before.rfind(' ') + 1);
  take_until(rest, '"');
  out.uri = target_of(take_until(rest, '"'));
  take_until(rest, ' ');
  const std::optional<std::int64_t> status = logged_number(take_until(rest, ' '));
  if (!status) return false;
  take_until(rest, ' ');
  for (int i = 0; i < 2 && rest.starts_with('"'); ++i) take_field(rest);
  std::optional<Duration> whole;
  std::optional<Duration> upstream;
  while (!rest.empty()) {
    const auto [name, value] = take_field(rest);
    const std::optional<Duration> time = logged_seconds(value);
    const bool is_bare = name.empty();
    if (!time) {
      if ((is_bare || name == "ua" || name.starts_with("upstream")) && is_server_address(value))
        out.server = value;
    } else if (time->ns > std::int64_t{1'000'000'000} * 1'000'000'000) {
      out.stamp = *time;  // $msec
      out.has_fraction = true;
    } else if (name == "rt" || name == "request_time" || (is_bare && !whole)) {
      whole = time;
    } else if (name == "urt" || name == "upstream_response_time" || name == "upstream_time" ||
               is_bare) {
      upstream = time;  // the last, as the times to connect and to the header come before it
    }
  }
  out.response = upstream ? upstream : whole;
  out.is_whole_request = !upstream;
  out.forwarded = Duration{} - out.response.value_or(Duration{});
  out.arrival = whole ? Duration{} - *whole : out.forwarded;
  if (*status == 499 || *status == 502 || *status == 504) out.response.reset();  // no answer came
  return true;
}

std::optional<LoggedRequest> parse_log_line(std::string_view line) {
  // A prefix of syslog may have brackets of its own.
  for (std::size_t open = line.find(" ["); open != std::string_view::npos;
       open = line.find(" [", open + 1)) {
    std::string_view rest = line.substr(open + 2, 40);
    const std::string_view date = take_until(rest, ']');
    const std::optional<std::int64_t> stamp = logged_date(date);
    if (!stamp) continue;
    rest = line.substr(std::min(open + date.size() + 4, line.size()));
    LoggedRequest out;
    out.stamp = {*stamp};
    out.has_fraction = date.find('.') != std::string_view::npos;
    const auto parse = rest.starts_with('"') ? parse_nginx : parse_haproxy;
    return parse(line.substr(0, open), rest, out) ? std::optional(out) : std::nullopt;
  }
  return std::nullopt;
}

const RegisterLogParser registered_parser{parse_log_line};

}  // namespace
}  // namespace ballast
