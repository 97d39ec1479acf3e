// Liveness: a healed core must make progress while the other nodes stay broken.
#include <doctest/doctest.h>

#include <set>

#include "sim/nemesis/random_faults.h"
#include "sim/output/files/repro.h"
#include "sim/run/liveness/core.h"
#include "sim/run/liveness/livelock.h"
#include "sim/scenario/json.h"
#include "tests/support/figures.h"
#include "tests/support/golden.h"
#include "tests/support/needs.h"
#include "tests/support/notes.h"
#include "tests/support/run.h"
#include "tests/support/scenario_text.h"

using namespace ballast;
using namespace literals;

namespace {

Scenario scenario(const std::string& faults, const std::string& more = "") {
  const std::string text = R"({ "name": "liveness", "duration": "3s",
    "nodes": { "server": { "count": 5, "algorithm": "raft" } },
    "workload": { "clients": 2, "arrivals": { "poisson": "20/s" } },
    "check": [ "liveness" ], "faults": [)" +
                           faults + "]" + more + "}";
  return scenario_from(text);
}

}  // namespace

TEST_CASE("a cluster with permanent faults recovers once a quorum is healed") {
  for (const char* fault :
       {R"({ "at": "1s", "crash": "all" })", R"({ "at": "1s", "pause": "majority" })",
        R"({ "at": "1s", "split": { "sizes": "halves", "into": 3 } })",
        R"({ "at": "1s", "clog": "leader" })", R"({ "at": "1s", "disk_stall": "all" })",
        R"({ "at": "1s", "loss": "100%" })",
        R"({ "at": "1s", "clock_drift": { "nodes": "all", "ppm": -900000 } })"}) {
    CAPTURE(fault);
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
      Scenario s = scenario(fault);
      s.seed = seed;
      const RunOutcome outcome = run(s);
      CHECK(outcome.verdict == Verdict::held);
      REQUIRE(outcome.healing.recovery_time.has_value());
      CHECK(*outcome.healing.recovery_time < 5_s);
      CHECK(outcome.ended > Time{} + 3_s);
    }
  }
}

TEST_CASE("servers that have answered the last request are not blamed for idle clients") {
  const RunOutcome outcome = run(scenario_from(R"({ "name": "rare requests", "duration": "19s",
    "nodes": { "server": { "count": 3, "algorithm": "raft" } },
    "workload": { "clients": 1, "arrivals": { "periodic": "1/10s" } },
    "check": [ { "liveness": { "timeout_multiple": 20 } } ] })"));
  CHECK(outcome.verdict == Verdict::inconclusive);
}

TEST_CASE("the core is a quorum of any size, and the other nodes stay broken") {
  std::set<std::size_t> sizes;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    Scenario s = scenario(R"({ "at": "1s", "crash": "all" })");
    s.seed = seed;
    World world = build_world(s);
    world.boot();
    for (std::uint32_t node = 1; node <= 5; ++node) world.crash({node});
    const Core core = choose_core(s, world, initial_voters(s));
    REQUIRE_FALSE(core.why_no_quorum.has_value());
    sizes.insert(core.nodes.size() - 2);
    world.cut({NodeId{1}, NodeId{6}});
    world.cut({NodeId{7}, NodeId{2}});
    heal(core.nodes, 5, true, world);
    // A server outside the core may be the leader, so clients can reach it.
    CHECK_FALSE(world.network().is_cut({1}, {6}));
    CHECK_FALSE(world.network().is_cut({7}, {2}));
    for (std::uint32_t node = 1; node <= 7; ++node) {
      const bool inside =
          std::find(core.nodes.begin(), core.nodes.end(), NodeId{node}) != core.nodes.end();
      CHECK(world.is_up({node}) == inside);
    }
  }
  CHECK(sizes == std::set<std::size_t>{3, 4, 5});
}

TEST_CASE("an algorithm that makes no progress after healing violates liveness") {
  // With fast clocks, followers time out before each heartbeat and no leader lasts. The clocks are
  // part of the scenario, so healing does not change them.
  Scenario s = scenario("");
  s.network.latency = Distribution::constant(400_ms);
  s.check.liveness->timeout_multiple = 20;
  // Every seed stalls, and some stalls are recognised as a livelock.
  for (bool is_livelock = false; !is_livelock; ++s.seed) {
    REQUIRE(s.seed < 20);
    const RunOutcome outcome = run(s);
    REQUIRE(outcome.verdict == Verdict::violated);
    CHECK(outcome.violations.front().property == "liveness");
    is_livelock = outcome.evidence.stall.value().is_livelock;
    const std::string sentence = outcome.violations.front().sentence.text();
    CHECK(outcome.violations.front().code == "no_answer");
    CHECK_MESSAGE(figures_in(sentence).include("6s"), sentence);
  }
}

TEST_CASE(
    "liveness is not checked without a quorum, outside the fault model or with idle clients") {
  Scenario rotten = scenario(
      R"({ "at": "1s", "bit_rot": { "nodes": [1, 2, 3], "bounded": false } },
         { "at": "2s", "crash": [1, 2, 3], "for": "100ms" })");
  const auto is_waived = [](const RunOutcome& outcome) {
    CHECK(outcome.violations.empty());
    return !outcome.notes.empty() && outcome.notes.front().code == "outside_fault_model";
  };
  while (!is_waived(run(rotten))) REQUIRE(++rotten.seed < 20);

  Scenario idle = scenario(R"({ "at": "1s", "pause": "any", "for": "100ms" })");
  idle.workload->stop = 2_s;
  const RunOutcome outcome = run(idle);
  CHECK(outcome.verdict == Verdict::inconclusive);
  REQUIRE_FALSE(outcome.reasons.empty());
  CHECK(outcome.reasons.front().code == "nothing_asked");
}

TEST_CASE("a run with a liveness phase replays bit for bit") {
  Scenario s = scenario(R"({ "at": "1s", "crash": "leader" }, { "at": "2s", "isolate": "any" })");
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    s.seed = seed;
    const RunOutcome first = run(s);
    CHECK(run(as_it_happened(s, first)).fingerprint == first.fingerprint);
  }
}

// Found by a sweep: a leader outside the core replicates one entry at a time over links of 400 ms,
// so every answer comes too late. It keeps up under a lower load.
TEST_CASE("a slow leader outside the core does not count as stuck") {
  const std::string text = R"({ "name": "limp", "duration": "6s",
    "nodes": { "server": { "count": 3, "algorithm": "raft",
      "config": { "election_timeout": ["1s", "2s"], "heartbeat": "50ms",
                  "max_batch": 1, "pre_vote": true, "check_quorum": true } } },
    "workload": { "clients": 2, "arrivals": { "poisson": "20/s" } },
    "faults": [ { "at": "3s", "latency": { "add": "400ms" } } ],
    "check": [ { "liveness": { "timeout_multiple": 100 } } ] })";
  Scenario limping = scenario_from(text);
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {  // with seed 4, the core is the other two
    CAPTURE(seed);
    limping.seed = seed;
    CHECK(run(limping).verdict == Verdict::held);
  }
}

// Found by a sweep of correct Raft over very slow links: one answer comes in time, then none while
// the leader is overloaded.
TEST_CASE("a slow leader does not count as stuck after a single answer") {
  const std::string text = R"({ "name": "limp", "duration": "4s",
    "nodes": { "server": { "count": 5, "algorithm": "raft",
      "config": { "snapshot_after": 5 } } },
    "disk": { "flush": { "uniform": ["200us", "2ms"] } },
    "workload": { "clients": 2, "arrivals": { "poisson": "50/s" }, "keys": 2,
      "operations": { "read": 1, "write": 1 } },
    "check": [ { "linearizable": "register" } ] })";
  CHECK(run(with_random_faults(scenario_from(text), *find_profile("default"), 2785)).verdict ==
        Verdict::held);
}

// Found by a sweep: a FIFO link of 2,388 bytes per second held a backlog of 64 messages, which
// delayed all traffic for half a minute after healing.
TEST_CASE("the deadline allows for the backlog of a slow FIFO link" *
          needs({"viewstamped_replication"})) {
  const std::string text = R"({ "name": "thin", "duration": "10s",
    "nodes": { "server": { "count": 3, "algorithm": "viewstamped_replication",
      "config": { "checkpoint_every": 20, "view_change_timeout": ["100ms", "120ms"],
                  "max_in_flight": 1, "max_batch": 2 } } },
    "workload": { "clients": 1, "arrivals": { "poisson": "20/s" }, "keys": 2,
      "operations": { "read": 1, "write": 1 } } })";
  CHECK(run(with_random_faults(scenario_from(text), *find_profile("default"), 844'170)).verdict ==
        Verdict::held);
}

// Found by a sweep: the voters changed just after a core was chosen without one of them.
TEST_CASE("a membership change may take effect after the core is chosen" * needs({"multi_paxos"})) {
  const std::string text = R"({ "name": "members", "duration": "4s",
    "nodes": { "server": { "count": 5, "algorithm": "multi_paxos",
      "config": { "window": 5, "checkpoint_every": 1, "lease": "50ms", "heartbeat": "20ms" } } },
    "workload": { "clients": 2, "arrivals": { "poisson": "20/s" }, "keys": 2, "timeout": "300ms",
      "operations": { "read": 1, "write": 1 } },
    "faults": [
      { "at": "200ms", "every": { "uniform": ["10ms", "400ms"] }, "optional": true,
        "administer": { "nodes": "leader", "command": "set_voters", "node": [1, 4, 5] } },
      { "at": "300ms", "every": { "uniform": ["10ms", "400ms"] }, "optional": true,
        "administer": { "nodes": "leader", "command": "set_voters", "node": [1, 2, 3] } },
      { "at": "200ms", "every": { "uniform": ["10ms", "400ms"] }, "optional": true,
        "administer": { "nodes": "leader", "command": "remove", "node": 3 } },
      { "at": "200ms", "every": { "uniform": ["10ms", "400ms"] }, "optional": true,
        "administer": { "nodes": "leader", "command": "add_voter", "node": 4 } } ] })";
  CHECK(run(with_random_faults(scenario_from(text), *find_profile("default"), 193'007)).verdict ==
        Verdict::held);
}

// Found by a sweep: EPaxos decides no slots, and had thousands of instances to commit first.
TEST_CASE("committing a backlog of instances counts as progress" * needs({"epaxos"})) {
  const std::string text = R"({ "name": "piled up", "duration": "4s",
    "nodes": { "server": { "count": 5, "algorithm": "epaxos",
      "config": { "fast_quorum": "simple", "resend_interval": "20ms" } } },
    "disk": { "flush": { "uniform": ["200us", "2ms"] } },
    "workload": { "clients": 5, "arrivals": { "poisson": "60/s" }, "keys": 2,
      "operations": { "read": 1, "write": 1 } },
    "check": [ { "liveness": { "timeout_multiple": 4 } } ] })";
  CHECK(run(with_random_faults(scenario_from(text), *find_profile("default"), 2)).verdict ==
        Verdict::held);
}

// Found by a sweep: the client sends one request every eight seconds and never retries. The check
// must wait for thirty requests.
TEST_CASE("a lossy network extends the deadline until enough requests were sent" *
          needs({"paxos"})) {
  const std::string text = R"({ "name": "losses", "duration": "2s",
    "nodes": { "acceptor": { "count": 7, "algorithm": "paxos",
      "config": { "retransmit": ["20ms", "60ms"], "back_off": ["1ms", "20ms"] } } },
    "network": { "latency": { "uniform": ["1ms", "20ms"] }, "loss": "30%" },
    "workload": { "clients": 1, "arrivals": { "closed": { "think": "1s" } }, "timeout": "100ms",
      "operations": { "propose": 1 } } })";
  const auto judged = [&](std::uint64_t seed) {
    return run(with_random_faults(scenario_from(text), *find_profile("default"), seed));
  };
  // No seed is accused. Most hold, and the search goes on until one has sent too few requests.
  std::uint64_t seed = 0;
  std::uint64_t held = 0;
  for (bool has_found = false; !has_found || seed < 60;) {
    REQUIRE(++seed < 5000);
    const RunOutcome outcome = judged(seed);
    CHECK_MESSAGE(outcome.verdict != Verdict::violated, "seed ", seed);
    held += outcome.verdict == Verdict::held;
    has_found |= outcome.verdict == Verdict::inconclusive && outcome.reasons.size() == 1 &&
                 data_of(outcome.reasons[0]) == "too_little_asked check=liveness";
  }
  CHECK(held > seed / 2);
}

// Found by a sweep: each new leader appended retried requests that its log already held. Removed
// servers or its own slow disk then deposed it before it had replicated them.
TEST_CASE("requests that are repeated to each new leader do not pile up in its log") {
  const std::string members = R"({ "name": "removed and not told", "duration": "4s",
    "nodes": { "server": { "count": 5, "algorithm": "raft", "config": { "voters": 3 } } },
    "disk": { "flush": { "uniform": ["200us", "2ms"] } },
    "workload": { "clients": 2, "arrivals": { "poisson": "20/s" }, "keys": 2,
      "operations": { "read": 1, "write": 1 } },
    "faults": [
      { "at": "200ms", "every": { "uniform": ["10ms", "400ms"] }, "optional": true,
        "administer": { "nodes": "leader", "command": "set_voters", "node": [1, 4, 5] } },
      { "at": "300ms", "every": { "uniform": ["10ms", "400ms"] }, "optional": true,
        "administer": { "nodes": "leader", "command": "set_voters", "node": [1, 2, 3] } },
      { "at": "200ms", "every": { "uniform": ["10ms", "400ms"] }, "optional": true,
        "administer": { "nodes": "all", "command": "remove", "node": 3 } },
      { "at": "200ms", "every": { "uniform": ["10ms", "400ms"] }, "optional": true,
        "administer": { "nodes": "all", "command": "add_voter", "node": 4 } } ] })";
  CHECK(run(with_random_faults(scenario_from(members), *find_profile("default"), 334)).verdict ==
        Verdict::held);
  const std::string disks = read_file("scenarios/raft/power_failure.json").text;
  const RunOutcome outcome =
      run(with_random_faults(scenario_from(disks), *find_profile("default"), 1));
  CHECK(outcome.verdict == Verdict::held);
  CHECK(outcome.counters.events < 1'000'000);
}

// Found by a sweep: the random election timeouts suited links within a zone, and were shorter than
// a round trip between continents.
TEST_CASE("random timeouts allow for the slowest path through the network") {
  const std::string zones = read_file("scenarios/raft/lossy_wan.json").text;
  const std::string ring = R"({ "name": "ring", "duration": "4s",
    "nodes": { "server": { "count": 21, "algorithm": "raft",
      "config": { "election_timeout": ["1s", "2s"] } } },
    "network": { "latency": "20ms", "topology": "ring" },
    "workload": { "clients": 1, "arrivals": { "poisson": "5/s" } } })";
  for (const auto& [text, round_trip] : {std::pair{zones, 180_ms}, std::pair{ring, 400_ms}}) {
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
      const Scenario varied =
          with_random_faults(scenario_from(text), *find_profile("default"), seed);
      CAPTURE(seed);
      CHECK(inactivity_timeout_of(varied) > round_trip);
    }
  }
  CHECK(run(with_random_faults(scenario_from(zones), *find_profile("default"), 10))
            .violations.empty());
}

TEST_CASE("quorum_liveness is required during faults while a majority is connected") {
  Scenario minority =
      scenario(R"({ "at": "1ms", "fire_timer": { "nodes": 1, "timer": "election" } },
                  { "at": "1s", "partition": [[1, 5], [2, 3, 4]] })");
  minority.check.liveness.reset();
  minority.check.quorum_liveness = QuorumLiveness{20};
  minority.duration = 20_s;
  CHECK(run(minority).verdict == Verdict::held);

  // No majority is fully connected, so no progress is required.
  Scenario chain = scenario(R"({ "at": "1s", "chain": {} })");
  chain.check.liveness.reset();
  chain.check.quorum_liveness = QuorumLiveness{20};
  chain.duration = 20_s;
  CHECK(run(chain).violations.empty());

  // All nodes are connected, but replies take longer than the election timeout: no leader lasts.
  Scenario slow = minority;
  slow.faults.clear();
  slow.network.latency = Distribution::constant(400_ms);
  const RunOutcome outcome = run(slow);
  REQUIRE(outcome.verdict == Verdict::violated);
  CHECK(outcome.violations.front().property == "quorum_liveness");
}

TEST_CASE("a sweep's scenario is explicit, and its faults depend only on the seed") {
  const Scenario base = scenario("");
  const Profile profile = *find_profile("heavy");
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    const Scenario chaos = with_random_faults(base, profile, seed);
    Problems problems;
    const std::optional<Value> value = parse_json(resolved_json(chaos), "resolved", problems);
    const std::optional<Scenario> again = value ? read_scenario(*value, problems) : std::nullopt;
    INFO(problems.to_text());
    REQUIRE(again.has_value());
    CHECK(resolved_json(*again) == resolved_json(chaos));
    const RunOutcome outcome = run(*again);
    CHECK(outcome.fingerprint == run(chaos).fingerprint);
    const std::optional<Value> happened =
        parse_json(resolved_json(as_it_happened(chaos, outcome)), "happened", problems);
    const std::optional<Scenario> replay =
        happened ? read_scenario(*happened, problems) : std::nullopt;
    REQUIRE(replay.has_value());
    CHECK(run(*replay).fingerprint == outcome.fingerprint);
    CHECK(outcome.violations.empty());
  }
}

// --- Voters --------------------------------------------------------------------------------------

TEST_CASE("progress during faults is required only while a quorum of voters is connected" *
          needs({"multi_paxos"})) {
  const auto verdict = [](const std::string& algorithm, const std::string& faults) {
    const Scenario s =
        scenario_from(R"({ "name": "voters", "duration": "20s",
      "nodes": { "server": )" +
                      algorithm +
                      R"( }, "network": { "latency": "2ms" },
      "workload": { "clients": 2, "arrivals": { "poisson": "20/s" } },
      "faults": [)" + faults +
                      R"(], "check": [ { "quorum_liveness": { "timeout_multiple": 20 } } ] })");
    return run(s).verdict;
  };
  const std::string raft = R"({ "count": 3, "algorithm": "raft" })";
  const std::string remove = R"({ "at": "1s", "administer": { "nodes": "leader",
      "command": "transfer_leadership", "node": 1 } }, { "at": "3s", "crash": 2 },
    { "at": "4s", "administer": { "nodes": "leader", "command": "remove", "node": 2 } },)";
  // n2 has not heard that it was removed.
  CHECK(verdict(raft, remove + R"({ "at": "6s", "crash": 1 }, { "at": "7s", "restart": 2 })") ==
        Verdict::held);
  for (const std::string algorithm : {"raft", "multi_paxos"}) {
    CAPTURE(algorithm);
    const std::string three_of_five =
        R"({ "count": 5, "algorithm": ")" + algorithm + R"(", "config": { "voters": 3 } })";
    CHECK(verdict(three_of_five, R"({ "at": "3s", "crash": [1, 2] })") == Verdict::held);
    CHECK(verdict(three_of_five, R"({ "at": "3s", "crash": [3, 4, 5] })") == Verdict::held);
  }
  // The only remaining voter must make progress alone.
  CHECK(verdict(raft,
                remove + R"({ "at": "6s", "administer": { "nodes": "leader", "command": "remove",
      "node": 3 } }, { "at": "8s", "crash": 3 })") == Verdict::held);
}

TEST_CASE("the core is a quorum of the current voters") {
  std::set<std::vector<NodeId>> cores;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    Scenario s = scenario("");
    s.seed = seed;
    World world = build_world(s);
    world.boot();
    std::vector<Voters> voters = initial_voters(s);
    const Fact two{Reconfigured{{5}, 0b00011, 0, 0}};  // the others were removed, and n5 missed it
    for (std::uint32_t node = 1; node <= 4; ++node) {
      voters[0].hear({&two, {}, {}, {}, {node}, {1}});
    }
    const Core core = choose_core(s, world, voters);
    CHECK_FALSE(core.why_no_quorum.has_value());
    CHECK(std::binary_search(core.nodes.begin(), core.nodes.end(), NodeId{1}));
    CHECK(std::binary_search(core.nodes.begin(), core.nodes.end(), NodeId{2}));
    cores.insert(core.nodes);
  }
  CHECK(cores.size() > 4);
}

TEST_CASE("a core takes in more nodes as voters change") {
  Scenario s = scenario("");
  World world = build_world(s);
  world.boot();
  std::vector<Voters> voters = initial_voters(s);
  Core core{{{1}, {2}, {3}, {6}, {7}}, {{{5}, {4}}}, {}, {}};
  CHECK_FALSE(restore_quorums(core, world, voters));
  const Fact others{Reconfigured{{5}, 0b11001, 0, 0}};
  for (std::uint32_t node = 1; node <= 5; ++node) {
    voters[0].hear({&others, {}, {}, {}, {node}, {1}});
  }
  CHECK_FALSE(has_quorums(core, world, voters));
  CHECK(restore_quorums(core, world, voters));
  CHECK(core.nodes == std::vector<NodeId>{{1}, {2}, {3}, {5}, {6}, {7}});
}

// --- Randomness ----------------------------------------------------------------------------------

TEST_CASE("recurring states are not a livelock if another seed escapes them") {
  const auto judged = [](const std::string& timeouts, std::uint64_t seed) {
    Scenario s = scenario_from(R"({ "name": "narrow", "duration": "1s",
      "nodes": { "server": { "count": 5, "algorithm": "raft",
        "config": { "election_timeout": )" +
                               timeouts +
                               R"( } } },
      "network": { "latency": { "uniform": ["1ms", "20ms"] } },
      "workload": { "arrivals": { "poisson": "20/s" } }, "check": [ "liveness" ] })");
    s.seed = seed;
    return run(s);
  };
  std::uint64_t slow = 0;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const RunOutcome outcome = judged(R"(["150ms", "151ms"])", seed);
    CHECK(outcome.violations.empty());
    if (outcome.verdict != Verdict::inconclusive) continue;
    ++slow;
    REQUIRE_FALSE(outcome.reasons.empty());
    CHECK(outcome.reasons.front().code == "unlucky_timeouts");
  }
  CHECK(slow > 3);
  // All five stand for election at the same instant, for ever.
  const RunOutcome coincide = judged(R"("150ms")", 1);
  REQUIRE(coincide.verdict == Verdict::violated);
  CHECK(coincide.evidence.stall.value().is_livelock);
  check_golden("run/livelock", coincide.violations.front().sentence.text());
}

TEST_CASE("nothing is claimed about states that were never recorded") {
  CHECK_FALSE(LivelockDetector().describe_activity().has_value());
}

TEST_CASE("the states of a large stalled cluster are reported as a sample") {
  const RunOutcome outcome = run(scenario_from(R"({ "name": "large", "duration": "1s",
    "nodes": { "server": { "count": 21, "algorithm": "raft",
      "config": { "election_timeout": "150ms" } } },
    "workload": { "arrivals": { "poisson": "20/s" } }, "check": [ "liveness" ] })"));
  REQUIRE(outcome.verdict == Verdict::violated);
  check_golden("run/sampled_livelock", outcome.violations.front().sentence.text());
}

TEST_CASE("a request from before the healing must be answered if its client still waits") {
  // No quorum ever answers: latencies are longer than every election timeout.
  Scenario s = scenario("");
  s.network.latency = Distribution::constant(400_ms);
  s.workload->arrivals = Closed{1, Distribution::constant(10_ms)};
  s.workload->timeout = 1'000'000_s;
  s.check.liveness->timeout_multiple = 20;
  const RunOutcome outcome = run(s);
  REQUIRE(outcome.verdict == Verdict::violated);
  CHECK(outcome.violations.front().property == "liveness");
}

TEST_CASE("the core is not blamed while a client without retries waits at useless servers") {
  const char* const removal = R"({ "at": "1s",
    "administer": { "nodes": "leader", "command": "set_voters", "node": [3, 4, 5] } })";
  for (const char* fault : {R"({ "at": "1s", "crash": "all" })", removal}) {
    Scenario s = scenario(fault);
    s.workload->retry_after.reset();
    s.workload->timeout = 30_s;
    for (s.seed = 1; s.seed <= 40; ++s.seed) {
      CAPTURE(s.seed);
      CHECK(run(s).verdict != Verdict::violated);
    }
  }
}
