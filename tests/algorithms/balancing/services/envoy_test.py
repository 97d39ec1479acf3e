"""Holds `like: envoy` to the cases in Envoy's own tests, since no Envoy can be run beside it.

The layouts and the picks are those of ring_hash_lb_test.cc and maglev_lb_test.cc, and the rules of
retries those of retry_state_impl_test.cc, in Envoy's repository. Those tests pass a hash to the
policy. Here a key stands for it, whose xxHash falls on the same point or slot.
"""
import pytest

from service_runs import MS, Run, balancer, endpoint

PORTS = range(90, 96)
RING = {"ring_hash": {"min_ring_size": 12}}
TABLE = {"maglev": {"table_size": 7}}
ERRORS = [{"at": "0s", "fail_requests": {"nodes": "web"}}]


def envoy(keys, faults=(), ports=PORTS, **config):
    """Sends one request for each key, a second apart, and returns the facts `routed`."""
    lb = balancer("web", like="envoy", addresses=[f"127.0.0.1:{port}" for port in ports], **config)
    script = [{"at": f"{i + 1}s", "work": {"key": key}} for i, key in enumerate(keys)]
    run = Run({"lb": lb, "web": endpoint("0s", count=len(ports))}, duration="60s",
              workload={"script": script, "keys": 1000, "timeout": "20s"}, faults=faults)
    return run.records("stated", "routed")


def ports_of(routed):
    return [PORTS[each["fields"]["endpoint"] - 2] for each in routed]


def test_the_ring_of_six_hosts():
    keys = 15, 49, 313, 3, 114, 10, 12, 0, 4, 1, 32, 144
    assert ports_of(envoy(keys, policy=RING)) == [94, 92, 90, 95, 93, 91, 91, 93, 95, 92, 94, 90]


@pytest.mark.parametrize("limits", [{}, {"total_connections": 100}])
@pytest.mark.parametrize("policy, key, reselections, ports", [
    (RING, 15, 0, [94, 94, 94, 94]), (TABLE, 25, 0, [91, 91, 91, 91]),
    (RING, 15, 1, [94, 92, 92, 92]), (TABLE, 25, 1, [91, 90, 90, 90]),
    (RING, 15, 2, [94, 92, 90, 90]), (TABLE, 25, 2, [91, 90, 95, 95]),
    # The next point belongs to the same host, and is not skipped.
    (RING, 10, 1, [91, 91, 91, 91])])
def test_only_a_predicate_moves_a_hashed_retry(policy, key, reselections, ports, limits):
    routed = envoy([key], ERRORS, policy=policy, retries=3, reselections=reselections, **limits)
    assert ports_of(routed) == ports


def test_a_rejected_pick_uses_up_its_turn_in_a_round_robin():
    first, retry, second, _ = ports_of(
        envoy([0, 0], ERRORS, PORTS[:2], policy="round_robin", retries=1, reselections=2))
    assert (retry, second) == (181 - first, first)


def test_a_request_frees_its_place_among_the_retries_before_it_asks_for_the_next():
    def attempts(max_retries):
        budget = {"share": {"percent": 0, "min_concurrency": max_retries}}
        return len(envoy([0], ERRORS, retries=3, retry_budget=budget))
    assert (attempts(0), attempts(1)) == (1, 4)


@pytest.mark.parametrize("backoff, ceilings", [
    ({}, [25, 50, 100, 200, 250]), ({"base": "100ms"}, [100, 200, 400, 800, 1000]),
    ({"base": "100ms", "max": "1200ms"}, [100, 200, 400, 800, 1200])])
def test_the_ceiling_of_the_backoff_doubles_up_to_ten_times_its_base(backoff, ceilings):
    times = [each["time"] for each in
             envoy([0], ERRORS, retries=5, backoff=backoff | {"jitter": "none"})]
    assert [(after - before) // MS for before, after in zip(times, times[1:])] == ceilings
