"""Draws a scenario: a skeleton from areas.py, with random values for a random share of all options.

A value follows from the option's type, bounds and default. BY_HAND has the options whose values
must fit the rest of the scenario.
"""
import fnmatch
import functools

from configurations import areas, limits
from configurations.times import seconds_of, text

ROLES = ("leader", "follower", "any", "all", "minority", "majority", "random", "candidate",
         "shortest_log", "last_booted", "unflushed", "balancer", "lock_holder")
# The members of a fault that are not its action.
TRIGGERS = ("at", "every", "when", "after")
MODIFIERS = ("delay", "id", "for", "until", "optional", "after_event", "per_node")


class Draw:
    """One attempt at a scenario that sets the path `focus`."""

    def __init__(self, options, dice, focus):
        self.options, self.dice, self.focus = options, dice, focus
        self.density = dice.choice((0.05, 0.15, 0.3))
        algorithm = focus.removeprefix("nodes.algorithm=").partition(".")[0]
        self.plan = areas.plan_with(dice, {algorithm} & options.algorithms.keys())
        self.load = self.plan.load
        self.seconds = self.plan.seconds * dice.uniform(0.7, 1.5)
        self.servers = sum(group["count"] for group in self.plan.groups.values())
        self.clients = []
        self.group = None  # the group whose options are being drawn

    def leads_to_focus(self, path):
        return self.focus == path or self.focus.startswith((path + ".", path + "="))

    def spread(self, middle, factor=3):
        return middle * factor ** self.dice.uniform(-1, 1)

    def node(self):
        return self.dice.randint(1, self.servers)

    def moment(self):
        return text(self.dice.uniform(0, self.seconds * 0.7))

    def several(self, draw, least=1, most=3):
        return [draw() for _ in range(self.dice.randint(least, most))]

    def each_member(self, least, most):
        groups = [self.plan.groups[name] for name in self.group.get("members", ())] or [self.group]
        return [self.dice.randint(least, most) for each in groups for _ in range(each["count"])]

    def parts(self, count):
        """The servers, dealt to at most so many lists."""
        nodes = self.dice.sample(range(1, self.servers + 1), self.servers)
        return [sorted(nodes[first::count]) for first in range(min(count, self.servers))]

    def value(self, option, middle=None):
        """A value near `middle` or the default; None leaves the option as it is."""
        middle = option.default if middle is None else middle
        return (by_hand(option.path) or Draw.by_type)(self, option, middle)

    def by_type(self, option, middle):
        dice, (least, most) = self.dice, option.bounds
        seconds = seconds_of(middle) or self.spread(self.seconds / 300, 10)
        match option.kind:
            case "object":
                return self.fill(option, middle if middle != option.default else {})
            case "either":
                forms = [form for form in option.parts
                         if any(self.leads_to_focus(each.path) for each in form.fields.values())]
                form = dice.choice(forms or option.parts)
                return self.by_type(form, None if form.kind == "object" else middle)
            case "array":
                return self.several(lambda: self.by_type(option.parts[0], None))
            case "enum":
                paths = {f"{option.path}={each}": each for each in option.values}
                allowed = [each for path, each in paths.items() if not limits.is_excluded(path)]
                return paths.get(self.focus) or dice.choice(allowed)
            case "boolean":
                return not middle if option.path == self.focus else dice.random() < 0.5
            case "integer":
                # Small limits are reached in a short run, and large defaults are not.
                middle = middle if isinstance(middle, int) and middle and dice.random() < 0.6 else 3
                return min(max(round(self.spread(middle)), least), most)
            case "ratio":
                return min(max(round(self.spread(1.5), 2), least), most)
            case "probability":
                return dice.choice((0, 0.01, 0.1, 0.3, 0.5, 0.9, 1))
            case "rate":
                return f"{self.spread(100 / self.seconds, 4):.3f}/s"
            case "duration":
                return text(self.spread(seconds))
            case "signed_duration":
                return dice.choice(("", "-")) + text(self.spread(seconds, 30))
            case "duration_range":
                low = self.spread(seconds)
                return [text(low), text(low * dice.uniform(1.5, 3))]
            case "signed_duration_range":
                return ["-" + text(self.spread(seconds, 30)), text(self.spread(seconds, 30))]
            case "distribution":
                return self.distribution(self.spread(seconds))
            case "nodes":
                return dice.choice((self.node(), self.node(), self.parts(3)[0], dice.choice(ROLES),
                                    dice.choice(list(self.plan.groups))))
        return None  # text: only a skeleton or BY_HAND can know it

    def distribution(self, seconds):
        """Draws the shape from the schema, then gives its durations the right size and order."""
        shape = self.by_type(self.options.distribution, None)
        if isinstance(shape, str):
            return text(seconds)
        low, high = text(seconds / 2), text(seconds * 3)
        sizes = {"min": low, "fast": low, "max": high, "slow": high, "range": [low, high],
                 "points": [[0, low], [0.9, text(seconds)], [1, high]], "values": [low, high, low]}
        return {kind: {name: sizes.get(name, text(seconds) if seconds_of(value) else value)
                       for name, value in fields.items()} for kind, fields in shape.items()}

    def fill(self, option, given=None, always=(), never=()):
        """An object: `given`, with new values for the required fields and for some others."""
        result = dict(given or {})
        for name, field in option.fields.items():
            wanted = name in option.required or name in always or self.leads_to_focus(field.path)
            if name in never or limits.is_excluded(field.path):
                continue
            if wanted or self.dice.random() < self.density:
                if (value := self.value(field, result.get(name))) is not None:
                    result[name] = value
        return result

    def one_of(self, option, names):
        """Picks the name of one of these fields."""
        names = [name for name in names if not limits.is_excluded(option.fields[name].path)]
        wanted = [name for name in names if self.leads_to_focus(option.fields[name].path)]
        return self.dice.choice(wanted or names)

    def faults(self, option, _):
        fault, result = option.parts[0], []
        actions = [name for name in fault.fields if name not in TRIGGERS + MODIFIERS]
        for number in range(self.dice.randint(1, 3)):
            trigger = self.one_of(fault, TRIGGERS if number else TRIGGERS[:-1])
            if self.focus == "faults.per_node":
                trigger = "every"
            chosen = (trigger, self.one_of(fault, actions))
            others = [name for name in (*TRIGGERS, *actions) if name not in chosen]
            if trigger != "every":
                others.append("per_node")
            if trigger in ("at", "every"):
                others.append("delay")
            is_instant = chosen[1] in self.options.instant_faults
            if is_instant:
                others.append("until")
            lasting = ("for",) if not is_instant and self.plan.maybe(0.8) else ()
            given = {"id": f"f{number}", "optional": True}
            drawn = self.fill(fault, given, chosen + lasting, others)
            # A fault that fires at every event must be brief, or thousands pile up, and one
            # configuration takes as long as a hundred others.
            if drawn.get("when", {}).get("repeated") and not is_instant and "until" not in drawn:
                drawn["for"] = text(self.seconds / 200)
            result.append(drawn)
        return result

    def script(self, option, _):
        step, served = option.parts[0], [*self.load["operations"], "administer"]
        operations = step.fields.keys() - {"at", "client", "server"}

        def draw():
            chosen = self.one_of(step, served if "administer" in self.focus else served[:-1])
            return self.fill(step, always=[chosen], never=operations - {chosen})
        return in_order(self.several(draw, 2, 12))

    def nodes(self):
        first = 1
        for self.group in self.plan.groups.values():
            group, algorithm = self.group, self.options.algorithms[self.group["algorithm"]]
            group["config"] = self.fill(algorithm, group["config"])
            given = ("count", "algorithm", "config") + ("spared",) * (first == 1)
            group.update(self.fill(self.options.group, never=given))
            if "variants" in group:
                changed = self.fill(algorithm, group["config"])
                group["variants"] = [{
                    "nodes": first + self.dice.randrange(group["count"]),
                    "config": {name: value for name, value in changed.items()
                               if value != group["config"].get(name)}}]
            first += group["count"]
        return self.plan.groups

    def workload(self, option, _):
        if not self.load:
            return None
        load = self.fill(option, self.load, always=("clients", "arrivals"))
        self.clients = [f"c{number + 1}" for number in range(load["clients"])]
        replaced = ("arrivals", "operations", "start", "stop", "load") if "script" in load else ()
        return {name: value for name, value in load.items() if name not in replaced}

    def scenario(self):
        root = self.options.scenario
        always = ["workload", "network"] + ["faults"] * self.plan.maybe()
        always += ["failure_detector"] * self.plan.watched
        result = {"duration": text(self.seconds), "nodes": self.nodes(),
                  **self.fill(root, always=always, never=("duration", "budget"))}
        if result["network"].keys() & {"zones", "zone_latency"}:
            first, *second = self.parts(2)
            result["network"]["zones"] = [{"name": "a", "nodes": first},
                                          {"name": "b", "nodes": sum(second, self.clients)}]
        return result


def in_order(items, key="at"):
    return sorted(items, key=lambda item: seconds_of(item[key]) or 0)


def choice(*values):
    return lambda d, *_: d.dice.choice(values)


def near(middle):
    return lambda d, option, _: d.by_type(option, middle)


def edges(d, option, _):
    """A random tree, so that every node can be reached."""
    return [{**d.by_type(option.parts[0], None), "a": d.dice.randint(1, node - 1), "b": node}
            for node in range(2, d.servers + 1)]


def messages(d, option, _):
    fates = ("lost", "delay", "copy")
    fate = d.one_of(option.parts[0], fates)
    return [d.fill(option.parts[0], never=fates) | {fate: fate == "lost" or text(d.spread(0.1))}]


def recorded_requests(d, option, _):
    """Either all requests have a service time, or none."""
    fields = list(d.fill(option.parts[0]))
    return in_order(d.several(lambda: d.fill(option.parts[0], always=fields,
                                             never=option.parts[0].fields.keys() - fields), 5, 40))


# A key is a list of patterns. The first match of a path gives the function that draws its value.
BY_HAND = {
    "*.machine nodes.members monitor.rules monitor.targets": lambda *_: None,  # as in the skeleton
    "*disk.bandwidth *nic.bandwidth": choice("10MB/s", "1Gbit/s"),
    "*cpu.per_byte": choice("1ns", "20ns"),
    "*cpu.receive *cpu.send *cpu.apply *cpu.request *cpu.refuse": choice("1us", "20us"),
    "*cpu.queue *.max_pending": choice(50, 1000),
    "endpoint.calls": lambda d, option, given: [
        d.fill(option.parts[0], call) for call in given or ()] or None,
    "faults": Draw.faults,
    "workload": Draw.workload,
    "workload.script": Draw.script,
    "workload.operations": lambda d, *_: {
        name: d.dice.randint(1, 4) for name in d.load["operations"]},
    "workload.inference": lambda d, option, given: given and d.fill(option, given),
    "workload.inference.*.uniform": lambda d, *_: sorted(d.dice.sample(range(1, 200), 2)),
    "workload.inference.trace": lambda d, option, _: [
        d.fill(option.parts[0]) | {"timestamp": 100 * number} for number in range(20)],
    "workload.inference.trace.hash_ids": choice([1], [2]),
    "workload.inference.trace.*_length": near(50),
    "workload.arrivals.curve.points *.updates":
        lambda d, option, _: in_order(d.by_type(option, None)),
    "workload.arrivals.replay.requests": recorded_requests,
    "workload.arrivals.replay.requests.key": choice(0, 0, 0, 1),
    "workload.script.client workload.script.server": choice(1, 1, 2),
    "inference_server.context_token": near("40ns"),
    "inference_server.request_overhead": near("5ms"),
    "inference_server.prompt_token inference_server.transfer_token "
    "inference_server.running_request": near("20us"),
    "inference_server.step": near("8ms"),
    "inference_server.blocks": near(500),
    "network.messages": messages,
    "workload.load": lambda d, *_: d.dice.choice((0.3, 1.1)) if d.plan.has("endpoint") else None,
    "workload.start": lambda d, *_: text(d.dice.uniform(0, d.seconds * 0.3)),
    "workload.stop until monitor.*.until": lambda d, *_: text(d.seconds * d.dice.uniform(0.4, 1)),
    "*.at endpoint.*.from monitor.*.from *.begin": lambda d, *_: d.moment(),
    "*.for *.end": lambda d, *_: text(d.spread(d.seconds / 10, 5)),
    "faults.every": lambda d, *_: d.distribution(d.spread(d.seconds / 4)),
    "faults.after.fault": choice("f0"),
    "faults.when.of faults.until.of network.messages.message":
        choice("AppendEntries", "Prepare", "Request"),
    "faults.fire_timer.timer": choice("election"),
    "faults.crash_at_write.of": choice("Append", "TermAndVote", "replace"),
    "faults.partition.groups faults.links_only.keep": lambda d, *_: d.parts(d.dice.randint(2, 3)),
    "faults.flap.between": lambda d, *_: d.parts(2),
    "faults.clock_drift.ppm": choice(-500_000, -1000, 100, 50_000, 1_000_000),
    "*clock.drift_ppm": choice(10, 100, 400, 5000, 100_000),
    "network.latency network.*.latency": lambda d, *_: d.distribution(d.spread(0.001, 4)),
    "*disk.flush": lambda d, *_: d.distribution(d.spread(0.001, 4)),
    "network.loss network.links.loss": choice(0.001, 0.01, 0.05),
    "network.topology.edges.edges": edges,
    "network.convergence": lambda d, *_: text(d.spread(d.seconds / 30, 10)),
    "network.zone_latency": lambda d, *_: [
        {"between": pair, "latency": d.distribution(d.spread(0.002))}
        for pair in (["a", "b"], ["a", "a"], ["b", "b"])[:d.dice.randint(1, 3)]],
    "network.links.from network.links.to network.messages.from network.messages.to":
        lambda d, *_: d.node(),
    "balancer.weights *.quorums.weights.weights": lambda d, *_: d.each_member(1, 3),
    "balancer.max_connections": lambda d, *_: d.dice.choice(([2], d.each_member(0, 4))),
    "balancer.addresses": lambda d, *_: [f"10.0.0.{n}:80" for n in d.each_member(1, 250)],
    "balancer.disabled": lambda d, *_: [d.node()],
    "workload.speed": lambda d, *_: 2 if "speed" in d.focus else None,
    "workload.key_names": choice(["/a", "/b?c", "10.0.0.1"]),
    "workload.arrivals.replay.servers": choice(["web"]),
    "workload.arrivals.replay.formats": choice(["$msec $status"]),
    "*.spares": choice(1, 1, 2),
    "cluster_store.rolling_restarts": lambda d, *_: d.several(d.moment, 1, 2),
    "balancer.backups": choice(1),
    "balancer.policy.*.policy": lambda d, *_: d.fill(d.dice.choice(d.options.policy.parts)),
    "balancer.policy.*.zones balancer.policy.*.levels": lambda d, *_: d.each_member(0, 1),
    "balancer.policy.*.zone": choice(0, 1),
    "balancer.policy.zone_aware.balancers": choice([1, 1], [2, 1]),
    "balancer.policy.maglev.table_size": choice(13, 251, 65537),
    "monitor.target_labels.labels": choice({"zone": "a"}, {"zone": "b"}),
    "monitor.route.group_by monitor.inhibit_rules.equal": choice(["job"], ["alertname", "job"]),
    "monitor.metric_names": choice({"calls_total{code='200'}": "responses_total{outcome='ok'}"}),
    "monitor.rule_files": choice([{"groups": [{"name": "own", "rules": [
        {"alert": "InstanceDown", "expr": "min_over_time(up[3s:1s]) == 0"},
        {"alert": "No leader", "expr": "topk(1, etcd_server_has_leader) == 0", "for": "1s"}]}]}]),
    "replica.min_replicas_to_write": choice(1),
    "replica.max_lag_on_failover": choice(0, 20),
    "monitor.route.*": choice("1s", "2s", "5s"),
    "monitor.silences.matchers monitor.inhibit_rules.source monitor.inhibit_rules.target":
        choice("{alertname='InstanceDown'}", "{alertname='JobDown'}"),
}


@functools.cache
def by_hand(path):
    return next((draw for patterns, draw in BY_HAND.items()
                 if any(fnmatch.fnmatchcase(path, each) for each in patterns.split())), None)
