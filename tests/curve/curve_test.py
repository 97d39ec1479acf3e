"""`ballast curve` and `ballast fit`, as people type them."""
import csv
import json

import pytest

import simulator
from notes import require_note
from simulator import require_error

pytestmark = pytest.mark.area

ENDPOINTS = {
    "nodes": {"balancer": {"algorithm": "balancer", "members": ["fast", "slow"]},
              "fast": {"algorithm": "endpoint", "config": {"service": {"exponential": "5ms"}}},
              "slow": {"algorithm": "endpoint", "config": {"service": {"exponential": "20ms"}}}},
    "workload": {"load": "30%"}}
RAFT = {"nodes": {"server": {"count": 3, "algorithm": "raft"}},
        "network": {"latency": "100us"}, "workload": {"operations": {"write": 1}}}
COSTS = {"receive": "20us", "send": "20us"}
QUICK = "--no-plot --seeds 1..2 --requests 3000 "


def one_server(**config):
    web = {"algorithm": "endpoint", "config": {"service": {"exponential": "10ms"}} | config}
    return {"nodes": {"web": web}, "workload": {}}


class Curve(simulator.Case):
    def points(self, line):
        return [each for each in self.summary()["values"] if each["of"] == line["label"]]

    def line_of(self, scenario, options=""):
        self.play(scenario, 0, verb="curve", options="--no-plot --no-bottleneck " + options)
        return self.summary()["lines"][0]

    def curve(self, scenario, options="", *parts, code=0, **more):
        return self.play(scenario, code, *parts, verb="curve", options=QUICK + options, **more)

    def refused(self, scenario, options, error, *values, **more):
        return self.play_error(scenario, error, *values, verb="curve", options=QUICK + options,
                               **more)

    def require_bottleneck(self, resource):
        line, = self.summary()["lines"]
        self.assertIn(resource, line["bottleneck"])
        self.assertIn("server", line["bottleneck"])
        self.assertNotIn("front", line["bottleneck"])

    def test_an_axis_that_overwrites_another_is_refused(self):
        self.refused(ENDPOINTS, "--vary fast.count=1,2 --vary nodes.fast.count=3,4", "duplicate",
                     code=64)

    def test_capacity_and_bottleneck_of_uneven_servers(self):
        self.curve(ENDPOINTS, "--vary policy=round_robin,least_loaded --objective p99=300ms")
        turns, least = self.summary()["lines"]
        self.assertIn("slow", turns["bottleneck"])
        self.assertNotIn("fast", turns["bottleneck"])
        self.assertAlmostEqual(turns["capacity"] / (2 * 50), 1, delta=0.07)
        self.assertAlmostEqual(least["capacity"] / (200 + 50), 1, delta=0.07)
        for line in turns, least:
            self.assertLess(line["within_objective"], line["capacity"])
            self.assertTrue(self.points(line)[-1]["overloaded"])
        rows = list(csv.DictReader((self.folder / "out/curve.csv").read_text().splitlines()))
        self.assertEqual({row["p99_ns"] for row in rows if row["overloaded"] == "true"}, {""})
        self.assertFalse("plots/" in (self.folder / "out/report.html").read_text())

    def test_each_resource_is_named_when_it_is_the_limit(self):
        large = {"workload": {**RAFT["workload"], "value_size": 10000}}
        for more, named in (
                ({"cpu": COSTS}, "CPU"),
                ({"cpu": COSTS, "nic": {"bandwidth": "100Mbit/s"}, **large}, "NIC"),
                ({"cpu": COSTS, "disk": {"bandwidth": "20MB/s"}, **large}, "disk"),
                ({"cpu": COSTS, "network": {"latency": "50ms"},
                  "nodes": {"server": {**RAFT["nodes"]["server"], "config": {"max_pending": 20}}}},
                 "max_pending")):
            self.curve(RAFT, **more)
            self.require_bottleneck(named)

    def test_a_line_whose_faults_cost_more_requests_does_not_win(self):
        def endpoint(service, *faults):
            return json.dumps({"nodes": {"e": {"algorithm": "endpoint",
                                               "config": {"service": service}}},
                               "workload": {"arrivals": {"periodic": "20/s"}}, "faults": faults})

        (self.folder / "good.json").write_text(endpoint("10ms"))
        (self.folder / "bad.json").write_text(
            endpoint("4ms", {"at": "0s", "fail_requests": {"nodes": "e", "share": 0.3}}))
        self.command("curve good.json bad.json --objective p50=100ms --no-plot --no-bottleneck "
                     "--requests 500", 0, "No line wins")

    def test_a_timeout_that_sets_the_capacity_is_among_the_gains(self):
        self.curve({"nodes": {"e": {"algorithm": "endpoint", "config": {"service": "2s"}}},
                    "workload": {}})
        self.assertIn(["client"], [each["groups"] for each in self.summary()["lines"][0]["gains"]
                                   if each["percent"] > 0])

    def test_the_bottleneck_is_the_smallest_thing_that_helps(self):
        def gains(*services):
            nodes = {f"t{i}": {"algorithm": "endpoint", "config": {
                "service": service, "async": True,
                "calls": [{"to": f"t{i + 1}"}] * (i + 1 < len(services))}}
                for i, service in enumerate(services)}
            self.curve({"nodes": nodes, "workload": {"target": "t0"}})
            return self.summary()["lines"][0]["gains"]
        best = gains("1ms", "1250us", "2ms")[0]
        self.assertEqual(best["groups"], ["t2"])
        self.assertIn("t1", best["then_full"])
        self.assertTrue(best["low"] <= 800 / 500 * 100 - 100 <= best["high"], best)
        self.assertEqual(gains("2ms", "500us", "2ms")[0]["groups"], ["t0", "t2"])

    def test_an_idle_resource_is_not_doubled(self):
        self.curve(RAFT, cpu=COSTS, nic={"bandwidth": "100Gbit/s"})
        doubled = [each["doubled"] for each in self.summary()["lines"][0]["gains"]]
        self.assertEqual(("CPU" in doubled, "NIC" in doubled), (True, False))

    def test_runs_grow_only_where_the_precision_needs_it(self):
        queue = {"nodes": {"web": ENDPOINTS["nodes"]["fast"]}, "workload": {}}
        requests = []
        for precision in "3%", "5%":
            self.play(queue, 0, verb="curve",
                      options=f"--no-plot --no-bottleneck --precision {precision}")
            line, = self.summary()["lines"]
            invoked = [point["invoked"] for point in self.points(line) if not point["overloaded"]]
            requests.append(sum(invoked))
        self.assertGreater(requests[0], 1.5 * requests[1])
        self.assertLessEqual(4 * invoked[0], invoked[-1])
        self.assertLess(line["capacity_high"] / line["capacity_low"], 1.2)
        self.refused(queue, "--precision 90%", "wrong_value", "--precision", code=64)

    def test_the_confirmed_load_is_a_point_of_the_picture(self):
        self.curve(ENDPOINTS, "--no-bottleneck --objective p99=300ms")
        line, = self.summary()["lines"]
        point, = (each for each in self.points(line) if each["offered"] == line["within_objective"])
        self.assertEqual(point["p99_ns"], line["confirmation"]["p99_ns"])
        self.assertLessEqual(point["p99_ns"]["high"], 300e6)
        self.assertGreaterEqual(point["p99_ns"]["runs"], 6)  # The fresh runs replace the first.

    def test_a_line_is_beaten_only_at_a_load_that_it_clearly_misses(self):
        """The p99 of M/M/1 is ln(100) / (1 / service - load): 92.1 ms at 10 ms and 50/s.

        So the second server is at the bound, where runs rarely tell, and the third is far above.
        """
        undecided = 0
        for seeds in "1..2", "101..102", "201..202":
            self.play(one_server(), 0, verb="curve", options=(
                f"--no-plot --no-bottleneck --requests 2000 --seeds {seeds} --load 5,50 --objective"
                " p99=92.1ms --vary web.config.service.exponential=2ms,10ms,15ms"))
            beaten = self.summary()["headline"].partition("beats")[2]
            for line in self.summary()["lines"]:
                self.assertEqual(line["label"] in beaten, line["beyond_objective"] is not None)
                undecided += line["within_objective"] == 5 and line["beyond_objective"] is None
        self.assertGreater(undecided, 0)

    def test_an_unclear_objective_beside_an_overload_ends(self):
        queue = {"nodes": {"web": ENDPOINTS["nodes"]["fast"]}, "network": {"latency": "1us"},
                 "workload": {}}
        (self.folder / "s.json").write_text(json.dumps(queue))
        self.ballast("curve", "s.json", "--load", "100,400", "--objective", "p99=46.2ms",
                     "--no-plot", "--no-bottleneck", timeout=600, code=(0, 2))

    @pytest.mark.long
    def test_long_timeouts_do_not_prolong_an_overload(self):
        self.curve(ENDPOINTS, "--no-bottleneck --set workload.timeout=1d "
                              "--set balancer.config.timeout=1d")
        last = self.summary()["values"][-1]
        self.assertTrue(last["overloaded"])
        self.assertLessEqual(last["invoked"], 2 * 3000)

    def test_a_collapse_by_retries_is_named(self):
        storm = {"nodes": {"web": ENDPOINTS["nodes"]["fast"]},
                 "workload": {"attempts": 3, "retry_after": "100ms", "timeout": "300ms"}}
        self.curve(storm, "--no-bottleneck --objective p50=100ms")
        require_note(self.summary(), "retry_storm")
        # The median is far below its bound until the collapse, so only the headroom limits it.
        line, = self.summary()["lines"]
        heaviest = max(each["offered"] for each in self.points(line) if not each["overloaded"])
        self.assertTrue(0.7 * heaviest < line["within_objective"] <= 0.9 * heaviest)
        self.curve(storm, "--no-bottleneck --set workload.attempts=1")
        self.assertNotIn("retry_storm", [each["code"] for each in self.summary()["notes"]])

    def test_a_harmless_fault_hides_no_collapse_and_excuses_no_refusal(self):
        harmless = {"duration": "300s",
                    "faults": [{"at": "1s", "for": "1ms", "slow_node": {"nodes": 1, "factor": 2}}]}
        retries = {"attempts": 3, "retry_after": "100ms", "timeout": "300ms"}
        self.line_of(harmless | one_server() | {"workload": retries})
        require_note(self.summary(), "retry_storm")
        # M/M/1/3 refuses 1 % of the requests at a load of 23.5 %.
        line = self.line_of(harmless | one_server(queue_limit=2))
        self.assertAlmostEqual(line["capacity"], 23.3, delta=3)

    def test_a_bound_on_the_maximum_keeps_its_runs_short_and_says_so(self):
        line = self.line_of(one_server(), "--objective max=200ms")
        require_note(self.summary(), "maximum_grows")
        self.assertLess(max(point["invoked"] for point in self.points(line)
                            if point["offered"] <= line["within_objective"]), 200_000)

    def test_a_large_bucket_of_tokens_is_no_capacity(self):
        line = self.line_of(ENDPOINTS, """--set 'rate_limit={"rate":"50/s","burst":6000}'""")
        self.assertAlmostEqual(line["capacity"], 50, delta=2.5)

    def test_the_search_goes_down_to_very_light_loads(self):
        # M/M/1/2 refuses 1 % at a load of 10.6 %. In M/D/1, 1 % wait for more than half a service
        # time at a load of 2 %.
        self.assertAlmostEqual(self.line_of(one_server(queue_limit=1))["capacity"], 10.5, delta=1)
        line = self.line_of(one_server(service="10ms") | {"network": {"latency": "1us"}},
                            "--objective p99=15ms")
        self.assertTrue(1.4 < line["within_objective"] < 2)

    def test_the_result_does_not_depend_on_the_number_of_jobs(self):
        summaries = []
        for jobs in 1, 3:
            self.curve(RAFT, f"--vary count=1,3 -j{jobs}", cpu=COSTS)
            summaries.append(self.summary())
        self.assertEqual(*summaries)

    def test_given_loads_and_closed_loops(self):
        self.curve(RAFT, "--load 300/s,100", ">= ")
        self.assertFalse(self.summary()["lines"][0]["saturated"])
        points = self.summary()["values"]
        self.assertEqual([point["offered"] for point in points], [100, 300])
        self.curve(RAFT, "--clients 1,7 --set workload.clients=3")
        for point in self.summary()["values"]:
            inside = point["throughput"]["value"] * point["mean_ns"]["value"] / 1e9
            self.assertAlmostEqual(inside, point["clients"], delta=0.1)

    def test_runs_grow_until_they_have_requests_of_a_rare_selection(self):
        scenario = {"nodes": {"db": {"algorithm": "raft"}},
                    "workload": {"operations": {"read": 1, "write": 40_000}}}
        options = "--load 100/s --seeds 1..2 --objective 'p50{operation:read}=100ms'"
        self.assertAlmostEqual(self.line_of(scenario, options)["within_objective"], 100, delta=3)

    def test_a_store_behind_a_balancer_sheds_load_and_stays_linearizable(self):
        nodes = {"server": {**RAFT["nodes"]["server"], "cpu": COSTS, "config": {"max_pending": 16}},
                 "front": {"algorithm": "balancer", "members": ["server"]}}
        workload = {"target": "front", "start": "1s", "keys": 50,
                    "arrivals": {"poisson": "30000/s"}}
        self.play(RAFT, 0, "linearizable", nodes=nodes, workload=workload,
                  duration="1100ms", network={"latency": "100us", "duplicate": "5%"})
        self.assertGreater(self.summary()["nodes"]["refused"], 0)
        self.curve(RAFT, nodes=nodes, workload=workload)
        self.require_bottleneck("CPU")

    def test_limits_of_a_resource_without_costs_get_a_note(self):
        self.play(RAFT, 0, cpu={"overtake_after": "1ms"}, nic={"backlog": "5ms"}, duration="1s")
        require_note(self.summary(), "no_effect", setting="cpu.overtake_after")
        require_note(self.summary(), "no_effect", setting="nic.backlog")

    def test_given_loads_bracket_the_capacity(self):
        self.curve(RAFT, "--load 1000/s,90000/s", cpu=COSTS)
        self.assertRegex(self.summary()["headline"], r"\d/s\D+90,000/s")
        self.require_bottleneck("CPU")

    def test_the_faults_of_the_scenario_stay(self):
        crash = [{"at": "3s", "crash": "leader", "for": "1s"}]
        self.refused(RAFT, "--load 500/s", "conflict", "--requests", code=64, faults=crash)
        self.play(RAFT, 0, verb="curve", faults=crash, duration="5s",
                  options="--load 500/s --no-plot")
        self.assertGreater(self.summary()["values"][0]["p99_ns"]["value"], 100e6)

    def test_what_has_no_curve_is_refused_with_a_remedy(self):
        self.refused(RAFT, "", "unsupported", '"cpu"', '"etcd"')
        self.refused(RAFT, "", "unsupported", "workload.script", cpu=COSTS,
                     workload={"script": [{"at": "1s", "write": 1}]})
        self.refused(ENDPOINTS, "--vary load=10%,20%", "wrong_value", "--load", "--clients",
                     code=64)
        self.refused(ENDPOINTS, "--load fast", "wrong_value", "--load", "500/s", code=64)
        typo = self.refused(ENDPOINTS, "--objective q99=1ms", "unknown_name", code=64)
        self.assertEqual(typo["suggestion"], "p99")
        self.curve(ENDPOINTS, "--until 1s", code=2)
        require_note(self.summary(), "run_inconclusive", "1.000 s")

    def test_without_matplotlib_the_table_still_comes(self):
        (self.folder / "sitecustomize.py").write_text(
            "import sys; sys.modules['matplotlib'] = None")
        (self.folder / "s.json").write_text(json.dumps({"name": "s", **RAFT}))
        done = simulator.ballast("curve", "s.json", "--load", "100", "--requests", "100",
                                 env={"PYTHONPATH": str(self.folder)})
        self.assertIn("capacity", done.stdout)
        self.assertIn("python3-matplotlib", done.stderr)

    def test_hardware_gives_what_the_scenario_leaves_open(self):
        nodes = {"server": {**RAFT["nodes"]["server"], "cpu": {"cores": 2}}}
        self.play({"hardware": "logcabin", "cpu": {"send": "1us"}, "nodes": nodes}, (0, 2))
        resolved = json.loads((self.folder / "out/scenario.resolved.json").read_text())
        own = resolved["nodes"]["server"]["cpu"]
        self.assertEqual((own["receive"], own["send"], own["cores"]), ("10us", "1us", 2))
        self.assertEqual(resolved["nic"]["bandwidth"], "1Gbit/s")
        self.play({"hardware": "logcabin", "nodes": nodes}, (0, 2),
                  options="--set disk.flush.lognormal.median=1ms")
        self.play(RAFT, 65, "logcabin", hardware="logcabbin")
        self.play(RAFT, 0, workload={"value_size": 9})
        require_note(self.summary(), "no_effect", setting="workload.value_size")

    def test_a_preset_says_where_the_scenario_leaves_it(self):
        self.curve(RAFT, "--load 100 --vary count=3,7 --set value_size=256", hardware="etcd")
        note, = self.summary()["notes"]
        self.assertEqual(note["code"], "preset_scope")
        self.assertRegex(note["message"], r"raft.*\b3\b.*\b7\b\D*$")

    def test_a_sweep_names_its_profile_and_draws_costs(self):
        profile = {"name": "costly", "families": [], "cpu_share": 1}
        (self.folder / "p.json").write_text(json.dumps(profile))
        self.sweep(RAFT, 2, (0, 2), "costly", options="--profile p.json")
        self.play(RAFT, 0, options="--profile p.json --trace full")
        self.assertIn('"what":"finished"', (self.folder / "out/trace.jsonl").read_text())


class Fit(simulator.Case):
    def fit(self, scenario, rows, options, code=0):
        (self.folder / "s.json").write_text(json.dumps({"name": "s", **scenario}))
        (self.folder / "m.csv").write_text("\n".join(rows) + "\n")
        return self.ballast("fit", "s.json", "m.csv", "--requests", 1000, *options.split(),
                            code=code).stdout

    def errors(self, rows, options="", code=65):
        return json.loads(self.fit(RAFT, rows, f"{options} --json", code))["errors"]

    # With one client a write takes 4 latencies and 10 costs, less one that overlaps. With many, the
    # leader of n needs 2 n costs. These rows are for a cost of 30 us and a latency of 200 us.
    UNBATCHED = {**RAFT, "cpu": {"receive": "30us"}, "nodes": {"server": {
        "algorithm": "raft", "config": {"max_batch": 1, "max_in_flight": 1000}}}}
    ROWS = ["count,clients,throughput,mean,predict", "1,1,,460us,no", "1,100,16667,,no",
            "3,100,5556,,no", "5,100,3333,30ms,yes"]

    def test_costs_come_back_and_predict_another_size(self):
        told = json.loads(self.fit(self.UNBATCHED, self.ROWS,
                                   "--free cpu.send,latency --json --out fitted.json"))
        send, latency = told["settings"]
        self.assertAlmostEqual(float(send["value"].removesuffix("us")), 30, delta=1)
        self.assertAlmostEqual(float(latency["value"].removesuffix("us")), 200, delta=5)
        self.assertEqual(told["warnings"], [])
        self.assertEqual([abs(p["error"]) < 0.03 for p in told["points"] if p["predicted"]],
                         [True, True])
        self.assertIn(send["value"], (self.folder / "fitted.json").read_text())
        again = json.loads(self.command("fit fitted.json m.csv --requests 1000 --json", 0))
        self.assertEqual(again["points"], told["points"])

    def test_settings_that_the_data_cannot_determine_are_named(self):
        rows = [row for row in self.ROWS if not row.startswith("1,1,")]
        told = json.loads(self.fit(self.UNBATCHED, rows,
                                   "--free cpu.send,cpu.receive,latency --json"))
        require_note(told, "fit_confounded", "cpu.receive", setting="cpu.send")
        require_note(told, "fit_insensitive", setting="network.latency")

    def test_a_cost_that_starts_far_too_small_comes_back_and_keeps_its_shape(self):
        scenario = RAFT | {"nodes": {"server": {"count": 1, "algorithm": "raft"}},
                           "cpu": {"receive": {"exponential": "100ns"}}}
        told = json.loads(self.fit(scenario, ["clients,throughput", "50,1000"],
                                   "--json --free cpu.receive"))
        self.assertEqual(told["settings"][0]["path"], "cpu.receive.exponential.mean")
        self.assertLess(abs(told["points"][0]["error"]), 0.05)
        self.assertIsNone(told["settings"][0]["uncertainty"])  # one point supports no interval

    def test_the_step_of_an_inference_server_comes_back(self):
        scenario = simulator.shipped("inference/formula") | {"duration": "10s"}
        group = scenario["nodes"]["gpu"]
        group["config"] = group.get("config", {}) | {"step": "11ms", "running_request": "150us"}
        self.play(scenario, 0, verb="curve", options="--no-plot --clients 1,40 --seeds 1 "
                                                     "--requests 1000")
        rows = ["clients,mean"] + [f"{point['clients']},{round(point['mean_ns']['value'])}ns"
                                   for point in self.summary()["values"]]
        told = json.loads(self.fit(scenario, rows, "--json --free config.step,running_request "
                                   "--set config.step=5ms --set running_request=50us"))
        step, running = (each["value"] for each in told["settings"])
        self.assertAlmostEqual(float(step.removesuffix("ms")), 11, delta=0.3)
        self.assertAlmostEqual(float(running.removesuffix("us")), 150, delta=10)

    def test_every_bad_row_is_told_with_its_line(self):
        errors = self.errors(["count,clients,thruput,p99", "3,0,,1ms", "3,1,,fast", "3,1",
                              "x,1,,1ms", "3,1,5,1ms", "3,1,,"])
        for line, column, code, *values in [
                (2, 3, "wrong_value", "clients", '"0"'), (3, 6, "wrong_value", "p99", '"fast"'),
                (4, 1, "syntax"), (5, 1, "unknown_key", "nodes.server.count", '"x"'),
                (6, 5, "unknown_key", "throughput"), (7, 1, "missing_key")]:
            require_error(errors, code, *values, source="m.csv", line=line, column=column)
        require_error(self.errors(["count,p99", "3,1ms"]), "missing_key", '"clients"', '"load"')
        require_error(self.errors(self.ROWS, "--free cpu.cores", 64), "wrong_value",
                      "--free cpu.cores")
        require_error(self.errors(self.ROWS, "--free nic.bandwidth", 64), "missing_argument",
                      "--set nic.bandwidth=")
        (self.folder / "mine.json").write_text("{}")
        self.fit(RAFT, self.ROWS, "--free cpu.send --out mine.json", code=73)

    def test_the_presets_reproduce_their_measurements(self):
        for name, seeds in ("logcabin", "1..4"), ("etcd", "1"):
            files = [simulator.ROOT / "scenarios/measured" / f"{name}.{x}" for x in ("json", "csv")]
            told = json.loads(simulator.ballast("fit", *files, "--json", "--seeds", seeds).stdout)
            errors = sorted(abs(point["error"]) for point in told["points"])
            self.assertLess(errors[len(errors) // 2], 0.15, name)
