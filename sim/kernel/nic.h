// The network card of a machine. It sends what it is given in order. A datagram is given to it
// whole, and TCP's connections take turns to give it a burst; see tcp_buffers.cc.
#pragma once

#include <algorithm>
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
  explicit Nic(const NicSpec& spec);

  bool has_limit() const { return spec_.bandwidth.has_value(); }
  // REQUIRES has_limit().
  Duration time_of(std::uint64_t bytes) const { return spec_.bandwidth->time_of(bytes); }
  // Queues a message that takes this time. Returns when its last byte has left.
  Time send(Time now, std::uint64_t message, Duration time);
  Time free_at(Time now) const { return std::max(free_at_, now); }
  // The bytes that a connection may send in one turn.
  std::uint64_t burst() const { return burst_; }
  // Whether the NIC would hold at most one burst with these bytes. REQUIRES has_limit().
  bool has_room(Time now, std::uint64_t bytes) const {
    return bytes <= burst_ && (free_at_ <= now || free_at_ - now <= time_of(burst_ - bytes));
  }
  // See NicSpec::backlog. The `waiting` bytes have not been given to the NIC yet.
  bool is_backlogged(Time now, std::uint64_t waiting) const {
    const Time done = waiting == 0 ? free_at_ : saturating_add(free_at(now), time_of(waiting));
    return done > now && spec_.backlog && done - now > *spec_.backlog;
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
  std::uint64_t burst_ = 0;
  Time free_at_;
  Ring<Leaving> leaving_;
  std::vector<std::pair<std::uint64_t, std::uint64_t>>
      lost_;  // first and last, for each power loss
};

}  // namespace ballast
