"""`ballast import`: from configurations of HAProxy, nginx and Envoy to scenarios that run."""
import json
import random
import re

from golden import check_golden
from notes import require_note
from simulator import Case, ballast, refusal, require_entry, require_error

HAPROXY = """\
global
  maxconn 500
defaults base
  mode http
  timeout connect 250
  timeout server 1m
  retries 5
defaults quick from base
  timeout server "${PATIENCE-2s}"  # a comment
  option redispatch
  default-server check inter 500ms fall 2
defaults other
  retries 9
backend 'web shop' from quick
  balance leastconn
  retry-on conn-failure 503
  server spare 10.0.0.9:80 backup
  server a 10.0.0.1:80 weight 3 maxconn 4 cookie backup
  server b 10.0.0.2:80 fall 7
  server c 10.0.0.3:80 disabled
listen cache
  balance uri
  hash-type consistent
  server-template node 2-5 cache.test:11211
"""

NGINX = """\
nginx: configuration file /etc/nginx/nginx.conf test is successful
# configuration file /etc/nginx/nginx.conf:
http {
  include sites/*.conf;
  proxy_connect_timeout 2;
  proxy_read_timeout 9s;
  upstream app {
    least_conn;
    server 10.0.0.1:80 weight=2 max_fails=3 fail_timeout=1m30s;
    server 10.0.0.2:80 down;
    server 10.0.0.3:80 max_conns=7 backup;
  }
}
stream {
  upstream db { hash $remote_addr consistent; server db.test:5432; }
  server { proxy_pass db; proxy_connect_timeout 1s; }
}
# configuration file /etc/nginx/sites/a.conf:
server {
  proxy_next_upstream error http_503;
  location /slow { proxy_pass http://app/x; proxy_read_timeout 1h; }
  location ~ "^/a{2};" { content_by_lua_block { if x then y = {1} end } }
  location / { proxy_pass "http://app"; proxy_read_timeout 300ms; proxy_next_upstream_tries 2; }
}
"""

HOSTS = [{"endpoint": {"address": {"socket_address": {"address": f"10.0.0.{i}", "port_value": 80}}},
          "load_balancing_weight": i} for i in (1, 2)]
CLUSTER = {"name": "api", "connectTimeout": "0.25s", "lbPolicy": "LEAST_REQUEST",
           "least_request_lb_config": {"choice_count": 3}, "eds_cluster_config": {},
           "health_checks": [{"interval": "1s", "unhealthy_threshold": 2, "interval_jitter": "1s"}],
           "outlier_detection": {"max_ejection_percent": 50}}
ENVOY = json.dumps({"configs": [
    {"dynamic_active_clusters": [{"cluster": CLUSTER}]},
    {"endpoint_config": {"cluster_name": "api", "endpoints": [{"lb_endpoints": HOSTS}]}},
    {"virtual_hosts": [{"retry_policy": {"retry_on": "connect-failure", "num_retries": 2},
                        "routes": [{"route": {"cluster": "else", "timeout": "9s"}},
                                   {"route": {"cluster": "api", "timeout": "3s"}}]}]}]}, indent=1)

ACCEPTED = "--accept", "server health", "--accept", "health_checks.interval_jitter"


class Import(Case):
    def imported(self, text, *options, **variables):
        """Imports and runs. Returns the options of the balancer."""
        (self.folder / "proxy").write_text(text)
        path = self.folder / "scenario.json"
        path.unlink(missing_ok=True)
        done = ballast("import", "proxy", "--json", *options, *ACCEPTED, env=variables)
        self.answer = json.loads(done.stdout)
        self.scenario = json.loads(re.sub(r"(?m)(^|  )// .*", "", path.read_text()))
        self.command("run scenario.json --until 2s --trace none --out out", (0, 2))
        return self.scenario["nodes"]["balancer"]["config"]

    def lines(self, fate):
        return [each["line"] for each in self.answer["directives"] if each["fate"] == fate]

    def json_of(self, line, code=0):
        return json.loads(ballast(*line.split(), "--json", code=code).stdout)

    def test_a_sweep_holds_although_the_settings_cannot_reach_a_goal(self):
        self.imported("backend web\n timeout server 1s\n server a a:80\n server b b:80\n",
                      "--rate", "10/s")
        swept = self.json_of("sweep scenario.json --seeds 1..10 --set duration=10s")
        self.assertIn(0, [goal["runs"] for goal in swept["coverage"] if goal["open"]])

    def test_only_a_variable_that_the_user_names_is_expanded(self):
        text = 'backend web\n option httpchk GET /?t=${TOKEN}\n server "s$TOKEN" a:80 check\n'
        for options, value in [([], None), (["--env", "TOKEN"], "secret"),
                               (["--env", "TOKEN=typed"], "typed")]:
            self.imported(text, *options, TOKEN="secret")
            written = (self.folder / "scenario.json").read_text() + json.dumps(self.answer)
            self.assertEqual({word for word in ("secret", "typed") if word in written},
                             {value} - {None})
        self.command("import proxy --env UNSET_ --out other.json", 64, "NAME=VALUE")

    def refused(self, text, options, code):
        """Returns the errors of an import, which must write nothing."""
        (self.folder / "proxy").write_text(text)
        answer = self.json_of(f"import proxy --out refused.json --accept {ACCEPTED[3]} {options}",
                              code)
        self.assertFalse((self.folder / "refused.json").exists())
        return answer["errors"]

    def test_haproxy_inherits_from_named_defaults(self):
        self.assertEqual(self.imported(HAPROXY, "--backend", "web shop"), {
            "like": "haproxy", "policy": "leastconn", "connect_timeout": "250ms",
            "per_try_timeout": "2s", "retries": 5, "retry_to": "redispatch",
            "retry_on": ["connect", "status"], "probe_interval": "500ms", "probe_failures": 2,
            "addresses": ["10.0.0.1:80", "10.0.0.2:80", "10.0.0.3:80", "10.0.0.9:80"],
            "weights": [3, 1, 1, 1], "max_connections": [4, 0, 0, 0], "backups": 1,
            "disabled": [4], "max_accepted": 500, "backlog": 500})
        self.assertEqual(self.lines("ignored"), [19])
        self.assertEqual(self.lines("approximated"), [])
        config = self.imported(HAPROXY, "--backend", "web shop", "--env", "PATIENCE",
                               PATIENCE="70000us")
        self.assertEqual(config["per_try_timeout"], "70ms")

    def test_haproxy_takes_the_last_defaults_and_fills_a_template(self):
        config = self.imported(HAPROXY, "--backend", "cache")
        self.assertEqual((config["retries"], len(config["addresses"])), (9, 4))
        self.assertIn("connections", config)
        self.assertNotIn("probe_interval", config)
        self.assertEqual(config["policy"], {"ring_hash": {"function": "sdbm", "avalanche": True,
                                                          "dialect": "haproxy"}})
        config = self.imported(HAPROXY.replace("consistent", "consistent djb2"),
                               "--backend", "cache", "--servers", "2")
        self.assertEqual(len(config["addresses"]), 2)
        self.assertFalse(config["policy"]["ring_hash"]["avalanche"])

    def test_nginx_inherits_through_includes(self):
        self.assertEqual(self.imported(NGINX, "--backend", "app"), {
            "like": "nginx", "policy": "least_conn", "connect_timeout": "2s",
            "per_try_timeout": "300ms", "retries": 1, "retry_on": ["refused", "reset", "status"],
            "max_fails": 3, "fail_timeout": "90s", "disabled": [3], "backups": 1,
            "addresses": ["10.0.0.1:80", "10.0.0.2:80", "10.0.0.3:80"],
            "weights": [2, 1, 1], "max_connections": [0, 0, 7]})
        self.assertEqual(self.lines("ignored"), [11])
        off = NGINX.replace("error http_503", "off")
        self.assertEqual(self.imported(off, "--backend", "app")["retries"], 0)

    def test_nginx_streams(self):
        config = self.imported(NGINX, "--backend", "db", "--servers", "3")
        self.assertEqual([config[key] for key in ("hash_on", "connect_timeout", "weights")],
                         ["client", "1s", [1, 1, 1]])
        self.assertIn("connections", config)

    def test_envoy_joins_cluster_endpoints_and_route(self):
        self.assertEqual(self.imported(ENVOY), {
            "like": "envoy", "policy": {"least_request": {"choices": 3}}, "timeout": "3s",
            "retry_on": ["connect"], "retries": 2, "connect_timeout": "250ms",
            "retry_budget": {"share": {"min_concurrency": 3, "percent": "0%"}},
            "probe_interval": "1s", "probe_failures": 2,
            "outlier": {"rule": "within_share", "max_share": "50%"},
            "total_connections": 1024, "max_pending": 1024, "max_in_flight": 0,
            "addresses": ["10.0.0.1:80", "10.0.0.2:80"], "weights": [1, 2]})
        (line,) = self.lines("ignored")
        self.assertIn("interval_jitter", ENVOY.split("\n")[line - 1])

    def test_a_needed_answer_is_asked_for(self):
        for text, options, code, *values in [
                (HAPROXY, "", "missing_argument", "--backend", "web shop", "cache"),
                (NGINX, "--backend db", "missing_argument", "--servers", "db.test:5432"),
                (json.dumps(CLUSTER), "", "missing_argument", "--servers"),
                (HAPROXY, "--backend cache --servers 5", "wrong_value", "--servers", "4"),
                (ENVOY, "--servers 5", "no_effect", "--servers")]:
            require_error(self.refused(text, options, 64), code, *values)

    def test_an_answer_replaces_its_assumption(self):
        options = {"--service": "7ms", "--concurrency": "3", "--rate": "20"}
        self.imported(ENVOY)
        codes = "assumed_service_time", "assumed_concurrency", "assumed_rate"
        for option, code in zip(options, codes):
            require_note(self.answer, code, option)
            self.assertIn(option, (self.folder / "scenario.json").read_text())
        self.imported(ENVOY, *sum(options.items(), ()))
        self.assertNotIn("--", " ".join(note["message"] for note in self.answer["assumed"]))
        self.assertEqual(self.scenario["nodes"]["server"]["config"],
                         {"service": {"exponential": "7ms"}, "concurrency": 3})
        self.assertEqual(self.scenario["workload"]["arrivals"], {"poisson": "20/s"})

    def test_a_log_is_found_from_the_folder_of_the_scenario(self):
        (self.folder / "day.csv").write_text("at,service\n1ms,5ms\n90ms,7ms\n")
        self.imported(ENVOY, "--log", "day.csv")
        self.assertEqual(self.scenario["workload"]["arrivals"]["replay"]["requests"], "day.csv")
        self.imported(ENVOY, "--log", "day.csv", "--concurrency", "2")
        self.assertEqual(self.scenario["workload"]["arrivals"]["replay"]["workers"], 2 * 2)
        shown = self.command(f"import proxy --log day.csv --out new/s.json --accept {ACCEPTED[3]}",
                             0)
        self.command("run new/s.json" + shown.rpartition("new/s.json")[2], (0, 2))
        require_error(self.refused(ENVOY, "--log lost.csv", 65), "cannot_read", "lost.csv")

    def test_nothing_is_overwritten(self):
        self.imported(ENVOY)
        error = refusal("import", "proxy", *ACCEPTED, code=73)
        self.assertEqual(error["code"], "would_overwrite")
        self.assertIn("scenario.json", error["message"])

    def test_all_errors_have_their_lines(self):
        def errors_in(text, lines):
            errors = self.refused(text, "", 65)
            self.assertEqual({(each["source"], each.get("line")) for each in errors},
                             {("proxy", line) for line in lines})
            return errors

        errors = errors_in('backend b from x\n balanse first\n timeout server 5x\n server a\n'
                           ' server b "c:1" weight ${UNSET_}\n log "x\n', range(1, 7))
        require_error(errors, "unknown_key", line=2, suggestion="balance")
        require_error(errors, "wrong_value", "UNSET_", "--env", line=5)
        errors_in("upstream u {\n server a:1\n server b:1;\n least_conn }\n}\nserver {\n",
                  [2, 4, 5, 6])
        errors_in('{"name": "a",\n"connect_timeout": 5,\n"lb_policy": "BEST"}', [2, 3])
        require_error(errors_in("other:\n", [None]), "syntax", "HAProxy", "Envoy")

    def write_two_files(self, policy="balance roundrobin", change="option redispatch"):
        text = (f"backend b\n mode http\n log global\n {policy}\n" +
                "".join(f" server s{n} 10.0.0.{n}:80 check\n" for n in (1, 2, 3, 4)))
        (self.folder / "old.cfg").write_text(text)
        (self.folder / "new.cfg").write_text(f"{text} {change}\n")

    def test_compare_takes_two_configurations_or_scenarios(self):
        self.write_two_files()
        self.command("import new.cfg --fault kill --rate 20 --out new.json", 0)
        for other in ("new.cfg", "new.json"):
            told = self.json_of(f"compare old.cfg {other} --fault kill --rate 20")
            self.assertEqual(told["winner"], other)
        self.command("compare old.cfg new.json --rate 30 --out out", 0)
        self.assertFalse(self.summary()["same_jobs"])
        require_note(self.summary(), "files_differ")
        told = self.json_of("compare old.cfg new.cfg --fault kill --rate 20")
        failed, = (each for each in told["differences"] if each["metric"] == "failed")
        self.assertAlmostEqual(failed["difference"]["value"], 0.02, delta=0.01)
        self.assertIsNone(self.json_of("compare old.cfg new.cfg --rate 20 --seeds 1..2")["winner"])
        self.command_error("compare old.cfg", 64, "missing_argument", "--vary")
        grid = self.json_of("compare old.cfg new.cfg --vary retries=1,2 --rate 5 --seeds 1..2")
        self.assertEqual(len(grid["values"]), 4)
        self.command_error("compare new.json new.json --fault kill", 64, "conflict", "--fault")

    def test_no_command_takes_a_directive_that_the_model_lacks_unasked(self):
        self.write_two_files("balance uri", "cookie ID insert\n http-request deny if { rand(9) 1 }")
        for line in ("import new.cfg", "route new.cfg", "curve new.cfg --load 9/s --requests 999",
                     "compare old.cfg new.cfg --rate 2 --seeds 1..2"):
            error, = self.json_of(line + " --accept cookie", 2)["errors"]
            self.assertEqual((error["line"], error["suggestion"]), (10, "http-request deny"))
            self.assertFalse((self.folder / "scenario.json").exists())
        advice = ballast("compare", "old.cfg", "new.cfg", code=2).stderr.partition("add: ")[2]
        self.command(f"compare old.cfg new.cfg --rate 2 --seeds 1..2 --out out {advice.strip()}", 0)
        require_note(self.summary(), "caveat", "cookie")

    def test_curve_draws_a_line_for_each_file(self):
        self.write_two_files(change="server s5 10.0.0.5:80 check")
        (self.folder / "day.csv").write_text("at,service\n0s,10ms\n1s,30ms\n")
        self.command("curve old.cfg new.cfg --log day.csv --concurrency 1 --load 220/s --seeds 1 "
                     "--requests 3000 --no-plot --out out", (0, 2))
        require_note(self.summary(), "log_arrivals_dropped")
        lines = (self.folder / "out/curve.csv").read_text().splitlines()[1:]
        self.assertEqual([line.split(",")[0] for line in lines], ["old.cfg", "new.cfg"])

    def routes(self, words):
        return self.json_of(f"route {words}")["keys"]

    def test_route_gives_the_map_of_haproxy(self):
        self.write_two_files("balance uri\n hash-type consistent", "server s5 10.0.0.5:80 check")
        keys = " ".join(f"user{n}" for n in range(40))
        measured = "4223443121333434321443321344411131111214"  # HAProxy 2.6.12
        self.assertEqual("".join(each["server"][7] for each in self.routes(f"old.cfg {keys}")),
                         measured)
        for name in ("n3", "10.0.0.2:80"):
            self.assertEqual(["moves_to" in each
                              for each in self.routes(f"old.cfg {keys} --without {name}")],
                             [server == "2" for server in measured])
        self.assertEqual({each.get("moves_to") for each in self.routes("old.cfg --to new.cfg")},
                         {None, "10.0.0.5:80"})
        told = self.json_of("route old.cfg --without n2")
        moved = [each["server"] for each in told["keys"] if "moves_to" in each]
        self.assertEqual(set(moved), {"10.0.0.1:80"})
        self.assertRegex(told["headline"], rf"{len(moved)}\D+1,000\D+0\b")
        self.command("route old.cfg --without n9", 64, "10.0.0.1:80")
        error = refusal("route", "old.cfg", "--set", "policy=leastconn", code=65)
        self.assertEqual(error["code"], "unsupported")
        self.assertIn("least_connections", error["message"])

    def test_a_log_gives_the_requests_of_the_backend_and_the_key_of_the_hash(self):
        # These lines are of HAProxy 2.6.12 and nginx 1.22.1.
        (self.folder / "h.log").write_text(
            '127.1.11.3:35087 [27/Dec/2026:00:59:23.406] www static/s1 0/0/0/2/2 200 70 - - ---- '
            '5/5/0/0/0 0/0 {shop.example} "GET /static/9.css HTTP/1.1"\n'
            '127.3.1.1:60445 [27/Dec/2026:00:59:23.386] www b/app3 0/0/0/38/38 200 70 - - ---- '
            '6/6/5/0/0 0/0 {shop.example} "GET /item/195?v=2 HTTP/1.1"\n')
        (self.folder / "n.log").write_text(
            '127.1.11.3 - - [27/Dec/2026:01:00:33 +0000] "GET /static/9.css HTTP/1.1" 200 3 "-" '
            '"drv/1.0" 0.002 0.002 127.0.0.21:9102 1798333233.553\n'
            '127.3.1.1 - - [27/Dec/2026:01:00:45 +0000] "GET /item/195?v=2 HTTP/1.1" 200 3 "-" '
            '"drv/1.0" 0.167 0.093, 0.075 10.0.0.2:80, 10.0.0.1:80 1798333245.012\n')
        for policy, key in [("balance uri", "/item/195"), ("balance source", "127.3.1.1")]:
            self.write_two_files(policy)
            self.assertEqual([each["key"] for each in self.routes("old.cfg --log h.log")], [key])
        told = self.json_of("import old.cfg --log h.log")
        require_note(told, "log_summary", " 1 ")
        require_note(told, "log_other_servers_left_out", " 1 ", " 2 ")
        for policy, key in [("hash $request_uri", "/item/195?v=2"), ("ip_hash", "127.3.1.1")]:
            (self.folder / "n.conf").write_text(f"upstream u {{ {policy}; server 10.0.0.1; }}")
            self.assertEqual([each["key"] for each in self.routes("n.conf --log n.log")], [key])
        told = self.json_of("compare n.conf old.cfg --log n.log --seeds 1..2")
        self.assertTrue(told["same_jobs"])
        self.command_error("import n.conf --log h.log --out other.json", 65, "no_data",
                           "10.0.0.1:80", source="h.log")

    def test_a_query_does_not_count_under_balance_uri(self):
        self.write_two_files("balance uri")
        keys = " ".join(f"/a?v={n}" for n in range(9))
        self.assertEqual(len({each["server"] for each in self.routes(f"old.cfg /a {keys}")}), 1)

    def test_a_mistyped_word_is_named(self):
        self.write_two_files("option redispach\n timeout sever 1s", "server x 10.0.0.9:80 weigth 5")
        errors = self.json_of("import new.cfg", 2)["errors"]
        for line, typed, meant in [(4, "redispach", "redispatch"), (5, "sever", "server"),
                                   (10, "weigth", "weight")]:
            require_entry(errors, "message", typed, meant, line=line)
        advice = ballast("run", "new.cfg", code=65).stderr.splitlines()[-1]
        check_golden("proxies/run_of_a_configuration", advice)

    def test_route_agrees_with_a_run(self):
        (self.folder / "r.csv").write_text("at,key\n" + "".join(f"{n}s,{n}\n" for n in range(20)))
        for policy, form in [("maglev", "binary"), ("ring_hash", "text"), ("bounded_load", "text")]:
            self.play({"nodes": {
                "front": {"algorithm": "balancer", "members": ["app"],
                          "config": {"policy": policy, "key_form": form, "weights": [1, 2, 3]}},
                "app": {"count": 3, "algorithm": "endpoint"}},
                "workload": {"arrivals": {"replay": "r.csv"}}}, 0, options="--trace facts")
            routed = re.findall(r'"routed".*"endpoint":(\d)',
                                (self.folder / "out/trace.jsonl").read_text())
            self.assertEqual([each["server"][1] for each in self.routes("s.json")], routed)

    def test_no_input_crashes(self):
        twice = "# configuration file /a:\nhttp { include a; include a; }\n"
        for text in (twice, "http {" * 100_000, "[" * 100_000, "backend b\n server-template a "
                     "1000000000 b\n", "listen a\n server a a\n timeout queue 99999999999999999d"):
            self.refused(text, "", 65)
        chance = random.Random(1)
        for text, backend in ((HAPROXY, "web shop"), (NGINX, "app"), (ENVOY, "api")) * 25:
            data = bytearray(text.encode())
            at = chance.randrange(len(data))
            data[at:at + chance.randrange(9)] = chance.choices(b"{}\"';$\\\n 0\0\xff", k=2)
            (self.folder / "proxy").write_bytes(data)
            (self.folder / "scenario.json").unlink(missing_ok=True)
            self.command(f"import proxy --backend '{backend}'", (0, 2, 64, 65))
