// Lets an algorithm find the other groups of its scenario, such as the store that it calls. An
// option names the group, and AlgorithmConfig::connect() turns the name into nodes:
//
//   std::string Config::connect(const Peers& peers) {
//     const PeerGroup* group = peers.find(store);
//     if (group == nullptr || !group->serves(Operation::cas)) return "store must name a store";
//     store_nodes = group->nodes;  // a member of Config, but not one of its `fields`
//     return {};
//   }
//
// A node can call any group with Step::call(). It can send messages to the groups whose algorithm
// has the same Message type.
#pragma once

#include <any>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/protocol/request.h"

namespace ballast {

struct AlgorithmInfo;
class JobSource;
struct Traits;

// How a group with certain options serves one of its algorithm's operations.
struct Support {
  bool served = true;
  // If false, a scenario gets the check `linearizable` only by naming it.
  bool linearizable = true;
  // The weaker model that the group promises instead, as `ballast check --consistency` takes it:
  // "sequential", "bounded-staleness=500ms". Empty for none.
  std::string consistency = {};
  // For an operation that is not served: which option would serve it.
  std::string advice = {};
};

struct PeerGroup {
  std::string_view name;
  std::vector<NodeId> nodes;  // ascending
  const AlgorithmInfo* algorithm = nullptr;
  const std::any* config = nullptr;
  std::int64_t drift_ppm = 0;  // without faults, each clock is fast or slow by at most this
  bool gets_workload = false;  // as the workload's target, or as a member behind the target
  bool is_member = false;      // the own group names it in its `members`
  // By operation, for a group that forwards: the support of all groups behind it.
  std::vector<Support> behind = {};
  std::vector<std::uint32_t> zones = {};      // as Group::zones
  std::span<const std::string> members = {};  // the groups that this one names in its `members`

  Traits traits() const;
  Support support(Operation operation) const;
  bool serves(Operation operation) const;
  // The group's options, or null if its algorithm has options of another type.
  template <class Config>
  const Config* options() const {
    return std::any_cast<Config>(config);
  }
};

// All groups of servers, as seen from one of them. Refers to the scenario: copy what you need.
struct Peers {
  std::vector<PeerGroup> groups;
  std::size_t own_index = 0;
  // The workload's jobs (job_model.h); null for plain requests. Set for the connect() before a run.
  const JobSource* jobs = nullptr;
  // The text of each key of a recording, by Command::key; null if the keys are numbers. Set for the
  // connect() before a run.
  std::shared_ptr<const std::vector<std::string>> key_names = {};
  bool has_detector = false;  // the scenario has a failure_detector
  // The following are set only for notes() and for the conditions of fields (notes.h).
  Duration duration = Duration::max();      // of the scenario
  std::string_view job_model = {};          // of the workload; empty for none
  std::vector<Operation> never_asked = {};  // no client or group asks the own group for these
  std::uint32_t clients = 0;
  bool has_tcp = false;
  bool borrows_verdicts = false;      // The failure_detector replaces the own group's detector.
  bool has_one_key = false;           // All requests that the workload draws have the same key.
  bool gets_retried_updates = false;  // from the clients
  bool has_slow_disk = false;         // a flush of the own group takes longer than a message
  // Each value of the workload has this many bytes, and occupies the own group's NIC for this long.
  std::uint64_t value_size = 0;
  Duration value_sending_time = {};

  const PeerGroup& own() const { return groups[own_index]; }
  // The member list of the own group's nodes, ascending.
  std::vector<NodeId> members() const;
  bool may_be_asked(Operation operation) const;
  // Explains that the scenario's duration is over at this time; returns "" if it is not.
  std::string why_too_late(Duration at) const;
  // Null if no group has this name.
  const PeerGroup* find(std::string_view name) const;
  // Null unless exactly one group has options of this type.
  template <class Config>
  const PeerGroup* only() const {
    const PeerGroup* found = nullptr;
    for (const PeerGroup& group : groups) {
      if (group.options<Config>() == nullptr) continue;
      if (found != nullptr) return nullptr;
      found = &group;
    }
    return found;
  }
};

}  // namespace ballast
