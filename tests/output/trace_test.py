"""The default trace is short, and says all that whole states say."""
import copy
import json

import pytest

import simulator

pytestmark = pytest.mark.area


def with_states(records):
    """Gives each record the latest state of its node."""
    states = {}
    for record in records:
        state = states[record["node"]] = record.get("state", states.get(record["node"]))
        for pointer, value in record.get("changed", {}).items():
            *path, last = pointer.split("/")[1:]
            place = state
            for step in path:
                place = place[int(step) if isinstance(place, list) else step]
            place[int(last) if isinstance(place, list) else last] = value
        yield {**record, "state": copy.deepcopy(state)}


def identity_of(record):
    """Identifies a record in traces of any level, up to the facts of a step."""
    return tuple(record.get(key) for key in ("event", "cause", "what", "name", "message"))


class Trace(simulator.Case):
    def trace(self, scenario, options):
        self.play(simulator.shipped(scenario), (0, 2), options=f"--until 4s {options}")
        lines = (self.folder / "out/trace.jsonl").read_text().splitlines()[1:]
        return [record for record in map(json.loads, lines)
                if record["what"] in ("booted", "received", "stated", "sent")]

    def test_the_changes_add_up_to_the_states_of_a_full_trace(self):
        for scenario, cap in (("guide/first", 200_000), ("guide/first", 999),
                              ("quick/balancing_equal", 3000)):
            short = self.trace(scenario, f"--trace-cap {cap}")
            by_identity = {identity_of(each): each
                           for each in self.trace(scenario, "--trace full --trace-cap 1000000")}
            full = [by_identity[identity_of(each)] for each in short]
            self.assertEqual([each["state"] for each in with_states(copy.deepcopy(short))],
                             [each["state"] for each in full])
            self.assertLess(len(json.dumps(short)), 0.7 * len(json.dumps(full)))

    def test_a_long_run_keeps_the_time_around_each_fault(self):
        faults = [{"at": "30s", "crash": "leader", "for": "20s"}, {"at": "90s", "pause": 1}]
        self.play({**simulator.shipped("guide/first"), "duration": "120s", "faults": faults}, 0)
        lines = (self.folder / "out/trace.jsonl").read_text().splitlines()[1:]
        seconds = {json.loads(line)["time"] // 10**9 for line in lines}
        self.assertLessEqual({29, 30, 31, 49, 50, 89, 90, 119}, seconds)
        self.assertFalse({10, 40, 70, 105} & seconds)
        # The whole trace has over 100 MB. The size is an estimate, and the catch-up exceeds it.
        self.assertLess(sum(each.stat().st_size for each in (self.folder / "out").iterdir()), 30e6)
        simulator.ballast("replay", self.folder / "out")  # It compares the trace, byte for byte.

    @pytest.mark.needs("balancing")
    def test_the_sampling_of_large_states_does_not_depend_on_other_observers(self):
        """A sweep records the trace beside the page, and `replay` beside the story."""
        config = {"on_marked_down": "end_requests", "bug": "crashed_requests_vanish"}
        (self.folder / "s.json").write_text(json.dumps({
            "duration": "12s", "faults": [{"at": "4s", "crash": 3}],
            "workload": {"arrivals": {"periodic": "170/s"}},
            "nodes": {"lb": {"algorithm": "balancer", "members": ["web"],
                             "config": {"policy": "round_robin", **config}},
                      "web": {"algorithm": "endpoint", "count": 150,
                              "config": {"service": "900ms"}}}}))
        simulator.ballast("sweep", self.folder / "s.json", "--seeds=1", "--shrink=0s",
                          "--trace-cap=10000", "--out", self.folder / "out", code=1)
        simulator.ballast("replay", *(self.folder / "out/failures").iterdir())
