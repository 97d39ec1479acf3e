// The episodes that the nemesis draws.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <set>

#include "sim/nemesis/random_faults.h"
#include "sim/run/round_trip.h"
#include "tests/support/needs.h"
#include "tests/support/scenario_text.h"

using namespace ballast;
using namespace literals;

namespace {

Scenario three_nodes(const std::string& config = "{}") {
  return scenario_from(R"({ "duration": "5s", "disk": { "flush": "1ms" },
    "nodes": { "server": { "count": 3, "algorithm": "raft", "config": )" +
                       config + R"( } },
    "workload": { "clients": 2, "arrivals": { "poisson": "20/s" } } })");
}

// The runs have nothing but episodes, and at most one further family.
Profile with_only_episodes(std::string_view name = "default") {
  Profile profile = *find_profile(name);
  profile.episode_share = {1, 1};
  profile.dense_share = profile.restart_share = profile.vary_options = profile.network = {0, 1};
  profile.write_once_share = profile.asynchronous_share = {0, 1};
  return profile;
}

Profile with_only(const std::string& episode) {
  Profile profile = with_only_episodes();
  profile.episodes = {episode};
  return profile;
}

std::vector<std::vector<Fault>> schedules(const Profile& profile, std::uint64_t seeds,
                                          const Scenario& scenario = three_nodes()) {
  const BaselineRuns baseline_runs;
  std::vector<std::vector<Fault>> all;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed)
    all.push_back(with_random_faults(scenario, profile, seed, baseline_runs).faults);
  return all;
}

std::set<std::string_view> kinds_of_faults(const Profile& profile) {
  std::set<std::string_view> kinds;
  for (const std::vector<Fault>& faults : schedules(profile, 100)) {
    for (const Fault& fault : faults) kinds.insert(name_of(fault.action));
  }
  return kinds;
}

}  // namespace

TEST_CASE("the lags of a late wake-up outlast its pause, and differ between the links") {
  for (const std::vector<Fault>& faults : schedules(with_only("late_wakeup"), 50)) {
    const auto pause =
        std::ranges::find_if(faults, [](const Fault& f) { return f.action.is<Pause>(); });
    REQUIRE(pause != faults.end());
    CHECK(*pause->lasts >= inactivity_timeout_of(three_nodes()));
    std::set<std::int64_t> lags;
    for (const Fault& fault : faults) {
      const auto* lag = fault.action.get_if<LinkDelay>();
      if (lag == nullptr || !fault.after || fault.after->fault != pause->after->fault) continue;
      CHECK(fault.delay <= pause->delay);
      CHECK(fault.delay + lag->add.max() >= pause->delay + *pause->lasts);
      CHECK(*fault.lasts >= lag->add.max());
      lags.insert(lag->add.max().ns);
    }
    CHECK(lags.size() == 3);
  }
}

TEST_CASE("episodes use only the profile's families, so Maelstrom's nodes never crash") {
  Profile profile = with_only_episodes("maelstrom");
  profile.episodes = all_episodes();
  const std::set<std::string_view> kinds = kinds_of_faults(profile);
  for (const std::string_view each : {Split::name, Cut::name, LinkClog::name, Pause::name})
    CHECK(kinds.contains(each));
  for (const std::string_view each : {Crash::name, CrashAtWrite::name, LinkReplay::name,
                                      FireTimer::name, ClockJump::name, RateChange::name})
    CHECK_FALSE(kinds.contains(each));
}

TEST_CASE("a fault of an episode never waits for one that the profile has ruled out") {
  Profile profile = with_only_episodes();
  std::erase(profile.families, Family::delay);
  for (const std::vector<Fault>& faults : schedules(profile, 100)) {
    for (const Fault& fault : faults) {
      if (fault.after) CHECK(std::ranges::count(faults, fault.after->fault, &Fault::id) == 1);
    }
  }
}

TEST_CASE("a profile is refused if its share of episodes would have no effect") {
  CHECK_FALSE(with_only("no_such_episode").problem().empty());
  Profile profile = with_only("rare_write");
  CHECK(profile.problem().empty());
  std::erase(profile.families, Family::torn);
  CHECK_FALSE(profile.problem().empty());
}

TEST_CASE("crashes wait for the rare kinds of writes" * needs({"raft"})) {
  std::set<std::string> kinds;
  for (const std::vector<Fault>& faults : schedules(with_only("rare_write"), 20)) {
    for (const Fault& fault : faults) {
      if (const auto* crash = fault.action.get_if<CrashAtWrite>()) kinds.insert(crash->of);
    }
  }
  CHECK(kinds.contains("replace"));
  CHECK_FALSE(kinds.contains("Entry"));
}

TEST_CASE("the times of episodes scale with the timeout") {
  for (const std::string& episode : all_episodes()) {
    CAPTURE(episode);
    const auto mean_fault_count = [&](const std::string& config) {
      std::size_t count = 0;
      for (const auto& faults : schedules(with_only(episode), 100, three_nodes(config)))
        count += faults.size();
      return static_cast<double>(count) / 100;
    };
    const double usual = mean_fault_count("{}");
    CHECK(usual > 6);  // A run has room for several episodes.
    CHECK(mean_fault_count(R"({ "election_timeout": ["450ms", "900ms"] })") ==
          doctest::Approx(usual).epsilon(0.25));
  }
}

TEST_CASE("a rotating quorum has another node away in each turn, and draws its kinds evenly") {
  std::map<std::string, int> ends_by_kind;
  std::set<Unflushed> crashes;
  for (const std::vector<Fault>& faults : schedules(with_only("rotating_quorum"), 1000)) {
    const Fault* last_turn = nullptr;
    for (const Fault& fault : faults) {
      if (!fault.after && fault.id.empty()) continue;  // This is of the further family.
      if (fault.action.is<Crash>()) crashes.insert(fault.action.get<Crash>().unflushed);
      if (!fault.action.is<Split>()) continue;
      if (fault.until) ++ends_by_kind[fault.until->of];
      if (fault.after) {
        REQUIRE(last_turn != nullptr);
        CHECK(fault.after->fault == last_turn->id);
        CHECK(fault.after->point == FaultBoundary::end);
        CHECK(fault.action.get<Split>().with != last_turn->action.get<Split>().with);
      }
      last_turn = &fault;
    }
  }
  CHECK(crashes == std::set{Unflushed::lost, Unflushed::prefix});
  REQUIRE(ends_by_kind.size() > 3);
  for (const auto& each : ends_by_kind)
    CHECK(each.second == doctest::Approx(ends_by_kind["AppendEntries"]).epsilon(0.3));
}
