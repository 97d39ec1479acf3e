"""Recomputes every general metric from the history and the trace, by its sentence in the guide.

Nothing here shares code with Ballast. Where that follows events one by one, this looks at whole
lists, so that the two are unlikely to share a mistake.
"""
import collections
import dataclasses
import json
import math
import pathlib
import random

import pytest

import everyday
from catch_up_oracle import catch_up_time
from everyday import nanoseconds

pytestmark = [pytest.mark.area, pytest.mark.needs(*everyday.PARTS)]


@dataclasses.dataclass
class Request:
    call: dict             # The line of its invocation.
    start: int
    end: int               # For an open request, this is the end of the run.
    outcome: str = "open"  # Otherwise "ok", "failed" or "abandoned".
    answer: dict = None

    @property
    def duration(self):
        return self.end - self.start


def lines_of(name):
    return [json.loads(line) for line in pathlib.Path("out", name).read_text().splitlines()]


def crashes_in(trace):
    return {(each["node"], each["time"]) for each in trace if each["what"] == "crashed"}


def read_requests(trace, end):
    crashes = crashes_in(trace)
    requests, by_process = [], {}
    for line in lines_of("history.jsonl"):
        if line["type"] == "invoke":
            by_process[line["process"]] = Request(line, line["time"], end)
            requests.append(by_process[line["process"]])
            continue
        request = by_process[line["process"]]
        request.end, request.answer = line["time"], line
        request.outcome = "ok" if line["type"] == "ok" else "failed"
        if (line["client"], line["time"]) in crashes:
            request.outcome = "abandoned"
    return requests


def latency_metrics(endings):
    """A latency that lands on a failed request is None."""
    good = sorted(each.duration for each in endings if each.outcome == "ok")
    metrics = {"failed": pytest.approx(1 - len(good) / len(endings), abs=1e-6),
               "mean_ns": sum(good) // len(good) if good else None}
    for name, thousandths in ("p50_ns", 500), ("p99_ns", 990), ("p999_ns", 999), ("max_ns", 1000):
        rank = math.ceil(thousandths * len(endings) / 1000)
        metrics[name] = pytest.approx(good[rank - 1], rel=1 / 128) if rank <= len(good) else None
    return metrics


def draw_selection(chance, requests):
    """Returns the tags, each with its text."""
    start = chance.randrange(0, 6000, 250)
    tags = {"operation": "|".join(sorted({chance.choice(requests).call["f"] for _ in range(2)})),
            "client": chance.choice(requests).call["client"],
            "outcome": chance.choice(["ok", "ok", "failed", "timeout|ok"]),
            "from": f"{start}ms", "to": f"{start + chance.randrange(500, 5000, 250)}ms"}
    return {name: tags[name] for name in chance.sample(list(tags), chance.choice([1, 2, 3]))}


def span_of(tags):
    return nanoseconds(tags.get("from", "0s")), nanoseconds(tags.get("to", "24h"))


def has_tags(request, tags):
    reason = request.answer.get("error", {}).get("reason") if request.answer else None
    own = {"operation": {request.call["f"]}, "client": {request.call["client"]},
           "outcome": {"ok"} if request.outcome == "ok" else {"failed", reason}}
    return all(own[name] & set(tags[name].split("|")) for name in own if name in tags)


def is_selected(request, tags):
    return has_tags(request, tags) and span_of(tags)[0] <= request.start < span_of(tags)[1]


def waits_at_start(request, tags, workload):
    return ("closed" in workload["arrivals"] and has_tags(request, tags)
            and request.start < span_of(tags)[0] <= request.end)


def request_metrics(requests, endings, tags, workload, start, end):
    """`endings` are the same requests in a longer run, in which all of them end."""
    chosen = [each for each in endings if is_selected(each, tags)]
    first, last = span_of(tags)
    seconds = (min(last, end) - max(first, start)) / 1e9
    counted = ("ok", "failed", "abandoned") if "outcome" in tags else ("ok",)
    arrived = sum(each.outcome in counted and first <= each.end < last and has_tags(each, tags)
                  for each in requests)
    metrics = latency_metrics(chosen) if chosen else {"failed": None, "p50_ns": None}
    metrics["throughput"] = pytest.approx(arrived / seconds, abs=1e-3) if seconds > 0 else None
    if "outcome" in tags:
        del metrics["failed"]
        return metrics
    return metrics | {
        "last_failure_ns": max((min(each.end, end) for each in chosen if each.outcome != "ok"),
                               default=0)
        if any(is_selected(each, tags) for each in requests) else None}


def selected_outage(requests, tags, workload, moments):
    own = [dataclasses.replace(each, start=max(each.start, span_of(tags)[0])) for each in requests
           if is_selected(each, tags) or waits_at_start(each, tags, workload)]
    others = [dataclasses.replace(each, start=each.end) for each in requests
              if each.outcome == "ok" and has_tags(each, tags) and not is_selected(each, tags)]
    return max(outages(own + others, *moments)) if any(
        each.start <= moments[0] for each in own) else None


def with_selection(key, tags):
    name = key.removesuffix("_ns")
    selection = ",".join(f"{tag}:{text}" for tag, text in tags.items())
    return f"{name}{{{selection}}}{key[len(name):]}" if tags else key


def time_covered(request, requests, crashes, end):
    """Returns the time until the session's next request, its client's crash, or the end."""
    session = request.call["client"], request.call["session"]
    starts = [each.start for each in requests if each.call["index"] > request.call["index"]
              and (each.call["client"], each.call["session"]) == session]
    downs = [time for node, time in crashes if node == session[0] and time >= request.end]
    return min([end, *starts[:1], *downs]) - request.start


def availability(requests, endings, tags, workload, trace, end):
    limit = nanoseconds(workload["latency_limit"])
    crashes = crashes_in(trace)
    good = counted = 0
    for request, ending in zip(requests, endings):
        if not has_tags(ending, tags):
            continue
        first, last = span_of(tags)
        weight = first <= request.start < last
        if "closed" in workload["arrivals"]:
            until = request.start + time_covered(request, requests, crashes, end)
            weight = max(0, min(until, last) - max(request.start, first))
        counted += weight * (ending.outcome != "abandoned")
        good += weight * (ending.outcome == "ok" and ending.duration <= limit)
    return pytest.approx(good / counted, abs=1e-6) if counted else None


def outage_before(moment, requests):
    """Returns the downtime since the last success before the moment, and its last request to end.

    The requests of that time overlap in busy periods. The pause between two of those counts if the
    first ends with a failure and the second has one.
    """
    since = max((each.end for each in requests if each.outcome == "ok" and each.end < moment),
                default=-1)
    periods, busy_until = [], -1
    for each in requests:
        if each.end > since and each.start < moment:
            if each.start >= busy_until:
                periods.append([])
            periods[-1].append(each)
            busy_until = max(busy_until, each.end)
    downtime, last = 0, None
    for period in periods:
        fails = any(each.outcome == "failed" and each.end <= moment for each in period)
        goes_on = fails and last and last.outcome == "failed"
        start = last.end if goes_on else max(since, period[0].start)
        last = max(period, key=lambda each: each.end)
        downtime += min(last.end, moment) - start
    return downtime, last


def outages(requests, end, horizon):
    """Returns each downtime. The last is followed beyond the end, at most up to the horizon."""
    successes = sorted(each.end for each in requests if each.outcome == "ok")
    last = min([horizon, *(time for time in successes if time > end)])
    if not outage_before(end, requests)[0]:
        last = end
    return [outage_before(moment, requests)[0]
            for moment in [*(time for time in successes if time <= end), last]]


def down_since(moment, requests):
    downtime, last = outage_before(moment, requests)
    if not last or (last.outcome == "abandoned" and last.end <= moment):
        return moment
    return min(last.end, moment) - downtime


def lost_writes(requests, end):
    """Each key is written once, and a read of an empty key returns nothing."""
    read = collections.defaultdict(set)
    for each in requests:
        if each.call["f"] == "read" and each.outcome == "ok" and each.start > end:
            read[each.call["key"]].add(each.answer["value"])
    return sum(each.call["f"] == "write" and each.outcome == "ok" and each.end <= end
               and each.call["value"] not in read[each.call["key"]] for each in requests)


def expanded(names):
    """Turns ["n1..n3", "c1"] into single names."""
    for name in names:
        first, _, last = name.partition("..")
        yield from (f"{first[0]}{i}" for i in range(int(first[1:]), int((last or first)[1:]) + 1))


class Leaders:
    """Replays the trace, and asks after each record whether the group "db" has a working leader."""

    def __init__(self, nodes):
        total = sum(group.get("count", 1) for group in nodes.values())
        self.servers = [f"n{i + 1}" for i in range(total)]
        self.members = self.servers[:nodes["db"]["count"]]
        self.has_quorums = nodes["db"]["algorithm"] in everyday.CONSENSUS
        self.terms, self.latest_term, self.candidacies = {}, 0, {}
        self.down, self.elections = set(), 0
        self.frozen, self.dead_links = collections.Counter(), collections.Counter()

    def works(self, node):
        def reached(nodes):
            return [other for other in nodes if other == node
                    or self.dead_links[node, other] + self.dead_links[other, node] == 0]
        if self.frozen[node] or self.terms[node] < self.latest_term:
            return False
        if self.has_quorums:
            running = [each for each in self.members
                       if each not in self.down and not self.frozen[each]]
            return 2 * len(reached(running)) > len(self.members)
        return len(reached(self.servers)) > 1

    def follow(self, record):
        node, what, fields = record["node"], record["what"], record.get("fields", {})
        fact = record["name"] if what == "stated" and node in self.members else None
        if fact == "campaigned":
            self.candidacies[node, fields["term"]] = record["time"]
        if fact == "elected":
            self.terms[node] = fields["term"]
            self.latest_term = max(self.terms.values())
        if fact == "stepped_down" or what == "crashed":
            self.terms.pop(node, None)
        if what == "crashed":
            del self.frozen[node]
            self.down.add(node)
        if what == "booted":
            self.down.discard(node)
        self.frozen[node] += (what == "paused") - (what == "resumed")
        if what in ("cut", "healed") or fields.get("rate") == "1":
            for block in record["links"]:
                self.dead_links.update({(a, b): 1 if what in ("cut", "imposed") else -1
                                        for a in expanded(block["from"])
                                        for b in expanded(block["to"])})

    def failovers(self, trace, end, request_sets):
        """Yields their starts and ends, and counts the elections on the way."""
        leader, last_leader, since = None, None, None
        for record in trace:
            if record["what"] in ("sent", "received", "dropped"):
                continue
            node, fact, now = record["node"], record.get("name"), record["time"]
            if fact == "elected":
                was_leader = self.terms.get(node) == self.latest_term
                stood_again = (node, record["fields"]["term"]) in self.candidacies
                self.elections += stood_again or not was_leader
            self.follow(record)
            working = next(filter(self.works, self.terms), None)
            if working == leader:
                continue
            if leader and fact in ("elected", "stepped_down"):
                stood = self.candidacies.get((node, self.terms.get(node)), now)
                since = max(since, min(stood, *(down_since(now, each) for each in request_sets)))
            elif leader:
                since = now
            if working:
                if last_leader:
                    yield since, now
                last_leader, since = working, now
            leader = working
        if since is not None and not leader:
            yield since, end


def longest_stretch(periods):
    """Periods that touch each other count as one. Returns None if there are none."""
    starts = {}  # by the end
    for start, end in periods:
        starts[end] = starts.get(start, start)
    return max((end - start for end, start in starts.items()), default=None)


def failover_time(failovers, writes, moments):
    return max(longest_stretch(failovers) or 0, *outages(writes, *moments))


@pytest.mark.parametrize("number", everyday.NUMBERS[:12])
def test_the_catch_up_time_follows_from_a_trace_with_snapshots(number):
    chance = random.Random(number)
    algorithm = everyday.CONSENSUS[number % 3]
    db = {"count": 3, "algorithm": algorithm, "config": {
        "snapshot_after" if algorithm == "raft" else "checkpoint_every": chance.choice([3, 10]),
        "snapshot_size": chance.choice([0, 50 << 20]), "trailing_entries": chance.choice([0, 8])}}
    faults = [{"at": "2s", chance.choice(["crash", "isolate"]): 3, "for": "2s"},
              {"at": "5s", **everyday.draw_fault(chance, db)}]
    scenario = everyday.scenario(number) | {
        "nodes": {"db": db}, "workload": everyday.draw_workload(chance, "db"), "faults": faults}
    summary = everyday.run(scenario, trace="facts")
    assert summary["metrics"]["catch_up_time_ns"] == catch_up_time(
        lines_of("trace.jsonl")[1:], summary, ["n1", "n2", "n3"], db)


def test_replicas_that_restart_empty_are_behind_although_nobody_writes():
    summary = everyday.run({
        "duration": "10s", "workload": {"stop": "3s"},
        "nodes": {"db": {"count": 3, "algorithm": "viewstamped_replication"}},
        "faults": [{"at": "5s", "crash": [2, 3], "for": "1s"}]})
    assert summary["metrics"]["catch_up_time_ns"] == 4e9


@pytest.mark.parametrize("number", everyday.NUMBERS)
def test_each_metric_follows_from_the_result_files(number):
    scenario = everyday.scenario(number)
    summary = everyday.run(scenario, trace="messages")
    assert summary["trace"]["left_out"] == 0
    workload, start, end = scenario["workload"], summary["workload_start"], summary["time"]
    trace = lines_of("trace.jsonl")[1:]
    requests = read_requests(trace, end)
    successes = sum(each.outcome == "ok" for each in requests)
    writes = [each for each in requests if each.call["f"] not in ("read", "work")]
    messages = sum(each["what"] == "sent" for each in trace)
    leaders = Leaders(scenario["nodes"])
    failovers = list(leaders.failovers(trace, end, [requests, writes]))
    longer = everyday.run(scenario | {"duration": f"{end + nanoseconds(workload['timeout'])}ns"},
                          trace="facts")
    later = read_requests(trace, longer["time"])
    endings = later[:len(requests)]
    later_writes = [each for each in later if each.call["f"] not in ("read", "work")]
    chance = random.Random(number)
    selections = [{}, *(draw_selection(chance, requests) for _ in range(3))]
    outage_names = [with_selection("longest_outage", tags) for tags in selections
                    if tags and "outcome" not in tags]
    limits = everyday.run(scenario, "none", "--metrics",
                          ",".join(["write_outage", *outage_names])).get("lower_limits", [])

    def moments(name):
        """A lower limit is the downtime until the end of the run."""
        return end, end if name + "_ns" in limits else max([end, *(each.end for each in endings)])

    expected = {
        "write_outage_ns": max(outages(later_writes, *moments("write_outage"))) if writes else None,
        "failover_time_ns": failover_time(failovers, later_writes if writes else later,
                                          moments("write_outage" if writes else "longest_outage"))
        if leaders.elections else None,
        "catch_up_time_ns": catch_up_time(trace, summary, leaders.members, scenario["nodes"]["db"]),
        "elections": leaders.elections if leaders.elections or leaders.candidacies else None,
        "messages_per_operation": pytest.approx(messages / successes) if successes else None}
    for tags in selections:
        metrics = request_metrics(requests, endings, tags, workload, start, end)
        if "outcome" not in tags:
            metrics["longest_outage_ns"] = selected_outage(
                later, tags, workload, moments(with_selection("longest_outage", tags)))
        if workload["latency_limit"]:
            metrics["availability"] = availability(requests, endings, tags, workload, trace, end)
        expected |= {with_selection(key, tags): value for key, value in metrics.items()}
    asked = ",".join(key.removesuffix("_ns") for key in expected if "{" in key)
    measured = everyday.run(scenario, "none", "--metrics", asked)
    assert measured["fingerprint"] == summary["fingerprint"]
    assert {name: measured["metrics"].get(name) for name in expected} == expected


@pytest.mark.parametrize("number", everyday.NUMBERS[:12])
def test_the_lost_writes_follow_from_the_final_reads(number):
    chance = random.Random(number)
    scheme = chance.choice(["asynchronous", "asynchronous", "synchronous"])
    summary = everyday.run({
        "seed": number, "duration": "5s", "workload": {"target": "db", "clients": 2},
        "nodes": {"db": {"count": 3, "algorithm": "replica", "config": {"scheme": scheme}},
                  "watch": {"algorithm": "replica_monitor", "config": {"replicas": "db"}}},
        "faults": [{"at": f"{chance.randrange(1000, 2000)}ms", "partition": [[1], [2, 3]],
                    "for": "1s"}, {"at": "2s", "crash": 1, "for": "1s"}], "check": ["agreement"]},
        "facts", "--metrics", "lost_writes")
    assert "lost_writes" not in summary.get("lower_limits", [])
    lost = lost_writes(read_requests([], summary["time"]), summary["measured_until"])
    assert summary["metrics"]["lost_writes"] == lost
    assert scheme == "asynchronous" or lost == 0
