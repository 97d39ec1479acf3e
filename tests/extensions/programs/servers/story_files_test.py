"""The story of a server names every file that a crash has changed, those read afterwards first."""
import json
import re

import pytest

import simulator
from stories import sentences_of

pytestmark = pytest.mark.needs("programs")

# The first start changes its files without a sync. The second one exits if the ledger has no entry.
SERVER = """
if [ -e started ]; then read entry < ledger || exit 3; exec sleep 100; fi
: > started; SYNCED; sync
for i in 1 2 3 4 5 6 7 8 9; do echo x > scratch$i; rm scratch$i; echo x > other$i; done
echo 7 >> ledger
exec sleep 100
"""
FILES = re.compile(r"ledger|other\d|scratch\d")


class StoryFiles(simulator.Case):
    def test_a_file_that_has_lost_a_write(self):
        self.require_order(SERVER.replace("SYNCED", ": > ledger"))

    def test_a_file_that_is_gone(self):
        only_looks = SERVER.replace("read entry < ledger", "[ -e ledger ]")
        self.require_order(only_looks.replace("SYNCED", ":"))

    def require_order(self, script):
        (self.folder / "server.sh").write_text(script)
        scenario = {"duration": "3s",
                    "nodes": {"db": {"server": "/bin/sh server.sh", "ready": True,
                                     "file_system": "posix"}},
                    "faults": [{"at": "2s", "crash": 1, "for": "10ms"}]}
        out = self.folder / "out"
        # The seed decides what is lost. The order shows only if the ledger is not first anyway.
        for seed in range(1, 60):
            self.play(scenario, (0, 1, 2), options=f"--seed {seed}")
            traced = next(each for each in map(json.loads, (out / "trace.jsonl").open())
                          if each["what"] == "crashed")
            all_files = FILES.findall(traced["files"])
            if self.summary()["verdict"] == "violated" and all_files[0] != "ledger":
                break
        else:
            self.fail("no seed has lost the ledger and another file")
        told = next(each for each in sentences_of(out) if each["claim"]["is"] == "crashed")
        files = FILES.findall(told["text"])
        unnamed = re.search(r"(\d+) more file", told["text"])
        self.assertEqual(len(set(files)) + int(unnamed[1] if unnamed else 0), len(set(all_files)))
        kinds = [each.rstrip("123456789") for each in files]
        self.assertEqual((kinds[0], kinds), ("ledger", sorted(kinds)))
