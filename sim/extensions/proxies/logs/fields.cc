#include "sim/extensions/proxies/logs/fields.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "sim/base/measured.h"
#include "sim/base/text.h"
#include "sim/scenario/request_formats.h"

namespace ballast::logs {
namespace {

using enum Role;

constexpr std::pair<Field, std::string_view> names[] = {
    {{start}, " start_time startTime accept_date request_date %t %T %Tl %tr %trg %trl %Ts "},
    {{end}, " time_local time_iso8601 msec time timestamp @timestamp ts date datetime "},
    {{total, "s"}, " request_time requestTime rt session_time "},
    {{total, "ms"}, " %Ta %Tt %Tu "},
    {{total},
     " duration response_time responsetime responseTime req_time reqtime latency elapsed took "},
    {{upstream, "s"}, " upstream_response_time upstreamResponseTime upstream_session_time urt "},
    {{upstream, "ms"}, " upstream_service_time x_envoy_upstream_service_time %Tr "},
    {{upstream}, " upstream_time upstreamtime upstream_duration upstream_latency apptime "},
    {{reading, "ms"}, " %TR %Tq "},
    {{queued, "ms"}, " %Tw "},
    {{connecting, "ms"}, " %Tc "},
    {{milliseconds, "ms"}, " %ms "},
    {{further}, " further_fields "},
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
constexpr Duration longest = latest_relative_time;

// The target of a request line such as GET /a?b HTTP/1.1. HAProxy logs a whole URL for HTTP/2.
std::string_view target_of(std::string_view request) {
  take_until(request, ' ');
  const std::string_view target = take_until(request, ' ');
  const std::size_t scheme = target.starts_with('/') ? std::string_view::npos : target.find("://");
  if (scheme == std::string_view::npos) return target;
  return target.substr(std::min(target.find('/', scheme + 3), target.size()));
}

// Most fields are numbers or addresses, which need no search among the names.
bool begins_with_digit(std::string_view text) {
  return !text.empty() && text[0] >= '0' && text[0] <= '9';
}

bool is_label(std::string_view word) {
  if (word.size() < 2 || begins_with_digit(word)) return false;
  const Role role = field_named(word).role;
  return word.ends_with("_time") || word.ends_with(':') || role == total || role == upstream;
}

struct NginxField {
  std::string_view name;
  std::string_view value;
  bool has_label = false;
};

// Takes VALUE, NAME=VALUE or a label and its VALUE, with or without quotes. Of the list that
// several tries leave, such as "0.001, 0.020", only the last counts. A unit may follow its number
// after a blank.
NginxField take_field(std::string_view& rest) {
  NginxField field;
  const std::size_t mark = rest.find_first_of("=\" ");
  if (mark != std::string_view::npos && rest[mark] == '=') {
    field.name = take_until(rest, '=');
  } else if (mark != std::string_view::npos && rest[mark] == ' ' &&
             is_label(rest.substr(0, mark))) {
    field.name = take_until(rest, ' ');
    field.has_label = true;
    if (field.name.ends_with(':')) field.name.remove_suffix(1);
  }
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
  // "msec" is also the label of nginx's time stamp.
  if (std::string_view later = rest; !later.empty() && !begins_with_digit(later) &&
                                     !unit_named(take_until(later, ' ')).empty() &&
                                     !parse_date(take_until(later, ' ')))
    field.value = {field.value.begin(), take_until(rest, ' ').end()};
  return field;
}

bool is_time_of_nginx(std::string_view text) {
  return text.size() > 4 && text.find('.') == text.size() - 4 && parse_measured(text, "s");
}

}  // namespace

Field field_named(std::string_view name, bool is_of_envoy) {
  if (is_of_envoy && name == "duration") return {total, "ms"};
  std::string word = " " + std::string(name) + " ";
  std::ranges::replace(word, '-', '_');
  for (const auto& [field, list] : names) {
    if (const std::size_t at = list.find(word); at != list.npos)
      return {is_of_envoy && field.role == end ? start : field.role, field.unit,
              list.substr(at + 1, name.size())};
  }
  // A duration may have its unit in its name, as in latency_us or durationMs.
  const std::size_t mark = name.find_last_of("_MNSU");
  const std::string_view unit =
      mark == name.npos ? "" : unit_named(lower(name.substr(mark + (name[mark] == '_'))));
  const Role role = unit.empty() ? none : field_named(name.substr(0, mark)).role;
  return role == total || role == upstream ? Field{role, unit} : Field{};
}

// The user's word comes first. Other programs log milliseconds under nginx's names, so such a name
// gives its unit only to a value in nginx's form, such as 0.020. If nginx is known to be the
// writer, a shipper of logs may have cut that to 0.02.
std::string_view LineFields::unit_of(Field field, std::string_view text) const {
  if (!unit_.empty() && (field.role == total || field.role == upstream)) return unit_;
  const bool is_named_by_nginx = field.unit == "s" && !field.name.empty();
  const bool has_its_form =
      text == "0" || (field.is_writer_known ? text.find_first_not_of("0123456789") != text.npos
                                            : is_time_of_nginx(text));
  return is_named_by_nginx && !has_its_form ? "" : field.unit;
}

bool LineFields::set(Field field, std::string_view text) {
  const Role role = field.role;
  if (role == further) return set_further_fields(text);
  if (text.size() > 1 && text.starts_with('"') && text.ends_with('"'))
    text = text.substr(1, text.size() - 2);
  if (role == upstream || role == server) {
    while (text.ends_with(" : -")) text.remove_suffix(4);  // an internal redirect
    const std::size_t blank = text.rfind(' ');
    const std::string_view before = text.substr(0, blank);
    if (before.ends_with(',') || before.ends_with(" :")) text.remove_prefix(blank + 1);
  }
  Entry entry{.text = text.empty() || text == "-1" ? "-" : text, .name = field.name};
  Entry& old = at(role);
  if (role == start || role == end) {
    const std::optional<TimeStamp> stamp = parse_date(text);
    // nginx's local time has no Z, unlike the stamp of Envoy that stands at the same place.
    if (!stamp || (field.name == "time_local" && text.ends_with('Z'))) return false;
    // A line may give one moment twice. Keep the first stamp that has fractions of a second.
    if (old.has_fraction) return true;
    entry.time = stamp->time;
    entry.has_fraction = stamp->has_fraction;
  } else if (role == status && entry.text != "-") {
    if (text.find_first_not_of("0123456789") != text.npos) return false;
  } else if (role >= total && role < status && entry.text != "-") {
    const std::string_view unit = unit_of(field, text);
    entry.time = parse_measured(text, unit);
    entry.lacks_unit = !entry.time && unit.empty() && parse_measured(text, "ns");
    if (!entry.lacks_unit && (!entry.time || entry.time > longest)) return false;
    if (entry.lacks_unit && old.time) return true;
    if (role == total && old.time && old.time < entry.time) return true;  // %Tt includes idle time
  } else if (role > Role::request && text.find(' ') != text.npos) {
    return false;
  }
  old = entry;
  return true;
}

// BYTES "REFERRER" "AGENT" FIELDS. Times without names have the guide's order: the request's, and
// then the upstream's. They are seconds only beside $msec, since other programs append milliseconds
// in the same way. Any other number is the request's time if the line has none besides.
bool LineFields::set_further_fields(std::string_view rest) {
  take_until(rest, ' ');
  for (int i = 0; i < 2 && rest.starts_with('"'); ++i) take_field(rest);
  std::vector<std::string_view> times;
  std::vector<std::string_view> numbers;
  bool has_other_time = false;  // Its label is unknown.
  bool has_msec = false;
  while (!rest.empty()) {
    const auto [name, value, has_label] = take_field(rest);
    const bool is_of_nginx = is_time_of_nginx(value);
    if (is_of_nginx && set({end}, value)) {
      has_msec = true;
    } else if ((name.empty() || name == "ua") && is_server_address(value)) {
      set({server}, value);
    } else if (!name.empty()) {
      Field field = field_named(name);
      field.is_writer_known = false;
      const bool is_time = is_of_nginx || parse_measured(value);
      if (has_label && is_time && field.role != total && field.role != upstream) {
        has_other_time = true;
      } else if (field.role != further) {
        set(field, value);
      }
    } else if (is_of_nginx || parse_measured(value)) {
      times.push_back(value);
    } else if (parse_measured(value, "ns")) {
      numbers.push_back(value);
    }
  }
  has_unnamed_times_ = !times.empty();
  bool is_of_another_program =
      !times.empty() && is_time_of_nginx(times.front()) && !unit_.empty() && unit_ != "s";
  if (times.empty() && !has(total) && !has(upstream) && !numbers.empty()) {
    has_unknown_times_ = numbers.size() > 1;
    set({.role = total, .name = numbers.front()}, numbers.front());
    is_of_another_program = true;
  }
  // nginx logs seconds with three decimals. Apache's format has the date of the request's start.
  if (is_of_another_program && !has_msec) std::swap(at(start), at(end));
  for (const std::string_view each : times)
    set({has(total) ? upstream : total, has_msec ? "s" : "", each}, each);
  has_unknown_times_ |= has_other_time && !has(total) && !has(upstream);
  // nginx rounds each of its times on its own.
  has_unknown_times_ |= times.size() > 2 || (times.size() == 2 && at(total).time &&
                                             at(upstream).time > *at(total).time + 10_ms);
  return true;
}

// HAProxy marks a step that did not end with -1.
void LineFields::add_times(LoggedRequest& out) const {
  const auto length = [&](Role role) { return at(role).time.value_or(Duration{}); };
  const Duration before = length(reading) + length(queued) + length(connecting);
  out.is_whole_request = !at(upstream).time && !has(connecting);
  out.response = at(upstream).time;
  // Beside the server's time, the proxy's may lack its unit. nginx's own may not, because it would
  // then move only some of the arrivals.
  const bool needs_total = text(upstream).empty() || text(upstream) == "-" ||
                           (at(total).lacks_unit && field_named(at(total).name).unit == "s");
  if (at(upstream).lacks_unit) out.lacks_unit = at(upstream).name;
  if (needs_total && at(total).lacks_unit) out.lacks_unit = at(total).name;
  if (!out.response && at(total).time >= before) out.response = length(total) - before;
  if (has(start)) {
    out.arrival = length(reading);
    out.forwarded = before;
  } else {
    out.forwarded = Duration{} - out.response.value_or(Duration{});
    out.arrival = at(total).time ? Duration{} - length(total) : out.forwarded;
  }
  const bool is_unanswered = has(connecting) ? text(connecting) == "-" || text(upstream) == "-"
                                             : is_status_without_answer(text(status));
  if (is_unanswered) out.response.reset();
}

std::optional<LoggedRequest> LineFields::request() const {
  const Entry& date = at(has(start) ? start : end);
  if (!date.time || !(has(status) || has(Role::request) || has(uri) || has(server) || has(total)))
    return {};
  const auto word = [&](Role role) { return text(role) == "-" ? "" : text(role); };
  LoggedRequest out;
  out.stamp = *date.time;
  out.has_fraction = date.has_fraction;
  if (!out.has_fraction && at(milliseconds).time) {
    out.stamp += *at(milliseconds).time;
    out.has_fraction = true;
  }
  add_times(out);
  out.is_own_answer = text(server) == "-" || text(server).starts_with('<');
  out.has_unknown_times = has_unknown_times_;
  out.has_unnamed_times = has_unnamed_times_;
  out.is_error = text(status).starts_with('5');
  out.has_result = has(status) || has(total) || has(upstream);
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
