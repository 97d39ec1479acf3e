// Writes spans as Zipkin's JSON (API v2) and as OTLP/JSON.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/extensions/observability/tracing/spans.h"
#include "sim/scenario/scenario.h"

namespace ballast::tracing {

struct SpanExport {
  const Scenario& scenario;
  std::vector<Span> spans;
  std::vector<std::size_t> selected;  // the spans to write
  std::vector<Duration> shifts;       // of all spans: zeros, or skew_corrections()
  std::uint64_t id = 0;               // the upper half of all trace ids; tells runs apart
};

// Both functions REQUIRE a selected span. Their texts begin with these prefixes.
inline constexpr std::string_view zipkin_prefix = R"([{"tags":{"ballast.)";
inline constexpr std::string_view otlp_prefix =
    R"({"resourceSpans":[{"resource":{"attributes":[{"key":"ballast.)";
std::string to_zipkin(const SpanExport& from);
std::string to_otlp(const SpanExport& from);

}  // namespace ballast::tracing
