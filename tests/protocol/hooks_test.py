#!/usr/bin/env python3
"""A misspelt or unlisted hook does not compile: tests/protocol/hooks_test.py COMPILER"""
import pathlib
import subprocess
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
COMPILER = sys.argv.pop(1)


def compile_echo(member, hooks, before="  void on_start("):
    """Compiles the example with one more public member and with these hooks."""
    text = (ROOT / "algorithms/example/echo.cc").read_text()
    text = text.replace(before, f"  {member}() const {{ return {{}}; }}\n{before}")
    text = text.replace("<EchoNode> reg", f"<EchoNode{hooks}> reg")
    return subprocess.run([COMPILER, "-std=c++20", "-fsyntax-only", f"-I{ROOT}", "-xc++", "-"],
                          input=text, text=True, capture_output=True, check=False)


class Hooks(unittest.TestCase):
    def test_a_listed_hook_compiles(self):
        done = compile_echo("bool remembers", ", Hook::remembers")
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_misspelt_hook_is_an_error(self):
        self.assertIn("misspelt", compile_echo("bool remembres", ", Hook::remembers").stderr)

    def test_an_unlisted_hook_is_an_error(self):
        self.assertIn("does not list", compile_echo("bool remembers", "").stderr)

    def test_a_misspelt_validation_of_the_options_is_an_error(self):
        done = compile_echo("std::string problems", ", Hook::problem", "  DurationRange retry =")
        self.assertIn("misspelt", done.stderr)


unittest.main()
