// Says where the balancers sent their requests, and how they could notice a dead endpoint. The
// reasons of failures and of slow requests have tables of their own; see sim/output/requests.h.
#include <algorithm>
#include <map>
#include <set>

#include "algorithms/balancing/config.h"
#include "algorithms/balancing/facts.h"
#include "sim/base/hash_map.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/protocol/checking/meter.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast::balancing::narration {
namespace {

// A group of balancers.
struct Tier {
  std::string name;
  const BalancerConfig* config = nullptr;  // These are the options of its first node.
  bool has_detector = false;
  std::vector<NodeId> members = {};
  HashMap<NodeId, std::uint64_t> attempts = {};  // The key is the endpoint.
  std::uint64_t requests = 0;
  std::uint64_t repeats = 0;
  std::map<NodeId, Time> ejected = {};  // Each endpoint was first marked down at this time.
};

Sentence first_few_nodes(const std::vector<NodeId>& nodes) {
  if (nodes.size() <= 5) return Sentence("{}", nodes);
  return Sentence("{}, {} and {} more", nodes[0], nodes[1], nodes.size() - 2);
}

class BalancerNarrator final : public Narrator {
 public:
  explicit BalancerNarrator(std::span<const Group> groups) {
    std::map<std::string_view, const Group*> by_name;
    for (const Group& group : groups) by_name[group.name] = &group;
    for (const Group& group : groups) {
      for (const NodeId node : group.nodes) tier_of_[node] = tiers_.size();
      Tier& tier = tiers_.emplace_back(Tier{group.name});
      if (group.algorithm != "balancer") continue;
      tier.config = group.options<BalancerConfig>(group.nodes.front());
      tier.has_detector = !group.detector.empty();
      for (const std::string& name : group.members) {
        if (name != group.name)
          std::ranges::copy(by_name.at(name)->nodes, std::back_inserter(tier.members));
      }
    }
  }

  void subscribe(Subscriptions& to) override {
    to.subscribe<Routed, Ended, HealthSet>(this);
    to.faults(this);
  }

  void on_fault(const FaultPeriod& fault, Time) override {
    if (fault.node) struck_.insert(fault.node);
    if (fault.target == FaultTarget::crash || fault.target == FaultTarget::pause)
      stopped_.insert(fault.node);
  }
  void crashed(NodeId node, Time) override { is_open_[node] = {}; }
  void on(const HealthSet& health, const StatedFact& heard) {
    Tier& tier = tiers_[tier_of_[heard.node]];
    if (health.up || tier.attempts.find(health.endpoint) == nullptr) return;
    tier.ejected.try_emplace(health.endpoint, heard.at);
  }
  void on(const Routed& routed, const StatedFact& heard) {
    if (routed.redirected) return;
    Tier& tier = tiers_[tier_of_[heard.node]];
    ++(std::exchange(is_open_[heard.node][routed.ticket], true) ? tier.repeats : tier.requests);
    ++tier.attempts[routed.endpoint];
  }
  void on(const Ended& ended, const StatedFact& heard) { is_open_[heard.node].take(ended.ticket); }

  void tell(Findings& findings, Time) const override {
    const auto has_routed = [](const Tier& tier) { return tier.requests > 0; };
    for (const Tier& tier : tiers_) {
      if (!has_routed(tier)) continue;
      const Sentence who = std::ranges::count_if(tiers_, has_routed) == 1
                               ? Sentence("The balancer")
                               : Sentence("The balancer {}", tier.name);
      tell_ejections(findings, who, tier);
      tell_health_checks(findings, who, tier);
      tell_shares(findings, who, tier, tell_idle(findings, who, tier));
      if (tier.repeats == 0) continue;
      findings
          .add("attempts_added",
               {"{} added {} to the {} that it received, as retries or hedges", who,
                counted(tier.repeats, "attempt"), with_commas(tier.requests)})
          .with("attempts", tier.repeats)
          .with("requests", tier.requests);
    }
  }

 private:
  static void tell_ejections(Findings& findings, const Sentence& who, const Tier& tier) {
    if (tier.ejected.empty()) return;
    const auto first =
        std::ranges::min_element(tier.ejected, {}, [](const auto& each) { return each.second; });
    Sentence words("{} took {} out of service at {}", who, first->first, first->second);
    if (tier.ejected.size() > 1) words += Sentence(", and later {} more", tier.ejected.size() - 1);
    findings.add("servers_ejected", words)
        .with("count", tier.ejected.size())
        .with("first", findings.name_of(first->first))
        .with("at", first->second);
  }

  // The cost of a dead endpoint depends on these options above all. The default probes are twenty
  // times as frequent as HAProxy's, and a product has none unless they are asked for.
  void tell_health_checks(Findings& findings, const Sentence& who, const Tier& tier) const {
    const auto has_stopped = [&](NodeId node) { return stopped_.contains(node); };
    if (tier.config == nullptr || tier.has_detector ||
        std::ranges::none_of(tier.members, has_stopped))
      return;
    const BalancerConfig& config = *tier.config;
    if (config.probe_interval == BalancerConfig{}.probe_interval) {
      findings.add("frequent_probes",
                   {"{} probes its servers every {} (probe_interval); HAProxy's default is 2s", who,
                    to_text(config.probe_interval)});
    } else if (config.probe_interval == Duration{} && !config.outlier && config.max_fails == 0) {
      findings.add(
          "no_health_checks",
          {"{} has no health checks (probe_interval), so a dead server stays in use", who});
    }
  }

  // Returns whether any member got no request.
  bool tell_idle(Findings& findings, const Sentence& who, const Tier& tier) const {
    std::vector<NodeId> idle, untested;
    for (const NodeId node : tier.members) {
      if (tier.attempts.find(node) != nullptr) continue;
      idle.push_back(node);
      if (struck_.contains(node)) untested.push_back(node);
    }
    if (idle.empty()) return false;
    findings
        .add("servers_idle", {"{} sent no request to {} of its {} servers: {}", who, idle.size(),
                              tier.members.size(), first_few_nodes(idle)})
        .with("count", idle.size())
        .with("of", tier.members.size());
    if (!untested.empty())
      findings.add("faults_on_idle_servers",
                   {"The faults of {} therefore met no request", first_few_nodes(untested)});
    return true;
  }

  static void tell_shares(Findings& findings, const Sentence& who, const Tier& tier,
                          bool some_are_idle) {
    if (tier.attempts.size() < 2) return;
    const std::map<NodeId, std::uint64_t> attempts(tier.attempts.begin(), tier.attempts.end());
    const std::uint64_t total = tier.requests + tier.repeats;
    const auto [fewest, most] =
        std::ranges::minmax_element(attempts, {}, [](const auto& each) { return each.second; });
    const std::string low = share_text(fewest->second, total);
    const std::string high = share_text(most->second, total);
    findings
        .add("request_shares", {"{} sent each of {}{} servers {} of the {}", who,
                                some_are_idle ? "the other " : "", attempts.size(),
                                low == high ? Sentence(low)
                                            : Sentence("between {} ({}) and {} ({})", low,
                                                       fewest->first, high, most->first),
                                tier.repeats > 0 ? "attempts" : "requests"})
        .with("min", fewest->second)
        .with("max", most->second)
        .with("of", total);
  }

  std::vector<Tier> tiers_;  // Each group has one. Those of other algorithms stay empty.
  PerNode<std::size_t> tier_of_;
  std::set<NodeId> struck_;                 // These nodes have had a fault of their own.
  std::set<NodeId> stopped_;                // These have crashed or were frozen.
  PerNode<HashMap<Ticket, bool>> is_open_;  // A balancer has sent these requests, and waits.
};
const RegisterNarrator<BalancerNarrator> balancer_narrator("spread", {"balancer"});

}  // namespace
}  // namespace ballast::balancing::narration
