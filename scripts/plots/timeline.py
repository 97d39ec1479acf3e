"""Latency and rate over time, with faults shaded."""
import itertools
import textwrap

import style
from data import NoData, seconds
from tails import chosen

# Faults, grouped by their target. A test holds these lists to the kinds of the simulator.
NETWORK = {"partition", "isolate", "cut", "bridge", "flap", "latency", "loss", "duplicate",
           "replay", "reorder", "corrupt", "clog", "swizzle", "bandwidth", "split", "ring",
           "chain", "star", "constrained_election", "old_leader_bridge", "two_leaf",
           "drop_inbound", "drop_outbound", "links_only", "link_down",
           "reset_connection"}
LOAD = {"rate", "double_submit"}
SHADES = {"network": "#8C8C8C", "load": "#56B4E9", "node": "#E69F00"}
# Faults without a duration.
MOMENTARY = {"restart", "clock_jump", "wipe", "rollback", "bit_rot",
             "fire_timer", "crash_loop", "administer", "reset_connection", "rolling_restart"}
COMMON = {"at", "for", "after_event", "id", "after", "delay", "when", "every", "optional",
          "bounded"}
# The p99 of a short interval often equals its maximum, so the maximum is a pale band behind it.
MAXIMUM = {"linewidth": 4.5, "alpha": 0.25, "zorder": 1.5}


def kind_of(fault):
    return next((key for key in fault if key not in COMMON), "fault")


def end_of(fault, faults, end):
    """The end of a fault, in seconds. A crash ends at the next restart of any node."""
    begin = seconds(fault["at"])
    if fault.get("for"):
        return begin + seconds(fault["for"])
    if kind_of(fault) in MOMENTARY:
        return begin
    restarts = [seconds(f["at"]) for f in faults if kind_of(f) == "restart"]
    return min([t for t in restarts if t > begin and kind_of(fault) == "crash"] + [end])


def shade(axes, faults, end):
    """A band for each fault, a line for a moment; names above, not over each other."""
    seen = set()
    last = {}
    for fault in faults:
        kind = kind_of(fault)
        group = "network" if kind in NETWORK else "load" if kind in LOAD else "node"
        begin = seconds(fault["at"])
        until = end_of(fault, faults, end)
        if begin < 0.02 * end and until > 0.98 * end:
            axes[0].annotate(f"{kind}: all the time", (1.0, 1.0), xycoords="axes fraction",
                             fontsize=7, color="#444444", va="bottom", ha="right")
            continue
        label = f"fault: {group}" if group not in seen else None
        seen.add(group)
        for ax in axes:
            own = label if ax is axes[0] else None
            if until > begin:
                ax.axvspan(begin, min(until, end), color=SHADES[group], alpha=0.25, linewidth=0,
                           label=own)
            else:
                ax.axvline(begin, color=SHADES[group], linewidth=1.2, label=own)
        if begin - last.get("at", -end) > 0.1 * end:
            axes[0].annotate(kind, (begin, 1.0), xycoords=("data", "axes fraction"), fontsize=7,
                             color="#444444", va="bottom", ha="left", annotation_clip=False)
            last["at"] = begin


def all_faults(series, end):
    """Returns the faults of all runs, but those that they share only once."""
    faults = {(seconds(f["at"]), kind_of(f), end_of(f, s.faults, end)): f
              for s in series for f in s.faults}
    return [faults[key] for key in sorted(faults)]


def column(rows, name, scale=1.0):
    return [int(row[name]) * scale if row[name] else None for row in rows]


def middles(rows):
    return [(int(row["from_ns"]) + int(row["to_ns"])) / 2e9 for row in rows]


def per_second(rows, *names):
    return [sum(int(row[name]) for name in names) * 1e9 / (int(row["to_ns"]) - int(row["from_ns"]))
            for row in rows]


def latency_line(ax, rows, name, **look):
    ended = [row for row in rows if int(row["ok"])]
    ax.plot(middles(ended), column(ended, name, 1e-9), **look)


def latency_axis(ax):
    if any(len(line.get_xdata()) for line in ax.lines):
        style.log_time(ax.yaxis)
    else:
        ax.set_yticks([])
    ax.set_ylabel("latency of the successes")


def overlaid(results, series, which):
    """Several runs over each other: a colour for each run, a kind of line for each quantity."""
    fig, axes = style.figure(3, 1, sharex=True, figsize=(8.8, 6.8),
                             gridspec_kw={"height_ratios": (3, 2, 2)})
    latency, rate, backlog = axes
    style.title(fig, "Latency and rate over time" + which, results)
    dashed = {"linestyle": "--", "linewidth": 0.9}
    quantiles = (("max", MAXIMUM), ("p99", {}), ("p50", dashed))
    for each, colour, marker in zip(series, style.COLOURS, style.MARKERS):
        rows = each.samples
        marked = {"marker": marker, "markevery": max(1, len(rows) // 10)}
        for name, look in quantiles:
            latency_line(latency, rows, name + "_ns", color=colour, **(look or marked))
        rate.plot(middles(rows), per_second(rows, "ok"), color=colour, linewidth=1, **marked)
        if any(per_second(rows, "fail", "info")):
            rate.plot(middles(rows), per_second(rows, "fail", "info"), color=colour, **dashed)
        growth = [int(r["invoked"]) - int(r["ok"]) - int(r["fail"]) - int(r["info"]) for r in rows]
        backlog.plot(column(rows, "to_ns", 1e-9), list(itertools.accumulate(growth)), color=colour,
                     **marked)
        latency.plot([], [], color=colour, marker=marker,
                     label="\n".join([textwrap.fill(each.label, 28), each.failures()]).strip())
    latency_axis(latency)
    for ax, kinds in ((latency, quantiles), (rate, (("ok", {}), ("failed", dashed)))):
        for name, look in kinds:
            ax.plot([], [], color="#555555", label=name, **look)
    end = max(int(s.samples[-1]["to_ns"]) for s in series) / 1e9
    rate.set(ylabel="operations per second", ylim=(0, None))
    backlog.set(xlabel="simulated time in s", ylabel="open requests", xlim=(0, end), ylim=(0, None))
    shade(axes, all_faults(series, end), end)
    for ax in (latency, rate):
        ax.legend(loc="upper left", bbox_to_anchor=(1.0, 1.0))
    return fig


def over_time(results):
    series, which = chosen(results, lambda s: s.samples)
    if not series:
        raise NoData("time: metrics.csv is missing; only single runs write it")
    if len(series) > 1:
        return overlaid(results, series, which)
    rows = series[0].samples
    end = int(rows[-1]["to_ns"]) / 1e9
    fig, (upper, lower) = style.figure(2, 1, sharex=True, figsize=(7.6, 5.4))
    style.title(fig, "Latency and rate over time", results)
    middle = middles(rows)
    for i, name in enumerate(("p50", "p99")):
        latency_line(upper, rows, name + "_ns", color=style.COLOURS[i], marker=style.MARKERS[i],
                     markersize=2.5, linewidth=1, label=name)
    latency_line(upper, rows, "max_ns", color=style.COLOURS[2], label="max", **MAXIMUM)
    latency_axis(upper)
    for i, (name, label) in enumerate((("invoked", "begun"), ("ok", "ok"), ("fail", "errors"),
                                       ("info", "unanswered"))):
        rates = per_second(rows, name)
        if name in ("fail", "info") and not any(rates):
            continue
        lower.plot(middle, rates, color=("#7F7F7F", *style.COLOURS)[i], label=label,
                   linestyle="--" if i == 0 else "-", marker=("", *style.MARKERS)[i],
                   markersize=2.5, linewidth=1)
    elected = [middle[i] for i, row in enumerate(rows) if int(row["elections"]) > 0]
    if elected:
        lower.plot(elected, [0] * len(elected), linestyle="", marker="^", color="#CC79A7",
                   markersize=7, clip_on=False, label="leader elected")
    lower.set(xlabel="simulated time in s", ylabel="operations per second")
    lower.set_ylim(bottom=0)
    lower.set_xlim(0, end)
    shade((upper, lower), series[0].faults, end)
    for ax in (upper, lower):
        ax.legend(loc="center left", bbox_to_anchor=(1.0, 0.5))
    return fig


def tiers(results):
    """Draws a row for each tier, with its load on the left and its queue on the right."""
    series, which = chosen(results, lambda s: s.tiers)
    if not series:
        raise NoData("tiers: tiers.csv is missing; only single runs with calls write it")
    names = list(dict.fromkeys(row["tier"] for each in series for row in each.tiers))
    fig, axes = style.figure(len(names), 2, sharex=True, squeeze=False,
                             figsize=(9.6, 1.4 + 1.8 * len(names)))
    style.title(fig, "Load and queue of each tier" + which, results)
    end = max(int(each.tiers[-1]["to_ns"]) for each in series) / 1e9
    for name, (load, queue) in zip(names, axes):
        for each, colour in zip(series, style.COLOURS):
            rows = [row for row in each.tiers if row["tier"] == name]
            answered = [row for row in rows if row["good"]]
            load.plot(middles(rows), per_second(rows, "attempts"), "--", color=colour, linewidth=1)
            load.plot(middles(answered), per_second(answered, "good"), color=colour)
            queue.plot(column(rows, "to_ns", 1e-9), column(rows, "max_queued"), color=colour,
                       label=textwrap.fill(each.label, 40) if len(series) > 1 else None)
        load.set(ylabel=f"{name}\nrequests per second", ylim=(0, None), xlim=(0, end))
        queue.set(ylabel="requests that wait", ylim=(0, max(queue.get_ylim()[1], 1)))
    for label, line in (("offered, with retries", "--"), ("goodput", "-")):
        axes[0][0].plot([], [], line, color="#555555", label=label)
    for side in axes.T:
        shade(side, all_faults(series, end), end)
        side[-1].set_xlabel("simulated time in s")
    for ax in axes[0][:len(series)]:
        ax.legend(fontsize=7)
    return fig


def moves(results):
    series, which = chosen(results, lambda s: any(int(row.get("moved") or 0) for row in s.samples))
    if not series:
        raise NoData("moves: no key moved from one endpoint to another; runs with several keys")
    fig, ax = style.figure()
    style.title(fig, "Keys that moved to another endpoint" + which, results)
    for i, each in enumerate(series):
        seen = 0
        end, sums = [0.0], [0]
        for row in each.samples:
            seen += int(row["moved"])
            end.append(int(row["to_ns"]) / 1e9)
            sums.append(seen)
        ax.plot(end, sums, color=style.COLOURS[i], marker=style.MARKERS[i],
                markevery=max(1, len(end) // 10), label=f"{each.label}: {seen}")
    ax.set(xlabel="simulated time in s",
           ylabel="requests so far that went elsewhere\nthan the last about the same key")
    ax.set_xlim(0, end[-1])
    if max(line.get_ydata()[-1] for line in ax.lines) > 20 * min(
            line.get_ydata()[-1] for line in ax.lines):
        ax.set_yscale("symlog", linthresh=10)
    ax.set_ylim(bottom=0)
    shade((ax,), series[0].faults, end[-1])
    ax.legend()
    return fig
