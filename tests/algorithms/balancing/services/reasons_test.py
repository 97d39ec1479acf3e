"""Why requests fail and where slow ones spend their time: by hand, and on random services."""
import collections
import math
import random

import pytest

from service_runs import MS, Run, balancer, command, endpoint, write

TRANSPORTS = pytest.mark.parametrize("transport", ["datagram", "tcp"])
TWO_AT_ONCE = {"script": [{"at": "1s", "work": {}}] * 2}
SLOW = endpoint("300ms")


def behind(web=SLOW, **config):
    return {"lb": balancer("web", **config), "web": web}


def calling(db=SLOW, **call):
    return {"api": endpoint(calls=[{"to": "cache"}, {"to": "db", **call}]), "cache": endpoint(),
            "db": db}


def crash(at, **more):
    return [{"at": at, "crash": {"nodes": 2, **more}}]


def rows_of(run):
    return [(row["reason"], row["place"], row["peer"], row["setting"], row["count"])
            for row in run.summary["failures"]]


def option(group, name):
    return f"nodes.{group}.config.{name}"


@TRANSPORTS
@pytest.mark.parametrize("nodes, faults, row", [
    (behind(max_in_flight=1), [], ("limit", "lb", None, option("lb", "max_in_flight"), 1)),
    (behind(rate_limit={"rate": "1/s", "burst": 1}), [],
     ("limit", "lb", None, option("lb", "rate_limit"), 1)),
    (behind(max_connections=[1], queue_timeout="0s"), [],
     ("limit", "lb", None, option("lb", "max_connections"), 1)),
    (behind(max_connections=[1], max_pending=0), [],
     ("queue_full", "lb", None, option("lb", "max_pending"), 1)),
    (behind(max_connections=[1], queue_timeout="50ms"), [],
     ("timeout", "lb", None, option("lb", "queue_timeout"), 1)),
    (behind(timeout="200ms"), [], ("timeout", "lb", "web", option("lb", "timeout"), 2)),
    (behind(per_try_timeout="100ms", retries=2), [],
     ("timeout", "lb", "web", option("lb", "per_try_timeout"), 2)),
    # The timeout ends the wait for a retry, and the last attempt's reason stands.
    (behind(per_try_timeout="100ms", retries=1, backoff={"base": "5s", "max": "5s",
                                                         "jitter": "none"}), [],
     ("timeout", "lb", "web", option("lb", "per_try_timeout"), 2)),
    (behind(endpoint("300ms", concurrency=1, queue_limit=0)), [],
     ("queue_full", "web", None, option("web", "queue_limit"), 1)),
    (behind(endpoint("300ms", concurrency=1, max_wait="50ms")), [],
     ("timeout", "web", None, option("web", "max_wait"), 1)),
    (behind(), [{"at": "0s", "fail_requests": {"nodes": 2}}], ("error", "web", None, None, 2)),
    (behind(), crash("100ms"), ("no_healthy_server", "lb", None, None, 2)),
    (behind(probe_interval="0s"), crash("100ms", refuse=True),
     ("connection_refused", "lb", "web", None, 2)),
    (behind(), crash("1100ms", refuse=True), ("connection_reset", "lb", "web", None, 2)),
    (behind(), [{"at": "1100ms", "crash": "c1"}], ("client_crashed", "client", None, None, 2)),
    ({"web": endpoint("6s")}, [], ("timeout", "client", "web", "workload.timeout", 2)),
    (calling(timeout="200ms"), [], ("timeout", "api", "db", option("api", "calls.1.timeout"), 2)),
    # A balancer and a caller both pass on the reason from below.
    ({"lb": balancer("api", retries=1), **calling(per_try_timeout="100ms")}, [],
     ("timeout", "api", "db", option("api", "calls.1.per_try_timeout"), 2)),
    ({"lb": balancer("api"), **calling(endpoint("300ms", concurrency=1, queue_limit=0))}, [],
     ("queue_full", "db", None, option("db", "queue_limit"), 1)),
])
def test_the_place_that_fails_a_request_gives_the_reason(transport, nodes, faults, row):
    run = Run(nodes, workload=TWO_AT_ONCE, faults=faults,
              network={"latency": "1ms", "transport": transport})
    assert rows_of(run) == [row]
    assert run.summary["failures"][0]["text"] in run.summary["headline"]
    errors = [line["error"] for line in run.lines("history.jsonl") if "error" in line]
    assert [(each["reason"], each.get("setting")) for each in errors] == [(row[0], row[3])] * row[4]


def test_a_store_without_a_quorum_has_no_leader():
    run = Run({"db": {"algorithm": "raft", "count": 3}}, network={"latency": "1ms"},
              workload={"script": [{"at": "1s", "write": 1}]}, check=["agreement"],
              faults=[{"at": "0s", "partition": [[1], [2], [3]]}])
    assert rows_of(run) == [("no_leader", "db", None, None, 1)]


@pytest.mark.parametrize("config, queue, setting", [
    ({"max_pending": 16}, 1000, option("db", "max_pending")), ({}, 4, "cpu.queue")])
def test_admission_control_names_its_limit(config, queue, setting):
    run = Run({"db": {"algorithm": "raft", "config": config}}, duration="3s",
              cpu={"request": "2ms", "queue": queue},
              workload={"arrivals": {"poisson": "2000/s"}, "start": "1s", "retry_after": None})
    assert run.summary["failures"][0]["setting"] == setting


def test_a_request_that_fails_after_the_end_has_its_reason():
    run = Run(behind(timeout="200ms"), duration="1100ms")
    assert rows_of(run) == [("timeout", "lb", "web", option("lb", "timeout"), 1)]


def test_one_sick_server_is_named():
    run = Run(behind(endpoint(count=4)), workload={"arrivals": {"periodic": "20/s"}},
              faults=[{"at": "0s", "fail_requests": {"nodes": 4}}])
    row, = run.summary["failures"]
    assert (row["top_server"], row["top_share"]) == ("n4", 1)


def test_compare_shows_how_the_reasons_shift():
    write(behind(endpoint("300ms", concurrency=1), timeout="500ms", max_in_flight=1),
          workload=TWO_AT_ONCE)
    rows = command("compare", "--vary", "max_in_flight=1,2", "--seeds", "1..3")["failures"]
    assert [(row["of"], row["setting"], row["failed"]) for row in rows] == [
        ("1", option("lb", "max_in_flight"), 0.5), ("2", option("lb", "timeout"), 0.5)]


# --- Slow requests --------------------------------------------------------------------------------

def parts_of(run):
    return {(row["spent"], row["place"]): row["mean_ns"] / MS
            for row in run.summary["slowest"]["parts"]}


ONE_WORKER = endpoint("300ms", concurrency=1)
PAUSE = [{"at": "900ms", "for": "300ms", "pause": 2}]


@pytest.mark.parametrize("nodes, faults, parts", [
    (behind(ONE_WORKER), [], {("network", "lb"): 2, ("network", "web"): 2,
                              ("waiting", "web"): 300, ("working", "web"): 300}),
    (behind(endpoint("300ms", concurrency=1, discipline="processor_sharing")), [],
     {("network", "lb"): 2, ("network", "web"): 2, ("waiting", "web"): 300,
      ("working", "web"): 300}),
    (behind(max_connections=[1]), [], {("network", "lb"): 2, ("network", "web"): 2,
                                       ("waiting", "lb"): 302, ("working", "web"): 300}),
    (behind(mode="direct"), [],
     {("network", "lb"): 1, ("network", "web"): 2, ("working", "web"): 300}),
    ({"lb": balancer("web", probe_interval="0s"), "web": SLOW}, PAUSE,
     {("network", "lb"): 2, ("network", "web"): 2, ("stalled", "web"): 198,
      ("working", "web"): 300}),
    # The answer is due at 1.302 s, in the pause.
    ({"lb": balancer("web", probe_interval="0s"), "web": SLOW},
     [{"at": "1100ms", "for": "400ms", "pause": 2}],
     {("network", "lb"): 2, ("network", "web"): 2, ("stalled", "web"): 400,
      ("working", "web"): 98}),
    (calling(ONE_WORKER), [],
     {("network", "api"): 2, ("network", "cache"): 2, ("network", "db"): 2,
      ("working", "api"): 10, ("working", "cache"): 10, ("waiting", "db"): 300,
      ("working", "db"): 300}),
    # Of parallel calls, only the last to end counts.
    ({"api": endpoint(calls=[{"to": "db", "parallel": True}, {"to": "cache", "parallel": True}]),
      "cache": endpoint(), "db": SLOW}, [],
     {("network", "api"): 2, ("network", "db"): 2, ("working", "api"): 10, ("working", "db"): 300}),
    (calling(endpoint(), retries=1, per_try_timeout="100ms",
             backoff={"base": "50ms", "jitter": "none"}),
     [{"at": "900ms", "for": "200ms", "crash": "db"}],
     {("network", "api"): 2, ("network", "cache"): 2, ("network", "db"): 2, ("working", "api"): 10,
      ("working", "cache"): 10, ("retrying", "api"): 150, ("working", "db"): 10}),
])
def test_the_parts_of_the_slowest_request(nodes, faults, parts):
    run = Run(nodes, workload=TWO_AT_ONCE, faults=faults, network={"latency": "1ms"})
    assert parts_of(run) == parts


def test_a_retry_that_overtakes_its_first_attempt_at_the_same_server():
    """Half of the attempts take a second. A request that ends sooner has worked for only 10 ms."""
    service = {"bimodal": {"fast": "10ms", "slow": "1s", "slow_share": "50%"}}
    run = Run(behind(endpoint(service), per_try_timeout="100ms", retries=1),
              workload={"arrivals": {"periodic": "20/s"}})
    assert parts_of(run) == {("retrying", "lb"): 100, ("working", "web"): 10}


# --- Random services ------------------------------------------------------------------------------

# Each limit, with a way to draw a tight value, and a value that lifts it.
LIMITS = {
    "max_in_flight": (lambda r: r.randint(1, 6), 0),
    "rate_limit": (lambda r: {"rate": f"{r.randint(20, 90)}/s", "burst": 3}, None),
    "breaker": (lambda r: {}, None),
    "throttle": (lambda r: {}, None),
    "limiter": (lambda r: "aimd", None),
    "max_connections": (lambda r: [r.randint(1, 2)], []),
    "total_connections": (lambda r: r.randint(1, 4), 0),
    "max_pending": (lambda r: r.randint(0, 3), None),
    "queue_timeout": (lambda r: r.choice(["0s", "10ms"]), None),
    "per_try_timeout": (lambda r: f"{r.randint(20, 150)}ms", "0s"),
    "timeout": (lambda r: f"{r.randint(40, 400)}ms", "1000s"),
    "queue_limit": (lambda r: r.randint(0, 4), 1_000_000),
    "max_wait": (lambda r: f"{r.randint(1, 30)}ms", None),
}
OF_ENDPOINTS = "queue_limit", "max_wait"


def some_limits(r, *names):
    return {name: LIMITS[name][0](r) for name in names if r.random() < 0.25}


def random_service(r):
    """Returns a chain of one to four tiers, with its workload, network and faults."""
    nodes, names = {}, [f"t{i}" for i in range(r.randint(1, 4))]
    for name, callee in zip(names, names[1:] + [None]):
        retries = {"retries": r.randint(1, 2), "backoff": r.choice([None, {}])} \
            if r.random() < 0.4 else {}
        if callee and r.random() < 0.5:
            config = some_limits(r, *(each for each in LIMITS if each not in OF_ENDPOINTS))
            if not config.keys() & {"max_connections", "total_connections"} and r.random() < 0.3:
                config["hedge"] = {"delay": "30ms"}
            nodes[name] = balancer(callee, **config, **retries) | {"count": r.randint(1, 2)}
            continue
        calls = [{"to": callee, "count": r.randint(1, 2), "parallel": r.random() < 0.5, **retries,
                  **some_limits(r, "timeout", "per_try_timeout", "breaker")}] if callee else []
        nodes[name] = endpoint({"exponential": f"{r.randint(2, 30)}ms"}, r.randint(1, 3),
                               r.randint(1, 6), calls=calls, **{"async": r.random() < 0.5},
                               **some_limits(r, *OF_ENDPOINTS))
    victim = {"nodes": r.randint(1, sum(group["count"] for group in nodes.values()))}
    fault = r.choice([{"crash": victim}, {"crash": victim | {"refuse": True}}, {"pause": victim},
                      {"fail_requests": {"nodes": names[-1], "share": "30%"}},
                      {"slow_node": {"nodes": names[-1], "factor": 5}}])
    return {"nodes": nodes, "duration": "3s", "seed": r.randrange(2**32),
            "network": {"transport": r.choice(["datagram", "tcp"]), "loss": r.choice([0, 0, "1%"])},
            "workload": {"arrivals": {"poisson": "100/s"}, "clients": r.randint(1, 3),
                         "timeout": r.choice(["300ms", "2s"]), "attempts": r.randint(1, 2),
                         "fan_out": r.choice([1, 1, 2])},
            "faults": [{"at": "1s", "for": "700ms", **fault}] if r.random() < 0.5 else [],
            "check": ["conservation"]}


def lift(scenario, setting):
    *path, name = setting.split(".")
    for key in path:
        scenario = scenario[int(key) if isinstance(scenario, list) else key]
    scenario[name] = LIMITS[name][1]


def require_true_tables(seed):
    scenario = random_service(random.Random(seed))
    run = Run(**scenario)
    rows = run.summary["failures"]
    assert sum(row["count"] for row in rows) == run.summary["latency_ns"]["failed"]

    # The history has the same failures, but for those that were open at the end.
    lines = run.lines("history.jsonl")
    assert all(("error" in line) == (line["type"] in ("fail", "info")) for line in lines)
    logged = collections.Counter((line["error"]["reason"], line["error"].get("setting"))
                                 for line in lines if "error" in line)
    listed = collections.Counter()
    for row in rows:
        listed[row["reason"], row["setting"]] += row["count"]
    assert not logged - listed
    assert (listed - logged).total() <= run.summary["operations"]["open"]

    latencies = sorted((end - begin for begin, end, ok in run.requests() if ok), reverse=True)
    if latencies:
        slowest = run.summary["slowest"]
        assert slowest["count"] >= math.ceil(len(latencies) / 100)
        assert sum(row["mean_ns"] for row in slowest["parts"]) == pytest.approx(
            sum(latencies[:slowest["count"]]) / slowest["count"], abs=100)
        assert not [row for row in slowest["parts"] if row["spent"] == "working" and
                    scenario["nodes"].get(row["place"], {}).get("algorithm") != "endpoint"]

    if rows and rows[0]["setting"]:
        lift(scenario, rows[0]["setting"])
        assert rows[0]["setting"] not in [row["setting"]
                                          for row in Run(**scenario).summary["failures"]]


@pytest.mark.area
@pytest.mark.parametrize("seed", range(30))
def test_the_tables_of_a_random_service(seed):
    require_true_tables(seed)


@pytest.mark.long
@pytest.mark.parametrize("seed", range(30, 500))
def test_the_tables_of_many_random_services(seed):
    require_true_tables(seed)
