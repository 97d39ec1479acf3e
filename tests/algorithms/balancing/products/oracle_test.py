"""Holds the model to the real HAProxy and nginx, which run inside Ballast.

There is a case for each rule. With BALLAST_RANDOM=FIRST..LAST, the cases are instead the random
configurations and faults of these seeds. A configuration that `import` refuses is skipped.
"""
import pathlib
import tempfile

import pytest

import real
import simulator
from cases import Case, one_by_one, poisson
from comparison import needs_proxies, row, simulated_figures
from configurations import haproxy_file, nginx_file
from differential import Chance, chosen_cases, for_each, misses

pytestmark = pytest.mark.long

CHECK = "default-server check inter 1s"
HTTP_CHECK = f"option httpchk GET /health; {CHECK}"
SHUTDOWN = "on-marked-down shutdown-sessions"
HASH = "balance hdr(key)"
REUSE = 'keepalive 8; proxy_http_version 1.1; proxy_set_header Connection ""'


def case_of(name, directives, fault="", rate=20, service=0.05, **rest):
    return Case(name, name.partition(":")[0], directives, poisson(rate, 20, service, "/page"),
                ("failed", "slow"), **{"fault": fault, "lasts": 8, "trials": 3, "step": 0.37,
                                       "begins": 4.13, **rest})


def tcp_case(name, directives, fault, **rest):
    """Twelve clients keep their connections. The shares show where those end up.

    The requests are short and evenly spaced, because a real client whose connection is busy opens
    a second one, and the model's client does not.
    """
    return Case(f"haproxy: mode tcp, {name}", "haproxy", f"mode tcp; {directives}",
                one_by_one(250, 0.083), ("failed", "slow", "shares"), fault=fault, clients=12,
                **{"lasts": 8, "trials": 2, "step": 0.37, "begins": 4.13, **rest})


RULES = [
    *(tcp_case(f"{name}, {'with' if rule else 'without'} shutdown-sessions",
               f"timeout server 10s; option redispatch; {HTTP_CHECK} {rule}", fault, **rest)
      for rule in ("", SHUTDOWN)
      for name, fault, rest in [
          ("one server fails", "unavailable", {}),
          ("all servers fail", "unavailable", {"victims": (1, 2, 3, 4)}),
          ("a backup takes over", "unavailable",
           {"weights": (1, 1), "victims": (1,), "backups": 1}),
          ("one server is killed", "kill", {})]),
    case_of("haproxy: a plain check keeps a frozen server", f"{CHECK}; timeout server 1s",
            "freeze"),
    case_of("haproxy: a plain check keeps a 503", CHECK, "unavailable"),
    case_of("haproxy: httpchk sees a 503", HTTP_CHECK, "unavailable"),
    case_of("haproxy: the first check decides", f"{CHECK} fall 9; retries 0", "kill", begins=0,
            step=0),
    case_of("haproxy: retries outlast a restart", f"{CHECK} fall 2", "kill", lasts=3),
    case_of("haproxy: shutdown-sessions ends the retries",
            f"{CHECK} fall 2 on-marked-down shutdown-sessions", "kill", lasts=3),
    case_of("haproxy: observe layer7", f"{CHECK} observe layer7 error-limit 2 on-error mark-down",
            "503"),
    case_of("haproxy: observe layer4", f"{CHECK} fall 6 observe layer4 error-limit 1; retries 0",
            "kill"),
    case_of("haproxy: a map of hashes redispatches to the same server",
            "balance uri; option redispatch", "kill", victims=(1, 2, 3)),
    case_of("haproxy: stuck requests fill the frontend",
            f"{CHECK}; maxconn 10; retries 5; timeout connect 4s", "lose"),
    case_of("haproxy: clients beyond the backlog miss an outage",
            f"{CHECK}; maxconn 10; retries 5; timeout connect 4s", "lose", victims=(1, 2, 3, 4)),
    case_of("haproxy: a long backlog keeps all clients",
            f"{CHECK}; maxconn 10; backlog 999; retries 5; timeout connect 4s", "lose",
            victims=(1, 2, 3, 4)),
    case_of("haproxy: the backlog follows the frontend's maxconn, and not the global one", "",
            "lose", weights=(1, 1), victims=(1, 2),
            text="global\nnbthread 1\nmaxconn 10\nlisten pool\nmode http\nbind @0\nmaxconn 999\n"
                 f"retries 5\ntimeout connect 4s\n{CHECK}\nserver s1 @1\nserver s2 @2\n"),
    case_of("haproxy: a check without timeout connect", "", "lose", weights=(1, 1),
            text="global\nnbthread 1\nlisten pool\nmode http\nbind @0\ntimeout check 5s\n"
                 "default-server check inter 500ms\nserver s1 @1\nserver s2 @2\n"),
    case_of("haproxy: maxqueue, hash", f"{HASH}; default-server maxconn 1 maxqueue 2", service=0.2),
    case_of("haproxy: maxqueue, leastconn",
            "balance leastconn; default-server maxconn 1 maxqueue 5; timeout queue 1s", "freeze",
            service=0.12),
    *(case_of(f"haproxy: a backup takes over a queue, {policy}",
              f"balance {policy}; default-server check inter 500ms maxconn 2; timeout connect 4s; "
              "timeout server 2s; timeout queue 5s; retries 1; option redispatch", "lose",
              weights=(1, 1), victims=(1,), backups=1, lasts=3.2)
      for policy in ("roundrobin", "first", "leastconn")),
    case_of("haproxy: disable-l7-retry",
            "retry-on 503; option redispatch; http-request disable-l7-retry if METH_POST", "503",
            posts=True),
    case_of("nginx: proxy_next_upstream_timeout",
            "default-server max_fails=0; proxy_read_timeout 1s; proxy_next_upstream_timeout 500ms",
            "freeze"),
    case_of("nginx: a POST is sent once", "proxy_read_timeout 2s", "freeze", posts=True),
    case_of("nginx: a 503 that is passed on is no failure", "proxy_next_upstream http_503", "503",
            posts=True),
    case_of("nginx: with one try, every 503 is passed on",
            "proxy_next_upstream http_503; proxy_next_upstream_tries 1", "503"),
    case_of("nginx: non_idempotent",
            "proxy_read_timeout 2s; proxy_next_upstream timeout non_idempotent", "freeze",
            posts=True),
    case_of("nginx: keepalive counts the connections to all servers",
            REUSE.replace("8", "2") + "; proxy_connect_timeout 300ms; default-server max_fails=0",
            "lose", victims=(1, 2), service=0.2),
    *(case_of(f"nginx: the server closes idle connections, {name}",
              f"{REUSE}; default-server max_fails=0; {more}", idle=0.1, latency=0.01, **rest)
      for name, more, rest in [("POST", "", {"posts": True}), ("GET", "", {"weights": (1,)}),
                               ("but later", "keepalive_timeout 50ms", {"posts": True})]),
]


def is_valid(case):
    """Asks the real program."""
    command = {"haproxy": "haproxy -c -f conf", "nginx": "nginx -t -e stderr -p . -c conf"}
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "conf").write_text(real.configuration(case, 0))
        words = command[case.product].split()
        return simulator.call(real.TOOLS / words[0], *words[1:], cwd=folder,
                              env=real.ENVIRONMENT, code=None).returncode == 0


def random_case(seed):
    """Even seeds are for HAProxy. A file that the program refuses is drawn again."""
    product = "nginx" if seed % 2 else "haproxy"
    for draw in range(seed * 100, seed * 100 + 50):
        one = Chance(draw * 7).one
        weights = one((1, 1), (1, 1, 1), (1, 1, 1, 1), (3, 2, 1), (10, 10, 20, 5))
        backups = one(0, 0, 1, len(weights) // 2)
        text = (nginx_file if seed % 2 else haproxy_file)(draw + seed // 2, weights, backups)
        case = case_of(f"{product}: seed {seed}", "", text=text, weights=weights, backups=backups,
                       fault=one("kill", "freeze", "lose", "503", "unavailable"),
                       service=one(0.02, 0.05, 0.1), lasts=one(1.45, 3.2, 8.1),
                       victims=one((1,), (1,), (2,), (1, 2)), posts=one(False, False, True),
                       trials=9 if "random" in text else 3)  # The two sides draw other numbers.
        if is_valid(case):
            return case
    raise AssertionError(f"{product} refuses every file, such as:\n{text}")


def random_tcp_case(seed):
    chance = Chance(seed)
    one, maybe = chance.one, chance.maybe
    lines = [one("balance roundrobin", "balance leastconn", "balance static-rr"),
             "option httpchk GET /health",
             " ".join(["default-server check inter", one("500ms", "1s", "2s"), one("", SHUTDOWN),
                       maybe("fall 1", "fall 2"), maybe("rise 1", "rise 3")]),
             one("retries 0", "option redispatch"), maybe("option allbackups")]
    weights = one((1, 1), (1, 1, 1), (1, 1, 1, 1), (3, 2, 1))
    return tcp_case(f"seed {seed}", "; ".join(filter(None, lines)),
                    one("unavailable", "unavailable", "503", "kill", "freeze", "lose"),
                    weights=weights, lasts=one(3.2, 8.1), backups=one(0, 0, 1, len(weights) // 2),
                    victims=one((1,), (1,), (2,), (1, 2)))


@needs_proxies
@for_each(chosen_cases(RULES, random_case) + chosen_cases([], random_tcp_case))
def test_the_model_agrees_with_the_proxy(case):
    model, measured = simulated_figures(case), simulated_figures(case, inside=True)
    assert not misses(case, measured, model), (
        f"{row(case, measured, model)} {case.fault}: {case.directives or case.text}")
