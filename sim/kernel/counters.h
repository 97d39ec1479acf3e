// Statistics of a run.
#pragma once

#include <array>
#include <cstdint>
#include <numeric>

#include "sim/kernel/condition.h"
#include "sim/kernel/network.h"
#include "sim/kernel/tcp.h"

namespace ballast {

// Only `events` affects the simulation, because it numbers the events.
struct Counters {
  std::uint64_t events = 0;  // Faults count as events too.
  std::uint64_t sent = 0;
  std::uint64_t received = 0;
  std::uint64_t duplicated = 0;
  std::uint64_t retransmitted = 0;  // Counts TCP packets.
  // The longest that the backoff of TCP has held up a message that it delivered in the end.
  struct {
    Tcp::Path path;
    Duration length;
    Time until;
  } longest_hold;
  std::array<std::uint64_t, enumerators(DropReason{}).size()>
      dropped{};  // The index is a DropReason.
  // Counts the messages on which each kind of LinkCondition has acted. A clog acts on each arrival
  // that it holds back.
  std::array<std::uint64_t, link_condition_kinds> conditions_acted{};
  std::uint64_t refused = 0;  // Counts the requests that admission control has turned away.
  std::uint64_t timers = 0;
  std::uint64_t flushes = 0;
  std::uint64_t records = 0;
  std::uint64_t records_lost = 0;  // Counts the unflushed records that crashes have lost.
  std::uint64_t facts = 0;
  std::uint64_t crashes = 0;
  std::uint64_t restarts = 0;
  NodeFaultCounts node_faults;

  // `acted` has a condition_bit() for each kind.
  void count_conditions(std::uint16_t acted) {
    for (std::size_t kind = 0; kind < link_condition_kinds; ++kind) {
      conditions_acted[kind] += (acted >> kind) & 1u;
    }
  }
  std::uint64_t all_dropped() const {
    return std::accumulate(dropped.begin(), dropped.end(), std::uint64_t{0});
  }
};

}  // namespace ballast
