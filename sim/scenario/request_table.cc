#include "sim/scenario/request_table.h"

#include <algorithm>

#include "sim/base/measured.h"
#include "sim/base/text.h"
#include "sim/scenario/request_formats.h"
#include "sim/scenario/table.h"

namespace ballast {
namespace {

constexpr RequestFormat own_format;

// vegeta's CSV has no headings.
constexpr std::string_view headings_of_vegeta =
    "timestamp,code,latency,bytes_out,bytes_in,error,body,attack,seq,method,url,headers";

bool is_row_of_vegeta(std::string_view line) {
  constexpr std::size_t digits_of_nanoseconds = 19;
  if (line.starts_with('"')) line.remove_prefix(1);
  const auto is_separator = [](char c) { return c == ',' || c == ';' || c == '\t'; };
  return line.find_first_not_of("0123456789") == digits_of_nanoseconds &&
         std::ranges::count_if(line, is_separator) >= std::ranges::count(headings_of_vegeta, ',');
}

const RequestFormat* format_of(const Table& table) {
  for (const RequestFormat& format : request_formats()) {
    std::string_view marks = format.marks;
    bool has_all = !marks.empty();
    while (has_all && !marks.empty()) has_all = table.find(take_until(marks, ' ')).has_value();
    if (has_all) return &format;
  }
  return nullptr;
}

// Load tools log whole URLs.
std::string_view without_host(std::string_view uri) {
  const std::size_t scheme = uri.starts_with('/') ? uri.npos : uri.find("://");
  return scheme == uri.npos ? uri : uri.substr(std::min(uri.find('/', scheme + 3), uri.size()));
}

// JMeter has rows that repeat the work of others: that of a transaction, and those of a request's
// redirects and resources, which lie within it as LABEL-0, LABEL-1 and so on.
class RepeatedWork {
 public:
  explicit RepeatedWork(const Table& table)
      : table_(table), message_(table.find("responsemessage")), thread_(table.find("threadname")) {}

  bool includes(const LoggedRequest& row, Duration elapsed) {
    if (!message_) return false;
    if (table_.cell(message_->index).starts_with("Number of samples in transaction")) return true;
    Parent& parent = parents_[std::string(thread_ ? table_.cell(thread_->index) : "")];
    if (row.stamp + elapsed <= parent.end && row.uri.starts_with(parent.prefix) &&
        row.uri.find_first_not_of("0123456789-", parent.prefix.size()) == row.uri.npos)
      return true;
    parent = {std::string(row.uri) + "-", row.stamp + elapsed};
    return false;
  }

 private:
  struct Parent {
    std::string prefix;
    Duration end;
  };

  const Table& table_;
  std::optional<Column> message_, thread_;
  std::map<std::string, Parent> parents_;  // Each thread has its latest request here.
};

// Takes a cell such as "Total:", "Grand total" or "/cart Average".
bool names_summary(std::string_view cell) {
  constexpr std::string_view names[] = {"total", "totals", "subtotal", "sum", "average", "avg",
                                        "mean",  "median", "min",      "max", "count"};
  if (cell.ends_with(':')) cell.remove_suffix(1);
  cell.remove_prefix(cell.rfind(' ') + 1);
  return std::ranges::contains(names, lower(cell));
}

class RequestTable {
 public:
  RequestTable(RecordingLines& file, Table& table, const RequestFormat& format)
      : file_(file),
        table_(table),
        format_(format),
        at_(column("at", format.at)),
        service_(column("service", format.service)),
        key_(column("key", "key")),
        server_(column("server", format.server)),
        uri_(column({}, format.uri)),
        method_(column({}, format.method)),
        client_(column({}, format.client)),
        mark_of_server_(column({}, format.mark_of_server)),
        status_(column({}, format.status)),
        kind_(column({}, format.kind)) {
    if (!service_ || !service_->unit.empty() || is_named("service")) return;
    service_->unit = format.unit;
    needs_whole_times_ = !format.rare_mark.empty() && !table.find(format.rare_mark);
  }

  // A title or a line of a log may have a cell such as "server", or in JSON a member "service".
  bool is_table(std::initializer_list<std::string_view> needed) const {
    if (table_.is_json() && is_named("service") && !service_) return false;
    return at_ || (service_ && (!table_.is_json() || std::ranges::contains(needed, "service")));
  }

  bool check_columns(std::initializer_list<std::string_view> needed) {
    const std::size_t errors = file_.problems().count();
    for (const auto& [role, found] : {std::pair<std::string_view, bool>{"at", at_.has_value()},
                                      {"service", service_.has_value()},
                                      {"key", key_.has_value()},
                                      {"server", server_.has_value()}}) {
      if (found || !(is_named(role) || std::ranges::contains(needed, role))) continue;
      file_.problems().add(
          ErrorCode::missing_key, file_.at(),
          is_named(role)
              ? "no column is called " + in_quotes(file_.named(role)->column)
              : formatted("no column is called \"{}\" or \"{}_ns\"; to use another, {}", role, role,
                          file_.advice_to_name(role == "at" ? "at=COLUMN"
                                                            : formatted("{}=COLUMN:ms", role))));
    }
    return file_.problems().count() == errors;
  }

  TableOfRequests read_rows(const RequestSink& sink) {
    TableOfRequests result{.is_log = &format_ != &own_format};
    if (result.is_log) table_.read_as_log();
    for (std::size_t i = 0; i < table_.headings().size() && !result.is_log; ++i) {
      if (!is_at(at_, i) && !is_at(service_, i) && !is_at(key_, i) && !is_at(server_, i))
        file_.skip_column(table_.headings()[i]);
    }
    if (is_at(key_, 0)) table_.allow_hash_in_first_column();
    bool may_have_totals = !result.is_log && !table_.is_json() && file_.named("totals") == nullptr;
    RepeatedWork repeated(table_);
    bool has_whole_seconds = false, has_fractions = false;
    while (table_.next()) {
      // k6 declares a metric in a row of its kind that has no values.
      const bool is_declaration = kind_ && cell(at_).empty() && cell(service_).empty();
      if (cell(kind_) != format_.kind_of_requests || is_declaration) continue;
      if (may_have_totals && refuse_row_of_totals()) may_have_totals = false;
      if (is_other_line(result.is_log)) {
        ++result.skipped_lines;
        continue;
      }
      const std::optional<Duration> elapsed =
          cell(service_).empty() ? std::nullopt : service_time();
      const LoggedRequest each = request(elapsed);
      if (result.is_log && repeated.includes(each, elapsed.value_or(Duration{}))) {
        ++result.skipped_lines;
        continue;
      }
      if (each.response > Duration{})
        (each.response->ns % 1'000'000'000 == 0 ? has_whole_seconds : has_fractions) = true;
      sink(each, result.is_log);
    }
    // Caddy's duration_format may choose a smaller unit, and the log does not say so.
    if (format_.unit == "s" && file_.named("service") == nullptr && has_whole_seconds &&
        !has_fractions) {
      file_.problems().add(ErrorCode::wrong_value, {file_.at().source},
                           "all durations are whole numbers, so they may not be seconds; " +
                               file_.advice_to_name("service=:ms"));
    }
    result.skipped_lines += table_.skipped_lines();
    return result;
  }

 private:
  static bool is_at(const std::optional<Column>& column, std::size_t index) {
    return column && column->index == index;
  }
  bool is_named(std::string_view role) const {
    return file_.named(role) != nullptr && !file_.named(role)->column.empty();
  }
  std::optional<Column> column(std::string_view role, std::string_view name) {
    const bool is_own = &format_ == &own_format;
    const bool may_come = is_own ? role != "at" && table_.find("at") : role != "key";
    return table_.column_for(role, {&name, 1}, may_come);
  }
  std::string_view cell(const std::optional<Column>& column) const {
    return column ? table_.cell(column->index) : std::string_view();
  }

  // Only its label tells a row that sums up others from a request, and a key may be "count" too.
  bool refuse_row_of_totals() {
    for (std::size_t i = 0; i < table_.headings().size(); ++i) {
      if (is_at(at_, i) || is_at(service_, i) || !names_summary(table_.cell(i))) continue;
      file_.problems().add(ErrorCode::wrong_value, table_.at(i),
                           "the row seems to sum up others; delete such rows, or if all rows are "
                           "requests, name the file as " +
                               in_quotes(file_.name_with("totals=none")));
      return true;
    }
    return false;
  }

  // A program's log in JSON has other lines too, which lack the duration that the user has named.
  bool is_other_line(bool is_log) const {
    return is_log ? cell(at_).empty()
                  : table_.is_json() && is_named("service") && cell(service_).empty();
  }

  LoggedRequest request(std::optional<Duration> elapsed) {
    LoggedRequest each;
    if (at_) read_time(each);
    each.response = elapsed;
    if (format_.is_at_end && !is_named("at"))
      each.arrival = each.forwarded = Duration{} - each.response.value_or(Duration{});
    // A load tool gives a request without an answer the status 0, and JMeter a text.
    if (cell(status_) == "0" || cell(status_).starts_with("Non HTTP")) each.response.reset();
    each.is_error = cell(status_).starts_with('5');
    if (format_.is_of_proxy && is_status_without_answer(cell(status_))) {
      each.response.reset();
    } else {
      each.is_own_answer = format_.is_of_proxy && each.response <= Duration{};
    }
    each.is_whole_request = mark_of_server_ && cell(mark_of_server_).empty();
    if (key_ || !uri_) each.key = cell(key_);
    each.server = cell(server_);
    each.method = cell(method_);
    each.client = cell(client_);
    each.uri = without_host(cell(uri_));
    return each;
  }

  void read_time(LoggedRequest& each) {
    const bool is_date = &format_ != &own_format && !is_named("at") && at_->unit.empty();
    if (const std::optional<TimeStamp> stamp = table_.time_stamp(*at_, is_date)) {
      each.stamp = stamp->time;
      each.has_fraction = stamp->has_fraction;
    }
  }

  std::optional<Duration> service_time() {
    Column column = *service_;
    if (needs_whole_times_) {
      const Duration billionths = parse_measured(table_.number(column.index), "s").value_or(0_s);
      if (billionths.ns % (1_s).ns != 0) column.unit = {};
    }
    return table_.duration(column, "service");
  }

  RecordingLines& file_;
  Table& table_;
  const RequestFormat& format_;
  std::optional<Column> at_, service_, key_, server_, uri_, method_, client_, mark_of_server_,
      status_, kind_;
  bool needs_whole_times_ = false;  // See RequestFormat::rare_mark.
};

}  // namespace

std::optional<TableOfRequests> read_request_table(RecordingLines& file, LogParser& parser,
                                                  std::initializer_list<std::string_view> needed,
                                                  const RequestSink& sink) {
  Table table(file, is_row_of_vegeta(file.line()) ? headings_of_vegeta : "");
  const RequestFormat* const format = format_of(table);
  const bool may_be_log = format == nullptr && !file.has_named_columns() && !table.find("at");
  if (may_be_log && parser.read(file.line(), {})) return std::nullopt;
  RequestTable requests(file, table, format != nullptr ? *format : own_format);
  if (!requests.is_table(needed)) return std::nullopt;
  return requests.check_columns(needed) ? requests.read_rows(sink) : TableOfRequests{};
}

}  // namespace ballast
