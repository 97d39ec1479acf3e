"""Runs the monitoring scenarios."""
import json
import os
import random
import sys

import pytest

import simulator
from notes import require_note, require_reason
from simulator import ROOT, call, require_entry, require_error, require_violation

pytestmark = pytest.mark.gate

SCENARIOS = ROOT / "scenarios/monitoring"
CRASH = {"at": "50s", "crash": 2, "for": "3m"}


class Case(simulator.Case):
    def setUp(self):
        self.out = self.folder / "run"

    def simulate(self, name, faults=None, pager=None, trace="facts", code=0, more=(), **options):
        """Returns the metrics, and keeps all that the run printed in `self.told`."""
        settings = {f"nodes.monitor.config.{key}": value for key, value in options.items()}
        settings.update({"faults": faults, "nodes.pager.config": pager, "expect": {}, **dict(more)})
        given = {key: value for key, value in settings.items() if value is not None}
        done = self.ballast("run", SCENARIOS / f"{name}.json", "--out", self.out, "--trace", trace,
                            "--trace-cap", 1_000_000,
                            *simulator.settings(given, {}), "--json", code=code)
        self.told = json.loads(done.stdout)
        return self.told.get("metrics")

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

    def test_a_slight_drift_does_not_excuse_a_second_page(self):
        drift = {"at": "0s", "clock_drift": {"nodes": "monitor", "ppm": 50}}
        self.simulate("crash", faults=[drift, CRASH], bug="log_not_shared", code=1)
        require_violation(self.out, "page_once", code="duplicate_page")

    def test_restarted_monitors_remember_their_page(self):
        self.simulate("crash", [CRASH, {"at": "140s", "crash": "monitor", "for": "5s"}])
        self.assertEqual([news for _, _, news in self.pages()], ["firing", "resolved"])

    def test_a_page_is_retried(self):
        self.simulate("crash", [CRASH, {"at": "100s", "crash": "pager", "for": "55s"}])
        self.assertIn(self.pages()[0][0], range(155, 166))

    def test_separated_monitors_page_twice(self):
        faults = [CRASH, {"at": "60s", "partition": [[4], [5]]}]
        self.simulate("crash", faults, code=1)
        require_violation(self.out, "fault_alerted", code="paged_twice")
        self.assertEqual(self.simulate("crash", faults, {})["duplicate_alerts"], 1)

    def test_an_expectation_fails_without_its_page_or_its_fault(self):
        self.simulate("crash", route={"group_wait": "80s"}, code=1)
        require_violation(self.out, "fault_alerted", "120s", code="paged_late")
        self.simulate("crash", [], code=2)
        require_reason(self.told, "expected_fault_missing", check="fault_alerted")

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
        self.simulate("dead_mans_switch", [{"at": "1m", "crash": 4}], code=1)
        require_violation(self.out, "fault_alerted", code="never_paged")

    def test_mistakes_are_named(self):
        for options, error, *values in [
                ({"rules": [{"alert": "A", "expr": "rtae(up[1m])"}]}, "syntax", '"rate"'),
                ({"rules": [{"alert": "A", "expr": "up"}]}, "invalid_config", '"InstanceDown"'),
                ({"targets": ["stor"]}, "invalid_config", "config.targets", '"stor"'),
                ({"route": {"group_by": ["job, zone"]}}, "invalid_config", '"job, zone"'),
                ({"target_labels": [{"nodes": [1], "labels": {"instance": "x"}}]},
                 "invalid_config", "target_labels[0]", "__name__")]:
            self.simulate("crash", code=65, **options)
            require_error(self.told["errors"], error, *values)

    def test_rules_that_cannot_work_are_noted(self):
        for rule, code, value in [
                ({"expr": "request_total > 0"}, "series_not_exported", '"requests_total"'),
                ({"expr": "errors / calls"}, "series_not_exported", "calls"),
                ({"expr": "label_replace(changes(up[1s]), 'a.b', 'c', 'job', '.*')"},
                 "range_too_short", "changes"),
                ({"expr": "deriv(sum(up)[1m:1m])"}, "range_too_short", "deriv"),
                ({"expr": "up ^ 0.5"}, "rule_unsupported", "rules.0.expr"),
                ({"labels": {"a": "{{ $value }}"}}, "template_not_expanded", "$labels")]:
            rules = json.dumps([{"alert": "InstanceDown", "expr": "up", **rule}])
            done = self.ballast("run", SCENARIOS / "crash.json", "--out", self.out,
                                "--set=nodes.pager.config={}", "--set=expect={}",
                                f"--set=nodes.monitor.config.rules={rules}", "--json")
            require_note(json.loads(done.stdout), code, value)

    def test_a_rule_that_cannot_be_evaluated_accuses_nobody(self):
        expect = {"expect": [{"fault": "crash", "alert": "A", "within": "1s"}]}
        for rule, *values in [
                ({"expr": "up / on (job) up"}, " A", '{"job":"store"}'),
                ({"expr": "up / on () sum(up)"}, "group_left"),
                ({"expr": "sum(abs({__name__=~'messages.*'}))"}, '{"instance":"n'),
                ({"labels": {"instance": "x"}}, '{"alertname":"A","instance":"x"'),
                ({"alert": "", "record": "a", "labels": {"instance": "x"}}, '{"__name__":"a"')]:
            self.simulate("crash", pager={} if "record" in rule else expect, code=2,
                          rules=[{"alert": "A", "expr": "up", **rule}])
            reason = require_entry(self.told["reasons"], "message", *values, code="wrong_setting")
            self.assertEqual(self.told["verdict"], "inconclusive")
            self.assertEqual((self.told["reasons"], self.told["violations"]), ([reason], []))

    def test_rules_as_people_write_them(self):
        names = ["PrometheusTargetIsMissingBriefly", "PrometheusTargetIsMissingForLong"]
        rules = [{"alert": name, "expr": "MIN BY (instance) (up{job=~'^(store|db)$'}) == 0",
                  "for": wait, "annotations": {"summary": "{{ $labels.instance }} is down"}}
                 for name, wait in zip(names, ["1m15s", "1d"])]
        for name, code in zip(names, [0, 1]):
            pager = {"expect": [{"fault": "crash", "alert": name, "within": "3m"}]}
            self.simulate("crash", [{"at": "50s", "crash": [1, 2]}], pager, code=code,
                          rules=rules, route={"repeat_interval": "1w"})
            self.assertEqual([at for at, _, _ in self.pages()], [172, 172])
        require_violation(self.out, "fault_alerted", names[1], code="never_paged")

    def test_three_dots_group_by_all_labels(self):
        figures = self.simulate("crash", [{"at": "50s", "crash": [1, 2]}],
                                route={"group_by": ["..."]})
        self.assertEqual(figures["pages"], 2)

    def test_a_checkpoint_keeps_only_what_the_rules_and_a_restart_need(self):
        rules = [{"alert": "InstanceDown", "expr": "up == 0"},
                 {"alert": "Complete", "expr": "count_over_time(up[6m] offset 2m) == 6",
                  "for": "20m"}]
        faults = [{"at": "50s", "crash": 2}, {"at": "1040s", "crash": "monitor", "for": "5s"}]
        self.simulate("crash", faults, trace="full", interval="1m", rules=rules,
                      more={"duration": "28m", "workload.stop": "20s"})
        self.assertEqual(self.announced(), ["InstanceDown"] + ["Complete"] * 3)
        lines = (self.out / "trace.jsonl").read_text().splitlines()
        kept = [json.loads(line)["records"][-1]["Checkpoint"]
                for line in lines if '"Checkpoint"' in line]
        self.assertEqual({each["at"] for each in kept}, {"1020s", "1560s"})
        self.assertEqual({series["points"] for each in kept for series in each["series"]}, {9})


def random_pattern(pick, depth=2):
    atoms = [".", ".", "[a-m]", "[^e]", r"\w", "[k-o_-]", "e", "ed", r"\d", r"\.", "(^)", "($)"]
    if depth:
        atoms += [f"({random_pattern(pick, depth - 1)}|{random_pattern(pick, depth - 1)})"] * 4
    return "".join(pick(atoms) + pick(["", "*", "*", "+", "?", "*?", "{2}", "{0,3}", "{2,}"])
                   for _ in range(pick([1, 2, 3])))


def random_query(pick, depth=3):
    """Returns a query with at most one series for each instance, so that every match is valid."""
    number = pick(["0", "1", "-2.5", "1E+2", "time()", "scalar(max(up))", "(1 < bool 2)"])
    if depth == 0:
        metric = pick(["up", "requests_total", "state_term", "request_duration_seconds_sum"])
        offset = pick(["", "", " offset 40s"])
        span = f"{metric}[{pick(['30s', '1m10s', '1d'])}]{offset}"
        words = "rate irate increase delta idelta deriv changes resets present_over_time".split()
        return pick([metric + offset, f"predict_linear({span}, {number})",
                     f"quantile_over_time({pick(['0', '0.3', '1', '2'])}, {span})",
                     f"timestamp({metric})",
                     *(f"{word}({span})" for word in words)])
    a, b = random_query(pick, depth - 1), random_query(pick, pick(range(depth)))
    operator = pick(["+", "-", "*", "/", "%", ">", "<=", "!=", "== bool", ">= BOOL"])
    match = pick(["", "ON (instance)", "ignoring (job)", "on (instance) group_left (job)",
                  "ignoring (job) group_right ()"])
    subquery = f"({a})[{pick(['1m:', '100s:20s', '2m:45s'])}]{pick(['', ' offset 25s'])}"
    over_time = ["max_over_time", "count_over_time", "last_over_time", "increase", "changes"]
    return pick([*(f"{word}({subquery})" for word in over_time[:5 if depth == 1 else 3]),
                 f"({a}) ^ {pick([0, 2, 3, -1])}", f"timestamp(-({a}))",
                 f"quantile by (instance) (0.4, {a})",
                 f"({a}) {operator} {match} ({b})", f"{number} {operator} ({a})", f"-({a})",
                 f"({a}) {operator} on () group_left max({b})",
                 f"min({a}) {operator} on () group_right () ({b})",
                 f"({a}) {pick(['and', 'OR', 'unless'])} on (instance) ({b})",
                 f"{pick(['abs', 'ceil', 'floor', 'round'])}({a})", f"round({a}, 0.3)",
                 f"{pick(['clamp_min', 'clamp_max'])}({a}, {number})", f"clamp({a}, {number}, 9)",
                 f"{pick(['MAX', 'count', 'group'])} without (job) ({a})"])


@pytest.mark.needs_tool("promtool", "--promtool")
@pytest.mark.long
class Promtool(Case):
    QUERIES = [
        "rate(messages_sent_total[1m])", "increase(requests_total[100s])",
        "rate(facts_total{fact=~'e.+d|ap*ended?'}[15s])", "responses_total{outcome!~'ok|f.*'}",
        "histogram_quantile(.5, rate(request_duration_seconds_bucket[1m]))",
        "request_duration_seconds_sum / request_duration_seconds_count",
        "1 - 2 * up / 3 - -1e-3", "5 < requests_total <= messages_sent_total",
        "requests_total > on (instance) up", "state_role >= ignoring (value) up",
        "up unless state_term or state_term and on (instance) state_role{value!='leader'}",
        "absent(up{job='a', job='b', zone='c'})", "absent_over_time(state_x{a='\\''}[1m])",
        "topk(2, up{instance='n1'} or 3 * up{instance='n2'} or 2 * up)",
        "count(bottomk by (instance) (2.5, responses_total))", "topk(0, up)", "sort_desc(up)",
        "max(bottomk(1, messages_received_total))", "quantile(0.75, responses_total)",
        "count_values without (instance) ('v', state_term / 4)", "-2 ^ 2 % 3",
        "label_join(up, 'both', '-', 'job', 'none', 'instance')", "1e15 % -0.7", "up % 0",
        "label_replace(up, 'job', '', 'instance', 'n[12]')", "timestamp(up offset 20s)",
        "label_replace(up, 'x', '$$${1}_$2_$1x$n$9$', 'job', '(?i)(S.*?)(?P<n>[aeiou]\\\\D*)')",
        "absent_over_time((up == 0)[2m:])", "rate(sum(requests_total)[2m:15s] offset 5s)",
        "scalar(up)", "scalar(SUM(up)) # all", "up < inf", "-up + +2",
        *(f"{word}_over_time(request_duration_seconds_sum[2m])"
          for word in ("avg", "min", "max", "sum", "count", "last")),
        *(f"{word}(responses_total) without (outcome)" for word in ("avg", "min", "max", "count"))]

    def disagreement(self, name, **options):
        self.simulate(name, trace="full", **options)
        call(sys.executable, ROOT / "scripts/prometheus_rules.py", self.out, self.folder)
        done = call("promtool", "test", "rules", self.folder / "rules_test.yml", code=None)
        return (done.stdout + done.stderr)[:3000] if done.returncode else None

    def dialects(self):
        old = "version 2." in simulator.one_line(call("promtool", "--version"))
        return ("2.x", "3.x") if old else ("3.x", "2.x")

    def test_promtool_agrees_on_random_queries(self):
        pick = random.Random(os.environ.get("BALLAST_FUZZ", "1")).choice
        queries = [random_query(pick, i % 4) for i in range(160)]
        queries += [f"count(facts_total{{fact=~`{random_pattern(pick)}`}})" for _ in range(60)]
        queries += [f"label_replace(max by (fact) (facts_total), 'x', '$1:$2', 'fact', "
                    f"`({random_pattern(pick, 0)})({random_pattern(pick, 0)}).*`)"
                    for _ in range(30)]
        rules = [{"record": f"query{i}", "expr": expr} for i, expr in enumerate(queries)]
        self.assertIsNone(self.disagreement(
            "latency", dialect=self.dialects()[0], pager={}, rules=rules, interval="30s",
            more={"clock.offset": "1h"}))

    def test_promtool_agrees_on_rule_files_and_other_names(self):
        rules = [{"alert": "Not simulated", "expr": "absent(node_load1)"},
                 {"alert": "Changes", "expr": "changes(max(etcd_server_is_leader)[2m:]) >= 0",
                  "for": "1m"},
                 {"alert": "Slow", "labels": {"to": "{{ $labels.To }}!"},
                  "expr": "histogram_quantile(0.9, rate("
                          "etcd_network_peer_round_trip_time_seconds_bucket[1m])) > 0.01"}]
        self.assertIsNone(self.disagreement(
            "latency", dialect=self.dialects()[0], pager={}, metrics_like=["etcd"],
            rule_files=[{"groups": [{"name": "g", "rules": rules}]}]))

    def test_promtool_agrees_on_the_platform(self):
        self.assertIsNone(self.disagreement("../platform/platform", dialect=self.dialects()[0]))

    def test_promtool_agrees_in_its_dialect_only(self):
        own, other = self.dialects()
        for scenario in SCENARIOS.glob("*.json"):
            self.assertIsNone(self.disagreement(scenario.stem, dialect=own), scenario)
        rules = [{"record": f"query{i}", "expr": expr} for i, expr in enumerate(self.QUERIES)]
        self.assertIsNone(self.disagreement("latency", dialect=own, pager={}, rules=rules))
        self.assertIn("got:", self.disagreement("latency", dialect=other))
