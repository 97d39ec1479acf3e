"""Everyday questions about scenarios that the guide does not have. Each test works out the answer
from the raw files or from a formula, and compares it with Ballast's.
"""
import csv
import json
import math

import pytest

import simulator
from notes import codes_of, notes_in, observed_in, require_note, require_reason, require_values

pytestmark = pytest.mark.area

MS = 1_000_000
STORE = {"duration": "8s", "nodes": {"db": {"count": 5, "algorithm": "raft"}},
         "workload": {"clients": 3, "start": "1s", "arrivals": {"poisson": "100/s"},
                      "timeout": "1s", "latency_limit": "1s"}}
CRASH = [{"at": "3s", "crash": "leader"}]
QUICK = "--no-plot --seeds 1 --requests 4000 "


def store(algorithm, count=5, **config):
    return STORE | {"nodes": {"db": {"count": count, "algorithm": algorithm, "config": config}}}


def pool(groups, rate, **config):
    """A balancer before groups of (count, mean service time)."""
    nodes = {name: {"count": count, "algorithm": "endpoint",
                    "config": {"service": {"exponential": service}}}
             for name, (count, service) in groups.items()}
    return {"duration": "10s", "network": {"latency": "10us"},
            "nodes": {"lb": {"algorithm": "balancer", "members": list(groups), "config": config},
                      **nodes},
            "workload": {"clients": 2, "arrivals": {"poisson": f"{rate}/s"},
                         "latency_limit": "5s"}}


class Case(simulator.Case):
    def ask(self, scenario, options="", verb="run", code=0, **more):
        self.play(scenario, code, options=options, verb=verb, **more)
        return self.summary()

    def lines(self, name):
        return [json.loads(line) for line in (self.folder / "out" / name).read_text().splitlines()]

    def rows(self, name):
        return list(csv.DictReader((self.folder / "out" / name).read_text().splitlines()))

    def next_election(self):
        """Counted from the fault at 3 s."""
        return min(each["time"] - 3000 * MS for each in self.lines("trace.jsonl")
                   if each.get("name") == "elected" and each["time"] > 3000 * MS)

    def causes(self):
        return [each["fault"] for each in self.summary()["outages"][0]["causes"]]

    def longest_gap(self):
        """Between two successes. An outage is shorter by the wait for the next request."""
        times = [each["time"] for each in self.lines("history.jsonl") if each["type"] == "ok"]
        return max(after - before for before, after in zip(times, times[1:]))


class Outages(Case):
    def test_how_long_are_we_down_if_a_region_fails(self):
        zones = [{"name": "east", "nodes": ["n1", "n2"]}, {"name": "west", "nodes": ["n3", "n4"]}]
        scenario = store("raft", election_timeout=["600ms", "1200ms"]) | {
            "network": {"zones": zones}, "faults": [{"at": "4s", "crash": "east"}]}
        scenario["workload"] = STORE["workload"] | {"start": "2s"}
        scenario["workload"]["arrivals"] = {"periodic": "100/s"}
        self.ask(scenario, "--seeds 1..20", "sweep")
        outages = [int(row["longest_outage_ns"]) for row in self.rows("runs.csv")]
        self.assertTrue(min(outages) < 300 * MS < max(outages))  # The leader may be elsewhere.
        for seed, outage in enumerate(outages[:6], 1):
            self.ask(scenario, f"--seed {seed}")
            self.assertAlmostEqual(outage, self.longest_gap(), delta=120 * MS)

    def test_slow_links_hide_no_failover(self):
        self.ask(simulator.shipped("guide/regions"), "--seeds 1..10", "sweep")
        for row in self.rows("runs.csv"):
            self.assertGreater(int(row["longest_outage_ns"]), int(row["failover_time_ns"]) / 2)

    def require_failover(self, told):
        self.assertEqual(told["metrics"]["failover_time_ns"],
                         max(self.next_election(), told["metrics"]["write_outage_ns"]))

    def test_how_long_does_a_failover_take(self):
        for algorithm in "raft", "multi_paxos", "viewstamped_replication":
            told = self.ask(store(algorithm), faults=CRASH)
            self.require_failover(told)
            self.assertNotIn("final_outage", told)

    def test_the_election_at_boot_is_neither_a_failover_nor_a_finding(self):
        self.assertLess(self.ask(STORE)["metrics"]["failover_time_ns"], 50 * MS)
        told = self.ask(STORE, "--set workload.start=0s")  # Writes now wait for that election.
        self.assertEqual(told["metrics"]["failover_time_ns"], told["metrics"]["write_outage_ns"])
        self.assertEqual((told["outages"], told["metrics"]["availability"]), ([], 1))

    def test_a_slow_service_is_not_down(self):
        told = self.ask(pool({"app": (4, "300ms")}, 2, timeout="20s"), duration="60s",
                        faults=[{"at": "1s", "clock_drift": {"nodes": 2, "ppm": 1}}])
        self.assertEqual(told["outages"], [])
        self.assertLessEqual(told["metrics"]["longest_outage_ns"], told["metrics"]["max_ns"])

    def test_a_service_that_a_fault_slows_is_not_down(self):
        for scenario in store("multi_paxos"), pool({"app": (3, "10ms")}, 4):
            told = self.ask(scenario, "--set workload.arrivals.poisson=4/s", duration="30s",
                            faults=[{"at": "20s", "latency": {"add": "35ms"}}])
            self.assertEqual(told["metrics"]["availability"], 1)

    def test_any_fault_that_silences_the_leader_begins_the_failover(self):
        for fault in ({"loss": {"rate": "100%", "from": "leader"}}, {"clog": {"nodes": "leader"}},
                      {"loss": {"rate": "100%"}, "for": "2s"}, {"isolate": "leader"}):
            told = self.ask(STORE, faults=[{"at": "3s", **fault}])
            self.require_failover(told)

    def test_a_second_cut_of_the_same_link_does_not_restart_the_failover(self):
        faults = [{"at": "3s", "isolate": "leader"}, {"at": "3.1s", "cut": {"from": 2, "to": 3}}]
        told = self.ask(STORE, faults=faults)
        self.require_failover(told)

    def test_a_limit_on_the_failover_needs_a_leader_at_the_end(self):
        expect = {"verdict": "held", "failover_time": "<1s"}
        self.ask(STORE, expect=expect)
        self.ask(STORE, expect=expect, faults=[{"at": "7950ms", "crash": "db"}], code=3)
        self.ask(simulator.shipped("locks/master_failover"), expect=expect, code=3)
        told = self.ask(STORE, "--seeds 11..13", "sweep",
                        faults=[{"at": "7950ms", "crash": "leader"}])
        self.assertRegex(told["outage"], r" 3 \D*failover_time")

    def test_long_jobs_among_quick_reads_are_no_outages(self):
        for options in "", "--until 16s":
            told = self.ask(simulator.shipped("locks/chubby"), options, expect=None)
            self.assertEqual(told["metrics"]["failed"], 0)

    def test_the_servers_of_shards_have_no_quorum_to_lose(self):
        told = self.ask(simulator.shipped("placement/zone_outage"))
        observed = set(codes_of(observed_in(told)))
        self.assertFalse(observed & {"too_few_running", "group_partitioned"})

    def test_a_service_may_come_back_after_the_last_request(self):
        fault = {"at": "3s", "crash": [1, 2, 3]}
        stop = "--set workload.stop=4s"
        self.assertIn("final_outage", self.ask(STORE, faults=[fault]))
        self.assertNotIn("final_outage", self.ask(STORE, stop, faults=[fault | {"for": "3s"}]))

    def test_an_outage_for_good_is_in_the_headline_with_its_cause(self):
        behind = STORE | {"nodes": STORE["nodes"] | {
            "lb": {"algorithm": "balancer", "members": ["db"]}},
                          "workload": STORE["workload"] | {"target": "lb"}}
        for scenario, fault, cause, values in (
                (store("multi_paxos"), {"crash": [1, 2, 3]}, "too_few_running", {"running": 2}),
                (store("epaxos"), {"pause": [1, 2, 3, 4]}, "too_few_running", {"running": 1}),
                (STORE, {"partition": [[1, 2], [3, 4], [5]]}, "group_partitioned", {}),
                (behind, {"crash": [1, 2, 3]}, "too_few_running", {}),
                (STORE, {"loss": {"rate": "100%"}}, None, {}),
                (pool({"app": (3, "1ms")}, 100), {"isolate": "app"}, "group_cut_off",
                 {"proxy": "lb", "group": "app"}),
                (behind, {"crash": "lb"}, "group_down", {"group": "lb"}),
                (pool({"app": (2, "1ms")}, 100), {"crash": "app"}, "group_down", {"group": "app"})):
            told = self.ask(scenario, faults=[{"at": "4s", **fault}])
            outage = told["final_outage"]
            self.assertTrue(3900 * MS <= outage["values"]["from"] < 5000 * MS, outage)
            if cause:
                require_values([outage["values"]["obstacle"]], cause, **values)
            self.assertIn(outage["message"], told["headline"])
            self.assertEqual(self.causes(), [0])

    def test_a_cause_is_a_fault_without_which_the_outage_goes_away(self):
        def at(seconds, **fault):
            return {"at": f"{seconds}s", "for": "600ms", **fault}
        for faults, causes in [
                ([at(3, crash="follower"), at(3, crash="leader")], [1]),
                ([{"at": "2s", "crash": [1, 2]}, {"at": "4s", "pause": 3}], [0, 1]),
                ([at(3, pause="db"), at(3, loss="100%")], [])]:  # Each of these two suffices.
            self.assertTrue(self.ask(STORE, faults=faults)["outages"])
            self.assertEqual(self.causes(), causes, faults)

    def test_an_outage_of_some_requests_is_in_the_headline(self):
        shards = simulator.shipped("placement/partitioned_topic")
        for scenario, fault, requests in [
                (store("quorum_store", 3, n=3, r=1, w=3), {"disk_stall": 3}, "^writes$"),
                (STORE, {"isolate": "c2"}, "c2"),
                (STORE | {"nodes": shards["nodes"],
                          "workload": STORE["workload"] | {"keys": 50, "target": "producer"}},
                 {"pause": list(shards["nodes"])[1]}, r"\b1$")]:
            told = self.ask(scenario, faults=[{"at": "3s", "for": "3s", **fault}])
            partial = told["outages"][-1]
            self.assertRegex(partial["of"], requests)
            self.assertIn(partial["of"], told["headline"])
            self.assertAlmostEqual(partial["downtime_ns"], 3000 * MS, delta=600 * MS)

    def test_neither_a_total_outage_nor_random_failures_are_partial(self):
        lossy = pool({"app": (3, "1ms")}, 100, probe_interval="0s", timeout="50ms")
        for scenario, nodes in (STORE, "db"), (lossy, 2):
            told = self.ask(scenario, faults=[{"at": "3s", "for": "3s", "crash": nodes}])
            self.assertTrue(told["outages"])
            self.assertIn("outage", codes_of(told["findings"]))
            self.assertNotIn("partial_outage", codes_of(told["findings"]))

    def test_an_outage_meets_no_limit_that_it_exceeds_or_may_yet_exceed(self):
        sparse = pool({"app": (1, "1ms")}, 0.1, probe_interval="0s")
        for fault, code in [({"at": "1m", "for": "80m"}, 0), ({"at": "1m", "for": "2h"}, 3),
                            ({"at": "170m"}, 3)]:
            told = self.ask(sparse, code=code, duration="3h", faults=[fault | {"crash": "app"}],
                            expect={"longest_outage": "<90m"})
            self.assertEqual(told["headline"].startswith("HELD"), code == 0)

    def test_what_is_under_way_at_the_end_is_followed_until_it_ends(self):
        for metric in "failover_time", "longest_outage", "write_outage":
            for fault, bound, code in [("leader", "<2s", 0), ("leader", "<100ms", 3),
                                       ("db", "<2s", 3), ("db", "<9h", 2)]:
                self.ask(STORE, code=code, faults=[{"at": "7950ms", "crash": fault}],
                         expect={metric: bound})

    def test_a_workload_that_stops_later_does_not_end_the_outage(self):
        self.ask(pool({"app": (1, "1ms")}, 5), "--set workload.stop=1h", code=3,
                 faults=[{"at": "9s", "crash": {"nodes": "app", "refuse": True}}],
                 expect={"longest_outage": "<8s"})

    def test_a_leader_without_a_quorum_is_lost(self):
        for count in 2, 3:
            faults = [{"at": "3s", "crash": "follower", "for": "2s"}] * (count - 1)
            told = self.ask(store("raft", count), faults=faults)
            self.assertGreaterEqual(told["metrics"]["failover_time_ns"], 2000 * MS)

    def test_deletes_that_find_nothing_lose_no_writes(self):
        told = self.ask(store("quorum_store", 3),
                        "--seeds 1..10 --profile none --set keys=3 --metrics lost_writes", "sweep")
        self.assertEqual(told["values"][0]["lost_writes"]["value"], 0)

    def test_an_earlier_long_wait_does_not_hide_that_the_service_is_down(self):
        scenario = pool({"app": (1, "1ms")}, 100, probe_interval="0s", timeout="9s")
        told = self.ask(scenario, "--set workload.timeout=5s", faults=[
            {"at": "1s", "pause": "app", "for": "4s"}, {"at": "7s", "pause": "app"}])
        self.assertIn("final_outage", told)
        self.assertAlmostEqual(told["metrics"]["availability"], 0.7, delta=0.06)
        self.assertAlmostEqual(told["metrics"]["failed"], 0.3, delta=0.06)

    def test_a_healthy_service_whose_last_request_is_its_slowest_is_not_down(self):
        self.ask(pool({"app": (3, "200ms")}, 2, timeout="9s"), "--seeds 1..500 --profile none",
                 "sweep", expect={"longest_outage": "<5s", "availability": "100%"})

    def test_a_failover_includes_the_time_until_a_hanging_disk_is_noticed(self):
        told = self.ask(STORE, faults=[{"at": "3s", "disk_stall": "leader"}])
        self.require_failover(told)

    def test_a_client_of_a_closed_loop_that_hangs_has_an_outage(self):
        workload = STORE["workload"] | {"timeout": "9s", "arrivals": {"closed": {"think": "20ms"}}}
        told = self.ask(STORE, workload=workload,
                        faults=[{"at": "2s", "isolate": "c1", "for": "4s"}])
        self.assertIn("c1", told["outages"][-1]["of"])

    def test_a_bound_on_lost_writes_turns_the_final_reads_on(self):
        scenario = simulator.shipped("replication/failover") | {"expect": {"lost_writes": 0}}
        told = self.ask(scenario, code=3, workload={"clients": 4, "retry_after": "100ms"})
        self.assertGreater(told["metrics"]["lost_writes"], 0)
        self.assertNotIn("lost_writes", told.get("lower_limits", []))

    def test_asking_for_lost_writes_leaves_the_keys_that_the_file_has_set(self):
        scenario = {"duration": "2s", "nodes": {"db": {"count": 3, "algorithm": "raft"}},
                    "workload": {"write_once": False}}
        self.play(scenario, 0, options="--metrics lost_writes")
        workload = json.loads((self.folder / "out/scenario.resolved.json").read_text())["workload"]
        self.assertTrue(workload["final_reads"] and not workload["write_once"])

    def test_a_bound_on_lost_writes_is_not_met_if_the_final_reads_fail(self):
        scenario = simulator.shipped("replication/failover") | {"expect": {"lost_writes": 0}}
        scenario["workload"] |= {"write_once": True, "final_reads": {"at": "4s"}}
        self.ask(scenario, duration="8s", faults=[])
        for victim in ("c1", "replica"):
            scenario |= {"duration": "8s", "faults": [{"at": "3s", "crash": victim}]}
            require_reason(self.ask(scenario, code=2), "final_reads_incomplete")
        told = self.ask(scenario, "--vary scheme=asynchronous,chain --seeds 1..2", "compare",
                        (0, 2))
        require_note(told, "final_reads_incomplete")

    def test_an_outage_that_outlasts_the_workload_cannot_be_judged(self):
        scenario = pool({"app": (1, "1ms")}, 100) | {"expect": {"longest_outage": "<4s"}}
        for arrivals in {"poisson": "100/s"}, {"closed": {"think": "10ms"}}:
            scenario["workload"] |= {"stop": "3s", "timeout": "1s", "arrivals": arrivals}
            self.ask(scenario, code=2, faults=[{"at": "2s", "crash": "lb"}])
            self.ask(scenario, faults=[{"at": "1s", "crash": "lb", "for": "500ms"}])

    def test_other_seeds_do_not_make_up_for_a_service_that_never_came_back(self):
        scenario = pool({"app": (2, "2ms")}, 100) | {"expect": {"longest_outage": "<3s"}}
        scenario["workload"] |= {"stop": "8s", "timeout": "1s"}
        sometimes = {"at": "7s", "every": {"exponential": "5s"}, "crash": "lb", "optional": True}
        self.ask(scenario, "--seeds 1..60 --profile none", "sweep", code=2, faults=[sometimes])

    def test_other_seeds_do_not_make_up_for_incomplete_final_reads(self):
        scenario = simulator.shipped("replication/failover") | {"expect": {"lost_writes": 0}}
        scenario["workload"] |= {"write_once": True, "final_reads": {"at": "4s"}}
        sometimes = {"at": "3s", "every": {"exponential": "5s"}, "crash": "c1", "optional": True}
        self.ask(scenario, "--seeds 1..40 --profile none", "sweep", code=2, duration="8s",
                 faults=[sometimes])

    def test_other_seeds_do_not_make_up_for_a_run_that_was_cut_short(self):
        scenario = store("quorum_store", 3, n=3, r=1, w=2) | {"expect": {"write_outage": "<5s"}}
        scenario["workload"] = STORE["workload"] | {"operations": {"read": 40, "write": 1}}
        # Writes go on only in the runs in which both stalls hit the same disk.
        stalls = [{"at": "500ms", "disk_stall": victim} for victim in (1, "random")]
        self.ask(scenario, "--seeds 1..30 --profile none --until 7s", "sweep", 3, faults=stalls)
        self.assertEqual(self.summary()["held"], 0)

    def test_an_outage_that_outlasts_the_workload_leaves_its_limit_undecided(self):
        scenario = pool({"app": (1, "1ms")}, 100) | {"expect": {"longest_outage": "<4s"}}
        scenario["workload"] |= {"stop": "3s", "timeout": "100ms"}
        self.ask(scenario, faults=[{"at": "2s", "crash": "lb", "for": "500ms"}])
        self.ask(scenario, code=2, faults=[{"at": "2s", "crash": "lb", "for": "3s"}])

    def test_the_shipped_durable_stores_lose_no_write(self):
        for name in "craq", "quorum_store", "last_replica_standing":
            scenario = simulator.shipped(f"replication/{name}")
            scenario["workload"] |= {"operations": {"read": 1, "write": 1}, "write_once": True,
                                     "final_reads": {"at": "4s"}}
            told = self.ask(scenario, duration="10s", expect={"lost_writes": 0})
            self.assertEqual(notes_in(told, "lost_writes_inexact"), [])

    def test_an_answer_in_flight_does_not_show_that_the_service_is_alive(self):
        scenario = pool({"app": (1, "1ms")}, 500) | {"expect": {"longest_outage": "<4s"}}
        scenario["workload"] |= {"stop": "2s", "timeout": "1s"}
        self.ask(scenario, code=2, network={"latency": "20ms"},
                 faults=[{"at": "2s", "crash": "lb"}])

    def test_a_queue_that_is_too_long_to_follow_is_not_taken_for_failures(self):
        nodes = {"app": {"algorithm": "endpoint", "config": {"service": "10ms"}}}
        told = self.ask({"duration": "10s", "nodes": nodes},
                        workload={"arrivals": {"poisson": "2000/s"}, "timeout": "1h"})
        self.assertLess(told["metrics"]["failed"], 0.01)

    def test_a_lossy_store_that_nobody_reads_meets_no_bound_on_lost_writes(self):
        told = self.ask(simulator.shipped("replication/unclean_election"),
                        """--set 'workload.operations={"write": 1}' --set final_reads=null""",
                        code=2, expect={"lost_writes": 0})
        self.assertNotIn("lost_writes", told["metrics"])

    def test_a_lossy_service_whose_last_request_fails_is_not_down(self):
        scenario = pool({"app": (1, "1ms")}, 100) | {"network": {"loss": "5%"}}
        scenario["workload"] |= {"stop": "3s", "timeout": "1s", "retry_after": "1s"}
        told = self.ask(scenario, "--seeds 1..100 --profile none", "sweep", code=2,
                        expect={"longest_outage": "<4s"})
        self.assertEqual(told["missed"], 0)

    def test_a_fault_that_met_no_request_tested_nothing(self):
        early = {"at": "100ms", "crash": 1, "for": "200ms"}
        told = self.ask(STORE, faults=[early])
        require_note(told, "idle_faults")
        self.assertEqual(told["outages"], [])
        self.assertRegex(told["headline"], "^HELD: .")  # The verdict has a reservation.
        told = self.ask(STORE, faults=[early, *CRASH])
        self.assertEqual((told["impact"]["code"], len(told["notes"])), ("outage", 1))
        require_note(told, "idle_faults")


class Counts(Case):
    def test_how_many_writes_are_lost(self):
        script = [{"at": f"{1000 + 100 * key}ms", "write": {"key": key, "value": 7}}
                  for key in range(3)]
        script += [{"at": f"{3000 + 100 * key}ms", "read": {"key": key}} for key in range(3)]
        for scenario in store("raft", 1), store("quorum_store", 1, n=1, r=1, w=1):
            # Naming an unrelated safety check keeps the others from ending the run early.
            told = self.ask(scenario, "--metrics lost_writes", code=1,
                            check=["tokens_conserved", "linearizable"],
                            workload={"clients": 1, "keys": 3, "script": script},
                            faults=[{"at": "1150ms", "wipe": {"nodes": 1, "bounded": False},
                                     "for": "10ms"}])
            missed = [each for each in self.lines("history.jsonl")
                      if (each["type"], each["f"]) == ("ok", "read") and each["value"] != 7]
            missed = {each["key"] for each in missed}
            self.assertEqual((told["metrics"]["lost_writes"], len(missed)), (2, 2))

    def test_a_kill_says_that_it_tears_nothing(self):
        kill = {"nodes": 1, "refuse": True, "torn": "detected"}
        self.play(STORE, 0, faults=[{"at": "3s", "crash": kill}])
        require_note(self.summary(), "no_effect", setting="faults.0.crash.torn")

    def test_a_run_that_a_violation_stops_does_not_vouch_for_its_writes(self):
        told = self.ask(simulator.shipped("faults/lying_disks"),
                        "--set workload.final_reads={}", expect={"verdict": "violated"})
        self.assertIn("lost_writes", told["lower_limits"])

    def test_does_a_kill_lose_what_waits_for_the_disk(self):
        for kills in False, True:
            self.ask(STORE, disk={"flush": "30ms"},
                     faults=[{"at": "3s", "crash": {"nodes": "leader", "refuse": kills}}])
            crash, = (each for each in self.lines("trace.jsonl") if each["what"] == "crashed")
            self.assertEqual((crash["lost"] == 0, "killed" in crash), (kills, kills))

    def test_how_many_messages_does_a_write_take(self):
        # The request, the reply, and a round trip to each of four followers.
        told = self.ask(STORE, "--set workload.arrivals.poisson=2000/s --until 3s "
                               "--set network.latency=10us")
        self.assertAlmostEqual(told["metrics"]["messages_per_operation"], 10, delta=0.5)

    def test_a_request_that_fails_long_after_the_run_has_no_latency(self):
        told = self.ask(pool({"app": (2, "1ms")}, 100), "--set workload.timeout=5m",
                        faults=[{"at": "4s", "crash": 2}])
        self.assertGreater(told["metrics"]["failed"], 0)
        self.assertIsNone(told["metrics"]["max_ns"])
        self.assertLess(told["metrics"]["max{outcome:ok}_ns"], 10 * MS)

    def test_idle_servers_are_counted(self):
        told = self.ask(pool({"app": (7, "2ms")}, 200, like="haproxy", connections={}))
        used = {each["fields"]["endpoint"] for each in self.lines("trace.jsonl")
                if each.get("name") == "routed"}
        require_values(told["findings"], "servers_idle", count=7 - len(used), of=7)

    def test_many_groups_make_few_lines(self):
        groups = {f"g{i}": {"count": 3, "algorithm": "raft"} for i in range(300)}
        self.assertLess(len(self.play({"duration": "500ms", "nodes": groups}, (0, 2))), 4000)


class Metrics(Case):
    QUEUE = pool({"app": (1, "1ms")}, 500)  # M/M/1: the latency is exponential, with a mean of 2 ms

    def test_any_percentile_is_a_metric(self):
        told = self.ask(self.QUEUE, "--metrics p95,p12.5")["metrics"]
        began, latencies = {}, []
        for each in self.lines("history.jsonl"):
            if each["type"] == "ok":
                latencies.append(each["time"] - began[each["process"]])
            began[each["process"]] = each["time"]
        for name, share in ("p95", 0.95), ("p12.5", 0.125):
            by_hand = sorted(latencies)[int(share * len(latencies))]
            self.assertAlmostEqual(told[name + "_ns"] / by_hand, 1, delta=0.01)
        self.command("replay out", 0)

    def test_every_metric_works_in_every_command(self):
        scenario = store("raft", 3) | {"faults": CRASH, "duration": "4s"}
        for name, key, bound in (
                ("p50{from:1s}", "p50{from:1s}_ns", "<2s"),
                ("p97", "p97_ns", "<2s"), ("max", "max_ns", "<2s"), ("failed", "failed", "<50%"),
                ("longest_outage", "longest_outage_ns", "<2s"),
                ("failover_time", "failover_time_ns", "<2s"),
                ("availability", "availability", ">50%"),
                ("messages_per_operation", "messages_per_operation", "<99"),
                ("lost_writes", "lost_writes", "<1")):
            if name == "lost_writes":
                scenario |= {"faults": [], "workload": scenario["workload"] | {
                    "final_reads": {"at": "2s", "interval": "20ms"}}}
            with self.subTest(name):
                told = self.ask(scenario, expect={"verdict": "held", name: bound})
                opposite = bound.translate(str.maketrans("<>", "><"))
                self.ask(scenario, expect={"verdict": "held", name: opposite}, code=3)
                self.ask(scenario, f"--seeds 1..2 --metrics {name}", "sweep")
                self.assertEqual(float(self.rows("runs.csv")[0][key]), told["metrics"][key])
                told = self.ask(scenario, f"--seeds 1..2 --vary count=3,5 --metrics {name}",
                                "compare")
                self.assertEqual(told["values"][0][key]["runs"], 2)
                if name == "lost_writes":
                    continue  # A run under load ends with its window, and has no final reads.
                told = self.ask(scenario, f"--no-plot --load 100 --objective '{name}{bound}'",
                                "curve")
                self.assertAlmostEqual(told["lines"][0]["within_objective"], 100, delta=10)
                (self.folder / "m.csv").write_text(f"load,{name}\n100,{bound[1:]}\n")
                told = json.loads(self.command("fit s.json m.csv --json", 0))
                self.assertEqual([point["metric"] for point in told["points"]], [name])

    def test_a_fit_needs_a_value(self):
        self.ask(self.QUEUE, "--until 1s", code=(0, 2))
        (self.folder / "m.csv").write_text("load,failover_time\n100,1s\n")
        self.command("fit s.json m.csv", 2)

    def test_how_much_load_meets_an_objective(self):
        line, = self.ask(self.QUEUE, "--no-plot --objective p90=10ms --no-bottleneck",
                         "curve")["lines"]
        self.assertTrue(0.9 <= line["within_objective"] / (1000 - math.log(10) / 0.010) <= 1)

    def test_the_table_of_a_curve_does_not_interpolate_across_the_knee(self):
        said = self.play(self.QUEUE, 0, options=QUICK + "--load 50,900", verb="curve")
        table = said[:said.index(self.summary()["headline"])]
        self.assertRegex(table, r" [45]\d\.\d/s\D*$")  # The footnote gives the load.


class Winners(Case):
    UNEVEN = pool({"new": (3, "5ms"), "old": (1, "20ms")}, 300)  # round robin overloads the old one

    def test_who_is_faster_and_fails_less_wins(self):
        told = self.ask(self.UNEVEN, "--vary policy=round_robin,least_loaded", "compare")
        self.assertGreater(told["values"][0]["failed"]["value"], 0.05)
        self.assertEqual(told["winner"], "least_loaded")

    def test_nobody_wins_by_shedding_load(self):
        told = self.ask(pool({"app": (1, "1ms")}, 900),
                        "--vary queue_limit=3,1000 --metrics p50", "compare")
        short, long = (each["p50_ns"]["value"] for each in told["values"])
        self.assertLess(short, long)
        self.assertIsNone(told["winner"])

    def test_the_objective_decides_between_curves(self):
        # Sixteen slow workers have more capacity than one fast one, but their p99 is too high.
        for name, service, workers in ("fast", "1ms", 1), ("wide", "10ms", 16):
            scenario = pool({"app": (1, service)}, 100)
            scenario["nodes"]["app"]["config"]["concurrency"] = workers
            (self.folder / f"{name}.json").write_text(json.dumps(scenario))
        for objective, best in ("p99=20ms", "fast"), ("p99=200ms", "wide"):
            self.command(f"curve fast.json wide.json {QUICK} --out out --objective {objective}", 0)
            self.assertTrue(self.summary()["headline"].startswith(best))

    def test_curves_are_compared_at_the_same_load(self):
        told = self.ask(store("raft", 3), QUICK + "--no-bottleneck --set value_size=16000 "
                        "--vary nic.bandwidth=500Mbit/s,5Gbit/s", "curve", hardware="etcd")
        self.assertNotIn("500Mbit/s", told["headline"])


class Bottlenecks(Case):
    def best_buy(self, scenario, options=QUICK, **more):
        line, = self.ask(scenario, options, "curve", **more)["lines"]
        gain = line["gains"][0]
        self.assertAlmostEqual(gain["percent"], 100, delta=25)
        return line, {each["doubled"] for each in line["gains"] if each["percent"] > 20}

    def test_a_window_limits_a_long_link(self):
        line, helps = self.best_buy(store("multi_paxos", 3, max_batch=2, max_in_flight=4),
                                    cpu={"request": "10us"}, network={"latency": "5ms"})
        self.assertAlmostEqual(line["capacity"], 2 * 4 / 0.010, delta=50)
        self.assertEqual(helps, {"max_batch", "max_in_flight"})

    def test_the_window_of_multi_paxos_is_tried_too(self):
        _, helps = self.best_buy(store("multi_paxos", 3, window=8), cpu={"request": "10us"})
        self.assertEqual(helps, {"window"})

    def test_a_balancer_can_be_the_limit(self):
        scenario = pool({"app": (4, "1ms")}, 100)
        scenario["nodes"]["lb"]["cpu"] = {"receive": "500us"}
        line, helps = self.best_buy(scenario)
        self.assertAlmostEqual(line["capacity"], 1 / (2 * 0.0005), delta=70)
        self.assertEqual(helps, {"CPU"})
        self.assertIn("lb", line["bottleneck"])

    def test_a_fault_does_not_change_the_bottleneck(self):
        # In a short run, the requests that the failover sheds make max_pending a limit too.
        _, helps = self.best_buy(store("viewstamped_replication", 3), "--no-plot --seeds 1",
                                 cpu={"request": "2ms"}, faults=CRASH, duration="20s")
        self.assertEqual(helps, {"CPU"})

    def test_a_fault_that_always_costs_requests_leaves_a_curve(self):
        scenario = pool({"app": (5, "10ms")}, 100, probe_failures=1_000_000, timeout="1s")
        told = self.ask(scenario, "--no-plot --seeds 1", "curve", duration="30s",
                        faults=[{"at": "0s", "crash": 2}])
        line, = told["lines"]
        self.assertAlmostEqual(line["cost_of_faults"], 1 / 5, delta=0.02)
        self.assertAlmostEqual(line["capacity"], 4 * 100, delta=40)
        self.assertGreater(len(told["values"]), 8)
