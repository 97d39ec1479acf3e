"""Sweeps: throughput curves, heat maps, messages for each commit, and the spread over seeds."""
import numpy as np

import multiples
import style
from data import NOT_SETTLED, Metric, NoData, natural, number, plain

MAX_ROWS = 100  # of bars or boxes
BEST_MARK = "#D55E00"  # This colour stands out from all those of the heat map.


def check_rows(kind, series):
    if len(series) > MAX_ROWS:
        raise NoData(f"{kind}: {len(series)} rows are more than {MAX_ROWS}; "
                     f"{multiples.FEWER_CELLS}")


def total(rows, name):
    return sum(int(row[name]) for row in rows)


def none_is_nan(value):
    return np.nan if value is None else value


def throughput(rows):
    return total(rows, "workload_ok") * 1e9 / max(1, total(rows, "workload_ns"))


def numeric_axes(results):
    return [axis for axis in results.axes if axis != "file"
            and all(number(s.values[axis]) is not None for s in results.series)
            and len({s.values[axis] for s in results.series}) > 1]


def is_load(axis):
    return "arrivals" in axis or "clients" in axis or axis == "workload.load"


def draw_latency(ax, lines, place):
    """p50 and p99 of each line, at the places of its cells, with the span over seeds."""
    for line in lines:
        x = [place(s) for s in line.cells]
        for name, dashes in (("p50_ns", "-"), ("p99_ns", "--")):
            y = [s.column(name) / 1e9 for s in line.cells]
            ax.plot(x, y, linestyle=dashes, label=line.label if dashes == "-" else None,
                    **line.look)
            doubts = [s.doubt_of(name.removesuffix("_ns")) and NOT_SETTLED for s in line.cells]
            style.mark_doubts(ax, zip(x, y, doubts), line.look["color"])
            low = [min(s.of_runs(name), default=np.nan) / 1e9 for s in line.cells]
            high = [np.nan if s.failed_runs(name) else max(s.of_runs(name), default=np.nan) / 1e9
                    for s in line.cells]
            if low != high:
                ax.vlines(x, low, high, color=line.look["color"], linewidth=0.8, alpha=0.6)
    several = any(len(s.runs) > 1 for line in lines for s in line.cells)
    for dashes, name in (("-", "p50"), ("--", "p99; bars: all seeds" if several else "p99")):
        ax.plot([], [], color="#555555", linestyle=dashes, label=name)


def draw_failures(ax, lines, place):
    for line in lines:
        x = [place(s) for s in line.cells]
        ax.plot(x, [none_is_nan(s.failed) for s in line.cells], **line.look)
        if any(s.backlog() for s in line.cells):
            ax.plot(x, [s.unfinished for s in line.cells], linestyle=":", fillstyle="none",
                    **line.look)
    ax.yaxis.set_major_formatter(lambda v, _: f"{v * 100:.3g} %")
    ax.set_ylim(bottom=0)
    dotted = any(s.backlog() for line in lines for s in line.cells)
    ax.set_ylabel("failed; dotted:\nopen at the end" if dotted else "failed")


def ring_failures(ax, lines, place):
    """Marks the cells with losses, for a panel that has no room for their shares."""
    lossy = [s for line in lines for s in line.cells if s.failed or s.backlog()]
    if lossy:
        ax.plot([place(s) for s in lossy], [s.column("p99_ns") / 1e9 for s in lossy], marker="o",
                linestyle="none", markersize=9, fillstyle="none", color="#555555",
                label="requests failed or stayed open")


def latency_figure(kind, results, axis, place):
    """Draws the latencies along an axis of the grid, and returns the figure and its panels.

    The cells of a line ascend along the axis, so a curve that folds back shows. A single panel gets
    the failure rates above it, if any request failed.
    """
    cells = sorted((s for s in results.series if s.failed or not np.isnan(s.column("p99_ns"))),
                   key=lambda s: number(s.values[axis]))
    if not cells:
        raise NoData(f"{kind}: there were no requests")
    panels = multiples.along(results, cells, axis)
    if len(panels) == 1 and any(s.failed or s.backlog() for s in cells):
        fig, (upper, *axes) = style.figure(2, 1, sharex=True, figsize=(7.2, 5.6),
                                           gridspec_kw={"height_ratios": (1, 3)})
        draw_failures(upper, panels[0].lines, place)
    else:
        fig, axes = multiples.figure(kind, panels)
    for ax, panel in zip(axes, panels):
        draw_latency(ax, panel.lines, place)
        for name in "p50", "p99":
            multiples.draw_levels(ax, results, name, is_labelled=name == "p50")
        if len(panels) > 1:
            ring_failures(ax, panel.lines, place)
    style.log_time(axes[0].yaxis)
    multiples.legend(axes)
    return fig, axes


def hockey_stick(results):
    axes = [a for a in numeric_axes(results) if is_load(a)] if results.is_sweep else []
    if not axes:
        raise NoData("throughput: takes a sweep with a --vary over the load, such as "
                     "--vary workload.arrivals.poisson=100/s:900/s:100/s")
    axis = axes[0]
    fig, panels = latency_figure("throughput", results, axis, lambda s: throughput(s.runs))
    rising = results.name_of(axis)
    style.title(fig, f"Latency against throughput, {rising} rising along each line", results)
    closed = "closed" in axis or "sessions" in axis
    loop = "closed loop" if closed else "open loop: from the intended send"
    multiples.name_axes(fig, panels, "operations answered ok per simulated second",
                        f"{style.LATENCY_UPWARDS}\n{loop}")
    panels[0].set_xlim(left=0)
    return fig


def against(results):
    axes = [a for a in numeric_axes(results) if not is_load(a)] if results.is_sweep else []
    if not axes:
        raise NoData("against: takes a sweep with a --vary over a number that is not the load, "
                     "such as --vary workload.fan_out=1,10,100")
    axis = max(axes, key=lambda a: len({s.values[a] for s in results.series}))
    texts = natural([s.values[axis] for s in results.series])
    places = [number(text) for text in texts]
    fig, panels = latency_figure("against", results, axis, lambda s: number(s.values[axis]))
    style.title(fig, f"Latency against {results.name_of(axis)}", results)
    multiples.name_axes(fig, panels, results.name_of(axis), style.LATENCY_UPWARDS)
    if places[0] > 0 and places[-1] >= 20 * places[0]:
        panels[0].set_xscale("log")
    panels[0].set_xticks(places, texts)
    multiples.slant_ticks(panels)
    panels[0].xaxis.set_minor_locator(style.matplotlib.ticker.NullLocator())
    return fig


def heat_value(results, wanted):
    if wanted:
        return wanted
    if any(row["verdict"] == "violated" for s in results.series for row in s.runs):
        return "violated"
    return next(iter(results.asked), "p99")


def heat_metric(cell, name):
    if name == "violated" and cell.runs:
        violated = sum(run["verdict"] == "violated" for run in cell.runs)
        return Metric.exact(violated / len(cell.runs), "share")
    return cell.metrics.get(name)


def heat_scale(name, metrics):
    """The mapping from values to colours."""
    colours = style.matplotlib.colors
    least, most = min(m.value for m in metrics), max(m.value for m in metrics)
    if name == "violated":
        return colours.Normalize(0, 1)
    is_wide = metrics[0].unit == "duration" and most > 10 * least > 0
    return (colours.LogNorm if is_wide else colours.Normalize)(least, most)


def mark_cell(ax, x, y, cell):
    """Frames a cell that meets the bounds, and stars the choice."""
    if cell.meets_bounds:
        ax.add_patch(style.plt.Rectangle((x - 0.45, y - 0.43), 0.9, 0.86, fill=False, linewidth=1.8,
                                         edgecolor=BEST_MARK, label="meets the bounds"))
    if cell.is_chosen:
        ax.plot(x - 0.32, y + 0.22, linestyle="none", marker="*", markersize=12, color=BEST_MARK,
                markeredgecolor="white", markeredgewidth=0.6, label="chosen")


def draw_heat(ax, cells, name, ticks, norm):
    """Draws one panel. `ticks` is {axis: its values} for the rows and then for the columns."""
    (down, rows), (across, columns) = ticks.items()
    table = np.full((len(rows), len(columns)), np.nan)
    for cell in cells:
        y, x = rows.index(cell.values[down]), columns.index(cell.values[across])
        mark_cell(ax, x, y, cell)
        if name in cell.failed_latencies and table.size <= 120:
            ax.text(x, y, cell.failures().split(", ")[0], ha="center", va="center", fontsize=7)
        if not (metric := heat_metric(cell, name)):
            continue
        table[y, x] = metric.value
        if table.size > 120:
            style.mark_doubts(ax, [(x, y, metric.doubt)], "black")
        else:
            losses = cell.failures().replace(" at the end", "").split(", ") * (name != "failed")
            red, green, blue, _ = style.plt.get_cmap()(norm(metric.value))
            is_light = 0.299 * red + 0.587 * green + 0.114 * blue > 0.55  # luma, as in BT.601
            ax.text(x, y, "\n".join([style.value_text(metric), *losses]).strip(),
                    ha="center", va="center", fontsize=7, color="black" if is_light else "white")
    image = ax.imshow(table, norm=norm, aspect="auto", origin="lower")
    ax.grid(False)
    ax.set_xticks(range(len(columns)), [plain(text) for text in columns],
                  rotation=45 if len(columns) > 5 else 0)
    ax.set_yticks(range(len(rows)), [plain(text) for text in rows])
    return image


def heat(results, wanted=None):
    axes = multiples.varying_axes(results, results.series)
    if len(axes) < 2:
        raise NoData("heat: takes a sweep or a comparison with two or more --vary axes")
    if len(multiples.grouped(results.series, multiples.by_axes(axes))) < len(results.series):
        raise NoData("heat: the results have the same cells; draw them one at a time")
    name = heat_value(results, wanted)
    metrics = [metric for s in results.series if (metric := heat_metric(s, name))]
    if not metrics:
        raise NoData(f"heat: no cell has a value for {name}")
    ticks = {axis: natural([s.values[axis] for s in results.series]) for axis in axes[:2]}
    panels = multiples.grouped(results.series, multiples.by_axes(axes[2:]))
    multiples.check_count("heat", len(panels))
    wide = min(3, len(panels))
    tall = -(-len(panels) // wide)
    fig, plots = style.figure(tall, wide, squeeze=False,
                              figsize=(max(5.2, 0.8 * len(ticks[axes[1]])) * wide + 1.6,
                                       max(3.6, 0.5 * len(ticks[axes[0]]) + 1.6) * tall))
    words = style.heading(name)
    style.title(fig, f"{words[0].upper()}{words[1:]} for each cell of the grid", results)
    levels = [(each, metric) for each, _ in multiples.baseline_looks(results)
              if (metric := heat_metric(each, name))]
    norm = heat_scale(name, metrics + [metric for _, metric in levels])
    for ax, (title, cells) in zip(plots.flat, panels.items()):
        image = draw_heat(ax, cells, name, ticks, norm)
        ax.set(title=title, xlabel=results.name_of(axes[1]), ylabel=results.name_of(axes[0]))
    for ax in plots.flat[len(panels):]:
        ax.remove()
    used = list(plots.flat[:len(panels)])
    bar = fig.colorbar(image, ax=used, format=lambda v, _: style.amount(v, metrics[0].unit),
                       label=words)
    bar.ax.minorticks_off()
    for _, metric in levels:
        bar.ax.axhline(metric.value, color=BEST_MARK, linewidth=2)
    if levels:
        fig.supxlabel("Marked on the scale: " + "; ".join(
            f"{each.label}, {style.value_text(metric)}" for each, metric in levels),
            x=0.01, ha="left", fontsize=8, color=BEST_MARK, wrap=True)
    marks = {label: handle for ax in used for handle, label in zip(*ax.get_legend_handles_labels())}
    if marks:
        used[0].legend(marks.values(), marks.keys(), loc="lower right", bbox_to_anchor=(1, 1),
                       ncol=2)
    return fig


def bars(series, of):
    """For each series: its label, the value of all its seeds together, and each seed's own."""
    found = []
    for each in series:
        rows = each.runs or [{"sent": each.sent, "decisions": each.decisions, "ok": each.ok}]
        if total(rows, of) > 0:
            ratio = [int(r["sent"]) / int(r[of]) for r in rows if int(r[of]) > 0]
            found.append((each.label, total(rows, "sent") / total(rows, of), ratio))
    return found


def messages(results):
    of = "decisions" if any(s.decisions for s in results.series) else "ok"
    found = bars(results.series, of)
    check_rows("messages", found)
    if not found:
        raise NoData("messages: nothing was decided and no operation was answered")
    fig, ax = style.figure(figsize=(7.2, 1.6 + 0.34 * len(found)))
    unit = "commit" if of == "decisions" else "operation answered ok"
    style.title(fig, f"Messages for each {unit}", results)
    places = np.arange(len(found))
    ax.barh(places, [value for _, value, _ in found], color=style.COLOURS[0], height=0.6)
    for place, (_, value, seeds) in zip(places, found):
        if len(seeds) > 1:
            ax.plot(seeds, [place] * len(seeds), linestyle="", marker="|", markersize=9,
                    color=style.COLOURS[1], label="each seed" if place == 0 else None)
        ax.annotate(f" {value:.3g}", (max([value, *seeds]), place), va="center", fontsize=8)
    ax.set_yticks(places, [label for label, _, _ in found])
    ax.invert_yaxis()
    ax.grid(axis="y", visible=False)
    ax.margins(x=0.12)
    ax.set_xlim(left=0)
    ax.set_xlabel(f"messages sent / {unit}, clients' included")
    if any(len(seeds) > 1 for _, _, seeds in found):
        ax.legend(loc="lower right")
    return fig


def interval(values):
    """Bootstrap: 95 % of the means of 2,000 samples of the same size, always the same ones."""
    draws = np.random.RandomState(1).randint(0, len(values), (2000, len(values)))
    means = np.array(values)[draws].mean(axis=1)
    return np.percentile(means, [2.5, 97.5])


def spread(results):
    series = [s for s in results.series if len(s.of_runs("p99_ns")) > 1]
    check_rows("spread", series)
    if not series:
        raise NoData("spread: takes a sweep with more than one seed")
    fig, plots = style.figure(1, 2, sharey=True, figsize=(9.2, 1.9 + 0.36 * len(series)))
    style.title(fig, "From seed to seed", results)
    for ax, name, label, scale in (
            (plots[0], "p99_ns", "p99 latency of a run", 1e-9),
            (plots[1], None, "operations answered ok per second in a run", 1)):
        values = [[v * scale for v in s.of_runs(name)] if name else
                  [throughput([r]) for r in s.runs] for s in series]
        ax.boxplot(values, vert=False, positions=range(len(series)), widths=0.6,
                   flierprops={"marker": ".", "markersize": 3, "markeredgecolor": "#7F7F7F"},
                   medianprops={"color": style.COLOURS[1]})
        for place, each in enumerate(values):
            low, high = interval(each)
            ax.plot([low, high], [place, place], color=style.COLOURS[0], linewidth=4, alpha=0.7,
                    solid_capstyle="butt",
                    label="mean, 95 % interval (bootstrap)" if place == 0 else None)
        if name and min(min(v) for v in values) > 0:
            style.log_time(ax.xaxis)
        ax.set_xlabel(label)
        ax.grid(axis="y", visible=False)
    plots[0].set_yticks(range(len(series)), [
        style.named(s) + f"\np99 failed in {failed} more runs" * bool(failed)
        for s in series for failed in [s.failed_runs("p99_ns")]])
    plots[0].invert_yaxis()
    plots[1].legend(loc="best")
    return fig
