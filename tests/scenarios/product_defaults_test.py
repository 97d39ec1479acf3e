"""Runs the shipped scenarios that shorten a product's timeouts with the product's own."""
import simulator

KAFKA = {"max_lag": "30s", "detector": {"interval": "2s", "timeout": "9s"}}


class Defaults(simulator.Case):
    def holds(self, name, duration, times, configs, expect=(), **more):
        """`times` has the start and the length of each fault, in seconds."""
        scenario = simulator.shipped(name)
        for group, config in configs.items():
            scenario["nodes"][group].setdefault("config", {}).update(config)
        for fault, (at, lasts) in zip(scenario["faults"], times):
            fault |= {"at": f"{at}s", "for": f"{lasts}s"}
        scenario["expect"] = expect if "verdict" in expect else scenario["expect"] | dict(expect)
        self.play(scenario, 0, options="--trace none", duration=f"{duration}s", **more)

    def test_patroni_fails_over_after_one_ttl_even_at_the_start(self):
        configs = {"agent": {"hold_limit": "30s"}, "replica": {
            "scheme": "asynchronous", "detector": {"interval": "1s", "timeout": "3s"}}}
        for at in 10, 70:
            self.holds("replication/lock_failover", at + 60, [(at, 99)], configs,
                       {"write_outage": "<33s", "longest_outage": ">20s"},
                       workload={"write_once": True, "final_reads": {}, "retry_after": "100ms"})
            self.assertLess(self.summary()["metrics"]["lost_writes"], 3)

    def test_kafka(self):
        self.holds("replication/in_sync_replicas", 100, [(10, 45), (55, 30)], {"replica": KAFKA})
        self.holds("replication/last_replica_standing", 90, [(10, 45), (55, 1)], {"replica": KAFKA})
        self.holds("placement/partitioned_topic", 60, [(10, 40)], {"left": KAFKA, "right": KAFKA},
                   {"failed": "<20%", "write_outage": "<12s"})

    def test_mysql(self):
        self.holds("replication/semi_sync_timeout", 20, [(1, 12), (13, 5)],
                   {"replica": {"semi_sync_timeout": "10s"}})

    def test_sentinel(self):
        """The failover takes as long as the ttl, so the lost lock has expired by then."""
        self.holds("locks/redis_failover", 60, [],
                   {"redis": {"detector": {"interval": "1s", "timeout": "30s"}}},
                   {"verdict": "held", "failover_time": "<31s"})

    def test_consul(self):
        self.holds("detection/balancer_health", 40, [(5, 25)], {}, {"detection_time": "<12s"},
                   failure_detector="swim")

    def test_kubernetes(self):
        controller = {"monitor_period": "5s", "grace": "50s", "toleration": "300s"}
        self.holds("recovery/replace_endpoint", 400, [],
                   {"controller": controller, "store": {"lease": "40s"}},
                   {"replacement_time": "<365s"})
