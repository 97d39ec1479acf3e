"""Starts the simulator and other programs for a test.

The working directory of each test is a folder of its own; tests/conftest.py has that fixture.
"""
import contextlib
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


def absent_parts_in(errors):
    """Returns the absent parts that are named in the errors which point to BALLAST_PARTS."""
    return [word for line in errors.splitlines() if "BALLAST_PARTS" in line
            for word in re.findall(r"\w+", line) if word in ABSENT]


def call(*words, code=0, env=None, **options):
    """Runs a program to its end, and returns its subprocess.CompletedProcess.

    `code` is the required exit code, a tuple of allowed ones, or None for any. `env` adds to the
    environment, and `options` are those of subprocess.run. The test is skipped if Ballast says
    that it needs a part that this build lacks.
    """
    words = [str(word) for word in words]
    usual = {"text": True, "errors": "replace", "stdout": subprocess.PIPE,
             "stderr": subprocess.PIPE, "timeout": 3000}
    if "input" not in options:
        usual["stdin"] = subprocess.DEVNULL  # Otherwise Ballast could ask the terminal for consent.
    done = subprocess.run(words, env={**os.environ, **(env or {})}, check=False,
                          **{**usual, **options})
    if absent := absent_parts_in(str(done.stderr)):
        raise unittest.SkipTest(f"this build lacks {absent[0]}")
    if code is not None and done.returncode not in (code if isinstance(code, tuple) else [code]):
        raise AssertionError(f"{shlex.join(words)}\nexit code {done.returncode}, expected {code}\n"
                             f"{done.stdout or ''}{done.stderr or ''}")
    return done


def ballast(*words, **options):
    """Runs the simulator under test as call() does."""
    return call(BALLAST, *words, **options)


@contextlib.contextmanager
def started(*words, **options):
    """Starts the simulator with pipes for its text, and kills it at the end of the block."""
    with subprocess.Popen([BALLAST, *map(str, words)], text=True, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE, **options) as process:
        try:
            yield process
        finally:
            process.kill()


def refusal(*words, code=64, **options):
    """Runs a command with --json, requires exactly one error, and returns that error as data."""
    (error,) = json.loads(ballast(*words, "--json", code=code, **options).stdout)["errors"]
    return error


def merge_refusals(*words, **options):
    """Requires that `ballast merge` refuses, and returns the code and the part of each reason."""
    result = json.loads(ballast("merge", *words, "--json", code=2, **options).stdout)
    return [(each["code"], each.get("values", {}).get("part")) for each in result["reasons"]]


def require_entry(entries, text_key, *values, **fields):
    """Returns the first entry that has these fields, and all `values` in its text.

    The values are names and numbers. A test should not pass a phrase.
    """
    for entry in entries:
        if fields.items() <= entry.items() and all(v in entry[text_key] for v in values):
            return entry
    raise AssertionError(f"nothing with {fields} and {values} in {entries}")


def require_error(errors, code, *values, **fields):
    """Returns the first error with this code, these values in its message, and fields such as
    `line` or `suggestion`."""
    return require_entry(errors, "message", *values, code=code, **fields)


def violations_in(folder):
    """Returns the first violation of the run in this folder, or of each failure of a sweep."""
    folder = pathlib.Path(folder)
    summary = json.loads((folder / "summary.json").read_text())
    if "violations" in summary:
        return summary["violations"][:1]
    return [violation for failure in summary["failures"] if failure.get("directory")
            for violation in violations_in(folder / failure["directory"])]


def require_violation(folder, check, *values, **fields):
    """Returns the one of violations_in(folder) that has this property, these values in its
    sentence, and fields such as `code` or `node`."""
    return require_entry(violations_in(folder), "sentence", *values, property=check, **fields)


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

    def command_json(self, line, code, **options):
        """Runs a command line with --json, requires an exit code, and returns the document."""
        return json.loads(ballast(*shlex.split(line), "--json", code=code, **options).stdout)

    def command_error(self, line, code, error, /, *values, **fields):
        """Runs a command line with --json, requires the exit code and an error as require_error()
        does, and returns that error."""
        done = ballast(*shlex.split(line), "--json", code=code)
        document = json.loads(done.stdout)
        errors = [each for part in (document, *document.get("files", []))
                  for each in part.get("errors", [])]
        return require_error(errors, error, *values, **fields)

    def play_error(self, scenario, error, *values, code=65, options="", verb="run", **more):
        """Requires that play() ends with this error, and returns it as command_error() does."""
        (self.folder / "s.json").write_text(json.dumps({"name": "s", **scenario, **more}))
        return self.command_error(f"{verb} s.json --out out --allow-programs {options}", code,
                                  error, *values)

    def require_violation(self, check, *values, **fields):
        """Requires this violation of the last play() or sweep(), and returns it, as in
        `self.require_violation("linearizable", "n2", code="stale_read")`."""
        return require_violation(self.folder / "out", check, *values, **fields)

    def summary(self):
        return json.loads((self.folder / "out/summary.json").read_text())
