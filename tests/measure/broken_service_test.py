"""Breaks a whole service for a known share of a run. No bound that a user would write to catch that
may be met. Nothing here knows how Ballast defines its metrics.

BALLAST_SCENARIOS sets how many scenarios this takes, and BALLAST_FIRST the number of the first.
"""
import dataclasses
import json
import pathlib
import random
import shutil

import pytest

import everyday
from simulator import ABSENT, ROOT, ballast

pytestmark = [pytest.mark.area, pytest.mark.needs(*everyday.PARTS, "programs"),
              pytest.mark.parametrize("number", everyday.NUMBERS)]

START, END = 2, 14  # The workload runs between these seconds.
# An HTTP store that flushes each write. Its first member claims to lead.
SERVER = """import os, socket, sys
if sys.argv[1] == "1": print("became leader", flush=True)
listener, file = socket.create_server(("0.0.0.0", 80)), os.open("/data", os.O_CREAT | os.O_WRONLY)
while True:
    try:
        with listener.accept()[0] as client:
            client.settimeout(0.1)
            os.write(file, client.recv(999)[:1])
            os.fsync(file)
            client.sendall(b"HTTP/1.1 200 OK\\r\\nConnection: close\\r\\n"
                           b"Content-Length: 0\\r\\n\\r\\n")
    except OSError:
        pass
"""


@dataclasses.dataclass
class Service:
    group: dict
    elects: bool = False    # Its members choose a leader, whether or not Ballast can see that.
    has_disk: bool = True   # No write succeeds while its disks hang.
    stores: bool = True


def draw_model(chance):
    algorithm = chance.choice(["raft", "raft", "multi_paxos", "viewstamped_replication", "epaxos",
                               "quorum_store", "endpoint"])
    group = {"count": chance.choice([3, 3, 5]), "algorithm": algorithm}
    if algorithm == "raft":
        group["config"] = chance.choice([{}, {"heartbeats": "independent"}, {"check_quorum": True}])
    if algorithm == "endpoint":
        group["config"] = {"service": {"exponential": "5ms"}, "concurrency": 4}
    return Service(group, elects=algorithm in everyday.CONSENSUS, stores=algorithm != "endpoint",
                   has_disk=algorithm not in ("endpoint", "viewstamped_replication"))


def draw_program(chance):
    shutil.copy(ROOT / "tests/run/plain_store.py", ".")
    return Service({"count": chance.choice([1, 3]), "program": "python3 -S plain_store.py"})


def draw_server(chance):
    if shutil.which("redis-server") and chance.random() < 0.3:
        return Service({"client": "redis", "server": "redis-server --protected-mode no "
                        "--appendonly yes --appendfsync always"})
    pathlib.Path("server.py").write_text(SERVER)
    roles = chance.choice([{}, {"roles": {"leader": "became leader"}}])
    client = {"port": 80, "operations": {"write": {"send": "PUT /{key}/{value}"}}}
    return Service({"count": 2, "server": "python3 -S server.py {number}", "client": client,
                    **roles}, elects=True)


def draw_service(chance):
    outside = [draw_program] + ([] if "host" in ABSENT else [draw_server])
    return chance.choice([draw_model] * 6 + outside)(chance)


def draw_workload(chance, service):
    closed = {"sessions": chance.choice([1, 2]), "think": chance.choice(["5ms", "40ms"])}
    if "algorithm" not in service.group:
        closed["think"] = "100ms"  # Each request to a program costs a millisecond of real time.
    return {"start": f"{START}s", "clients": chance.choice([1, 3]), "keys": 3,
            "operations": {"write" if service.stores else "work": 1},
            "timeout": chance.choice(["500ms", "2s", "5s", "60s"]),
            "latency_limit": chance.choice([None, "500ms", "500ms"]),
            "arrivals": chance.choice([{"poisson": "20/s"}, {"periodic": "10/s"},
                                       {"closed": closed}, {"closed": closed}])}


def draw_harmless_incident(chance, service):
    incidents = [None, {"pause": 1, "for": "30ms"}, {"latency": {"add": "1ms"}, "for": "500ms"},
                 {"at": chance.choice(["1s", "3s"]), "crash": "c1", "for": "100ms"}]
    if service.elects and "algorithm" in service.group:
        incidents += [{"crash": "leader", "for": "500ms"}] * 3
    incident = chance.choice(incidents)
    return [{"at": "3s", **incident}] if incident else []


def draw_break(chance, service):
    ways = [{"crash": {"nodes": "db", "refuse": True}}, {"stop": {"nodes": "db", "grace": "100ms"}},
            {"pause": "db"}, {"crash": "db"}, {"isolate": "db"}]
    return chance.choice(ways + [{"disk_stall": "db"}] * service.has_disk)


def bounds_against(seconds, service, workload, way):
    """Each bound allows half of the harm that a break of so many seconds does."""
    half, share = f"{seconds * 500}ms", seconds / (END - START)
    bounds = {"longest_outage": f"<{half}"}
    if workload["latency_limit"]:
        bounds["availability"] = f">={100 - 50 * share:.1f}%"
    if service.stores:
        bounds["write_outage"] = f"<{half}"
    if service.elects:
        bounds["failover_time"] = f"<{half}"
    # A closed loop sends few requests into an outage, so nobody looks for one in their counts.
    if "closed" not in workload["arrivals"]:
        if workload["timeout"] == "500ms":
            bounds["failed"] = f"<{25 * share:.1f}%"
        bounds["p99"] = "<450ms"
    if "server" in service.group and service.elects and "crash" in way:
        bounds["elections"] = "<=1"
    return bounds


def draw(number):
    """Returns a scenario with bounds and a harmless incident, and the fault that breaks it."""
    chance = random.Random(number)
    service = draw_service(chance)
    nodes, workload = {"db": service.group}, draw_workload(chance, service)
    if "algorithm" in service.group and (not service.stores or chance.random() < 0.2):
        nodes["lb"] = {"algorithm": "balancer", "members": ["db"]}
        workload["target"] = "lb"
    at, way = chance.choice([5, 6, 8]), draw_break(chance, service)
    seconds = chance.choice([4, 5, END - at])
    bounds = bounds_against(seconds, service, workload, way)
    if at + seconds == END:
        bounds.pop("elections", None)  # Nobody comes back to be elected.
    scenario = {"seed": number, "duration": f"{END}s", "nodes": nodes, "workload": workload,
                "disk": {"flush": "1ms"}, "check": [{"except": "linearizable"}],
                "faults": draw_harmless_incident(chance, service), "expect": bounds}
    if "server" not in service.group:
        scenario["network"] = {"transport": chance.choice(["datagram", "tcp"])}
    lasts = {} if at + seconds == END else {"for": f"{seconds}s"}
    return scenario, {"at": f"{at}s", **way, **lasts}


def play(scenario):
    """Returns the metrics whose bounds the run has missed, and those that it has left undecided."""
    pathlib.Path("s.json").write_text(json.dumps(scenario))
    summary = json.loads(ballast("run", "s.json", "--out", "out", "--trace", "none", "--json",
                                 "--allow-programs", code=(0, 2, 3)).stdout)
    return [{note.get("values", {}).get("metric") for note in summary.get(key, [])} - {None}
            for key in ("missed", "reasons")]


def test_no_bound_is_met_by_a_broken_service(number):
    scenario, fault = draw(number)
    missed, undecided = play(scenario | {"faults": [*scenario["faults"], fault]})
    assert missed | undecided == set(scenario["expect"])


def test_a_service_that_works_meets_the_same_bounds(number):
    """Otherwise a Ballast that accepts no bound would pass the test above."""
    scenario, _ = draw(number)
    missed, undecided = play(scenario | {"faults": []})
    group = scenario["nodes"]["db"]
    hides_leaders = "server" in group and "roles" not in group
    assert not missed
    assert undecided == {"failover_time", "elections"} & set(scenario["expect"] if hides_leaders
                                                             else [])
