// Says where the balancers sent their requests, and which endpoints could not serve them.
#include <algorithm>
#include <map>
#include <set>

#include "algorithms/balancing/facts.h"
#include "sim/base/hash_map.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/protocol/checking/meter.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast::balancing::narration {
namespace {

// Fewer requests than this say little about an endpoint.
constexpr std::uint64_t enough = 20;

// The attempts that one group of balancers has sent to one endpoint.
struct Tally {
  std::uint64_t sent = 0;
  std::uint64_t late = 0;    // timed out, or stuck at the end
  std::uint64_t failed = 0;  // the late ones, and those that were refused, lost or sent again
  Duration least_late = Duration::max();
  // Of the answers to first attempts:
  std::uint64_t answers = 0;
  Wide total_ns = 0;
  Duration slowest;
  Duration usual;  // the mean of the first few, before a queue can form

  Duration mean() const { return {static_cast<std::int64_t>(total_ns / answers)}; }
  void add_answer(Duration latency) {
    ++answers;
    total_ns += static_cast<Wide>(latency.ns);
    slowest = std::max(slowest, latency);
    if (answers <= enough) usual = mean();
  }
  void add_late(Duration age) {
    ++late;
    ++failed;
    least_late = std::min(least_late, age);
  }
  // With a long queue the answers come nearly too late. With lost messages they stay fast.
  bool has_long_queue() const { return late * 10 >= sent && slowest >= least_late / 2; }
};
using Tallies = std::map<NodeId, Tally>;

// A group of balancers.
struct Tier {
  std::string name;
  std::vector<NodeId> members = {};
  HashMap<NodeId, Tally> endpoints = {};
  std::uint64_t requests = 0;
  std::uint64_t repeats = 0;
  std::map<NodeId, Time> ejected = {};  // for the first time
};

// Some endpoints, and the attempts that they got.
struct Trouble {
  std::vector<NodeId> nodes;
  std::uint64_t sent = 0;
  std::uint64_t bad = 0;

  void add(NodeId node, std::uint64_t its_sent, std::uint64_t its_bad) {
    nodes.push_back(node);
    sent += its_sent;
    bad += its_bad;
  }
  Sentence names() const {
    if (nodes.size() <= 5) return Sentence("{}", nodes);
    return Sentence("{}, {} and {} more", nodes[0], nodes[1], nodes.size() - 2);
  }
};

class BalancerNarrator final : public Narrator {
 public:
  explicit BalancerNarrator(std::span<const Group> groups) {
    std::map<std::string_view, const Group*> by_name;
    for (const Group& group : groups) {
      for (const NodeId node : group.nodes) {
        tier_of_[node] = tiers_.size();
        if (group.algorithm == "endpoint" || group.algorithm == "inference_server")
          can_overload_.insert(node);
      }
      tiers_.push_back({group.name});
      by_name[group.name] = &group;
    }
    for (std::size_t g = 0; g < groups.size(); ++g) {
      if (groups[g].algorithm != "balancer") continue;
      for (const std::string& name : groups[g].members) {
        if (name != groups[g].name)
          std::ranges::copy(by_name.at(name)->nodes, std::back_inserter(tiers_[g].members));
      }
    }
  }

  void subscribe(Subscriptions& to) override {
    to.subscribe<Routed, Ended, HealthSet>(this);
    to.faults(this);
  }

  void on_fault(const FaultPeriod& fault, Time) override {
    if (can_overload_.erase(fault.node) > 0) struck_.insert(fault.node);
    if (!fault.node) std::erase_if(can_overload_, [&](NodeId node) { return fault.touches(node); });
  }
  void crashed(NodeId node, Time) override { open_[node] = {}; }
  void on(const HealthSet& health, const StatedFact& heard) {
    Tier& tier = tiers_[tier_of_[heard.node]];
    if (health.up || tier.endpoints.find(health.endpoint) == nullptr) return;
    tier.ejected.try_emplace(health.endpoint, heard.at);
  }
  void on(const Routed& routed, const StatedFact& heard) {
    if (routed.redirected) return;
    Tier& tier = tiers_[tier_of_[heard.node]];
    Attempt& attempt = open_[heard.node][routed.ticket];
    const bool is_first = !attempt.endpoint;
    if (!is_first) ++tier.endpoints[attempt.endpoint].failed;
    ++(is_first ? tier.requests : tier.repeats);
    attempt = {tier_of_[heard.node], routed.endpoint, heard.at, is_first};
    ++tier.endpoints[routed.endpoint].sent;
  }
  void on(const Ended& ended, const StatedFact& heard) {
    const auto found = open_[heard.node].take(ended.ticket);
    if (!found) return;
    const Attempt& attempt = *found;
    Tally& tally = tiers_[attempt.tier].endpoints[attempt.endpoint];
    const Duration age = heard.at - attempt.at;
    if (ended.ending == Ending::timed_out) tally.add_late(age);
    if (ended.ending == Ending::completed && attempt.is_first) tally.add_answer(age);
    tally.failed += ended.ending == Ending::rejected || ended.ending == Ending::lost;
  }

  // A request is stuck if it has waited for a tenth of the run, and ten times as long as usual.
  void tell(Findings& findings, Time ended) const override {
    std::vector<Tier> tiers = tiers_;
    for (const auto& of_balancer : open_) {
      for (const auto& [ticket, attempt] : of_balancer) {
        Tally& tally = tiers[attempt.tier].endpoints[attempt.endpoint];
        const Duration age = ended - attempt.at;
        if (age > (ended - Time{}) / 10 && age / 10 > tally.usual) tally.add_late(age);
      }
    }
    std::erase_if(tiers, [](const Tier& tier) { return tier.requests == 0; });
    for (const Tier& tier : tiers) {
      const Sentence who =
          tiers.size() == 1 ? Sentence("The balancer") : Sentence("The balancer {}", tier.name);
      const Tallies tallies(tier.endpoints.begin(), tier.endpoints.end());
      tell_troubles(findings, tallies);
      tell_ejections(findings, who, tier);
      tell_shares(findings, who, tallies, tell_idle(findings, who, tier), tier.repeats > 0);
      tell_speeds(findings, tallies);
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
  struct Attempt {
    std::size_t tier = 0;
    NodeId endpoint;
    Time at;
    bool is_first = true;
  };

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

  void tell_troubles(Findings& findings, const Tallies& tallies) const {
    Trouble overloaded, failing;
    for (const auto& [node, tally] : tallies) {
      if (tally.sent < enough) continue;
      if (tally.has_long_queue() && can_overload_.contains(node)) {
        overloaded.add(node, tally.sent, tally.failed);
      } else if (tally.failed * 10 >= tally.sent) {
        failing.add(node, tally.sent, tally.failed);
      }
    }
    if (!overloaded.nodes.empty()) {
      findings
          .add("servers_overloaded",
               {"{} became overloaded: {} of the attempts there failed, timed out or were sent "
                "again",
                overloaded.names(), share_text(overloaded.bad, overloaded.sent)})
          .with("nodes", findings.names_of(overloaded.nodes));
    }
    if (!failing.nodes.empty()) {
      findings
          .add("servers_failing", {"At {}, {} of the attempts failed, timed out or were sent again",
                                   failing.names(), share_text(failing.bad, failing.sent)})
          .with("nodes", findings.names_of(failing.nodes));
    }
  }

  // Returns whether any member got no request.
  bool tell_idle(Findings& findings, const Sentence& who, const Tier& tier) const {
    Trouble idle, untested;
    for (const NodeId node : tier.members) {
      if (tier.endpoints.find(node) != nullptr) continue;
      idle.nodes.push_back(node);
      if (struck_.contains(node)) untested.nodes.push_back(node);
    }
    if (idle.nodes.empty()) return false;
    findings
        .add("servers_idle", {"{} sent no request to {} of its {} servers: {}", who,
                              idle.nodes.size(), tier.members.size(), idle.names()})
        .with("count", idle.nodes.size())
        .with("of", tier.members.size());
    if (!untested.nodes.empty())
      findings.add("faults_on_idle_servers",
                   {"The faults of {} therefore met no request", untested.names()});
    return true;
  }

  static void tell_shares(Findings& findings, const Sentence& who, const Tallies& tallies,
                          bool some_are_idle, bool has_repeats) {
    if (tallies.size() < 2) return;
    std::uint64_t total = 0;
    for (const auto& [node, tally] : tallies) total += tally.sent;
    const auto [fewest, most] =
        std::ranges::minmax_element(tallies, {}, [](const auto& each) { return each.second.sent; });
    const std::string low = share_text(fewest->second.sent, total);
    const std::string high = share_text(most->second.sent, total);
    findings
        .add("request_shares", {"{} sent each of {}{} servers {} of the {}", who,
                                some_are_idle ? "the other " : "", tallies.size(),
                                low == high ? Sentence(low)
                                            : Sentence("between {} ({}) and {} ({})", low,
                                                       fewest->first, high, most->first),
                                has_repeats ? "attempts" : "requests"})
        .with("min", fewest->second.sent)
        .with("max", most->second.sent)
        .with("of", total);
  }

  static void tell_speeds(Findings& findings, const Tallies& tallies) {
    std::vector<std::pair<Duration, NodeId>> means;
    for (const auto& [node, tally] : tallies) {
      if (tally.answers >= enough) means.emplace_back(tally.mean(), node);
    }
    if (means.empty()) return;
    const auto [fastest, slowest] = std::ranges::minmax(means);
    if (slowest.first / 2 <= fastest.first) return;
    findings
        .add("speeds_differ",
             {"The answers of {} took {} on average, those of {} only {}", slowest.second,
              rounded(slowest.first), fastest.second, rounded(fastest.first)})
        .with("slowest", findings.name_of(slowest.second))
        .with("fastest", findings.name_of(fastest.second));
  }

  std::vector<Tier> tiers_;  // one for each group; those of other algorithms stay empty
  PerNode<std::size_t> tier_of_;
  // The servers with a queue of jobs that no fault has touched, so that only load can delay them.
  std::set<NodeId> can_overload_;
  std::set<NodeId> struck_;                 // such servers after a fault of their own
  PerNode<HashMap<Ticket, Attempt>> open_;  // the last attempt, by balancer and ticket
};
const RegisterNarrator<BalancerNarrator> balancer_narrator("spread", {"balancer"});

}  // namespace
}  // namespace ballast::balancing::narration
