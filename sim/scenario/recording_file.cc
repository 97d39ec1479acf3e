#include "sim/scenario/recording_file.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "sim/base/escape.h"
#include "sim/base/measured.h"
#include "sim/base/parts.h"
#include "sim/base/text.h"
#include "sim/load/workload.h"
#include "sim/scenario/access_log.h"
#include "sim/scenario/request_table.h"
#include "sim/scenario/table.h"

namespace ballast {
namespace {

LogParserFactory& log_parser() {
  static LogParserFactory factory = [](const std::vector<std::string>&) {
    return std::make_unique<LogParser>();
  };
  return factory;
}

constexpr std::string_view roles[] = {"at", "service", "key", "server", "totals"};

constexpr std::string_view log_format_advice =
    "; in nginx's log_format, append $request_time $upstream_response_time $upstream_addr $msec to "
    "the combined format";

constexpr std::string_view formats_advice =
    "describe the line with nginx's variables, and with $_ for what does not count, as in "
    R"({"requests": FILE, "formats": ["$remote_addr - $_ [$time_local] \"$request\" $status $_"]})";

// Numbers texts in the order of their first appearance.
class TextNumbers {
 public:
  static constexpr std::uint32_t none = ~std::uint32_t{0};

  std::uint32_t of(std::string_view text) {
    if (text.empty()) return none;
    const auto found = numbers_.find(text);
    if (found != numbers_.end()) return found->second;
    return numbers_.emplace(text, static_cast<std::uint32_t>(size())).first->second;
  }
  std::size_t size() const { return numbers_.size(); }
  std::vector<std::string> texts() const {
    std::vector<std::string> all(size());
    for (const auto& [text, number] : numbers_) all[number] = text;
    return all;
  }

 private:
  std::map<std::string, std::uint32_t, std::less<>> numbers_;
};

// A scenario is JSON, so a text that is not UTF-8 is written as nginx logs it: \xE9.
std::string as_utf8(const std::string& text) {
  if (utf8(text) == text) return text;
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string escaped;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    escaped +=
        byte < 0x80 ? std::string{c} : std::string{'\\', 'x', digits[byte / 16], digits[byte % 16]};
  }
  return escaped;
}

class RequestReader {
 public:
  RequestReader(RecordingLines& file, const Replay& options)
      : file_(file), options_(options), whole_{file.at().source, 0, 0} {}

  RecordedFile read_all(std::string_view needed) {
    const std::size_t errors = file_.problems().count();
    file_.allow_roles(roles);
    if (const NamedColumn* totals = file_.named("totals"); totals && totals->column != "none")
      refuse(ErrorCode::wrong_value, "in the name of the file, totals takes only \"none\"");
    if (file_.problems().count() == errors) read_lines(needed);
    if (keys_.size() > Workload::max_keys) {
      refuse(ErrorCode::too_large, "more than " + with_commas(Workload::max_keys) +
                                       " different keys, which is the limit; leave the column out, "
                                       "or for a log set the replay's key to \"none\"");
    }
    if (file_.problems().count() != errors) return {};
    spread_within_seconds();
    if (options_.workers) take_waiting_out(*options_.workers);
    return in_time_order();
  }

 private:
  struct Row {
    std::int64_t stamp;
    std::int64_t arrival;  // see LoggedRequest
    std::int64_t forwarded;
    std::int64_t service;  // negative if unknown
    std::uint32_t key;
    std::uint32_t server;
    bool has_fraction;
    bool is_whole_request;
    bool has_result;
    bool is_post;
    bool has_service() const { return service >= 0; }
    bool has_time_of_server() const { return has_service() && !is_whole_request; }
  };

  void refuse(ErrorCode code, std::string sentence) {
    file_.problems().add(code, whole_, std::move(sentence));
  }

  void add(const LoggedRequest& each, std::string_view key) {
    if (keys_.size() > Workload::max_keys) return;
    rows_.push_back({each.stamp.ns, each.arrival.ns, each.forwarded.ns,
                     each.response ? each.response->ns : -1, keys_.of(key),
                     servers_.of(std::string(each.backend).append(each.server)), each.has_fraction,
                     each.is_whole_request, each.has_result,
                     each.method == "POST" || each.method == "PATCH" || each.method == "LOCK"});
  }

  void add_logged(const LoggedRequest& each) {
    ++lines_.good;
    lines_.own += each.is_own_answer;
    lines_.shed += each.is_own_answer && each.is_error;
    if (!each.is_own_answer && is_chosen(each)) add(each, key_of(each));
  }

  // Returns false unless the present line begins a table.
  bool read_table(std::string_view needed) {
    const auto sink = [&](const LoggedRequest& each, bool is_log) {
      is_log ? add_logged(each) : add(each, key_of(each));
    };
    const std::optional<TableOfRequests> table =
        read_request_table(file_, *parser_, {needed, options_.workers ? "at" : ""}, sink);
    if (!table) return false;
    // A log also has other objects than requests.
    const std::size_t skipped =
        table->skipped_lines + before_table_.others + (table->is_log ? 0 : before_table_.objects);
    if (before_table_.first_row && !table->is_log) {
      file_.problems().add(
          ErrorCode::syntax, *before_table_.first_row,
          "the line looks like a row, but is no JSON or stands above the headings");
    } else if (skipped > 0) {
      file_.note("log_lines_skipped", "skipped " + counted(skipped, "line") + " of ",
                 " as no requests");
    }
    if (lines_.good > 0) account_for_log(needed);
    return true;
  }

  // Only a title may be passed over in silence.
  void count_line_before_table() {
    const Table line(file_);
    const char first = file_.line().front();
    if (line.is_json()) {
      ++before_table_.objects;
    } else if (first == '{' || !line.is_title()) {
      ++before_table_.others;
      const bool is_row = first == '{' || parse_time_stamp(line.headings().front(), "ns");
      if (is_row && !before_table_.first_row) before_table_.first_row = file_.at();
    }
  }

  std::string_view key_of(const LoggedRequest& each) const {
    if (each.key) return *each.key;
    if (options_.key == LoggedKey::none) return {};
    if (options_.key == LoggedKey::client) return each.client;
    return options_.key == LoggedKey::uri ? each.uri : each.uri.substr(0, each.uri.find('?'));
  }

  // A line without a server counts only if no line has one.
  bool is_chosen(const LoggedRequest& each) {
    const std::string_view name =
        each.backend.empty() && is_server_address(each.server) ? each.server : each.backend;
    if (!name.empty() && logged_.size() == 0 && !options_.servers.empty()) rows_.clear();
    logged_.of(name);
    has_backends_ = has_backends_ || !each.backend.empty();
    return options_.servers.empty() || logged_.size() == 0 ||
           std::ranges::count(options_.servers, name) > 0;
  }

  // Says which lines the option `servers` has left out. Returns false if those are all.
  bool account_for_servers(std::size_t lines) {
    std::vector<std::string> names = logged_.texts();
    names.resize(std::min<std::size_t>(names.size(), 8));
    for (std::string& name : names) name = as_utf8(name);
    const std::string named = one_of(std::vector<std::string_view>(names.begin(), names.end()));
    if (rows_.empty()) {
      refuse(ErrorCode::no_data, "no line names " + in_quotes(options_.servers.front()) +
                                     " or another of the replay's servers, but " + named);
    } else if (rows_.size() < lines) {
      file_.note("log_other_servers_left_out",
                 "left out " + with_commas(lines - rows_.size()) + " of the " + with_commas(lines) +
                     " requests in ",
                 ", which went to other servers or to none");
    } else if (names.empty() && !options_.servers.empty()) {
      file_.note("log_without_servers", "", " names no servers, so all its requests count");
    } else if (has_backends_ && names.size() > 1 && options_.servers.empty()) {
      file_.note("log_has_several_backends", "",
                 " has several backends, and all count; the replay's servers may choose " + named);
    }
    return !rows_.empty();
  }

  // A title, or other lines of a log, may come before a table.
  void read_lines(std::string_view needed) {
    constexpr std::size_t max_lines_before_table = 100'000;
    const NamedColumn* const service = file_.named("service");
    const std::string unit = service == nullptr ? "" : service->unit;
    const std::size_t& good = lines_.good;
    std::size_t bad = 0;
    Position first_bad;
    do {
      const bool may_begin_table = good == 0 && bad < max_lines_before_table;
      if (may_begin_table && read_table(needed)) return;
      const std::optional<LoggedRequest> each = parser_->read(file_.line(), unit);
      if (each && (!each->has_unnamed_times || options_.formats.empty())) {
        if (each->has_unknown_times) return refuse_unknown_times();
        if (!each->lacks_unit.empty() && !each->is_own_answer) return refuse_unit(*each);
        add_logged(*each);
      } else {
        if (bad++ == 0) first_bad = file_.at();
        if (may_begin_table) count_line_before_table();
      }
    } while (file_.next());
    if (file_.has_named_columns())
      return refuse(ErrorCode::missing_key, "no line has the columns that the file's name gives");
    const std::string formats =
        "JSON, a standard format of HAProxy, nginx or Envoy, or one of the replay's formats";
    if (good == 0 && !options_.formats.empty())
      return file_.problems().add(
          ErrorCode::syntax, first_bad,
          "no line fits the replay's formats, which `import` takes from the configuration");
    if (good == 0) {
      return file_.problems().add(
          ErrorCode::syntax, first_bad,
          formatted("the first line names no known column; expected \"at\" or \"service\", "
                    "the results of JMeter, k6 or vegeta, or a log in {}{}. For other columns, {}",
                    formats, needs_absent_part("proxies"),
                    file_.advice_to_name("at=COLUMN,service=COLUMN:ms")));
    }
    const std::string share = with_commas(bad) + " of the " + with_commas(good + bad) + " lines";
    if (bad > good)
      return file_.problems().add(ErrorCode::syntax, first_bad,
                                  share + ", and this one first, are not in " + formats);
    if (bad > 0)
      file_.note("log_lines_skipped", "skipped " + share + " of ",
                 " as no requests; the first is line " + std::to_string(first_bad.line));
    account_for_log(needed);
  }

  void account_for_log(std::string_view needed) {
    auto& [good, own, shed] = lines_;
    if (own == good)
      return refuse(ErrorCode::no_data, "the proxy has answered every request itself");
    if (!account_for_servers(good - own)) return;
    // A server may also log each request as it arrives.
    if (std::ranges::any_of(rows_, &Row::has_result)) {
      if (const auto others = std::erase_if(rows_, [](const Row& row) { return !row.has_result; }))
        file_.note("log_lines_skipped", "skipped " + counted(others, "line") + " of ",
                   " with neither a status nor a duration");
    }
    // Where the log has the servers' times, a request without one was answered by the proxy.
    if (std::ranges::any_of(rows_, &Row::has_time_of_server)) {
      own += std::erase_if(rows_, [](const Row& row) {
        return row.is_whole_request && row.has_service() && row.server == TextNumbers::none;
      });
      for (Row& row : rows_) {
        if (row.is_whole_request) row.service = -1;
      }
    }
    if (own > 0)
      file_.note(
          "log_proxy_answers_left_out", "left out " + counted(own, "request") + " in ",
          " that the proxy answered itself" +
              (shed == 0 ? ""
                         : ", " + with_commas(shed) +
                               " with a 5xx status; if it shed those, the true demand was higher"));
    account_for_service_times(needed);
  }

  void refuse_unit(const LoggedRequest& each) {
    file_.problems().add(
        ErrorCode::wrong_value, file_.at(),
        formatted("{} has no unit, and the log is in no format that gives one; {}{}",
                  in_quotes(each.lacks_unit), file_.advice_to_name("service=:ms"),
                  parse_measured(each.lacks_unit, "s")
                      ? formatted(". {} instead. If it is no time, {}",
                                  each.lacks_unit.contains('.') ? "nginx's times take :s"
                                                                : "Apache's %D takes :us",
                                  formats_advice)
                      : ". nginx's times take :s instead"));
  }

  void refuse_unknown_times() {
    file_.problems().add(
        ErrorCode::wrong_value, file_.at(),
        "the times of the line fit no known format; " + std::string(formats_advice) +
            ". Write $request_time or $upstream_response_time where such a time stands");
  }

  void account_for_service_times(std::string_view needed) {
    if (std::ranges::none_of(rows_, &Row::has_service)) {
      const std::string advice(log_format_advice);
      if (needed == "service")
        return refuse(ErrorCode::missing_response_times, "the log has no response times" + advice);
      file_.note("log_without_response_times", "",
                 " has no response times, so requests arrive when they ended" + advice);
      return;
    }
    if (const auto unanswered = std::ranges::count(rows_, false, &Row::has_service)) {
      file_.note(
          "log_requests_without_times",
          formatted("{} of the {} requests in ",
                    with_commas(static_cast<std::uint64_t>(unanswered)), with_commas(rows_.size())),
          " have no time of an answer, as after a timeout, so the times of the others "
          "stand in for them");
    }
    if (!options_.workers) {
      file_.note("log_includes_waiting", "the service times of ",
                 " include the waiting at the servers; to take it out, set workers (import: "
                 "--concurrency) to the number of requests that a server serves at once");
    }
  }

  // Stamps in whole seconds would make a burst of each second. A finer clock also shows a whole
  // second by chance, but not for a quarter of many requests: those of the file, or of a busy
  // second.
  void spread_within_seconds() {
    if (std::ranges::all_of(rows_, &Row::has_fraction)) return;
    constexpr std::int64_t second = 1'000'000'000, many = 8;
    const bool is_usual =
        4 * std::ranges::count(rows_, false, &Row::has_fraction) > std::ssize(rows_);
    const auto is_same_second = [](const Row& a, const Row& b) {
      return a.stamp / second == b.stamp / second;
    };
    bool has_spread = is_coarse_ = std::ranges::none_of(rows_, &Row::has_fraction);
    std::ranges::stable_sort(rows_, {},
                             [](const Row& row) { return std::pair(row.stamp, row.has_fraction); });
    for (auto first = rows_.begin(); first != rows_.end();) {
      const auto end = std::ranges::find_if_not(
          first, rows_.end(), [&](const Row& row) { return is_same_second(row, *first); });
      const std::int64_t whole = std::ranges::find(first, end, true, &Row::has_fraction) - first;
      const bool is_no_chance = 4 * whole > end - first && (is_usual || whole >= many);
      for (std::int64_t i = 1; i < whole && is_no_chance; ++i) {
        first[i].stamp = saturating_add(Time{first[i].stamp}, Duration{i * second / whole}).ns;
        has_spread = true;
        is_coarse_ |= first[i].has_service();
      }
      first = end;
    }
    if (has_spread)
      file_.note("log_has_whole_seconds", "",
                 " has times in whole seconds, so the requests of each second are spread evenly");
  }

  // A server takes requests in the order of their arrival, each when the first worker is free.
  void take_waiting_out(std::uint32_t workers) {
    if (is_coarse_) {
      return refuse(ErrorCode::wrong_value,
                    "workers needs times finer than seconds" + std::string(log_format_advice));
    }
    if (servers_.size() == 0)
      file_.note("log_workers_pooled", "",
                 " names no servers (a column server, or nginx's $upstream_addr), so workers "
                 "counts those of all servers together");
    const auto begin_of = [](const Row& row) { return row.stamp + row.forwarded; };
    std::vector<Row*> served;
    for (Row& row : rows_) {
      if (row.has_service()) served.push_back(&row);
    }
    std::ranges::stable_sort(served, {}, [&](const Row* row) {
      return std::tuple(row->server, begin_of(*row), row->service);
    });
    std::multiset<std::int64_t> busy_until;
    std::size_t early = 0;
    for (std::size_t i = 0; i < served.size(); ++i) {
      Row& row = *served[i];
      if (i > 0 && row.server != served[i - 1]->server) busy_until.clear();
      std::int64_t start = begin_of(row);
      if (busy_until.size() == workers) {
        start = std::max(start, *busy_until.begin());
        busy_until.erase(busy_until.begin());
      }
      const std::int64_t end = saturating_add(Time{begin_of(row)}, Duration{row.service}).ns;
      early += end < start;
      busy_until.insert(std::max(end, start));
      row.service = std::max<std::int64_t>(end - start, 0);
    }
    if (early > 0)
      file_.note("log_exceeds_workers",
                 with_commas(early) + " of the " + with_commas(served.size()) + " answers in ",
                 " came before a worker was free, and count as taking no time; if these are many, "
                 "workers is too small");
  }

  RecordedFile in_time_order() {
    RecordedFile out{
        .requests = {}, .key_names = keys_.texts(), .names_servers = servers_.size() > 0};
    std::vector<std::uint64_t> numbers;  // keys that are all small numbers stay what they are
    for (std::string& name : out.key_names) {
      std::uint64_t n = 0;
      std::from_chars(name.data(), name.data() + name.size(), n);
      if (n < Workload::max_keys && std::to_string(n) == name) numbers.push_back(n);
      name = as_utf8(name);
    }
    if (numbers.size() == out.key_names.size()) out.key_names.clear();
    std::vector<ReplayedRequest> all;
    all.reserve(rows_.size());
    for (const Row& row : std::exchange(rows_, {})) {
      ReplayedRequest& each = all.emplace_back();
      out.posts += row.is_post;
      each.at = {row.stamp + row.arrival};
      if (row.has_service()) each.service = Duration{row.service};
      if (row.key != TextNumbers::none)
        each.key = out.key_names.empty() ? numbers[row.key] : row.key;
    }
    std::ranges::stable_sort(all, {}, &ReplayedRequest::at);
    if (!all.empty() && all.back().at > latest_relative_time) {
      const Duration first = all.front().at;
      if (first <= latest_relative_time) {
        refuse(ErrorCode::conflict, "some times count from 1970 and others do not");
        return {};
      }
      for (ReplayedRequest& each : all) each.at = each.at - first;
    }
    out.requests = std::move(all);
    return out;
  }

  RecordingLines& file_;
  const Replay& options_;
  std::unique_ptr<LogParser> parser_ = log_parser()(options_.formats);
  Position whole_;  // the file as a whole
  std::vector<Row> rows_;
  TextNumbers keys_;
  TextNumbers servers_;
  TextNumbers logged_;  // the backends or addresses of a log, chosen or not
  bool has_backends_ = false;
  bool is_coarse_ = false;
  // These count the requests of a log, those that the proxy has answered, and its errors.
  struct {
    std::size_t good = 0, own = 0, shed = 0;
  } lines_;
  struct {
    std::size_t objects = 0, others = 0;
    std::optional<Position> first_row;
  } before_table_;
};

}  // namespace

RegisterLogParser::RegisterLogParser(LogParserFactory factory) { log_parser() = factory; }

bool is_server_address(std::string_view text) {
  const std::size_t colon = text.find_last_not_of("0123456789");
  return text.starts_with("unix:") ||
         (colon != text.npos && text[colon] == ':' && colon + 1 < text.size());
}

RecordedFile read_requests(RecordingLines& file, const Replay& options, std::string_view needed) {
  return RequestReader(file, options).read_all(needed);
}

}  // namespace ballast
