"""Routers, GraphML, round trips and rerouting."""
import json
import re
from unittest.mock import ANY

import pytest

import simulator
from notes import notes_in, require_note
from simulator import require_error

pytestmark = pytest.mark.area

RAFT = {"server": {"count": 3, "algorithm": "raft"}}
ZONES = [{"name": "a", "nodes": ["n1", "c1"]}, {"name": "b", "nodes": "n2"},
         {"name": "c", "nodes": "n3"}]
LOAD = {"arrivals": {"poisson": "20/s"}}
TRIANGLE = {"routers": {"links": [
    {"between": ends, "latency": latency} for ends, latency in (
        (["a", "b"], "5ms"), (["b", "c"], "7ms"), (["a", "hub"], "10ms"), (["hub", "c"], "10ms"))]}}


class Case(simulator.Case):
    def go(self, network, code, **more):
        scenario = {"nodes": RAFT, "workload": LOAD, "network": {"zones": ZONES, **network}}
        return self.play(scenario, code, **more)

    def errors(self, network, **more):
        self.go(network, 65, **more)
        return json.loads(self.ballast("run", "s.json", "--json", code=65).stdout)["errors"]

    def resolved(self):
        return json.loads((self.folder / "out/scenario.resolved.json").read_text())["network"]

    def trace(self):
        return [json.loads(line) for line in (self.folder / "out/trace.jsonl").open()][1:]


class Routes(Case):
    def fates(self, sender, receiver):
        """The delays in ms, or reasons of loss, of the messages sent in each second."""
        sent, fates = {}, {}
        for each in self.trace():
            if each["what"] == "sent" and (each["node"], each["peer"]) == (sender, receiver):
                sent[each["message"]] = each["time"]
            elif each.get("message") in sent and 0.1 < sent[each["message"]] / 1e9 % 1 < 0.9:
                begun = sent[each["message"]]
                fate = each.get("reason", (each["time"] - begun) / 1e6)
                fates.setdefault(begun // 10**9, set()).add(fate)
        return [fate for second in sorted(fates) for fate in sorted(fates[second], key=str)]

    def beats(self, count, network, fault, **more):
        config = {"detector": {"interval": "100ms"}}
        nodes = {"m": {"count": count, "algorithm": "heartbeat", "config": config}}
        self.play({"nodes": nodes, "network": {"latency": "1ms", **network}, "duration": "7s",
                   "faults": [{"at": "1s", "for": "3s", **fault}]}, 0, **more)

    def test_a_ring_is_routed_around_a_cut_link(self):
        cut = {"partition": [[1], [2]]}
        self.beats(5, {"topology": "ring"}, cut)
        self.assertEqual(self.fates("n1", "n3"), [2, "cut", 3, 3, 3, 2, 2])
        self.assertEqual(self.fates("n2", "n1"), [1, "cut", 4, 4, 4, 1, 1])
        self.beats(5, {"topology": "ring", "convergence": None}, cut)
        self.assertEqual(self.fates("n1", "n3"), [2, "cut", "cut", "cut", 2, 2, 2])

    def test_each_pair_of_zones_needs_a_latency_once_one_has_it(self):
        errors = self.errors({"zone_latency": [{"between": ["a", end], "latency": "9ms"}
                                               for end in "bc"]})
        require_error(errors, "missing_key", '"b" and "c"')

    def test_pings_take_no_column_or_unit_by_guess(self):
        rows = "".join(f"{a};{b};1;8000,0;0,4\n" for a, b in ("ab", "ac", "bc"))
        for heading, ending in (("RTT avg (us)", ""), ("took", "#rtt=took:us")):
            (self.folder / "p.csv").write_text(f"\ufeffFrom;To;min;{heading};mdev\n{rows}")
            self.go({"round_trips": "p.csv" + ending}, 0)
            self.assertEqual({each["latency"] for each in self.resolved()["zone_latency"]}, {"4ms"})
        require_error(self.errors({"round_trips": "p.csv"}), "missing_key", "p.csv#rtt=")

    def test_round_trips_may_have_a_row_for_each_ping(self):
        pings = [("a", "b", 10), ("a", "b", 900), ("a", "b", 12), ("a", "b", ""), ("c", "a", 4),
                 ("b", "c", 8)]
        (self.folder / "p.csv").write_text('"source","when","destination","avg","max"\n' + "".join(
            f"{a},today,{b},{time},999\n" for a, b, time in pings))
        self.go({"round_trips": "p.csv"}, 0)
        require_note(self.summary(), "round_trips_are_medians", '"avg"')
        self.assertEqual([each["latency"] for each in self.resolved()["zone_latency"]],
                         ["6ms", "2ms", "4ms"])

    def test_routers_lead_around_a_link_that_is_down(self):
        zones = [{"name": name, "nodes": f"n{k}"} for k, name in enumerate("abc", 1)]
        self.beats(3, {"topology": TRIANGLE, "zones": zones, "convergence": "2s"},
                   {"link_down": ["b", "a"]})
        self.assertEqual(self.fates("n1", "n2"), [6, "cut", "cut", 28, 28, 28, 6])
        self.assertEqual(self.fates("n1", "n3"), [13, "cut", "cut", 21, 21, 21, 13])
        self.assertEqual(set(self.fates("n2", "n3")), {8})
        self.command("replay out", 0)

    def test_sweeps_accuse_nobody_while_routes_change(self):
        down = [{"at": "0s", "every": "3s", "for": "2s", "link_down": ends}
                for ends in (["a", "b"], ["hub", "c"])]
        for network, faults in (({"topology": TRIANGLE, "zones": ZONES}, down),
                                ({"topology": "ring", "convergence": "300ms"}, [])):
            self.sweep({"nodes": RAFT, "workload": LOAD, "network": network, "faults": faults,
                        "failure_detector": "swim"}, 12, (0, 2),
                       options="--profile default --corpus none")
            self.assertGreater(self.summary()["held"], 0)

    def test_liveness_heals_a_link_that_a_slow_detour_has_replaced(self):
        links = [{"between": [end, hub], "latency": latency} for end in "abc"
                 for hub, latency in (("hub", "1ms"), ("satellite", "300ms"))]
        for heal in ("core", "all"):
            self.go({"topology": {"routers": {"links": links}}}, 0,
                    check=[{"liveness": {"heal": heal}}],
                    faults=[{"at": "3s", "link_down": [end, "hub"]} for end in "ab"])

    def test_mistakes_about_routers_are_named(self):
        wrong = [*ZONES[:2], {"name": "hubb", "nodes": "n3"}]
        errors = self.errors({"topology": TRIANGLE, "zones": wrong},
                             faults=[{"at": "1s", "link_down": ["a", "c"]}])
        require_error(errors, "unknown_name", '"hubb"', suggestion="hub")
        require_error(errors, "unknown_name", "link_down", '"a"', '"c"')
        errors = self.errors({"topology": TRIANGLE, "zones": ZONES[1:]})
        require_error(errors, "invalid_config", "network.zones", '"client"')
        errors = self.errors({"topology": TRIANGLE, "links": [{"from": 1, "to": 2, "loss": 0.1}]})
        require_error(errors, "conflict", "network.links")
        errors = self.errors({}, faults=[{"at": "1s", "link_down": ["a", "b"]}])
        require_error(errors, "conflict", "link_down", "network.topology")
        self.go({"convergence": "3s"}, 0)
        require_note(self.summary(), "no_effect", setting="network.convergence")

    def test_a_run_names_missing_routes_and_links_that_are_down(self):
        links = [{"between": ends, "latency": "1ms"} for ends in (["a", "b"], ["hub", "c"])]
        said = self.go({"topology": {"routers": {"links": links}}}, 0,
                       faults=[{"at": "1s", "link_down": ["hub", "c"]}])
        self.assertRegex(said, r'link_down\D*"hub"\D*"c"\D*1\.000 s')
        note, = notes_in(self.summary(), "no_route")
        self.assertRegex(note["message"], '"a".*"c"')

    def test_a_matrix_gives_half_the_mean_round_trip(self):
        (self.folder / "m.csv").write_text(
            "# ms\nfrom,a,b,c,unused\na,.5,1e1,,1\nb,1200.0000001e-2,0,-,1\nc,30ms,99,,1\n")
        self.go({"round_trips": "m.csv",
                 "zone_latency": [{"between": ["c", "b"], "latency": "2ms"}]}, 0)
        self.assertEqual({"".join(each["between"]): each["latency"]
                          for each in self.resolved()["zone_latency"]},
                         {"cb": "2ms", "aa": "250us", "ab": "5.5ms", "ac": "15ms"})
        (self.folder / "m.csv").unlink()
        self.command("replay out", 0)

    def test_the_preset_has_the_published_times(self):
        zones = [{"name": "us-east-1", "nodes": ["n1", "n2", "c1"]},
                 {"name": "eu-west-1", "nodes": "n3"}]
        self.go({"round_trips": "aws", "zones": zones}, 0)
        self.assertIn({"between": ["us-east-1", "eu-west-1"], "latency": "35250us"},
                      self.resolved()["zone_latency"])

    def test_every_mistake_of_a_matrix_has_its_place(self):
        (self.folder / "m.csv").write_text("from,a,b,b\na,0,fast,1\nb,1\nc,-3,1,1\n")
        errors = self.errors({"round_trips": "m.csv"})
        require_error(errors, "duplicate", '"b"', source="m.csv", line=1, column=10)
        require_error(errors, "wrong_value", '"fast"', source="m.csv", line=2, column=5)
        require_error(errors, "syntax", source="m.csv", line=3, column=1)
        require_error(errors, "wrong_value", '"-3"', source="m.csv", line=4, column=3)
        (self.folder / "m.csv").write_text("from,a,b,cc\na,0,1,1\n")
        require_error(self.errors({"round_trips": "m.csv"}), "unknown_name", '"m.csv"', '"c"')
        (self.folder / "m.csv").write_text("from,a,b,c\na,0,1,1\n")
        require_error(self.errors({"round_trips": "m.csv"}), "missing_key", '"b"', '"c"')
        require_error(self.errors({"round_trips": "/etc/passwd"}), "not_allowed", "--recordings")


@pytest.mark.needs("graphml")
class Graphml(Case):
    KEYS = ('<key id="n" for="node" attr.name="label" attr.type="string"/>'
            '<key id="y" for="node" attr.name="Latitude" attr.type="double"/>'
            '<key id="x" for="node" attr.name="Longitude" attr.type="double"/>'
            '<key id="d" for="edge" attr.name="latency" attr.type="string"/>')
    NODES = ['<node id="a"/>', "<node id='b'></node>", '<node id="c"/>']

    def network_of(self, lines, direction="undirected"):
        (self.folder / "g.graphml").write_text("\n".join([
            f'<graphml>{self.KEYS}<graph edgedefault="{direction}">', *lines,
            "</graph></graphml>"]))
        return {"topology": {"routers": "g.graphml"}}

    def mistakes(self, lines, *values):
        """Returns the code, line and column of each error. The errors must name `values`."""
        errors = self.errors(self.network_of(lines))
        self.assertEqual({each["source"] for each in errors}, {"g.graphml"})
        for value in values:
            simulator.require_entry(errors, "message", value)
        return [(each["code"], each.get("line"), each.get("column")) for each in errors]

    def test_delays_come_from_attributes_or_from_the_globe(self):
        def place(name, label, north, east):
            return (f'<node id="{name}"><data key="n">{label}</data><data key="y">{north}</data>'
                    f'<data key="x">{east}</data></node>')
        # The airports of Los Angeles and New York are 3,974 km apart.
        lines = [place("1", "a", 33.9425, -118.4081), place("2", "b", 40.6398, -73.7789),
                 '<!-- <node id="9"/> --><node id="c"/>', place("4", "x", 0, 179.5),
                 place("5", "x", 0, -179.5), '<edge source="1" target="2"/>',
                 '<edge source="2" target="c"><data key="d">9</data></edge>',
                 '<edge source="c" target="2"><data key="d">300us</data></edge>',
                 '<edge source="c" target="4"/><edge source="4" target="5"/>']
        for direction in ("undirected", "directed"):
            self.go(self.network_of(lines, direction), 0)
            note = require_note(self.summary(), "link_latency_guessed")
            self.assertEqual(re.findall(r"\d+", note["message"]), ["1", "1"])  # 1 ms for 1 link
            links = self.resolved()["topology"]["routers"]["links"]
            self.assertEqual({"-".join(each["between"]): each["latency"] for each in links},
                             {"a-b": "19871us", "b-c": "300us", "c-x (4)": "1ms",
                              "x (4)-x (5)": "556us"})

    def test_every_mistake_has_its_place(self):
        lines = [*self.NODES, '<edge source="a" target="d"/>',
                 ' <edge source="a" target="b"><data key="d">slow</data></edge>',
                 '<node id="e"><data key="y">91</data></node>']
        self.assertEqual(self.mistakes(lines, '"slow"', '"91"'),
                         [("unknown_name", 5, 1), ("wrong_value", 6, 2), ("wrong_value", 7, 1)])
        mixed = '<edge source="a" target="b"/><edge source="a" target="c" directed="true"/>'
        for line, values, mistake in [('<node id="a"/>', ['"a"', " 2 "], ("duplicate", 5, 1)),
                                      ("<edge source=a>", ["XML"], ("syntax", 5, 1)),
                                      ('<edge source="a"/>', ["target"], ("syntax", None, None)),
                                      ("", [], ("no_data", None, None)),
                                      (mixed, [], ("conflict", None, None))]:
            self.assertEqual(self.mistakes([*self.NODES, line], *values), [mistake])
        for nested in ("<a>", "<a>/>", '<a b="/>">', "<a><?b </a> ?>"):
            self.assertEqual(self.mistakes([nested * 200_000]), [("too_large", 2, ANY)])
        for nested in ('<a b="</a>">', "<a><!DOCTYPE [</a>]>"):
            self.assertEqual(self.mistakes([nested * 200_000]), [("syntax", 2, ANY)])

    def test_loss_and_jitter_count_and_other_attributes_are_noted(self):
        def write(loss):
            data = {"latency": 5, "jitter": 2, "packetloss": loss, "colour": 1}
            keys = "".join(f'<key id="{k}" attr.name="{k}" for="edge"/>' for k in data)
            values = "".join(f'<data key="{k}">{v}</data>' for k, v in data.items())
            (self.folder / "g.graphml").write_text(
                f'<graphml>{keys}<graph edgedefault="undirected">'
                + "".join(f'<node id="{name}"/>' for name in "abc")
                + "".join(f'<edge source="a" target="{to}">{values}</edge>' for to in "bc")
                + "</graph></graphml>")
            return {"topology": {"routers": "g.graphml"}}
        self.go(write("5e-02"), 0)
        note = require_note(self.summary(), "attributes_ignored", "colour")
        self.assertNotRegex(note["message"], "latency|jitter|packetloss")
        self.assertGreater(self.summary()["messages"]["dropped"]["lost"], 0)
        link = self.resolved()["topology"]["routers"]["links"][0]
        self.assertEqual(link["loss"], "1/20")
        self.assertRegex(str(link["latency"]), "3ms.*7ms")
        require_error(self.errors(write(30)), "wrong_value", '"30"', source="g.graphml")
