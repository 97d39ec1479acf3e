#include "sim/extensions/observability/tracing/spans.h"

#include <algorithm>

namespace ballast::tracing {

std::vector<Duration> skew_corrections(const std::vector<Span>& spans) {
  std::vector<Duration> shifts(spans.size());
  for (std::size_t i = 0; i < spans.size(); ++i) {
    const Span& child = spans[i];
    if (child.parent == none) continue;
    const Span& parent = spans[child.parent];
    const Duration offset = child.start - (parent.start + shifts[child.parent]);
    const Duration slack = parent.duration - child.duration;
    if (child.node == parent.node) {
      shifts[i] = shifts[child.parent];
    } else if (!child.awaited || slack < Duration{}) {
      shifts[i] = std::max(-offset, Duration{});
    } else if (offset < Duration{} || offset > slack) {
      shifts[i] = slack / 2 - offset;
    }
  }
  return shifts;
}

}  // namespace ballast::tracing
