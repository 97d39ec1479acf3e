"""Finds and explains the bugs of nodes that state no facts."""
import json
import pathlib
import shlex
import sys

import pytest

import simulator
from notes import require_note, require_reason

pytestmark = pytest.mark.area

SOURCE = pathlib.Path(__file__).resolve().with_name("plain_store.py")
PROGRAM = shlex.join([sys.executable, "-S", str(SOURCE)])
LOAD = {"arrivals": {"poisson": "100/s"}}
SCRIPT = {"script": [{"at": "10ms", "server": 1, "write": 4},
                     {"at": "50ms", "server": 1, "read": 0}]}
LISTS = {"operations": ["read", "write", "append"]}


def store(count=1, workload=None, **config):
    return {"duration": "400ms", "workload": workload or LOAD,
            "nodes": {"s": {"count": count, "program": PROGRAM, "config": config}}}


@pytest.mark.needs("programs")
class Terms(simulator.Case):
    def test_a_term_has_one_leader(self):
        leaders = store(2, SCRIPT, states=[{"role": "Leader", "term": 3}])
        self.play(leaders, 1, "VIOLATED election_safety", "two leaders in term 3")
        self.play(leaders, 0, check=[{"except": "election_safety"}])

    def test_a_ballot_counts_only_if_it_is_called_unique(self):
        states = [{"role": "leader", "ballot": [3, 1]}]
        self.play(store(2, SCRIPT, states=states), 0)
        self.play(store(2, SCRIPT, states=states, hello={"term_field": "ballot"}), 1,
                  "two leaders in ballot [3, 1]")

    def test_a_term_falls_only_in_a_restart(self):
        def terms(*numbers):
            return [{"role": "follower", "term": each} for each in numbers]
        self.play(store(1, SCRIPT, states=terms(1, 5, 4)), 1, "from term 5 to term 4")
        self.play(store(states=terms(1, 2, 3)), 0,
                  faults=[{"at": "0.2s", "crash": 1, "for": "1ms"}])


@pytest.mark.needs("programs")
class Workloads(simulator.Case):
    def test_final_reads_find_the_loss_of_an_old_write(self):
        crash = [{"at": "300ms", "crash": 1, "for": "1ms"}]
        once = LOAD | {"write_once": True, "stop": "290ms"}
        self.play(store(skips=1), 0, faults=crash)
        self.play(store(1, once, skips=1), 0, faults=crash)
        once["final_reads"] = {"at": "320ms", "interval": "50ms"}
        self.play(store(1, once, skips=1), 1, "acknowledged write 1", "after its crash at 0.300 s",
                  faults=crash)
        self.play(store(1, once), 0, faults=crash)

    def test_final_reads_must_fit_into_the_duration(self):
        late = LOAD | {"final_reads": {"at": "350ms", "interval": "30ms"}}
        self.play(store(2, late), 65, "final_reads last until 0.410 s")

    def test_write_once_leaves_out_the_other_operations_of_a_store(self):
        hello = {"operations": ["read", "write", "delete"]}
        self.play(store(1, LOAD | {"write_once": True}, hello=hello), 0)
        self.assertNotIn("delete", (self.folder / "out/history.jsonl").read_text())

    def test_a_run_that_ends_before_its_fault_is_inconclusive(self):
        self.play(store(), 2, duration="9s",
                  budget={"duration_events": 10}, faults=[{"at": "8s", "crash": 1}])
        require_reason(self.summary(), "ended_before_faults")

    def test_a_sweep_uses_lists_if_the_store_has_them(self):
        self.sweep(store(hello=LISTS), 40, 0)
        self.sweep(store(hello=LISTS, skips=1), 40, 1, "append 1")
        appends = LOAD | {"operations": {"read": 1, "append": 1}}
        self.play(store(1, appends, hello=LISTS, repeats=True), 1, "Duplicate execution", "twice",
                  network={"duplicate": "50%"})
        self.play(store(1, {"script": [{"at": "1ms", "append": 1}] * 10}, hello=LISTS), 65, "nine")

    def test_a_single_register_keeps_its_one_key(self):
        self.sweep(store(one_register=True), 20, 0)
        require_note(self.summary(), "check_never_decided", "keys that are written once")

    def test_the_duration_ends_after_so_many_events(self):
        self.play(store(), 0, "256 events", duration="100s", budget={"duration_events": 200})

    @pytest.mark.long
    def test_one_bug_with_two_names_is_one_failure(self):
        self.play(store(skips=1), 1, verb="sweep", options="--seeds 1..30 --shrink 10m")
        failure, = self.summary()["failures"]
        self.assertTrue(failure["joined_ids"])
        self.assertEqual(len(list(self.folder.glob("out/failures/*"))), 1)


@pytest.mark.needs("programs")
class Stories(simulator.Case):
    ASKS_BOTH = {"script": [SCRIPT["script"][0], {"at": "50ms", "server": 2, "read": 0}]}
    LATE = [{"at": "0s", "latency": {"from": 1, "to": 2, "add": {"uniform": ["0.1s", "0.2s"]}}}]

    def test_the_late_message_is_named(self):
        self.play(store(2, self.ASKS_BOTH), 1, "By then it had reached only n1", "out/program.log",
                  "in Store, which was still on its way when n2 answered", faults=self.LATE)
        self.command("shrink out --allow-programs --out small", 0)
        shrunk = json.loads((self.folder / "small/shrunk.repro.json").read_text())["scenario"]
        self.assertEqual(shrunk["faults"], [])
        self.assertIn("the first Store from n1 to n2 takes",
                      (self.folder / "small/shrunk.md").read_text())

    def test_a_sweep_names_the_line_that_states_a_decision(self):
        self.sweep(store(2), 2, (0, 1), 'observe("decided", slot=index, value=digest)')

    @pytest.mark.needs("balancing")
    def test_the_server_behind_a_balancer_is_blamed(self):
        scenario = store(2, LOAD | {"target": "front"})
        scenario["nodes"]["front"] = {"algorithm": "balancer", "members": ["s"]}
        said = self.play(scenario, 1, faults=self.LATE)
        self.assertRegex(said, r"(Stale read|Lost write): [^.]* n[12]")
        self.assertNotIn("n3 answered", said)
