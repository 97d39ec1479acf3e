"""A real server takes the operator's commands through its client, and its voters are followed."""
import json

import pytest

from notes import notes_in, require_note
from python_server import CLIENT, PYTHON, ServerCase, store

pytestmark = pytest.mark.area

COMMANDS = {
    "list_members": {"send": "GET /members", "value": r"(?P<id>\d+)@(?P<node>[\w.]+)"},
    "add_voter": {"send": "POST /add/{address}"}, "promote": {"send": "POST /promote/{member_id}"},
    "remove": {"send": "POST /remove/{member_id}"}}
# Each server lists n1 and n2, refuses to remove n1, and fails to add n4. They share no values.
ANSWER = (r"""('200 OK\r\n\r\n11@n1 22@10.0.0.2' if key == '/members' else """
          r"""'409 No\r\n\r\nquorum' if key == '/remove/11' else """
          r"""'500 Oops\r\n\r\n' if key == '/add/10.0.0.4' else """
          r"""'200 OK\r\n\r\n' + values.get(key, '0'))""")
CHECKS = [{"except": "linearizable"}, {"liveness": {"heal": "core"}}]


def cluster(count=4, answer=ANSWER, **keys):
    client = CLIENT | {"commands": COMMANDS, "failed": "^409"}
    return store(answer, count=count, **{"client": client, **keys}) | {"check": CHECKS}


def command(name, node, to=1, at="1s", **more):
    return {"at": at, "administer": {"nodes": to, "command": name, "node": node}, **more}


class Commands(ServerCase):
    def outcome(self, code, fault, **keys):
        self.play(cluster(**keys), code, faults=[fault])
        return self.summary()["faults"][0]

    def test_the_named_server_gets_the_request_with_the_id_of_the_member(self):
        for name, node, request in (("remove", 2, "/remove/22"), ("add_voter", 2, "/promote/22"),
                                    ("add_voter", 3, "/add/10.0.0.3")):
            self.assertEqual(self.outcome(0, command(name, node, to=3))["outcome"], "took_effect")
            self.assertIn(f"POST {request}", self.log(3))
            self.assertNotIn("POST", self.log(1))
        self.command("replay out --allow-programs", 0)

    def test_an_error_is_a_refusal_only_if_the_client_knows_it_as_one(self):
        refused = self.outcome(2, command("remove", 1))
        self.assertEqual(refused["outcome"], "refused")
        self.assertIn("409 quorum", refused["why"])
        self.assertEqual(self.outcome(2, command("add_voter", 4))["outcome"], "unknown")
        for unsent in command("remove", 3), command("add_learner", 3):
            self.assertEqual(self.outcome(2, unsent)["outcome"], "refused")
            self.assertNotIn("POST", self.log(1))

    def test_a_program_gets_the_command_and_gives_its_reason(self):
        self.command("new scenario nats", 0)
        (self.folder / "c.py").write_text("""import ballast_client
def administer(command, node, server):
    raise ballast_client.NotSent(f"{command} {node} at {server}")
ballast_client.serve("c", lambda key: 0, lambda key, value: 0, (), administer=administer)""")
        result = self.outcome(2, command("remove", 2, to=3), client={"program": f"{PYTHON} c.py"})
        self.assertEqual(result["outcome"], "refused")
        self.assertIn("remove 2 at 3", result["why"])

    def test_with_a_log_of_the_voters_an_answer_is_not_enough(self):
        logs = {"voters": {"log": r"voter=(\S+)"}, "before": "print('voter=n1 voter=10.0.0.2')"}
        self.assertEqual(self.outcome(2, command("remove", 2), **logs)["outcome"], "no_effect")
        answer = f"[key == '/remove/22' and print('voter=n1'), {ANSWER}][1]"
        self.assertEqual(self.outcome(0, command("remove", 2), answer=answer, **logs)["outcome"],
                         "took_effect")

    def test_a_sweep_draws_only_the_commands_that_the_client_has(self):
        profile = {"name": "operator", "families": ["operator"], "family_probability": 1}
        (self.folder / "p.json").write_text(json.dumps(profile))
        drawn = set()
        for seed in range(1, 31):
            if seed > 8 and len(drawn) > 1:
                break
            self.play(cluster(3), (0, 2), options=f"--profile p.json --seed {seed}")
            drawn |= {each["fault"]["administer"]["command"] for each in self.summary()["faults"]
                      if "administer" in each["fault"]}
        self.assertEqual(drawn, {"add_voter", "remove"})

    def test_mistakes_are_refused(self):
        for commands, value in [({"delete": {"send": "POST /"}}, "delete"),
                                ({"remove": COMMANDS["remove"]}, "list_members"),
                                ({"list_members": {"send": "GET /", "value": "(x)"}}, "node")]:
            scenario = cluster(client=CLIENT | {"commands": commands})
            self.play_error(scenario, "invalid_config", value)
        for voters in "some", 0, {"log": "no group"}:
            self.play(cluster(voters=voters), 65)


class Members(ServerCase):
    ENDS = {"before": "import threading\nif gethostname() == 'n2': "
                      "threading.Timer(2, lambda: os._exit(0)).start()"}

    def test_an_error_is_a_failure_also_after_a_removal(self):
        fails = self.ENDS["before"].replace("_exit(0)", "_exit(1)")
        self.play(cluster(voters="all", before=fails), 1, faults=[command("remove", 2)])
        self.require_violation("server_ended")

    def test_only_a_removed_server_may_end(self):
        self.play(cluster(voters="all", **self.ENDS), 0, faults=[command("remove", 2)])
        require_note(self.summary(), "non_member_ended")
        self.play(cluster(voters="all", **self.ENDS), 1, faults=[command("add_voter", 2)])
        self.require_violation("server_ended")

    def test_a_spare_and_a_removed_node_run_the_command_join(self):
        scenario = cluster(voters=3, join="sh -c 'echo waiting; exec sleep 999'", **self.ENDS)
        self.play(scenario, 0, faults=[command("remove", 2)], duration="6s")
        self.assertEqual(["waiting" in self.log(n) for n in (1, 2, 3, 4)], [False, True] * 2)
        self.assertEqual(notes_in(self.summary(), "unused_files_or_patterns"), [])


class Stalls(ServerCase):
    """Only n1 votes, as in a new cluster of Vault. The others answer only while they reach it."""
    LEARNER = """def follows():
    try: return gethostname() == 'n1' or not create_connection(('n1', 81), 0.2).close()
    except OSError: return False
import threading
peers = create_server(('', 81))
threading.Thread(target=lambda: [peers.accept()[0].close() for _ in range(10**9)]).start()
print('voter=n1')"""

    def stall(self, code, **keys):
        """A sixth of the seeds heal only the two learners."""
        answer = rf"({ANSWER} if follows() else '503 No\r\n\r\n')"
        scenario = cluster(3, answer, before=self.LEARNER, max_timeout="200ms", **keys)
        self.sweep(scenario, 30, code, duration="1500ms", faults=[{"at": "1200ms", "crash": 1}])

    def test_a_stalled_majority_is_accused_only_if_it_is_known_to_be_a_quorum(self):
        self.stall(1, voters="all")
        self.require_violation("liveness")
        self.stall(0)
        self.assertEqual(self.summary()["held"], 30)

    def test_with_the_true_voters_it_holds(self):
        self.stall(0, voters={"log": r"voter=(\S+)"})
