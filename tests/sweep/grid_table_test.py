"""What a sweep says about the cells of a grid, and about its faults."""
import csv
import json
import re

import pytest

import simulator
from notes import require_note

pytestmark = [pytest.mark.area, pytest.mark.needs("raft")]

RAFT = {"duration": "6s", "workload": {"start": "2s", "arrivals": {"poisson": "50/s"}},
        "nodes": {"server": {"count": 3, "algorithm": "raft", "config": {"heartbeat": "20ms"}}}}
CRASH = [{"at": "3s", "crash": "leader"}]


class Grid(simulator.Case):
    def test_every_report_names_the_cell_that_missed_a_bound(self):
        self.sweep(RAFT, 3, 3, "latency=20ms", expect={"p50": "<50ms"},
                   options="--profile none --vary latency=1ms,20ms")
        note = require_note(self.summary(), "cells_missed_bound")
        self.assertEqual(note["values"]["cells"], ["latency=20ms"])
        rows = csv.DictReader((self.folder / "out/grid.csv").read_text().splitlines())
        self.assertEqual([row["missed"] for row in rows], ["0", "3"])
        self.assertIn("latency=20ms", (self.folder / "out/summary.md").read_text())
        self.assertIn("cells_missed_bound", (self.folder / "out/report.html").read_text())

    @pytest.mark.needs("paxos")
    def test_the_unsafe_cells_are_named_and_mapped(self):
        apart = simulator.shipped("bugs/paxos_quorums_apart")
        del apart["expect"]
        (self.folder / "s.json").write_text(json.dumps(apart))
        shown = self.ballast("sweep", "s.json", "--seeds", "1..2", "--shrink", "0s", "--out", "out",
                             "--vary", "phase1=1,2,3,4,5", "--vary", "phase2=1,2,3,4,5", code=1)
        self.assertLess(len(shown.stdout.splitlines()), 50)
        told = self.summary()
        rows = list(csv.DictReader((self.folder / "out/grid.csv").read_text().splitlines()))
        marks = [mark for row in told["safety_map"][1:] for mark in row[2:]]
        self.assertEqual(["/" in mark for mark in marks], [row["violated"] != "0" for row in rows])
        self.assertEqual({each["at_most"] for each in told["failures"]}, {None})
        unsafe = told["safe_cells"].partition(". ")[0]
        phrases = re.findall(r"phase1=(\S+) with phase2=([\d,]+)", unsafe)
        named = {(one, two) for ones, twos in phrases
                 for one in ones.split(",") for two in twos.split(",")}
        violated = {tuple(row.values())[2:4] for row in rows if row["violated"] != "0"}
        self.assertEqual(named, violated)

    def test_a_cell_without_a_verdict_gets_no_failure_probability(self):
        self.sweep(RAFT, 5, 2, options="--vary budget.events=50,10000000")
        self.assertNotIn("%", self.summary()["claim"])

    def test_a_grid_that_asks_for_metrics_fits_a_screen(self):
        self.sweep(RAFT, 1, 0, faults=CRASH)
        self.assertTrue(self.summary()["coverage"])
        shown = self.ballast("sweep", "s.json", "--seeds", "1..2", "--metrics", "elections",
                             "--out", "out", "--vary", "count=3,5,7",
                             "--vary", "heartbeat=10ms,20ms,30ms",
                             "--vary", "latency=100us,200us,300us,400us").stdout.splitlines()
        self.assertLessEqual(len(shown), 30)
        self.assertLessEqual(max(len(line) for line in shown if "ballast plot" not in line), 100)
        self.assertEqual(self.summary()["coverage"], [])
        self.assertEqual(self.summary()["axis_names"], ["count", "heartbeat", "latency"])

    def test_a_grid_tells_of_failovers_that_outlast_their_runs(self):
        shown = self.sweep(RAFT, 2, 0, faults=[{"at": "3s", "crash": "leader"}],
                           options="--vary count=2,3 --metrics failover_time")
        self.assertIn(self.summary()["outage"], shown)

    def test_the_faults_are_counted_by_kind(self):
        self.sweep(RAFT, 4, 0, "--profile", faults=CRASH)
        self.assertEqual(self.summary()["faults_by_kind"], [{"kind": "crash", "count": 4}])
        self.sweep(RAFT, 10, 0)
        kinds = self.summary()["faults_by_kind"]
        self.assertGreater(len(kinds), 3)
        self.assertEqual(sum(each["count"] for each in kinds), self.summary()["faults"])
