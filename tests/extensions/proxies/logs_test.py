"""Access logs and Envoy's YAML, as people have them."""
import json

import pytest

import simulator
from notes import require_note

pytestmark = pytest.mark.needs("yaml")

NGINX = """http {{ {} upstream web {{ server app1:80; server app2:80; }}
                  server {{ location / {{ proxy_pass http://web; }} }} }}"""
HAPROXY = "defaults\n mode http\n {}\nbackend web\n server a 10.0.0.1:80\n server b 10.0.0.2:80\n"
ENVOY = """# front proxy
admin:
  access_log: [{{format: "{}"}}]
static_resources:
  clusters:
  - name: web
    connect_timeout: {{seconds: 1, nanos: 50000000}}
    load_assignment:
      endpoints:
      - lb_endpoints:
        - endpoint: {{address: {{socket_address: {{address: 10.0.0.1, port_value: 80}}}}}}
"""
GET = '"GET /x HTTP/1.1"'
DATE, ISO = "01/Mar/2025:10:00:0#", "2025-03-01T10:00:0#.250Z"
# A configuration, its format, and a line in which # is a digit. The last two texts replace @: for
# a request that took its server 40 ms, and for one that the proxy answered.
FORMATS = [
    (NGINX, "", f'::1 - - [{DATE} +0000] {GET} 200 1 "-" "a b" 0.090 @ 174082320#.100',
     "0.040 a:1", "- -"),
    (NGINX, "", f'::1 - - [{DATE} +0000] {GET} 200 1 "-" "a b" 90 0.090 [web-80] [] @ 9f0c',
     "a:1, b:2 0, 5 0.001, 0.040 502, 200", "- - - -"),
    (NGINX, "", f'{{"time_iso8601":"{ISO}","request_time":0.090,"status":200,@}}',
     '"upstream_addr":"a:1, b:2","upstream_response_time":"0.050, 0.040"', '"upstream_addr":""'),
    (NGINX, "", '{"msec":"174082320#.100","uri":"/","upstream":{@}}',
     '"response_time":"0.040"', '"addr":"-"'),
    (NGINX, r"log_format a escape=json '$time_local $request\t$uri$args '"
     "'$upstream_addr ${upstream_response_time} $request_time';",
     f"lb nginx: {DATE} +0000 GET /x HTTP/1.1\t/x @ 0.090", "a:1, b:2 0.050, 0.040", "- -"),
    (NGINX, "log_format a '$msec $upstream_addr $upstream_bytes_sent $urt $upstream_status';",
     "174082320#.100 @", "a:1, b:2 : - 0, 612 : 0 0.001, 0.040 : - 502, 200 : -", "- - - -"),
    (HAPROXY, 'log-format "%{+json}o %(t)Ts %(request_time)Ta %(all:sint)Tt %(to)s"',
     '{"t": 174082320#, "request_time": 40, "all": 5040, "to": "@"}', "a", "<NOSRV>"),
    (HAPROXY, "", f"::1:50 [{DATE}.100] f web/@ 200 1 - - ---- 1/1/0/0/0 0/0 {GET}",
     "a 0/0/0/40/90", "<NOSRV> 0/-1/-1/-1/0"),
    (HAPROXY, 'log-format "%Ts.%ms %[src] %Ta|%b|%s|%Tr %hr %hs %{+Q}r"',
     f"haproxy[1]: 174082320#.007 ::1 90|web|@ {GET}", "a|40", "<STATS>|0"),
    (ENVOY, "", f"stdout F [{ISO}] {GET} 200 - 0 5 90 @", '40 "-" "a b" "1" "h" "10.0.0.1:80"',
     '- "-" "a b" "1" "h" "-"'),
    (ENVOY, "", f'[{ISO}] {GET} 200 - via_upstream - "-" 0 5 90 @ outbound|80||web - default',
     '40 "-" "a" "1" "h" "10.0.0.1:80"', '- "-" "a" "1" "h" "-"'),
    (ENVOY, "", f'stdout F {{"start_time":"{ISO}","duration":90,@}}',
     '"upstream_service_time":"40"', '"upstream_host":null'),
    (ENVOY, r"%START_TIME%;%UPSTREAM_HOST%;%RESP(X-ENVOY-UPSTREAM-SERVICE-TIME)%\n",
     f"{ISO};@", "10.0.0.1:80;40", "-;-")]


class Logs(simulator.Case):
    def prepare(self, config, lines, options=""):
        """Writes the inputs, and returns the command that imports them."""
        (self.folder / "p").write_text(config)
        (self.folder / "log").write_text("\n".join(lines))
        (self.folder / "s.json").unlink(missing_ok=True)
        return f"import p --log log --out s.json {options}"

    def answer(self, config, lines, options=""):
        return json.loads(self.command(self.prepare(config, lines, f"--json {options}"), 0))

    def expect(self, **bounds):
        self.command(f"run s.json --out out --trace none --set 'expect={json.dumps(bounds)}'", 0)

    def test_each_format_gives_the_servers_time_without_the_proxys_own_answers(self):
        for config, form, line, served, own in FORMATS:
            with self.subTest(line):
                lines = [line.replace("#", str(i)).replace("@", own if i in (2, 3) else served)
                         for i in range(7)]
                told = self.answer(config.format(form), lines)
                require_note(told, "log_summary", " 5 ", " 6")
                require_note(told, "log_proxy_answers_left_out", " 2 ")
                self.expect(p50=">40ms", p99="<42ms")

    def test_a_log_of_own_answers_or_of_another_format_is_an_error(self):
        config, _, line, _, own = FORMATS[1]
        command = self.prepare(config.format(""), [line.replace("#", "0").replace("@", own)])
        self.command_error(command, 65, "no_data", source="log")
        config = NGINX.format("log_format a '" + "$a " * 40 + "$msec';")
        self.command_error(self.prepare(config, ["x " * 5000]), 65, "syntax", "formats",
                           source="log")

    def test_a_unit_is_not_guessed(self):
        lines = ['{"ts": 1740823200.5, "duration": 18.4}', '{"ts": 1740823201.5, "duration": 18}']
        self.command_error(self.prepare(NGINX.format(""), lines), 65, "wrong_value",
                           "log#service=:ms", source="log")
        self.command("import p --log log#service=:ms --out s.json", 0)
        self.expect(p50=">17ms", p99="<20ms")

    def test_workers_stay_those_of_each_server_if_the_log_names_none(self):
        servers = "".join(f"  server s{i} 10.0.0.{i}:80\n" for i in range(4))
        self.answer("backend b\n  mode http\n  balance leastconn\n" + servers,
                    ["at,service", *(f"{i * 10}ms,50ms" for i in range(500))], "--concurrency 2")
        self.expect(p50=">49ms", p99="<52ms")

    def test_shed_requests_are_noted(self):
        lines = ['{"ts": 1740823200.5, "duration": "0.04s"}',
                 '{"ts": 1740823201.5, "status": 503, "upstream_addr": "-"}']
        told = self.answer(NGINX.format(""), lines)
        shed = require_note(told, "log_proxy_answers_left_out")
        self.assertRegex(shed["message"], r" 1 \D* 5xx")

    def test_the_fault_meets_the_busiest_time_and_the_posts_of_the_log(self):
        times = [0, 60, *(100 + i for i in range(30)), *(200 + i / 8 for i in range(160)), 300]
        lines = [json.dumps({"msec": 1740823200 + at, "status": 200, "request_time": 0.0,
                             "method": "POST" if at >= 200 else "GET"}) for at in times]
        told = self.answer(NGINX.format(""), lines, "--fault kill")
        require_note(told, "assumed_fault_time", "200s", "160")
        require_note(told, "assumed_post_share", "161", "193")
        self.answer(HAPROXY.format(""), lines, "--fault kill")
        self.expect(failed=">30%")
        self.answer(HAPROXY.format(""), lines, "--fault kill --fault-at 140s")
        self.assertIn('"at": "140s"', (self.folder / "s.json").read_text())
        for options in "--fault-at 1s", "--fault none --fault-at 1s":
            self.command_error(self.prepare(HAPROXY.format(""), lines, options), 64,
                               "missing_argument", "--fault-at")
        require_note(self.answer(HAPROXY.format(""), lines, "--posts 5%"), "assumed_methods_alike")

    def test_envoys_yaml_stands_for_a_scenario(self):
        (self.folder / "e.yaml").write_text(ENVOY.format(""))
        self.command("import e.yaml", 0, "1.050000000s")
        self.command("compare e.yaml --vary retries=0,1 --seeds 1..2 --until 1s", 0)
        self.command_error("run scenario.json --set policy=weighted_round_robin", 65,
                           "unknown_name", suggestion="edf_weighted_round_robin")
