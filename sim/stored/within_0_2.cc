// The migrations from the first formats of version 0.2.0 to its last ones.
#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>

#include "sim/base/parse.h"
#include "sim/base/sentence.h"
#include "sim/base/text.h"
#include "sim/fault/fault.h"
#include "sim/scenario/read_file.h"
#include "sim/stored/edit.h"
#include "sim/stored/migration.h"
#include "sim/stored/scenario_parts.h"
#include "sim/stored/table.h"

namespace ballast::stored {
namespace {

// --- Runs ----------------------------------------------------------------------------------------

// A fault of links took an event for each link, and now takes one in all. So the numbers of events
// after it no longer fit, and the later faults go by their times alone. The files of both ages have
// the same format, but only the later ones name a transport.
void forget_event_numbers(Value& scenario, StoredFile& file) {
  if (!all_at(scenario, "network.transport").empty()) return;
  bool follows_fault_of_links = false;
  for (Value* each : all_at(scenario, "faults.*")) {
    if (follows_fault_of_links && each->find("after_event") != nullptr) {
      put(*each, "after_event", json("0"));
      file.replaced("event for each link of a fault", "one event");
    }
    Problems ignored;
    Reader reader(ignored, "fault");
    Fault fault;
    follows_fault_of_links |=
        read(*each, fault, reader) && !properties_of(fault.action).hits_machine;
  }
}

// All links carried datagrams. Now a balancer's options for connections ask for TCP.
void keep_datagrams(Value& scenario, StoredFile&) {
  if (configs_of(scenario, {"balancer"}).empty()) return;
  put_if_absent(scenario, "network", json("{}"));
  for (Value* network : all_at(scenario, "network"))
    put_if_absent(*network, "transport", json(R"("datagram")"));
}

void migrate_run(Value& summary, StoredFile&) {
  rename_key(summary, "goals", "coverage");
  put_if_absent(summary, "headline", json(to_json(upper(text_at(summary, "verdict")))));
  put_if_absent(summary, "metrics", json("{}"));
  // The metrics were only those of the algorithms.
  const Value latencies = summary.find("latency_ns") ? *summary.find("latency_ns") : Value{};
  const Value operations = summary.find("operations") ? *summary.find("operations") : Value{};
  if (read_at(latencies, "count", 0ULL) == 0) return;
  Value& metrics = *summary.find("metrics");
  for (const Value& each : latencies.children) {
    if (each.key != "count" && each.key != "failed") put(metrics, each.key + "_ns", each);
  }
  for (const Value& each : operations.children) {
    if (each.key == "failed_share") put(metrics, "failed", each);
    if (each.key == "ok_per_second") put(metrics, "throughput", each);
  }
  put_if_absent(summary, "shares", json(R"(["failed"])"));
}

// A fault of links had a record for each link.
void migrate_record(Value& record, StoredFile&) {
  rename_key(record, "life", "incarnation");
  rename_key(record, "rule", "assertion");
  constexpr std::array faults{"cut", "healed", "imposed", "lifted"};
  if (std::ranges::count(faults, text_at(record, "what")) == 0) return;
  if (const std::optional<Value> peer = take(record, "peer")) {
    put(record, "links",
        json(formatted(R"([{"from": [{}], "to": [{}]}])", to_json(text_at(record, "node")),
                       to_json(*peer))));
  }
}

// --- Estimates -----------------------------------------------------------------------------------

// The ends of the interval of a value that is not negative. Both are empty without a half width.
std::pair<std::string, std::string> ends_of(std::string_view value, std::string_view half_width) {
  constexpr std::uint64_t million = 1'000'000;
  const std::optional<Ratio> middle = parse_ratio(value).value;
  const std::optional<Ratio> half = parse_ratio(half_width).value;
  if (!middle || !half) return {};
  const auto millionths = [](const Ratio& r) {
    return Wide{r.numerator} * million / r.denominator;
  };
  const auto decimal = [](Wide number) {
    return formatted(
        "{}.{}", static_cast<std::uint64_t>(number / million),
        std::to_string(static_cast<std::uint64_t>(million + number % million)).substr(1));
  };
  const Wide center = millionths(*middle);
  const Wide reach = millionths(*half);
  return {decimal(center - std::min(center, reach)), decimal(center + reach)};
}

// An empty text becomes null.
Value estimate(std::string_view unit, std::uint64_t runs, std::string_view value,
               std::string_view half_width = {}) {
  const auto [low, high] = ends_of(value, half_width);
  Value result = json(formatted(R"({"unit": {}, "runs": {}})", to_json(unit), runs));
  put(result, "value", json(value));
  put(result, "low", json(low));
  put(result, "high", json(high));
  put(result, "half_width", json(half_width));
  return result;
}

Value estimate(std::string_view unit, const Value& old) {
  return estimate(unit, read_at(old, "runs", 0ULL), text_at(old, "value"),
                  text_at(old, "half_width"));
}

// --- Sweeps --------------------------------------------------------------------------------------

// Only grid.csv had the metrics of the requests.
void add_request_metrics(Value& metrics, const Value& row) {
  const std::uint64_t runs = parse_ratio(text_at(row, "runs")).value.value_or(Ratio{}).numerator;
  put(metrics, "failed", estimate("share", runs, text_at(row, "failed_share")));
  for (const std::string name : {"mean", "p50", "p99", "p999", "max"}) {
    put(metrics, name + "_ns",
        estimate("duration", runs, text_at(row, name + "_ns"), text_at(row, name + "_half_ns")));
  }
  if (text_at(row, "failed_share").empty()) return;
  put(metrics, "throughput",
      estimate("number", runs, text_at(row, "ok_per_second"), text_at(row, "ok_per_second_half")));
}

void migrate_sweep(Value& summary, StoredFile& file) {
  rename_key(summary, "goals", "coverage");
  put_if_absent(summary, "asked_metrics", json("[]"));
  const std::string grid = std::filesystem::path(file.path).replace_filename("grid.csv");
  const Value rows = rows_of_table(link_error(grid).empty() ? read_file(grid).text : "");
  const std::vector<Value*> cells = all_at(summary, "cells.*");
  for (std::size_t i = 0; i < cells.size(); ++i) {
    Value metrics = json("{}");
    if (i < rows.children.size()) add_request_metrics(metrics, rows.children[i]);
    for (const Value* old : all_at(*cells[i], "metrics.*"))
      put(metrics, old->key, estimate(text_at(*old, "unit"), *old));
    put(*cells[i], "metrics", metrics);
  }
}

Value cell_with(std::string text) { return {.kind = Value::Kind::string, .text = std::move(text)}; }

// The column p99_half_ns has become p99_low_ns and p99_high_ns. Two metrics were not measured.
void migrate_table(Value& rows, StoredFile&) {
  for (Value& row : rows.children) {
    for (const Value& half : std::vector(row.children)) {
      const std::size_t at = half.key.rfind("_half");
      if (at == std::string::npos) continue;
      const std::string name = half.key.substr(0, at);
      const std::string unit = half.key.substr(at + std::string_view("_half").size());
      if (row.find(name + unit) == nullptr) continue;
      const auto [low, high] = ends_of(text_at(row, name + unit), half.text);
      take(row, half.key);
      put(row, name + "_low" + unit, cell_with(low));
      put(row, name + "_high" + unit, cell_with(high));
    }
    put_if_absent(row, "longest_outage_ns", cell_with(""));
    put_if_absent(row, "failover_time_ns", cell_with(""));
  }
}

// --- Curves and comparisons ----------------------------------------------------------------------

void migrate_point(Value& point, const std::string& line) {
  put(point, "line", json(to_json(line)));
  put_if_absent(point, "offered", json("null"));
  put_if_absent(point, "clients", json("null"));
  std::uint64_t runs = 0;
  for (const Value& old : std::vector(point.children)) {
    if (old.find("value") == nullptr) continue;
    runs = std::max<std::uint64_t>(runs, read_at(old, "runs", 0ULL));
    put(point, old.key, estimate(old.key.ends_with("_ns") ? "duration" : "number", old));
  }
  const std::uint64_t failed = read_at(point, "failed", 0U);
  const std::uint64_t ended = std::max<std::uint64_t>(failed + read_at(point, "ok", 0U), 1);
  constexpr int decimals = 9;
  const auto share = static_cast<std::int64_t>(failed * 1'000'000'000 / ended);
  put(point, "failed", estimate("share", runs, fixed_point(share, decimals)));
}

void migrate_curve(Value& summary, StoredFile&) {
  rename_key(summary, "conclusion", "headline");
  put(summary, "asked_metrics", json(R"(["p50", "p99"])"));
  for (Value* objective : all_at(summary, "objective")) rename_key(*objective, "measure", "metric");
  for (Value* line : all_at(summary, "lines.*")) {
    for (Value* point : all_at(*line, "points.*")) migrate_point(*point, text_at(*line, "label"));
  }
}

// Each metric had a table with a value for each setting. Now each setting has a row.
void migrate_comparison(Value& summary, StoredFile&) {
  Value rows = json("[]");
  Value differences = json("[]");
  Value asked = json("[]");
  const auto add = [&](Value& table, std::string_view key, const std::string& unit) {
    const std::string metric(key.substr(0, key.rfind("_ns")));
    const std::vector<Value*> values = all_at(table, "values.*");
    for (std::size_t i = 0; i < values.size(); ++i) {
      rename_key(*values[i], "share", "value");
      if (i == rows.children.size()) rows.children.push_back(*values[i]);
      put(rows.children[i], key, estimate(unit, *values[i]));
    }
    for (Value* difference : all_at(table, "differences.*")) {
      rename_key(*difference, "real", "significant");
      put(*difference, "metric", json(to_json(metric)));
      differences.children.push_back(*difference);
    }
    asked.children.push_back(json(to_json(metric)));
  };
  for (Value* table : all_at(summary, "failed")) add(*table, "failed", "share");
  for (Value* table : all_at(summary, "metrics.*"))
    add(*table, table->key, text_at(*table, "unit"));
  for (Value* table : all_at(summary, "measures.*")) {
    const bool is_time = text_at(*table, "unit") == "ns";
    add(*table, text_at(*table, "name") + (is_time ? "_ns" : ""), is_time ? "duration" : "number");
  }
  if (rows.children.empty()) return;
  const std::string warning = text_at(summary, "warning");
  for (const std::string_view key : {"failed", "metrics", "measures", "warning"})
    take(summary, key);
  put(summary, "warnings", json(warning.empty() ? "[]" : "[" + to_json(warning) + "]"));
  put(summary, "asked_metrics", asked);
  put(summary, "values", rows);
  put(summary, "differences", differences);
}

}  // namespace

std::vector<Migration> migrations_within_0_2() {
  return {{Part::scenario, forget_event_numbers}, {Part::scenario, keep_datagrams},
          {Part::run_summary, migrate_run},       {Part::trace_record, migrate_record},
          {Part::sweep_summary, migrate_sweep},   {Part::sweep_table, migrate_table},
          {Part::curve_summary, migrate_curve},   {Part::comparison_summary, migrate_comparison}};
}

}  // namespace ballast::stored
