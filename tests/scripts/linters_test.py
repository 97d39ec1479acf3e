"""scripts/linters in a small repository whose first commit takes the place of the old code."""
import pathlib
import re
import shutil
import subprocess

import pytest

from simulator import ROOT

pytestmark = [pytest.mark.gate, pytest.mark.heavy,
              pytest.mark.needs_tool("clang-tidy-22", "--linters"),
              pytest.mark.needs_tool("go", "--linters"),
              pytest.mark.needs_tool("mypy", "--linters")]


def with_finding(name):
    """Returns C or C++ with a finding of bugprone-integer-division."""
    return f"static inline double {name}(int whole) {{ return 1.0 * (whole / 2); }}\n"


OLD_FILES = {
    ".gitignore": "/build/\n",
    "CMakeLists.txt": """cmake_minimum_required(VERSION 4.4)
project(small LANGUAGES CXX)
set(CMAKE_UNITY_BUILD ON)
include_directories(.)
add_subdirectory(sim)
add_library(tests OBJECT tests/old_test.cc)
target_compile_definitions(tests PRIVATE ONLY_IN_TESTS=1)
""",
    "sim/CMakeLists.txt": "add_library(sim OBJECT old.cc)\n",
    "sim/old.h": "#pragma once\n" + with_finding("old_header"),
    "sim/old.cc": with_finding("old_source"),
    "tests/old_test.cc": "int old_test();\n",
    "sim/go/old.go": "package main\nfunc old(x int) int { x = x; return x }\n",
    "scripts/old.py": "def untyped(x):\n    return x\n\n\nwrong: int = 'old'\nNUMBER = 1\n",
}


def write(files):
    for name, text in files.items():
        path = pathlib.Path(name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)


def git(*arguments):
    return subprocess.run(
        ["git", "-c", "user.name=A", "-c", "user.email=a@example.org", "-c", "commit.gpgsign=false",
         *arguments], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def commit():
    git("add", "--all")
    git("commit", "--message=change")


def lint(*names, root="."):
    """Returns the exit code, and the files in which the output names a place."""
    done = subprocess.run([f"{root}/scripts/linters", *names], stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)
    print(done.stdout)
    return done.returncode, set(re.findall(r"(?m)^(?:vet: )?(\w+/[^:\n]+):", done.stdout))


@pytest.fixture(autouse=True)
def repository(folder):
    copied = (".clang-tidy", "CMakePresets.json", "scripts/linters", "scripts/cpus",
              "scripts/lint/new_code.py")
    write(OLD_FILES | {name: (ROOT / name).read_text() for name in copied})
    write({"scripts/setup": "#!/bin/sh\n"})
    git("init", "--quiet")
    commit()
    script = folder / "scripts/lint/new_code.py"
    script.write_text(re.sub(r'(?m)^BASE = ".*"', f'BASE = "{git("rev-parse", "HEAD")}"',
                             script.read_text()))
    commit()


def test_the_linters_of_the_gate_fail_on_a_new_file_of_each_language(folder, monkeypatch):
    passing = ("clang-format-22", "flake8", "shellcheck", "eslint")
    tools = "build/tools/eslint/node_modules/.bin"
    write({f"{tools}/{name}": "#!/bin/sh\n" for name in passing})
    for name in ("algorithms", "scenarios", ".ci"):
        (folder / name).mkdir()
    monkeypatch.setenv("PATH", str(folder / tools), prepend=":")
    assert lint() == (0, set())
    files = {"sim/new.c": with_finding("half"), "scripts/new.py": "x: int = 'a'\n",
             "sim/go/new.go": "package main\n\nfunc same(x int) { x = x }\n"}
    write(files)
    assert lint() == (1, set(files))


def test_clang_tidy_names_each_new_file_with_a_finding():
    files = {"sim/committed.cc": with_finding("committed"),
             "sim/staged one.cc": with_finding("staged"),
             "sim/not_included.h": with_finding("header"),
             "sim/main_file_only.cc": "namespace a {\nint b();\n}\nusing a::b;\n",
             "sim/c/new.c": with_finding("half"), "sim/c/new.h": with_finding("half"),
             "tests/new_test.cc": with_finding("test")}
    write(files | {"sim/clean.cc": '#include "sim/old.h"\n', "build/ignored.cc": with_finding("a")})
    git("add", "sim/committed.cc")
    git("commit", "--message=add")
    git("add", "sim/staged one.cc")
    assert lint("cxx") == (1, set(files))


def test_clean_files_pass_with_the_flags_and_the_language_of_their_folder():
    write({"tests/new_test.cc": '#include "sim/old.h"\nint flag() { return ONLY_IN_TESTS; }\n',
           "tests/bench/a.cc": "int main() {}\n", "tests/bench/b.cc": "int main() {}\n",
           "sim/c/new.h": "extern int class;\n", "sim/c/new.c": '#include "new.h"\n'})
    assert lint("cxx") == (0, set())


def test_a_new_file_that_cannot_be_checked_fails():
    write({"sim/old.h": "no code\n", "sim/new.cc": '#include "sim/old.h"\n'})
    assert lint("cxx") == (1, {"sim/old.h"})


def test_the_night_also_sees_old_files():
    assert lint("tidy") == (1, {"sim/old.cc"})


def test_go_names_each_new_file_with_a_finding():
    files = {"sim/go/lay out.go": "package main\nfunc  wide() {}\n",
             "sim/go/vet.go": "package main\n\nfunc same(x int) { x = x }\n",
             "sim/module/vet.go": "package main\n\nfunc same(x int) { x = x }\n",
             "tests/go/type.go": 'package main\n\nvar x int = "a"\n'}
    program = "package main\n\nfunc main() {}\n"
    write(files | {"sim/module/go.mod": "module a\n\ngo 1.19\n",
                   "sim/go/clean.go": "package main\n\nvar one = old(1)\n",
                   "tests/programs/a.go": program, "tests/programs/b.go": program})
    assert lint("go") == (1, set(files))


def test_mypy_names_each_new_file_with_a_finding():
    files = {"scripts/a command": "#!/usr/bin/env python3\nx: int = 'a'\n",
             "scripts/imports.py": "from old import NUMBER\nx: str = NUMBER\n",
             "sim/a/node.py": "def without_annotations(x):\n    return x\n"}
    write(files | {"sim/b/node.py": "import old\nx: int = old.untyped(1)\n",
                   "tests/new_test.py": "x: int = 'a'\n"})
    assert lint("types") == (1, set(files))


def test_a_moved_file_stays_old(folder):
    git("mv", "sim/old.cc", "sim/moved.cc")
    commit()
    write({"sim/moved.cc": with_finding("rewritten") * 3})
    git("mv", "sim/go/old.go", "sim/go/moved.go")
    (folder / "scripts/old.py").rename("scripts/moved one.py")
    status = git("status", "--short")
    assert lint("cxx", "go", "types") == (0, set())
    assert git("status", "--short") == status


def test_test_data_may_be_broken():
    write({f"tests/{place}/a.{suffix}": "no code\n"
           for place in ("stored/versions/0.1.0", "run/bad") for suffix in ("cc", "go")})
    assert lint("cxx", "go") == (0, set())


@pytest.mark.parametrize("name", ["cxx", "go", "types"])
def test_a_tree_without_the_old_commit_fails(folder, name):
    git("clone", "--quiet", "--depth=1", folder.as_uri(), "build/shallow")
    assert lint(name, root="build/shallow")[0] == 1
    shutil.rmtree(".git")
    assert lint(name)[0] == 1
