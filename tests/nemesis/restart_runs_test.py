"""Nodes that keep files get runs that build state, restart, and read everything."""
import collections
import json
import os
import shlex
import sys

import pytest

import simulator

pytestmark = [pytest.mark.area, pytest.mark.needs("host")]

PROFILE = {"name": "restarts", "families": ["crash", "torn"], "family_probability": 0,
           "few_families_share": 0, "restart_share": 1, "write_once_share": "1/2", "liveness": 0}
SLOW_CLIENTS = {"workload": {"arrivals": {"closed": {"think": "300ms"}}}}
# Only the first member serves. With the mistake, a start forgets all keys but 0 and 1.
STORE = """import json, os, sys
def say(**members): os.write(1, json.dumps(members).encode() + b"\\n")
for event in map(json.loads, sys.stdin):
    if event["event"] == "hello":
        say(protocol=1, name="store", operations=["read", "write"], vary=VARY,
            max_timeout=event["options"].get("max_timeout", "200ms"))
    elif event["event"] == "boot":
        options, members, me = event["options"], event["members"], event["self"]
        name = options.get("file", "log")
        log = os.open(name, os.O_RDWR | os.O_CREAT | os.O_APPEND)
        lines = [line.split() for line in open(name) if line.endswith(" .\\n")]
        lines = [[int(word) for word in line[-5:-1]] for line in lines]
        values = {key: value for _, _, key, value in lines if key < 2 or not options.get("forgets")}
        done = {(session, sequence) for session, sequence, _, _ in lines}
        os.sync()
    elif event["event"] == "request" and len(members) >= options.get("needs", 1):
        client, session, sequence = event["request"]
        if me != members[0]:
            say(do="reply", request=event["request"], outcome="redirect", leader=members[0])
            continue
        if event["operation"] == "write" and (client * 1000 + session, sequence) not in done:
            os.write(log, b"\\n%d %d %d %d .\\n"
                     % (client * 1000 + session, sequence, event["key"], event["value"]))
            os.fsync(log)
            done.add((client * 1000 + session, sequence))
            values[event["key"]] = event["value"]
            if options.get("snapshots") and len(done) % 10 == 0:
                with open(f"snap-{len(done)}.tmp", "w") as snapshot:
                    print(values, file=snapshot, flush=True)
                    os.fsync(snapshot.fileno())
        is_read = event["operation"] == "read"
        say(do="reply", request=event["request"], value=values.get(event["key"], 0) * is_read)
"""


class RestartRuns(simulator.Case):
    def scenario(self, vary=None, profile=None, **config):
        (self.folder / "store.py").write_text(STORE.replace("VARY", repr(vary or {})))
        (self.folder / "p.json").write_text(json.dumps(PROFILE | (profile or {})))
        program = shlex.join([os.path.realpath(sys.executable), "-S", "store.py"])
        return {"duration": "3s", "disk": {"flush": "1ms"}, "workload": {"clients": 2, "keys": 2},
                "nodes": {"s": {"count": 3, "program": program, "threads": True, "config": config}}}

    def drawn(self, scenario, seed, options=""):
        """Plays one run, and returns its scenario and the counts of its faults."""
        self.play(scenario, (0, 2), options=f"--profile p.json --seed {seed} {options}")
        played = json.loads((self.folder / "out/scenario.resolved.json").read_text())
        kinds = collections.Counter(kind for fault in played.get("faults", []) for kind in fault)
        return played, kinds["crash"] + kinds["stop"] + kinds["crash_at_write"]

    def test_a_store_that_works_alone_is_restarted_alone_and_read(self):
        played, restarts = self.drawn(self.scenario(), 1)
        self.assertEqual(played["nodes"]["s"].get("count", 1), 1)
        self.assertTrue(played["workload"]["read_after_restart"])
        self.assertGreaterEqual(restarts, 2)

    def test_a_store_keeps_the_nodes_that_it_needs(self):
        for scenario, options in [(lambda: self.scenario(needs=2), ""),
                                  (lambda: self.scenario(vary={"needs": [2]}), ""),
                                  (lambda: self.scenario(vary={"needs": [2]}) | SLOW_CLIENTS, ""),
                                  (lambda: self.scenario(profile={"all_down": 0}), ""),
                                  (self.scenario, "--set nodes.s.count=3")]:
            played, restarts = self.drawn(scenario(), 1, options)
            self.assertEqual(played["nodes"]["s"]["count"], 3)
            self.assertGreaterEqual(restarts, 1)

    def test_a_crash_waits_for_each_kind_of_file(self):
        scenario, awaited = self.scenario(snapshots=True), set()
        for seed in range(1, 7):
            faults = self.drawn(scenario, seed)[0]["faults"]
            awaited |= {fault["when"]["of"] for fault in faults if "when" in fault}
        self.assertLessEqual({"log", "snap-*.tmp"}, awaited)

    def test_a_trigger_names_a_file_by_the_end_of_its_path(self):
        for pattern, fires in ("snap-*.tmp", True), ("nap-*.tmp", False), ("snap-*", True):
            crash = {"when": {"what": "persisted", "of": pattern}, "crash": 1, "for": "1ms"}
            self.play(self.scenario(snapshots=True), 0 if fires else 2, faults=[crash])
            self.assertEqual(self.summary()["faults"][0]["fired"], fires)

    def test_the_length_does_not_follow_the_timeout(self):
        def length(timeout):
            self.drawn(self.scenario(max_timeout=timeout), 2)
            return self.summary()["time"]
        self.assertLess(length("20s"), 2 * length("200ms"))

    def test_a_pinned_duration_stays(self):
        played, restarts = self.drawn(self.scenario(), 1, "--set duration=4s")
        self.assertEqual(played["duration"], "4s")
        self.assertGreaterEqual(restarts, 1)

    def test_files_in_memory_do_not_count(self):
        played, restarts = self.drawn(self.scenario(file="/dev/shm/log"), 1)
        self.assertEqual((played["nodes"]["s"]["count"], restarts), (3, 0))

    def test_a_loss_of_keys_that_the_scenario_never_uses_is_found(self):
        self.sweep(self.scenario(), 6, 0, options="--profile p.json")
        self.sweep(self.scenario(forgets=True), 6, 1, options="--profile p.json --fail-fast")
        self.require_violation("linearizable")
