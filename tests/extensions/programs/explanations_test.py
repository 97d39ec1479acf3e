"""What Ballast tells the author of a program. The texts are in tests/golden/extensions/programs."""
import json
import re

import pytest

import wrong_answers as wrong
from golden import check_golden
from program_test import CRASHES, SERVICE, Case
from simulator import require_violation

pytestmark = pytest.mark.usefixtures("allow_programs")


class Explanations(Case):
    def setUp(self):
        super().setUp()
        self.texts = []

    def keep(self, given, text):
        """Notes a text beside its input, without the path of this machine's Python."""
        given, text = (str(each).replace(SERVICE, "SERVICE") for each in (given, text))
        self.texts.append(f"> {given[:98].rstrip()}\n{text.rstrip()}\n")

    def keep_violation(self, given, code):
        self.play(1)
        self.keep(given, require_violation("out", "assertion", code=code)["sentence"])

    def keep_error(self, given, code, **fields):
        error = self.command_error("validate mine/s.json", 65, code, **fields)
        self.assertEqual((error["source"], error["line"]), ("mine/s.json", 1))
        self.keep(given, error["message"])

    def check_texts(self, name):
        check_golden(f"extensions/programs/{name}", "\n".join(self.texts))

    @pytest.mark.needs("balancing", "monitoring")
    def test_every_wrong_answer_is_a_violation(self):
        facts = [{"do": "observe", "fact": fact} for fact in wrong.FACTS]
        effects = [({"effects": [effect]}, "wrong_effect")
                   for effect in wrong.EFFECTS + wrong.EFFECTS_IN_CONTEXT + facts]
        failure = {"effects": [{"do": "fail", "sentence": "two {} leaders"}]}, "ensure"
        for answer, code in [*wrong.LINES, *wrong.ANSWERS, *effects, failure]:
            with self.subTest(answer):
                self.canned(answer)
                self.keep_violation(answer, code)
        self.check_texts("wrong_answers")

    def test_every_wrong_hello_or_offer_is_an_invalid_scenario(self):
        offers = [{"vary": vary, "options": {"batch": "A size."}}
                  for vary in ({"batch": []}, {"bach": [1]}, {"batch": {"min": 5, "max": 4}})]
        for hello in [*wrong.HELLOS, {"error": "batch is 0"}, {"max_timeout": 2**62}, *offers]:
            with self.subTest(hello):
                self.canned(hello=hello)
                self.keep_error(hello, "program_failed")
        self.check_texts("wrong_hellos")

    def test_every_wrong_group_is_an_invalid_scenario(self):
        commands = "./absent", "./service.py", "service.py", " ", "sh 'a", "true", "cat /dev/zero"
        for group, code, fields in [
                *(({"program": command}, "program_failed", {}) for command in commands),
                ({"program": "sleep 99", "timeout": "100ms"}, "program_failed", {}),
                ({"program": ["sh"]}, "wrong_value", {}),
                ({"program": "true", "directory": "absent"}, "cannot_read", {}),
                ({"program": "true", "algorithm": "raft"}, "conflict", {}),
                ({"program": "true", "protocol": "balast"}, "unknown_name",
                 {"suggestion": "ballast"}),
                ({"program": SERVICE, "config": {"flaws": 1}}, "unknown_key",
                 {"suggestion": "flaw"})]:
            with self.subTest(group):
                self.scenario(group)
                self.keep_error(group, code, **fields)
        self.check_texts("wrong_groups")

    def test_a_silent_an_unsteady_and_a_changed_program_get_advice(self):
        self.scenario({"program": "sh -c 'read a; read b'", "protocol": "maelstrom",
                       "config": {"workload": "echo"}}, workload={})
        self.keep_violation("a silent Maelstrom node", "no_answer")
        self.scenario({"program": SERVICE, "config": {"flaw": "leaks"}, "check_determinism": True},
                      faults=CRASHES[:1])
        self.keep_violation("state that survives a crash", "not_deterministic")
        self.canned(on_boot="exit 3")
        self.keep_violation("an end without last words", "program_ended")
        self.canned()
        done = self.ballast("replay", "out", code=4)
        self.keep("its replay with a changed program", done.stdout + done.stderr)
        self.check_texts("advice")

    def test_a_story_leaves_out_a_state_that_the_program_does_not_show(self):
        self.canned({"effects": [{"do": "observe", "fact": {"elected": {"term": 3}}}]}, count=2)
        self.play(1)
        self.assertNotRegex(self.result("violation.md"), r"(?m)n\d: *(\||$)")
        check_golden("extensions/programs/story_without_state", self.result("violation.md"))

    def test_describe_and_validate(self):
        self.command_error("describe program ./absent", 65, "program_failed", "./absent")
        self.command_error("validate --directory absent --program sh", 64, "wrong_value",
                           "--directory", '"absent"')
        self.service()
        for consent in "1", "0":
            told = self.command_json("validate mine/s.json", 0,
                                     env={"BALLAST_ALLOW_PROGRAMS": consent})
            self.keep(f"validate with BALLAST_ALLOW_PROGRAMS={consent}",
                      told["files"][0]["groups"][0])
        self.keep("describe", self.ballast("describe", "program", SERVICE, cwd=self.mine).stdout)
        self.check_texts("descriptions")

    @pytest.mark.needs("host")
    def test_a_power_loss_tells_each_kind_of_change_that_it_undid(self):
        # With this many files, each outcome occurs whatever the seed is.
        script = ("for i in $(seq 40); do : >log$i; : >old$i; done; sync; for i in $(seq 40); do "
                  "echo x >>log$i; : >new$i; mv old$i moved$i; done; echo READY; sleep 9")
        self.scenario({"server": f"sh -c '{script}'", "ready": {"log": "READY"},
                       "file_system": "posix"}, faults=[{"at": "900ms", "crash": 1}])
        self.play(2, options="--trace full")
        lines = map(json.loads, self.result("trace.jsonl").splitlines())
        told, = (line["files"] for line in lines if "files" in line)
        # The first part also has the beginning of the sentence.
        parts = re.sub(r"(log|new|moved)\d+", r"\1", told).split("; ")[1:]
        check_golden("extensions/programs/power_loss", "\n".join(sorted(set(parts))))
