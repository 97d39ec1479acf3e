// A sweep shares its work among the rows of the table.
#include "sim/nemesis/table.h"

#include <doctest/doctest.h>

#include <map>

#include "sim/nemesis/random_faults.h"
#include "tests/support/needs.h"
#include "tests/support/run.h"
#include "tests/support/scenario_text.h"

using namespace ballast;

namespace {

// The budget keeps a rare storm of retries from outweighing all other runs.
Scenario raft_with(const std::string& group, const std::string& duration = "20s") {
  return scenario_from(R"({ "duration": ")" + duration + R"(", "disk": { "flush": "1ms" },
    "nodes": { "server": { "algorithm": "raft", )" +
                       group + R"( } },
    "workload": { "clients": 3, "arrivals": { "poisson": "20/s" } },
    "budget": { "events": 50000 } })");
}

std::map<std::string_view, double> shares_of_seeds(const Scenario& scenario,
                                                   const Profile& profile) {
  constexpr int seeds = 20'000;
  const BaselineRuns baseline_runs;
  std::map<std::string_view, double> shares;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed)
    shares[row_of_seed({scenario, profile, baseline_runs}, seed).name] += 1.0 / seeds;
  return shares;
}

}  // namespace

TEST_CASE("the suited rows of each key get between half and twice their share of the events" *
          needs({"raft"})) {
  const Scenario scenario = raft_with(R"("count": 5)");
  const Profile profile = *find_profile("default");
  const BaselineRuns baseline_runs;
  std::map<WorkShare, double> events;
  double all_events = 0, all_work = 0;
  std::map<WorkShare, double> weights, work;
  for (std::uint64_t seed = 1; seed <= 400; ++seed) {
    const RunOutcome outcome = run(with_random_faults(scenario, profile, seed, baseline_runs));
    events[row_of_seed({scenario, profile, baseline_runs}, seed).share] +=
        static_cast<double>(outcome.counters.events);
    all_events += static_cast<double>(outcome.counters.events);
  }
  REQUIRE(events.size() == 4);  // These nodes keep no files.
  for (const NemesisRow& row : nemesis_table())
    weights[row.share] += static_cast<double>(row.weight);
  for (const NemesisRow& row : nemesis_table()) {
    if (!row.is_drawn_for({scenario, profile, baseline_runs})) continue;
    const double part =
        static_cast<double>(profile.work_for(row.share) * row.weight) / weights[row.share];
    work[row.share] += part;
    all_work += part;
  }
  for (const auto& [share, count] : events) {
    const double wanted = work[share] / all_work;
    CHECK(count / all_events > wanted / 2);
    CHECK(count / all_events < wanted * 2);
  }
}

TEST_CASE("even a long scenario leaves some seeds to its long runs" * needs({"raft"})) {
  CHECK(shares_of_seeds(raft_with(R"("count": 3)", "10000s"),
                        *find_profile("default"))["random_times"] > 0.01);
}

TEST_CASE("the rows that do not suit a scenario leave their work to the others" * needs({"raft"})) {
  Profile profile = *find_profile("default");
  CHECK(shares_of_seeds(raft_with(R"("count": 3)"), profile).contains("rotating_quorum"));
  const auto of_two_nodes = shares_of_seeds(raft_with(R"("count": 2)"), profile);
  CHECK_FALSE(of_two_nodes.contains("rotating_quorum"));
  CHECK(of_two_nodes.contains("failover"));
  CHECK(shares_of_seeds(raft_with(R"("count": 1)"), profile).contains("each_write"));
  profile.restart_share = {1, 1};
  CHECK(shares_of_seeds(raft_with(R"("count": 2)"), profile)["random_times"] > 0.999);
}

TEST_CASE("a node without peers meets every family of faults, and not only crashes" *
          needs({"raft"})) {
  auto shares = shares_of_seeds(raft_with(R"("count": 1)"), *find_profile("default"));
  CHECK(shares["random_times"] > shares["recovery"] / 2);
}

TEST_CASE("a share of 0 turns its rows off, and a share of 1 the others" * needs({"raft"})) {
  const Scenario scenario = raft_with(R"("count": 3)");
  Profile profile = *find_profile("default");
  profile.dense_share = profile.episode_share = {0, 1};
  profile.event_driven_share = {1, 1};
  CHECK(shares_of_seeds(scenario, profile)["at_events"] > 0.999);
  profile.event_driven_share = {0, 1};
  CHECK_FALSE(shares_of_seeds(scenario, profile).contains("at_events"));
}
