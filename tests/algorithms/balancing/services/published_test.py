"""Holds services that call each other to formulas, and to a separate model of a retry storm."""
import heapq
import math
import random
import statistics

import pytest

from service_runs import MS, Run, endpoint

pytestmark = [pytest.mark.area, pytest.mark.heavy]


@pytest.mark.parametrize("seed", range(4))
def test_the_mean_latency_of_a_jackson_network(seed):
    """Each node acts as an M/M/1 queue with its share of the visits (Jackson 1957)."""
    chance = random.Random(seed)
    rate, to_b, to_c, b_to_c = 100, *(chance.choice([0.3, 0.6, 1]) for _ in range(3))
    visits = {"a": 1, "b": to_b, "c": to_c + to_b * b_to_c}
    calls = {"a": [("b", to_b), ("c", to_c)], "b": [("c", b_to_c)], "c": []}
    nodes, expected = {}, 0
    for name, share in visits.items():
        count, load = 1 if name == "a" else chance.randint(1, 3), chance.uniform(0.3, 0.6)
        service = load * count / (rate * share)
        expected += share * service / (1 - load)
        nodes[name] = endpoint(
            {"exponential": f"{round(service * 1e9)}ns"}, count, 1, **{"async": True},
            calls=[{"to": to, "probability": p, "timeout": "100s"} for to, p in calls[name]])
    run = Run(nodes, seed=seed, duration="400s", workload={"arrivals": {"poisson": f"{rate}/s"}})
    latencies = [(end - begin) / 1e9 for begin, end, _ in run.requests()]
    batches = [statistics.fmean(latencies[at:at + 1900]) for at in range(0, 38_000, 1900)]
    error = statistics.stdev(batches) / math.sqrt(len(batches))
    assert statistics.fmean(batches) == pytest.approx(expected, abs=4 * error)
    assert error < 0.03 * expected


def test_a_fan_out_to_100_servers_makes_63_percent_slow():
    """Dean and Barroso, "The Tail at Scale", CACM 2013."""
    kinds = [{"share": 99, "service": "10ms"}, {"share": 1, "service": "1s"}]
    run = Run({"root": endpoint(calls=[{"to": "leaf", "count": 100, "parallel": True,
                                        "timeout": "2s"}]),
               "leaf": endpoint(count=100, kinds=kinds)},
              duration="22s", workload={"arrivals": {"periodic": "100/s"}, "stop": "20s"})
    slow = statistics.fmean(end - begin > 1000 * MS for begin, end, _ in run.requests())
    assert slow == pytest.approx(1 - 0.99 ** 100, abs=4 * math.sqrt(0.63 * 0.37 / 2000))


@pytest.mark.parametrize("transport", ["datagram", "tcp"])
def test_three_tiers_with_three_retries_send_64_attempts(transport):
    """Site Reliability Engineering, chapter 22, "Retries"."""
    nodes = {name: endpoint("1ms", 2, calls=[{"to": to, "retries": 3}])
             for name, to in ("ab", "bc", "cd")}
    run = Run({**nodes, "d": endpoint()}, network={"latency": "1ms", "transport": transport},
              faults=[{"at": "0s", "fail_requests": "d"}])
    assert [row["attempts"] for row in run.tiers.values()] == [1, 4, 16, 64]
    assert [row["retry_amplification"] for row in run.tiers.values()] == [1, 4, 4, 4]


def storm(arrivals, seed=1, **call):
    """The backend serves 200 requests a second, and is five times slower from 10 s to 20 s."""
    return Run({"a": endpoint("0s", concurrency=10_000,
                              calls=[{"to": "b", "per_try_timeout": "250ms", **call}]),
                "b": endpoint("5ms", concurrency=1)},
               seed=seed, duration="120s", workload={"arrivals": arrivals, "stop": "119s"},
               faults=[{"at": "10s", "for": "10s", "slow_node": {"nodes": "b", "factor": 5}}])


@pytest.mark.parametrize("retries, rate, recovers", [
    (1, 88, True), (1, 105, False), (2, 58, True), (2, 70, False)])
def test_a_failure_outlasts_its_trigger_only_above_the_hidden_capacity(retries, rate, recovers):
    """That capacity is 200 / (1 + retries); Bronson et al., "Metastable Failures", HotOS 2021."""
    requests = storm({"periodic": f"{rate}/s"}, retries=retries).requests()
    outcomes = [{is_ok for begin, _, is_ok in requests if begin // 10**9 == second}
                for second in (9, 19, 118)]
    assert outcomes == [{True}, {False}, {recovers}]


def modelled_successes(arrivals, retries, has_budget, drops_expired):
    """Returns the arrivals that succeed. A FIFO server knows the end of a job when it arrives."""
    def work_by(time):
        return time - min(max(time - 10e9, 0), 10e9) * 4 / 5

    attempts, free_at, tenths, successes = [(at, at, 0) for at in arrivals], 0, 50, set()
    while attempts:
        now, request, retry = heapq.heappop(attempts)
        if retry == 0:
            tenths = min(tenths + 1, 50)
        elif has_budget:
            if tenths < 10:
                continue
            tenths -= 10
        begin, deadline = max(free_at, work_by(now)), work_by(now + 250 * MS)
        if begin < deadline or not drops_expired:
            free_at = begin + 5 * MS
        if begin + 5 * MS < deadline:
            successes.add(request)
        elif retry < retries:
            heapq.heappush(attempts, (now + 250 * MS, request, retry + 1))
    return successes


@pytest.mark.parametrize("retries, has_budget", [(0, False), (2, False), (2, True)])
@pytest.mark.parametrize("drops_expired", [False, True])
def test_a_storm_fails_the_same_requests_as_a_separate_model(retries, has_budget, drops_expired):
    requests = storm({"poisson": "120/s"}, retries=retries, propagate_deadline=drops_expired,
                     retry_budget={"tokens": {}} if has_budget else None).requests()
    expected = modelled_successes([each[0] for each in requests], retries, has_budget,
                                  drops_expired)
    assert {begin for begin, _, is_ok in requests if is_ok} == expected
