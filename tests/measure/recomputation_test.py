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


def latency_metrics(endings, timeout):
    good = [each.duration for each in endings if each.outcome == "ok"]
    bad = [max(timeout, each.duration) for each in endings if each.outcome != "ok"]
    latencies = sorted(good + bad)
    metrics = {"failed": pytest.approx(len(bad) / len(latencies), abs=1e-6),
               "mean_ns": sum(latencies) // len(latencies), "max_ns": latencies[-1]}
    for name, thousandths in ("p50_ns", 500), ("p99_ns", 990), ("p999_ns", 999):
        rank = math.ceil(thousandths * len(latencies) / 1000)
        metrics[name] = pytest.approx(latencies[rank - 1], rel=1 / 128)
    return metrics


def time_covered(request, requests, crashes, end):
    """Returns the time until the session's next request, its client's crash, or the end."""
    session = request.call["client"], request.call["session"]
    starts = [each.start for each in requests if each.call["index"] > request.call["index"]
              and (each.call["client"], each.call["session"]) == session]
    downs = [time for node, time in crashes if node == session[0] and time >= request.end]
    return min([end, *starts[:1], *downs]) - request.start


def availability(requests, endings, workload, trace, end):
    """`endings` are the same requests in a longer run, in which all of them end."""
    limit = nanoseconds(workload["latency_limit"])
    crashes = crashes_in(trace)
    good = counted = 0
    for request, ending in zip(requests, endings):
        is_closed = "closed" in workload["arrivals"]
        weight = time_covered(request, requests, crashes, end) if is_closed else 1
        counted += weight * (ending.outcome != "abandoned")
        good += weight * (ending.outcome == "ok" and ending.duration <= limit)
    return good / counted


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


def longest_outage(requests, end):
    ends = [end, *(each.end for each in requests if each.outcome == "ok")]
    return max(outage_before(moment, requests)[0] for moment in ends)


def down_since(moment, requests):
    downtime, last = outage_before(moment, requests)
    if not last or (last.outcome == "abandoned" and last.end <= moment):
        return moment
    return min(last.end, moment) - downtime


def lost_writes(requests):
    def written(write):
        return write.call["value"][1] if write.call["f"] == "cas" else write.call["value"]
    changes, reads = collections.defaultdict(list), collections.defaultdict(list)
    for each in requests:
        answer = each.answer or {}
        may_have_effect = answer.get("type") != "fail" and (
            answer.get("applied", True) or each.call["f"] == "delete")
        if each.call["f"] != "read" and may_have_effect:
            changes[each.call["key"], written(each)].append(each)
        elif each.call["f"] == "read" and each.outcome == "ok":
            reads[each.call["key"]].append(each)

    def misses(read, write):
        """Whether every write that could explain the read was over before this one began."""
        return all(each.outcome == "ok" and each.end < write.start or each.start > read.end
                   for each in changes.get((read.call["key"], read.answer["value"]), []))

    def is_lost(write):
        of_key = reads[write.call["key"]]
        seen = [read.start for read in of_key if read.answer["value"] == written(write)]
        last_seen = max([write.end, *seen])
        return any(read.start > last_seen and misses(read, write) for read in of_key)
    return sum(each.outcome == "ok" and each.answer.get("applied", True) and is_lost(each)
               for some in changes.values() for each in some)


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


def failover_time(failovers, writes, trace, end):
    first_election = min(each["time"] for each in trace if each.get("name") == "elected")
    before = max(0, first_election - writes[0].start) if writes else 0
    successes = sorted(each.end for each in writes if each.outcome == "ok")
    first, *later = (outage_before(moment, writes)[0] for moment in [*successes, end])
    return max(longest_stretch(failovers) or 0, first - before, *later)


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
    workload, end = scenario["workload"], summary["time"]
    trace = lines_of("trace.jsonl")[1:]
    requests = read_requests(trace, end)
    successes = sum(each.outcome == "ok" for each in requests)
    writes = [each for each in requests if each.call["f"] not in ("read", "work")]
    has_read = any(each.call["f"] == "read" and each.outcome == "ok" for each in requests)
    messages = sum(each["what"] == "sent" for each in trace)
    leaders = Leaders(scenario["nodes"])
    failovers = list(leaders.failovers(trace, end, [requests, writes]))
    longer = everyday.run(scenario | {"duration": f"{end + nanoseconds(workload['timeout'])}ns"},
                          trace="facts")
    endings = read_requests(trace, longer["time"])[:len(requests)]
    expected = latency_metrics(endings, nanoseconds(workload["timeout"])) | {
        "throughput": pytest.approx(1e9 * successes / (end - nanoseconds(workload["start"])),
                                    abs=1e-3),
        "availability": pytest.approx(availability(requests, endings, workload, trace, end),
                                      abs=1e-6) if workload["latency_limit"] else None,
        "longest_outage_ns": longest_outage(requests, end),
        "write_outage_ns": longest_outage(writes, end) if writes else None,
        "last_failure_ns": max((min(each.end, end) for each in endings if each.outcome != "ok"),
                               default=0),
        "failover_time_ns": failover_time(failovers, writes or requests, trace, end)
        if leaders.elections else None,
        "catch_up_time_ns": catch_up_time(trace, summary, leaders.members, scenario["nodes"]["db"]),
        "elections": leaders.elections if leaders.elections or leaders.candidacies else None,
        "lost_writes": lost_writes(requests) if has_read else None,
        "messages_per_operation": pytest.approx(messages / successes) if successes else None}
    assert {name: summary["metrics"].get(name) for name in expected} == expected
    if not scenario["faults"]:
        assert not expected["lost_writes"]
