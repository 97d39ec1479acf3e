"""The refusals of `ballast merge`, which exist only as text."""
import re

from commands import Case
from golden import check_golden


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
        texts = [f"# {' '.join(parts)}\n{self.refused(*parts)}"]
        for file, label, damage in [
                ("runs.csv", "torn", lambda text: text[:-9]),
                ("runs.csv", "a row twice", lambda text: text + text.splitlines(True)[-1]),
                ("runs.csv", "another seed", lambda text: text.replace("\n2,", "\n4,")),
                ("runs.csv", "another verdict",
                 lambda text: text.replace(",held,", ",violated,", 1)),
                ("part.json", "a run fewer", lambda text: text.replace('"held":3,', '"held":2,')),
                ("part.json", "2^32 runs more",
                 lambda text: text.replace('"held":3,', '"held":4294967299,')),
                ("part.json", "another build",
                 lambda text: text.replace('"build":"', '"build":"0'))]:
            path = self.folder / "parts/2" / file
            text = path.read_text()
            path.write_text(damage(text))
            told = self.refused("parts")
            self.assertIn("parts/2", told)
            texts.append(f"# {file}: {label}\n{told}")
            path.write_text(text)
        check_golden("sweep/merge_refusals", "\n".join(texts))
