#include "sim/scenario/request_formats.h"

namespace ballast {
namespace {

constexpr RequestFormat known_formats[] = {
    // HAProxy's httplog and tcplog. Syslog may cut their lines short.
    {R"(%ci:%cp [%tr] %ft %b/%s %TR/%Tw/%Tc/%Tr/%Ta %other"%r"%other)"},
    {R"(%ci:%cp [%tr] %ft %b/%s %TR/%Tw/%Tc/%Tr/%Ta %other"%r)"},
    {"%ci:%cp [%tr] %ft %b/%s %TR/%Tw/%Tc/%Tr/%Ta %other"},
    {"%ci:%cp [%t] %ft %b/%s %Tw/%Tc/%Tt %other"},
    // Envoy's default format, and Istio's.
    {R"([$start_time] "$request" $status $_ $duration_ms $upstream_service_time )"
     R"("$_" "$_" "$_" "$_" "$upstream_host"$_)"},
    // Traefik's common format.
    {R"($remote_addr - $_ [$start_time] "$request" $status $_ "$_" "$_" $_ "$_" )"
     R"("$upstream_addr" ${duration_ms}ms)"},
    // The default of ingress-nginx.
    {R"($remote_addr - $_ [$time_local] "$request" $status $_ "$_" "$_" $_ $request_time [$_] )"
     "[$_] $upstream_addr $_ $upstream_response_time $_"},
    // nginx's combined format, with whatever fields follow it.
    {R"($remote_addr - $_ [$time] "$request" $status $further_fields)"},
    {R"($remote_addr - $_ [$time] "$request" $status)"},
    {R"($remote_addr [$time_local] "$request" $status $further_fields)"},
    // JMeter's CSV. Its default properties set sampleresult.timestamp.start.
    {.marks = "timestamp elapsed label",
     .at = "timestamp",
     .service = "elapsed",
     .unit = "ms",
     .rare_mark = "responsecode",
     .uri = "label",
     .status = "responsecode"},
    // k6 run --out csv
    {.marks = "metric_name timestamp metric_value",
     .at = "timestamp",
     .is_at_end = true,
     .service = "metric_value",
     .unit = "ms",
     .uri = "name",
     .method = "method",
     .status = "status",
     .kind = "metric_name",
     .kind_of_requests = "http_req_duration"},
    // k6 run --out json
    {.marks = "metric type data_time data_value",
     .at = "data_time",
     .is_at_end = true,
     .service = "data_value",
     .unit = "ms",
     .uri = "data_tags_name",
     .method = "data_tags_method",
     .status = "data_tags_status",
     .kind = "metric",
     .kind_of_requests = "http_req_duration"},
    // vegeta encode
    {.marks = "seq code timestamp latency",
     .at = "timestamp",
     .service = "latency",
     .unit = "ns",
     .rare_mark = "bytes_in",
     .uri = "url",
     .method = "method",
     .status = "code"},
    // Caddy, with the default duration_format.
    {.marks = "ts msg request_uri duration",
     .at = "ts",
     .is_at_end = true,
     .service = "duration",
     .unit = "s",
     .uri = "request_uri",
     .method = "request_method",
     .client = "request_remote_ip",
     .is_of_proxy = true,
     .mark_of_server = "resp_headers_via",
     .status = "status",
     .kind = "msg",
     .kind_of_requests = "handled request"},
    // Traefik, with format json.
    {.marks = "startutc duration downstreamstatus",
     .at = "startutc",
     .service = "originduration",
     .unit = "ns",
     .uri = "requestpath",
     .method = "requestmethod",
     .client = "clienthost",
     .server = "serviceaddr",
     .is_of_proxy = true,
     .status = "downstreamstatus"}};

}  // namespace

std::span<const RequestFormat> request_formats() { return known_formats; }

bool is_status_without_answer(std::string_view status) {
  return status == "0" || status == "101" || status == "499" || status == "502" || status == "504";
}

}  // namespace ballast
