"""Starts the simulator for a test. Importing this takes the simulator's path from the arguments."""
import json
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest

BALLAST = str(pathlib.Path(sys.argv.pop(1)).resolve())
ROOT = pathlib.Path(__file__).resolve().parents[2]


def run(*words, **options):
    """Runs the simulator to its end. `options` are those of subprocess.run."""
    usual = {"text": True, "errors": "replace", "stdout": subprocess.PIPE,
             "stderr": subprocess.PIPE, "check": False, "timeout": 600}
    return subprocess.run([BALLAST, *map(str, words)], **{**usual, **options})


def shipped(name):
    """The scenario of this name under scenarios/, as data."""
    text = (ROOT / "scenarios" / f"{name}.json").read_text()
    return json.loads(re.sub(r"^\s*//.*", "", text, flags=re.MULTILINE))


class Case(unittest.TestCase):
    """A test that works in a folder of its own."""

    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)

    def ballast(self, words, code, *parts):
        """Requires an exit code, or one of a tuple, and parts of the output. Returns the output."""
        done = run(*shlex.split(words), cwd=self.folder)
        text = " ".join((done.stdout + done.stderr).split())
        self.assertIn(done.returncode, code if isinstance(code, tuple) else [code], text)
        for part in parts:
            self.assertIn(part, text)
        return text

    def play(self, scenario, code, *parts, options="", verb="run", **more):
        (self.folder / "s.json").write_text(json.dumps({"name": "s", **scenario, **more}))
        return self.ballast(f"{verb} s.json --out out --allow-programs {options}", code, *parts)

    def sweep(self, scenario, seeds, code, *parts, options="", **more):
        return self.play(scenario, code, *parts, verb="sweep",
                         options=f"--seeds 1..{seeds} --shrink 0s {options}", **more)

    def summary(self):
        return json.loads((self.folder / "out/summary.json").read_text())
