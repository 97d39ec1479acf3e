"""The update of the output in a document keeps its omissions."""
import pathlib
import subprocess
import sys

import pytest

import simulator
from simulator import BALLAST

pytestmark = pytest.mark.gate

RUN_BLOCKS = pathlib.Path(__file__).with_name("run_blocks.py")
COMMAND = "printf '%s\\n' first 'took 12 ms' 'a new line' 'sent 7' other 'took 99 ms' last"


class Update(simulator.Case):
    def update(self, *shown, command=COMMAND):
        """Returns the exit code and the lines that the page shows afterwards."""
        page = self.folder / "page.md"
        page.write_text("\n".join(["```console", f"$ {command}", *shown, "```", ""]))
        words = [sys.executable, RUN_BLOCKS, BALLAST, page]
        self.assertEqual(subprocess.run(words, capture_output=True, check=False).returncode, 1)
        code = subprocess.run([*words, "--update"], capture_output=True, check=False).returncode
        return code, page.read_text().splitlines()[2:-1]

    def test_a_passage_gets_its_new_figures_and_lines(self):
        self.assertEqual(self.update("...", "took 11 ms", "sent 5", "...", "last"),
                         (0, ["...", "took 12 ms", "a new line", "sent 7", "...", "last"]))

    def test_the_most_similar_line_is_taken(self):
        self.assertEqual(self.update("...", "took 98 ms", "..."), (0, ["...", "took 99 ms", "..."]))

    def test_a_passage_that_is_gone_is_left_to_the_author(self):
        self.assertEqual(self.update("...", "HELD", "..."), (1, ["...", "HELD", "..."]))

    def test_a_refused_command_is_not_recorded(self):
        self.assertEqual(self.update("...", command="ballast rum"), (1, ["..."]))
