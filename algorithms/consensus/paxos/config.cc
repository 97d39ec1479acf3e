#include "algorithms/consensus/paxos/config.h"

#include <algorithm>

namespace ballast::paxos {

void vary_wait(DurationRange& range, std::uint64_t least, std::uint64_t most, Stream& random,
               Duration round_trip) {
  least = std::max(least, static_cast<std::uint64_t>(round_trip.ns));
  most = std::max(most, 2 * least);
  range.min.ns = static_cast<std::int64_t>(log_uniform(random, least, most));
  const auto min = static_cast<std::uint64_t>(range.min.ns);
  range.max.ns = static_cast<std::int64_t>(log_uniform(random, min, 4 * min));
}

// No wait is shorter than a round trip: otherwise proposers could preempt each other forever (2.4).
void Config::vary(Stream& random, Duration round_trip) {
  vary_wait(retransmit, 10'000'000, 999'999'999, random, round_trip);
  vary_wait(back_off, 1'000'000, 99'999'999, random, round_trip);
  vary_wait(inquiry_interval, 50'000'000, 1'999'999'999, random, round_trip);
}

}  // namespace ballast::paxos
