"""Two habits of the products that the importers model: an idle backup, and a shared keepalive."""
import pytest

from service_runs import MS, Run, balancer, endpoint


def requests_at(*seconds):
    script = [{"at": f"{at}s", "client": n + 1, "work": {}} for n, at in enumerate(seconds)]
    return {"clients": len(seconds), "retry_after": None, "timeout": "60s", "script": script}


@pytest.mark.parametrize("stalls, served", [(False, 3), (True, 1)])
def test_a_backup_serves_nobody_until_the_stalled_queue_has_timed_out(stalls, served):
    """The first request hangs at the frozen server, and the second waits for it."""
    proxy = balancer("web", like="haproxy", backups=1, max_connections=[1], queue_timeout="2s",
                     probe_interval="200ms", probe_type="status", takeover_stalls_queue=stalls)
    run = Run({"lb": proxy, "web": endpoint("10ms", count=2)}, duration="8s",
              workload=requests_at(1.01, 1.02, 2.9, 6), faults=[{"at": "1s", "pause": 2}])
    outcomes = [each["fields"]["outcome"] for each in run.records("stated", "returned")]
    assert outcomes.count("ok") == served


@pytest.mark.parametrize("is_shared, handshakes", [(False, 0), (True, 1)])
def test_two_shared_connections_are_too_few_for_three_servers_in_turn(is_shared, handshakes):
    proxy = balancer("web", like="nginx", keepalive=2, shares_keepalive=is_shared)
    run = Run({"lb": proxy, "web": endpoint("5ms", count=3)}, duration="8s",
              network={"latency": "10ms"}, workload=requests_at(1, 2, 3, 4))
    took = [each["time"] // MS % 1000 for each in run.records("stated", "returned")]
    assert took[3] == took[0] - 20 * (1 - handshakes)
