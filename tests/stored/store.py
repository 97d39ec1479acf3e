"""Stores a small result of each kind, as test data for later versions.

    tests/stored/store.py BALLAST tests/stored/versions/NAME
"""
import contextlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

INPUTS = pathlib.Path(__file__).resolve().parent / "inputs"
NEWEST = max(INPUTS.with_name("versions").iterdir(),
             key=lambda path: [int(each) for each in path.name.replace("-", ".").split(".")])

MODELS = {
    "run_raft": "run raft.json",
    "run_service": "run web.json",
    "run_violated": "run forgetful.json --profile default --seed {failing_seed} --trace facts",
    "sweep": "sweep forgetful.json --seeds {failing_seed} --trace facts",
    "sweep_grid": "sweep web.json --seeds 1..6 --profile none --vary network.latency=1ms,5ms",
    "curve": "curve web.json --load 50/s,100/s --requests 200 --no-plot",
    "compare": "compare web.json --vary nodes.web.count=2,3 --seeds 1..6",
    "frontier": "frontier web.json --vary nodes.web.count=1:3 --require p50<=1s --seeds 1..2",
    "part1": "sweep web.json --seeds 1..2 --profile none --shard 1/2",
    "part2": "sweep web.json --seeds 1..2 --profile none --shard 2/2",
}
SYSTEM_PATH = "/usr/bin:/bin"
# Without this line, the store of service_example.py loses a write in a power loss.
SERVICE_FIX = "    os.fsync(folder)\n"


def call(ballast, folder, command):
    # The plain name of the program and the distribution's Python keep the paths of one machine out
    # of the results.
    environment = {**os.environ, "BALLAST_ALLOW_PROGRAMS": "1", "PATH": SYSTEM_PATH}
    done = subprocess.run(["ballast", *command.split()], executable=ballast, cwd=folder,
                          env=environment, stdin=subprocess.DEVNULL, capture_output=True,
                          text=True, check=False)
    assert done.returncode in (0, 1, 2), f"{command}\n{done.stdout}{done.stderr}"
    return done.returncode


def copy_inputs(folder, *names):
    folder.mkdir(parents=True)
    for name in names:
        shutil.copy(INPUTS / name, folder)


@contextlib.contextmanager
def without_line(program, line):
    """Puts a bug back into a program for the length of the block."""
    correct = program.read_text()
    assert line in correct
    program.write_text(correct.replace(line, ""))
    yield
    program.write_text(correct)


def store_models(ballast, folder):
    copy_inputs(folder, "raft.json", "web.json", "forgetful.json")
    failing_seed = next(seed for seed in range(1, 500) if call(
        ballast, folder, f"run forgetful.json --profile default --seed {seed} --trace none") == 1)
    shutil.rmtree(folder / "results")
    for name, command in MODELS.items():
        call(ballast, folder, f"{command.format(failing_seed=failing_seed)} --out {name}")


def store_service(ballast, folder):
    copy_inputs(folder, "service.json", "service_example.py")
    call(ballast, folder, "run service.json --out run")
    with without_line(folder / "service_example.py", SERVICE_FIX):
        assert call(ballast, folder, "sweep service.json --fail-fast --out found") == 1
    failure = min((folder / "found/failures").iterdir()).relative_to(folder)
    assert call(ballast, folder, f"replay {failure} --fixed --keep tests/corpus") == 0
    shutil.rmtree(folder / "found")


def drop_unread_files(folder):
    """No command reads a page or a picture, and a manifest names the machine."""
    for pattern in "*.html", "manifest.json", "*.svg", "*.png", "*.log":
        for path in folder.rglob(pattern):
            path.unlink()


if __name__ == "__main__":
    binary, version = map(pathlib.Path.resolve, map(pathlib.Path, sys.argv[1:3]))
    # Within the source tree, a sweep would find the project's own corpus.
    with tempfile.TemporaryDirectory() as name:
        results = pathlib.Path(name) / "results"
        store_models(binary, results / "models")
        store_service(binary, results / "service")
        drop_unread_files(results)
        shutil.copytree(results, version)
