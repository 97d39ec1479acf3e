"""`like: etcd` refuses the changes that the real etcd refuses, and has no sessions."""
import hashlib
import itertools
import json

import pytest

import simulator
from etcd_cases import ETCD
from notes import notes_in, require_note

pytestmark = [pytest.mark.long, pytest.mark.needs("programs")]


def url(node):
    return f"http://10.0.0.{node}:2380"


def member_id(node):
    return int(hashlib.sha1(f"{url(node)}etcd-cluster".encode()).hexdigest()[:16], 16)


def model(count, **config):
    return {"s": {"count": count, "algorithm": "raft", "config": {"like": "etcd", **config}}}


class LikeEtcd(simulator.Case):
    def real_accepts(self, count, faults, node):
        verb, body = (("add", f'{{"peerURLs": ["{url(99)}"], "isLearner": true}}') if node > count
                      else ("remove", f'{{"ID": "{member_id(node)}"}}'))
        client = {"port": 2379, "failed": "unhealthy", "operations": {
            "write": {"send": f"POST /v3/cluster/member/{verb}", "body": body}}}
        server = f"{ETCD} --pre-vote"
        said = self.play({"nodes": {"etcd": {"count": count, "server": server, "client": client,
                                             "timeout": "25s"}}}, (0, 1, 2), faults=faults,
                         duration="12.5s",
                         workload={"script": [{"at": "12s", "server": 1, "write": 1}]})
        history = (self.folder / "out/history.jsonl").read_text()
        self.assertRegex(history, '"ok"|"fail"', said)
        return '"ok"' in history

    def model_accepts(self, count, faults, node, **config):
        order = {"nodes": "leader", "command": "add_learner" if node > count else "remove"}
        self.play({"nodes": model(count + 1, voters=count, **config)}, 0, duration="12.5s",
                  check=["election_safety"],
                  faults=[*faults, {"at": "12s", "administer": {**order, "node": node},
                                    "optional": True}])
        lines = (self.folder / "out/trace.jsonl").read_text().splitlines()[1:]
        return any(json.loads(line)["time"] >= 12e9 for line in lines if '"reconfigured"' in line)

    @pytest.mark.needs_tool("etcd", "--servers")
    def test_both_refuse_the_same_changes(self):
        """The last members are killed at 3 s. They stay down, or return long before or shortly."""
        outcomes = set()
        for (count, down), lasts in itertools.product([(3, 1), (5, 1), (5, 2)], (2, 7, 99)):
            victims = list(range(count - down + 1, count + 1))
            faults = [{"at": "3s", "crash": {"nodes": victims, "refuse": True}, "for": f"{lasts}s"}]
            for node in 2, count, count + 1:
                with self.subTest(count=count, down=down, lasts=lasts, node=node):
                    outcomes.add(real := self.real_accepts(count, faults, node))
                    self.assertEqual(self.model_accepts(count, faults, node), real)
        self.assertEqual(outcomes, {False, True})

    def test_a_new_leader_knows_who_has_just_returned(self):
        def hand_over(at, node):
            return {"at": at, "administer": {"nodes": "leader", "command": "transfer_leadership",
                                             "node": node}}

        for like, fault, (until, accepts) in itertools.product(
                ("etcd", "etcd 3.4"), ({"crash": {"nodes": 3, "refuse": True}}, {"isolate": 3}),
                [(4.5, True), (9, False)]):
            faults = [hand_over("3s", 1), {"at": "3.5s", "for": f"{until - 3.5}s", **fault},
                      hand_over("11s", 2)]
            self.assertEqual(self.model_accepts(3, faults, 4, like=like), accepts, faults)

    def test_the_check_can_be_turned_off(self):
        faults = [{"at": "0s", "crash": 3}]
        self.assertFalse(self.model_accepts(3, faults, 4))
        self.assertTrue(self.model_accepts(3, faults, 4, strict_reconfig=False))

    def test_a_retry_acts_twice(self):
        script = [{"at": "5s", "add": 1}, {"at": "8s", "read": 0}]
        scenario = {"nodes": model(1, machine="counter"), "network": {"latency": "200ms"},
                    "workload": {"script": script, "retry_after": "250ms"}}
        self.play(scenario, 1)
        require_note(self.summary(), "writes_may_repeat")
        self.play(scenario, 0, nodes=model(1, machine="counter", deduplicate=True))
        self.play(scenario, 0, workload={"script": script})
        self.assertEqual(notes_in(self.summary(), "writes_may_repeat"), [])

    def test_a_difference_is_noted_where_it_matters(self):
        scenario = {"nodes": model(3), "workload": {"start": "3s"}}
        self.play(scenario, 0)
        self.assertEqual(notes_in(self.summary()), [])
        for code, fault in [("product_has_several_connections", {"flap": {"between": [1, 2]}}),
                            ("product_thaws_in_any_order", {"pause": 1})]:
            self.play(scenario, 0, faults=[{"at": "5s", "for": "1s", **fault}])
            require_note(self.summary(), code)
        self.play(scenario, 0, disk={"flush": "20ms"})
        require_note(self.summary(), "product_syncs_database")
        self.play(scenario, 0, faults=[{"at": "5s", "slow_disk": {"nodes": 1, "flush": "50ms"}}])
        require_note(self.summary(), "product_syncs_database")
