"""The remarks around the tables of `compare` and `curve`, which exist only as text."""
import re
import textwrap

from golden import check_golden
from simulator import Case

CLIENT_CRASH = {
    "duration": "4s", "nodes": {"server": {"count": 3, "algorithm": "raft"}},
    "workload": {"clients": 2, "start": "1s", "arrivals": {"closed": {"sessions": 2}}},
    "faults": [{"at": "2s", "crash": "c1"}]}


class Remarks(Case):
    def test_rare_outages_and_crashed_clients_are_told(self):
        self.play(CLIENT_CRASH, 0)
        self.assertEqual([each["count"] for each in self.summary()["failures"]], [2])
        shown = self.ballast("compare", "s.json", "--vary", "faults.0.crash=n1,c1,leader",
                             "--out", "out").stdout
        rare, never, certain = (each["failover_time_ns"] for each in self.summary()["values"])
        self.assertEqual([each["runs"] for each in (rare, never, certain)], [10] * 3)
        self.assertTrue(never["value"] < rare["value"] < certain["value"])
        # The rows of the table have columns, and the notes have codes. Figures depend on the seeds.
        lines = shown.partition("  note: ")[0].splitlines()
        remarks = " ".join(line.strip() for line in lines if "  " not in line.strip())
        check_golden("curve/crashed_clients", textwrap.fill(re.sub(r"\b\d[\d.]*", "N", remarks)))

    def test_a_curve_names_its_arrivals_its_faults_and_a_capacity_out_of_reach(self):
        text = ""
        for options in "--load 100,300", "--clients 2,4":
            self.play(CLIENT_CRASH, 0, verb="curve", options=f"--no-plot --seeds 1 {options}")
            told = self.summary()
            text += f"{options}\n  {told['method']}\n  {told['lines'][0]['bottleneck']}\n"
        check_golden("curve/methods", text)
