static_resources:
  clusters:
  - name: web
    connect_timeout: &time {seconds: 1, nanos: 50000000}
    lb_policy: RING_HASH
    health_checks: [{interval: *time, timeout: 0.5s, unhealthy_threshold: 2}]
    load_assignment:
      endpoints:
      - lb_endpoints:
        - endpoint: {address: {socket_address: {address: 10.0.0.1, port_value: 80}}}
