"""The notes of a sweep take its random faults into account."""
import json
import pathlib

import pytest

from notes import notes_in
from simulator import ballast

pytestmark = [pytest.mark.area, pytest.mark.needs("raft")]


@pytest.mark.parametrize("family, codes", [
    ("crash", {"no_effect"}),
    ("bandwidth", set()),
    ("pause", {"no_effect", "product_thaws_in_any_order"}),
    ("flapping", {"no_effect", "product_has_several_connections"})])
def test_a_note_depends_on_the_families_of_the_profile(family, codes):
    pathlib.Path("p.json").write_text(json.dumps({"name": "p", "families": [family]}))
    pathlib.Path("s.json").write_text(json.dumps({
        "nodes": {"s": {"count": 3, "algorithm": "raft", "config": {"like": "etcd"}}},
        "workload": {"value_size": 100}}))
    summary = json.loads(ballast("sweep", "s.json", "--profile", "p.json", "--seeds", "1..1",
                                 "--json", code=(0, 2)).stdout)
    assert {note["code"] for note in notes_in(summary) if "setting" in note} == codes
