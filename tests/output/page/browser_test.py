"""The pages of runs and sweeps in a headless Chromium, with real keys and clicks."""
import html
import json
import re
import shlex

import pytest

import commands
import copies
from browser import BROWSER, Browser
from simulator import ROOT, require_violation

pytestmark = [pytest.mark.long, pytest.mark.needs_tool(BROWSER or "chromium", "--browser")]

SCENARIOS = ROOT / "scenarios"
DUEL = SCENARIOS / "quick/paxos_duel.json"
LAYOUT = (ROOT / "tests/output/page/layout.js").read_text("utf-8")
FIGURE_8 = SCENARIOS / "bugs/raft_commit_prior_term.json"
# Gives a record as data: its node, its kind, its peer and its fields.
RECORD = """((trace, i) => {
  const { what, name } = trace.kindOf(i);
  return [trace.nameAt(i), what !== "stated" && what, name, trace.nodes[trace.peer[i]]?.name,
    JSON.stringify(trace.fields(i))].filter(Boolean).join(" "); })"""


class PageCase(commands.Case):
    @classmethod
    def setUpClass(cls):
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)
        cls.js, cls.key = cls.browser.evaluate, cls.browser.key

    def tearDown(self):
        self.assertEqual(self.browser.errors, [])

    def open(self, page, *more, **options):
        self.browser.open(self.folder / page, *more, **options)
        self.assertEqual(self.browser.errors, [])
        self.assertEqual(self.js("performance.getEntriesByType('resource').length"), 0)
        self.assertFalse(self.js("document.documentElement.scrollWidth > innerWidth"))

    def show(self, *words, code=0):
        self.ballast("run", *words, "--out", "my run", code=code)
        self.open("my run/report.html")

    def texts(self, selector):
        return self.js(f"[...document.querySelectorAll('{selector}')].map(e => e.textContent)")

    def focus(self):
        """Returns the record in focus as RECORD does, and requires that the page shows it."""
        self.assertEqual(self.texts(".effects b")[0],
                         self.js("views[0].run.trace.describe(views[0].focus)"))
        return self.js(f"{RECORD}(views[0].run.trace, views[0].focus)")

    def story_link(self, node, kind):
        """Returns an expression for the link of the story's first row with this node and kind."""
        return f"""(() => {{
          const row = views[0].run.story.rows
            .find(row => row.node === '{node}' && row.kind === '{kind}');
          return [...document.querySelectorAll('.story .link')].find(link =>
            link.closest('tr').textContent.endsWith(row.node + row.text)); }})()"""

    def require_headline(self, check, pattern, **fields):
        """The heading is the sentence of this violation."""
        require_violation("my run", check, **fields)
        self.assertIn(self.js("views[0].run.story.sentence")[1:], self.texts("h1")[0])
        self.assertRegex(self.texts("h1")[0], pattern)

    def picture(self):
        return hash(self.js("document.querySelector('canvas').toDataURL()"))

    def place(self, text):
        """Returns the middle of the last thing in the diagram whose RECORD has this text."""
        return self.js(f"""(() => {{
          const {{ ends: [a, b] }} = views[0].diagram.pen.hits
            .findLast(hit => {RECORD}(hit.run.trace, hit.record).includes('{text}'));
          document.querySelector('canvas').scrollIntoView({{ block: 'nearest' }});
          const box = document.querySelector('canvas').getBoundingClientRect();
          return [box.x + (a[0] + b[0]) / 2, box.y + (a[1] + b[1]) / 2]; }})()""")


class Pages(PageCase):
    def test_the_duel_says_why_the_value_is_adopted(self):
        self.show(DUEL)
        self.assertRegex(self.focus(), "^n1 prepared ")
        self.assertIn("1.n1", self.texts(".effects b")[0])
        self.js(LAYOUT)
        self.assertLess({"Prepare: ballot 1.n3", "Accept: ballot 1.n1, value 111"},
                        set(self.js("drawn")))
        self.assertRegex("\n".join(map(str, self.js("drawn"))), r"(?m)^✓.* 111$")
        self.assertEqual(self.js("['1.n1', '1.n3'].map(b => views[0].run.termColour(b))"),
                         ["term0", "term1"])
        self.assertNotIn("()", self.texts(".states")[0])
        current = '.scene[aria-current="true"]'
        for number, key in zip("23456787", "lllllllj"):
            self.key(key)
            self.assertEqual(self.texts(current + " .number"), [number])
        self.assertRegex(self.texts(current)[0], r"111.*333.*n1\D+111")
        play = self.texts(".action span")[0]
        self.key("r", *["Tab"] * 9, "Enter")
        self.assertNotEqual(self.texts(".action span")[0], play)
        self.js("new Promise(done => setInterval(() => views[0].sceneIndex > 0 && done(), 50))")
        self.key("Enter")
        paused = self.js("views[0].playhead")
        self.browser.next_frame()
        self.assertEqual([self.js("views[0].playhead"), self.texts(".action span")[0]],
                         [paused, play])

    @pytest.mark.needs("host", "programs")
    def test_a_click_on_a_command_shows_its_output(self):
        files = {"t/serial_driver_x": ["#!/bin/sh", "date +'<b>at %S'", "sleep 1.5"]}
        (self.folder / "s.json").write_text(json.dumps({
            "duration": "4s", "faults": [{"at": "3s", "crash": 1}],
            "nodes": {"a": {"server": "sleep infinity", "ready": True, "files": files}},
            "workload": {"template": "t", "arrivals": {"periodic": "1/s"}}}))
        self.show("s.json", "--allow-programs")
        self.assertEqual(self.js("views[0].run.operations[1].items.map(each => each.outcome)"),
                         ["ok", "info"])
        self.browser.click(*self.place("invoked"))
        self.assertEqual([text for text in self.texts("td") if "<b>" in text], ["<b>at 02"])

    def test_no_text_is_cut_or_overlaps(self):
        uneven = [SCENARIOS / "guide/uneven.json", "--vary", "policy=random,least_loaded"]
        kinds = [["run", SCENARIOS / f"{name}.json"] for name in """
            quick/paxos_duel quick/raft_leader_crash bugs/raft_commit_prior_term
            bugs/raft_read_without_quorum balancing/endpoint_crashes two_phase_commit/three_shards
            viewstamped_replication/partition locks/master_failover""".split()]
        kinds += [["sweep", "bug.json", "--seeds", "1..4", "--vary", "network.loss=0%,5%"],
                  ["compare", *uneven, "--seeds", "1..2", "--plot"],
                  ["curve", *uneven, "--seeds", "1", "--requests", "1000"]]
        for i, words in enumerate(kinds):
            self.ballast(*words, "--out", i)
            for scheme, width in ("light", 1400), ("dark", 390):
                with self.subTest(words=words[:2], width=width):
                    self.open(f"{i}/report.html", scheme=scheme, size=(width, 900))
                    self.assertEqual(self.js(LAYOUT), [])
                    self.key("j", "e", "0")
                    self.assertEqual(self.js(LAYOUT), [])
        self.open("0/report.html")
        self.js("document.querySelector('h1').style = 'height: 4px; overflow: hidden';"
                "Object.getPrototypeOf(views[0].diagram.pen).claim = () => true")
        self.assertRegex(" ".join(self.js(LAYOUT)), 'is cut.*"Accept[^"]*" overlaps')

    def test_pointing_at_a_load_gives_the_figures_of_each_line(self):
        told = json.loads(self.ballast(
            "curve", SCENARIOS / "guide/uneven.json", "--vary", "policy=random,least_loaded",
            "--load", "50/s,200/s,400/s", "--requests", "2000", "--no-plot", "--no-bottleneck",
            "--json", "--out", "curve").stdout)
        self.open("curve/report.html")
        box = self.js("document.querySelector('.curves svg').getBoundingClientRect().toJSON()")
        for act, share, place in (self.browser.click, 0.2, 0), (self.browser.mouse, 0.55, 1):
            act(box["x"] + share * box["width"], box["y"] + 50, *["Moved"] * place)
            cells = self.texts(".readout td")
            for line, row in zip(("random", "least_loaded"), (cells[:4], cells[4:])):
                point = [each for each in told["values"] if each["of"] == line][place]
                self.assertEqual(row[0], line)
                self.assertAlmostEqual(float(row[2].split()[0]), point["p50_ns"]["value"] / 1e6,
                                       delta=0.1)

    def test_keys_step_from_the_contradiction(self):
        self.show(FIGURE_8)
        self.require_headline("leader_completeness", r"n5\D+4\D+2\b")
        self.assertEqual(self.texts(".scene:last-child td.disputed"), ["1✓", "1", "1", "1", "2"])
        self.assertEqual(self.texts("td.changed")[0], "leader")
        for key, focus, violated in (
                ("r", "n5 elected", 2), ("p", "n5 received VoteReply n4", 1),
                ("n", "n5 elected", 2), ("v", 'n1 committed {"index":2', 1),
                ("M", "n1 received", 0), ("f", "n1 cut", 0), ("f", "n1 crashed", 1),
                ("f", "n5 booted", 1), ("f", "n5 lifted", 1), ("f", "n1 lifted", 0),
                ("m", "n1 sent", 0), ("m", "n1 received", 0), ("c", " n1 {", 0)):
            self.key(key)
            self.assertIn(focus, self.focus(), key)
            self.assertEqual(len(self.texts(".checks .bad")), violated, key)
        self.assertEqual(self.js(self.story_link("n1", "crashed") + ".textContent"), "0.150000 s")
        times = [float(text.split()[0]) for text in self.texts(".story [data-head=time] .link")]
        self.assertGreater(len(times), 10)
        self.assertEqual(times, sorted(times))
        self.js(self.story_link("n1", "committed") + ".focus()")
        self.key("Enter")
        self.assertIn("n1 committed", self.focus())
        self.key(*"+" * 30)
        self.assertAlmostEqual(self.js("views[0].range.to - views[0].range.from"), 4, 3)
        self.place("n1 received AppendReply n3")

    def test_the_pointer_follows_causes_and_the_address_keeps_the_moment(self):
        self.show(FIGURE_8)
        place = self.place('n5 received VoteReply n4 {"term":2')
        self.browser.mouse(*place, "Moved")
        self.assertRegex(self.texts(".tip")[0], r"granted.*n4\D*RequestVote")
        for focus in ("n5 received VoteReply", "n4 sent VoteReply", "n4 received RequestVote"):
            self.browser.click(*place)
            self.assertIn(focus, self.focus())
        pictures = [self.picture()]
        self.browser.mouse(*place, "Wheel", deltaX=0, deltaY=-200)
        self.js("document.querySelector('.menu > summary').click()")
        for menu, value in (("nodes", "n3"), ("kinds", "AppendEntries"), ("terms", "3")):
            pictures.append(self.picture())
            for selector in ("summary", f'[value="{value}"]'):
                self.js(f"document.querySelector('.{menu} {selector}').focus()")
                self.key(" ")
        self.assertEqual(len({*pictures, self.picture()}), 5)
        address = self.js("new Promise(done => setTimeout(() => done(location.hash), 200))")
        state = "[views[0].strong, views[0].diagram.sendings, views[0].parts.states.textContent]"
        before = self.js(state)
        self.open("my run/report.html", address[1:])
        self.assertEqual(self.js(state), before)
        self.open("my run/report.html", "event=99999&picked=-3&request=5&side=7&from=9&to=1&nodes=")
        self.open("my run/report.html", "picked=999999")

    def test_both_schemes_have_contrast(self):
        def light(colour):
            parts = [(int(colour[i:i + 2], 16) / 255 + 0.055) / 1.055 for i in (1, 3, 5)]
            return 0.05 + sum(w * part ** 2.4 for w, part in zip((0.2126, 0.7152, 0.0722), parts))

        self.ballast("run", "bug.json", "--out", "run")
        pairs = [(a, b) for a in ("ink", "muted", "accent", "bad", "good")
                 for b in ("paper", "panel")]
        pairs += [("ink", "changed"), *(("on-term", f"term{i}") for i in range(10))]
        for scheme in ("light", "dark"):
            self.open("run/report.html", scheme=scheme, size=(600, 800))
            corner = self.js("views[0].diagram.pen.context.getImageData(0, 0, 1, 1).data[0]")
            self.assertEqual(corner > 128, scheme == "light")
            for pair in self.js(f"{json.dumps(pairs)}.map(pair => pair.map(name => "
                                "getComputedStyle(document.body).getPropertyValue('--' + name)))"):
                self.assertGreater(max(map(light, pair)) / min(map(light, pair)), 4.5, pair)

    def test_no_text_becomes_markup(self):
        evil = "</script><!--<script><img src=x onerror=alert(1)>%41 &amp; \"'é𝄞"
        self.write("hello", json.dumps({"protocol": 1, "name": "evil"}) + "\n")
        self.write("boot", json.dumps({"state": {evil: evil}, "effects": [
            {"do": "send", "to": 1, "type": "Ping", "body": {evil: evil}}]}) + "\n")
        self.write("fail", json.dumps({"effects": [{"do": "fail", "sentence": evil}]}) + "\n")
        self.write("node.sh", "while read e; do case $e in *hello*) cat hello;; "
                              "*boot*) cat boot;; *) cat fail;; esac; done\n")
        self.write("evil.json", json.dumps({"name": evil, "description": evil, "duration": "1s",
                                            "nodes": {"server": {"program": "sh node.sh"}}}))
        self.show("evil.json", "--allow-programs", code=1)
        for selector in ("header", "h1", ".story", ".effects", ".state"):
            self.assertIn(evil, self.texts(selector)[0], selector)
        self.assertEqual(self.js("[document.images.length, document.scripts.length]"), [0, 3])
        self.ballast("sweep", "evil.json", "--seeds", "1..1", "--profile", "none", "--out", "sweep",
                     "--allow-programs", code=1)
        self.open("sweep/report.html")
        self.assertIn(evil, self.texts("table")[0])
        self.assertEqual(self.js("[document.images.length, document.scripts.length]"), [0, 2])

    def test_the_commands_run_and_shrinking_shows_both_runs(self):
        self.show("bug.json")
        for page, count in (("report.html", 3), ("shrunk.html", 6)):
            self.open(f"my run/{page}")
            self.assertEqual(len(self.texts("code")), count)
            for command in self.texts("code"):
                self.ballast(*shlex.split(command)[1:])
        self.assertEqual(self.js("views.map(view => view.lanes.length)"), [5, 3])
        shown = "views.map(view => view.parts.diagram.checkVisibility())"
        self.assertEqual(self.js(shown), [False, True])
        self.js("document.querySelector('.runs button:last-child').click()")
        address = self.js("new Promise(done => setTimeout(() => done(location.hash), 300))")
        self.open("my run/shrunk.html", address[1:])
        self.assertEqual(self.js(shown), [True, False])

    def test_a_stale_read_is_framed_with_the_missed_write_and_the_states(self):
        self.write("copies.py", copies.node())
        self.show(self.write("s.json", json.dumps(copies.SCENARIO)), "--allow-programs", code=1)
        self.require_headline("linearizable", r"c2\D+0\D+n2", code="stale_read")
        write, *_, read = self.texts(".scene.clashes > span:not(:first-child) b")
        self.assertRegex(write, r"^n1\D+c1\D+write 7")
        self.assertRegex(read, r"^n2\D+c2\D+0\D+0")
        self.assertEqual(len(self.texts(".checks .bad")), 1)
        self.assertLess(self.js("views[0].range.from"), 100e6)
        self.assertEqual(
            self.js("views[0].diagram.lanes.slice(0, 2).map(({ role, rows }) => [role, "
                    "...rows.map(row => row.spans)].map(s => s.items.map(span => span.text)))"),
            [[["primary"], ["0", "7"]], [["backup"], ["0"]]])
        self.assertEqual(self.js(LAYOUT), [])

    def test_a_sweep_links_to_its_failures(self):
        self.ballast("sweep", "bug.json", "--seeds", "1..4", "--vary", "network.loss=0%,5%",
                     "--out", "sweep")
        self.open("sweep/report.html")
        self.assertEqual(self.texts(".grid td:first-child")[-2:], ["0%", "5%"])
        first, *between, last = self.texts("h2")
        self.assertEqual([first, last], self.texts("h2.failures") + self.texts("h2.coverage"))
        self.assertIn("network.loss", "|".join(between))
        self.assertRegex(self.js("document.body.innerText"), r"run bug.json .*--seed \d")
        self.open("sweep/" + self.js("document.links[0].getAttribute('href')"))
        shrunk, = self.folder.glob("sweep/failures/*/shrunk.repro.json")
        self.assertEqual(self.js("views.map(view => view.run.summary.fingerprint)"),
                         [json.loads(shrunk.read_text())["fingerprint"]])
        self.ballast("sweep", self.small, "--seeds", "1..2", "--profile", "mild", "--out", "sweep")
        self.open("sweep/report.html")
        self.assertEqual(sum(map(int, self.texts(".recoveries b"))), 2)

    def test_a_diff_opens_where_the_runs_part(self):
        self.write("later.json", FIGURE_8.read_text().replace('"350ms"', '"380ms"'))
        self.ballast("diff", FIGURE_8, "later.json", "--html", self.small, code=73)
        told = json.loads(self.ballast("diff", FIGURE_8, "later.json", "--html", "d.html", "--json",
                                       code=1).stdout)
        self.open("d.html")
        self.assertIn(str(told["event"]), re.findall(r"\d+", self.texts("h1")[0]))
        self.assertIn("n1 crashed", self.focus())
        self.assertEqual(self.js("new Set(views[0].diagram.pen.hits.map(hit => hit.run)).size"), 2)
        self.key("o", "f")
        self.assertRegex(self.texts(".event")[0], "^B: .* 0.380")
        self.assertIn("n1 crashed", self.focus())
        for width in 1400, 390:
            self.open("d.html", size=(width, 900))
            self.assertEqual(self.js(LAYOUT), [])
        self.ballast("diff", self.small, self.small, "--html", "d.html")

    @pytest.mark.needs("host", "programs")
    def test_servers_show_their_traffic_and_a_diff_opens_at_it(self):
        self.ballast("new", "scenario", "service")
        program = self.folder / "service_example.py"
        program.write_text("import os\nprint(os.getpid(), flush=True)\n" + program.read_text())
        self.show("service.json", "--allow-programs")
        self.assertEqual(self.texts(".states p"), [])
        self.assertRegex(self.texts(".event code")[0], r" --until \d+(ns)? --node \w+$")
        # The runs part at boot, where the server logs its process id.
        self.ballast("diff", "service.json@1", "service.json@2", "--allow-programs", "--html",
                     "d.html", code=1)
        self.open("d.html")
        self.assertLess(self.js("views[0].divergenceTime"), self.js("views[0].range.from"))
        self.js(LAYOUT)
        self.assertRegex("\n".join(map(str, self.js("drawn"))), r"(?m)^(GET|PUT) /kv/\d")

    def test_balancing_has_queues_and_a_slow_request(self):
        self.show(SCENARIOS / "balancing/endpoint_crashes.json", "--until", "3500ms",
                  "--set", "on_marked_down=end_requests", code=2)
        self.assertEqual(self.js("views[0].diagram.lanes"), [])
        self.assertEqual(self.texts(".findings li"), [
            each["message"] + "." for each in self.read("my run/summary.json")["findings"]])
        self.js("document.querySelector('nav > .action:last-of-type').click()")
        self.browser.next_frame()
        self.assertEqual(self.js("views[0].diagram.lanes[0].name"), "n1")
        self.assertRegex("\n".join(self.texts(".request td")), "(?m)^Request.*n1.*n4.*down$")
        rows = self.js("[0, 1, 2].map(row => "
                       "views[0].strips.at(-1).describe(3.4e9, 40 + 28 * row))")
        # The crashed endpoint has two further remarks: its band, and the balancer's verdict on it.
        self.assertEqual([row.count(", ") for row in rows], [0, 0, 2])
        band = self.js("views[0].run.bands[4].items.find(band => band.name === 'down').label")
        self.assertRegex(rows[2], rf"/n4\D+0\D*, {re.escape(band)}, ")
        reds = self.js("""[0, 1, 2, 3, 4].map(row => { const { pen, strips } = views[0].diagram;
          return pen.context.getImageData(pen.x(3.28e9), strips.at(-1).top + 45 + 28 * row, 1, 1)
            .data[0]; })""")
        self.assertEqual(reds.index(min(reds)), 2, "the crashed endpoint has the highest bar")
        self.assertNotRegex(self.texts(".states")[0], r"\d{12}")
        decided = [name for name, count in self.read("my run/summary.json")["checks"].items()
                   if count]
        self.assertEqual(self.js("document.querySelector('.checks details').lastChild.data"),
                         ", ".join(decided))

    def test_a_split_vote_follows_the_fault_that_caused_it(self):
        self.show(SCENARIOS / "guide/split_vote.json")
        self.assertIn("2:2", self.texts("h1")[0])
        self.js(LAYOUT)
        self.assertIn("4  " + self.js("views[0].opening.scenes[3].text"), self.js("drawn"))
        scenes = self.js("views[0].opening.scenes.map(({ node, time }) => [node, time / 1e6])")
        self.assertEqual([node for node, _ in scenes[:4]], ["", "n1", "n4", ""])
        self.assertEqual([time for _, time in scenes[:3]], [100] * 3)
        self.assertRegex(self.texts(".scene")[3], r"2:2n1\D+n2\D+n1; n3\D+n4\D+n4")
        self.assertEqual(self.js("[...document.querySelectorAll('nav button')].filter(each => "
                                 "each.checkVisibility()).map(each => each.lastChild.textContent)"),
                         list("kjl+-"))

    def test_the_page_says_what_it_lacks(self):
        self.show(DUEL, "--trace=facts")
        self.assertEqual(self.texts(".states h2"), ["Checks"])  # and no empty table of states
        for option, advice in (("--trace-cap=9", "--trace-cap 286"),
                               ("--trace=none", "--trace messages")):
            self.show(FIGURE_8, option)
            self.assertIn(advice, self.texts(".note")[0])
            self.key(*"npmfvcs+-0jlekk")
            self.browser.click(500, 500)
            self.assertEqual(self.browser.errors, [])
        page, story = ((self.folder / "my run" / name).stat().st_size
                       for name in ("report.html", "story.json"))
        self.assertLess(page - story, 200_000)

    def test_a_frame_exchanges_the_moment_with_its_parent(self):
        self.ballast("run", "bug.json", "--out", "run")
        page = html.escape((self.folder / "run/report.html").read_text(encoding="utf-8"))
        self.write("outer.html", """<meta charset=utf-8><script>
          const obeyed = new Promise(done => onmessage = ({ source, data }) =>
            data.moment.startsWith('event=14&') ? done(true)
              : source.postMessage({ ballast: 'moment', moment: 'event=14' }, '*'));
          </script>""" + f'<iframe sandbox=allow-scripts srcdoc="{page}"></iframe>')
        self.open("outer.html")
        self.assertTrue(self.js("obeyed"))


class Steps(PageCase):
    def test_the_command_of_each_step_stops_at_the_state_that_the_page_shows(self):
        self.show(FIGURE_8)
        for number in range(1, len(self.texts(".scene")) + 1):
            self.js(f"document.querySelectorAll('.scene')[{number - 1}].click()")
            self.browser.next_frame()
            words = shlex.split(self.texts(".event code")[0])
            stop = json.loads(self.ballast(*words[1:5], "--json").stdout)
            self.assertEqual([stop["time"]] * 2, self.js(
                f"[views[0].time, views[0].opening.scenes[{number - 1}].time]"))
            shown = self.js("""views[0].shownNodes.slice(0, views[0].run.servers)
              .map(({ id }) => views[0].run.trace.lastStep(id, views[0].cursor)?.after ?? null)""")
            for node, state in zip(stop["nodes"], shown, strict=True):
                for key in ("role", "term", "last_index") if state else ():
                    self.assertEqual(node["state"][key], state[key], (number, key))
            self.js("views[0].restore(views[0].moment)")
            self.assertEqual(self.js("views[0].sceneIndex"), number - 1)

    def test_the_pages_of_a_moved_sweep_lead_to_each_other(self):
        self.ballast("sweep", FIGURE_8, "--seeds", "1", "--profile", "none", "--out", "made",
                     code=(0, 1))
        (self.folder / "made").rename(self.folder / "moved")
        waiting, seen = [self.folder / "moved/report.html"], set()
        while waiting:
            page = waiting.pop()
            seen.add(page)
            self.open(page)
            links = self.js("[...document.links].map(a => decodeURIComponent(a.pathname))")
            self.assertTrue(links)
            waiting += {self.folder / each for each in links} - seen
            replay = next(each for each in self.texts("code") if " replay " in each)
            self.ballast(*shlex.split(replay)[1:3], code=(0, 1))
        self.assertEqual(len(seen), 3)
