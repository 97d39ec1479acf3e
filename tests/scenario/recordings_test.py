"""Recordings: CSV files, access logs and traces, as users have them."""
import heapq
import json
import random
import re

import pytest

from commands import Case
from notes import require_note
from simulator import ROOT, require_error

pytestmark = pytest.mark.gate

MS = 1_000_000
EPOCH = 1_738_324_800  # 2025-01-31T12:00:00Z
NGINX = '10.0.0.{} - - [31/Jan/2025:13:00:{:02} +0100] "GET {} HTTP/1.1" {} 5 "-" "a b/1.000"{}\n'


def nanoseconds(text):
    digits = text.rstrip("nums")
    return round(float(digits) * {"ns": 1, "us": 1e3, "ms": 1e6, "s": 1e9}[text[len(digits):]])


class RecordingCase(Case):
    def scenario(self, text, service="1ms", workload=(), **options):
        self.write("r.log", text)
        replay = {"requests": "r.log", **options} if options else "r.log"
        return self.write("s.json", json.dumps({
            "name": "s", "nodes": {"e": {"algorithm": "endpoint", "config": {"service": service}}},
            "workload": {"arrivals": {"replay": replay}, **dict(workload)}}))

    def play(self, *arguments, **options):
        """The time, the service time (in milliseconds) and the key of each request."""
        self.ballast("run", self.scenario(*arguments, **options), "--out", "out")
        self.validated, = json.loads(self.ballast("validate", "s.json", "--json").stdout)["files"]
        self.resolved = self.read("out", "scenario.resolved.json")
        workload = self.resolved["workload"]
        names = dict(enumerate(workload.get("key_names", [])))
        return [(nanoseconds(each["at"]) / MS,
                 each["service"] and nanoseconds(each["service"]) / MS,
                 names.get(each["key"], each["key"]))
                for each in workload["arrivals"]["replay"]["requests"]]

    def errors(self, *arguments, **options):
        done = self.ballast("validate", self.scenario(*arguments, **options), "--json", code=65)
        return json.loads(done.stdout)["files"][0]["errors"]

    def invoked(self):
        lines = (self.folder / "out/trace.jsonl").read_text().splitlines()
        return [json.loads(line) for line in lines if '"name":"invoked"' in line]


class Csv(RecordingCase):
    def test_rows_are_sorted_and_keys_may_be_text(self):
        rows = self.play('at,agent,key\n2s,"a, b",/home\n1s,c,"/x,y"\n2s,d,7\n2s,e,/home\n')
        self.assertEqual(rows, [(1000, None, "/x,y"), (2000, None, "/home"), (2000, None, "7"),
                                (2000, None, "/home")])
        self.assertEqual(self.resolved["workload"]["key_names"], ["/home", "/x,y", "7"])
        self.assertEqual(self.resolved["workload"]["keys"], 3)
        require_note(self.validated, "column_ignored", '"agent"', '"r.log"')

    def test_small_numbers_stay_numbers(self):
        self.assertEqual([row[2] for row in self.play("at,key\n1s,7\n2s,3\n")], [7, 3])
        self.assertEqual(self.resolved["workload"]["keys"], 8)
        for other in ("07", "1000000"):
            self.assertEqual([row[2] for row in self.play(f"at,key\n1s,7\n2s,{other}\n")],
                             ["7", other])

    def test_a_key_that_is_not_utf8_can_be_replayed(self):
        self.scenario("")
        (self.folder / "r.log").write_bytes(b"at,key\n1s,caf\xe9\n2s,caf\xc3\xa9\n")
        self.ballast("run", "s.json", "--out", "out")
        self.assertEqual(self.read("out", "scenario.resolved.json")["workload"]["key_names"],
                         ["caf\\xE9", "caf\u00e9"])
        self.ballast("replay", "out")

    def test_absolute_times_count_from_the_first(self):
        rows = self.play(f"at\n2025-01-31T13:00:01.5+01:00\n{EPOCH}.25\n2025-01-31 12:00:02Z\n"
                         f"{EPOCH}750ms\n2025-01-31T06:30:03-0530\n")
        self.assertEqual([row[0] for row in rows], [0, 500, 1250, 1750, 2750])
        require_error(self.errors(f"at\n1s\n{EPOCH}\n"), "conflict", "1970", source="r.log")
        require_error(self.errors("at\n15\n"), "wrong_value", source="r.log", line=2, column=1)

    def test_speed(self):
        self.play("at\n2s\n100s\n", workload={"speed": 4, "clients": 2})
        self.assertEqual([each["time"] for each in self.invoked()], [500 * MS, 25_000 * MS])
        self.assertEqual(self.resolved["duration"], "30s")
        require_error(self.errors("at\n2s\n", workload={"speed": 0}), "invalid_config", "speed")

    def test_a_long_recording_is_packed_and_replayed(self):
        text = "at,service,key\n" + "".join(f"{i}ms,{i % 7}us,k{i % 9}\n" for i in range(1500))
        self.ballast("run", self.scenario(text, {"recorded": "r.log"}), "--out", "out")
        (self.folder / "r.log").unlink()
        resolved = (self.folder / "out/scenario.resolved.json").read_text()
        self.assertIn('"packed": "0,0,0 1000000,1000,1 ', resolved)
        self.ballast("replay", "out")
        self.ballast("run", "out/scenario.resolved.json", "--out", "again")
        self.assertEqual((self.folder / "again/scenario.resolved.json").read_text(), resolved)
        self.assertEqual(self.read("again", "summary.json")["operations"]["ok"], 1500)
        for row in ("1,1", "1,1,x", f"{2**63},1,1"):
            self.write("bad.json", resolved.replace("1000000,1000,1", row, 1))
            self.command_error("validate bad.json", 65, "invalid_config", "replay.requests", " 2 ")

    def test_shrinking_keeps_the_names_of_keys(self):
        bug = self.read(ROOT / "scenarios/bugs/balancing_crashed_requests_vanish.json")
        self.write("r.csv", "at,key\n" + "".join(f"{i * 20}ms,k{i % 2}\n" for i in range(800)))
        bug["workload"] = {"arrivals": {"replay": "r.csv"}, "speed": 2}
        self.ballast("shrink", self.write("keyed.json", json.dumps(bug)), "--out", "out")
        shrunk = (self.folder / "out/shrunk.json").read_text()
        self.assertIn('"key_names": ["k0", "k1"]', shrunk)
        self.assertIn('"script"', shrunk)
        self.ballast("run", "out/shrunk.json", "--out", "again")


class Logs(RecordingCase):
    def test_haproxy(self):
        http = ('Jan 31 12:00:01 lb haproxy[7]: 10.0.0.1:5 [31/Jan/2025:12:00:00.100] in~ b/s1 '
                '10/0/1/69/90 200 27 - - ---- 1/1/1/1/0 0/0 {a b} "GET /a?x=1 HTTP/1.1"\n'
                '::1:6 [31/Jan/2025:12:00:00.050] in b/s2 0/0/0/5/+5 200 +27 - - ---- 1/1/1/1/0 '
                '0/0 "GET https://host/b HTTP/2.0"\n'
                '[WARNING] (7) : Server b/s2 is DOWN\n'
                '10.0.0.3:7 [31/Jan/2025:12:00:01.050] in b/s1 0/0/-1/-1/0 503 2 - - SC-- '
                '1/1/0/0/0 0/0 "GET /a HTTP/1.1"\n')
        self.assertEqual(self.play(http), [(0, 5, "/b"), (60, 69, "/a"), (1000, None, "/a")])
        require_note(self.validated, "log_lines_skipped", " 1 ", " 4 ", '"r.log"', " 3")
        require_note(self.validated, "log_includes_waiting")
        for key, keys in (("uri", ["/b", "/a?x=1", "/a"]), ("none", [None] * 3),
                          ("client", ["::1", "10.0.0.1", "10.0.0.3"])):
            self.assertEqual([row[2] for row in self.play(http, key=key)], keys)
        self.assertEqual(self.play("10.0.0.1:5 [31/Jan/2025:12:00:00.100] in b/s1 3/2/50 212 -- "
                                   "0/0/0/0/3 0/0\n"), [(0, 45, "10.0.0.1")])

    def test_nginx_with_times(self):
        for form in (" {} {} {} {}", ' rt={} uct="0.001" urt="{}" ua="{}" msec={}',
                     " request_time={} upstream_response_time={} upstream_addr={} {}"):
            text = "".join(NGINX.format(1, 0, path, status, form.format(*fields, f"{EPOCH}{end}"))
                           for path, status, end, *fields in [
                               ("/a", 200, ".100", "0.100", "0.100", "10.1.0.1:80"),
                               ("/b", 200, ".130", "0.120", "0.001, 0.119", "x:80, 10.1.0.1:80"),
                               ("/c", 200, ".140", "0.120", "0.120", "10.1.0.2:80"),
                               ("/d", 200, ".150", "0.000", "-", "-"),
                               ("/e", 502, ".160", "0.001", "0.001", "10.1.0.3:80")])
            with self.subTest(form=form):
                self.assertEqual(self.play(text, workers=1), [
                    (0, 100, "/a"), (10, 30, "/b"), (20, 120, "/c"), (159, None, "/e")])

    def test_nginx_with_whole_seconds(self):
        text = "".join(NGINX.format(1, second, "/", 200, "") for second in (1, 1, 1, 1, 3, 3))
        self.assertEqual([row[0] for row in self.play(text)], [0, 250, 500, 750, 2000, 2500])
        require_note(self.validated, "log_without_response_times", "log_format")
        require_error(self.errors(text, {"recorded": "r.log"}), "missing_response_times",
                      "log_format")
        timed = text.replace("\n", " rt=0.020 urt=0.020\n")
        self.assertEqual(self.play(timed)[1], (250, 20, "/"))
        require_error(self.errors(timed, workers=1), "wrong_value", "workers", "$msec")

    def test_a_number_without_a_name_needs_a_unit(self):
        def line(fields):
            return NGINX.format(1, 0, "/", 200, fields)

        for fields in (" 18.4ms", " 18.400 ms", " 18.400 msec", " 512 0.018400s"):
            self.assertEqual(self.play(line(fields)), [(0, 18.4, "/")])
        ingress = " 90 0.090 [default-web-80] [] 10.0.0.1:80 5 0.040 200 abc"
        for fields in (f" 0.090 0.040 - {EPOCH}.500", f" 0.040 {EPOCH}.500", ingress):
            self.assertEqual(self.play(line(fields)), [(0, 40, "/")])
        for other in '"-"', "-", "foo -", "cache=-", "uct=0.001", "example.com:443":
            require_error(self.errors(line(" 18.400 " + other)), "wrong_value", "#service=:ms")
        for fields, unit in (" 18.400 12.100", "ms"), (' "0.020" "0.012" 10.0.0.1:80', "s"):
            require_error(self.errors(line(fields)), "wrong_value", "#service=:ms")
            request, = self.play(line(fields), requests=f"r.log#service=:{unit}")
            self.assertEqual(round(request[1]), 12)
        for number, unit in (("18.4", "ms"), ("18.400", "ms"), ("18400", "us"), ("0.0184", "s")):
            require_error(self.errors(line(" " + number)), "wrong_value", number, "#service=:ms")
            self.assertEqual(self.play(line(" " + number), requests=f"r.log#service=:{unit}"),
                             [(0, 18.4, "/")])
        for fields in (" 512 18400", " 0.020 5.000", ' "2.50"', " spent: 18ms", " request: 0.200",
                       " 0.250 HIT 0.001 0.002"):
            error, = self.errors(line(fields))
            formats = json.loads(re.search(r'"formats": (\[.*\])', error["message"])[1])
            self.assertEqual(self.play(line(fields), formats=formats), [(0, None, "/")])

    def test_a_label_or_the_user_says_what_a_number_is(self):
        def service(fields, **options):
            return self.play(NGINX.format(1, 0, "/", 200, fields), **options)[0][1]

        self.assertEqual(service(" request_time: 0.200 upstream_connect_time: 0.001"), 200)
        self.assertEqual(service(" upstream_response_time 0.020 request_time 5.000"), 20)
        self.assertEqual(service(f" upstream_response_time 0.200 msec {EPOCH}.500"), 200)
        self.assertIsNone(service(" ttl=60s uct=0.001"))
        self.assertEqual(service(" rt=18.4", requests="r.log#service=:ms"), 18.4)
        require_error(self.errors(NGINX.format(1, 0, "/", 200, " rt=18")), "wrong_value", '"rt"')

    def test_the_stamps_of_apache_and_envoy_are_those_of_the_start(self):
        apache = NGINX.format(1, 0, "/", 200, " 1000") + NGINX.format(1, 5, "/", 200, " 9000000")
        envoy = "".join(json.dumps({"timestamp": EPOCH + at, "response_flags": "-",
                                    "duration": took}) + "\n" for at, took in ((0, 1), (5, 9000)))
        for text, name in (apache, "r.log#service=:us"), (envoy, "r.log"):
            self.assertEqual([row[:2] for row in self.play(text, requests=name)],
                             [(0, 1), (5000, 9000)])

    def test_the_life_of_a_tunnel_is_no_service_time(self):
        for status in 101, 0:  # The second is Traefik's.
            text = NGINX.format(1, 0, "/", status, " urt=9.000")
            text += NGINX.format(1, 1, "/", 200, " urt=0.020")
            self.assertEqual([row[1] for row in self.play(text)], [None, 20])
            require_note(self.validated, "log_requests_without_times", "1 of the 2")

    def test_a_file_of_mostly_other_lines_is_refused(self):
        errors = self.errors(NGINX.format(1, 0, "/", 200, "") + "one\ntwo\n")
        require_error(errors, "syntax", "2 ", " 3 ", source="r.log", line=2, column=1)

    def test_the_waiting_is_taken_out(self):
        for workers in (1, 3):
            draw = random.Random(workers)
            free = {server: [0] * workers for server in "ab"}
            at, lines, services = 0, [], []
            for _ in range(300):
                at += draw.randint(1, 20)
                server = draw.choice("ab")
                services.append(draw.randint(1, 38 * workers))
                end = max(at, heapq.heappop(free[server])) + services[-1]
                heapq.heappush(free[server], end)
                lines.append((end, f"{at}ms,{end - at}ms,{server}\n"))
            text = "at,service,server\n" + "".join(line for _, line in sorted(lines))
            self.assertGreater(sum(row[1] for row in self.play(text)), 1.5 * sum(services))
            rows = self.play(text, {"recorded": "r.log"}, workers=workers)
            self.assertEqual([row[1] for row in rows], services)
            shared = self.resolved["nodes"]["e"]["config"]["service"]
            self.assertEqual([nanoseconds(x) / MS for x in shared["recorded"]], sorted(services))
            self.play(text, {"recorded": {"values": "r.log", "workers": workers}})
            self.assertEqual(self.resolved["nodes"]["e"]["config"]["service"], shared)
        self.play(text, workers=1)
        require_note(self.validated, "log_exceeds_workers")


class ServiceTimes(RecordingCase):
    def replayed(self, **groups):
        self.write("r.csv", "at,service\n" + "".join(f"{i}s,{100 + i % 2 * 100}ms\n"
                                                     for i in range(2000)))
        nodes = {name: {"algorithm": "endpoint", **more} for name, more in groups.items()}
        return self.write("s.json", json.dumps({
            "nodes": nodes, "network": {"latency": "1us"},
            "workload": {"arrivals": {"replay": "r.csv"}, "retry_after": None}}))

    def mean(self, **group):
        done = self.ballast("run", self.replayed(e=group), "--trace", "none", "--json")
        return json.loads(done.stdout)["metrics"]["mean_ns"] / MS

    def test_an_endpoint_without_its_own_takes_those_of_the_replay(self):
        self.assertAlmostEqual(self.mean(), 150, delta=0.1)
        self.assertAlmostEqual(self.mean(config={"service": "3ms"}), 3, delta=0.1)

    def test_equal_times_do_not_distort_another_distribution(self):
        self.assertAlmostEqual(self.mean(config={"service": {"exponential": "20ms"}}), 20, delta=1)

    def test_several_groups_must_give_theirs(self):
        scenario = self.replayed(front={"config": {"service": "1ms"}}, back={})
        errors = json.loads(self.ballast("validate", scenario, "--json", code=65).stdout)
        require_error(errors["files"][0]["errors"], "missing_key", '"back"',
                      ': {"recorded": "r.csv"} ')


class Others(RecordingCase):
    def test_a_trace_may_be_unsorted_and_have_further_columns(self):
        self.write("t.jsonl", "".join(
            json.dumps({"timestamp": EPOCH * 1000 + at, "input_length": length, "output_length": 1,
                        "user": "x"}) + "\n" for at, length in ((900, 7), (100, 8))))
        self.write("s.json", json.dumps({
            "name": "s", "nodes": {"gpu": {"algorithm": "inference_server"}},
            "workload": {"inference": {"trace": "t.jsonl"}, "speed": 2}}))
        self.assertIn('"user"', self.ballast("validate", "s.json").stdout)
        self.ballast("run", "s.json", "--out", "out")
        self.assertEqual([(each["time"], each["fields"]["value"]) for each in self.invoked()],
                         [(0, 8), (400 * MS, 7)])

    def test_the_columns_of_a_csv_trace_come_in_any_order(self):
        self.write("s.json", json.dumps({"nodes": {"gpu": {"algorithm": "inference_server"}},
                                         "workload": {"inference": {"trace": "t.csv"}}}))
        for text in ("TIMESTAMP,Model,GeneratedTokens,ContextTokens\n"
                     "2024-10-15T12:00:05Z,a,1,8\n2024-10-15T12:00:05.4Z,a,1,7",
                     "Model,Timestamp,Request tokens,Response tokens\na,5,8,1\na,5.4,7,1"):
            self.write("t.csv", text)
            self.assertIn('"Model"', self.ballast("run", "s.json", "--out", "out").stdout)
            self.assertEqual([(each["time"], each["fields"]["value"]) for each in self.invoked()],
                             [(0, 8), (400 * MS, 7)])

    def test_a_histogram_is_scaled_to_its_mean(self):
        def history(service):
            self.play("at\n" + "".join(f"{i}s\n" for i in range(20)), {"empirical": service})
            return (self.folder / "out/history.jsonl").read_text()

        points = [[0, "0s"], ["50%", "100ms"], [1, "500ms"]]  # the mean is 175 ms
        scaled = history({"points": points, "mean": "35ms"})
        self.ballast("replay", "out")
        self.assertEqual(scaled, history([[0, "0s"], ["50%", "20ms"], [1, "100ms"]]))
        self.assertNotEqual(scaled, history(points))
        errors = self.errors("at\n1s\n", {"empirical": {"points": [[1, "0s"]], "mean": "1s"}})
        require_error(errors, "invalid_config", "service.empirical", " 0 ", "mean")
