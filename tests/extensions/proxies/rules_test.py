"""The products' own rules, from their files to the answer. oracle_test.py has the real proxies."""
import json
import re

import pytest

import simulator
from notes import require_note

SERVERS = "".join(f" server s{n} 10.0.0.{n}:80\n" for n in (1, 2, 3, 4))
BACKEND = "backend b\n mode http\n timeout connect 1s\n timeout server 1s\n{}\n" + SERVERS
UPSTREAM = ("upstream u {{ server 10.0.0.1 max_fails=0; server 10.0.0.2 max_fails=0; {} }}\n"
            "server {{ location / {{ proxy_pass http://u; proxy_read_timeout 1s; {} }} }}")
CHECK = "default-server check inter 1s"


class Rules(simulator.Case):
    def imported(self, text, options=""):
        (self.folder / "p").write_text(text)
        (self.folder / "i.json").unlink(missing_ok=True)
        self.said = self.command(f"import p --out i.json --rate 20/s {options}", 0)
        return json.loads(re.sub(r"// .*", "", (self.folder / "i.json").read_text()))

    def config(self, text):
        return self.imported(text)["nodes"]["balancer"]["config"]

    def fails(self, scenario, least, most):
        said = self.play(scenario, 0, options="--trace none")
        self.assertTrue(least <= 100 * self.summary()["operations"]["failed_share"] <= most, said)

    def test_only_a_check_that_asks_finds_a_frozen_or_failing_server(self):
        for fault in "--fault freeze", "--fault error":  # a quarter of a third is 8.3 %
            self.fails(self.imported(BACKEND.format(CHECK), fault), 7, 9.5)
            self.fails(self.imported(BACKEND.format(CHECK + "\noption httpchk"), fault), 0.5, 3)

    def test_only_shutdown_sessions_moves_connections_away_from_a_failing_server(self):
        text = BACKEND.replace("mode http", "mode tcp").format(f"option httpchk\n{CHECK} {{}}")
        # A quarter of the clients fail for 20 of 70 s, or only until the third check.
        for rule, least, most in ("", 5, 9.5), ("on-marked-down shutdown-sessions", 0.3, 2):
            self.fails(self.imported(text.format(rule), "--fault error --fault-at 20s"),
                       least, most)

    def test_a_sweep_does_not_blame_connections_that_stay_at_a_dead_server(self):
        scenario = self.imported(f"backend b\n option httpchk\n {CHECK}\n{SERVERS}")
        scenario["workload"]["clients"] = 1
        self.sweep(scenario, 20, (0, 2), duration="10s")
        self.assertEqual(self.summary()["violated"], 0)

    def test_retries_outlast_a_restart_even_of_all_servers(self):
        scenario = self.imported(BACKEND.format(CHECK + " fall 1"), "--fault kill")
        scenario["faults"][0] |= {"for": "2.5s", "crash": {"nodes": "server", "refuse": True}}
        scenario["workload"] = {"script": [{"at": "10.001s", "work": {}}], "retry_after": None}
        self.fails(scenario, 0, 0)

    def test_a_sweep_keeps_the_network_faster_than_a_connect_timeout(self):
        for option in "connect_timeout", "probe_connect_timeout":
            nodes = {"b": {"algorithm": "balancer", "members": ["e"], "config": {option: "5ms"}},
                     "e": {"count": 3, "algorithm": "endpoint"}}
            self.sweep({"nodes": nodes, "duration": "2s", "workload": {}}, 20, (0, 2),
                       options="--profile default")
            self.assertEqual(self.summary()["violated"], 0)

    def test_directives_become_options(self):
        config = self.config(BACKEND.format(
            f"balance random\n{CHECK} maxqueue 3 observe layer4 error-limit 2 on-error mark-down"))
        self.assertEqual(config, config | {
            "observe": {"layer": "layer4", "error_limit": 2, "on_error": "mark_down"},
            "max_queue": 3, "policy": {"random_draws": {"draws": 2, "by_rate": False}}})
        config = self.config(UPSTREAM.format("keepalive 4;", "proxy_next_upstream_timeout 2s;"))
        self.assertEqual((config["retry_timeout"], config.get("keepalive")), ("2s", None))

    def test_nginx_repeats_no_post(self):
        for posts, least, most in (0, 0, 0), (50, 6, 12), (100, 14, 18):
            self.fails(self.imported(UPSTREAM.format("", ""), f"--fault freeze --posts {posts}%"),
                       least, most)

    def test_each_call_of_grpc_is_a_post(self):
        text = UPSTREAM.format("", "").replace("proxy_pass http", "grpc_pass grpc")
        self.assertEqual(self.config(text)["non_idempotent"], "100%")

    def test_envoy_rejects_what_exceeds_its_connections_and_its_queue(self):
        cluster = {"name": "c", "hosts": [{"socket_address": {"address": "10.0.0.1"}}],
                   "circuit_breakers": {"thresholds": [{"max_connections": 2,
                                                        "max_pending_requests": 3}]}}
        scenario = self.imported(json.dumps(cluster), "--json")
        require_note(json.loads(self.said), "product_not_validated")
        scenario["workload"] = {"clients": 10, "script": [
            {"at": "1s", "client": n + 1, "work": {}} for n in range(10)]}
        self.fails(scenario, 50, 50)
        self.assertNotIn("total_connections",
                         self.config(json.dumps(cluster | {"http2_protocol_options": {}})))

    def test_envoy_hashes_only_with_a_hash_policy_and_moves_on_only_with_a_predicate(self):
        def config(route):
            cluster = {"name": "c", "lb_policy": "MAGLEV",
                       "hosts": [{"socket_address": {"address": "10.0.0.1"}}]}
            return self.config(json.dumps({"static_resources": {
                "clusters": [cluster],
                "listeners": [{"routes": [{"route": {"cluster": "c", **route}}]}]}}))
        self.assertEqual(config({})["policy"], "weighted_random")
        self.assertEqual(config({"hash_policy": [{"header": {}}]})["policy"], "maglev")
        predicate = {"retry_host_predicate": [{"name": "x.previous_hosts"}]}
        for more, picks, reselections in ({}, 3, None), (predicate, 3, 3), (predicate, 0, 1):
            policy = {"retry_on": "5xx", "host_selection_retry_max_attempts": picks, **more}
            self.assertEqual(config({"retry_policy": policy}).get("reselections"), reselections)

    @pytest.mark.needs("replication", "locks", "raft")
    def test_patronis_primary_gets_all_and_a_failover_costs_the_lock_and_rise(self):
        for rise, least, most in (1, 29, 36), (4, 38, 45):
            scenario = self.imported(BACKEND.format(
                f"option httpchk\ndefault-server check port 8008 inter 3s rise {rise}"),
                "--fault kill")
            for bound in f">{least}s", f"<{most}s":
                self.play(scenario, 0, expect={"longest_outage": bound})
        self.play(scenario, 0, faults=[], expect={"failed": "0%"})
        trace = (self.folder / "out/trace.jsonl").read_text()
        self.assertEqual(set(re.findall(r'"routed".*?"endpoint":(\d+)', trace)), {"2"})

    @pytest.mark.needs("raft", "detection")
    def test_a_probe_asks_any_store_for_its_role(self):
        nodes = {"b": {"algorithm": "balancer", "members": ["s"], "config": {
            "probe_type": "primary"}}, "s": {"count": 3, "algorithm": "raft"}}
        for detector in None, "swim":
            self.play({"nodes": nodes, "workload": {"start": "2s"}}, 0, failure_detector=detector)
            self.assertNotIn('"redirected":true', (self.folder / "out/trace.jsonl").read_text())
        nodes["s"]["algorithm"] = "endpoint"
        self.play_error({"nodes": nodes}, "invalid_config", "nodes.b.config.probe_type", '"s"')

    def test_warnings_come_first_and_the_run_repeats_them(self):
        text = BACKEND.format("timeout client 5s\ncookie S")
        said = self.play(self.imported(text, "--accept cookie"), 0)
        require_note(self.summary(), "caveat", "ignored", "cookie")
        self.assertNotIn("timeout client", said)
        self.assertRegex(self.said, "cookie.*mode http.*s4.*timeout client")

    @pytest.mark.needs("replication", "locks", "raft")
    def test_patroni_steps_down_only_if_etcd_writes_for_longer_than_it_waits(self):
        scenario = self.imported(BACKEND.format(f"option httpchk GET /primary\n{CHECK}"))
        scenario["nodes"]["store"]["config"] = {"like": "etcd"}
        self.assertIn('"renewal_timeout": "10s"', json.dumps(scenario))
        scenario["workload"] |= {"clients": 2, "timeout": "3s", "arrivals": {"poisson": "4/s"}}
        # The primary lasts for up to 20 of the fault's 100 s.
        for flush, least, most in ("500ms", 0, 0), ("13s", 40, 50):
            slow = {"at": "40s", "for": "100s", "slow_disk": {"nodes": "store", "flush": flush}}
            self.fails(scenario | {"duration": "200s", "faults": [slow]}, least, most)

    def test_the_route_of_the_remaining_traffic_counts_unless_another_is_chosen(self):
        def file(*paths):
            return "upstream u { server 10.0.0.1; }\nserver {\n" + "".join(
                f"location {path} {{ proxy_pass http://u; proxy_read_timeout {n}s; }}\n"
                for n, path in enumerate(paths, 1)) + "}"

        for options, timeout in ("", "3s"), ("--route /a", "1s"), ("--route 4", "2s"):
            config = self.imported(file("/a", "= /", "/"), options)["nodes"]["balancer"]["config"]
            self.assertEqual(config["per_try_timeout"], timeout)
        (self.folder / "p").write_text(file("/a", "/b"))
        self.command_error("import p --out o.json", 64, "missing_argument", "--route", "/b")

    def test_frontends_and_listeners_that_differ_are_a_choice(self):
        (self.folder / "p").write_text(
            "frontend a\ndefault_backend b\nfrontend limited\nrate-limit sessions 5\n"
            "default_backend b\nbackend b\nserver s 10.0.0.1:80\n")
        self.command_error("import p --out o.json", 64, "missing_argument", "limited")

        def listener(*filters):
            routes = [{"match": {"prefix": "/"}, "route": {"cluster": "c"}}]
            names = *filters, "envoy.filters.http.router"
            manager = {"common_http_protocol_options": {"idle_timeout": "60s"},
                       "http_filters": [{"name": each} for each in names],
                       "route_config": {"virtual_hosts": [{"routes": routes}]}}
            return {"traffic_direction": "INBOUND",
                    "filter_chains": [{"filters": [{"typed_config": manager}]}]}

        host = {"endpoint": {"address": {"socket_address": {"address": "10.0.0.1"}}}}
        cluster = {"name": "c", "load_assignment": {"endpoints": [{"lb_endpoints": [host]}]}}
        for filters, code in (["envoy.filters.http.fault"], 64), (["envoy.filters.http.cors"], 0):
            (self.folder / "p").write_text(json.dumps({"static_resources": {
                "listeners": [listener(), listener(*filters)], "clusters": [cluster]}}, indent=1))
            self.command("import p --out o.json", code)

    def test_an_error_names_an_include_that_was_not_read(self):
        for rest, code in ("", 65), ("server { location / { proxy_pass http://pool; } }", 64):
            (self.folder / "p").write_text(f"events {{}} http {{ include /etc/a.conf; {rest} }}")
            done = self.ballast("import", "p", "--out", "o.json", code=code)
            self.assertIn("/etc/a.conf", done.stderr)

    def test_an_address_that_gets_the_remaining_traffic_is_a_choice(self):
        (self.folder / "p").write_text(
            "upstream u { server 10.0.0.1; }\nserver { location /api/ { proxy_pass http://u; }\n"
            "location / { proxy_pass http://10.0.0.9:3000; } }")
        self.command_error("import p --out o.json", 64, "missing_argument", "10.0.0.9:3000")

    def test_a_check_is_imported_only_if_it_goes_to_its_server_and_fails_on_a_503(self):
        for line, code in [("expect ! status 500", 2), ("expect ! status 500-599", 0),
                           ("expect status 200,503", 2), ("expect rstatus (2|3)[0-9][0-9]", 0),
                           ("expect rstatus 0", 2), ("connect port 9 addr 10.0.0.9", 2)]:
            (self.folder / "p").write_text(
                BACKEND.format(f"option httpchk\nhttp-check {line}\n{CHECK}"))
            (self.folder / "o.json").unlink(missing_ok=True)
            self.command("import p --out o.json", code)

    def test_envoy_retries_no_503_as_unavailable_and_its_panic_is_not_hidden(self):
        def file(*statuses):
            hosts = [{"socket_address": {"address": f"10.0.0.{n}"}, "health_status": status}
                     for n, status in enumerate(statuses)]
            route = {"cluster": "c", "retry_policy": {"retry_on": "connect-failure,unavailable"}}
            return json.dumps({"static_resources": {"clusters": [{"name": "c", "hosts": hosts}],
                                                    "listeners": [{"routes": [{"route": route}]}]}})

        self.assertEqual(self.config(file("HEALTHY", "UNHEALTHY"))["retry_on"], ["connect"])
        (self.folder / "p").write_text(file("HEALTHY", "UNHEALTHY", "UNHEALTHY"))
        self.command("import p --out o.json", 2, "health_status")

    def test_nginx_reads_includes_from_the_folder_of_its_file_only(self):
        (self.folder / "etc/s/a").mkdir(parents=True)
        (self.folder / "etc/s/a/1.conf").write_text("proxy_read_timeout 7s;")
        (self.folder / "private").write_text("hunter2")
        (self.folder / "etc/link").symlink_to("../private")
        for name, code in ("../private", 2), ("link", 2), ("lost/*", 2), ("s/*/[0-9].conf", 0):
            (self.folder / "etc/n.conf").write_text(
                f"server {{ location / {{ proxy_pass http://10.0.0.1; include {name}; }} }}")
            said = self.command("import etc/n.conf --out i.json", code)
            self.assertNotIn("hunter2", said)
        self.assertIn('"per_try_timeout": "7s"', (self.folder / "i.json").read_text())

    def test_nginx_limits_the_rate_of_all_requests(self):
        text = "limit_req_zone {} zone=z:1m rate=10r/s;\n" + UPSTREAM.format(
            "", "limit_req zone=z burst=20 nodelay;").replace("{", "{{").replace("}", "}}")
        self.fails(self.imported(text.format("$server_name")), 42, 54)
        (self.folder / "p").write_text(text.format("$binary_remote_addr"))
        self.command("import p --out o.json", 2, "limit_req")

    def test_writing_out_a_default_changes_no_result(self):
        def envoy(**cluster):
            hosts = [{"socket_address": {"address": f"10.0.0.{n}"}} for n in range(6)]
            return json.dumps({"name": "c", "hosts": hosts, "outlier_detection": {}, **cluster})

        nginx = ("events {{ {} }} http {{ upstream u {{ server 10.0.0.1 {}; server 10.0.0.2; }}\n"
                 "server {{ location / {{ proxy_pass http://u; {} }} }} }}")
        for bare, written in [
                (BACKEND.format("default-server check"), BACKEND.format(
                    "balance roundrobin\nretries 3\nretry-on conn-failure\nno option redispatch\n"
                    "timeout queue 1s\nhttp-reuse safe\noption http-keep-alive\n"
                    "hash-type map-based\nno log\ndefault-server pool-max-conn -1\n"
                    "default-server check inter 2s fall 3 rise 2 weight 1 maxconn 0 maxqueue 0")),
                (nginx.format("", "", ""), nginx.format(
                    "worker_connections 512;",
                    "weight=1 max_fails=1 fail_timeout=10 max_conns=0; keepalive_time 1h",
                    "proxy_connect_timeout 60s; proxy_read_timeout 60s; proxy_http_version 1.0; "
                    "proxy_next_upstream error timeout; proxy_next_upstream_tries 0; "
                    "proxy_next_upstream_timeout 0; proxy_cache off; proxy_request_buffering on;")),
                (envoy(), envoy(
                    connect_timeout="5s", lb_policy="ROUND_ROBIN", type="STATIC",
                    common_lb_config={"healthy_panic_threshold": {"value": 50}},
                    circuit_breakers={"thresholds": [{
                        "priority": "DEFAULT", "max_connections": 1024, "max_requests": 1024,
                        "max_pending_requests": 1024, "max_retries": 3}]},
                    outlier_detection={
                        "consecutive_5xx": 5, "interval": "10s", "base_ejection_time": "30s",
                        "max_ejection_percent": 10, "max_ejection_time": "300s",
                        "enforcing_consecutive_5xx": 100, "enforcing_success_rate": 100,
                        "success_rate_minimum_hosts": 5, "success_rate_request_volume": 100,
                        "success_rate_stdev_factor": 1900, "consecutive_gateway_failure": 5,
                        "enforcing_consecutive_gateway_failure": 0,
                        "split_external_local_origin_errors": False,
                        "failure_percentage_threshold": 85, "enforcing_failure_percentage": 0}))]:
            for fault in "kill", "freeze", "error":
                results = []
                for text in bare, written:
                    self.play(self.imported(text, f"--fault {fault}"), 0, options="--trace none")
                    results.append((self.summary()["operations"], self.summary()["metrics"]))
                self.assertEqual(*results, (fault, written))

    def test_timeout_tunnel_replaces_that_of_the_server_only_for_tcp(self):
        text = BACKEND.format("timeout tunnel 9s")
        self.assertEqual([self.config(each)["per_try_timeout"]
                          for each in (text, text.replace("mode http", "mode tcp"))], ["1s", "9s"])

    def test_nginx_keeps_connections_only_if_the_location_lets_it(self):
        outer = ("proxy_http_version 1.1; proxy_set_header Connection '';\n"
                 "map $http_upgrade $connection_upgrade { default upgrade; '' close; }\n"
                 "map $http_upgrade $kept { default upgrade; '' ''; }\n")
        for upstream, location, keeps in [
                ("least_conn; keepalive 8;", "", True), ("keepalive 8; least_conn;", "", False),
                ("keepalive 8;", "proxy_set_header Connection $kept;", True),
                ("keepalive 8;", "proxy_set_header Host $host;", False),
                ("keepalive 8;", "proxy_set_header Connection $connection_upgrade;", False)]:
            config = self.config("http {\n" + outer + UPSTREAM.format(upstream, location) + "}")
            self.assertEqual("keepalive" in config, keeps, upstream + location)

    def test_nginx_finds_includes_by_pattern_and_upstreams_in_any_case(self):
        config = self.config(
            "# configuration file /n/nginx.conf:\nupstream u { server 10.0.0.1; }\n"
            "server { location / { proxy_pass http://U; include s/*/[0-9]?.conf; } }\n"
            "# configuration file /n/s/a/10.conf:\nproxy_read_timeout 7s;\n")
        self.assertEqual(config["per_try_timeout"], "7s")

    def test_envoy_takes_the_main_route_and_the_defaults_of_its_api(self):
        def config(host=None, **cluster):
            hosts = [{"endpoint": {"address": {"socket_address": {
                "address": f"10.0.0.{n}", "port_value": 80}}}} for n in (1, 2)]
            hosts[0].update(host or {})
            routes = [{"match": {"path": "/up"}, "route": {"cluster": "c", "timeout": "1s"}},
                      {"match": {"prefix": "/"}, "route": {"cluster": "c", "timeout": "8s"}}]
            return self.config(json.dumps({"resources": [
                {"virtual_hosts": [{"routes": routes}]},
                {"name": "c", "load_assignment": {"endpoints": [{"lb_endpoints": hosts}]},
                 **cluster}]}))

        self.assertEqual(config()["timeout"], "8s")
        self.assertEqual(
            config(common_http_protocol_options={"idle_timeout": "2s"})["keepalive_timeout"], "2s")
        self.assertEqual(config(circuit_breakers={"thresholds": [{"max_connections": 1024}]}),
                         config())
        for status in "unhealthy", 3:
            self.assertEqual(config({"health_status": status})["disabled"], [2])
        self.assertEqual(config(circuit_breakers={"thresholds": [{"retry_budget": {}}]})
                         ["retry_budget"], {"share": {"percent": "20%", "min_concurrency": 3}})
        self.assertEqual(config(outlier_detection={"enforcing_failure_percentage": 100})
                         ["outlier"]["failure_share"], "85%")
