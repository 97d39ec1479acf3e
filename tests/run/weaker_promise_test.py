"""A failure of liveness says how to promise less, and that advice works."""
import json
import re

from notes import require_note
from simulator import Case, shipped


class WeakerPromise(Case):
    def test_two_phase_commit_keeps_the_promise_that_the_note_offers(self):
        blocking = shipped("two_phase_commit/three_shards")
        self.sweep(blocking, 20, 1)
        note = require_note(self.summary(), "weaker_liveness")
        failure = self.folder / "out" / self.summary()["failures"][0]["directory"]
        require_note(json.loads((failure / "summary.json").read_text()), "weaker_liveness")
        self.assertIn('"except"', (failure / "violation.md").read_text())
        heal_all, longer, none = map(json.loads, re.findall(r"{\S+}", note["message"]))
        self.sweep(blocking, 20, 0, check=[heal_all])
        self.sweep(blocking, 20, 0, check=[none])
        self.sweep(blocking, 20, 1, check=[longer])  # It blocks for good, so waiting is no cure.

    def test_a_stall_that_needs_no_fault_points_to_the_check(self):
        # The check cuts a participant off, and that alone blocks two-phase commit.
        self.play(shipped("two_phase_commit/three_shards"), 1, verb="sweep",
                  options="--seeds 1..20")
        self.assertIn("liveness", self.summary()["failures"][0]["shrunk"])
