"""The figures on the front page are those of the pages under results/."""
import re
import unittest

from simulator import ROOT

README = " ".join((ROOT / "README.md").read_text("utf-8").split())


def results(name):
    return (ROOT / f"results/{name}.md").read_text("utf-8")


class FrontPage(unittest.TestCase):
    def test_only_bugs_in_the_tested_versions_count(self):
        table = results("bugs").split("## Which library has which bug")[1].split("\n#")[0]
        heads, *rows = (line.strip("| ").split(" | ") for line in table.splitlines()
                        if line.startswith(("| scenario | property |", "| `")))
        counts = [sum(row[0].startswith(f"`{version.split()[0]}_")
                      and row[heads.index(version)].startswith("**") for row in rows)
                  for version in ("libraft 0.15", "etcd 3.4", "hashicorp 1.1.2")]
        swept = len(re.findall(r"(?m)^\| \[.*\) \(swept\) \|", results("bugs")))
        self.assertIn(f"{swept} bugs in Debian's versions of three Raft libraries", README)
        self.assertIn(f"Aimed scenarios reproduce {sum(counts) - swept} more", README)

    def test_the_named_servers_have_a_find_of_a_default_sweep(self):
        sweeps = results("bugs").split("## Found by default sweeps")[1].split("\n#")[0]
        products = re.findall(r"(?:NATS|etcd) \d+\.\d+\.\d+", README)
        self.assertTrue(products)
        for product in products:
            self.assertIn(f"\n| {product}", sweeps)

    def test_the_agreement_with_proxies(self):
        cases = re.search(r"\*\*It agrees (in \d+ of \d+ cases)", results("accuracy"))[1]
        self.assertIn(f"{cases}](results/accuracy.md)", README)

    def test_the_speed(self):
        speed = re.search(r"\*\*(\d+ runs per CPU-second)", results("speed"))[1]
        self.assertIn(f"[{speed}](results/speed.md", README)
