"""Selections of requests, the start of the clients, and failures that have no latency."""
import json
import pathlib

import pytest

from notes import require_reason
from simulator import ballast

pytestmark = [pytest.mark.area, pytest.mark.needs("raft", "balancing")]

RAFT = {"duration": "10s", "nodes": {"db": {"count": 3, "algorithm": "raft"}},
        "workload": {"arrivals": {"poisson": "100/s"}, "timeout": "200ms"}}
CRASH = {"at": "3s", "crash": "leader", "for": "500ms"}
SHEDDING = {"duration": "5s", "workload": {"arrivals": {"poisson": "240/s"}}, "nodes": {"app": {
    "algorithm": "endpoint", "config": {"service": "20ms", "concurrency": 4, "queue_limit": 4}}}}


def ask(scenario, *words, verb="run", code=0):
    pathlib.Path("s.json").write_text(json.dumps(scenario))
    return json.loads(ballast(verb, "s.json", "--out", "out", "--json", *words, code=code).stdout)


def test_a_percentile_on_a_failure_misses_every_bound_and_the_successes_have_their_own():
    for bound in "<1h", ">1ms":
        ask(SHEDDING | {"expect": {"p99": bound}}, code=3)
    metrics = ask(SHEDDING | {"expect": {"p99{outcome:ok}": "<50ms"}})["metrics"]
    assert metrics["p99_ns"] is None
    assert 20e6 < metrics["mean_ns"] < metrics["p99{outcome:ok}_ns"] < 50e6


def test_a_zone_selects_its_clients():
    zones = {"zones": [{"name": "near", "nodes": ["db", "c1"]}, {"name": "far", "nodes": ["c2"]}],
             "zone_latency": [{"between": ["near", "far"], "latency": "30ms"}], "latency": "1ms"}
    metrics = ask(RAFT | {"network": zones}, "--set", "workload.clients=2", "--metrics",
                  "p50{zone:near},p50{zone:far},p50{client:c2}")["metrics"]
    assert metrics["p50{zone:far}_ns"] == metrics["p50{client:c2}_ns"]
    assert metrics["p50{zone:far}_ns"] > metrics["p50{zone:near}_ns"] + 50e6


def test_a_success_from_outside_the_span_ends_an_outage():
    backlog = {"duration": "20s", "workload": {
        "arrivals": {"periodic": "110/s"}, "timeout": "100s", "retry_after": None},
        "nodes": {"app": {"algorithm": "endpoint", "config": {"service": "10ms"}}}}
    ask(backlog | {"expect": {"longest_outage{from:10s}": "<20ms"}})
    lost = backlog | {"faults": [{"at": "1s", "crash": 1, "for": "200ms"}]}
    ask(lost | {"expect": {"longest_outage{to:1.1s}": "<250ms"}})
    ask(lost | {"expect": {"longest_outage{to:1.1s}": "<200ms"}}, code=3)


def tiers(optional=False, **config):
    web = {"service": "1ms", "async": True, "calls": [{"to": "db", "optional": optional}]} | config
    return {"duration": "10s", "workload": {"arrivals": {"periodic": "100/s"}}, "nodes": {
        "web": {"algorithm": "endpoint", "config": web},
        "db": {"algorithm": "endpoint", "config": {"service": "10ms", "concurrency": 4}}}}


def test_the_rates_of_tiers_do_not_depend_on_the_warm_up():
    rows = ask(tiers(), "--set", "workload.measure_from=8s")["tiers"]
    assert [row["offered_load"] for row in rows] == pytest.approx([100, 100], abs=1)


def test_an_attempt_at_a_frozen_tier_belongs_to_the_span_of_its_arrival():
    frozen = tiers() | {"faults": [{"at": "2s", "for": "2s", "pause": "db"}]}
    metrics = ask(frozen, "--metrics", "db.p99{from:2s,to:4s},db.p99{from:8s}")["metrics"]
    assert metrics["db.p99{from:2s,to:4s}_ns"] > 1.9e9
    assert metrics["db.p99{from:8s}_ns"] < 20e6


def test_a_request_that_is_open_at_the_end_may_be_degraded():
    late = tiers(optional=True) | {"faults": [{"at": "9s", "crash": "db"}]}
    metrics = ask(late | {"expect": {"degraded": "<1%"}}, code=3)["metrics"]
    assert metrics["degraded"] == pytest.approx(0.1, abs=0.01)


@pytest.mark.parametrize("config, faults, share", [
    ({}, [], 0.25),
    ({"warm_up": {"factor": 3, "for": "1000s"}}, [], 0.75),
    ({}, [{"at": "1s", "for": "1s", "slow_node": {"nodes": 1, "factor": 100}}], 0.345),
    ({}, [{"at": "5s", "crash": 1}], 0.125)])
def test_the_utilisation_of_workers_is_the_time_that_they_are_busy(config, faults, share):
    scenario = tiers() | {"faults": faults}
    del scenario["nodes"]["web"]
    scenario["nodes"]["db"]["config"] |= config
    metrics = ask(scenario, "--set", "workload.retry_after=null", "--metrics",
                  "workers_utilisation")["metrics"]
    assert metrics["workers_utilisation"] == pytest.approx(share, abs=0.01)


def test_a_worker_that_waits_for_a_call_is_busy():
    metrics = ask(tiers(**{"async": False}), "--metrics", "workers_utilisation")["metrics"]
    assert metrics["workers_utilisation"] > 0.99


def test_a_bound_on_an_empty_selection_is_undecided():
    require_reason(ask(RAFT | {"expect": {"p99{from:1h}": "<1s"}}, code=2), "no_requests")


@pytest.mark.parametrize("name", ["p99{}", "p99{op:read}", "p99{operation:raed}", "p99{from:soon}",
                                  "p99{from:2s,to:1s}", "elections{from:1s}", "p99{client:c9}",
                                  "longest_outage{outcome:ok}", "failed{outcome:timeout}",
                                  "p99{from:1s"])
def test_a_wrong_selection_is_refused(name):
    ask(RAFT, "--metrics", name, code=64)
    ask(RAFT | {"expect": {name: "<1"}}, code=65)


def test_the_mean_of_a_selection_brings_its_failures():
    metrics = ask(RAFT | {"faults": [CRASH]}, "--metrics", "mean{from:3s,to:3100ms}")["metrics"]
    assert metrics["failed{from:3s,to:3100ms}"] > 10 * metrics["failed"]


@pytest.mark.parametrize("more, end", [
    ([], 3500), ([CRASH | {"at": "6s"}], 6500),
    ([{"at": "1s", "when": "two_leaders", "crash": 1, "for": "1s", "optional": True}], 3500)])
def test_each_phase_is_the_selection_of_its_span(more, end):
    spans = ["to:3s", f"from:3s,to:{end}ms", f"from:{end}ms"]
    names = [f"{name}{{{span}}}" for span in spans for name in ("failed", "p50", "throughput")]
    told = ask(RAFT | {"faults": [CRASH, *more]}, "--metrics", ",".join(names))
    for row, span in zip(told["phases"], spans, strict=True):
        assert row["failed"] == pytest.approx(told["metrics"][f"failed{{{span}}}"], abs=1e-6)
        assert row["p50_ns"] == told["metrics"][f"p50{{{span}}}_ns"]
        assert row["throughput"] == told["metrics"][f"throughput{{{span}}}"]


def test_the_first_election_is_in_no_figure_unless_the_scenario_starts_the_clients():
    etcd = RAFT | {"workload": {"arrivals": {"poisson": "100/s"}}}
    assert ask(etcd, "--set", "like=etcd")["metrics"]["max_ns"] < 50e6
    early = ask(etcd, "--set", "like=etcd", "--set", "workload.start=0s")
    assert early["metrics"]["longest_outage_ns"] > 5e8


def test_variants_that_are_ready_at_different_times_get_the_same_requests():
    assert ask(RAFT | {"duration": "2s"}, "--vary", "count=3,5", verb="compare")["same_jobs"]


def test_a_fit_has_no_error_for_a_latency_that_has_failed():
    pathlib.Path("s.json").write_text(json.dumps(SHEDDING))
    pathlib.Path("m.csv").write_text("load,p99\n240/s,40ms\n")
    point, = json.loads(ballast("fit", "s.json", "m.csv", "--json", code=2).stdout)["points"]
    assert (point["simulated"], point["error"]) == (None, None)


def test_the_command_that_repeats_a_run_of_a_sweep_has_its_final_reads():
    told = ask(RAFT | {"expect": {"p50": "<1ms"}}, "--seeds", "1", "--profile", "none",
               "--metrics", "lost_writes", verb="sweep", code=3)
    assert "--metrics lost_writes" in told["values"][0]["arguments"]


@pytest.mark.parametrize("outcome", ["ok", "failed", "queue_full"])
def test_only_the_rate_of_successes_is_better_when_it_is_higher(outcome):
    told = ask(SHEDDING, "--vary", "concurrency=2,4", "--seeds", "1..8", "--metrics",
               f"throughput{{outcome:{outcome}}}", verb="compare")
    assert told["winner"] == "4"


def test_an_empty_selection_has_no_error_in_a_fit():
    pathlib.Path("s.json").write_text(json.dumps(SHEDDING))
    pathlib.Path("m.csv").write_text("load,p50,p50{operation:read}\n50/s,20ms,20ms\n")
    told = json.loads(ballast("fit", "s.json", "m.csv", "--json", code=2).stdout)
    assert [each["error"] is None for each in told["points"]] == [False, True]
