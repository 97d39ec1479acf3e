"""The style of plots, and the settings that make them reproducible to the byte."""
import errno
import os
import re
import textwrap
from collections.abc import Iterable
from dataclasses import dataclass, field

# The import reads the working directory's matplotlibrc, which can run code.
started_in = os.getcwd()
os.chdir(os.path.dirname(os.path.abspath(__file__)))
import matplotlib  # noqa: E402

os.chdir(started_in)
matplotlib.use("Agg")  # the default may need a display
import matplotlib.pyplot as plt  # noqa: E402
from matplotlib.axes import Axes  # noqa: E402
from matplotlib.ticker import FuncFormatter, LogLocator, MaxNLocator, NullFormatter  # noqa: E402

from data import FEW_OPEN, LOWER_LIMIT, NOT_SETTLED, Metric, percent  # noqa: E402

# Okabe and Ito (2008): told apart with any colour vision, and by marker without colours.
COLOURS = ["#0072B2", "#D55E00", "#009E73", "#CC79A7", "#E69F00", "#56B4E9", "#000000", "#7F7F7F"]
MARKERS = ["o", "s", "^", "D", "v", "P", "X", "*"]
MAX_LINES = len(COLOURS)
DOUBT_MARKERS = {LOWER_LIMIT: "^", NOT_SETTLED: "d"}
LATENCY = "latency; failed requests rank above all"
LATENCY_UPWARDS = "latency; a gap if it\nlands on a failed request"  # This fits beside an axis.
DRAWN_BY = "ballast plot"
FORMATS = {  # The metadata name the creator, and leave out the date.
    "png": {"Software": DRAWN_BY},
    "svg": {"Date": None, "Creator": DRAWN_BY},
    "pdf": {"CreationDate": None, "Creator": DRAWN_BY},
}


@dataclass
class Wishes:
    """What the user has chosen for all pictures. None stands for no choice."""
    title: str = None  # An empty title is left out.
    size: tuple = None  # (width, height) in inches
    names: dict = field(default_factory=dict)  # The keys are the texts that they replace.
    used_names: set = field(default_factory=set)
    is_incomplete: bool = False  # Every title then says so, even an empty one.


wishes = Wishes()


def known_styles():
    return [name for name in plt.style.available if not name.startswith("_")]


def set_up(title=None, size=None, style=None, names=()):
    """Sets the look of all later pictures. `style` is one of known_styles()."""
    wishes.title, wishes.size, wishes.names = title, size, dict(names)
    matplotlib.rcdefaults()  # whatever this machine's matplotlibrc says
    plt.rcParams.update({
        "font.size": 9, "axes.titlesize": 10, "axes.titlelocation": "left", "axes.grid": True,
        "grid.color": "#DDDDDD", "grid.linewidth": 0.6, "axes.axisbelow": True,
        "axes.spines.top": False, "axes.spines.right": False, "legend.frameon": False,
        "legend.fontsize": 8, "lines.linewidth": 1.4, "lines.markersize": 4.5,
        "figure.figsize": (7.2, 4.3), "figure.dpi": 120, "savefig.dpi": 120,
    })
    if style:
        plt.style.use(style)
        if cycle := plt.style.library[style].get("axes.prop_cycle"):
            COLOURS[:] = (cycle.by_key()["color"] * MAX_LINES)[:MAX_LINES]
    # Text stays text in SVG. A PDF embeds TrueType fonts, because publishers refuse Type 3.
    plt.rcParams.update({"svg.hashsalt": "ballast", "svg.fonttype": "none", "pdf.fonttype": 42})


def figure(rows=1, columns=1, **options):
    if wishes.size:
        options["figsize"] = wishes.size
    return plt.subplots(rows, columns, layout="constrained", **options)


def look(line):
    """The colour and the marker of the line with this index."""
    return {"color": COLOURS[line], "marker": MARKERS[line]}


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


def set_title(fig, *lines):
    """Sets the lines as the title, unless the user has chosen another one or none."""
    if wishes.title is not None:
        lines = [wishes.title]
    if wishes.is_incomplete:
        lines = [*lines, "Incomplete: the command was stopped before its last run."]
    width = int(fig.get_figwidth() * 13)
    if text := "\n".join(textwrap.fill(line, width) for line in lines if line):
        fig.suptitle(text, x=0.01, ha="left", fontsize=10)


def title(fig, what, results):
    """Sets the usual title: the subject, and then the scenario, the seeds and any failures."""
    subject = textwrap.shorten(results.title, 70, placeholder=" ...")
    has_losses = any(s.failed or s.backlog() for s in results.series)
    set_title(fig, results.heading or what,
              "; ".join([subject, results.seeds] + [failures(results.series)] * has_losses))


def in_time(value, _=None):
    """1.5e-3 -> "1.5 ms" """
    if value >= 999.5:
        unit, size = ("d", 86400) if value >= 86400 else ("h", 3600) if value >= 3600 else ("s", 1)
        return f"{amount(value / size, 'number')} {unit}"
    for unit, size in (("s", 1.0), ("ms", 1e-3), ("µs", 1e-6), ("ns", 1e-9)):
        if value >= size * 0.9995 or unit == "ns":
            return f"{value / size:.3g} {unit}"
    return ""


def heading(metric):
    """The name of a metric in words."""
    if re.fullmatch(r"mean|max|p[\d.]+", metric):
        return f"{metric} latency"
    return {"failed": "requests that failed", "open": "requests still open at the end",
            "violated": "runs that broke",
            "throughput": "answers per second"}.get(metric, metric.replace("_", " "))


def amount(value, unit):
    """A metric with three digits, and its unit."""
    if unit == "duration":
        return in_time(value)
    if unit == "share":
        return percent(value) if 0.999 < value < 1 else f"{value * 100:.3g} %"
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def value_text(metric: Metric) -> str:
    """The value of a metric, with the mark that the tables give it if it is in doubt."""
    return (">=" * (metric.doubt == LOWER_LIMIT) + amount(metric.value, metric.unit)
            + "?" * (metric.doubt == NOT_SETTLED))


def mark_doubts(ax: Axes, points: Iterable[tuple[float, float, str]], colour: str) -> None:
    """Covers each point (x, y, doubt) that is no estimate with a mark, and names the mark once."""
    for x, y, doubt in points:
        if not doubt:
            continue
        look = {"linestyle": "none", "marker": DOUBT_MARKERS[doubt], "markersize": 8,
                "markerfacecolor": "white", "zorder": 2.5}
        ax.plot(x, y, color=colour, **look)
        if doubt not in ax.get_legend_handles_labels()[1]:
            ax.plot([], [], color="#555555", label=doubt, **look)


def log_time(axis, few_ticks=False):
    """An axis of durations in seconds, labelled with units. Small panels need few ticks."""
    ax = axis.axes
    (ax.set_xscale if axis is ax.xaxis else ax.set_yscale)("log")
    low, high = axis.get_view_interval()
    narrow = high / max(low, 1e-12) < (30 if few_ticks else 300)
    # Choose ticks by the width of the range, so that there are several and they do not overlap.
    axis.set_major_locator(MaxNLocator(4, steps=(1, 2, 5, 10)) if high < 5 * low else
                           LogLocator(subs=(1, 2, 5) if narrow else (1,),
                                      numticks=5 if few_ticks else 12))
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


def is_prose(text):
    """Whether a word such as "count" or "latency" has its English meaning here, and is no key."""
    return "; " in text or text.endswith(".") or re.fullmatch(r"\S+ latency", text) is not None


def rename(fig):
    """Replaces the names that the user has chosen, wherever they stand as whole words."""
    if not wishes.names:
        return
    longest_first = sorted(wishes.names, key=len, reverse=True)
    # A long label may have been wrapped at any space.
    pattern = re.compile("|".join(
        r"(?<![\w.])" + r"\s+".join(map(re.escape, old.split())) + r"(?!\w|\.\w)"
        for old in longest_first))

    def new_name(found):
        old = " ".join(found[0].split())
        wishes.used_names.add(old)
        return wishes.names[old]

    for ax in fig.axes:
        # Drawing sets the texts of the ticks anew, from their formatter.
        for axis in ax.xaxis, ax.yaxis:
            if isinstance(axis.get_major_locator(), matplotlib.ticker.FixedLocator):
                places = axis.get_majorticklocs()
                texts = axis.get_major_formatter().format_ticks(places)
                axis.set_major_formatter(matplotlib.ticker.FixedFormatter(
                    [pattern.sub(new_name, text) for text in texts]))
    for text in fig.findobj(matplotlib.text.Text):
        words = " ".join(text.get_text().split())
        if words in wishes.names or not is_prose(words):
            text.set_text(pattern.sub(new_name, text.get_text()))


def is_ours(path):
    """Whether a file may be replaced: its metadata must name this script as its creator."""
    if os.path.islink(path):
        return False
    if not os.path.exists(path):
        return True
    with open(path, "rb") as file:
        content = file.read()
    if content.startswith(b"%PDF"):  # A PDF has its metadata near the end.
        return f"/Creator ({DRAWN_BY})".encode() in content
    return DRAWN_BY.encode() in content[:4096]


def format_of(path):
    """The key of FORMATS that the file name ends in, or None."""
    ending = os.path.splitext(path)[1][1:].lower()
    return ending if ending in FORMATS else None


def usual_files(folder, name):
    return [os.path.join(folder, f"{name}.{ending}") for ending in ("png", "svg")]


def save(fig, paths):
    """Writes each file atomically, and returns the paths. Refuses to replace a stranger's file."""
    rename(fig)
    for path in paths:
        os.makedirs(os.path.dirname(path) or ".", exist_ok=True)
        if not is_ours(path):
            raise FileExistsError(errno.EEXIST, "it exists, and Ballast did not draw it", path)
        scratch = f"{path}.{os.getpid()}.tmp"
        with open(scratch, "xb") as file:  # This mode neither replaces a file nor follows a link.
            try:
                fig.savefig(file, metadata=FORMATS[format_of(path)], format=format_of(path))
                file.flush()
                os.replace(scratch, path)
            finally:
                if os.path.exists(scratch):
                    os.remove(scratch)
    plt.close(fig)
    return paths
