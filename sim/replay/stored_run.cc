#include "sim/replay/stored_run.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/output/files/summary.h"
#include "sim/output/record/recording.h"
#include "sim/replay/stored_line.h"
#include "sim/stored/edit.h"
#include "sim/stored/scenario_parts.h"
#include "sim/stored/table.h"
#include "sim/stored/upgrade.h"
#include "sim/trials/seeds.h"

namespace ballast {
namespace {

Violation violation_of(const Value& stored) {
  return {.property = stored::text_at(stored, "property"),
          .sentence = visible(stored::text_at(stored, "sentence")),
          .event = stored::read_at(stored, "event", EventId{}),
          .at = {stored::read_at(stored, "time", std::int64_t{0})},
          .node = {},
          .witnesses = stored::read_at(stored, "witnesses", std::vector<EventId>{})};
}

}  // namespace

Scenario outline_of(const Value& resolved) {
  Scenario outline;
  outline.name = stored::text_at(resolved, "name");
  const Value* const nodes = resolved.find("nodes");
  for (std::size_t i = 0; nodes != nullptr && i < nodes->children.size(); ++i) {
    NodeGroup& group = outline.groups.emplace_back();
    group.name = nodes->children[i].key;
    group.count = stored::count_of_group(nodes->children[i]);
  }
  return outline;
}

std::optional<StoredRun> StoredRun::at(const std::string& path) {
  namespace fs = std::filesystem;
  const bool is_repro = fs::path(path).filename() == "repro.json";
  const std::string folder = is_repro ? fs::path(path).remove_filename() : fs::path(path) / "";
  std::error_code ignored;
  for (const char* name : {"summary.json", "scenario.resolved.json"}) {
    if (!fs::exists(folder + name, ignored)) return std::nullopt;
  }
  return StoredRun(folder);
}

StoredRun::StoredRun(std::string folder) : folder_(std::move(folder)) {
  const std::string file = folder_ + "summary.json";
  const StoredLine summary(read_stored_text(file).text, file, 1);
  const std::optional<std::uint64_t> fingerprint = parse_hex(summary.text("fingerprint"));
  const std::optional<PrefixHashes> prefixes = read_prefixes(summary.value().find("prefixes"));
  if (!fingerprint) summary.refuse("fingerprint");
  if (!prefixes) summary.refuse("prefixes");
  if (!summary.has("violations")) summary.refuse("violations");
  outcome_.fingerprint = *fingerprint;
  outcome_.prefixes = *prefixes;
  outcome_.verdict = summary.required<Verdict>("verdict");
  outcome_.ended = summary.instant();
  outcome_.counters.events = summary.required<std::uint64_t>("events");
  for (const Value& each : summary.value().find("violations")->children)
    outcome_.violations.push_back(violation_of(each));
  headline_ = visible(summary.text("headline"));
  tool_ = visible(summary.text("tool"));
  const Value resolved = read_stored_document(folder_ + "scenario.resolved.json").value;
  outline_ = outline_of(resolved);

  const std::string trace = folder_ + "trace.jsonl";
  if (std::error_code ignored; !std::filesystem::exists(trace, ignored)) return;
  trace_.emplace(trace, read_stored_text(trace).text);
  outline_.workload.emplace().clients = trace_->client_count();
  if (const Value* const workload = resolved.find("workload"))
    outline_.workload->fan_out = stored::read_at(*workload, "fan_out", std::uint16_t{1});
  if (outline_.server_count() + trace_->client_count() != trace_->node_count()) {
    throw input_error(ErrorCode::conflict,
                      visible(trace) + ": the trace has other nodes than the scenario beside it");
  }
}

StoredHistory StoredRun::history() const {
  const std::string file = folder_ + "history.jsonl";
  const std::string text = read_stored_text(file).text;
  StoredHistory history;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view written = take_line(rest);
    history.is_cut_short = written == cut_history_line;
    if (history.is_cut_short) break;
    const StoredLine line(written, file, history.operations.size() + 1);
    if (!line.has("f")) line.refuse("f");
    const bool is_invocation = line.text("type") == "invoke";
    history.operations.push_back(
        {std::string(written), line.instant(),
         line.node("client", outline_.server_count(), outline_.client_count()),
         line.required<std::uint64_t>("process"),
         is_invocation ? std::nullopt : std::optional(line.required<Completion>("type"))});
  }
  return history;
}

std::vector<Time> StoredRun::sample_times() const {
  const std::string text = read_stored_text(folder_ + "metrics.csv").text;
  std::vector<Time> times;
  for (const Value& row : stored::rows_of_table(text).children) {
    if (const std::optional<std::uint64_t> ns = parse_seed(stored::text_at(row, "to_ns")))
      times.push_back(std::min(Time{static_cast<std::int64_t>(*ns)}, outcome_.ended));
  }
  return times;
}

}  // namespace ballast
