// A sweep shares its events among the styles of runs.
#include "sim/nemesis/run_mix.h"

#include <doctest/doctest.h>

#include "sim/nemesis/random_faults.h"
#include "tests/support/needs.h"
#include "tests/support/run.h"
#include "tests/support/scenario_text.h"

using namespace ballast;

namespace {

constexpr std::uint64_t third = RunMix::all_events / 3;

std::array<double, 3> shares_of_seeds(const RunMix& mix) {
  constexpr int draws = 30'000;
  std::array<double, 3> shares{};
  Stream random(1, Purpose::swarm, 0);
  for (int i = 0; i < draws; ++i) shares[static_cast<std::size_t>(mix.draw(random))] += 1.0 / draws;
  return shares;
}

struct StyleTally {
  double runs = 0;
  double events = 0;
};

// Runs seeds of the default profile. The index of the result is the RunStyle. The budget keeps a
// rare storm of retries from outweighing all other runs.
std::array<StyleTally, 3> sweep_by_style(const std::string& group) {
  const Scenario scenario = scenario_from(R"({ "name": "mix", "duration": "20s",
    "nodes": { "server": )" + group + R"( }, "disk": { "flush": "1ms" },
    "workload": { "clients": 3, "arrivals": { "poisson": "20/s" } },
    "budget": { "events": 50000 } })");
  const Profile profile = *find_profile("default");
  const BaselineRuns baseline_runs;
  std::array<StyleTally, 3> tallies{};
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const RunStyle style = style_of_run(scenario, profile, seed, baseline_runs);
    const RunOutcome outcome = run(with_random_faults(scenario, profile, seed, baseline_runs));
    StyleTally& tally = tallies[static_cast<std::size_t>(style)];
    tally.runs += 1;
    tally.events += static_cast<double>(outcome.counters.events);
  }
  return tallies;
}

}  // namespace

TEST_CASE("a style with cheaper runs gets more seeds, up to a limit") {
  const auto seeds = shares_of_seeds(RunMix({{{third, 400}, {third, 200}, {third, 100}}}));
  CHECK(seeds[0] == doctest::Approx(1.0 / 7).epsilon(0.01));
  CHECK(seeds[1] == doctest::Approx(2.0 / 7).epsilon(0.01));
  CHECK(seeds[2] == doctest::Approx(4.0 / 7).epsilon(0.01));
  const auto limited =
      shares_of_seeds(RunMix({{{third, 1'000'000}, {third, 1'000'000}, {third, 1}}}));
  CHECK(limited[0] == doctest::Approx(1.0 / (2 + RunMix::max_cost_ratio)).epsilon(0.01));
  CHECK(shares_of_seeds(RunMix({{{0, 1}, {RunMix::all_events, 9}, {0, 1}}}))[1] > 0.9999);
}

TEST_CASE("each style gets between half and twice its third of the events" * needs({"raft"})) {
  const auto [families, episodes, dense] = sweep_by_style(R"({ "count": 5, "algorithm": "raft" })");
  // Equal shares of the seeds could not pass.
  REQUIRE(dense.events / dense.runs < families.events / families.runs / 4);
  const double all_events = families.events + episodes.events + dense.events;
  for (const StyleTally& style : {families, episodes, dense}) {
    CHECK(style.events / all_events > 1.0 / 6);
    CHECK(style.events / all_events < 2.0 / 3);
  }
}

TEST_CASE("episodes get most events of the dense runs if no timer can force an election" *
          needs({"raft"})) {
  const auto [families, episodes, dense] =
      sweep_by_style(R"({ "count": 3, "algorithm": "raft", "config": { "ticks": true } })");
  CHECK(dense.events < episodes.events / 3);
  CHECK(episodes.events > families.events);
}
