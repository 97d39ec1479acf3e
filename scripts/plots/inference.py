"""Inference over time: each first token, the load of each server, and the cache hit rate."""
import os
import textwrap

import numpy as np

import prompts
import style
from data import NoData, read_json, seconds
from timeline import shade

MAX_RUNS = 3


def first_tokens(ax, requests, workload, end):
    """Draws every request exactly once, whether it was served, failed or still waits."""
    others = [r for r in requests if not r.failed]
    served = [(r.sent, r.first - r.sent) for r in others if r.first is not None]
    waiting = [(r.sent, end - r.sent) for r in others if r.first is None]
    failed = [(r.sent, r.last - r.sent) for r in requests if r.failed]
    for points, label, look in (
            (served, "got a first token", {"marker": ".", "markersize": 1.5}),
            (failed, "failed after this time", {"marker": "x", "color": style.COLOURS[1]}),
            (waiting, "waiting: time so far", {"marker": "^", "color": "black", "markersize": 2})):
        if points:
            ax.plot(*zip(*points), linestyle="", label=f"{len(points):,} {label}", rasterized=True,
                    **{"color": style.COLOURS[0], **look})
    ax.axhline(seconds(workload["inference"]["objective"]["first_token"]), color="#555555",
               linestyle="--", linewidth=0.9, label="objective")


def loads(ax, changes, end):
    times = np.linspace(0, end, 240)
    lines = {}
    for server, steps in changes.items():
        at, change = zip((0, 0), *steps)
        lines[server] = np.cumsum(change)[np.searchsorted(at, times, side="right") - 1]
    busiest = max(lines, key=lambda server: lines[server].sum())
    ax.plot(times, lines.pop(busiest), color=style.COLOURS[1], zorder=3,
            label=f"{busiest}, the busiest")
    for i, line in enumerate(lines.values()):
        ax.plot(times, line, color="#7F7F7F", linewidth=0.6, label=None if i else "the others")


def hit_rate(ax, requests, end):
    done = [r for r in requests if r.first is not None]
    edges = np.linspace(0, end, 51)
    cached, prompt = (np.histogram([r.first for r in done], edges, weights=tokens)[0]
                      for tokens in ([r.cached for r in done], [r.prompt for r in done]))
    ax.plot((edges[1:] + edges[:-1]) / 2, cached / np.where(prompt, prompt, np.nan),
            color=style.COLOURS[2])
    ax.set_ylim(-0.03, 1)
    ax.yaxis.set_major_formatter(lambda v, _: style.amount(v, "share"))


def over_time(results):
    runs = [(s, read_json(os.path.join(s.folder, "scenario.resolved.json")).get("workload"))
            for s in results.series if s.folder]
    if not 0 < len(runs) <= MAX_RUNS or not all(w and w.get("inference") for _, w in runs):
        raise NoData(f"inference: takes 1 to {MAX_RUNS} runs with workload.inference")
    traces = [prompts.read(run.folder) for run, _ in runs]
    cached = any(r.cached for requests, _ in traces for r in requests)
    heights = (3, 2, 1.4) if cached else (3, 2)
    fig, grid = style.figure(len(heights), len(runs), sharex=True, sharey="row", squeeze=False,
                             figsize=(4.4 + 2.8 * len(runs), 1.6 + 0.8 * sum(heights)),
                             gridspec_kw={"height_ratios": heights})
    style.title(fig, "Inference over time", results)
    for axes, (run, workload), (requests, changes) in zip(grid.T, runs, traces):
        end = int(run.samples[-1]["to_ns"]) / 1e9
        first_tokens(axes[0], requests, workload, end)
        loads(axes[1], changes, end)
        if cached:
            hit_rate(axes[2], requests, end)
        for ax in axes[:2]:
            ax.legend(loc="upper left", markerscale=1.5, ncol=2, columnspacing=1)
        shade(axes, run.faults, end)
        figures = read_json(os.path.join(run.folder, "summary.json"))["metrics"]
        heading = [textwrap.fill(run.label, 50)] if len(runs) > 1 else []
        if "within_objective" in figures:
            heading.append(f"{style.amount(figures['within_objective'], 'share')} within the "
                           f"objective from {seconds(workload['inference']['warmup']):g} s on")
        axes[0].set_title("\n".join(heading), pad=13)
        axes[-1].set_xlabel("simulated time in s")
    grid[0, 0].set_yscale("log")
    low, high = grid[0, 0].get_ylim()
    grid[0, 0].set_ylim(low, high * (high / low) ** 0.2)  # the legend must cover no request
    style.log_time(grid[0, 0].yaxis)
    grid[1, 0].set_ylim(0, 1.2 * grid[1, 0].get_ylim()[1])
    for ax, label in zip(grid[:, 0], ("time to the first token,\nby the time of sending",
                                      "open requests\nof each server", "cache\nhit rate")):
        ax.set_ylabel(label)
    return fig
