"""An endpoint's cache, its cold start, and its optional calls."""
import json
import pathlib

import pytest

import simulator
from notes import require_note
from service_runs import MS, Run, balancer, command, endpoint, write

DB = endpoint("100ms")


def asks(*keys):
    """One request each second, from 1 s on."""
    return {"keys": 10, "script": [{"at": f"{second}s", "work": {"key": key}}
                                   for second, key in enumerate(keys, 1)]}


def cached(keys=2, call=None, **cache):
    return endpoint(cache={"keys": keys, **cache}, calls=[{"to": "db", **(call or {})}])


def latencies(run):
    return [(end - begin) / MS if is_ok else None for begin, end, is_ok in run.requests()]


def test_a_hit_skips_the_calls_and_saves_its_key_from_eviction():
    run = Run({"web": cached(), "db": DB}, workload=asks(1, 2, 1, 3, 1, 2))
    assert latencies(run) == [110, 110, 10, 110, 10, 110]
    assert run.tiers["web"]["hit_ratio"] == pytest.approx(2 / 6, abs=1e-4)


def test_a_hit_does_not_renew_an_entry():
    run = Run({"web": cached(ttl="2500ms"), "db": DB}, workload=asks(1, 1, 1, 1, 1))
    assert latencies(run) == [110, 10, 10, 110, 10]


@pytest.mark.parametrize("fault", ["crash", "stop"])
def test_a_restart_empties_the_cache(fault):
    run = Run({"web": cached(), "db": DB}, workload=asks(1, 1, 1, 1),
              faults=[{"at": "2500ms", "for": "100ms", fault: "web"}])
    assert latencies(run) == [110, 10, 110, 10]


@pytest.mark.parametrize("is_optional, first", [(False, None), (True, 210)])
def test_a_miss_whose_call_fails_fills_nothing(is_optional, first):
    web = cached(call={"timeout": "200ms", "optional": is_optional})
    run = Run({"web": web, "db": DB}, workload=asks(1, 1, 1),
              faults=[{"at": "0s", "for": "1500ms", "crash": "db"}])
    assert latencies(run) == [first, 110, 10]


def test_a_cold_start_fades_linearly_and_returns_with_each_start():
    run = Run({"web": endpoint(warm_up={"factor": 5, "for": "4s"})}, workload=asks(*[0] * 6),
              faults=[{"at": "4500ms", "for": "250ms", "crash": "web"}])
    assert latencies(run) == [40, 30, 20, 10, 47.5, 37.5]


def test_a_server_is_cold_when_the_autoscaler_starts_it():
    scale = {"interval": "5s", "startup_time": "1s", "target": "1/2"}
    run = Run({"lb": balancer("web", policy="round_robin", autoscale=scale),
               "web": endpoint(count=2, warm_up={"factor": 3, "for": "2s"})},
              workload={"arrivals": {"periodic": "100/s"}, "start": "3s"}, duration="20s")
    slow = [begin / 1e9 for begin, end, _ in run.requests() if end - begin > 10 * MS]
    assert slow and min(slow) >= 6 and max(slow) - min(slow) == pytest.approx(2, abs=0.1)


@pytest.mark.parametrize("front", [{}, {"front": balancer("web")},
                                   {"front": endpoint("0s", calls=[{"to": "web"}])}])
def test_an_answer_without_an_optional_call_is_degraded_for_the_client(front):
    calls = [{"to": "ads", "optional": True, "timeout": "200ms"}, {"to": "db"}]
    write({**front, "web": endpoint(calls=calls), "ads": endpoint(), "db": DB},
          workload=asks(0, 0, 0, 0), faults=[{"at": "3500ms", "crash": "ads"}])
    metrics = command("run", "--metrics", "failed,p50{outcome:degraded},p50{outcome:ok}")["metrics"]
    assert (metrics["failed"], metrics["degraded"]) == (0, 0.25)
    assert metrics["p50{outcome:degraded}_ns"] == pytest.approx(310 * MS, rel=0.01)
    assert metrics["p50{outcome:ok}_ns"] == pytest.approx(120 * MS, rel=0.01)


def test_a_request_goes_on_at_once_while_the_breaker_is_open():
    call = {"to": "ads", "optional": True, "timeout": "200ms", "breaker": {}}
    run = Run({"web": endpoint(calls=[call, {"to": "db"}]), "ads": endpoint(), "db": DB},
              workload={"arrivals": {"periodic": "20/s"}, "stop": "9s"},
              faults=[{"at": "0s", "crash": "ads"}])
    assert set(latencies(run)) == {310, 110}


@pytest.mark.parametrize("config", [
    {"cache": {}}, {"cache": {"keys": 0}}, {"cache": {"keys": 1, "ttl": "0s"}},
    {"warm_up": {"factor": "1/2", "for": "1s"}}, {"warm_up": {"factor": 2}}])
def test_bad_values_are_refused(config):
    write({"web": endpoint(**config)})
    simulator.ballast("run", "s.json", code=65)
    assert not pathlib.Path("results").exists()


@pytest.mark.parametrize("web, keys, code", [(cached(), 1, "one_cached_key"),
                                             (endpoint(cache={"keys": 2}), 9, "nothing_cached")])
def test_a_note_names_a_cache_that_shows_nothing(web, keys, code):
    run = Run({"web": web, "db": DB}, workload={"keys": keys})
    require_note(run.summary, code, setting="nodes.web.config.cache")


@pytest.mark.area
def test_a_curve_measures_full_caches_and_tries_their_size():
    """Three requests in four hit, so a database of 100 a second lets the service carry 400."""
    web = endpoint("10us", cache={"keys": 6000}, calls=[{"to": "db"}], **{"async": True})
    pathlib.Path("s.json").write_text(json.dumps({
        "nodes": {"web": web, "db": endpoint(concurrency=1)},
        "workload": {"arrivals": {"poisson": "100/s"}, "keys": 8000}}))
    (line,) = command("curve", "--no-plot")["lines"]
    assert line["capacity"] == pytest.approx(400, rel=0.07)
    assert line["gains"][0]["doubled"] == "cache.keys"


@pytest.mark.area
def test_a_comparison_waits_until_the_caches_are_full():
    pathlib.Path("s.json").write_text(json.dumps({
        "nodes": {"web": cached(400), "db": DB},
        "workload": {"arrivals": {"poisson": "100/s"}, "keys": 800}}))
    command("compare", "--vary", "cache.keys=200,400", "--require", "web.hit_ratio>47%",
            "--metrics", "mean")


@pytest.mark.area
def test_a_curve_shows_the_degraded_answers_after_the_caches_have_filled():
    """The call never answers in time, so the cache serves only what it was filled with."""
    write({"web": cached(5000, {"optional": True, "timeout": "1ms"}), "db": DB},
          workload={"arrivals": {"poisson": "100/s"}, "keys": 10_000})
    (point,) = command("curve", "--no-plot", "--load", "200/s")["values"]
    assert point["degraded"]["value"] == pytest.approx(0.5, abs=0.03)


def test_the_wait_for_a_failed_optional_call_is_no_work():
    call = {"to": "db", "optional": True, "timeout": "50ms"}
    run = Run({"web": endpoint(calls=[call]), "db": DB}, workload={"arrivals": {"poisson": "50/s"}})
    assert run.summary["slowest"]["parts"][0]["spent"] == "retrying"
