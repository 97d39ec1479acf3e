#include <doctest/doctest.h>

#include "sim/extensions/programs/consent.h"
#include "sim/run/run.h"
#include "sim/scenario/json.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

using namespace literals;

// A world in the middle of the second incarnation of tests/extensions/programs/service.py.
World world_after_restart(const std::string& flaw) {
  external::allow_all_programs();
  Problems problems;
  Value tree = *parse_json(R"({"name": "copy",
      "nodes": {"server": {"program": "python3 -S service.py"}}, "disk": {"flush": "5ms"},
      "workload": {"arrivals": {"poisson": "100/s"}, "operations": {"read": 1, "write": 1}}})",
                           "test", problems);
  set_value(tree, "nodes.server.config.flaw=" + flaw, problems);
  programs().locate(tree, BALLAST_SOURCE_DIR "/tests/extensions/programs/", problems);
  const std::optional<Scenario> scenario = read_scenario(tree, problems);
  REQUIRE_MESSAGE(scenario.has_value(), problems.to_text());
  World world = build_world(*scenario);
  world.boot();
  while (world.step(Time{} + 300_ms)) continue;
  world.crash({1});
  world.restart({1});
  while (world.step(Time{} + 600_ms)) continue;
  return world;
}

struct FirstFailedAssertion final : Observer {
  OccurrenceMask wants() const override { return mask_of(OccurrenceKind::assertion_failed); }
  void see(const Occurrence& seen, const World&) override {
    if (!broken) broken = *seen.broken_rule;
  }
  std::optional<BrokenRule> broken;
};

std::optional<BrokenRule> run_on(World& world) {
  FirstFailedAssertion rule;
  world.observe(&rule);
  while (!rule.broken && world.step(Time{} + 1_s)) continue;
  world.observe(nullptr);
  return rule.broken;
}

TEST_CASE("a copy of a world with a program goes on as the original does") {
  World original = world_after_restart("none");
  World copy = original;
  World reseeded = copy;
  reseeded.reseed(99);
  for (World* world : {&reseeded, &original, &copy}) CHECK(!run_on(*world));
  CHECK(copy.process({1}).journal_size() > 50);
  CHECK(copy.fingerprint() == original.fingerprint());
  CHECK(reseeded.fingerprint() != original.fingerprint());
}

TEST_CASE("a copy finds the first event that a program answers differently") {
  const World original = world_after_restart("random");
  World copy = original;
  const std::optional<BrokenRule> broken = run_on(copy);
  REQUIRE(broken);
  CHECK(broken->rule.code == "not_deterministic");
  CHECK(broken->text().contains(R"({"event":"timer")"));
  CHECK(broken->text().contains(R"("monotonic":100000000,)"));
  CHECK_MESSAGE(!run_on(copy), "a failed program is not started again for each event");
}

}  // namespace
}  // namespace ballast
