"""Cases that run on `like: etcd` and on the real etcd, in the same scenario file."""
import base64
import dataclasses
import json
import pathlib
import statistics
import zlib

import simulator
from differential import Chance, seconds

ETCD = ("etcd --name {name} --data-dir data --listen-peer-urls http://{address}:2380 "
        "--initial-advertise-peer-urls http://{address}:2380 "
        "--listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://{address}:2379 "
        '--initial-cluster {each etcd, ",": {name}=http://{address}:2380}')
# A run of the real etcd costs about a hundred times as much as one of the model.
REAL_SEEDS = range(1, 6)
MODEL_SEEDS = range(1, 26)
FAULTS = {
    "kill": lambda victim: {"crash": {"nodes": victim, "refuse": True}},
    "freeze": lambda victim: {"pause": victim},
    "power loss": lambda victim: {"crash": victim},
    "cut": lambda victim: {"isolate": victim},
    "flapping": lambda victim: {"flap": {"between": [victim, "etcd"], "down": "1500ms",
                                         "up": "1s"}},
    "loss": lambda victim: {"loss": {"rate": "10%", "from": victim, "to": "etcd"}},
    "slow disk": lambda victim: {"slow_disk": {"nodes": victim, "flush": "300ms"}},
}


@dataclasses.dataclass
class Case:
    """One cluster, workload and fault. Times are seconds."""
    name: str
    fault: dict
    lasts: float
    members: int = 3
    election_timeout: float = 1
    pre_vote: bool = False
    latency: float = 0.001
    flush: float = 0.001
    workload: dict = dataclasses.field(default_factory=dict)
    value_size: int = 0
    nic: dict = dataclasses.field(default_factory=dict)

    # An availability is nearly always within 25 % of another, so its complement is compared.
    figures = ("unavailable", "outage", "p99", "elections")

    @staticmethod
    def agrees(_name, real, model):
        """Whether the medians of the seeds differ by at most 25 %, or the real ones differ more."""
        expected, found = statistics.median(real), statistics.median(model)
        return abs(found - expected) <= 0.25 * expected or min(real) <= found <= max(real)

    @staticmethod
    def show(name, values):
        value = statistics.median(values)
        if name == "unavailable":
            return f"{100 * value:.1f} %"
        return str(value) if name == "elections" else f"{value:.3g} s"

    def client(self):
        """A real server has no workload.value_size, so its client writes that many zero bytes."""
        if not self.value_size:
            return "etcd"
        value = base64.b64encode(bytes(self.value_size)).decode()
        write = {"send": "POST /v3/kv/put", "body": json.dumps({"key": "{key}", "value": value})}
        return {"port": 2379, "base64": True, "operations": {"write": write}}

    def group(self, is_real):
        timeout_ms = round(1000 * self.election_timeout)
        if not is_real:
            return {"algorithm": "raft", "config": {
                "like": "etcd 3.4", "heartbeat": f"{timeout_ms // 10}ms",
                "election_timeout": f"{timeout_ms}ms", "pre_vote": self.pre_vote}}
        flags = (f"--heartbeat-interval {timeout_ms // 10} --election-timeout {timeout_ms} "
                 f"--pre-vote={json.dumps(self.pre_vote)}")
        return {"server": f"{ETCD} {flags}", "client": self.client(),
                "ready": {"log": "ready to serve client requests"},
                "roles": {"leader": "became leader", "follower": "became (follower|candidate)"}}

    def staggered_starts(self, seed):
        """Returns faults that start the members one after the other, as on separate machines.

        Members that start at the same instant wait a second for each other, and then tick in step,
        which splits far more votes than on Linux.
        """
        chance, tick = Chance(seed), self.election_timeout / 10
        return [{"at": "0s", **FAULTS["kill"](n), "for": seconds((2 * n + chance.random()) * tick)}
                for n in range(1, self.members + 1)]

    def scenario(self, is_real, seed):
        """The load begins after the first election, and outlasts the timeouts of the servers."""
        start = 5 * self.election_timeout
        recovery = 6 + 2 * self.election_timeout
        size = {} if is_real else {"value_size": self.value_size}
        return {"seed": seed, "duration": seconds(start + 2 + self.lasts + recovery),
                "nodes": {"etcd": {"count": self.members, **self.group(is_real)}},
                "network": {"latency": seconds(self.latency)}, "nic": self.nic,
                "disk": {"flush": seconds(self.flush)},
                "workload": {"start": seconds(start), "clients": self.members, "keys": 20,
                             "arrivals": {"poisson": "20/s"}, "operations": {"write": 1},
                             "timeout": "10s", **size, **self.workload},
                "faults": [*self.staggered_starts(seed),
                           {"at": seconds(start + 2), **self.fault, "for": seconds(self.lasts)}]}

    def inputs(self):
        """Changes when etcd is asked something else, so that an old record is noticed."""
        return zlib.crc32(json.dumps(self.scenario(is_real=True, seed=1)).encode())

    def measure(self, is_real):
        """Returns each figure as a list, with a value for each seed."""
        runs = []
        for seed in REAL_SEEDS if is_real else MODEL_SEEDS:
            pathlib.Path("case.json").write_text(json.dumps(self.scenario(is_real, seed)))
            # A run without reads may be inconclusive, because it cannot test linearizability.
            done = simulator.ballast("run", "case.json", "--trace", "none", "--out", "out",
                                     "--json", "--allow-programs", "--set", "latency_limit=24h",
                                     code=(0, 2))
            metrics = json.loads(done.stdout)["metrics"]
            # The record has a number for each run, and the timeout for a p99 that has failed.
            timeout = float(self.workload.get("timeout", "10s").removesuffix("s"))
            runs.append((1 - metrics["availability"], metrics["longest_outage_ns"] / 1e9,
                         timeout if metrics["p99_ns"] is None else metrics["p99_ns"] / 1e9,
                         metrics["elections"]))
        return {name: [round(value, 5) for value in values]
                for name, values in zip(self.figures, zip(*runs))}


def random_case(seed):
    one = Chance(seed).one
    fault, victim = one(*FAULTS), one("leader", "leader", "follower")
    members, lasts = one(3, 3, 5), one(0.7, 3, 8, 15)
    workload = {"arrivals": one({"poisson": "20/s"}, {"closed": {"think": "200ms"}}),
                "operations": one({"write": 1}, {"read": 1, "write": 1}, {"read": 4, "write": 1}),
                "timeout": one("1s", "3s", "10s")}
    return Case(f"etcd {seed}: {fault}, {victim} of {members}, {lasts} s", FAULTS[fault](victim),
                lasts, members, election_timeout=one(0.5, 1, 1, 2), pre_vote=one(False, True),
                latency=one(0.0005, 0.002, 0.02), flush=one(0.001, 0.005), workload=workload)


# Each of these needs one mechanism of the model.
RULES = [
    Case("etcd: forwarded requests hang", FAULTS["kill"]("leader"), 4,
         workload={"clients": 6, "arrivals": {"closed": {"think": "100ms"}}}),
    Case("etcd: a follower answers from its own disk", FAULTS["slow disk"]("follower"), 8),
    Case("etcd: a leader waits for its disk", {"disk_stall": "leader"}, 8,
         workload={"timeout": "1s"}),
    Case("etcd: peers dial again", {"partition": [[1], [2], [3]]}, 28, workload={"timeout": "1s"}),
    Case("etcd: a follower catches up on large values", FAULTS["kill"]("follower"), 15,
         workload={"clients": 1}, value_size=100_000, nic={"bandwidth": "100Mbit/s"}),
    dataclasses.replace(random_case(134), name="etcd: candidates of an old term get no answer"),
]
PUBLISHED = RULES + [random_case(seed) for seed in range(201, 241)]
# results/accuracy.md gives the causes.
KNOWN_MISSES = {
    "etcd: a follower answers from its own disk": {"p99"},
    "etcd: a follower catches up on large values": {"outage"},
    "etcd 212: power loss, follower of 5, 0.7 s": {"outage"},
    "etcd 213: freeze, leader of 3, 3 s": {"unavailable"},
    "etcd 216: slow disk, leader of 5, 3 s": {"unavailable"},
    "etcd 223: power loss, leader of 3, 8 s": {"outage"},
    "etcd 225: flapping, leader of 5, 15 s": {"elections", "outage", "unavailable"},
    "etcd 227: power loss, follower of 5, 0.7 s": {"unavailable"},
    "etcd 235: power loss, leader of 3, 0.7 s": {"outage"},
    "etcd 237: flapping, follower of 5, 15 s": {"elections", "outage"},
    "etcd 240: slow disk, leader of 5, 3 s": {"p99"},
}
