"""Metrics follow their definitions also where a run begins badly, or a proxy stands between."""
import json

import pytest

import simulator
from notes import require_finding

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


WEB = {"nodes": {"web": {"algorithm": "endpoint", "config": {"service": "1ms"}}},
       "workload": {"arrivals": {"poisson": "50/s"}}}


@pytest.mark.needs("balancing")
def test_an_outage_has_the_failures_of_the_requests_that_began_in_it(folder):
    crash, pause = {"at": "1s", "for": "1s", "crash": 1}, {"at": "5500ms", "for": "2s", "pause": 1}
    frozen, = answer(folder, WEB | {"faults": [crash, pause]})["outages"]
    assert frozen["from"] > 5 * SECOND and frozen["failed"] == 0
    assert "requests_failed" not in [each["code"] for each in frozen["observed"]]
    told = answer(folder, WEB | {"faults": [crash]})
    assert told["outages"][0]["failed"] == told["failures"][0]["count"] > 30
    in_flight, = answer(folder, WEB | {"faults": [{"at": "3s", "crash": 1}]}, "--set", "service=1s",
                        "--set", "concurrency=200", "--set", "workload.stop=3s")["outages"]
    assert in_flight["failed"] > 30


@pytest.mark.needs("balancing")
def test_the_outage_at_the_end_counts_as_it_would_end(folder):
    late = WEB | {"faults": [{"at": "9500ms", "for": "3s", "pause": 1}]}
    outage = answer(folder, late, "--metrics", "longest_outage")["metrics"]["longest_outage_ns"]
    assert outage == pytest.approx(3 * SECOND, rel=0.05)


@pytest.mark.needs("raft")
@pytest.mark.parametrize("fault", [{"drop_inbound": "leader"}, {"crash": "leader"}])
def test_a_failover_in_the_warm_up_does_not_count(fault, folder):
    answer(folder, RAFT | {"faults": [{"at": "1s", "for": "3s"} | fault]},
           "--require", "failover_time<100ms", "--set", "workload.measure_from=5s")


@pytest.mark.needs("raft", "balancing")
def test_clients_do_not_wait_for_a_group_outside_their_service(folder):
    other = {"count": 3, "algorithm": "raft", "config": {"election_timeout": ["4s", "5s"]}}
    scenario = WEB | {"nodes": WEB["nodes"] | {"other": other},
                      "faults": [{"at": "1s", "for": "2s", "crash": "web"}]}
    answer(folder, scenario, "--require", "failed<1%", code=3)


@pytest.mark.needs("raft")
@pytest.mark.parametrize("faults", [
    [{"at": "3s", "write_error": {"nodes": "leader", "down": "1s"}}],
    [{"at": "3s", "for": "5s", "crash": 1}, {"at": "4s", "restart": 1}]])
def test_the_last_phase_begins_when_the_node_is_back(faults, folder):
    after = answer(folder, RAFT | {"faults": faults})["phases"][-1]
    assert (after["phase"], after["from_ns"]) == ("after", pytest.approx(4 * SECOND, rel=0.05))


@pytest.mark.needs("replication", "balancing")
@pytest.mark.parametrize("anti_entropy, front, code", [
    ("1s", {"lb": {"algorithm": "balancer", "members": ["db"]}}, 0), ("30s", {}, 2), (None, {}, 2)])
def test_a_replica_that_no_read_has_asked_has_lost_nothing(anti_entropy, front, code, folder):
    config = {"r": 1, "w": 1, "ask_all": False, "anti_entropy": anti_entropy}
    store = {"db": {"count": 3, "algorithm": "quorum_store", "config": config}}
    answer(folder, {"nodes": front | store, "workload": {}}, "--require", "lost_writes<=0",
           code=code)


@pytest.mark.needs("balancing")
def test_utilisation_and_the_rates_of_tiers_leave_out_the_warm_up(folder):
    web = {"service": "1ms", "warm_up": {"factor": 9, "for": "4s"}, "cache": {"keys": 10},
           "async": True, "calls": [{"to": "db"}]}
    scenario = {"nodes": {"web": {"algorithm": "endpoint", "config": web},
                          "db": {"algorithm": "endpoint", "config": {"service": "1ms"}}},
                "workload": {"arrivals": {"periodic": "100/s"}, "keys": 10, "measure_from": "5s"}}
    metrics = answer(folder, scenario, "--metrics",
                     "workers_utilisation,web.goodput,db.offered_load")["metrics"]
    assert metrics["workers_utilisation"] == pytest.approx(0.1, rel=0.02)
    assert (metrics["web.goodput"], metrics["db.offered_load"]) == (pytest.approx(100, rel=0.01), 0)


SHARDS = {"duration": "15s",
          "nodes": {"low": {"count": 3, "algorithm": "raft"},
                    "high": {"count": 3, "algorithm": "raft"},
                    "router": {"algorithm": "shard_router", "members": ["low", "high"],
                               "config": {"sharding": "range"}}},
          "workload": {"target": "router", "arrivals": {"poisson": "50/s"}, "keys": 200}}


@pytest.mark.needs("raft", "placement")
@pytest.mark.parametrize("fault", [{"latency": {"add": "4s", "to": "low"}}, {"disk_stall": "low"}])
def test_one_shard_does_not_hide_the_failover_of_another(fault, folder):
    scenario = SHARDS | {"faults": [{"at": "5s", "for": "4s", **fault}]}
    told = answer(folder, scenario, "--require", "failover_time<1s", code=3)
    assert 3.5 * SECOND < told["metrics"]["failover_time_ns"] < 4.5 * SECOND


@pytest.mark.needs("raft", "placement")
def test_a_short_timeout_does_not_shorten_the_failover_of_a_shard(folder):
    scenario = SHARDS | {"workload": SHARDS["workload"] | {"timeout": "50ms"},
                         "faults": [{"at": "5s", "for": "4s",
                                     "cut": {"from": "router", "to": "high"}}]}
    assert 3.5 * SECOND < answer(folder, scenario)["metrics"]["failover_time_ns"] < 4.5 * SECOND


@pytest.mark.needs("raft", "placement")
def test_two_lost_writes_to_a_cold_shard_are_no_failover(folder):
    workload = SHARDS["workload"] | {"popularity": {"zipf": 1.5}, "timeout": "200ms"}
    scenario = SHARDS | {"duration": "30s", "network": {"loss": "3%"}, "workload": workload}
    answer(folder, scenario, "--seed", "3", "--require", "failover_time<1s")


@pytest.mark.needs("raft", "placement")
def test_the_time_of_slow_requests_is_not_booked_at_the_client(folder):
    scenario = SHARDS | {"faults": [{"at": "5s", "for": "4s", "cut": {"from": "router", "to": 2}}]}
    parts = answer(folder, scenario)["slowest"]["parts"]
    assert not [each for each in parts if each["place"] == "client" and each["spent"] != "retrying"]


@pytest.mark.needs("raft")
def test_a_server_that_has_redirected_a_request_gets_no_blame(folder):
    scenario = RAFT | {"workload": {"arrivals": {"poisson": "20/s"}, "timeout": "1s"},
                       "faults": [{"at": "2s", "for": "5s",
                                   "cut": {"from": "client", "to": "leader"}}]}
    told = answer(folder, scenario)
    leader = require_finding(told, "leaders_elected")["last"]
    assert told["failures"][0]["top_server"] == leader


@pytest.mark.needs("raft")
def test_the_findings_and_the_phases_leave_out_the_warm_up(folder):
    scenario = {"nodes": {"db": {"count": 3, "algorithm": "raft", "config": {"like": "etcd"}}},
                "workload": {"start": "0s", "measure_from": "3s", "timeout": "500ms",
                             "arrivals": {"poisson": "50/s"}},
                "faults": [{"at": "6s", "for": "1s", "latency": {"add": "1ms"}}]}
    told = answer(folder, scenario)
    assert "outage" not in [each["code"] for each in told["findings"]]
    assert (told["phases"][0]["from_ns"], told["phases"][0]["failed"]) == (3 * SECOND, 0)


@pytest.mark.needs("raft")
def test_a_staggered_crash_is_told_with_the_nodes_that_it_has_reached(folder):
    crash = {"at": "3s", "for": "1s", "crash": {"nodes": [1, 2], "offsets": ["2s", "500ms"]}}
    (folder / "s.json").write_text(json.dumps(RAFT | {"faults": [crash]}))
    assert "crash of n2 at 3.500 s for 500 ms" in simulator.ballast("run", "s.json").stdout


WEAK_STORE = {"duration": "5s",
              "nodes": {"db": {"count": 3, "algorithm": "quorum_store",
                               "config": {"n": 3, "r": 1, "w": 1, "conflicts": "last_write_wins"}}},
              "workload": {"clients": 3, "operations": {"read": 1, "write": 1},
                           "arrivals": {"poisson": "200/s"}}}


@pytest.mark.needs("replication")
def test_the_latency_of_writes_leaves_out_the_warm_up(folder):
    scenario = WEAK_STORE | {"faults": [{"at": "0s", "for": "3s", "latency": {"add": "20ms"}}]}
    answer(folder, scenario, "--require", "write_latency<20ms", code=3)
    answer(folder, scenario, "--require", "write_latency<20ms", "--set", "measure_from=4s")


@pytest.mark.needs("replication")
@pytest.mark.parametrize("claim, code", [({"check": [{"linearizable": "register"}]}, 1),
                                         ({"expect": {"stale_reads": 0}}, 3)])
def test_a_bound_on_lost_writes_hides_no_other_failure(claim, code, folder):
    answer(folder, WEAK_STORE | claim, code=code)
    answer(folder, WEAK_STORE | claim, "--require", "lost_writes=0", code=code)


@pytest.mark.needs("replication")
def test_the_keys_follow_from_all_questions_wherever_they_are_asked(folder):
    def fingerprint(expect, *bounds):
        (folder / "s.json").write_text(json.dumps(WEAK_STORE | {"expect": expect}))
        words = [word for each in bounds for word in ("--require", each)]
        done = simulator.ballast("run", "s.json", "--json", *words, code=None)
        return json.loads(done.stdout)["fingerprint"]

    fresh = fingerprint({"lost_writes": 0})
    shared = fingerprint({"lost_writes": 0, "stale_reads": 0})
    assert fresh != shared
    assert fingerprint({"lost_writes": 0}, "stale_reads=0") == shared
    assert fingerprint({"lost_writes": 0, "write_latency": "<1s"}) == fresh


@pytest.mark.needs("replication")
def test_a_split_brain_at_the_end_does_not_show_that_no_write_is_lost(folder):
    scenario = {"nodes": {"replica": {"count": 3, "algorithm": "replica",
                                      "config": {"scheme": "asynchronous"}},
                          "monitor": {"count": 3, "algorithm": "replica_monitor"}},
                "workload": {"clients": 4, "arrivals": {"poisson": "200/s"}}, "check": [],
                "faults": [{"at": "3s", "partition": [[1], [2, 3, 4, 5, 6]]}],
                "expect": {"lost_writes": 0}}
    assert answer(folder, scenario, code=2)["reasons"][0]["code"] == "servers_disagree"
