"""`ballast compare` chooses a cell of a grid."""
import csv
import json
import statistics

import pytest

import simulator
from notes import require_note

pytestmark = [pytest.mark.area, pytest.mark.needs("raft", "balancing")]


def pool(count=4, rate=200, **endpoint):
    return {"duration": "5s", "workload": {"arrivals": {"poisson": f"{rate}/s"}, "timeout": "1s"},
            "nodes": {"lb": {"algorithm": "balancer", "members": ["web"]},
                      "web": {"count": count, "algorithm": "endpoint",
                              "config": {"service": {"exponential": "10ms"}, **endpoint}}}}


def raft(count=3, **more):
    """As in etcd, a single election timeout stands for the range up to its double."""
    config = {"like": "etcd", "deduplicate": True, "heartbeat": "30ms", "election_timeout": "300ms"}
    return {"duration": "12s",
            "nodes": {"db": {"count": count, "algorithm": "raft", "config": config}},
            "workload": {"start": "4s", "arrivals": {"poisson": "20/s"}, "retry_after": "250ms"},
            **more}


GRID = "--vary policy=random,least_loaded --vary web.count=3,4,8 "


class Choice(simulator.Case):
    def choose(self, scenario, options, code=0):
        self.play(scenario, code, verb="compare", options=options)
        return self.summary()

    def test_the_best_cell_within_the_bounds_is_confirmed_with_other_seeds(self):
        # Every endpoint costs probes, so the bound rules out eight of them.
        told = self.choose(pool(), GRID + "--require 'messages_per_operation<4.6' --metrics mean")
        self.assertEqual(told["winner"], "policy=least_loaded web.count=4")
        self.assertEqual([row["acceptable"] for row in told["values"]], [True, True, False] * 2)
        self.assertEqual(told["confirmation"]["seeds"], "21..80")
        again = self.command_json("sweep s.json --profile none --seeds 21..80 --out again "
                                  "--set policy=least_loaded", 0)
        self.assertEqual(told["confirmation"]["mean_ns"], again["values"][0]["mean_ns"])
        self.assertEqual([(each["metric"], each["better"][-11:]) for each in told["trade_offs"]],
                         [("messages_per_operation", "web.count=3")])

    def test_the_closest_cell_is_named_if_none_meets_the_bounds(self):
        told = self.choose(pool(), GRID + "--require 'p99<1ms' --seeds 1..3", code=3)
        self.assertIsNone(told["choice"])
        self.assertEqual(told["closest"], "policy=least_loaded web.count=8")

    def test_the_bounds_of_the_scenario_count(self):
        told = self.choose(pool() | {"expect": {"p99": "<1ms"}}, GRID + "--seeds 1..2", code=3)
        self.assertEqual(told["bounds"], ["p99<1ms"])

    def test_inconclusive_runs_are_not_reported_as_a_missed_bound(self):
        told = self.choose(pool(), GRID + "--require 'p99<2s' --until 3ms --seeds 1..4", code=2)
        self.assertIsNone(told["choice"])
        self.assertIn("inconclusive", told["headline"])

    def test_files_may_differ_in_having_bounds(self):
        (self.folder / "idle.json").write_text(json.dumps(pool() | {"workload": None}))
        told = self.choose(pool() | {"expect": {"p99": "<1ms"}},
                           "idle.json --may-miss 1% --seeds 1..2", code=2)
        self.assertEqual((told["choice"], told["closest"]), (None, "idle.json"))

    def test_a_lucky_cell_is_not_confirmed_unless_misses_are_allowed(self):
        self.play(pool(), 0, verb="sweep", options="--profile none --seeds 1..40")
        runs = csv.DictReader((self.folder / "out/runs.csv").read_text().splitlines())
        by_mean = sorted(runs, key=lambda run: int(run["mean_ns"]))
        lucky = ",".join(run["seed"] for run in by_mean[:4])
        options = (f"--vary web.count=4,8 --seeds {lucky} --metrics messages_per_operation "
                   f"--require 'mean<={by_mean[20]['mean_ns']}ns'")
        told = self.choose(pool(), options)
        self.assertEqual((told["choice"], told["values"][0]["missed"]), ("8", 0))
        self.assertEqual(self.choose(pool(), options + " --may-miss 99%")["choice"], "4")

    def test_equal_cells_are_tied(self):
        told = self.choose(pool(), "--vary queue_limit=1000,2000 --vary web.count=3,8")
        self.assertEqual((told["choice"], told["winner"]), ("queue_limit=1000 web.count=8", None))
        self.assertEqual([row["tied"] for row in told["values"]], [False, False, False, True])

    def test_a_cell_cannot_win_by_refusing_requests(self):
        told = self.choose(pool(rate=340), "--vary queue_limit=2,1000 --vary speed=1,1.1 "
                           "--metrics p50")
        self.assertEqual((told["choice"], told["winner"]), ("queue_limit=2 speed=1.1", None))
        self.assertEqual([each["metric"] for each in told["trade_offs"]],
                         ["failed"])

    def test_a_cell_with_a_violation_is_never_chosen(self):
        scenario = json.loads(
            (simulator.ROOT / "scenarios/bugs/raft_no_up_to_date_check.json").read_text())
        del scenario["expect"]
        told = self.choose(scenario, "--vary faults.1.for=1ms,1s --require 'failed<=100%' "
                           "--metrics elections --seeds 1..3", code=1)
        self.assertEqual(told["choice"], "1ms")
        require_note(told, "unexpected_verdict")

    def test_a_cell_whose_fault_never_fires_is_not_chosen(self):
        scenario = raft(faults=[{"when": {"what": "uncommitted", "nth": 9}, "crash": "leader"}])
        options = "--vary count=3,5 --seeds 1..3 --metrics longest_outage --vary faults.0.when.nth="
        self.assertTrue(self.choose(scenario, options + "9,9000")["choice"].endswith("nth=9"))
        self.assertIsNone(self.choose(scenario, options + "8000,9000", code=2)["choice"])

    def test_invalid_combinations_are_left_out_but_an_invalid_value_is_an_error(self):
        options = "--vary heartbeat=20ms,200ms --seeds 1..2 --vary election_timeout=100ms,"
        told = self.choose(raft(), options + "600ms")
        self.assertEqual(len(told["values"]), 3)
        self.play_error(raft(), "invalid_config", verb="compare", options=options + "150ms")
        self.play_error(raft(), "wrong_value", verb="compare", options=options + "1s,soon")

    def test_options_without_an_effect_are_refused(self):
        for options, error in (("--vary web.count=3,4 --vary nodes.web.count=5,6", "duplicate"),
                               ("--vary clients=1,2 --vary 'workload={},null'", "duplicate"),
                               ("--vary web.count=3,4 --vary seed=1,2", "no_effect"),
                               (GRID + "--require 'p99<1s' --may-miss 100%", "wrong_value")):
            self.play_error(pool(), error, code=64, verb="compare", options=options)


# Each question is (scenario, axes, (metric, limit in the unit of runs.csv, bound), objective).
QUESTIONS = {
    "retries when a server freezes": (
        pool(6, 400) | {"faults": [{"at": "1s", "pause": "n2", "for": "2s"}]},
        ["lb.config.retries=0,1,2", "per_try_timeout=20ms,50ms,100ms,400ms"],
        ("failed", 0.01, "1%"), "p99_ns"),
    "shedding in overload": (
        pool(4, 440), ["queue_limit=1,3,8,20,50", "policy=random,round_robin,least_loaded"],
        ("p50_ns", 80e6, "80ms"), "failed"),
    "heartbeats on a lossy network": (
        raft(5, network={"latency": "5ms", "loss": "10%"},
             faults=[{"at": "7s", "crash": "leader"}]),
        ["heartbeat=10ms,20ms,35ms,50ms", "election_timeout=150ms,300ms,600ms,1200ms"],
        ("longest_outage_ns", 2e9, "2s"), "messages_per_operation"),
    "health probes when a server dies": (
        pool(5, 300) | {"network": {"loss": "1%"}, "faults": [{"at": "2s", "crash": "n2"}]},
        ["probe_interval=10ms,30ms,100ms,300ms", "probe_failures=1,2,4"],
        ("messages_per_operation", 5.5, "5.5"), "failed"),
    "the clients' retries at a failover": (
        raft(3, network={"latency": "10ms"}, faults=[{"at": "7s", "crash": "leader"}]),
        ["retry_after=30ms,100ms,300ms,1s", "election_timeout=150ms,250ms,500ms"],
        ("messages_per_operation", 25, "25"), "longest_outage_ns")}


def number(text):
    return float("inf" if text == "failed" else text)


def brute_force(folder, axes, bounded, limit, objective):
    """Returns {label: (share of runs that miss the bound, the objective)} from 300 other seeds."""
    varied = [word for axis in axes for word in ("--vary", axis)]
    simulator.ballast("sweep", "s.json", *varied, "--profile", "none", "--seeds", "1001..1300",
                      "--out", "all", code=(0, 2))
    runs, cells = (list(csv.DictReader((folder / "all" / name).read_text().splitlines()))
                   for name in ("runs.csv", "grid.csv"))
    paths = list(cells[0])[2:2 + len(axes)]
    found = {}
    for cell in cells:
        own = [run for run in runs if all(run[path] == cell[path] for path in paths)]
        label = " ".join(f"{axis.split('=')[0]}={cell[path]}" for axis, path in zip(axes, paths))
        found[label] = (statistics.mean(run["verdict"] != "held" or number(run[bounded]) > limit
                                        for run in own), number(cell[objective]))
    return found


@pytest.mark.long
@pytest.mark.parametrize("name", QUESTIONS)
def test_the_choice_agrees_with_brute_force(folder, name):
    scenario, axes, (bounded, limit, bound), objective = QUESTIONS[name]
    (folder / "s.json").write_text(json.dumps(scenario))
    told = json.loads(simulator.ballast(
        "compare", "s.json", *(word for axis in axes for word in ("--vary", axis)), "--json",
        "--require", f"{bounded.removesuffix('_ns')}<={bound}",
        "--metrics", objective.removesuffix("_ns")).stdout)
    truth = brute_force(folder, axes, bounded, limit, objective)
    never_missing = [label for label in truth if truth[label][0] == 0]
    best = min(never_missing, key=lambda label: truth[label][1])
    missed, value = truth[told["choice"]]
    print(f"\n{name}: chose {told['choice']} ({value:g}, missed in {missed:.1%}); "
          f"brute force {best} ({truth[best][1]:g})")
    assert missed < 0.05
    tied = [row["of"] for row in told["values"] if row["tied"]]
    assert value <= truth[best][1] or best in tied
