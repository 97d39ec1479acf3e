// Random faults leave the machines of a spared group alone, but not its links.
#include <doctest/doctest.h>

#include <string>

#include "sim/nemesis/random_faults.h"
#include "tests/support/needs.h"
#include "tests/support/run.h"
#include "tests/support/scenario_text.h"

namespace ballast::spared_test {
namespace {

struct Hits {
  int of_machine = 0;
  int of_links = 0;
};

// Counts the faults that have fired on n5. It leads a group of its own, and states the same facts
// as the others, so that roles and triggers could select it.
Hits hits_of_auditor(const std::string& spared) {
  const Scenario base = scenario_from(R"({ "name": "audited", "duration": "3s", "workload": {},
    "nodes": { "db": { "count": 3, "algorithm": "raft" },
               "web": { "algorithm": "endpoint",
                        "config": { "calls": [{ "to": "auditor", "operation": "write" }] } },
               "auditor": { "algorithm": "raft", "spared": )" +
                                      spared + "} } }");
  const Profile profile = *find_profile("default");
  const BaselineRuns baseline_runs;
  Hits hits;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    RunOutcome outcome = run_without_checks(with_random_faults(base, profile, seed, baseline_runs));
    for (FaultRecord& record : outcome.faults) {
      int& count =
          properties_of(record.fault.action).hits_machine ? hits.of_machine : hits.of_links;
      for_each_selector(record.fault.action, [&](const Selector& targets) {
        for (const Selector::Part& part : targets.parts)
          count += record.fired && part.node == NodeId{5};
      });
    }
  }
  return hits;
}

}  // namespace

TEST_CASE("random faults hit only the links of a spared group" * needs({"balancing"})) {
  CHECK(hits_of_auditor("false").of_machine > 0);
  const Hits spared = hits_of_auditor("true");
  CHECK(spared.of_machine == 0);
  CHECK(spared.of_links > 0);
}

}  // namespace ballast::spared_test
