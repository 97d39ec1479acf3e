"""Scenarios over TCP: who chooses it, and what clients, balancers, checks and sweeps make of it."""
import json

import pytest

from notes import codes_of, notes_in, observed_in, require_finding, require_note, require_values
from simulator import Case, shipped

pytestmark = pytest.mark.area

TCP = {"transport": "tcp", "latency": "1ms"}
RAFT = {"count": 3, "algorithm": "raft"}
LOAD = {"arrivals": {"periodic": "50/s"}, "clients": 1, "timeout": "2s"}


def pool(count=2, service="1ms", **options):
    return {"duration": "10s", "network": TCP, "workload": LOAD, "nodes": {
        "lb": {"algorithm": "balancer", "members": ["web"], "config": options},
        "web": {"count": count, "algorithm": "endpoint",
                "config": {"service": service, "concurrency": 100}}}}


class Transport(Case):
    def records(self, what, name=None):
        lines = (self.folder / "out/trace.jsonl").read_text().splitlines()[1:]
        return [each for each in map(json.loads, lines)
                if each["what"] == what and name in (None, each.get("name"))]

    def failures(self):
        return [each["time"] / 1e9 for each in self.records("stated", "returned")
                if each["fields"]["outcome"] != "ok"]

    def test_products_choose_tcp_unless_the_scenario_says_otherwise(self):
        raft = {"nodes": {"s": RAFT}, "workload": LOAD}
        etcd = {**raft, "nodes": {"s": {**RAFT, "config": {"like": "etcd"}}}}
        for scenario, network, is_tcp in [
                (raft, {}, False), (pool(), {}, False), (etcd, {}, True),
                ({**raft, "hardware": "etcd"}, {}, True), (pool(like="haproxy"), {}, True),
                (pool(connect_timeout="1s"), {}, True), (etcd, {"transport": "datagram"}, False),
                (pool(like="nginx"), {"transport": "datagram"}, False)]:
            self.play(scenario, 0, network={**network, "loss": "2%"})
            self.assertEqual(self.summary()["messages"]["retransmitted"] > 0, is_tcp, scenario)
            self.command("replay out", 0)

    def test_two_groups_can_have_their_own_transport(self):
        for usual, own, losers in [("datagram", "tcp", {"c1", "n1"}),
                                   ("tcp", "datagram", {"n1", "n2", "n3"})]:
            self.play(pool(), 0, network={"transport": usual, "loss": "5%", "links": [
                {"from": "lb", "to": "web", "transport": own}]})
            lost = [each for each in self.records("dropped") if each["reason"] == "lost"]
            self.assertEqual({each["node"] for each in lost}, losers)

    def test_settings_of_the_other_transport_get_a_note(self):
        self.play(pool(), 0, faults=[{"at": "1s", "duplicate": "5%"}])
        require_note(self.summary(), "no_effect", setting="faults.0.duplicate")
        self.play(pool(), 2,
                  network={"tcp_timeout": "1s"}, faults=[{"at": "1s", "reset_connection": {}}])
        require_note(self.summary(), "no_effect", '"tcp"', setting="faults.0.reset_connection")
        require_note(self.summary(), "no_effect", setting="network.tcp_timeout")
        self.play(pool(like="nginx"), 0, network={"transport": "datagram"})
        require_note(self.summary(), "proxy_without_tcp", setting="network.transport")

    def test_a_new_connection_costs_a_round_trip(self):
        self.play(pool(), 0, "p50 7.0")
        self.play(pool(keepalive=1), 0, "p50 5.0")
        self.play(pool(connections={}), 0, "p50 5.0")

    def test_a_reset_costs_the_requests_of_one_connection(self):
        for options, more, lost in [({}, {}, 1), ({}, {"all": True}, 10),
                                    ({"connections": {}}, {}, 10), ({"retries": 1}, {}, 0)]:
            self.play(pool(1, "195ms", probe_interval="0s", **options), 0, faults=[
                {"at": "1010ms", "reset_connection": {"from": "lb", "to": "web", **more}}])
            self.assertEqual(len(self.failures()), lost, (options, more))
            self.assertTrue(all(at < 1.02 for at in self.failures()))

    def test_a_waiting_reset_finds_its_connection_among_simultaneous_handshakes(self):
        """The first candidate connects to all others at once."""
        scenario = {"duration": "1s", "network": TCP, "nodes": {"s": {**RAFT, "count": 5}}}
        times = set()
        for node in range(1, 6):
            self.play(scenario, (0, 2), faults=[{"at": "0s", "reset_connection": {"nodes": node}}])
            times.add(self.records("imposed", "reset_connection")[0]["time"])
        self.assertEqual(len(times), 1)

    def test_an_old_connection_finishes_its_requests(self):
        self.play(pool(2, "200ms", connections={"max_age": "300ms"}), 0)
        self.assertEqual(self.failures(), [])

    def test_the_timeout_for_an_answer_begins_after_the_handshake(self):
        cut = [{"at": "1010ms", "cut": {"from": "lb", "to": "web"}, "for": "100ms"}]
        for connect_timeout, lost in [("5s", 0), ("500ms", 5), ("0s", 5)]:
            self.play(pool(1, like="haproxy", retries=0, per_try_timeout="300ms",
                           connect_timeout=connect_timeout), 0, faults=cut)
            self.assertEqual(len(self.failures()), lost)

    def test_clients_and_probes_do_not_wait_for_the_backoff(self):
        for node, mode in (1, "proxy"), (2, "proxy"), (2, "direct"), ("c1", "direct"):
            self.play(pool(1, "50ms", mode=mode), 0, duration="30s",
                      faults=[{"at": "1s", "isolate": node, "for": "15s"}])
            self.assertLess(max(self.failures()), 19)

    def test_probes_keep_a_connection_that_is_only_slow(self):
        self.play(pool(), 0, network={**TCP, "latency": "100ms"})
        self.assertLess(max(self.failures(), default=0), 2)

    def test_only_a_backoff_is_called_one(self):
        raft = {"nodes": {"s": RAFT | {"count": 2}}, "duration": "40s", "network": TCP,
                "workload": LOAD}
        self.play(raft, 0, faults=[{"at": "2s", "partition": [1, 2], "for": "15s"}])
        require_values(observed_in(self.summary()), "tcp_backoff")
        require_finding(self.summary(), "tcp_backoff")
        self.play(pool(), 0, faults=[
            {"at": "1s", "loss": "3%", "for": "1s"}, {"at": "4s", "clog": {}, "for": "3s"}])
        self.assertNotIn("tcp_backoff", codes_of(self.summary()["findings"]))

    def test_a_comparison_shares_a_transport_that_an_option_has_changed(self):
        for network in {}, TCP:
            self.play(pool(), 0, verb="compare", options="--vary keepalive=0,8", network=network)
            if network:
                self.assertEqual(notes_in(self.summary(), "default_shared"), [])
            else:
                require_note(self.summary(), "default_shared", setting="network.transport")

    def test_a_restarted_member_does_not_wait_for_the_backoff(self):
        self.play({"nodes": {"s": RAFT}, "duration": "30s", "network": TCP, "workload": LOAD}, 0,
                  faults=[{"at": "1s", "crash": 3, "for": "15s"}])
        heard = [each["time"] / 1e9 for each in self.records("received") if each["node"] == "n3"]
        self.assertLess(min(at for at in heard if at > 16), 17)

    def test_liveness_waits_for_the_backoff(self):
        self.play({"nodes": {"s": RAFT}, "duration": "16s", "network": TCP, "workload": LOAD}, 0,
                  faults=[{"at": "1s", "partition": [1, 2, 3]}],
                  check=[{"liveness": {"heal": "core", "within": "2s"}}])

    def test_sweeps_draw_resets_in_place_of_duplicates(self):
        drawn = set()
        for seed in range(1, 31):
            self.play({"nodes": {"s": RAFT}, "duration": "2s", "network": TCP, "seed": seed},
                      (0, 2), options="--profile heavy --trace facts")
            drawn |= {each["name"] for each in self.records("imposed")}
        self.assertEqual(drawn & {"reset_connection", "duplicate", "replay", "reorder"},
                         {"reset_connection"})

    @pytest.mark.long
    def test_no_check_accuses_correct_code(self):
        for name in ["detection/swim", "detection/heartbeat", "monitoring/crash", "locks/chubby",
                     "recovery/node_crash", "quick/raft_five_nodes"]:
            self.sweep(shipped(name), 60, 0, options="--profile default --set transport=tcp")

    @pytest.mark.long
    def test_a_comparison_says_when_reordering_matters(self):
        self.command("new scenario curve", 0)
        for command in ["curve --seeds 1 --no-plot",
                        "compare --seeds 1..2 --set poisson=15000/s --set duration=2s"]:
            words = f"{command} curve.json --vary algorithm=raft,multi_paxos --json"
            for more, labels in ("", []), (" --set transport=datagram", ["raft"]):
                told = json.loads(self.ballast(*(words + more).split()).stdout)
                notes = notes_in(told, "reordering_matters")
                self.assertEqual([note["message"].split(":")[0] for note in notes], labels)
