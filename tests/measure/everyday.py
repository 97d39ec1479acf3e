"""Random scenarios for the oracles of the metrics: correct services under ordinary faults.

BALLAST_SCENARIOS sets how many each oracle takes, and BALLAST_FIRST the number of the first one.
"""
import json
import os
import pathlib
import random
import re

from simulator import ballast

FIRST = int(os.environ.get("BALLAST_FIRST", 1))
NUMBERS = range(FIRST, FIRST + int(os.environ.get("BALLAST_SCENARIOS", 36)))
PARTS = "raft", "multi_paxos", "viewstamped_replication", "epaxos", "replication", "balancing"
CONSENSUS = ["raft", "multi_paxos", "viewstamped_replication"]
UNITS = {"ns": 1, "us": 10**3, "ms": 10**6, "s": 10**9, "m": 60 * 10**9, "h": 3600 * 10**9}
DURATION = r"([\d.]+)(ns|us|ms|s|m|h)"


def nanoseconds(text):
    number, unit = re.fullmatch(DURATION, text).groups()
    return round(float(number) * UNITS[unit])


def draw_nodes(chance):
    """The group "db" comes first. It may have a monitor, and may stand behind the balancer "lb"."""
    algorithm = chance.choice([*CONSENSUS, "raft", "epaxos", "quorum_store",
                               "replica", "replica", "endpoint", "endpoint"])
    db = {"count": chance.choice([3, 3, 5]), "algorithm": algorithm}
    nodes = {"db": db}
    if algorithm == "endpoint":
        service = chance.choice(["5ms", "20ms"])
        db["config"] = {"service": {"exponential": service}, "concurrency": 4}
    if algorithm == "replica":
        db["config"] = {
            "scheme": chance.choice(["asynchronous", "synchronous", "chain", "in_sync_replicas"])}
        nodes["watch"] = {"algorithm": "replica_monitor", "config": {"replicas": "db"}}
    if algorithm == "endpoint" or chance.random() < 0.2:
        config = chance.choice([{}, {"like": "haproxy"}, {"like": "nginx"}])
        nodes["lb"] = {"algorithm": "balancer", "members": ["db"], "config": config}
    return nodes


def draw_workload(chance, target):
    closed = {"closed": {"sessions": chance.choice([1, 2]), "think": "40ms"}}
    return {"target": target, "clients": chance.choice([1, 3]), "keys": 3,
            "start": chance.choice(["0s", "1s", None]),
            "timeout": chance.choice(["500ms", "2s", "5s"]),
            "latency_limit": chance.choice([None, None, "30ms", "200ms"]),
            "arrivals": chance.choice([{"poisson": "10/s"}, {"poisson": "50/s"}, closed])}


def draw_fault(chance, db):
    leader = "db/leader" if db["algorithm"] in CONSENSUS else 1
    servers = list(range(1, db["count"] + 1))
    majority = servers[:len(servers) // 2 + 1]
    who = chance.choice([leader, leader, leader, chance.choice(servers), majority, "db"])
    action = chance.choice([
        {"crash": who}, {"crash": {"nodes": who, "refuse": True}}, {"pause": who}, {"isolate": who},
        {"disk_stall": who}, {"slow_disk": {"nodes": who, "flush": "400ms"}},
        {"loss": {"rate": chance.choice(["60%", "100%"]), "nodes": who}}, {"drop_outbound": who},
        {"partition": [servers[:len(servers) // 2], servers[len(servers) // 2:]]},
        {chance.choice(["crash", "isolate"]): "c1"}])
    return action | chance.choice([{"for": "80ms"}, {"for": "1s"}, {"for": "2s"}, {}])


def add_tiers_and_gray_failures(played, chance):
    """Gives a group of endpoints a gray failure, and often a dependency."""
    nodes = played["nodes"]
    call = {"retries": chance.choice([0, 2]), "timeout": "1s", "per_try_timeout": "300ms",
            "count": chance.choice([1, 2])}
    tier = {"count": 2, "algorithm": "endpoint", "config": {"service": "5ms", "concurrency": 4}}
    if chance.random() < 0.6:
        nodes["db"]["config"]["calls"] = [{"to": "backend", **call}]
        nodes["backend"] = tier
    victim = chance.choice([1, "db", "backend" if "backend" in nodes else 2])
    share = chance.choice([0.5, 1])
    failure = chance.choice([{"slow_node": {"nodes": victim, "factor": 30}},
                             {"fail_requests": {"nodes": victim, "share": share}}])
    played["faults"].append({"at": "5s", "for": chance.choice(["1s", "2s"]), **failure})


def scenario(number):
    chance = random.Random(number)
    nodes = draw_nodes(chance)
    times = sorted(chance.sample(range(2000, 5000, 100), chance.choice([0, 1, 1, 1, 2, 2, 3])))
    network = {"latency": {"uniform": chance.choice([["500us", "2ms"], ["5ms", "20ms"]])}}
    played = {"name": "everyday", "seed": number, "duration": "8s", "nodes": nodes,
              "network": network | chance.choice([{}, {"transport": "tcp"}]),
              "disk": {"flush": "1ms"},
              "workload": draw_workload(chance, "lb" if "lb" in nodes else "db"),
              "faults": [{"at": f"{at}ms", **draw_fault(chance, nodes["db"])} for at in times]}
    if nodes["db"]["algorithm"] == "endpoint":
        add_tiers_and_gray_failures(played, chance)
    return played


def run(played, trace="none", *words):
    """Runs a scenario into out/, and returns its summary."""
    pathlib.Path("s.json").write_text(json.dumps(played))
    return json.loads(ballast("run", "s.json", "--out", "out", "--trace", trace, "--json", *words,
                              code=(0, 2)).stdout)
