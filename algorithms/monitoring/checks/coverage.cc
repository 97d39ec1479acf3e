// Says which alerts each kind of fault has fired, and which faults no alert has seen.

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "algorithms/monitoring/checks/truth.h"
#include "algorithms/monitoring/config.h"
#include "sim/base/escape.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/protocol/checking/meter.h"

namespace ballast::monitoring {

namespace {

// A scrape may show a fault this long after its end.
constexpr Duration short_gap = 60_s;

// The faults of one name that begin together, or that come and go at the same place.
struct Incident {
  std::string_view kind;
  NodeSet nodes;  // of a link, both ends
  NodeSet hubs;   // the nodes that all its faults have in common
  Time from;
  Time until;
  Time latest = {};                     // the beginning of its last period
  std::map<Blob, Duration> fired = {};  // by alert: how long after `from` it first fired
  std::set<Blob> pending = {};
  bool is_undecided = false;  // the run ended before an alert could fire

  bool hits(NodeId node) const { return nodes.contains(node); }
};

// The nodes that are an end of every link of the fault.
NodeSet hubs_of(const FaultPeriod& fault, NodeSet ends) {
  const auto if_single = [](const NodeSet& side) { return side.size() == 1 ? side : NodeSet(); };
  for (const LinkBlock& block : fault.links.blocks())
    ends = ends & (if_single(block.from) | if_single(block.to));
  return ends;
}

std::vector<Incident> incidents_of(std::span<const FaultPeriod> faults) {
  std::vector<Incident> all;
  for (const FaultPeriod& fault : faults) {
    if (!class_of(fault) || fault.routed) continue;
    const bool stops_node =
        fault.target == FaultTarget::crash || fault.target == FaultTarget::pause;
    const std::string_view kind = stops_node ? name_of(fault.target) : fault.name;
    const NodeSet ends = fault.node ? fault.node : fault.links.ends();
    auto same = std::find_if(all.rbegin(), all.rend(), [&](const Incident& each) {
      // A fault goes on if it returns after at most twice the time for which it last held.
      const bool returns =
          (ends - each.nodes).empty() &&
          (each.until >= fault.from || (fault.from - each.until) / 2 <= each.until - each.latest);
      return each.kind == kind && (each.from == fault.from || returns);
    });
    Incident& incident =
        same != all.rend() ? *same : all.emplace_back(Incident{kind, {}, ends, fault.from, {}});
    incident.latest = fault.from;
    incident.until = std::max(incident.until, fault.until);
    incident.hubs = incident.hubs & hubs_of(fault, ends);
    incident.nodes = incident.nodes | ends;
  }
  return all;
}

std::string printable(Blob alert) { return visible(alert.bytes()); }

constexpr MetricInfo unseen_faults{
    "unseen_faults", MetricUnit::count,
    "Faults that fired no alert at any monitor, unless the run ended too soon to tell."};

class CoverageMeter final : public Meter {
 public:
  explicit CoverageMeter(std::span<const Group> groups) {
    for (const Group& group : groups) {
      if (group.nodes.empty()) continue;
      if (const auto* pager = group.options<PagerConfig>(group.nodes.front()))
        watchdogs_.emplace(pager->watchdog);
    }
  }

  void subscribe(Subscriptions& to) override {
    truth_ = to.tracker<GroundTruth>();
    to.subscribe<ConditionHeld, AlertChanged, RulesEvaluated>(this);
  }
  void on(const ConditionHeld& held, const StatedFact& heard) {
    if (watchdogs_.contains(held.alert.alertname)) return;
    const std::uint64_t round = rounds_[heard.node];
    const auto [latest, is_new] = latest_.try_emplace({heard.node, digest(held.alert), held.rule});
    if (is_new || episodes_[latest->second].round + 1 < round) {
      latest->second = episodes_.size();
      episodes_.push_back({held.alert, heard.node, heard.at});
    }
    episodes_[latest->second].round = round;
    episodes_[latest->second].last = heard.at;
  }
  void on(const AlertChanged& changed, const StatedFact& heard) {
    const auto latest = latest_.find({heard.node, digest(changed.alert), changed.rule});
    if (changed.firing && latest != latest_.end()) episodes_[latest->second].fired = heard.at;
  }
  void on(const RulesEvaluated&, const StatedFact& heard) {
    ++rounds_[heard.node];
    evaluated_ = heard.at;
  }

  void report(MetricValues& out, Time) override {
    incidents_ = incidents_of(truth_->faults());
    for (const Episode& episode : episodes_) {
      const Blob alert = episode.alert.alertname;
      Incident* cause = cause_of(episode);
      if (cause == nullptr) {
        if (episode.fired) unfounded_.try_emplace(alert, *episode.fired);
      } else if (episode.fired) {
        Duration& delay = cause->fired.try_emplace(alert, Duration::max()).first->second;
        delay = std::min(delay, *episode.fired - cause->from);
      } else {
        cause->pending.insert(alert);
        cause->is_undecided |= episode.round + 1 == rounds_[episode.monitor];
      }
    }
    for (Incident& each : incidents_) each.is_undecided |= each.from > evaluated_;
    const auto is_unseen = [](const Incident& each) {
      return each.fired.empty() && !each.is_undecided;
    };
    if (truth_->withholds(out, {unseen_faults})) return;
    out.set(unseen_faults, static_cast<Wide>(std::ranges::count_if(incidents_, is_unseen)));
  }

  void tell(Findings& findings, Time) const override {
    std::set<std::string_view> kinds;
    for (const Incident& incident : incidents_) {
      if (!incident.fired.empty() && kinds.insert(incident.kind).second)
        tell_seen(findings, incident.kind);
    }
    constexpr std::size_t max_unseen = 10;
    std::size_t unseen = 0;
    for (const Incident& incident : incidents_) {
      if (incident.fired.empty() && ++unseen <= max_unseen) tell_unseen(findings, incident);
    }
    if (unseen > max_unseen)
      findings.add("more_faults_unseen",
                   {"No alert saw {}", counted(unseen - max_unseen, "more fault")});
    for (const auto& [alert, at] : unfounded_)
      findings
          .add("alert_without_fault",
               {"{} fired without a fault, first at {}", printable(alert), at})
          .with("alert", alert)
          .with("at", at);
  }

 private:
  // The evaluations in a row in which the condition of one alert holds at one monitor.
  struct Episode {
    AlertId alert;
    NodeId monitor;
    Time since;
    Time last = {};
    std::optional<Time> fired = {};
    std::uint64_t round = 0;  // the last one
  };

  // Prefers a fault that held until the alert fired, or else until its condition began, or else
  // shortly before; then one of the alert's own node; then the latest.
  Incident* cause_of(const Episode& episode) {
    const auto rank = [&](const Incident& each) {
      return std::tuple(each.until >= episode.fired.value_or(episode.last),
                        each.until >= episode.since, each.until >= episode.since - short_gap,
                        each.hits(episode.alert.instance));
    };
    Incident* best = nullptr;
    for (Incident& each : incidents_) {
      if (each.from > episode.since || episode.since - aftermath > each.until) continue;
      if (best == nullptr || rank(each) >= rank(*best)) best = &each;
    }
    return best;
  }

  void tell_seen(Findings& findings, std::string_view kind) const {
    std::uint64_t all = 0, seen = 0;
    std::map<Blob, DurationRange> delays;
    for (const Incident& incident : incidents_) {
      if (incident.kind != kind || (incident.is_undecided && incident.fired.empty())) continue;
      ++all;
      seen += !incident.fired.empty();
      for (const auto& [alert, delay] : incident.fired) {
        DurationRange& range = delays.try_emplace(alert, DurationRange{delay, delay}).first->second;
        range = {std::min(range.min, delay), std::max(range.max, delay)};
      }
    }
    std::multimap<Duration, std::string> in_order;
    std::vector<Blob> alerts;
    DurationRange overall{Duration::max(), {}};
    for (const auto& [alert, range] : delays) {
      alerts.push_back(alert);
      overall = {std::min(overall.min, range.min), std::max(overall.max, range.max)};
      const std::string first = rounded(range.min), last = rounded(range.max);
      in_order.emplace(range.min,
                       printable(alert) + " after " + first + (first == last ? "" : " to " + last));
    }
    std::string list;
    for (const auto& [delay, words] : in_order) list += (list.empty() ? "" : ", ") + words;
    findings
        .add("faults_seen",
             {"Alerts saw {} of {}: {}", seen, counted(all, std::string(kind) + " fault"), list})
        .with("fault", kind)
        .with("seen", seen)
        .with("of", all)
        .with("alerts", alerts)
        .with("min_delay_ns", overall.min)
        .with("max_delay_ns", overall.max);
  }

  void tell_unseen(Findings& findings, const Incident& incident) const {
    constexpr std::size_t max_nodes = 5;
    const std::vector<NodeId> nodes =
        (incident.hubs.empty() ? incident.nodes : incident.hubs).nodes();
    const Sentence place =
        nodes.size() > max_nodes ? Sentence(counted(nodes.size(), "node")) : Sentence("{}", nodes);
    Sentence words(
        "{} the {} fault of {} at {}",
        incident.is_undecided ? "The run ended before an alert could see" : "No alert saw",
        incident.kind, place, incident.from);
    std::set<Blob> firing;
    for (const Episode& each : episodes_) {
      if (each.fired && *each.fired < incident.from && each.last > incident.from)
        firing.insert(each.alert.alertname);
    }
    const auto list = [&](const char* separator, const std::set<Blob>& alerts) {
      for (const Blob alert : alerts)
        words += Sentence(std::exchange(separator, ", ") + printable(alert));
    };
    list("; pending only: ", incident.pending);
    list("; firing already: ", firing);
    Note& finding = incident.is_undecided ? findings.add("ended_before_alert", words)
                                          : findings.add("fault_unseen", words);
    finding.with("fault", incident.kind)
        .with("nodes", findings.names_of(nodes))
        .with("at", incident.from)
        .with("pending", std::vector(incident.pending.begin(), incident.pending.end()))
        .with("firing", std::vector(firing.begin(), firing.end()));
  }

  const GroundTruth* truth_ = nullptr;
  std::set<Blob> watchdogs_;
  std::map<NodeId, std::uint64_t> rounds_;  // the evaluations of each monitor so far
  Time evaluated_;                          // the last of any monitor
  std::vector<Episode> episodes_;
  // By monitor, alert and rule: an index in episodes_.
  std::map<std::tuple<NodeId, std::uint64_t, std::uint32_t>, std::size_t> latest_;
  std::vector<Incident> incidents_;
  std::map<Blob, Time> unfounded_;
};
const RegisterMeter<CoverageMeter> coverage_meter({"monitor"}, {unseen_faults});

}  // namespace

}  // namespace ballast::monitoring
