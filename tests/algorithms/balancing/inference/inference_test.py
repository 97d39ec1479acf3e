"""Tests inference through the binary."""
import json
import pathlib
import random
import re
import unittest

import pytest

import models
import simulator
from models import PROMPT_TOKEN, RUNNING_REQUEST, STEP
from simulator import ROOT, require_error

pytestmark = pytest.mark.area

SCENARIOS = ROOT / "scenarios" / "inference"
PATHS = {"gpu": "nodes.gpu.config", "gpus": "nodes.gpu.count", "jump": "nodes.gpu.config.jump",
         "policy": "nodes.router.config.policy", "probes": "nodes.router.config.probe_interval",
         "deadline": "nodes.router.config.timeout", "rate": "workload.arrivals.poisson",
         "inference": "workload.inference", "keys": "workload.keys",
         "popularity": "workload.popularity", "warmup": "workload.inference.warmup"}
ALONE = STEP + RUNNING_REQUEST
COSTS = {"step": f"{STEP}ns", "prompt_token": f"{PROMPT_TOKEN}ns", "context_token": "0s",
         "running_request": f"{RUNNING_REQUEST}ns", "request_overhead": "0s"}


def simulate(command, scenario, settings, *more, code=0):
    return simulator.ballast(command, SCENARIOS / f"{scenario}.json",
                             *simulator.settings(settings, PATHS), *more, code=code)


def errors_of(settings, *more):
    done = simulate("run", "formula", settings, *more, "--json", code=65)
    return json.loads(done.stdout)["errors"]


class Run(dict):
    """The figures of a run that must hold. With --trace=facts, `requests` has the facts of each."""

    def __init__(self, scenario, *more, level="none", **settings):
        requests = {}
        simulate("run", scenario, settings, f"--trace={level}", "--out", "out", *more)
        summary = json.loads(pathlib.Path("out/summary.json").read_text())
        trace = pathlib.Path("out/trace.jsonl").read_text() if level == "facts" else ""
        for record in (json.loads(line) for line in trace.splitlines() if '"stated"' in line):
            facts = requests.setdefault(str(record["fields"].get("request")), {})
            facts[record["name"]] = dict(record["fields"], at=record["time"])
        super().__init__(summary["metrics"])
        self.operations = summary["operations"]
        self.requests = [facts for facts in requests.values() if "invoked" in facts]

    def column(self, fact, field="at"):
        return [facts[fact][field] for facts in self.requests if fact in facts]


def line(at, prompt, answer, hashes=()):
    return {"timestamp": at, "input_length": prompt, "output_length": answer, "hash_ids": hashes}


def replay(trace, *more, scenario="formula", **settings):
    if scenario == "formula":
        settings["gpu"] = COSTS | settings.get("gpu", {})
    return Run(scenario, *more, level="facts", inference={"trace": trace},
               network={"latency": "0s"}, **settings)


def nanoseconds(text):
    number, unit = re.fullmatch(r"([\d.]+)(\w+)", text).groups()
    return round(float(number) * 1000 ** ["ns", "us", "ms", "s"].index(unit))


def pools(**decode):
    return {"nodes.prefill.config": COSTS | {"decode_pool": "decode_router"},
            "nodes.decode.config": COSTS | decode}


class Behaviour(unittest.TestCase):
    def test_a_prompt_is_computed_in_chunks_and_then_found_in_the_cache(self):
        run = replay([line(0, 10_000, 11, [1, 2, 3]), line(1000, 2000, 1, [1, 2, 4])])
        first = 3 * ALONE + 10_000 * PROMPT_TOKEN
        second = 10**9 + ALONE + (2000 - 1024) * PROMPT_TOKEN
        self.assertEqual(run.column("first_token_seen"), [first, second])
        self.assertEqual(run.column("returned"), [first + 10 * ALONE, second])
        self.assertEqual(run["between_tokens_mean_ns"], ALONE)
        self.assertAlmostEqual(run["cache_hit_rate"], 1024 / 12_000, 5)
        self.assertAlmostEqual(run["busy_share"], 2 * run["request_mean_ns"] / second, 5)

    def test_every_time_equals_that_of_a_plain_server(self):
        preemptions = 0
        for seed in range(12):
            dice, trace, now = random.Random(seed), [], 0
            size = dice.choice([1, 5, 16])
            gpu = {"blocks": dice.choice([260, 500, 1500]) // size, "block_size": size,
                   "max_batch": dice.choice([3, 20]), "token_budget": dice.choice([20, 70, 999])}
            for _ in range(60):
                now += dice.randint(1, 120)
                hashes = [dice.randrange(3) for _ in range(dice.randrange(4))]
                trace.append(line(now, 40 * len(hashes) + dice.randint(1, 50), dice.randint(1, 80),
                                  hashes))
            costs = {"context_token": dice.choice([0, 9001]),
                     "request_overhead": dice.choice([0, 3_000_001, 200_000_001])}
            plain = models.PlainServer(40, **gpu, **costs)
            times = plain.serve(trace)
            gpu |= {name: f"{ns}ns" for name, ns in costs.items()}
            run = replay(trace, "--set=workload.inference.trace_block=40", gpu=gpu)
            self.assertEqual(list(zip(run.column("first_token_seen"), run.column("returned"))),
                             [(each[0], each[-1]) for each in times], gpu)
            gaps = [max((b - a for a, b in zip(each, each[1:])), default=0) for each in times]
            self.assertEqual(list(map(nanoseconds, run.column("streamed", "longest_gap"))), gaps)
            self.assertEqual(run["longest_gap_ns"], max(gaps))
            self.assertEqual(run["preemptions"], plain.preemptions)
            preemptions += plain.preemptions
        self.assertGreater(preemptions, 50)

    def test_jumping_equals_stepping_with_reports_cancellations_and_a_crash(self):
        jumped, stepped = (
            Run("eight_gpus", gpu={"blocks": 1500, "jump": jump}, gpus=3, rate="10/s",
                deadline="4s", duration="150s", faults=[{"at": "95s", "crash": 2, "for": "5s"}])
            for jump in (True, False))
        self.assertEqual(jumped, stepped)
        self.assertGreater(jumped["preemptions"], 0)
        self.assertGreater(jumped.operations["fail"], 0)

    def test_the_decode_pool_takes_over_after_the_transfer(self):
        run = replay([line(0, 1000, 21)], scenario="separate_pools", **pools())
        first = ALONE + 1000 * PROMPT_TOKEN
        self.assertEqual(run.column("first_token_seen"), [first])
        self.assertEqual(run.column("returned"), [first + 1000 * 1146 + 20 * ALONE])
        self.assertEqual(run["longest_gap_ns"], 1000 * 1146 + ALONE)

    def test_a_wait_for_the_decode_pool_is_a_gap_and_misses_the_objective(self):
        trace, settings = [line(0, 9, 1000), line(1, 9, 1000)], pools(max_batch=1)
        settings["nodes.decode.count"] = 1
        run, patient = (replay(trace, *more, scenario="separate_pools", **settings)
                        for more in ([], ["--set=workload.inference.objective.longest_gap=8s"]))
        self.assertAlmostEqual(run["longest_gap_ns"], 1000 * ALONE, delta=2 * ALONE)
        self.assertEqual((run["within_objective"], patient["within_objective"]), (0.5, 1))

    def test_a_pause_in_the_middle_of_an_answer_is_a_gap(self):
        run = replay([line(0, 9, 1000), line(5000, 9, 9)], probes="1h",
                     faults=[{"at": "1s", "pause": 2, "for": "3s"}])
        self.assertEqual((run["longest_gap_ns"], run["within_objective"]), (3e9, 0.5))

    def test_an_answer_that_breaks_off_has_failed(self):
        run = replay([line(0, 9, 9), line(500, 9, 1000)], faults=[{"at": "1s", "crash": 2}])
        self.assertIsNone(run["longest_gap_ns"])

    def test_a_turn_repeats_its_session(self):
        run = Run("formula", level="facts", duration="9s",
                  inference={"system_prompt": 160, "prompt": 32, "answer": 16, "turns": 3},
                  **{"workload.arrivals": {"closed": {"think": "1s"}}})
        self.assertEqual(run.column("prefilled", "prompt")[:4], [192, 240, 288, 192])
        # The last token of an answer has no KV cache, so its block is not full.
        self.assertEqual(run.column("prefilled", "cached")[:4], [0, 192, 240, 160])

    def test_sessions_arrive_whatever_the_latency_and_add_up_to_the_rate(self):
        fast, slow = (Run("formula", level="facts", rate="10/s", gpu={"step": step},
                          inference={"prompt": 9, "answer": 9, "turns": 4, "think": "300ms"})
                      for step in ("1ms", "1s"))
        self.assertEqual(*(run.column("invoked", "value").count(9) for run in (fast, slow)))
        self.assertAlmostEqual(len(fast.requests), 1000, delta=200)
        second_turn = fast.column("invoked")[fast.column("invoked", "value").index(27)]
        self.assertEqual(second_turn, fast.column("returned")[0] + 300_000_000)

    def test_the_sessions_of_a_workload_cover_the_whole_ring(self):
        run = Run("eight_gpus", policy="session_affinity", rate="40/s", warmup="0s")
        self.assertLess(run["busiest_server"], 0.18)

    def test_an_unfinished_answer_does_not_shorten_the_time_between_tokens(self):
        run = replay([line(0, 9, 9), line(9000, 30_000, 5000)], duration="10s")
        self.assertEqual((run["within_objective"], run["between_tokens_mean_ns"]), (0.5, ALONE))

    def test_slow_refused_and_overdue_requests_miss_the_objective(self):
        good, slow, refused = line(0, 9, 9), line(1000, 30_000, 9), line(3000, 900_000, 9)
        overdue, undecided = line(9000, 90_000, 9), line(9900, 9, 9)
        run = replay([good, slow, refused, overdue, undecided], gpu={"blocks": 9999},
                     duration="10s")
        self.assertEqual((run["within_objective"], run["goodput"]), (0.25, 0.1))
        self.assertIsNone(run["first_token_p99_ns"])
        strict = replay([good], "--set=workload.inference.objective.between_tokens=7ms")
        self.assertEqual(strict["within_objective"], 0)

    def test_trace_files(self):
        texts = ["\n\n".join(json.dumps(x) for x in (line(0, 600, 5), line(1750, 70, 8))) + "\n",
                 "TIMESTAMP,ContextTokens,GeneratedTokens\r\n2024-02-29 23:59:59.2500900,600,5\r\n"
                 "2024-03-01 00:00:01+00:00,70,8\r\n"]
        file = self.folder / "trace"
        for text in texts:
            file.write_text(text)
            run = replay(str(file), "--recordings", self.folder)
            self.assertEqual([run.column("invoked", f) for f in ("at", "value", "expected")],
                             [[0, 1_750_000_000], [600, 70], [5, 8]])
            file.write_text(text.replace("70", "-70"))
            done = simulate("run", "formula", {"inference": {"trace": str(file)}},
                            "--recordings", self.folder, code=65)
            self.assertIn("trace:3:", done.stderr)

    def test_unusable_trace_files_are_explained(self):
        header, row = "TIMESTAMP,ContextTokens,GeneratedTokens\n", "2023-11-16 18:17:03,9,9\n"
        file = self.folder / "trace"
        for text, code, at_line, column in [
                (header + row.replace("-11-", "-13-"), "wrong_value", 2, 1),
                (header + row.replace(",9,", ",,"), "wrong_value", 2, 21),
                (header, "no_data", 1, 1),
                ("\ufeff" + json.dumps(line(0, 9, 9)) + "\n{", "syntax", 2, 1)]:
            file.write_text(text, encoding="utf-8")
            errors = errors_of({"inference": {"trace": str(file)}}, "--recordings", self.folder)
            require_error(errors, code, source=str(file), line=at_line, column=column)

    def test_a_run_that_ends_in_its_warmup_is_explained(self):
        for command, *more in [
                ("compare", "--vary=policy=llm_d,random", "--out", "out"),
                ("frontier", "--vary=nodes.gpu.count=2:3", "--require=goodput>=1")]:
            done = simulate(command, "eight_gpus", {"duration": "3s"}, "--seeds=1..2", *more,
                            code=None)
            self.assertIn("warmup", done.stdout)

    def test_mistakes_are_explained(self):
        for settings, code, *values in [
                ({"inference": None}, "missing_key", "nodes.gpu", '"inference"'),
                ({"nodes.gpu": {"algorithm": "endpoint"}}, "conflict", "workload.inference"),
                ({"gpu": {"decode_pool": "router"}}, "invalid_config", "decode_pool", '"router"'),
                ({"gpu": {"token_budget": 9}}, "invalid_config", "token_budget", "max_batch"),
                ({"inference": {"answer": {"uniform": [9, 1]}}}, "wrong_value", "answer.uniform"),
                ({"inference": {"trace": [line(5, 1, 1), line(4, 1, 1)]}}, "invalid_config",
                 "workload.inference", "2", "timestamp")]:
            require_error(errors_of(settings), code, *values)


def formula_error(load, requests, gpus=1, answer=200):
    """The formula gets the rates that the run happened to draw, which removes most of the noise."""
    rate = load * gpus * models.BATCH / models.step_seconds(models.BATCH) / 200
    everything = {"first_token": "1h", "between_tokens": "1h"}
    run = Run("formula", rate=f"{rate:.4f}/s", gpus=gpus, probes="1h",
              duration=f"{60 + round(requests / rate)}s",
              inference={"prompt": 1, "answer": answer, "warmup": "60s", "objective": everything})
    mean = 200 if answer == 200 else run["tokens_per_second"] / run["goodput"]
    expected = models.mean_seconds(run["goodput"] * mean / gpus, mean)
    print(f"load {load}, {gpus} GPUs, answers {answer}: formula {expected * 1e3:.1f} ms, "
          f"simulated {run['request_mean_ns'] / 1e6:.1f} ms")
    return abs(run["request_mean_ns"] / 1e9 / expected - 1)


class Oracles(unittest.TestCase):
    def test_the_formula_to_one_percent(self):
        for load in (0.1, 0.5, 0.9):
            for gpus in (1, 4):
                self.assertLess(formula_error(load, 30_000, gpus), 0.01)

    def hit_rate(self, keys, exponent, size):
        """A system prompt fills one block, and the running request needs one more."""
        run = Run("formula", gpu={"blocks": size + 1, "max_batch": 1}, keys=keys, rate="50/s",
                  duration="2000s", popularity={"zipf": exponent},
                  inference={"system_prompt": 16, "prompt": 1, "answer": 1, "warmup": "50s"})
        print(f"{size} of {keys} keys: hit rate {run['cache_hit_rate'] * 17 / 16:.4f}")
        return run["cache_hit_rate"] * 17 / 16

    def test_the_hit_rate_agrees_with_che(self):
        self.assertAlmostEqual(self.hit_rate(1000, 0.8, 100), models.che_hit_rate(1000, 0.8, 100),
                               delta=0.005)

    def test_the_hit_rate_of_two_among_three_keys_is_exact(self):
        # King 1971: the LRU stack is (a, b) with probability a * b / (1 - a).
        shares = [36 / 49, 9 / 49, 4 / 49]
        exact = sum(a * b / (1 - a) * (a + b) for a in shares for b in shares if a != b)
        self.assertAlmostEqual(self.hit_rate(3, 2, 2), exact, delta=0.004)

    def test_each_incident_has_the_cure_that_it_names(self):
        for name in ("load_counted_late", "emptiest_cache", "affinity_dropped"):
            cure = json.loads((SCENARIOS / f"{name}.json").read_text())["description"].split()[-2:]
            with self.subTest(name):
                self.assertLess(Run(name)["within_objective"], 0.8)
                self.assertGreater(Run(name, *cure)["within_objective"], 0.9)
                if name != "load_counted_late":
                    self.assertGreater(Run(name, faults=[])["within_objective"], 0.9)


class Measurements(unittest.TestCase):
    """Means of vLLM from github.com/inference-sim/sim-to-real-accuracy-validation."""

    # preset, prompt, answer, requests/s, ms to the first token, ms to the last
    MEANS = [("llama-3.1-8b-h100", 547, 248, 8, 25.2, 1893),
             ("llama-3.1-8b-h100", 547, 248, 20, 29.9, 2278),
             ("llama-3.1-8b-h100", 1034, 1448, 4, 50.1, 22753),
             ("llama-3.1-8b-h100", 566, 247, 5, 24.5, 1813),
             ("llama-3.1-8b-h100", 566, 247, 10, 25.7, 1928),
             ("llama-3.1-8b-h100", 750, 251, 6, 26.0, 1885),
             ("llama-3.1-8b-a100", 547, 248, 2.5, 42.2, 3067),
             ("llama-3.1-8b-a100", 547, 248, 6, 46.0, 3620),
             ("qwen2.5-7b-h100", 750, 251, 6, 26.7, 1772),
             ("qwen2.5-7b-h100", 1034, 1448, 1, 30.8, 10662)]

    def test_the_presets_agree_with_vllm(self):
        for preset, prompt, answer, rate, first, last in self.MEANS:
            run = Run("formula", gpu={"preset": preset, "token_budget": 2048}, rate=f"{rate}/s",
                      keys=9, duration="1200s", inference={
                          "system_prompt": 100, "prompt": prompt - 100, "answer": answer,
                          "warmup": "60s"})
            real = first, (last - first) / (answer - 1)
            ours = run["first_token_mean_ns"] / 1e6, run["between_tokens_mean_ns"] / 1e6
            print(f"| `{preset}` | {prompt:,} | {answer:,} | {rate} |", *(
                f"{a:.{n}f} / {b:.{n}f} ms | {100 * (b / a - 1):+.0f} % |"
                for a, b, n in zip(real, ours, (1, 2))))
            with self.subTest(preset=preset, prompt=prompt, rate=rate):
                self.assertAlmostEqual(ours[0] / real[0], 1, delta=0.15)
                self.assertAlmostEqual(ours[1] / real[1], 1, delta=0.07)


@pytest.mark.long
class Series(unittest.TestCase):
    def test_the_formula_to_a_tenth_of_a_percent(self):
        for load in (0.01, 0.1, 0.3, 0.5, 0.7, 0.8, 0.9):
            for gpus in (1, 8):
                with self.subTest(load=load, gpus=gpus):
                    requests = 1_000_000 if load > 0.8 else 100_000
                    self.assertLess(formula_error(load, requests, gpus), 0.001)

    def test_with_a_queue_the_formula_holds_for_exponential_lengths(self):
        self.assertLess(formula_error(0.95, 4_000_000, answer={"exponential": 200}), 0.001)

    def test_only_the_mean_length_matters(self):
        self.assertLess(formula_error(0.7, 400_000, answer={"recorded": [100] * 9 + [1100]}), 0.001)

    def test_every_policy_serves_prompts(self):
        listed = simulator.ballast("list", "policies", "--all").stdout
        names = re.findall(r"^ {0,2}(\w+)  ", listed, re.M)
        self.assertGreater(len(names), 40)
        options = {"zone_aware": {"zones": [0, 0, 1], "balancers": [1, 1]},
                   "locality_load": {"zones": [0, 0, 1]}, "priority": {"levels": [0, 0, 1]}}
        for name in names:
            with self.subTest(name):
                run = Run("eight_gpus", policy={name: options.get(name, {})}, gpus=3, rate="4/s",
                          gpu={"reports": {}}, duration="20s", warmup="0s")
                self.assertGreater(run["within_objective"], 0.9)

    def test_random_faults_accuse_nothing(self):
        for name in ("eight_gpus", "separate_pools"):
            simulate("sweep", name, {"rate": "10/s"}, "--seeds=1..30", "--out", "out")
