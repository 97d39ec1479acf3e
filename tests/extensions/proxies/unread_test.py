"""An import reports whatever it does not read, and it reads Envoy's local rate limit."""
import copy
import json
import pathlib
import re

import pytest

from simulator import ballast

UNKNOWN = "zzzzzz"

HAPROXY = """\
global
  log stdout local0
defaults base
  mode http
defaults quick from base
  timeout connect 1s
frontend www
  bind :80 ssl crt secret alpn h2
  stats auth admin:secret
  default_backend app
backend app
  option httpchk
  http-check expect status 200
  default-server check inter 1s
  server a 10.0.0.1:80 ssl verify none
  server b 10.0.0.2:80 weight 2
"""

NGINX = """\
# configuration file /nginx.conf:
user www;
events { worker_connections 512; }
http {
  proxy_read_timeout 9s;
  upstream app { least_conn; server 10.0.0.1; }
  include site.conf;
}
# configuration file /site.conf:
server {
  listen 80;
  location /a { location /a/b { proxy_set_header Authorization secret; proxy_pass http://app; } }
}
"""

LIMITER = "envoy.filters.http.local_ratelimit"


def limit(tokens=20, **more):
    return {"token_bucket": {"max_tokens": 2 * tokens, "tokens_per_fill": tokens,
                             "fill_interval": "1s"},
            "filter_enabled": {"default_value": {"numerator": 100}},
            "filter_enforced": {"default_value": {"numerator": 100}}, **more}


def envoy(of_filter, of_host=None, of_route=None, rds=False, more_filters=()):
    """Returns a configuration with these rate limits. With `rds`, its routes stand apart."""
    def override(config):
        return {"typed_per_filter_config": {LIMITER: config}} if config else {}

    retries = {"retry_on": "reset", "retry_back_off": {"base_interval": "1s"},
               "retry_host_predicate": [{"name": "previous_hosts", "typed_config": {}}]}
    route = {"route": {"cluster": "app", "retry_policy": retries}, **override(of_route)}
    table = {"name": "table", "virtual_hosts": [{"routes": [route], **override(of_host)}]}
    manager = {"http_filters": [*more_filters, {"name": LIMITER, "typed_config": of_filter},
                                {"name": "envoy.filters.http.router", "typed_config": {}}],
               **({"rds": {"route_config_name": "table"}} if rds else {"route_config": table})}
    host = {"endpoint": {"address": {"socket_address": {"address": "10.0.0.1", "port_value": 80}}}}
    cluster = {"name": "app", "type": "STATIC", "outlier_detection": {},
               "health_checks": [{"interval": "1s", "http_health_check": {"path": "/secret"}}],
               "circuit_breakers": {"thresholds": [{"priority": "DEFAULT", "max_requests": 99}]},
               "common_lb_config": {"healthy_panic_threshold": {"value": 10}},
               "load_assignment": {"endpoints": [{"lb_endpoints": [host]}]}}
    listener = {"filter_chains": [{"filters": [{"typed_config": manager}]}]}
    return {"static_resources": {"listeners": [listener], "clusters": [cluster]},
            **({"configs": [table]} if rds else {})}


def as_yaml(value, indent=""):
    """Writes block style, in which an element of a list has the position of its first key."""
    inner = indent + "  "
    if value and isinstance(value, dict):
        return "".join(f"\n{indent}{key}: {as_yaml(each, inner)}" for key, each in value.items())
    if value and isinstance(value, list):
        return "".join(f"\n{indent}- {as_yaml(each, inner).lstrip()}" for each in value)
    return json.dumps(value)


def with_unknown_key(value):
    """Yields a copy of the value for each of its objects, in which that has an unknown key."""
    if isinstance(value, dict):
        yield {UNKNOWN: "secret", **value}
    if isinstance(value, (dict, list)):
        for key in value if isinstance(value, dict) else range(len(value)):
            for changed in with_unknown_key(value[key]):
                whole = copy.copy(value)
                whole[key] = changed
                yield whole


def with_cluster(**settings):
    configuration = envoy(limit())
    configuration["static_resources"]["clusters"][0] |= settings
    return configuration


def inserted(text, after, words):
    return [text[:match.end()] + words + text[match.end():] for match in re.finditer(after, text)]


def imported(text):
    """Returns the ignored directives, and the balancer's options after those are accepted."""
    pathlib.Path("proxy").write_text(text)
    path = pathlib.Path("scenario.json")
    path.unlink(missing_ok=True)
    words = "import", "proxy", "--backend", "app", "--json"
    first = ballast(*words, code=(0, 2))
    errors = json.loads(first.stdout).get("errors", [])
    assert first.returncode == 2 * bool(errors) and path.exists() != bool(errors)
    accepted = [f"--accept={each['suggestion']}" for each in errors]
    said = ballast(*words, *accepted).stdout if errors else first.stdout
    assert "secret" not in said + first.stderr + path.read_text()
    scenario = json.loads(re.sub(r"// .*", "", path.read_text()))
    warnings = [each for each in json.loads(said)["directives"] if each["matters"]]
    assert len(scenario.get("caveats", [])) == len(warnings)
    ignored = [each for each in warnings if each["fate"] == "ignored"]
    assert len(ignored) == len(errors)
    return ignored, scenario["nodes"]["balancer"]["config"]


CHANGED_FILES = {
    "haproxy keyword": inserted(HAPROXY, "\n", f"{UNKNOWN} secret\n"),
    "haproxy option": inserted(HAPROXY, "\n", f"option {UNKNOWN}\n"),
    "haproxy parameter": inserted(HAPROXY, r"default-server|:80|ssl|none|h2", f" {UNKNOWN} 5"),
    "nginx directive": inserted(NGINX, "[;{}]", f" {UNKNOWN} secret;"),
    "nginx block": inserted(NGINX, "[;{}]", f" {UNKNOWN} {{ a secret; }}"),
    "envoy json": [json.dumps(each, indent=1) for each in with_unknown_key(envoy(limit()))],
    "envoy yaml": [as_yaml(each) for each in with_unknown_key(envoy(None, of_route=limit()))],
    "envoy only key": [write(with_cluster(**setting)) for write in (as_yaml, json.dumps)
                       for setting in ({"health_checks": [{UNKNOWN: 1}]},
                                       {"circuit_breakers": {"thresholds": [{UNKNOWN: 1}]}})],
    "envoy filter": [as_yaml(envoy(limit(), rds=rds, more_filters=[{"name": UNKNOWN}]))
                     for rds in (False, True)],
}


@pytest.mark.parametrize("kind", CHANGED_FILES)
def test_an_unknown_setting_is_reported_wherever_it_stands(kind):
    assert CHANGED_FILES[kind]
    for text in CHANGED_FILES[kind]:
        line = text.partition(UNKNOWN)[0].count("\n") + 1
        warnings, _ = imported(text)
        assert [(each["line"], each["fate"]) for each in warnings if UNKNOWN in each["text"]] == [
            (line, "ignored")], text
        assert len(warnings) == 1, text


UPSTREAM = "upstream app {{ {} server 10.0.0.1; }} server {{ {} }}"


@pytest.mark.parametrize("text, names", [
    (HAPROXY + " balance uri\n http-request set-path /x\n", ["http-request set-path"]),
    (HAPROXY + " http-request set-path /x\n no option persist\n rate-limit sessions 0\n", []),
    (HAPROXY.replace("  default_b", " acl few nbsrv(app) lt 2\n use_backend z if few\n default_b"),
     ["use_backend"]),
    (HAPROXY.replace("  option httpchk\n", "").replace("mode http", "mode http\n option httpchk"),
     ["http-check"]),
    (HAPROXY.replace("option httpchk", "option tcp-check"), []),
    (HAPROXY + " balance uri\n option redispatch 0\n", ["option redispatch"]),
    (HAPROXY.replace("weight 2", "fall 3 rise 2 maxqueue 0 minconn 0"), []),
    (HAPROXY.replace("weight 2", f"{UNKNOWN} secret"), [f"server {UNKNOWN}"]),
    (UPSTREAM.format("hash $uri;", "location / { rewrite ^ /x break; proxy_pass http://app; }"),
     ["rewrite"]),
    (UPSTREAM.format("", "location /a { proxy_pass http://app; } "
                         "location / { proxy_pass http://$b; }"),
     ["proxy_pass"]),
    (UPSTREAM.format("", "location / { include modules/a.conf; proxy_pass http://app; }"),
     ["include modules/a.conf"]),
    (UPSTREAM.format("", "location / { rewrite ^ /b last; proxy_pass http://app; } location /b {}"),
     ["rewrite"]),
    (UPSTREAM.format("", "location / { error_page 503 /again; proxy_pass http://app; }"),
     ["error_page"]),
    (UPSTREAM.format("", "location / { error_page 503 /e; proxy_pass http://app; } location /e {}"),
     []),
    (UPSTREAM.format("", "location / { try_files $uri @a; limit_req zone=z; } "
                         "location @a { proxy_pass http://app; }"), ["limit_req"]),
    (UPSTREAM.format("keepalive_time 1s;", "listen 81 backlog=1; "
                                           "location / { proxy_pass http://app; }"),
     ["keepalive_time", "listen backlog"]),
    (HAPROXY + " http-request redirect location http://b if { nbsrv lt 2 }\n", ["redirect"]),
    (HAPROXY.replace("weight 2", "addr 10.9.9.9"), ["server addr"]),
    (json.dumps(with_cluster(type="ORIGINAL_DST")), ["clusters.type"]),
    (json.dumps(envoy(limit(), more_filters=[{"name": "envoy.filters.http.cors"}])), [])],
    ids=range(20))
def test_whether_a_directive_is_harmless_may_depend_on_others(text, names):
    assert [each["text"] for each in imported(text)[0]] == names


def test_the_settings_of_another_backend_are_no_caveats():
    clusters = envoy(limit())
    clusters["static_resources"]["clusters"].append({"name": "b", "hosts": [], UNKNOWN: 1})
    for text in (f"{HAPROXY}backend b\n {UNKNOWN}\n", f"{NGINX}server {{ {UNKNOWN}; }}",
                 as_yaml(clusters)):
        assert imported(text)[0] == []


@pytest.mark.parametrize("rds", [False, True])
def test_the_most_specific_rate_limit_holds(rds):
    for tokens in [20], [20, 30], [20, 30, 40]:
        warnings, config = imported(as_yaml(envoy(*map(limit, tokens), rds=rds)))
        assert warnings == []
        assert config["rate_limit"] == {"rate": f"{tokens[-1]}/s", "burst": 2 * tokens[-1]}


@pytest.mark.parametrize("change, caveats", [
    ({"filter_enabled": None}, 0),
    ({"filter_enforced": None}, 0),
    ({"filter_enforced": {"default_value": {"numerator": 100, "denominator": "MILLION"}}}, 1),
    ({"local_rate_limit_per_downstream_connection": True}, 1)])
def test_a_bucket_that_not_all_requests_use_is_no_rate_limit(change, caveats):
    warnings, config = imported(as_yaml(envoy(limit(**change))))
    assert (len(warnings), config.get("rate_limit")) == (caveats, None)
