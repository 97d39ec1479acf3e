"""The reference in the terminal is short, and takes back each name that it prints."""
import json
import re

import pytest

import simulator


def describe(*words):
    done = simulator.ballast("describe", *words, code=None)
    return done.stdout if done.returncode == 0 else None


@pytest.mark.needs("balancing", "raft")
class Describe(simulator.Case):
    def test_the_common_options_come_first(self):
        short, whole = describe("balancer"), describe("balancer", "--all")
        self.assertLess(short.count("\n"), 70)
        topic = re.search(r"(?s)\npolicy: .*\n([^\n]+): backoff, .*--all", short)[1]
        self.assertNotIn("hedge.delay", short)
        self.assertRegex(whole, rf"(?s)\npolicy: .*\n{re.escape(topic)}:\n.*\nhedge.delay: ")
        self.assertLessEqual(max(map(len, whole.splitlines())), 100)
        self.assertIn("\narrivals: ", describe("workload"))
        self.assertRegex(self.ballast("list", "policies").stdout, r"\w:\s+bounded_load\b")

    def test_synonyms(self):
        for word, part in {"SLO": "--objective", "downtime": "longest_outage", "fsync": "flush",
                           "failover": "failover_time", "CPU": "receive", "NIC": "bandwidth",
                           "assertion": "ensure", "incarnation": "boot", "coverage": "raft.",
                           "raft.max_batch": " 64 "}.items():
            self.command(f"describe {word}", 0, part)
        self.command_error("describe raft.max_bach", 64, "unknown_name",
                           suggestion="raft.max_batch")

    @pytest.mark.long
    def test_each_printed_name_can_be_given_back(self):
        kinds = json.loads(simulator.ballast("list", "--json").stdout)
        del kinds["scenarios"], kinds["terms"]
        texts = [item["text"] for kind in kinds
                 for item in json.loads(describe(kind, "--json"))["items"]]
        texts += [describe(key, "--all") for key in re.findall(r"(?m)^  (\w+)  ", describe())]
        texts += [describe(key) for key in ("timeout", "max_batch", "nodes", "script")]
        names = set(re.findall(r"(?m)^([a-z][\w.\[\]]*): ", "\n".join(texts)))
        self.assertGreater(len(names), 1000)
        sample = [*sorted(names)[::5], "program"]  # all of them would take minutes
        self.assertEqual([name for name in sample if not describe(name)], [])
