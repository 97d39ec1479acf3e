"""Metrics with their intervals, a panel for each: comparisons and sweeps."""
import difflib
import itertools
import math
import textwrap

import multiples
import style
from data import NoData, Series, natural, number, percent, short
from grids import check_rows, numeric_axes


def chosen(results, wanted):
    """The names of the panels. Failed requests, and more than 1 % of open ones, always lead."""
    for name in wanted or []:
        for each in results.series + results.baselines:
            each.add_percentile(name)
    known = list(dict.fromkeys(name for s in results.series
                               for name in (*s.metrics, *s.failed_latencies)))
    mistakes = [f'no metric "{name}"' + "".join(
        f"; did you mean {close}?" for close in difflib.get_close_matches(name, known, 1))
        for name in wanted or [] if name not in known]
    if mistakes:
        raise NoData("\n".join(mistakes) + "\nThese results have: " + " ".join(known) +
                     "\nFor another percentile, repeat the command with --metrics.")
    lost = {"failed": any(s.failed for s in results.series),
            "open": any(s.unfinished > style.FEW_OPEN for s in results.series)}
    names = [name for name in lost if lost[name]]
    varied = [name for name in known if name not in (*lost, "p999", "max") and
              len({s.metrics[name].value if name in s.metrics else math.inf for s in results.series
                   if name in s.metrics or name in s.failed_latencies}) > 1]
    names += wanted or [name for name in results.asked if name in known] or varied or known
    if not names:
        raise NoData("nothing was measured: the scenario has neither requests nor meters")
    return list(dict.fromkeys(names))


def panels(count, height, margin, columns=None, **options):
    """A figure with so many panels. `margin` is the room for labels, in inches."""
    columns = columns or math.ceil(count / math.ceil(count / 3))
    rows = math.ceil(count / columns)
    fig, grid = style.figure(rows, columns, squeeze=False, **options,
                             figsize=(max(7.6, 2.9 * columns + margin), rows * height + 1.2))
    for ax in grid.flat[count:]:
        ax.remove()
    return fig, list(grid.flat[:count])


def highest(values):
    """The highest of the values and of their known upper ends."""
    return max(m.value if m.high == math.inf else m.high for m in values if m)


def scale(axis, values):
    """Starts the axis at zero, unless durations differ so much that only logarithms show all."""
    limit = axis.axes.set_xlim if axis is axis.axes.xaxis else axis.axes.set_ylim
    unit = values[0].unit
    least, most = min(m.value for m in values), highest(values)
    if unit == "duration" and most > 30 * least > 0:
        limit(least / 1.6, most * 1.6)
        style.log_time(axis)
        axis.set_major_locator(style.LogLocator(numticks=6))
        return
    if unit == "share" and all(m.value <= 1 for m in values):
        most = min(most, 1)
    limit(0, 1.06 * most or 1)
    axis.set_major_locator(style.MaxNLocator(4, steps=(1, 2, 2.5, 5, 10)))
    axis.set_major_formatter(lambda v, _: style.amount(v, unit) if v else "0")


def footnote(fig, results, *more):
    has_bars = any(m.low < m.high for s in results.series for m in s.metrics.values())
    sentences = [f"Bars: {results.confidence} intervals over the seeds."] * has_bars + [*more]
    if any(s.failed_latencies for s in results.series):
        sentences.append("A latency that lands on a failed request has no point.")
    unfinished = max(s.unfinished for s in results.series)
    if unfinished:
        sentences.append(f"Up to {percent(unfinished)} of the requests were open at the end.")
    if results.warning:
        sentences.append("WARNING: " + results.warning)
    if style.wishes.title == "" and not results.warning:
        return  # A figure without a title goes into a document, which has its own caption.
    fig.supxlabel(textwrap.fill(" ".join(sentences), int(fig.get_figwidth() * 16)), x=0.01,
                  ha="left", fontsize=8, color="#444444")


def why_missing(series: Series, name: str) -> str:
    if name not in series.failed_latencies:
        return "-"
    of_successes = series.failed_latencies[name]
    return f"failed (ok: {style.amount(of_successes, 'duration')})" if of_successes else "failed"


def rows_of_values(results, wanted, what):
    results = results.with_baselines()
    series = results.series
    check_rows("metrics", series)
    names = chosen(results, wanted)
    labels = [textwrap.fill(s.label, 36) for s in series]
    lines = max(label.count("\n") + 1 for label in labels)
    fig, axes = panels(len(names), 0.7 + (0.12 + 0.14 * lines) * len(series), 1.8, sharey=True)
    fig.get_layout_engine().set(wspace=0.07, hspace=0.06)
    style.title(fig, what, results)
    for ax, name in zip(axes, names):
        ax.set_title(style.heading(name))
        values = [s.metrics.get(name) for s in series]
        for row, m in enumerate(values):
            ax.annotate(style.value_text(m) if m else why_missing(series[row], name),
                        (1.02, row), va="center",
                        xycoords=("axes fraction", "data"), fontsize=8)
            if m:
                untested = results.varied and (row == 0 or name == "open")
                colour = "#555555" if untested else style.COLOURS[0]
                reach = [[each] for each in m.reach(top=2 * highest(values))]
                ax.errorbar(m.value, row, xerr=reach, color=colour, marker=">" if m.doubt else "o",
                            capsize=2.5, markerfacecolor="white" if m.unclear else colour,
                            markersize=5.5)[0].set_clip_on(False)
        if results.varied and values[0]:
            ax.axvline(values[0].value, color="#999999", linewidth=0.8, linestyle=":")
        ax.tick_params(axis="y", length=0)
        if any(values):
            scale(ax.xaxis, [m for m in values if m])
    axes[0].set_yticks(range(len(series)), labels)
    axes[0].set_ylim(len(series) - 0.5, -0.5)
    return fig


def compare(results, wanted=None):
    if not results.varied:
        raise NoData("compare: takes one directory of `ballast compare --out DIR`")
    fig = rows_of_values(results, wanted, "Comparison by " + short(results.varied))
    footnote(fig, results, "Filled blue: the difference from the first row is significant.",
             "Hollow: no difference is proven.")
    return fig


def draw_along(ax, lines, name, axis, everywhere):
    """Draws one metric. Its values in all panels, `everywhere`, set the scale."""
    for line in lines:
        values = [s.metrics.get(name) for s in line.cells]
        if any(values):
            places = [number(s.values[axis]) for s in line.cells]
            reaches = [m.reach(top=2 * highest(everywhere)) if m else (0, 0) for m in values]
            ax.errorbar(places, [m.value if m else math.nan for m in values], list(zip(*reaches)),
                        label=line.label, capsize=2, elinewidth=0.8, **line.look)
            style.mark_doubts(ax, [(x, m.value, m.doubt) for x, m in zip(places, values) if m],
                              line.look["color"])
    if everywhere:
        scale(ax.yaxis, everywhere)
    ax.set_ylabel(textwrap.fill(style.heading(name), 22))


def ticks_that_fit(values: list[str], is_logarithmic: bool) -> list[str]:
    """Leaves out each value whose label would touch that of the tick before it."""
    panel_width_in_letters = 32
    places = {text: math.log(number(text)) if is_logarithmic else number(text) for text in values}
    letter = (places[values[-1]] - places[values[0]]) / panel_width_in_letters
    ticks = values[:1]
    for text in values[1:]:
        if places[text] - places[ticks[-1]] >= letter * ((len(text) + len(ticks[-1])) / 2 + 1):
            ticks.append(text)
    return ticks


def along(results, wanted, axis):
    """A panel for each metric. In small multiples, each metric has a row of panels."""
    cells = sorted(results.series, key=lambda s: number(s.values[axis]))
    parts = multiples.along(results, cells, axis)
    pairs = list(itertools.product(chosen(results, wanted), parts))
    multiples.check_count("metrics", len(pairs))
    has_legend = (bool(results.baselines) or any(len(part.lines) > 1 for part in parts)
                  or any(s.doubt_of(name) for s in cells for name, _ in pairs))
    fig, axes = panels(len(pairs), 2.7, 3.6 if has_legend else 1.2,
                       columns=len(parts) if 1 < len(parts) <= 4 else None)
    style.title(fig, f"Metrics against {results.name_of(axis)}", results)
    values = natural([s.values[axis] for s in cells])
    is_logarithmic = number(values[-1]) >= 20 * number(values[0]) > 0
    ticks = ticks_that_fit(values, is_logarithmic)
    for ax, (name, part) in zip(axes, pairs):
        everywhere = [s.metrics[name] for s in cells + results.baselines if name in s.metrics]
        multiples.draw_levels(ax, results, name)
        draw_along(ax, part.lines, name, axis, everywhere)
        ax.set(title=part.title, xlabel=results.name_of(axis))
        if is_logarithmic:
            ax.set_xscale("log")
            ax.minorticks_off()
        ax.set_xticks([number(tick) for tick in ticks], ticks)
    multiples.slant_ticks(axes)
    if has_legend:
        multiples.legend(axes)
    return fig


def of_sweep(results, wanted=None):
    if not (results.is_sweep or results.is_choice or wanted):
        raise NoData("metrics: takes a sweep, or runs and --metrics")
    axes = numeric_axes(results)
    if axes:
        fig = along(results, wanted,
                    max(axes, key=lambda a: len({s.values[a] for s in results.series})))
    else:
        fig = rows_of_values(results, wanted, "Metrics")
    footnote(fig, results, *(f"Chosen: {s.label}." for s in results.series if s.is_chosen))
    return fig
