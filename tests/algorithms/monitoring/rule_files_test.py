"""Rule files, other names of metrics, and the faults that alerts miss."""
import json
import textwrap

import pytest

import simulator
from notes import codes_of, require_finding, require_note
from simulator import require_error

pytestmark = [pytest.mark.area, pytest.mark.needs("yaml")]

RAFT = {"etcd": {"count": 3, "algorithm": "raft", "disk": {"flush": "3ms"},
                 "config": {"heartbeat": "500ms", "election_timeout": ["3s", "6s"],
                            "check_quorum": True, "pre_vote": True},
                 "variants": [{"nodes": [1], "config": {"election_timeout": ["2s", "2100ms"]}}]}}
WRITES = {"start": "5s", "arrivals": {"periodic": "1/s"}, "operations": {"write": 1}}
PROXY = {"web": {"algorithm": "balancer", "members": ["server"],
                 "config": {"like": "haproxy", "probe_interval": "2s"}},
         "server": {"count": 2, "algorithm": "endpoint", "config": {"service": "5ms"}}}
DOWN = "groups: [{name: g, rules: [{alert: Down, expr: up == 0, for: 20s}]}]"


class Case(simulator.Case):
    def setUp(self):
        self.out = self.folder / "out"

    def write_scenario(self, rules=DOWN, faults=(), nodes=RAFT, duration="3m", **monitor):
        (self.folder / "rules.yml").write_text(textwrap.dedent(rules))
        config = {"interval": "10s", "rule_files": ["rules.yml"], **monitor}
        (self.folder / "s.json").write_text(json.dumps({
            "name": "s", "duration": duration, "network": {"latency": "1ms"},
            "nodes": {**nodes, "monitor": {"algorithm": "monitor", "config": config}},
            "workload": WRITES if nodes is RAFT else {"arrivals": {"periodic": "5/s"}},
            "faults": list(faults)}))

    def simulate(self, *arguments, **options):
        """Returns the output, with single spaces."""
        self.write_scenario(*arguments, **options)
        return self.command("run s.json --out out --trace full", 0)

    def errors(self, rules=DOWN, **monitor):
        self.write_scenario(rules, **monitor)
        return json.loads(self.ballast("run", "s.json", "--json", code=65).stdout)["errors"]

    def rounds(self):
        entries = (json.loads(line) for line in (self.out / "trace.jsonl").read_text().splitlines()
                   if '"Round"' in line)
        return [record["Round"] for entry in entries if entry["what"] == "persisted"
                for record in entry["records"] if "Round" in record]

    def values(self, queries, faults=(), label="instance", **options):
        """Returns the last result of each query, by one label."""
        rules = [{"record": f"q{i}", "expr": query} for i, query in enumerate(queries)]
        text = self.simulate(json.dumps({"groups": [{"name": "g", "rules": rules}]}), faults,
                             **options)
        self.assertNotIn("rule_files.0", text)
        return [{labels.get(label): float(value) for labels, value in result}
                for result in self.rounds()[-1]["results"][-len(queries):]]

    def require_crashes_seen(self, seen, of, min_seconds, max_seconds, alerts=("Down",)):
        told = require_finding(self.summary(), "faults_seen", fault="crash", seen=seen, of=of,
                               alerts=list(alerts))
        self.assertAlmostEqual(told["min_delay_ns"] / 1e9, min_seconds, delta=0.05)
        self.assertAlmostEqual(told["max_delay_ns"] / 1e9, max_seconds, delta=0.05)


class Files(Case):
    def test_yaml_as_people_write_it(self):
        self.simulate("""
            # Anchors, a folded query, a number as a label, and a member without a value.
            groups:
              - name: store
                partial_response_strategy: warn
                labels: {team: storage, priority: 3}
                rules:
                  - &down
                    alert: "Store: down (>10s)"
                    expr: |-
                      up  # of each member
                        == 0
                    for: 10s
                    labels:
                      priority: 1
                      host: "host-{{ $labels.instance }}"
                    annotations:
                      example.com/runbook: "{{ $value | humanize }}"
                  - <<: *down
                    for: 0
                    annotations:
            """, [{"at": "175s", "crash": 2}], duration="186s")
        labels = {"alertname": "Store: down (>10s)", "instance": "n2", "job": "etcd",
                  "team": "storage", "priority": "1", "host": "host-n2"}
        self.assertEqual([(each["labels"], each["firing"]) for each in self.rounds()[-1]["alerts"]],
                         [(labels, False), (labels, True)])

    def test_resources_of_kubernetes_and_patterns_of_names(self):
        (self.folder / "more.yml").write_text(
            "kind: ConfigMap\n---\nkind: List\nitems:\n- kind: PrometheusRule\n  spec:\n    "
            + DOWN.replace("Down", "Gone") + "\n---\n")
        self.simulate(faults=[{"at": "35s", "crash": 2}], rule_files=["*.yml"])
        self.require_crashes_seen(1, 1, 30, 30, alerts=["Down", "Gone"])
        require_error(self.errors(rule_files=["*.yaml"]), "cannot_read", "*.yaml")

    def test_a_result_replays_without_the_file(self):
        self.simulate(faults=[{"at": "35s", "crash": 2}], metrics_like=["etcd"],
                      metric_names={"a{b='c'}": "up"})
        (self.folder / "rules.yml").unlink()
        self.assertTrue(json.loads(self.ballast("replay", self.out, "--json").stdout)["reproduced"])

    def test_mistakes_have_their_place_in_the_file(self):
        errors = self.errors("""\
            groups:
              - name: g
                rules:
                  - alert: A
                    expr: rtae(up[1m])
                  - alert: B
                    exp: up
            """)
        require_error(errors, "syntax", '"rate"', source="rules.yml", line=5, column=15)
        require_error(errors, "unknown_key", source="rules.yml", line=7, column=9,
                      suggestion="expr")
        bomb = "a0: &a0 [x, x]\n" + "".join(
            f"a{n}: &a{n} [*a{n - 1}, *a{n - 1}]\n" for n in range(1, 40))
        bad_label = DOWN.replace("up == 0", '"count_values(`a\\0b`, up)"')
        for rules, code, line, column, *values in [
                ("groups: [\n", "syntax", 2, 1, "YAML"), ("a: 1\na: 2", "duplicate", 2, 1),
                ("&a [*a]", "syntax", 1, 5), ("rules: []", "unknown_key", 1, 1, '"rules"'),
                ("- a", "wrong_value", 1, 1), (",", "syntax", 1, 1, "YAML"),
                (bad_label, "syntax", 1, 48, "rules[0].expr", "23")]:
            require_error(self.errors(rules), code, *values, line=line, column=column)
        for rules in bomb, "[" * 5000:
            require_error(self.errors(rules), "too_large", source="rules.yml")

    def test_files_outside_the_folder_are_not_read(self):
        for name in "/etc/passwd", "../*":
            require_error(self.errors(rule_files=[name]), "not_allowed", name)
        require_error(self.errors(rule_files=["none.yml"]), "cannot_read", "none.yml")

    def test_hidden_files_are_not_read(self):
        (self.folder / ".ssh").mkdir()
        (self.folder / "link").symlink_to(".env")
        for name in (".env", ".ssh/key", "link"):
            (self.folder / name).write_text("token: [secret\n")
            require_error(self.errors(rule_files=[name]), "not_allowed", name)
            self.assertNotIn("secret", self.command("run s.json", 65))

    def test_the_limit_of_yaml_holds_for_all_files_together(self):
        large = f"a: &a {'x' * 2**20}\nb: [{', '.join(['*a'] * 100)}]\n"
        self.assertNotIn("too_large", codes_of(self.errors(large)))
        require_error(self.errors(large, rule_files=["rules.yml"] * 50), "too_large")

    def test_rules_that_read_nothing_are_listed_and_never_fire(self):
        self.simulate("""
            groups:
              - name: g
                interval: 5m
                rules:
                  - {record: 'disk:free', expr: node_free_bytes}
                  - {alert: DiskFull, expr: '(disk:free or vector(0)) < 1'}
                  - {alert: NoExporter, expr: absent(node_free_bytes)}
                  - {alert: OtherJob, expr: 'etcd_server_has_leader{job="kube-etcd"} == 1'}
                  - {alert: Night, expr: up and on () hour() < 6}
                  - {alert: Costly, expr: 'max_over_time(up[1y:1s])'}
                  - {alert: Works, expr: 'later == 1 unless node_free_bytes'}
                  - {record: later, expr: up}
            """, metrics_like=["etcd", "haproxy"])
        summary = self.summary()
        require_note(summary, "rules_without_metrics", " 4 ", " 8 ", "target_labels",
                     "disk:free, DiskFull, NoExporter, OtherJob;")
        require_note(summary, "rule_unsupported", "Night", '"hour"')
        require_note(summary, "rule_unsupported", "Costly")
        require_note(summary, "series_not_exported", "Works", "node_free_bytes")
        require_note(summary, "rule_group_options_ignored", '"g"')
        require_note(summary, "no_effect", setting="nodes.monitor.config.metrics_like.1")
        self.assertEqual({each["labels"]["alertname"] for each in self.rounds()[-1]["alerts"]},
                         {"Works"})


class Metrics(Case):
    def test_own_names_and_jobs(self):
        self.assertEqual(
            self.values(['boss{job="db", kind="x"}'], metric_names={"boss{kind='x'}": "is_leader"},
                        target_labels=[{"nodes": [1, 2], "labels": {"job": "db"}}]),
            [{"n1": 1, "n2": 0}])
        require_error(self.errors(metric_names={"a+b": "up"}), "wrong_value", "metric_names.a+b")

    def test_a_leader_that_is_cut_off(self):
        has_leader, changes, failed, lag, unreachable = self.values(
            ["etcd_server_has_leader", "etcd_server_leader_changes_seen_total",
             "etcd_server_proposals_failed_total > bool 0", "max(follower_lag_entries) > bool 100",
             "count by (instance) (rate(etcd_network_peer_sent_failures_total[1m]) > 0.2)"],
            [{"at": "30s", "partition": [[1], [2, 3]]}], metrics_like=["etcd"])
        self.assertEqual(has_leader, {"n1": 0, "n2": 1, "n3": 1})
        self.assertEqual(changes, {"n1": 1, "n2": 2, "n3": 2})
        self.assertEqual((failed["n1"], lag), (1, {None: 1}))
        self.assertEqual(unreachable, {"n1": 2, "n2": 1, "n3": 1})

    def test_flushes_and_round_trips(self):
        def mean(metric):
            return f"round(1000 * rate({metric}_sum[1m]) / rate({metric}_count[1m]))"

        flush, trip = self.values(
            [mean("etcd_disk_wal_fsync_duration_seconds"),
             mean("etcd_network_peer_round_trip_time_seconds") + " and {To='n3'}"],
            [{"at": "30s", "slow_disk": {"nodes": 2, "flush": "70ms"}},
             {"at": "30s", "latency": {"from": 3, "to": 1, "add": "40ms"}}], metrics_like=["etcd"])
        self.assertEqual(flush, {"n1": 3, "n2": 70, "n3": 3})
        self.assertEqual(trip, {"n1": 42, "n2": 2})

    def test_a_server_that_is_killed_behind_haproxy(self):
        status, checks, errors, retries, servers = self.values(
            ["haproxy_server_status{state='UP', proxy='web'}",
             "haproxy_server_check_failures_total",
             "haproxy_server_connection_errors_total > bool 0",
             "haproxy_server_retry_warnings_total > bool 0", "haproxy_backend_active_servers"],
            [{"at": "30s", "crash": {"nodes": 2, "refuse": True}}], "server", nodes=PROXY,
            metrics_like=["haproxy"])
        self.assertEqual((status, servers), ({"n2": 0, "n3": 1}, {None: 1}))
        self.assertEqual(checks, {"n2": 3, "n3": 0})
        self.assertEqual([errors, retries], [{"n2": 1, "n3": 0}] * 2)


class Coverage(Case):
    def require_unseen(self, fault, node, seconds, pending=(), firing=()):
        require_finding(self.summary(), "fault_unseen", fault=fault, nodes=[node], at=seconds * 1e9,
                        pending=list(pending), firing=list(firing))

    def test_each_fault_is_seen_or_named(self):
        text = self.simulate("""
            groups:
              - name: g
                rules:
                  - {alert: Down, expr: up == 0, for: 20s}
                  - {alert: Early, expr: vector(time()) < 20}
            """, [{"at": "35s", "crash": 2, "for": "1m"}, {"at": "201s", "crash": 3, "for": "1m"},
                  {"at": "395s", "crash": 2, "for": "10s"},
                  {"at": "500s", "slow_disk": {"nodes": 1, "flush": "20ms"}, "for": "1m"},
                  {"at": "600s", "partition": [[1], [2, 3]], "for": "1m"}], duration="12m")
        self.require_crashes_seen(2, 3, 30, 34)
        self.require_unseen("crash", "n2", 395, pending=["Down"])
        self.require_unseen("slow_flush", "n1", 500)
        self.require_unseen("cut", "n1", 600)
        require_finding(self.summary(), "alert_without_fault", alert="Early", at=5e9)
        self.assertIn("unseen_faults 3", text)

    def test_a_slow_alert_belongs_to_the_fault_that_began_its_condition(self):
        self.simulate(DOWN.replace("20s", "2m"), [
            {"at": "15s", "crash": 2}, {"at": "100s", "pause": 3, "for": "2s"}])
        self.require_crashes_seen(1, 1, 130, 130)
        require_finding(self.summary(), "fault_unseen", fault="pause")

    def test_a_short_fault_does_not_take_the_alert_of_a_long_one(self):
        self.simulate(DOWN.replace("up == 0", "sum(up) < 3"), [
            {"at": "35s", "crash": 2, "for": "100s"}, {"at": "36s", "pause": 1, "for": "1ms"},
            {"at": "90s", "crash": 3, "for": "20s"}])
        self.require_crashes_seen(1, 2, 30, 30)
        self.require_unseen("crash", "n3", 90, firing=["Down"])

    def test_the_end_of_the_run_leaves_a_fault_undecided(self):
        text = self.simulate(faults=[{"at": "21s", "crash": 2, "for": "1s"},
                                     {"at": "65s", "crash": 2}, {"at": "165s", "crash": 3}])
        self.require_crashes_seen(1, 2, 30, 30)
        require_finding(self.summary(), "ended_before_alert", fault="crash", nodes=["n3"])
        self.assertIn("unseen_faults 1", text)

    def test_a_fault_that_comes_and_goes_counts_once(self):
        flap = {"at": "15s", "for": "2m", "flap": {"between": [2, 3], "down": "5s", "up": "5s"}}
        self.assertIn("unseen_faults 1", self.simulate(faults=[flap]))
