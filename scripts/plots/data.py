"""Reads what `ballast run`, `sweep`, `compare`, `frontier` and `curve` wrote."""
import csv
import io
import itertools
import json
import math
import os
import pathlib
import re
from dataclasses import dataclass, field, replace
from typing import Any

NO_NUMBER = (None, "", "failed")
FEW_OPEN = 0.01  # every run ends with some open requests; a larger share may be a backlog

LOWER_LIMIT = "lower limit"
NOT_SETTLED = "not settled"

UNITS = {"ns": 1e-9, "us": 1e-6, "ms": 1e-3, "s": 1.0, "m": 60.0, "h": 3600.0, "d": 86400.0}

# For each result of an earlier version, a folder with those of its files that `ballast` has
# upgraded to the present format.
UPGRADED: dict[str, str] = {}


class NoData(Exception):
    """The requested plot cannot be drawn; the message says why."""


def seconds(text):
    """"1.5s" -> 1.5"""
    number, unit = re.fullmatch(r"(-?[\d.]+)([a-z]+)", text).groups()
    return float(number) * UNITS[unit]


def number(text):
    """The value of "300/s", "5%", "150ms", "1/50" or "0.02"; None for words."""
    rate = re.fullmatch(r"([\d.]+)/([\d.]*)([a-z]+)", text)
    if rate and rate[3] in UNITS:
        return float(rate[1]) / (float(rate[2] or 1) * UNITS[rate[3]])
    span = re.fullmatch(r"(-?[\d.]+)([a-z]+)", text)
    if span and span[2] in UNITS:
        return seconds(text)
    share = re.fullmatch(r"(-?[\d.]+)%", text)
    if share:
        return float(share[1]) / 100
    ratio = re.fullmatch(r"(-?[\d.]+)(?:/([\d.]+))?", text)
    return float(ratio[1]) / float(ratio[2] or 1) if ratio else None


def natural(texts):
    """Orders the values of an axis: numbers by size, words by first appearance."""
    seen = list(dict.fromkeys(texts))
    return sorted(seen, key=number) if all(number(t) is not None for t in seen) else seen


def as_label(text):
    """Escapes a name for a plot: one line, without matplotlib's math mode."""
    shown = re.sub("[\\x00-\\x1f\\x7f-\\x9f\u2028-\u202e\u2066-\u2069]",
                   lambda c: json.dumps(c[0])[1:-1], text)
    return shown.replace("$", r"\$")


def present(path: str) -> str:
    """Returns the file that has the content of this one in the present format."""
    folder, name = os.path.split(path)
    copy = UPGRADED.get(os.path.normpath(folder))
    return os.path.join(copy, name) if copy and name in os.listdir(copy) else path


def rows_of(path):
    if not os.path.exists(path):
        return []
    with open(present(path), encoding="utf-8", newline="") as file:
        return list(csv.DictReader(io.StringIO(file.read().replace("$", r"\$"))))


def histogram(rows):
    """[(seconds, count), ...] of rows with up_to_ns and count. The failed requests of latency.csv
    come last, with an infinite latency."""
    counts = [(row["up_to_ns"], int(row["count"]) - int(row.get("failed", 0))) for row in rows]
    failed = sum(int(row.get("failed", 0)) for row in rows)
    return ([(int(up_to) / 1e9, count) for up_to, count in counts if count]
            + [(math.inf, failed)] * bool(failed))


def selections(rows: list[dict[str, str]]) -> dict[str, list[tuple[float, int]]]:
    """Returns the histogram of each selection in these rows of selections.csv."""
    return {tags: histogram([row for row in rows if row["selection"] == tags])
            for tags in dict.fromkeys(row["selection"] for row in rows)}


@dataclass
class Metric:
    """A value over several seeds, with its interval. Durations are seconds."""
    value: float
    low: float             # both ends equal the value if there is no interval
    high: float            # infinite if the runs give no upper end
    unit: str              # count, duration, number or share
    unclear: bool = False  # a comparison found no significant difference from its first value
    doubt: str = ""        # LOWER_LIMIT or NOT_SETTLED if the value is no estimate

    @classmethod
    def exact(cls, value, unit):
        return cls(value, value, value, unit)

    def reach(self, top):
        """The distances to both ends, for an error bar. One without an upper end goes to `top`."""
        return self.value - self.low, (top if self.high == math.inf else self.high) - self.value


def failed_latencies_of(row: dict[str, object]) -> dict[str, float | None]:
    """Maps each latency that lands on a failed request to that of the successes, in seconds."""
    return {as_label(key.removesuffix("_ns")): each["of_successes"] and each["of_successes"] / 1e9
            for key, each in row.items() if isinstance(each, dict) and each.get("failed") is True}


def doubt_of(figure: dict[str, object]) -> str:
    if figure.get("settled") is False:
        return NOT_SETTLED if figure["low"] is None else LOWER_LIMIT
    return LOWER_LIMIT if figure.get("limited_runs") else ""


def metrics_of(row):
    """{name: Metric} for the members of a row of summary.json that are metrics with a value."""
    found = {}
    for key, each in row.items():
        if isinstance(each, dict) and each.get("value") is not None:
            scale, name = (1e9, key.removesuffix("_ns")) if each["unit"] == "duration" else (1, key)
            value, low, high = each["value"], each.get("low"), each.get("high")
            if each.get("settled") is False and low is not None:
                value = low  # The tables show this limit too.
            ends = (value, value) if low is None else (low, math.inf if high is None else high)
            found[as_label(name)] = Metric(*(end / scale for end in (value, *ends)), each["unit"],
                                           doubt=doubt_of(each))
    return found


@dataclass
class Series:
    """One line of a picture: a run, a cell of a sweep, or a value of a comparison."""
    label: str
    latency: list
    elections: list
    sent: int = 0
    decisions: int = 0
    ok: int = 0
    queue: list = field(default_factory=list)      # (requests under way, share of time)
    endpoints: list = field(default_factory=list)  # how often each endpoint was chosen
    samples: list = field(default_factory=list)    # rows of metrics.csv
    tiers: list = field(default_factory=list)      # rows of tiers.csv
    runs: list = field(default_factory=list)       # rows of runs.csv, one for each seed
    cell: dict = field(default_factory=dict)       # row of grid.csv: all seeds together
    faults: list = field(default_factory=list)
    values: dict = field(default_factory=dict)     # of the grid
    failed: float = None                           # share of requests; None without any
    scenario: str = ""                             # the name of a cell's scenario
    source: str = ""                               # names its result, if there are several
    folder: str = ""                               # of a run
    unfinished: float = 0                          # share of requests that were open at the end
    metrics: dict = field(default_factory=dict)   # Metric by name
    failed_latencies: dict = field(default_factory=dict)  # See failed_latencies_of().
    selections: dict = field(default_factory=dict)  # Each is like `latency`; the key has its tags.
    meets_bounds: bool = False                     # False also if there are no bounds
    is_chosen: bool = False

    def add_metrics(self, row):
        """Takes the metrics of a row of summary.json, and the share of open requests."""
        self.metrics = metrics_of(row)
        self.failed_latencies = failed_latencies_of(row)
        if "failed" in self.metrics:
            self.metrics["open"] = Metric.exact(self.unfinished, "share")

    def add_percentile(self, name):
        """Reads a percentile such as p99.5 or p9999 from the histogram, without an interval."""
        digits = re.fullmatch(r"p(\d\d?)(?:\.(\d+))?|p(99)(\d+)", name)
        if not digits or name in self.metrics:
            return
        wanted = float(".".join(filter(None, digits.groups()))) / 100
        left = wanted * sum(count for _, count in self.latency)
        for up_to, count in self.latency:
            left -= count
            if left <= 0:
                if up_to == math.inf:
                    self.failed_latencies.setdefault(name, None)
                else:
                    self.metrics[name] = Metric.exact(up_to, "duration")
                    self.metrics[name].doubt = NOT_SETTLED * bool(self.doubt_of("p50"))
                return

    def doubt_of(self, name: str) -> str:
        return self.metrics[name].doubt if name in self.metrics else ""

    def column(self, name):
        """A column of grid.csv such as p99_ns. It is NaN if it is empty or has failed."""
        row = self.cell or self.runs[0]
        return float(row[name]) if row.get(name) not in NO_NUMBER else float("nan")

    def of_runs(self, name):
        """A column of runs.csv, for the runs that have a value."""
        return [int(row[name]) for row in self.runs if row[name] not in NO_NUMBER]

    def failed_runs(self, name: str) -> int:
        """Counts the runs in which this latency lands on a failed request."""
        return sum(row[name] == "failed" for row in self.runs)

    def backlog(self):
        """Whether many requests were open at the end."""
        return self.unfinished > FEW_OPEN

    def failures(self):
        """"16.2 % failed, 81 % open at the end"; empty without any."""
        return ", ".join([f"{percent(self.failed)} failed"] * bool(self.failed) +
                         [f"{percent(self.unfinished)} open at the end"] * self.backlog())


@dataclass
class Results:
    path: str
    title: str
    seeds: str
    series: list
    axes: list          # of the grid; "file" if there are several
    is_sweep: bool = False
    name: str = ""      # tells it from the other results in its picture
    varied: str = ""    # the setting of a comparison
    confidence: str = "95 %"
    warning: str = ""     # why some runs cannot be trusted
    asked: list = field(default_factory=list)  # the metrics that the command has shown
    heading: str = ""   # replaces the first line of the usual title
    is_choice: bool = False  # of a comparison that has chosen a setting
    curve: dict = field(default_factory=dict)  # the summary of `ballast curve`
    # The series of further results, if those have other axes than the first. Pictures along an axis
    # draw them as levels, and the others list them among the series.
    baselines: list = field(default_factory=list)

    def only(self, series):
        return replace(self, series=series)

    def with_baselines(self):
        """The same results with the baselines among the series, which then form no grid."""
        if not self.baselines:
            return self
        return replace(self, series=self.series + self.baselines, baselines=[], axes=[])

    def name_of(self, axis):
        """The shortest end of its path that tells an axis from the others."""
        parts = axis.split(".")
        ends = (".".join(parts[-count:]) for count in range(1, len(parts) + 1))
        others = [other for other in self.axes if other != axis]
        return next((end for end in ends if not end[0].isdigit()
                     and not any(f".{other}".endswith(f".{end}") for other in others)), axis)


def percent(share):
    """Formats a share as the tables do: three digits, never rounded to 0 % or 100 %."""
    if share is None:
        return "-"
    if share in (0, 1):
        return f"{share * 100:.0f} %"
    if share < 5e-6:
        return "< 0.001 %"
    digits = 2 if 0.01 <= share < 0.1 else 1 if 0.1 <= share < 0.9995 else 3
    return f"{min(share * 100, 99.999):.{digits}f} %"


def share(text):
    return float(text) if text else None


def read_json(path):
    try:
        with open(present(path), encoding="utf-8") as file:
            return json.load(file)
    except (OSError, ValueError) as error:
        raise NoData(f"{path}: cannot be read: {error}") from None


def read_run(path):
    summary = read_json(os.path.join(path, "summary.json"))
    table = {name: rows_of(os.path.join(path, name + ".csv"))
             for name in ("latency", "selections", "elections", "queue", "endpoints", "metrics",
                          "tiers")}
    total = sum(int(row["time_ns"]) for row in table["queue"])
    series = Series(
        label=f"{as_label(summary['scenario'])}, seed {summary['seed']}",
        latency=histogram(table["latency"]), elections=histogram(table["elections"]),
        sent=summary["messages"]["sent"], decisions=summary["nodes"]["decisions"],
        ok=summary["operations"]["ok"], selections=selections(table["selections"]),
        queue=[(int(row["under_way"]), int(row["time_ns"]) / total) for row in table["queue"]],
        endpoints=[int(row["routed"]) for row in table["endpoints"]], tiers=table["tiers"],
        samples=table["metrics"], faults=[f["fault"] for f in summary["faults"] if f["fired"]],
        failed=summary["operations"]["failed_share"], folder=path,
        unfinished=summary["operations"]["open"] / max(1, summary["operations"]["invoked"]))
    series.add_metrics({
        key: {"value": value, "failed": value is None,
              "limited_runs": key in summary.get("lower_limits", []),
              "of_successes": summary["metrics"].get(key.removesuffix("_ns") + "{outcome:ok}_ns"),
              "unit": "duration" if key.endswith("_ns") else
              "share" if key in summary.get("shares", []) else "number"}
        for key, value in summary["metrics"].items()})
    return Results(path, as_label(summary["scenario"]), f"seed {summary['seed']}", [series], [])


def read_comparison(path, summary):
    varied = as_label(summary["path"])
    first = summary["values"][0]["of"]
    significant = {(d["metric"], d["minus"]) for d in summary["differences"]
                   if d["significant"] and d["of"] == first}
    series = []
    for row in summary["values"]:
        each = Series(label_of({varied: as_label(row["of"])}), [], [],
                      failed=row["failed"]["value"],
                      unfinished=row["open"] / max(1, row["invoked"]))
        each.add_metrics(row)
        for name, metric in each.metrics.items():
            metric.unclear = (bool(series) and name != "open"
                              and (name, row["of"]) not in significant)
        series.append(each)
    return Results(path, as_label(summary["scenario"]), "seeds " + summary["seeds"], series, [],
                   varied=varied, confidence=confidence_of(summary),
                   warning=as_label(first_warning(summary)),
                   asked=summary["asked_metrics"])


def read_choice(path, summary):
    paths = [axis["path"] for axis in summary["axes"]]
    series = []
    for row in summary["values"]:
        values = {as_label(axis): as_label(row[axis]) for axis in paths}
        series.append(Series(label_of(values), [], [], values=values, failed=row["failed"]["value"],
                             unfinished=row["open"] / max(1, row["invoked"]),
                             meets_bounds=bool(summary["bounds"]) and row["acceptable"],
                             is_chosen=row["of"] == summary["choice"]))
        series[-1].add_metrics(row)
    return Results(path, as_label(summary["scenario"]), "seeds " + summary["seeds"], series,
                   [as_label(axis) for axis in paths], is_choice=True,
                   confidence=confidence_of(summary), warning=as_label(first_warning(summary)),
                   asked=summary["asked_metrics"])


def read_frontier(path: str, summary: dict[str, Any]) -> Results:
    axis = as_label(summary["path"])
    series = []
    for row in summary["values"]:
        values = {axis: as_label(row["of"])}
        series.append(Series(label_of(values), [], [], values=values, failed=row["failed_share"],
                             unfinished=row["open_share"] or 0,
                             is_chosen=row["of"] == summary.get("holds_at")))
        series[-1].add_metrics(row)
        series[-1].metrics["violated"] = Metric.exact(row["violated"] / row["runs"], "share")
    return Results(path, as_label(summary["scenario"]), "seeds " + summary["seeds"], series, [axis],
                   is_choice=True, warning=as_label(first_warning(summary)),
                   asked=["violated", *summary["asked_metrics"]])


def confidence_of(summary):
    return f"{number(str(summary['confidence'])) * 100:g} %"


def first_warning(summary):
    return next((each["message"] for each in summary["warnings"]), "")


def read_sweep(path):
    summary = read_json(os.path.join(path, "summary.json"))
    runs = rows_of(os.path.join(path, "runs.csv"))
    grid = rows_of(os.path.join(path, "grid.csv"))
    if not grid or not runs:
        raise NoData(f"{path}: grid.csv or runs.csv has no rows")
    columns = list(grid[0])
    axes = columns[columns.index("file") + 1:columns.index("runs")]
    if len({row["file"] for row in grid}) > 1:
        axes.insert(0, "file")
    by_cell = {name: {} for name in ("latency", "selections", "elections")}
    for name, cells in by_cell.items():
        for row in rows_of(os.path.join(path, name + ".csv")):
            cells.setdefault(row["cell"], []).append(row)
    series = []
    for row in grid:
        values = {axis: row[axis] for axis in axes}
        own = [r for r in runs if all(r[axis] == value for axis, value in values.items())]
        series.append(Series(
            label=label_of(values) or as_label(summary["values"][0]["scenario"]),
            latency=histogram(by_cell["latency"].get(row["cell"], [])),
            selections=selections(by_cell["selections"].get(row["cell"], [])),
            elections=histogram(by_cell["elections"].get(row["cell"], [])),
            sent=sum(int(r["sent"]) for r in own), decisions=sum(int(r["decisions"]) for r in own),
            ok=sum(int(r["ok"]) for r in own), runs=own, cell=row, values=values,
            scenario=as_label(summary["values"][int(row["cell"]) - 1]["scenario"]),
            meets_bounds=summary.get("missed", 0) > 0 and row.get("missed") == "0"
            and row["held"] == row["runs"],
            failed=share(row["failed_share"]), unfinished=share(row["open_share"]) or 0.0))
        series[-1].add_metrics(summary["values"][int(row["cell"]) - 1])
    odd = sum(run["verdict"] != "held" for run in runs)
    names = list(dict.fromkeys(as_label(cell["scenario"]) for cell in summary["values"]))
    title = names[0] if len(names) == 1 else f"{len(names)} scenarios"
    return Results(path, title, "seeds " + summary["seeds"], series, axes, True,
                   warning=f"{odd} of {len(runs)} runs did not hold." if odd else "",
                   asked=summary["asked_metrics"])


def short(axis):
    """The last part of a dotted path: "policy"."""
    return axis.split(".")[-1]


def in_words(value):
    """A setting without the punctuation of JSON: "power_of_d_choices (choices 2)"."""
    if isinstance(value, list):
        return ", ".join(map(in_words, value))
    if isinstance(value, dict):
        return ", ".join(key if inner == {} else f"{key} ({in_words(inner)})"
                         if isinstance(inner, (dict, list)) else f"{key} {in_words(inner)}"
                         for key, inner in value.items()) or "defaults"
    return value if isinstance(value, str) else json.dumps(value)


def plain(text):
    """A value of --vary in words, if it is JSON."""
    try:
        return as_label(in_words(json.loads(text))) if text.startswith(("{", "[", '"')) else text
    except ValueError:
        return text


def label_of(values):
    words = []
    for axis, value in values.items():
        if axis == "file":
            words.append(os.path.splitext(os.path.basename(value))[0])
        else:
            value = plain(value)
            needs_name = re.match(r"-?\d|(true|false|null|defaults)$", value)
            words.append(f"{short(axis)} {value}" if needs_name else value)
    return ", ".join(words)


def read(path):
    if not os.path.isdir(path):
        raise NoData(f"{path}: no such directory")
    for entry in os.scandir(path):
        if entry.is_symlink() and (entry.name == "plots" or entry.name.endswith((".csv", ".json"))):
            raise NoData(f"{entry.path} is a symbolic link, and Ballast follows no link among "
                         "results; remove it")
    if os.path.exists(os.path.join(path, "runs.csv")):
        return read_sweep(path)
    if os.path.exists(os.path.join(path, "metrics.csv")):
        return read_run(path)
    if os.path.exists(os.path.join(path, "summary.json")):
        summary = read_json(os.path.join(path, "summary.json"))
        if "lines" in summary:
            for line in summary["lines"]:
                line["points"] = [each for each in summary["values"] if each["of"] == line["label"]]
            points = [Series("", [], [], metrics=metrics_of(each)) for each in summary["values"]]
            return Results(path, as_label(summary["scenario"]), "", points, [], curve=summary,
                           asked=summary["asked_metrics"])
        if "same_jobs" in summary:
            return read_comparison(path, summary)
        if "choice" in summary:
            return read_choice(path, summary)
        if "path" in summary:
            return read_frontier(path, summary)
    raise NoData(f"{path}: neither a run nor a sweep wrote this: no metrics.csv and no runs.csv")


def is_incomplete(path: str) -> bool:
    summary = os.path.join(path, "summary.json")
    return os.path.exists(summary) and read_json(summary).get("complete") is False


def differing(values, path=""):
    """{path: its value in each scenario} for the settings in which the scenarios differ."""
    first = values[0]
    if all(value == first for value in values):
        return {}
    if all(isinstance(v, list) and len(v) == len(first) > 0 and isinstance(v[0], dict)
           for v in values):
        return differing([dict(enumerate(v)) for v in values], path)
    if all(isinstance(v, dict) and v.keys() & first.keys() for v in values):
        return {inner: found for key in dict.fromkeys(key for v in values for key in v)
                for inner, found in differing([v.get(key) for v in values],
                                              f"{path}.{key}").items()}
    # The single key of an object names a choice, such as a policy; its options would be noise.
    names = [next(iter(v)) if isinstance(v, dict) and len(v) == 1 else v for v in values]
    return {path: names if all(names.count(name) == 1 for name in names) else values}


def name_by_settings(all_results):
    """Names runs of one scenario by the few settings in which they differ."""
    files = [os.path.join(r.path, "scenario.resolved.json") for r in all_results]
    if len({r.title for r in all_results}) > 1 or not all(map(os.path.exists, files)):
        return
    settings = differing([read_json(file) for file in files])
    labels = [", ".join(f"{short(path)} {in_words(values[i])}" for path, values in settings.items())
              for i in range(len(files))]
    if all(0 < len(label) <= 60 for label in labels):
        for result, label in zip(all_results, labels):
            result.series[0].label = as_label(label)


def name_by_folders(all_results):
    """Names each result by the shortest end of its path that tells all of them apart."""
    paths = [pathlib.Path(os.path.abspath(results.path)).parts for results in all_results]
    count = next(count for count in itertools.count(1)
                 if len({parts[-count:] for parts in paths}) == len(set(paths)))
    for results, parts in zip(all_results, paths):
        results.name = as_label("/".join(parts[-count:]))


def as_baselines(all_results):
    """Returns their series, each with a label that names its folder."""
    return [replace(each, label=results.name + f": {each.label}" * (len(results.series) > 1)
                    + (f" ({100 * each.failed:.3g} % failed)" if each.failed else ""))
            for results in all_results for each in results.series]


def curves_together(all_results):
    """Draws the lines of all curves. Each other result is a baseline."""
    curves = [results for results in all_results if results.curve]
    points = [point for results in curves for line in results.curve["lines"]
              for point in line["points"]]
    if len({bool(point["clients"]) for point in points}) > 1:
        raise NoData("curves of open and of closed loops cannot share a picture; draw them alone")
    lines = [line | {"label": f"{results.name}: " * (len(curves) > 1) + line["label"]}
             # The picture has the objective of the first curve, and no stars for another one.
             | ({} if results.curve["objectives"] == curves[0].curve["objectives"]
                else {"confirmation": None})
             for results in curves for line in results.curve["lines"]]
    return replace(curves[0], curve=curves[0].curve | {"lines": lines},
                   title=" / ".join(dict.fromkeys(results.title for results in curves)),
                   series=[each for results in curves for each in results.series],
                   baselines=as_baselines([r for r in all_results if not r.curve]))


def together(all_results):
    """Several results as one, with the directory in labels where two would be the same."""
    if len(all_results) == 1:
        return all_results[0]
    name_by_folders(all_results)
    if any(results.curve for results in all_results):
        return curves_together(all_results)

    def shape(results):
        return set(results.axes), results.varied

    first = next((each for each in all_results if each.axes or each.varied), all_results[0])
    if others := [results for results in all_results if shape(results) != shape(first)]:
        alike = [results for results in all_results if shape(results) == shape(first)]
        return replace(together(alike), baselines=as_baselines(others))
    if alone := [r.path for r in all_results if r.is_choice]:
        raise NoData(f"{alone[0]}: the choice of a setting cannot share a picture with other "
                     "results of the same axes; draw it alone")
    name_by_settings(all_results)
    labels = [s.label for r in all_results for s in r.series]
    for result in all_results:
        for series in result.series:
            series.source = result.name
            if labels.count(series.label) > 1:
                series.label += f" ({result.name})"
            elif result.is_sweep and len({r.title for r in all_results}) > 1:
                series.label = f"{result.title}, {series.label}"
    titles = list(dict.fromkeys(r.title for r in all_results))
    seeds = list(dict.fromkeys(r.seeds for r in all_results))
    title = " / ".join(titles[:3]) + (" ..." if len(titles) > 3 else "")
    return Results(all_results[0].path, title, ", ".join(seeds),
                   [s for r in all_results for s in r.series], all_results[0].axes,
                   all(r.is_sweep for r in all_results),
                   asked=list(dict.fromkeys(name for r in all_results for name in r.asked)))


def with_cells(results, wish):
    """Keeps the cells that a value of --cells names, such as "count=3,5". Raises ValueError."""
    name, _, listed = as_label(wish).partition("=")
    axes = [axis for axis in results.axes if f".{axis}".endswith(f".{name}")]
    if len(axes) != 1 or not listed:
        raise ValueError(f'--cells: got "{wish}"; expected PATH=A,B with one axis of these '
                         "results: " + (", ".join(results.axes) or "they have none"))
    known = natural([s.values[axes[0]] for s in results.series if axes[0] in s.values])
    wanted = [listed] if listed in known else listed.split(",")
    if unknown := [value for value in wanted if value not in known]:
        raise ValueError(f"--cells: no cell has {name}={','.join(unknown)}; "
                         f"the values are {', '.join(known)}")
    return results.only([s for s in results.series if s.values.get(axes[0]) in wanted])
