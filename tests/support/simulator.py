"""Starts the simulator for a test. Importing this takes the simulator's path from the arguments."""
import json
import os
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
COMPILER = os.environ.get("BALLAST_COMPILER", "c++")
# The parts and the optional libraries that this build lacks, as in "paxos,programs,yaml".
ABSENT = os.environ.get("BALLAST_ABSENT", "").split(",")
os.environ["PATH"] += os.pathsep + str(ROOT / "build/tools")


def run(*words, **options):
    """Runs the simulator to its end. `options` are those of subprocess.run."""
    usual = {"text": True, "errors": "replace", "stdout": subprocess.PIPE,
             "stderr": subprocess.PIPE, "check": False, "timeout": 600}
    done = subprocess.run([BALLAST, *map(str, words)], **{**usual, **options})
    part = re.search(r"needs the part (\w+)", str(done.stderr))
    if part and part[1] in ABSENT:
        raise unittest.SkipTest(part[0])
    return done


def needs(*parts):
    """Skips a class or a method in a build without these parts. run() does so by itself if Ballast
    names the part."""
    return unittest.skipIf(set(parts) & set(ABSENT), f"needs the part {', '.join(parts)}")


def needs_tool(program, option):
    return unittest.skipUnless(shutil.which(program), f"scripts/setup {option} installs {program}")


def long(test):
    """Marks a class or a method that takes more than a few seconds: `scripts/test --long`."""
    test.tier = "long"
    return test


def nightly(test):
    """Marks a class that runs only if it is named, as scripts/nightly does."""
    test.tier = "nightly"
    return test


class Loader(unittest.TestLoader):
    def getTestCaseNames(self, case):
        """BALLAST_TIER chooses the fast or the long tests; without it, both run."""
        wanted = os.environ.get("BALLAST_TIER", "fast long").split()
        if case.__name__ in sys.argv:
            wanted += ["nightly"]
        return [name for name in super().getTestCaseNames(case)
                if getattr(getattr(case, name), "tier", getattr(case, "tier", "fast")) in wanted]


def main():
    """Runs the tests of a file. Exit code 77 says that all of them were skipped."""
    result = unittest.main(exit=False, testLoader=Loader()).result
    print(*(f"skipped {test}: {why}" for test, why in result.skipped), sep="\n")
    failed = not result.wasSuccessful() or result.testsRun == 0
    sys.exit(1 if failed else 77 if len(result.skipped) == result.testsRun else 0)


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
