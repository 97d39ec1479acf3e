"""Requests beyond max_accepted wait before the balancer, and then meet its policy."""
from service_runs import MS, Run, balancer, endpoint


def test_ten_requests_pass_two_at_a_time_and_no_timeout_runs_for_those_that_wait():
    run = Run({"lb": balancer("web", max_accepted=2, policy="round_robin", timeout="150ms"),
               "web": endpoint("100ms", count=5)}, duration="3s",
              workload={"clients": 10, "retry_after": None,
                        "script": [{"at": "1s", "client": n + 1, "work": {}} for n in range(10)]})
    returned = run.records("stated", "returned")
    assert [each["fields"]["outcome"] for each in returned] == ["ok"] * 10
    assert [(each["time"] - 1000 * MS) // (100 * MS) for each in returned] == [
        1, 1, 2, 2, 3, 3, 4, 4, 5, 5]
    picks = [each["fields"]["endpoint"] for each in run.records("stated", "routed")]
    assert sorted(picks) == [2, 2, 3, 3, 4, 4, 5, 5, 6, 6]


def test_clients_beyond_the_backlog_come_again_each_second():
    run = Run({"lb": balancer("web", max_accepted=1, backlog=1), "web": endpoint("100ms")},
              duration="5s", workload={
                  "clients": 7, "retry_after": None,
                  "script": [{"at": "1s", "client": n + 1, "work": {}} for n in range(7)]})
    assert [each["time"] // (100 * MS) for each in run.records("stated", "returned")] == [
        11, 12, 13, 21, 22, 23, 31]


def test_a_client_that_has_given_up_repeats_no_syn():
    run = Run({"lb": balancer("web", like="haproxy", max_accepted=1, backlog=1),
               "web": endpoint("100ms")}, duration="5s", workload={
                  "clients": 7, "retry_after": None, "timeout": "500ms",
                  "script": [{"at": "1s", "client": n + 1, "work": {}} for n in range(7)]})
    assert len(run.records("stated", "routed")) == 3
