// Smooth weighted round robin, as nginx takes turns (ngx_http_upstream_get_peer), for the policies
// that fall back on it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "algorithms/balancing/policy.h"

namespace ballast::balancing {

struct SmoothTurns {
  std::vector<std::int64_t> current;  // by endpoint
  static constexpr auto fields = Fields{field("current", &SmoothTurns::current)};

  // Adds each endpoint's weight to its credit, picks the first with the most credit, and subtracts
  // the sum of the weights from that one. Only usable candidates take part; null if there are none.
  template <class Usable, class Weight>
  const Candidate* pick(const Candidates& candidates, Usable&& usable, Weight&& weight_of) {
    const std::size_t ends = candidates.back().endpoint + std::size_t{1};
    if (current.size() < ends) current.resize(ends);
    std::int64_t total = 0;
    const Candidate* best = nullptr;
    for (const Candidate& candidate : candidates) {
      if (!usable(candidate)) continue;
      const std::int64_t weight = weight_of(candidate);
      current[candidate.endpoint] += weight;
      total += weight;
      if (best == nullptr || current[candidate.endpoint] > current[best->endpoint]) {
        best = &candidate;
      }
    }
    if (best != nullptr) current[best->endpoint] -= total;
    return best;
  }
  template <class Usable>
  const Candidate* pick(const Candidates& candidates, Usable&& usable) {
    return pick(candidates, usable, [](const Candidate& candidate) {
      return static_cast<std::int64_t>(candidate.weight);
    });
  }
  const Candidate& pick(const Candidates& candidates) {
    return *pick(candidates, [](const Candidate&) { return true; });
  }
  const Candidate& pick(const Pick& p) {
    if (p.excluded.empty()) return pick(p.candidates);
    return *pick(p.candidates, [&](const Candidate& each) { return p.allows(each); });
  }
};

// nginx's effective weights. A failure that counts towards max_fails lowers one by weight /
// max_fails, and each turn in which the endpoint takes part raises it by one.
struct EffectiveWeights {
  std::vector<std::uint64_t> lowered;  // by endpoint; empty until the first such failure
  std::vector<std::uint64_t> configured;
  std::uint64_t scale = 1;
  static constexpr auto fields = Fields{field("lowered", &EffectiveWeights::lowered)};

  void changed(const Change& change) {
    scale = change.weight_multiplier;
    configured.clear();
    for (const Host& host : change.hosts) configured.push_back(host.weight);
  }
  void finished(const Finish& f) {
    if (f.max_fails == 0) return;
    lowered.resize(configured.size());
    const std::uint64_t weight = configured[f.endpoint];
    lowered[f.endpoint] = std::min(weight, lowered[f.endpoint] + weight / f.max_fails);
  }
  // The weight for this turn.
  std::int64_t operator()(const Candidate& of) {
    std::uint64_t less = 0;
    if (of.endpoint < lowered.size() && lowered[of.endpoint] > 0) less = lowered[of.endpoint]--;
    return static_cast<std::int64_t>(of.weight - std::min(of.weight, less * scale));
  }
};

}  // namespace ballast::balancing
