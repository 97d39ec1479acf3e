#include "sim/extensions/histories/commands/bands.h"

#include <filesystem>

#include "sim/output/text/json_text.h"
#include "sim/replay/stored_run.h"
#include "sim/scenario/read_file.h"
#include "sim/stored/upgrade.h"

namespace ballast {
namespace {

std::optional<Value> tree_of(const std::string& path) {
  if (!link_error(path).empty()) return std::nullopt;
  const FileText file = read_file(path, result_file_bytes);
  if (file.status != FileStatus::complete) return std::nullopt;
  Problems problems;
  std::optional<StoredDocument> document = parse_stored(file.text, path, problems);
  return document ? std::optional(std::move(document->value)) : std::nullopt;
}

history::Band band_of(const Fault& fault, const Scenario& scenario) {
  history::Band band;
  band.text = std::string(name_of(fault.action));
  const std::string options = options_text(fault.action, scenario);
  if (!options.empty()) band.text += ", " + options;
  band.from = fault.at;
  const std::optional<Duration> lasts = fault.lasts ? fault.lasts : own_duration(fault.action);
  if (lasts) {
    band.to = saturating_add(fault.at, *lasts);
  } else if (!has_duration(fault.action)) {
    band.to = fault.at;
  }
  return band;
}

}  // namespace

std::vector<history::Band> bands_beside(const std::string& history_file) {
  const std::filesystem::path folder = std::filesystem::path(history_file).parent_path();
  const std::optional<Value> summary = tree_of((folder / "summary.json").string());
  const std::optional<Value> resolved = tree_of((folder / "scenario.resolved.json").string());
  if (!summary || !resolved) return {};
  Problems problems;
  const Value* faults = summary->find("faults");
  if (faults == nullptr) return {};
  Reader reader(problems, "result");
  const Scenario sizes = outline_of(*resolved);
  std::vector<history::Band> bands;
  for (const Value& each : faults->children) {
    const Value* fired = each.find("fired");
    const Value* what = each.find("fault");
    Fault fault;
    if (fired == nullptr || !fired->truth || what == nullptr) continue;
    if (read(*what, fault, reader)) bands.push_back(band_of(fault, sizes));
  }
  return bands;
}

}  // namespace ballast
