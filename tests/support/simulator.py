"""Starts the simulator and other programs for a test.

The working directory of each test is a folder of its own; tests/conftest.py has that fixture.
"""
import json
import os
import pathlib
import platform
import re
import shlex
import subprocess
import time
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
# CTest describes the build in three variables. Without them, the release build is tested.
BALLAST = os.path.realpath(os.environ.get("BALLAST_BINARY", ROOT / "build/release/ballast"))
COMPILER = os.environ.get("BALLAST_COMPILER", "c++")
# The parts and the optional libraries that this build lacks, as in "paxos,programs,yaml".
ABSENT = os.environ.get("BALLAST_ABSENT", "").split(",")
if platform.machine() != "x86_64":
    ABSENT.append("host")  # The host of threads and real servers exists only for x86-64.
BUILD = pathlib.Path(BALLAST).parent


def call(*words, code=0, env=None, **options):
    """Runs a program to its end, and returns its subprocess.CompletedProcess.

    `code` is the required exit code, a tuple of allowed ones, or None for any. `env` adds to the
    environment, and `options` are those of subprocess.run. The test is skipped if Ballast says
    that it needs a part that this build lacks.
    """
    words = [str(word) for word in words]
    usual = {"text": True, "errors": "replace", "stdout": subprocess.PIPE,
             "stderr": subprocess.PIPE, "timeout": 600}
    if "input" not in options:
        usual["stdin"] = subprocess.DEVNULL  # Otherwise Ballast could ask the terminal for consent.
    done = subprocess.run(words, env={**os.environ, **(env or {})}, check=False,
                          **{**usual, **options})
    part = re.search(r"needs the part (\w+)", str(done.stderr))
    if part and part[1] in ABSENT:
        raise unittest.SkipTest(part[0])
    if code is not None and done.returncode not in (code if isinstance(code, tuple) else [code]):
        raise AssertionError(f"{shlex.join(words)}\nexit code {done.returncode}, expected {code}\n"
                             f"{done.stdout or ''}{done.stderr or ''}")
    return done


def ballast(*words, **options):
    """Runs the simulator under test as call() does."""
    return call(BALLAST, *words, **options)


def refusal(*words, code=64, **options):
    """Runs a command with --json, requires exactly one error, and returns that error as data."""
    (error,) = json.loads(ballast(*words, "--json", code=code, **options).stdout)["errors"]
    return error


def wait_for_file(process, pattern, other_than=()):
    """Returns a path under the working directory that matches, once the process has created it.

    Tests wait in this way, and not for a fixed time, because a busy machine may delay either side.
    """
    while process.poll() is None:
        for path in pathlib.Path.cwd().glob(pattern):
            if path not in other_than:
                return path
        time.sleep(0.01)
    raise AssertionError(f"exit code {process.returncode} before {pattern} appeared")


def one_line(done):
    """Returns both outputs of a process with single spaces, so that line breaks do not matter."""
    return " ".join((done.stdout + done.stderr).split())


def settings(values, paths):
    """Returns a --set option for each value. `paths` maps short keys to paths in the scenario."""
    return [f"--set={paths.get(key, key)}={json.dumps(value)}" for key, value in values.items()]


def shipped(name):
    """Returns the scenario of this name under scenarios/, as data."""
    text = (ROOT / "scenarios" / f"{name}.json").read_text()
    return json.loads(re.sub(r"^\s*//.*", "", text, flags=re.MULTILINE))


class Case(unittest.TestCase):
    """The base of the test classes that start the simulator. They work in `self.folder`."""

    ballast = staticmethod(ballast)

    def command(self, line, code, *parts, **options):
        """Runs a command line, requires an exit code and parts of the output, and returns the
        output in one line."""
        text = one_line(ballast(*shlex.split(line), code=code, **options))
        for part in parts:
            self.assertIn(part, text)
        return text

    def play(self, scenario, code, *parts, options="", verb="run", **more):
        """Writes a scenario with the further members `more` to s.json, and runs it into out/."""
        (self.folder / "s.json").write_text(json.dumps({"name": "s", **scenario, **more}))
        return self.command(f"{verb} s.json --out out --allow-programs {options}", code, *parts)

    def sweep(self, scenario, seeds, code, *parts, options="", **more):
        """Sweeps a scenario over the seeds from 1 to `seeds`, without shrinking."""
        return self.play(scenario, code, *parts, verb="sweep",
                         options=f"--seeds 1..{seeds} --shrink 0s {options}", **more)

    def summary(self):
        return json.loads((self.folder / "out/summary.json").read_text())
