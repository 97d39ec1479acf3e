"""The table of published numbers: what a paper says, what Ballast says, and whether they agree."""
import csv
import textwrap
from dataclasses import dataclass, field


@dataclass
class Row:
    what: str
    paper: str
    ours: str
    tolerance: str
    good: bool
    source: str  # the command that gives our number

    @property
    def verdict(self):
        return "agrees" if self.good else "DIFFERS"


@dataclass
class Group:
    """The rows for one part of a paper."""
    name: str
    title: str
    about: str  # the reference and the set-up
    rows: list = field(default_factory=list)
    quantiles: list = field(default_factory=list)  # (case, statistic, paper, ours)

    def exact(self, what, paper, ours, source):
        self.rows.append(Row(what, number(paper), number(ours), "exact", paper == ours, source))

    def within(self, what, paper, ours, share, source, decimals=0):
        """Adds a row with a relative tolerance."""
        good = abs(ours - paper) <= share * paper
        self.rows.append(Row(what, number(paper), f"{ours:.{decimals}f}", f"± {percent(share)}",
                             good, source))

    def most(self, what, ours, limit, source):
        """Adds a row for a distance with an upper limit."""
        self.rows.append(Row(what, "0", f"{ours:.3f}", f"≤ {limit:g}", ours <= limit, source))

    def fact(self, what, paper, ours, good, source):
        self.rows.append(Row(what, paper, ours, "exact", good, source))

    def distribution(self, case, statistics, paper, ours):
        """Adds quantiles for plotting, which no tolerance judges."""
        self.quantiles += [(case, name, f"{theirs:.0f}", f"{value:.0f}")
                           for name, theirs, value in zip(statistics, paper, ours, strict=True)]

    @property
    def good(self):
        return bool(self.rows) and all(row.good for row in self.rows)


def number(value):
    text = f"{value:.3f}" if isinstance(value, float) else str(value)
    return text.rstrip("0").rstrip(".") if "." in text else text


def percent(share):
    return f"{share * 100:.3g} %"


def aligned(group):
    """For a terminal."""
    lines = [("", "paper", "ours", "tolerance", "")]
    lines += [(row.what, row.paper, row.ours, row.tolerance, row.verdict) for row in group.rows]
    widths = [max(len(line[i]) for line in lines) for i in range(5)]
    text = f"{group.title}\n{textwrap.fill(group.about, 100)}\n"
    for line in lines:
        cells = [line[0].ljust(widths[0]), *(line[i].rjust(widths[i]) for i in (1, 2, 3)), line[4]]
        text += "  " + "  ".join(cells).rstrip() + "\n"
    return text


def write_csv(path, rows):
    with path.open("w", encoding="utf-8", newline="") as file:
        csv.writer(file, lineterminator="\n").writerows(rows)


def write(groups, path):
    """Writes the rows to NAME.csv, and any quantiles to NAME-quantiles.csv."""
    write_csv(path, [("group", "quantity", "paper", "ours", "tolerance", "verdict", "command"),
                     *((group.name, row.what, row.paper, row.ours, row.tolerance, row.verdict,
                        row.source) for group in groups for row in group.rows)])
    if quantiles := [(group.name, *each) for group in groups for each in group.quantiles]:
        write_csv(path.with_name(f"{path.stem}-quantiles.csv"),
                  [("group", "case", "statistic", "paper", "ours"), *quantiles])
