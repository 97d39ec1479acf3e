"""A story shows the step in which a server gave up a write, and names the faults."""
import json
import pathlib
import re
import shlex
import sys

import pytest

import simulator

pytestmark = pytest.mark.needs("programs")

SOURCE = pathlib.Path(__file__).resolve().with_name("forgetful_store.py")
READ = {"at": "200ms", "read": 0}


class LostWrites(simulator.Case):
    def claims(self, loses, answers_after="5ms", reads=(READ,), front=None, **more):
        """Returns the claims of the story by their kind, each with its time and its event."""
        group = {"program": shlex.join([sys.executable, "-S", str(SOURCE)]),
                 "config": {"loses": loses, "answers_after": answers_after}}
        script = [{"at": "0s", "write": 7}, *reads]
        nodes = ({"front": front} if front else {}) | {"server": group}
        self.output = self.play({"duration": "1s", "nodes": nodes, **more}, 1,
                                network={"latency": "1ms"}, workload={"script": script})
        self.steps = json.loads((self.folder / "out/story.json").read_text())["steps"]
        return {each["claim"]["is"]: each["claim"] | {"time": each["time"], "event": each["event"]}
                for step in self.steps for each in step}

    def told_faults(self):
        return [each["claim"]["fault"] for step in self.steps for each in step
                if each["claim"]["is"] == "fault"]

    def test_each_way_to_drop_a_write_is_shown_at_its_step(self):
        for how in "replaced", "overwritten", "superseded", "state":
            with self.subTest(how):
                claims = self.claims(how)
                self.assertEqual((claims["dropped"]["how"], claims["dropped"]["time"]),
                                 (how, 11_000_000))
                self.assertEqual(claims["acknowledged"]["recorded_by"],
                                 [] if how == "state" else ["n1"])
                self.assertIn('"compact"', self.output)

    def test_a_record_that_is_gone_at_the_acknowledgement_does_not_count(self):
        for how in "replaced", "overwritten":
            claims = self.claims(how, answers_after="20ms")
            self.assertEqual(claims["acknowledged"]["recorded_by"], [])

    def test_a_record_for_another_position_drops_nothing(self):
        for how in "other_slot", "other_key":
            claims = self.claims(how)
            self.assertNotIn("dropped", claims)
            self.assertTrue(claims["kept"]["has_record"])

    def test_an_acknowledgement_is_a_sign_of_the_write(self):
        claims = self.claims("other_slot", answers_after="20ms")
        self.assertEqual(claims["kept"]["last_sign"], claims["acknowledged"]["event"])

    def test_of_two_answers_at_one_instant_the_wrong_one_is_told(self):
        right_read = {"at": "200ms", "read": 1}
        for reads in [READ, right_read], [right_read, READ]:
            claims = self.claims("replaced", reads=reads)
            # Concurrent requests of a client get the sessions 0 and 1.
            self.assertEqual(claims["answered"]["request"]["session"], reads.index(READ))
            self.assertIn("dropped", claims)

    def test_a_field_that_is_no_position_overwrites_nothing(self):
        claims = self.claims("same_sender", answers_after="20ms")
        self.assertEqual(claims["acknowledged"]["recorded_by"], ["n1"])

    def test_a_crash_can_wait_for_a_replacing_record(self):
        crash = {"nodes": 1, "of": "replace", "down": "1ms"}
        claims = self.claims("replaced", faults=[{"at": "0s", "crash_at_write": crash}])
        self.assertEqual(claims["crashed"]["time"], 11_000_000)
        # The crash has undone the replacement, so the journal has the write again.
        self.assertTrue(claims["kept"]["has_record"])

    def test_a_record_that_a_crash_has_undone_supersedes_nothing(self):
        crash = {"nodes": 1, "nth": 2, "down": "1ms"}
        claims = self.claims("superseded", faults=[{"at": "0s", "crash_at_write": crash}])
        self.assertNotIn("dropped", claims)
        self.assertTrue(claims["kept"]["has_record"])

    def test_no_record_is_claimed_after_damage_to_the_disk(self):
        rot = {"nodes": 1, "bounded": False, "on_recovery": "truncate", "records": [0]}
        for faults in ([{"at": "50ms", "wipe": {"nodes": 1, "bounded": False}, "for": "5ms"}],
                       [{"at": "50ms", "bit_rot": rot}, {"at": "60ms", "crash": 1, "for": "5ms"}]):
            self.assertNotIn("has_record", self.claims("other_slot", faults=faults)["kept"])

    def test_a_pause_is_told_with_the_crash_that_ends_or_prevents_it(self):
        pause = {"at": "50ms", "pause": 1, "for": "20ms"}
        for crash_at, node in ("30ms", None), ("45ms", "n1"), ("60ms", "n1"), ("80ms", None):
            crash = {"at": crash_at, "crash": 1, "for": "10ms"}
            claims = self.claims("replaced", faults=[pause, crash])
            self.assertEqual(claims["fault"].get("crashed_node"), node, crash_at)

    def test_a_proxy_is_not_said_to_have_missed_the_write_that_it_forwarded(self):
        claims = self.claims("replaced", front={"algorithm": "balancer", "members": ["server"]})
        self.assertEqual(claims["acknowledged"]["reached"], ["n2"])
        self.assertNotIn("sender_had_update", claims["acted_on_message"])

    def test_of_many_faults_those_in_force_during_the_conflict_are_told(self):
        early = [{"at": "0s", "clock_jump": {"nodes": 1, "by": "1ms"}}] * 16
        late = [{"at": "0s", "clock_drift": {"nodes": 1, "ppm": 10}},
                {"at": "50ms", "latency": {"from": 1, "to": 1, "add": "1s"}, "for": "5ms"},
                {"at": "50ms", "pause": 1, "for": "5ms"}]
        claims = self.claims("replaced", faults=early + late)
        self.assertEqual(claims["untold_faults"]["count"], 19)
        self.assertEqual(self.told_faults(), ["clock_drift", "pause"])

    def test_the_terminal_and_the_file_number_the_same_steps_with_every_fault(self):
        faults = [{"at": "50ms", "pause": 1, "for": "5ms"},
                  {"at": "60ms", "isolate": 1, "for": "5ms"},
                  {"at": "70ms", "clock_jump": {"nodes": 1, "by": "1s"}},
                  {"at": "500ms", "pause": 1, "for": "5ms"}]
        self.claims("replaced", faults=faults)
        self.assertEqual(self.told_faults(), ["pause", "isolate", "clock_jump"])
        file = " ".join((self.folder / "out/violation.md").read_text().replace("\\", "").split())
        for number, step in enumerate(self.steps, 1):
            for text in self.output, file:
                self.assertRegex(text, rf"{number}\. \w+ [\d.]+ s: {re.escape(step[0]['text'])}")
