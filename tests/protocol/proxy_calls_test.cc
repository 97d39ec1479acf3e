#include "sim/protocol/host/proxy_calls.h"

#include <doctest/doctest.h>

namespace ballast::proxy_calls_test {
namespace {

constexpr NodeId a{1}, b{2}, s1{3}, s2{4}, other{5}, client{9};
constexpr RequestId id{client, 0, 1};
using Paths = std::vector<ReturnPath>;

// The proxies a and b, the store s1 and s2, and one more server.
ProxyCalls world() {
  ProxyCalls calls;
  for (const NodeId node : {a, b}) calls.add_node(node, 1);
  for (const NodeId node : {s1, s2}) calls.add_node(node, 2);
  calls.add_node(other, 3);
  return calls;
}

TEST_CASE("proxy calls: a success reaches each ticket once, a failure only the server's callers") {
  ProxyCalls calls = world();
  calls.open(id, {a, {1}}, s1);
  calls.open(id, {b, {7}}, s2);
  calls.open({client, 0, 2}, {a, {2}}, s1);
  CHECK(calls.receivers(id, s1, Outcome::redirect) == Paths{{a, {1}}});
  calls.open(id, {a, {1}}, s2);  // a hedged copy
  CHECK(calls.receivers(id, s1, Outcome::ok) == Paths{{a, {1}}, {b, {7}}});
  CHECK(calls.receivers(id, other, Outcome::ok).empty());
  CHECK(calls.receivers(id, a, Outcome::ok).empty());
}

TEST_CASE("proxy calls: a late reply never bypasses the proxy") {
  ProxyCalls calls = world();
  calls.close(calls.open(id, {a, {1}}, s1));
  CHECK(calls.receivers(id, s2, Outcome::ok) == Paths{{a, {}}});
  calls.open(id, {b, {1}}, s1);
  calls.close_all(b);
  CHECK(calls.receivers(id, s1, Outcome::ok) == Paths{{b, {}}});
  CHECK(calls.receivers({other, 0, 1}, s1, Outcome::ok).empty());  // a direct caller
}

TEST_CASE("proxy calls: a call follows its request to another group") {
  ProxyCalls calls = world();
  calls.open(id, {a, {1}}, other);
  calls.forward(id, other, s1);
  CHECK(calls.receivers(id, s1, Outcome::failed) == Paths{{a, {1}}});
}

TEST_CASE("proxy calls: many calls stay apart while the table grows and shrinks") {
  ProxyCalls calls = world();
  std::vector<CallId> open;
  for (std::uint64_t i = 1; i <= 1'000; ++i)
    open.push_back(calls.open({client, 0, i}, {a, {i}}, s1));
  for (std::size_t i = 0; i < open.size(); i += 2) calls.close(open[i]);
  for (std::uint64_t i = 1; i <= 1'000; ++i) {
    CHECK(calls.receivers({client, 0, i}, s1, Outcome::ok) == Paths{{a, {i % 2 == 0 ? i : 0}}});
  }
  CHECK_THROWS_AS(calls.close(open[0]), FailedAssertion);
}

}  // namespace
}  // namespace ballast::proxy_calls_test
