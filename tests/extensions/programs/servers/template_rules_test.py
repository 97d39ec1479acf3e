"""Draws random templates, runs them under random faults, and judges each run by the rules of the
format. The judge reads only the history and the recorded faults."""
import dataclasses
import itertools
import json
import math
import random

import pytest

from python_server import PYTHON, ServerCase, commands_group, shell, template

pytestmark = pytest.mark.area

DRIVERS = {"parallel_driver", "serial_driver", "singleton_driver"}
FINALS = {"eventually", "finally"}
KINDS = sorted({"first", "anytime", *DRIVERS, *FINALS})
MAY_OVERLAP = [{"parallel_driver"}, {"anytime"}, *({"anytime", each} for each in DRIVERS)]


@dataclasses.dataclass
class Start:
    kind: str
    time: int
    first_line: int  # This and the next are places in the history.
    last_line: float = math.inf
    end: float = math.inf
    outcome: str = "open"


def random_scenario(draw):
    kinds = [*draw.choices(KINDS, k=draw.randint(2, 7)), draw.choice(sorted(DRIVERS))]
    groups = [{}, {}]
    for i, kind in enumerate(kinds):
        draw.choice(groups)[f"{kind}_{i}"] = f"sleep {draw.choice([0, 0.05, 0.4, 1.5])}"
    workload = {"template": "tests", "at_once": draw.randint(1, 6)}
    if draw.random() < 0.3:
        names = [f"{kind}_{i}" for i, kind in enumerate(kinds) if kind not in {"first", *FINALS}]
        workload["script"] = [{"at": f"{draw.randrange(5000)}ms", "custom": draw.choice(names)}
                              for _ in range(12)]
    else:
        workload["arrivals"] = {draw.choice(["poisson", "periodic"]): "4/s"}
    return set(kinds), {"duration": "6s", "workload": workload, "nodes": {
        "a": commands_group(groups[0], count=2, max_timeout="300ms"),
        "b": commands_group(groups[1], spared=True, max_timeout="300ms"),
        "c": shell(max_timeout="300ms")}}


class Rules(ServerCase):
    def lines(self, name):
        return [json.loads(line) for line in (self.folder / "out" / name).read_text().splitlines()]

    def starts(self):
        by_number = {}
        for line in self.lines("history.jsonl"):
            kind = line["f"].rsplit("_", 1)[0]
            start = by_number.setdefault(line["value"], Start(kind, line["time"], line["index"]))
            if line["type"] != "invoke":
                start.last_line, start.end = line["index"], line["time"]
                start.outcome = line["type"]
        return list(by_number.values())

    def judge_order(self, kinds, starts, at_once):
        for earlier, later in itertools.combinations(starts, 2):
            if later.first_line < earlier.last_line:
                self.assertIn({earlier.kind, later.kind}, MAY_OVERLAP)
        for start in starts:
            self.assertLessEqual(sum(each.first_line <= start.first_line < each.last_line
                                     for each in starts if each.kind == start.kind), at_once)
        order = [each.kind for each in starts]
        self.assertEqual([i for i, kind in enumerate(order) if kind == "first"],
                         [0] if "first" in kinds else [])
        self.assertFalse(FINALS & set(order[:-1]))
        if "singleton_driver" in order:
            self.assertEqual(sum(kind in DRIVERS for kind in order), 1)
        if "finally" in order:
            self.assertEqual({each.outcome for each in starts}, {"ok"})
        if self.summary()["verdict"] == "held":
            self.assertTrue(DRIVERS & set(order))
            self.assertEqual(order[-1] in FINALS, bool(FINALS & kinds))

    def judge_faults(self, starts):
        changes = {"crashed", "paused", "resumed", "cut", "healed", "imposed", "lifted"}
        times = [each["time"] for each in self.lines("trace.jsonl") if each.get("what") in changes]
        for start in starts:
            if start.kind == "first":
                self.assertGreaterEqual(min(times, default=math.inf), start.end)
            if start.kind in FINALS:
                self.assertLess(max(times, default=0), start.time)
        return len(times)

    def judge(self, seeds):
        seen, faults = set(), 0
        for seed in seeds:
            kinds, scenario = random_scenario(random.Random(seed))
            self.play(scenario, (0, 2), options=f"--profile default --seed {seed}")
            starts = self.starts()
            self.judge_order(kinds, starts, scenario["workload"]["at_once"])
            faults += self.judge_faults(starts)
            self.assertEqual(sum(each["runs"] for each in self.summary()["commands"]), len(starts))
            self.command("replay out --allow-programs", (0, 2))
            seen |= {each.kind for each in starts}
        self.assertEqual(sorted(seen), KINDS)
        self.assertGreater(faults, len(seeds))

    def test_random_templates_keep_the_rules(self):
        self.judge(range(1, 13))

    @pytest.mark.long
    def test_many_more_do(self):
        self.judge(range(100, 300))


class Gaps(ServerCase):
    def test_a_gap_excuses_a_command_only_until_that_has_succeeded_in_spite_of_it(self):
        probe = f"{PYTHON} -c 'import ctypes; ctypes.CDLL(None).syscall(163, 0)'\n"
        for ending, code in ("exit 1", 2), ("[ ! -e ran ] || exit 1; : >ran", 1):
            self.play(template({"serial_driver_a": probe + ending}), code, duration="9s")
