// The network card of a machine. It sends one message after the other, whatever their receivers.
#pragma once

#include <utility>
#include <vector>

#include "sim/base/ring.h"
#include "sim/kernel/resources.h"

namespace ballast {

// Messages are known by their numbers, which ascend. TCP tracks its segments itself, and gives them
// the number 0.
//
// Invariant: the messages leave in the order of their numbers, the last one at free_at_.
class Nic {
 public:
  Nic() = default;
  explicit Nic(const NicSpec& spec) : spec_(spec) {}

  bool has_limit() const { return spec_.bandwidth.has_value(); }
  // REQUIRES has_limit().
  Duration time_of(std::uint64_t bytes) const { return spec_.bandwidth->time_of(bytes); }
  // Queues a message that takes this time. Returns when its last byte has left.
  Time send(Time now, std::uint64_t message, Duration time);
  // See NicSpec::backlog.
  bool is_backlogged(Time now) const {
    return free_at_ > now && spec_.backlog && free_at_ - now > *spec_.backlog;
  }

  // Loses the messages that have not left. Their deliveries are queued already, and ask has_lost().
  void lose_power(Time now);
  bool has_lost(std::uint64_t message) const;

 private:
  struct Leaving {
    std::uint64_t message = 0;
    Time at;
  };

  void forget_until(Time now);

  NicSpec spec_;
  Time free_at_;
  Ring<Leaving> leaving_;
  std::vector<std::pair<std::uint64_t, std::uint64_t>>
      lost_;  // first and last, for each power loss
};

}  // namespace ballast
