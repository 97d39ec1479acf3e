"""Plots: every kind is drawn, is reproducible to the byte, and shows the right numbers."""
import hashlib
import json
import os
import pathlib
import pty
import sys
import unittest
import xml.etree.ElementTree

import pytest

import simulator
from simulator import BALLAST, ROOT

pytestmark = [pytest.mark.long, pytest.mark.heavy]

pytest.importorskip("matplotlib", reason="scripts/setup --plot installs matplotlib")
sys.path.insert(0, str(ROOT / "scripts/plots"))
import curve  # noqa: E402
import data  # noqa: E402
import grids  # noqa: E402
import inference  # noqa: E402
import metrics  # noqa: E402
import style  # noqa: E402
import tails  # noqa: E402
import timeline  # noqa: E402

style.set_up()

SCENARIO = """{
  "name": "two endpoints", "duration": "2s",
  "nodes": {
    "balancer": { "algorithm": "balancer", "members": ["endpoint"],
                  "config": { "policy": "random" } },
    "endpoint": { "count": 2, "algorithm": "endpoint",
                  "config": { "service": { "exponential": "5ms" } } } },
  "network": { "latency": "100us" },
  "workload": { "clients": 2, "arrivals": { "poisson": "100/s" } } }
"""


def test_the_picture_of_an_incomplete_result_says_so(folder):
    (folder / "s.json").write_text(SCENARIO, encoding="utf-8")
    simulator.ballast("sweep", "s.json", "--profile", "none", "--seeds", "1..6", "--out", "out")
    summary = json.loads((folder / "out/summary.json").read_text())
    for is_complete in (True, False):
        (folder / "out/summary.json").write_text(json.dumps(summary | {"complete": is_complete}))
        simulator.ballast("plot", "out", "--out", "p.svg")
        assert ("Incomplete" in (folder / "p.svg").read_text()) != is_complete


@pytest.mark.shared_folder
class Plots(simulator.Case):
    @classmethod
    def setUpClass(cls):
        (cls.folder / "balance.json").write_text(SCENARIO, encoding="utf-8")
        raft = ROOT / "scenarios/quick/raft_leader_crash.json"
        cls.raft = cls.ballast("run", raft, "--out", "raft").stdout
        cls.ballast("run", "balance.json", "--out", "run")
        cls.grid = cls.ballast(
            "sweep", "balance.json", "--profile", "none", "--seeds", "1..3", "--out", "grid",
            "--vary", "workload.arrivals.poisson=50/s,250/s,150/s",
            "--vary", "nodes.balancer.config.policy=random,least_loaded").stdout

    def plot(self, *words, **options):
        return self.ballast("plot", *words, **options)

    def drawn(self, *words):
        return {pathlib.Path(line).stem for line in self.plot(*words).stdout.split()}

    def test_no_file_of_the_working_directory_is_read(self):
        theirs = self.folder / "theirs"
        theirs.mkdir()
        (theirs / "matplotlibrc").write_text("no_such_key: 1\n")  # matplotlib would complain
        for module in ("matplotlib", "sitecustomize", "json"):
            (theirs / f"{module}.py").write_text("import os; os._exit(9)")
        done = self.plot("../raft", "cdf", "--out", ".", cwd=theirs, env={"PYTHONPATH": "."})
        self.assertNotIn("no_such_key", done.stderr)
        self.assertTrue((theirs / "cdf.png").exists())

    def test_results_say_how_they_are_plotted(self):
        self.assertIn(f"{BALLAST} plot raft\n", self.raft)
        self.assertIn(f"{BALLAST} plot grid\n", self.grid)

    def test_a_sweep_of_a_failure_detector_gives_its_curve(self):
        self.ballast("sweep", ROOT / "scenarios/detection/heartbeat.json", "--seeds", "1..2",
                     "--vary", "nodes.member.config.detector.timeout=2s,4s", "--out", "detector")
        self.assertLessEqual({"detection", "metrics"}, self.drawn("detector"))

    def test_each_result_gives_every_kind_that_it_has_data_for(self):
        self.assertEqual(self.drawn("raft"), {"time", "ccdf"})
        self.assertEqual(self.drawn("raft", "all"),
                         {"cdf", "ccdf", "time", "elections", "messages"})
        self.assertEqual(self.drawn("run", "all"),
                         {"cdf", "ccdf", "time", "queue", "balance", "messages"})
        self.assertEqual(self.drawn("grid", "all"),
                         {"throughput", "cdf", "ccdf", "heat", "messages", "spread", "metrics"})
        for name in ("raft", "run", "grid"):
            for picture in (self.folder / name / "plots").iterdir():
                start = picture.read_bytes()[:8]
                self.assertEqual(start[:5], b"<?xml" if picture.suffix == ".svg" else b"\x89PNG\r")
        # Existing plots do not block another run into the same folder.
        self.ballast("run", "balance.json", "--out", "run")

    def test_the_same_bytes_come_out_whatever_the_environment(self):
        digests = []
        odd = {"LC_ALL": "C", "TZ": "Asia/Kathmandu", "SOURCE_DATE_EPOCH": "1", "MPLBACKEND": "svg",
               "PYTHONHASHSEED": "7"}
        for out, environment in (("plain_bytes", {}), ("odd_bytes", odd)):
            for name in ("raft", "grid"):
                self.plot(name, "all", "--out", f"{out}/{name}", env=environment)
            files = sorted((self.folder / out).rglob("*.*"))
            self.assertEqual(len(files), 24)
            digests.append([(file.name, hashlib.sha256(file.read_bytes()).hexdigest())
                            for file in files])
        self.assertEqual(*digests)

    @pytest.mark.gate
    def test_several_runs_share_a_picture(self):
        self.ballast("run", "balance.json", "--seed", "2", "--out", "other")
        shown = self.plot("run", "other", "cdf", "queue", "--out", "both").stdout
        self.assertEqual(len(shown.split()), 4)

    def test_two_runs_lie_over_each_other_and_are_named_by_their_settings(self):
        self.ballast("run", "balance.json", "--out", "busy", "--set",
                     "workload.arrivals.poisson=600/s")
        results = data.together([data.read(self.folder / name) for name in ("run", "busy")])
        self.assertEqual([s.label for s in results.series], ["rate 100/s", "rate 600/s"])
        backlog = timeline.over_time(results).axes[2]
        for line, name in zip(backlog.lines, ("run", "busy"), strict=True):
            summary = data.read_json(self.folder / name / "summary.json")
            self.assertEqual(line.get_ydata()[-1], summary["operations"]["open"])

    def test_the_maximum_does_not_cover_the_p99(self):
        upper = timeline.over_time(data.read(self.folder / "run")).axes[0]
        line = {each.get_label(): each for each in upper.lines}
        self.assertGreater(line["p99"].get_zorder(), line["max"].get_zorder())
        self.assertLess(line["p99"].get_linewidth(), line["max"].get_linewidth())

    def test_a_title_is_replaced_and_a_terminal_sees_progress(self):
        screen, terminal = pty.openpty()
        self.plot("run", "--title", "Ours", "cdf", "--out", "ours", stdout=terminal,
                  stderr=terminal, env={"TERM": "xterm"})
        self.assertRegex(os.read(screen, 4096), rb"(?<!/)cdf")  # before any path
        text = (self.folder / "ours/cdf.svg").read_text(encoding="utf-8")
        self.assertIn(">Ours</text>", text)

    def test_a_comparison_is_one_picture_with_its_intervals(self):
        told = json.loads(self.ballast(
            "compare", "balance.json", "--plot", "--metrics", "mean", "--json", "--vary",
            'policy=random,{"power_of_d_choices":{"choices":2}},{"random":{}}').stdout)
        saved = self.folder / "results/balance/compare-policy"
        self.assertEqual(sorted(os.listdir(saved / "plots")), ["compare.png", "compare.svg"])
        (ax,) = metrics.compare(data.read(saved)).axes
        self.assertEqual([label.get_text() for label in ax.get_yticklabels()],
                         ["random", "power_of_d_choices (choices 2)", "random"])
        for (_, _, bars), row in zip(ax.containers, told["values"], strict=True):
            each = row["mean_ns"]
            low, high = bars[0].get_segments()[0][:, 0] * 1e9
            self.assertAlmostEqual(low, each["low"], delta=1)
            self.assertAlmostEqual(high, each["high"], delta=1)
        self.assertEqual([dot.get_markerfacecolor() == "white" for dot, _, _ in ax.containers],
                         [False, False, True])

    def test_no_choice_of_metrics_hides_failed_requests(self):
        self.ballast("compare", "balance.json", "--metrics", "p50", "--vary", "queue_limit=1,99",
                     "--set=workload.arrivals.poisson=450/s", "--out", "refusing")
        fig = metrics.compare(data.read(self.folder / "refusing"), ["p50"])
        self.assertEqual([ax.get_title("left") for ax in fig.axes],
                         [style.heading(metric) for metric in ("failed", "open", "p50")])

    def test_an_inference_run_shows_every_request_or_refuses(self):
        words = ("run", ROOT / "scenarios/inference/load_counted_late.json", "--out", "gpus",
                 "--until=30s", "--set=nodes.router.config.timeout=8s", "--trace=facts")
        counts = json.loads(self.ballast(*words, "--json").stdout)["operations"]
        tokens, loads = inference.over_time(data.read(self.folder / "gpus")).axes
        served, failed, waiting, _ = (len(line.get_xdata()) for line in tokens.lines)
        self.assertEqual(served + failed + waiting, counts["invoked"])
        self.assertEqual(failed, counts["fail"] + counts["info"])
        self.assertEqual(sum(line.get_ydata()[-1] for line in loads.lines), counts["open"])
        self.ballast(*words, "--trace-cap=100")
        with self.assertRaisesRegex(data.NoData, "--trace-cap"):
            inference.over_time(data.read(self.folder / "gpus"))

    def test_metrics_of_a_sweep_are_lines_along_its_number(self):
        results = data.read(self.folder / "grid")
        line = metrics.of_sweep(results, ["throughput"]).axes[-1].containers[0][0]
        self.assertEqual(list(line.get_xdata()), [50, 150, 250])
        for offered, answered in line.get_xydata():
            self.assertAlmostEqual(answered / offered, 1, delta=0.2)
        with self.assertRaisesRegex(data.NoData, "thruput.*throughput"):
            metrics.of_sweep(results, ["thruput"])

    def test_a_first_plot_announces_the_installation(self):
        scripts = self.folder / "first"
        scripts.mkdir()
        (scripts / "sitecustomize.py").write_text("import sys; sys.modules['matplotlib'] = None")
        (scripts / "setup").write_text("#!/bin/sh\necho installing >&2; exit 69\n")
        (scripts / "setup").chmod(0o755)
        told = self.plot("run", code=69,
                         env={"PYTHONPATH": str(scripts), "BALLAST_SETUP": str(scripts / "setup")})
        self.assertRegex(told.stderr, "matplotlib.*\ninstalling\n.*matplotlib")

    def test_a_curve_shows_overload_and_only_the_intervals_that_it_has(self):
        told = self.ballast("curve", "balance.json", "--vary", "policy=random,least_loaded",
                            "--requests", "1000", "--out", "curve").stdout
        self.assertIn("curve/plots/curve.png", told)
        drawn = (self.folder / "curve/plots/curve.svg").read_text(encoding="utf-8")
        for words in "p50", "p99", "least_loaded", "95 %":
            self.assertIn(words, drawn)
        summary = data.read(self.folder / "curve").curve
        points = summary["lines"][0]["points"]
        self.assertTrue(any(point["overloaded"] for point in points))
        _, panel = style.figure()
        results = data.read(self.folder / "curve")
        curve.draw_panel(panel, results, summary["lines"][:1], "throughput")
        # Only the probe at three times the capacity is left out.
        self.assertEqual(list(panel.lines[0].get_xdata()),
                         [each["offered"] for each in points[:-1]])
        self.assertTrue(points[-2]["overloaded"])
        quantity = panel.get_ylabel()
        self.assertTrue(quantity and quantity in drawn, quantity)
        again = json.loads(self.plot("curve", "--json").stdout)["pictures"][1]
        self.assertEqual((self.folder / again).read_text(encoding="utf-8"), drawn)

    def test_a_curve_has_the_panels_that_were_asked_for_and_labels_its_objective(self):
        told = json.loads(self.ballast(
            "curve", "balance.json", "--requests=1000", "--objective=p99=200ms", "--metrics=p99",
            "--no-bottleneck", "--no-plot", "--json", "--out", "single").stdout)
        panel, = curve.picture(data.read(self.folder / "single")).axes
        load = style.amount(told["lines"][0]["within_objective"], "number")
        self.assertEqual([each.get_text() for each in panel.texts],
                         ["objective\n200 ms", f"{load}/s"])

    def test_lower_limits_are_marked(self):
        (self.folder / "down.json").write_text(json.dumps({
            "nodes": {"db": {"count": 3, "algorithm": "raft"}}, "workload": {"start": "1s"},
            "faults": [{"at": "8s", "crash": [1, 2]}]}))
        self.ballast("compare", "down.json", "--vary", "count=3,5", "--seeds", "1..2", "--out", "a")
        self.ballast("frontier", "down.json", "--vary", "count=3:5", "--seeds", "1..2", "--metrics",
                     "longest_outage", "--out", "b")
        for result, mark in ("a", "&gt;=1."), ("b", "lower limit"):
            self.plot(result, "--metrics", "longest_outage", "--out", "limits.svg")
            self.assertIn(mark, (self.folder / "limits.svg").read_text(encoding="utf-8"))

    def test_a_curve_marks_its_confirmed_load_and_takes_a_baseline(self):
        self.ballast("curve", "balance.json", "--requests=1000", "--objective=p99=200ms",
                     "--no-bottleneck", "--no-plot", "--out", "one")
        results = data.together([data.read(self.folder / name) for name in ("one", "run")])
        line, = results.curve["lines"]
        _, panel = style.figure()
        curve.draw_panel(panel, results, [line], "p99")
        single = {(each.get_xdata()[0], each.get_ydata()[0]) for each in panel.lines
                  if len(each.get_xdata()) == 1}
        run = results.baselines[0].metrics
        self.assertLessEqual({(line["confirmation"]["throughput"],
                               line["confirmation"]["p99_ns"]["value"] / 1e9),
                              (run["throughput"].value, run["p99"].value)}, single)

    def test_a_sweep_of_a_failover_draws_its_outages_and_any_metric(self):
        self.ballast("sweep", ROOT / "scenarios/guide/regions.json", "--seeds=1..3", "--plot",
                     "--out", "down")
        self.assertTrue((self.folder / "down/plots/outages.png").exists())
        for name in "down", "raft":
            self.assertEqual(self.drawn(name, "--metrics", "p95,longest_outage"), {"metrics"})
        run, = data.read(self.folder / "raft").series
        run.add_percentile("p50.0")
        self.assertEqual(run.metrics["p50.0"], run.metrics["p50"])

    def test_a_sweep_over_the_load_is_one_over_throughput(self):
        self.ballast("sweep", "balance.json", "--profile", "none", "--seeds", "1..2",
                     "--vary", "load=20%,40%", "--out", "loads")
        self.plot("loads", "throughput")

    def test_names_are_no_formulas(self):
        name = "$\\frac$ 5 $ <b> & \x1b[31m\n::error::forged"
        odd = {**json.loads(SCENARIO), "name": name, "duration": "500ms"}
        (self.folder / "odd $x$.json").write_text(json.dumps(odd), encoding="utf-8")
        self.ballast("run", "odd $x$.json", "--out", "odd")
        self.ballast("sweep", "odd $x$.json", "balance.json", "--seeds", "1..2", "--profile",
                     "none", "--out", "odds")
        for picture in self.plot("odd").stdout.split() + self.plot("odds").stdout.split():
            if picture.endswith(".svg"):
                text = (self.folder / picture).read_text(encoding="utf-8")
                xml.etree.ElementTree.fromstring(text)
                self.assertNotIn("\x1b", text)

    def test_pictures_of_others_stay(self):
        mine = self.folder / "mine/cdf.png"
        mine.parent.mkdir()
        mine.write_text("precious", encoding="utf-8")
        self.assertIn("mine/cdf.png", self.plot("run", "cdf", "--out", "mine", code=73).stderr)
        self.assertEqual(mine.read_text(encoding="utf-8"), "precious")
        mine.unlink()
        for _ in range(2):
            self.plot("run", "cdf", "--out", "mine")
        self.assertEqual(sorted(path.name for path in mine.parent.iterdir()),
                         ["cdf.png", "cdf.svg"])

    def test_only_drawn_pictures_are_replaced_in_a_result(self):
        self.ballast("run", "balance.json", "--out", "again")
        self.plot("again", "cdf")
        (self.folder / "again/plots/time.png.tmp").touch()
        self.ballast("run", "balance.json", "--out", "again")
        mine = self.folder / "again/plots/cdf.png"
        mine.parent.mkdir()
        mine.write_text("precious", encoding="utf-8")
        self.plot("again", "cdf", code=73)
        self.assertEqual(mine.read_text(encoding="utf-8"), "precious")

    def test_what_cannot_be_drawn_is_said_in_a_line(self):
        def says(words, pattern):
            result = self.plot(*words, code=66)
            self.assertEqual(result.stdout, "")
            self.assertRegex(result.stderr, pattern)

        says(["raft", "heat"], "heat: .*--vary")
        says(["grid", "time"], "time: .*metrics.csv")
        says(["nowhere"], "nowhere: (?!.*csv)")
        says([str(ROOT / "scripts")], "scripts: .*metrics.csv.*runs.csv")
        self.plot("heat", code=64)

    def test_an_interpreter_without_matplotlib_is_passed_over(self):
        bare = self.folder / "bin/python3"
        bare.parent.mkdir()
        bare.write_text("#!/bin/sh\nexit 1\n", encoding="utf-8")
        bare.chmod(0o755)
        path = f"{bare.parent}:{os.environ['PATH']}"
        self.plot("run", "cdf", env={"PATH": path})


class Numbers(unittest.TestCase):
    """The data behind the plots, from hand-written tables."""

    def test_values_of_axes_are_understood(self):
        self.assertEqual(data.number("300/s"), 300)
        self.assertEqual(data.number("3/10ms"), 300)
        self.assertEqual(data.number("5%"), 0.05)
        self.assertEqual(data.number("1/50"), 0.02)
        self.assertEqual(data.number("250us"), 0.00025)
        self.assertIsNone(data.number("round_robin"))
        self.assertEqual(data.natural(["90/s", "800/s", "90/s", "100/s"]),
                         ["90/s", "100/s", "800/s"])

    def test_the_tail_of_a_histogram_adds_up(self):
        values, share = tails.cumulative([(0.001, 90), (0.002, 9), (0.004, 1)])
        self.assertEqual(list(values), [0.001, 0.002, 0.004])
        for got, wanted in zip(share, (0.9, 0.99, 1.0)):
            self.assertAlmostEqual(got, wanted)

    def test_a_hockey_stick_has_a_line_for_each_policy_in_the_order_of_load(self):
        def cell(load, policy, ok, p50):
            run = {"workload_ok": str(ok), "workload_ns": "2000000000", "p50_ns": str(p50),
                   "p99_ns": str(2 * p50)}
            return data.Series("", [], [], runs=[run], values={
                "workload.arrivals.poisson": load, "policy": policy})

        results = data.Results("", "", "", [
            cell("90/s", "a", 180, 10**6), cell("800/s", "a", 900, 9 * 10**6),
            cell("100/s", "a", 200, 2 * 10**6), cell("90/s", "b", 180, 3 * 10**6)],
            ["workload.arrivals.poisson", "policy"], True)
        lines = [line for line in grids.hockey_stick(results).axes[0].lines
                 if len(line.get_xdata()) > 0]
        self.assertEqual(list(lines[0].get_xdata()), [90, 100, 450])
        self.assertEqual(list(lines[0].get_ydata()), [0.001, 0.002, 0.009])
        self.assertEqual(list(lines[1].get_ydata()), [0.002, 0.004, 0.018])
        self.assertEqual(list(lines[2].get_ydata()), [0.003])

    def test_what_failed_is_drawn_above_the_latencies_and_named(self):
        def cell(load, failed, p99):
            row = {"p50_ns": "1000000", "p99_ns": str(p99), "failed_share": str(failed)}
            runs = [{**row, "workload_ok": "10", "workload_ns": "1000000000", "verdict": "held",
                     "p99_ns": str(p99 // k)}
                    for k in (1, 2)]
            return data.Series("", [], [], runs=runs, cell=row, failed=failed, values={
                "workload.arrivals.poisson": load, "policy": "a"},
                metrics={"p99": data.Metric.exact(p99 / 1e9, "duration")})

        cells = [cell("90/s", 0.0, 4 * 10**6), cell("100/s", 0.162, 5 * 10**9)]
        results = data.Results("", "", "", cells, ["workload.arrivals.poisson", "policy"], True)
        fig = grids.hockey_stick(results)
        self.assertRegex(fig._suptitle.get_text(), r"\b0 %\D+16\.2 %")
        failed, latency = fig.axes
        self.assertEqual(list(failed.lines[0].get_ydata()), [0.0, 0.162])
        # A cell has one p99, that of grid.csv, whatever its runs had each.
        self.assertEqual(list(latency.lines[1].get_ydata()), [0.004, 5.0])
        results.axes = ["policy", "workload.arrivals.poisson"]
        cells[1].values = {"policy": "b", "workload.arrivals.poisson": "100/s"}
        texts = [text.get_text() for text in grids.heat(results).axes[0].texts]
        self.assertRegex("|".join(texts), r"^4 ms\|5 s\n\D*16\.2 %\D*$")

    def test_shares_read_as_in_the_tables(self):
        for share, text in ((0, "0 %"), (1e-9, "< 0.001 %"), (0.00650488, "0.650 %"),
                            (0.08, "8.00 %"), (0.8, "80.0 %"), (0.99997, "99.997 %"),
                            (0.999999999, "99.999 %"), (1, "100 %")):
            self.assertEqual(data.percent(share), text)

    def test_times_that_lie_close_together_have_few_marks(self):
        _, ax = style.figure()
        ax.plot([0.1415, 0.153], [0, 1])
        style.log_time(ax.xaxis)
        self.assertLessEqual(len(ax.get_xticks()), 6)

    def test_latency_is_drawn_against_any_number_that_is_not_the_load(self):
        def cell(interval, choices, p50):
            run = {"ok": "9", "sim_ns": "1000000000", "p50_ns": str(p50), "p99_ns": str(2 * p50)}
            return data.Series("", [], [], runs=[run],
                               values={"reports.interval": interval, "choices": choices})

        results = data.Results("", "", "", [
            cell("100ms", "2", 10**7), cell("1ms", "2", 10**6), cell("10ms", "2", 2 * 10**6),
            cell("1ms", "10", 10**5)], ["reports.interval", "choices"], True)
        axes = grids.against(results).axes[0]
        lines = [line for line in axes.lines if len(line.get_xdata()) > 0]
        self.assertEqual(list(lines[0].get_xdata()), [0.001, 0.01, 0.1])
        self.assertEqual(list(lines[0].get_ydata()), [0.001, 0.002, 0.01])
        self.assertEqual([t.get_text() for t in axes.get_xticklabels()], ["1ms", "10ms", "100ms"])
        with self.assertRaises(data.NoData):
            grids.hockey_stick(results)

    def test_keys_that_moved_add_up_over_time(self):
        rows = [{"to_ns": str(second * 10**9), "moved": moved}
                for second, moved in ((1, "0"), (2, "3"), (3, "2"))]
        one = data.Series("x", [], [], samples=rows)
        results = data.Results("", "", "", [one], [])
        line = timeline.moves(results).axes[0].lines[0]
        self.assertEqual(list(line.get_xdata()), [0.0, 1.0, 2.0, 3.0])
        self.assertEqual(list(line.get_ydata()), [0, 0, 3, 5])
        one.samples = rows[:1]
        with self.assertRaises(data.NoData):
            timeline.moves(results)

    def test_a_fault_is_shaded_while_it_stands(self):
        fault = {"at": "3s", "crash": {"nodes": 5}, "for": "500ms", "after_event": 7}
        self.assertEqual(timeline.kind_of(fault), "crash")
        fig, ax = style.figure()
        timeline.shade((ax,), [fault], 10.0)
        corners = ax.patches[0].get_xy()
        self.assertEqual((min(corners[:, 0]), max(corners[:, 0])), (3.0, 3.5))
        crash, restart = {"at": "1s", "crash": 5}, {"at": "4s", "restart": 5}
        self.assertEqual(timeline.end_of(crash, [crash, restart], 10.0), 4.0)
        self.assertEqual(timeline.end_of(crash, [crash], 10.0), 10.0)
        self.assertEqual(timeline.end_of(restart, [crash, restart], 10.0), 4.0)
        style.plt.close(fig)

    def test_the_lists_of_faults_forget_no_kind(self):
        schema = json.loads((ROOT / "scenarios/schema.json").read_text())
        kinds = schema["properties"]["faults"]["items"]["properties"]

        def defined_in(*headers):
            text = "".join((ROOT / "sim" / header).read_text() for header in headers)
            return {kind for kind in kinds if f'name = "{kind}";' in text}

        self.assertEqual(timeline.NETWORK,
                         defined_in("fault/network_faults.h", "fault/partition_faults.h",
                                    "fault/link_faults.h", "kernel/link_conditions.h"))
        self.assertEqual(timeline.LOAD, defined_in("fault/load_faults.h"))
        faults = json.loads(simulator.ballast("list", "faults", "--json").stdout)["faults"]
        instant = {each["name"] for each in faults if not each["has_duration"]}
        self.assertIn("restart", instant)
        self.assertLessEqual(instant, set(timeline.MOMENTARY))

    def test_messages_are_counted_for_each_commit(self):
        rows = [{"sent": "100", "decisions": "10", "ok": "5"},
                {"sent": "50", "decisions": "10", "ok": "5"}]
        series = data.Series("x", [], [], runs=rows)
        self.assertEqual(grids.bars([series], "decisions"), [("x", 7.5, [10.0, 5.0])])
