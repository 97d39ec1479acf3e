// Writes the pages of scenarios/guide/reference from the catalogue.
#include <algorithm>
#include <map>

#include "sim/base/escape.h"
#include "sim/cli/catalogue_entries.h"
#include "sim/cli/markdown.h"
#include "sim/command/arguments.h"
#include "sim/protocol/host/registry.h"
#include "sim/scenario/metrics.h"
#include "sim/scenario/scenario.h"

namespace ballast::reference {
namespace {

std::string keys_list(const std::vector<OptionRow>& all) {
  std::string text;
  for (const auto& [topic, rows] : by_topic(all)) {
    text += topic.empty() ? "\n" : formatted("\n### {}\n\n", topic);
    for (const OptionRow& row : rows) {
      const std::string usual = row.usual.empty()         ? ""
                                : row.usual == "required" ? "; required"
                                                          : "; default " + markdown_code(row.usual);
      text += formatted("- **{}** ({}{}){}\n", markdown_code(row.path), markdown(row.type), usual,
                        row.meaning.empty() ? "" : ": " + markdown(row.meaning));
    }
  }
  return text;
}

// Has a section for each top-level key that holds others.
std::string keys_page() {
  std::vector<OptionRow> top;
  std::vector<std::vector<OptionRow>> below;  // parallel to `top`
  for (const OptionRow& row : scenario_keys()) {
    if (row.path == row.key()) {
      top.push_back(row);
      below.emplace_back();
    } else {
      below.back().push_back(row);
    }
  }
  std::string text = reference_opening("Scenario keys", "describe scenario") +
                     "[Faults](faults.md), [checks](checks.md) and the `config` of "
                     "[algorithms](algorithms.md) have pages of their own.\n" +
                     keys_list(top);
  for (std::size_t i = 0; i < top.size(); ++i) {
    if (!below[i].empty()) text += "\n## " + top[i].path + "\n" + keys_list(below[i]);
  }
  return text;
}

std::string metrics_table(std::span<const MetricInfo> metrics) {
  std::string text = markdown_head({"metric", "unit", "meaning"});
  for (const MetricInfo& each : metrics) {
    text += markdown_row(
        {markdown_code(each.name), std::string(name_of(each.unit)), markdown(each.summary)});
  }
  return text;
}

std::string metrics_page() {
  std::string text =
      formatted("{}## Every workload\n\n{}\n## Every algorithm\n\n{}",
                reference_opening("Metrics", "describe metrics"),
                metrics_table(request_metric_infos()), metrics_table(service_metric_infos()));
  for (const MeterInfo& meter : meters()) {
    if (meter.metrics.empty()) continue;
    std::string where;
    for (const std::string_view algorithm : meter.algorithms) add_listed(where, algorithm);
    text += "\n## With " + where + "\n\n" + metrics_table(meter.metrics);
  }
  return text;
}

std::string products_table() {
  std::map<std::string, std::string> rows;  // by product
  for (const CatalogueEntry& policy : catalogue()) {
    for (const std::string& use :
         parts_between(';', replaced(std::string(policy.products), "; ", ";"))) {
      const std::size_t colon = use.find(": ");
      if (colon == std::string::npos) continue;
      const std::string name(policy.name);
      rows[use.substr(0, colon)] +=
          markdown_row({use.substr(0, colon), markdown(use.substr(colon + 2)),
                        "[" + markdown_code(name) + "](#" + name + ")"});
    }
  }
  std::string text = markdown_head({"product", "its setting", "Ballast's policy"});
  for (const auto& [product, lines] : rows) text += lines;
  return text +
         "\nA policy models the product's choice of a server, and not its health checks or "
         "retries.\n";
}

}  // namespace

std::string markdown_page(const Kind& kind) {
  if (kind.one == "scenario") return keys_page();
  if (kind.one == "metric") return metrics_page();
  std::string title(kind.many);
  title[0] = static_cast<char>(title[0] - 'a' + 'A');
  std::string text = reference_opening(title, "describe " + std::string(kind.many));
  text += kind.one == "policy" ? products_table() + "\n" : "";
  std::string special;
  for (const Entry& entry : kind.entries()) {
    if (kind.one == "algorithm" && !entry.area.empty()) {
      special += markdown_row(
          {markdown_code(entry.name), std::string(entry.area), markdown(entry.summary)});
      continue;
    }
    text += "## " + entry.name + "\n\n" + markdown(entry.summary) +
            (entry.source.empty() ? "" : " Source: " + markdown(entry.source) + ".") + "\n" +
            keys_list(option_rows(entry.options)) + "\n";
  }
  if (!special.empty()) {
    text +=
        "## Other services\n\n`ballast describe algorithm NAME --all` lists the options of "
        "each.\n\n" +
        markdown_head({"algorithm", "area", "what it is"}) + special + "\n";
  }
  text.pop_back();
  return text;
}

}  // namespace ballast::reference
