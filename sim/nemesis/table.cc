// The rows of a profile divide their share of the work by their weights. Those that do not suit the
// scenario drop out, and all others keep their proportions. A seed must choose its row before any
// other seed has run, so a row whose runs are expected to be short gets more seeds.
#include "sim/nemesis/table.h"

#include <algorithm>
#include <vector>

#include "sim/nemesis/scenario_odds.h"

namespace ballast {
namespace {

// A row gets at most this many times the seeds that equal costs would give it. Otherwise a hundred
// seeds of a long scenario would all be short runs that check no liveness.
constexpr std::uint64_t max_cost_ratio = 6;

// Faults add retries, elections and the wait for liveness to the events of the baseline. For
// Ballast's logs and the nodes of tests/bench/nodes, the factor is 2 to 8.
constexpr std::uint64_t fault_factor = 3;

std::vector<NemesisRow>& registered_rows() {
  static std::vector<NemesisRow> rows;
  return rows;
}

std::uint64_t work_of(const NemesisRow& row, const Swept& swept) {
  if (!row.is_drawn_for(swept)) return 0;
  if (!swept.profile.only_row.empty()) return row.name == swept.profile.only_row;
  std::uint64_t weights = 0;
  for (const NemesisRow& each : nemesis_table()) {
    if (each.share == row.share && each.is_allowed_by(swept.profile)) weights += each.weight;
  }
  return Ratio{row.weight, weights}.of(swept.profile.work_for(row.share));
}

// Returns the rows' shares of the seeds, in proportion to each other.
std::vector<std::uint64_t> weigh_seeds(const Swept& swept) {
  std::vector<std::uint64_t> weights, costs;
  for (const NemesisRow& row : nemesis_table()) {
    weights.push_back(work_of(row, swept));
    costs.push_back(weights.back() > 0 && swept.baseline.events > 0 ? row.cost(swept) + 1 : 1);
  }
  const std::uint64_t highest_cost = std::ranges::max(costs);
  for (std::size_t i = 0; i < weights.size(); ++i)
    weights[i] = std::min(Ratio{highest_cost, costs[i]}, Ratio{max_cost_ratio, 1}).of(weights[i]);
  return weights;
}

}  // namespace

std::uint64_t Swept::events_in(Duration length) const {
  const Ratio share{static_cast<std::uint64_t>(length.ns),
                    static_cast<std::uint64_t>(scenario.duration.ns) + 1};
  return share.of(baseline.events * fault_factor);
}

bool NemesisRow::is_allowed_by(const Profile& profile) const {
  return (!needed_family || profile.has(*needed_family)) &&
         (share != WorkShare::episodes || std::ranges::contains(profile.episodes, name));
}

RegisterRow::RegisterRow(const NemesisRow& row) {
  std::vector<NemesisRow>& rows = registered_rows();
  rows.insert(std::ranges::lower_bound(rows, row.name, {}, &NemesisRow::name), row);
}

std::span<const NemesisRow> nemesis_table() { return registered_rows(); }

const NemesisRow& row_of_seed(const Swept& swept, std::uint64_t seed) {
  const std::vector<std::uint64_t>& weights = swept.baseline_runs.seed_weights(swept, weigh_seeds);
  const std::uint64_t sum = std::ranges::fold_left(weights, std::uint64_t{0}, std::plus{});
  // The profile may ask only for rows that do not suit.
  if (sum == 0) return *std::ranges::find(nemesis_table(), "random_times", &NemesisRow::name);
  std::uint64_t point = swarm_stream(seed, SwarmStream::row).below(sum);
  std::size_t row = 0;
  for (; point >= weights[row]; ++row) point -= weights[row];
  return nemesis_table()[row];
}

}  // namespace ballast
