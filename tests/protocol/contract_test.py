"""Slips in an algorithm do not compile."""
import re
import subprocess
import unittest

import pytest

from simulator import COMPILER, ROOT

pytestmark = pytest.mark.long

ECHO = (ROOT / "algorithms/example/echo.cc").read_text()
OPTION = "  DurationRange retry ="
# An algorithm with every handler.
COMPLETE = """#include "sim/protocol/register.h"
using namespace ballast;
struct Ping { int n; BALLAST_DESCRIBE(Ping, n); };
struct Store { int n; BALLAST_DESCRIBE(Store, n); };
BALLAST_ENUM(Bell, first);
struct Node : Algorithm {
  static constexpr std::string_view name = "node", summary = "Has every handler.";
  using Message = std::variant<Ping>;
  using Record = std::variant<Store>;
  using Timer = Bell;
  void on_recover(const Record&) {}
  void on_start(Step<Node>& step) { step.persist(Store{1}); }
  void on_request(const Request& request, Step<Node>& step) { step.call(step.self(), request); }
  void on_message(NodeId from, const Message&, Step<Node>& step) { step.send(from, Ping{1}); }
  void on_timer(Timer timer, Step<Node>& step) {
    step.broadcast(Ping{2});
    step.set_timer(timer, Duration{1});
  }
  void on_answer(NodeId, const Answer&, Step<Node>&) {}
  void on_write_error(const std::vector<Record>&, Step<Node>&) {}
  void on_connection_error(const ConnectionError&, Step<Node>&) {}
  void on_main_step(const MainStep&) {}
  void on_main_flush(Duration) {}
  bool has_declared_failed(NodeId) const { return false; }
};
const Register<Node> registered;
"""


def errors_of(text):
    return subprocess.run([COMPILER, "-std=c++23", "-fsyntax-only", f"-I{ROOT}", "-xc++", "-"],
                          input=text, text=True, capture_output=True, check=False).stderr


def echo_with(old, new):
    assert old in ECHO, old
    return errors_of(ECHO.replace(old, new, 1))


class Contract(unittest.TestCase):
    def assert_one_sentence(self, old, new, words):
        self.assertIn(old, COMPLETE)
        output = errors_of(COMPLETE.replace(old, new, 1))
        errors = [line for line in output.splitlines() if " error: " in line]
        self.assertEqual(len(errors), 1, output)
        self.assertRegex(errors[0], "static.assert")
        self.assertIn(words, errors[0])

    def test_an_algorithm_may_have_every_handler(self):
        self.assertEqual(errors_of(COMPLETE), "")

    def test_an_algorithm_may_have_no_handler(self):
        self.assertEqual(errors_of("""#include "sim/protocol/register.h"
            struct Idle : ballast::Algorithm {
              static constexpr std::string_view name = "idle", summary = "Does nothing.";
              enum Unhandled { on_start, on_request, on_connection_error };
            };
            const ballast::Register<Idle> registered;"""), "")

    def test_a_misspelt_function_of_the_options_is_an_error(self):
        problem = "  std::string %s() const override { return {}; }\n" + OPTION
        self.assertEqual(echo_with(OPTION, problem % "problem"), "")
        self.assertIn("override", echo_with(OPTION, problem % "problems"))

    def test_a_misspelt_handler_gets_one_sentence(self):
        for handler in re.findall(r"void (on_\w+)", COMPLETE):
            with self.subTest(handler):
                self.assert_one_sentence(f"void {handler}(", "void misspelt(", f" {handler}(")

    def test_a_handler_with_other_parameters_gets_one_sentence(self):
        self.assert_one_sentence("std::vector<Record>&", "Record&", " on_write_error(")

    def test_an_algorithm_with_operations_must_handle_requests(self):
        self.assert_one_sentence("void on_request(", """enum Unhandled { on_request };
            static constexpr std::array operations = {Operation::work};
            void other(""", "operations")

    def test_a_wrong_type_gets_one_sentence(self):
        for old, new, words in (
                ("std::variant<Store>", "Store", "Record = std::variant"),
                ("BALLAST_DESCRIBE(Store, n);", "", "Record = std::variant"),
                ("BALLAST_DESCRIBE(Ping, n);", "", "Message = std::variant"),
                ("BALLAST_ENUM(Bell, first)", "enum class Bell { first }", "BALLAST_ENUM(Timer"),
                ("using Timer", "struct Config {}; using Timer", "AlgorithmConfig"),
                ("using Timer", "int state() const; using Timer", "state()")):
            with self.subTest(old=old, new=new):
                self.assert_one_sentence(old, new, words)

    def test_a_forgotten_field_is_an_error(self):
        self.assertIn("every_member_is_described",
                      echo_with("struct Ask {", "struct Ask {\n  int forgotten = 0;"))
