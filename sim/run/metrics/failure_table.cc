#include "sim/run/metrics/failure_table.h"

#include <algorithm>
#include <functional>

#include "sim/base/escape.h"
#include "sim/base/sentence.h"

namespace ballast {
namespace {

// Returns null for a client.
const NodeGroup* server_group_of(NodeId node, const Scenario& scenario) {
  std::uint32_t last = 0;
  for (const NodeGroup& group : scenario.groups) {
    last += group.count;
    if (node.value <= last) return &group;
  }
  return nullptr;
}

std::string path_of_setting(std::string_view setting, const NodeGroup* group) {
  if (setting.empty()) return {};
  if (group == nullptr) return formatted("workload.{}", setting);
  const bool is_cpu = setting.starts_with("cpu.");
  if (!is_cpu && !setting.starts_with("nic."))
    return formatted("nodes.{}.config.{}", group->name, setting);
  const bool has_own_hardware = is_cpu ? group->cpu.has_value() : group->nic.has_value();
  return has_own_hardware ? formatted("nodes.{}.{}", group->name, setting) : std::string(setting);
}

}  // namespace

std::string FailureLabel::text() const {
  std::string words(name_of(reason));
  std::ranges::replace(words, '_', ' ');
  words += " at " + place;
  if (!peer.empty()) words += " towards " + peer;
  return visible(setting.empty() ? words : formatted("{} ({})", words, setting));
}

std::string group_name_of(NodeId node, const Scenario& scenario) {
  const NodeGroup* group = server_group_of(node, scenario);
  return group == nullptr ? "client" : group->name;
}

FailureLabel label_of(const RequestFailure& failure, const Scenario& scenario) {
  return {failure.cause.reason(), group_name_of(failure.place, scenario),
          failure.peer ? group_name_of(failure.peer, scenario) : "",
          path_of_setting(failure.cause.setting(), server_group_of(failure.place, scenario))};
}

LargestPart largest_part(const std::map<NodeId, std::uint64_t>& amounts, const Scenario& scenario) {
  const auto& [node, amount] =
      *std::ranges::max_element(amounts, {}, [](const auto& each) { return each.second; });
  const NodeGroup* group = server_group_of(node, scenario);
  return group != nullptr && group->count > 1 ? LargestPart{node, amount} : LargestPart{};
}

std::vector<FailureRow> failure_rows(const FailureCounts& counts, const Scenario& scenario) {
  std::map<FailureLabel, std::map<NodeId, std::uint64_t>> by_label;
  for (const auto& [failure, count] : counts)
    by_label[label_of(failure, scenario)][failure.peer ? failure.peer : failure.place] += count;
  std::vector<FailureRow> rows;
  for (const auto& [label, by_node] : by_label) {
    rows.push_back({label, 0, largest_part(by_node, scenario)});
    for (const auto& [node, count] : by_node) rows.back().count += count;
  }
  std::ranges::stable_sort(rows, std::greater(), &FailureRow::count);
  return rows;
}

}  // namespace ballast
