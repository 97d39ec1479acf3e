"""A story tells every fault, request and change of a small run, and the end of a large one."""
import pathlib
import re
import shlex
import sys

import pytest

import simulator
from stories import check_story, sentences_of

pytestmark = pytest.mark.needs("programs")

SOURCE = pathlib.Path(__file__).resolve().with_name("forgetful_store.py")
READ = {"at": "200ms", "read": 0}


class WholeStories(simulator.Case):
    def claims(self, loses, reads=(READ,), front=None, config=None, **more):
        """Returns the last sentence of each kind, with the members of its claim."""
        group = {"program": shlex.join([sys.executable, "-S", str(SOURCE)]),
                 "config": {"loses": loses} | (config or {})}
        script = [{"at": "0s", "write": 7}, *reads]
        nodes = ({"front": front} if front else {}) | {"server": group}
        self.output = self.play({"duration": "1s", "nodes": nodes, "network": {"latency": "1ms"},
                                 **more}, 1, options="--trace full", workload={"script": script})
        self.story = check_story(self.folder / "out")
        self.steps = self.story["steps"]
        return {each["claim"]["is"]: each["claim"] | each for step in self.steps for each in step}

    def told_faults(self):
        return [each["claim"]["fault"] for step in self.steps for each in step
                if each["claim"]["is"] == "fault"]

    def test_each_way_to_drop_a_write_is_shown_at_its_step(self):
        for how in "replaced", "cut", "state":
            with self.subTest(how):
                self.assertEqual(self.claims(how)["step"]["time"], 11_000_000)
                self.assertIn('"compact"', self.output)

    def test_a_silent_change_just_before_a_crash_belongs_to_its_own_step(self):
        claims = self.claims("state", faults=[{"at": "12ms", "crash": 1, "for": "1ms"}])
        self.assertEqual(claims["step"]["time"], 11_000_000)
        self.assertNotIn("->", claims["restarted"]["text"])

    def test_a_story_is_whole_over_tcp_and_with_a_slow_cpu_and_disk(self):
        for how in "cut", "state":
            self.claims(how, network={"latency": "1ms", "transport": "tcp"}, cpu={"receive": "2ms"},
                        disk={"flush": "3ms"})
            self.assertEqual(self.story["left_out"], 0)

    def test_of_two_answers_at_one_instant_the_wrong_one_is_marked(self):
        right_read = {"at": "200ms", "read": 1}
        for reads in [READ, right_read], [right_read, READ]:
            self.claims("replaced", reads=reads)
            marks = [each["clashes"] for each in sentences_of(self.folder / "out")[-2:]]
            self.assertEqual(marks, [read is READ for read in reads])

    def test_a_crash_can_wait_for_a_replacing_record(self):
        crash = {"nodes": 1, "of": "replace", "down": "1ms"}
        claims = self.claims("replaced", faults=[{"at": "0s", "crash_at_write": crash}])
        self.assertEqual(claims["crashed"]["time"], 11_000_000)

    def test_damage_to_the_disk_is_told(self):
        wipe = {"at": "50ms", "wipe": {"nodes": 1, "bounded": False}, "for": "5ms"}
        self.assertEqual(self.claims("cut", faults=[wipe])["damaged"]["time"], 50_000_000)

    def test_a_pause_is_told_with_the_crash_that_ends_or_prevents_it(self):
        pause = {"at": "50ms", "pause": 1, "for": "20ms"}
        for crash_at, node in ("30ms", None), ("45ms", "n1"), ("60ms", "n1"), ("80ms", None):
            crash = {"at": crash_at, "crash": 1, "for": "10ms"}
            claims = self.claims("replaced", faults=[pause, crash])
            self.assertEqual(claims["fault"].get("crashed_node"), node, crash_at)

    def test_an_answer_is_that_of_the_server_behind_a_proxy(self):
        claims = self.claims("replaced", front={"algorithm": "balancer", "members": ["server"]})
        self.assertEqual(claims["answered"]["node"], "n2")

    def test_a_large_run_says_so_and_keeps_the_requests_that_the_check_names(self):
        others = [{"at": f"{at}ms", "read": 1} for at in range(20, 190, 2)]
        self.claims("cut", reads=[*others, READ])
        told = sentences_of(self.folder / "out")
        self.assertEqual(len(told) + self.story["left_out"], 2 * (len(others) + 2) + 2)
        self.assertIn(self.story["notice"], self.output)
        self.assertEqual([each["time"] for each in told if each["clashes"]],
                         [6_000_000, 201_000_000])

    def test_records_are_left_to_the_file_only_if_the_story_then_fits_on_a_screen(self):
        for writes, is_in_terminal in (1, True), (7, False), (15, True):
            others = [{"at": f"{20 * i}ms", "write": 7 + i} for i in range(1, writes)]
            self.claims("state", reads=[*others, READ | {"at": "900ms"}],
                        config={"note": "remark " * 50})
            self.assertEqual(self.story["left_out"], 0)
            self.assertEqual("remark" in self.output, is_in_terminal, writes)
            self.assertEqual(" ".join(self.output.split()).count("wrote Note"), writes)
            self.assertIn("remark", (self.folder / "out/violation.md").read_text())

    def test_the_headline_does_not_count_against_the_lines_of_a_screen(self):
        others = [{"at": f"{20 * i}ms", "write": 7 + i} for i in range(1, 10)]
        self.claims("state", reads=[*others, {"at": "300ms", "read": 1}, READ | {"at": "800ms"}],
                    config={"note": "remark " * 50})
        self.assertEqual(len(sentences_of(self.folder / "out")), 44)  # A notice is the 45th line.
        self.assertNotIn("remark", self.output)

    @pytest.mark.needs("paxos")
    def test_a_folded_story_omits_nothing(self):
        for name in "raft_commit_prior_term", "raft_read_without_quorum", "paxos_largest_value":
            self.play(simulator.shipped(f"bugs/{name}"), 0, options="--trace full")
            story = check_story(self.folder / "out")
            self.assertEqual(story["left_out"], 0)
            self.assertGreater(max(len(each["claim"]["events"])
                                   for each in sentences_of(self.folder / "out")), 1)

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
