"""The remarks below the table of a sweep, which exist only as text."""
import json

import pytest

import simulator
from golden import check_golden


@pytest.mark.needs("balancing")
def test_open_requests_get_a_footnote(folder):
    (folder / "s.json").write_text(json.dumps({
        "duration": "2s", "workload": {"arrivals": {"periodic": "500/s"}},
        "network": {"latency": "1ms"},
        "nodes": {"e": {"algorithm": "endpoint", "config": {"service": "10ms"}}}}))
    done = simulator.ballast("sweep", "s.json", "--seeds", "1..1", "--profile", "none",
                             "--vary", "rate=50/s,500/s", "--out", "out")
    check_golden("sweep/open_requests", done.stdout)
