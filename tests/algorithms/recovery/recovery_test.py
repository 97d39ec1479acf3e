"""Tests automatic recovery through the binary."""
import json
import pathlib
import statistics
import unittest

import pytest

import simulator
from simulator import ROOT

SCENARIOS = ROOT / "scenarios" / "recovery"
PATHS = {"services": "nodes.store.config.services", "zones": "nodes.store.config.zones",
         "workers": "nodes.worker.count", "controller": "nodes.controller.config",
         "bug": "nodes.controller.config.bug", "store_bug": "nodes.store.config.bug"}


def simulate(scenario, settings, *more):
    return simulator.ballast("run", SCENARIOS / f"{scenario}.json",
                             *simulator.settings(settings, PATHS), *more, code=None)


class Run:
    """A run that must hold, or break the property `breaks`. Its bounds do not count."""

    def __init__(self, scenario, breaks=None, **settings):
        done = simulate(scenario, settings | {"expect": None}, "--trace=facts", "--out", "out")
        assert done.stdout, done.stderr
        summary = json.loads(pathlib.Path("out/summary.json").read_text())
        self.trace = pathlib.Path("out/trace.jsonl").read_text().splitlines()
        violations = summary["violations"]
        verdict = violations[0]["property"] if violations else summary["verdict"]
        assert verdict == (breaks or "held"), f"{settings}\n{done.stdout}"
        self.figures = summary["metrics"]

    def seconds(self, figure):
        return self.figures[f"{figure}_ns"] / 1e9

    def facts(self, name="cluster_changed", **match):
        records = [json.loads(line) for line in self.trace if f'"stated","name":"{name}"' in line]
        return [dict(r["fields"], at=r["time"] / 1e9, cause=r["cause"]) for r in records
                if match.items() <= r["fields"].items()]

    def times(self, name="cluster_changed", **match):
        """Whole seconds since the first of these facts."""
        facts = self.facts(name, **match)
        return [round(fact["at"] - facts[0]["at"]) for fact in facts]

    def end_state(self):
        """Omits the numbers of attempts and their workers, which may differ."""
        kept = {"create_volume": ["identity", "megabytes"], "resize_volume": ["megabytes"],
                "report": ["status"], "release": ["status"], "mark_unready": ["status"]}
        return {(change["task"], key): change[key]
                for change in self.facts() for key in kept.get(change["action"], [])}


def crash(nodes):
    return [{"at": "60s", "crash": nodes}]


class Behaviour(unittest.TestCase):
    def test_back_off_doubles_up_to_its_limit(self):
        starts = Run("crash_loop").times("attempt_changed", status="running")
        self.assertEqual(starts, [0, 10, 30, 70, 150, 310, 610, 910])

    def test_ten_minutes_reset_the_back_off(self):
        for lasts, delay in (599, 40), (600, 10):
            service = {"tasks": 1, "crashes_after": ["0s", "0s", f"{lasts}s"]}
            run = Run("crash_loop", services=[service])
            self.assertEqual(run.times("attempt_changed", status="running")[-1], 30 + lasts + delay)

    def test_a_service_tolerates_more_or_less(self):
        for toleration in 20, 500:
            run = Run("node_crash", services=[{"toleration": f"{toleration}s"}])
            waited = run.seconds("task_outage") - run.seconds("time_to_unknown")
            self.assertAlmostEqual(waited, toleration, delta=0.1)

    def test_a_starting_worker_has_more_time(self):
        run = Run("node_crash", faults=[{"at": "1ms", "crash": 1}])
        self.assertAlmostEqual(run.seconds("time_to_unknown"), 67.5, delta=2.6)

    def test_eviction_rates(self):
        for workers, zones, gone, times in [
                (6, [1], 3, [0, 10, 20]), (3, [1], 2, [0, 10]), (5, [1], 3, []), (2, [1], 2, []),
                (4, [1, 1, 1, 2], 3, [0, 10, 20]), (50, [1], 29, []), (51, [1], 29, [0, 100])]:
            run = Run("node_crash", workers=workers, zones=zones, duration="10m",
                      faults=crash(list(range(1, gone + 1))))
            self.assertEqual(run.times(action="evict"), times, (workers, gone))

    def test_an_outage_of_the_control_plane_evicts_nothing(self):
        for fault in [{"partition": [["worker"], ["store", "controller"]]}, {"crash": "store"},
                      {"isolate": "controller"}, {"pause": "controller"}]:
            run = Run("node_crash", faults=[{"at": "60s", "for": "10m", **fault}])
            self.assertEqual(run.figures["evictions"], 0, fault)

    def test_a_fenced_attempt_changes_nothing(self):
        run = Run("task_reassignment")
        self.assertEqual([fact["attempt"] for fact in run.facts(action="complete")], [2])
        self.assertGreater(run.figures["fenced_effects"], 0)
        Run("task_reassignment", "attempt_fencing", store_bug="expired_result_booked")

    def test_an_exclusive_task_waits_for_its_worker(self):
        services = [{"tasks": 1, "exclusive": True}]
        run = Run("task_reassignment", services=services)
        self.assertGreater(run.facts(action="assign", attempt=2)[0]["at"], 480)
        Run("task_reassignment", "exclusive_tasks", services=services, bug="released_while_running")

    def test_rereplication_time(self):
        for width in 1, 2, 4:
            run = Run("rereplication", workers=2 * (width + 1),
                      services=[{"tasks": width + 1, "megabytes": 6000}] * 4)
            print("scatter width", width, run.seconds("rereplication_time"))
            self.assertAlmostEqual(run.seconds("rereplication_time"), 120 / width, delta=0.1)

    def test_an_overload_ends_with_its_fault(self):
        narrow = {"at": "400s", "bandwidth": {"rate": "20/s", "queue": 5}, "for": "3m"}
        run = Run("rereplication", faults=crash(1) + [narrow], duration="1h")
        self.assertEqual(run.figures["missing_tasks"], 0)

    def test_the_failure_detector_is_faster_than_leases(self):
        run = Run("node_crash", failure_detector="swim", duration="2m")
        self.assertLess(run.seconds("time_to_unknown"), 20)

    def test_the_directory_loses_and_regains_an_evicted_server(self):
        marks = [fact["in"] for fact in Run("sharded_store").facts("server_marked", server=2)]
        self.assertIn(False, marks)
        self.assertTrue(marks[-1])

    def test_each_mutant_needs_its_perturbation(self):
        for scenario, bug, breaks in [("crash_after_write", "unready_on_transition", "reconciled"),
                                      ("crash_after_write", "resize_not_resumed", "reconciled"),
                                      ("stale_read", "deletes_by_name", "wanted_kept"),
                                      ("missed_state", "needs_intermediate_state", "reconciled")]:
            Run(scenario, breaks, bug=bug)
            Run(scenario, bug=bug, faults=[{"at": "200s", "crash": 3}])

    def test_bad_options_are_explained(self):
        for settings, *values in [
                ({"nodes.store.count": 2}, "nodes.store", "cluster_store"),
                ({"nodes.store.config.machines": "wroker"}, '"wroker"', '"worker"'),
                ({"nodes.spare": {"algorithm": "worker"}}, "config.machines", '"spare"'),
                ({"controller": {"grace": "5s"}}, "config.grace", "monitor_period", "15s"),
                ({"controller": {"directory": "worker"}}, "config.directory", "shard_directory"),
                ({"services": [{"tasks": 6000}] * 2}, "config.services", "10000")]:
            errors = json.loads(simulate("node_crash", settings, "--json").stdout)["errors"]
            simulator.require_error(errors, "invalid_config", *values)


@pytest.mark.long
class Series(unittest.TestCase):
    def test_time_to_unknown_and_to_replacement(self):
        for grace in 50, 40:
            runs = [Run("node_crash", seed=seed, duration="8m", controller={"grace": f"{grace}s"})
                    for seed in range(1, 101)]
            times = [run.seconds("time_to_unknown") for run in runs]
            waits = [run.seconds("task_outage") - time for run, time in zip(runs, times)]
            print("grace", grace, min(times), max(times), statistics.mean(times), max(waits))
            self.assertTrue(grace - 5 <= min(times) and max(times) <= grace + 10.1)
            self.assertAlmostEqual(statistics.mean(times), grace + 2.5, delta=1)
            self.assertTrue(300 <= min(waits) and max(waits) <= 300.1)

    def test_a_perturbation_at_any_write_leaves_the_end_state(self):
        for scenario in "crash_after_write", "stale_read", "missed_state":
            faults = json.loads((SCENARIOS / f"{scenario}.json").read_text())["faults"]
            undisturbed = Run(scenario, faults=faults[:1])
            self.assertEqual(undisturbed.end_state()[1, "identity"], 2)
            writes = len({change["cause"] for change in undisturbed.facts()})
            self.assertGreater(writes, 30)
            for nth in range(1, writes + 1):
                faults[1].update(at="0s", when={"what": "persisted", "node": "store", "nth": nth})
                run = Run(scenario, faults=faults)
                self.assertEqual(run.end_state(), undisturbed.end_state(), faults)
