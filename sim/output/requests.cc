#include "sim/output/requests.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

std::uint64_t total_of(const std::vector<FailureRow>& rows) {
  std::uint64_t total = 0;
  for (const FailureRow& each : rows) total += each.count;
  return total;
}

ResultCell cell_unless_empty(const std::string& name) {
  return name.empty() ? ResultCell() : ResultCell(name);
}

// People see the column only if some row concerns a group of several servers.
void add_largest_part(const LargestPart& largest, std::uint64_t whole, bool is_shown,
                      const NodeNames& names, ResultRow& row) {
  const std::string server = largest.server ? names.id(largest.server) : "";
  row.emplace_back("top_server", cell_unless_empty(server));
  row.emplace_back("top_share", largest.server ? share_cell(largest.amount, whole) : ResultCell());
  if (!is_shown) return;
  row.emplace_back(
      "", "top server",
      largest.server ? formatted("{}: {}", server, share_text(largest.amount, whole)) : "-");
}

bool names_a_server(const auto& rows) {
  return std::ranges::any_of(rows, [](const auto& each) { return bool(each.largest.server); });
}

std::string phrase_of(const SlowRequests::Row& row) {
  return visible(formatted("{} {} {}{}", name_of(row.spent),
                           row.spent == TimeSpent::network ? "to and from" : "at", row.place,
                           row.setting.empty() ? "" : formatted(" ({})", row.setting)));
}

}  // namespace

ResultRow failure_label_cells(const FailureLabel& label) {
  return {{"reason", name_of(label.reason)},
          {"place", label.place},
          {"peer", cell_unless_empty(label.peer)},
          {"setting", cell_unless_empty(label.setting)},
          {"text", label.text()}};
}

ResultCell latency_cell(const Requests& requests, std::string_view name) {
  using enum RequestStatistic;
  const Metric metric{.name = std::string(name),
                      .unit = MetricUnit::duration,
                      .statistic = name == "mean"  ? mean
                                   : name == "max" ? max
                                                   : percentile};
  const std::optional<std::uint64_t> value = requests.value(metric).number();
  if (!value || *value == failed_latency) return metric_cell(metric.unit, value);
  return Duration{static_cast<std::int64_t>(*value)};
}

ResultTable phase_table(const std::vector<SelectedRequests>& phases) {
  constexpr std::array names{"before", "during", "after"};
  ResultTable table{"phases"};
  for (std::size_t i = 0; i < phases.size(); ++i) {
    const auto& [selection, requests] = phases[i];
    if (requests.throughput.ns == 0) continue;
    ResultRow& row = table.rows.emplace_back(ResultRow{
        {"phase", "faults", names.at(i)},
        {"from_ns", "from",
         metric_cell(MetricUnit::duration, static_cast<std::uint64_t>(selection.span.from.ns))},
        {"requests", "requests", requests.count()},
        {"failed", "failed", share_cell(requests.failed, requests.count())}});
    for (const std::string name : {"p50", "p99"}) {
      ResultCell all = latency_cell(requests, name), ok = latency_cell(requests.successes(), name);
      if (all.json == "null" && ok.json != "null") all.text += formatted(" (ok: {})", ok.text);
      row.insert(row.end(), {{name + "_ns", name, all}, {name + "{outcome:ok}_ns", ok}});
    }
    row.emplace_back("throughput", "ok/s",
                     metric_cell(MetricUnit::number, requests.throughput.milli() * 1000));
  }
  return table;
}

ResultTable failure_table(const std::vector<FailureRow>& rows, const NodeNames& names) {
  ResultTable table{"failures"};
  const std::uint64_t total = total_of(rows);
  const bool shows_servers = names_a_server(rows);
  for (const FailureRow& each : rows) {
    ResultRow& row = table.rows.emplace_back(failure_label_cells(each.label));
    row.insert(row.end(), {{"", "why requests failed", each.label.text()},
                           {"count", "count", each.count},
                           {"share", "share", share_cell(each.count, total)}});
    add_largest_part(each.largest, each.count, shows_servers, names, row);
  }
  return table;
}

std::string largest_failure_text(const std::vector<FailureRow>& rows) {
  if (rows.empty()) return {};
  const std::string all = counted(total_of(rows), "failure");
  return formatted("{}: {}",
                   rows.size() == 1 ? all : formatted("{} of {}", with_commas(rows[0].count), all),
                   rows[0].label.text());
}

ResultTable slow_request_table(const SlowRequests& slowest, const NodeNames& names) {
  ResultTable table{"parts"};
  const bool shows_servers = names_a_server(slowest.rows);
  for (const SlowRequests::Row& each : slowest.rows) {
    const auto nanoseconds = static_cast<std::uint64_t>(each.mean.ns);
    ResultRow& row = table.rows.emplace_back(
        ResultRow{{"spent", name_of(each.spent)},
                  {"place", each.place},
                  {"setting", cell_unless_empty(each.setting)},
                  {"text", "the slowest 1 % of the successes", phrase_of(each)},
                  {"mean_ns", "mean", each.mean},
                  {"share", "share",
                   share_cell(nanoseconds, static_cast<std::uint64_t>(slowest.mean_latency.ns))}});
    add_largest_part(each.largest, nanoseconds, shows_servers, names, row);
  }
  return table;
}

}  // namespace ballast
