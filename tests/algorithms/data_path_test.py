"""Checks that the parts of a platform compose."""
import json

import pytest

import simulator
from notes import require_finding, require_note

pytestmark = pytest.mark.area


def group(algorithm, count=1, members=None, **config):
    return {"count": count, "algorithm": algorithm, "config": config,
            **({"members": members} if members else {})}


def command(at, to, what, node):
    return {"at": at, "administer": {"nodes": to, "command": what, "node": node}}


class Case(simulator.Case):
    def shipped(self, name, code=0, *parts, changes=None, **more):
        """Runs a shipped scenario without its expectations. `changes` has options by group."""
        scenario = simulator.shipped(name)
        del scenario["expect"], scenario["$schema"]
        for key, options in (changes or {}).items():
            scenario["nodes"][key].setdefault("config", {}).update(options)
        return self.play(scenario, code, *parts, options="--trace-cap 1000000", **more)

    def refused(self, nodes, *values, **more):
        (self.folder / "s.json").write_text(json.dumps({"name": "s", "nodes": nodes, **more}))
        return self.command_error("validate s.json", 65, "invalid_config", *values)

    def records(self, name, what="stated", **match):
        lines = (self.folder / "out/trace.jsonl").read_text().splitlines()
        found = [dict(r["fields"], at=r["time"] / 1e9, on=r["node"], peer=r.get("peer"))
                 for r in (json.loads(line) for line in lines if f'"name":"{name}"' in line)
                 if r.get("what") == what]
        return [each for each in found if match.items() <= each.items()]

    def failed(self):
        return len(self.records("returned")) - len(self.records("returned", outcome="ok"))


class Shards(Case):
    LOAD = {"target": "router", "start": "1s", "arrivals": {"poisson": "50/s"}, "keys": 12}

    def test_each_key_goes_to_the_group_of_its_range(self):
        self.shipped("placement/raft_regions")
        routed = [r for r in self.records("Request", "sent") if r["on"] in ("n10", "n11")]
        pairs = {(r["command"]["key"] // 100, (int(r["peer"][1:]) - 1) // 3) for r in routed}
        self.assertEqual(pairs, {(0, 0), (1, 1), (2, 2)})

    def test_a_shard_of_any_algorithm_survives_the_loss_of_each_node(self):
        for algorithm, config in (("raft", {}), ("multi_paxos", {}), ("epaxos", {}),
                                  ("viewstamped_replication", {}), ("replica", {"scheme": "chain"}),
                                  ("replica", {"scheme": "in_sync_replicas"})):
            with self.subTest(algorithm, **config):
                nodes = {name: group(algorithm, 3, **config) for name in "ab"}
                nodes["router"] = group("shard_router", members=["a", "b"])
                for name in "ab" * (algorithm == "replica"):
                    nodes[name + "_monitor"] = group("replica_monitor", replicas=name)
                faults = [{"at": f"{3 * n}s", "crash": [n, n + 3], "for": "2s"} for n in (1, 2, 3)]
                self.play({"duration": "12s", "nodes": nodes, "workload": self.LOAD}, 0,
                          faults=faults)
                self.assertGreater(self.summary()["checks"]["linearizable"], 0)
                self.assertEqual(self.failed(), 0)

    def test_requests_wait_for_a_lost_leader_until_the_router_suspects_it(self):
        slowest = []
        for wait in "100ms", "2s":
            self.shipped("placement/raft_regions", changes={"router": {"suspect_after": wait}})
            begun = {json.dumps(r["request"]): r["at"] for r in self.records("invoked")}
            slowest.append(max(r["at"] - begun[json.dumps(r["request"])]
                               for r in self.records("returned")))
        self.assertLess(slowest[0], 1)
        self.assertGreater(slowest[1], 1.5)

    def test_a_bug_in_the_second_group_of_replicas_is_found_there(self):
        scenario = simulator.shipped("placement/partitioned_topic")
        del scenario["expect"], scenario["faults"]
        scenario["nodes"]["right"]["config"]["bug"] = "never_readmits"
        self.sweep(scenario, 100, 1, "replica_rejoins")

    def test_a_balancer_beside_the_router_is_no_single_store(self):
        nodes = {"a": group("raft", 3), "b": group("raft", 3),
                 "router": group("shard_router", members=["a", "b"]),
                 "front": group("balancer", members=["router", "a"])}
        self.play({"duration": "2s", "nodes": nodes, "workload": self.LOAD | {"target": "front"}},
                  0)
        require_note(self.summary(), "stores_checked_separately", setting="nodes.front")

    def test_what_is_no_shard_is_refused(self):
        self.refused({"web": group("endpoint", 2), "router": group("shard_router", 1, ["web"])},
                     "nodes.router", '"web"', "endpoint")
        self.refused({"a": group("replica", 2), "b": group("replica", 2),
                      "monitor": group("replica_monitor")}, "nodes.monitor", "replica_monitor")


class Members(Case):
    def test_a_zone_costs_quorums_only_without_zone_awareness(self):
        self.shipped("replication/zone_outage")
        self.assertEqual(self.failed(), 0)
        self.shipped("replication/zone_outage", changes={"store": {"zone_aware": False}})
        self.assertGreater(self.failed(), 10)

    def test_the_data_survives_the_replacement_of_every_member(self):
        faults = [command(f"{n}s", n + 3, "add_voter", n + 3) for n in (1, 2, 3)]
        faults += [command(f"{n}500ms", n + 3, "remove", n) for n in (1, 2, 3)]
        script = [{"at": "100ms", "write": {"key": key, "value": key + 1}} for key in range(20)]
        script += [{"at": "6s", "server": 4, "read": {"key": key}} for key in range(20)]
        for bug, kept in ("none", 20), ("leaves_without_hand_over", 0):
            store = group("quorum_store", 6, spares=3, anti_entropy=None, bug=bug)
            self.play({"duration": "7s", "nodes": {"store": store}, "workload": {"script": script}},
                      0, faults=faults + [{"at": "5s", "crash": [1, 2, 3]}])
            reads = [r for r in self.records("returned", outcome="ok") if r["at"] > 6]
            self.assertEqual((len(reads), sum(r["value"] > 0 for r in reads)), (20, kept))

    def test_the_ring_keeps_n_members(self):
        self.shipped("replication/join_and_leave",
                     faults=[command(f"{n}s", 1, "remove", n) | {"optional": True} for n in (1, 2)])
        self.assertEqual({r["member"] for r in self.records("member_changed")}, {1})

    def test_swim_knows_who_has_joined_left_and_failed(self):
        self.shipped("detection/join_and_leave")
        beliefs = self.records("believes")
        for observer in "n1", "n4", "n5", "n6":
            last = {b["member"]: b["belief"]["status"] for b in beliefs if b["on"] == observer}
            self.assertEqual([last[n] for n in (2, 3, 6)], ["left", "failed", "alive"])
        suspects = {b["member"] for b in beliefs if b["belief"]["status"] == "suspected"}
        self.assertEqual(suspects, {3})

    def test_a_member_of_swim_returns_after_it_has_left(self):
        self.shipped("detection/join_and_leave",
                     faults=[command("5s", 2, "remove", 2), command("20s", 2, "add_voter", 2)])
        last = {b["on"]: b["belief"] for b in self.records("believes", member=2)}
        self.assertEqual(list(last.values()), [{"incarnation": 2, "status": "alive"}] * 5)

    def test_a_detector_beside_an_algorithm_has_no_spares(self):
        self.refused({"log": group("raft", 3)}, "failure_detector.swim.spares",
                     failure_detector={"swim": {"spares": 1}})


class Locks(Case):
    def test_a_sharded_store_refuses_the_paused_holder(self):
        nodes = simulator.shipped("locks/zookeeper_recipe")["nodes"]
        nodes |= {"a": group("raft", 3), "b": group("replica", 2, scheme="chain"),
                  "monitor": group("replica_monitor")}
        nodes["database"] = group("shard_router", 2, ["a", "b"])
        self.shipped("locks/zookeeper_recipe", nodes=nodes)
        (refusal,) = self.records("guarded", accepted=False)
        written = self.records("guarded", accepted=True)
        self.assertEqual([w["version"] for w in written], list(range(1, len(written) + 1)))
        self.assertLess(refusal["token"], written[refusal["version"] - 1]["token"])

    def test_the_recipe_grants_in_order_and_wakes_one_waiter(self):
        self.shipped("locks/zookeeper_recipe", faults=[])
        tokens = [grant["token"] for grant in self.records("lock_granted")]
        children = [c["revision"] for c in self.records("cell_changed", kind="create")]
        self.assertGreater(len(tokens), 10)
        self.assertEqual(tokens, children[:len(tokens)])
        self.assertEqual(self.records("cell_changed", kind="grant"), [])
        woken = {(r["session"], e["number"]) for r in self.records("Reply", "sent")
                 for e in r["events"] if e["kind"] == "child_deleted"}
        self.assertLessEqual(len(woken), len(tokens))

    def test_only_the_watchdog_keeps_a_lock_through_a_long_job(self):
        for watchdog, grants_per_job in (True, 1), (False, 5):
            self.shipped("locks/redis_failover", faults=[], duration="14s",
                         changes={"app": {"ttl": "3s", "watchdog": watchdog}},
                         workload={"target": "app", "script": [{"at": "1s", "work": {}}],
                                   "timeout": "60s"})
            self.assertEqual(len(self.records("lock_granted")), grants_per_job)

    def test_the_lock_of_a_crashed_holder_is_free_after_the_ttl(self):
        self.shipped("locks/redis_failover", changes={"app": {"ttl": "6s"}},
                     faults=[{"at": "3s", "crash": "lock_holder"}])
        first, second = self.records("lock_granted")[:2]
        self.assertAlmostEqual(second["at"] - first["at"], 6.25, delta=0.3)

    def test_a_resource_that_cannot_fence_or_is_shared_is_refused(self):
        nodes = simulator.shipped("locks/zookeeper_recipe")["nodes"]
        load = {"target": "app", "operations": {"work": 1}}
        self.refused(nodes | {"database": group("quorum_store", 3)},
                     "nodes.app.config.job.resource", "fenced_resource", workload=load)
        self.refused(nodes | {"database": group("balancer", members=["store"])},
                     "nodes.cell.config.store", '"app"', workload=load)


class Controller(Case):
    def routed(self, start, end):
        return {r["endpoint"] for r in self.records("routed") if start < r["at"] < end}

    def test_a_spare_gets_the_requests_of_a_dead_endpoint(self):
        self.shipped("recovery/replace_endpoint")
        self.assertEqual([self.routed(0, 10), self.routed(11, 25), self.routed(26, 60)],
                         [{1, 2, 3}, {2, 3}, {2, 3, 4}])

    def test_a_balancer_learns_again_after_its_restart_and_the_returned_node_is_a_spare(self):
        self.shipped("recovery/replace_endpoint", faults=[
            {"at": "10s", "crash": 1, "for": "20s"}, {"at": "40s", "crash": 5, "for": "1s"}])
        self.assertEqual([self.routed(30, 40), self.routed(42.1, 60)], [{2, 3, 4}] * 2)

    def test_a_silent_node_gets_no_requests_from_the_end_of_the_grace_until_it_returns(self):
        silence = {"at": "10s", "crash": 1, "for": "15s"}
        # A controller that starts after the disabling must know from the store what to undo.
        for more in [], [{"at": "20s", "crash": "controller", "for": "8s"}]:
            self.shipped("recovery/replace_endpoint", faults=[silence, *more], changes={
                "balancer": {"probe_interval": "0s", "policy": "round_robin"},
                "controller": {"toleration": "300s"}})
            (gone,), (back,) = ([r["at"] for r in self.records("cluster_changed", action=action)]
                                for action in ("mark_unknown", "mark_ready"))
            delivery = 0.1  # The news passes from the store through the controller to the balancer.
            self.assertEqual([self.routed(gone - 1, gone), self.routed(gone + delivery, back),
                              self.routed(back, back + 1)], [{1, 2, 3}, {2, 3}, {1, 2, 3}])
            commands = {(r["id"]["sequence"], r["command"]["key"])
                        for r in self.records("Request", "sent")
                        if r["on"] == "n7" and r["command"]["value"] == 1}
            self.assertEqual((len(commands), len(dict(commands))), (2, 2))

    def test_a_replicated_group_outlives_two_of_its_three_members(self):
        for log in group("raft", 5, voters=3, max_batch=4), group("multi_paxos", 5):
            nodes = simulator.shipped("recovery/replace_replica")["nodes"] | {"log": log}
            self.shipped("recovery/replace_replica", nodes=nodes, faults=[
                {"at": f"{5 * n - 2}s", "crash": n} for n in (1, 2, 3)])
            self.assertEqual(self.failed(), 0)

    def test_a_rolling_restart_keeps_its_budget_and_needs_a_drain_or_a_grace_period(self):
        for budget, starts in (1, [12, 21, 30, 39]), (2, [12, 12, 21, 21]):
            self.shipped("recovery/rolling_restart",
                         changes={"controller": {"max_unavailable": budget}})
            restarts = self.records("cluster_changed", action="restart")
            self.assertEqual([round(r["at"]) for r in restarts], starts)
            self.assertEqual(len(self.records("cluster_changed", action="boot")), 8)
        self.shipped("recovery/rolling_restart", changes={"controller": {"drain_time": "0s"}})
        self.assertEqual(self.failed(), 0)
        self.shipped("recovery/rolling_restart", changes={"controller": {"drain_time": "0s"},
                                                          "store": {"termination_grace": "0s"}})
        self.assertGreater(self.failed(), 0)

    def test_a_dead_machine_stops_the_rolling_restart(self):
        self.shipped("recovery/rolling_restart", 0,
                     changes={"controller": {"grace": "15s"},
                              "store": {"rolling_restarts": ["30s"]}},
                     faults=[{"at": "1s", "crash": 4}])
        require_finding(self.summary(), "rolling_restart_unfinished", unavailable=1, of=4)
        self.assertEqual(self.records("cluster_changed", action="drain"), [])

    def test_a_group_without_a_quorum_is_not_said_to_be_repaired(self):
        self.shipped("recovery/replace_replica", 0, faults=[{"at": "3s", "crash": [1, 2]}])
        require_finding(self.summary(), "spare_unconfirmed", spare="n4")
        self.assertIn("replacement_time_ns", self.summary()["lower_limits"])

    def test_an_operator_drains_an_endpoint(self):
        self.shipped("recovery/replace_endpoint",
                     faults=[command("10s", 5, "disable", 2), command("20s", 5, "enable", 2)])
        self.assertEqual([self.routed(10, 20), self.routed(20, 30)], [{1, 3}, {1, 2, 3}])

    def test_a_group_that_cannot_be_told_is_refused(self):
        nodes = {"log": group("replica", 3), "monitor": group("replica_monitor"),
                 "store": group("cluster_store", machines="log")}
        self.refused(nodes | {"controller": group("controller", directory="log")},
                     "nodes.controller.config.directory", "shard_directory")
        self.refused(nodes | {"other": group("raft", 3),
                              "controller": group("controller", directory="other")},
                     "nodes.controller.config.directory", "shard_directory")
        values = "nodes.controller.config.balancer", '"log"'
        no_balancer = self.refused(
            nodes | {"controller": group("controller", balancer="monitor")}, *values, "members")
        has_leader = self.refused(nodes | {"front": group("balancer", members=["log"]),
                                           "controller": group("controller", balancer="front")},
                                  *values)
        self.assertNotEqual(has_leader["message"], no_balancer["message"])


class Clients(Case):
    def test_a_client_without_retries_to_spend_leaves_a_dead_server(self):
        # Two retries would be due before each timeout, and lead round to the same server.
        load = {"arrivals": {"periodic": "1/s"}, "retry_budget": 0.001, "retry_after": "200ms",
                "timeout": "500ms", "operations": {"write": 1}}
        self.play({"duration": "10s", "nodes": {"store": group("quorum_store", 3)},
                   "workload": load, "faults": [{"at": "0s", "crash": 1}]}, 0)
        self.assertEqual(self.failed(), 1)
