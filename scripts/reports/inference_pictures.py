#!/usr/bin/env python3
"""Draws the pictures of the guide's page on inference; `scripts/update` copies them there."""
import argparse
import importlib.util
import json
import os
import pathlib
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
DEBIANS = "/usr/bin/python3"
if importlib.util.find_spec("matplotlib") is None and sys.executable != DEBIANS:
    subprocess.run([ROOT / "scripts/setup", "--plot"], check=True)
    os.execv(DEBIANS, [DEBIANS, *sys.argv])
sys.dont_write_bytecode = True
sys.path[:0] = [str(ROOT / "scripts/plots"), str(ROOT / "tests/algorithms/balancing/inference")]
import data  # noqa: E402
import inference  # noqa: E402
import metrics  # noqa: E402
import models  # noqa: E402
import numpy as np  # noqa: E402
import style  # noqa: E402

ROUTERS = ("production_stack_loadaware,tensorrt_llm,llm_d,session_affinity,sglang_cache_aware,"
           "prefix_hash,round_robin,vllm_data_parallel")
LONG = "--set=duration=8m"  # an overload takes minutes to show
INCIDENTS = ("load_counted_late", "emptiest_cache", "affinity_dropped")
ANSWER = 200  # tokens, in formula.json
FULL_LOAD = models.BATCH / models.step_seconds(models.BATCH)  # tokens/s


def bars(means):
    """The distances to both ends of each interval, as errorbar() takes them."""
    return np.transpose([each.reach(top=each.value) for each in means])


def scenario(name):
    return ROOT / "scenarios/inference" / f"{name}.json"


class Pictures:
    def __init__(self, program, work):
        self.program, self.work = program, work

    def ballast(self, command, name, *words, heading=""):
        out = tempfile.mkdtemp(dir=self.work)
        subprocess.run([self.program, command, scenario(name), *words, "--out", out], check=True,
                       stdout=subprocess.DEVNULL)
        results = data.read(out)
        results.heading = heading
        return results

    def sweep(self, *words, heading=""):
        return self.ballast("sweep", *words, "--profile=none", "--seeds=1..6",
                            heading=heading)

    def routers(self):
        return metrics.compare(self.ballast(
            "compare", "eight_gpus", LONG, "--vary=policy=" + ROUTERS,
            "--metrics=within_objective,first_token_p99,between_tokens_p99,cache_hit_rate"))

    def headroom(self):
        return metrics.of_sweep(self.sweep(
            "eight_gpus", LONG, "--vary=nodes.router.config.policy=" + ROUTERS,
            "--vary=workload.arrivals.poisson=20/s:120/s:20/s",
            heading="How much load each router carries"), ["within_objective", "goodput"])

    def capacity(self):
        return metrics.of_sweep(self.sweep(
            "capacity", scenario("capacity_one_dies"), "--vary=nodes.gpu.count=2:7:1",
            heading="How many GPUs for 40 requests/s"), ["within_objective", "first_token_p99"])

    def incident(self, name):
        cure = data.read_json(scenario(name))["description"].split()[-2:]
        results = data.together([
            self.ballast("run", name, "--trace=facts", "--trace-cap=1000000", *words)
            for words in ([], cure)])
        results.heading = "The incident, and the same seed with the cure"
        return inference.over_time(results)

    def batching(self, times, errors):
        def formula(load):
            return models.mean_seconds(load * FULL_LOAD, ANSWER)

        loads, cells = (0.1, 0.3, 0.5, 0.7, 0.9), []
        dense = [i / 100 for i in range(2, 95)]
        times.plot(dense, list(map(formula, dense)), color="#555555", label="formula")
        for gpus, label, look in ((8, "8 GPUs, random routing", {"fmt": "s", "markersize": 7,
                                                                 "fillstyle": "none"}),
                                  (1, "1 GPU", {"fmt": "o"})):
            rates = ",".join(f"{load * gpus * FULL_LOAD / ANSWER:.4f}/s" for load in loads)
            series = self.sweep("formula", f"--set=nodes.gpu.count={gpus}",
                                f"--set=duration={60 + 2400 // gpus}s",
                                "--set=workload.inference.warmup=60s",
                                "--vary=workload.arrivals.poisson=" + rates).series
            means = [s.metrics["request_mean"] for s in series]
            look |= {"color": style.COLOURS[gpus > 1], "capsize": 2}
            times.errorbar(loads, [m.value for m in means], bars(means), label=label, **look)
            errors.errorbar(loads, [m.value / formula(x) - 1 for m, x in zip(means, loads)],
                            bars(means) / [m.value for m in means], **look)
            cells += series
        times.set(title="mean time of a request", xlabel="load", ylim=(0, None))
        times.yaxis.set_major_formatter(lambda v, _: f"{v:g} s")
        errors.set(title="its distance from the formula", xlabel="load")
        errors.axhline(0, color="#555555")
        return cells

    def caching(self, ax):
        """A system prompt fills one block, and a request adds one token in a block of its own."""
        keys, exponent, sizes = 1000, 0.8, (10, 100, 250, 500, 750)
        requests = {"system_prompt": 16, "prompt": 1, "answer": 1, "warmup": "100s"}
        series = self.sweep(
            "formula", "--set=duration=400s", "--set=nodes.gpu.config.max_batch=1",
            f"--set=workload.keys={keys}", f'--set=workload.popularity={{"zipf":{exponent}}}',
            "--set=workload.inference=" + json.dumps(requests),
            "--vary=nodes.gpu.config.blocks=" + ",".join(str(size + 1) for size in sizes)).series
        dense = range(2, 800, 8)
        ax.plot(dense, [models.che_hit_rate(keys, exponent, size) * 16 / 17 for size in dense],
                color="#555555", label="Che's approximation")
        rates = [s.metrics["cache_hit_rate"] for s in series]
        ax.errorbar(sizes, [m.value for m in rates], bars(rates), fmt="o",
                    color=style.COLOURS[0], label="1 GPU")
        ax.set(title="cache hit rate", xlabel=f"system prompts that fit, of {keys:,}", ylim=(0, 1))
        return series

    def theory(self):
        fig, (times, errors, hits) = style.figure(1, 3, figsize=(10.5, 4))
        cells = self.batching(times, errors) + self.caching(hits)
        results = data.Results("", "formula.json", "seeds 1..6", cells, [])
        style.title(fig, "Theory (lines) and simulation (marks)", results)
        metrics.footnote(fig, results)
        for ax in (errors, hits):
            ax.yaxis.set_major_formatter(lambda v, _: style.amount(round(v, 6) + 0, "share"))
        for ax in (times, hits):
            ax.legend(loc="lower right")
        return fig


def main():
    names = ("routers", "headroom", "theory", *INCIDENTS, "capacity")
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", nargs="+", choices=names, default=names)
    parser.add_argument("--ballast", default=ROOT / "scripts/ballast", metavar="PROGRAM")
    parser.add_argument("--out", default=ROOT / "results/inference", metavar="DIR")
    options = parser.parse_args()
    os.makedirs(options.out, exist_ok=True)
    style.set_up()
    with tempfile.TemporaryDirectory() as work:
        pictures = Pictures(options.ballast, work)
        for name in options.only:
            fig = pictures.incident(name) if name in INCIDENTS else getattr(pictures, name)()
            files = style.usual_files(options.out, "inference-" + name)
            print(*style.save(fig, files), flush=True)


if __name__ == "__main__":
    main()
