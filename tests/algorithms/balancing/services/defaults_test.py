"""The defaults of a service give the answers that an operator works out by hand, or are named."""
import collections

import pytest

from notes import codes_of
from service_runs import MS, Run, balancer, command, endpoint, write

# A quarter of the attempts are slow by chance, and time out.
BY_CHANCE = {"bimodal": {"fast": "10ms", "slow": "10s", "slow_share": "25%"}}
BY_KIND = [{"share": 3, "service": "10ms"}, {"share": 1, "service": "10s"}]
LOAD = {"arrivals": {"periodic": "200/s"}, "timeout": "1s"}
TWICE = {"per_try_timeout": "100ms", "retries": 1}


def arrivals_by_node(run):
    return collections.Counter(each["node"] for each in run.records("received", "Request"))


@pytest.mark.parametrize("sticky, servers", [(False, 4), (True, 1)])
def test_jobs_are_spread_unless_the_client_is_sticky(sticky, servers):
    counts = arrivals_by_node(Run({"web": endpoint(count=4)}, "messages",
                                  workload=LOAD | {"sticky": sticky}))
    assert len(counts) == servers
    # Five standard deviations of a binomial count are about 100.
    assert all(abs(count - 2000 / servers) < 100 for count in counts.values())


@pytest.mark.parametrize("front, retries", [
    ({}, {"attempts": 2}),
    ({"api": endpoint(calls=[{"to": "web"} | TWICE])}, {"target": "api"})])
def test_the_survivors_share_the_retries_from_a_dead_server(front, retries):
    counts = arrivals_by_node(Run({"web": endpoint(count=4)} | front, "messages",
                                  workload=LOAD | retries, faults=[{"at": "0s", "crash": 1}]))
    assert all(abs(counts[node] - 2000 / 3) < 110 for node in ("n2", "n3", "n4"))


def test_the_parts_of_a_job_go_to_different_servers():
    run = Run({"web": endpoint(count=4, concurrency=1)},
              workload={"script": [{"at": "1s", "work": {}}], "fan_out": 4})
    assert run.requests() == [(1000 * MS, 1010 * MS, True)]


def failed_share(nodes, **workload):
    return Run(nodes, "none", workload=LOAD | workload).metrics["failed"]


def about(share):
    """Allows five standard deviations for 2,000 requests."""
    return pytest.approx(share, abs=5 * (share * (1 - share) / 2000) ** 0.5)


def test_each_attempt_draws_its_own_service_time_whoever_sends_it():
    web = {"web": endpoint(BY_CHANCE, concurrency=10_000)}
    again = {"attempts": 2, "retry_after": "300ms"}
    assert failed_share({"lb": balancer("web", **TWICE), **web}) == about(1 / 16)
    assert failed_share({"lb": balancer("web", hedge={"delay": "50ms"}), **web}) == about(1 / 16)
    assert failed_share({"api": endpoint(calls=[{"to": "web", **TWICE}]), **web}) == about(1 / 16)
    assert failed_share(web, **again) == about(1 / 16)
    assert failed_share({"a": balancer("b", retries=1), "b": balancer("web", **TWICE),
                         **web}) == about(1 / 256)


def test_equal_attempts_can_be_asked_for():
    assert failed_share({"lb": balancer("web", independent_attempts=False, **TWICE),
                         "web": endpoint(BY_CHANCE, concurrency=10_000)}) == about(1 / 4)


def test_a_kind_and_a_scripted_size_stay_with_the_job():
    lb = {"lb": balancer("web", per_try_timeout="100ms", retries=5)}
    web = endpoint(concurrency=10_000, kinds=BY_KIND)
    del web["config"]["service"]
    assert failed_share(lb | {"web": web}) == about(1 / 4)
    sizes = [{"at": f"{i}ms", "work": {"work": 2**64 - 1 if i % 2 else 0}} for i in range(20)]
    run = Run(lb | {"web": endpoint(BY_CHANCE)}, workload={"script": sizes})
    assert run.metrics["failed"] == 0.5


CRASH = [{"at": "1s", "crash": 2}]


@pytest.mark.parametrize("code, config, cure", [
    ("one_hashed_value", {"policy": "ring_hash"}, {"keys": 100}),
    ("one_hashed_value", {"policy": "maglev", "hash_on": "client"}, {"clients": 10})])
def test_a_default_of_the_workload_is_named(code, config, cure):
    nodes = {"lb": balancer("web", **config), "web": endpoint(count=3)}
    assert code in codes_of(Run(nodes, "none", workload=LOAD).summary["notes"])
    assert code not in codes_of(Run(nodes, "none", workload=LOAD | cure).summary["notes"])


@pytest.mark.parametrize("code, config, cure", [
    ("short_hedge_delay", {"hedge": {}}, {"hedge": {"delay": "50ms"}}),
    ("frequent_probes", {}, {"probe_interval": "2s"}),
    ("no_health_checks", {"like": "haproxy"}, {"probe_interval": "2s"})])
def test_a_default_of_the_balancer_is_named(code, config, cure):
    def remarks(options):
        summary = Run({"lb": balancer("web", **options), "web": endpoint("20ms", count=3)}, "none",
                      workload=LOAD, faults=CRASH).summary
        return codes_of(summary["notes"] + summary["findings"])
    assert code in remarks(config)
    assert code not in remarks(config | cure)


@pytest.mark.parametrize("refuses", [False, True])
def test_a_crash_that_is_a_loss_of_power_is_named(refuses):
    run = Run({"lb": balancer("web"), "web": endpoint(count=3)}, "none",
              workload=LOAD | {"timeout": "5s"},
              faults=[{"at": "1s", "crash": {"nodes": 2, "refuse": refuses}}])
    assert ("silent_crash" in codes_of(run.summary["findings"])) != refuses


@pytest.mark.parametrize("service, is_named", [("200ms", False), ("300ms", True)])
def test_retries_of_jobs_that_are_only_slow_are_named(service, is_named):
    run = Run({"web": endpoint(service)}, "none", workload=LOAD | {"attempts": 2})
    assert ("slow_jobs_retried" in codes_of(run.summary["findings"])) == is_named


@pytest.mark.parametrize("code, fault, surprising, plain", [
    ("errors_not_retried", "fail_requests", {"attempts": 3}, {}),
    ("clients_without_health_checks", "crash", {}, {"sticky": True})])
def test_what_a_client_does_not_do_is_named(code, fault, surprising, plain):
    for workload in surprising, plain:
        run = Run({"web": endpoint(count=2)}, "none", workload=LOAD | workload,
                  faults=[{"at": "1s", fault: 1}])
        assert (code in codes_of(run.summary["findings"])) == (workload is surprising)


@pytest.mark.parametrize("servers", [9, 10])
def test_a_share_that_allows_no_ejection_is_named(servers):
    run = Run({"lb": balancer("web", outlier={"rule": "within_share"}),
               "web": endpoint(count=servers)}, "none", workload=LOAD)
    assert ("no_ejection_allowed" in codes_of(run.summary["notes"])) == (servers < 10)


def test_a_sweep_does_not_blame_a_client_that_spreads_a_job_over_broken_servers():
    write({"web": endpoint(count=4)}, workload={"arrivals": {"poisson": "50/s"}, "fan_out": 4},
          network={"latency": "1ms"})
    assert command("sweep", "--seeds", "1..30", "--out", "out")["verdict"] == "held"
