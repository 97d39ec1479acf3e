#!/usr/bin/env python3
"""The schema of the protocol accepts real conversations and rejects wrong answers. Takes the
simulator. Exit code 77, skipped, where the package python3-jsonschema is missing."""
import json
import os
import re
import sys

import simulator
from simulator import ROOT

DEBIAN_PYTHON = "/usr/bin/python3"
try:
    import jsonschema
except ImportError:
    if sys.executable != DEBIAN_PYTHON and os.path.exists(DEBIAN_PYTHON):
        os.execv(DEBIAN_PYTHON, [DEBIAN_PYTHON, *sys.argv])
    sys.exit(77)

import wrong_answers as wrong
from program_test import CRASHES, HELLO, SERVICE, Case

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
        self.accepts((ROOT / "scenarios/guide/other-languages.md").read_text())
        self.service(operations=("write", "work"), faults=CRASHES[:1], duration="500ms", nodes={
            "front": {"program": SERVICE, "members": ["back"]},
            "back": {"algorithm": "endpoint", "config": {"service": "1ms"}}})
        self.play((0, 2))
        self.accepts(self.result("program.log"))

    def test_wrong_lines(self):
        for line in ([{**HELLO, **hello} for hello, _ in wrong.HELLOS]
                     + [answer for answer, _ in wrong.ANSWERS]
                     + [{"effects": [effect]} for effect, _ in wrong.EFFECTS]):
            self.assertFalse(VALIDATOR.is_valid(line), line)


if __name__ == "__main__":
    simulator.main()
