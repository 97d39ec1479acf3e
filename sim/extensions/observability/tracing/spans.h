// The spans of a run, as a tracing library in every node would report them. The guide has the
// rules by which they follow from causes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "sim/base/ids.h"
#include "sim/base/time.h"

namespace ballast::tracing {

// An index that refers to nothing.
inline constexpr std::size_t none = ~std::size_t{0};

// The values are those of OTLP.
enum class SpanKind : std::uint8_t { internal = 1, server, client, producer, consumer };

// An operator can see every member but `truth`.
struct Span {
  std::size_t root = none;    // identifies the trace
  std::size_t parent = none;  // precedes its children in the list of spans
  SpanKind kind = SpanKind::internal;
  std::string name;  // of the operation, the message or the timer
  NodeId node;
  NodeId peer;                 // none for an internal span
  Time start;                  // by the node's wall clock
  Duration duration;           // by the node's monotonic clock, which drifts but never jumps
  bool awaited = false;        // the parent ended with this span's answer
  std::size_t request = none;  // the root of a client request: the number of its invocation, from 0
  bool is_opaque = false;      // A real server has done the work, in which Ballast sees no steps.
  std::string error;           // empty if the span did not fail

  struct Truth {
    Time start;
    Time end;
    EventId event;        // began the span; see trace.jsonl
    std::string dropped;  // the reason for which the network dropped the call or its answer
    Duration duration() const { return end - start; }
  };
  Truth truth;
};

// Returns the amount by which Jaeger's clock skew adjustment moves each span. An awaited span that
// does not fit into its parent on another node is centred in it. Any other span only must not
// start before its parent. Descendants on the same node move along. Does not read Span::truth.
std::vector<Duration> skew_corrections(const std::vector<Span>& spans);

}  // namespace ballast::tracing
