"""The options that are never drawn, and the checks that some options cannot pass by design.

A false accusation does not belong here: fix the check that makes it.
"""
import fnmatch
import functools
import json
import re

# Patterns of paths. A pattern also excludes everything below its option.
EXCLUDED = {
    "selects a mutant": ["*.bug"],
    "gives up safety, to show what goes wrong": [
        "*.unsafe_quorums", "*.excuse_clock_faults", "two_phase_commit.heuristic_abort"],
    "lies outside the fault model: disks forget or lie, or damage goes unnoticed": [
        "faults.wipe", "faults.rollback", "faults.lying_disk", "faults.bit_rot",
        "faults.crash.torn=undetected", "faults.corrupt.detected"],
    "states a demand of the user, which correct code need not meet": [
        "check", "expect", "pager.expect"],
    "runs a program, which is not known to be correct": [
        "known_failures", "nodes.never_logs", "workload.template", "workload.at_once",
        "workload.awaits_setup", "workload.script.custom",
        "nodes.program", "nodes.directory", "nodes.protocol", "nodes.timeout",
        "nodes.check_determinism", "nodes.environment", "nodes.threads", "nodes.server",
        *(f"nodes.{key}" for key in """files hosts ready roles facts highlight client max_timeout
          consistency vary restart handles_write_errors handles_corruption file_system real_files
          coverage versions voters join after runs_once image volumes user search_path
          working_directory""".split()),
        "kept_disks",
        "faults.stop.version", "faults.rolling_restart.version"],
    "needs a command, which a detector beside an algorithm does not get": [
        "failure_detector.swim.spares"],
    "belongs to the file or to this script": [
        "$schema", "description", "caveats", "monitor.rule_files.*",
        "budget.megabytes", "budget.work", "budget.duration_events", "has_random_faults",
        "has_fixed_keys", "network.round_trips", "network.topology.routers.graphml"],
    "no built-in store has lists; tests/run/no_facts_test.py sweeps them": [
        "workload.operations.append", "workload.script.append"],
    "needs a zone for every node; tests/scenario/geography_test.py sweeps it": [
        "network.topology.routers", "faults.link_down"],
}


@functools.cache
def is_excluded(path):
    return any(fnmatch.fnmatchcase(path, pattern + below) for patterns in EXCLUDED.values()
               for pattern in patterns for below in ("", "[.=]*"))


def configs(scenario, *algorithms):
    """The options of each group and variant that runs one of these algorithms."""
    return [group["config"] | each["config"] for group in scenario["nodes"].values()
            if group["algorithm"] in algorithms for each in (group, *group.get("variants", ()))]


def waived(scenario, plain_run):
    """The checks that the scenario cannot pass by design."""
    # A lock of Redis has no fencing token, so a slow holder writes after its lock has expired.
    if any(config["job"].get("resource")
           for config in configs(scenario, "redlock", "redis_lock")):
        yield "exclusive_writes"
    # A store that loses writes, or keeps no single copy of a key, loses the locks in it.
    if configs(scenario, "redis_lock") and any(
            config.get("scheme") in ("asynchronous", "semi_synchronous")
            or config.keys() & {"unclean_election", "flush_interval", "lease", "reads"}
            for config in configs(scenario, "replica", "raft", "multi_paxos")):
        yield "one_valid_holder"
    # Two-phase commit blocks while a coordinator is away.
    if configs(scenario, "two_phase_commit"):
        yield "liveness"
    # Lease reads rely on clocks, which the default profile changes too.
    logs = configs(scenario, "raft", "multi_paxos", "viewstamped_replication")
    if any("lease" in config or config.get("reads") == "lease" for config in logs):
        if plain_run or re.search("clock|drift", json.dumps(scenario)):
            yield "linearizable"
    # Without sessions, as in etcd, a retried write takes effect twice.
    if any(not config.get("deduplicate", not config.get("like")) for config in logs):
        yield "linearizable"
    # Healing ends no drain of an endpoint. A service that fails without random faults, because it
    # is overloaded or its timeouts are too short, fails after healing too.
    if plain_run:
        periods = [config.get("drain", {"for": 0}) for config in configs(scenario, "endpoint")]
        done = plain_run["operations"]
        if any("for" not in period for period in periods) or done["ok"] < 0.8 * done["invoked"]:
            yield "liveness"


def checks(scenario, plain_run=None):
    """The member `check` for a run, or for a sweep after the run with the summary `plain_run`."""
    off = list(dict.fromkeys(waived(scenario, plain_run)))
    result = [{"except": name} for name in off]
    # The default search takes up to a minute for a counter or a queue with many open operations.
    asked = scenario.get("workload", {}).get("operations", ())
    for operation, model in (("add", "counter"), ("enqueue", "queue")):
        if operation in asked and "linearizable" not in off:
            result.append({"linearizable": {"model": model, "budget": 20_000}})
    return result
