"""Runs a case on the model or on the real HAProxy or nginx, and compares the figures."""
import concurrent.futures
import contextlib
import gc
import json
import os
import pathlib
import re
import statistics
import zlib

import pytest

import differential
import real
import simulator
from cases import CASES, KNOWN_MISSES, PORT, SLOW
from differential import Record, seconds

# The real proxies gave these figures on a real kernel.
RECORD = Record(pathlib.Path(__file__).with_name("recorded.json"))

needs_proxies = pytest.mark.skipif(
    not all((real.TOOLS / name).exists() for name in ("haproxy", "nginx")),
    reason="scripts/setup --servers unpacks HAProxy and nginx")


def imported_options(case, trial, folder):
    """The balancer's options, from the very file that the real proxy reads."""
    (folder / "proxy.conf").write_text(real.configuration(case, trial))
    (folder / "imported.json").unlink(missing_ok=True)
    done = simulator.ballast("import", "proxy.conf", "--log", "requests.csv", "--json", "--out",
                             "imported.json", *["--posts=100%"] * case.posts, cwd=folder,
                             code=(0, 2) if case.text else 0)
    if done.returncode == 2:
        pytest.skip("import refuses " + json.loads(done.stdout)["errors"][0]["suggestion"])
    imported = json.loads(re.sub("//.*", "", (folder / "imported.json").read_text()))
    options = imported["nodes"]["balancer"]["config"]
    if "probe_interval" in options:
        options["probe_phase"] = "fixed"  # The real trial begins when the proxy starts.
    if case.max_age:
        options["connections"]["max_age"] = seconds(case.max_age)
    return options


def real_proxy(case, trial):
    """The group that runs the product itself inside Ballast."""
    command = {"haproxy": "haproxy -db -f conf", "nginx": "nginx -e stderr -p . -c conf"}
    client = {"like": "http", "port": PORT, "headers": ["key: {key}"]}
    path = "{key}" if case.requests(trial)[0][2].startswith("/") else "/{key}"
    client["operations"] = {"work": {"send": ("POST " if case.posts else "GET ") + path}}
    if case.max_age or not case.clients:
        client["max_age"] = seconds(case.max_age)
    if case.requests(trial)[0][2].startswith("127."):
        client["source"] = "{key}"
    return {"server": f"'{real.TOOLS.parent}'/{command[case.product]}", "client": client,
            "files": {"conf": real.configuration(case, trial).splitlines()},
            "hosts": {case.host(trial, n): f"n{n + 1}" for n in [0, *case.servers()]}}


def scenario(case, trial, proxy):
    begin, end = case.period(trial)
    period = {"for": seconds(end - begin)}
    nodes = {"balancer": proxy}
    for n in case.servers():
        config = {"service": {"recorded": "requests.csv"}, "concurrency": case.workers,
                  "queue_probes": case.checks_wait}
        if case.idle:
            config["keepalive_timeout"] = seconds(case.idle)
        nodes[f"s{n}"] = {"algorithm": "endpoint", "config": config}
    victims = {"nodes": [n + 1 for n in case.victims]}
    fault = {"kill": {"crash": {**victims, "refuse": True}}, "freeze": {"pause": victims},
             "lose": {"crash": victims}, "503": {"fail_requests": victims},
             "unavailable": {"fail_requests": {**victims, "probes": True}}}
    if case.fault.endswith("%"):
        fault[case.fault] = {"loss": {"rate": case.fault, "to": victims["nodes"]}}
    return {"name": "products", "seed": 1 + trial, "network": {"latency": seconds(case.latency)},
            "duration": seconds(case.requests(trial)[-1][0] + 20), "nodes": nodes,
            "faults": [{"at": seconds(begin), **fault[case.fault], **period}]
            if case.fault in fault else [],
            "workload": {"clients": case.clients or 1, "keys": 3000, "timeout": "60s",
                         "start": "0s", "retry_after": None,
                         "arrivals": {"replay": "requests.csv"}}}


def simulate(case, trial, inside):
    """Returns the answers and the changes of health, as real.run does."""
    folder = pathlib.Path(re.sub(r"\W+", "_", f"{case.name} {trial}"))
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "requests.csv").write_text("at,service,key\n" + "".join(
        f"{seconds(at)},{seconds(service)},{key}\n" for at, service, key in case.requests(trial)))
    proxy = real_proxy(case, trial) if inside else {
        "algorithm": "balancer", "members": [f"s{n}" for n in case.servers()],
        "config": imported_options(case, trial, folder)}
    (folder / "scenario.json").write_text(json.dumps(scenario(case, trial, proxy), indent=1))
    # The run may be inconclusive, because too few requests succeed for a verdict.
    simulator.ballast("run", "scenario.json", "--trace", "messages" if inside else "facts",
                      "--out", "out", "--allow-programs", cwd=folder, code=(0, 2))
    answers, servers, health = {}, {}, []
    origins = {}  # For each event, this has the last endpoint in its chain of causes.
    for line in (folder / "out/trace.jsonl").read_text().splitlines()[1:]:
        record = json.loads(line)
        name, fields, now = record.get("name"), record.get("fields", {}), record["time"] / 1e9
        request = str(fields.get("request"))
        if inside and "cause" in record:
            is_endpoint = re.fullmatch(r"n[2-9]", record.get("node", ""))
            origins.setdefault(record["event"], int(record["node"][1:]) - 1 if is_endpoint
                               else origins.get(record["cause"]))
        if name == "invoked":
            answers[request] = (now, 0, 0)
        elif name == "routed":
            servers[request] = fields["endpoint"] - 1
        elif change := re.search(r"Server pool/s(\d) is (UP|DOWN)", record.get("line", "")):
            health.append((now, int(change[1]), change[2] == "UP"))
        elif name == "returned" and fields["outcome"] == "ok":
            if inside:
                servers[request] = origins[record["event"]]
            answers[request] = (answers[request][0], now - answers[request][0], servers[request])
        elif name == "health_set" and now > 0:
            health.append((now, fields["endpoint"] - 1, fields["up"]))
    return list(answers.values()), health


def figure(name, case, trial, answers, health):
    begin, end = case.period(trial)
    served = [answer for answer in answers if answer[2]]
    victim = case.victims[-1]
    if name == "picks":
        return "".join(str(server) for _, _, server in answers)
    if name == "shares":
        return [100 * sum(server == n for _, _, server in served) / len(answers)
                for n in case.servers()]
    if name == "failed":
        return len(answers) - len(served)
    if name == "slow":
        return sum(latency > SLOW for _, latency, _ in served)
    if name == "mean":
        return statistics.fmean(latency for _, latency, _ in served)
    if name == "p99":
        return sorted(latency for _, latency, _ in served)[len(served) * 99 // 100]
    if name == "used again":
        return next((at - end for at, _, server in served if server == victim and at > end), None)
    since = begin if name == "out" else end
    return next((at - since for at, server, up in health
                 if server == victim and up == (name == "back") and at > begin), None)


def mean(values):
    if None in values:
        return None
    if isinstance(values[0], str):
        return "".join(values)
    if isinstance(values[0], list):
        return [mean(column) for column in zip(*values)]
    return round(statistics.fmean(values), 3)


def figures(case, trials):
    """The means of the trials, but a percentile of all their requests."""
    pooled = [([answer for trial in trials for answer in trial[0]], [])]
    return {name: mean([figure(name, case, number, *trial[:2])
                        for number, trial in enumerate(pooled if name == "p99" else trials)])
            for name in case.figures}


def simulated_figures(case, inside=False):
    """Returns the figures of the model or, with `inside`, of the real proxy inside Ballast."""
    return figures(case, [simulate(case, trial, inside) for trial in range(case.trials)])


def known(case):
    return KNOWN_MISSES.get(case.name, set())


def inputs(case):
    """Changes when the proxy is asked something else, so that an old record is noticed."""
    return zlib.crc32(repr([(real.configuration(case, trial), case.requests(trial), case.workers,
                             case.fault, case.victims, case.period(trial), case.clients,
                             case.max_age) for trial in range(case.trials)]).encode())


def measure(cases):
    """Runs the real products. Returns the results of the undisturbed cases, and what disturbed."""
    with contextlib.suppress(OSError):
        os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(1))
    results, troubles = {}, []
    gc.freeze()  # Otherwise each process that is forked copies the whole heap.
    with concurrent.futures.ProcessPoolExecutor(26, real.FORK) as pool:
        longest_first = sorted(cases, key=lambda case: -case.requests(0)[-1][0])
        for case, futures in [(case, [pool.submit(real.run, CASES.index(case), n)
                                      for n in range(case.trials)])
                              for case in longest_first]:
            try:
                trials = [future.result() for future in futures]
            except (real.Disturbed, OSError) as trouble:
                troubles.append(f"{case.name}: {trouble}")
                continue
            median = max(1000 * statistics.median(late) for _, _, late in trials)
            worst = max(1000 * late[-1] for _, _, late in trials)
            if median > 2 or worst > (20 if "picks" in case.figures else 100):
                troubles.append(f"{case.name}: the machine is busy: requests were sent "
                                f"{median:.1f} ms late in the median, {worst:.0f} ms at worst")
                continue
            results[case.name] = {**figures(case, trials), "inputs": inputs(case),
                                  "version": real.version(case.product),
                                  "late_ms": [round(median, 1), round(worst, 1)]}
    with contextlib.suppress(OSError):
        os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
    return results, troubles


def row(case, measured, simulated):
    if "picks" not in case.figures:
        return differential.row(case, measured, simulated)
    equal = sum(a == b for a, b in zip(measured["picks"], simulated["picks"]))
    return differential.row(case, measured, simulated,
                            f"; {equal} of {len(measured['picks'])} equal")
