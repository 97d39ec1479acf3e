// A node can find another group, call it, and be hit by random faults.
#include <doctest/doctest.h>

#include <array>
#include <string>
#include <variant>
#include <vector>

#include "sim/nemesis/random_faults.h"
#include "sim/protocol/register.h"
#include "tests/support/run.h"
#include "tests/support/scenario_text.h"

namespace ballast::peers_test {
namespace {

// Repeats each request to the group "store" in its own name, and passes the answer back.
struct Proxy : Algorithm {
  static constexpr std::string_view name = "proxy";
  static constexpr std::string_view summary = "Calls the store.";
  static constexpr std::array operations = {Operation::read};
  enum Unhandled { on_start, on_connection_error };
  struct Config : AlgorithmConfig {
    NodeId store;
    std::string connect(const Peers& peers) override {
      CHECK(peers.own().name == "front");
      CHECK(peers.find("other") == nullptr);
      CHECK(peers.find("store")->serves(Operation::read));
      CHECK_FALSE(peers.find("store")->serves(Operation::work));
      store = peers.find("store")->nodes.front();
      return {};
    }
    BALLAST_DESCRIBE(Config, store);
  };

  explicit Proxy(const Config& config) : store(config.store) {}
  void on_request(const Request& request, Step<Proxy>& step) {
    callers.push_back(request.id);
    step.call(store, {{step.self(), 0, callers.size()}, request.command});
  }
  void on_answer(NodeId from, const Answer& answer, Step<Proxy>& step) {
    ensure(from == store, "the store answers");
    step.reply(callers.at(answer.request.sequence - 1), answer.response);
  }

  NodeId store;
  std::vector<RequestId> callers;
};

// The front runs echo, which does not connect, or else a Proxy.
Scenario store_and_front(bool proxy) {
  static const AlgorithmInfo info = Register<Proxy>::info();
  Scenario s = scenario_from(R"({ "name": "peers", "duration": "3s",
    "nodes": { "store": { "algorithm": "raft" },
               "front": { "algorithm": "echo" } },
    "workload": { "target": "front", "start": "1s", "arrivals": { "periodic": "10/s" } } })");
  if (proxy) {
    s.workload->operations = {.read = 1};
    s.groups[1].algorithm = &info;
    s.groups[1].config = Proxy::Config{};
  }
  return s;
}

int random_faults_of_front(const Scenario& scenario) {
  const Profile profile = *find_profile("default");
  int count = 0;
  const BaselineRuns baseline_runs;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    for (Fault& fault : with_random_faults(scenario, profile, seed, baseline_runs).faults) {
      for_each_selector(fault.action,
                        [&](Selector& nodes) { count += nodes == Selector::of({NodeId{2}}); });
    }
  }
  return count;
}

}  // namespace

TEST_CASE("peers: a node calls another group and gets the answers") {
  const RunOutcome outcome = run(store_and_front(true));
  CHECK(outcome.violations.empty());
  CHECK(outcome.operations.ok >= 19);
}

TEST_CASE("peers: random faults hit the other groups only if a group connects") {
  CHECK(random_faults_of_front(store_and_front(true)) > 0);
  CHECK(random_faults_of_front(store_and_front(false)) == 0);
}

}  // namespace ballast::peers_test
