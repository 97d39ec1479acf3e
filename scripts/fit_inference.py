#!/usr/bin/env python3
"""Fits the step of an inference_server to measured requests.

A step lasts step + prompt_token * (prompt tokens computed) + running_request * (requests in it).
The file has a header, and a row for every request that the servers handled:

  first_token, last_token       when the tokens came, in seconds on one clock
  prompt_tokens, answer_tokens  the lengths
  cached_tokens                 the part of the prompt that the cache held; optional
  server                        any name, if the file covers several equal servers; optional

Other columns are ignored. A request that failed has no last_token. Measure under a load that
varies, so that requests overlap and batches differ in size.
"""
# The method. Between two events (a first or a last token) a known number k of requests is decoding.
# If that interval lasts t and completes P prompt tokens, it holds
#     (t - prompt_token * P) / (step + running_request * k)
# steps. From the first token of an answer to its last, the steps must add up to its length less 1.
# For a given ratio running_request / step this equation is linear, so a search over the ratio
# surrounds a least-squares fit. Waiting in a queue does not enter. Cauchy weights discount
# preempted requests, and a jackknife over spans of time gives the intervals.
import argparse
import csv
import difflib
import json
import math
import statistics
import sys
from collections import namedtuple

NEEDED = ("first_token", "last_token", "prompt_tokens", "answer_tokens")
PARAMETERS = ("step", "prompt_token", "running_request")
FEWEST_REQUESTS = 30
SPANS, STUDENT = 6, 2.571  # of the jackknife, and the 97.5 % quantile of t for SPANS - 1
MAX_MISTAKES = 20

Request = namedtuple("Request", "server first last computed answer")


class Unusable(Exception):
    """The measurements allow no fit; each argument is a line that says why."""


def parse_row(row, mistakes):
    """Returns the request, or adds to the mistakes."""
    values = []
    for name in (*NEEDED, "cached_tokens"):
        text = row.get(name) or ("" if name in NEEDED else "0")
        try:
            value = float(text)
        except ValueError:
            value = math.nan
        if name.endswith("tokens") and not (0 <= value < 1e9 and value.is_integer()):
            mistakes.append(f"{name} is {text!r}; expected a whole number, such as 512")
        elif not abs(value) < 1e11:
            mistakes.append(f"{name} is {text!r}; expected seconds, such as 12.0415")
        values.append(value)
    first, last, prompt, answer, cached = values
    if last < first:
        mistakes.append("last_token is before first_token; expected two times on one clock")
    if cached > prompt >= 0:
        mistakes.append("cached_tokens exceeds prompt_tokens; expected a part of the prompt")
    return Request(row.get("server") or "", first, last, prompt - cached, answer)


def read(path):
    """Returns the finished requests, and the number of the others."""
    requests, unfinished, mistakes = [], 0, []
    with open(path, encoding="utf-8-sig", errors="replace", newline="") as file:
        rows = csv.DictReader(file, skipinitialspace=True)
        header = rows.fieldnames or []
        for name in (name for name in NEEDED if name not in header):
            close = difflib.get_close_matches(name, set(header) - set(NEEDED), 1)
            mistakes.append(f"{path}:1: the column {name} is missing; "
                            + (f"is it {close[0]!r}?" if close else "--help lists the columns"))
        for row in [] if mistakes else rows:
            if row["last_token"] == "":
                unfinished += 1
                continue
            own = []
            requests.append(parse_row(row, own))
            mistakes += [f"{path}:{rows.line_num}: {each}" for each in own]
    if len(mistakes) > MAX_MISTAKES:
        mistakes[MAX_MISTAKES:] = [f"and {len(mistakes) - MAX_MISTAKES} more mistakes"]
    if mistakes:
        raise Unusable(*mistakes)
    return requests, unfinished


class Timeline:
    """The intervals between the events of each server, and those that each answer spans."""

    def __init__(self, requests):
        events = sorted({(r.server, at) for r in requests for at in (r.first, r.last)})
        index = {event: i for i, event in enumerate(events)}
        joining, prompts = [0] * len(events), [0] * len(events)
        self.answers = []  # (first event, last event, steps), in the order of time
        for r in sorted(requests, key=lambda r: r.first):
            first, last = index[r.server, r.first], index[r.server, r.last]
            joining[first] += 1
            joining[last] -= 1
            prompts[first] += r.computed
            if r.answer > 1 and last > first:
                self.answers.append((first, last, r.answer - 1))
        self.intervals = []  # (seconds, prompt tokens, requests decoding) before each event
        running = 0
        for i, (_, at) in enumerate(events):
            self.intervals.append((at - events[i - 1][1] if running else 0, prompts[i], running))
            running += joining[i]

    def equations(self, ratio):
        """(t, p, steps) for each answer, such that t - prompt_token * p = step * steps."""
        times, prompts, time, prompt = [], [], 0, 0
        for seconds, tokens, running in self.intervals:
            slowdown = 1 + ratio * running
            times.append(time := time + seconds / slowdown)
            prompts.append(prompt := prompt + tokens / slowdown)
        return [(times[last] - times[first], prompts[last] - prompts[first], steps)
                for first, last, steps in self.answers]

    def errors(self, step, prompt_token, running_request):
        """How many steps too many the parameters put into each answer."""
        return [(t - prompt_token * p) / step - steps
                for t, p, steps in self.equations(running_request / step)]


def least_squares(timeline, weights, ratio):
    """Returns the weighted sum of the squared errors, and the best parameters with this ratio."""
    tt = tp = pp = ts = ps = ss = 0
    for w, (t, p, s) in zip(weights, timeline.equations(ratio)):
        tt, tp, pp = tt + w * t * t, tp + w * t * p, pp + w * p * p
        ts, ps, ss = ts + w * t * s, ps + w * p * s, ss + w * s * s
    determinant = tt * pp - tp * tp
    if determinant <= 1e-9 * tt * pp:
        raise Unusable("the requests do not tell the cost of prompts from that of steps; "
                       "measure at a load at which prompts arrive while other requests decode")
    per_token = max(0, (ts * tp - ps * tt) / determinant)  # no cost is negative
    per_second = (ts + per_token * tp) / tt
    return (ss - per_second * ts + per_token * ps,
            (1 / per_second, per_token / per_second, ratio / per_second))


def best_parameters(timeline, weights):
    """Searches the logarithm of the ratio: on a grid, then in ever smaller steps."""
    def at(power):
        return (*least_squares(timeline, weights, 10 ** power), power)

    best = min(at(power) for power in range(-6, 2))
    for halvings in range(1, 12):
        best = min(best, at(best[2] - 0.5 ** halvings), at(best[2] + 0.5 ** halvings))
    return best[1]


def fit(timeline):
    """Returns the parameters and the half-widths of their 95 % intervals, in seconds."""
    count = len(timeline.answers)
    if count < FEWEST_REQUESTS:
        raise Unusable(f"{count} requests have two tokens or more; "
                       f"expected at least {FEWEST_REQUESTS}")
    weights = [1] * count
    for _ in range(6):
        parameters = best_parameters(timeline, weights)
        errors = timeline.errors(*parameters)
        usual = 3.5 * statistics.median(map(abs, errors)) + 1e-3
        weights = [1 / (1 + (error / usual) ** 2) for error in errors]
    without = [best_parameters(timeline, [w * (i * SPANS // count != span)
                                          for i, w in enumerate(weights)]) for span in range(SPANS)]
    return parameters, [STUDENT * math.sqrt(SPANS - 1) * statistics.pstdev(values)
                        for values in zip(*without)]


def report(path):
    requests, unfinished = read(path)
    timeline = Timeline(requests)
    parameters, halves = fit(timeline)
    errors = sorted(abs(error) / steps for error, (_, _, steps)
                    in zip(timeline.errors(*parameters), timeline.answers))
    p50, p90 = errors[len(errors) // 2], errors[len(errors) * 9 // 10]
    warnings = [f"{name} is poorly determined; measure longer, at low and at high load"
                for name, value, half in zip(PARAMETERS, parameters, halves)
                if half > value / 4 or value < 1e-6 * parameters[0]]
    if unfinished:
        warnings.append("the work for unfinished requests is unknown, and inflates the costs")
    if p90 > 0.1:
        warnings.append("the model fits poorly; look for preemptions, missing requests, and "
                        "missing columns cached_tokens and server")
    return {"requests": len(requests) + unfinished, "unfinished": unfinished,
            "largest_batch": max(running for _, _, running in timeline.intervals),
            "config": {name: f"{value * 1e9:.0f}ns" for name, value in zip(PARAMETERS, parameters)},
            "half_width_ns": {name: round(half * 1e9) for name, half in zip(PARAMETERS, halves)},
            "error": {"p50": round(p50, 6), "p90": round(p90, 6)}, "warnings": warnings}


def as_text(found):
    return "\n".join([
        "{requests:,} requests, {unfinished:,} unfinished, batches of up to {largest_batch}; "
        "95 % intervals".format(**found),
        *(f"  {name:16} {int(value[:-2]) / 1e3:,.1f} us +- "
          f"{found['half_width_ns'][name] / 1e3:,.1f} us"
          for name, value in found["config"].items()),
        f"  {'error':16} p50 {found['error']['p50'] * 100:.2f} %, "
        f"p90 {found['error']['p90'] * 100:.2f} % in the steps of an answer",
        *("WARNING  " + warning for warning in found["warnings"]),
        '"config": ' + json.dumps(found["config"])])


def main():
    parser = argparse.ArgumentParser(prog="scripts/fit_inference.py", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("file", metavar="REQUESTS.csv")
    parser.add_argument("--json", action="store_true", help="print the result as JSON")
    try:
        options = parser.parse_args()
        found = report(options.file)
    except SystemExit as stop:
        return 64 if stop.code else 0
    except OSError as error:
        print(f"{options.file}: cannot be read: {error.strerror}", file=sys.stderr)
        return 66
    except (Unusable, csv.Error) as why:
        print(*why.args, sep="\n", file=sys.stderr)
        return 65
    print(json.dumps(found, indent=2) if options.json else as_text(found))
    return 0


if __name__ == "__main__":
    sys.exit(main())
