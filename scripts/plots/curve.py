"""The picture of `ballast curve`: latencies against throughput, and goodput against load."""
import textwrap

from matplotlib.collections import PolyCollection

import multiples
import style
from data import NoData, as_label, metrics_of

GREY = "#555555"
# These panels go on into overload, where no latency is steady.
AGAINST_LOAD = ("throughput", "failed")
# They end at this multiple of a line's heaviest load that is no overload.
FARTHEST = 2.2
# If the capacities differ by more than this factor, a linear axis squeezes the slower lines.
WIDE = 3
# A picture below this width in inches has a short legend, and smaller marks.
SMALL_INCHES = 4.5
STAR = {"linestyle": "none", "marker": "*", "markersize": 14, "markeredgecolor": "white",
        "markeredgewidth": 0.6, "zorder": 3}


def load_of(point: dict[str, float]) -> float:
    return point["offered"] or point["clients"]


def shown_points(line: dict, name: str) -> list[dict]:
    steady = [point for point in line["points"] if not point["overloaded"]]
    if name not in AGAINST_LOAD:
        return steady
    overloads = [load_of(point) for point in line["points"] if point["overloaded"]]
    end = max(FARTHEST * max(map(load_of, steady), default=0), min(overloads, default=0))
    return [point for point in line["points"] if load_of(point) <= end]


def label_of(line: dict) -> str:
    if not line["saturated"]:
        return as_label(line["label"])
    is_limit = line.get("capacity_high") and not line["capacity_low"]
    rate = style.amount(line["capacity_high" if is_limit else "capacity"], "number")
    return f"{as_label(line['label'])}, {'at most' if is_limit else 'up to'} {rate}/s"


def draw_line(ax, line, name, look):
    """Returns the values that it has drawn."""
    points = [(point, metrics_of(point)) for point in shown_points(line, name)]
    points = [(point, own) for point, own in points if name in own]
    x = [load_of(point) if name in AGAINST_LOAD else point["throughput"]["value"]
         for point, _ in points]
    values = [own[name] for _, own in points]
    ax.plot(x, [m.value for m in values], label=label_of(line), **look)
    if name not in AGAINST_LOAD:
        style.mark_doubts(ax, [(at, m.value, m.doubt) for at, m in zip(x, values)], look["color"])
    # The values set the scale, and the frame cuts off a huge interval.
    beyond_frame = 1e6 * max((m.value for m in values), default=0)
    ends = [(at, m.low, min(m.high, beyond_frame)) for at, m in zip(x, values)
            if not m.doubt or name in AGAINST_LOAD]
    if ends:
        band = [(at, low) for at, low, _ in ends] + [(at, high) for at, _, high in reversed(ends)]
        ax.add_collection(PolyCollection([band], color=look["color"], alpha=0.15, linewidth=0),
                          autolim=False)
    failing = [(at, own[name].value) for at, (point, own) in zip(x, points)
               if point["failed"]["value"]]
    if failing and name != "failed":
        ring = {"linestyle": "none", "marker": "o", "markersize": 9, "fillstyle": "none"}
        ax.plot(*zip(*failing), color=look["color"], **ring)
        ax.plot([], [], color=GREY, label="some requests failed", **ring)
    if line["saturated"] and name not in AGAINST_LOAD:
        ax.axvline(line["capacity"], color=look["color"], linestyle=":", linewidth=1)
    return values


def mark_confirmed(ax, line, name, colour):
    """Stars the point of the load that the headline promises."""
    confirmation = line.get("confirmation") or {}
    metric = metrics_of(confirmation).get(name)
    at = confirmation.get("offered" if name in AGAINST_LOAD else "throughput")
    if metric and at:
        ax.plot(at, metric.value, color=colour, **STAR)


def label_confirmed(ax, lines: list[dict]) -> None:
    """Writes each confirmed load above the panel, over its star. Near ones form a stack."""
    confirmed = sorted((line["confirmation"]["throughput"], colour, line["within_objective"])
                       for line, colour in zip(lines, style.COLOURS) if line.get("confirmation"))
    room = 0.75 / ax.figure.get_figwidth() * ax.get_gridspec().ncols  # in shares of the panel
    ends: list[float] = []
    for at, colour, load in confirmed:
        place = (ax.transScale + ax.transLimits).transform((at, 1))[0]
        row = next((i for i, end in enumerate(ends) if end < place), len(ends))
        ends[row:row + 1] = [place + room]
        ax.axvline(at, color=colour, linewidth=0.6, alpha=0.6)
        ax.annotate(f"{style.amount(load, 'number')}/s", (at, 1), xytext=(0, 2 + 8 * row),
                    xycoords=("data", "axes fraction"), textcoords="offset points", ha="center",
                    color=colour, fontsize=7.5)


def draw_objective(ax, objective: dict, unit: str) -> None:
    bound = objective["bound"] / (1e9 if unit == "duration" else 1)
    ax.axhline(bound, color=GREY, linestyle="--", linewidth=0.9)
    ax.annotate(f"objective\n{style.amount(bound, unit)}", (0, bound), xytext=(3, 2), fontsize=7.5,
                xycoords=("axes fraction", "data"), textcoords="offset points", color=GREY,
                va="bottom")


def draw_baselines(ax, results, name):
    """A baseline has one load, so it is a point. Returns the values that it has drawn."""
    values = []
    for (each, _), marker in zip(multiples.baseline_looks(results), style.MARKERS):
        own = each.metrics
        if name in own and name not in AGAINST_LOAD and "throughput" in own:
            ax.plot(own["throughput"].value, own[name].value, linestyle="none", marker=marker,
                    markersize=7, color="black",
                    label=": ".join(filter(None, [each.label, own[name].doubt])))
            values.append(own[name])
    return values


def draw_panel(ax, results, lines, name):
    values = [m for line, colour, marker in zip(lines, style.COLOURS, style.MARKERS)
              for m in draw_line(ax, line, name, {"color": colour, "marker": marker})]
    values += draw_baselines(ax, results, name)
    for line, colour in zip(lines, style.COLOURS):
        mark_confirmed(ax, line, name, colour)
    unit = values[0].unit if values else "number"
    for objective in results.curve["objectives"]:
        if objective["metric"] == name:
            draw_objective(ax, objective, unit)
    if unit == "duration" and all(m.value > 0 for m in values):
        ax.set_yscale("log")
        ax.margins(y=0.1)
        style.log_time(ax.yaxis, few_ticks=is_small(ax.figure))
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
    if name not in AGAINST_LOAD:
        label_confirmed(ax, lines)
    ax.set_ylabel("goodput: " * (name == "throughput") + style.heading(name))
    ax.set_xlabel("requests answered per second" if name not in AGAINST_LOAD else
                  "clients" if lines[0]["points"][0]["clients"] else "requests offered per second")


def is_small(fig) -> bool:
    return bool(fig.get_figwidth() < SMALL_INCHES)


def explain_marks(ax, lines: list[dict]) -> None:
    if any(line["saturated"] for line in lines):
        ax.plot([], [], linestyle=":", linewidth=1, label="capacity", color=GREY)
    if any(point["throughput"]["runs"] > 1 for line in lines for point in line["points"]):
        ax.fill([], [], color=GREY, alpha=0.15, linewidth=0, label="95 % interval")
    if any(line.get("confirmation") for line in lines):
        ax.plot([], [], color=GREY, label="confirmed load", **STAR)


def legend(fig, axes, lines):
    """Names the lines, and then the marks. A small picture leaves the obvious ones to a caption."""
    if not is_small(fig):
        explain_marks(axes[-1], lines)
    entries = {label: handle for ax in axes
               for handle, label in zip(*ax.get_legend_handles_labels())}
    labels = sorted(entries, key=lambda label: label not in map(label_of, lines))
    size, per_inch, row = (6.5, 20, 0.13) if is_small(fig) else (8, 15, 0.21)
    fitting = int(fig.get_figwidth() * per_inch) // (max(map(len, labels)) + 7)
    columns = max(1, min(len(labels), fitting))
    fig.legend([entries[label] for label in labels], labels, loc="lower center", ncol=columns,
               fontsize=size, borderaxespad=0.1, labelspacing=0.3, columnspacing=1,
               markerscale=size / 9)
    bottom = row * (0.3 + -(-len(labels) // columns)) / fig.get_figheight()
    if bottom > 0.7:
        raise NoData("curve: the legend leaves no room for the lines; choose a larger --size")
    fig.get_layout_engine().set(rect=(0, bottom, 1, 1 - bottom))


def picture(results, wanted=None):
    summary = results.curve
    lines = [line for line in summary.get("lines", []) if line["capacity"]]
    if not lines:
        raise NoData("curve: takes the results of `ballast curve`, with a load that was sustained")
    if len(lines) > style.MAX_LINES:
        raise NoData(f"curve: {len(lines)} lines are more than {style.MAX_LINES}")
    names = list(dict.fromkeys(wanted or summary["panels"]))
    rows = -(-len(names) // 3)
    columns = -(-len(names) // rows)
    fig, grid = style.figure(rows, columns, squeeze=False,
                             figsize=(max(6, 11 * columns / 3), 1.2 + 3.2 * rows))
    for ax, name in zip(grid.flat, names):
        draw_panel(ax, results, lines, name)
    for ax in grid.flat[len(names):]:
        ax.remove()
    legend(fig, grid.flat[:len(names)], lines)
    method = "" if is_small(fig) else f" ({as_label(summary['method'])})"
    style.set_title(fig, textwrap.shorten(results.title + method, 130, placeholder=" ..."))
    return fig
