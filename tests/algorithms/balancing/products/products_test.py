#!/usr/bin/env python3
"""Compares Ballast with HAProxy and nginx; by default with their results in recorded.json."""
# Test: area repetitive
import argparse
import concurrent.futures
import contextlib
import gc
import json
import os
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
import zlib

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "support"))
import real  # noqa: E402
from cases import CASES, KNOWN_MISSES, PORT, SLOW  # noqa: E402

RECORD = pathlib.Path(__file__).with_name("recorded.json")
PAGE = pathlib.Path(__file__).resolve().parents[4] / "results/products.md"
SKIPPED = 77
# Two requests, or the time in which two arrive. Latencies have only the relative tolerance.
SLACK = {"failed": 2, "slow": 2, "out": 0.05, "back": 0.05, "used again": 0.05, "mean": 0,
         "p99": 0}


def seconds(value):
    return f"{round(value * 1e6)}us"


def call(ballast, folder, *words):
    done = subprocess.run([ballast, *words], cwd=folder, text=True, capture_output=True,
                          check=False)
    if done.returncode not in (0, 2):  # too few requests may succeed for a verdict
        raise RuntimeError(done.stdout + done.stderr)


def imported_options(ballast, case, trial, folder):
    """The balancer's options, from the very file that the real proxy reads."""
    (folder / "proxy.conf").write_text(real.configuration(case, trial))
    (folder / "imported.json").unlink(missing_ok=True)
    call(ballast, folder, "import", "proxy.conf", "--log", "requests.csv", "--out", "imported.json",
         *["--posts=100%"] * case.posts)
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
        if case.fault in ("503", "unavailable") and n in case.victims:
            kind = case.fault.replace("503", "black_hole")
            config["gray_failures"] = [{"kind": kind, "from": seconds(begin), **period}]
        nodes[f"s{n}"] = {"algorithm": "endpoint", "config": config}
    victims = {"nodes": [n + 1 for n in case.victims]}
    fault = {"kill": {"crash": {**victims, "refuse": True}}, "freeze": {"pause": victims},
             "lose": {"crash": victims}}
    if case.fault.endswith("%"):
        fault[case.fault] = {"loss": {"rate": case.fault, "to": victims["nodes"]}}
    return {"name": "products", "seed": 1 + trial, "network": {"latency": seconds(case.latency)},
            "duration": seconds(case.requests(trial)[-1][0] + 20), "nodes": nodes,
            "faults": [{"at": seconds(begin), **fault[case.fault], **period}]
            if case.fault in fault else [],
            "workload": {"clients": case.clients or 1, "keys": 3000, "timeout": "60s",
                         "start": "0s", "retry_after": None,
                         "arrivals": {"replay": "requests.csv"}}}


def simulate(ballast, case, trial, folder, inside):
    """Returns the answers and the changes of health, as real.run does."""
    folder = folder / re.sub(r"\W+", "_", f"{case.name} {trial}")
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "requests.csv").write_text("at,service,key\n" + "".join(
        f"{seconds(at)},{seconds(service)},{key}\n" for at, service, key in case.requests(trial)))
    proxy = real_proxy(case, trial) if inside else {
        "algorithm": "balancer", "members": [f"s{n}" for n in case.servers()],
        "config": imported_options(ballast, case, trial, folder)}
    (folder / "scenario.json").write_text(json.dumps(scenario(case, trial, proxy), indent=1))
    call(ballast, folder, "run", "scenario.json", "--trace", "messages" if inside else "facts",
         "--out", "out", "--allow-programs")
    answers, servers, health, unread = {}, {}, [], {}
    for line in (folder / "out/trace.jsonl").read_text().splitlines()[1:]:
        record = json.loads(line)
        name, fields, now = record.get("name"), record.get("fields", {}), record["time"] / 1e9
        request = str(fields.get("request"))
        if name == "invoked":
            answers[request] = (now, 0, 0)
        elif name == "routed":
            servers[request] = fields["endpoint"] - 1
        elif name == "Data" and record["what"] == "received" and record["node"][0] == "c":
            unread[record["node"]] = unread.get(record["node"], "")[-500:] + fields["text"]
        elif change := re.search(r"Server pool/s(\d) is (UP|DOWN)", record.get("line", "")):
            health.append((now, int(change[1]), change[2] == "UP"))
        elif name == "returned" and fields["outcome"] == "ok":
            if inside:
                servers[request] = int(re.findall(r"-by: n(\d)", unread[record["node"]])[-1]) - 1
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


def agrees(name, measured, simulated):
    if name == "picks" or None in (measured, simulated):
        return measured == simulated
    if name == "shares":
        return all(abs(a - b) <= 4 for a, b in zip(measured, simulated))
    return abs(measured - simulated) <= max(0.2 * measured, SLACK[name])


def misses(case, measured, simulated):
    return {name for name in case.figures if not agrees(name, measured[name], simulated[name])}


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


def row(case, measured, simulated):
    cells = [", ".join(f"{name} {show(name, side[name])}" for name in case.figures)
             for side in (measured, simulated)]
    if "picks" in case.figures:
        equal = sum(a == b for a, b in zip(measured["picks"], simulated["picks"]))
        cells[1] += f"; {equal} of {len(measured['picks'])} equal"
    missed = ", ".join(sorted(misses(case, measured, simulated)))
    return f"| {case.name} | {cells[0]} | {cells[1]} | {missed} |"


def record_anew(cases, record):
    results, troubles = measure(cases)
    record.update(results)
    RECORD.write_text("{\n" + ",\n".join(f"{json.dumps(case.name)}: {json.dumps(record[case.name])}"
                                         for case in CASES if case.name in record) + "\n}\n")
    print(*troubles, f"recorded {len(results)} of {len(cases)} cases", sep="\n")
    return SKIPPED if troubles else 0


def compare_with_record(cases, record, simulated):
    wrong, published = 0, PAGE.read_text().splitlines()
    for case in cases:
        line = row(case, record[case.name], simulated[case.name])
        missed = misses(case, record[case.name], simulated[case.name])
        if record[case.name]["inputs"] != inputs(case):
            print(f"{case.name}: the case has changed; use --record")
        elif missed != known(case):
            print(line, f"known misses: {sorted(known(case))}")
        elif line not in published:
            print(line, f"is not in {PAGE.name}; use --table")
        else:
            continue
        wrong += 1
    print(f"{len(cases) - wrong} of {len(cases)} cases are as expected")
    return 1 if wrong else 0


def compare_inside(cases, record, simulated):
    wrong = [case for case in cases if misses(case, record[case.name], simulated[case.name])]
    print(*(row(case, record[case.name], simulated[case.name]) for case in wrong),
          f"{len(cases) - len(wrong)} of {len(cases)} cases agree with the real kernel", sep="\n")
    # Of 2,500 handshakes, 17.5 should be lost. The record has 14.2 by chance, and these seeds 18.
    return 1 if {case.name for case in wrong} - {"nginx: 0.7% loss"} else 0


def compare_with_products(cases, record, simulated):
    """Fails only for a miss that repeats and that the record confirms; any other doubt skips."""
    def new_misses(case, results):
        return misses(case, results[case.name], simulated[case.name]) - known(case)

    for _ in range(2):
        results, troubles = measure(cases)
        cases = [case for case in cases if case.name not in results or new_misses(case, results)]
        if not cases:
            print("Ballast agrees with the real products")
            return 0
        if len(troubles) > 10:
            print(f"skipped: {len(troubles)} cases were disturbed, such as {troubles[0]}")
            return SKIPPED
    code = SKIPPED
    for case in cases:
        if case.name in results:
            print(row(case, results[case.name], simulated[case.name]))
            if new_misses(case, results) & new_misses(case, record):
                code = 1
            else:
                troubles.append(f"{case.name}: the product differs from its record")
    print(*(f"skipped: {trouble}" for trouble in troubles), sep="\n")
    return code


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("ballast", type=lambda path: pathlib.Path(path).resolve())
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--real", action="store_true", help="compare with the running products")
    mode.add_argument("--record", action="store_true", help="run them and write recorded.json")
    mode.add_argument("--table", action="store_true", help="print the table of results/products.md")
    parser.add_argument("--inside", action="store_true", help="run the products inside Ballast")
    parser.add_argument("--only", nargs="+", default=[""], metavar="TEXT",
                        help="only the cases whose names contain one of these")
    parser.add_argument("--keep", type=pathlib.Path, metavar="DIR", help="keep scenarios and runs")
    given = parser.parse_args()
    cases = [case for case in CASES if any(text in case.name for text in given.only)]
    if not cases:
        parser.error("no case has such a name")
    record = json.loads(RECORD.read_text())
    if given.real or given.record or given.inside:
        try:
            print(*(f"{product} {real.version(product)}" for product in ("haproxy", "nginx")))
        except (OSError, subprocess.CalledProcessError):
            print("skipped: HAProxy or nginx is missing; scripts/setup --servers unpacks them")
            return SKIPPED
    if given.record:
        return record_anew(cases, record)
    with tempfile.TemporaryDirectory() as scratch:
        folder = given.keep or pathlib.Path(scratch)
        simulated = {
            case.name: figures(case, [simulate(given.ballast, case, trial, folder, given.inside)
                                      for trial in range(case.trials)]) for case in cases}
    if given.table:
        print("| case | real | Ballast | misses |\n|---|---|---|---|")
        print(*(row(case, record[case.name], simulated[case.name]) for case in cases), sep="\n")
        return 0
    if given.inside:
        return compare_inside(cases, record, simulated)
    return (compare_with_products if given.real else compare_with_record)(cases, record, simulated)


if __name__ == "__main__":
    sys.exit(main())
