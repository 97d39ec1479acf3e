// A balancer with three endpoints, for tests on a single node.
#pragma once

#include <doctest/doctest.h>

#include <string_view>

#include "algorithms/balancing/balancer.h"
#include "tests/support/bench.h"
#include "tests/support/print.h"
#include "tests/support/read_text.h"

namespace ballast::balancer_bench {

using namespace literals;
using balancing::BalancerConfig;
using balancing::BalancerTimer;

inline constexpr NodeId n1{1};  // the balancer
inline constexpr NodeId n2{2};
inline constexpr NodeId n3{3};
inline constexpr NodeId n4{4};
inline constexpr NodeId client{9};

inline BalancerConfig config(std::string_view text) {
  const auto reading = read_text<BalancerConfig>(text);
  REQUIRE(reading.problems == "");
  return reading.value;
}
inline Time at(Duration since) { return Time{} + since; }

class BalancerBench : public Bench<Balancer> {
 public:
  explicit BalancerBench(std::string_view options)
      : Bench<Balancer>(n1, {n1, n2, n3, n4}, config(options)) {
    started = start();
  }
  Result started;

  Result ask_for(std::uint64_t sequence, std::uint64_t key = 0) {
    return ask({{client, 0, sequence}, {Operation::work, key, 0, 0, 0}});
  }
  Result reply(NodeId from, std::uint64_t ticket, Outcome outcome) {
    return answer(from, {{client, 0, ticket}, {outcome, 0, {}}}, {ticket});
  }
  Result done(NodeId from, std::uint64_t ticket) { return reply(from, ticket, Outcome::ok); }
  Result failed(NodeId from, std::uint64_t ticket) { return reply(from, ticket, Outcome::failed); }
  Result error(ConnectionFailure failure, NodeId peer, std::uint64_t ticket) {
    return hear({failure, peer, {client, 0, ticket}, {ticket}});
  }
  Result alarm(BalancerTimer timer, Duration clock, std::uint64_t key = 1) {
    set_clock(at(clock));
    return fire(timer, key);
  }
  std::uint32_t active(std::size_t i) const { return state().endpoints[i].active; }
  bool up(std::size_t i) const { return state().endpoints[i].up; }
};

template <class Step>
bool rejected(const Step& step) {
  return step.template stated<Ended>() == 1 &&
         step.template fact<Ended>().ending == Ending::rejected;
}

}  // namespace ballast::balancer_bench
