"""A lost write is not called a duplicate execution, although a shift of the events cures it."""
import json
import pathlib

import pytest

from simulator import ballast

pytestmark = [pytest.mark.area, pytest.mark.needs("programs")]

NODE = '''\
from ballast import Node, persist, reply, serve, set_timer


class Lazy(Node):
    # The value only grows, so a second copy of a write changes nothing.

    def __init__(self, boot):
        super().__init__(boot)
        self.value = max([0] + [record.body for record in boot.journal])

    def on_request(self, request):
        if request.operation == "read":
            return reply(request.id, self.value)
        self.value = max(self.value, request.value)
        set_timer("save", "1ms", "400ms")
        reply(request.id)

    def on_timer(self, name):
        persist("Value", self.value)


serve(Lazy, name="store", operations=["read", "write"], timers=["save"])
'''
SCENARIO = {
    "duration": "4s", "nodes": {"db": {"count": 1, "program": "python3 node.py"}},
    "network": {"latency": "1ms"}, "check": [{"except": "liveness"}],
    "workload": {"retry_after": "250ms", "timeout": "900ms", "script": [
        {"at": "10ms", "write": 1}, {"at": "2s", "write": 2}, {"at": "3s", "read": 0}]},
    "faults": [{"at": "0s", "latency": {"add": "300ms", "from": 1, "to": "c1"}, "for": "100ms"},
               {"at": "2200ms", "crash": 1, "for": "100ms"}]}


def test_a_write_that_reaches_the_disk_late_is_no_duplicate():
    ballast("new", "node", "--language", "python", "store")
    pathlib.Path("store/node.py").write_text(NODE)
    pathlib.Path("store/s.json").write_text(json.dumps(SCENARIO))
    ballast("sweep", "store/s.json", "--allow-programs", "--profile", "none", "--seeds", "1..40",
            "--shrink", "0s", "--out", "out", code=1)
    summaries = pathlib.Path("out/failures").glob("*/summary.json")
    codes = {json.loads(each.read_text())["violations"][0]["code"] for each in summaries}
    assert codes == {"stale_read"}
