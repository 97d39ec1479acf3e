"""What sweep, compare, frontier and curve all get from their common engine."""
import csv
import json
import shlex
import signal
import time

import pytest

from notes import require_note
from simulator import ballast, started

pytestmark = [pytest.mark.gate, pytest.mark.needs("balancing")]

QUEUE = {"network": {"latency": "1us"},
         "nodes": {"web": {"algorithm": "endpoint",
                           "config": {"service": {"exponential": "10ms"}}}},
         "workload": {"arrivals": {"poisson": "50/s"}, "timeout": "1h", "retry_after": None}}
RATE = "workload.arrivals.poisson"
STUDIES = {"compare": f"compare s.json --vary {RATE}=30/s,60/s",
           "choice": f"compare s.json --vary {RATE}=30/s,60/s --require p99<1s",
           "frontier": f"frontier s.json --vary {RATE}=30/s:70/s --require p50<=15ms --seeds 1..3",
           "curve": "curve s.json --objective p99=200ms --requests 2000 --no-plot"}


def save(folder, scenario=None, name="s.json", **more):
    (folder / name).write_text(json.dumps({**(scenario or QUEUE), **more}))


def answer(line, code=0):
    return json.loads(ballast(*shlex.split(line), "--json", code=code).stdout)


def rows_of(path):
    with open(path, newline="") as file:
        return list(csv.DictReader(file))


@pytest.mark.parametrize("study", STUDIES)
def test_an_answer_depends_neither_on_the_jobs_nor_on_breaks(folder, study):
    save(folder)
    whole = answer(f"{STUDIES[study]} --jobs 1 --out out")
    assert whole["complete"]
    assert answer(f"{STUDIES[study]} --jobs 3 --out out") == whole
    for milliseconds in (2**power for power in range(20)):
        part = answer(f"{STUDIES[study]} --out parts --resume --for {milliseconds}ms", (0, 2))
        if part["complete"]:
            break
    assert milliseconds > 1
    assert json.loads(json.dumps(part).replace("parts", "out")) == whole


@pytest.mark.parametrize("study", STUDIES)
def test_ctrl_c_writes_the_finished_runs(folder, study):
    save(folder, duration="10s")
    line = STUDIES[study].replace("--seeds 1..3", "").replace("2000", "20000")
    seeds = "1..1000" if study == "curve" else "1..100000"
    # Nothing shows how many runs have ended, so each attempt waits for longer.
    for seconds in (0.2 * 2**power for power in range(8)):
        with started(*line.split(), "--seeds", seeds, "--jobs", "1", "--out", "out") as process:
            time.sleep(seconds)
            process.send_signal(signal.SIGINT)
            process.communicate()
        tables = list(folder.glob("out/*.csv"))
        if tables and any(int(row.get("runs") or row["invoked"]) for row in rows_of(tables[0])):
            break
    else:
        pytest.fail("no attempt has kept a run")
    assert process.returncode == 130
    assert json.loads((folder / "out/summary.json").read_text())["complete"] is False


def test_runs_grow_only_if_they_have_no_duration_and_no_incident(folder):
    line = f"compare s.json --vary {RATE}=50/s,90/s --metrics mean"
    save(folder)
    busy = answer(line)["values"][1]
    assert busy["steady"] and busy["invoked"] > 10 * 9_000
    assert busy["mean_ns"]["low"] < 100e6 < busy["mean_ns"]["high"] < 130e6
    for more in {"duration": "10s"}, {"faults": [{"at": "5s", "for": "1s", "pause": 1}]}:
        save(folder, **more)
        busy = answer(line)["values"][1]
        assert (busy["steady"], busy["span"]) == (False, "0s..10s")
    save(folder, faults=[{"every": "2s", "for": "10ms", "pause": 1}])
    assert answer(line)["values"][1]["steady"]


def test_a_run_that_has_grown_repeats_with_the_printed_command(folder):
    save(folder)
    told = ballast("sweep", "s.json", "--profile", "none", "--set", f"{RATE}=90/s", "--seeds", "1",
                   "--require", "p50<1ms", "--out", "out", code=3).stdout
    command = next(line.partition("ballast ")[2] for line in told.splitlines()
                   if "ballast run " in line)
    run, = rows_of(folder / "out/runs.csv")
    assert int(run["sim_ns"]) > 20e9
    assert answer(command, 3)["fingerprint"] == run["fingerprint"]


def test_a_figure_that_never_settles_is_a_lower_limit_everywhere(folder):
    save(folder, budget={"events": 200_000})
    grid = answer(f"sweep s.json --profile none --vary {RATE}=50/s,110/s --metrics mean "
                  "--seeds 1..6 --out out")
    calm, overloaded = (row["mean_ns"] for row in grid["values"])
    assert calm["low"] < 20e6 < calm["high"]
    assert overloaded["settled"] is False and overloaded["low"] > 0 and overloaded["high"] is None
    assert [row["steady"] for row in rows_of(folder / "out/grid.csv")] == ["true", "false"]
    assert [bool(row["mean_high_ns"]) for row in rows_of(folder / "out/grid.csv")] == [True, False]


def test_the_sides_share_the_defaults_that_the_user_has_not_varied(folder):
    def pool(**config):
        return {"duration": "2s", "workload": {"arrivals": {"poisson": "50/s"}},
                "nodes": {"lb": {"algorithm": "balancer", "members": ["web"], "config": config},
                          "web": {"count": 2, "algorithm": "endpoint"}}}
    save(folder, pool(like="haproxy"), "a.json")
    save(folder, pool(), "b.json")
    shared = answer("compare a.json b.json")
    require_note(shared, "default_shared", "tcp", setting="network.transport")
    assert shared["values"] == answer("compare a.json b.json --set transport=tcp")["values"]


def test_a_line_counts_successful_requests_throughout(folder):
    save(folder, {"nodes": {"web": {"algorithm": "endpoint", "config": {"service": "10ms"}}},
                  "workload": {},
                  "faults": [{"at": "0s", "fail_requests": {"nodes": "web", "share": 0.3}}]})
    line, = answer("curve s.json --objective p50=100ms --no-plot --no-bottleneck")["lines"]
    assert 0.8 * line["capacity"] < line["within_objective"] <= line["capacity"]
    assert line["within_objective"] == pytest.approx(0.7 * line["confirmation"]["offered"], rel=0.1)


@pytest.mark.parametrize("line, code", [
    ("run s.json --require p99<1ms", 3),
    ("sweep s.json --profile none --seeds 1..2 --require p99<1ms", 3),
    ("curve s.json --load 10/s --require p99<1ms --no-plot", 3),
    ("compare s.json --vary count=1,2 --require p99<1ms --seeds 1..2", 3),
    ("frontier s.json --vary count=1:2 --require p99<1ms --seeds 1..2", 3),
    ("frontier s.json --vary count=1:2 --require p99<1s --seeds 1..2 --profile none", 0),
    ("compare s.json --vary count=1,2 --seeds 1..2 --profile default", 0)])
def test_the_commands_share_their_options_and_exit_codes(folder, line, code):
    save(folder, duration="2s")
    answer(line + " --out out", code)
    assert (folder / "out/report.html").exists()


def test_a_bound_on_the_mean_of_a_selection_brings_its_failures(folder):
    save(folder, duration="2s")
    told = answer("frontier s.json --vary count=1:2 --require mean{from:1s}<1s --seeds 1..2")
    assert told["asked_metrics"] == ["mean{from:1s}", "failed{from:1s}"]


def served_in(service):
    return {**QUEUE, "nodes": {"web": {"algorithm": "endpoint", "config": {"service": service}}}}


def mean_of_sweep(folder, scenario, **more):
    save(folder, scenario, **more)
    row, = answer(f"sweep s.json --profile none --vary {RATE}=50/s --metrics mean --seeds 1..6 "
                  "--out out")["values"]
    return row["mean_ns"]


def test_a_bound_judges_the_figure_that_is_shown_and_its_command_repeats_that(folder):
    save(folder)
    line = f"sweep s.json --profile none --set {RATE}=90/s --seeds 1 --out out --require"
    told = ballast(*line.split(), "mean<1ms", code=3).stdout
    command = next(each.partition("ballast ")[2] for each in told.splitlines()
                   if "ballast run " in each)
    shown = int(rows_of(folder / "out/grid.csv")[0]["mean_ns"])
    for bound, code in (shown + 1000, 0), (shown - 1000, 3):
        answer(f"{line} mean<{bound}ns", code)
        answer(command.replace("mean<1ms", f"mean<{bound}ns"), code)


def test_runs_grow_until_they_have_met_the_rare_long_jobs(folder):
    fast, slow, share = 0.001, 10, 0.0002
    load = 50 * (fast + share * slow)
    truth = load / 50 + 50 * share * slow**2 / (2 * (1 - load))  # Pollaczek and Khinchine
    mean = mean_of_sweep(folder, served_in(
        {"bimodal": {"fast": "1ms", "slow": "10s", "slow_share": "0.02%"}}))
    assert mean["low"] < truth * 1e9 < mean["high"]


@pytest.mark.parametrize("first", [{"at": "4s"}, {}])
def test_runs_that_are_too_short_for_a_recurring_fault_give_no_interval(folder, first):
    mean = mean_of_sweep(folder, QUEUE, budget={"events": 200_000}, faults=[
        {**first, "every": {"exponential": "24h"}, "for": "3s", "pause": 1}])
    assert (mean["settled"], mean["low"], mean["high"]) == (False, None, None)


def test_a_curve_waits_for_faults_that_recur_slowly(folder):
    save(folder, served_in("10ms"), faults=[{"every": "30s", "for": "15s", "pause": 1}])
    line, = answer("curve s.json --no-plot --no-bottleneck")["lines"]
    assert line["capacity"] == pytest.approx(50, rel=0.15)


def test_a_capacity_without_the_rare_faults_is_an_upper_limit(folder):
    save(folder, served_in("10ms"), faults=[{"every": "24h", "for": "12h", "pause": 1}])
    told = answer("curve s.json --no-plot --no-bottleneck")
    require_note(told, "faults_too_rare")
    assert told["lines"][0]["capacity_low"] is None


def test_the_time_limit_of_a_sweep_covers_the_choice_of_the_duration(folder):
    save(folder)
    told = answer(f"sweep s.json --profile none --set {RATE}=99/s --for 1ms --out out", 2)
    assert not told["complete"] and not (folder / "out/runs.csv").exists()


@pytest.mark.needs("raft")
def test_a_count_stays_on_the_usual_duration_if_that_may_miss_the_faults(folder):
    save(folder, {"nodes": {"db": {"count": 3, "algorithm": "raft"}}, "workload": {},
                  "faults": [{"every": {"exponential": "2s"}, "for": "500ms", "crash": "leader"}]})
    answer("sweep s.json --seeds 1..3 --require elections<20 --require longest_outage<1h")


def test_under_a_time_limit_more_seeds_make_no_run_shorter(folder):
    save(folder)
    lengths = set()
    for seeds in "", "--seeds 1..1000000":  # The script of --emit names its seeds.
        answer(f"sweep s.json --profile none {seeds} --for 3s --out out")
        lengths.add(rows_of(folder / "out/runs.csv")[0]["sim_ns"])
    assert len(lengths) == 1


@pytest.mark.parametrize("study", STUDIES)
def test_an_incomplete_answer_draws_no_conclusion(folder, study):
    save(folder)
    told = answer(f"{STUDIES[study]} --for 1ms --out out", 2)
    assert not (told["complete"] or told["notes"] or told["warnings"])


def test_a_given_warm_up_is_the_default_start_of_every_selection(folder):
    metrics = "p99{0},mean{0},throughput{0},failed{0}"
    save(folder, duration="4s", faults=[{"at": "500ms", "for": "300ms", "pause": 1}])
    line = "compare s.json --vary count=1,2 --seeds 1..3 --out out --metrics "
    tagged = answer(line + metrics.format("{from:2s}"))["values"][0]
    workload = {**QUEUE["workload"], "measure_from": "2s"}
    save(folder, json.loads((folder / "s.json").read_text()), workload=workload)
    warm = answer(line + metrics.format(""))["values"][0]
    for name in "p99", "mean":
        assert warm[f"{name}_ns"] == tagged[f"{name}{{from:2s}}_ns"]
    assert (warm["steady"], warm["span"]) == (False, "2s..4s")
    error, = answer("run s.json --set workload.measure_from=4s", 65)["errors"]
    assert "measure_from" in error["message"]


def test_a_selected_time_does_not_keep_the_runs_from_settling(folder):
    """At a load of 90 %, the p99 of M/M/1 is ln(100) / 10 s. An empty queue needs time to fill."""
    save(folder, workload={**QUEUE["workload"], "arrivals": {"poisson": "90/s"}})
    row, _ = answer("compare s.json --vary count=1,2 --out out "
                    "--metrics p99,p99{from:15s},mean{to:200ms}")["values"]
    assert row["steady"]
    for name in "p99_ns", "p99{from:15s}_ns":
        assert row[name]["value"] == pytest.approx(460e6, rel=0.2)
    assert row["mean{to:200ms}_ns"]["value"] < 50e6


def test_a_further_bound_turns_no_miss_into_a_pass(folder):
    save(folder, workload={**QUEUE["workload"], "arrivals": {"poisson": "97/s"}})
    answer("sweep s.json --profile none --seeds 1..3 --require p99<1s --require max<1h", 3)
    save(folder, faults=[{"every": "30s", "for": "3s", "pause": 1}])
    for more in "", "--require p50<1s":
        answer(f"sweep s.json --seeds 1..3 --require longest_outage<1s {more}", 3)


@pytest.mark.needs("raft")
@pytest.mark.parametrize("more", ["", "--require p50<1s"])
def test_a_count_is_judged_on_the_usual_duration(folder, more):
    """Ten seconds have the first election, and one after each of two pauses."""
    save(folder, {"nodes": {"db": {"count": 3, "algorithm": "raft"}}, "workload": {},
                  "faults": [{"every": "4s", "for": "500ms", "pause": "leader"}]})
    answer(f"sweep s.json --seeds 1..3 --require elections<=3 {more}")
    answer(f"sweep s.json --seeds 1..3 --require elections>=4 {more}", 3)


def test_the_availability_of_a_curve_has_whole_cycles_of_the_faults(folder):
    save(folder, workload={**QUEUE["workload"], "latency_limit": "1s"},
         faults=[{"every": "30s", "for": "3s", "fail_requests": "web"}])
    answer("curve s.json --load 50 --no-plot --out out --metrics availability{from:1s}")
    point, = rows_of(folder / "out/curve.csv")
    for name in "availability", "availability{from:1s}":
        assert float(point[name]) == pytest.approx(0.9, abs=0.01)


def test_a_curve_measures_after_a_selected_start_and_refuses_an_end(folder):
    save(folder)
    line = "curve s.json --load 50 --requests 200 --no-plot --out out --metrics "
    answer(line + "p50{from:100s}")
    point, = rows_of(folder / "out/curve.csv")
    assert float(point["p50{from:100s}_ns"]) == pytest.approx(13.9e6, rel=0.4)
    assert answer(line + "p50{to:100s}", 64)["errors"][0]["code"] == "conflict"


# An incident keeps the ten seconds of the scenario, which have too few requests for a verdict.
@pytest.mark.parametrize("at, code", [("0s", 0), ("1s", 2)])
def test_a_lasting_slowdown_lowers_the_capacity_and_costs_no_requests(folder, at, code):
    save(folder, workload={}, faults=[{"at": at, "slow_node": {"nodes": "web", "factor": 10}}])
    told = answer("curve s.json --no-plot --no-bottleneck", code)
    assert told["lines"][0]["capacity"] == pytest.approx(10, rel=0.25)
    assert "faults_cost_requests" not in [note["code"] for note in told["notes"]]


@pytest.mark.parametrize("config, faults", [
    ({"service": {"pareto": {"min": "1ms", "max": "100s", "alpha": 1.5}}, "concurrency": 64}, []),
    ({"service": {"exponential": "35ms"}, "queue_limit": 2}, []),
    ({}, [{"every": f"{gap}s", "for": "50ms", "pause": 1} for gap in (7, 11, 13, 17, 19)])],
    ids=["long jobs that block nobody", "half is shed", "many periods"])
def test_a_steady_system_gets_an_interval(folder, config, faults):
    save(folder, nodes={"web": {"algorithm": "endpoint", "config": config}}, faults=faults)
    row, = answer(f"sweep s.json --profile none --vary {RATE}=54/s --metrics mean --seeds 1..10 "
                  "--out out")["values"]
    assert row["mean_ns"]["high"]


def test_the_latencies_of_a_run_leave_out_its_warm_up(folder):
    save(folder, served_in("5ms"), workload={**QUEUE["workload"], "measure_from": "3s"},
         faults=[{"at": "500ms", "for": "900ms", "pause": 1}])
    parts = answer("run s.json --out out")["slowest"]["parts"]
    assert 5e6 < sum(part["mean_ns"] for part in parts) < 50e6
    told = ballast("run", "s.json", "--out", "out", "--until", "2s").stdout
    assert "% failed" not in told


def test_a_curve_says_how_each_line_was_measured(folder):
    save(folder)
    save(folder, name="f.json", faults=[{"at": "5s", "for": "1s", "pause": 1}])
    line = "curve s.json f.json --load 10/s --no-plot --no-bottleneck"
    method = answer(line)["method"]
    assert "the steady state" in method and "the first 10s" in method
    ballast(*line.split(), "--requests", "200", code=64)


def test_a_fit_whose_latencies_have_all_failed_is_poor(folder):
    save(folder, network={"latency": "1ms", "loss": "50%"}, workload={})
    (folder / "m.csv").write_text("load,p99\n10/s,5ms\n")
    require_note(answer("fit s.json m.csv --free latency --requests 200", (0, 2)), "poor_fit")


@pytest.mark.needs("raft")
def test_a_slow_rival_does_not_keep_the_clients_from_meeting_a_fault(folder):
    save(folder, {"nodes": {"db": {"count": 3, "algorithm": "raft"}},
                  "workload": {"arrivals": {"poisson": "50/s"}},
                  "faults": [{"at": "2s", "for": "1s", "crash": [1, 2]}]})
    quick, _ = answer("compare s.json --seeds 1..2 --metrics p99 "
                      """--vary 'election_timeout=["150ms","300ms"],["4s","5s"]'""")["values"]
    assert quick["p99_ns"]["value"] > 500e6


def test_a_side_without_a_duration_takes_that_of_the_other(folder):
    save(folder, name="a.json")
    save(folder, name="b.json", duration="30s")
    first, second = answer("compare a.json b.json --seeds 1..2 --metrics mean")["values"]
    assert first["mean_ns"] == second["mean_ns"]


def sweep_of(folder, config, workload, options, code=0, **nodes):
    save(folder, nodes={"web": {"algorithm": "endpoint", "config": config}, **nodes},
         workload={"timeout": "1h"} | workload)
    return answer(f"sweep s.json --profile none --seeds 1..6 {options}", code)


def test_runs_grow_beyond_a_request_that_outlasts_the_usual_duration(folder):
    sweep_of(folder, {"service": "30s", "concurrency": 200}, {"arrivals": {"poisson": "3/s"}},
             "--require throughput>=2.5")


def test_runs_grow_to_whole_cycles_of_a_rate_that_repeats(folder):
    points = [{"at": at, "rate": rate} for at, rate in [("0s", "10/s"), ("60s", "90/s"),
                                                        ("120s", "10/s")]]
    sweep_of(folder, {}, {"arrivals": {"curve": {"repeat": True, "points": points}}},
             "--require p99<150ms", code=3)


def test_runs_grow_until_they_show_the_percentile_of_a_bound(folder):
    # The truth is ln(1000) times 10 ms.
    sweep_of(folder, {"concurrency": 100}, {"arrivals": {"poisson": "10/s"}},
             "--require p999>60ms")


def test_runs_do_not_grow_into_a_drain(folder):
    told = sweep_of(folder, {"drain": {"from": "30s"}}, {"arrivals": {"poisson": "90/s"}},
                    f"--vary {RATE}=90/s --metrics mean")
    assert told["values"][0]["span"] == "0s..10s"


def test_the_window_has_whole_cycles_of_a_caches_expiry(folder):
    web = {"service": "1ms", "concurrency": 500, "cache": {"keys": 10, "ttl": "33s"},
           "calls": [{"to": "db"}]}
    told = sweep_of(folder, web, {"arrivals": {"poisson": "50/s"}, "keys": 10},
                    f"--vary {RATE}=50/s --metrics db.offered_load",
                    db={"algorithm": "endpoint", "config": {"service": "1ms"}})
    assert told["values"][0]["db.offered_load"]["value"] == pytest.approx(10 / 33.2, rel=0.03)


def gains_of(line):
    curve, = answer(f"curve s.json --no-plot {line}")["lines"]
    return {each["doubled"]: each["percent"] for each in curve["gains"]}


def test_the_gains_of_closed_loops_are_those_of_the_largest(folder):
    save(folder)
    assert gains_of("--clients 1,10")["concurrency"] == pytest.approx(100, abs=20)


def test_the_timeout_at_which_requests_fail_is_tried_as_the_bottleneck(folder):
    save(folder, nodes={"web": {"algorithm": "endpoint", "config": {"max_wait": "30ms"}}})
    assert gains_of("--requests 2000")["max_wait"] > 50


def behind_a_timeout(rate):
    """The clients wait at most 20 ms, however long the queue of db is."""
    web = {"service": "1ms", "concurrency": 1000,
           "calls": [{"to": "db", "optional": True, "timeout": "20ms"}]}
    return {"config": web, "workload": {"arrivals": {"poisson": rate}}, "db": QUEUE["nodes"]["web"]}


def test_a_bound_on_a_tier_whose_queue_grows_does_not_hold(folder):
    sweep_of(folder, options="--require db.p99<=20s", code=3, **behind_a_timeout("130/s"))


def test_a_tier_that_no_request_reaches_has_nothing_to_settle(folder):
    web = {"service": "1ms", "cache": {"keys": 10}, "calls": [{"to": "db"}]}
    sweep_of(folder, web, {"arrivals": {"poisson": "50/s"}, "keys": 10},
             "--require db.offered_load<=1", db=QUEUE["nodes"]["web"])


def test_a_tier_that_few_requests_reach_leaves_no_bound_on_its_load_open(folder):
    web = {"service": "10us", "calls": [{"to": "db", "probability": 0.00005}]}
    sweep_of(folder, web, {"arrivals": {"poisson": "8000/s"}}, "--require db.offered_load<=50",
             db={"algorithm": "endpoint", "config": {"service": "20us"}})


def test_noisy_clients_do_not_hide_a_tier_that_drifts(folder):
    web = {"service": {"exponential": "20ms"}, "concurrency": 1000,
           "calls": [{"to": "db", "optional": True, "timeout": "5ms"}]}
    sweep_of(folder, web, {"arrivals": {"periodic": "101/s"}}, "--require db.p99<=2s", code=3,
             db={"algorithm": "endpoint", "config": {"service": "500ms", "concurrency": 50}})


def test_runs_grow_until_the_named_tier_has_settled(folder):
    told = sweep_of(folder, options=f"--vary {RATE}=95/s --metrics db.p99",
                    **behind_a_timeout("95/s"))
    tail = told["values"][0]["db.p99_ns"]
    assert tail["low"] < 4.605e9 / (100 - 95) < tail["high"]


def test_runs_grow_until_a_selection_has_its_tail(folder):
    save(folder, nodes={"kv": {"algorithm": "raft"}},
         workload={"operations": {"read": 99, "write": 1}, "arrivals": {"poisson": "100/s"}})
    told = answer(f"sweep s.json --profile none --seeds 1..3 --vary {RATE}=100/s "
                  "--metrics p90{operation:write}")
    assert int(told["values"][0]["span"].split("..")[1].removesuffix("s")) > 100


def test_runs_grow_until_rare_retries_have_shown_whether_they_feed_themselves(folder):
    retries = {"arrivals": {"poisson": "66/s"}, "timeout": "750ms", "retry_after": "250ms",
               "attempts": 3}
    sweep_of(folder, QUEUE["nodes"]["web"]["config"], retries, "--require failed<=1%", code=3)


def test_a_curve_looks_between_loads_that_miss_different_bounds(folder):
    save(folder)
    line, = answer("curve s.json --objective p99=80ms --require throughput>=30 --no-plot "
                   "--no-bottleneck")["lines"]
    assert 30 <= line["within_objective"] <= 100 - 4.605 / 0.08


def test_a_frontier_looks_between_ends_that_miss_different_bounds(folder):
    save(folder, nodes={"web": {"algorithm": "endpoint", "config": {"service": "1ms"}}},
         workload={"arrivals": {"periodic": "10/s"}})
    told = answer("frontier s.json --vary service=1ms:50ms --require p99<=20ms "
                  "--require p50>=10ms --seeds 1..3")
    assert told["holds_at"].startswith("13")


def test_a_frontier_looks_below_an_overload_that_misses_all_bounds(folder):
    save(folder, workload={"arrivals": {"poisson": "50/s"}})
    told = answer(f"frontier s.json --vary {RATE}=10/s:200/s --require p99<=300ms "
                  "--require throughput>=30 --seeds 1..2")
    assert 30 < float(told["holds_at"].removesuffix("/s")) < 100 - 4.605 / 0.3


def test_an_outage_denies_a_win_although_requests_wait_it_out(folder):
    for name, service, pause in ("a.json", "10ms", "5s"), ("b.json", "8ms", "9s"):
        web = {"algorithm": "endpoint", "config": {"service": service, "concurrency": 1000}}
        save(folder, name=name, nodes={"web": web}, duration="60s",
             faults=[{"at": "10s", "for": pause, "pause": "web"}])
    assert answer("compare a.json b.json --metrics p50")["winner"] is None


def test_the_gaps_between_healthy_answers_deny_no_win(folder):
    save(folder, nodes={"web": {"algorithm": "endpoint", "config": {"service": "500ms"}}},
         workload={"arrivals": {"poisson": "20/s"}})
    told = answer("compare s.json --vary concurrency=12,100 --metrics p99 --seeds 1..30")
    assert told["winner"] == "100"


@pytest.mark.parametrize("span", [{"stop": "2s"}, {"measure_from": "8s"}], ids=str)
def test_files_that_measure_different_spans_get_a_warning(folder, span):
    save(folder)
    save(folder, name="t.json", workload=QUEUE["workload"] | span)
    told = answer("compare s.json t.json --metrics mean")
    require_note(told, "files_differ")
    assert told["same_jobs"] == ("stop" not in span)


def test_a_curve_counts_the_requests_that_an_incident_leaves_open(folder):
    save(folder, faults=[{"at": "9s", "for": "3s", "pause": "web"}])
    answer("curve s.json --load 30/s --objective p99=500ms --no-plot --no-bottleneck", code=3)


def test_a_load_that_was_not_measured_is_no_overload(folder):
    save(folder)
    line, = answer("curve s.json --until 60s --no-plot", code=2)["lines"]
    assert not line["saturated"] and not line["gains"]


def test_the_burst_of_a_rate_limit_is_tried_as_the_bottleneck(folder):
    limit = {"probe_interval": "0s", "rate_limit": {"rate": "1000/s", "burst": 2}}
    save(folder, workload={},
         nodes={"lb": {"algorithm": "balancer", "members": ["web"], "config": limit},
                "web": {"algorithm": "endpoint", "config": {"service": "1ms", "concurrency": 8}}})
    gains = gains_of("--requests 4000")
    assert gains["rate_limit.burst"] > gains["rate_limit.rate"]


def test_a_line_with_only_limits_does_not_win(folder):
    for name, service in ("s.json", "1ms"), ("t.json", "1.3ms"):
        rare = [{"every": "3600s", "for": "1800s", "pause": "web"}] * (name == "s.json")
        save(folder, name=name, workload={}, faults=rare,
             nodes={"web": {"algorithm": "endpoint", "config": {"service": service}}})
    told = answer("curve s.json t.json --no-plot --no-bottleneck --requests 2000")
    assert "s.json" not in told["headline"]


def test_a_file_that_freezes_some_clients_does_not_win(folder):
    balancer = {"policy": "ring_hash", "hash_on": "client", "timeout": "60s",
                "probe_interval": "0s"}
    for name, service in ("s.json", "10ms"), ("t.json", "9ms"):
        web = {"count": 2, "algorithm": "endpoint", "config": {"service": service,
                                                               "concurrency": 4}}
        save(folder, name=name, duration="12s",
             nodes={"web": web, "lb": {"algorithm": "balancer", "members": ["web"],
                                       "config": balancer}},
             workload={"target": "lb", "clients": 4, "arrivals": {"closed": 1}, "timeout": "60s"},
             faults=[{"at": "2s", "for": "8s", "pause": 1}] * (name == "t.json"))
    assert answer("compare s.json t.json")["winner"] is None


def test_the_latency_of_more_sessions_does_not_cost_them_the_win_in_throughput(folder):
    config = {"service": {"exponential": "10ms"}, "concurrency": 4}
    save(folder, duration="10s", nodes={"web": {"algorithm": "endpoint", "config": config}},
         workload={"arrivals": {"closed": 1}})
    assert answer("compare s.json --vary workload.clients=2,5 --metrics throughput")["winner"]


def test_runs_grow_until_chance_does_not_decide_a_bound(folder):
    save(folder)  # The p99 is ln(100) / (100 - 50) s, or 92 ms.
    answer("sweep s.json --profile none --seeds 1..20 --require p99<=120ms")


def test_a_sweep_may_allow_some_runs_to_miss_a_bound(folder):
    save(folder, duration="10s")
    line = "sweep s.json --profile none --seeds 1..20 --require p99<=100ms"
    missed = answer(line, code=3)["missed"]
    answer(f"{line} --may-miss {5 * missed}%")
    answer(f"{line} --may-miss {5 * missed - 1}%", code=3)


def test_a_study_says_what_it_does_not_hold_equal_or_judge(folder):
    save(folder, duration="2s", workload={"load": "70%"}, expect={"p99": "<1s"},
         nodes={"lb": {"algorithm": "balancer", "members": ["web"]}, **QUEUE["nodes"]})
    require_note(answer("compare s.json --vary web.count=1,2 --seeds 1..2"),
                 "traffic_follows_capacity")
    require_note(answer("frontier s.json --vary web.count=1:2 --seeds 1..2"), "bounds_not_judged")
