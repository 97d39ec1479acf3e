"""Opens exported events, histories and spans with their consumers, and compares with the run."""
import collections
import http.client
import json
import os
import re
import shlex
import shutil
import socket
import subprocess
import sys
import unittest
from time import sleep

import pytest

from commands import MS, SMALL, StormCase
from simulator import ROOT

CLOJURE = "/usr/share/java/clojure.jar"
OTEL_TUI = shutil.which("otel-tui") or shutil.which(f"{ROOT}/build/tools/otel/bin/otel-tui")


class Case(StormCase):
    def export(self, to, *words):
        shown = self.ballast("export", "--to", to, *words, "--json").stdout
        return self.folder / json.loads(shown)["file"]


def deliveries(trace):
    """The records of sending and of arrival, for each copy of a message."""
    sent = {r["message"]: r for r in trace if r["what"] == "sent"}
    return [(sent[r["message"]], r) for r in trace
            if r["what"] == "received" and r["message"] in sent]


class Files(Case):
    def test_the_limit_takes_either_end(self):
        trace = self.trace()
        later = sum(record["time"] >= 400 * MS for record in trace)
        for words, records, left_out in [
                ("", len(trace), 0), ("--limit 7", 7, len(trace) - 7),
                ("--from 400ms --limit 7", 7, later - 7),
                ("--until 400ms", sum(record["time"] <= 400 * MS for record in trace), 0)]:
            said = json.loads(self.command(f"export --to perfetto run {words} --json", 0))
            self.assertEqual((said["records"], said.get("left_out", 0)), (records, left_out))
        # Only --from makes the limit keep the first records, so that a later end changes nothing.
        for start, keeps_first in ([], False), (["--from", "400ms"], True):
            early, late = (self.export("perfetto", "run", *start, "--limit", 7,
                                       "--until", end).read_bytes() for end in ("600ms", "700ms"))
            self.assertEqual(early == late, keeps_first)

    def test_edn_is_judged_like_the_history_of_the_run(self):
        self.trace()
        file = self.export("edn", "run")
        check = "check", "--model", "cas-register"
        self.assertEqual(self.ballast(*check, file).stdout.splitlines()[0],
                         self.ballast(*check, "run").stdout.splitlines()[0])
        text = file.read_text()
        self.assertNotRegex(text, ":type :ok.*:applied false")
        file.write_text(text.replace(":applied false", ":applied true"))
        self.ballast(*check, file, code=1)

    def test_mistakes(self):
        self.write("theirs", "{:index 0, :type :invoke}")
        for words, code, error, *values in [
                ("edn --from 1ms", 64, "conflict", "--from"),
                ("edn --out theirs", 73, "would_overwrite", "theirs"),
                ("zipkin --limit 5", 64, "conflict", "--limit", "perfetto"),
                ("edn --request 5", 64, "conflict", "--request", "otlp"),
                ("perfetto --from 9s", 2, "no_data")]:
            self.command_error(f"export bug.json --to {words}", code, error, *values)


@pytest.mark.long
class Consumers(Case):
    def perfetto(self, *words):
        """Returns the events of each track as (time, type, name or value), and the flows."""
        with self.export("perfetto", *words).open("rb") as file:
            text = self.tool("protoc", f"-I{ROOT}/tests/extensions/observability", "--decode=Trace",
                             "perfetto_subset.proto", stdin=file)
        self.assertIsNone(re.search(r"\n *\d+(:| {)", text), "a field is not in the schema")
        names, tracks, begun, flows = {}, collections.defaultdict(list), {}, []
        for packet in text.split("packet {")[1:]:
            pairs = re.findall(r'^ {2,4}(\w+): "?(.*?)"?$', packet, re.M)
            p = dict(pairs)
            if "uuid" in p:
                names[p["uuid"]] = p["name"]
                continue
            track, time = names[p["track_uuid"]], int(p["timestamp"])
            tracks[track].append((time, p["type"], p.get("name", p.get("counter_value"))))
            begun.update({value: (track, time) for key, value in pairs if key == "flow_ids"})
            if "terminating_flow_ids" in p:
                flows.append((*begun.pop(p["terminating_flow_ids"]), track, time))
        return tracks, flows

    def test_protoc_reads_messages_and_faults(self):
        trace = [r for r in self.trace() if r["time"] >= 420 * MS]
        tracks, flows = self.perfetto("run", "--from", "420ms")
        self.assertEqual(flows, [(a["node"], a["time"], b["node"], b["time"])
                                 for a, b in deliveries(trace)])
        cut, = (track[len("n1 "):] for track in tracks if re.fullmatch("n1 cut.* n2", track))
        for name, begin, end in [("down", trace[0]["time"], 500), (cut, 550 * MS, 630),
                                 ("slow_disk", 670 * MS, 690)]:
            self.assertEqual(tracks["n1 " + name],
                             [(begin, "SLICE_BEGIN", name), (end * MS, "SLICE_END", None)])

    def test_protoc_reads_states_and_the_violation(self):
        trace = self.trace("bug.json")
        tracks, _ = self.perfetto("run")
        self.assertEqual(tracks["violation"],
                         [(trace[-1]["time"], "INSTANT", "vote_once_per_term")])
        stood = next(r["time"] for r in trace if (r["node"], r["what"]) == ("n1", "fired"))
        self.assertEqual(tracks["n1 term"], [(0, "COUNTER", "0"), (stood, "COUNTER", "1")])
        self.assertIn((stood, "SLICE_BEGIN", "candidate"), tracks["n1 role"])
        self.assertIn((187 * MS, "SLICE_END", None), tracks["n3 role"])

    def test_transactions_keep_their_anomaly(self):
        node = shlex.join([sys.executable, "-S",
                           f"{ROOT}/tests/extensions/programs/maelstrom/node.py",
                           "txn-list-append", "memory"])
        self.write("txn.json", json.dumps({**SMALL, "nodes": {"server": {
            "count": 2, "program": node, "protocol": "maelstrom",
            "config": {"workload": "txn-list-append"}}}}))
        file = self.export("edn", "txn.json", "--allow-programs")
        self.assertRegex(file.read_text(), r":f :txn, :value \[\[:append \d")
        self.ballast("check", file, "--model", "list-append", code=1)


@pytest.mark.nightly
class Clojure(Case):
    @unittest.skipUnless(os.path.exists(CLOJURE), "no libclojure-java")
    def test_the_reader_that_jepsen_uses(self):
        self.trace()
        lines = map(json.loads, (self.folder / "run/history.jsonl").read_text().splitlines())
        shown = self.tool("java", "-cp", CLOJURE, "clojure.main", "-e", """
            (doseq [op (map clojure.edn/read-string (line-seq (java.io.BufferedReader. *in*)))]
              (prn (:process op) (:f op) (:time op)))
            """, input=self.export("edn", "run").read_text())
        self.assertEqual(shown.splitlines(), ["{process} :{f} {time}".format(**op) for op in lines])


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def ask(port, path, body=None):
    """Returns the status and the text that answer a GET, or a POST of `body`."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    try:
        connection.request("POST" if body else "GET", path, body,
                           {"Content-Type": "application/json"})
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    finally:
        connection.close()


@unittest.skipUnless(OTEL_TUI, "no otel-tui; scripts/setup --collector installs it")
@pytest.mark.nightly
class Collector(Case):
    """The OpenTelemetry Collector inside otel-tui, on its standard ports."""
    ZIPKIN, OTLP, METRICS = PORTS = 9411, 4318, 8888

    def setUp(self):
        super().setUp()
        if any(map(listens, self.PORTS)):
            self.skipTest(f"one of the ports {self.PORTS} is in use")
        log = self.folder / "collector.txt"
        with log.open("w") as file:
            # In a new session, the viewer cannot take over the user's terminal.
            collector = subprocess.Popen(
                [OTEL_TUI, "--enable-zipkin", "--host", "127.0.0.1", "--grpc", "0"], env={},
                stdin=subprocess.DEVNULL, stdout=file, stderr=file, start_new_session=True)
        self.addCleanup(collector.wait)
        self.addCleanup(collector.kill)
        for _ in range(600):
            self.assertIsNone(collector.poll(), log.read_text())
            if all(map(listens, self.PORTS)):
                return
            sleep(0.1)
        self.fail(f"the collector does not listen after 60 s: {log.read_text()}")

    def accepts_every_span(self, to, port, path):
        shown = json.loads(self.command(f"export --to {to} storm.json --out spans.json --json", 0))
        ours = shown["spans"]
        self.assertGreater(ours, 100)
        body = (self.folder / "spans.json").read_bytes()
        # The broken file is still JSON, but one id is not hexadecimal.
        broken = re.sub(rb'("traceId": ?").', rb"\1x", body, count=1)
        self.assertEqual(ask(port, path, broken)[0], 400)
        subprocess.run(shown["load"], shell=True, check=True, cwd=self.folder)
        theirs = re.findall(r"^otelcol_receiver_accepted_spans\S* (\d+)$",
                            ask(self.METRICS, "/metrics")[1], re.M)
        self.assertEqual(sum(map(int, theirs)), ours)
        (self.folder / "spans.json").write_bytes(broken)
        refused = subprocess.run(shown["load"], shell=True, check=False, cwd=self.folder)
        self.assertNotEqual(refused.returncode, 0)

    def test_zipkin(self):
        self.accepts_every_span("zipkin", self.ZIPKIN, "/api/v2/spans")

    def test_otlp(self):
        self.accepts_every_span("otlp", self.OTLP, "/v1/traces")
