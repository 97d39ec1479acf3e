"""Spans, critical paths and metrics, against the files of the same run and known delays."""
import collections
import json
import re

import pytest

import simulator
from simulator import ROOT, call

JSON = ("--json",)
EPOCH, MS = 1_577_836_800 * 10**9, 10**6
SERVER, CLIENT, PRODUCER, CONSUMER = 2, 3, 4, 5
RAFT = {"name": "traced", "seed": 1, "duration": "1s",
        "nodes": {"server": {"count": 3, "algorithm": "raft"}},
        "network": {"latency": "2ms"}, "disk": {"flush": "5ms"},
        "workload": {"clients": 2, "arrivals": {"poisson": "40/s"}}}
STORM = {"network": {"latency": {"uniform": ["1ms", "9ms"]}, "loss": "5%", "duplicate": "10%"},
         "faults": [{"at": "500ms", "crash": {"nodes": "leader"}, "for": "100ms"}]}
SKEW = {"clock": {"offset": ["-50ms", "50ms"]}}
Span = collections.namedtuple("Span", "trace parent kind name node start end tags error")


def attributes(owner):
    return {each["key"]: each["value"]["stringValue"] for each in owner["attributes"]}


def truth(span):
    return int(span.tags["ballast.true_start_ns"]), int(span.tags["ballast.true_end_ns"])


class Case(simulator.Case):
    def given(self, **changes):
        (self.folder / "s.json").write_text(json.dumps({**RAFT, **changes}))

    def recorded(self, name):
        self.ballast("run", "s.json", "--out", "run")
        return list(map(json.loads, (self.folder / "run" / name).read_text().splitlines()))

    def export(self, to, *words):
        shown = json.loads(self.ballast("export", "--to", to, "s.json", *JSON, *words).stdout)
        return (self.folder / shown["file"]).read_text()

    def batches(self, to, *words):
        shown = json.loads(self.ballast("export", "--to", to, "s.json", *JSON, *words).stdout)
        return [json.loads((self.folder / path).read_text())
                for path in shown.get("batches", [shown["file"]])]

    def spans(self, *words):
        return {s["spanId"]: Span(s["traceId"], s.get("parentSpanId"), s["kind"], s["name"],
                                  attributes(host["resource"])["host.name"],
                                  int(s["startTimeUnixNano"]) - EPOCH,
                                  int(s["endTimeUnixNano"]) - EPOCH, attributes(s), s.get("status"))
                for batch in self.batches("otlp", *words) for host in batch["resourceSpans"]
                for s in host["scopeSpans"][0]["spans"]}

    def path(self, *words):
        found = json.loads(
            self.ballast("diagnose", "--critical-path", "s.json", *JSON, *words).stdout)
        now = found["start_ns"]
        for part in found["path"]:
            self.assertEqual(part["start_ns"], now)
            self.assertGreater(part["duration_ns"], 0)
            now += part["duration_ns"]
        self.assertEqual(now, found["start_ns"] + found["duration_ns"])
        return found

    def check_trees(self, spans):
        roots = [s.trace for s in spans.values() if not s.parent]
        self.assertCountEqual(roots, {s.trace for s in spans.values()})
        for span in (s for s in spans.values() if s.parent):
            parent = spans[span.parent]
            self.assertEqual(parent.trace, span.trace)
            self.assertLessEqual(span.start, span.end)
            self.assertLessEqual(truth(parent)[0], truth(span)[0])
            if span.kind in (SERVER, CONSUMER):
                self.assertEqual((parent.kind, parent.node, parent.tags["peer.service"]),
                                 (CLIENT if span.kind == SERVER else PRODUCER,
                                  span.tags["peer.service"], span.node))
            elif span.kind in (CLIENT, PRODUCER):
                self.assertEqual(parent.node, span.node)


class Spans(Case):
    def test_traces_are_trees_and_each_call_counts_once(self):
        self.given(**STORM)
        spans, records = self.spans(), self.recorded("trace.jsonl")
        self.check_trees(spans)
        self.check_trees(self.spans("--from", "410ms", "--until", "900ms"))
        for what, kinds in ("sent", (CLIENT, PRODUCER)), ("received", (SERVER, CONSUMER)):
            calls = {r["message"]: (r["node"], r["peer"]) for r in records
                     if r["what"] == what and r["name"] == "Request"}
            self.assertCountEqual(calls.values(), [
                (s.node, s.tags["peer.service"]) for s in spans.values()
                if s.kind in kinds and s.name == "Request"])
        self.assertLessEqual({"timer election", "Request (duplicate)"},
                             {s.name for s in spans.values()})
        self.assertTrue(any(s.error and "ballast.dropped" in s.tags for s in spans.values()))

    def test_a_server_joins_its_client_with_the_id_of_the_parent(self):  # Zipkin 1745
        self.given(**STORM)
        spans = [span for batch in self.batches("zipkin") for span in batch]
        owners = {s["id"]: s for s in spans if not s.get("shared")}
        servers = [s for s in spans if s.get("kind") == "SERVER"]
        self.assertTrue(servers)
        self.assertEqual(len(owners) + len({s["id"] for s in servers}), len(spans))
        for span in servers:
            client = owners[span["id"]]
            self.assertEqual((client["kind"], client["parentId"], client["remoteEndpoint"]),
                             ("CLIENT", span["parentId"], span["localEndpoint"]))
        for span in spans:
            self.assertRegex(span["traceId"] + " " + span["id"], "^[0-9a-f]{32} [0-9a-f]{16}$")
            self.assertEqual(owners[span.get("parentId", span["id"])]["traceId"], span["traceId"])
            self.assertGreaterEqual(span["duration"], 1)
            self.assertEqual(span["timestamp"],
                             (EPOCH + int(span["tags"]["ballast.true_start_ns"])) // 1000)

    def test_right_clocks_need_no_correction(self):
        self.given(**STORM)
        self.assertEqual(self.spans(), self.spans("--correct-clocks"))

    def test_the_correction_keeps_durations_and_the_truth(self):  # Jaeger 8167, 787
        self.given(**SKEW)
        wrong, corrected = self.spans(), self.spans("--correct-clocks")
        offsets = {(s.node, s.start - truth(s)[0]) for s in wrong.values()}
        self.assertEqual(len(offsets), 5)
        for spans, early in (wrong, True), (corrected, False):
            self.assertEqual(early, any(s.parent and s.start < spans[s.parent].start
                                        for s in spans.values()))
        for key, span in corrected.items():
            shift = int(span.tags.pop("ballast.corrected_by_ns", 0))
            self.assertEqual(span._replace(start=span.start - shift, end=span.end - shift),
                             wrong[key])
            if span.kind == SERVER and shift and not corrected[span.parent].error:
                self.assertEqual(span.start - corrected[span.parent].start, 2 * MS)

    def test_sampling_keeps_whole_traces(self):  # OpenTelemetry: contrib 14760, Python 1394
        self.given(network={"latency": {"uniform": ["1ms", "9ms"]}, "loss": "5%"})
        spans = self.spans()
        slow = {s.trace: s.end for s in spans.values()
                if "ballast.request" in s.tags and s.end - s.start > 30 * MS}
        kept = self.spans("--slower-than", "30ms")
        self.assertEqual(kept, {key: s for key, s in spans.items() if s.trace in slow})
        self.assertLess(len(kept), len(spans))
        self.assertTrue(any(s.end > slow[s.trace] for s in kept.values()))
        self.assertEqual(len({s.trace for s in self.spans("--request", 3).values()}), 1)

    def test_a_queued_job_stays_in_its_trace(self):
        scenario = json.loads((ROOT / "scenarios/balancing/random.json").read_text())
        self.given(**{key: scenario[key] for key in ("nodes", "workload")}, duration="200ms")
        spans = self.spans()
        self.check_trees(spans)
        self.assertFalse({"Done", "Response"} & {s.name for s in spans.values()})
        self.assertEqual([part["what"] for part in self.path()["path"]],
                         ["Request", "Request", "timer done", "Response", "Response"])

    def test_each_attempt_lasts_as_long_as_the_server_works_on_it(self):
        call = {"to": "back", "retries": 2, "per_try_timeout": "250ms", "timeout": "2s"}
        for workers, lengths in (3, [600, 600, 600]), (1, [600, 950, 1300]):
            self.given(duration="3s", workload={"script": [{"at": "1ms", "work": 1}]}, nodes={
                "front": {"algorithm": "endpoint", "config": {"service": "1ms", "calls": [call]}},
                "back": {"algorithm": "endpoint",
                         "config": {"service": "600ms", "concurrency": workers}}})
            served = [s for s in self.spans().values() if (s.node, s.kind) == ("n2", SERVER)]
            for span, length in zip(served, lengths, strict=True):
                self.assertAlmostEqual((span.end - span.start) / MS, length, delta=60)

    def test_many_spans_come_in_batches_that_replace_the_earlier_ones(self):
        self.given(duration="4s")
        for words, many in ("", True), ("--request 0", False):
            shown = self.command_json(f"export --to zipkin s.json --out z.json {words}", 0)
            batches = [json.loads(path.read_text()) for path in self.folder.glob("z*.json")]
            self.assertEqual(len(batches) > 1, many)
            self.assertEqual(sum(map(len, batches)), shown["spans"])
            self.assertLessEqual(max(map(len, batches)), 1000)

    def test_mistakes_are_explained(self):
        self.given()
        (self.folder / "mine").write_text("[1]")
        self.command_error("export s.json --to zipkn", 64, "unknown_name", suggestion="zipkin")
        for words, code, error, *values in [
                ("otlp --request 999", 64, "wrong_value", "--request", "999", " 0 "),
                ("otlp --from 2s --until 1s", 64, "wrong_value", "--until", "2s"),
                ("otlp --from 9s", 2, "no_data"),
                ("openmetrics --correct-clocks", 64, "conflict", "--correct-clocks", "otlp"),
                ("zipkin --out mine", 73, "would_overwrite", "mine")]:
            self.command_error(f"export s.json --to {words}", code, error, *values)
        self.recorded("trace.jsonl")
        self.ballast("export", "--to", "otlp", "run")
        resolved = self.folder / "run/scenario.resolved.json"
        resolved.write_text(resolved.read_text().replace('"2ms"', '"3ms"'))
        (self.folder / "run/trace.jsonl").unlink()
        self.ballast("export", "--to", "otlp", "run", code=4)


class Paths(Case):
    def delays(self, *faults):
        self.given(**SKEW, faults=faults, workload={
            "clients": 1, "start": "0s", "arrivals": {"periodic": "5/s"},
            "operations": {"write": 1}})
        return [(p["delay"], p["duration_ns"] / MS) for p in self.path("--request", 3)["path"]]

    def test_known_delays(self):
        hop, flush = ("network", 2), ("disk", 5)
        self.assertEqual(self.delays(), [hop, flush, hop, flush, hop, hop])
        pause = {"pause": {"nodes": "leader"}, "for": "20ms"}
        self.assertEqual(self.delays({"at": "801ms", **pause})[:3], [hop, ("stalled", 19), flush])
        self.assertEqual(self.delays({"at": "803ms", **pause})[:3],
                         [hop, ("disk", 1), ("stalled", 20)])

    def test_the_parts_add_up_to_the_latency_in_the_history(self):
        self.given(**STORM)
        history = self.recorded("history.jsonl")
        for number, begun in enumerate(line for line in history if line["type"] == "invoke"):
            found = self.path("--request", number)
            self.assertEqual(found["start_ns"], begun["time"])
            ends = [line["time"] for line in history[begun["index"] + 1:]
                    if line["process"] == begun["process"]]
            if ends:
                self.assertEqual(found["duration_ns"], ends[0] - begun["time"])
            else:
                self.assertEqual(found["outcome"], "unfinished")
            place = begun["client"]
            for part in found["path"]:
                self.assertEqual(part["node"], place)
                place = part.get("peer", place)
            self.assertEqual(place, begun["client"])


@pytest.mark.needs_tool("promtool", "--promtool")
@pytest.mark.long
class Metrics(Case):
    def test_prometheus_stores_every_sample(self):
        self.given(**STORM, **SKEW)
        text = self.export("openmetrics")
        call("promtool", "tsdb", "create-blocks-from", "openmetrics",
             "results/export/metrics.om")
        (self.folder / "data/wal").mkdir()
        stored = call("promtool", "tsdb", "dump", "data").stdout.splitlines()
        self.assertEqual(len(stored), len(re.findall("^ballast_", text, re.M)))
        last = {series: float(value) for series, value, _ in (s.rsplit(" ", 2) for s in stored)}
        records = self.recorded("trace.jsonl")
        for name, wanted in [
                ("messages_sent_total", lambda r: r["what"] == "sent"),
                ("elections_total", lambda r: r.get("name") == "elected"),
                ("seconds_count", lambda r: r.get("fields", {}).get("outcome") == "ok")]:
            self.assertEqual(sum(value for series, value in last.items() if name in series),
                             sum(map(wanted, records)))
        # The linter reads Prometheus' older format: one point, and counters named with _total.
        scrape = "".join(line.removesuffix(" 1577836801.000") + "\n" for line in text.splitlines()
                         if line.startswith("#") or line.endswith(" 1577836801.000"))
        scrape = re.sub(r" counter\n(# HELP \w+)", r"_total counter\n\1_total", scrape)
        call("promtool", "check", "metrics", input=scrape)
