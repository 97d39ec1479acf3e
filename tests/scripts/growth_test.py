"""Checks that large worlds and long runs fit into little memory."""
import json
import os
import resource
import runpy
import subprocess

import pytest

import simulator
from notes import codes_of

pytestmark = [pytest.mark.area, pytest.mark.heavy]

LOAD = {"start": "300ms", "arrivals": {"poisson": "50/s"}}
HEAVY_LOAD = {"keys": 20, "arrivals": {"poisson": "1000/s"}}


def replicas(algorithm, **config):
    return {"s": {"count": 3, "algorithm": algorithm, "config": config}}


def large_pool(endpoints):
    return {"lb": {"algorithm": "balancer", "members": ["web"]},
            "web": {"algorithm": "endpoint", "count": endpoints}}


class Growth(simulator.Case):
    def megabytes(self, code, command=("run",), **scenario):
        """Runs the scenario, requires an exit code, and returns the most resident memory."""
        (self.folder / "s.json").write_text(json.dumps({"duration": "1s", **scenario}))
        with subprocess.Popen(
                [simulator.BALLAST, *command, "s.json", "--trace=none", "--quiet", "--out=out"],
                cwd=self.folder, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (2 << 30,) * 2)) as child:
            said = " ".join(child.stdout.read().split())
            _, status, usage = os.wait4(child.pid, 0)
            child.returncode = os.waitstatus_to_exitcode(status)
        self.assertEqual(child.returncode, code, said[-500:])
        return usage.ru_maxrss / 1024

    def test_the_memory_of_a_group_does_not_grow_with_the_groups_before_it(self):
        groups = {f"g{n}": {"count": 3, "algorithm": "raft"} for n in range(2000)}
        self.assertLess(self.megabytes(0, nodes=groups, workload=LOAD), 400)

    def test_a_fault_of_links_is_one_event_and_costs_what_the_traffic_costs(self):
        pool = large_pool(3000)
        for fault in ({"latency": {"add": "2ms"}}, {"loss": {"rate": "1%", "correlation": "9%"}},
                      {"bandwidth": {}}, {"clog": {}}, {"isolate": "web"}, {"bridge": {"node": 2}},
                      {"split": {"nodes": "web"}}, {"flap": {"between": ["web", "web"]}},
                      {"drop_inbound": "web"}, {"chain": {"nodes": "web"}},
                      {"ring": {"nodes": "web"}}):
            used = self.megabytes(0, nodes=pool, workload=LOAD, check=["liveness"],
                                  faults=[{"at": "800ms", **fault}])
            self.assertLess(used, 120, fault)
            self.assertLess(self.summary()["events"], 500_000, fault)

    def test_a_network_takes_no_memory_for_a_pair_of_nodes(self):
        # The zones are interleaved, which is the worst case for sets of ranges.
        zones = [{"name": name, "nodes": list(range(n + 1, 3002, 3))}
                 for n, name in enumerate("abc")]
        zones[0]["nodes"].append("c1")
        links = [{"between": list(pair), "latency": "2ms"} for pair in ("ab", "bc", "ac")]
        for network in ({"zones": zones, "zone_latency": links, "transport": "tcp"},
                        {"zones": zones, "topology": {"routers": {"links": links}}},
                        {"topology": {"star": {"center": 2}}},
                        {"links": [{"from": "web", "to": "web", "latency": "5ms"}]}):
            used = self.megabytes(0, ("sweep", "--seeds=1..4", "--jobs=1"), nodes=large_pool(3000),
                                  workload=LOAD, network=network)
            self.assertLess(used, 150, list(network))

    def test_a_large_world_stops_near_its_budget_or_is_not_built(self):
        world = {"nodes": large_pool(10_000), "workload": LOAD, "network": {"transport": "tcp"}}
        self.assertLess(self.megabytes(2, **world, budget={"megabytes": 70}), 140)
        self.assertIn("memory_budget_spent", codes_of(self.summary()["reasons"]))
        self.megabytes(65, **world, budget={"megabytes": 20})

    def test_each_scenario_of_the_benchmark_is_valid(self):
        for case in runpy.run_path(str(simulator.ROOT / "scripts/reports/speed_cases.py"))["CASES"]:
            case.write(1, 10, self.folder)
            if case.name != "access log" and not case.starter and not case.needs:
                self.ballast("validate", "s.json", "--allow-programs")

    def test_a_large_state_is_sampled_unless_the_trace_is_full(self):
        pool = {"duration": "1s", "workload": LOAD, "nodes": {
            "lb": {"algorithm": "balancer", "members": ["web"], "config": {"probe_interval": "0s"}},
            "web": {"algorithm": "endpoint", "count": 200}}}
        shares = []
        for level in "messages", "full":
            self.play(pool, 0, options="--trace " + level)
            lines = map(json.loads, (self.folder / "out/trace.jsonl").read_text().splitlines())
            own = [each for each in lines if (each.get("node"), each["what"]) == ("n1", "stated")
                   and each["name"] == "admitted"]
            shares.append(sum("state" in each or "changed" in each for each in own) / len(own))
        self.assertTrue(shares[0] < 0.5 and shares[1] == 1, shares)

    def test_a_thousand_shards_are_placed_on_two_thousand_servers(self):
        self.assertLess(self.megabytes(0, workload=LOAD, nodes={
            "server": {"count": 2000, "algorithm": "shard_server"},
            "directory": {"algorithm": "shard_directory", "config": {"shards": 1000}}}), 500)

    def test_a_pair_of_swim_members_takes_a_few_bytes(self):
        self.assertLess(self.megabytes(0, nodes={"m": {"count": 3000, "algorithm": "swim"}},
                                       duration="25s", faults=[{"at": "1s", "crash": 7}],
                                       expect={"verdict": "held", "undetected": 0}), 200)

    def test_a_worker_holds_only_its_own_tasks(self):
        self.assertLess(self.megabytes(0, duration="8m", faults=[{"at": "1m", "crash": 7}], nodes={
            "worker": {"count": 1200, "algorithm": "worker"},
            "store": {"algorithm": "cluster_store", "config": {"services": [{"tasks": 1200}]}},
            "controller": {"algorithm": "controller"}},
            expect={"verdict": "held", "missing_tasks": 0, "reassignments": 1}), 60)

    def test_a_long_log_is_forgotten_while_nodes_crash_or_stay_down(self):
        faults = [{"at": "20s", "crash": 3, "for": "200s"},
                  {"at": "250s", "every": "20s", "crash": "leader", "for": "2s"}]
        self.assertLess(self.megabytes(0, nodes=replicas("raft", snapshot_after=1000),
                                       duration="500s", workload=HEAVY_LOAD, faults=faults), 110)
        summary = self.summary()
        self.assertEqual(summary["checks"]["linearizable"], summary["operations"]["ok"])

    def test_the_order_of_the_log_still_spares_the_search_after_a_part_is_forgotten(self):
        load = {"operations": {"read": 1, "write": 1, "cas": 1},
                "arrivals": {"poisson": "20000/s"}}
        for reads, keys in (("log", 5), ("read_index", 200)):
            self.megabytes(0, nodes=replicas("raft", reads=reads), duration="8s",
                           workload={**load, "keys": keys}, network={"loss": "3%"},
                           check=[{"linearizable": {"budget": 100_000}}])

    def test_a_late_violation_names_a_write_that_the_run_has_forgotten(self):
        # For 70 s no client reaches n2, which has heard nothing since the tenth second.
        faults = [{"at": "0s", "partition": [2, "client"], "for": "70s"},
                  {"at": "10s", "partition": [[1], [2]]},
                  {"at": "70s", "partition": [1, "client"]}]
        store = {"count": 2, "algorithm": "quorum_store", "config": {"n": 2, "r": 1, "w": 1}}
        load = {**HEAVY_LOAD, "keys": 50, "operations": {"read": 1, "write": 1},
                "retry_after": "10ms"}
        self.megabytes(1, nodes={"s": store}, duration="71s", faults=faults, workload=load,
                       check=["linearizable"])
        violation = self.require_violation("linearizable", code="stale_read", node="c1")
        self.assertRegex(violation["sentence"], r"n2.* 60\.\d s .*n1")

    def test_a_budget_of_memory_holds_within_a_factor_of_two(self):
        for name in ("quick/raft_five_nodes", "paxos/grid", "epaxos/steady", "replication/chain",
                     "placement/sharding", "locks/chubby", "two_phase_commit/three_shards"):
            scenario = {key: value for key, value in simulator.shipped(name).items()
                        if key not in ("expect", "$schema")}
            used = self.megabytes(2, **{**scenario, "duration": "1000h",
                                        "budget": {"megabytes": 60}})
            self.assertIn("memory_budget_spent", codes_of(self.summary()["reasons"]), name)
            self.assertTrue(30 < used < 120, (name, used))
