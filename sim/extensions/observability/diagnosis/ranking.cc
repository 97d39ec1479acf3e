#include "sim/extensions/observability/diagnosis/ranking.h"

#include <algorithm>

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/extensions/observability/diagnosis/dependencies.h"
#include "sim/extensions/observability/diagnosis/overload.h"

namespace ballast::diagnosis {
namespace {

constexpr std::int64_t surge_weight = full_weight / 2;  // the least of a load that counts as one

std::string anomaly_text(const Anomaly& anomaly) {
  const auto sum = static_cast<std::uint64_t>(anomaly.sum);
  const auto of = [&](std::string_view noun) {
    return with_commas(sum) + " of " + counted(static_cast<std::uint64_t>(anomaly.count), noun);
  };
  const std::string peak = rounded({anomaly.peak}) +
                           (anomaly.among_peers ? " (its peers: " : " (usually ") +
                           rounded({anomaly.usual}) + ")";
  switch (anomaly.metric->signal) {
    case Signal::down:
      return "missed " + counted(sum, "scrape");
    case Signal::restarts:
      return "logged " + counted(sum, "restart");
    case Signal::campaigns:
      return "logged " + counted(sum, "campaign") + " for leadership";
    case Signal::load:
      return "began " + std::to_string(anomaly.peak) + " requests in an interval (usually " +
             std::to_string(anomaly.usual) + ")";
    case Signal::clock_step:
      return "the clock's offset changed by " + peak;
    case Signal::flush_time:
      return "flushes took " + peak;
    case Signal::upstream_time:
      return "calls to it took " + peak;
    case Signal::upstream_errors:
      return of("call") + " to it failed";
    case Signal::transit_time:
      return "messages took " + peak;
    case Signal::lost:
      return of("message") + " got lost";
    case Signal::rejected:
      return "rejected " + of("request") + " itself";
    case Signal::cpu_busy:
    case Signal::nic_busy:
    case Signal::disk_busy:
      return "the " + std::string(resource_of(anomaly.metric->signal)) + " was busy " +
             share_text(sum, 1000 * static_cast<std::uint64_t>(anomaly.count)) + " of the time";
    case Signal::queue_time:
      return "requests waited " + rounded({anomaly.sum / anomaly.count}) + " in its queue";
    case Signal::duplicated:
    case Signal::open_calls:  // These four are no evidence.
    case Signal::blocked_share:
    case Signal::new_calls:
    case Signal::retries:
      break;
  }
  return of("message") + " came again";
}

const Evidence& weightiest(const Suspect& suspect) {
  const Evidence* best = &suspect.evidence.front();
  for (const Evidence& each : suspect.evidence) {
    if (each.weight > best->weight) best = &each;
  }
  return *best;
}

// The anomalous links of one node, or of the whole network.
struct Bundle {
  Anomaly all;  // the weightiest, with the counts of all
  std::int64_t links = 0;
  std::int64_t weights = 0;
  std::int64_t used = 0;  // links with traffic at that time, healthy ones included

  void add(const Anomaly& link) {
    const Anomaly before = all;
    if (link.weight > all.weight) all = link;
    all.count = before.count + link.count;
    all.sum = link.metric->signal == Signal::transit_time ? 0 : before.sum + link.sum;
    ++links;
    weights += link.weight;
  }
  void count_if_used(const Metric& link) {
    if (links == 0) return;
    Point during;
    for (const Point& point : link.points) {
      if (point.interval < all.first || point.interval > all.last) continue;
      during.count += point.count;
      during.sum += point.sum;
    }
    // A link is no witness if it carried too few messages for a rare loss to show.
    used += during.sum > 0 || 2 * during.count * all.sum >= all.count;
  }
  std::int64_t share() const {
    return links == 0 ? 0 : full_weight * links / std::max(used, links);
  }
  std::int64_t merit() const { return weights * share(); }
};

class Blame {
 public:
  Blame(const Telemetry& telemetry, std::vector<Anomaly> anomalies)
      : telemetry_(telemetry), anomalies_(std::move(anomalies)) {
    for (Place place = 0; place <= telemetry.network(); ++place) suspects.push_back({place});
    discount_effects_of_surge();
    follow_dependencies(telemetry, anomalies_);
    for (const Anomaly& each : anomalies_) {
      if (!each.metric->peer) blame_node(each);
    }
    for (const Signal each : {Signal::lost, Signal::transit_time, Signal::duplicated}) {
      blame_links(each);
    }
  }

  std::vector<Suspect> suspects;  // by place

 private:
  // Delays, losses and full resources that follow a surge of requests are probably its effects.
  void discount_effects_of_surge() {
    const auto surge = std::ranges::find_if(anomalies_, [](const Anomaly& each) {
      return each.metric->signal == Signal::load && each.weight >= surge_weight;
    });
    if (surge == anomalies_.end()) return;
    for (Anomaly& each : anomalies_) {
      const Signal signal = each.metric->signal;
      const bool is_effect = signal != Signal::load && signal != Signal::down &&
                             signal != Signal::restarts && signal != Signal::clock_step;
      if (is_effect && each.first >= surge->first) each.weight /= 3;
    }
  }

  void add(Place place, const Anomaly& anomaly, std::int64_t weight, const std::string& more) {
    if (weight < full_weight / 20) return;
    const Evidence evidence{anomaly.metric->signal, telemetry_.start_of(anomaly.first), weight,
                            anomaly_text(anomaly) + more};
    std::vector<Evidence>& all = suspects[place].evidence;
    for (auto same = all.begin(); same != all.end(); ++same) {
      if (same->signal != evidence.signal) continue;
      if (same->weight >= weight) return;
      all.erase(same);
      break;
    }
    auto at = all.begin();
    while (at != all.end() && at->from <= evidence.from) ++at;
    all.insert(at, evidence);
  }
  void add(Place place, const Bundle& bundle, std::int64_t factor) {
    const auto used = static_cast<std::uint64_t>(std::max(bundle.used, bundle.links));
    add(place, bundle.all, bundle.all.weight * factor / full_weight,
        " on " + std::to_string(bundle.links) + " of " + counted(used, "link"));
  }

  // Endpoints that suffer together share the blame: their balancer or the load is the likelier
  // cause.
  void blame_node(const Anomaly& anomaly) {
    const Signal signal = anomaly.metric->signal;
    if (signal == Signal::open_calls) return;
    // A balancer that gets more requests, or slower answers, has a reason to reject some.
    const auto presses = [&](const Anomaly& other) {
      return other.weight >= full_weight / 10 && other.first <= anomaly.first + 1 &&
             (other.metric->signal == Signal::load || other.metric->signal == Signal::open_calls);
    };
    const bool is_pressed = signal == Signal::rejected && std::ranges::any_of(anomalies_, presses);
    std::int64_t alike = 0;
    if (signal == Signal::upstream_time || signal == Signal::upstream_errors) {
      for (const Anomaly& other : anomalies_) {
        alike += other.metric->signal == signal && other.weight * 3 > anomaly.weight * 2;
      }
    }
    add(telemetry_.place_of(anomaly.metric->node), anomaly,
        anomaly.weight / (is_pressed  ? 3
                          : alike > 2 ? 2
                                      : 1),
        "");
  }

  // Returns a bundle for each node, and at index 0 that of the network.
  std::vector<Bundle> bundles(Signal signal, const std::vector<bool>& blamed) const {
    std::vector<Bundle> all(blamed.size());
    const auto is_open = [&](const Metric& link) {
      return link.signal == signal && !blamed[link.node.value] && !blamed[link.peer.value];
    };
    for (const Anomaly& each : anomalies_) {
      if (!is_open(*each.metric)) continue;
      for (const NodeId end : {NodeId{}, each.metric->node, each.metric->peer})
        all[end.value].add(each);
    }
    for (const Metric& link : telemetry_.metrics) {
      if (!is_open(link)) continue;
      for (const NodeId end : {NodeId{}, link.node, link.peer}) all[end.value].count_if_used(link);
    }
    return all;
  }

  // A link has two ends. A greedy vertex cover finds few nodes that explain all anomalous links.
  void blame_links(Signal signal) {
    constexpr int max_blamed = 16;
    std::vector<bool> blamed(telemetry_.programs.size() + 1);
    std::int64_t factor = full_weight;
    for (int round = 0; round < max_blamed; ++round) {
      const std::vector<Bundle> all = bundles(signal, blamed);
      std::uint32_t best = 1;
      for (std::uint32_t node = 2; node < all.size(); ++node) {
        if (all[node].merit() > all[best].merit()) best = node;
      }
      if (all[best].merit() == 0) return;
      if (round == 0 && all[0].share() >= 800) {
        // If all traffic passes one node, telemetry cannot tell that node from the network.
        add(telemetry_.network(), all[0], full_weight);
        if (all[best].links * 10 < all[0].links * 9) factor = 400;
      }
      for (std::uint32_t node = 1; node < all.size(); ++node) {
        if (all[node].links == 0) continue;
        const std::int64_t near = all[node].merit() * full_weight / all[best].merit();
        const std::int64_t fit = std::min(full_weight, 500 + all[node].share());
        add(telemetry_.place_of({node}), all[node],
            factor * fit * near * near / (full_weight * full_weight * full_weight));
      }
      blamed[best] = true;
    }
  }

  const Telemetry& telemetry_;
  std::vector<Anomaly> anomalies_;
};

// Returns for each place how closely the symptom points to it: the share of the first bad requests
// that went there, or the full weight if the alert names it.
std::vector<std::int64_t> involvement(const Telemetry& telemetry, const Objective& objective,
                                      const Incident& incident) {
  std::vector<std::int64_t> shares(telemetry.network() + 1);
  std::int64_t bad = 0;
  for (const LoggedRequest& request : telemetry.requests) {
    if (request.begun > incident.evident) break;
    if (request.begun < incident.from || !objective.is_missed(request, telemetry.end)) continue;
    ++bad;
    for (const NodeId node : {request.server, request.endpoint}) {
      if (node) ++shares[telemetry.place_of(node)];
    }
  }
  for (std::int64_t& share : shares) share = bad == 0 ? 0 : share * full_weight / bad;
  // The log of requests does not say which of the deeper tiers a request has reached. As for the
  // clients and the network, the symptom then speaks neither for nor against them.
  std::set<std::string> logged_tiers{""};
  for (const LoggedRequest& request : telemetry.requests) {
    for (const NodeId node : {request.server, request.endpoint}) {
      if (node) logged_tiers.insert(telemetry.tier_of(telemetry.place_of(node)));
    }
  }
  for (Place place = 0; place < shares.size(); ++place) {
    if (place >= telemetry.clients() || !logged_tiers.contains(telemetry.tier_of(place)))
      shares[place] = full_weight / 2;
  }
  for (const Alert& alert : telemetry.alerts) {
    if (!alert.instance || alert.at < incident.from || alert.at > incident.until) continue;
    shares[telemetry.place_of(alert.instance)] = full_weight;
  }
  return shares;
}

// Suspects that show the same signal from the same time on stand out together, as a zone does.
std::size_t count_likely(const std::vector<Suspect>& suspects, const Telemetry& telemetry,
                         Time evident) {
  constexpr std::int64_t least_score = 350;
  if (suspects.empty() || suspects[0].score < least_score) return 0;
  const Evidence& lead = weightiest(suspects[0]);
  if (lead.from > evident) return 0;
  std::size_t count = 1;
  for (; count < suspects.size() && suspects[count].score * 4 > suspects[0].score * 3; ++count) {
    const Evidence& other = weightiest(suspects[count]);
    const Duration apart = std::max(other.from - lead.from, lead.from - other.from);
    // Queues that share a load fill one after the other.
    const bool is_near = apart <= telemetry.interval || lead.signal == Signal::queue_time;
    if (other.signal != lead.signal || !is_near) return 0;
    if (std::max(suspects[0].place, suspects[count].place) >= telemetry.clients()) return 0;
  }
  return count;
}

}  // namespace

Ranking rank_suspects(const Telemetry& telemetry, const Objective& objective,
                      const Incident& incident) {
  Blame blame(telemetry, find_anomalies(telemetry, objective, incident));
  const std::vector<std::int64_t> involved = involvement(telemetry, objective, incident);
  Ranking ranking;
  for (Suspect& suspect : blame.suspects) {
    if (suspect.evidence.empty()) continue;
    // The weightiest evidence counts in full, and any other a fifth.
    std::int64_t fifths = 4 * weightiest(suspect).weight;
    for (const Evidence& each : suspect.evidence) fifths += each.weight;
    suspect.score = fifths * (2 * full_weight + involved[suspect.place]) / (15 * full_weight);
    auto at = ranking.suspects.begin();
    while (at != ranking.suspects.end() && at->score >= suspect.score) ++at;
    ranking.suspects.insert(at, suspect);
  }
  for (const Evidence& each : blame.suspects[telemetry.clients()].evidence) {
    ranking.has_surge |=
        each.signal == Signal::load && each.weight >= surge_weight && each.from <= incident.evident;
  }
  if (!ranking.suspects.empty()) ranking.leading_signal = weightiest(ranking.suspects[0]).signal;
  ranking.likely = count_likely(ranking.suspects, telemetry, incident.evident);
  return ranking;
}

}  // namespace ballast::diagnosis
