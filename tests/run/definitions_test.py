"""Metrics follow their definitions also where a run begins badly, or a proxy stands between."""
import json

import pytest

import simulator

pytestmark = pytest.mark.gate

SECOND = 10**9
RAFT = {"nodes": {"db": {"count": 3, "algorithm": "raft"}},
        "workload": {"arrivals": {"poisson": "100/s"}}}


def answer(folder, scenario, *options, code=0):
    (folder / "s.json").write_text(json.dumps(scenario))
    done = simulator.ballast("run", "s.json", "--trace", "none", "--json", *options, code=code)
    return json.loads(done.stdout)


@pytest.mark.needs("raft")
def test_a_fault_that_delays_the_first_election_counts_in_the_failover_time(folder):
    split = {"at": "100ms", "for": "4s", "partition": [[1], [2], [3]]}
    metrics = answer(folder, RAFT | {"faults": [split]}, "--metrics", "write_outage")["metrics"]
    assert metrics["failover_time_ns"] == metrics["write_outage_ns"] > 3.5 * SECOND


@pytest.mark.needs("raft")
def test_the_outage_of_writes_leaves_out_the_warm_up(folder):
    scenario = RAFT | {"faults": [{"at": "3s", "for": "2s", "pause": "all"}]}
    answer(folder, scenario, "--require", "write_outage<1s", code=3)
    answer(folder, scenario, "--require", "write_outage<1s", "--set", "workload.measure_from=7s")


PAUSED = {"nodes": {"web": {"algorithm": "endpoint",
                            "config": {"service": "50ms", "concurrency": 100}}},
          "network": {"latency": "0s"},
          "workload": {"clients": 2, "arrivals": {"closed": 1}, "timeout": "60s",
                       "latency_limit": "100ms"},
          "faults": [{"at": "4s", "pause": "web", "for": "2s"}]}


@pytest.mark.needs("balancing")
def test_a_closed_loop_that_waits_at_the_start_of_a_span_is_down_in_it(folder):
    metrics = answer(folder, PAUSED, "--metrics",
                     "availability{from:5s},longest_outage{from:5s}")["metrics"]
    assert metrics["availability{from:5s}"] == pytest.approx(0.8, abs=0.02)
    assert metrics["longest_outage{from:5s}_ns"] == pytest.approx(SECOND, rel=0.06)


@pytest.mark.needs("balancing")
def test_a_common_latency_does_not_drown_the_slowest_requests(folder):
    assert answer(folder, PAUSED)["slowest"]["parts"][0]["spent"] == "stalled"


@pytest.mark.needs("balancing")
def test_a_recurring_fault_that_never_comes_leaves_the_run_undecided(folder):
    rare = PAUSED | {"faults": [{"every": "30s", "pause": "web", "for": "3s"}]}
    assert answer(folder, rare, code=2)["reasons"][0]["code"] == "fault_never_fired"


@pytest.mark.needs("replication")
def test_the_median_of_writes_ranks_failures_last(folder):
    scenario = {"nodes": {"s": {"count": 3, "algorithm": "quorum_store"}},
                "workload": {"arrivals": {"poisson": "100/s"}, "timeout": "200ms"},
                "faults": [{"at": "2s", "for": "7s", "crash": [1, 2]}]}
    answer(folder, scenario, "--require", "write_latency<1s", code=3)


@pytest.mark.needs("balancing")
@pytest.mark.parametrize("fault", [{"slow_node": {"nodes": "n3", "factor": 1000}}, {"pause": "n3"}])
def test_a_timeout_names_the_server_behind_the_balancer(fault, folder):
    scenario = {"nodes": {"lb": {"algorithm": "balancer", "members": ["web"],
                                 "config": {"timeout": "60s"}},
                          "web": {"count": 2, "algorithm": "endpoint"}},
                "workload": {"arrivals": {"poisson": "20/s"}, "retry_after": None},
                "faults": [{"at": "1s", **fault}]}
    [row] = answer(folder, scenario)["failures"]
    assert (row["peer"], row["top_server"]) == ("web", "n3")


@pytest.mark.needs("balancing")
def test_a_timeout_names_the_server_of_the_last_attempt(folder):
    scenario = {"nodes": {"lb": {"algorithm": "balancer", "members": ["web"],
                                 "config": {"like": "nginx", "max_fails": 0}},
                          "web": {"count": 2, "algorithm": "endpoint"}},
                "workload": {"arrivals": {"poisson": "20/s"}, "retry_after": None},
                "faults": [{"at": "1s", "crash": {"nodes": "n2", "refuse": True}},
                           {"at": "1s", "pause": "n3"}]}
    [row] = answer(folder, scenario)["failures"]
    assert (row["top_server"], row["top_share"]) == ("n3", 1)


@pytest.mark.needs("balancing")
def test_a_frozen_balancer_gets_the_blame_for_its_timeouts(folder):
    web = {"count": 2, "algorithm": "endpoint", "config": {"service": "100ms", "concurrency": 100}}
    scenario = {"nodes": {"lb": {"algorithm": "balancer", "members": ["web"]}, "web": web},
                "workload": {"arrivals": {"poisson": "100/s"}, "retry_after": None},
                "faults": [{"at": "1s", "for": "5s", "pause": "lb"}]}
    assert {row["peer"] for row in answer(folder, scenario)["failures"]} == {"lb"}
