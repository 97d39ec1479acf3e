"""Failure and repair rates, against the binomial formula."""
import json
import math

import pytest

import simulator

pytestmark = [pytest.mark.area, pytest.mark.needs("raft")]

HOUR = 3600
MTBF, MTTR = 12 * HOUR, 3 * HOUR
FAILURES = {"every": {"exponential": "12h"}, "per_node": True, "crash": "server",
            "for": {"exponential": "3h"}}


def cluster(count, fault=None, duration="10d"):
    """Elections take a few minutes, which is little beside a repair."""
    timing = {"heartbeat": "30s", "election_timeout": ["90s", "180s"]}
    return {"duration": duration, "faults": [fault or FAILURES],
            "nodes": {"server": {"count": count, "algorithm": "raft", "config": timing}},
            "workload": {"start": "1d", "arrivals": {"poisson": "1/30m"}, "timeout": "10m",
                         "retry_after": "20s", "operations": {"read": 1}}}


def majority_is_down(count):
    """Failures of a node may overlap, so it is down if any is under repair (an M/G/inf queue)."""
    down = 1 - math.exp(-MTTR / MTBF)
    return sum(math.comb(count, k) * down**k * (1 - down)**(count - k)
               for k in range(count // 2 + 1, count + 1))


def seconds(text):
    number = text.rstrip("nmus")
    return float(number) * {"ns": 1e-9, "us": 1e-6, "ms": 1e-3, "s": 1}[text[len(number):]]


class FailureRates(simulator.Case):
    def crashes(self, scenario):
        """Returns {node: [(start, duration), ...]} in seconds."""
        (self.folder / "s.json").write_text(json.dumps(scenario))
        done = self.ballast("run", "s.json", "--trace", "none", "--json", code=(0, 2))
        by_node = {}
        for each in json.loads(done.stdout)["faults"]:
            fault = each["fault"]
            by_node.setdefault(fault["crash"]["nodes"], []).append(
                (seconds(fault["at"]), seconds(fault["for"])))
        return by_node

    def test_each_node_fails_and_is_repaired_at_the_given_rates(self):
        by_node = self.crashes(cluster(3, duration="200d"))
        self.assertEqual(sorted(by_node), [1, 2, 3])
        expected = 200 * 24 * HOUR / MTBF
        for crashes in by_node.values():
            self.assertAlmostEqual(len(crashes), expected, delta=4 * math.sqrt(expected))
            repairs = [duration for _, duration in crashes]
            self.assertAlmostEqual(sum(repairs) / len(repairs) / MTTR, 1,
                                   delta=4 / math.sqrt(expected))
            self.assertAlmostEqual(sum(each > MTTR for each in repairs) / len(repairs), 1 / math.e,
                                   delta=0.1)

    def test_further_nodes_leave_the_failures_of_the_others_alone(self):
        three, five = self.crashes(cluster(3)), self.crashes(cluster(5))
        self.assertEqual(three, {node: five[node] for node in three})

    def test_a_run_with_drawn_durations_replays(self):
        self.play(cluster(3, duration="3d"), 0)
        self.ballast("replay", "out")

    def test_per_node_needs_random_gaps_and_known_nodes(self):
        for change in ({"every": "12h"}, {"crash": "leader"}):
            self.play_error(cluster(3, FAILURES | change), "conflict", "per_node")

    @pytest.mark.long
    def test_unavailability_is_that_of_the_binomial_formula(self):
        (self.folder / "s.json").write_text(json.dumps(cluster(3)))
        told = json.loads(self.ballast("compare", "s.json", "--vary", "count=3,5,7", "--seeds",
                                       "1..100", "--json", code=(0, 2)).stdout)
        for row in told["values"]:
            # A request waits ten minutes for a repair, which saves about a tenth of them.
            ratio = row["failed"]["value"] / majority_is_down(int(row["of"]))
            self.assertAlmostEqual(ratio, 0.9, delta=0.15)
