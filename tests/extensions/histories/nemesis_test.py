"""`check` says so if nothing has succeeded during the faults of a history."""
import json

import pytest

from notes import notes_in, require_note
from simulator import ballast


@pytest.mark.parametrize("f, value", [("read", None), ("txn", [["r", 1, None]])])
@pytest.mark.parametrize("steps, is_told", [
    ("ok start start fail info stop stop ok", True),
    ("start-partition ok start-partition fail stop-partition ok", True),
    ("kill kill fail start start ok", True),
    ("ok pause fail", True),
    ("ok start start fail ok stop stop fail", False),
    ("ok kill kill start start fail", False)])
def test_a_fault_without_any_success_gets_a_note(folder, f, value, steps, is_told):
    lines = []
    for process, step in enumerate(steps.split()):
        if step in ("ok", "fail", "info"):
            lines += [{"process": process, "type": kind, "f": f, "value": value}
                      for kind in ("invoke", step)]
        else:
            lines.append({"process": "nemesis", "type": "info", "f": step})
    (folder / "h.jsonl").write_text("\n".join(map(json.dumps, lines)))
    answer = json.loads(ballast("check", "h.jsonl", "--json").stdout)
    require_note(answer, "guessed_model")
    assert bool(notes_in(answer, "untested_faults")) == is_told
