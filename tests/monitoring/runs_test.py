"""Runs the monitoring scenarios. Usage: runs_test.py BALLAST Runs|Promtool"""
import json
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

BALLAST = sys.argv.pop(1)
SCENARIOS = Path("scenarios/monitoring")
CRASH = {"at": "50s", "crash": 2, "for": "3m"}


def execute(*command):
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp())
        self.out = self.folder / "run"
        self.addCleanup(shutil.rmtree, self.folder)

    def simulate(self, name, faults=None, pager=None, trace="facts", error=None, **options):
        settings = {f"nodes.monitor.config.{key}": value for key, value in options.items()}
        settings.update({"faults": faults, "nodes.pager.config": pager})
        done = execute(BALLAST, "run", SCENARIOS / f"{name}.json", "--out", self.out,
                       "--trace", trace, *(f"--set={key}={json.dumps(value)}"
                                           for key, value in settings.items() if value is not None))
        self.assertEqual(done.returncode != 0, bool(error), done.stdout)
        if error:
            return self.assertIn(error, " ".join(done.stdout.split()))
        return json.loads((self.out / "summary.json").read_text())["figures"]

    def pages(self):
        lines = (self.out / "trace.jsonl").read_text().splitlines()
        return [(entry["time"] // 10**9, entry["fields"]["alert"]["alertname"],
                 entry["fields"]["news"])
                for entry in (json.loads(line) for line in lines if '"name":"paged"' in line)]

    def announced(self):
        return [name for _, name, news in self.pages() if news == "firing"]


class Runs(Case):
    def test_a_crash_is_paged_after_scrape_for_timeout_and_group_wait(self):
        figures = self.simulate("crash")
        self.assertEqual(figures["time_to_alert_ns"] // 10**8, 100 + 300 + 75 + 300)
        self.assertEqual((figures["pages"], figures["false_alerts"]), (2, 0))

    def test_the_second_monitor_pages_in_its_turn(self):
        self.simulate("crash", [CRASH, {"at": "60s", "crash": 4}])
        self.assertEqual(self.pages()[0], (142, "InstanceDown", "firing"))

    def test_restarted_monitors_remember_their_page(self):
        self.simulate("crash", [CRASH, {"at": "140s", "crash": "monitor", "for": "5s"}])
        self.assertEqual([news for _, _, news in self.pages()], ["firing", "resolved"])

    def test_a_page_is_retried(self):
        self.simulate("crash", [CRASH, {"at": "100s", "crash": "pager", "for": "55s"}])
        self.assertIn(self.pages()[0][0], range(155, 166))

    def test_separated_monitors_page_twice(self):
        faults = [CRASH, {"at": "60s", "partition": [[4], [5]]}]
        self.simulate("crash", faults, error="paged twice")
        self.assertEqual(self.simulate("crash", faults, {})["duplicate_alerts"], 1)

    def test_an_expectation_fails_without_its_page_or_its_fault(self):
        self.simulate("crash", route={"group_wait": "80s"}, error="not paged within 120s")
        self.simulate("crash", [], error="no such fault")

    def test_alerts_share_a_page_and_are_repeated(self):
        figures = self.simulate("crash", [{"at": "50s", "crash": [1, 2]}],
                                route={"group_interval": "1m", "repeat_interval": "150s"})
        self.assertEqual(figures["pages"], 2)
        self.assertEqual(self.pages(), [(127, "InstanceDown", "firing")] * 2
                         + [(307, "InstanceDown", "repeated")] * 2)

    def test_muting(self):
        self.simulate("zone_outage")
        self.assertEqual(self.announced(), ["ZoneDown"])
        self.simulate("zone_outage", silences=[])
        self.assertEqual(self.announced(), ["ZoneDown"] * 2)
        self.simulate("zone_outage", inhibit_rules=[])
        self.assertEqual(self.announced().count("InstanceDown"), 2)

    def test_alerts_are_scored_against_the_truth(self):
        self.assertEqual(self.simulate("flapping")["indirect_alerts"], 1)
        self.assertEqual(self.announced(), ["InstanceFlapping"])
        figures = self.simulate("crash", [], {}, rules=[{"alert": "Up", "expr": "up == 1"}])
        self.assertEqual(figures["false_alerts"], 3)
        figures = self.simulate("crash", [{**CRASH, "for": "5s"}], {})
        self.assertEqual(figures["unalerted_crashes"], 1)

    def test_the_dead_mans_switch_needs_only_one_monitor(self):
        self.simulate("dead_mans_switch")
        self.assertEqual([news for _, _, news in self.pages()], ["firing", "resolved"])
        self.simulate("dead_mans_switch", [{"at": "1m", "crash": 4}], error="not paged")

    def test_mistakes_are_named(self):
        self.simulate("crash", rules=[{"alert": "A", "expr": "rtae(up[1m])"}], error='mean "rate"')
        self.simulate("crash", rules=[{"alert": "A", "expr": "up"}], error='names "InstanceDown"')
        self.simulate("crash", targets=["stor"], error='names "stor"')
        self.simulate("crash", pager={}, rules=[{"alert": "A", "expr": "up / on (job) up"}],
                      error="one to one")


class Promtool(Case):
    QUERIES = [
        "rate(messages_sent_total[1m])", "increase(requests_total[100s])",
        "rate(facts_total{fact=~'e.+d|ap*ended?'}[15s])", "responses_total{outcome!~'ok|f.*'}",
        "histogram_quantile(.5, rate(request_duration_seconds_bucket[1m]))",
        "request_duration_seconds_sum / request_duration_seconds_count",
        "1 - 2 * up / 3 - -1e-3", "5 < requests_total <= messages_sent_total",
        "requests_total > on (instance) up", "state_role >= ignoring (value) up",
        "up unless state_term or state_term and on (instance) state_role{value!='leader'}",
        *(f"{word}_over_time(request_duration_seconds_sum[2m])"
          for word in ("avg", "min", "max", "sum", "count", "last")),
        *(f"{word}(responses_total) without (outcome)" for word in ("avg", "min", "max", "count"))]

    def disagreement(self, name, **options):
        self.simulate(name, trace="full", **options)
        done = execute(sys.executable, "scripts/prometheus_rules.py", self.out, self.folder)
        self.assertEqual(done.returncode, 0, done.stdout)
        done = execute("promtool", "test", "rules", self.folder / "rules_test.yml")
        return done.stdout[:3000] if done.returncode else None

    def test_promtool_agrees_in_its_dialect_only(self):
        own, other = "3.x", "2.x"
        if "version 2." in execute("promtool", "--version").stdout:
            own, other = other, own
        for scenario in SCENARIOS.glob("*.json"):
            self.assertIsNone(self.disagreement(scenario.stem, dialect=own), scenario)
        rules = [{"record": f"query{i}", "expr": expr} for i, expr in enumerate(self.QUERIES)]
        self.assertIsNone(self.disagreement("latency", dialect=own, pager={}, rules=rules))
        self.assertIn("got:", self.disagreement("latency", dialect=other))


if __name__ == "__main__":
    if "Promtool" in sys.argv and not shutil.which("promtool"):
        print("skipped: scripts/setup --promtool installs promtool")
        sys.exit(77)
    unittest.main()
