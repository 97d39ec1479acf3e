// The episodes that the nemesis draws.
#include "sim/nemesis/episodes/episodes.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <set>

#include "sim/nemesis/random_faults.h"

using namespace ballast;
using namespace literals;

namespace {

NemesisContext three_nodes() {
  NemesisContext context;
  context.members = context.servers = 3;
  context.clients = 2;
  context.inactivity_timeout = 2_s;
  context.trip_time = 2_ms;
  context.duration = 30_s;
  context.rare_writes = {"rename", "Snapshot"};
  return context;
}

Profile with_only(EpisodeKind kind) {
  Profile profile = *find_profile("default");
  profile.episodes = {kind};
  return profile;
}

std::set<std::string_view> kinds_of_faults(const Profile& profile, const NemesisContext& context) {
  std::set<std::string_view> kinds;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    for (const Fault& fault : draw_episodes(profile, context, Time{}, seed).faults)
      kinds.insert(name_of(fault.action));
  }
  return kinds;
}

}  // namespace

TEST_CASE("the lags of a late wake-up outlast its pause, and differ between the links") {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    NemesisContext context = three_nodes();
    context.duration = 1_ms;  // This leaves room for one episode.
    const std::vector<Fault> faults =
        draw_episodes(with_only(EpisodeKind::late_wakeup), context, Time{}, seed).faults;
    const auto pause =
        std::ranges::find_if(faults, [](const Fault& f) { return f.action.is<Pause>(); });
    REQUIRE(pause != faults.end());
    CHECK(*pause->lasts >= context.inactivity_timeout);
    std::set<std::int64_t> lags;
    for (const Fault& fault : faults) {
      const auto* lag = fault.action.get_if<LinkDelay>();
      if (lag == nullptr || !fault.after) continue;
      CHECK(fault.delay <= pause->delay);
      CHECK(fault.delay + lag->add.max() >= pause->delay + *pause->lasts);
      CHECK(*fault.lasts >= lag->add.max());
      lags.insert(lag->add.max().ns);
    }
    CHECK(lags.size() == context.members);
  }
}

TEST_CASE("episodes use only the profile's families, so Maelstrom's nodes never crash") {
  const std::set<std::string_view> allowed{Split::name,    Cut::name,         LinkDelay::name,
                                           LinkClog::name, LinkReorder::name, Pause::name};
  Profile profile = *find_profile("maelstrom");
  CHECK(kinds_of_faults(profile, three_nodes()) == allowed);
  profile.episodes = Profile{}.episodes;
  CHECK(kinds_of_faults(profile, three_nodes()) == allowed);
}

TEST_CASE("a fault of an episode never waits for one that the profile has ruled out") {
  Profile profile = *find_profile("default");
  std::erase(profile.families, Family::delay);
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const std::vector<Fault> faults = draw_episodes(profile, three_nodes(), Time{}, seed).faults;
    for (const Fault& fault : faults) {
      if (fault.after) CHECK(std::ranges::count(faults, fault.after->fault, &Fault::id) == 1);
    }
  }
}

TEST_CASE("a profile is refused if its share of episodes would have no effect") {
  Profile profile = with_only(EpisodeKind::rare_write);
  CHECK(profile.problem().empty());
  std::erase(profile.families, Family::torn);
  CHECK_FALSE(profile.problem().empty());
}

TEST_CASE("crashes wait for the rare kinds of writes, and a node without a disk gets none") {
  const Profile profile = with_only(EpisodeKind::rare_write);
  NemesisContext context = three_nodes();
  std::set<std::string> kinds;
  for (const Fault& fault : draw_episodes(profile, context, Time{}, 1).faults) {
    if (const auto* crash = fault.action.get_if<CrashAtWrite>()) kinds.insert(crash->of);
  }
  CHECK(kinds == std::set<std::string>{"Snapshot", "rename"});
  context.rare_writes.clear();
  CHECK_FALSE(has_episodes(profile, context));
}

TEST_CASE("the times of episodes scale with the timeout and the round trip") {
  for (const EpisodeKind kind : Profile{}.episodes) {
    CAPTURE(name_of(kind));
    const auto mean_fault_count = [&](std::int64_t divisor) {
      NemesisContext context = three_nodes();
      for (Duration* each : {&context.inactivity_timeout, &context.trip_time, &context.duration})
        *each = *each / divisor;
      std::size_t faults = 0;
      for (std::uint64_t seed = 1; seed <= 100; ++seed)
        faults += draw_episodes(with_only(kind), context, Time{}, seed).faults.size();
      return static_cast<double>(faults) / 100;
    };
    CHECK(mean_fault_count(1) > 10);  // Fifteen timeouts have room for several episodes.
    CHECK(mean_fault_count(100) == doctest::Approx(mean_fault_count(1)).epsilon(0.1));
  }
}

TEST_CASE("a rotating quorum has another node away in each turn, and draws its kinds evenly") {
  NemesisContext context = three_nodes();
  context.duration = 1_ms;  // This leaves room for one episode.
  context.record_kinds = {"Entry", "Vote"};
  context.message_kinds = {"Append"};
  const Profile profile = with_only(EpisodeKind::rotating_quorum);
  std::map<std::string, int> ends_by_kind;
  std::set<Unflushed> crashes;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    const Fault* last_turn = nullptr;
    const std::vector<Fault> faults = draw_episodes(profile, context, Time{}, seed).faults;
    for (const Fault& fault : faults) {
      if (fault.action.is<Crash>()) crashes.insert(fault.action.get<Crash>().unflushed);
      if (!fault.action.is<Split>()) continue;
      if (fault.until) ++ends_by_kind[fault.until->of];
      if (last_turn != nullptr) {
        REQUIRE(fault.after);
        CHECK(fault.after->fault == last_turn->id);
        CHECK(fault.after->point == FaultBoundary::end);
        CHECK(fault.action.get<Split>().with != last_turn->action.get<Split>().with);
      }
      last_turn = &fault;
    }
  }
  CHECK(crashes == std::set{Unflushed::lost, Unflushed::prefix});
  REQUIRE(ends_by_kind.size() == 3);
  for (const auto& each : ends_by_kind)
    CHECK(each.second == doctest::Approx(ends_by_kind["Append"]).epsilon(0.25));
  context.members = context.servers = 2;
  CHECK_FALSE(has_episodes(profile, context));
}
