// The nodes in the bench tests of an endpoint.
#pragma once

#include "algorithms/balancing/endpoint.h"
#include "tests/support/bench.h"
#include "tests/support/print.h"

namespace ballast {

constexpr NodeId n1{1};  // a balancer
constexpr NodeId n2{2};  // the endpoint
constexpr NodeId n3{3};  // another balancer
constexpr NodeId client{9};

inline Request job(std::uint64_t sequence, std::uint64_t work = 0, std::uint64_t key = 0) {
  return {{client, 0, sequence}, {Operation::work, key, 0, 0, work}};
}

// The tickets that a step has answered with an outcome.
using Tickets = std::vector<std::uint64_t>;
inline Tickets answered(const Bench<Endpoint>::Result& step, Outcome outcome) {
  Tickets tickets;
  for (std::size_t i = 0; i < step.replies.size(); ++i) {
    if (step.replies[i].response.outcome == outcome)
      tickets.push_back(step.reply_paths[i].ticket.value);
  }
  return tickets;
}
inline Tickets done(const Bench<Endpoint>::Result& step) { return answered(step, Outcome::ok); }
inline Tickets failed(const Bench<Endpoint>::Result& step) {
  return answered(step, Outcome::failed);
}

}  // namespace ballast
