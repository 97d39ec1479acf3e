"""A sweep says so if none of its runs can have the episodes that the profile asks for."""
import json

import pytest

import simulator
from notes import notes_in, require_note

pytestmark = [pytest.mark.area, pytest.mark.needs("raft")]

ROTATION = {"name": "rotation", "families": ["partition", "crash"],
            "episodes": ["rotating_quorum"], "episode_share": 0.5}


def group(count, **more):
    return {"duration": "5s", "nodes": {"server": {"count": count, "algorithm": "raft"}},
            "workload": {"arrivals": {"poisson": "50/s"}}} | more


class LeftOut(simulator.Case):
    def says_so(self, scenario, **profile):
        (self.folder / "profile.json").write_text(json.dumps(ROTATION | profile))
        self.sweep(scenario, 10, 0, options="--profile profile.json")
        return "no_episodes" in [each.get("values", {}).get("reason")
                                 for each in notes_in(self.summary())]

    def test_two_nodes_have_no_bare_quorum_to_rotate(self):
        self.assertTrue(self.says_so(group(2)))
        self.assertFalse(self.says_so(group(3)))

    def test_a_short_run_of_a_fixed_length_has_no_room(self):
        crash = [{"at": "400ms", "crash": "follower", "for": "10ms"}]
        self.assertTrue(self.says_so(group(3, duration="600ms", faults=crash)))
        self.assertFalse(self.says_so(group(3, faults=crash)))

    def test_the_note_of_a_grid_names_the_cell(self):
        self.sweep(group(3), 4, 0, options="--vary duration=5s,600ms")
        require_note(self.summary(), "check_never_decided", "duration=600ms")

    def test_a_profile_without_episodes_misses_none(self):
        self.assertFalse(self.says_so(group(2), episode_share=0))
