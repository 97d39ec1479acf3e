// The directives of nginx, by the reference of its modules. A parameter of an upstream's server
// follows the word `server`.
#include "sim/extensions/proxies/import/rules.h"

namespace ballast::importing {
namespace {

using enum Fate;

constexpr Rule rules_of_nginx[] = {
    {taken,
     "*_connect_timeout proxy_read_timeout grpc_read_timeout fastcgi_read_timeout "
     "uwsgi_read_timeout scgi_read_timeout proxy_timeout *_next_upstream *_next_upstream_tries "
     "*_next_upstream_timeout proxy_http_version fastcgi_keep_conn limit_req limit_conn",
     "is overridden, or belongs to another module"},
    {taken, "worker_processes worker_connections",
     "the workers share their counts, or there is one"},
    {harmless, "http stream events server location upstream *_pass", "belongs to another route"},
    {harmless,
     "user pid daemon master_process load_module env lock_file pcre_jit worker_cpu_affinity "
     "worker_priority worker_rlimit_* worker_shutdown_timeout use multi_accept accept_mutex "
     "*_temp_path *_hash_bucket_size *_hash_max_size",
     "sets up the process"},
    {harmless,
     "error_log access_log log_* open_log_file_cache rewrite_log stub_status limit_*_log_level",
     "concerns logs and statistics"},
    {harmless, "ssl ssl_* proxy_ssl* grpc_ssl_* http2 http3",
     "concerns TLS and framing, whose time counts as service time"},
    {harmless,
     "server_tokens types default_type charset* gzip* brotli* expires etag add_header "
     "*_set_header *_hide_header *_pass_header *_ignore_headers proxy_redirect proxy_cookie_* "
     "proxy_protocol *_param fastcgi_index fastcgi_split_path_info sub_filter* map geo set "
     "set_real_ip_from real_ip_* underscores_in_headers ignore_invalid_headers "
     "chunked_transfer_encoding absolute_redirect port_in_redirect limit_*_status",
     "changes the content of messages, but not their way"},
    {harmless,
     "listen server_name* root alias index autoindex return break internal "
     "allow deny satisfy auth_basic* client_max_body_size",
     "selects the route; the workload is what reaches this one"},
    {harmless,
     "sendfile* tcp_nopush tcp_nodelay aio open_file_cache* *_buffering *_buffers "
     "*_buffer_size *_busy_buffers_size *_max_temp_file_size *_temp_file_write_size "
     "*_socket_keepalive proxy_bind reset_timedout_connection",
     "tunes buffers and sockets, but no timeout of a request"},
    {harmless,
     "keepalive_timeout keepalive_requests keepalive_time keepalive_disable client_*_timeout "
     "send_timeout lingering_* *_ignore_client_abort",
     "concerns clients that are slow, idle or gone, and the model's are not"},
    {harmless, "*_send_timeout", "runs only while a request does not fit into the socket's buffer"},
    {harmless, "resolver resolver_timeout server:resolve",
     "finds addresses, which do not change in a run"},
    {harmless,
     "limit_req_zone limit_conn_zone *_cache_path *_cache_bypass *_no_cache *_cache_key "
     "*_cache_valid *_cache_use_stale *_cache_lock* *_intercept_errors",
     "has an effect only with another directive"},
    {harmless, "*_cache:off limit_*_dry_run:off server:slow_start=0 auth_request:off mirror:off",
     "is the default"},
    {harmless, "rewrite try_files merge_slashes:off", "changes the path, but not the way",
     /*changes_path=*/true},
    {harmless, "*_cache_methods *_cache_revalidate *_cache_min_uses *_cache_background_update",
     "has an effect only with a cache"},
    {harmless, "more_set_headers more_clear_headers msie_padding *_force_ranges *_pass_request_*",
     "changes the content of messages, but not their way"},
    {harmless, "*_store:off limit_rate:0 *_limit_rate:0 merge_slashes:on", "is the default"},
    {ignored, "*_request_buffering:off", "nginx then retries no request with a body"},
    {ignored, "*_cache", "the model forwards every request"},
    {ignored, "health_check queue sticky server:slow_start=* server:route=* server:service=*",
     "the model lacks this part of NGINX Plus"},
    {ignored, "auth_request mirror *_by_lua* js_*",
     "the model runs no further requests and no scripts"},
};

}  // namespace

std::span<const Rule> nginx_rules() { return rules_of_nginx; }

}  // namespace ballast::importing
