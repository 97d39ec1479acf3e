#!/usr/bin/env python3
"""Makes a working algorithm to change, from the echo example.

  scripts/new_algorithm.py gossip                  algorithms/gossip/gossip.cc, in this repository
  scripts/new_algorithm.py gossip --into ../ours   a project of its own; see sim/cmake/README.md

The name is the one that scenarios will use. Nothing else has to be edited: the build finds the file
and the file registers itself.
"""
import argparse
import os
import pathlib
import re
import shlex
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
EXAMPLE = ROOT / "algorithms/example/echo.cc"

OPENING = """\
// {name}: what it is for, in a sentence, and the paper that it follows.
//
// Made from algorithms/example/echo.cc, and still doing what that does.
"""


def known_names():
    """The names in use: those of algorithms and of the simulator's parts."""
    taken = {"ballast", "std", "detail"} | {path.name for path in (ROOT / "sim").iterdir()}
    for path in (ROOT / "algorithms").rglob("*"):
        if path.suffix in (".h", ".cc"):
            text = path.read_text(encoding="utf-8")
            taken |= set(re.findall(r'\bname = "(\w+)"', text))
            taken |= set(re.findall(r"\bnamespace (?:ballast::)?(\w+)", text))
    return taken


def algorithm(name):
    text = EXAMPLE.read_text(encoding="utf-8")
    pascal = "".join(word.capitalize() for word in name.split("_"))
    changes = [
        (r"\A(//[^\n]*\n)+", OPENING.format(name=name)),
        (r"\bnamespace ballast::echo\b", f"namespace ballast::{name}"),
        (r"\becho::", f"{name}::"),
        (r"\bEchoNode\b", f"{pascal}Node"),
        (r'name = "echo"', f'name = "{name}"'),
        (r'summary = "[^"]*"', 'summary = "Made from the echo example."'),
    ]
    for pattern, replacement in changes:
        text, count = re.subn(pattern, replacement, text)
        if count == 0:
            sys.exit(f"new_algorithm.py: {EXAMPLE} holds nothing like {pattern!r} any more")
    return text


def project(name):
    """Returns the files of a project, by their paths."""
    values = {"name": name, "simulator": f"{name}_sim", "count": "2", "shards": "1, 2",
              "consent": "", "seed_span": "10000", "nightly_arguments":
              f'scenarios/{name}.json --seeds "$((offset + 1))..$((offset + 10000))"'}

    def filled(template):
        text = (ROOT / template).read_text(encoding="utf-8")
        return re.sub(r"@(\w+)@", lambda found: values[found[1]], text)

    return {f"{name}.cc": algorithm(name),
            "CMakeLists.txt": filled("sim/cmake/project/CMakeLists.txt.in"),
            f"scenarios/{name}.json": filled("sim/cmake/project/scenario.json.in"),
            ".github/workflows/sweep.yml": filled("sim/cli/jobs/github.yml")}


def shown(path):
    """Spells a path for the reader's shell."""
    text = min(os.path.relpath(path), str(path), key=len)
    return shlex.quote(text if "/" in text and not text.startswith("-") else f"./{text}")


def first_steps(name, folder):
    package = folder / "build/ballast"
    return [f"{shown(ROOT / 'scripts/ballast')} --version",
            f"cmake --install {shown(ROOT / 'build/release')} --prefix {shown(package)}",
            f"cd {shown(folder)}",
            'cmake -S . -B build -G Ninja -DCMAKE_BUILD_TYPE=Release '
            '-DCMAKE_PREFIX_PATH="$PWD/build/ballast"',
            "cmake --build build",
            f"build/{name}_sim sweep scenarios/{name}.json --seeds 1..50"]


def write(folder, files):
    """Writes all files, or none if one of them exists."""
    taken = [shown(folder / path) for path in files if os.path.lexists(folder / path)]
    if taken:
        raise FileExistsError(f"will not overwrite {', '.join(taken)}; choose another folder")
    for path in files:
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
    for path, text in files.items():
        (folder / path).write_text(text, encoding="utf-8")
        print(f"made {shown(folder / path)}")


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("name", help="lower case, with underscores: token_ring")
    parser.add_argument("--into", type=pathlib.Path, default=ROOT / "algorithms",
                        help="a folder outside algorithms/ gets a whole project")
    options = parser.parse_args()
    name = options.name
    if not re.fullmatch(r"[a-z][a-z0-9]*(_[a-z0-9]+)*", name):
        parser.error(f"'{name}' is no name: use lower case letters, digits and single underscores")
    if name in known_names():
        parser.error(f"'{name}' is taken")
    folder = options.into.resolve()
    built_in = folder.is_relative_to(ROOT / "algorithms")
    try:
        write(folder, {f"{name}/{name}.cc": algorithm(name)} if built_in else project(name))
    except OSError as error:
        print(f"new_algorithm.py: {error}", file=sys.stderr)
        return 73
    if built_in:
        print(f'next: change it, name it in a scenario ("algorithm": "{name}"), and run that')
    else:
        print("next: build and install Ballast, build your simulator, and sweep it",
              *first_steps(name, folder), sep="\n  $ ")
    return 0


if __name__ == "__main__":
    sys.exit(main())
