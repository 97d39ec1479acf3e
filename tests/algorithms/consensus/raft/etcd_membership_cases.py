"""Random series of an operator's commands under load, for `like: etcd` and for the real etcd."""
import dataclasses
import json
import pathlib
import shutil
import zlib

import simulator
from differential import Chance

JOIN = simulator.ROOT / "sim/extensions/programs/starters/servers/etcd_join.py"
FIRST_COMMAND = 14  # By then etcd counts the members that returned at 7 s as steady again.
LAST_SECONDS = 4  # The cluster has survived if a write succeeds in these.


def kill(at, node, **more):
    return {"at": f"{at}s", "crash": {"nodes": node, "refuse": True}, **more}


def order(at, command, node, to="leader"):
    return {"at": f"{at}s", "administer": {"nodes": to, "command": command, "node": node},
            "optional": True, "id": f"at {at}"}


@dataclasses.dataclass
class Case:
    """The group has two spares beside its voters. n1 leads at first."""
    name: str
    voters: int
    faults: list
    duration: float

    figures = ("commands", "survives")

    @staticmethod
    def agrees(_name, real, model):
        return real == model

    @staticmethod
    def show(name, value):
        if name == "survives":
            return "yes" if value else "no"
        return " ".join("+" if succeeds else "-" for succeeds in value)

    def group(self, is_real):
        if not is_real:
            return {"algorithm": "raft", "config": {"like": "etcd 3.4", "voters": self.voters}}
        peers = ",".join(f"n{n}=http://10.0.0.{n}:2380" for n in range(1, self.voters + 1))
        return {"server": "etcd --config-file etcd.yml", "voters": self.voters, "client": "etcd",
                "join": """sh -c 'python3 -S etcd_join.py etcd.yml {address} {each etcd, " ": """
                        """{name}} >joined.yml && exec etcd --config-file joined.yml'""",
                "files": {"etcd.yml": [
                    "name: {name}", "data-dir: /var/lib/etcd/default", f"initial-cluster: {peers}",
                    "listen-peer-urls: http://{address}:2380", "enable-grpc-gateway: true",
                    "initial-advertise-peer-urls: http://{address}:2380",
                    "listen-client-urls: http://0.0.0.0:2379",
                    "advertise-client-urls: http://{address}:2379"]},
                "ready": {"log": "ready to serve client requests"},
                "roles": {"leader": "became leader", "follower": "became (follower|candidate)"}}

    def scenario(self, is_real):
        return {"duration": f"{self.duration}s", "check": [{"except": "liveness"}],
                "nodes": {"etcd": {"count": self.voters + 2, **self.group(is_real)}},
                "network": {"latency": "1ms"}, "disk": {"flush": "1ms"},
                "workload": {"start": "4s", "clients": 3, "arrivals": {"poisson": "10/s"},
                             "operations": {"read": 1, "write": 3}, "timeout": "1s"},
                "faults": [order(4.5, "transfer_leadership", 1), *self.faults]}

    def inputs(self):
        """Changes when etcd is asked something else, so that an old record is noticed."""
        return zlib.crc32(json.dumps(self.scenario(is_real=True)).encode())

    def measure(self, is_real):
        shutil.copy(JOIN, ".")
        pathlib.Path("case.json").write_text(json.dumps(self.scenario(is_real)))
        done = simulator.ballast("run", "case.json", "--trace", "facts", "--out", "out", "--json",
                                 "--allow-programs")
        outcomes = {each["fault"].get("id"): each.get("outcome")
                    for each in json.loads(done.stdout)["faults"]}
        history = map(json.loads, pathlib.Path("out/history.jsonl").read_text().splitlines())
        return {"commands": [outcomes[each["id"]] == "took_effect"
                             for each in self.faults if "administer" in each],
                "survives": any((each.get("type"), each.get("f")) == ("ok", "write")
                                and each["time"] > (self.duration - LAST_SECONDS) * 1e9
                                for each in history)}


def random_case(seed):
    chance = Chance(seed)
    one = chance.one
    voters = one(1, 2, 3, 3, 3, 3, 5)
    members, spares = range(1, voters + 1), (voters + 1, voters + 2)
    faults, words = [], []
    if voters > 1 and (lasts := one(None, None, None, 1, 7, 99, 99)):
        faults.append(kill(6, voters, **{"for": f"{lasts}s"}))
        words.append(f"n{voters} down" + ("" if lasts == 99 else f" for {lasts} s"))
    if one(False, False, True):
        faults.append(kill(0, spares[0]))
        words.append(f"n{spares[0]} never starts")
    at, steps = FIRST_COMMAND, []
    for _ in range(one(1, 2, 2)):
        spare = one(spares[0], *spares)
        steps += one([("add_voter", spare)], [("add_learner", spare), ("add_voter", spare)],
                     [("add_learner", spare)], [("remove", voters)], [("remove", one(*members))],
                     [("remove", voters), ("add_learner", spare), ("add_voter", spare)],
                     [("remove", one(*members, spare))],
                     [("transfer_leadership", one(*members, spare))])
    for command, node in steps:
        faults.append(order(at, command, node))
        pause = one(3, 8, 8)
        words.append(f"{command} n{node}, {pause} s")
        at += pause
    if one(False, True):
        faults.append(kill(at, victim := one(*members)))
        words.append(f"kill n{victim}")
    return Case(f"members {seed}: {voters} voting; " + "; ".join(words), voters, faults,
                at + 6 + LAST_SECONDS)


PUBLISHED = [random_case(seed) for seed in range(301, 331)]
# results/accuracy.md gives the causes.
KNOWN_MISSES = {}
