"""The cases on which Ballast and the real proxies must agree, and the requests of each trial."""
import dataclasses
import random
import zlib

PORT = 8038
SLOW = 0.9  # Seconds after which an answer counts as slow.
FIRST = 1.0  # When a sequence of picks begins.
# Two requests, or the time in which two arrive. Latencies have only the relative tolerance.
SLACK = {"failed": 2, "slow": 2, "out": 0.05, "back": 0.05, "used again": 0.05, "mean": 0,
         "p99": 0}


def poisson(rate, until, service=0.05, key="user"):
    """Requests at random times, each (time, service time, key)."""
    def draw(seed):
        chance, at, requests = random.Random(seed), 3.0, []
        while (at := at + chance.expovariate(rate)) < until:
            requests.append((at, chance.expovariate(1 / service),
                             f"{key}{chance.randrange(1000)}"))
        return requests
    return draw


def one_by_one(count, gap=0.02, key="user{}"):
    return lambda seed: [(FIRST + gap * i, 0.001, key.format(i)) for i in range(count)]


def overlapping(count, most, keys=1000):
    """Up to `most` requests at a time. Arrivals and ends are 40 ms apart, to keep their order."""
    def draw(seed):
        chance, at, waiting, requests = random.Random(seed), FIRST, [], []
        while waiting or len(requests) < count:
            if len(requests) < count and chance.random() >= (len(waiting) / most) ** 2:
                waiting.append([at, None, f"user{chance.randrange(keys)}"])
                requests.append(waiting[-1])
            else:
                request = waiting.pop(chance.randrange(len(waiting)))
                request[1] = at - request[0]
            at += 0.04
        return requests
    return draw


@dataclasses.dataclass
class Case:
    name: str
    product: str
    directives: str  # Separated by ";". Those of the line `default-server` apply to every server.
    draw: object
    figures: tuple
    weights: tuple = (1, 1, 1, 1)
    backups: int = 0
    disabled: int = 0  # This server is switched off in the configuration.
    workers: int = 8
    fault: str = ""  # "kill", "freeze", "lose" (the machine), "503", or the loss of packets: "2%".
    victims: tuple = (2,)
    begins: float = 4.0
    lasts: float = 0.0
    trials: int = 1
    step: float = 0.4  # Each trial's fault is this much later, to meet the checks at every phase.
    clients: int = 0  # Clients that keep a connection each; with 0, each request opens its own.
    max_age: float = 0.0
    checks_wait: bool = False  # For a worker, as requests do.
    # Only inside Ballast, which also has the fault "unavailable": 503 for checks too.
    posts: bool = False
    idle: float = 0.0  # After this time a back end closes an idle connection.
    latency: float = 100e-6
    text: str = ""  # This whole file replaces the directives; @0 is the proxy, and @1 a server.

    @staticmethod
    def agrees(name, measured, simulated):
        if name == "picks" or None in (measured, simulated):
            return measured == simulated
        if name == "shares":
            return all(abs(a - b) <= 4 for a, b in zip(measured, simulated))
        return abs(measured - simulated) <= max(0.2 * measured, SLACK[name])

    @staticmethod
    def show(name, value):
        if value is None:
            return "never"
        if name == "picks":
            return value[:24]
        if name == "shares":
            return " ".join(f"{share:.0f}" for share in value) + " %"
        if name in ("mean", "p99"):
            return f"{1000 * value:.0f} ms"
        return f"{round(value, 1):g}" if name in ("failed", "slow") else f"{value:.2f} s"

    def requests(self, trial):
        return [(round(at, 6), max(round(service, 6), 1e-6), key)
                for at, service, key in self.draw(100 + trial)]

    def period(self, trial):
        begin = self.begins + self.step * trial
        return begin, begin + self.lasts

    def host(self, trial, server):
        """Server 0 is the proxy. Fixed, because nginx hashes addresses; no two trials share one."""
        code = zlib.crc32(self.name.encode())
        return f"127.{1 + code % 250}.{code >> 8 & 255}.{10 * trial + server + 1}"

    def servers(self):
        return range(1, len(self.weights) + 1)


def picks(product, name, directives, draw, **more):
    return Case(f"{product}: {name}", product, directives, draw, ("picks",), **more)


def shares(product, name, directives, weights):
    return Case(f"{product}: {name}", product, directives, one_by_one(2000), ("shares",), weights)


def haproxy(name, fault, lasts, directives, inter=2, fall=3, rise=2, more=(), rate=20, **rest):
    """A fault under active checks."""
    return Case(f"haproxy: {name}", "haproxy",
                f"option httpchk GET /health; default-server check inter {inter}s fall {fall} "
                f"rise {rise}; {directives}",
                poisson(rate, 4 + lasts + inter * (rise + 1) + 0.5),
                ("failed", "slow", "out", "back", *more),
                fault=fault, lasts=lasts, trials=5, step=inter / 5, **rest)


def nginx(name, fault, lasts, directives, more=("used again",), **rest):
    """A fault under passive marking."""
    return Case(f"nginx: {name}", "nginx", directives, poisson(40, 29), ("failed", "slow", *more),
                fault=fault, lasts=lasts, **rest)


def load(product, name, directives, rate, **rest):
    """Back ends with one worker each, which together can serve 40 requests a second."""
    return Case(f"{product}: {name}", product, directives, poisson(rate, 26, 0.1),
                ("failed", "slow", "mean"), workers=1, **rest)


def lossy(product, loss, name, directives):
    """The packets to all back ends are lost at random. Near 1 %, p99 is a coin toss."""
    return Case(f"{product}: {loss} loss{name}", product, directives, poisson(100, 28, 0.001),
                ("failed", "slow", "p99"), fault=loss, victims=(1, 2, 3, 4), begins=2,
                lasts=60, trials=4, step=0)


def pinned(name, directives, max_age=0):
    """Twelve clients that keep their connections while a server restarts."""
    return Case(f"haproxy: mode tcp, {name}", "haproxy",
                f"mode tcp; {QUICK}; retries 3; option redispatch; {directives}",
                one_by_one(700, 0.031), ("failed", "shares"), fault="kill", begins=3.03, lasts=3,
                clients=12, max_age=max_age)


QUICK = "option httpchk GET /health; default-server check inter 100ms"
DOWN = {"fault": "kill", "begins": 0.3, "lasts": 60}
BY_KEY = "balance hdr(key); hash-type"
KEYS = one_by_one(300)
ADDRESSES = one_by_one(250, key="127.9.{0}.{0}")  # The requests come from these.

CASES = [
    haproxy("killed, redispatch", "kill", 12, "retries 3; option redispatch; timeout server 1s",
            rate=40),
    haproxy("killed, no retries", "kill", 12, "retries 0; timeout server 1s", rate=40),
    haproxy("killed, retries at the same server", "kill", 12, "retries 3", rate=40),
    haproxy("frozen, timeout 1s", "freeze", 16, "retries 0; timeout server 1s", rate=40),
    haproxy("frozen, timeout 30s", "freeze", 16, "retries 0", rate=40),
    Case("haproxy: 503, redispatch", "haproxy",
         "option httpchk GET /health; default-server check inter 2s; retries 3; option redispatch",
         poisson(40, 18), ("failed", "slow"), fault="503", lasts=12),
    nginx("killed", "kill", 12, "proxy_read_timeout 1s"),
    nginx("frozen", "freeze", 16, "proxy_read_timeout 1s"),
    nginx("frozen, least_conn, no retries", "freeze", 16,
          "least_conn; proxy_read_timeout 1s; proxy_next_upstream off"),
    nginx("all answer 503 for 1s", "503", 1, "proxy_next_upstream error timeout http_503",
          victims=(1, 2, 3, 4)),
    nginx("503, consistent hash, two tries", "503", 12,
          "hash $http_key consistent; default-server max_fails=0; "
          "proxy_next_upstream error timeout http_503; proxy_next_upstream_tries 2",
          more=("shares",)),

    lossy("nginx", "0.7%", "", ""),
    lossy("nginx", "5%", "", ""),
    lossy("nginx", "5%", ", proxy_connect_timeout 500ms",
          "proxy_connect_timeout 500ms; default-server max_fails=0"),
    lossy("haproxy", "2%", "", ""),
    lossy("haproxy", "5%", ", timeout connect 500ms, no retries",
          "timeout connect 500ms; retries 0"),

    haproxy("killed, inter 1s fall 5 rise 4", "kill", 8, "retries 0", 1, 5, 4),
    haproxy("killed, fastinter and downinter", "kill", 8,
            "retries 0; default-server fastinter 500ms downinter 1s", 3, 4, 3),
    haproxy("frozen, timeout check", "freeze", 12, "timeout check 500ms; timeout server 2s"),
    haproxy("frozen, timeout check 3s, inter 1s", "freeze", 12,
            "timeout check 3s; timeout server 2s", 1, 2, 3),
    haproxy("frozen, shutdown-sessions", "freeze", 8,
            "default-server on-marked-down shutdown-sessions", 1, 2, 3),
    haproxy("frozen, retry-on response-timeout", "freeze", 8,
            "retry-on conn-failure response-timeout; option redispatch 1; timeout server 1s",
            1, 3, 3),
    haproxy("frozen, leastconn, maxconn 4", "freeze", 8,
            "balance leastconn; default-server maxconn 4; timeout server 2s", 1, 3, 3),
    haproxy("lost, redispatch, timeout connect 1500ms", "lose", 12,
            "option redispatch; timeout connect 1500ms; timeout server 3s", 1, 3, 4),
    haproxy("lost, retries 1, timeout check 10s", "lose", 12,
            "retries 1; timeout connect 700ms; timeout check 10s; timeout server 3s", 1, 3, 4),
    haproxy("killed, consistent hash, redispatch", "kill", 8,
            f"{BY_KEY} consistent; option redispatch", 1, 4, 3, more=("shares",)),
    haproxy("killed, leastconn", "kill", 12, "balance leastconn", rate=100),
    haproxy("killed, maxconn 4", "kill", 12, "default-server maxconn 4", rate=100),
    haproxy("killed, two backups", "kill", 8, "retries 0", 1, 3, 3, more=("shares",),
            victims=(1, 2), backups=2),
    Case("haproxy: 503, retry-on 503", "haproxy", "retry-on 503; retries 1; option redispatch",
         poisson(40, 18), ("failed", "slow", "shares"), fault="503", lasts=12),
    Case("haproxy: killed, no checks", "haproxy", "retries 2; timeout connect 500ms",
         poisson(40, 14), ("failed", "slow"), fault="kill", lasts=8),
    nginx("killed, max_fails=3 fail_timeout=4s, no retries", "kill", 12,
          "default-server max_fails=3 fail_timeout=4s; proxy_next_upstream off"),
    nginx("frozen, max_fails=3 fail_timeout=4s", "freeze", 12,
          "default-server max_fails=3 fail_timeout=4s; proxy_read_timeout 2s"),
    nginx("lost, proxy_connect_timeout 2s", "lose", 12,
          "proxy_connect_timeout 2s; proxy_read_timeout 3s"),
    nginx("lost, only errors are retried", "lose", 12,
          "proxy_connect_timeout 2s; proxy_read_timeout 3s; proxy_next_upstream error"),
    nginx("killed, max_fails=0, a backup", "kill", 8, "default-server max_fails=0",
          more=("shares",), weights=(1, 1), victims=(1,), backups=1),
    nginx("503, not retried", "503", 12, "", more=()),
    nginx("killed, two backups", "kill", 8, "", more=("used again", "shares"), victims=(1, 2),
          backups=2),
    nginx("killed, the only server", "kill", 5, "", more=(), weights=(1,), victims=(1,)),

    load("haproxy", "maxconn 1, leastconn, load 85 %",
         "balance leastconn; default-server maxconn 1", 34),
    load("haproxy", "maxconn 2, timeout queue 1s, load 125 %",
         "default-server maxconn 2; timeout queue 1s", 50),
    load("haproxy", "checks wait in the queue, load 125 %",
         "option httpchk GET /health; default-server check inter 1s", 50, checks_wait=True,
         trials=5),
    load("nginx", "max_conns=2, load 110 %", "default-server max_conns=2", 44),
    Case("nginx: max_conns=1, two backups", "nginx", "default-server max_conns=1", poisson(30, 26),
         ("failed", "shares"), backups=2),
    pinned("a server restarts", ""),
    pinned("a server restarts, leastconn, connections last 4s", "balance leastconn", 4),

    *(picks(product, f"{name}, weights {' '.join(map(str, weights))}", directive, one_by_one(60),
            weights=weights)
      for product, name, directive in [("haproxy", "roundrobin", "balance roundrobin"),
                                       ("haproxy", "static-rr", "balance static-rr"),
                                       ("nginx", "round robin", "")]
      for weights in [(5, 1, 1), (4, 4, 2, 1), (1, 2, 3), (7, 3, 10, 2, 5)]),
    *(picks(product, f"{policy}, weights {' '.join(map(str, weights))}", directive,
            overlapping(100, 8), weights=weights)
      for product, policy, directive in [("haproxy", "leastconn", "balance leastconn"),
                                         ("nginx", "least_conn", "least_conn")]
      for weights in [(1, 1, 1, 1), (4, 4, 2, 1)]),
    picks("haproxy", "first, maxconn 2", "balance first; default-server maxconn 2",
          overlapping(100, 8)),
    picks("haproxy", "roundrobin, one down", QUICK, one_by_one(60), weights=(4, 4, 2, 1), **DOWN),
    picks("haproxy", "map-based", f"{BY_KEY} map-based", KEYS, weights=(4, 4, 2, 1)),
    picks("haproxy", "map-based sdbm avalanche, digits", f"{BY_KEY} map-based sdbm avalanche",
          one_by_one(300, key="{}"), weights=(5, 1, 1)),
    picks("haproxy", "map-based djb2, one down", f"{BY_KEY} map-based djb2; {QUICK}", KEYS,
          weights=(1, 2, 3, 4), **DOWN),
    picks("haproxy", "consistent", f"{BY_KEY} consistent", KEYS),
    picks("haproxy", "consistent sdbm, digits", f"{BY_KEY} consistent sdbm",
          one_by_one(300, key="{}")),
    picks("haproxy", "consistent wt6 avalanche", f"{BY_KEY} consistent wt6 avalanche", KEYS,
          weights=(4, 4, 2, 1)),
    picks("haproxy", "consistent crc32", f"{BY_KEY} consistent crc32", KEYS),
    picks("haproxy", "consistent, one down", f"{BY_KEY} consistent; {QUICK}", KEYS, **DOWN),
    picks("haproxy", "consistent, one refuses, redispatch",
          f"{BY_KEY} consistent; retries 1; option redispatch", KEYS, **DOWN),
    picks("haproxy", "hash-balance-factor 125", f"{BY_KEY} consistent; hash-balance-factor 125",
          overlapping(100, 8, keys=5)),
    picks("haproxy", "source", "balance source", ADDRESSES, weights=(4, 4, 2, 1)),
    picks("haproxy", "source, consistent, one disabled", "balance source; hash-type consistent",
          ADDRESSES, disabled=2),
    picks("nginx", "ip_hash, one disabled", "ip_hash", ADDRESSES, disabled=2),
    picks("nginx", "$binary_remote_addr", "hash $binary_remote_addr consistent", ADDRESSES),
    picks("nginx", "hash, one down", "hash $http_key", KEYS, weights=(4, 4, 2, 1), **DOWN),
    picks("nginx", "consistent", "hash $http_key consistent", KEYS, weights=(4, 4, 2, 1)),
    picks("nginx", "consistent, one down", "hash $http_key consistent", KEYS, **DOWN),
    picks("nginx", "round robin, one down", "", one_by_one(60), weights=(4, 4, 2, 1), **DOWN),
    shares("haproxy", "random, weights 80 10", "balance random", (80, 10)),
    shares("nginx", "random two least_conn, weights 4 4 2 1", "random two least_conn",
           (4, 4, 2, 1)),
]

# The figures in which Ballast is known to differ, by case. results/accuracy.md has the reasons.
KNOWN_MISSES = {
    "haproxy: frozen, timeout check": {"failed", "out", "back"},
}
