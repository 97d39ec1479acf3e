"""A bound passes only on evidence, and a comparison hides no harm."""
import json
import pathlib

import pytest

import simulator
from notes import observed_in, require_note, require_reason

RAFT = {"duration": "10s", "disk": {"flush": "1ms"},
        "nodes": {"db": {"count": 3, "algorithm": "raft", "config": {"heartbeats": "independent"}}},
        "workload": {"start": "1s", "keys": 3, "arrivals": {"poisson": "20/s"}}}
WEB = {"duration": "20s",
       "nodes": {"web": {"algorithm": "endpoint", "config": {"service": "10ms"}}},
       "workload": {"arrivals": {"closed": {"sessions": 1}}, "timeout": "60s",
                    "latency_limit": "1s"}}
TIERS = {"duration": "5s", "workload": {"arrivals": {"poisson": "50/s"}}, "nodes": {
    "api": {"algorithm": "endpoint", "config": {
        "service": "1ms", "async": True,
        "calls": [{"to": "db", "per_try_timeout": "20ms", "retries": 2}]}},
    "db": {"algorithm": "endpoint",
           "config": {"concurrency": 100, "service": {"exponential": "30ms"}}}}}


def with_workload(scenario, **more):
    return scenario | {"workload": scenario["workload"] | more}


class Case(simulator.Case):
    def metric(self, key):
        return self.summary()["metrics"].get(key)

    def compare(self, scenario, options, code=0):
        (self.folder / "s.json").write_text(json.dumps(scenario))
        return self.command_json(f"compare s.json {options}", code)


@pytest.mark.needs("balancing")
class Availability(Case):
    KILL = [{"at": "5s", "crash": {"nodes": 1, "refuse": True}, "for": "10s"}]

    def test_a_closed_loop_is_down_in_its_pauses_after_a_refusal(self):
        self.play(WEB, 3, faults=self.KILL, expect={"availability": ">=90%"})
        self.assertAlmostEqual(self.metric("availability"), 0.5, delta=0.01)

    def test_the_time_after_the_workload_and_that_of_a_dead_client_do_not_count(self):
        self.play(with_workload(WEB, stop="10s"), 0, faults=self.KILL)
        self.assertAlmostEqual(self.metric("availability"), 0.5, delta=0.01)
        self.play(WEB, 0, faults=[*self.KILL, {"at": "10s", "crash": "c1", "for": "5s"}])
        self.assertAlmostEqual(self.metric("availability"), 10 / 15, delta=0.01)

    def test_a_client_that_crashed_before_its_first_request_keeps_its_timeline(self):
        late = with_workload(WEB, start="1s")
        for count in 1, 2:
            early = [{"at": f"{300 * i + 100}ms", "crash": "c1", "for": "100ms"}
                     for i in range(count)]
            self.play(late, 0, faults=early + self.KILL)
            self.assertAlmostEqual(self.metric("availability"), 9 / 19, delta=0.01)

    def test_a_frozen_client_observes_nothing(self):
        self.play(WEB, 0, faults=[*self.KILL, {"at": "10s", "pause": "c1"}])
        self.assertAlmostEqual(self.metric("availability"), 5 / 10, delta=0.01)

    @pytest.mark.needs("raft")
    def test_the_final_reads_are_no_part_of_a_timeline(self):
        loop = with_workload(RAFT, timeout="200ms", arrivals={"closed": {"think": "10ms"}},
                             latency_limit="200ms",
                             final_reads={"at": "5s", "interval": "1s"})
        self.play(loop, 0, faults=[{"at": "2s", "crash": "db", "for": "1s"}])
        down = self.metric("longest_outage_ns") / 1e9
        self.assertAlmostEqual(self.metric("availability"), 1 - down / 6, delta=0.04)

    def test_the_latency_limit_says_whether_waiting_is_good(self):
        frozen = WEB | {"faults": [{"at": "5s", "pause": 1, "for": "10s"}]}
        self.play(frozen, 3, expect={"availability": ">=90%"})
        self.play(with_workload(frozen, latency_limit="20s"), 0, expect={"availability": ">=90%"})

    def test_without_that_limit_there_is_no_availability(self):
        plain, key = with_workload(WEB, latency_limit=None), "workload.latency_limit"
        self.play(plain, 0, faults=self.KILL)
        self.assertIsNone(self.metric("availability"))
        self.play_error(plain, "missing_key", key, expect={"availability": ">=90%"})
        for verb in "run", "sweep":
            self.play_error(plain, "missing_key", key, code=64, verb=verb,
                            options="--metrics availability")

    def test_a_workload_that_stops_in_an_outage_shows_no_last_failure(self):
        dead = with_workload(WEB, stop="9s", timeout="500ms") | {
            "faults": [{"at": "5s", "crash": 1}], "expect": {"last_failure": "<10s"}}
        self.play(dead, 2)
        require_reason(self.summary(), "failures_outlast_run")

    def test_a_percentile_of_a_closed_loop_does_not_hide_an_outage_in_silence(self):
        self.play(WEB, 0, faults=[{"at": "5s", "pause": 1, "for": "10s"}], expect={"p99": "<50ms"})
        require_note(self.summary(), "coordinated_omission", setting="expect.p99")


@pytest.mark.needs("raft")
class Leaders(Case):
    LIMIT = {"failover_time": "<1s"}
    QUICK = {"at": "2s", "crash": "leader", "for": "1s"}

    def test_a_run_that_keeps_its_leader_has_only_the_wait_for_a_write(self):
        self.play(RAFT, 0, faults=[{"at": "2s", "crash": "follower"}])
        self.assertEqual(self.metric("failover_time_ns"), self.metric("write_outage_ns"))
        self.play(with_workload(RAFT, operations={"read": 1}), (0, 2))
        self.assertEqual(self.metric("failover_time_ns"), self.metric("longest_outage_ns"))

    def test_a_cut_does_not_excuse_an_outage_that_was_already_too_long(self):
        for limit, code in ("<1s", 3), ("<3s", 2):
            self.play(RAFT, code, options="--until 6s", expect={"failover_time": limit},
                      faults=[{"at": "2s", "pause": "db", "for": "2s"}])

    def test_the_wait_for_the_first_leader_counts_only_if_clients_wait(self):
        slow = {"count": 3, "algorithm": "raft", "config": {"election_timeout": ["2s", "3s"]}}
        self.play(with_workload(RAFT, start=None), 0, nodes={"db": slow}, expect=self.LIMIT)
        self.play(with_workload(RAFT, start="0s"), 3, nodes={"db": slow}, expect=self.LIMIT)
        self.assertGreater(self.metric("write_outage_ns"), 1.5e9)

    def test_a_quick_failover_hides_no_leader_that_hangs_for_good(self):
        for at in "5s", "9900ms":
            self.play(RAFT, 3, expect=self.LIMIT,
                      faults=[self.QUICK, {"at": at, "disk_stall": "leader"}])
            self.assertTrue(self.summary()["missed"][0]["values"]["unfinished"])

    def test_a_leader_is_lost_while_clients_wait_for_its_disk(self):
        self.play(with_workload(RAFT, timeout="60s"), 3, expect=self.LIMIT,
                  faults=[{"at": "3s", "disk_stall": "leader", "for": "4s"}])
        self.assertAlmostEqual(self.metric("failover_time_ns"), 4e9, delta=0.5e9)

    def test_a_leader_that_serves_nobody_misses_the_bound_whatever_the_fault(self):
        for fault in ({"isolate": "c1"}, {"latency": {"add": "4s", "to": "leader"}},
                      {"slow_disk": {"nodes": "leader", "flush": "4s"}}):
            for at in "500ms", "3s":
                self.play(with_workload(RAFT, operations={"write": 1}), 3, expect=self.LIMIT,
                          faults=[{"at": at, "for": "4s", **fault}],
                          check=[{"except": "linearizable"}])

    def test_a_world_in_which_nothing_happens_any_more_misses_any_limit(self):
        self.play({"duration": "2s", "nodes": RAFT["nodes"], "expect": {"failover_time": "<1h"},
                   "faults": [{"at": "1s", "crash": "all"}]}, 3)

    @pytest.mark.needs("epaxos")
    def test_a_service_that_shows_no_leader_meets_no_bound_on_leaders(self):
        for bound in self.LIMIT, {"elections": "<=1"}:
            self.play(RAFT, 2, nodes={"db": {"count": 3, "algorithm": "epaxos"}}, expect=bound)
            require_reason(self.summary(), "no_leader_observed", metric=next(iter(bound)))

    def test_the_setting_that_needs_no_failover_wins(self):
        scenario = RAFT | {"duration": "9s", "nodes": {"db": {"count": 3, "algorithm": "raft"}},
                           "faults": [{"at": "4s", "isolate": "follower", "for": "3s"}]}
        answer = self.compare(scenario, "--vary pre_vote=false,true --metrics failover_time")
        self.assertEqual(answer["winner"], "true")

    def test_a_failover_that_has_only_begun_beats_none_that_has_ended(self):
        scenario = RAFT | {"faults": [{"at": "5s", "crash": "leader", "for": "1s"}]}
        answer = self.compare(scenario, "--vary faults.0.at=5s,9950ms --metrics failover_time")
        self.assertIsNone(answer.get("winner"))


@pytest.mark.needs("raft", "balancing")
class Failures(Case):
    def first_row(self):
        return self.summary()["failures"][0]

    def test_a_timeout_names_the_last_server_that_got_the_request(self):
        self.play(RAFT, 0)
        leader = self.summary()["findings"][0]["message"].split()[0]
        others = [each for each in ("n1", "n2", "n3") if each != leader]
        for timeout in "900ms", "1100ms", "1400ms":
            self.play(with_workload(RAFT, timeout=timeout), 0,
                      faults=[{"at": "3s", "partition": [[leader, "c1"], others], "for": "2s"}])
            self.assertEqual(self.first_row()["top_server"], leader)

    def test_a_denied_retry_names_its_budget(self):
        db = {"count": 2, "algorithm": "endpoint"}
        budget = {"retries": 3, "per_try_timeout": "20ms", "retry_budget": {"tokens": 0}}
        for front, setting in (
                ({"algorithm": "balancer", "members": ["db"], "config": budget}, "retry_budget"),
                ({"algorithm": "endpoint", "config": {"calls": [{"to": "db", **budget}]}},
                 "calls.0.retry_budget")):
            self.play(TIERS, 0, nodes={"api": front, "db": db},
                      faults=[{"at": "1s", "latency": {"add": "50ms", "to": "db"}}])
            self.assertEqual(self.first_row()["setting"], f"nodes.api.config.{setting}")
        self.play(with_workload(RAFT, retry_budget="1%"), 0, faults=[{"at": "3s", "pause": "db"}])
        self.assertEqual(self.first_row()["setting"], "workload.retry_budget")

    def test_an_outage_shows_what_its_requests_met(self):
        self.play(with_workload(RAFT, timeout="500ms"), 0,
                  faults=[{"at": "3s", "isolate": "c1", "for": "3s"}])
        simulator.require_entry(observed_in(self.summary()), "message", "workload.timeout",
                                code="requests_failed")


@pytest.mark.needs("raft")
class LostWrites(Case):
    def test_only_final_reads_after_the_faults_show_that_no_write_is_lost(self):
        crashed = RAFT | {"faults": [{"at": "2s", "crash": "all", "for": "1s"}],
                          "expect": {"lost_writes": 0}}
        self.play(crashed, 0)
        self.assertEqual(self.summary()["metrics"]["lost_writes"], 0)
        self.play(with_workload(crashed, final_reads=None), 2)
        require_reason(self.summary(), "no_final_reads")
        for at, reason in ("1500ms", "final_reads_too_early"), ("2500ms", "final_reads_too_early"):
            self.play(with_workload(crashed, final_reads={"at": at}), 2)
            require_reason(self.summary(), reason)
        self.play(with_workload(crashed, final_reads={"at": "6s"}), 0)
        self.assertNotIn("lower_limits", self.summary())

    @pytest.mark.needs("replication")
    def test_a_write_that_may_have_been_overwritten_proves_nothing(self):
        store = with_workload(RAFT, final_reads={"at": "6s"}, operations={"write": 1}) | {
            "nodes": {"db": {"count": 3, "algorithm": "quorum_store"}},
            "expect": {"lost_writes": 0}}
        self.play(store, 2)
        require_reason(self.summary(), "writes_overwritten")
        self.play(with_workload(store, write_once=True, keys=1000), 0)

    def test_a_sweep_is_inconclusive_and_marks_the_limit(self):
        too_early = with_workload(RAFT, final_reads={"at": "1s"})
        self.sweep(too_early, 3, 2, options="--profile none", expect={"lost_writes": 0},
                   faults=[{"at": "2s", "crash": 1, "for": "1s"}])
        self.assertEqual(self.summary()["values"][0]["lost_writes"]["limited_runs"], 3)


@pytest.mark.needs("detection", "locks", "observability")
@pytest.mark.parametrize("scenario, metric, end", [
    ("detection/heartbeat", "first_suspicion", 40.5),
    ("detection/heartbeat", "detection_time", 40.5),
    ("recovery/node_crash", "time_to_unknown", 70),
    ("recovery/node_crash", "task_outage", 200),
    ("monitoring/crash", "time_to_alert", 60),
    ("locks/holder_crash", "lock_recovery", 22)])
def test_a_period_that_the_end_of_the_run_cuts_off_meets_no_limit(scenario, metric, end):
    whole = simulator.shipped(scenario) | {"expect": {metric: "<1h"}}
    cut = whole | {"duration": f"{end}s", "faults": [whole["faults"][0] | {"for": None}]}
    for each, code in (whole, 0), (cut, 2):
        pathlib.Path("s.json").write_text(json.dumps(each))
        summary = json.loads(simulator.ballast("run", "s.json", "--json", code=code).stdout)
    require_reason(summary, "period_unfinished", metric=metric)


@pytest.mark.needs("balancing")
class Harm(Case):
    BALANCED = {"duration": "30s", "faults": [{"at": "10s", "pause": "n2", "for": "15s"}],
                "workload": {"arrivals": {"closed": {"sessions": 4, "think": "20ms"}},
                             "timeout": "60s"},
                "nodes": {"lb": {"algorithm": "balancer", "members": ["web"], "config": {
                    "policy": "round_robin", "retries": 1, "retry_to": "untried", "timeout": "60s",
                    "probe_interval": "0s"}},
                    "web": {"count": 4, "algorithm": "endpoint",
                            "config": {"service": "10ms", "concurrency": 8}}}}

    def test_a_setting_that_freezes_all_clients_does_not_win(self):
        answer = self.compare(self.BALANCED, "--vary per_try_timeout=200ms,0s")
        self.assertIsNone(answer["winner"])
        self.assertIn("longest_outage", answer["headline"])
        self.assertFalse(answer["same_jobs"])

    def test_a_choice_names_that_harm_too(self):
        answer = self.compare(self.BALANCED, "--vary per_try_timeout=200ms,0s --require 'p50<1s' "
                                             "--seeds 1..10")
        self.assertIn("longest_outage", [each["metric"] for each in answer["trade_offs"]])

    def test_the_headline_leads_with_the_larger_harm(self):
        many = with_workload(WEB, clients=10, arrivals={"poisson": "50/s"}, timeout="5s",
                             latency_limit=None)
        for frozen, cut, code in ("4s", "1s", "outage"), ("100ms", "12s", "partial_outage"):
            self.play(many, 0, faults=[{"at": "1s", "pause": 1, "for": frozen},
                                       {"at": "7s", "isolate": "c1", "for": cut}])
            self.assertEqual(self.summary()["impact"]["code"], code)


@pytest.mark.needs("balancing")
class FiguresOfTables(Case):
    COLUMNS = {"requests": "requests", "attempts": "attempts", "offered_load": "offered_load",
               "goodput": "goodput", "amplification": "retry_amplification",
               "max_queue": "max_queue", "p50_ns": "p50_ns", "p99_ns": "p99_ns",
               "p50{outcome:ok}_ns": "p50{outcome:ok}_ns",
               "p99{outcome:ok}_ns": "p99{outcome:ok}_ns"}

    def test_each_figure_of_the_table_of_tiers_is_a_metric(self):
        names = ",".join(f"db.{key.removesuffix('_ns')}" for key in self.COLUMNS)
        self.play(TIERS, 0, options=f"--metrics amplification,{names}")
        row = self.summary()["tiers"][1]
        self.assertEqual(set(row), {"tier", "lower_limits", *self.COLUMNS.values()})
        for key, column in self.COLUMNS.items():
            self.assertAlmostEqual(self.metric(f"db.{key}"), row[column], delta=2e-6)
        self.assertEqual(self.metric("amplification"), self.metric("db.amplification"))

    def test_every_command_measures_them_on_demand(self):
        self.sweep(TIERS, 2, 3, options="--profile none", expect={"db.amplification": "<1.2"})
        self.sweep(TIERS, 2, 0, options="--profile none --metrics db.p99")
        self.assertEqual(self.summary()["values"][0]["db.p99_ns"]["runs"], 2)
        answer = self.compare(TIERS, "--vary per_try_timeout=20ms,500ms --metrics amplification")
        self.assertEqual(answer["winner"], "500ms")

    def test_a_tier_that_hangs_meets_no_limit_on_its_latency(self):
        self.play(TIERS, 0, expect={"db.p99": "<1s"})
        self.play(TIERS, 3, expect={"db.p99": "<1s"},
                  faults=[{"at": "2s", "slow_node": {"nodes": "db", "factor": 1000}}])

    def test_a_tier_that_no_attempt_reaches_meets_no_limit_on_its_latency(self):
        for way in "pause", "crash", "isolate":
            self.play(TIERS, 3, expect={"db.p99": "<1s"}, faults=[{"at": "2s", way: "db"}])
            row = self.summary()["tiers"][1]
            self.assertEqual(row["lower_limits"], ["p50_ns", "p99_ns"] if way == "pause" else [])

    def test_a_refusal_is_no_fast_answer_of_a_tier(self):
        refusing = {"algorithm": "endpoint",
                    "config": {"concurrency": 1, "service": "200ms", "queue_limit": 0}}
        api = {"algorithm": "endpoint", "config": {"async": True, "calls": [{"to": "db"}]}}
        scenario = TIERS | {"nodes": {"api": api, "db": refusing}}
        self.play(scenario, 3, expect={"db.p50": "<1ms"})
        row = self.summary()["tiers"][1]
        self.assertIsNone(row["p50_ns"])
        self.assertAlmostEqual(row["p50{outcome:ok}_ns"], 200e6, delta=2e6)
        self.play(scenario, 0, expect={"db.p50{outcome:ok}": "<210ms"})

    @pytest.mark.needs("raft")
    def test_a_redirect_to_the_leader_is_no_failure_of_a_tier(self):
        nodes = {"api": {"algorithm": "endpoint", "config": {"calls": [{"to": "db"}]}, "count": 9},
                 "db": {"count": 5, "algorithm": "raft"}}
        self.play({"duration": "2s", "nodes": nodes, "workload": {"arrivals": {"poisson": "30/s"}}},
                  0, expect={"db.p99": "<100ms"})

    def test_the_share_of_open_requests_shows_a_backlog(self):
        self.play(with_workload(WEB, arrivals={"periodic": "200/s"}), 0,
                  options="--metrics open_requests")
        self.assertAlmostEqual(self.metric("open_requests"), 0.5, delta=0.01)

    @pytest.mark.needs("raft")
    def test_the_time_to_recover_is_known_only_after_healing(self):
        dead = RAFT | {"faults": [{"at": "8s", "crash": "all"}],
                       "expect": {"recovery_after_healing": "<5s"}}
        self.play(dead, 0, check=["liveness"])
        self.assertGreater(self.metric("recovery_after_healing_ns"), 0.1e9)
        self.play(dead, 2, check=["agreement"])
        require_reason(self.summary(), "nothing_healed")

    def test_the_utilisation_is_the_offered_work(self):
        steady = with_workload(WEB, start="5s", arrivals={"periodic": "30/s"})
        for each in steady, with_workload(steady, stop="10s"):
            self.play(each, 0, options="--metrics workers_utilisation")
            self.assertAlmostEqual(self.metric("workers_utilisation"), 0.3, delta=0.005)
        self.play(steady, 2, expect={"disk_utilisation": "<50%"})
        self.play({"nodes": WEB["nodes"]}, 2, expect={"workers_utilisation": "<50%"})
        require_reason(self.summary(), "no_requests", metric="workers_utilisation")
