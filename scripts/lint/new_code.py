#!/usr/bin/env python3
"""Runs the linters that see only new files. scripts/linters starts it and installs the tools.

  scripts/lint/new_code.py cxx     clang-tidy, on new C and C++
  scripts/lint/new_code.py go      gofmt and go vet, on new Go
  scripts/lint/new_code.py types   mypy, on new Python outside tests/
  scripts/lint/new_code.py tidy    clang-tidy, on all units of sim/ and algorithms/, old and new

A file is new if the commit BASE does not have it and it was not moved from a file of that commit.
A finding in an old file does not count. Code that does not compile fails wherever the error lies,
because the tool has then not checked the new file.
"""
import concurrent.futures
import itertools
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import TypeVar

BASE = "5cd05689c77d48e6d636e66d6528a5a2224a3855"
ROOT = Path(__file__).resolve().parents[2]
BUILD = ROOT / "build/release"
STARTERS = ROOT / "sim/extensions/programs/starters"
KIT, RAFT_OF_KIT = STARTERS / "kits/6.5840", ROOT / "tests/extensions/programs/lab"
ADAPTERS = ROOT / "algorithms/external"
# Inputs that are wrong on purpose, expected outputs, and what older versions have stored.
TEST_DATA = re.compile(r"tests/(stored/versions|(.*/)?(bad|golden))/")

Item = TypeVar("Item")


def run(*command: str | Path, cwd: Path = ROOT, **variables: str) -> tuple[int, str]:
    done = subprocess.run(command, cwd=cwd, env=os.environ | variables, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors="replace", check=False)
    return done.returncode, done.stdout


def output_of(*command: str | Path, **variables: str) -> str:
    """Runs a command that must succeed."""
    return subprocess.run(command, cwd=ROOT, env=os.environ | variables, stdout=subprocess.PIPE,
                          text=True, errors="surrogateescape", check=True).stdout


def in_parallel(check: Callable[[Item], list[str]], items: Iterable[Item]) -> list[str]:
    with concurrent.futures.ThreadPoolExecutor(int(output_of("scripts/cpus"))) as pool:
        return [finding for findings in pool.map(check, items) for finding in findings]


def by_folder(files: list[Path]) -> list[list[Path]]:
    return [[file for file in files if file.parent == folder]
            for folder in sorted({file.parent for file in files})]


def reports_in(output: str, start: str) -> list[str]:
    """Splits the output of a tool before each line that matches `start`."""
    return re.split(f"(?m)^(?={start})", output)[1:]


def located_in(files: list[Path], reports: list[str]) -> list[str]:
    return [report for report in reports if report.startswith(tuple(f"{file}:" for file in files))]


# --- Which files are new -------------------------------------------------------------------------


def new_files() -> list[Path]:
    if run("git", "cat-file", "-e", f"{BASE}^{{commit}}")[0] != 0:
        sys.exit(f"cannot tell which files are new: Git finds no commit {BASE[:8]} here. Use a "
                 "clone instead of an archive, and complete a shallow one: git fetch --unshallow")
    with tempfile.TemporaryDirectory() as scratch:
        # Git sees a move only if the index has its target, so a copy gets the untracked files.
        index = f"{scratch}/index"
        shutil.copy2(ROOT / output_of("git", "rev-parse", "--git-path", "index").strip(), index)

        def git(command: str, *arguments: str) -> list[str]:
            return output_of("git", command, "-z", *arguments,
                             GIT_INDEX_FILE=index).split("\0")[:-1]

        output_of("git", "add", "--intent-to-add", ".", GIT_INDEX_FILE=index)
        old = set(git("ls-tree", "-r", "--name-only", BASE))
        # Following each commit keeps a file old that was first moved and later rewritten.
        renames = ("--find-renames", "-l0", "--diff-filter=R", "--name-status")
        fields = (git("log", *renames, "--format=", "--reverse", "--topo-order", f"{BASE}..HEAD")
                  + git("diff", *renames, "HEAD") + git("diff", *renames, BASE))
        for source, target in zip(fields[1::3], fields[2::3]):
            if source in old:
                old.add(target)
        return [ROOT / name for name in sorted(set(git("ls-files")) - old)
                if not TEST_DATA.match(name) and (ROOT / name).is_file()]


# --- C and C++ -----------------------------------------------------------------------------------

# C has no entry in compile_commands.json. These flags follow images.cmake, which also generates a
# header.
C_FLAGS = ["-xc", "-std=gnu23", "-D_GNU_SOURCE", f"-I{ROOT}", f"-I{BUILD}/sim/images"]
DOES_NOT_COMPILE = "[clang-diagnostic-error]"


def units_of_build() -> dict[Path, list[str]]:
    """Returns the flags of each translation unit, without warnings and precompiled headers."""
    database = BUILD / "compile_commands.json"
    if database.exists():
        output_of("cmake", "--build", BUILD, "--target", "build.ninja")
    else:
        output_of("cmake", "--preset", "release")
    units = {}
    for entry in json.loads(database.read_text()):
        words = shlex.split(entry["command"].replace(" -isystem ", " -isystem"))
        units[Path(entry["file"]).resolve()] = [
            word for word in words if word.startswith(("-D", "-I", "-isystem", "-std="))]
    return units


def flags_of_sources() -> dict[Path, list[str]]:
    sources = {}
    for unit, flags in units_of_build().items():
        if unit.name.startswith("unity_"):
            for name in re.findall(r'#include "(.*)"', unit.read_text()):
                sources[Path(name).resolve()] = flags
        else:
            sources[unit] = flags
    return sources


def flags_of_folder(folder: Path, sources: dict[Path, list[str]]) -> list[str]:
    """Joins the flags of the sources in a folder. A folder with none takes those around it."""
    chosen = [flags for source, flags in sources.items() if source.is_relative_to(folder)]
    if not chosen and folder != ROOT:
        return flags_of_folder(folder.parent, sources)
    return list(dict.fromkeys(itertools.chain(*chosen)))


def clang_tidy(unit: Path, flags: list[str]) -> list[str]:
    # The C code serves system calls, which pass addresses as integers.
    checks = ["--checks=-performance-no-int-to-ptr"] if "-xc" in flags else []
    gcc = Path(output_of("g++", "-print-libgcc-file-name")).parent  # See sim/cmake/clang.cmake.
    code, output = run("clang-tidy-22", "--quiet", "--config-file=.clang-tidy", *checks, unit, "--",
                       "-w", f"--gcc-install-dir={gcc}", *flags)
    reports = reports_in(output, r"(?:\S.*:\d+:\d+: )?(?:error|warning): ")
    if code not in (0, 1) or (code == 1 and not reports):
        sys.exit(f"clang-tidy has failed on {unit}:\n{output}")
    return [re.sub(r"^/[^:]*", lambda path: os.path.normpath(path[0]), each) for each in reports]


def tidy_together(files: list[Path], flags: list[str]) -> list[str]:
    """Checks files of one folder in one translation unit.

    The unit holds the text of the sources, because checks such as misc-unused-using-decls pass
    over included files. clang-tidy ignores #line, so the places are translated afterwards.
    """
    lines: list[bytes] = []
    places: list[str] = []
    for file in files:
        own = ([b'#include "%s"' % bytes(file)] if file.suffix == ".h"
               else file.read_bytes().splitlines())
        lines += own
        places += [f"{file}:{number + 1}" for number in range(len(own))]
    with tempfile.TemporaryDirectory() as scratch:
        unit = Path(scratch, "unit.cc")
        unit.write_bytes(b"\n".join(lines))
        reports = [re.sub(rf"{re.escape(str(unit))}:(\d+)", lambda at: places[int(at[1]) - 1], each)
                   for each in clang_tidy(unit, [*flags, f"-iquote{files[0].parent}"])]
    errors = [report for report in reports if DOES_NOT_COMPILE in report]
    if errors and len(files) > 1:  # Two programs in one folder, for example, both define main.
        return [report for file in files for report in tidy_together([file], flags)]
    return errors or reports


def is_c(file: Path) -> bool:
    """A header is C if a C source beside it includes it, or if its folder has only C sources."""
    if file.suffix != ".h":
        return file.suffix == ".c"
    sources = [source.read_text(errors="replace") for source in file.parent.glob("*.c")]
    return (any(re.search(f'["/]{re.escape(file.name)}"', text) for text in sources)
            or (bool(sources) and not any(file.parent.glob("*.cc"))))


def check_cxx() -> list[str]:
    files = [file for file in new_files() if file.suffix in (".c", ".cc", ".h")]
    if not files:
        return []
    if any(file.is_relative_to(ADAPTERS) for file in files):
        output_of("scripts/setup", "--rafts")
    sources = flags_of_sources()
    units = [(group, flags_of_folder(group[0].parent, sources))
             for group in by_folder([file for file in files if not is_c(file)])]
    units += [([file], C_FLAGS) for file in files if is_c(file)]
    reports = in_parallel(lambda unit: tidy_together(*unit), units)
    return [each for each in reports if DOES_NOT_COMPILE in each] + located_in(files, reports)


def check_whole_build() -> list[str]:
    units = [(unit, flags) for unit, flags in units_of_build().items()
             if re.match(r"(sim|algorithms)/.*/unity_", os.path.relpath(unit, BUILD))]
    if not units:
        sys.exit(f"{BUILD} is no unity build; configure it with -DCMAKE_UNITY_BUILD=ON")
    return in_parallel(lambda unit: clang_tidy(*unit), units)


# --- Go ------------------------------------------------------------------------------------------


def go_vet(folder: Path, *arguments: str, cwd: Path, **variables: str) -> tuple[bool, list[str]]:
    """Returns whether the package compiles, and the reports, with places in `folder`."""
    code, output = run("go", "vet", *arguments, cwd=cwd, GOTOOLCHAIN="local", GOPROXY="off",
                       **variables)
    output = re.sub(r"(?m)^(vet: )?(\./)?(?=[^/\n]*\.go:\d)", lambda at: f"{at[1] or ''}{folder}/",
                    re.sub(r"(?m)^#.*\n", "", output))
    # Without a compile error, every line is a finding with its place in this package.
    if code != 0 and not re.fullmatch(rf"({re.escape(str(folder))}/.*\n(\s.*\n)*)+", output):
        return False, [f"go vet cannot check {folder}:\n{output}"]
    return True, reports_in(output, r"\S")


def vet_loose_files(folder: Path, files: list[Path]) -> tuple[bool, list[str]]:
    with tempfile.TemporaryDirectory() as scratch:
        for file in files:
            shutil.copy(file, scratch)
        return go_vet(folder, cwd=Path(scratch), GO111MODULE="off")


def vet_without_module(folder: Path, files: list[Path]) -> list[tuple[bool, list[str]]]:
    """Such a folder is one program, a starter that needs its library, or one program per file."""
    package = list(folder.glob("*.go"))
    if not (whole := vet_loose_files(folder, package))[0] and folder.is_relative_to(STARTERS):
        whole = vet_loose_files(folder, [STARTERS / "node/go/ballast.go", *package])
    if whole[0] or len(package) == 1:
        return [whole]
    alone = [vet_loose_files(folder, [file]) for file in files]
    return alone if all(compiles for compiles, _ in alone) else [whole, *alone]


def vet_kit(folder: Path) -> tuple[bool, list[str]]:
    """The kit compiles only with a Raft, and the Raft of the tests only within the kit."""
    with tempfile.TemporaryDirectory() as scratch:
        shutil.copytree(KIT, scratch, dirs_exist_ok=True)
        shutil.copytree(RAFT_OF_KIT, f"{scratch}/raft", dirs_exist_ok=True)
        package = Path("raft") if folder == RAFT_OF_KIT else folder.relative_to(KIT)
        return go_vet(folder, cwd=Path(scratch, package), GO111MODULE="on")


def vet_folder(files: list[Path]) -> list[str]:
    folder = files[0].parent
    if folder == RAFT_OF_KIT or folder.is_relative_to(KIT):
        results = [vet_kit(folder)]
    elif any((up / "go.mod").exists() for up in files[0].parents if up.is_relative_to(ROOT)):
        results = [go_vet(folder, cwd=folder, GO111MODULE="on")]
    elif folder.parent == ADAPTERS:
        path = ROOT / f"build/external/{folder.name}.gopath"  # scripts/adapters has filled it.
        results = [go_vet(folder, "-tags", "before36", cwd=path / "src/adapter", CGO_ENABLED="0",
                          GO111MODULE="off", GOPATH=f"{path}:/usr/share/gocode")]
    else:
        results = vet_without_module(folder, files)
    return [report for compiles, reports in results
            for report in (located_in(files, reports) if compiles else reports)]


def check_go() -> list[str]:
    files = [file for file in new_files() if file.suffix == ".go"]
    if not files:
        return []
    if any(file.is_relative_to(ADAPTERS) for file in files):
        output_of("scripts/setup", "--rafts")
        output_of("scripts/adapters")
    layout = [f"{name}: not laid out as by gofmt; run gofmt -w on it"
              for name in output_of("gofmt", "-l", *files).splitlines()]
    return layout + in_parallel(vet_folder, by_folder(files))


# --- Python --------------------------------------------------------------------------------------

# New code may use old code and libraries that have no annotations. Which `type: ignore` is needed
# differs between the versions of mypy.
MYPY = ["mypy", "--config-file=", "--strict", "--follow-imports=silent", "--ignore-missing-imports",
        "--allow-untyped-calls", "--allow-untyped-decorators", "--allow-subclassing-any",
        "--no-warn-return-any", "--implicit-reexport", "--no-warn-unused-ignores",
        "--no-error-summary"]
IMPORT_ROOTS = [ROOT / "scripts", ROOT / "scripts/plots", ROOT / "scripts/reports", STARTERS]


def is_python(file: Path) -> bool:
    if file.suffix:
        return file.suffix == ".py"
    return re.match(rb"#!.*python", file.read_bytes()) is not None


def check_types() -> list[str]:
    """Checks one file at a time, because many files have the same name, such as node.py."""
    findings = []
    with tempfile.TemporaryDirectory() as cache:
        for file in new_files():
            if is_python(file) and not file.is_relative_to(ROOT / "tests"):
                command = [*MYPY, f"--cache-dir={cache}", str(file)]
                path = os.pathsep.join(map(str, IMPORT_ROOTS))
                code, output = run(*command, MYPYPATH=f"{file.parent}{os.pathsep}{path}")
                if "found twice" in output:  # A module that it imports imports it from a package.
                    code, output = run(*command, "--explicit-package-bases", MYPYPATH=path)
                if code != 0:
                    findings.append(output)
    return findings


CHECKS = {"cxx": check_cxx, "go": check_go, "types": check_types, "tidy": check_whole_build}


def main() -> int:
    if len(sys.argv) != 2 or sys.argv[1] not in CHECKS:
        print(__doc__, file=sys.stderr)
        return 64
    try:
        findings = CHECKS[sys.argv[1]]()
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"cannot check: {error}")
    for finding in dict.fromkeys(findings):
        print(finding.replace(f"{ROOT}/", "").rstrip())
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
