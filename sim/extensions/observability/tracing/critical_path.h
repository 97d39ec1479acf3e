// The critical path of a request: the chain of causes that determined its latency, in true time.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/extensions/observability/tracing/tracer.h"

namespace ballast::tracing {

//   network  a message was on its link
//   disk     a message waited until the sender's records were durable
//   stalled  the node was paused, or busy with earlier events
//   waiting  the node held the request until a timer or a message: queueing, service, a retry
BALLAST_ENUM(Delay, network, disk, stalled, waiting);

struct PathPart {
  Time start;
  Duration duration;
  Delay delay = Delay::network;
  NodeId node;
  NodeId peer;       // network: the receiver
  std::string what;  // the delayed message, or the event that ended the waiting
  // waiting: the fault of a node that was asked and has not answered, for most of the time.
  std::optional<Hindrance> hindrance = {};
};

// Returns the root span of the slowest request, or `none`. Prefers a successful request, because
// the path of a timeout is only the client's timer.
std::size_t slowest_request(const std::vector<Span>& spans);

// Returns parts that cover the span without gap or overlap, in order. REQUIRES that `root` is the
// root span of a request.
std::vector<PathPart> critical_path(const TracedRun& run, std::size_t root);

}  // namespace ballast::tracing
