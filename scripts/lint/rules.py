"""The project's rules. Each yields (path, line, message), and carries small example trees that it
must reject: `scripts/tidy.py --self-test` tries them one by one."""
import ast
import collections
import difflib
import pathlib
import re
from dataclasses import dataclass
from typing import Callable

from lint.bans import BANS, WORDS
from lint.cxx import code_of, is_cxx, is_mutable_variable, scan

FUNCTION_LINES, COLUMNS = 70, 100

TOP_LEVEL = {
    "CMakeLists.txt", "CMakePresets.json", "README.md", "sim", "algorithms", "scenarios", "scripts",
    "tests", "results", ".ci", ".clang-format", ".clang-tidy", ".gitignore", ".github",
    ".gitattributes", ".flake8",
}

# The parts that each part may include besides itself: dependencies point one way.
CORE = ["sim/base", "sim/protocol"]
BELOW = {
    "sim/base": [],
    "sim/protocol": ["sim/base"],
    "algorithms": CORE,
    "sim/kernel": CORE,
    "sim/history": CORE,
    "sim/check": [*CORE, "sim/kernel", "sim/history"],
    "sim/measure": [*CORE, "sim/kernel"],
    "sim/fault": [*CORE, "sim/kernel", "sim/check", "sim/measure"],
    "sim/load": [*CORE, "sim/kernel", "sim/check", "sim/measure"],
}
BELOW["sim/scenario"] = [each for each in BELOW if each != "algorithms"]
BELOW["sim/run"] = BELOW["sim/stored"] = [*BELOW["sim/scenario"], "sim/scenario"]
BELOW["sim/nemesis"] = BELOW["sim/explain"] = [*BELOW["sim/run"], "sim/run"]
BELOW["sim/trials"] = [*BELOW["sim/nemesis"], "sim/nemesis"]
BELOW["sim/output"] = [*BELOW["sim/trials"], "sim/explain", "sim/stored", "sim/trials"]
BELOW["sim/command"] = [*BELOW["sim/output"], "sim/output"]
BELOW["sim/replay"] = BELOW["sim/curve"] = [*BELOW["sim/command"], "sim/command"]
BELOW["sim/sweep"] = [*BELOW["sim/replay"], "sim/replay"]  # a sweep first replays its corpus
BELOW["sim/cli"] = [*BELOW["sim/sweep"], "sim/sweep", "sim/curve"]
# No row above has an extension, so the core includes none.
for extension in ("histories", "observability", "proxies"):
    BELOW[f"sim/extensions/{extension}"] = [*BELOW["sim/cli"], "sim/cli"]
# Maelstrom's workloads are judged as transactions.
BELOW["sim/extensions/programs"] = [*BELOW["sim/cli"], "sim/cli", "sim/extensions/histories"]
BELOW["tests"] = list(BELOW)

# External headers: (header pattern, paths that may include it, message).
THIRD_PARTY = [
    (r"CLI/", r"sim/cli/command_line\.cc$", "CLI11 stays in sim/cli/command_line.cc"),
    (r"nlohmann/", r"(sim/base/json_parser\.cc|tests/.*)$",
     "nlohmann/json stays in sim/base/json_parser.cc"),
    (r"boost/spirit/", r"sim/base/csv\.cc$", "Boost.Spirit stays in sim/base/csv.cc"),
    (r"boost/beast/", r"sim/extensions/programs/servers/wire\.cc$",
     "Boost.Beast stays in programs/servers/wire.cc"),
    (r"boost/(?!spirit/|beast/)", r"sim/(kernel/routes|scenario/graphml)\.cc$",
     "Boost.Graph stays in sim/kernel/routes.cc and sim/scenario/graphml.cc"),
    (r"yaml-cpp/", r"sim/scenario/yaml\.cc$", "yaml-cpp stays in sim/scenario/yaml.cc"),
    (r"re2/", r"sim/extensions/programs/regex\.cc$", "RE2 stays in programs/regex.cc"),
    (r"ns3/", r"tests/bench/peers/", "ns-3 is only a peer in the benchmark"),
    (r"doctest/", r"tests/", "doctest stays in tests"),
    (r"(sys/.*|unistd\.h|fcntl\.h|fnmatch\.h|poll\.h|signal\.h|spawn\.h|csignal)$",
     r"(sim/cli|sim/command|sim/.*/commands|tests)/|sim/scenario/read_file\.cc$"
     r"|sim/output/files/output\.cc$"
     r"|sim/extensions/programs/(child|sdk/output|host/(file_cache\w*|guest|software|stepper))\.cc$"
     r"|sim/extensions/programs/templates/command_runner\.cc$",
     "only commands, and the code for files and child processes, talk to the operating system"),
]


class Tree:
    """Files by path, as text."""

    def __init__(self, files):
        self.files = files
        self.code = {path: code_of(text) for path, text in files.items() if is_cxx(path)}
        self.folders = {str(up) for path in files for up in pathlib.PurePosixPath(path).parents}

    def lines(self, path):
        return enumerate(self.files[path].split("\n"), 1)

    def by_hand(self):
        """The hand-written files, without test inputs and golden outputs."""
        for path in self.files:
            name = path.split("/")[-1]
            text = "." not in name or name.endswith(
                (".h", ".cc", ".py", ".sh", ".cmake", ".md", ".txt", ".json", ".yml", ".js",
                 ".css"))
            if text and not re.match(r"tests/(.*/)?(bad|golden)/|results/", path):
                yield path


@dataclass(frozen=True)
class Rule:
    name: str
    check: Callable
    plants: tuple


RULES = []


def rule(name, *plants):
    def add(check):
        RULES.append(Rule(name, check, plants))
        return check

    return add


def part(path):
    return re.match(r"sim/(extensions/)?[^/]*|[^/]*", path)[0]


# --- Layers and words ----------------------------------------------------------------------------


@rule("layers",
      {"sim/base/low.h": '// A.\n#pragma once\n#include "sim/kernel/world.h"\n'},
      {"sim/cli/far.h": '// A.\n#pragma once\n#include "algorithms/echo.h"\n'},
      {"sim/base/low.h": '// A.\n#pragma once\n#include "ids.h"\n'},
      {"algorithms/echo.cc": '#include "sim/kernel/world.h"\n'},
      {"sim/cli/a.cc": '#include "sim/extensions/programs/child.h"\n'},
      {"sim/curve/a.cc": '#include "sim/sweep/plan.h"\n'},
      {"sim/extensions/proxies/a.cc": '#include "sim/extensions/programs/child.h"\n'},
      {"sim/news/a.cc": "int x();\n"})
def layers(tree):
    for path in tree.code:
        if part(path) not in BELOW:
            yield path, 1, "no such part in the design"
            continue
        if "/starters/" in path:
            continue  # A starter is a user's code, and no part of the simulator.
        for number, line in tree.lines(path):
            include = re.match(r'\s*#\s*include\s*"([^"]+)"', line)
            if include and part(include[1]) not in [part(path), *BELOW[part(path)]]:
                yield path, number, f"{part(path)} must not include {include[1]}"


@rule("areas", {"algorithms/locks/a.cc": '#include "algorithms/balancing/policy.h"\n'},
      {"algorithms/common/a.cc": '#include "algorithms/locks/config.h"\n'})
def areas(tree):
    """Deleting the folder of an area breaks no other one."""
    for path in tree.code:
        for number, line in tree.lines(path) if part(path) == "algorithms" else ():
            include = re.match(r'\s*#\s*include\s*"algorithms/(\w+)/', line)
            if include and include[1] not in (path.split("/")[1], "common"):
                yield path, number, f"move what {include[1]} shares to algorithms/common"


@rule("history", {"sim/run/a.cc": '#include "sim/history/linearizability/rule_search.h"\n'},
      {"sim/history/linearizability/a.cc": '#include "sim/history/weaker/consistency.h"\n'})
def history_layers(tree):
    """The folders below sim/history are private to it and to the extension that reads histories."""
    for path in tree.code:
        if re.match(r"tests/|sim/extensions/histories/|sim/history/(history\.h|weaker/)", path):
            continue
        for number, line in tree.lines(path):
            include = re.match(r'\s*#\s*include\s*"(sim/history/\w+/)', line)
            if include and not path.startswith(include[1]):
                yield path, number, "include sim/history/history.h; see sim/history/README.md"


@rule("dependencies",
      {"sim/scenario/json.h": "// A.\n#pragma once\n#include <nlohmann/json.hpp>\n"},
      {"sim/base/low.cc": "#include <boost/graph/adjacency_list.hpp>\n"},
      {"sim/output/a.cc": "#include <unistd.h>\n"},
      {"sim/base/low.cc": "#include <zlib.h>\n"})
def dependencies(tree):
    for path, code in tree.code.items():
        for include in re.finditer(r"^[ ]*#[ ]*include[ ]*<([^>]+)>", code, re.M):
            name, number = include[1], code.count("\n", 0, include.start()) + 1
            known = [entry for entry in THIRD_PARTY if re.match(entry[0], name)]
            for _, where, why in known:
                if not re.match(where, path):
                    yield path, number, f"<{name}>: {why}"
            if not known and re.search(r"/|\.h(pp)?$", name):
                yield path, number, f"<{name}> is a dependency that the design does not name"


def ban_rule(ban, texts):
    @rule(ban.name, {"sim/kernel/planted.cc": ban.example + "\n"})
    def check(tree):
        for path, text in texts(tree):
            if re.match(ban.where, path):
                for number in ban.lines(text):
                    yield path, number, f"instead: {ban.instead}"


for each_ban in BANS:
    ban_rule(each_ban, lambda tree: tree.code.items())
for each_ban in WORDS:
    ban_rule(each_ban, lambda tree: [(path, tree.files[path]) for path in tree.by_hand()])


# The shell scripts that people start must work with the tools of BSD and macOS, and with Bash 3.2.
UNPORTABLE = {  # pattern: example
    r"flock|nproc|realpath|tac": 'make -j "$(nproc)"',
    r"readlink -[fem]|sed -[ir]|grep -\w*P|stat -c|date -d": "readlink -f a",
    r"(?<!-)timeout \d+": "timeout 5 a",
    r"find .* -(printf|regex)": "find . -printf %p",
    r"(cp|(?<!git )diff|head|ln|ls|mkdir|mktemp|mv|rm|sort|tail|xargs)( -\w+)* --\w+":
        "diff -u --label a",
    r"mapfile|readarray|coproc|(declare|local) -[Agn]|wait -n": "declare -A a",
    r"\w+\[-\d+": "echo ${a[-1]}",
    r"\w+(?=(,,|\^\^|@Q)\})": "echo ${a,,}",
}


@rule("portable shell",
      *({"scripts/a": f"#!/usr/bin/env bash\n{line}\n"} for line in UNPORTABLE.values()))
def portable_shell(tree):
    pattern = re.compile(rf"\b({'|'.join(UNPORTABLE)})\b")
    for path, text in tree.files.items():
        if not path.startswith("tests/") and re.match(r"#(!| shellcheck).*\b(ba)?sh\n", text):
            for number, line in tree.lines(path):
                if found := pattern.search(re.sub(r"(^| )#.*", "", line)):
                    yield path, number, f"`{found[0]}` needs GNU's tools or Bash 4"


@rule("global", {"sim/base/g.cc": "namespace ballast {\nint runs = 0;\n}\n"},
      {"algorithms/g.cc": "namespace {\nstd::vector<std::pair<int, int>> seen;\n}\n"})
def mutable_globals(tree):
    for path, code in tree.code.items():
        for found in scan(code) if not path.startswith("tests/") else []:
            if found.kind == "statement" and is_mutable_variable(found.text):
                yield path, found.line, f"`{found.text[:50]}`: state belongs to the run"


# --- Shape and size ------------------------------------------------------------------------------


@rule("blanks", {"sim/README.md": "a\tb\n"}, {"sim/README.md": "a \n"}, {"sim/README.md": "a"},
      {"sim/README.md": "a\r\n"}, {"sim/README.md": "a\n\n"})
def blanks(tree):
    for path in tree.by_hand():
        text = tree.files[path]
        if text and (not text.endswith("\n") or text.endswith("\n\n")):
            yield path, text.count("\n") or 1, "a file ends with exactly one line break"
        for number, line in tree.lines(path):
            if "\t" in line or line != line.rstrip():
                yield path, number, "a tab, or a blank at the end of the line"


@rule("columns", {"sim/base/wide.cc": "int x;  // " + "x" * 90 + "\n"},
      {"scripts/wide": "#!/bin/sh\n# " + "x" * 99 + "\n"})
def columns(tree):
    for path in tree.by_hand():
        if not path.endswith((".md", ".json")):
            for number, line in tree.lines(path):
                if len(line) > COLUMNS:
                    yield path, number, f"{len(line)} columns; the limit is {COLUMNS}"


@rule("header", {"sim/base/a.h": "// A.\nint x();\n"}, {"sim/base/a.h": "#pragma once\n"})
def headers(tree):
    for path, text in tree.files.items():
        if path.endswith(".h") and "\n#pragma once\n" not in text:
            yield path, 1, "a header has #pragma once"
        if path.endswith(".h") and not text.startswith("// "):
            yield path, 1, "a header opens with a comment that says what it is for"


LONG_BODY = "  ;\n" * FUNCTION_LINES


@rule("function size",
      {"sim/base/long.cc": "namespace a {\nint f(int x) {\n" + LONG_BODY + "}\n}\n"},
      {"sim/base/long.cc": "struct A {\n  A() : x_(1), y_{2} {\n" + LONG_BODY + "  }\n};\n"},
      {"sim/base/long.cc": "template <class T>\nauto f(T t) -> T {\n" + LONG_BODY + "}\n"},
      {"tests/base/long.cc": 'TEST_CASE("a") {\n' + LONG_BODY + "}\n"},
      {"scripts/long.py": "def f():\n" + "    pass\n" * FUNCTION_LINES})
def function_size(tree):
    for path, name, line, lines in functions(tree):
        if lines > FUNCTION_LINES:
            yield path, line, f"{name} has {lines} lines; {FUNCTION_LINES} is long"


def functions(tree):
    for path, code in tree.code.items():
        for found in scan(code):
            if found.kind == "function":
                yield path, found.name, found.line, found.lines
    for path, text in tree.files.items():
        if path.endswith(".py"):
            for node in ast.walk(ast.parse(text)):
                if isinstance(node, ast.FunctionDef):
                    yield path, node.name, node.lineno, node.end_lineno - node.lineno + 1


# --- Dead files and references -------------------------------------------------------------------


@rule("test folder", {"tests/a_test.cc": "int x();\n"}, {"tests/sundial/a_test.py": "pass\n"},
      {"tests/base/a.cc": "int x();\n"})
def test_folders(tree):
    """A test lies in the folder that mirrors its code, or in a folder below that."""
    for path in tree.files:
        if not path.startswith("tests/") or re.match(r"tests/(bench|cases|fuzz|support)/", path):
            continue
        folder = path.rpartition("/")[0]
        if re.search(r"_test\.(cc|py|sh)$", path):
            mirror = re.match(r"tests/((algorithms/(consensus/)?|extensions/)?\w+)/", path)
            if not mirror or not {mirror[1], f"sim/{mirror[1]}"} & tree.folders:
                yield path, 1, "no folder of code has this name: see tests/README.md"
        elif path.endswith(".cc") and "/nodes/" not in path and not any(
                re.fullmatch(rf"{folder}/\w+_test\.cc", other) for other in tree.code):
            yield path, 1, "nothing builds it: its folder has no NAME_test.cc"


@rule("dead header", {"sim/base/lonely.h": "// A.\n#pragma once\n"})
def dead_headers(tree):
    included = {name for path in tree.code
                for name in re.findall(r'^\s*#\s*include\s*"([^"]+)"', tree.files[path], re.M)}
    for path in tree.code:
        if path.endswith(".h") and path not in included and "precompiled" not in path:
            yield path, 1, "nothing includes it"


# The optional functions of an algorithm. They are no handlers, so the compiler does not miss them.
HOOKS = ["state", "account", "remembers", "has_declared_failed", "bytes_held"]


@rule("misspelt hook", {"algorithms/a/a.cc": "struct A {\n  bool remembres() const;\n};\n"})
def misspelt_hooks(tree):
    """A misspelt member has nearly the name of an optional function, and nothing uses it."""
    codes = {path: code for path, code in tree.code.items() if path.startswith("algorithms/")}
    # A definition outside the class is no use.
    text = re.sub(r"^\w.*?::\w+\(", "", "\n".join(codes.values()), flags=re.M)
    uses = collections.Counter(re.findall(r"\w+", text))
    member = re.compile(r"^ +(?!return)(?:[\w:<>,]+ )+(\w+)(?:\(|\[\]| =)", re.M)
    for path, code in codes.items():
        for found in member.finditer(code):
            if uses[found[1]] == 1 and found[1] not in HOOKS:
                line = 1 + code.count("\n", 0, found.start())
                for hook in difflib.get_close_matches(found[1], HOOKS, 1, 0.75):
                    yield path, line, f"nothing uses {found[1]}; did you mean the hook {hook}?"


# The pages that runs and sweeps write.
WRITTEN = {"summary.md", "violation.md", "shrunk.md"}


@rule("dead reference", {"sim/README.md": "see `sim/kernel/sundial.h`\n"},
      {"sim/base/a.cc": "// See sim/kernel/sundial.md.\n"},
      {"sim/README.md": "see `results/sundial.md`\n"},
      {"results/a.md": "run `scripts/sundial -q`\n"},
      {"results/a.md": "see `sundial.md`\n"}, {"sim/README.md": "see `tests/sundial/`\n"})
def references(tree):
    """Looks at the paths of files in comments and pages, and at all paths in backticks."""
    tops = "sim|algorithms|scenarios|scripts|tests"
    files = rf"(?<![\w/.<-])(?:(?:{tops})/[a-z][\w/.-]*\.(?:h|cc|md|json|py)|results/[\w-]+\.md)\b"
    quoted = rf"`((?:{tops})/[a-z0-9_/.-]+?|[a-z0-9-]+\.md)/?[` ]"
    known = {*tree.files, *tree.folders, *(path.split("/")[-1] for path in tree.files), *WRITTEN}
    for path in tree.files:
        for number, line in tree.lines(path) if is_cxx(path) or path.endswith(".md") else ():
            line = line.partition("//")[2] if is_cxx(path) else line
            for target in {*re.findall(files, line), *re.findall(quoted, line)} - known:
                yield path, number, f"{target} does not exist"


def links(tree, path):
    """Yields (line, file, anchor) for each relative link of a Markdown file."""
    for number, line in tree.lines(path):
        for target, anchor in re.findall(r"\]\(([^)#:\s]*)(?:#([^)\s]*))?\)", line):
            yield number, resolve(path, target) if target else path, anchor


def anchors(text):
    """The anchors that GitHub gives to the headings."""
    text = re.sub(r"^```.*?^```", "", text, flags=re.M | re.S)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
            for heading in re.findall(r"^#+ (.*)", text, re.M)}


@rule("dead link", {"sim/README.md": "see [the clock](kernel/sundial.h)\n"},
      {"results/a.md": "# Clocks\n\nsee [above](#sundials)\n"},
      {"sim/a.md": "see [the clock](b.md#sundials)\n", "sim/b.md": "```\n# Sundials\n```\n"})
def dead_links(tree):
    for path in tree.files:
        for number, target, anchor in links(tree, path) if path.endswith(".md") else ():
            if target not in tree.files.keys() | tree.folders:
                yield path, number, f"{target} does not exist"
            elif anchor and anchor not in anchors(tree.files.get(target, "")):
                yield path, number, f"{target} has no heading #{anchor}"


GUIDE = "scenarios/guide/"


@rule("guide", {GUIDE + "README.md": "# Index\n", GUIDE + "lost.md": "# Lost\n"},
      {GUIDE + "README.md": "see [the source](../../sim/base/README.md)\n"})
def guide(tree):
    """The index lists every page. A release has only scenarios/, so no link may leave it."""
    index = GUIDE + "README.md"
    pages = [path for path in tree.files if path.startswith(GUIDE) and path.endswith(".md")]
    listed = {target for _, target, _ in links(tree, index)} if pages else ()
    for path in pages:
        if path != index and path not in listed:
            yield path, 1, f"{index} does not list this page"
        for number, target, _ in links(tree, path):
            if not target.startswith("scenarios/"):
                yield path, number, f"a release lacks {target}: name it without a link"


def resolve(path, target):
    steps = path.split("/")[:-1]
    for step in target.rstrip("/").split("/"):
        if step == "..":
            del steps[-1:]
        elif step != ".":
            steps.append(step)
    return "/".join(steps) or "."


@rule("untested option",
      {"sim/base/a.h": 'auto f = field("max_widgets", &A::most, "The most.");\n'})
def untested_options(tree):
    """An option is a field with a help text. The random configurations do not count as a test."""
    users = (r"tests/|scenarios/(?!schema)|scripts/(?!configurations|lint)"
             r"|.*(bugs|profiles/.*)\.json")
    used = set()
    for path, text in tree.files.items():
        if re.match(users, path) and not path.endswith((".md", ".svg")):
            used.update(re.findall(r"\w+", text))
    for path in tree.code:
        text = tree.files[path]
        for option in re.finditer(r'field\(\s*"(\w+)",\s*&[\w:]+,\s*"', text):
            if option[1] not in used:
                yield (path, text.count("\n", 0, option.start()) + 1,
                       f"no test or scenario sets {option[1]}: test it or delete it")


@rule("top level", {"notes.txt": "a\n"}, {"tools/x.py": "pass\n"})
def top_level(tree):
    for name in sorted({path.split("/")[0] for path in tree.files} - TOP_LEVEL):
        yield name, 1, "not allowed at the top level: move it into one of the folders"
