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
            full = self.trace(scenario, f"--trace full --trace-cap {2 * cap}")[-len(short):]
            self.assertEqual([each["state"] for each in with_states(copy.deepcopy(short))],
                             [each["state"] for each in full])
            self.assertLess(len(json.dumps(short)), 0.7 * len(json.dumps(full)))
