"""The calls of an endpoint, worked out by hand, and together with the rest of the simulator."""
import json
import pathlib

import pytest

import simulator
from notes import notes_in
from service_runs import MS, Run, balancer, command, endpoint, write

pytestmark = pytest.mark.area
TRANSPORTS = pytest.mark.parametrize("transport", ["datagram", "tcp"])
STEADY = {"arrivals": {"periodic": "50/s"}, "start": "2s", "stop": "8s"}


def pair(backend=None, **call):
    return {"a": endpoint(calls=[{"to": "b", **call}]), "b": backend or endpoint("100ms")}


def script(*times, **more):
    return {"script": [{"at": f"{at}ms", "work": {}} for at in times], **more}


def arrivals_at(run, node):
    return [each["time"] / MS for each in run.records("received", "Request")
            if each["node"] == node]


@pytest.mark.parametrize("calls, stages", [
    ([{}], 1), ([{"count": 3}], 3), ([{"count": 3, "parallel": True}], 1),
    ([{"parallel": True}] * 2, 1), ([{}, {"parallel": True}, {"parallel": True}, {}], 3),
    ([{"probability": 0}], 0), ([{"probability": 0}, {"count": 2}], 2)])
def test_calls_run_in_stages(calls, stages):
    run = Run({"a": endpoint(calls=[{"to": "b", **each} for each in calls]),
               "b": endpoint("100ms")})
    assert run.requests() == [(1000 * MS, (1010 + 100 * stages) * MS, True)]


@pytest.mark.parametrize("is_async, ends", [(False, [1110, 1220]), (True, [1110, 1120])])
def test_only_a_thread_waits_for_its_calls(is_async, ends):
    nodes = pair()
    nodes["a"]["config"] |= {"concurrency": 1, "async": is_async}
    assert [end / MS for _, end, _ in Run(nodes, workload=script(1000, 1001)).requests()] == ends


def test_a_late_answer_is_worthless_and_each_retry_waits_longer():
    run = Run(pair(per_try_timeout="60ms", retries=9, timeout="300ms",
                   backoff={"base": "10ms", "jitter": "none"}), trace="messages")
    assert arrivals_at(run, "n2") == [1010, 1080, 1160, 1260]
    assert run.requests() == [(1000 * MS, 1310 * MS, False)]
    assert (run.tiers["b"]["offered_load"], run.tiers["b"]["goodput"]) == (
        pytest.approx(4 / 0.31, abs=0.01), 0)


def test_a_client_backs_off_in_the_same_way():
    run = Run({"s": endpoint("1s")}, trace="messages", workload=script(
        1000, attempts=4, retry_after="60ms", backoff={"base": "10ms", "jitter": "none"}))
    assert arrivals_at(run, "n1") == [1000, 1070, 1150, 1250]


def test_an_open_breaker_spares_the_callee():
    run = Run(pair(breaker={"consecutive_failures": 2, "open": "2s"}), trace="messages",
              workload=script(1000, 1200, 1400, 2500, 4000),
              faults=[{"at": "0s", "for": "2s", "fail_requests": "b"}])
    assert arrivals_at(run, "n2") == [1010, 1210, 4010]
    assert [is_ok for _, _, is_ok in run.requests()] == [False] * 4 + [True]


@pytest.mark.parametrize("origin", [None, "client", "edge", "a", "inner"])
def test_a_deadline_reaches_the_last_tier_from_any_origin(origin):
    """The second request expires in the queue. If it is dropped, the third is served sooner."""
    def limit(name):
        return {"timeout": "500ms", "propagate_deadline": name == origin}
    run = Run({"edge": balancer("a", **limit("edge")),
               "a": endpoint(calls=[{"to": "inner", **limit("a")}]),
               "inner": balancer("b", **limit("inner")), "b": endpoint("400ms", concurrency=1)},
              workload=script(1000, 1001, 1700, **limit("client")),
              faults=[{"at": "1s", "for": "500ms", "slow_node": {"nodes": "b", "factor": 2}}])
    assert run.requests()[-1][2] == (origin is not None)


@TRANSPORTS
@pytest.mark.parametrize("retries", [0, 1])
def test_a_retry_gets_past_a_killed_node_at_once(transport, retries):
    run = Run(pair(endpoint("100ms", 2), retries=retries), workload=STEADY,
              network={"latency": "1ms", "transport": transport},
              faults=[{"at": "3s", "for": "2s", "crash": {"nodes": 2, "refuse": True}}])
    assert (run.metrics["failed"] == 0) == (retries > 0)
    assert max(end - begin for begin, end, _ in run.requests()) < 230 * MS


@pytest.mark.parametrize("is_async", [False, True])
def test_a_stop_waits_for_the_calls(is_async):
    nodes = pair()
    nodes["a"]["config"]["async"] = is_async
    assert Run(nodes, faults=[{"at": "1050ms", "stop": 1}]).metrics["failed"] == 0


def test_a_cancelled_request_frees_its_worker_and_calls_no_further():
    nodes = {"lb": balancer("a", timeout="50ms", cancel=True), **pair(count=3)}
    nodes["a"]["config"]["concurrency"] = 1
    run = Run(nodes, trace="messages", workload=script(1000, 1030))
    assert arrivals_at(run, "n3") == [1010, 1060]


@pytest.mark.needs("raft")
@TRANSPORTS
@pytest.mark.parametrize("mode", [None, "proxy", "direct"])
def test_writes_to_a_store_survive_a_failover_and_a_restart_of_the_caller(transport, mode):
    call = {"to": "lb" if mode else "db", "operation": "write", "timeout": "4s", "retries": 50,
            "per_try_timeout": "100ms", "backoff": {}}
    run = Run({"db": {"algorithm": "raft", "count": 3}, "a": endpoint(calls=[call]),
               **({"lb": balancer("db", mode=mode)} if mode else {})},
              network={"latency": "1ms", "transport": transport},
              workload=script(2000, 2100, 3100, 3200, 7000, 7100, target="a"),
              faults=[{"at": "3s", "crash": "leader"}, {"at": "6s", "for": "100ms", "stop": "a"}])
    assert [is_ok for _, _, is_ok in run.requests()] == [True] * 6
    assert run.tiers["db"]["goodput"] == pytest.approx(run.metrics["throughput"], abs=1e-3)


@pytest.mark.needs("epaxos")
def test_calls_spread_over_a_store_without_a_leader():
    run = Run({"a": endpoint(calls=[{"to": "db"}]), "db": {"algorithm": "epaxos", "count": 3}},
              trace="messages", workload=STEADY)
    assert [len(arrivals_at(run, f"n{node}")) for node in (2, 3, 4)] == pytest.approx([100] * 3,
                                                                                      abs=35)


@pytest.mark.needs("raft")
def test_notes_name_the_traps_of_a_called_store():
    run = Run(pair({"algorithm": "raft", "count": 3}, retries=1),
              faults=[{"at": "2s", "crash": "candidate", "optional": True}])
    for code in "calls_not_checked", "role_of_service", "timeouts_not_retried":
        assert notes_in(run.summary, code)


@pytest.mark.parametrize("nodes, code", [
    (pair(endpoint("2s")), "short_timeout"),
    ({**pair(to="lb", per_try_timeout="50ms"), "lb": balancer("b")}, "short_timeout"),
    (pair(retries=1, retry_on=["connect"]), "lost_machine_not_retried")])
def test_notes_name_calls_that_cannot_do_what_they_seem_to(nodes, code):
    assert notes_in(Run(nodes).summary, code)
    assert not notes_in(Run(pair()).summary, code)


@pytest.mark.parametrize("count, is_overloaded", [(3, False), (5, True)])
def test_a_note_names_an_overloaded_tier(count, is_overloaded):
    """The last tier serves 100 requests a second, and gets 25 for each of `count`."""
    run = Run({"a": endpoint(calls=[{"to": "lb", "probability": 0.5}]), "lb": balancer("b"),
               "b": endpoint(calls=[{"to": "c", "count": count}]), "c": endpoint(concurrency=1)},
              workload=STEADY)
    assert bool(notes_in(run.summary, "overload")) == is_overloaded


@TRANSPORTS
def test_the_latency_of_a_tier_includes_the_wait_for_its_process(transport):
    run = Run(pair(), network={"latency": "1us", "transport": transport},
              faults=[{"at": "1s", "for": "510ms", "pause": "b"}])
    assert run.tiers["b"]["p50_ns"] == pytest.approx(600 * MS, rel=0.01)


def test_a_tier_shows_the_requests_that_nobody_waits_for():
    run = Run(pair(endpoint("100ms", concurrency=1), timeout="150ms"),
              workload=script(*range(1000, 1020)))
    tier = run.tiers["b"]
    assert (tier["attempts"], tier["max_queue"]) == (20, 19)
    assert tier["goodput"] == pytest.approx(run.metrics["throughput"], abs=1e-3) != 0
    assert tier["p99_ns"] == pytest.approx(1981 * MS, rel=0.01)
    assert [row["queued"] for row in run.intervals("b")[10:30]] == list(range(19, -1, -1))


def test_a_queue_between_two_samples_is_seen():
    run = Run(pair(endpoint("1ms", concurrency=1)), workload=script(*[1010] * 20))
    assert run.tiers["b"]["max_queue"] == 19
    assert [(row["queued"], row["max_queued"]) for row in run.intervals("b")[9:12]] == [
        (0, 0), (0, 19), (0, 0)]


@pytest.mark.parametrize("nodes, code", [
    (pair(to="a"), "conflict"),
    (pair(endpoint(calls=[{"to": "a"}])), "conflict"),
    (pair(balancer("a")), "conflict"),
    (pair(to="nobody"), "invalid_config"),
    (pair(operation="write"), "invalid_config"),
    (pair({"algorithm": "inference_server"}), "invalid_config"),
    ({"a": {**endpoint(), "members": ["b"]}, "b": endpoint()}, "invalid_config")])
def test_calls_that_cannot_work_are_refused(nodes, code):
    write(nodes)
    simulator.require_error(command("run", code=65)["errors"], code, "nodes.a")


def chain(backend_workers=4):
    service = {"exponential": "5ms"}
    return {"lb": balancer("a"), "a": endpoint(service, 2, 32, calls=[{"to": "b"}]),
            "b": endpoint(service, 2, 32, calls=[{"to": "c", "retries": 1,
                                                  "per_try_timeout": "400ms"}]),
            "c": endpoint(service, 1, backend_workers)}


@TRANSPORTS
def test_random_faults_accuse_no_tier(transport):
    write(chain(), network={"transport": transport}, workload={"arrivals": {"poisson": "30/s"}})
    command("sweep", "--seeds", "1..40")


@pytest.mark.needs("observability")
@pytest.mark.parametrize("tier", "abc")
@pytest.mark.parametrize("kind, options", [("slow_node", {"factor": 40}), ("fail_requests", {})])
@pytest.mark.parametrize("words", [["--observed"], []])
def test_a_diagnosis_names_the_tier_where_the_trouble_began(tier, kind, options, words):
    write(chain(), network={"latency": "1ms"}, workload={"arrivals": {"poisson": "100/s"}},
          faults=[{"at": "4s", "for": "2s", kind: {"nodes": tier, **options}}])
    assert command("diagnose", *words)["named_tiers"] == [tier]


def thread_pools(depth, has_balancer, database_workers=4, last_pool=16):
    """Returns pools that call each other, and in the end "db", whose work takes 10 ms."""
    names = ["web", "api"][:depth]
    callees = [*names[1:], "lb" if has_balancer else "db"]
    sizes = [32] * (depth - 1) + [last_pool]
    return {**{name: endpoint("2ms", 2, size, calls=[{"to": callee, "timeout": "5s"}])
               for name, callee, size in zip(names, callees, sizes)},
            **({"lb": balancer("db")} if has_balancer else {}),
            "db": endpoint({"exponential": "10ms"}, 1, database_workers)}


def require_first_suspect(nodes, tier):
    """Returns the tiers that the diagnosis names. It may say that it is not sure, and name none."""
    tiers = [name for name, group in nodes.items() for _ in range(group.get("count", 1))]
    told = command("diagnose", "--observed", code=(0, 2))
    assert tiers[int(told["suspects"][0]["place"].removeprefix("n")) - 1] == tier
    assert told["named_tiers"] in ([], [tier])
    return told["named_tiers"]


@pytest.mark.needs("observability")
@pytest.mark.parametrize("depth", [1, 2])
@pytest.mark.parametrize("has_balancer", [False, True])
@pytest.mark.parametrize("rate, workers, slowdown", [(300, 4, 2), (300, 1000, 15), (500, 4, None)])
def test_an_exhausted_pool_is_blamed_on_its_dependency(depth, has_balancer, rate, workers,
                                                       slowdown):
    """The database is slow for a while, with a queue or without one, or overloaded all along."""
    slow = {"at": "10s", "for": "5s", "slow_node": {"nodes": "db", "factor": slowdown}}
    nodes = thread_pools(depth, has_balancer, workers)
    write(nodes, duration="20s", network={"latency": "100us"},
          workload={"arrivals": {"poisson": f"{rate}/s"}}, faults=[slow] if slowdown else [])
    # Without a calm period to compare with, the evidence may be too weak for a verdict.
    assert require_first_suspect(nodes, "db") or not slowdown


@pytest.mark.needs("observability")
@pytest.mark.parametrize("depth, tier", [(1, "web"), (2, "api")])
def test_a_pool_that_is_too_small_keeps_the_blame(depth, tier):
    """Four workers that each hold a request for 12 ms serve 330 a second."""
    nodes = thread_pools(depth, False, 1000, last_pool=2)
    write(nodes, duration="20s", network={"latency": "100us"},
          workload={"arrivals": {"poisson": "400/s"}})
    require_first_suspect(nodes, tier)


@pytest.mark.needs("observability")
@pytest.mark.parametrize("rate", [110, 125, 140])
def test_a_backlog_that_grows_from_the_start_is_an_incident(rate):
    write({"a": endpoint({"exponential": "10ms"}, concurrency=1)}, duration="100s",
          workload={"arrivals": {"poisson": f"{rate}/s"}, "timeout": "100s"})
    assert command("diagnose", "--observed")["named"] == ["n1"]


@pytest.mark.needs("observability")
@pytest.mark.parametrize("tier", "ac")
def test_a_diagnosis_needs_no_balancer(tier):
    nodes = chain()
    del nodes["lb"]
    write(nodes, network={"latency": "1ms"}, workload={"arrivals": {"poisson": "100/s"}},
          faults=[{"at": "4s", "for": "2s", "fail_requests": tier}])
    assert command("diagnose", "--observed")["named_tiers"] == [tier]


@pytest.mark.needs("observability")
def test_the_spans_of_all_tiers_nest_in_the_trace_of_their_request():
    nodes = pair(endpoint(concurrency=1, calls=[{"to": "c"}]), count=2) | {"c": endpoint()}
    write(nodes, workload=script(1000, 1001, 1002))
    simulator.ballast("export", "--to", "otlp", "s.json")
    exported = json.loads(pathlib.Path("results/export/otlp.json").read_text())
    spans = {span["spanId"]: span for resource in exported["resourceSpans"]
             for scope in resource["scopeSpans"] for span in scope["spans"]}
    traces = [span["traceId"] for span in spans.values()]
    # A trace has its root, and a client's and a server's span for each of five requests.
    assert [traces.count(each) for each in set(traces)] == [11] * 3
    for span in spans.values():
        parent = spans.get(span.get("parentSpanId"), span)
        assert parent["startTimeUnixNano"] <= span["startTimeUnixNano"]
        assert span["endTimeUnixNano"] <= parent["endTimeUnixNano"]


@pytest.mark.heavy
def test_a_curve_finds_the_bottleneck_two_tiers_down():
    """The pools above it fill up as well. Two calls of 10 ms leave a capacity of 50 per second."""
    others = {name: endpoint("1ms") for name in "xy"}
    write({"a": endpoint("1ms", concurrency=8, calls=[{"to": name} for name in "xyb"]), **others,
           "b": endpoint("1ms", concurrency=4, calls=[{"to": "c", "count": 2}]),
           "c": endpoint("10ms", concurrency=1)}, workload={"arrivals": {"poisson": "20/s"}})
    line, = command("curve", "--seeds", "1")["lines"]
    assert line["capacity"] == pytest.approx(50, rel=0.15)
    assert {"a", "b", "c"} & set(line["bottleneck"].replace(",", "").split()) == {"c"}


def test_the_short_name_of_a_calls_option_is_not_taken_for_the_workloads():
    write(pair())
    simulator.require_error(command("run", "--set", "backoff={}", code=65)["errors"], "ambiguous")
    command("run", "--set", "calls.0.backoff={}")


@pytest.mark.parametrize("lasts, bound, words, code", [
    ("1s", "<20s", [], 0), ("1h", "<8s", [], 3), ("1h", "<20s", [], 2),
    ("3s", "<8s", [], 0), ("3s", "<8s", ["--until", "6s"], 2), ("3s", "<5s", ["--until", "6s"], 3)])
def test_failures_that_go_on_miss_only_a_bound_that_has_passed(lasts, bound, words, code):
    write(pair(), workload={"arrivals": {"periodic": "50/s"}}, expect={"last_failure": bound},
          faults=[{"at": "4s", "for": lasts, "fail_requests": "b"}])
    command("run", *words, code=code)


def test_a_connection_becomes_idle_after_its_job_was_cancelled():
    """The request is hedged, so one endpoint answers it and the other one gets a cancellation."""
    run = Run({"lb": balancer("web", keepalive=4, timeout="5s", hedge={"delay": "50ms"}),
               "web": endpoint("1s", 2, keepalive_timeout="200ms")}, trace="full")
    assert [record["node"] for record in run.lines("trace.jsonl")
            if (record["what"], record.get("timer")) == ("fired", "idle")] == ["n2", "n3"]
