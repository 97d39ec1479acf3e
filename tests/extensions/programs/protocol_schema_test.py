"""The schema of the protocol accepts real conversations and rejects wrong answers."""
import json
import re

import jsonschema
import pytest

import wrong_answers as wrong
from program_test import CRASHES, HELLO, SERVICE, Case
from simulator import ROOT

pytestmark = pytest.mark.usefixtures("allow_programs")

FOLDER = ROOT / "sim/extensions/programs"
SCHEMA = json.loads((FOLDER / "schema.json").read_text())
VALIDATOR = jsonschema.Draft7Validator(SCHEMA)


class Schema(Case):
    def accepts(self, conversation):
        lines = re.findall(r"^(?:n\d+ )?[<>] (\{.*)", conversation, re.M)
        self.assertGreater(len(lines), 6)
        for line in lines:
            self.assertTrue(VALIDATOR.is_valid(json.loads(line)), line)

    def test_right_lines(self):
        VALIDATOR.check_schema(SCHEMA)
        self.accepts((ROOT / "scenarios/guide/reference/protocol.md").read_text())
        self.service(operations=("write", "work"), faults=CRASHES[:1], duration="500ms", nodes={
            "front": {"program": SERVICE, "members": ["back"]},
            "back": {"algorithm": "endpoint", "config": {"service": "1ms"}}})
        self.play((0, 2))
        self.accepts(self.result("program.log"))

    def test_wrong_lines(self):
        for line in ([{**HELLO, **hello} for hello in wrong.HELLOS]
                     + [answer for answer, _ in wrong.ANSWERS]
                     + [{"effects": [effect]} for effect in wrong.EFFECTS]):
            self.assertFalse(VALIDATOR.is_valid(line), line)
