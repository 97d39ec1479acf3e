"""The steps of a night. The docstring of a step is its line in `scripts/nightly --list`."""
import dataclasses
import json
import pathlib
import random
import re
import shutil
import subprocess

from night.runner import Failed, Skipped, Step, meaning

MINUTE = 60
SEEDS = 1_000_000  # of each night
NOT_SWEPT = (
    "curves/*", "oracles/*", "paper/*",  # measurements, which other steps and tests judge
    "inference/formula.json",  # a measurement too; random overload makes a run take minutes
    "external/*",  # their programs must be built first
    "two_phase_commit/three_shards.json",  # holds in a run; a sweep shows that the protocol blocks
)
# Requests cost CPU time in these scenarios. After random faults, retries can keep a CPU overloaded
# for good, and such a run rightly gets no verdict. That ends a quarter of the runs of hot_key.
MAY_OVERLOAD = ("guide/leader.json", "placement/hot_key.json", "placement/hot_shard.json")
SLOW_EVENTS_PER_SECOND = 200_000
ENOUGH_RUNS = 2000  # a sweep of this size must reach its coverage goals
FEW_RUNS = 20  # among so few, most may be overloaded by chance


@dataclasses.dataclass
class Night:
    ballast: pathlib.Path
    out: pathlib.Path
    first: int  # seed
    jobs: int

    def program(self, name):
        """A program of the tests, from the build that holds Ballast."""
        path = self.ballast.parent / "tests" / name
        if not path.exists():
            raise Skipped(f"{path} is not built")
        return path


STEPS = []


def step(cost, weight=0, programs=()):
    def register(work):
        STEPS.append(Step(work.__name__, work, cost, weight, programs))
        return work
    return register


def install(job, tools):
    if job.call("scripts/setup", tools) != 0:
        raise Skipped(f"scripts/setup {tools} could not install its tools")


def pytest(job, ballast, test, **variables):
    """Runs a file or a class of Python tests below tests/, whatever its lane."""
    program = shutil.which("pytest-3") or "pytest"  # tests/CMakeLists.txt makes the same choice.
    job.run(program, "-q", "-s", "-m", "", f"tests/{test}", BALLAST_BINARY=ballast, **variables)


def build_preset(night, job, preset, target):
    job.run("cmake", "--preset", preset)
    job.run("ninja", "-C", f"build/{preset}", "-j", night.jobs, target)


def misses_goals(summary):
    return "--profile" in summary["values"][0]["arguments"] and any(
        goal["open"] and goal["demanded"] and not goal["count"] for goal in summary["coverage"])


def is_excused(scenario, summary):
    """Whether overload excuses the runs without a verdict. A summary quotes only the first."""
    return (any(map(scenario.match, MAY_OVERLOAD))
            and any("is overloaded" in each["message"] for each in summary["reservations"])
            and (summary["held"] > summary["inconclusive"] or summary["runs"] <= FEW_RUNS))


def was_too_short(summary):
    """Whether a sweep ran out of time before its first verdict, or before it reached its goals."""
    return summary["runs"] < ENOUGH_RUNS and (misses_goals(summary) or summary["held"] == 0)


def sweep(night, job, scenario, seconds, *more):
    """Sweeps for so long. Returns False if the sweep was too short to reach its coverage goals."""
    out = night.out / f"{scenario.parent.name}_{scenario.stem}"
    shutil.rmtree(out, ignore_errors=True)
    # The bounds of a scenario are measured with its own seed, and another seed may miss them.
    more = ("--set", 'expect={"verdict":"held"}', *more)
    code = job.call(night.ballast, "sweep", scenario, "--for", f"{seconds:.3f}s", "--out", out,
                    "--seeds", f"{night.first}..{night.first + SEEDS - 1}", "--jobs", night.jobs,
                    "--shrink", f"{min(seconds, 10):.3f}s", *more, within=seconds + 2 * MINUTE)
    if code not in (0, 2):
        raise Failed(meaning(code))
    summary = json.loads((out / "summary.json").read_text("utf-8"))
    has_unjudged_runs = summary["inconclusive"] > summary["starved"]
    if summary["diverged"] or (has_unjudged_runs and not is_excused(scenario, summary)):
        raise Failed(meaning(code))
    has_held = summary["held"] > 0 if has_unjudged_runs else code == 0
    is_complete = has_held and not misses_goals(summary)
    if not is_complete and not was_too_short(summary):
        raise Failed(meaning(code) if code else "a coverage goal was never reached")
    shutil.rmtree(out)
    return is_complete


@step(10, weight=6)
def sweeps(night, job):
    """the shipped scenarios that must hold, with fresh seeds"""
    scenarios = [path for path in sorted(pathlib.Path("scenarios").glob("*/*.json"))
                 if not any(map(path.match, NOT_SWEPT))
                 and re.search(r'"verdict":\s*"held"', path.read_text("utf-8"))]
    random.Random(night.first).shuffle(scenarios)  # short nights take different ones
    held, failures = [], []
    for done, scenario in enumerate(scenarios):
        if job.left() <= 0:
            break
        try:
            held.append(sweep(night, job, scenario, max(job.left() / (len(scenarios) - done), 0.3)))
        except Failed as failure:
            failures.append(f"{scenario}: {failure}")
    remark = (f"{sum(held)} of {len(scenarios)} scenarios held, "
              f"{held.count(False)} more had too little time for their goals")
    if failures or not any(held):
        raise Failed("\n  ".join([remark, *failures]))
    return remark


@step(4 * MINUTE, weight=1)
def platform(night, job):
    """the whole platform under random faults"""
    scenario = pathlib.Path("scenarios/platform/platform.json")
    if not sweep(night, job, scenario, job.left(), "--profile", "default"):
        raise Failed("inconclusive: too little time to reach the coverage goals")


@step(10, weight=3)
def mutants(night, job):
    """sweeps must find each mutant without hints: in one trial, then in most of 21"""
    listed = json.loads(subprocess.run([night.ballast, "bugs", "list", "--json"],
                                       stdout=subprocess.PIPE, check=True, timeout=MINUTE).stdout)
    random.Random(night.first).shuffle(listed)
    found, failures = {1: 0, 21: 0}, []
    for trials, shrink in ((1, 0), (21, 10)):
        for mutant in listed:
            # A trial may need ten times the events of its class; a harmless mutant needs all 10^7.
            rarity = 4 if mutant["equivalent"] else int(mutant["class"][2]) - 3
            seconds = 10 ** min(4 + rarity, 7) / SLOW_EVENTS_PER_SECOND
            longest = seconds * trials / min(trials, night.jobs) + shrink
            if longest < job.left() and (rarity < 4 or trials > 1):
                try:
                    job.run(night.ballast, "bugs", "run", mutant["id"], "--trials", trials,
                            "--jobs", night.jobs, *(("--shrink", f"{shrink}s") if shrink else ()))
                except Failed as failure:
                    failures.append(f"{mutant['id']} with --trials {trials}: {failure}")
                found[trials] += 1
    if failures:
        raise Failed("\n  ".join(failures))
    if not found[1]:
        raise Failed("no mutant ran")
    return f"of {len(listed)} mutants, {found[1]} ran once and {found[21]} ran 21 times"


@step(10, weight=2)
def correct(night, job):
    """the scenarios of the mutants must accuse no correct algorithm"""
    def work(events):
        # No mutant is found in one event, so the exit code is 1, and only the JSON tells.
        begin = job.log.stat().st_size
        code = job.call(night.ballast, "bugs", "run", "--trials", 1, "--budget", 1,
                        "--correct", events, "--jobs", night.jobs, "--json")
        accused = re.findall(rb'"false_alarms": *(\d+)', job.log.read_bytes()[begin:])
        if code not in (0, 1) or not accused:
            raise Failed(f"bugs run: {meaning(code)}")
        if any(map(int, accused)):
            raise Failed("a correct algorithm was accused")
    return f"{job.grow(work, 10_000):,} events of each scenario"


@step(15, weight=1, programs=("test_history", "test_extensions_histories"))
def histories(night, job):
    """the checkers of histories against the plain search"""
    def work(size):
        for name in ("test_history", "test_extensions_histories"):
            job.run(night.program(name), BALLAST_FUZZ=size)

    size = job.grow(work, 3000)
    return f"{size:,} histories of each kind"


@step(15, weight=1, programs=("test_measure",))
def statistics(night, job):
    """intervals must have their stated coverage"""
    program = night.program("test_measure")
    size = job.grow(lambda size: job.run(program, BALLAST_COVERAGE=size), 40, most=1000)
    return f"{size:,} replications"


@step(15, weight=2)
def metrics(night, job):
    """metrics must follow from the result files, and not change with what cannot matter"""
    def check(size):
        for oracle in "recomputation", "metamorphic":
            pytest(job, night.ballast, f"measure/{oracle}_test.py", BALLAST_FIRST=night.first,
                   BALLAST_SCENARIOS=size)
    return f"{job.grow(check, 10, most=20_000):,} scenarios"


@step(2 * MINUTE, weight=1)
def calibration(night, job):
    """equal systems must seldom get a winner, and intervals over seeds must cover"""
    def check(trials):
        pytest(job, night.ballast, "measure/calibration_test.py", BALLAST_FIRST=night.first,
               BALLAST_TRIALS=trials)
    return f"{job.grow(check, 60, most=2000):,} comparisons of each kind"


@step(20 * MINUTE)
def precision(night, job):
    """curves must keep their promises on a hundred random systems"""
    pytest(job, night.ballast, "curve/calibration_test.py", BALLAST_RANDOM="4001..4100")


@step(4 * MINUTE)
def etcd(night, job):
    """Raft with `like` must have the downtime of the real etcd, and take the same commands"""
    install(job, "--servers")
    pytest(job, night.ballast, "algorithms/consensus/raft/etcd_oracle_test.py")
    pytest(job, night.ballast, "algorithms/consensus/raft/etcd_membership_test.py")


@step(2 * MINUTE)
def proxies(night, job):
    """imported configurations must behave as the real HAProxy and nginx do"""
    install(job, "--servers")
    pytest(job, night.ballast, "algorithms/balancing/products/oracle_test.py",
           BALLAST_RANDOM="1..20")


@step(10, weight=6)
def configurations(night, job):
    """random configurations of correct code must accuse nobody"""
    job.run("scripts/false_alarms", "--for", f"{job.left():.1f}s", "--first", night.first, "--jobs",
            night.jobs, "--ballast", night.ballast, "--out", night.out / "configurations")
    return job.log.read_text("utf-8").splitlines()[-1]


@step(50 * MINUTE)
def long(_, job):
    """the end-to-end tests, mutants and pages of the guide that are too slow for the gate"""
    job.run("scripts/test", "--long")


@step(8 * MINUTE)
def answers(night, job):
    """no answer of a program may end the simulator, in more rounds than scripts/test has"""
    pytest(job, night.ballast, "extensions/programs/senseless_test.py", BALLAST_SENSELESS_ROUNDS=4)


@step(2 * MINUTE)
def parallel(night, job):
    """a sweep in shards on GNU parallel must equal one process, byte for byte"""
    job.call("scripts/setup", "--scale")  # may install only one of the engines
    job.run("tests/sweep/parallel_test.sh", night.ballast)


@step(3 * MINUTE)
def slurm(night, job):
    """the same on Slurm"""
    job.call("scripts/setup", "--scale")
    job.run("tests/sweep/slurm_test.sh", night.ballast)


@step(2 * MINUTE)
def clojure(night, job):
    """Clojure must read an exported history"""
    install(job, "--clojure")
    pytest(job, night.ballast, "extensions/observability/formats_test.py::Clojure")


@step(2 * MINUTE)
def collector(night, job):
    """the OpenTelemetry Collector must accept exported spans"""
    install(job, "--collector")
    pytest(job, night.ballast, "extensions/observability/formats_test.py::Collector")


@step(2 * MINUTE)
def page(night, job):
    """the page of a million records must open and move; the log has its speed"""
    install(job, "--browser")
    job.run("tests/bench/page.py", night.ballast)


@step(3 * MINUTE)
def diagnosis(night, job):
    """diagnosis must beat the plain methods"""
    job.run("scripts/reports/diagnosis", night.ballast)


@step(10 * MINUTE)
def routers(night, job):
    """the pictures and console blocks of scenarios/guide/explanation/inference.md"""
    install(job, "--plot")
    job.run("scripts/reports/inference_pictures.py", "--ballast", night.ballast,
            "--out", night.out / "routers")
    job.run("python3", "tests/scenarios/run_blocks.py", night.ballast,
            "scenarios/guide/explanation/inference.md")


@step(10 * MINUTE)
def curves(night, job):
    """the console blocks of scenarios/guide/how-to/operating-a-cluster.md"""
    job.run("python3", "tests/scenarios/run_blocks.py", night.ballast,
            "scenarios/guide/how-to/operating-a-cluster.md")


@step(20 * MINUTE)
def paper(night, job):
    """published numbers, with the trials of the papers"""
    job.run("scripts/reports/paper", "--full", "--ballast", night.ballast,
            "--out", night.out / "paper.csv")


@step(46 * MINUTE, programs=("test_algorithms_balancing_oracles",))
def oracles(night, job):
    """queues must match theory to 0.2 %"""
    job.run(night.program("test_algorithms_balancing_oracles"), BALLAST_ORACLES="full",
            BALLAST_ORACLE_TABLE=night.out / "oracles.md")


@step(20 * MINUTE, programs=("bench",))
def benchmarks(night, job):
    """every benchmark must run to its end; the log has the figures"""
    for source in sorted(pathlib.Path("tests/bench").glob("*.cc")):
        job.run(night.program(f"bench_{source.stem}"))
    job.run("scripts/reports/speed", "--ballast", night.ballast, "--repeats", "1")


@step(15 * MINUTE)
def lint(_, job):
    """clang-tidy must find nothing"""
    job.run("scripts/linters", "tidy")


@step(10 * MINUTE)
def subdirectory(night, job):
    """Ballast as a subdirectory of a user's project"""
    night.program("CTestTestfile.cmake")
    pytest(job, night.ballast, "cmake/project_test.py", BALLAST_SUBDIRECTORY="full")


@step(15 * MINUTE)
def servers(night, job):
    """the starters of real servers must repeat, and sweeps must expose their unsafe settings"""
    install(job, "--servers")
    pytest(job, night.ballast, "extensions/programs/servers/products_test.py")


@step(20 * MINUTE)
def images(night, job):
    """servers must run from images of Debian 13 and of musl, and be imported from Compose"""
    install(job, "--images")
    pytest(job, night.ballast, "extensions/programs/images/debian_test.py")


@step(3 * MINUTE)
def patroni(night, job):
    """the real Patroni must fail over, with etcd, PostgreSQL and HAProxy"""
    install(job, "--servers")
    pytest(job, night.ballast, "extensions/programs/servers/patroni_test.py")


@step(45 * MINUTE)
def includes(night, job):
    """each file must compile alone"""
    install(job, "--test")
    build_preset(night, job, "separate", "all")


@step(6 * MINUTE, programs=("nightly_tests",))
def small(_, job):
    """the tests of the core must pass on the program that has only the core and Raft"""
    job.run("scripts/test", "--small")


@step(100 * MINUTE)
def sanitizers(_, job):
    """the tests with AddressSanitizer and UndefinedBehaviorSanitizer"""
    job.run("scripts/test", "--sanitize")


@step(10 * MINUTE)
def races(night, job):
    """ThreadSanitizer must find no data race in a parallel sweep, curve or check"""
    install(job, "--compilers")
    build_preset(night, job, "tsan", "ballast")
    pytest(job, "build/tsan/ballast", "sweep/races_test.py")


@step(30 * MINUTE, weight=2)
def fuzzers(night, job):
    """libFuzzer must crash no reader of scenarios, histories, proxy configurations or logs"""
    install(job, "--compilers")
    build_preset(night, job, "asan", "fuzzers")
    seconds = max(job.left(), 4 * MINUTE)  # The build may have taken most of the step's share.
    job.run("scripts/fuzz", "--for", f"{seconds:.0f}s", "--out", night.out / "fuzz")


@step(35 * MINUTE)
def coverage(night, job):
    """the share of each folder's lines that the tests run"""
    job.run("scripts/reports/coverage", "--out", night.out / "coverage")
    return f"see {night.out / 'coverage/coverage.md'}"


@step(30 * MINUTE)
def builds(_, job):
    """clang -O2 and g++ -O0 must give the same fingerprints; the core must build alone"""
    job.run("scripts/test", "--builds")


@step(20 * MINUTE)
def aarch64(night, job):
    """64-bit Arm must give the same fingerprints"""
    install(job, "--aarch64")
    build_preset(night, job, "aarch64", "all")
    cross = "build/tools/aarch64/aarch64-conda-linux-gnu"
    golden = "tests/scenarios/fingerprints.txt"
    job.run("bash", "-o", "pipefail", "-c",
            f"cut -d ' ' -f 2 {golden} | xargs qemu-aarch64 -L {cross}/sysroot "
            f"-E LD_LIBRARY_PATH={cross}/lib build/aarch64/ballast fingerprints | diff {golden} -")


@step(20 * MINUTE)
def conda(night, job):
    """conda-forge's compiler and libraries, without root, must give the same fingerprints"""
    if not any(map(shutil.which, ("micromamba", "mamba", "conda"))):
        raise Skipped("there is no micromamba, mamba or conda")
    pytest(job, night.ballast, "cmake/conda_test.py", CMAKE_BUILD_PARALLEL_LEVEL=night.jobs)
    return re.search(r".*, by .*", job.log.read_text("utf-8"))[0]
