"""Whoever guesses a key and follows the error's advice must get rid of that error."""
import copy
import json
import pathlib
import re

import pytest

from simulator import ROOT, ballast, refusal

pytestmark = pytest.mark.needs("balancing")

BASE = {"nodes": {"db": {"count": 3, "algorithm": "raft", "config": {}},
                  "lb": {"algorithm": "balancer", "members": ["web"], "config": {}},
                  "web": {"count": 2, "algorithm": "endpoint", "config": {}}},
        "network": {}, "disk": {}, "expect": {},
        "workload": {"target": "lb", "arrivals": {"poisson": "20/s"}},
        "faults": [{"at": "1s", "slow_node": {"nodes": "web", "factor": 2}}]}
PLACES = ("", "nodes.db.", "nodes.lb.config.", "nodes.web.", "network.", "workload.", "faults.0.")


def with_setting(path, value):
    scenario = place = copy.deepcopy(BASE)
    *steps, key = path.split(".")
    for step in steps:
        if not isinstance(place, list):
            place = place.setdefault(step, {})
            continue
        if int(step) == len(place):
            place.append({"at": "2s"})
        place = place[int(step)]
    assert key not in place, f"{path} would be given twice"
    place[key] = value
    return scenario


def errors_of(scenarios):
    """Returns a list of errors for each scenario."""
    files = [pathlib.Path(f"{i}.json") for i in range(len(scenarios))]
    for file, scenario in zip(files, scenarios):
        file.write_text(json.dumps(scenario))
    report = json.loads(ballast("validate", "--json", *files, code=(0, 65)).stdout)
    return [each.get("errors", []) for each in report["files"]]


def advised_path(path, error):
    if "move_to" in error:
        return re.sub(r"\[(\d+)]", r".\1", error["move_to"])
    return "suggestion" in error and re.sub(r"[^.]*$", error["suggestion"], path, count=1)


@pytest.mark.parametrize("guess, value, meant", [
    ("network.packet_loss", "1%", "network.loss"),
    ("network.latency_ms", "5ms", "network.latency"),
    ("network.rtt", "5ms", "network.latency"),
    ("network_latency", "5ms", "network.latency"),
    ("network.bandwidth", "1Gbit/s", "nic.bandwidth"),
    ("network.partitions", [[1], [2, 3]], "faults.1.partition"),
    ("disk.fsync", "1ms", "disk.flush"),
    ("nodes.db.config.heartbeat_interval", "40ms", "nodes.db.config.heartbeat"),
    ("nodes.db.config.electionTimeoutMs", ["1s", "2s"], "nodes.db.config.election_timeout"),
    ("nodes.db.heartbeat_interval", "40ms", "nodes.db.config.heartbeat"),
    ("nodes.lb.timeout", "1s", "nodes.lb.config.timeout"),
    ("nodes.lb.config.health_check_timeout", "50ms", "nodes.lb.config.probe_timeout"),
    ("nodes.web.threads", 4, "nodes.web.config.concurrency"),
    ("workload.duration", "5s", "duration"),
    ("pre_vote", True, "nodes.db.config.pre_vote"),
    ("faults.0.duration", "1s", "faults.0.for"),
    ("faults.0.service", "1ms", "faults.0.slow_node.service"),
    ("faults.0.recover_after", "1s", "faults.0.for"),
    ("expect.max_failover", "<1s", "expect.failover_time"),
    ("expect.max_latency", "<1s", "expect.max"),
    ("expect.error_rate", "<1%", "expect.failed")])
def test_a_guess_leads_to_a_valid_file(guess, value, meant):
    [error], after = errors_of([with_setting(guess, value), with_setting(meant, value)])
    assert (advised_path(guess, error), after) == (meant, [])


@pytest.mark.parametrize("guess, nearest", [
    ("workload.replay", "workload.arrivals.replay"),
    ("workload.closed", "workload.arrivals.closed"),
    ("workload.bursts", "workload.arrivals.bursts"),
    ("workload.think", "workload.arrivals.closed.think"),
    ("workload.zipf", "workload.popularity.zipf"),
    ("network.ring", "network.topology.ring"),
    ("network.closed", "workload.arrivals.closed"),
    ("latency", "network.latency"),
    ("clients", "workload.clients"),
    ("crash", "faults[1].crash"),
    ("heartbeat", "nodes.db.config.heartbeat"),
    ("nodes.db.pre_vote", "nodes.db.config.pre_vote"),
    ("nodes.db.config.spared", "nodes.db.spared"),
    ("faults.0.slow_node.for", "faults[0].for")])
def test_a_key_in_the_wrong_place_is_led_to_the_nearest_place_that_has_it(guess, nearest):
    [[error]] = errors_of([with_setting(guess, 1)])
    assert error["move_to"] == nearest


def test_a_similar_setting_is_nearer_than_a_new_fault():
    [[error]] = errors_of([{"nodes": {"web": WEB}, "workload": {}, "rate": "100/s"}])
    assert error["move_to"] == "workload.arrivals"


@pytest.mark.parametrize("key", ["timeout", "count"])
def test_a_key_of_a_fault_is_not_led_out_of_it(key):
    [[error]] = errors_of([with_setting(f"faults.0.{key}", 1)])
    assert error.get("move_to", "faults[0]").startswith("faults[0]")


def test_the_nearest_place_may_lie_in_a_part_that_the_file_leaves_out():
    nodes = {"web": {"algorithm": "endpoint"}}
    [poisson], [clients] = errors_of([{"nodes": nodes, "workload": {"poisson": "5/s"}},
                                      {"nodes": nodes, "clients": 2}])
    assert poisson["move_to"] == "workload.arrivals.poisson"
    assert clients["move_to"] == "workload.clients"


WEB = {"algorithm": "endpoint"}
RAFT = {"count": 3, "algorithm": "raft"}
READS = {"operations": {"read": 1}}


def names_target(nodes, workload):
    [errors] = errors_of([{"nodes": nodes, "workload": workload}])
    assert errors
    return [each["message"] for each in errors if "workload.target" in each["message"]]


def test_an_error_names_the_target_if_only_a_later_group_can_serve_the_workload():
    [message] = names_target({"web": WEB, "cache": WEB, "db": RAFT}, READS)
    assert '"db"' in message and '"cache"' not in message
    assert errors_of([{"nodes": {"web": WEB, "db": RAFT},
                       "workload": {**READS, "target": "db"}}]) == [[]]


def test_an_error_does_not_name_the_target_if_no_other_would_help():
    assert names_target({"web": WEB, "cache": WEB}, READS) == []
    assert names_target({"web": WEB, "db": RAFT}, {**READS, "target": "web"}) == []


@pytest.mark.needs("programs")
@pytest.mark.parametrize("first", [WEB, {"server": "sleep 1000"}])
def test_an_error_names_the_target_if_only_a_later_server_has_a_client(first):
    assert names_target({"web": first, "db": {"server": "sleep 1000", "client": "redis"}}, {})


def test_advice_follows_the_alternative_that_the_file_has_chosen():
    [think], [wait], [deep] = errors_of([
        {**BASE, "workload": {"target": "lb", "arrivals": "closed", "think_time": "1ms"}},
        {**BASE, "faults": [{"at": "1s", "rolling_restart": "db", "interval": "1s"}]},
        with_setting("nodes.lb.config.autoscale.max", 9)])
    assert think["move_to"] == "workload.arrivals.closed.think"
    assert wait["move_to"] == "faults[0].rolling_restart.wait"
    assert "move_to" not in deep  # workload.backoff.max has nothing to do with it.


def test_a_chance_likeness_is_not_suggested():
    for errors in errors_of([with_setting("nodes.db.config.threads", 1),
                             with_setting("faults.0.probability", 1),
                             with_setting("faults.0.network_delay", "5ms"),
                             with_setting("expect.max_lag", "<1s"),
                             {**BASE, "faults": [{"at": "1s", "type": "crash", "node": 1}]}]):
        assert errors and not any("suggestion" in each for each in errors)


def test_the_clients_are_among_the_suggested_targets():
    zone = {"name": "east", "nodes": [1, "clients"]}
    [[error]] = errors_of([with_setting("network.zones", [zone])])
    zone["nodes"][1] = error["suggestion"]
    assert errors_of([with_setting("network.zones", [zone])]) == [[]]


@pytest.mark.parametrize("guess, explained", [
    ("workload.think_time", "workload.arrivals.closed:"),
    ("workload.phases", "workload.arrivals.curve:"),
    ("expect.recovery_time", "expect.last_failure:"),
    ("nodes.lb.config.breaker.failures", "breaker.consecutive_failures:"),
    ("faults.0.wipe_disk", '"wipe"')])
def test_an_error_explains_the_setting_that_the_guess_names(folder, guess, explained):
    (folder / "s.json").write_text(json.dumps(with_setting(guess, 1)))
    assert explained in ballast("validate", "s.json", code=65).stderr


def test_a_zone_may_be_named_after_its_group():
    assert errors_of([{**with_setting("network.zones", [{"name": "db", "nodes": [1, 2, 3]}]),
                       "faults": [{"at": "1s", "partition": [["db"], ["web"]]}]}]) == [[]]


@pytest.mark.parametrize("nodes", [[1, 2], ["db", "client"], "web"])
def test_a_name_cannot_stand_for_two_sets_of_nodes(nodes):
    [[error]] = errors_of([with_setting("network.zones", [{"name": "db", "nodes": nodes}])])
    assert error["code"] == "conflict"


@pytest.mark.parametrize("fault", [
    {"at": "1s", "clock_jump": {"nodes": "db", "by": "1s"}},
    {"at": "1s", "slow_node": {"nodes": "db", "service": "9ms"}},
    {"every": {"exponential": "3s"}, "per_node": True, "crash": "db", "for": "10ms"}])
def test_a_fault_strikes_once_if_its_target_is_both_a_group_and_a_zone(folder, fault):
    def fingerprint(zone):
        scenario = with_setting("network.zones", [{"name": zone, "nodes": "db"}])
        (folder / "s.json").write_text(json.dumps({**scenario, "faults": [fault]}))
        return json.loads(ballast("run", "s.json", "--json", "--trace=none").stdout)["fingerprint"]
    assert fingerprint("db") == fingerprint("east")


def test_a_wrong_bound_is_reported_together_with_a_wrong_group():
    [errors] = errors_of([{**with_setting("nodes.db.xyzzy", 1), "expect": {"p99": {"max": "1s"}}}])
    assert len(errors) == 2


def synonyms():
    """Maps each of Ballast's names in the glossary's table to the names in other tools."""
    glossary = (ROOT / "scenarios/guide/reference/glossary.md").read_text()
    return {ours: theirs.replace(" ", "_").split(",_")
            for ours, theirs in re.findall(r"(?m)^\| `(\w+)` \| (.*) \|$", glossary)}


def test_no_advice_leads_to_another_unknown_key():
    # The capital makes every name unknown, whatever the place.
    names = sorted({name.capitalize() for ours, theirs in synonyms().items()
                    for name in (ours, theirs[0])})
    guesses = [place + name for place in PLACES for name in names]
    advised = set()
    for guess, [error] in zip(guesses, errors_of([with_setting(each, 1) for each in guesses])):
        assert error["valid_keys"], guess
        advised.add(advised_path(guess, error))
    advised = sorted(filter(None, advised))
    assert len(advised) > 50
    for path, errors in zip(advised, errors_of([with_setting(each, 1) for each in advised])):
        assert not any("valid_keys" in each for each in errors), path
        if path.startswith("faults.0."):  # The entry must not get a second kind.
            assert "conflict" not in [each["code"] for each in errors], path


def test_common_keys_come_first():
    [of_raft], [of_scenario] = errors_of([with_setting("nodes.db.config.xyzzy", 1),
                                          with_setting("xyzzy", 1)])
    assert of_raft["valid_keys"].index("pre_vote") < of_raft["valid_keys"].index("ticks")
    assert of_scenario["valid_keys"][0] == "nodes"


def test_describe_knows_the_same_synonyms():
    assert refusal("describe", "packet_loss")["suggestion"] == "loss"
    ballast("describe", "shedding")


@pytest.mark.parametrize("faults", [None, [], [{"at": "1s", "crash": 1}]])
def test_set_appends_faults(folder, faults):
    scenario = {**BASE, "faults": faults}
    if faults is None:
        del scenario["faults"]
    (folder / "s.json").write_text(json.dumps(scenario))
    count = len(faults or [])
    added = [f'--set=faults.{step}={{"at": "{at}", "crash": 2, "for": "10ms"}}'
             for step, at in ((count, "2s"), ("+", "3s"), ("+", "4s"))]
    summary = json.loads(ballast("run", "s.json", *added, "--json", "--trace=none").stdout)
    times = [each["fault"]["at"] for each in summary["faults"]]
    assert times == ["1s"] * count + ["2s", "3s", "4s"]
    ballast("run", "s.json", f"--set=faults.{count + 1}.at=1s", code=65)
