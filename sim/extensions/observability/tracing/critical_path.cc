#include "sim/extensions/observability/tracing/critical_path.h"

#include <algorithm>
#include <utility>

namespace ballast::tracing {
namespace {

// Walks from the end of a request back to its start.
class Walk {
 public:
  Walk(const TracedRun& run, std::size_t root)
      : run_(run), root_(root), now_(run.spans[root].truth.end) {}

  std::vector<PathPart> path() {
    NodeId node = run_.spans[root_].node;
    std::string trigger = "the end of the trace";
    const auto end = std::find_if(run_.returns.begin(), run_.returns.end(),
                                  [&](const Origin& each) { return each.span == root_; });
    if (end != run_.returns.end()) {
      std::size_t step = rejoin(*end);
      while (run_.steps[step].message != none && now_ > start()) step = rejoin(cross(step));
      node = run_.steps[step].node;
      trigger = run_.steps[step].trigger;
    }
    back_to(start(), Delay::waiting, node, trigger);
    for (PathPart& part : parts_) find_hindrance(part);
    std::reverse(parts_.begin(), parts_.end());
    return std::move(parts_);
  }

 private:
  Time start() const { return run_.spans[root_].truth.start; }
  bool in_trace(std::size_t span) const { return span != none && run_.spans[span].root == root_; }

  void back_to(Time time, Delay delay, NodeId node, const std::string& what, NodeId peer = {}) {
    time = std::max(time, start());
    if (time >= now_) return;
    parts_.push_back({time, now_ - time, delay, node, peer, what});
    now_ = time;
  }

  // A node that was asked and has not answered is not on the path, but explains a wait for a timer.
  void find_hindrance(PathPart& part) const {
    if (part.delay != Delay::waiting || !part.what.starts_with("timer")) return;
    const Time end = part.start + part.duration;
    Duration longest = part.duration / 2;
    for (const Span& call : run_.spans) {
      if (call.root != root_ || call.name != Request::name || call.kind == SpanKind::server ||
          call.kind == SpanKind::consumer || call.truth.start >= end ||
          (call.kind == SpanKind::client && call.truth.end < end))
        continue;
      for (const Hindrance& each : run_.hindrances) {
        const Duration overlap = std::min(each.to, end) - std::max(each.from, part.start);
        if (each.node != call.peer || each.node == part.node || overlap <= longest) continue;
        longest = overlap;
        part.hindrance = each;
      }
    }
  }

  // Follows the message that a step handled back to its origin.
  const Origin& cross(std::size_t step) {
    const TracedStep& receiver = run_.steps[step];
    const TracedMessage& message = run_.messages[receiver.message];
    const TracedStep& sender = run_.steps[message.origin.step];
    back_to(receiver.arrived, Delay::stalled, receiver.node, message.name);
    back_to(message.sent, Delay::network, sender.node, message.name, receiver.node);
    back_to(message.sent - message.paused, Delay::stalled, sender.node, message.name);
    back_to(sender.at, Delay::disk, sender.node, message.name);
    return message.origin;
  }

  // Returns the step from which the walk goes on. A step of another trace may have released the
  // request, as the acknowledgement of a batch does. Its causes count as far as they lead back to
  // this trace, or to this node while it held the request. Before that, the request waited.
  std::size_t rejoin(const Origin& origin) {
    if (!in_trace(origin.span)) return origin.step;
    const NodeId node = run_.steps[origin.step].node;
    std::size_t target = origin.step;
    for (std::size_t step = origin.step; step >= origin.first_step;) {
      const TracedStep& each = run_.steps[step];
      if (each.node == node || in_trace(each.scope)) target = step;
      if (in_trace(each.scope) || each.message == none) break;
      step = run_.messages[each.message].origin.step;
    }
    for (std::size_t step = origin.step; step != target;) step = cross(step).step;
    if (in_trace(run_.steps[target].scope)) return target;
    const std::size_t before =
        origin.previous_step < target ? origin.previous_step : origin.first_step;
    back_to(run_.steps[before].at, Delay::waiting, node, run_.steps[target].trigger);
    return before;
  }

  const TracedRun& run_;
  std::size_t root_;
  Time now_;
  std::vector<PathPart> parts_;
};

}  // namespace

std::size_t slowest_request(const std::vector<Span>& spans) {
  const auto rank = [](const Span& span) {
    return std::pair(span.error.empty(), span.truth.duration().ns);
  };
  const Span* slowest = nullptr;
  for (const Span& span : spans) {
    if (span.request == none) continue;
    if (slowest == nullptr || rank(span) > rank(*slowest)) slowest = &span;
  }
  return slowest == nullptr ? none : slowest->root;
}

std::vector<PathPart> critical_path(const TracedRun& run, std::size_t root) {
  return Walk(run, root).path();
}

}  // namespace ballast::tracing
