// The migrations from version 0.2.0 to 0.3.0.
#include <algorithm>
#include <map>

#include "sim/base/sentence.h"
#include "sim/fault/selector.h"
#include "sim/stored/edit.h"
#include "sim/stored/migration.h"
#include "sim/stored/scenario_parts.h"

namespace ballast::stored {
namespace {

// It counted the keys in a chunk of a snapshot, which is now sent whole.
void drop_snapshot_chunk(Value& scenario, StoredFile& file) {
  for (Value* config : configs_and_variants_of(scenario, {"raft"})) {
    if (take(*config, "snapshot_chunk") && read_at(*config, "snapshot_after", 0ULL) > 0)
      file.replaced(R"("snapshot_chunk")", "nothing");
  }
}

Value fault_for_gray_failure(const Value& failure, const std::vector<NodeId>& nodes) {
  const std::string kind = text_at(failure, "kind");
  Value options = json(formatted(R"({"nodes": {}})", to_json(nodes)));
  if (kind == "slow") {
    put(options, "factor", json(to_json(read_at(failure, "factor", 10U))));
  } else {
    put(options, "share", json(to_json(read_at(failure, "share", Ratio{1, 1}))));
    put(options, "after_work", json(to_json(kind == "zombie")));
    put(options, "probes", json(to_json(kind == "unavailable")));
  }
  // In a failure, a fault without the number of an event counts as one that has not fired.
  Value fault = json(
      formatted(R"({"at": {}, "after_event": 0})", to_json(read_at(failure, "from", Duration{}))));
  put(fault, kind == "slow" ? "slow_node" : "fail_requests", options);
  const Duration lasts = read_at(failure, "for", Duration::max());
  if (lasts != Duration::max()) put(fault, "for", json(to_json(lasts)));
  return fault;
}

// Removes the gray failures of a group, and returns their faults. A variant's list replaces that
// of its group, and the last variant of a node wins.
std::vector<Value> faults_for_group(Value& group, std::uint32_t first_node) {
  std::vector<Value> lists;
  std::map<NodeId, std::size_t> list_of_node;
  const auto take_list = [&](Value& owner, const std::vector<NodeId>& nodes) {
    for (Value* config : all_at(owner, "config")) {
      const std::optional<Value> list = take(*config, "gray_failures");
      if (!list) continue;
      for (const NodeId node : nodes) list_of_node[node] = lists.size();
      lists.push_back(*list);
    }
  };
  std::vector<NodeId> nodes;
  for (std::uint32_t i = 0; i < count_of_group(group); ++i) nodes.push_back({first_node + i});
  take_list(group, nodes);
  for (Value* variant : all_at(group, "variants.*")) {
    nodes.clear();
    for (const Selector::Part& part : read_at(*variant, "nodes", Selector{}).parts)
      nodes.push_back(part.node);
    take_list(*variant, nodes);
  }
  std::vector<Value> faults;
  for (std::size_t i = 0; i < lists.size(); ++i) {
    nodes.clear();
    for (const auto& [node, list] : list_of_node) {
      if (list == i) nodes.push_back(node);
    }
    for (const Value& failure : lists[i].children) {
      if (!nodes.empty()) faults.push_back(fault_for_gray_failure(failure, nodes));
    }
  }
  return faults;
}

// The gray failures were options of an endpoint, and are now faults.
void replace_gray_failures(Value& scenario, StoredFile& file) {
  put_if_absent(scenario, "faults", json("[]"));
  std::uint32_t first_node = 1;
  for (Value* group : all_at(scenario, "nodes.*")) {
    if (text_at(*group, "algorithm") == "endpoint") {
      for (const Value& fault : faults_for_group(*group, first_node)) {
        scenario.find("faults")->children.push_back(fault);
        file.replaced(R"("gray_failures")", R"(the faults "slow_node" and "fail_requests")");
      }
    }
    first_node += count_of_group(*group);
  }
}

// SWIM and the locks each had one timer for all their deadlines.
void replace_timers(Value& scenario, StoredFile& file) {
  std::vector<std::string> gone;
  for (Value* detector : all_at(scenario, "failure_detector")) {
    if (name_of_alternative(*detector) == "swim") gone.emplace_back("deadline");
  }
  for (const Value* algorithm : all_at(scenario, "nodes.*.algorithm")) {
    if (algorithm->text == "swim") gone.emplace_back("deadline");
    if (algorithm->text.contains("lock")) gone.emplace_back("alarm");
  }
  for (Value* options : all_at(scenario, "faults.*.fire_timer")) {
    const std::string timer = text_at(*options, "timer");
    if (std::ranges::count(gone, timer) == 0) continue;
    take(*options, "timer");
    file.replaced("timer " + in_quotes(timer), "the timer that is due last");
  }
}

// These were lists of sentences.
void give_codes_to_notes(Value& summary, StoredFile&) {
  for (const std::string_view path : {"notes.*", "warnings.*", "reasons.*", "findings.*",
                                      "missed.*", "reservations.*", "undecided.*"}) {
    for (Value* note : all_at(summary, path)) {
      if (!note->is(Value::Kind::string)) continue;
      note->children = json(to_json(Note("uncoded", note->text))).children;
      note->kind = Value::Kind::object;
    }
  }
}

}  // namespace

std::vector<Migration> migrations_to_0_3() {
  return {{Part::scenario, drop_snapshot_chunk},
          {Part::scenario, replace_gray_failures},
          {Part::scenario, replace_timers},
          {Part::run_summary, give_codes_to_notes},
          {Part::sweep_summary, give_codes_to_notes},
          {Part::curve_summary, give_codes_to_notes},
          {Part::comparison_summary, give_codes_to_notes}};
}

}  // namespace ballast::stored
