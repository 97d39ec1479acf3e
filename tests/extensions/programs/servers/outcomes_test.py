"""The built-in clients speak HTTP as its RFCs say, and call an outcome certain only if it is."""
import json

import pytest

from python_server import SCRIPT, USUAL, ServerCase, server, store

pytestmark = pytest.mark.area


class Http(ServerCase):
    def ends(self):
        lines = map(json.loads, (self.folder / "out/history.jsonl").read_text().splitlines())
        return [(each["f"], each["type"]) for each in lines if each["type"] != "invoke"]

    def test_an_accepted_write_may_happen_later_or_never(self):
        accepted = r"('202 Later\r\n\r\n' if value else '404 No\r\n\r\n')"
        self.play(store(accepted), 2, workload=SCRIPT)
        self.assertEqual(self.ends(), [("write", "info"), ("read", "ok")])

    def test_an_accepted_custom_operation_is_answered(self):
        scenario = store(r"'202 Later\r\n\r\n'")
        scenario["nodes"]["s"]["client"] = {"protocol": "http", "port": 80,
                                            "operations": {"submit": {"send": "POST /jobs"}}}
        submit = {"at": "1s", "custom": {"operation": "submit"}}
        self.play(scenario, 0, workload={"script": [submit]})
        self.assertEqual(self.ends(), [("submit", "ok")])

    def test_the_host_has_the_port_unless_that_is_80(self):
        answer = f"(print(words[words.index('host:') + 1]) or {USUAL})"
        for port, host in (80, "n1"), (8080, "n1:8080"):
            scenario = store(answer, before=f"own.close(); own = create_server(('', {port}))")
            scenario["nodes"]["s"]["client"] = {**scenario["nodes"]["s"]["client"], "port": port}
            self.play(scenario, 0, workload=SCRIPT)
            self.assertEqual(self.log(1).splitlines()[-1], host)

    def test_etcd_may_have_promoted_a_member_that_is_no_learner_any_more(self):
        members = json.dumps({"members": [{"ID": "2", "peerURLs": ["http://n2:2380"]}]})
        refusal = "etcdserver: can only promote a learner member"
        code = f"""while True:
    with own.accept()[0] as peer:
        promotes = b'/promote' in peer.recv(999)
        peer.sendall(b'HTTP/1.0 412 No\\r\\n\\r\\n' + os.environb[b'WHY'] if promotes
                     else b'HTTP/1.0 200 OK\\r\\n\\r\\n' + {members.encode()!r})"""
        fault = {"at": "1s", "optional": True,
                 "administer": {"nodes": 1, "command": "add_voter", "node": 2}}
        for why, outcome in (refusal, "unknown"), (refusal + " which is in sync", "refused"):
            group = server(code, count=2, voters=1, client={"like": "etcd", "port": 80},
                           environment={"WHY": why})
            self.play({"duration": "2s", "nodes": {"etcd": group}, "faults": [fault],
                       "workload": {"script": [{"at": "100ms", "read": 0}]}}, 2)
            self.assertEqual(self.summary()["faults"][0]["outcome"], outcome)
