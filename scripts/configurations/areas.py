"""The skeletons: how the groups of each area are wired together.

An area adds its groups to a plan and returns the workload that suits it. A duration or a number in
a skeleton only replaces the default as the middle of the range that draw.py draws from.
"""
OPERATIONS = {"register": ("read", "write", "cas"), "kv": ("read", "write", "cas", "delete"),
              "counter": ("read", "add"), "queue": ("enqueue", "dequeue"),
              "lock": ("acquire", "release")}
LOGS = ("raft", "multi_paxos", "viewstamped_replication", "epaxos")
FAST_LOCKS = {"lease": "1200ms", "grace": "2s", "master_timeout": "600ms", "lock_delay": "500ms"}


class Plan:
    """The groups of a scenario, and the least duration in seconds that they need."""

    def __init__(self, dice):
        self.dice, self.groups, self.seconds = dice, {}, 3
        self.load = None  # the workload, if the groups serve clients
        self.watched = False  # whether the groups need a failure_detector

    def add(self, algorithm, counts=(1,), members=None, **config):
        """Adds a group and returns its name."""
        name = f"{algorithm}_{len(self.groups) + 1}"
        self.groups[name] = {"count": self.dice.choice(counts), "algorithm": algorithm,
                             "config": config, **({"members": members} if members else {})}
        return name

    def has(self, algorithm):
        return any(group["algorithm"] == algorithm for group in self.groups.values())

    def lasts(self, seconds):
        self.seconds = max(self.seconds, seconds)

    def maybe(self, share=0.5):
        return self.dice.random() < share


def workload(target, operations, **more):
    return {"target": target, "operations": dict.fromkeys(operations, 1), **more}


def log(plan):
    machine = plan.dice.choice(list(OPERATIONS))
    group = plan.add(plan.dice.choice(("raft", *LOGS)), (1, 2, 3, 3, 3, 4, 5, 7), machine=machine)
    return workload(group, OPERATIONS[machine])


def one_value(plan):
    return workload(plan.add(plan.dice.choice(("paxos", "fast_paxos")), range(1, 8)), ["propose"])


def examples(plan):
    return workload(plan.add(plan.dice.choice(("echo", "two_phase_commit")), range(2, 6)), ["work"])


def balancing(plan):
    pools = [plan.add("endpoint", range(1, 7)) for _ in range(plan.dice.randint(1, 2))]
    return workload(plan.add("balancer", (1, 1, 2, 3), pools), ["work"])


def tiers(plan):
    """Adds up to three tiers of services before a store or a pool of endpoints."""
    callee = store(plan) if plan.maybe(0.4) else plan.add("endpoint", (1, 2, 3))
    for _ in range(plan.dice.randint(1, 3)):
        callee = plan.add("endpoint", (1, 2, 3), concurrency=8, calls=[{"to": callee}])
        if plan.maybe(0.4):
            callee = plan.add("balancer", (1, 2), [callee])
    return workload(callee, ["work"])


def inference(plan):
    plan.lasts(8)
    decode = {}
    if plan.maybe(0.3):
        pool = plan.add("inference_server", (1, 2))
        decode["decode_pool"] = plan.add("balancer", members=[pool]) if plan.maybe() else pool
    servers = plan.add("inference_server", range(1, 5), **decode)
    return workload(plan.add("balancer", (1, 1, 2), [servers], timeout="10s"), ["work"],
                    inference={"answer": 40})


def detection(plan):
    plan.lasts(40)
    plan.add(plan.dice.choice(("heartbeat", "swim")), range(2, 10))


def lock_agents(plan, counts, store=None, **config):
    plan.lasts(8)
    store = store or plan.add(plan.dice.choice(LOGS), (1, 3, 3))
    recipe = {"style": "zookeeper", "sequential_nodes": True, "lock_delay": "0s"}
    cell = plan.add("lock_service", (1, 2, 3), store=store,
                    **FAST_LOCKS | (recipe if plan.maybe(0.3) else {}))
    return plan.add("lock_client", counts, cell=cell, **config)


def lock_of_primary(plan):
    return {"lock": lock_agents(plan, (1, 2), hold_limit="1s")} if plan.maybe(0.3) else {}


def replication(plan, **config):
    replicas = plan.add("replica", range(2, 6), **lock_of_primary(plan), **config)
    plan.add("replica_monitor", (1, 3, 3), replicas=replicas)
    return workload(replicas, OPERATIONS["register"])


def quorums(plan):
    return workload(plan.add("quorum_store", range(3, 7)), ("read", "write", "delete"))


def control(plan, machines, **told):
    """A controller that replaces and restarts the nodes of a group."""
    plan.lasts(8)
    plan.watched |= plan.maybe(0.3)
    restarts = {"rolling_restarts": ["1s"], "restart_time": "300ms"} if plan.maybe() else {}
    plan.add("cluster_store", machines=machines, spares=plan.dice.randint(0, 1), lease="1s",
             **restarts)
    plan.add("controller", (1, 1, 2), monitor_period="200ms", grace="1s", startup_grace="1s",
             toleration="1s", eviction_interval="500ms", **told)


def shard(plan):
    """Adds a replicated group of any kind, and returns its name."""
    if plan.maybe():
        return plan.add(plan.dice.choice(("raft", *LOGS)), (1, 3, 3, 4, 5))
    if plan.maybe(0.2):
        return quorums(plan)["target"]
    schemes = ("synchronous", "in_sync_replicas", "chain", "craq", "asynchronous")
    return replication(plan, scheme=plan.dice.choice(schemes))["target"]


def store(plan):
    """Adds a store of any kind, perhaps behind a balancer, and returns the group to ask."""
    if plan.maybe(0.1):
        front = placement(plan)["target"]
    elif plan.maybe():
        shards = [shard(plan) for _ in range(plan.dice.randint(1, 3))]
        front = plan.add("shard_router", (1, 2), shards)
    else:
        front = shard(plan)
    return plan.add("balancer", (1, 2), [front]) if plan.maybe(0.2) else front


def composition(plan):
    """Joins the parts of a platform without regard for whether they fit."""
    use = plan.dice.choice(("data", "data", "data", "endpoints", "locks", "locks", "redis"))
    if use == "data":
        load = workload(store(plan), ("read", "write"), keys=8)
    elif use == "endpoints":
        load = workload(plan.add("balancer", (1, 2), [plan.add("endpoint", range(2, 6))]), ["work"])
    else:
        plan.lasts(8)
        work = {"step_time": "10ms", "resource": store(plan)} if plan.maybe(0.7) else job(plan)
        clients = (lock_agents(plan, (2, 3), store(plan), job=work) if use == "locks" else plan.add(
            "redis_lock", (2, 3), store=store(plan), ttl="600ms", retry_after="100ms", job=work))
        load = workload(clients, ["work"], start="1s")
    plan.watched |= plan.maybe(0.2)
    if plan.maybe() and not plan.has("controller"):
        machines = plan.dice.choice(list(plan.groups))
        told = {"balancer": name for name, group in plan.groups.items()
                if group["algorithm"] == "balancer" and machines in group["members"]}
        control(plan, machines, **told, **({"directory": machines} if plan.maybe(0.4) else {}))
    return load


def placement(plan):
    servers = plan.add("shard_server", range(3, 8))
    lock = lock_of_primary(plan)
    directory = plan.add("shard_directory", (2, 3) if lock else (1,), shards=4, **lock)
    if plan.maybe(0.3):
        control(plan, servers, directory=directory)
    return workload(servers, OPERATIONS["register"], keys=20)


def job(plan):
    resource = {"resource": plan.add("fenced_resource")} if plan.maybe(0.7) else {}
    return {"step_time": "10ms", **resource}


def locks(plan):
    operations = plan.dice.choice((("work", "read", "write"), ("acquire", "release")))
    return workload(lock_agents(plan, (1, 2, 3), job=job(plan)), operations, start="1s")


def redlock(plan):
    plan.lasts(20)
    servers = plan.add("redlock_server", (1, 3, 5))
    return workload(plan.add("redlock", (1, 2, 3), servers=servers, ttl="2s", job=job(plan)),
                    ["work"])


def recovery(plan):
    plan.lasts(600)
    plan.add("cluster_store", machines=plan.add("worker", range(2, 8)), services=[{"tasks": 3}])
    plan.add("controller", (1, 1, 2))


def monitoring(plan):
    """Watches the groups that the plan has so far."""
    plan.lasts(15)
    targets = {"targets": plan.dice.sample(list(plan.groups), 1)} if plan.maybe(0.3) else {}
    watchdog = {"watchdog": "Watchdog", "watchdog_timeout": "10s"} if plan.maybe() else {}
    rules = [{"alert": "InstanceDown", "expr": "up == 0", "for": "2s", "labels": {"team": "a"},
              "keep_firing_for": f"{plan.dice.randint(0, 3)}s",
              "annotations": {"summary": "down"}},
             {"alert": "Watchdog", "expr": "vector(1)"},
             {"record": "job:up", "expr": "avg by (job) (up)"},
             {"alert": "JobDown", "expr": "job:up < 0.5"},
             {"alert": "Errors", "expr": "rate(responses_total{outcome!='ok'}[5s]) > 0"}]
    plan.add("monitor", (1, 2, 3), receiver=plan.add("pager", **watchdog), interval="1s",
             peer_timeout="1s", retry_interval="1s", rules=rules[:plan.dice.randint(2, 5)],
             route={"group_wait": "1s", "group_interval": "2s", "repeat_interval": "4s"}, **targets)


AREAS = (log, log, log, one_value, examples, balancing, balancing, tiers, inference, detection,
         replication, quorums, placement, locks, redlock, recovery, composition, composition)


def wire(plan):
    """Adds one area, and sometimes a proxy, a second area or monitors."""
    load = plan.dice.choice(AREAS)(plan)
    for chance in (0.25, 0.2):
        if not load or not plan.maybe(chance):
            break
        load["target"] = plan.add("balancer", (1, 2), [load["target"]])
    if plan.maybe(0.15):
        second = plan.dice.choice(AREAS)(plan)
        load = load or second
    if plan.maybe(0.12):
        monitoring(plan)
    plan.load = load


def composed(dice):
    """A whole scenario of a composition, whose options keep their usual values."""
    load = composition(plan := Plan(dice))
    if plan.maybe(0.2):
        monitoring(plan)
    swim = {"probe_interval": "200ms", "probe_timeout": "100ms", "reconnect_interval": "1s"}
    return {"duration": f"{plan.seconds}s", "nodes": plan.groups,
            "workload": load | {"clients": 2, "arrivals": {"poisson": "10/s"}},
            **({"failure_detector": {"swim": swim}} if plan.watched else {})}


def harsh(dice):
    """A whole scenario of a proxy with few connections, on machines that may be far too slow."""
    plan = Plan(dice)
    load = (workload(plan.add("endpoint", (1, 2, 3)), ["work"]) if plan.maybe()
            else workload(store(plan), ("read", "write"), keys=4))
    product = {"like": dice.choice(("haproxy", "nginx", "envoy"))} if plan.maybe(0.7) else {}
    limits = dice.choice(({"max_in_flight": 2}, {"max_connections": [2]}, {"limiter": "gradient"},
                          {"hedge": {"delay": "20ms"}}, {"breaker": {}}))
    load["target"] = plan.add("balancer", (1, 1, 2), [load["target"]], **product, **limits)
    if plan.maybe(0.2):
        monitoring(plan)
    cpu = {"receive": dice.choice(("30us", "300us", "3ms", "10ms")),
           "request": dice.choice(("1ms", "10ms")), "overtake_after": dice.choice((None, "50ms"))}
    return {"duration": f"{plan.seconds}s", "nodes": plan.groups, "cpu": cpu,
            "workload": load | {"clients": 2, "arrivals": {"poisson": "100/s"}},
            **({"failure_detector": "heartbeat"} if plan.watched or plan.maybe(0.2) else {})}


def plan_with(dice, algorithms):
    """A plan that has these algorithms, unless no skeleton uses them."""
    for _ in range(100):
        wire(plan := Plan(dice))
        if all(map(plan.has, algorithms)):
            break
    return plan
