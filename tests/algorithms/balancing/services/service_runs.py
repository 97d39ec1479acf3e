"""Builds and runs scenarios whose services call each other."""
import csv
import json
import pathlib

import simulator

MS = 1_000_000


def endpoint(service="10ms", count=1, concurrency=1000, **config):
    return {"algorithm": "endpoint", "count": count,
            "config": {"service": service, "concurrency": concurrency, **config}}


def balancer(member, **config):
    return {"algorithm": "balancer", "members": [member], "config": config}


def write(nodes, **more):
    """Writes s.json. By default, one request arrives at 1 s, and messages take no time."""
    usual = {"duration": "10s", "network": {"latency": "0s"},
             "workload": {"script": [{"at": "1s", "work": {}}]}}
    pathlib.Path("s.json").write_text(json.dumps({**usual, "nodes": nodes, **more}))


def command(verb, *words, code=0):
    return json.loads(simulator.ballast(verb, "s.json", "--json", *words, code=code).stdout)


class Run:
    """A run that violates nothing. It may be inconclusive, because no request need succeed."""

    def __init__(self, nodes, trace="facts", **more):
        write(nodes, **more)
        self.summary = command("run", "--out", "out", "--trace", trace, "--allow-programs",
                               code=(0, 2))
        self.metrics = self.summary["metrics"]
        self.tiers = {row["tier"]: row for row in self.summary.get("tiers", [])}

    @staticmethod
    def lines(name):
        return [json.loads(line) for line in pathlib.Path("out", name).read_text().splitlines()]

    def requests(self):
        """Returns (begin, end, succeeded) for the ended requests, in nanoseconds and in order."""
        begun, ended = {}, []
        for line in self.lines("history.jsonl"):
            if line["type"] == "invoke":
                begun[line["process"]] = line["time"]
            else:
                ended.append((begun[line["process"]], line["time"], line["type"] == "ok"))
        return sorted(ended)

    def records(self, what, name):
        return [record for record in self.lines("trace.jsonl")[1:]
                if (record["what"], record.get("name")) == (what, name)]

    @staticmethod
    def intervals(tier):
        with open("out/tiers.csv", encoding="utf-8") as file:
            return [{key: int(value) for key, value in row.items() if key != "tier"}
                    for row in csv.DictReader(file) if row["tier"] == tier]
