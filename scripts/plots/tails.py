"""Distributions: latency, elections, outages and queues, one line for each run or cell."""
import itertools
import re
from dataclasses import replace

import numpy as np

import multiples
import style
from data import NoData, Results

QUANTILES = ((0.5, "p50"), (0.9, "p90"), (0.99, "p99"), (0.999, "p99.9"))


def chosen(results, has):
    """The runs that fit into one plot, and a note for the title if some were left out."""
    series = [s for s in results.series if has(s)]
    kept = series[:style.MAX_LINES]
    return kept, f", the first {len(kept)} of {len(series)}" if len(kept) < len(series) else ""


def cumulative(histogram):
    """Values, and the share of all that does not exceed each. Failures keep it below 100 %."""
    values = np.array([value for value, _ in histogram])
    counts = np.array([count for _, count in histogram], dtype=float)
    is_finite = np.isfinite(values)
    return values[is_finite], (np.cumsum(counts) / counts.sum())[is_finite]


def draw_steps(kind, results, series, points, label=style.named):
    """Draws a step line for each series, as small multiples if they are many.

    `points` gives the durations in seconds and the shares of a series. `label` names its line.
    """
    panels = multiples.of_cells(results, series)
    fig, axes = multiples.figure(kind, panels)
    for ax, panel in zip(axes, panels):
        for line in panel.lines:
            cell = replace(line.cells[0], label=line.label)
            values, share = points(cell)
            ax.step(values, share, where="post", label=label(cell),
                    markevery=max(1, len(values) // 8), **line.look)
    return fig, axes


def share_axis(ax):
    ax.set_ylim(0, 1.02)
    ax.yaxis.set_major_formatter(lambda v, _: f"{v * 100:.0f} %")


def of_selections(kind: str, results: Results, metrics: list[str] | None) -> Results:
    """Gives each series a line for each selection that the metrics name."""
    latency = re.compile(r"(p[\d.]+|mean|max|failed|throughput)(\{|$)")
    names = [name for name in metrics if latency.match(name)] if metrics else [""]
    if not names:
        raise NoData(f"{kind}: --metrics names no metric of the clients' latencies")
    wanted = dict.fromkeys(name.partition("{")[2].removesuffix("}") for name in names)
    series = [replace(each, label=f"{each.label}, {tags}", latency=each.selections.get(tags, []))
              if tags else each for each in results.series for tags in wanted]
    return results.only(series)


def cdf(results, metrics=None):
    results = of_selections("cdf", results, metrics)
    series = [s for s in results.series if cumulative(s.latency)[0].size]
    if not series:
        raise NoData("cdf: no request succeeded, or latency.csv is missing")
    fig, axes = draw_steps("cdf", results, series, lambda s: cumulative(s.latency))
    style.title(fig, "Latency from the intended send time", results)
    style.log_time(axes[0].xaxis, few_ticks=len(axes) > 1)
    share_axis(axes[0])
    multiples.name_axes(fig, axes, style.LATENCY, "cumulative share of requests")
    multiples.legend(axes)
    return fig


def ccdf(results, metrics=None):
    def tail(cell):
        values, share = cumulative(cell.latency)
        return values[share < 1], 1 - share[share < 1]  # A log scale cannot show 0.

    results = of_selections("ccdf", results, metrics)
    series = [s for s in results.series if len(s.latency) > 1]
    if not series:
        raise NoData("ccdf: fewer than two different latencies, or latency.csv is missing")
    fig, axes = draw_steps("ccdf", results, series, tail)
    style.title(fig, "Latency tail from the intended send time", results)
    style.log_time(axes[0].xaxis, few_ticks=len(axes) > 1)
    style.log_share(axes[0].yaxis)
    for ax, (level, name) in itertools.product(axes, QUANTILES[1:]):
        ax.axhline(1 - level, color="#999999", linewidth=0.7, linestyle=":")
        ax.annotate(name, (1, 1 - level), xycoords=("axes fraction", "data"), fontsize=7,
                    color="#555555", ha="right", va="bottom")
    multiples.name_axes(fig, axes, style.LATENCY, "share of slower requests")
    multiples.legend(axes)
    return fig


def elections(results):
    def from_zero(cell):
        values, share = cumulative(cell.elections)
        return np.r_[values[0], values], np.r_[0, share]

    def with_count(cell):
        return f"{cell.label} ({sum(count for _, count in cell.elections)} elections)"

    series = [s for s in results.series if s.elections]
    if not series:
        raise NoData("elections: no leader was replaced, or elections.csv is missing")
    fig, axes = draw_steps("elections", results, series, from_zero, with_count)
    style.title(fig, "Time until a new leader was elected", results)
    style.log_time(axes[0].xaxis, few_ticks=len(axes) > 1)
    share_axis(axes[0])
    multiples.name_axes(fig, axes, "time from the loss of the leader to the election",
                        "cumulative share of elections")
    for ax in axes:
        ax.legend()  # even for one line, because the label has the count
    return fig


def outages(results):
    def lengths(cell):
        values = sorted(ns / 1e9 for ns in cell.of_runs("longest_outage_ns"))
        return [0, *values], np.linspace(0, 1, len(values) + 1)

    series = [s for s in results.series if s.of_runs("longest_outage_ns")]
    if not any(any(s.of_runs("longest_outage_ns")) for s in series):
        raise NoData("outages: takes a sweep with requests")
    if not any(s.failed or any(s.of_runs("faults")) or any(s.of_runs("failover_time_ns"))
               for s in series):
        raise NoData("outages: no run had a fault, a failed request or a failover")
    fig, axes = draw_steps("outages", results, series, lengths,
                           lambda s: f"{s.label} ({len(s.of_runs('longest_outage_ns'))} runs)")
    style.title(fig, "The longest outage of each run", results)
    axes[0].set_xlim(left=0)
    axes[0].xaxis.set_major_formatter(lambda v, _: style.in_time(v) if v else "none")
    share_axis(axes[0])
    multiples.name_axes(fig, axes, "longest time in which no request succeeded",
                        "runs with no longer outage")
    if len(axes) == 1:
        axes[0].legend()
    else:
        axes[0].locator_params(axis="x", nbins=4)
        multiples.legend(axes)
    return fig


def queue(results):
    series, which = chosen(results, lambda s: s.queue)
    if not series:
        raise NoData("queue: no balancer routed a request, or queue.csv is missing")
    fig, ax = style.figure()
    style.title(fig, "Requests under way at an endpoint" + which, results)
    for i, each in enumerate(series):
        lengths = np.array([length for length, _ in each.queue])
        share = np.array([part for _, part in each.queue])
        above = np.cumsum(share[::-1])[::-1]  # P(length >= x)
        ax.plot(lengths, above, drawstyle="steps-mid", color=style.COLOURS[i], label=each.label,
                marker=style.MARKERS[i], markevery=max(1, len(lengths) // 12))
    style.log_share(ax.yaxis)
    ax.xaxis.get_major_locator().set_params(integer=True)
    ax.set(xlabel="requests under way", ylabel="share of time with at least this many")
    style.legend(ax, len(series))
    return fig


def balance(results):
    series, which = chosen(results, lambda s: len(s.endpoints) > 1)
    if not series:
        raise NoData("balance: no balancer routed to two endpoints, or endpoints.csv is missing")
    fig, (shares, peaks) = style.figure(1, 2, figsize=(9.2, 4.3))
    style.title(fig, "How evenly requests were spread over endpoints" + which, results)
    for i, each in enumerate(series):
        look = {"color": style.COLOURS[i], "label": each.label, "marker": style.MARKERS[i]}
        mean = sum(each.endpoints) / len(each.endpoints)
        load = [n / mean for n in sorted(each.endpoints, reverse=True)]
        shares.plot(range(1, len(load) + 1), load, markevery=max(1, len(load) // 20), **look)
        rows = [row for row in each.samples if int(row["routed"]) > 0]
        middle = [(int(row["from_ns"]) + int(row["to_ns"])) / 2e9 for row in rows]
        peak = [int(row["max_routed"]) * len(load) / int(row["routed"]) for row in rows]
        peaks.plot(middle, peak, markevery=max(1, len(middle) // 8), **look)
    shares.axhline(1, color="#999999", linewidth=0.7, linestyle=":")
    shares.xaxis.get_major_locator().set_params(integer=True)
    shares.set(xlabel="endpoints, the busiest first", ylabel="requests routed there / mean")
    shares.set_ylim(0, 1.08 * shares.dataLim.y1)
    peaks.set(xlabel="simulated time in s", ylabel="busiest endpoint / mean, in each interval")
    peaks.set_ylim(0, 1.08 * peaks.dataLim.y1)
    style.legend(shares, len(series))
    return fig
