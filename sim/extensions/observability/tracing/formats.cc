#include "sim/extensions/observability/tracing/formats.h"

#include <algorithm>
#include <array>

#include "sim/base/json_writer.h"
#include "sim/base/text.h"
#include "sim/output/files/epoch.h"
#include "sim/output/text/names.h"

namespace ballast::tracing {
namespace {

std::string span_id(std::size_t span) { return to_hex(span + 1); }

// Zipkin and Jaeger tell hosts apart by their addresses.
std::string address_of(NodeId node) {
  std::string text = "10";
  for (const int shift : {16, 8, 0}) text += "." + std::to_string(node.value >> shift & 255);
  return text;
}

void zipkin_tag(JsonWriter& w, std::string_view key, std::string_view value) {
  w.member(key, value);
}

void otlp_tag(JsonWriter& w, std::string_view key, std::string_view value) {
  w.begin_object().member("key", key).key("value");
  w.begin_object().member("stringValue", value).end_object().end_object();
}

void write_tags(JsonWriter& w, const Span& span, Duration shift, decltype(otlp_tag)& tag) {
  tag(w, "ballast.true_start_ns", std::to_string(span.truth.start.ns));
  tag(w, "ballast.true_end_ns", std::to_string(span.truth.end.ns));
  tag(w, "ballast.event", std::to_string(span.truth.event.value));
  if (span.request != none) tag(w, "ballast.request", std::to_string(span.request));
  if (span.is_opaque) tag(w, "ballast.opaque", "Ballast does not see into a real server");
  if (!span.truth.dropped.empty()) tag(w, "ballast.dropped", span.truth.dropped);
  if (shift != Duration{}) tag(w, "ballast.corrected_by_ns", std::to_string(shift.ns));
}

void write_endpoint(JsonWriter& w, NodeId node, const Names& names) {
  w.begin_object().member("serviceName", names.of(node));
  w.member("ipv4", address_of(node)).end_object();
}

void write_otlp_span(JsonWriter& w, const SpanExport& from, std::size_t i, const Names& names) {
  const Span& span = from.spans[i];
  const Time start{unix_nanoseconds(span.start + from.shifts[i])};
  w.begin_object().member("traceId", to_hex(from.id) + span_id(span.root));
  w.member("spanId", span_id(i));
  if (span.parent != none) w.member("parentSpanId", span_id(span.parent));
  w.member("name", span.name).member("kind", static_cast<int>(span.kind));
  w.member("startTimeUnixNano", std::to_string(start.ns));
  w.member("endTimeUnixNano", std::to_string(saturating_add(start, span.duration).ns));
  write_tags(w.key("attributes").begin_array(), span, from.shifts[i], otlp_tag);
  if (span.peer) otlp_tag(w, "peer.service", names.of(span.peer));
  w.end_array();
  if (!span.error.empty()) {
    constexpr int status_error = 2;
    w.key("status").begin_object().member("code", status_error);
    w.member("message", span.error).end_object();
  }
  w.end_object();
}

}  // namespace

std::string to_zipkin(const SpanExport& from) {
  constexpr std::array kinds{"", "", "SERVER", "CLIENT", "PRODUCER", "CONSUMER"};
  // A server span shares the id, and the parent's id, of its client span.
  const auto joined = [&](std::size_t i) {
    return from.spans[i].kind == SpanKind::server ? from.spans[i].parent : i;
  };
  const Names names(from.scenario);
  std::string text;
  JsonWriter w(text);
  w.begin_array();
  for (const std::size_t i : from.selected) {
    const Span& span = from.spans[i];
    write_tags(w.begin_object().key("tags").begin_object(), span, from.shifts[i], zipkin_tag);
    if (!span.error.empty()) w.member("error", span.error);
    w.end_object().member("traceId", to_hex(from.id) + span_id(span.root));
    w.member("id", span_id(joined(i)));
    if (span.parent != none) w.member("parentId", span_id(joined(from.spans[joined(i)].parent)));
    if (span.kind == SpanKind::server) w.member("shared", true);
    w.member("name", span.name);
    w.member("timestamp", unix_nanoseconds(span.start + from.shifts[i]) / 1000);
    w.member("duration", std::max<std::int64_t>(span.duration.ns / 1000, 1));
    write_endpoint(w.key("localEndpoint"), span.node, names);
    if (span.peer) w.member("kind", kinds[static_cast<std::size_t>(span.kind)]);
    // Zipkin takes the peer of a producer or a consumer for a broker, and counts a link for each.
    if (span.peer && span.kind != SpanKind::consumer) {
      write_endpoint(w.key("remoteEndpoint"), span.peer, names);
    }
    w.end_object();
  }
  w.end_array();
  text += '\n';
  return text;
}

std::string to_otlp(const SpanExport& from) {
  const Names names(from.scenario);
  std::vector<std::vector<std::size_t>> by_node(from.scenario.server_count() +
                                                from.scenario.client_count() + 1);
  for (const std::size_t i : from.selected) by_node[from.spans[i].node.value].push_back(i);
  std::string text;
  JsonWriter w(text);
  w.begin_object().key("resourceSpans").begin_array();
  for (const Group& group : from.scenario.node_groups()) {
    for (const NodeId node : group.nodes) {
      if (by_node[node.value].empty()) continue;
      w.begin_object().key("resource").begin_object().key("attributes").begin_array();
      otlp_tag(w, "ballast.scenario", from.scenario.name);
      otlp_tag(w, "service.namespace", group.name);
      otlp_tag(w, "service.name", names.of(node));
      otlp_tag(w, "host.name", names.of(node));
      otlp_tag(w, "ip", address_of(node));
      w.end_array().end_object().key("scopeSpans").begin_array().begin_object();
      w.key("scope").begin_object().member("name", "ballast").end_object();
      w.key("spans").begin_array();
      for (const std::size_t i : by_node[node.value]) write_otlp_span(w, from, i, names);
      w.end_array().end_object().end_array().end_object();
    }
  }
  w.end_array().end_object();
  text += '\n';
  return text;
}

}  // namespace ballast::tracing
