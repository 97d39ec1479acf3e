"""The picture of `ballast curve`: latencies against throughput, and goodput against load."""
import textwrap

from matplotlib.collections import PolyCollection

import multiples
import style
from data import NoData, as_label, metrics_of

GREY = "#555555"
# These panels go on into overload, where no latency is steady.
AGAINST_LOAD = ("throughput", "failed")
# If the capacities differ by more than this factor, a linear axis squeezes the slower lines.
WIDE = 3
STAR = {"linestyle": "none", "marker": "*", "markersize": 14, "markeredgecolor": "white",
        "markeredgewidth": 0.6, "zorder": 3}


def draw_line(ax, line, name, look):
    """Returns the values that it has drawn."""
    points = [(point, metrics_of(point)) for point in line["points"]
              if name in AGAINST_LOAD or not point["overloaded"]]
    points = [(point, own) for point, own in points if name in own]
    x = [point["offered"] or point["clients"] if name in AGAINST_LOAD else own["throughput"].value
         for point, own in points]
    values = [own[name] for _, own in points]
    rate = style.amount(line["capacity"], "number")
    capacity = f", up to {rate}/s" if line["saturated"] else ""
    ax.plot(x, [m.value for m in values], label=as_label(line["label"]) + capacity, **look)
    # The values set the scale, and the frame cuts off a huge interval.
    beyond_frame = 1e6 * max((m.value for m in values), default=0)
    band = [*zip(x, (m.low for m in values)),
            *reversed([*zip(x, (min(m.high, beyond_frame) for m in values))])]
    if band:
        ax.add_collection(PolyCollection([band], color=look["color"], alpha=0.15, linewidth=0),
                          autolim=False)
    failing = [(at, own[name].value) for at, (_, own) in zip(x, points) if own["failed"].value]
    if failing and name != "failed":
        ax.plot(*zip(*failing), linestyle="none", marker="o", markersize=9, fillstyle="none",
                color=look["color"])
    if line["saturated"] and name not in AGAINST_LOAD:
        ax.axvline(line["capacity"], color=look["color"], linestyle=":", linewidth=1)
    return values


def mark_confirmed(ax, line, name, colour):
    """Stars the point of the load that the headline promises."""
    if confirmation := line.get("confirmation"):
        metric = metrics_of(confirmation).get(name)
        at = line["within_objective"] if name in AGAINST_LOAD else confirmation.get("throughput")
        if metric and at and not (name in AGAINST_LOAD and line["points"][0]["clients"]):
            ax.plot(at, metric.value, color=colour, **STAR)


def draw_baselines(ax, results, name):
    """A baseline has one load, so it is a point. Returns the values that it has drawn."""
    values = []
    for (each, _), marker in zip(multiples.baseline_looks(results), style.MARKERS):
        own = each.metrics
        if name in own and name not in AGAINST_LOAD and "throughput" in own:
            ax.plot(own["throughput"].value, own[name].value, linestyle="none", marker=marker,
                    markersize=7, color="black", label=each.label)
            values.append(own[name])
    return values


def draw_panel(ax, results, lines, name):
    values = [m for line, colour, marker in zip(lines, style.COLOURS, style.MARKERS)
              for m in draw_line(ax, line, name, {"color": colour, "marker": marker})]
    values += draw_baselines(ax, results, name)
    for line, colour in zip(lines, style.COLOURS):
        mark_confirmed(ax, line, name, colour)
    unit = values[0].unit if values else "number"
    objective = results.curve.get("objective")
    if objective and objective["metric"] == name:
        ax.axhline(objective["bound"] / (1e9 if unit == "duration" else 1), color=GREY,
                   linestyle="--", linewidth=0.9, label="objective")
    if unit == "duration" and all(m.value > 0 for m in values):
        ax.set_yscale("log")
        style.log_time(ax.yaxis)
    else:
        ax.set_ylim(0, 1.06 * ax.get_ylim()[1])
        ax.yaxis.set_major_formatter(lambda v, _: style.amount(v, unit) if v else "0")
    capacities = [line["capacity"] for line in lines]
    if max(capacities) > WIDE * min(capacities):
        ax.set_xscale("log")
        ax.tick_params(axis="x", which="minor", labelbottom=False)
    else:
        ax.set_xlim(left=0)
        ax.locator_params(axis="x", nbins=4)
    ax.xaxis.set_major_formatter(lambda v, _: style.amount(v, "number"))
    ax.set_ylabel("goodput: " * (name == "throughput") + style.heading(name))
    ax.set_xlabel("requests answered per second" if name not in AGAINST_LOAD else
                  "clients" if lines[0]["points"][0]["clients"] else "requests offered per second")


def legend(fig, axes, lines):
    points = [point for line in lines for point in line["points"]]
    if any(line["saturated"] for line in lines):
        axes[-1].plot([], [], linestyle=":", linewidth=1, label="capacity", color=GREY)
    if any(point["failed"]["value"] for point in points):
        axes[-1].plot([], [], linestyle="none", marker="o", markersize=9, fillstyle="none",
                      label="some requests failed", color=GREY)
    if any(point["throughput"]["runs"] > 1 for point in points):
        axes[-1].fill([], [], color=GREY, alpha=0.15, linewidth=0, label="95 % interval")
    if any(line.get("confirmation") for line in lines):
        axes[-1].plot([], [], color=GREY, label="confirmed load", **STAR)
    entries = {label: handle for ax in axes
               for handle, label in zip(*ax.get_legend_handles_labels())}
    fitting = int(fig.get_figwidth() * 15) // (max(map(len, entries)) + 8)
    columns = max(1, min(len(entries), fitting))
    fig.legend(entries.values(), entries.keys(), loc="lower center", ncol=columns)
    bottom = (0.1 + 0.21 * -(-len(entries) // columns)) / fig.get_figheight()
    if bottom > 0.7:
        raise NoData("curve: the legend leaves no room for the lines; choose a larger --size")
    fig.get_layout_engine().set(rect=(0, bottom, 1, 1 - bottom))


def picture(results, wanted=None, narrow=False):
    summary = results.curve
    lines = [line for line in summary.get("lines", []) if line["capacity"]]
    if not lines:
        raise NoData("curve: takes the results of `ballast curve`, with a load that was sustained")
    if len(lines) > style.MAX_LINES:
        raise NoData(f"curve: {len(lines)} lines are more than {style.MAX_LINES}")
    names = list(dict.fromkeys([*(wanted or results.asked), "throughput"]))
    rows = len(names) if narrow else -(-len(names) // 3)
    size = (style.PHONE_INCHES, 2 + 2.3 * rows) if narrow else (11, 1.2 + 3.2 * rows)
    fig, grid = style.figure(rows, -(-len(names) // rows), squeeze=False, figsize=size)
    for ax, name in zip(grid.flat, names):
        draw_panel(ax, results, lines, name)
    for ax in grid.flat[len(names):]:
        ax.remove()
    legend(fig, grid.flat[:len(names)], lines)
    title = f"{results.title} ({as_label(summary['method'])})"
    style.set_title(fig, textwrap.shorten(title, 130, placeholder=" ..."))
    return fig
