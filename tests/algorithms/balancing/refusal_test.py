"""A killed process refuses connections, and a lost machine is silent."""
import json
import sys

import pytest

from simulator import Case

pytestmark = pytest.mark.area

# Node 1 pings node 2 every 100 ms, and logs its connection errors.
PINGER = """\
import json, sys
for line in sys.stdin:
    event = json.loads(line)
    answer = {}
    if event["event"] == "hello":
        answer = {"protocol": 1, "name": "pinger", "timers": ["ping"],
                  "handles_connection_errors": WANTS}
    elif event["event"] == "connection_error":
        open(LOG, "a").write(f"{event['failure']} {event['from']} {event['now']}\\n")
    elif event["event"] == "timer" or event["event"] == "boot" and event["self"] == 1:
        answer = {"effects": [{"do": "send", "to": 2, "type": "Ping"},
                              {"do": "timer", "timer": "ping", "after": 100000000}]}
    print(json.dumps(answer), flush=True)
"""


def crash(refuse, nodes=2):
    return {"at": "1050ms", "crash": {"nodes": nodes, "refuse": refuse}, "for": "300ms"}


class Refusal(Case):
    def records(self):
        return map(json.loads, (self.folder / "out/trace.jsonl").read_text().splitlines()[1:])

    def errors(self, *faults, wants=True):
        log = self.folder / "heard"
        log.write_text("")
        (self.folder / "node.py").write_text(
            PINGER.replace("WANTS", str(wants)).replace("LOG", repr(str(log))))
        self.play({"duration": "2s", "network": {"latency": "1ms"}, "faults": faults,
                   "nodes": {"server": {"count": 2, "program": f"{sys.executable} node.py"}}},
                  (0, 2))
        return sorted({(int(line.split()[2]) // 1_000_000, *line.split()[:2])
                       for line in log.read_text().splitlines()})

    def test_a_peer_hears_of_a_kill_within_a_round_trip(self):
        self.assertEqual(self.errors(crash(True)), [
            (1051, "reset", "2"), *((ms, "refused", "2") for ms in (1102, 1202, 1302))])

    def test_a_power_loss_ends_the_refusals(self):
        fault = crash(True)
        fault["crash"]["power_loss_after"] = "100ms"
        self.assertEqual(self.errors(fault), [(1051, "reset", "2"), (1102, "refused", "2")])

    def test_all_else_is_silent(self):
        self.assertEqual(self.errors(crash(False)), [])
        self.assertEqual(self.errors(crash(True), wants=False), [])
        self.assertEqual(self.errors(crash(True), {"at": "1s", "isolate": 2}), [])
        self.assertEqual(self.errors({"at": "1s", "pause": 2, "for": "300ms"}), [])

    def longest_wait(self, nodes, fault):
        self.play({"duration": "4s", "nodes": nodes, "faults": [fault],
                   "workload": {"arrivals": {"periodic": "50/s"}, "timeout": "2s"}}, 0,
                  options="--trace facts")
        begun, longest = {}, 0
        for record in self.records():
            request = str(record.get("fields", {}).get("request"))
            if record.get("name") == "invoked":
                begun[request] = record["time"]
            elif record.get("name") == "returned":
                longest = max(longest, record["time"] - begun[request])
        return longest / 1e9

    def test_a_client_does_not_wait_for_a_killed_server(self):
        nodes = {"server": {"algorithm": "endpoint", "config": {"service": "1ms"}}}
        self.assertLess(self.longest_wait(nodes, crash(True, 1)), 0.02)
        self.assertGreater(self.longest_wait(nodes, crash(False, 1)), 0.2)

    def test_a_closed_loop_does_not_spin_on_refusals(self):
        self.play({"duration": "2s", "network": {"latency": "0s"}, "faults": [crash(True, 1)],
                   "nodes": {"server": {"algorithm": "endpoint"}},
                   "workload": {"arrivals": {"closed": {"sessions": 1}}}}, 0)
        self.assertIn(self.summary()["operations"]["fail"], (3, 4))

    def test_sweeps_draw_both_kinds_and_accuse_nobody(self):
        scenario = {"duration": "5s", "workload": {"clients": 3, "arrivals": {"poisson": "30/s"}},
                    "nodes": {"store": {"count": 3, "algorithm": "raft"},
                              "front": {"algorithm": "balancer", "members": ["store"],
                                        "config": {"like": "nginx", "per_try_timeout": "500ms"}}}}
        scenario["workload"]["target"] = "front"
        self.sweep(scenario, 60, (0, 2))
        drawn = set()
        for seed in range(1, 30):
            self.play(scenario, (0, 2), options=f"--profile default --seed {seed} --trace none")
            resolved = json.loads((self.folder / "out/scenario.resolved.json").read_text())
            drawn |= {each["crash"].get("refuse", False) for each in resolved["faults"]
                      if isinstance(each.get("crash"), dict)}
        self.assertEqual(drawn, {False, True})
