// Records where each client request arrived, to tell which store served it, and how often.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "sim/run/run_view.h"
#include "sim/scenario/stores.h"

namespace ballast {

class RequestDeliveries {
 public:
  struct Arrival {
    RequestId request;
    NodeId from;
    NodeId to;
    std::uint64_t message = 0;
    EventId event;
    Time at;
    // The message is no request but the answer "redirect" or "overloaded", which says that one copy
    // of the request had no effect.
    bool is_refusal = false;
  };
  using ByRequest = std::map<RequestId, std::vector<Arrival>>;

  explicit RequestDeliveries(const RunView& run) : run_(run) {}

  // Records a received request or refusal, and ignores other messages. REQUIRES an occurrence of
  // the kind `received`.
  void see(const Occurrence& seen, const World& world);
  void forget() { arrivals_.clear(); }
  std::uint64_t bytes_held() const { return arrivals_.size() * bytes_per_arrival; }

  // The arrivals at which the store may have executed a request. An arrival does not count if the
  // store has refused or redirected it, or if one of the store's nodes has only passed it on.
  ByRequest executions(const Store& store) const;
  // Returns a sentence that says who duplicated the request (the network, a balancer, a fault or
  // the client), and which setting of the scenario allowed it.
  std::string why_repeated(RequestId request) const;

 private:
  // Unlike sizeof(Arrival), this estimate is the same on every machine.
  static constexpr std::uint64_t bytes_per_arrival = 56;

  const RunView run_;
  std::deque<Arrival> arrivals_;
};

}  // namespace ballast
