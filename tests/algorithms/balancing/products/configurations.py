"""Draws whole files of HAProxy and nginx, with each directive at any level at which it may stand.

The directives are those that the manuals have for upstreams, timeouts, retries, checks, limits and
connections, whether the model has them or not. A directive may stand at several levels at once.
"""
import collections
import random

from differential import Chance

# A row has the levels, the odds of standing at each, and the forms.
HAPROXY = [
    ("defaults backend", .4, "balance roundrobin|balance leastconn|balance static-rr|balance uri|"
                             "balance first|balance random|balance random(1)|balance uri whole"),
    ("defaults backend", .1, "hash-type consistent|hash-type map-based djb2"),
    ("defaults backend", .6, "timeout connect 300ms|timeout connect 1500|timeout connect 4s"),
    ("defaults backend", .6, "timeout server 700ms|timeout server 2s|timeout server 10s"),
    ("defaults backend", .15, "timeout queue 1s|timeout queue 5s|timeout queue 0"),
    ("defaults backend", .08, "timeout check 3s|timeout check 5s"),
    ("defaults backend", .08, "timeout tunnel 1h|timeout server-fin 1s|timeout tarpit 1s"),
    ("defaults frontend", .4, "timeout client 500ms|timeout client 30s"),
    ("defaults frontend backend", .08, "timeout http-request 1s|timeout http-keep-alive 1s"),
    ("defaults backend", .3, "retries 0|retries 1|retries 3|retries 5"),
    ("defaults backend", .3, "option redispatch|option redispatch|no option redispatch|"
                             "option redispatch -1|option redispatch 0"),
    ("defaults backend", .02, "option redispatch 1|option redispatch 2"),
    ("defaults backend", .15, "retry-on all-retryable-errors|retry-on none|retry-on conn-failure|"
                              "retry-on conn-failure response-timeout|retry-on empty-response 503|"
                              "retry-on conn-failure 500 502"),
    ("defaults backend", .3, "option httpchk|option httpchk GET /health|option tcp-check"),
    ("backend", .15, "http-check expect status 200|http-check expect ! rstatus ^5|"
                     "http-check expect status 200-399"),
    ("backend", .02, "http-check expect status 200-599|http-check disable-on-404"),
    ("defaults backend", .1, "option allbackups|no option allbackups"),
    ("defaults backend", .12, "http-reuse never|http-reuse safe|http-reuse always"),
    ("defaults frontend backend", .06, "option http-keep-alive|option http-server-close|"
                                       "option httpclose"),
    ("defaults backend", .06, "option abortonclose|option srvtcpka|fullconn 100"),
    ("global defaults frontend", .12, "maxconn 20|maxconn 400"),
    ("global", .1, "spread-checks 5"),
    ("defaults frontend", .015, "rate-limit sessions 10|backlog 10"),
    ("defaults backend", .015, "cookie ID insert|option prefer-last-server"),
    ("default-server servers", .5, "check"),
    ("default-server servers", .5, "inter 500ms|inter 1s|inter 2s"),
    ("default-server servers", .2, "fall 1|fall 2|fall 3|fall 5"),
    ("default-server servers", .15, "rise 1|rise 2|rise 3"),
    ("default-server servers", .08, "fastinter 200ms|downinter 3s"),
    ("default-server servers", .06, "slowstart 4s|on-marked-down shutdown-sessions"),
    ("default-server servers", .04,
     "observe layer4 error-limit 3|observe layer7 on-error mark-down"),
    ("default-server servers", .12, "maxconn 0|maxconn 2|maxconn 5|maxconn 2 maxqueue 4"),
    ("default-server servers", .015, "minconn 1|on-marked-up shutdown-backup-sessions"),
    ("first-server", .03, "fall 1|maxconn 2|no-check")]

LOCATIONS = "http server location"
NGINX = [
    ("upstream", .6, "least_conn|random|random two|hash $uri|hash $uri consistent"),
    ("upstream", .2, "zone pool 64k"),
    ("upstream-end", .3, "keepalive 2|keepalive 16"),
    ("upstream-end", .1, "keepalive_timeout 1s|keepalive_requests 1000|keepalive_time 1h"),
    (LOCATIONS, .2, "proxy_http_version 1.1|proxy_http_version 1.1|proxy_http_version 1.0"),
    (LOCATIONS, .25, 'proxy_set_header Connection ""|proxy_set_header Host $host'),
    (LOCATIONS, .35,
     "proxy_connect_timeout 300ms|proxy_connect_timeout 2|proxy_connect_timeout 60s"),
    (LOCATIONS, .4, "proxy_read_timeout 700ms|proxy_read_timeout 2s|proxy_read_timeout 1m"),
    (LOCATIONS, .1, "proxy_send_timeout 500ms|send_timeout 1s|keepalive_timeout 1s"),
    (LOCATIONS, .2, "|".join("proxy_next_upstream " + each for each in [
        "off", "error", "timeout", "error timeout", "error timeout http_503",
        "error http_500 http_502", "error timeout non_idempotent", "http_503 non_idempotent"])),
    (LOCATIONS, .12, "proxy_next_upstream_tries 0|proxy_next_upstream_tries 1|"
                     "proxy_next_upstream_tries 2"),
    (LOCATIONS, .1, "proxy_next_upstream_timeout 0|proxy_next_upstream_timeout 1s"),
    (LOCATIONS, .06, "limit_req zone=all|limit_req zone=all burst=10 nodelay|limit_conn open 5"),
    (LOCATIONS, .02, "limit_req zone=all burst=10|limit_req zone=each burst=10 nodelay"),
    (LOCATIONS, .08, "proxy_buffering off|proxy_socket_keepalive on|proxy_ignore_client_abort on"),
    (LOCATIONS, .01, "proxy_request_buffering off"),
    ("other-location", .5, "proxy_read_timeout 100ms|proxy_next_upstream off"),
    ("events", .25, "worker_connections 40|worker_connections 512|worker_connections 1024"),
    ("servers", .6, "max_fails=0|max_fails=1|max_fails=3"),
    ("servers", .3, "fail_timeout=2s|fail_timeout=5s|fail_timeout=10s"),
    ("servers", .15, "max_conns=0|max_conns=2|max_conns=5"),
    ("first-server", .04, "max_fails=2|max_conns=3")]


def draw_lines(table, seed):
    """Returns the lines of each level."""
    chance, roll = Chance(seed), random.Random(~seed).random
    lines = collections.defaultdict(list)
    for levels, odds, forms in table:
        for level in levels.split():
            if roll() < odds:
                lines[level].append(chance.one(*forms.split("|")))
    return lines


def parameters(lines, number, weights, backups):
    own = [*lines["servers"], *lines["first-server"] * (number == 1)]
    return " ".join(own + ["backup"] * (number > len(weights) - backups))


def haproxy_file(seed, weights, backups):
    lines = draw_lines(HAPROXY, seed)
    shared = ["default-server " + " ".join(lines["default-server"])] * bool(lines["default-server"])
    lines["defaults" if seed % 2 else "backend"] += shared
    entrance = ["bind @0", *lines["frontend"]]
    proxy = (["listen pool", *entrance] if seed % 3 == 0 else
             ["frontend front", *entrance, "default_backend pool", "backend pool"])
    servers = [f"server s{n} @{n} weight {weight} {parameters(lines, n, weights, backups)}"
               for n, weight in enumerate(weights, 1)]
    return "\n".join(["global", "nbthread 1", "noreuseport", *lines["global"], "defaults",
                      "mode http", *lines["defaults"], *proxy, *lines["backend"], *servers, ""])


def nginx_file(seed, weights, backups):
    lines = draw_lines(NGINX, seed)
    servers = [f"server @{n} weight={weight} {parameters(lines, n, weights, backups)}"
               for n, weight in enumerate(weights, 1)]
    paths = [f"{name}_temp_path {name}"
             for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")]
    zones = ["limit_req_zone $server_port zone=all:1m rate=18r/s",
             "limit_req_zone $binary_remote_addr zone=each:1m rate=18r/s",
             "limit_conn_zone $server_port zone=open:1m"]

    def block(head, directives, *blocks):
        return "\n".join([head + " {", *(each + ";" for each in directives), *blocks, "}"])

    locations = [block(f"location {path}", ["proxy_pass http://pool", *lines[level]])
                 for path, level in [("/other", "other-location"), ("/", "location")]]
    return "\n".join([
        "daemon off; master_process off; pid pid; error_log stderr emerg;",
        block("events", lines["events"]),
        block("http", ["access_log off", *paths, *zones, *lines["http"]],
              block("upstream pool", [*lines["upstream"], *servers, *lines["upstream-end"]]),
              block("server", ["listen @0", *lines["server"]], *locations)), ""])
