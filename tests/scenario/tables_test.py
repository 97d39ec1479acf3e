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
def test_the_prefix_of_syslog_hides_no_format(folder):
    lines = TOOLS["caddy"].splitlines(keepends=True)
    prefixed = "".join("Jan 31 12:00:00 web caddy[812]: " + each for each in lines)
    assert played(folder, prefixed) == REQUESTS
    errors(folder, '{"at": "1s"}\n// {"at": "2s"}\n')


def test_the_error_for_a_missing_unit_has_the_words_that_mend_it(folder):
    log = lines_of({"timestamp": iso(at + took), "uri": path, "latency": took / 1000}
                   for at, took, path in REQUESTS)
    error, = errors(folder, log)
    name, = [each for each in error["message"].split('"') if each.startswith("r.txt#")]
    assert played(folder, log, name) == REQUESTS


@pytest.mark.parametrize("stamp", ["Total", "03/02/2026 10:00:00 AM", "1.77245E+12"])
def test_an_error_offers_a_unit_only_where_one_helps(stamp, folder):
    error, = errors(folder, f"at,service_ms\n{stamp},20\n")
    assert "#at=" not in error["message"]


def test_advice_keeps_the_columns_that_are_named(folder):
    text = f"timestamp,took\n{EPOCH_MS // 1000}.5,20\n{EPOCH_MS // 1000 + 1}.5,30\n"
    error, = errors(folder, text, "r.txt#at=timestamp,service=took")
    assert '"r.txt#at=timestamp,service=took:ms"' in error["message"]


def test_a_row_of_totals_is_no_request(folder):
    error, = errors(folder, "row,at,service\n1,1s,20ms\n2,2s,20ms\nTotal,3s,40ms\n")
    assert error["line"] == 4
    for text in ("row,at,service\nSum:,3s,40ms\n1,1s,20ms\n2,2s,20ms\n",
                 "key,at,service\na,1s,20ms\nb,2s,20ms\ntotal,3s,40ms\n",
                 "key,at,service\n/a,1s,20ms\n/a Total,1s,20ms\n/b,2s,20ms\n",
                 "at,service,note\n1s,20ms,\n2s,20ms,\n2s,20ms,Max\n"):
        assert [each["code"] for each in errors(folder, text)] == ["wrong_value"]
    for label in ("Average", "Sum", "total", "Order Count"):
        text = "url,at,service\n/a,1s,2ms\n" + f"{label},1s,2ms\n" * 2
        [error] = errors(folder, text, "r.txt#key=url")
        assert "r.txt#key=url,totals=none" in error["message"]
        assert len(played(folder, text, "r.txt#key=url,totals=none")) == 3


@pytest.mark.parametrize("whole", ["", ".0"])
def test_whole_seconds_are_spread_also_beside_finer_times(whole, folder):
    second = EPOCH_MS // 1000
    stamps = [f"{second}{whole}"] * 4 + [f"{second + 1}{whole}"] * 2
    stamps += [f"{second + 1}.{tenth}" for tenth in range(1, 10)]
    rows = played(folder, "at,service,key\n" + "".join(f"{each},1ms,a\n" for each in stamps))
    assert [row[0] // 1000 for row in rows[:7]] == [0, 250, 500, 750, 1000, 1000, 1100]


def test_a_fine_clock_may_show_a_whole_second_by_chance(folder):
    stamps = [f"{EPOCH_MS / 1000 + tenths / 10:.1f}" for tenths in (0, 0, *range(11, 20))]
    rows = played(folder, "at,service,key\n" + "".join(f"{each},1ms,a\n" for each in stamps))
    assert [row[0] for row in rows[:2]] == [0, 0]


def test_a_line_that_only_announces_a_request_is_none(folder):
    log = lines_of(each for at in (0, 500) for each in (
        {"time": EPOCH_MS + at, "req": {"method": "GET", "url": "/a"}},
        {"time": EPOCH_MS + at + 20, "url": "/a", "responseTime": 20}))
    assert played(folder, log, "r.txt#service=:ms") == [(0, 20_000, "/a"), (500_000, 20_000, "/a")]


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


def notes(folder):
    return [each["code"] for each in json.loads((folder / "out/summary.json").read_text())["notes"]]


def nginx(fields):
    return "".join(f'10.0.0.9 - - [31/Jan/2025:12:00:0{second} +0000] "GET /a HTTP/1.1" 200 6 '
                   f'"-" "curl" {fields}\n' for second in range(2))


def caddy(duration, **headers):
    return {"ts": EPOCH_MS / 1000, "msg": "handled request", "status": 200, "duration": duration,
            "request": {"uri": "/a", "host": "shop"}, "resp_headers": headers}


JMETER = "timeStamp,elapsed,label,responseCode,responseMessage,threadName\n"


@pytest.mark.needs("proxies")
@pytest.mark.parametrize("text, name, services", [
    (nginx("18.400"), "r.txt#service=:ms", [18_400] * 2),
    (nginx("18.4"), "r.txt#service=:ms", [18_400] * 2),
    (lines_of([caddy(58)]), "r.txt#service=:ms", [58_000]),
    (lines_of([caddy(0.0001), caddy(0.05, Via=["1.1 Caddy"])]), "r.txt", [50_000]),
    (lines_of([caddy(0.0001), caddy(0.05, Via=["1.1 Caddy"])]), "r.txt#key=request.host", [50_000]),
    (JMETER + "".join(f"{EPOCH_MS + at},{took},{label},200,OK,t1\n" for at, took, label in [
        (0, 100, "home"), (0, 50, "home-0"), (50, 50, "home-1"), (200, 7, "home-2")]),
     "r.txt", [100_000, 7000]),
    (lines_of([{"time": iso(0), "path": "/a", "duration_ms": 250, "db": {"duration_ms": 3},
                "call": {"url": "/b", "duration_ms": 4}}]), "r.txt", [250_000])], ids=range(7))
def test_a_service_time_is_that_of_the_request_at_its_server(text, name, services, folder):
    assert [service for _, service, _ in played(folder, text, name)] == services


@pytest.mark.needs("proxies")
@pytest.mark.parametrize("text, words", [
    (nginx("0.054 0.054 0.001"), "formats"), (lines_of([caddy(58)]), "#service=:ms"),
    ('{"at": NaN}\n{"at": "1s"}\n', "above the headings"),
    ("0s,4ms\nat,service\n1s,4ms\n", "above the headings")], ids=range(4))
def test_a_doubtful_file_is_refused(text, words, folder):
    [error] = errors(folder, text)
    assert words in error["message"]


@pytest.mark.needs("proxies")
def test_a_line_that_misses_the_given_format_is_not_read_by_the_usual_order(folder):
    mistyped = '$remote_addr - $_ [$time_local] "$request" $status $_ $_ $_ $urt;$request_time'
    replay = {"requests": "r.txt", "formats": [mistyped]}
    [error] = errors(folder, nginx("0.040 0.045"), replay)
    assert "no line fits the replay's formats" in error["message"]
    assert len(played(folder, nginx("0.040;0.045") * 2 + nginx("0.040"), replay)) == 4


@pytest.mark.parametrize("text, note", [
    (f"1,5,a,200,OK,t1\n{JMETER}{EPOCH_MS},5,a,200,OK,t1\n", "log_lines_skipped"),
    ("key,at,service\n# general,0s,1ms\nbob,1s,1ms\n", "rows_commented_out")], ids=range(2))
def test_no_row_is_left_out_in_silence(text, note, folder):
    assert len(played(folder, text)) == 1
    assert note in notes(folder)


def delay_between_zones(folder, text, code=(0, 2)):
    (folder / "r.csv").write_bytes(text if isinstance(text, bytes) else text.encode())
    (folder / "s.json").write_text(json.dumps({
        "duration": "1ms", "nodes": {"e": {"algorithm": "endpoint", "count": 2}},
        "network": {"round_trips": "r.csv",
                    "zones": [{"name": "east", "nodes": [1]}, {"name": "west", "nodes": [2]}]}}))
    simulator.ballast("run", "s.json", "--trace", "none", "--out", "out", code=code)
    if code != 65:
        network = json.loads((folder / "out/scenario.resolved.json").read_text())["network"]
        return network["zone_latency"][-1]["latency"]


@pytest.mark.parametrize("beginning, number", [
    ("avg_us", 62_000), ("from/to (µs)", 62_000), ("RTT (US)", 62_000), ("avg(s)", 0.062),
    ("p50_us", 62_000), ("rtt-us", 62_000), ("RTT us", 62_000), ("RTT (usecs)", 62_000),
    ("Milliseconds between our data centres\nfrom", 62), ("Last week's pings\nfrom", 62),
    ("Round trips in microseconds\nrtt_us", 62_000)])
def test_a_matrix_has_the_unit_that_it_states(beginning, number, folder):
    assert delay_between_zones(folder, f"{beginning},east,west\neast,,{number}\n") == "31ms"


def as_a_spreadsheet(table, draw):
    """Saves a table whose floats may get decimal commas, below a title and among empty rows."""
    separator = draw.choice([",", ";", "\t"])
    spelling = draw.choice(["{}", "{:.6e}"])
    point = "," if separator == ";" else "."
    rows = [[spelling.format(cell).replace(".", point) if isinstance(cell, float) else cell
             for cell in row] for row in table]
    width = len(rows[0])
    rows.insert(draw.randrange(1, len(rows) + 1), [""] * width)
    if draw.random() < 0.5:
        rows.insert(0, ["Measured in May"] + [""] * (width - 1))
    out = io.StringIO(newline="")
    csv.writer(out, delimiter=separator, lineterminator=draw.choice(["\n", "\r\n"]),
               quoting=draw.choice([csv.QUOTE_MINIMAL, csv.QUOTE_ALL])).writerows(rows)
    return draw.choice(["", "\ufeff"]) + out.getvalue()


def in_any_case(headings, draw):
    return [draw.choice([str, str.upper, str.title, " {} ".format])(each) for each in headings]


@pytest.mark.parametrize("seed", range(20))
def test_each_way_of_saving_gives_the_same_round_trip(seed, folder):
    draw = random.Random(seed)
    half = draw.randrange(100, 99_000)
    heading, number = draw.choice([("rtt", half / 500), ("avg", half / 500), ("rtt_us", half * 2.0),
                                   ("rtt (s)", half / 500_000)])
    table = draw.choice([
        [in_any_case(["from", "to", heading, "loss"], draw), ["east", "west", number, 0.5]],
        [[heading, "east", "west"], ["east", "", number], ["west", number, ""]]])
    assert nanoseconds(delay_between_zones(folder, as_a_spreadsheet(table, draw))) == half * 1000


@pytest.mark.parametrize("rows", ["from,east,west\neast,,62", "from,to,rtt\neast,west,62"])
@pytest.mark.parametrize("title", [
    "Latency in us and eu regions", "Average of 60 seconds of ping", "Regions (US)", "Unit: us",
    "Latency(s)", "RTT (us) of pings [ms]", "RTT-µs-p50", "usec_rtt", "RTT in µs—median",
    "RTT in ms for all regions in us", "Median RTT, probe interval (s): 5", "Pings in seconds",
    "Unit: 'us'"])
def test_a_unit_in_a_title_is_not_guessed_to_be_that_of_the_times(title, rows, folder):
    delay_between_zones(folder, f"{title}\n{rows}\n", 65)


def test_pings_may_have_a_column_of_units_but_no_empty_zone(folder):
    assert delay_between_zones(folder, "from,to,rtt,unit\neast,west,62000,us\n") == "31ms"
    delay_between_zones(folder, "from,to,rtt\neast,west,200\n,west,60\n", code=65)


def test_a_remark_that_names_another_unit_leaves_the_unit_in_doubt(folder):
    matrix = "from,east,west\neast,0,62\n"
    delay_between_zones(folder, "# RTT in us\n" + matrix, code=65)
    delay_between_zones(folder, "# round trips in microseconds\n" + matrix, code=65)
    delay_between_zones(folder, matrix + "All times in microseconds,,\n", code=65)
    assert delay_between_zones(folder, "# from us-east-1, in milliseconds\n" + matrix) == "31ms"


def test_zero_between_two_zones_is_no_measurement(folder):
    pings = "from,to,avg\neast,west,0\neast,west,0\n"
    assert delay_between_zones(folder, pings + "east,west,62\n") == "31ms"
    assert delay_between_zones(folder, "from,east,west\neast,0,62\nwest,0,0\n") == "31ms"
    delay_between_zones(folder, pings + "east,east,1\nwest,west,1\n", code=65)


def fitted(folder, text, code=(0, 2)):
    (folder / "m.csv").write_text(text)
    (folder / "s.json").write_text(json.dumps({
        "nodes": {"e": {"algorithm": "endpoint", "config": {"service": "1ms"}}},
        "workload": {"arrivals": {"poisson": "10/s"}}}))
    return simulator.ballast("fit", "s.json", "m.csv", "--requests", "100", "--json", code=code)


@pytest.mark.parametrize("text", [
    "Load test, March\nLoad (req/s),P95 (ms),Failed (%)\n100,18.4,0.5\n",
    "load [/ms];p95_us;failed %\n0,1;18400;0,5\n"])
def test_the_headings_of_fit_give_units(text, folder):
    clean = fitted(folder, "load,p95,failed\n100/s,18.4ms,0.5%\n").stdout
    assert json.loads(fitted(folder, text).stdout)["points"] == json.loads(clean)["points"]


@pytest.mark.parametrize("text", ["clients,throughput (kops/s)\n1,1\n",
                                  "load (1000/s),p95\n0.5,2ms\n",
                                  "clients,throughput,latency\n1,50,20ms\n"])
def test_fit_refuses_a_doubtful_heading(text, folder):
    assert len(json.loads(fitted(folder, text, 65).stdout)["errors"]) == 1


@pytest.mark.parametrize("seed", range(8))
def test_each_way_of_saving_gives_the_same_points(seed, folder):
    draw = random.Random(seed)
    load, p95 = draw.randrange(10, 500) + 0.5, draw.randrange(4, 400) / 4
    table = [in_any_case(["load (req/s)", "p95 [ms]"], draw), [load, p95]]
    clean, saved_otherwise = (json.loads(fitted(folder, text).stdout)["points"] for text in (
        f"load,p95\n{load}/s,{p95}ms\n", as_a_spreadsheet(table, draw)))
    assert saved_otherwise == clean


def test_fit_names_what_it_leaves_out_and_each_mistake_once(folder):
    assert "rows_commented_out" in fitted(folder, "load;p99_ms\n100;18\n#NV;19\n").stdout
    done = fitted(folder, "load,p99_ms,remark\n" + "100,18,fine\n" * 5, code=65)
    assert done.stdout.count("is no metric") == 1


@pytest.mark.parametrize("text", [
    'from,east,west\neast,,620\n"All values in microseconds, median of 100",,\n',
    "from;east;west\neast;;620\nAll values in us, median of 100;;\n",
    "from;east;west\neast;;620\n(microseconds);;\n",
    "RTT (µs),east,west\neast,,620\n".encode("cp1252")], ids=range(4))
def test_microseconds_do_not_pass_for_milliseconds(text, folder):
    delay_between_zones(folder, text, code=65)


@pytest.mark.parametrize("text", [
    "src_zone,dst_zone,rtt,rtt_unit\neast,west,62000,us\n",
    '{"from": "east", "to": "west", "rtt": {"avg": 62000, "unit": "us"}}\n',
    "Round trips,March,\n,,\nDate,2025-03-04,\nby ping,,\nfrom,east,west\n,,\neast,,62\n",
    "from,east,west\nEurope,,\neast,0,62\n",
    "from,east,west,us\neast,,,\nwest,62,,\nus,,,\n"], ids=range(5))
def test_round_trips_as_people_lay_them_out(text, folder):
    assert delay_between_zones(folder, text) == "31ms"


def test_a_comma_in_a_heading_does_not_beat_the_semicolons(folder):
    assert played(folder, "At, s;Service, ms;key\n0,5;18,4;a\n") == [(500_000, 18_400, "a")]
    assert played(folder, 'at,service,key,"tags; other"\n1s,2ms,a,b\n') == [(10**6, 2000, "a")]


def test_the_resources_of_a_page_are_left_out_while_threads_take_turns(folder):
    rows = [(0, 50, "home", 1), (5, 48, "home", 2), (0, 20, "home-0", 1), (5, 20, "home-0", 2)]
    text = JMETER + "".join(f"{EPOCH_MS + at},{took},{label},200,OK,t{thread}\n"
                            for at, took, label, thread in rows)
    assert [service for _, service, _ in played(folder, text)] == [50_000, 48_000]


@pytest.mark.needs("proxies")
@pytest.mark.parametrize("member, name", [
    ({"durationMs": 25}, "r.txt"), ({"elapsed": "25ms"}, "r.txt"),
    ({"spent": 25}, "r.txt#at=ts,service=spent:ms,key=path")])
def test_a_programs_log_has_other_lines_between_its_requests(member, name, folder):
    other = {"ts": iso(0), "msg": "collected garbage"}
    request = {"ts": iso(10**6), "path": "/a", "status": 200} | member
    text = lines_of([other, request, other, request])
    assert [service for _, service, _ in played(folder, text, name)] == [25_000] * 2


@pytest.mark.needs("proxies")
def test_a_log_from_kubectl_has_a_prefix_and_a_long_start(folder):
    lines = ["starting"] * 200 + [PROXIES["traefik"](0, 200, "http://10.0.0.1:80", 125)]
    text = "".join(f"[pod/traefik-0/traefik] {iso(0)} {each}\n" for each in lines)
    assert [service for _, service, _ in played(folder, text)] == [125_000]
