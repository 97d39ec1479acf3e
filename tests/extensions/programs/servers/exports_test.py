"""The spans and the packets of a run with real servers."""
import json
import struct

import pytest

from python_server import ServerCase, server, store

pytestmark = [pytest.mark.area, pytest.mark.needs("observability")]


class Exports(ServerCase):
    def export(self, scenario, to, options=""):
        (self.folder / "s.json").write_text(json.dumps(scenario))
        self.command(f"export --to {to} s.json --allow-programs --out exported {options}", 0)
        return (self.folder / "exported").read_bytes()

    def test_the_trace_of_a_request_ends_in_the_server(self):
        code = """peer = own.accept()[0]
while peer.recv(999):
    time.sleep(0.03)
    peer.sendall(b'HTTP/1.1 404 No\\r\\nContent-Length: 0\\r\\n\\r\\n')"""
        reads = [{"at": at, "read": 0} for at in ("100ms", "200ms")]
        scenario = store() | {"workload": {"clients": 1, "script": reads}}
        scenario["nodes"]["s"] = server(code, client=scenario["nodes"]["s"]["client"])
        for request in 0, 1:  # The second one finds the connection open.
            spans = json.loads(self.export(scenario, "zipkin", f"--request {request}"))
            served, = (each for each in spans if each.get("kind") == "SERVER")
            self.assertEqual(served["localEndpoint"]["serviceName"], "n1")
            self.assertIn("ballast.opaque", served["tags"])
            self.assertAlmostEqual(served["duration"], 30_000, delta=500)

    def test_no_packet_exceeds_the_length_of_snapshots(self):
        code = "time.sleep(0.3); socket(AF_INET, SOCK_DGRAM).sendto(bytes(65000), ('n2', 9))"
        scenario = {"duration": "1s", "nodes": {"s": server(code, count=2)}}
        capture = self.export(scenario, "pcap")
        snapshot, packet = (struct.unpack_from(">I", capture, at)[0] for at in (16, 32))
        self.assertTrue(65000 < packet <= snapshot)
