"""Slow and failing endpoints, against a recomputation of every request."""
import math
import random

import pytest

from notes import notes_in
from service_runs import MS, Run, balancer, endpoint

pytestmark = pytest.mark.area


def recomputed_ends(arrivals, service, workers, is_shared, slowdowns):
    """Steps from one change to the next, and subtracts the work that each job gets meanwhile."""
    changes = sorted([*arrivals, *(at for each in slowdowns for at in each[:2]), math.inf])
    now, left, ends = 0, {}, {}
    while len(ends) < len(arrivals):
        if now in arrivals and now not in ends:
            left.setdefault(now, service)
        factors = [1] + [factor for begin, end, factor in slowdowns if begin <= now < end]
        served = list(left) if is_shared else list(left)[:workers]
        speed = workers / max(workers, len(served)) / max(factors)
        until = min([next(at for at in changes if at > now)] +
                    [now + left[job] / speed for job in served])
        for job in served:
            left[job] -= (until - now) * speed
            if left[job] < 0.01:
                del left[job]
                ends[job] = until
        now = until
    return [ends[job] for job in arrivals]


@pytest.mark.parametrize("discipline", ["fifo", "processor_sharing"])
@pytest.mark.parametrize("seed", range(8))
def test_the_speed_changes_for_queued_and_running_requests(discipline, seed):
    chance = random.Random(seed)
    workers = chance.randint(1, 3)
    slowdowns = [(begin * MS, (begin + chance.randint(1, 900)) * MS, chance.choice([1.5, 3, 10]))
                 for begin in sorted(chance.sample(range(3000), 4))]
    run = Run({"s": endpoint("40ms", concurrency=workers, discipline=discipline)}, seed=seed,
              workload={"arrivals": {"poisson": f"{15 * workers}/s"}, "stop": "4s"},
              faults=[{"at": f"{begin}ns", "for": f"{end - begin}ns",
                       "slow_node": {"nodes": 1, "factor": factor}}
                      for begin, end, factor in slowdowns])
    arrivals, ends, _ = zip(*run.requests())
    expected = recomputed_ends(arrivals, 40 * MS, workers, discipline != "fifo", slowdowns)
    assert list(ends) == pytest.approx(expected, abs=1000)
    assert not notes_in(run.summary, "no_effect")


@pytest.mark.parametrize("interruption", ["crash", "pause", "stop"])
@pytest.mark.parametrize("at", ["50ms", "200ms"])
def test_a_gray_failure_outlives_the_process(interruption, at):
    run = Run({"s": endpoint()}, faults=[
        {"at": "100ms", interruption: 1, "for": "200ms"},
        {"at": at, "slow_node": {"nodes": 1, "factor": 3}},
        {"at": at, "fail_requests": {"nodes": 1, "after_work": True}}])
    assert run.requests() == [(1000 * MS, pytest.approx(1030 * MS, abs=3), False)]


@pytest.mark.parametrize("after_work, ends", [
    (False, [(1100, False), (1100, False), (1060, False), (1600, True)]),
    (True, [(1100, False), (1200, False), (1300, True), (1600, True)])])
def test_errors_hit_running_queued_and_new_requests(after_work, ends):
    run = Run({"s": endpoint("100ms", concurrency=1)},
              workload={"script": [{"at": f"{at}ms", "work": {}}
                                   for at in (1000, 1010, 1060, 1500)]},
              faults=[{"at": "1050ms", "for": "200ms",
                       "fail_requests": {"nodes": 1, "after_work": after_work}}])
    assert [(end / MS, is_ok) for _, end, is_ok in run.requests()] == ends


@pytest.mark.parametrize("after_work", [False, True])
def test_a_share_of_the_requests_fails(after_work):
    run = Run({"s": endpoint("1ms", concurrency=1)}, workload={"arrivals": {"poisson": "800/s"}},
              faults=[{"at": "0s", "fail_requests": {"nodes": 1, "share": "25%",
                                                     "after_work": after_work}}])
    assert run.metrics["failed"] == pytest.approx(0.25, abs=4 * math.sqrt(0.25 * 0.75 / 8000))


@pytest.mark.parametrize("probes", [False, True])
def test_health_checks_see_only_the_errors_that_include_probes(probes):
    run = Run({"lb": balancer("s"), "s": endpoint(count=2)},
              workload={"arrivals": {"periodic": "100/s"}, "start": "1s"},
              faults=[{"at": "0s", "fail_requests": {"nodes": 2, "probes": probes}}])
    assert run.metrics["failed"] == pytest.approx(0 if probes else 0.5, abs=0.01)


@pytest.mark.parametrize("step", [1, -1])
def test_a_mild_fault_does_not_cure_a_severe_one(step):
    faults = [{"fail_requests": {"nodes": 1, "after_work": True}},
              {"fail_requests": {"nodes": 1, "share": "1%"}},
              {"slow_node": {"nodes": 1, "factor": 10}},
              {"slow_node": {"nodes": 1, "service": "5ms"}}]
    (begin, end, is_ok), = Run({"s": endpoint()}, faults=[
        {"at": "0s", **each} for each in faults[::step]]).requests()
    assert not is_ok
    assert 105 * MS <= end - begin <= 110 * MS


def test_errors_need_an_endpoint():
    run = Run({"lb": balancer("s"), "s": endpoint()}, faults=[{"at": "0s", "fail_requests": 1}])
    assert [note["setting"] for note in notes_in(run.summary, "no_effect")] == [
        "faults.0.fail_requests"]
