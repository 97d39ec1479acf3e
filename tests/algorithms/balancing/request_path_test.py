"""A balancer stands before any group, or `validate` refuses the wiring."""
import csv
import json

import pytest

from notes import require_note
from simulator import ROOT, Case, ballast, shipped

pytestmark = pytest.mark.area

STORES = ["raft", "multi_paxos", "viewstamped_replication", "epaxos"]
READ_WRITE = {"clients": 3, "keys": 2, "arrivals": {"poisson": "40/s"}, "retry_after": "150ms",
              "operations": {"read": 1, "write": 1}}
EAGER = {"policy": "p2c", "retries": 2, "per_try_timeout": "60ms", "hedge": {"delay": "2ms"},
         "outlier": {}}


def balancer(members, count=1, **options):
    return {"count": count, "algorithm": "balancer", "members": members, "config": options}


def before(algorithm, options, **more):
    return {"duration": "3s", "workload": READ_WRITE, **more, "nodes": {
        "front": balancer(["store"], 2, **options), "store": {"count": 3, "algorithm": algorithm}}}


class AnyGroup(Case):
    def checked(self):
        return "linearizable" in json.dumps(json.loads(
            (self.folder / "out/scenario.resolved.json").read_text())["check"])

    def test_retries_and_hedges_keep_a_log_linearizable_under_faults(self):
        for algorithm in STORES:
            with self.subTest(algorithm):
                self.play(before(algorithm, EAGER), 0)
                self.assertTrue(self.checked())
                self.sweep(before(algorithm, EAGER), 30, (0, 2))  # 2: missed goals
                self.assertEqual(self.summary()["violated"], 0)

    def test_every_shipped_service_works_behind_one_and_two_tiers(self):
        for name in ("placement/sharding", "replication/chain", "paxos/grid",
                     "locks/cache_invalidation", "two_phase_commit/three_shards"):
            scenario = shipped(name)
            target = scenario["workload"].get("target", next(iter(scenario["nodes"])))
            scenario["faults"] = []
            scenario.pop("check", None)  # A named check may need the faults.
            for tier, mode in (("inner", "proxy"), ("edge", "proxy"), ("router", "direct")):
                scenario["nodes"][tier] = balancer([target], mode=mode)
                target = scenario["workload"]["target"] = tier
                with self.subTest(name=name, tier=tier):
                    self.play(scenario, 0)

    def test_every_policy_serves_a_store(self):
        names = [each["name"]
                 for each in json.loads(ballast("list", "policies", "--json").stdout)["policies"]]
        self.assertGreater(len(names), 40)
        needs = {"priority": {"levels": [0, 0, 1]}, "locality_load": {"zones": [0, 0, 1]},
                 "zone_aware": {"zones": [0, 0, 1], "balancers": [1, 1]}}
        for name in names:
            with self.subTest(name):
                self.play(before("raft", {"policy": {name: needs.get(name, {})}}), 0,
                          options="--trace none")

    def test_a_direct_balancer_between_a_proxy_and_a_store(self):
        scenario = before("raft", {"mode": "direct"})
        scenario["nodes"] = {"edge": balancer(["front"], retries=1), **scenario["nodes"]}
        self.play(scenario, 0)

    def test_a_hash_does_not_pin_requests_to_a_node_that_cannot_lead(self):
        spares = before("raft", {"policy": "ring_hash"})
        spares["nodes"]["store"].update(count=7, config={"voters": 3})
        direct = before("raft", {"policy": "ring_hash", "mode": "direct"})
        direct["nodes"] = {"edge": balancer(["front"]), **direct["nodes"]}
        for scenario in (spares, direct):
            for seed in range(1, 7):
                self.play(scenario, 0, seed=seed, options="--set workload.start=0s")
                operations = self.summary()["operations"]
                self.assertGreater(operations["ok"], 0.9 * operations["invoked"], seed)

    def test_redirects_during_the_first_election_eject_nobody(self):
        for seed in range(1, 9):
            self.play(before("raft", {"outlier": {}}), 0, seed=seed)
            self.assertNotIn('"up":false', (self.folder / "out/trace.jsonl").read_text())

    def test_a_request_that_backs_off_is_no_load(self):
        self.play(before("raft", {"policy": "least_loaded", "retries": 2,
                                  "backoff": {"base": "50ms"}}), 0)

    def test_no_late_answer_bypasses_a_proxy_before_a_direct_balancer(self):
        scenario = before("epaxos", {"mode": "direct"},
                          faults=[{"at": "0s", "pause": "front", "for": "200ms"}])
        scenario["nodes"] = {"edge": balancer(["front"], timeout="50ms"), **scenario["nodes"]}
        self.play(scenario, 0)
        self.assertEqual(self.senders_to_clients(), {"n1"})

    def senders_to_clients(self):
        lines = map(json.loads, (self.folder / "out/trace.jsonl").read_text().splitlines())
        return {line["node"] for line in lines
                if line["what"] == "sent" and line["peer"].startswith("c")}

    def test_no_answer_bypasses_a_proxy(self):
        self.play(before("raft", EAGER, faults=[{"at": "1s", "crash": 1, "for": "500ms"}]), 0)
        self.assertEqual(self.senders_to_clients(), {"n1", "n2"})

    def test_a_program_behind_retries_may_write_twice_unless_it_removes_duplicates(self):
        starters = ROOT / "sim/extensions/programs/starters"
        starter = (starters / "raft/python/node.py").read_text()
        (self.folder / "ballast.py").symlink_to(starters / "ballast.py")
        scenario = before("raft", {"retries": 1})
        scenario["nodes"]["store"] = {"count": 3, "program": "python3 node.py"}
        (self.folder / "node.py").write_text(starter)
        self.assertNotIn("removes_duplicates", self.play(scenario, 0))
        self.assertTrue(self.checked())
        (self.folder / "node.py").write_text(starter.replace("removes_duplicates", "reuse"))
        self.play(scenario, 0)
        require_note(self.summary(), "writes_may_repeat", setting="nodes.front")
        self.assertTrue(self.checked())
        scenario["nodes"]["front"]["config"] = {}
        self.play(scenario, 0)
        self.assertTrue(self.checked())

    def test_two_stores_behind_one_balancer_are_not_one_register(self):
        scenario = before("raft", {})
        scenario["nodes"]["other"] = scenario["nodes"]["store"]
        scenario["nodes"]["front"]["members"].append("other")
        self.play(scenario, 0)
        require_note(self.summary(), "stores_checked_separately", setting="nodes.front")

    def test_a_lock_service_reaches_its_store_through_a_balancer(self):
        nodes = {"app": {"algorithm": "lock_client"},
                 "cell": {"algorithm": "lock_service", "config": {"store": "front"}},
                 "front": balancer(["log"], retries=1), "log": {"count": 3, "algorithm": "raft"}}
        scenario = {"duration": "30s", "nodes": nodes,
                    "workload": {"start": "10s", "operations": {"work": 1}}}
        self.play(scenario, 0)
        nodes["log"]["algorithm"] = "endpoint"
        self.play_error(scenario, "invalid_config", "nodes.cell.config.store", "multi_paxos")

    def test_a_monitor_counts_the_requests_that_a_balancer_sends(self):
        for metric in ("requests_total", "responses_total", "request_duration_seconds_count"):
            rule = {"alert": "Busy", "expr": f"max(rate({metric}{{job='app'}}[20s])) > 15"}
            self.play({"duration": "90s", "faults": [{"at": "30s", "crash": 2}], "nodes": {
                "front": balancer(["app"]), "app": {"count": 2, "algorithm": "endpoint"},
                "monitor": {"algorithm": "monitor", "config": {
                    "interval": "5s", "route": {"group_wait": "1s"}, "rules": [rule]}},
                "pager": {"algorithm": "pager", "config": {"expect": [
                    {"fault": "crash", "alert": "Busy", "within": "50s", "once": False}]}}},
                "workload": {"arrivals": {"periodic": "20/s"}}}, 0, options="--trace none")


class Wiring(Case):
    def refused(self, nodes, error, *values, **workload):
        self.play_error({"duration": "1s", "nodes": nodes, "workload": workload}, error, *values)

    def test_members_must_serve_the_workload(self):
        self.refused(before("raft", {})["nodes"], "unsupported", "workload.operations", '"work"',
                     operations={"work": 1})

    def test_either_order_of_the_groups_says_what_is_missing(self):
        crash = [{"at": "1s", "crash": "leader", "for": "1s"}]
        scenario = before("raft", {}, faults=crash)
        self.play(scenario, 0)
        self.assertGreater(self.summary()["metrics"]["failover_time_ns"], 0)
        scenario["nodes"] = dict(reversed(scenario["nodes"].items()))
        self.play(scenario, 0)
        require_note(self.summary(), "group_gets_no_requests", setting="nodes.front")
        self.play(scenario, 0, workload={**READ_WRITE, "target": "front"})
        self.assertEqual(self.summary()["nodes"]["crashes"], 1)
        self.assertEqual(self.summary()["notes"], [])

    def test_a_store_is_not_scaled(self):
        self.refused(before("raft", {"autoscale": {}})["nodes"], "invalid_config",
                     "nodes.front.config.autoscale", '"store"', **READ_WRITE)

    def test_a_cluster_is_one_group(self):
        for algorithm in STORES:
            half = {"count": 2, "algorithm": algorithm, "members": ["a", "b"]}
            self.refused({"a": half, "b": half}, "conflict", "nodes.a.members", '"variants"')

    def test_members_must_understand_each_other(self):
        nodes = {"a": {"algorithm": "raft", "members": ["a", "b"]}, "b": {"algorithm": "epaxos"}}
        self.refused(nodes, "conflict", "nodes.a.members", '"b"', "epaxos", "raft")

    def test_requests_must_not_circle(self):
        app = {"algorithm": "endpoint"}
        for nodes in ({"a": balancer(["b"]), "b": balancer(["a", "e"]), "e": app},
                      {"a": balancer(["a", "e"], 2), "e": app}):
            self.refused(nodes, "conflict", "nodes.a.members", '"a"')

    def test_answers_take_one_way_back(self):
        self.refused({"a": balancer(["b", "e"], mode="direct"), "b": balancer(["e"]),
                      "e": {"algorithm": "endpoint"}}, "conflict", "nodes.a.members", '"e"')

    def test_a_direct_balancer_cannot_retry(self):
        self.refused(before("raft", {"mode": "direct", "retries": 1})["nodes"], "invalid_config",
                     "nodes.front.config.retries", "proxy")


class Shipped(Case):
    def routed(self, first):
        with (self.folder / "out/endpoints.csv").open() as rows:
            return [int(row["routed"]) for row in csv.DictReader(rows)][first:]

    def test_two_tiers_of_three_attempts_make_nine(self):
        self.play(shipped("curves/retries_over_two_tiers"), 0, options="--trace none")
        self.assertAlmostEqual(sum(self.routed(2)), 2_000 + 9 * 1_000, delta=20)
        budgets = " ".join(f"--set nodes.{tier}.config.retry_budget=tokens"
                           for tier in ("edge", "inner"))
        self.play(shipped("curves/retries_over_two_tiers"), 0, options=f"--trace none {budgets}")
        self.assertLess(sum(self.routed(2)), 3_300)

    def test_policies_that_see_load_avoid_the_slow_replica(self):
        slow = []
        for policy in ("round_robin", "least_request", "peak_ewma"):
            self.play(shipped("curves/slow_replica"), 0,
                      options=f"--trace none --set policy={policy}")
            slow.append(min(self.routed(0)))
        self.assertGreater(slow[0], slow[1] * 1.1)
        self.assertGreater(slow[1], slow[2] * 5)
