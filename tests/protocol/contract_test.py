#!/usr/bin/env python3
"""Slips in an algorithm do not compile."""
# Test: long
import subprocess
import unittest

import simulator
from simulator import COMPILER, ROOT

ECHO = (ROOT / "algorithms/example/echo.cc").read_text()
OPTION = "  DurationRange retry ="


def errors_of(text):
    return subprocess.run([COMPILER, "-std=c++20", "-fsyntax-only", f"-I{ROOT}", "-xc++", "-"],
                          input=text, text=True, capture_output=True, check=False).stderr


def echo_with(old, new):
    assert old in ECHO, old
    return errors_of(ECHO.replace(old, new, 1))


class Contract(unittest.TestCase):
    def test_an_algorithm_needs_only_a_name_and_a_summary(self):
        self.assertEqual(errors_of("""#include "sim/protocol/register.h"
            struct Idle : ballast::Algorithm {
              static constexpr std::string_view name = "idle", summary = "Does nothing.";
            };
            const ballast::Register<Idle> registered;"""), "")

    def test_a_misspelt_function_of_the_options_is_an_error(self):
        problem = "  std::string %s() const override { return {}; }\n" + OPTION
        self.assertEqual(echo_with(OPTION, problem % "problem"), "")
        self.assertIn("override", echo_with(OPTION, problem % "problems"))

    def test_a_misspelt_handler_is_an_error(self):
        for handler in ("on_recover", "on_request", "on_message", "on_timer"):
            with self.subTest(handler):
                self.assertIn(handler, echo_with(f"void {handler}(", "void misspelt("))

    def test_a_forgotten_field_is_an_error(self):
        self.assertIn("every_member_is_described",
                      echo_with("struct Ask {", "struct Ask {\n  int forgotten = 0;"))


simulator.main()
