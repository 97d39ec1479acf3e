"""Small multiples: divides the cells of a grid among panels and lines, so that all are drawn."""
import math
from dataclasses import dataclass

import style
from data import NoData, label_of

MAX_PANELS = 36
MAX_BASELINES = 8
FEWER_CELLS = "choose some cells, as in --cells count=3,5"


@dataclass
class Line:
    label: str
    look: dict   # A label has the same look in every panel.
    cells: list


@dataclass
class Panel:
    title: str
    lines: list


def grouped(series, label):
    """{label: its series}, in the order of first appearance."""
    groups = {}
    for each in series:
        groups.setdefault(label(each), []).append(each)
    return groups


def varying_axes(results, series):
    """The axes with several values. There are none unless all series belong to one grid."""
    if any(set(each.values) != set(results.axes) for each in series):
        return []
    return [axis for axis in results.axes if len({each.values[axis] for each in series}) > 1]


def by_axes(axes):
    """A function that names a cell by its values along these axes."""
    return lambda cell: label_of({axis: cell.values[axis] for axis in axes})


def line_axis(series, axes):
    """The axis that fills a panel best: that with the most values that still get a colour each."""
    def colours_used(axis):
        count = len({each.values[axis] for each in series})
        return count if count <= style.MAX_LINES else 0
    return max(axes, key=colours_used)


def arrange(series, panel_title, line_label):
    """Returns the panels. One with more lines than there are colours is split."""
    labels = list(grouped(series, line_label))
    panels = []
    for title, cells in grouped(series, panel_title).items():
        parts = {}
        for label, own in grouped(cells, line_label).items():
            part, place = divmod(labels.index(label), style.MAX_LINES)
            parts.setdefault(part, []).append(Line(label, style.look(place), own))
        panels += [Panel(title, lines) for lines in parts.values()]
    return panels


def along(results, series, axis):
    """Panels whose lines run along `axis`. One other axis makes the lines, and the rest panels."""
    others = [each for each in varying_axes(results, series) if each != axis]
    # Two results with the same cells need a line each.
    is_doubled = len(grouped(series, by_axes(results.axes))) < len(series)

    def line_label(axes):
        return lambda cell: ", ".join(filter(None, [cell.source * is_doubled, by_axes(axes)(cell)]))

    if len(others) < 2:
        label = line_label([a for a in results.axes if a != axis])
        return arrange(series, lambda _: "", lambda cell: label(cell) or results.title)
    lines = line_axis(series, others)
    return arrange(series, by_axes([a for a in others if a != lines]), line_label([lines]))


def baseline_looks(results):
    """Returns each baseline with a look that no line of a grid or a curve has."""
    dashes = ["-.", (0, (1, 1)), (0, (6, 2, 1, 2, 1, 2)), (0, (8, 3))]
    if len(results.baselines) > MAX_BASELINES:
        raise NoData(f"{len(results.baselines)} baselines are more than {MAX_BASELINES}; a "
                     "baseline is a run, or a sweep of few cells")
    return [(each, {"color": ("#000000", "#8C8C8C")[i // len(dashes)], "linewidth": 1.1,
                    "linestyle": dashes[i % len(dashes)]})
            for i, each in enumerate(results.baselines)]


def draw_levels(ax, results, name, is_labelled=True):
    """Draws the metric of each baseline across the panel, with its interval."""
    for each, look in baseline_looks(results):
        if metric := each.metrics.get(name):
            label = ": ".join(filter(None, [each.label, metric.doubt]))
            ax.axhline(metric.value, label=label if is_labelled else None, **look)
            if metric.low < metric.high < math.inf:
                ax.axhspan(metric.low, metric.high, color=look["color"], alpha=0.08, linewidth=0)


def of_cells(results, series):
    """Panels with a line for each cell or run."""
    axes = varying_axes(results, series)
    is_one_grid = len(grouped(series, by_axes(axes))) == len(series)
    if not is_one_grid or len(axes) < 2 or (len(axes) == 2 and len(series) <= style.MAX_LINES):
        return [Panel("", [Line(each.label, style.look(i), [each])
                           for i, each in enumerate(series[first:first + style.MAX_LINES])])
                for first in range(0, len(series), style.MAX_LINES)]
    lines = line_axis(series, axes)
    return arrange(series, by_axes([a for a in axes if a != lines]), by_axes([lines]))


def check_count(kind, count):
    if count > MAX_PANELS:
        raise NoData(f"{kind}: {count} panels are more than {MAX_PANELS}; {FEWER_CELLS}")


def figure(kind, panels):
    """Returns a figure, and its axes for the panels. They have the same scales."""
    if len(panels) == 1:
        fig, ax = style.figure()
        return fig, [ax]
    check_count(kind, len(panels))
    columns = len(panels) if len(panels) <= 4 else math.ceil(math.sqrt(len(panels)))
    rows = math.ceil(len(panels) / columns)
    fig, grid = style.figure(rows, columns, squeeze=False, sharex=True, sharey=True,
                             figsize=(2.8 * columns + 1.8, 2.3 * rows + 1.1))
    axes = list(grid.flat)
    for ax in axes[len(panels):]:
        ax.remove()
    for ax in axes[len(panels) - columns:len(panels)]:
        ax.tick_params(labelbottom=True)
    for ax, panel in zip(axes, panels):
        ax.set_title(panel.title)
    return fig, axes[:len(panels)]


def name_axes(fig, axes, across, upwards):
    if len(axes) == 1:
        axes[0].set(xlabel=across, ylabel=upwards)
        return
    size = style.plt.rcParams["font.size"]
    fig.supxlabel(across, fontsize=size)
    fig.supylabel(upwards, fontsize=size, multialignment="center")


def legend(axes):
    """One legend beside the panels if they have the same lines, and otherwise one in each."""
    entries = [ax.get_legend_handles_labels() for ax in axes]
    if len(axes) == 1:
        style.legend(axes[0], len(entries[0][1]))
        return
    handles, labels = max(entries, key=lambda entry: len(entry[1]))
    if all(set(own) <= set(labels) for _, own in entries):
        corner = axes[min(len(axes), axes[0].get_gridspec().ncols) - 1]
        corner.legend(handles, labels, loc="upper left", bbox_to_anchor=(1, 1))
        return
    for ax in axes:
        ax.legend(fontsize=7)


def slant_ticks(axes):
    """Keeps the values of a grid's axis from touching each other in narrow panels."""
    for ax in axes:
        if len(axes) > 1 and ax.figure.get_figwidth() / ax.get_gridspec().ncols < 2.9:
            style.plt.setp(ax.get_xticklabels(), rotation=45, ha="right", rotation_mode="anchor")
