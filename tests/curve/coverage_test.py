"""Counts how often the 95 % intervals and limits of all four commands hold the steady state.

Each command gets random queueing systems under its defaults, in three bands of load.
BALLAST_RANDOM=1..100 chooses the systems, and `pytest -s` prints the counts.
"""
import collections
import json
import math
import os
import random
from concurrent.futures import ThreadPoolExecutor

import pytest

import simulator
from differential import chosen_cases
from formulas import heavy_tail, last_true, queues, tiers, uneven

pytestmark = [pytest.mark.nightly, pytest.mark.needs("balancing")]

BANDS = {"below 70 %": (0.1, 0.7), "to 90 %": (0.7, 0.9), "above 90 %": (0.9, 0.99)}
KINDS = [queues, tiers, uneven, heavy_tail]
COMMANDS = ["sweep", "compare", "frontier", "curve"]
METRICS = "mean,p50,p99"
RATE = "workload.arrivals.poisson"


def truth(system, rate, metric):
    """In nanoseconds."""
    mean = system.mean(rate)
    if metric == "mean":
        return 1e9 * mean
    slower = {"p50": 0.5, "p99": 0.01}[metric]
    return 1e9 * math.exp(last_true(lambda power: system.tail(rate, math.exp(power)) > slower,
                                    math.log(mean / 200), math.log(mean * 30)))


def measured(command, path, rates, first_seed):
    """Returns pairs of a rate and a row with its figures."""
    texts = [f"{rate:.2f}/s" for rate in rates]
    count = {"sweep": 10, "compare": 10, "frontier": 20, "curve": 3}[command]
    options = {
        "sweep": ["--profile", "none", "--vary", f"{RATE}={','.join(texts)}"],
        "compare": ["--vary", f"{RATE}={','.join(texts)}"],
        "frontier": ["--vary", f"{RATE}={texts[0]}:{texts[1]}"],
        "curve": ["--no-plot", "--no-bottleneck"]}[command]
    rows = json.loads(simulator.ballast(
        command, path, *options, "--metrics", METRICS, "--seeds",
        f"{first_seed}..{first_seed + count - 1}", "--jobs", "1", "--json", "--out",
        path.parent / "out").stdout)["values"]
    if command == "curve":
        return [(row["offered"], row) for row in rows if not row["overloaded"]]
    return [(float(text.removesuffix("/s")), row) for text, row in zip(texts, rows, strict=True)]


def judge(command, number, folder):
    """Returns a triple of the band, the kind of figure, and whether it holds, for each figure."""
    folder.mkdir()
    draw = random.Random(number)
    system = KINDS[number % len(KINDS)](draw, folder)
    system.scenario["workload"] |= {"timeout": "10d", "retry_after": None}
    (folder / "s.json").write_text(json.dumps(system.scenario))
    band = list(BANDS.values())[number % len(BANDS)]
    rates = sorted(system.full * draw.uniform(*band) for _ in range(2))
    rates[1] = max(rates[1], rates[0] + 0.02)
    found = []
    for rate, row in measured(command, folder / "s.json", rates, 1000 * number):
        if rate >= system.full:
            continue
        name = next((name for name, (_, top) in BANDS.items() if rate < top * system.full),
                    "above 90 %")
        for metric in METRICS.split(","):
            low, high = (row[metric + "_ns"][end] for end in ("low", "high"))
            kind = "none" if low is None else "one-sided" if high is None else "two-sided"
            holds = (low or 0) <= truth(system, rate, metric) <= (high or math.inf)
            found.append((name, kind, holds))
            if not holds or kind != "two-sided":
                print(number, metric, f"{rate / system.full:.3f}", kind, holds, flush=True)
    return found


@pytest.mark.parametrize("command", COMMANDS)
def test_the_intervals_hold_in_each_band_of_load(folder, command):
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        systems = pool.map(lambda number: judge(command, number, folder / str(number)),
                           chosen_cases(range(1, 101), int))
        figures = [figure for system in systems for figure in system]
    given = collections.Counter((band, kind) for band, kind, _ in figures)
    held = collections.Counter((band, kind) for band, kind, holds in figures if holds)
    print(command, {key: f"{held[key]} of {given[key]}" for key in sorted(given)})
    for band in BANDS:
        assert held[band, "two-sided"] >= 0.9 * given[band, "two-sided"], band
    limits = [holds for _, kind, holds in figures if kind == "one-sided"]
    assert sum(limits) >= 0.9 * len(limits)
    moderate = [kind for band, kind, _ in figures if band != "above 90 %"]
    assert moderate.count("two-sided") >= 0.9 * len(moderate)
