#!/usr/bin/env python3
"""Runs the examples in the documents, so that they stay true.

Every ```json block that is a whole scenario is validated and run. Every ```console block is typed:
lines that begin with "$ " are commands, and what follows must be what they print; a line "..."
stands for any number of lines. A block may name a file after its language. A shipped file, as in
```json scenarios/guide/regions.json, must equal the block. Any other file is saved for the commands
that follow. "<!-- Needs: PROGRAM... -->" below the title skips the page without those programs, and
below a "##" heading that section.

With --update, the pages get what the commands print now. Each "..." stays where it is.
"""
import argparse
import difflib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
# If standard error is not a terminal, a slow command prints progress lines. They depend on the
# machine, so documents omit them.
PROGRESS = re.compile(r"[\d,]+ of [\d,]+ runs, [\d,]+/(s|min), .*|.* s simulated, [\d,]+ events/s.*"
                      r"|(measuring.*|shrinking .*|fitting|trying the fix): [\d,]+ runs? in \d+ s")
SETS_UP = ("scripts/test", "scripts/nightly")  # these run this very test


def blocks(page):
    """Yields (line, language, file name or None, body)."""
    text = page.read_text("utf-8")
    for match in re.finditer(r"^```(\w+)(?: (\S+))?\n(.*?)^```$", text, re.M | re.S):
        yield text.count("\n", 0, match.start()) + 1, *match.groups()


def lacking(page):
    """Returns {the lines of a part: the programs that it needs} for the parts that cannot run."""
    parts, first = {}, 1
    text = page.read_text("utf-8")
    for part in re.split(r"^(?=## )", text, flags=re.M):
        end = first + (text if first == 1 else part).count("\n")
        needs = re.search(r"<!-- Needs: (.*) -->", part)
        if needs and not all(map(shutil.which, needs[1].split())):
            parts[range(first, end)] = needs[1]
        first += part.count("\n")
    return parts


def matches(expected, actual):
    """Whether the lines agree, "..." standing for any lines."""
    pattern = "".join(r"(?:.*\n)*?" if line.strip() == "..." else re.escape(line) + r"\n"
                      for line in expected)
    return re.fullmatch(pattern, "".join(line + "\n" for line in actual)) is not None


def aligned(shown, printed):
    """Pairs lines of both lists in their order, so that the pairs are as similar as possible.
    Returns {index in shown: index in printed}."""
    def likeness(a, b):
        shapes = [re.sub(r"[\da-f]{8,}|\d[\d,.]*", "0", line) for line in (a, b)]
        return sum(difflib.SequenceMatcher(None, *pair).ratio() for pair in (shapes, (a, b)))

    best = [(0, {})] * (len(printed) + 1)  # for the lines so far, by the number of printed lines
    for i, line in enumerate(shown):
        before, best = best, best[:1]
        for j, other in enumerate(printed):
            choices = [best[j], before[j + 1]]
            if line.strip() != "..." and (gain := likeness(line, other)) > 1:
                choices.append((before[j][0] + gain, {**before[j][1], i: j}))
            best.append(max(choices, key=lambda choice: choice[0]))
    return best[-1][1]


def updated(shown, printed):
    """Replaces each passage between two "..." by the passage that is printed now. Returns None if
    a passage resembles nothing."""
    pairs, lines, begin = aligned(shown, printed), [], 0
    gaps = [i for i, line in enumerate(shown) if line.strip() == "..."]
    for end in [*gaps, len(shown)]:
        found = [pairs[i] for i in range(begin, end) if i in pairs]
        if found:
            lines += printed[found[0] if begin else 0:found[-1] + 1 if end in gaps else None]
        elif end > begin:
            return None
        lines += shown[end:end + 1]
        begin = end + 1
    return lines if matches(lines, printed) else None


class Reader:
    """Follows one page in a folder of its own, with the simulator as `ballast` in PATH."""

    def __init__(self, ballast, top, installed, updates):
        self.updates = updates
        self.changes = []  # for the present block: (old text, new text)
        self.folder = top / "work"
        self.folder.mkdir()
        if not installed:
            (self.folder / "scenarios").symlink_to(ROOT / "scenarios")
        (top / "bin").mkdir()
        (top / "bin/ballast").symlink_to(ballast)
        self.environment = {**os.environ, "NO_COLOR": "1", "CI": "1",
                            "PATH": f"{top / 'bin'}{os.pathsep}{os.environ['PATH']}",
                            "XDG_CONFIG_HOME": str(top / "config")}

    def run(self, command):
        done = subprocess.run(["bash", "-c", command], cwd=self.folder, env=self.environment,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True)
        printed = [line for line in done.stdout.expandtabs().splitlines()
                   if not PROGRESS.fullmatch(line)]
        return done.returncode, printed

    def console(self, body):
        for part in re.split(r"^\$ ", body, flags=re.M)[1:]:
            command, *expected = part.rstrip("\n").split("\n")
            if command.split()[0] in SETS_UP:
                continue
            code, printed = self.run(command.replace("scripts/ballast", "ballast"))
            shown = [line.replace("scripts/ballast", "ballast") for line in expected]
            # A bare "..." matches any output, but must not hide a command that Ballast refuses.
            refused = code >= 64 and shown in ([], ["..."])
            if matches(shown, printed) and not refused:
                continue
            if self.updates and not refused and (lines := updated(shown, printed)):
                if command.startswith("scripts/ballast"):
                    lines = [line.replace(" ballast ", " scripts/ballast ") for line in lines]
                self.changes.append(["\n".join([command, *each]) for each in (expected, lines)])
            else:
                yield "\n".join([f"$ {command}", "--- shown", *expected,
                                 f"--- printed, with exit code {code}", *printed])

    def scenario(self, body):
        try:
            document = json.loads(re.sub(r"^\s*//.*$", "", body, flags=re.M))
        except ValueError as error:
            yield f"not JSON: {error}"
            return
        if not isinstance(document, dict) or "nodes" not in document:
            return
        (self.folder / "block.json").write_text(body, "utf-8")
        for command, allowed in (("ballast validate block.json", (0,)),
                                 ("ballast run block.json --trace none --out out", (0, 1, 2))):
            code, printed = self.run(command)
            if code not in allowed:
                yield "\n".join([f"{command}: exit {code}", *printed])

    def file(self, page, name, body):
        if not name.startswith("scenarios/"):
            (self.folder / name).write_text(body, "utf-8")
            return
        shipped = [up / name for up in page.resolve().parents if (up / name).is_file()]
        if shipped and self.updates:
            self.changes.append((body, shipped[0].read_text("utf-8")))
        elif not shipped or shipped[0].read_text("utf-8") != body:
            yield f"the block differs from {name}"

    def rewrite(self, page, body):
        """Applies the changes of a block to its page."""
        new = body
        for change in self.changes:
            new = new.replace(*change, 1)
        self.changes.clear()
        if new != body:
            page.write_text(page.read_text("utf-8").replace(body, new, 1), "utf-8")


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--installed", action="store_true",
                        help="start in an empty folder, so that Ballast must find its scenarios")
    parser.add_argument("--update", action="store_true", help="rewrite the output in the pages")
    parser.add_argument("ballast", type=pathlib.Path)
    parser.add_argument("pages", type=pathlib.Path, nargs="+", metavar="FILE.md")
    options = parser.parse_args()
    failures, seen = [], 0
    os.environ["PATH"] += os.pathsep + str(ROOT / "build/tools")
    for page in options.pages:
        skipped = lacking(page)
        for lines, needs in skipped.items():
            print(f"skipped {page}:{lines.start}: it needs {needs}; see scripts/setup")
        if any(1 in lines for lines in skipped):
            if len(options.pages) == 1 and not options.update:
                return 77
            seen += 1
            continue
        with tempfile.TemporaryDirectory() as top:
            reader = Reader(options.ballast.resolve(), pathlib.Path(top), options.installed,
                            options.update)
            for line, language, name, body in blocks(page):
                if any(line in lines for lines in skipped):
                    continue
                if name:
                    found = reader.file(page, name, body)
                elif language == "console":
                    found = reader.console(body)
                elif language == "json":
                    found = reader.scenario(body)
                else:
                    continue
                seen += 1
                failures += [f"{page}:{line}: {failure}" for failure in found]
                reader.rewrite(page, body)
    print("\n\n".join(failures))
    print(f"{seen} blocks, {len(failures)} failures")
    if failures and not options.update:
        print("If the output is as it should be: scripts/update guide")
    return 1 if failures or seen == 0 else 0


if __name__ == "__main__":
    sys.exit(main())
