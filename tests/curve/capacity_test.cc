// CPUs, NICs and disks against exact results. c is the cost of receiving or of sending a
// message. Sources: Ailijiang, Charapko and Demirbas, SIGMOD 2019; Whittaker et al., VLDB 2021.
#include <doctest/doctest.h>

#include <cmath>
#include <string>
#include <vector>

#include "sim/curve/load_point.h"
#include "sim/measure/over_runs.h"
#include "tests/support/needs.h"
#include "tests/support/run.h"
#include "tests/support/shipped.h"

using namespace ballast;

namespace {

constexpr double cost_c = 10e-6;

using Settings = std::vector<std::string>;

Scenario group_of(const std::string& algorithm, int count, Settings settings) {
  settings.push_back("nodes.server.algorithm=" + algorithm);
  settings.push_back("nodes.server.count=" + std::to_string(count));
  if (algorithm == "replica") settings.emplace_back("nodes.monitor.algorithm=replica_monitor");
  return load(R"({"name": "capacity", "network": {"latency": "1us", "fifo": true},
                  "cpu": {"receive": "10us", "send": "10us"},
                  "workload": {"clients": 15, "operations": {"write": 1}, "keys": 100000}})",
              "capacity", settings);
}

std::string config(const std::string& members) { return "nodes.server.config={" + members + "}"; }
const std::string unbatched = R"("max_batch": 1, "max_in_flight": 1000)";

RunRow run_at(const Scenario& scenario, OfferedLoad load, std::uint64_t seed, LoadPlan plan) {
  return measure_load(scenario, load, plan, {}, {seed});
}

// In seconds, or for each second.
double value_of(const RunRow& run, std::string_view metric) {
  REQUIRE_MESSAGE(run.verdict == Verdict::held, trouble_of(run));
  const auto value = static_cast<double>(
      run.totals.metrics.requests.value(*find_metric(metric, {}).metric).number().value());
  return value / (metric == "throughput" || metric == "failed" ? 1e6 : 1e9);
}

double capacity_of(const Scenario& scenario, std::uint32_t clients = 200) {
  return value_of(run_at(scenario, {.clients = clients}, 1, {5'000}), "throughput");
}

doctest::Approx within(double percent, double exact) {
  return doctest::Approx(exact).epsilon(percent / 100).scale(0);
}

// Checks that the 99.9 % interval of the mean latency is narrow, and holds the exact value.
void check_mean(const Scenario& scenario, std::uint64_t per_second, double exact) {
  std::vector<std::int64_t> means;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const RunRow run = run_at(scenario, {per_second * 1000}, seed, {10'000});
    means.push_back(static_cast<std::int64_t>(
        run.totals.metrics.requests.value(*find_metric("mean", {}).metric).value << fine_bits));
  }
  const Estimate mean = estimate(means, {999, 1000});
  const double half = static_cast<double>(mean.half_width) / 1024e9;
  CHECK(half < 0.03 * exact);
  CHECK(std::abs(static_cast<double>(mean.mean) / 1024e9 - exact) <= half);
}

}  // namespace

TEST_CASE("one server is an M/D/1 queue whose service is 2c") {
  const double busy = 25'000 * 2 * cost_c;
  check_mean(group_of("raft", 1, {"network.latency=0s", "network.fifo=false"}), 25'000,
             2 * cost_c + busy * 2 * cost_c / (2 * (1 - busy)));
}

TEST_CASE("a leader without batches serves 1 / (2 n c)" *
          needs({"multi_paxos", "viewstamped_replication"})) {
  for (const char* algorithm : {"raft", "multi_paxos", "viewstamped_replication"}) {
    for (const int n : {3, 5, 9}) {
      CAPTURE(std::string(algorithm));
      CAPTURE(n);
      CHECK(capacity_of(group_of(algorithm, n, {config(unbatched)})) ==
            within(2, 1 / (2 * n * cost_c)));
    }
  }
}

TEST_CASE("a thrifty leader serves 1 / (2 q c)" * needs({"multi_paxos"})) {
  for (const int n : {3, 5}) {
    const Scenario thrifty =
        group_of("multi_paxos", n, {config(unbatched + R"(, "thrifty": true)")});
    CHECK(capacity_of(thrifty) == within(3, 1 / (2 * (n / 2 + 1) * cost_c)));
  }
}

TEST_CASE("a leader with batches of b serves 1 / (2c + 2 (n - 1) c / b)" *
          needs({"multi_paxos", "viewstamped_replication"})) {
  for (const char* algorithm : {"raft", "multi_paxos", "viewstamped_replication"}) {
    for (const int b : {4, 16}) {
      CAPTURE(std::string(algorithm));
      CAPTURE(b);
      const Scenario batched = group_of(
          algorithm, 5, {config(R"("max_in_flight": 4, "max_batch": )" + std::to_string(b))});
      CHECK(capacity_of(batched, 400) == within(2, 1 / (2 * cost_c + 2 * 4 * cost_c / b)));
    }
  }
}

// The owner of a command handles a request, a reply, and three messages for each peer: PreAccept,
// its answer and Commit. Each peer handles those three, too.
TEST_CASE("EPaxos serves 1 / (c times the messages of a node for each command)" *
          needs({"epaxos"})) {
  for (const int n : {3, 5}) {
    const double messages = (2.0 + 6 * (n - 1)) / n;
    CHECK(capacity_of(group_of("epaxos", n, {config(unbatched)}), 60) ==
          within(3, 1 / (cost_c * messages)));
  }
}

TEST_CASE("a NIC limits a leader to W / ((n - 1) s), and a chain of any length to W / s" *
          needs({"replication"})) {
  const Settings nic{"cpu={}", "nic.bandwidth=1GB/s", "workload.value_size=100000"};
  for (const int n : {3, 5}) {
    CAPTURE(n);
    CHECK(capacity_of(group_of("raft", n, nic), 20) == within(2, 1e9 / ((n - 1) * 1e5)));
    Settings chain = nic;
    chain.push_back(config(R"("scheme": "chain")"));
    CHECK(capacity_of(group_of("replica", n, chain), 20) == within(2, 1e9 / 1e5));
  }
}

TEST_CASE("no algorithm repeats the messages that wait for its NIC" *
          needs({"multi_paxos", "viewstamped_replication", "epaxos", "replication"})) {
  const Settings nic{"cpu={}", "nic.bandwidth=1Gbit/s", "nic.backlog=null",
                     "workload.value_size=10000"};
  const double leader = 125e6 / (4 * 1e4);
  for (const std::string algorithm :
       {"raft", "multi_paxos", "viewstamped_replication", "replica"}) {
    CAPTURE(algorithm);
    CHECK(capacity_of(group_of(algorithm, 5, nic), 400) == within(6, leader));
  }
  // Five NICs share the commands, and both PreAccept and Commit carry the value.
  CHECK(capacity_of(group_of("epaxos", 5, nic), 400) >= 0.85 * leader * 5 / 2);
}

TEST_CASE("the answer to a read carries the value") {
  const Scenario reads = group_of("raft", 1,
                                  {"cpu={}", "nic.bandwidth=1GB/s", "workload.value_size=100000",
                                   R"(workload.operations={"read": 1})"});
  CHECK(capacity_of(reads, 20) == within(1, 1e9 / 1e5));
}

TEST_CASE("group commit flushes 1 / (F + exp(-L F) / L) times a second, and waits F + B F / 2") {
  constexpr double flush = 1e-3;
  constexpr double rate = 2'000;
  const double flushes = 1 / (flush + std::exp(-rate * flush) / rate);
  const Scenario disk =
      group_of("raft", 1,
               {"cpu={}", "disk.flush=1ms", "network.latency=0s", "workload.start=1s",
                "duration=21s", "workload.arrivals.poisson=2000/s"});
  check_mean(disk, 2'000, flush + flushes * flush * flush / 2);
  CHECK(static_cast<double>(run_without_checks(disk).counters.flushes) / 20 == within(1, flushes));
}

TEST_CASE("a disk serves 1 / F without group commit, and its bandwidth with it") {
  CHECK(capacity_of(group_of("raft", 1, {"cpu={}", "disk.flush=1ms", "disk.group_commit=false"}),
                    20) == within(1, 1'000));
  const Scenario narrow =
      group_of("raft", 1, {"cpu={}", "disk.bandwidth=1GB/s", "workload.value_size=100000"});
  CHECK(capacity_of(narrow, 20) == within(1, 1e9 / 1e5));
}

TEST_CASE("each cost counts once, and cores share the steps" * needs({"multi_paxos"})) {
  const auto alone = [](const std::string& cpu) {
    return capacity_of(group_of("raft", 1, {"cpu={" + cpu + "}", "workload.value_size=10000"}), 50);
  };
  CHECK(alone(R"("apply": "50us")") == within(1, 1 / 50e-6));
  CHECK(alone(R"("request": "40us", "send": "10us")") == within(1, 1 / 50e-6));
  CHECK(alone(R"("per_byte": "5ns")") == within(2, 1 / 50e-6));
  CHECK(alone(R"("receive": "200us", "cores": 4)") == within(1, 4 / 200e-6));
  // Multi-Paxos states both `decided` and `executed`.
  CHECK(capacity_of(group_of("multi_paxos", 1, {R"(cpu={"apply": "50us"})"}), 50) ==
        within(1, 1 / 50e-6));
}

TEST_CASE("a read has its own cost") {
  const std::string cpu = R"(cpu={"request": "50us", "read_request": "10us"})";
  CHECK(capacity_of(group_of("raft", 1, {cpu})) == within(1, 1 / 50e-6));
  CHECK(capacity_of(group_of("raft", 1, {cpu, R"(workload.operations={"read": 1})"})) ==
        within(1, 1 / 10e-6));
}

TEST_CASE("the replies to a batch of b share one send: 1 / (c + (2 n - 1) c / b)") {
  for (const int b : {1, 8}) {
    const Scenario shared =
        group_of("raft", 3,
                 {"cpu.batched_reply=0s",
                  config(R"("max_in_flight": 4, "max_batch": )" + std::to_string(b))});
    CHECK(capacity_of(shared) == within(2, 1 / (cost_c + 5 * cost_c / b)));
  }
}

TEST_CASE("a closed loop keeps Little's law, and each resource the utilisation law") {
  const Scenario raft = group_of("raft", 3, {config(unbatched), "network.latency=1ms"});
  const double alone = value_of(run_at(raft, {.clients = 1}, 1, {500}), "mean");
  for (const std::uint32_t clients : {10u, 50u, 300u}) {
    CAPTURE(clients);
    // The answers come in waves, so the edges of a short window would show in its throughput.
    const RunRow run = run_at(raft, {.clients = clients}, 1, {20'000});
    const double throughput = value_of(run, "throughput");
    CHECK(throughput * value_of(run, "mean") == within(1, clients));
    CHECK(throughput <= 1.01 * std::min(clients / alone, 1 / (6 * cost_c)));
    CHECK(static_cast<double>(run.load.busiest[0].front().share) / 1e6 ==
          within(2, throughput * 6 * cost_c));
  }
}

TEST_CASE("a run gives up only if the whole run would not keep up") {
  for (const char* max_pending : {"50", "1000000"}) {
    const Scenario scenario =
        group_of("raft", 3, {config(unbatched + R"(, "max_pending": )" + max_pending)});
    const double capacity = capacity_of(scenario, 40);
    for (const double share : {0.5, 0.95, 1.05, 1.5}) {
      CAPTURE(share);
      const OfferedLoad load{static_cast<std::uint64_t>(1000 * share * capacity)};
      const RunRow whole = run_at(scenario, load, 1, {2000});
      const RunRow search =
          run_at(scenario, load, 1, {.requests = 2000, .in_overload = InOverload::gives_up});
      if (search.load.has_given_up) CHECK_FALSE(counts_of(whole).keep_up());
      if (share > 1.4) CHECK(counts_of(search).invoked < counts_of(whole).invoked / 2);
    }
  }
}

TEST_CASE("at three times its capacity each algorithm keeps 80 % of its goodput" *
          doctest::test_suite("long") *
          needs({"epaxos", "multi_paxos", "viewstamped_replication"})) {
  const auto check_overload = [](const Scenario& scenario) {
    const double capacity = capacity_of(scenario, 500);
    const RunRow run =
        run_at(scenario, {static_cast<std::uint64_t>(3'000 * capacity)}, 1, {30'000});
    CHECK(counts_of(run).refused > 0);
    CHECK(value_of(run, "throughput") >= 0.8 * capacity);
  };
  for (const char* algorithm : {"raft", "multi_paxos", "viewstamped_replication", "epaxos"}) {
    CAPTURE(std::string(algorithm));
    check_overload(group_of(algorithm, 3, {"disk.flush=200us"}));
  }
  for (const std::string scheme :
       {"synchronous", "semi_synchronous", "chain", "in_sync_replicas"}) {
    CAPTURE(scheme);
    check_overload(
        group_of("replica", 3, {"disk.flush=200us", config(R"("scheme": ")" + scheme + "\"")}));
  }
}

TEST_CASE("slow servers keep 80 % of their goodput although the clients retry" *
          needs({"multi_paxos", "viewstamped_replication", "replication"})) {
  for (const std::string algorithm :
       {"raft", "multi_paxos", "viewstamped_replication", "quorum_store", "replica"}) {
    CAPTURE(algorithm);
    Settings slow{R"(cpu={"receive": "50us", "send": "50us", "request": "500us"})",
                  "workload.keys=1000"};
    if (algorithm == "replica") slow.push_back(config(R"("scheme": "in_sync_replicas")"));
    const Scenario scenario = group_of(algorithm, 3, slow);
    const double capacity = capacity_of(scenario, 150);
    const RunRow run =
        run_at(scenario, {static_cast<std::uint64_t>(3'000 * capacity)}, 1, {30'000});
    CHECK(value_of(run, "throughput") >= 0.8 * capacity);
  }
}

TEST_CASE("sessions that ask again at once after a refusal cannot stop a server") {
  const Scenario scenario = group_of(
      "raft", 1,
      {"workload.retry_after=null", "network.latency=20us", config(R"("max_pending": 50)")});
  const RunRow run = run_at(scenario, {.clients = 300}, 1, {100'000});
  CHECK(counts_of(run).refused > counts_of(run).ok);
  CHECK(value_of(run, "throughput") >= 0.95 / (3 * cost_c));
}

TEST_CASE("overload alone changes no leader") {
  for (Settings settings : {Settings{"cpu.request=500us"},
                            Settings{"nic.bandwidth=1Gbit/s", "workload.value_size=32000"}}) {
    settings.insert(settings.end(),
                    {"workload.arrivals.poisson=6000/s", "workload.start=1s", "duration=3s"});
    const RunOutcome outcome = run_without_checks(group_of("raft", 3, settings));
    CHECK(outcome.counters.refused > 0);
    CHECK(outcome.activity.elections() == 1);
  }
}

TEST_CASE("a new leader of Multi-Paxos takes over a full window in batches" *
          needs({"multi_paxos"})) {
  const Scenario scenario =
      group_of("multi_paxos", 5,
               {"cpu.receive=100us", "cpu.send=100us", "network.latency=500us", "duration=4s",
                "workload.start=500ms", R"(faults=[{"at": "1s", "crash": "leader"}])"});
  const RunRow run = run_at(scenario, {8'000'000}, 1, {});
  CHECK(value_of(run, "throughput") > 2'000);
}

TEST_CASE("a follower's report of a gap repairs a lost batch within a round trip" *
          needs({"replication"})) {
  const Scenario scenario = group_of("replica", 3, {"network.latency=500us", "network.loss=1%"});
  CHECK(value_of(run_at(scenario, {1'000'000}, 1, {5'000}), "p50") < 3e-3);
}

TEST_CASE("a client that does not retry leaves a deposed leader that refuses it") {
  for (const char* cut :
       {R"(["n1", ["n2", "n3"]])", R"(["n2", ["n1", "n3"]])", R"(["n3", ["n1", "n2"]])"}) {
    const Scenario scenario = group_of(
        "raft", 3,
        {config(R"("max_pending": 4)"), "workload.retry_after=null", "workload.timeout=500ms",
         "duration=20s", R"(faults=[{"at": "1s", "partition": )" + std::string(cut) + "}]"});
    const RunRow run = run_at(scenario, {120'000}, 1, {});
    CHECK(counts_of(run).failed * 20 < counts_of(run).ok);
  }
}
