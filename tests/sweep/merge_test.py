"""What `ballast merge` refuses, and what it keeps."""
import re

from commands import Case
from golden import check_golden
from simulator import ROOT, merge_refusals


class Refusals(Case):
    def shard(self, index, out, *more, seeds="1..9"):
        self.ballast("sweep", self.small, "--seeds", seeds, "--profile", "none",
                     "--shard", f"{index}/3", "--out", out, *more)

    def refused(self, *parts):
        told = self.ballast("merge", *parts, "--out", "merged", code=2).stderr
        self.assertFalse((self.folder / "merged").exists())
        return re.sub(r"\d+\.\d+\.\d+", "VERSION", told)

    def test_a_merge_says_everything_that_is_wrong(self):
        for index in (1, 2, 3):
            self.shard(index, f"parts/{index}")
        self.shard(2, "seeds", seeds="1..8")
        self.shard(2, "set", "--set", "network.loss=1%")
        parts = ("parts/1", "parts/1", "seeds", "set", "nowhere")
        self.assertEqual(merge_refusals(*parts), [
            ("unreadable_part", "nowhere"), ("different_seeds", "seeds"),
            ("different_options", "seeds"), ("different_scenario", "set"),
            ("different_options", "set"), ("duplicate_shard", "parts/1"),
            ("duplicate_shard", "set"), ("missing_shards", None)])
        texts = [f"# {' '.join(parts)}\n{self.refused(*parts)}"]
        for file, label, code, damage in [
                ("runs.csv", "torn", "missing_row", lambda text: text[:-9]),
                ("runs.csv", "a row twice", "extra_rows",
                 lambda text: text + text.splitlines(True)[-1]),
                ("runs.csv", "another seed", "missing_row",
                 lambda text: text.replace("\n2,", "\n4,")),
                ("runs.csv", "another verdict", "inconsistent_verdicts",
                 lambda text: text.replace(",held,", ",violated,", 1)),
                ("part.json", "a run fewer", "invalid_part",
                 lambda text: text.replace('"held":3,', '"held":2,')),
                ("part.json", "2^32 runs more", "invalid_part",
                 lambda text: text.replace('"held":3,', '"held":4294967299,')),
                ("part.json", "another build", "different_build",
                 lambda text: text.replace('"build":"', '"build":"0'))]:
            path = self.folder / "parts/2" / file
            text = path.read_text()
            path.write_text(damage(text))
            self.assertEqual(merge_refusals("parts")[0], (code, "parts/2"), label)
            told = self.refused("parts")
            self.assertIn("parts/2", told)
            texts.append(f"# {file}: {label}\n{told}")
            path.write_text(text)
        check_golden("sweep/merge_refusals", "\n".join(texts))


class Failures(Case):
    def test_a_failure_keeps_the_code_of_its_violation(self):
        sweep = ("sweep", ROOT / "scenarios/bugs/raft_read_without_quorum.json", "--seeds", "1..2",
                 "--profile", "none", "--shrink", "0s")
        self.ballast(*sweep, "--out", "whole")
        self.ballast(*sweep, "--shard", "1/1", "--out", "part")
        self.ballast("merge", "part", "--out", "merged")
        for result in "whole", "merged":
            failure, = self.read(result, "summary.json")["failures"]
            self.assertEqual(failure["code"], "stale_read")
