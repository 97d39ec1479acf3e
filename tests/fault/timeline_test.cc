// Every kind of fault appears in the timeline of a run, and in its trace.
#include <doctest/doctest.h>

#include <map>

#include "sim/fault/following.h"
#include "sim/output/record/trace.h"
#include "sim/scenario/json.h"
#include "tests/support/run.h"
#include "tests/support/shipped.h"

namespace ballast::timeline_test {
namespace {

using namespace literals;

class Follower final : public Recorder {
 public:
  OccurrenceMask wants() const override { return traced_occurrences(TraceLevel::facts); }
  void see(const Occurrence& seen, const World& world) override {
    follow_faults(timeline, seen, world);
  }
  FaultTimeline timeline;
};

// The periods that the records of the smallest trace give.
std::vector<FaultPeriod> periods_of(const std::string& faults) {
  Follower follower;
  run(load(R"({"name": "t", "duration": "3s", "disk": {"flush": "1ms"},
               "network": {"links": [{"from": "s", "to": "s", "transport": "tcp"}]},
               "nodes": {"s": {"count": 5, "algorithm": "raft"}},
               "workload": {"clients": 2, "arrivals": {"poisson": "100/s"}}, "faults": [)" +
               faults + "]}",
           "t", {}),
      RunDemands().for_measuring(), {.recorder = &follower});
  return {follower.timeline.periods().begin(), follower.timeline.periods().end()};
}

TEST_CASE("timeline: each kind of fault has a period") {
  // The other kinds work with their defaults, or need only nodes.
  const std::map<std::string_view, std::string> options = {
      {"partition", R"([[1], [2]])"},
      {"cut", R"({"from": 1, "to": 2})"},
      {"bridge", R"({"node": 1})"},
      {"flap", R"({"between": [1, 2]})"},
      {"clock_jump", R"({"nodes": 1, "by": "1s"})"},
      {"clock_drift", R"({"nodes": 1, "ppm": 100})"},
      {"links_only", R"({"keep": [[1, 2]]})"},
      {"latency", R"({"add": "1ms"})"},
      {"reorder", R"({"share": 0.5})"},
      {"administer", R"({"nodes": "leader"})"},
      {"loss", R"({"rate": 0.5})"},
      {"duplicate", R"({"rate": 0.5})"},
      {"replay", R"({"rate": 0.5})"},
      {"corrupt", R"({"rate": 0.5})"}};
  for (const std::string_view kind : AnyFault::names) {
    if (kind == "restart") continue;    // ends a period
    if (kind == "link_down") continue;  // needs routers, and then cuts pairs of nodes
    CAPTURE(kind);
    const auto given = options.find(kind);
    const std::string fault = R"({"at": "1s", ")" + std::string(kind) + R"(": )";
    Problems problems;
    Reader reader(problems, "fault");
    Fault unused;
    const bool needs_nodes = !read(*parse_json(fault + "{}}", "", problems), unused, reader);
    const std::string usual = needs_nodes ? R"({"nodes": 1})" : "{}";
    CHECK_FALSE(periods_of(fault + (given == options.end() ? usual : given->second) + "}").empty());
  }
}

TEST_CASE("timeline: overlapping faults are one period, and a crash ends a pause") {
  const std::vector<FaultPeriod> periods = periods_of(R"(
      {"at": "1s", "slow_disk": {"nodes": 1, "flush": "5ms"}, "for": "500ms"},
      {"at": "1200ms", "slow_disk": {"nodes": 1, "flush": "9ms"}, "for": "500ms"},
      {"at": "1300ms", "pause": 2}, {"at": "1400ms", "pause": 2},
      {"at": "2s", "crash": 2},
      {"at": "2500ms", "slow_disk": {"nodes": 1, "flush": "5ms"}})");
  REQUIRE(periods.size() == 4);
  CHECK(periods[0].target == FaultTarget::disk);
  CHECK(periods[0].until == Time{} + 1700_ms);
  CHECK(periods[0].recurred == Time{} + 2500_ms);
  CHECK(periods[1].name == "paused");
  CHECK(periods[1].until == Time{} + 2_s);
  CHECK(periods[2].is_open());
}

}  // namespace
}  // namespace ballast::timeline_test
