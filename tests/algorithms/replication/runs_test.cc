// Whole runs: the scenarios show what they claim, and every scheme recovers from random faults.
#include "sim/nemesis/random_faults.h"
#include "tests/algorithms/replication/fixture.h"
#include "tests/support/effort.h"
#include "tests/support/run.h"

namespace ballast::replication {

// Counts exactly: no write hides another, and the clients read all keys in the end.
double lost_writes(const std::string& name, std::vector<std::string> settings = {}) {
  settings.insert(settings.end(), {"workload.write_once=true", "workload.final_reads={}"});
  const RunOutcome outcome = held(name, settings);
  REQUIRE(outcome.metrics.others.of("lost_writes").is_exact());
  return metric(outcome, "lost_writes");
}

TEST_CASE("only asynchronous replication loses writes in a quick failover") {
  CHECK(lost_writes("failover") > 0);
  for (const std::string scheme :
       {"semi_synchronous", "synchronous", "chain", "craq", "in_sync_replicas"}) {
    CAPTURE(scheme);
    const RunOutcome outcome = held("failover", {replica + "scheme=" + scheme});
    CHECK(lost_writes("failover", {replica + "scheme=" + scheme}) == 0);
    CHECK(metric(outcome, "stale_reads") == 0);
    CHECK(metric(outcome, "write_outage") > 150);
    CHECK(metric(outcome, "write_outage") < 500);
  }
}

TEST_CASE("the semi-synchronous timeout and unclean elections trade writes for availability") {
  for (const auto& [name, off] :
       {std::pair{"semi_sync_timeout", "=null"}, std::pair{"unclean_election", "=false"}}) {
    const RunOutcome lossy = run(shipped(name));
    const RunOutcome safe = held(name, {replica + name + off});
    CHECK(metric(lossy, "lost_writes") > 20);
    CHECK(lost_writes(name, {replica + name + off}) == 0);
    CHECK(metric(lossy, "write_outage") < 700);
    CHECK(metric(safe, "write_outage") > 900);
  }
}

TEST_CASE("writes wait below min_insync_replicas, and a follower stays eligible") {
  const double outage = metric(held("in_sync_replicas"), "write_outage");
  CHECK(outage > 1400);
  CHECK(outage < 2000);  // the old leader returns after 2500 ms
}

TEST_CASE("lossy options state commits, so the checks of the log catch a needless loss") {
  for (const std::string option :
       {"scheme=asynchronous", "scheme=semi_synchronous", "unclean_election=true"}) {
    CAPTURE(option);
    const RunOutcome outcome =
        run(shipped("primary_backup", {replica + option, replica + "bug=truncate_to_watermark",
                                       R"(faults=[{"at": "1s", "crash": [1, 3], "for": "1s"}])"}));
    REQUIRE(outcome.verdict == Verdict::violated);
    CHECK(outcome.violations.front().property == "committed_truncated");
  }
}

TEST_CASE("unflushed entries are lost only with the whole in-sync set, in an unclean election") {
  const RunOutcome one = held("last_replica_standing");
  CHECK(lost_writes("last_replica_standing") == 0);
  CHECK(metric(one, "unclean_elections") == 0);
  const std::string blackout = R"(faults=[{"at": "2s", "crash": [1, 2, 3], "for": "20ms"}])";
  const RunOutcome all = held("last_replica_standing", {blackout});
  CHECK(lost_writes("last_replica_standing", {blackout}) > 100);
  CHECK(metric(all, "unclean_elections") == 1);
  CHECK(metric(all, "write_outage") < 1000);
  CHECK(lost_writes("last_replica_standing", {blackout, replica + "flush_interval=100ms"}) < 25);
  const RunOutcome wrong =
      run(shipped("last_replica_standing", {replica + "bug=eligible_after_restart"}));
  REQUIRE(wrong.verdict == Verdict::violated);
  CHECK(wrong.violations.front().property == "loss_declared");
}

TEST_CASE("a chain routes around any one broken link, and then stays as it is") {
  for (const std::string link : {"[[1], [2]]", "[[2], [3]]", "[[3], [4]]"}) {
    CAPTURE(link);
    const RunOutcome outcome =
        held("chain_broken_link",
             {"nodes.replica.count=4", R"(faults=[{"at": "1s", "partition": )" + link + "}]"});
    CHECK(metric(outcome, "write_outage") < 900);
    CHECK(outcome.activity.elections() <= 3);
  }
}

TEST_CASE("retries add no entries, neither in a new epoch nor after the commit") {
  // n2 has the write when n1 crashes, and the client hears no answer for two seconds.
  const RunOutcome outcome = held(
      "primary_backup",
      {R"(workload={"clients": 1, "retry_after": "20ms", "script": [{"at": "1s", "write": 1}]})",
       "network.latency=1ms",
       R"(faults=[{"at": "1002500us", "crash": 1},
           {"at": "1s", "loss": {"rate": "100%", "to": "client"}, "for": "2s"}])"});
  CHECK(metric(outcome, "write_latency") > 1900);
  CHECK(outcome.activity.decisions == 3);  // each of the two epochs opens with an entry
}

TEST_CASE("the monitors' detectors are measured") {
  const RunOutcome outcome = held("primary_backup");
  CHECK(metric(outcome, "detection_time") > 100);
  CHECK(metric(outcome, "detection_time") < 201);
  CHECK(metric(outcome, "false_suspicions") == 0);
}

TEST_CASE("a failover needs a majority of the monitors to suspect the primary") {
  const auto elections = [](const std::string& monitors) {
    return held("primary_backup",
                {R"(faults=[{"at": "1s", "partition": [[1], )" + monitors + "]}]"})
        .activity.elections();
  };
  CHECK(elections("[4]") == 1);
  CHECK(elections("[4, 5]") > 1);
}

TEST_CASE("with a lock, the failover waits for the lock and not for the detector") {
  for (const std::string scheme : {"asynchronous", "semi_synchronous", "synchronous", "chain"}) {
    CAPTURE(scheme);
    const std::string option = replica + "scheme=" + scheme;
    const double outage = metric(held("lock_failover", {option}), "write_outage");
    CHECK(outage > 450);
    CHECK(outage < 900);
    CHECK(metric(held("lock_failover", {option, "nodes.agent.config.hold_limit=1200ms"}),
                 "write_outage") > 1100);
  }
}

TEST_CASE("a backup that gets the lock yields to one with a more recent log") {
  // n2 falls behind, and n3 cannot reach the lock's agent until n2 has the lock.
  const std::vector<std::string> lagging{replica + "scheme=semi_synchronous",
                                         R"(faults=[{"at": "2s", "partition": [[1], [2]]},
      {"at": "2s", "partition": [[3], [12]], "for": "1900ms"}, {"at": "3s", "crash": 1}])"};
  const RunOutcome outcome = held("lock_failover", lagging);
  CHECK(lost_writes("lock_failover", lagging) == 0);
  CHECK(metric(outcome, "write_outage") < 1300);  // the lock lapses twice
  CHECK(outcome.activity.elections() == 3);  // n1, n3, and the leader of the lock service's Raft
}

TEST_CASE("a primary that cannot renew its lock stops taking writes") {
  const std::vector<std::string> cut_off{replica + "scheme=asynchronous", "duration=9s",
                                         "workload.timeout=1s",
                                         R"(faults=[{"at": "3s", "for": "4s", "partition":
          [[1, "c1", "c2"], [2, 3, "monitor", "store", "cell", "agent", "c3", "c4"]]}])"};
  const double lost = lost_writes("lock_failover", cut_off);
  CHECK(lost > 5);  // 25 writes a second for the 500 ms of the lock
  CHECK(lost < 25);
  const std::vector<std::string> no_service{
      "duration=9s", R"(faults=[{"at": "3s", "crash": "cell", "for": "3s"}])"};
  CHECK(metric(held("lock_failover", no_service), "write_outage") > 1500);
  CHECK(lost_writes("lock_failover", no_service) == 0);
}

TEST_CASE("a backup that lags too much is not promoted") {
  const std::string faults = R"(faults=[{"at": "1s", "partition": [[1], [2, 3]], "for": "1100ms"},
                                        {"at": "2s", "crash": 1, "for": "1s"}])";
  const RunOutcome waits = held("failover", {faults, replica + "max_lag_on_failover=50"});
  CHECK(lost_writes("failover", {faults, replica + "max_lag_on_failover=50"}) == 0);
  CHECK(metric(waits, "write_outage") > 1000);
  const RunOutcome promotes = held("failover", {faults, replica + "max_lag_on_failover=500"});
  CHECK(lost_writes("failover", {faults, replica + "max_lag_on_failover=500"}) > 50);
  CHECK(metric(promotes, "write_outage") < 500);
}

TEST_CASE("min_replicas_to_write bounds the loss to the writes of max_lag") {
  const std::string faults = R"(faults=[{"at": "500ms", "partition": [[1], [2, 3]], "for": "2s"},
                                        {"at": "2400ms", "crash": 1}])";
  CHECK(lost_writes("failover", {faults}) > 150);
  const double lost = lost_writes(
      "failover", {faults, replica + "min_replicas_to_write=1", replica + "max_lag=300ms"});
  CHECK(lost > 20);  // of 100 writes a second
  CHECK(lost < 55);
}

TEST_CASE("acks=1 halves the latency, and a clean election loses writes") {
  const std::string kafka = replica + "scheme=in_sync_replicas";
  const RunOutcome all = held("failover", {kafka});
  const RunOutcome one = held("failover", {kafka, replica + "acks=leader"});
  CHECK(metric(one, "write_latency") < 0.6 * metric(all, "write_latency"));
  CHECK(lost_writes("failover", {kafka, replica + "acks=leader"}) > 0);
  CHECK(metric(one, "unclean_elections") == 0);
}

TEST_CASE("an operator moves the primary within the in-sync set, and loses nothing") {
  const std::string move =
      R"({"at": "2s", "administer": {"nodes": 1, "command": "transfer_leadership", "node": 3}})";
  const std::string faults = "faults=[" + move + R"(, {"at": "3s", "crash": 1}])";
  const RunOutcome moved = held("in_sync_replicas", {faults});
  CHECK(moved.activity.elections() ==
        2);  // n1 and n3; the later view without n1 only renews the term.
  CHECK(lost_writes("in_sync_replicas", {faults}) == 0);
  CHECK(metric(held("in_sync_replicas", {"faults=[" + move + "]"}), "write_outage") < 150);
  const std::string n3_is_out = R"(faults=[{"at": "1s", "crash": 3}, )" + move + "]";
  CHECK(held("in_sync_replicas", {n3_is_out, "faults.1.optional=true"}).activity.elections() == 1);
}

namespace {

const std::string no_hints = store + "hinted_handoff=false";
const std::string no_anti_entropy = store + "anti_entropy=null";
const std::string early_stop = "workload.stop=2400ms";

double divergent(const std::vector<std::string>& settings) {
  return metric(held("quorum_store", settings), "divergent_keys");
}

}  // namespace

TEST_CASE("hints bring a returning replica up to date, even if their holders have restarted") {
  CHECK(divergent({early_stop, no_anti_entropy}) == 0);
  CHECK(divergent({early_stop, no_anti_entropy, no_hints}) > 20);
  const std::string faults = R"(faults=[{"at": "1s", "crash": 3, "for": "2500ms"},
      {"at": "3200ms", "crash": [1, 2, 4, 5], "for": "100ms"}])";
  CHECK(divergent({early_stop, no_anti_entropy, faults}) == 0);
}

TEST_CASE("a read repairs a replica that has missed a write") {
  const std::string workload = R"(workload={"script": [{"at": "2s", "write": 2},
      {"at": "3500ms", "read": 0}]})";
  CHECK(divergent({workload, no_hints, no_anti_entropy}) == 0);
  CHECK(divergent({workload, no_hints, no_anti_entropy, store + "read_repair=false"}) == 1);
}

TEST_CASE("anti-entropy alone spreads writes to all replicas") {
  for (const std::string conflicts : {"vector_clocks", "last_write_wins"}) {
    for (const std::string count : {"3", "8"}) {
      CHECK(divergent({early_stop, no_hints, store + "ask_all=false", store + "w=1",
                       store + "conflicts=" + conflicts, "nodes.store.count=" + count}) == 0);
    }
  }
}

TEST_CASE("a fast clock loses writes under last-write-wins, but not with vector clocks") {
  const std::string reads = "workload.final_reads={}";
  CHECK(metric(held("last_write_wins", {reads}), "lost_writes") > 0);
  CHECK(metric(held("last_write_wins"), "stale_reads") > 0.1);
  CHECK(metric(held("last_write_wins", {reads, "faults=[]"}), "lost_writes") == 0);
  const RunOutcome clocks = held("last_write_wins", {reads, store + "conflicts=vector_clocks"});
  CHECK(metric(clocks, "lost_writes") == 0);
  CHECK(metric(clocks, "stale_reads") == 0);
}

TEST_CASE("CRAQ is linearizable while replicas fail only by crashing") {
  held("craq", {R"(check=["linearizable"])", "workload.keys=1"});
}

TEST_CASE("all schemes are safe and live under random faults") {
  const Profile profile = *find_profile("default");
  for (const std::string option :
       {"scheme=asynchronous", "scheme=semi_synchronous", "scheme=synchronous", "scheme=chain",
        "scheme=in_sync_replicas", "unclean_election=true", "flush_interval=300ms"}) {
    const Scenario scenario = shipped(
        "primary_backup",
        {"faults=[]", "disk.flush=1ms", replica + option, replica + "semi_sync_timeout=null"});
    const BaselineRuns baseline_runs;
    for (std::uint64_t seed = 1; seed <= tries(40); ++seed) {
      CAPTURE(option);
      CAPTURE(seed);
      CHECK(run(with_random_faults(scenario, profile, seed, baseline_runs)).verdict !=
            Verdict::violated);
    }
  }
}

TEST_CASE("the rules of Patroni, Redis and Kafka are safe and live under random faults") {
  const std::string moves = R"(faults=[{"at": "1s", "optional": true,
      "administer": {"nodes": "leader", "command": "transfer_leadership"}}])";
  for (const Scenario& scenario :
       {shipped("lock_failover",
                {"faults=[]", replica + "scheme=asynchronous", replica + "max_lag_on_failover=3"}),
        shipped("failover", {"faults=[]", replica + "min_replicas_to_write=1"}),
        shipped("in_sync_replicas",
                {moves, replica + "acks=leader", replica + "flush_interval=200ms"}),
        shipped("in_sync_replicas", {moves})}) {
    const BaselineRuns baseline_runs;
    for (std::uint64_t seed = 1; seed <= tries(15); ++seed) {
      CAPTURE(scenario.name);
      CAPTURE(seed);
      CHECK(run(with_random_faults(scenario, *find_profile("default"), seed, baseline_runs))
                .verdict != Verdict::violated);
    }
  }
}

}  // namespace ballast::replication
