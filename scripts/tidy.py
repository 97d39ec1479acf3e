#!/usr/bin/env python3
"""Checks the rules that no compiler checks: layers, banned words, dead references.

  scripts/tidy.py                          check the whole tree
  scripts/tidy.py --self-test              check that each rule finds its planted violations
  scripts/tidy.py --symbols build/release  check which library functions the simulator calls
  scripts/tidy.py --sizes                  print the lines of each folder

A finding is one line, `path:line: rule: what is wrong`, and any finding means exit code 1. The
rules are in scripts/lint/rules.py and bans.py; exceptions and their reasons are in exceptions.py.
"""
import argparse
import collections
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
from lint import symbols  # noqa: E402
from lint.exceptions import ALLOWED  # noqa: E402
from lint.rules import RULES, Tree  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parent.parent
SKIPPED = 77

# Code that every rule must accept: words in comments and literals, quotes in numbers, constants.
CLEAN = """#include <vector>
// No double, no rand() here.
namespace ballast {
constexpr long most = 1'000'000;
const std::vector<int> primes{2, 3};
struct Pair {
  Pair(int x, int y) : x_(x), y_{y} {}
  static int count(int x) { return x; }
  static constexpr int zero = 0;
  int x_ = 0;
  int y_{0};
};
void sort_all(std::vector<int> all) { std::sort(all.begin(), all.end()); }
const char* text() { return "a float // and 'time(' in \\"std::hash\\""; }
}  // namespace ballast
"""


def read_tree(root):
    git = subprocess.run(
        ["git", "-C", str(root), "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
        capture_output=True, text=True, check=False)
    if git.returncode == 0:
        paths = [root / name for name in sorted(set(git.stdout.split("\0"))) if name]
    else:  # a tree without its history
        paths = [path for path in sorted(root.rglob("*"))
                 if not {"build", "__pycache__"} & set(path.relative_to(root).parts)
                 and root / "results" not in path.parent.parents]
    return Tree({path.relative_to(root).as_posix(): path.read_bytes().decode("utf-8", "replace")
                 for path in paths if path.is_file()})


def check_tree(tree):
    """Returns the findings as (path, line, rule, message), and the exceptions that were used."""
    findings, used = [], set()
    for rule in RULES:
        for path, line, message in rule.check(tree):
            if (rule.name, path) in ALLOWED:
                used.add((rule.name, path))
            else:
                findings.append((path, line, rule.name, message))
    return findings, used


def stale_exceptions(used):
    for name, path in sorted(ALLOWED.keys() - used):
        yield path, 1, "exceptions", f"nothing here needs the exception from '{name}' any more"


def tidy():
    tree = read_tree(ROOT)
    findings, used = check_tree(tree)
    findings += stale_exceptions(used)
    for path, line, name, message in sorted(findings):
        print(f"{path}:{line}: {name}: {message}")
    print(f"tidy: {len(tree.files)} files, {len(RULES)} rules, {len(findings)} findings")
    return 1 if findings else 0


def print_sizes():
    """Counts the lines of all text files, with comments, but without generated ones."""
    sizes = collections.Counter()
    for path, text in read_tree(ROOT).files.items():
        if not re.search(r"\.(svg|png)$|^scenarios/(schema\.json|guide/reference/)", path):
            folder = re.match(r"((sim(/extensions)?|algorithms(/consensus)?)/)?[^/]*/|", path)[0]
            total = re.match(r"(sim/extensions|sim|\w+)/|", path)[0]
            for name in {folder, f"{total}*", "*"}:
                sizes[name] += text.count("\n")
    for name, lines in sorted(sizes.items()):
        if name.endswith("*") or name.count("/") > 1:
            print(f"{lines:8,}  {'sim/* without extensions' if name == 'sim/*' else name}")
    return 0


def self_test():
    clean = {"sim/base/clean.cc": CLEAN, "sim/base/README.md": "# Base\n"}
    failures = [f"{name}: objects to a clean tree: {message}"
                for _, _, name, message in check_tree(Tree(clean))[0]]
    count = 0
    for rule in RULES:
        for plant in rule.plants:
            count += 1
            if not list(rule.check(Tree(clean | plant))):
                failures.append(f"{rule.name}: does not see {plant}")
        if not rule.plants:
            failures.append(f"{rule.name}: has nothing planted")
    failures += symbols_self_test()
    for failure in failures:
        print(f"self-test: {failure}")
    print(f"self-test: {len(RULES)} rules, {count} planted violations, {len(failures)} failures")
    return 1 if failures else 0


def symbols_self_test():
    compiler = shutil.which("c++") or shutil.which("g++") or shutil.which("clang++")
    if compiler is None or shutil.which("nm") is None:
        return ["symbols: no compiler or no nm on this machine"]
    with tempfile.TemporaryDirectory() as folder:
        path = pathlib.Path(folder, "planted.o")
        subprocess.run([compiler, "-std=c++23", "-O2", "-x", "c++", "-c", "-", "-o", str(path)],
                       input=symbols.PLANT, text=True, check=True)
        seen = [symbol for _, symbol, _ in symbols.findings([str(path)])]
    return [f"symbols: does not see {planted}" for planted in symbols.PLANTED
            if not any(planted in symbol for symbol in seen)]


def check_symbols(build):
    if shutil.which("nm") is None:
        print("tidy: skipped: there is no nm on this machine (package binutils)")
        return SKIPPED
    paths = symbols.objects(build)
    if not paths:
        print(f"tidy: {build} holds no objects of the simulator: build first")
        return 1
    found = list(symbols.findings(paths))
    for path, symbol, why in found:
        print(f"{path}: calls {symbol}: {why}")
    print(f"tidy: {len(paths)} objects, {len(found)} forbidden symbols")
    return 1 if found else 0


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--self-test", action="store_true")
    mode.add_argument("--sizes", action="store_true")
    mode.add_argument("--symbols", metavar="BUILD_FOLDER")
    options = parser.parse_args()
    if options.sizes:
        return print_sizes()
    if options.self_test:
        return self_test()
    if options.symbols:
        return check_symbols(options.symbols)
    return tidy()


if __name__ == "__main__":
    sys.exit(main())
