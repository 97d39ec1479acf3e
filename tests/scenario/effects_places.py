"""The places in which effects_test.py tries the keys, and the values that no type can suggest."""
import dataclasses
import json
import pathlib

import simulator

# An id is only a name. Weights are relative, and no group serves these operations beside others.
NEUTRAL = {"faults.id", "workload.operations.work", "workload.operations.propose"}
# The places below must refuse or note these keys. They act only on programs and servers, which
# tests/extensions/programs has, or have only one value that their neighbours allow.
ACT_IN_OTHER_TESTS = (
    "faults.rolling_restart.version", "faults.stop.version", "faults.stall_thread.",
    "faults.bit_rot.file",
    "workload.template", "workload.at_once", "workload.awaits_setup", "workload.script.custom.",
    "workload.arrivals.replay.key", "workload.arrivals.replay.workers",
    "workload.arrivals.replay.servers", "workload.arrivals.replay.formats",
    "workload.operations.append", "workload.script.append.", "network.messages.lost",
    "network.zones.name")

VALUES = {
    "faults.id": ["first", "other"],
    "after.fault": ["early", "late"],
    "when.of": ["AppendEntries", "RequestVote"], "until.of": ["AppendEntries", "RequestVote"],
    "when.what": ["received", "persisted"], "until.what": ["received", "persisted"],
    "crash_at_write.of": ["Append", "TermAndVote"],
    "fire_timer.timer": ["election", "heartbeat"],
    "partition.groups": [[[1, 2], [3, 4, 5]], [[1], [2]]],
    "links_only.keep": [[[1, 2]], [[1, 2, 3]]],
    "flap.between": [[[1, 2], [3, 4, 5]], [1, 2]],
    "links.between": [["east", "west"], ["east", "transit"]],
    "zone_latency.between": [["east", "east"], ["west", "west"]],
    "between": [["east", "west"], ["east", "north"]],
    "cut.from": [[1, 2, 3], 1], "cut.to": [[4, 5], 4],
    "clock_drift.ppm": [200_000, -200_000],
    "bit_rot.records": [[5, 5, 5], [9, 9, 9]],
    "offsets": [["1ms"] * 3, ["90ms"] * 3],
    "slow_node.factor": [5, 20],
    "swizzle.share": ["1", "1/2"], "trace_block": [512, 1000], "input_length": [1024, 600],
    "spans.begin": ["0s", "100ms"],
    "links.to": [2, 3], "messages.to": [2, 3], "edges.b": [2, 3],
    "messages.message": ["RequestVote", "AppendEntries", "AppendReply"],
    "zones.name": ["spare", "east"],
    "workload.target": ["lb", "web", "db"],
    "workload.key_names": [["a", "b"], ["c", "d"], ["e", "f", "g"]],
    "final_reads.at": ["600ms", "700ms"], "final_reads.interval": ["100ms", "200ms"],
    "curve.points": [[{"at": "0s", "rate": "10/s"}, {"at": "1s", "rate": "90/s"}]],
    "replay.requests": [[{"at": "500ms", "service": "5ms"}, {"at": "600ms", "service": "9ms"}]],
    "inference.trace": [[{"timestamp": at, "input_length": 1024, "output_length": 2,
                          "hash_ids": [1, at]} for at in (0, 900)]],
    "hash_ids": [[1, 2], [3, 4]],
    **dict.fromkeys(["prompt.uniform", "system_prompt.uniform", "answer.uniform", "turns.uniform"],
                    [[1, 2], [30, 40]]),
    "system_prompt.lognormal.median": [500, 50],
    "pareto.min": ["1ms", "2ms"], "bimodal.fast": ["1ms", "2ms"],
    "empirical.points": [[[0, "1ms"], [1, slowest]] for slowest in ("5ms", "9ms")],
    "round_trips": ["5.csv", "9.csv"], "graphml": ["5.graphml", "9.graphml"],
}


def write_files():
    for ms in 5, 9:
        pathlib.Path(f"{ms}.csv").write_text(
            f",east,west,north\neast,{ms},{ms},9\nwest,{ms},1,9\nnorth,9,9,1\n")
        pathlib.Path(f"{ms}.graphml").write_text(
            '<graphml><key id="l" for="edge" attr.name="latency" attr.type="string"/>'
            '<graph edgedefault="undirected"><node id="east"/><node id="west"/><node id="north"/>'
            + "".join(f'<edge source="east" target="{each}"><data key="l">{ms}ms</data></edge>'
                      for each in ("west", "north")) + "</graph></graphml>")


def values_at(path):
    """The key of VALUES is the end of a path. The first that matches counts."""
    return next((values for end, values in VALUES.items() if f".{path}".endswith(f".{end}")), None)


@dataclasses.dataclass
class Place:
    """A kind of place for keys. One of its scenarios must exercise each key that it accepts."""
    name: str
    scenarios: list
    section: tuple  # These keys lead from a scenario to its section.
    only: tuple = ()  # If there are any, a key must be one of these paths, or lie below one.
    without: tuple = ()

    def accepts(self, key):
        def is_among(paths):
            return any(f"{key}.".startswith(f"{each}.") for each in paths)
        return (not self.only or is_among(self.only)) and not is_among(self.without)

    def replaced(self, tree, change, depth=0):
        if depth == len(self.section):
            return change(tree)
        key = self.section[depth]
        return tree | {key: self.replaced(tree.get(key), change, depth + 1)}


def merged(scenario, **sections):
    return scenario | {name: scenario.get(name, {}) | keys for name, keys in sections.items()}


def store_of(algorithm, **config):
    return merged(STORE, nodes={"db": {"count": 5, "algorithm": algorithm, "config": config}})


STORE = {"duration": "3s", "budget": {"events": 100_000},
         "nodes": {"db": {"count": 5, "algorithm": "raft"}},
         "network": {"latency": {"uniform": ["1ms", "9ms"]}}, "disk": {"flush": "15ms"},
         "workload": {"clients": 2, "keys": 8, "start": "0s", "arrivals": {"poisson": "150/s"}}}
SERVICE = {"duration": "3s", "budget": STORE["budget"], "network": STORE["network"],
           "nodes": {"web": {"count": 5, "algorithm": "endpoint",
                             "config": {"service": {"exponential": "20ms"}}},
                     "lb": {"algorithm": "balancer", "members": ["web"],
                            "config": {"policy": "ring_hash"}}},
           "workload": STORE["workload"] | {"target": "lb"}}
ZONES = [{"name": "east", "nodes": [1, 2]}, {"name": "west", "nodes": [3, 4, "client"]},
         {"name": "north", "nodes": [5]}]
ZONE_PAIRS = [{"between": pair, "latency": "5ms"}
              for pair in (["east", "west"], ["west", "north"], ["north", "east"])]
ROUTED = merged(STORE, network={"zones": ZONES, "topology": {"routers": {"links": ZONE_PAIRS}}})
OUTAGES = [{"at": "1s", "isolate": [1, 2, 3], "for": "1s"}]
TRANSPORTS = "datagram", "tcp"

DISKLESS = store_of("viewstamped_replication")
WORLDS_OF_FAULTS = {"link_down": [ROUTED], "fail_requests": [SERVICE],
                    "slow_node": [STORE, SERVICE], "crash": [STORE, DISKLESS],
                    "crash_loop": [STORE, DISKLESS],
                    "pause": [STORE, store_of("multi_paxos")]}
# These options make a fault act, or give its other options something to decide.
FAULT_OPTIONS = {
    "latency": [{"add": "20ms"}], "slow_node": [{"service": "5ms"}, {"factor": 5}],
    "bandwidth": [{"rate": "5kB/s", "queue": 3}],
    "crash": [{"nodes": "all", "refuse": True}, {"nodes": [1, 2, 3]}],
    "split": [{"sizes": "uniform"}], "fire_timer": [{"nodes": "all", "timer": "election"}],
    "clog": [{"nodes": 1}], "bit_rot": [{"nodes": [1, 2, 3]}],
    "administer": [{"nodes": "leader", "node": 2}]}
# The trigger `after` follows the first two. The others show what the disks hold, and what is down.
OTHER_FAULTS = [{"id": "early", "at": "500ms", "pause": 5, "for": "50ms"},
                {"id": "late", "at": "900ms", "pause": 5, "for": "50ms"},
                {"at": "600ms", "crash": [4], "for": "600ms"},
                {"at": "1900ms", "crash": "all", "for": "10ms"}]
TRIGGERS = {"at": {"at": "1s"}, "every": {"every": {"exponential": "400ms"}},
            "when": {"at": "100ms", "when": {"what": "received", "nth": 50}},
            "after": {"after": {"fault": "early"}}}


def of_faults(entry, values_of):
    kinds = {each["name"]: each["has_duration"]
             for each in json.loads(
                 simulator.ballast("list", "faults", "--json").stdout)["faults"]}

    def scenarios(kind, trigger, transport, **fixed):
        body = values_of(entry.fields[kind])[0]
        everywhere = [{"nodes": "all"}] * ("nodes" in entry.fields[kind].fields)
        end = {"for": "700ms"} if kinds[kind] else {}
        return [merged(world, network={"transport": transport})
                | {"faults": [TRIGGERS[trigger] | end | {kind: body | more | fixed},
                              *OTHER_FAULTS]}
                for world in WORLDS_OF_FAULTS.get(kind, [STORE])
                for more in [*FAULT_OPTIONS.get(kind, []), *everywhere, {}]]

    for kind in kinds:
        for transport in TRANSPORTS:
            yield Place(f"{kind} over {transport}", scenarios(kind, "at", transport), ("faults",),
                        (f"faults.{kind}",))
        # One option may override another, as `records` does `share`. A version needs a real server,
        # and whether a command acts is up to the algorithm.
        skipped = *entry.fields[kind].required, "version", "command"
        for name, option in entry.fields[kind].fields.items():
            if option.kind == "nodes" or name in skipped:
                continue
            others = [each for each in values_of(option) if each != option.default]
            for value in others if option.values else others[:1]:
                yield Place(f"{kind} with {name} {value}",
                            scenarios(kind, "at", "datagram", **{name: value}), ("faults",),
                            (f"faults.{kind}",), without=(option.path,))
        yield Place(f"{kind} that repeats",
                    [each for over in TRANSPORTS for each in scenarios(kind, "every", over)],
                    ("faults",), ("faults.for", "faults.until.nth", "faults.per_node"))
    for trigger, keys in TRIGGERS.items():
        others = TRIGGERS.keys() - {"at", trigger}
        # Nobody is down, so this fault finds no target.
        futile = STORE | {"faults": [keys | {"restart": "any"}, *OTHER_FAULTS[:2]]}
        yield Place(f"a fault with {trigger}", [*scenarios("pause", trigger, "datagram"), futile],
                    ("faults",), without=tuple(f"faults.{each}" for each in [*kinds, *others]))


def of_workload(workload, values_of):
    def place(name, scenarios, **keys):
        return Place(name, scenarios, ("workload",), **keys)

    def with_retries(scenario):
        retrying = merged(scenario, workload={"attempts": 5, "retry_after": "5ms"})
        restart = {"at": "2s", "crash": 1, "for": "100ms"}
        return [*(each | {"faults": OUTAGES} for each in (scenario, retrying)),
                scenario | {"faults": [restart]}]

    store = merged(STORE, workload={"operations": {"read": 1, "write": 1}})
    times = [f"{500 + 30 * i}ms" for i in range(60)]
    replay = {"replay": {"requests": [{"at": at} for at in times]}}
    special = "workload.script", "workload.inference"
    for name, world in ("a store", store), ("jobs", SERVICE), ("jobs without a balancer", merged(
            SERVICE, workload={"target": "web"})):
        yield place(name, with_retries(world), without=special)
        steps = ([{"write": {"value": 1}}, {"read": {}}] if world is store
                 else [{"work": {"work": 2**63}}]) * 60
        for how, keys in (("in a closed loop", {"arrivals": {"closed": {}}}),
                          ("from a recording", {"arrivals": replay}),
                          ("from a script", {"script": [{"at": at} | step
                                                        for at, step in zip(times, steps)]})):
            yield place(f"{name} {how}", with_retries(merged(world, workload=keys)),
                        without=special + ("workload.arrivals",) * ("script" not in keys))
    raft, = json.loads(simulator.ballast("describe", "algorithm", "raft", "--json").stdout)["items"]
    machines = [store_of("raft", machine=each)
                for each in raft["schema"]["properties"]["machine"]["enum"]]
    steps = workload.fields["script"].parts[0].fields
    for name, step in steps.items():
        first = {name: values_of(step)[0]} if step.kind == "object" else {"read": {}}
        worlds = {"work": [SERVICE], "propose": [store_of("paxos")]}.get(name, machines)
        yield place("a script", [merged(world, workload={"script": [{"at": "1s"} | first]})
                                 for world in worlds], only=(step.path,))
    yield place("each state machine", [
        merged(world, workload={"operations": {other: 1}}) for world in machines
        for other in ("read", "enqueue", "dequeue", "acquire", "release")], only=tuple(
            f"workload.operations.{each}" for each in
            ("delete", "add", "append", "enqueue", "dequeue", "acquire", "release")))
    yield place("a slow NIC", [merged(store, nic={"bandwidth": "1MB/s"})],
                only=("workload.value_size",))
    yield place("a longer run", [store | {"duration": "12s"}], only=("workload.final_reads",))
    gpu = {"duration": "10s", "nodes": {"gpu": {"algorithm": "inference_server"}},
           "workload": {"arrivals": {"poisson": "5/s"},
                        "inference": {"turns": 3, "answer": 20, "think": "100ms"}}}
    three = merged(gpu, nodes={"gpu": {"count": 3, "algorithm": "inference_server"}})
    yield place("prompts", [*with_retries(three), gpu], without=special[:1])
    yield place("traced prompts",
                [gpu | {"workload": {"inference": {"trace": VALUES["inference.trace"][0]}}}],
                only=("workload.inference.trace_block",))


def of_network():
    files = "network.round_trips", "network.topology.routers.graphml"
    cut = {"faults": [{"at": "1s", "isolate": 2, "for": "1s"}]}
    ring = merged(STORE, network={"topology": "ring"})
    within = {"between": ["west", "west"], "latency": "3ms"}  # Each pair must keep its entry.
    zoned = merged(STORE, network={"zones": ZONES, "zone_latency": [within, *ZONE_PAIRS]})
    for transport in TRANSPORTS:
        for name, world in (("a full mesh", STORE | cut), ("a ring", ring | cut),
                            ("zones", zoned | cut),
                            ("routers", ROUTED | {"faults": [
                                {"at": "1s", "link_down": ["east", "west"]}, *cut["faults"]]})):
            world = merged(world, network={"transport": transport})
            # Node 1 leads, so its links carry messages of every kind.
            world["faults"] = [{"at": "1ms", "fire_timer": 1}, *world["faults"]]
            exceptions = merged(world, network={
                "links": [{"from": 1, "to": 2, "latency": {"uniform": ["1ms", "60ms"]}}],
                "messages": [{"from": 1, "to": 2, "message": "AppendEntries", "delay": "90ms"}]})
            yield Place(f"{name} over {transport}", [world, exceptions], ("network",),
                        without=files)
    yield Place("routers", [ROUTED], ("network",), ("network.topology.routers.links",))
    yield Place("bare zones", [merged(STORE, network={"zones": ZONES})], ("network",), files)


def of_disk():
    for name, world in ("a store", STORE), ("instant flushes", STORE | {"disk": {}}), (
            "a service", SERVICE):
        yield Place(name, [world], ("disk",))
        yield Place(f"a group of {name}", [world], ("nodes", next(iter(world["nodes"])), "disk"))


class GroupsOfAlgorithm(Place):
    def replaced(self, tree, change, depth=0):
        return tree | {"nodes": {
            name: group | {"config": change(group.get("config"))}
            if group.get("algorithm") == self.name else group
            for name, group in tree["nodes"].items()}}


def rare_situations():
    """Yields what some options need, and what no shipped scenario has."""
    yield store_of("raft", snapshot_after=20, snapshot_size=1000) | {"faults": [
        {"at": at, "crash": "follower", "for": "400ms"} for at in ("500ms", "1500ms")]}
    yield merged(SERVICE, network={"transport": "tcp"}, workload={"target": "web"})
    monitor = {"algorithm": "replica_monitor", "config": {"replicas": "db"}}
    yield merged(store_of("replica"), nodes={"watch": monitor}, workload={"value_size": 1000}) | {
        "faults": [{"at": "500ms", "crash": 2, "for": "400ms"}]}
    crash_loop = simulator.shipped("recovery/crash_loop")
    crash_loop["nodes"]["store"]["config"]["services"][0]["crashes_after"] = ["1s"] * 3
    yield crash_loop


def of_algorithm(key):
    """Takes the shipped scenarios that share most words with the key, each also under faults."""
    algorithm, *words = key.split(".")
    texts = [file.read_text() for file in sorted(simulator.ROOT.glob("scenarios/*/*.json"))]
    texts = [text for text in texts if f'"algorithm": "{algorithm}"' in text]
    texts.sort(key=lambda text: -sum(f'"{word}"' in text for word in words))
    scenarios = [each for each in rare_situations() if f'"{algorithm}"' in json.dumps(each)]
    for shipped in map(json.loads, texts[:12]):
        shipped |= {"budget": STORE["budget"], "expect": None}
        count = sum(group.get("count", 1) for group in shipped["nodes"].values())
        faults = [{"every": {"exponential": f"{4 * seconds}s"}, "per_node": True, "optional": True,
                   kind: list(range(1, count + 1)), "for": {"exponential": f"{seconds}s"}}
                  for kind, seconds in (("crash", 10), ("isolate", 1))]
        scenarios += [shipped, shipped | {"faults": faults}]
    return GroupsOfAlgorithm(algorithm, scenarios, ())


def of_section(name, option, values_of):
    """`values_of` returns the values to try for an option."""
    return {"faults": lambda: of_faults(option.parts[0], values_of),
            "workload": lambda: of_workload(option, values_of),
            "network": of_network, "disk": of_disk}[name]()
