// The keys of Envoy, by its API v3. The modelled ones are `fields` in envoy.cc, or belong to routes
// and servers. A key with a value names that value's default. A filter counts by its name.
#include "sim/extensions/proxies/import/rules.h"

namespace ballast::importing {
namespace {

using enum Fate;

constexpr Rule rules_of_envoy[] = {
    {harmless,
     "admin node stats_* access_log* tracing metadata secrets runtime_key "
     "track_cluster_stats alt_stat_name event_log_path always_log_health_check_failures "
     "decorator traffic_direction",
     "concerns the process, logs and statistics"},
    {harmless, "transport_socket tls_context", "concerns TLS, whose time counts as service time"},
    {harmless,
     "codec_type use_remote_address xff_num_trusted_hops generate_request_id server_name "
     "server_header_transformation request_headers_to_* response_headers_to_* prefix_rewrite "
     "regex_rewrite host_rewrite* auto_host_rewrite normalize_path merge_slashes "
     "upgrade_configs per_connection_buffer_limit_bytes",
     "changes the content of messages, but not their way"},
    {harmless,
     "address domains match filter_chain_match weighted_clusters dynamic_resources rds "
     "listeners static_listeners dynamic_listeners clusters static_clusters "
     "dynamic_active_clusters",
     "selects the cluster; the workload is what reaches this one"},
    {harmless, "dns_* respect_dns_ttl eds_config hostname locality",
     "finds addresses, which do not change in a run"},
    {harmless, "path host send service_name authority codec_client_type",
     "says what a check sends"},
    {harmless, "no_traffic_interval no_traffic_healthy_interval",
     "applies only to a cluster without requests"},
    {harmless,
     "consecutive_gateway_failure consecutive_local_origin_failure "
     "enforcing_consecutive_local_origin_failure enforcing_local_origin_success_rate "
     "enforcing_failure_percentage_local_origin failure_percentage_*",
     "has an effect only with another key"},
    {harmless,
     "enforcing_consecutive_5xx:100 enforcing_consecutive5xx:100 enforcing_success_rate:100 "
     "success_rate_stdev_factor:1900 enforcing_consecutive_gateway_failure:0 "
     "enforcing_failure_percentage:0 split_external_local_origin_errors:false "
     "max_ejection_time_jitter:0s successful_active_health_check_uneject_host:true "
     "always_eject_one_host:false interval_jitter:0s initial_jitter:0s "
     "interval_jitter_percent:0 reuse_connection:true track_remaining:* priority:default "
     "priority:0 stream_idle_timeout:300s request_timeout:0s max_requests_per_connection:0 "
     "close_connections_on_host_health_failure:false hash_function:xx_hash "
     "overprovisioning_factor:140",
     "is the default"},
    {harmless,
     "*.cors *.grpc_web *.tls_inspector *.http_inspector *.proxy_protocol cors "
     "preserve_external_request_id always_set_request_id_in_response request_id_extension "
     "internal_address_config include_*attempt_count* strip_*_host_port",
     "reads or changes headers and framing"},
    {harmless,
     "upstream_connection_options ignore_health_on_host_removal idle_timeout:3600s "
     "common_http_protocol_options.idle_timeout",
     "concerns idle connections, and hosts that leave"},
    {ignored, "layered_runtime", "its keys may override any setting of the cluster"},
    {ignored, "*jitter*", "the model's intervals have no jitter"},
    {ignored, "enforcing_* split_external_local_origin_errors success_rate_stdev_factor",
     "the model has only the default"},
    {ignored,
     "request_mirror_policies hedge_policy lb_subset_config slow_start_config *idle_timeout",
     "the importer does not translate it"},
};

}  // namespace

std::span<const Rule> envoy_rules() { return rules_of_envoy; }

}  // namespace ballast::importing
