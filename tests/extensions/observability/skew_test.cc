#include <doctest/doctest.h>

#include "sim/extensions/observability/tracing/spans.h"

namespace ballast::tracing {
namespace {

// A trace in which each span is the child of the one before. The root is on n1, from 10 to 110.
struct Nesting {
  std::vector<Span> spans;
  Nesting() { child(1, 10, 100); }
  Nesting& child(std::uint32_t node, std::int64_t start, std::int64_t length, bool awaited = true) {
    Span span;
    span.parent = spans.empty() ? none : spans.size() - 1;
    span.node = {node};
    span.start = {start};
    span.duration = {length};
    span.awaited = awaited;
    spans.push_back(span);
    return *this;
  }
  std::int64_t start() const { return (spans.back().start + skew_corrections(spans).back()).ns; }
};

TEST_CASE("skew: the correction gives Jaeger's values") {
  CHECK(Nesting().child(2, 20, 50).start() == 20);
  CHECK(Nesting().child(2, 0, 50).start() == 35);
  CHECK(Nesting().child(2, 50, 70).start() == 25);
  CHECK(Nesting().child(2, 0, 150).start() == 10);
  CHECK(Nesting().child(2, 20, 150).start() == 20);
}

TEST_CASE("skew: work that merely follows is not squeezed into its cause (Jaeger 448)") {
  CHECK(Nesting().child(2, 200, 50, false).start() == 200);
  CHECK(Nesting().child(2, 0, 50, false).start() == 10);
}

TEST_CASE("skew: spans of one node move only together (Jaeger 1459)") {
  CHECK(Nesting().child(1, 0, 50).start() == 0);
  CHECK(Nesting().child(2, 0, 50).child(2, 45, 20).start() == 80);
}

TEST_CASE("skew: the correction goes on below a span that needs none (Zipkin 1465)") {
  CHECK(Nesting().child(2, 20, 50).child(3, 0, 10).start() == 40);
  CHECK(Nesting().child(2, 0, 50).child(3, 0, 10).start() == 55);
}

}  // namespace
}  // namespace ballast::tracing
