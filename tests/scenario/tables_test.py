"""A table gives the same requests however it was saved, or an error that names the cause."""
import csv
import datetime
import io
import json
import random

import pytest

import simulator

START = datetime.datetime(2025, 1, 31, 12, tzinfo=datetime.timezone.utc)
EPOCH_MS = int(START.timestamp()) * 1000
NANOSECONDS = {"ns": 1, "us": 10**3, "ms": 10**6, "s": 10**9}
KEYS = ["/a", "#general", "x, y", "b;c", "café", 'say "hi"']


def nanoseconds(text):
    digits = text.rstrip("nums")
    return round(float(digits) * NANOSECONDS[text[len(digits):]])


def scenario_for(folder, text, name):
    (folder / "r.txt").write_bytes(text if isinstance(text, bytes) else text.encode())
    (folder / "s.json").write_text(json.dumps({
        "nodes": {"e": {"algorithm": "endpoint"}}, "workload": {"arrivals": {"replay": name}}}))


def played(folder, text, name="r.txt"):
    """Returns the time and the service time of each request in microseconds, and its key."""
    scenario_for(folder, text, name)
    simulator.ballast("run", "s.json", "--trace", "none", "--out", "out", code=(0, 2))
    workload = json.loads((folder / "out/scenario.resolved.json").read_text())["workload"]
    return [(nanoseconds(each["at"]) // 1000, nanoseconds(each["service"]) // 1000,
             workload["key_names"][each["key"]])
            for each in workload["arrivals"]["replay"]["requests"]]


def errors(folder, text, name="r.txt"):
    scenario_for(folder, text, name)
    done = simulator.ballast("validate", "s.json", "--json", code=65)
    return json.loads(done.stdout)["files"][0]["errors"]


def date_of(microseconds):
    return START + datetime.timedelta(microseconds=microseconds)


def saved(rows, draw):
    """Writes the rows in one of the ways in which people and spreadsheets do."""
    separator = draw.choice([",", ";", "\t", None])  # JSON Lines have none.
    point = "," if separator == ";" else "."
    at_heading, at = draw.choice([
        ("at", lambda us: f"{us}us"), ("At (ms)", lambda us: str(us // 1000)),
        ("AT_MS", lambda us: str(EPOCH_MS + us // 1000)),
        ("AT", lambda us: f"{EPOCH_MS / 1000 + us / 1e6:.4f}".replace(".", point)),
        (" at ", lambda us: date_of(us).isoformat(timespec="milliseconds")),
        ("at", lambda us: date_of(us).strftime(f"%Y/%m/%d %H:%M:%S{point}%f UTC"))])
    service_heading, service = draw.choice([
        ("service", lambda us: f"{us} µs"), ("service_ns", lambda us: str(us * 1000)),
        ("Service [ms]", lambda us: str(us / 1000).replace(".", point)),
        ("service seconds", lambda us: f"{us / 1e6:.6e}".replace(".", point))])
    table = [[at_heading, service_heading, "Key", "remark"]]
    table += [[at(a), service(s), key, draw.choice(["", 'a "b"', "two\nlines"])]
              for a, s, key in rows]
    if separator is None:
        return "".join(json.dumps(dict(zip(table[0], row))) + "\n" for row in table[1:])
    order = draw.sample(range(4), 4)
    table = [[row[i] for i in order] for row in table]
    table.insert(draw.randrange(1, len(table) + 1), [""] * 4)
    if draw.random() < 0.5:
        table.insert(0, ["Load test, March", "", "", ""])
    out = io.StringIO(newline="")
    csv.writer(out, delimiter=separator, lineterminator=draw.choice(["\n", "\r\n"]),
               quoting=draw.choice([csv.QUOTE_MINIMAL, csv.QUOTE_ALL])).writerows(table)
    text = out.getvalue()
    if draw.random() < 0.2:
        text = text.replace("\r\n", "\r")
    return draw.choice(["", "\ufeff"]) + text


@pytest.mark.parametrize("seed", range(30))
def test_each_way_of_saving_gives_the_same_requests(seed, folder):
    draw = random.Random(seed)
    times = [0, *sorted(draw.sample(range(1, 3000), 5))]
    rows = [(ms * 1000, draw.randrange(1, 90_000), draw.choice(KEYS)) for ms in times]
    assert played(folder, saved(rows, draw)) == rows


def lines_of(objects):
    return "".join(json.dumps(each) + "\n" for each in objects)


def iso(microseconds):
    return date_of(microseconds).isoformat(timespec="microseconds")


REQUESTS = [(0, 25_000, "/a"), (500_000, 18_400, "/b"), (1_250_000, 7_000, "/a")]
TOOLS = {
    "k6 json": lines_of([{"type": "Metric", "data": {"name": "vus"}, "metric": "vus"}, *(
        {"metric": metric, "type": "Point",
         "data": {"time": iso(at + took), "value": took / 1000,
                  "tags": {"name": "http://h" + path}}}
        for at, took, path in REQUESTS for metric in ("http_reqs", "http_req_duration"))]),
    "k6 csv": "metric_name,timestamp,metric_value,name\n" + "".join(
        f"{metric},{EPOCH_MS * 1000 + at + took},{took / 1000},http://h{path}\n"
        for at, took, path in REQUESTS for metric in ("http_req_duration", "http_req_waiting")),
    "jmeter": "timeStamp,elapsed,label,responseCode\n" + "".join(
        f"{EPOCH_MS + at // 1000},{took / 1000},{path},200\n" for at, took, path in REQUESTS),
    "vegeta json": lines_of({"seq": 0, "code": 200, "timestamp": iso(at), "latency": took * 1000,
                             "url": "http://h" + path} for at, took, path in REQUESTS),
    "vegeta csv": "".join(f"{EPOCH_MS * 10**6 + at * 1000},200,{took * 1000},0,2,,b2s=,,0,GET,"
                          f"http://h{path},\n" for at, took, path in REQUESTS),
    "caddy": lines_of([{"ts": EPOCH_MS / 1000, "msg": "serving"}, *(
        {"ts": (EPOCH_MS * 1000 + at + took) / 1e6, "msg": "handled request",
         "request": {"uri": path + "?q"}, "duration": took / 1e6} for at, took, path in REQUESTS)]),
    "traefik": lines_of({"StartUTC": iso(at), "Duration": 10**8, "OriginDuration": took * 1000,
                         "DownstreamStatus": 200, "RequestPath": path}
                        for at, took, path in REQUESTS),
}


@pytest.mark.parametrize("tool", TOOLS)
def test_the_format_of_a_tool_gives_its_unit(tool, folder):
    assert played(folder, TOOLS[tool]) == REQUESTS


@pytest.mark.needs("proxies")
def test_the_error_for_a_missing_unit_has_the_words_that_mend_it(folder):
    log = lines_of({"timestamp": iso(at + took), "uri": path, "latency": took / 1000}
                   for at, took, path in REQUESTS)
    error, = errors(folder, log)
    name, = [each for each in error["message"].split('"') if each.startswith("r.txt#")]
    assert played(folder, log, name) == REQUESTS


def test_an_error_shows_the_first_rows_without_their_texts(folder):
    error, = errors(folder, "Load test\nstarted,took,user\n0.5,18.4,ann\n0.7,25,bob\n0.9,77,eve\n")
    assert all(each in error["message"] for each in ("took | user", "0.5 | 18.4", "0.7 | 25"))
    assert "ann" not in error["message"] and "77" not in error["message"]
    error, = errors(folder, "login,hunter2\nadmin,xyzzy\n")
    assert "hunter2" not in error["message"]


PROXIES = {
    "caddy": lambda second, status, server, ms: json.dumps({
        "ts": EPOCH_MS / 1000 + second + ms / 1000, "msg": "handled request", "status": status,
        "request": {"uri": "/a"}, "duration": ms / 1000 if server else 0}),
    "traefik": lambda second, status, server, ms: json.dumps({
        "StartUTC": iso(second * 10**6), "Duration": 10**9, "DownstreamStatus": status,
        "OriginDuration": ms * 10**6 if server else 0, "RequestPath": "/a"}),
    "traefik common": lambda second, status, server, ms: (
        f'10.0.0.9 - - [31/Jan/2025:12:00:0{second} +0000] "GET /a HTTP/1.1" {status} 0 "-" "-" '
        f'{second} "r@file" "{server or "-"}" {ms}ms')}


@pytest.mark.needs("proxies")
@pytest.mark.parametrize("proxy", PROXIES)
def test_a_proxys_own_answer_is_no_time_of_a_server(proxy, folder):
    server = "http://10.0.0.1:80"
    lines = [(0, 200, server, 125), (1, 504, server, 875), (2, 404, None, 1)]
    scenario_for(folder, "".join(PROXIES[proxy](*each) + "\n" for each in lines), "r.txt")
    simulator.ballast("run", "s.json", "--trace", "none", "--out", "out", code=(0, 2))
    workload = json.loads((folder / "out/scenario.resolved.json").read_text())["workload"]
    requests = workload["arrivals"]["replay"]["requests"]
    assert [each.get("service") for each in requests] == ["125ms", None]


@pytest.mark.parametrize("title", ["Round trips, in May", "Round trips, in ms, May", "a;b"])
def test_a_title_above_a_matrix_may_have_separators(title, folder):
    (folder / "s.json").write_text(json.dumps({
        "nodes": {"e": {"algorithm": "endpoint", "count": 2}},
        "network": {"round_trips": "r.csv",
                    "zones": [{"name": "east", "nodes": [1]}, {"name": "west", "nodes": [2]}]}}))
    resolved = []
    for above in ("", title + "\n"):
        (folder / "r.csv").write_text(above + "from,east,west\neast,1,60\nwest,62,1\n")
        simulator.ballast("run", "s.json", "--trace", "none", "--out", "out", code=(0, 2))
        resolved.append(json.loads((folder / "out/scenario.resolved.json").read_text())["network"])
    assert resolved[0] == resolved[1]


@pytest.mark.parametrize("text, code", [
    ("at,service\n" + "1s,40\n" * 200, "wrong_value"),
    ("at,service\n" + "1s\n" * 200, "syntax"),
    ("at\tservice_ms\n1s\t1,250\n", "wrong_value"),
    ("at;service_ms\n1s;1.250\n", "wrong_value"),
    ("at\n172800000000000\n", "wrong_value"),
    # A monotonic clock after 20 days of uptime looks like microseconds since 1970.
    ("at\n1728000000000000\n", "wrong_value"),
    ("at_ms\n1.73832E+12\n", "wrong_value"),
    ("at,service\n0s,1ms\n#N/A,2ms\n", "wrong_value"),
    ('at\tkey\n0s\t"a\n1s\t5" disk\n', "syntax"),
    ("at\n2025-02-31T12:00:00Z\n", "wrong_value"),
    ("at,At\n1s,2s\n", "duplicate"),
    ("at,service\n1s,4ms\n".encode("utf-16"), "syntax")], ids=range(12))
def test_one_mistake_is_one_error(text, code, folder):
    assert [each["code"] for each in errors(folder, text)] == [code]


def test_named_columns_do_not_open_a_way_out_of_the_folder(folder):
    (folder / "inner").mkdir()
    scenario_for(folder / "inner", "", "link.csv#at=t")
    (folder / "private.csv").write_text("t\n1s\n")
    (folder / "inner/link.csv").symlink_to("../private.csv")
    done = simulator.ballast("validate", "inner/s.json", "--json", code=65)
    assert json.loads(done.stdout)["files"][0]["errors"][0]["code"] == "not_allowed"
