// The migrations from version 0.3.0 to 0.4.0.
#include <algorithm>
#include <array>
#include <utility>

#include "sim/base/sentence.h"
#include "sim/base/text.h"
#include "sim/protocol/checking/checker.h"
#include "sim/stored/edit.h"
#include "sim/stored/migration.h"
#include "sim/stored/scenario_parts.h"
#include "sim/stored/successors.h"

namespace ballast::stored {
namespace {

// --- Names ---------------------------------------------------------------------------------------

// Five checks of EPaxos and Fast Paxos have joined the shared ones. Version 0.3.0 still read the
// last two names.
constexpr std::array<std::pair<std::string_view, std::string_view>, 7> renamed_properties{{
    {"nontriviality", "validity"},
    {"consistency", "agreement"},
    {"stability", "integrity"},
    {"ballot_monotonic", "promise_never_lowered"},
    {"one_vote_per_ballot", "one_value_per_ballot"},
    {"ensure", "assertion"},
    {"availability", "quorum_liveness"},
}};

void rename_property(std::string& name) {
  if (find_check(name) != nullptr) return;  // A user's own check may have taken the old name.
  for (const auto& [old_name, new_name] : renamed_properties) {
    if (name == old_name) name = new_name;
  }
}

// A resolved scenario names every check that it does not except. If it excepts one of two checks
// that have been merged, the merged check stays off.
void rename_checks(Value& scenario, StoredFile&) {
  for (Value* property : all_at(scenario, "expect.property")) rename_property(property->text);
  for (Value* check : all_at(scenario, "check.*")) rename_property(name_of_alternative(*check));
  std::vector<std::string> excepted;
  for (const std::string_view path : {"check.*.except", "check.*.except.*"}) {
    for (Value* name : all_at(scenario, path)) {
      rename_property(name->text);
      if (!name->text.empty()) excepted.push_back(name->text);
    }
  }
  for (Value* checks : all_at(scenario, "check")) {
    std::erase_if(checks->children,
                  [&](const Value& check) { return std::ranges::count(excepted, check.text) > 0; });
  }
}

// A resolved scenario names all checks of its version. Without a later one, that list would count
// as the user's own selection.
void name_later_checks(Value& scenario, StoredFile&) {
  constexpr std::string_view added = "transfer_succeeds";
  std::vector<std::string> named;
  for (const std::string_view path : {"check.*", "check.*.except", "check.*.except.*"}) {
    for (const Value* name : all_at(scenario, path)) named.push_back(name->text);
  }
  const auto is_as_before = [&](const CheckInfo& check) {
    return (std::ranges::count(named, check.name) > 0) != (check.name == added);
  };
  if (find_check(added) != nullptr && std::ranges::all_of(checks(), is_as_before))
    scenario.find("check")->children.push_back(json(to_json(added)));
}

void rename_property_of_repro(Value& repro, StoredFile&) {
  for (Value* property : all_at(repro, "property")) rename_property(property->text);
}

void rename_properties_of_run(Value& summary, StoredFile&) {
  for (Value* property : all_at(summary, "violations.*.property")) rename_property(property->text);
}

void rename_patience(Value& scenario, StoredFile&) {
  for (Value* group : all_at(scenario, "nodes.*")) {
    rename_key(*group, "patience", "max_timeout");
    if (text_at(*group, "protocol") != "maelstrom") continue;
    for (Value* config : all_at(*group, "config")) rename_key(*config, "patience", "max_timeout");
  }
}

// --- Options -------------------------------------------------------------------------------------

// Version 0.3.0 still read these options, if they had their former defaults.
void drop_unused_options(Value& scenario, StoredFile& file) {
  const auto drop = [&](const std::vector<Value*>& objects, std::string_view key,
                        std::string_view former_default) {
    for (Value* object : objects) {
      const std::optional<Value> value = take(*object, key);
      if (value && to_json(*value) != former_default) file.replaced(in_quotes(key), "nothing");
    }
  };
  drop(all_at(scenario, "statistics"), "control_variates", "false");
  drop(configs_and_variants_of(scenario, {"raft"}), "initial_log", "0");
  drop(configs_and_variants_of(scenario, {"raft"}), "initial_keys", "1");
  drop(configs_and_variants_of(scenario, {"paxos", "fast_paxos"}), "back_off_doublings", "5");
  drop(configs_and_variants_of(scenario, {"shard_server"}), "row_bytes", "1000");
}

// Messages had no limit in bytes, and snapshots came in chunks of chunk_size. Now max_batch_bytes
// limits both. So no value is exact for a run whose snapshots have chunks, unless the usual chunk
// also holds its largest message.
void limit_batches(Value& scenario, StoredFile& file) {
  constexpr std::uint64_t usual_chunk = 1 << 20;
  const std::initializer_list<std::string_view> logs{"raft", "multi_paxos", "epaxos", "replica",
                                                     "viewstamped_replication"};
  for (Value* config : configs_of(scenario, logs))
    put_if_absent(*config, "max_batch_bytes", json("null"));
  const Value* const workload = scenario.find("workload");
  const std::uint64_t value_size = workload != nullptr ? read_at(*workload, "value_size", 0U) : 0;
  for (Value* config : configs_and_variants_of(scenario, logs)) {
    const std::uint64_t chunk = read_at(*config, "chunk_size", usual_chunk);
    take(*config, "chunk_size");
    const bool takes_snapshots =
        read_at(*config, "snapshot_after", 0U) > 0 || read_at(*config, "checkpoint_every", 0U) > 0;
    if (!takes_snapshots || (value_size == 0 && text_at(*config, "snapshot_size").empty()))
      continue;
    const std::uint64_t limit = std::min(chunk, read_at(*config, "max_batch_bytes", chunk));
    put(*config, "max_batch_bytes", json(std::to_string(limit)));
    if (limit != usual_chunk || value_size * read_at(*config, "max_batch", 64U) > limit)
      file.replaced(R"("chunk_size")", R"("max_batch_bytes")");
  }
}

// A retry or a hedge repeated the service time of the first attempt.
void repeat_service_times(Value& scenario, StoredFile&) {
  std::vector<Value*> callers = configs_of(scenario, {"balancer"});
  for (Value* config : configs_and_variants_of(scenario, {"endpoint"})) {
    for (Value* call : all_at(*config, "calls.*")) callers.push_back(call);
  }
  for (Value* caller : callers) put_if_absent(*caller, "independent_attempts", json("false"));
}

void replace_leaky_budgets(Value& scenario, StoredFile& file) {
  std::vector<Value*> owners = all_at(scenario, "workload");
  for (Value* config : configs_and_variants_of(scenario, {"balancer", "endpoint"})) {
    owners.push_back(config);
    for (Value* call : all_at(*config, "calls.*")) owners.push_back(call);
  }
  for (Value* owner : owners) {
    Value* const budget = owner->find("retry_budget");
    if (budget == nullptr || name_of_alternative(*budget) != "leaky") continue;
    put(*owner, "retry_budget", tokens_for_leaky(options_of_alternative(*budget, "percent")));
    file.replaced(R"(retry budget "leaky")", R"("tokens")");
  }
}

// --- Real servers --------------------------------------------------------------------------------

// Every node of a cluster counted as a voter.
void name_voters(Value& scenario, StoredFile&) {
  constexpr std::uint32_t last_possible_voter = 63;
  std::uint32_t last_node = 0;
  for (Value* group : all_at(scenario, "nodes.*")) {
    last_node += count_of_group(*group);
    if (group->find("server") != nullptr && count_of_group(*group) > 1 &&
        last_node <= last_possible_voter)
      put_if_absent(*group, "voters", json(R"("all")"));
  }
}

// In the patterns of a client, a dot matched a newline too.
void let_dots_match_newlines(Value& scenario, StoredFile&) {
  for (const std::string_view path : {"nodes.*.client.failed", "nodes.*.client.operations.*.value",
                                      "nodes.*.client.operations.*.absent"}) {
    for (Value* pattern : all_at(scenario, path)) {
      if (pattern->text.contains('.')) pattern->text.insert(0, "(?s)");
    }
  }
}

// --- The workload and the network ----------------------------------------------------------------

// A job went to the server that had answered last. A sticky client does the same until a retry
// gets its answer from another server.
void keep_jobs_at_one_server(Value& scenario, StoredFile& file) {
  Value* const workload = scenario.find("workload");
  const std::vector<Value*> groups = all_at(scenario, "nodes.*");
  if (workload == nullptr || groups.empty() || read_at(*workload, "sticky", false)) return;
  const Value* const named = scenario.find("nodes")->find(text_at(*workload, "target"));
  const Value* const mix = workload->find("operations");
  const bool has_jobs = (mix != nullptr && read_at(*mix, "work", 0ULL) > 0) ||
                        !all_at(*workload, "script.*.work").empty();
  if (!has_jobs || count_of_group(named != nullptr ? *named : *groups.front()) == 1) return;
  put(*workload, "sticky", json("true"));
  file.replaced("jobs that go to the server that has answered last", R"("sticky": true)");
}

void replace_arrivals(Value& scenario, StoredFile& file) {
  for (Value* workload : all_at(scenario, "workload")) {
    Value* const arrivals = workload->find("arrivals");
    if (arrivals == nullptr) continue;
    if (name_of_alternative(*arrivals) == "mmpp") {
      Value mmpp = options_of_alternative(*arrivals, "states");
      put(*workload, "arrivals", bursts_for_mmpp(mmpp));
      if (all_at(mmpp, "states.*").size() > 2) file.replaced(R"(arrivals "mmpp")", R"("bursts")");
    } else if (name_of_alternative(*arrivals) == "diurnal") {
      put(*workload, "arrivals", curve_for_diurnal(options_of_alternative(*arrivals, "mean")));
      take(*workload, "load");  // The stored mean follows from it.
      file.replaced(R"(arrivals "diurnal")", R"("curve")");
    }
  }
}

void replace_topology(Value& scenario, StoredFile&) {
  const std::uint32_t nodes = server_count(scenario);
  for (Value* network : all_at(scenario, "network")) {
    Value* const topology = network->find("topology");
    if (topology == nullptr) continue;
    if (name_of_alternative(*topology) == "tree") {
      put(*network, "topology", edges_for_tree(options_of_alternative(*topology, "arity"), nodes));
    } else if (name_of_alternative(*topology) == "grid") {
      put(*network, "topology",
          edges_for_grid(options_of_alternative(*topology, "columns"), nodes));
    }
  }
}

// --- Faults --------------------------------------------------------------------------------------

// The short form of a fault gives its nodes in place of its options.
Value options_of_fault(Value body) {
  if (body.is(Value::Kind::object)) return body;
  Value options = json("{}");
  put(options, "nodes", std::move(body));
  return options;
}

void replace_removed_kinds(Value& fault, StoredFile& file) {
  if (const std::optional<Value> body = take(fault, "client_only")) {
    Value options = options_of_fault(*body);
    Value sides = json(R"(["all", "client"])");
    sides.children.front() = take(options, "nodes").value_or(sides.children.front());
    put(fault, "partition", sides);
  }
  if (const std::optional<Value> body = take(fault, "misdirected_write")) {
    // Recovery met the overwritten record first, because that is the earlier one.
    Value options = options_of_fault(*body);
    take(options, "records");
    rename_key(options, "onto", "records");
    put(fault, "bit_rot", options);
    file.replaced(R"(fault "misdirected_write")", R"("bit_rot")");
  }
}

void drop_idle_keys(Value& fault, StoredFile& file) {
  if (fault.find("when") == nullptr && fault.find("after") == nullptr) take(fault, "delay");
  for (const std::string_view kind : {"split", "ring", "chain", "star", "constrained_election",
                                      "old_leader_bridge", "two_leaf"}) {
    if (fault.find(kind) != nullptr && take(fault, "per_node"))
      file.replaced(R"("per_node" of a partition)", "nothing");
  }
}

// A role selected in the first group.
void name_group_of_leader(Value& part_of_fault, const std::string& group) {
  constexpr std::array keys_without_nodes{"id", "fault", "of", "message", "timer", "version"};
  if (std::ranges::count(keys_without_nodes, part_of_fault.key) > 0) return;
  if (part_of_fault.text == "leader" || part_of_fault.text == "follower")
    part_of_fault.text.insert(0, group + "/");
  for (Value& child : part_of_fault.children) name_group_of_leader(child, group);
}

void migrate_faults(Value& scenario, StoredFile& file) {
  const std::vector<Value*> groups = all_at(scenario, "nodes.*");
  for (Value* fault : all_at(scenario, "faults.*")) {
    replace_removed_kinds(*fault, file);
    drop_idle_keys(*fault, file);
    if (groups.size() > 1) name_group_of_leader(*fault, groups.front()->key);
    // A run held even if its command was refused.
    if (fault->find("administer") != nullptr) put(*fault, "optional", json("true"));
    for (Value* fact : all_at(*fault, "*.of")) {
      if (fact->text != "command_accepted") continue;
      fact->text = "command_answered";
      file.replaced(R"(fact "command_accepted")", R"("command_answered")");
    }
  }
}

void migrate_faults_of_run(Value& summary, StoredFile& file) {
  for (Value* fault : all_at(summary, "faults.*.fault")) {
    replace_removed_kinds(*fault, file);
    drop_idle_keys(*fault, file);
  }
}

// --- Sweeps and curves ---------------------------------------------------------------------------

// The cells have become the rows `values`, with a member for each metric.
void list_values_of_sweep(Value& summary, StoredFile&) {
  rename_key(summary, "cells", "values");
  for (Value* cell : all_at(summary, "values.*")) {
    const std::string name = text_at(*cell, "scenario") + text_at(*cell, "arguments");
    put_if_absent(*cell, "of", json(to_json(name)));
    const Value metrics = take(*cell, "metrics").value_or(Value{});
    for (const Value& metric : metrics.children) put(*cell, metric.key, metric);
  }
}

// The points of all lines have become the rows `values`.
void list_values_of_curve(Value& summary, StoredFile&) {
  Value values = json("[]");
  for (Value* line : all_at(summary, "lines.*")) {
    Value points = take(*line, "points").value_or(Value{});
    for (Value& point : points.children) {
      rename_key(point, "line", "of");
      values.children.push_back(std::move(point));
    }
  }
  put_if_absent(summary, "values", values);
}

}  // namespace

std::vector<Migration> migrations_to_0_4() {
  return {{Part::scenario, rename_checks},
          {Part::scenario, name_later_checks},
          {Part::scenario, rename_patience},
          {Part::scenario, drop_unused_options},
          {Part::scenario, limit_batches},
          {Part::scenario, repeat_service_times},
          {Part::scenario, replace_leaky_budgets},
          {Part::scenario, name_voters},
          {Part::scenario, let_dots_match_newlines},
          {Part::scenario, keep_jobs_at_one_server},
          {Part::scenario, replace_arrivals},
          {Part::scenario, replace_topology},
          {Part::scenario, migrate_faults},
          {Part::repro, rename_property_of_repro},
          {Part::run_summary, rename_properties_of_run},
          {Part::run_summary, migrate_faults_of_run},
          {Part::sweep_summary, list_values_of_sweep},
          {Part::curve_summary, list_values_of_curve}};
}

}  // namespace ballast::stored
