"""Diagnoses of known faults, the limits of the observed mode, and the arithmetic of the scores."""
import json
import re
import runpy
import shlex
import unittest

import simulator
from golden import check_golden
from simulator import ROOT

RAFT = {"name": "diagnosed", "duration": "3s",
        "nodes": {"server": {"count": 5, "algorithm": "raft", "variants": [
            {"nodes": [2], "config": {"election_timeout": ["110ms", "120ms"]}}]}},  # n2 leads
        "clock": {"offset": ["-5s", "5s"], "drift_ppm": 200},
        "workload": {"clients": 2, "arrivals": {"poisson": "50/s"}, "operations": {"write": 1}}}


def balanced(**config):
    return {"nodes": {"balancer": {"algorithm": "balancer", "members": ["endpoint"],
                                   "config": {"policy": "round_robin"}},
                      "endpoint": {"count": 3, "algorithm": "endpoint",
                                   "config": {"service": "10ms"},
                                   "variants": [{"nodes": [3], "config": config}]}},
            "workload": {"arrivals": {"periodic": "100/s"}}}


def fault(at="1s", lasts="500ms", **action):
    return {"at": at, "for": lasts, **action}


def faults_in(report, role):
    """Returns the kind and the places of each fault that the reruns gave this role."""
    return [(each["fault"], each["places"]) for each in report["reruns"] if each[role]]


class Case(simulator.Case):
    def setUp(self):
        self.file = self.folder / "a scenario.json"

    def call(self, faults, *words, code=0, **changes):
        scenario = {**RAFT, "faults": faults, **changes}
        self.file.write_text(json.dumps({key: value for key, value in scenario.items() if value}))
        done = simulator.ballast("diagnose", self.file, *words, code=code)
        return done.stdout + done.stderr

    def observe(self, faults, *words, **changes):
        return json.loads(self.call(faults, "--observed", "--json", *words, **changes))

    def rerun(self, faults, *words, **changes):
        return json.loads(self.call(faults, "--runs=10", "--json", *words, **changes))


class Observed(Case):
    def assert_blames(self, report, place, signal):
        best = max(report["suspects"][0]["evidence"], key=lambda each: each["weight"])
        self.assertEqual((report["verdict"], report["named"], best["signal"]),
                         ("likely", [place], signal))

    def test_each_family_shows_in_its_own_signal(self):
        for action, signal in [({"pause": 2}, "down"), ({"disk_stall": 2}, "flush_time"),
                               ({"drop_outbound": 2}, "lost"),
                               ({"latency": {"from": 2, "add": "20ms"}}, "transit_time")]:
            with self.subTest(action):
                self.assert_blames(self.observe([fault(**action)]), "n2", signal)
        self.assert_blames(self.observe([fault(rate=8)], **balanced()), "clients", "load")
        blink = self.observe([fault("1s", "1ms", crash=2)])
        self.assert_blames(blink, "n2", "restarts")

    def test_an_endpoint_that_answers_with_errors(self):
        errors = {"at": "1s", "fail_requests": {"nodes": 3, "after_work": True}}
        self.assert_blames(self.observe([errors], **balanced()), "n3", "upstream_errors")

    def test_a_clock_jump_is_not_a_slow_link(self):
        jump = {"at": "1s", "clock_jump": {"nodes": 4, "by": "1h"}}
        report = self.observe([jump, fault(slow_disk={"nodes": 2, "flush": "20ms"})])
        self.assert_blames(report, "n2", "flush_time")
        self.assertEqual([each["signal"] for each in report["suspects"][1]["evidence"]],
                         ["clock_step"])

    def test_a_harmless_fault_is_no_incident(self):
        self.assertEqual(self.observe([fault(crash=4)])["verdict"], "no incident")

    def test_unknown_without_evidence(self):
        report = json.loads(self.call([], "--latency=6ms", "--json", code=2))
        self.assertEqual(report["verdict"], "unknown")

    def test_unknown_if_a_hub_and_the_network_look_alike(self):
        report = self.observe([fault(latency={"add": "50ms"})], code=2, **balanced())
        self.assertEqual([each["place"] for each in report["suspects"][:2]], ["n1", "network"])

    def test_a_breach_after_the_selected_time_hides_no_page(self):
        watched = json.loads((ROOT / "scenarios/monitoring/crash.json").read_text())
        del watched["faults"], watched["nodes"]["pager"]["config"]
        faults = [fault("20s", "2m", crash=3), fault("200s", "20s", crash=[1, 2])]
        report = self.observe(faults, "--latency=5s", "--until=190s", **{"clock": None, **watched})
        self.assertEqual(report["incidents"][0]["alert"], "InstanceDown")

    def test_no_incident_speaks_only_of_the_selected_time(self):
        report = self.rerun([fault(pause=2)], "--until=500ms")
        self.assertEqual(report["verdict"], "no incident")
        check_golden("observability/diagnose_no_incident", report["headline"])

    def test_bad_options(self):
        for option in "--share=101%", "--latency=3", "--runs=2", "--from=1h", "--metrics":
            self.assertIn(option.split("=")[0], self.call([], option, code=64))


class States(Case):
    """Incidents without a fault, and the factors beside a trigger."""
    SURGE = {"curve": [{"at": at, "rate": rate} for at, rate in (
        ("0s", "100/s"), ("1500ms", "100/s"), ("1500ms", "900/s"), ("3s", "900/s"))]}

    def test_an_endpoint_is_compared_with_its_peers_in_other_groups(self):
        pool = balanced()
        pool["nodes"]["odd"] = {"algorithm": "endpoint", "config": {"service": "10ms"}}
        pool["nodes"]["balancer"]["members"].append("odd")
        self.assertEqual(self.observe([{"at": "0s", "fail_requests": 5}], **pool)["named"], ["n5"])

    def test_a_bound_that_the_run_misses_is_the_objective(self):
        slow = balanced(service="25ms") | {"network": {"latency": "100us"}}
        slow["nodes"]["endpoint"]["config"]["service"] = "2ms"
        self.assertEqual(self.observe([], expect={"p99": "<30ms"}, **slow)["incidents"], [])
        report = self.observe([], expect={"p99": "<20ms"}, **slow)
        self.assertEqual((report["named"], report["objective"]["latency_ns"]), (["n3"], 20_000_000))

    def test_a_bound_that_is_never_met_hides_no_outage(self):
        self.assertEqual(self.observe([fault(pause=2)], expect={"p99": "<1ms"})["named"], ["n2"])

    def test_the_objective_of_inference_counts(self):
        def pool(first_token):
            return {"nodes": {"gpu": {"algorithm": "inference_server"}}, "clock": None,
                    "workload": {"arrivals": {"periodic": "5/s"}, "inference": {
                        "answer": 20, "objective": {"first_token": first_token}}}}

        self.assertEqual(self.observe([], **pool("500ms"))["verdict"], "no incident")
        self.assertTrue(self.observe([], code=2, **pool("10ms"))["incidents"])

    def test_a_balancer_that_rejects_is_named_also_beside_a_harmless_crash(self):
        pool = balanced()
        pool["nodes"]["balancer"]["config"]["rate_limit"] = {"rate": "80/s", "burst": 30}
        pool["nodes"]["spare"] = {"algorithm": "endpoint"}
        self.assertEqual(self.observe([], **pool)["named"], ["n1"])
        report = self.rerun([fault("1400ms", crash=5)], **pool)
        self.assertEqual((report["verdict"], report["named"]), ("likely", ["n1"]))

    def test_a_surge_is_the_cause_and_a_slow_node_its_condition(self):
        pool = balanced(service="1ms") | {"workload": {"arrivals": self.SURGE}}
        pool["nodes"]["endpoint"]["config"]["service"] = "1ms"
        report = self.rerun([fault("0s", "3s", slow_node={"nodes": 1, "service": "1ms"})], **pool)
        self.assertEqual((report["verdict"], report["named"]), ("likely", ["clients"]))
        self.assertEqual([(each["confirmed"], each["condition"]) for each in report["reruns"]],
                         [(False, True)])

    def test_saturated_resources_are_named(self):
        pool = balanced() | {"workload": {"arrivals": self.SURGE}}
        self.assertEqual(self.observe([], **pool)["saturated"],
                         [{"resource": "workers", "places": ["n2", "n3", "n4"]}])
        report = self.observe([], cpu={"receive": "100us", "request": "2ms"},
                              workload={"start": "0s", "arrivals": self.SURGE,
                                        "operations": {"write": 1}})
        self.assertEqual(report["saturated"], [{"resource": "CPU", "places": ["n2"]}])
        self.assertEqual((report["verdict"], report["named"]), ("likely", ["clients"]))

    def test_a_retry_storm_is_named_beside_the_pause(self):
        pool = balanced() | {"workload": {"arrivals": {"poisson": "220/s"},
                                          "retry_after": "150ms", "attempts": 3}}
        report = self.rerun([fault(lasts="400ms", pause=1)], **pool)
        self.assertEqual(faults_in(report, "confirmed"), [("pause", ["n1"])])
        # An amplifier that is not a fault is a retry storm.
        self.assertEqual(faults_in(report, "amplifier"), [])
        self.assertIn("clients", report["amplifiers"][0])
        pool["workload"]["attempts"] = 1
        self.assertEqual(self.observe([fault(lasts="400ms", pause=1)], **pool)["amplifiers"], [])

    def test_each_balancer_of_a_storm_counts_its_own_requests(self):
        nodes = {"lb": {"count": 3, "algorithm": "balancer", "members": ["web"],
                        "config": {"retries": 2, "per_try_timeout": "100ms"}},
                 "web": {"count": 2, "algorithm": "endpoint", "config": {"service": "10ms"}}}
        report = self.observe([fault(lasts="2s", slow_node={"nodes": "web", "factor": 5})],
                              nodes=nodes, workload={"arrivals": {"periodic": "150/s"}})
        counts = [int(re.search(r"(\d+) new", each)[1]) for each in report["amplifiers"]]
        self.assertEqual(len(counts), 3)
        self.assertLessEqual(sum(counts), 450)
        self.assertEqual(report["failures"][0]["setting"], "nodes.lb.config.per_try_timeout")

    def test_over_tcp_a_late_answer_is_not_lost_but_a_dropped_one_is(self):
        def lost_messages(action, **config):
            pool = balanced() | {"network": {"transport": "tcp"}}
            pool["nodes"]["balancer"]["config"] |= {"timeout": "300ms", **config}
            report = self.observe([fault(**action)], "--metrics", code=(0, 2), **pool)
            return sum(point[2] for metric in report["metrics"] if metric["signal"] == "lost"
                       for point in metric["points"])
        for config in {}, {"cancel": True}, {"hedge": {"delay": "11ms"}}:
            self.assertEqual(lost_messages({"slow_node": {"nodes": 2, "factor": 40}}, **config), 0)
        for timeout in "300ms", "50ms":  # The second ends a call before TCP retransmits.
            self.assertGreater(lost_messages({"drop_outbound": 2}, timeout=timeout), 0)

    def test_missing_monitors_make_the_outage_long(self):
        store = {"nodes": {"replica": {"count": 3, "algorithm": "replica"},
                           "monitor": {"count": 3, "algorithm": "replica_monitor"}},
                 "workload": {"arrivals": {"poisson": "100/s"}, "retry_after": "100ms"}}
        faults = [fault("500ms", "2s", crash=[4, 5]), fault(lasts="2s", crash=1)]
        report = self.rerun(faults, **store)
        self.assertEqual(report["named"], ["n1"])
        self.assertEqual(faults_in(report, "amplifier"), [("crash", ["n4", "n5"])])
        self.assertRegex(report["amplifiers"][0], "n4.*n5")

    def test_the_critical_path_names_the_node_that_does_not_answer(self):
        steps = []
        for action in "disk_stall", "pause":
            text = self.call([fault(lasts="1s", **{action: 2})], "--critical-path", "--from=1s")
            steps.append(f"{action}: " + re.search(r"%  (.*\bn2\b.*)", text)[1])
        check_golden("observability/diagnose_waiting", "\n".join(steps))


class Boundary(Case):
    def test_the_ranking_cannot_name_the_types_of_the_truth(self):
        units = [f"sim/extensions/observability/diagnosis/{name}"
                 for name in ("incident", "anomalies", "ranking", "overload", "dependencies")]
        reached = [unit + ".cc" for unit in units]
        for path in reached:
            included = re.findall(r'#include "(.*)"', (ROOT / path).read_text())
            reached += set(included) - set(reached)
        self.assertEqual({path.split(".")[0] for path in reached if "sim/base/" not in path},
                         {*units, "sim/extensions/observability/diagnosis/telemetry",
                          "sim/measure/latency"})

    def test_faults_that_look_alike_to_nodes_give_the_same_output(self):
        def output(*faults):
            return self.observe(faults, "--metrics", network={"latency": "1ms"})

        loss = fault(loss={"from": 2, "rate": "100%"})
        lost = output(loss)
        self.assertEqual(lost["named"], ["n2"])
        self.assertTrue(lost == output(fault(corrupt={"from": 2, "rate": "100%"})))
        self.assertTrue(lost == output(loss, fault(lying_disk=3), {"at": "1s", "bit_rot": 3}))
        self.assertTrue(output(fault(lasts="1h", crash=2)) == output(fault(lasts="1h", pause=2)))


class Reruns(Case):
    @staticmethod
    def counts(report):
        return {each["places"][0]: (each["with"], each["without"], each["confirmed"])
                for each in report["reruns"]}

    def test_a_decoy_is_cleared(self):
        faults = [fault("900ms", crash=4), fault(disk_stall="leader")]
        report = self.rerun(faults, "--jobs=1")
        self.assertEqual(self.counts(report), {"n2": (10, 0, True), "n4": (10, 10, False)})
        self.assertEqual(faults_in(report, "confirmed"), [("disk_stall", ["n2"])])
        self.assertEqual(report, self.rerun(faults, "--jobs=3"))
        check_golden("observability/diagnose_cause", report["sentence"])

    def test_faults_that_harm_only_together(self):
        report = self.rerun([fault("800ms", crash=[4, 5]), fault(pause=3)])
        self.assertEqual(sorted(report["named"]), ["n3", "n4", "n5"])

    def test_a_partition_of_few_nodes_names_both_sides(self):
        report = self.rerun([fault(partition=[[1], [3]])], **balanced())
        self.assertEqual(faults_in(report, "confirmed"), [("partition", ["n1", "n3"])])
        self.assertRegex(report["sentence"], "n1.*n3")

    def test_faults_that_each_suffice(self):
        report = self.rerun([fault(drop_outbound=2), fault(disk_stall=2)])
        self.assertEqual([(each["alone"], each["confirmed"]) for each in report["reruns"]],
                         [(True, True)] * 2)

    def test_the_only_fault_is_not_blamed_for_what_happens_anyway(self):
        report = self.rerun([fault(crash=4)], "--latency=3ms", "--from=1s", code=2)
        self.assertEqual(self.counts(report), {"n4": (10, 10, False)})

    def test_the_printed_command_diagnoses_the_next_incident(self):
        faults = [fault(lasts="90ms", pause=2), fault("2s", crash=2)]
        self.assertEqual(faults_in(self.rerun(faults), "confirmed"), [("pause", ["n2"])])
        text = self.call(faults, "--runs=10")
        command = shlex.split(re.search(r"^  diagnose +(.*)", text, re.M)[1])
        later = json.loads(simulator.call(*command, "--json").stdout)
        self.assertEqual(faults_in(later, "confirmed"), [("crash", ["n2"])])

    def test_from_selects_the_later_part_of_an_incident(self):
        faults = [fault(latency={"to": 1, "from": "c1", "add": "200ms"}),
                  fault("1500ms", pause=1)]
        self.assertEqual(self.rerun(faults, **balanced())["named"], ["clients"])
        later = self.rerun(faults, "--from=1500ms", "--latency=150ms", **balanced())
        self.assertEqual(self.counts(later), {"n1": (10, 0, True), "clients": (10, 10, False)})

    def test_a_page_is_a_symptom(self):
        watched = json.loads((ROOT / "scenarios/monitoring/crash.json").read_text())
        del watched["faults"]
        report = self.rerun([fault("50s", "3m", crash=3)], **{**watched, "workload": None})
        self.assertEqual(report["suspects"][0]["place"], "n3")
        self.assertEqual(self.counts(report), {"n3": (10, 0, True)})
        self.assertIn("InstanceDown", report["sentence"])


class Scores(unittest.TestCase):
    script = runpy.run_path(str(ROOT / "scripts/reports/diagnosis"))

    def test_accuracy(self):
        accuracy, places = self.script["accuracy"], "abcdefghijkl"
        self.assertAlmostEqual(sum(accuracy({}, "c", places)) / 5, 3 / 12)
        self.assertEqual(accuracy({"a": 3, "b": 2, "c": 1}, "c", places), [0, 0, 1, 1, 1])
        self.assertEqual(accuracy({"a": 3, "b": 2, "c": 1}, "ac", places), [1, 0.5, 1, 1, 1])

    def test_too_few_cases_give_a_message(self):
        with self.assertRaises(SystemExit) as stop:
            self.script["publish"]([], {})
        self.assertIsInstance(stop.exception.code, str)

    def test_plain_methods(self):
        points = list(enumerate([1, 2, 3, 4, 5, 13, 99]))
        z_score, baro = self.script["plain_scores"]([("a", points)], 5, 5)
        self.assertAlmostEqual(z_score["a"], 10 / 2**0.5)
        self.assertEqual(baro["a"], 5)
