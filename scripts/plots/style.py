"""The style of plots, and the settings that make them reproducible to the byte."""
import errno
import os
import re
import textwrap

# The import reads the working directory's matplotlibrc, which can run code.
started_in = os.getcwd()
os.chdir(os.path.dirname(os.path.abspath(__file__)))
import matplotlib  # noqa: E402

os.chdir(started_in)
matplotlib.use("Agg")  # the default may need a display
import matplotlib.pyplot as plt  # noqa: E402
from matplotlib.ticker import FuncFormatter, LogLocator, MaxNLocator, NullFormatter  # noqa: E402

from data import FEW_OPEN, percent  # noqa: E402

# Okabe and Ito (2008): told apart with any colour vision, and by marker without colours.
COLOURS = ["#0072B2", "#D55E00", "#009E73", "#CC79A7", "#E69F00", "#56B4E9", "#000000", "#7F7F7F"]
MARKERS = ["o", "s", "^", "D", "v", "P", "X", "*"]
MAX_LINES = len(COLOURS)
LATENCY = "latency; failed requests count as their timeout"
LATENCY_UPWARDS = LATENCY.replace(" count", "\ncount")  # beside an axis there is less room
DRAWN_BY = "ballast plot"


def set_up():
    matplotlib.rcdefaults()  # whatever this machine's matplotlibrc says
    plt.rcParams.update({
        "svg.hashsalt": "ballast", "font.family": "DejaVu Sans", "font.size": 9,
        "axes.titlesize": 10, "axes.titlelocation": "left", "axes.grid": True,
        "grid.color": "#DDDDDD", "grid.linewidth": 0.6, "axes.axisbelow": True,
        "axes.spines.top": False, "axes.spines.right": False, "legend.frameon": False,
        "legend.fontsize": 8, "lines.linewidth": 1.4, "lines.markersize": 4.5,
        "figure.figsize": (7.2, 4.3), "figure.dpi": 120, "savefig.dpi": 120,
    })


def figure(rows=1, columns=1, **options):
    return plt.subplots(rows, columns, layout="constrained", **options)


def failures(series):
    """"0 % to 16.2 % of the requests failed"; the share of each line, cell or run."""
    shares = [s.failed for s in series if s.failed is not None]
    if not shares:
        return "no requests"
    low, high = percent(min(shares)), percent(max(shares))
    unfinished = max(s.unfinished for s in series)
    return (low if low == high else f"{low} to {high}") + " of the requests failed" + (
        f"; up to {percent(unfinished)} open at the end" if unfinished > FEW_OPEN else "")


def named(series):
    """The label of a line, with the share that failed."""
    return f"{series.label} ({series.failures()})" if series.failed else series.label


def title(fig, what, results):
    """Sets the title: the subject, the failure rate, the scenario and the seeds."""
    what = textwrap.fill(results.heading, int(fig.get_figwidth() * 12)) or what
    subject = textwrap.shorten(results.title, 70, placeholder=" ...")
    fig.suptitle(f"{what}\n{failures(results.series)}\n{subject}; {results.seeds}", x=0.01,
                 ha="left", fontsize=10)


def in_time(value, _=None):
    """1.5e-3 -> "1.5 ms" """
    for unit, size in (("s", 1.0), ("ms", 1e-3), ("µs", 1e-6), ("ns", 1e-9)):
        if value >= size * 0.9995 or unit == "ns":
            return f"{value / size:.3g} {unit}"
    return ""


def heading(metric):
    """The name of a metric in words."""
    if re.fullmatch(r"mean|max|p[\d.]+", metric):
        return f"{metric} latency"
    return {"failed": "requests that failed", "open": "requests still open at the end",
            "violated": "runs that violate a property",
            "throughput": "answers per second"}.get(metric, metric.replace("_", " "))


def amount(value, unit):
    """A metric with three digits, and its unit."""
    if unit == "duration":
        return in_time(value)
    if unit == "share":
        return percent(value) if 0.999 < value < 1 else f"{value * 100:.3g} %"
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def log_time(axis):
    """An axis of durations in seconds, labelled with their units."""
    ax = axis.axes
    (ax.set_xscale if axis is ax.xaxis else ax.set_yscale)("log")
    low, high = axis.get_view_interval()
    narrow = high / max(low, 1e-12) < 300
    # Choose ticks by the width of the range, so that there are several and they do not overlap.
    axis.set_major_locator(MaxNLocator(4, steps=(1, 2, 5, 10)) if high < 5 * low else
                           LogLocator(subs=(1, 2, 5) if narrow else (1,), numticks=12))
    axis.set_major_formatter(FuncFormatter(in_time))
    axis.set_minor_formatter(NullFormatter())


def log_share(axis):
    ax = axis.axes
    (ax.set_xscale if axis is ax.xaxis else ax.set_yscale)("log")
    axis.set_major_formatter(FuncFormatter(lambda v, _: f"{v * 100:.6g} %"))
    axis.set_minor_formatter(NullFormatter())


def legend(ax, count, **options):
    """Puts a short legend inside the plot and a long one below it. A single line needs none."""
    if count > 4:
        ax.legend(loc="upper left", bbox_to_anchor=(0, -0.16), ncol=2, **options)
    elif count > 1:
        ax.legend(**options)


def is_ours(path):
    """Whether a file may be replaced: its header must name this script as its creator."""
    if os.path.islink(path):
        return False
    if not os.path.exists(path):
        return True
    with open(path, "rb") as file:
        return DRAWN_BY.encode() in file.read(4096)


def save(fig, folder, name):
    """Writes each picture atomically. Refuses to replace a file that this script did not draw."""
    os.makedirs(folder, exist_ok=True)
    written = []
    for ending, metadata in (("png", {"Software": DRAWN_BY}),
                             ("svg", {"Date": None, "Creator": DRAWN_BY})):
        path = os.path.join(folder, f"{name}.{ending}")
        if not is_ours(path):
            raise FileExistsError(errno.EEXIST, "it exists, and Ballast did not draw it", path)
        scratch = path + ".tmp"
        if os.path.islink(scratch):
            os.remove(scratch)
        try:
            fig.savefig(scratch, metadata=metadata, format=ending)
            os.replace(scratch, path)
        finally:
            if os.path.exists(scratch):
                os.remove(scratch)
        written.append(path)
    plt.close(fig)
    return written
