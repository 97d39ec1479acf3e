"""Figures for a document: one file, of a chosen size, with every cell of a grid."""
import itertools
import json
import re
import shutil
import sys
import xml.etree.ElementTree

import pytest

import simulator
from simulator import ROOT

pytestmark = [pytest.mark.long, pytest.mark.needs("balancing")]

pytest.importorskip("matplotlib", reason="scripts/setup --plot installs matplotlib")
sys.path.insert(0, str(ROOT / "scripts/plots"))
import data  # noqa: E402
import grids  # noqa: E402
import metrics  # noqa: E402
import style  # noqa: E402
import tails  # noqa: E402

style.set_up()

POOL = {"duration": "3s", "workload": {"arrivals": {"poisson": "100/s"}},
        "nodes": {"lb": {"algorithm": "balancer", "members": ["web"]},
                  "web": {"count": 2, "algorithm": "endpoint"}}}


@pytest.mark.shared_folder
class Figures(simulator.Case):
    @classmethod
    def setUpClass(cls):
        (cls.folder / "s.json").write_text(json.dumps(POOL))
        axes = ("--vary", "policy=random,round_robin,least_loaded", "--vary", "web.count=2,3,4")
        cls.ballast("sweep", "s.json", *axes, "--vary", "latency=100us,200us,300us,400us",
                    "--profile", "none", "--seeds", "1..2", "--metrics", "p50", "--out", "grid")
        cls.ballast("compare", "s.json", *axes, "--require", "messages_per_operation<4.75",
                    "--metrics", "mean", "--out", "choice")

    def texts(self, *words):
        self.ballast("plot", "grid", *words, "--out", "figure.svg")
        root = xml.etree.ElementTree.parse(self.folder / "figure.svg").getroot()
        return [each.text for each in root.iter("{http://www.w3.org/2000/svg}text")]

    def test_a_distribution_has_a_line_for_each_selection(self):
        slow = POOL | {"faults": [{"at": "2s", "latency": {"add": "100ms"}}]}
        (self.folder / "slow.json").write_text(json.dumps(slow))
        wanted = ["p50{to:1s}", "p50{from:2s}"]
        for verb, more in ("run", ()), ("sweep", ("--seeds", "1..2")):
            self.ballast(verb, "slow.json", *more, "--metrics", ",".join(wanted), "--out", verb)
            early, late = tails.cdf(data.read(str(self.folder / verb)), wanted).axes[0].lines
            self.assertLess(max(early.get_xdata()), min(late.get_xdata()))
        self.ballast("plot", "run", "time", "--metrics", wanted[0], code=64)

    def test_a_pdf_has_the_chosen_size_and_is_reproducible(self):
        contents = []
        for size in ("5x2.5", "12.7x6.35cm"):
            done = self.ballast("plot", "grid", "--size", size, "--out", "paper/figure.pdf")
            self.assertEqual(done.stdout, "paper/figure.pdf\n")
            contents.append((self.folder / "paper/figure.pdf").read_bytes())
        self.assertEqual(*contents)
        self.assertIn(b"/MediaBox [ 0 0 360 180 ]", contents[0])
        self.assertNotIn(b"/Type3", contents[0])

    def test_a_file_of_somebody_else_is_kept(self):
        (self.folder / "thesis.pdf").write_bytes(b"%PDF-1.4 about ballast plot")
        self.ballast("plot", "grid", "--out", "thesis.pdf", code=73)

    def test_the_title_the_cells_and_the_style_can_be_chosen(self):
        self.assertIn("count 3", self.texts("against"))
        chosen = self.texts("against", "--title", "Mine", "--cells", "count=2,4",
                            "--style", "ggplot")
        self.assertLessEqual({"Mine", "count 2", "count 4"}, set(chosen))
        self.assertNotIn("count 3", chosen)
        self.assertIn("#e24a33", (self.folder / "figure.svg").read_text())
        self.assertFalse([text for text in self.texts("--title", "") if "seeds" in text])

    def test_names_are_short_and_can_be_replaced(self):
        self.assertIn("latency", self.texts("against"))
        renamed = self.texts("against", "--name", "random=Chance", "--name", "count 2=Two")
        self.assertLessEqual({"Chance", "Two", "count 3"}, set(renamed))
        self.assertFalse({"random", "count 2"} & set(renamed))
        self.assertIn("Chance", self.texts("heat", "--name", "random=Chance"))
        done = self.ballast("plot", "grid", "--name", "absent=x", "--out", "figure.svg")
        self.assertIn("absent", done.stderr)

    def test_any_two_results_share_a_picture_or_are_refused(self):
        sweep = "sweep", "s.json", "--profile", "none", "--seeds", "1..2"
        self.ballast(*sweep, "--vary", "web.count=2,3", "--out", "mine")
        self.ballast(*sweep, "--vary", "policy=random,round_robin", "--out", "other")
        self.ballast("run", "s.json", "--trace", "none", "--out", "run")
        results = data.together([data.read(self.folder / name) for name in ("mine", "other")])
        levels = {line.get_ydata()[0] for ax in metrics.of_sweep(results, ["p99"]).axes
                  for line in ax.lines}
        self.assertLessEqual({each.metrics["p99"].value for each in results.baselines}, levels)
        shutil.copytree(self.folder / "mine", self.folder / "earlier/mine")
        twice = data.together([data.read(self.folder / name) for name in ("mine", "earlier/mine")])
        self.assertEqual(len(metrics.of_sweep(twice, ["p99"]).axes[0].containers), 2)
        for pair in itertools.permutations(["mine", "other", "run", "choice"], 2):
            self.ballast("plot", *pair, "--out", "pair.svg",
                         code=(0, 66) if "choice" in pair else 0)

    def test_damaged_results_give_an_error(self):
        shutil.copytree(self.folder / "grid", self.folder / "damaged")
        for text in "cell\n1\n", "cell,file,runs,failed_share\n9,s.json,x,y\n":
            (self.folder / "damaged/grid.csv").write_text(text)
            self.ballast("plot", "damaged", code=65)

    def test_mistakes_are_refused_before_anything_is_drawn(self):
        for words in (("--size", "7"), ("--style", "../mine"), ("--cells", "count=9"),
                      ("--cells", "colour=red"), ("cdf", "heat")):
            self.ballast("plot", "grid", *words, "--out", "wrong.pdf", code=64)
        self.assertFalse((self.folder / "wrong.pdf").exists())

    def test_small_multiples_show_every_cell(self):
        results = data.read(self.folder / "grid")
        self.assertEqual([len(ax.lines) for ax in tails.cdf(results).axes], [4] * 9)
        for figure in (grids.against(results), metrics.of_sweep(results)):
            drawn = {round(y * 1e9) for ax in figure.axes for line in ax.lines
                     for y in line.get_ydata()}
            self.assertLessEqual({int(s.cell["p50_ns"]) for s in results.series}, drawn)

    def test_the_heat_map_of_a_choice_marks_the_cells_that_meet_the_bounds(self):
        told = json.loads((self.folder / "choice/summary.json").read_text())
        ax = grids.heat(data.read(self.folder / "choice")).axes[0]
        framed = {divmod(i, 3) for i, row in enumerate(told["values"]) if row["acceptable"]}
        self.assertEqual(len(framed), 6)
        self.assertEqual({tuple(round(at) for at in reversed(frame.get_center()))
                          for frame in ax.patches}, framed)

    def test_the_example_for_pandas_runs(self):
        pytest.importorskip("pandas")
        guide = ROOT / "scenarios/guide"
        page = (guide / "how-to/other-tools.md").read_text()
        scenario = re.search(r"```json \S+\n(.*?)```", page, re.S)[1]
        (self.folder / "commits.json").write_text(scenario)
        self.command(re.search(r"\$ ballast (sweep .*)", page)[1] + " --until 4s", (0, 2))
        exec(re.search(r"```python\n(import pandas.*?)```",
                       (guide / "reference/results.md").read_text(),
                       re.S)[1], {})
        self.assertTrue((self.folder / "mine.pdf").exists())
