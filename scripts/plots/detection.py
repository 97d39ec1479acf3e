"""Failure detectors: detection time against false suspicions, one curve for each sweep."""
import style
from data import NoData

PANELS = (("first_suspicion", "false_suspicions", "from a crash to the first suspicion",
           "false suspicions per node and hour"),
          ("detection_time", "false_failures", "from a crash to the verdict \"failed\"",
           "false verdicts per node and hour"))


def tradeoff(results):
    curves = {}
    for series in results.series:
        if series.cell.get("detection_time_ns"):
            curves.setdefault(series.scenario, []).append(series)
    if not 1 <= len(curves) <= style.MAX_LINES:
        raise NoData(f"detection: needs sweeps of 1 to {style.MAX_LINES} scenarios in which a "
                     "failure detector detects a crash")
    fig, axes = style.figure(1, 2, figsize=(9.6, 4.6), sharey=True)
    for ax, (time, rate, across, upwards) in zip(axes, PANELS):
        for i, (name, cells) in enumerate(curves.items()):
            ax.errorbar([c.column(f"{time}_ns") / 1e9 for c in cells],
                        [c.column(rate) for c in cells],
                        yerr=[[abs(float(c.cell[f"{rate}_{end}"] or c.cell[rate]) - c.column(rate))
                               for c in cells] for end in ("low", "high")], elinewidth=0.8,
                        label=name, color=style.COLOURS[i], marker=style.MARKERS[i])
            style.mark_doubts(ax, [(c.column(f"{time}_ns") / 1e9, c.column(rate), c.doubt_of(time))
                                   for c in cells], style.COLOURS[i])
        style.log_time(ax.xaxis)
        ax.set(xlabel=across, ylabel=upwards)
    axes[0].set_yscale("symlog", linthresh=1, linscale=0.4)  # a good detector reaches 0
    axes[0].set_ylim(0, axes[0].get_ylim()[1] * 1.5)
    axes[1].legend()
    style.set_title(fig, "Detection time against false suspicions: lower left is better",
                    f"one point for each setting; {results.seeds}; bars are 95 % intervals")
    return fig
