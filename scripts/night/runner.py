"""Runs steps one after the other within one budget of time."""
import contextlib
import dataclasses
import math
import os
import shlex
import signal
import subprocess
import time
import traceback
import typing

SKIPPED = 77  # the exit code of a test whose tool is missing
MEANINGS = {2: "inconclusive", 4: "not deterministic", 70: "internal error"}


class Failed(Exception):
    """The step does not pass."""


class Skipped(Exception):
    """The step needs a tool that this machine lacks."""


@dataclasses.dataclass
class Step:
    name: str
    work: typing.Callable  # takes the night and a Job, and may return a remark
    cost: float  # estimated seconds on two cores; the least if the step has a weight
    weight: int = 0  # the step's share of the spare time; 0 for a step of fixed size
    programs: tuple = ()  # the targets of the release build that the step runs


def end(process):
    """Ends a process group. SIGTERM comes first, so that ninja can end the groups of its jobs."""
    with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
        os.killpg(process.pid, signal.SIGTERM)
        process.wait(1)
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


class Job:
    """A step at work: its log, the time that it may fill, and its limit."""

    def __init__(self, log, share, limit):
        self.log, self.limit, self.begun = log, limit, time.monotonic()
        self.share = 0.8 * share  # the rest is for work that was begun in time
        log.write_text("")

    def spent(self):
        return time.monotonic() - self.begun

    def left(self):
        return self.share - self.spent()

    def note(self, line):
        with self.log.open("a", encoding="utf-8") as log:
            print(line, file=log)

    def call(self, *words, within=math.inf, **variables):
        """Runs a command with these environment variables, and returns its exit code."""
        limit = min(within, self.limit - self.spent())
        words = [str(word) for word in words]
        variables = {name: str(value) for name, value in variables.items()}
        self.note("$ " + shlex.join([*map("=".join, variables.items()), *words]))
        with self.log.open("ab") as log:
            process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                       env=os.environ | variables, start_new_session=True)
        try:
            return process.wait(limit)
        except subprocess.TimeoutExpired:
            raise Failed(f"ran over its limit of {about(limit)}") from None
        finally:
            end(process)

    def run(self, *words, **variables):
        """Runs a command that must succeed."""
        code = self.call(*words, **variables)
        if code == SKIPPED:
            raise Skipped(f"a tool is missing; log: {self.log}")
        if code != 0:
            raise Failed(f"{os.path.basename(words[0])}: {meaning(code)}")

    def grow(self, work, size, most=10**9):
        """Calls work(size), then again with larger sizes while time is left. Returns the last."""
        while True:
            begun = self.spent()
            work(size)
            fits = int(0.8 * size * self.left() / (self.spent() - begun))
            if size == most or fits < min(2 * size, most):
                return size
            size = min(fits, 30 * size, most)  # a short measurement does not reach far


def meaning(code):
    return f"ended by signal {-code}" if code < 0 else MEANINGS.get(code, f"exit code {code}")


def about(seconds):
    return f"{seconds:.0f} s" if seconds < 100 else f"{seconds / 60:.0f} min"


def attempt(step, night, job):
    """Returns the outcome of a step, and a remark."""
    try:
        return "passed", step.work(night, job)
    except Skipped as reason:
        return "skipped", reason
    except Failed as reason:
        return "FAILED", f"{reason}; log: {job.log}"
    except Exception as error:  # one broken step must not end the night
        job.note(traceback.format_exc())
        return "FAILED", f"{error!r}; log: {job.log}"


def run_steps(steps, night, budget, named):
    """Returns the exit code. With `named`, a step that the budget does not hold is a failure.

    Steps of fixed size run first, the cheapest first. Unless the user named them, they start only
    within the first half of the budget. The other steps share the rest by weight.
    """
    deadline, outcomes = time.monotonic() + budget, []
    waiting = sorted(steps, key=lambda step: (True, 0) if step.weight else (False, step.cost))
    while waiting:
        step, left = waiting.pop(0), deadline - time.monotonic()
        # A later step keeps its least time, if the budget holds that too.
        later, free = [], left - (step.cost if step.weight else 0)
        for each in waiting:
            if each.weight and each.cost <= free:
                later.append(each)
                free -= each.cost
        if step.weight:
            share = step.cost + free * step.weight / sum(each.weight for each in (step, *later))
            limit = min(2 * share + 60, step.cost + free)
        else:
            share = free if named else min(free, left - budget / 2)
            limit = min(3 * step.cost, free)
        if share < step.cost:
            outcomes.append("FAILED" if named else "skipped")
            print(f"{outcomes[-1]}: {step.name}: not run: needs about {about(step.cost)}")
            continue
        job = Job(night.out / f"{step.name}.log", share, limit)
        outcome, remark = attempt(step, night, job)
        outcomes.append(outcome)
        print(f"{outcome}: {step.name} ({about(job.spent())})" + (f": {remark}" if remark else ""),
              flush=True)
    passed, failed, skipped = map(outcomes.count, ("passed", "FAILED", "skipped"))
    print(f"{passed} passed, {failed} failed, {skipped} skipped")
    return 1 if failed or not passed else 0
