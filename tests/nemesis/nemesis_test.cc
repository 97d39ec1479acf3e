// The schedules that the nemesis generates.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <set>

#include "sim/fault/fault.h"
#include "sim/nemesis/families.h"
#include "sim/nemesis/random_faults.h"

using namespace ballast;
using namespace literals;

namespace {

NemesisContext context() {
  NemesisContext a;
  a.members = a.servers = 5;
  a.clients = 2;
  a.inactivity_timeout = 300_ms;
  a.duration = 10_s;
  a.timers = {"election", "heartbeat"};
  return a;
}

std::vector<Fault> draw_fault_schedule(const Profile& profile, const NemesisContext& context,
                                       std::uint64_t seed) {
  return faults_of_families(enabled_families(profile, seed), profile, context, seed);
}

std::string text(const std::vector<Fault>& faults) {
  std::string out;
  JsonWriter w(out);
  w.begin_array();
  for (const Fault& fault : faults) write_json(w, fault);
  w.end_array();
  return out;
}

}  // namespace

TEST_CASE("every built-in profile can be read, and the default profile omits no family") {
  std::set<std::string_view> names;
  for (const NamedProfile& each : built_in_profiles()) {
    CAPTURE(each.name);
    names.insert(each.name);
    REQUIRE(find_profile(each.name).has_value());
    CHECK(find_profile(each.name)->title == each.name);
  }
  for (const std::string_view name :
       {"mild", "default", "heavy", "storage", "clocks", "partial-partitions", "outside_model"}) {
    CHECK(names.count(name) == 1);
  }
  const std::vector<Family> usual = find_profile("default")->families;
  for (std::size_t i = 0; i < enumerators(Family{}).size(); ++i) {
    const auto family = static_cast<Family>(i);
    CAPTURE(name_of(family));
    const bool in = std::find(usual.begin(), usual.end(), family) != usual.end();
    CHECK(in == !is_outside_model(family));
  }
  CHECK_FALSE(find_profile("no such profile").has_value());
}

TEST_CASE("a seed always draws the same schedule, and another seed another") {
  const Profile profile = *find_profile("default");
  CHECK(text(draw_fault_schedule(profile, context(), 7)) ==
        text(draw_fault_schedule(profile, context(), 7)));
  std::set<std::string> schedules;
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    schedules.insert(text(draw_fault_schedule(profile, context(), seed)));
  }
  CHECK(schedules.size() > 40);
}

TEST_CASE("in each run whole families are off, and each is on in some") {
  Profile profile = *find_profile("default");
  std::erase(profile.families, Family::event_driven);
  std::map<Family, int> on;
  std::size_t fewest = 99;
  std::size_t most = 0;
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
    const std::vector<Family> families = enabled_families(profile, seed);
    for (const Family family : families) ++on[family];
    fewest = std::min(fewest, families.size());
    most = std::max(most, families.size());
  }
  CHECK(fewest <= 1);
  CHECK(most < profile.families.size());
  for (const Family family : profile.families) {
    CAPTURE(name_of(family));
    if (family == Family::triggered) {
      CHECK(on[family] > 420);  // expected: 500 of 1000, with a standard deviation of 16
      CHECK(on[family] < 580);
      continue;
    }
    CHECK(on[family] > 80);  // expected: 176 of 1000, with a standard deviation of 12
    CHECK(on[family] < 270);
  }
}

TEST_CASE("the operator and bursts of timers come only where the algorithm needs them") {
  for (const bool needs : {false, true}) {
    NemesisContext with = context();
    with.takes_commands = with.may_count_ticks = needs;
    bool commands = false;
    bool bursts = false;
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
      for (const Fault& fault : draw_fault_schedule(*find_profile("default"), with, seed)) {
        commands = commands || fault.action.is<Administer>();
        const auto* fire = fault.action.get_if<FireTimer>();
        bursts = bursts || (fire != nullptr && fire->times > 1);
      }
    }
    CHECK(commands == needs);
    CHECK(bursts == needs);
  }
}

TEST_CASE("removing one family leaves the other families' faults unchanged") {
  Profile all = *find_profile("heavy");
  all.family_probability = {1, 1};
  Profile fewer = all;
  std::erase(fewer.families, Family::crash);
  const std::vector<Fault> with = draw_fault_schedule(all, context(), 3);
  const std::vector<Fault> without = draw_fault_schedule(fewer, context(), 3);
  REQUIRE(without.size() < with.size());
  std::size_t place = 0;
  for (const Fault& fault : without) {
    while (place < with.size() && text({with[place]}) != text({fault})) ++place;
    CHECK(place < with.size());
  }
}

TEST_CASE("faults stay within the run, last, and leave the model only if the profile says so") {
  for (const NamedProfile& each : built_in_profiles()) {
    const Profile profile = *find_profile(each.name);
    bool left = false;
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
      for (const Fault& fault : draw_fault_schedule(profile, context(), seed)) {
        CHECK(fault.at < Time{} + 10_s);
        CHECK(fault.optional);
        if (fault.lasts) CHECK(*fault.lasts > Duration{});
        left = left || is_outside_fault_model(fault.action);
      }
    }
    CAPTURE(each.name);
    CHECK(left == (each.name == "outside_model"));
  }
}

TEST_CASE("log_uniform stays in its range and is even over octaves") {
  Stream random(1, Purpose::nemesis, 99);
  std::map<int, int> octaves;
  for (int i = 0; i < 10'000; ++i) {
    const std::uint64_t n = log_uniform(random, 3, 1'000);
    REQUIRE(n >= 3);
    REQUIRE(n <= 1'000);
    int octave = 0;
    while ((3ULL << (octave + 1)) <= n) ++octave;
    ++octaves[octave];
  }
  CHECK(octaves.size() == 9);
  for (const auto& [octave, count] : octaves) CHECK(count > 900);
  CHECK(log_uniform(random, 5, 5) == 5);
  CHECK(log_uniform(random, 1, ~std::uint64_t{0}) >= 1);
}

TEST_CASE("a minority of the schedules has planned restarts, and none for a group without disks") {
  const Profile profile = *find_profile("default");
  NemesisContext diskless = context();
  diskless.is_diskless = true;
  constexpr std::uint64_t seeds = 600;
  for (const std::string_view kind : {GracefulStop::name, RollingRestart::name}) {
    const auto is_kind = [&](const Fault& fault) { return name_of(fault.action) == kind; };
    std::uint64_t schedules = 0;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
      schedules += std::ranges::any_of(draw_fault_schedule(profile, context(), seed), is_kind);
      CHECK(std::ranges::none_of(draw_fault_schedule(profile, diskless, seed), is_kind));
    }
    CHECK(schedules > 0);
    CHECK(schedules < seeds / 8);
  }
}
