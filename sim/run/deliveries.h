// Records where each client request arrived, to tell which store served it, and how often.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "sim/kernel/observer.h"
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
    bool is_refusal = false;  // an answer which says that one copy had no effect
  };
  using ByRequest = std::map<RequestId, std::vector<Arrival>>;

  // Takes an occurrence `received`.
  void see(const Occurrence& seen, const World& world);
  void forget() { all_.clear(); }
  std::uint64_t bytes_held() const { return all_.size() * 56; }

  // The arrivals at which the store may have executed a request. An arrival does not count if the
  // store has refused or redirected it, or if one of the store's nodes has only passed it on.
  ByRequest executions(const Scenario& scenario, const Store& store) const;
  // Says who has repeated a request, and names the setting.
  std::string why_repeated(const Scenario& scenario, RequestId request) const;

 private:
  std::deque<Arrival> all_;
};

}  // namespace ballast
