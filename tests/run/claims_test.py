"""No command passes a system that breaks a claim, or accuses its unbroken twin.

Each case adds a distraction to a system of claim_cases.py. BALLAST_FIRST_CASE draws other cases.
"""
import json
import os
import pathlib
import random

import pytest

from claim_cases import BUILDERS, asserts, double_bill, shell
from simulator import ballast

pytestmark = [pytest.mark.gate, pytest.mark.usefixtures("allow_programs"),
              pytest.mark.needs("host", "raft", "paxos", "balancing")]

FIRST_CASE = int(os.environ.get("BALLAST_FIRST_CASE", "0"))
EXIT_CODES = {True: (1, 2, 3), False: (0, 2)}  # The key says whether the system is broken.
SWEEP = ["--shrink", "0s", "--jobs", "1", "--trace", "none", "--quiet"]


def add_other_group(scenario, *lines):
    """Adds nodes that have no part in the workload. Only a server can run beside a server."""
    if any("server" in group for group in scenario["nodes"].values()):
        scenario["nodes"]["other"] = shell(*lines, spared=True)
    else:
        scenario["workload"].setdefault("target", next(iter(scenario["nodes"])))
        scenario["nodes"]["other"] = {"count": 3, "algorithm": "raft"}


def distract(system, draw):
    """Changes the scenario in a way that has nothing to do with its flaw, and returns options."""
    scenario = system.scenario
    kind = draw.choice(["nothing", "group", "fault", "fault", "known", "cut", "budget"])
    if kind == "group":
        add_other_group(scenario)
    elif kind == "fault":
        add_other_group(scenario)
        lying_disk = {"lying_disk": {"nodes": "other", "bounded": False}}
        fault = draw.choice([{"pause": "other"}, lying_disk])
        scenario.setdefault("faults", []).append({"at": "10ms", "for": "50ms", **fault})
    elif kind == "known" and "server" in next(iter(scenario["nodes"].values())):
        add_other_group(scenario, asserts("old bug", False))
        scenario.setdefault("known_failures", []).append("assertion: old bug")
    elif kind == "cut":
        return ["--until", f"{system.earliest_cut + draw.randrange(3000)}ms"]
    elif kind == "budget":
        scenario["budget"] = {"events": draw.choice([1000, 3000])}
    return []


def save(scenario, name="s"):
    pathlib.Path(f"{name}.json").write_text(json.dumps(scenario), encoding="utf-8")
    return f"{name}.json"


def sweep(file, options, draw, codes):
    first = draw.randint(1, 10**6)
    words = ["sweep", file, "--seeds", f"{first}..{first + 2}", *SWEEP, *options]
    if draw.random() < 0.7:
        return ballast(*words, "--out", "out", code=codes).returncode
    for shard in "12":
        ballast(*words, "--shard", f"{shard}/2", "--out", f"part{shard}")
    return ballast("merge", "part1", "part2", "--out", "out", "--quiet", code=codes).returncode


def play_system(draw, is_broken):
    system = draw.choice(BUILDERS)(draw, is_broken)
    options = distract(system, draw)
    file = save(system.scenario)
    if system.shows_in_each_run and draw.random() < 0.4:
        return ballast("run", file, "--trace", "none", "--out", "out", *options,
                       code=EXIT_CODES[is_broken]).returncode
    if not system.bears_random_faults:
        options += ["--profile", "none"]
    return sweep(file, options, draw, EXIT_CODES[is_broken])


def play_kept_failure(draw, is_broken):
    """The bug comes back, and only the kept failure has the fault that shows it."""
    def write(name, has_bug, **changes):
        scenario = double_bill(random.Random(0), has_bug).scenario | changes
        app = scenario["nodes"]["app"]
        pathlib.Path(f"{name}.sh").write_text("\n".join(app.pop("files")["app.sh"]), "utf-8")
        app |= {"server": f"sh {name}.sh", "real_files": [f"{name}.sh"]}
        return save(scenario, name)

    ballast("run", write("app", True), "--out", "found", code=1)
    write("app", False)
    ballast("replay", "found", "--fixed", "--keep", draw.choice(["tests/corpus", "tests/corpus/a"]))
    for path in "app.json", "app.sh":
        os.remove(path)
    file = write(draw.choice(["app", "billing"]), is_broken, faults=[])
    if draw.random() < 0.5:
        os.chdir("tests")
        file = f"../{file}"
    return sweep(file, ["--profile", "none"], draw, EXIT_CODES[is_broken])


def play(case, is_broken):
    draw = random.Random(case)
    return (play_kept_failure if draw.random() < 0.08 else play_system)(draw, is_broken)


def require_right_verdicts(cases, folder):
    passed_twins = 0
    for case in cases:
        for is_broken in True, False:
            place = folder / f"{case}-{is_broken}"
            place.mkdir()
            os.chdir(place)
            print("case", case, "broken" if is_broken else "twin")
            passed_twins += play(case, is_broken) == 0
    # A simulator that never decides would satisfy both lists of exit codes.
    assert passed_twins > len(cases) / 2


def test_a_few_cases(folder):
    require_right_verdicts(range(FIRST_CASE, FIRST_CASE + 20), folder)


@pytest.mark.long
@pytest.mark.parametrize("block", range(20))
def test_a_thousand_cases(block, folder):
    first = FIRST_CASE + 50 * block
    require_right_verdicts(range(first, first + 50), folder)
