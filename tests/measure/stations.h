// A queue with several servers by recursion, to test the statistics without a world.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <queue>
#include <vector>

#include "sim/base/distribution.h"
#include "sim/base/random.h"
#include "sim/measure/steady_state.h"

namespace ballast {

// Poisson arrivals, exponential service with a mean of 1 ms, first come, first served.
class Stations {
 public:
  Stations(std::uint64_t seed, std::uint32_t servers, std::int64_t load_percent)
      : gaps_(seed, Purpose::arrival, 0),
        works_(seed, Purpose::work, 0),
        gap_(Distribution::exponential({100'000'000 / (load_percent * servers)})),
        next_free_(std::greater<>(), std::vector<Time>(servers)) {}

  // Adds one request, after completing those that leave before it arrives.
  void arrive(SteadyState& seen) {
    now_ += gap_.at(gaps_.next());
    while (!there_.empty() && there_.top().leaves <= now_) {
      const Request& first = there_.top();
      seen.ended(first.number, true, first.leaves - first.came);
      there_.pop();
    }
    seen.began(now_, there_.size());
    const Time leaves = std::max(next_free_.top(), now_) + service_.at(works_.next());
    next_free_.pop();
    next_free_.push(leaves);
    there_.push({leaves, number_++, now_});
  }
  std::uint64_t arrived() const { return number_; }

 private:
  struct Request {
    Time leaves;
    std::uint64_t number = 0;
    Time came;
    bool operator>(const Request& other) const { return leaves > other.leaves; }
  };

  Stream gaps_;
  Stream works_;
  Distribution gap_;
  Distribution service_ = Distribution::exponential({1'000'000});
  Time now_;
  std::uint64_t number_ = 0;
  // When each server becomes idle.
  std::priority_queue<Time, std::vector<Time>, std::greater<>> next_free_;
  std::priority_queue<Request, std::vector<Request>, std::greater<>> there_;
};

}  // namespace ballast
