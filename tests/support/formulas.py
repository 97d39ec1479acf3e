"""Draws random queueing systems whose latencies follow from formulas."""
import math
from dataclasses import dataclass

MAY_FAIL = 0.01  # A load is within the capacity if at most this share of the requests fails.


def nanoseconds(seconds):
    return f"{round(seconds * 1e9)}ns"


def log_uniform(draw, low, high):
    return math.exp(draw.uniform(math.log(low), math.log(high)))


def last_true(is_true, low, high):
    for _ in range(14):
        middle = (low + high) / 2
        low, high = (middle, high) if is_true(middle) else (low, middle)
    return low


def served_by(nodes, timeout, **workload):
    return {"network": {"latency": "1us"}, "nodes": nodes,
            "workload": {"target": next(iter(nodes)), "timeout": nanoseconds(timeout), **workload}}


@dataclass
class Formula:
    """`tail(rate, seconds)` is the share of slower requests, for any rate below `full`."""
    scenario: dict
    timeout: float
    bound: float
    full: float
    tail: callable
    mean: callable  # It gives the mean latency at a rate.

    def keeps_up(self, rate):
        return rate < self.full and self.tail(rate, self.timeout) <= MAY_FAIL

    def meets_bound(self, rate):
        return rate < self.full and self.tail(rate, self.bound) <= 0.01

    def p99(self, rate):
        return last_true(lambda seconds: self.tail(rate, seconds) > 0.01, 0, self.timeout)


def with_bounds(draw, scenario_for, mean_at, full, tail):
    """Draws a timeout and an objective, as multiples of the p99 of an idle system."""
    idle = last_true(lambda seconds: tail(full * 1e-6, seconds) > 0.01, 0, 100 * mean_at(0))
    timeout = idle * log_uniform(draw, 5, 200)
    return Formula(scenario_for(timeout), timeout, idle * log_uniform(draw, 1.5, 4.5), full, tail,
                   mean_at)


def share_that_waits(offered, workers):
    all_busy = offered**workers / math.factorial(workers) / (1 - offered / workers)
    return all_busy / (all_busy + sum(offered**k / math.factorial(k) for k in range(workers)))


def erlang_tail(rate, seconds, workers, service_rate):
    """The response time of M/M/c (Kleinrock, Queueing Systems 1, section 3.5)."""
    waits = share_that_waits(rate / service_rate, workers)
    drain = workers * service_rate - rate
    served, drained = math.exp(-service_rate * seconds), math.exp(-drain * seconds)
    if math.isclose(drain, service_rate):
        return served * (1 + waits * service_rate * seconds)
    return (1 - waits) * served + waits * (drain * served - service_rate * drained) / (
        drain - service_rate)


def queues(draw, _):
    """One M/M/c queue, or several that share the requests at random."""
    count, workers = draw.choice([1, 1, 3, 10]), draw.choice([1, 1, 2, 4, 16, 64])
    mean = log_uniform(draw, 1e-3, 0.3)
    web = {"count": count, "algorithm": "endpoint",
           "config": {"service": {"exponential": nanoseconds(mean)}, "concurrency": workers}}

    def mean_at(rate):
        offered = rate / count * mean
        return mean * (1 + share_that_waits(offered, workers) / (workers - offered))
    return with_bounds(draw, lambda timeout: served_by({"web": web}, timeout), mean_at,
                       count * workers / mean,
                       lambda rate, seconds: erlang_tail(rate / count, seconds, workers, 1 / mean))


def mg1_tail(rate, seconds, mean, slower_than):
    """By Pollaczek and Khinchine, a wait is a geometric sum of residual service times. Panjer's
    recursion gives its distribution on a grid, whose cells keep the mean of each residual."""
    cells, parts = 300, 8
    width = seconds / cells
    residual = [0.0] * (cells + 2)
    for i in range(cells + 1):
        # The density falls steeply in the first cells, if they are wider than a service time.
        count = parts * (32 if i < 4 else 1)
        for part in range(count):
            place = (part + 0.5) / count
            mass = slower_than((i + place) * width) * width / count / mean
            residual[i] += mass * (1 - place)
            residual[i + 1] += mass * place
    busy = rate * mean
    wait = [(1 - busy) / (1 - busy * residual[0])]
    for i in range(1, cells + 1):
        earlier = sum(residual[k] * wait[i - k] for k in range(1, i + 1))
        wait.append(busy * earlier / (1 - busy * residual[0]))
    return 1 - sum(share * (1 - slower_than(seconds - i * width)) for i, share in enumerate(wait))


def heavy_tail(draw, _):
    """M/G/1 with lognormal or Pareto service times."""
    scale = log_uniform(draw, 1e-3, 0.1)
    if draw.random() < 0.5:
        sigma = round(draw.uniform(1, 1.8), 2)
        service = {"lognormal": {"median": nanoseconds(scale), "sigma": sigma}}
        mean, square = scale * math.exp(sigma**2 / 2), scale**2 * math.exp(2 * sigma**2)

        def slower_than(time):
            return math.erfc(math.log(max(time, 1e-12) / scale) / sigma / math.sqrt(2)) / 2
    else:
        shape = round(draw.uniform(2.1, 3), 2)
        service = {"pareto": {"min": nanoseconds(scale), "max": "1d", "alpha": shape}}
        mean = scale * shape / (shape - 1)
        square = scale**2 * shape / (shape - 2) * (1 - (scale / 86400)**(shape - 2))

        def slower_than(time):
            return (scale / max(time, scale))**shape
    web = {"algorithm": "endpoint", "config": {"service": service}}
    return with_bounds(draw, lambda timeout: served_by({"web": web}, timeout),
                       lambda rate: mean + rate * square / 2 / (1 - rate * mean), 1 / mean,
                       lambda rate, seconds: mg1_tail(rate, seconds, mean, slower_than))


def tiers(draw, _):
    """M/M/1 queues in a row. By Burke's theorem, their response times are independent."""
    scale = log_uniform(draw, 1e-3, 0.05)
    means = [scale * draw.uniform(0.3, 1) for _ in range(draw.randint(2, 4))]
    nodes = {f"tier{i}": {"algorithm": "endpoint", "config": {
        "service": {"exponential": nanoseconds(mean)},
        **({"async": True, "calls": [{"to": f"tier{i + 1}", "timeout": "1h"}]}
           if i + 1 < len(means) else {})}} for i, mean in enumerate(means)}

    def tail(rate, seconds):
        drains = [1 / mean - rate for mean in means]
        return sum(math.exp(-own * seconds) * math.prod(other / (other - own) for other in drains
                                                        if other != own) for own in drains)
    return with_bounds(draw, lambda timeout: served_by(nodes, timeout),
                       lambda rate: sum(1 / (1 / mean - rate) for mean in means), 1 / max(means),
                       tail)


def uneven(draw, _):
    """Fast and slow M/M/1 queues that share the requests at random. The slow ones fill first."""
    counts = {"fast": draw.randint(2, 12), "slow": draw.randint(1, 3)}
    slow = log_uniform(draw, 3e-3, 0.1)
    means = {"fast": slow / draw.uniform(1.5, 6), "slow": slow}
    total = sum(counts.values())
    nodes = {"lb": {"algorithm": "balancer", "members": list(counts),
                    "config": {"policy": "random", "timeout": "10d", "probe_interval": "0s"}},
             **{name: {"count": count, "algorithm": "endpoint",
                       "config": {"service": {"exponential": nanoseconds(means[name])}}}
                for name, count in counts.items()}}

    def mixed(figure, rate):
        return sum(count * figure(1 / means[name] - rate / total)
                   for name, count in counts.items()) / total
    return with_bounds(draw, lambda timeout: served_by(nodes, timeout),
                       lambda rate: mixed(lambda drain: 1 / drain, rate), total / slow,
                       lambda rate, seconds: mixed(lambda drain: math.exp(-drain * seconds), rate))
