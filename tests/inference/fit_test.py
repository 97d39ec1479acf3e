"""The fit must recover the parameters of simulated servers: fit_test.py BALLAST."""
import json
import pathlib
import random
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "scripts/plots"))
import prompts  # noqa: E402

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import simulator

HEADER = "first_token,last_token,prompt_tokens,answer_tokens,cached_tokens,server"
TRUTH = {"step": 11_000_000, "prompt_token": 40_000, "running_request": 150_000}  # ns


def simulated():
    """Two servers under a rising load, with shared prefixes and chunked prompts."""
    dice, now, trace = random.Random(1), 0, []
    for i in range(500):
        now += round(dice.expovariate(2 + i / 30) * 1000)
        trace.append({"timestamp": now, "input_length": dice.randint(600, 2400),
                      "output_length": dice.randint(1, 500), "hash_ids": [dice.randrange(30)]})
    config = {"token_budget": 2048, **{name: f"{ns}ns" for name, ns in TRUTH.items()}}
    with tempfile.TemporaryDirectory() as out:
        simulator.run("run", ROOT / "scenarios/inference/formula.json", "--out", out,
                      "--trace=facts", "--set=nodes.gpu.count=2",
                      "--set=nodes.gpu.config=" + json.dumps(config),
                      "--set=workload.inference=" + json.dumps({"trace": trace}),
                      check=True, stdout=subprocess.DEVNULL)
        return [(r.first, r.last, r.prompt, r.answer, r.cached, r.server)
                for r in prompts.read(out)[0]]


class Fit(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.rows = simulated()

    def fit(self, rows, header=HEADER, code=0):
        done = subprocess.run(
            [sys.executable, ROOT / "scripts/fit_inference.py", "/dev/stdin", "--json"],
            input="\n".join([header, *(",".join(map(str, row)) for row in rows)]),
            capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr if code else json.loads(done.stdout)

    def assert_recovered(self, found, tolerance):
        for name, ns in TRUTH.items():
            self.assertAlmostEqual(int(found["config"][name][:-2]) / ns, 1, delta=tolerance,
                                   msg=found)

    def test_known_parameters_come_back(self):
        found = self.fit(self.rows)
        self.assert_recovered(found, 0.01)
        self.assertEqual(found["warnings"], [])

    def test_jitter_outliers_and_unfinished_requests(self):
        dice = random.Random(2)
        rows = [(1.7e9 + first + dice.uniform(0, 0.002),
                 1.7e9 + last + dice.uniform(0.002, 0.004) + (i % 50 == 0), *rest)
                for i, (first, last, *rest) in enumerate(self.rows)]
        dice.shuffle(rows)
        found = self.fit([*rows, ("", "", 9, 9, 0, "n2")])
        self.assert_recovered(found, 0.03)
        self.assertEqual((found["requests"], found["unfinished"]), (501, 1))
        self.assertIn("unfinished", found["warnings"][0])

    def test_two_servers_that_pass_for_one_get_a_warning(self):
        self.assertIn("fits poorly", str(self.fit([row[:-1] for row in self.rows])["warnings"]))

    def test_requests_that_never_overlap_give_no_answer(self):
        alone = [(2 * i, 2 * i + 1, 100 + i, 100) for i in range(50)]
        self.assertIn("while other requests decode", self.fit(alone, code=65))
        self.assertIn("at least 30", self.fit([], code=65))

    def test_all_mistakes_are_told_with_their_lines(self):
        told = self.fit([("nan", 2, 5, "x"), (3, 2, 5, 5, 6)], code=65)
        self.assertRegex(told, "(?s):2: first_token.*:2: answer_tokens.*:3: last_t.*:3: cached_t")
        self.assertIn("is it 'first_token_ts'?",
                      self.fit([], HEADER.replace("first_token", "first_token_ts"), code=65))


if __name__ == "__main__":
    unittest.main()
