#include "sim/scenario/notes.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "sim/base/escape.h"
#include "sim/base/sentence.h"
#include "sim/base/similar_names.h"
#include "sim/base/text.h"
#include "sim/load/dialect.h"
#include "sim/scenario/event_names.h"
#include "sim/scenario/fault_notes.h"
#include "sim/scenario/mentions.h"
#include "sim/scenario/offered_load.h"
#include "sim/scenario/peer_views.h"
#include "sim/scenario/stores.h"
#include "sim/scenario/tiers.h"
#include "sim/scenario/timeout_notes.h"

namespace ballast {
namespace {

template <class... Kinds>
bool has_fault(const Scenario& s) {
  return std::ranges::any_of(s.faults,
                             [](const Fault& each) { return (each.action.is<Kinds>() || ...); });
}

// --- Algorithms ----------------------------------------------------------------------------------

bool asks_for(const Workload& workload, Operation operation) {
  return std::ranges::contains(operations_of(workload), operation);
}

// An algorithm that overrides connect() may also find its callers by their type.
bool is_never_called(const Scenario& s, const NodeGroup& group, bool is_named) {
  const bool only_serves = !group.algorithm->operations.empty() && !group.connects() &&
                           group.members == std::vector{group.name};
  return s.workload && s.workload->target != group.name &&
         (only_serves || group.forwards() || !group.callees().empty()) && !is_named;
}

const Peers& peers_for_notes(const Scenario& s, const NodeGroup& group, bool is_named,
                             Peers& peers) {
  peers.never_asked.clear();
  peers.duration = s.duration;
  if (s.workload) peers.job_model = s.workload->jobs.name();
  peers.clients = s.client_count();
  peers.has_tcp = s.network.uses(Transport::tcp);
  peers.borrows_verdicts = peers.has_detector && !group.algorithm->detects;
  peers.has_one_key = s.workload && s.workload->keys == 1 && !s.workload->script &&
                      !s.workload->jobs && !s.workload->has_fresh_keys();
  peers.value_size = s.workload ? s.workload->value_size : 0;
  peers.value_sending_time = value_sending_time(s, group);
  peers.gets_retried_updates =
      peers.own().gets_workload && !s.workload->has_retries_off() &&
      std::ranges::any_of(group.algorithm->operations, [&](Operation each) {
        return each != Operation::read && asks_for(*s.workload, each);
      });
  peers.has_slow_disk =
      s.disk_of(group).flush.min() > s.network.latency.max() || has_fault<SlowDisk>(s);
  if (!peers.own().gets_workload || is_named) return peers;
  for (const Operation operation : group.algorithm->operations) {
    // A fault may send administer.
    if (operation != Operation::administer && !asks_for(*s.workload, operation))
      peers.never_asked.push_back(operation);
  }
  return peers;
}

// The settings of the notes begin with `name`.
std::vector<Note> notes_on(std::string_view name, const AlgorithmInfo& algorithm, std::any config,
                           const Peers& peers) {
  std::vector<Note> found;
  const Notes notes(found);
  config = algorithm.connected(std::move(config), peers);
  if (algorithm.note_unused != nullptr) algorithm.note_unused(notes, name, config, peers);
  algorithm.options(config).notes(
      peers, notes.within(name, algorithm.config.changed(config, algorithm.config.defaults)));
  return found;
}

// A variant inherits the options of its group. An option of the group thus gets a note only if no
// variant uses it either, and a variant gets notes only on the options that it changes.
void note_options(const NodeGroup& group, const Peers& peers, const Notes& notes) {
  const AlgorithmInfo& algorithm = *group.algorithm;
  std::vector<Note> common = notes_on("config", algorithm, group.config, peers);
  for (std::size_t i = 0; i < group.variants.size(); ++i) {
    const std::string variant = "variants." + std::to_string(i);
    const std::any& config = group.variants[i].config;
    const ChangedFields changed = algorithm.config.changed(config, group.config);
    const auto changes = [&](const Note& note) {
      return std::ranges::any_of(changed, [&](const FieldSpec* field) {
        return (note.setting + ".").starts_with(formatted("config.{}.", field->name));
      });
    };
    const std::vector<Note> own = notes_on("config", algorithm, config, peers);
    for (const Note& note : own) {
      if (changes(note)) notes.within(variant).adopt(note);
    }
    std::erase_if(common, [&](const Note& note) {
      return !std::ranges::contains(own, note.setting, &Note::setting);
    });
    if (changed.empty() && group.abilities.has(Ability::declared_types)) {
      notes.no_effect(variant, "its options are those of the group");
    }
  }
  for (const Note& note : common) notes.adopt(note);
}

// Says how a balancer weakens the promise of its members.
void note_weakened_promise(const Scenario& s, const NodeGroup& target, const Notes& notes) {
  if (!s.check.linearizable || !s.check.linearizable->as_promised) return;
  if (!s.is_one_store(target)) {
    notes.add("stores_checked_separately", "nodes." + target.name,
              "spreads requests over groups that share no data, so each is checked on its own");
  }
  for (const Store& store : stores_of(s)) {
    if (store.repeater == nullptr || store.promise.empty()) continue;
    return notes.add(
        "writes_may_repeat", "nodes." + store.repeater->name,
        "retries or hedges, and " + in_quotes(store.groups.front()->name) +
            " does not declare removes_duplicates: the check lets a write take effect twice");
  }
}

// The history holds only the workload's requests.
void note_called_stores(const Scenario& s, const Notes& notes) {
  for (const NodeGroup& group : s.groups) {
    const auto stores_data = [](const NodeGroup* each) {
      return std::ranges::contains(each->algorithm->operations, Operation::write) &&
             !each->traits().independent_nodes;
    };
    if (!is_called(s, group) || std::ranges::none_of(s.serving_groups(group), stores_data))
      continue;
    notes.add("calls_not_checked", "nodes." + group.name,
              "gets calls, which no history records, so its stale reads and lost writes may go "
              "unnoticed; to check those, make it the workload's target");
  }
}

void note_groups(const Scenario& s, const Notes& notes) {
  const Mentions mentions(s);
  PeerViews views(s);
  for (const NodeGroup& group : s.groups) {
    const bool is_named = mentions.is_named_by_another(group);
    note_options(group, peers_for_notes(s, group, is_named, views.of(group)),
                 notes.within("nodes." + group.name));
    if (s.workload && s.workload->target == group.name) note_weakened_promise(s, group, notes);
    if (is_never_called(s, group, is_named)) {
      notes.add(
          "group_gets_no_requests", "nodes." + group.name,
          "gets no requests: workload.target is " + in_quotes(s.workload->target) +
              ", and no group names this one in its members or options" +
              (group.algorithm == s.workload_target().algorithm && group.traits().election_timeout
                   ? ". Each group is a cluster of its own; for one cluster in several regions, "
                     "use one group and network.zones"
                   : ""));
    }
  }
  if (const AlgorithmInfo* detector = s.detector.algorithm) {
    for (const Note& note :
         notes_on(detector->name, *detector, s.detector.config, s.peers_of(s.groups.front())))
      notes.within("failure_detector").adopt(note);
  }
}

// --- Resources -----------------------------------------------------------------------------------

// A group's own resources inherit the common settings, so these get notes only if no group uses
// them.
void note_resources(const Scenario& s, const Notes& notes) {
  const bool is_delayed = has_fault<SlowDisk, DiskStall>(s);
  bool has_costs = false;
  bool has_nic = false;
  bool has_own_disks = false;
  bool uses_common_disk = false;
  for (const NodeGroup& group : s.groups) {
    const AlgorithmInfo& algorithm = *group.algorithm;
    const Notes own = notes.within("nodes." + group.name);
    const DiskFacts facts{
        algorithm.writes ? "" : formatted("{} keeps nothing on disk", algorithm.name), is_delayed};
    const CpuSpec inherited = !s.hardware.empty() && group.forwards() ? CpuSpec{} : s.cpu;
    if (group.cpu) note_unused(own, "cpu", *group.cpu, facts, inherited);
    if (group.nic) note_unused(own, "nic", *group.nic, facts, s.nic);
    if (group.disk) note_unused(own, "disk", *group.disk, facts, s.disk);
    has_costs = has_costs || s.cpu_of(group).has_costs();
    has_nic = has_nic || s.nic_of(group).bandwidth;
    has_own_disks = has_own_disks || group.disk;
    uses_common_disk = uses_common_disk || (algorithm.writes && !group.disk);
  }
  const DiskFacts facts{uses_common_disk ? "" : "no group writes to this disk", is_delayed};
  if (!has_costs) note_unused(notes, "cpu", s.cpu, facts);
  if (!has_nic) note_unused(notes, "nic", s.nic, facts);
  if (!uses_common_disk || !has_own_disks) note_unused(notes, "disk", s.disk, facts);
}

// --- The workload --------------------------------------------------------------------------------

// The requests that clients play at recorded times.
struct RecordedRequests {
  std::string setting;  // empty if the workload has no recording
  std::size_t size = 0;
  const Workload* workload = nullptr;

  static RecordedRequests of(const Workload& workload) {
    if (workload.script) return {};
    if (workload.jobs.recorded_count() > 0)
      return {"workload." + workload.jobs.recording(), workload.jobs.recorded_count(), &workload};
    const auto* replay = std::get_if<Replay>(&workload.arrivals);
    if (replay == nullptr) return {};
    return {"workload.arrivals.replay", replay->requests.size(), &workload};
  }
  // The times do not decrease.
  Time time_of(std::size_t i) const {
    return saturating_add(Time{} + workload->earliest_start(), workload->recorded_at(i));
  }
  // The number of requests that are due before `stop` and no later than `end`.
  std::size_t played_by(Time end) const {
    std::size_t played = size;
    const auto is_late = [&](Time at) {
      return at > end || (workload->stop && at >= Time{} + *workload->stop);
    };
    while (played > 0 && is_late(time_of(played - 1))) --played;
    return played;
  }
};

std::optional<Note> unplayed_requests(const Scenario& s) {
  if (!s.workload) return std::nullopt;
  const RecordedRequests recording = RecordedRequests::of(*s.workload);
  const std::size_t played = recording.played_by(Time{} + s.length());
  if (played == recording.size) return std::nullopt;
  const bool is_stopped = played == recording.played_by(Time::max());
  const std::string cause = is_stopped ? "workload.stop is " + to_text(*s.workload->stop)
                                       : "the run ends at " + to_text(s.length());
  return setting_note("recording_cut_short", recording.setting,
                      formatted("is cut short: {} of its {} requests are not played, because {} "
                                "and the last request is due at {}",
                                with_commas(recording.size - played), with_commas(recording.size),
                                cause, to_text(recording.time_of(recording.size - 1) - Time{})));
}

// Whoever calls a write "put" must learn that no check reads it.
void note_custom_operations(const Scenario& s, const Notes& notes) {
  std::vector<std::string> names;
  for (const Operation each : operations_of(*s.workload)) {
    if (is_custom(each)) names.emplace_back(name_of(each));
  }
  if (names.empty() || !s.check.events.empty() || s.has_template()) return;
  notes.add(
      "custom_operations", "workload",
      formatted(
          "has custom operations ({}), whose effects only your own assertions and checks can judge",
          joined(names)));
}

WorkloadFacts workload_facts(const Scenario& s) {
  const auto counts_bytes = [&](const NodeGroup& group) {
    return s.cpu_of(group).per_byte.max() > Duration{} || s.nic_of(group).bandwidth ||
           s.disk_of(group).bandwidth;
  };
  return {
      .has_reads = asks_for(*s.workload, Operation::read),
      .has_jobs = asks_for(*s.workload, Operation::work),
      .has_one_worker = s.workload_target().count == 1 &&
                        operations_of(*s.workload) == std::vector{Operation::work},
      .has_one_server = s.server_count() == 1 && !s.has_random_faults,
      .has_dialect = s.dialect() != nullptr,
      .has_pinned_clients = s.has_pinned_clients(),
      .counts_bytes = has_fault<LinkBandwidth>(s) || std::ranges::any_of(s.groups, counts_bytes)};
}

void note_workload(const Scenario& s, const Notes& scenario_notes) {
  const Workload& workload = *s.workload;
  note_unused(scenario_notes, "workload", workload, workload_facts(s),
              s.has_template() ? Workload::for_template() : Workload{});
  if (s.has_template()) return;  // Its validation refuses the settings of clients.
  const Notes notes = scenario_notes.within("workload");
  if (const ChosenJobModel& jobs = workload.jobs)
    jobs.info->note_unused(notes, jobs.name(), jobs.config, s.peers_of(s.workload_target()));
  if (workload.script && s.dialect() == nullptr && !s.has_random_faults) {
    if (workload.key_names.empty() && workload.keys != Workload{}.keys)
      notes.add("keys_beside_script", "keys", "chooses no key: the script lists every request");
    if (!workload.key_names.empty() &&
        std::ranges::none_of(s.reached_from(s.workload_target()), &NodeGroup::forwards) &&
        !has_tiers(s))
      notes.no_effect("key_names", "no request passes a balancer that could hash them");
  }
  if (s.has_pinned_clients() && !workload.script && workload.clients < s.server_count()) {
    notes.add("few_clients", "clients",
              "is below the number of nodes: a client keeps to one node, so some nodes may get no "
              "requests; set workload.clients to " +
                  std::to_string(s.server_count()) + " or more");
  }
  if (const NodeGroup& target = s.workload_target();
      workload.operations.work > 0 && !workload.script && !workload.sticky &&
      workload.clients < target.count && !has_interchangeable_servers(s)) {
    notes.add("few_clients", "clients",
              formatted("is below the number of nodes of {}: a client gives all its jobs to one of "
                        "them, so some may get none",
                        in_quotes(target.name)));
  }
  if (workload.fan_out > 1 && !asks_for(workload, Operation::work))
    notes.add("fan_out_without_jobs", "fan_out",
              "splits no request: the clients do not ask for the operation work");
}

// --- The network ---------------------------------------------------------------------------------

// Zones without any latency are only names for selectors, unless no fault or link uses them.
bool zones_are_selected(const Scenario& s) {
  bool selected = false;
  const auto look = [&](const Selector& selector) {
    for (const Selector::Part& part : selector.parts)
      selected |= std::ranges::contains(s.network.zones, part.group, &ZoneSpec::zone);
  };
  for (const LinkSpec& link : s.network.links) {
    look(link.from);
    look(link.to);
  }
  for (Fault fault : s.faults) {
    for_each_selector(fault.action, look);
    if (fault.when && fault.when->node) look(*fault.when->node);
    if (fault.until && fault.until->node) look(*fault.until->node);
  }
  return selected;
}

void note_zones(const Scenario& s, const Notes& notes) {
  const NetworkSpec& network = s.network;
  if (network.zones.empty() || (network.zone_latency.empty() && zones_are_selected(s))) return;
  const std::string instead =
      std::string("; messages there take network.latency") +
      (network.links.empty() && std::holds_alternative<FullMesh>(network.topology)
           ? ""
           : ", unless a link has its own");
  // Validation demands an entry for each pair of zones, once one pair has its own.
  std::map<std::pair<std::string_view, std::string_view>, std::size_t> entries;
  bool joins_two_zones = false;
  for (std::size_t i = 0; i < network.zone_latency.size(); ++i) {
    const std::vector<std::string>& ends = network.zone_latency[i].zones;
    joins_two_zones |= ends[0] != ends[1];
    const auto [entry, is_new] = entries.try_emplace(std::minmax(ends[0], ends[1]), i);
    if (!is_new) {
      notes.no_effect(formatted("zone_latency.{}", std::exchange(entry->second, i)),
                      "a later entry names the same zones");
    }
  }
  if (network.zones.size() > 1 && !joins_two_zones)
    notes.add("zone_latency_missing", "zone_latency", "has no entry between two zones" + instead);
  std::vector<std::string> outside;
  const NodeNames names = s.node_names();
  for (const Group& group : s.node_groups()) {
    for (std::size_t i = 0; i < group.nodes.size(); ++i) {
      if (group.zones[i] == 0) outside.push_back(names.id(group.nodes[i]));
    }
  }
  if (!outside.empty())
    notes.add("nodes_without_zone", "zones", "has no zone for " + first_few(outside) + instead);
}

void note_transport(const Scenario& s, const Notes& notes) {
  if (s.network.uses(Transport::tcp)) return;
  for (const NodeGroup& group : s.groups) {
    if (!group.forwards() || !group.traits().uses_tcp) continue;
    notes.add("proxy_without_tcp", "transport",
              "is datagram, so " + in_quotes(group.name) +
                  " has no connect timeouts, and a lost packet is a lost request");
  }
}

// The kernel gives two peers one connection in each direction, and a node one queue of events. Most
// faults do not show that, but under these two a replicated product has been measured to differ
// from its model; see results/accuracy.md.
void note_limits_of_product_models(const Scenario& s, const Notes& notes) {
  for (const NodeGroup& group : s.groups) {
    const Traits traits = group.traits();
    if (!traits.uses_tcp || !traits.replicates_log) continue;
    if (has_fault<Flap>(s))
      notes.add("product_has_several_connections", "nodes." + group.name,
                "differs from its product on a flapping link: all its messages to a peer stall "
                "together, so it may hold more or fewer elections");
    if (has_fault<Pause>(s))
      notes.add("product_thaws_in_any_order", "nodes." + group.name,
                "differs from its product after a pause: it handles its backlog in the order of "
                "arrival, so a deposed leader loses writes that the product may pass on");
  }
}

// The zones from which no route leads to the first zone.
std::vector<std::string> isolated_zones(const RouterGraph& graph, const NetworkSpec& network) {
  std::map<std::string, std::vector<std::string>> neighbours;
  for (const RouterLink& link : graph.links) {
    neighbours[link.between.front()].push_back(link.between.back());
    neighbours[link.between.back()].push_back(link.between.front());
  }
  // A router leaves the map when the search reaches it.
  for (std::vector open{network.zones.front().zone}; !open.empty();) {
    const auto reached = neighbours.extract(open.back());
    open.pop_back();
    if (reached) open.append_range(reached.mapped());
  }
  std::vector<std::string> isolated;
  for (const ZoneSpec& zone : network.zones) {
    if (neighbours.contains(zone.zone)) isolated.push_back(zone.zone);
  }
  return isolated;
}

void note_network(const Scenario& s, const Notes& notes) {
  if (const auto* graph = std::get_if<RouterGraph>(&s.network.topology)) {
    for (const std::string& zone : isolated_zones(*graph, s.network)) {
      notes.add("no_route", "topology",
                "has no route between " + in_quotes(s.network.zones.front().zone) + " and " +
                    in_quotes(zone) + "; their messages are lost");
    }
  } else {
    note_zones(s, notes);
  }
  note_transport(s, notes);
}

// --- Random faults -------------------------------------------------------------------------------

// Returns the notes that may depend on which kinds of faults the scenario has.
std::vector<Note> fault_dependent_notes(const Scenario& s) {
  std::vector<Note> found;
  note_groups(s, Notes(found));
  note_resources(s, Notes(found));
  if (s.workload) note_workload(s, Notes(found));
  note_limits_of_product_models(s, Notes(found));
  return found;
}

}  // namespace

std::string NeedsAbility::operator()(const Scenario& s) const {
  return s.any_has(ability) ? "" : why_lacking(ability);
}

std::string MessageSpec::why_idle(const Scenario& s) const {
  std::vector<std::string_view> known{Request::name, Answer::name, ReplyBegun::name,
                                      ConnectionError::name};
  for (const NodeGroup& group : s.groups) known.append_range(group.algorithm->messages);
  if (s.detector.algorithm != nullptr) known.append_range(s.detector.algorithm->messages);
  if (std::ranges::contains(known, message) || !s.all_have(Ability::declared_types)) return {};
  const std::string_view meant = closest(message, known);
  return "no node sends a message " + in_quotes(message) +
         (meant.empty() ? "" : "; did you mean " + in_quotes(meant) + "?");
}

void find_notes(Scenario& scenario) {
  const Notes notes(scenario.notes);
  note_groups(scenario, notes);
  note_resources(scenario, notes);
  if (has_tiers(scenario)) note_called_stores(scenario, notes);
  note_short_timeouts(scenario, notes);
  note_limits_of_product_models(scenario, notes);
  note_unused(notes, "network", scenario.network, scenario);
  note_network(scenario, notes.within("network"));
  if (scenario.workload) note_workload(scenario, notes);
  if (scenario.workload) note_custom_operations(scenario, notes);
  note_event_names(scenario, notes);
  note_faults(scenario, notes);
  note_unused(notes, "expect", scenario.expect, scenario);
}

std::vector<Note> notes_of(const Scenario& scenario) {
  std::vector<Note> all = scenario.notes;
  for (const std::string& each : scenario.caveats) all.push_back({"caveat", visible(each)});
  if (const std::optional<Note> unplayed = unplayed_requests(scenario)) all.push_back(*unplayed);
  if (const std::optional<Note> overload = overload_warning(scenario)) all.push_back(*overload);
  return all;
}

std::vector<Note> notes_with_more_faults(const Scenario& scenario,
                                         std::span<const FaultAction> actions) {
  Scenario with_more = scenario;
  for (const FaultAction& action : actions) with_more.faults.emplace_back().action = action;
  const std::vector<Note> before = fault_dependent_notes(scenario);
  const std::vector<Note> after = fault_dependent_notes(with_more);
  std::vector<Note> all = notes_of(scenario);
  std::erase_if(all, [&](const Note& each) {
    return std::ranges::contains(before, each) && !std::ranges::contains(after, each);
  });
  for (const Note& each : after) {
    if (!std::ranges::contains(before, each)) all.push_back(each);
  }
  return all;
}

std::vector<Note> distinct_notes(std::span<const LabelledNotes> scenarios) {
  std::vector<Note> distinct;
  std::map<Note, std::vector<std::string>> labels;
  for (const LabelledNotes& each : scenarios) {
    for (const Note& note : each.notes) {
      if (labels[note].empty()) distinct.push_back(note);
      labels[note].push_back(each.label);
    }
  }
  for (Note& note : distinct) {
    if (labels[note].size() < scenarios.size()) note = note.labelled(first_few(labels[note]));
  }
  return distinct;
}

std::string setting_of_recording(const Workload& workload) {
  return RecordedRequests::of(workload).setting;
}

Duration end_of_recording(const Workload& workload) {
  const RecordedRequests recording = RecordedRequests::of(workload);
  const std::size_t played = recording.played_by(Time::max());
  if (played == 0) return {};
  return saturating_add(recording.time_of(played - 1), workload.timeout) - Time{};
}

}  // namespace ballast
