"""Ballast in a user's repository: the package, the generated project and its nightly workflow.

With BALLAST_SUBDIRECTORY=full, add_subdirectory() also builds all of Ballast, which takes minutes.
"""
import json
import os
import re
import shlex
import shutil
import unittest

import pytest

import simulator
from simulator import BALLAST, ROOT

pytestmark = [pytest.mark.long, pytest.mark.lock("installation")]

# The unused variable and the narrowing would be errors with Ballast's own flags.
MINE = """
#include "algorithms/common/hashing.h"
#include "algorithms/balancing/policy.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/register_fact.h"
using namespace ballast;
using namespace ballast::balancing;
namespace {
struct Options {
  static constexpr std::string_view name = "always_last";
  static constexpr auto fields = Fields{};
};
struct Last final : PolicyOf<Last, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "always_last", summary = "The last.", source = "ours";
  static constexpr auto fields = Fields{};
  static constexpr PickRule rule = {};
  const Candidate& pick(const Pick& p) override {
    int unused, count = p.candidates.size();
    return p.candidates[count - 1];
  }
};
const RegisterPolicy<Last> policy;
struct Rumour {
  Term term;
  static constexpr std::string_view name = "rumour";
  static constexpr auto fields = Fields{field("term", &Rumour::term)};
};
const RegisterFact<Rumour> fact({.summary = "A node has heard a rumour."});
struct NoLeader final : Checker {
  void subscribe(Subscriptions& to) override { to.subscribe<Elected>(this); }
  void on(const Elected&, const StatedFact& heard) { raise(heard, Sentence("a node leads")); }
};
const RegisterCheck<NoLeader> check({.name = "no_leader", .summary = "Nobody leads."});
}
"""


@pytest.mark.shared_folder
class Project(unittest.TestCase):
    @classmethod
    def shell(cls, command, code=0, cwd="", **environment):
        done = simulator.call("bash", "-ec", command, code=code, cwd=cls.folder / cwd,
                              env=environment, timeout=None)
        return done.stdout + done.stderr

    @classmethod
    def setUpClass(cls):
        cls.ours = cls.folder / "our repo/gossip"
        cls.new = f"{shlex.quote(BALLAST)} new node --language cpp "
        steps = json.loads(cls.shell(cls.new + "--json 'our repo/gossip'"))["commands"]
        (cls.ours / "mine.cc").write_text(MINE, encoding="utf-8")
        with open(cls.ours / "CMakeLists.txt", "a", encoding="utf-8") as file:
            file.write("target_sources(gossip_sim PRIVATE mine.cc)\n")
        cls.printed = [cls.shell(step, CMAKE_EXPORT_COMPILE_COMMANDS="ON")
                       for step in steps.values()]

    @pytest.mark.gate
    @pytest.mark.needs("release")
    def test_the_printed_steps_lead_to_a_sweep(self):
        self.assertRegex(self.printed[-1], r"HELD\D+0 ")
        self.shell("ctest --test-dir build --no-tests=error", cwd=self.ours)

    def test_the_simulator_knows_what_the_user_registers(self):
        for kind, name in [("algorithms", "gossip"), ("policies", "always_last"),
                           ("facts", "rumour"), ("checks", "no_leader")]:
            self.assertIn(name, self.shell(f"build/gossip_sim list {kind}", cwd=self.ours))
        self.assertIn("VIOLATED  no_leader", self.shell(
            "build/gossip_sim run gossip.json --set nodes.server.algorithm=raft", 1,
            self.ours))

    def test_printed_commands_work_from_where_the_reader_stands(self):
        shutil.copytree(self.ours / "build/ballast", self.folder / "moved", symlinks=True)
        for program in ("'our repo/gossip/build/gossip_sim'", "moved/bin/ballast"):
            shown = self.shell(f"{program} run 'our repo/gossip/gossip.json' "
                               "--set nodes.server.algorithm=echo")
            replay = re.search(r"\S  +(\S.* replay .*)", shown)[1]
            self.assertRegex(self.shell(f"{replay} --json"), r'"reproduced": ?true')
            plot = shlex.split(re.search(r"\n  plot +(.*)", shown)[1])
            self.assertTrue(os.access(self.folder / plot[0], os.X_OK) and plot[1] == "plot")

    def test_the_manual_page_and_the_completions_are_installed(self):
        for command, file in [("man", "man/man1/ballast.1"),
                              ("completion bash", "bash-completion/completions/ballast"),
                              ("completion zsh", "zsh/site-functions/_ballast"),
                              ("completion fish", "fish/vendor_completions.d/ballast.fish")]:
            self.shell(f"bin/ballast {command} | cmp - share/{file}",
                       cwd=self.ours / "build/ballast")
        self.assertIn("complete -F _gossip_sim gossip_sim",
                      self.shell("build/gossip_sim completion bash", cwd=self.ours))

    @pytest.mark.gate
    @pytest.mark.needs("release")
    def test_a_new_policy_is_set_beside_the_built_in_ones(self):
        made = simulator.ballast("new", "policy", "sooner", "--json")
        steps = json.loads(made.stdout)["commands"]
        self.shell(f"{steps['build']} && {steps['run']}")
        curve = simulator.call("sh", "-c", steps["curve"] + " --seeds 1 --requests 2000 --no-plot "
                               "--no-bottleneck --json")
        capacities = [line["capacity"] for line in json.loads(curve.stdout)["lines"]]
        # Round robin gives a slow server an eighth, so it ends at 267/s. All servers carry 667/s.
        self.assertEqual([each > 400 for each in capacities], [True, False, True, True])
        self.assertEqual(simulator.refusal("new", "policy", "random")["code"], "wrong_value")

    def test_a_double_in_a_policy_is_one_error_that_names_a_type(self):
        source = (ROOT / "sim/cli/starters/policy/mynode.cc").read_text()
        for struct, member, kind in (("MyPolicy", "average_latency", "std::vector<double>"),
                                     ("Options", "window", "double")):
            changed = re.sub(rf"(struct {struct} .*)", rf"\1 {kind} x;", source)
            changed = changed.replace(f"&{struct}::{member}", f"&{struct}::x")
            said = simulator.call(simulator.COMPILER, "-std=c++23", "-fsyntax-only", f"-I{ROOT}",
                                  "-xc++", "-", input=changed, code=1).stderr
            error, = [line for line in said.splitlines() if "error:" in line]
            self.assertIn("Ratio", error)

    def test_nothing_is_overwritten(self):
        self.shell("mkdir other; touch other/CMakeLists.txt")
        self.assertIn("CMakeLists.txt", self.shell(self.new + "other", 73))
        self.assertFalse((self.folder / "other/other.cc").exists())

    def test_a_node_in_a_checkout_is_one_file(self):
        self.shell(f"mkdir -p checkout/algorithms; ln -s {shlex.quote(str(ROOT))}/sim checkout")
        self.shell(self.new + "algorithms/ring", cwd="checkout")
        self.assertEqual(os.listdir(self.folder / "checkout/algorithms/ring"), ["ring.cc"])

    def flags(self, build):
        commands = json.loads((build / "compile_commands.json").read_text(encoding="utf-8"))
        command, = [each["command"] for each in commands if each["file"].endswith("/mine.cc")]
        return {word for word in shlex.split(command) if re.match("-[WfDO-]", word)}

    def test_only_the_flags_of_determinism_reach_the_user(self):
        self.assertEqual(self.flags(self.ours / "build"), {"-O3", "-DNDEBUG", "-ffp-contract=off"})

    def test_add_subdirectory(self):
        self.shell("cmake -S 'our repo/gossip' -B whole -G Ninja "
                   "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON "
                   f"-DBALLAST_SOURCE_DIR={shlex.quote(str(ROOT))}")
        self.assertEqual(self.flags(self.folder / "whole"), {"-ffp-contract=off"})
        self.assertIn("Total Tests: 1\n", self.shell("ctest --test-dir whole -N"))
        if os.environ.get("BALLAST_SUBDIRECTORY") == "full":
            self.shell("cmake --build whole && ctest --test-dir whole")

    def test_each_night_sweeps_new_seeds(self):
        workflow = self.shell("build/gossip_sim sweep gossip.json --emit github --seeds 1..4 "
                              "--shards 1", cwd=self.ours)
        *_, shard, merge = re.findall(r"run: \|\n((?: {10}.*\n)+)", workflow)
        shown = self.shell("cp build/gossip_sim ballast-simulator\n"
                           + shard.replace("${{ matrix.shard }}", "1")
                           + "mkdir .ballast/parts; mv .ballast/part .ballast/parts/part-1\n"
                           + merge, cwd=self.ours, GITHUB_RUN_NUMBER="3")
        self.assertRegex(shown, r"(?s)9\.\.12.*HELD")
