"""The inputs and commands that scripts/reports/speed times. Each input is drawn from a seed, in a
size of 1 or 10."""
import dataclasses
import json
import random
from collections.abc import Callable
from pathlib import Path
from typing import Any

Json = dict[str, Any]
Draw = Callable[[random.Random, int, Path], Json]


def near(draws: random.Random, usual: float) -> int:
    return round(usual * draws.uniform(0.8, 1.2))


def poisson(rate: int) -> Json:
    return {"arrivals": {"poisson": f"{rate}/s"}}


def pool(draws: random.Random, size: int, _: Path) -> Json:
    """100 endpoints at a load of 90 %, as the peers have them: 45,000 requests for each size."""
    return {"seed": draws.randrange(1 << 32), "duration": f"{5 * size}s",
            "network": {"latency": f"{near(draws, 100)}us"}, "workload": poisson(9000),
            "nodes": {"lb": {"algorithm": "balancer", "members": ["web"],
                             "config": {"policy": "power_of_d_choices"}},
                      "web": {"count": 100, "algorithm": "endpoint",
                              "config": {"service": {"exponential": "10ms"}}}}}


def tiers(draws: random.Random, size: int, _: Path) -> Json:
    def tier(milliseconds: int, *callees: str) -> Json:
        config = {"service": {"exponential": f"{near(draws, 1000 * milliseconds)}us"},
                  "concurrency": 16, "calls": [{"to": each, "retries": 1} for each in callees]}
        return {"count": 4, "algorithm": "endpoint", "config": config}

    return {"seed": draws.randrange(1 << 32), "duration": f"{10 * size}s",
            "nodes": {"web": tier(2, "cart"), "cart": tier(3, "db"), "db": tier(5)},
            "workload": poisson(near(draws, 500)),
            "faults": [{"at": f"{4 * size}s", "for": f"{size}s",
                        "slow_node": {"nodes": "db", "factor": 3}}]}


def raft(draws: random.Random, size: int, _: Path) -> Json:
    return {"seed": draws.randrange(1 << 32), "duration": f"{10 * size}s",
            "nodes": {"db": {"count": 5, "algorithm": "raft"}},
            "network": {"latency": {"uniform": ["1ms", f"{near(draws, 5000)}us"]}},
            "workload": {"keys": 50, **poisson(near(draws, 300))},
            "faults": [{"at": f"{4 * size}s", "for": "2s", "crash": "leader"}]}


def zones(draws: random.Random, size: int, folder: Path) -> Json:
    """The size is that of the matrix, so the zones grow with its root."""
    names = [f"z{n}" for n in range(round(60 * size ** 0.5))]
    rows = [["from", *names]] + [[each] + [str(near(draws, 40))] * len(names) for each in names]
    (folder / "zones.csv").write_text("".join(",".join(row) + "\n" for row in rows))
    return {"duration": "1s", "nodes": {"web": {"count": len(names), "algorithm": "endpoint"}},
            "workload": poisson(100),
            "network": {"round_trips": "zones.csv",
                        "zones": [{"name": name, "nodes": n + 1} for n, name in enumerate(names)]}}


def link_faults(draws: random.Random, size: int, folder: Path) -> Json:
    """About 1,600 faults for each size are in force at once, and each message meets them all."""
    return {**raft(draws, 1, folder), "duration": "3s", "workload": poisson(near(draws, 30)),
            "faults": [{"every": f"{1250 // size}us", "for": "2s", "latency": {"add": "1us"}}]}


def settings(draws: random.Random, size: int, folder: Path) -> Json:
    """Writes 30 values for each size, to compare."""
    values = draws.sample(range(1000, 9000), 30 * size)
    (folder / "values").write_text(",".join(f"{each}us" for each in values))
    return {"duration": "1s", "nodes": {"web": {"algorithm": "endpoint"}}, "workload": poisson(50)}


def proxy(draws: random.Random, size: int, folder: Path) -> Json:
    """Writes a configuration with 30 servers, and a log of 30,000 requests, for each size."""
    servers = "".join(f"  server s{n} 10.0.{n // 250}.{n % 250 + 1}:80\n" for n in range(30 * size))
    (folder / "haproxy.cfg").write_text(
        "defaults\n  mode http\n  timeout connect 1s\n  timeout client 9s\n  timeout server 9s\n"
        f"listen web\n  bind :80\n  balance uri\n{servers}")
    (folder / "log.csv").write_text("at_ms,service_ms,key\n" + "".join(
        f"{2 * n},{near(draws, 20)},/{draws.randrange(5000)}\n" for n in range(30_000 * size)))
    return {}


def python_raft(draws: random.Random, size: int, folder: Path) -> Json:
    return {**raft(draws, 1, folder), "duration": f"{5 * size}s", "faults": [],
            "nodes": {"db": {"count": 3, "program": "python3 myraft/node.py"}},
            "workload": poisson(near(draws, 50))}


BROADCAST = """import json, sys
seen = {}
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "read":
        reply["messages"] = list(seen)
    if body["type"] == "broadcast":
        seen[body["message"]] = True
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
"""


def broadcast(draws: random.Random, size: int, folder: Path) -> Json:
    """Each read returns all messages so far, so the work is a square of the size."""
    (folder / "node.py").write_text(BROADCAST)
    return {"seed": draws.randrange(1 << 32), "duration": f"{10 * size}s",
            "nodes": {"node": {"program": "python3 -S node.py", "protocol": "maelstrom",
                               "config": {"workload": "broadcast"}}},
            "workload": {"clients": 4, "operations": {"add": 1, "read": 1}, **poisson(100)}}


def talkative(draws: random.Random, size: int, folder: Path) -> Json:
    """The server logs a megabyte for each size."""
    (folder / "server.py").write_text(
        f"import time\nfor n in range({10_000 * size}):\n"
        f"    print(n, 'x' * {near(draws, 90)})\n    n % 100 or time.sleep(0.001)\n"
        "time.sleep(1000)\n")
    return {"duration": "2s", "nodes": {"app": {"server": "python3 -S server.py", "ready": True}}}


def redis(draws: random.Random, size: int, _: Path) -> Json:
    command = "redis-server --protected-mode no --appendonly yes --appendfsync always"
    return {"seed": draws.randrange(1 << 32), "duration": f"{5 * size}s",
            "nodes": {"db": {"server": command, "client": "redis"}}, "disk": {"flush": "1ms"},
            "workload": {"clients": 3, **poisson(near(draws, 50))}}


@dataclasses.dataclass(frozen=True)
class Case:
    """The commands run in this order in one folder, in which the scenario is s.json."""
    name: str
    draw: Draw
    commands: tuple[str, ...]
    starter: str = ""  # This command writes the files of the case first.
    needs: str = ""  # The case is left out without this program.
    simulates: bool = True  # Whether the bare simulation is long enough to compare with.

    def write(self, seed: int, size: int, folder: Path) -> None:
        if scenario := self.draw(random.Random(f"{seed} {self.name}"), size, folder):
            (folder / "s.json").write_text(json.dumps(scenario))


UNTRACED = "run s.json --trace none --out none"
RUNS = (UNTRACED, "run s.json --out run")
READERS = ("replay run", "show run", "diff run none", "diagnose run --jobs 1",
           "export run --to perfetto", "export run --to otlp", "plot run")
CASES = (
    Case("pool", pool, (*RUNS, "curve s.json --jobs 1 --no-plot")),
    Case("tiers", tiers, (*RUNS, *READERS, "validate s.json")),
    Case("Raft", raft, (*RUNS, *READERS, "export run --to edn", "check run --jobs 1",
                        "sweep s.json --profile default --seeds 1..5 --jobs 1",
                        "frontier s.json --vary loss=0%:40% --require failed<5% --seeds 1..3 "
                        "--jobs 1")),
    Case("zones", zones, ("validate s.json", UNTRACED), simulates=False),
    Case("faults of links", link_faults, RUNS),
    Case("values", settings, ("compare s.json --vary service=$values --jobs 1",),
         simulates=False),
    Case("access log", proxy, ("import haproxy.cfg --log log.csv --out imported.json",
                               "route haproxy.cfg --log log.csv"), simulates=False),
    Case("Raft in Python", python_raft, RUNS, starter="new raft --language python myraft"),
    Case("Maelstrom's broadcast", broadcast, RUNS),
    Case("a server's log", talkative, RUNS),
    Case("Redis", redis, RUNS, needs="redis-server"),
)
