"""A file that only resembles a known form is read rightly, or refused."""
import json

import pytest

import simulator
from tables_test import EPOCH_MS, JMETER, errors, iso, lines_of, nginx, played

pytestmark = [pytest.mark.gate, pytest.mark.needs("balancing")]


def services(folder, text, name="r.txt"):
    return [service for _, service, _ in played(folder, text, name)]


def test_a_single_column_has_a_decimal_point(folder):
    scenario = {"nodes": {"e": {"algorithm": "endpoint",
                                "config": {"service": {"recorded": "one.csv"}}}}, "workload": {}}
    (folder / "s.json").write_text(json.dumps(scenario))
    for cell, code in ('"1,250"', 65), ("12.345", 0), ("12,5", 0):
        (folder / "one.csv").write_text(f"service_us\n980\n{cell}\n")
        simulator.ballast("validate", "s.json", code=code)


@pytest.mark.parametrize("rows", ["0,5\t980\n1\t1.250\n", "1\t1.250\n1,5\t980\n"])
def test_a_point_beside_decimal_commas_may_group_thousands(rows, folder):
    assert len(errors(folder, "at_s\tservice_us\n" + rows)) == 1


def test_a_named_column_is_the_one_with_that_very_heading(folder):
    text = f"Time (ms),Time,key\n18,{iso(0)},a\n25,{iso(5 * 10**6)},a\n"
    assert played(folder, text, "r.txt#at=Time,service=Time (ms)") == [
        (0, 18_000, "a"), (5 * 10**6, 25_000, "a")]


@pytest.mark.parametrize("text", [f"timestamp,label,elapsed\n{EPOCH_MS},home,0.184\n",
                                  f"seq,timestamp,code,latency\n1,{iso(0)},200,18.4\n"])
def test_a_fraction_does_not_come_from_a_tool_that_writes_whole_numbers(text, folder):
    [error] = errors(folder, text)
    assert "r.txt#service=" in error["message"]


def test_a_redirect_lies_within_its_request_however_that_ends(folder):
    lost = "Non HTTP response code: java.net.SocketTimeoutException"
    rows = [(0, 2, "Home", 200), (0, 2, "Home-0", 302), (2, 0, "Home-1", 200),
            (10, 30, "Home", lost), (10, 8, "Home-0", 302), (19, 21, "Home-1", lost)]
    (folder / "r.txt").write_text(JMETER + "".join(
        f"{EPOCH_MS + at},{took},{label},{code},OK,t1\n" for at, took, label, code in rows))
    (folder / "s.json").write_text(json.dumps({
        "nodes": {"e": {"algorithm": "endpoint"}}, "workload": {"arrivals": {"replay": "r.txt"}}}))
    told = json.loads(simulator.ballast("run", "s.json", "--json").stdout)
    assert told["operations"]["invoked"] == 2


@pytest.mark.needs("proxies")
def test_a_name_of_nginx_gives_its_unit_only_to_what_nginx_has_written(folder):
    line = {"time": iso(0), "status": 200, "path": "/a", "request_time": 1.4}
    for text in lines_of([line]), nginx("rt=1.4"):
        [error] = errors(folder, text)
        assert "r.txt#service=:ms" in error["message"]
    line["body_bytes_sent"] = 6
    assert services(folder, lines_of([line])) == [1_400_000]
    assert services(folder, lines_of([line | {"upstream": {"response_time": 1.2}}])) == [1_200_000]
    for doubtful in ({"request_time": 18}, {"request_time": 3, "upstream_response_time": 0.5},
                     {"request_time": None, "app": {"path": "/a", "upstreamResponseTime": 18.4}}):
        assert len(errors(folder, lines_of([line | doubtful]))) == 1
    tries = {"time": iso(0), "path": "/a", "upstreamResponseTime": "0.001, 0.020"}
    assert services(folder, lines_of([tries])) == [20_000]


@pytest.mark.needs("proxies")
def test_a_decimal_point_moves_no_arrival(folder):
    def arrivals(first, second, unit="ms"):
        lines = nginx("TIME").splitlines(keepends=True)
        text = lines[0].replace("TIME", first) + lines[1].replace("TIME", second)
        return [at for at, _, _ in played(folder, text, f"r.txt#service=:{unit}")]

    assert arrivals("10.0", "400.0") == arrivals("10.000", "400.000") == arrivals("10", "400")
    assert arrivals("1", "3", "s") == arrivals("10", "400")


@pytest.mark.needs("proxies")
@pytest.mark.parametrize("line", [nginx("rt=0.020").splitlines()[0],
                                  json.dumps({"at": iso(0), "service": "20ms", "key": "a"})])
def test_a_line_that_syslog_has_folded_counts_as_often_as_it_came(line, folder):
    prefix = "Jan 31 12:00:00 web nginx: "
    text = f"{prefix}{line}\n{prefix}message repeated 9 times: [ {line}] \n"
    assert services(folder, text) == [20_000] * 10
    [error] = errors(folder, text.replace("9 times", "99999999999 times"))
    assert error["code"] == "too_large"


@pytest.mark.parametrize("words", ["service=took:%", "at=at:/s", "totals=skip"])
def test_a_word_that_means_nothing_for_a_recording_is_refused(words, folder):
    assert len(errors(folder, "at,took\n1s,5ms\n", f"r.txt#{words}")) == 1


@pytest.mark.parametrize("heading, name", [("timestamp_ms", "t.csv"),
                                           ("timestamp", "t.csv#at=timestamp:ms")])
def test_a_trace_of_prompts_has_the_unit_of_its_heading_or_its_name(heading, name, folder):
    (folder / "t.csv").write_text(f"{heading},input_tokens,output_tokens\n0,9,5\n250,8,4\n")
    (folder / "s.json").write_text(json.dumps({"nodes": {"gpu": {"algorithm": "inference_server"}},
                                               "workload": {"inference": {"trace": name}}}))
    simulator.ballast("run", "s.json", "--out", "out")
    lines = map(json.loads, (folder / "out/history.jsonl").read_text().splitlines())
    assert [each["time"] for each in lines if each["type"] == "invoke"] == [0, 250 * 10**6]


@pytest.mark.parametrize("text, words, unit", [
    ("Requests per minute,mean\n100,2ms\n", "load=Requests per minute", None),
    ("req/min,mean\n100,2ms\n", "load=req/min", None),
    ("clients,kops/s\n4,3.9\n", "throughput=kops/s", None),
    ("offered,mean\n100,2ms\n", "load=offered", "/s"),
    ("load,errors\n100,0.5\n", "failed=errors", "%")])
def test_fit_guesses_no_unit_for_a_column_that_the_user_names(text, words, unit, folder):
    (folder / "m.csv").write_text(text)
    (folder / "s.json").write_text(json.dumps({
        "nodes": {"e": {"algorithm": "endpoint", "config": {"service": "1ms"}}}, "workload": {}}))
    simulator.ballast("fit", "s.json", f"m.csv#{words}", "--requests", "100", code=65)
    if unit:
        simulator.ballast("fit", "s.json", f"m.csv#{words}:{unit}", "--requests", "100",
                          code=(0, 2))
