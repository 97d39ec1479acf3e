// Batching, pipelining and admission control: the same options with the same defaults for every
// replicated log, so that a comparison shows the protocols (Ongaro's dissertation, 10.2.2; Santos
// and Schiper, "Tuning Paxos for high-throughput with batching and pipelining", 2012).
//
// A command is sent at once while fewer than max_in_flight batches are unacknowledged. Later ones
// accumulate, and leave together when there is room. Batches thus cost no latency at a low load.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/random.h"
#include "sim/protocol/config.h"

namespace ballast {

// A base of the options of a store.
struct AdmissionControl {
  std::optional<std::uint64_t> max_pending = 1024;

  // Whether a node with this many unfinished requests refuses another.
  bool is_full(std::uint64_t pending) const { return max_pending && pending >= *max_pending; }
  // Admits the work of half the clients' default retry_after. With a longer queue every request is
  // retried before its answer, and the node spends its time on the copies.
  void limit_pending(Duration per_request) {
    constexpr Duration longest_wait{125'000'000};
    const std::int64_t served = longest_wait.ns / std::max<std::int64_t>(per_request.ns, 1);
    max_pending = std::clamp<std::uint64_t>(static_cast<std::uint64_t>(served), 16, 1024);
  }

  static constexpr std::string_view admission_option = "max_pending";
  static constexpr auto admission_fields = Fields{
      field(admission_option, &AdmissionControl::max_pending,
            "Admission control: a node refuses new requests while this many are unfinished or "
            "wait for its CPU; null for no limit. On a slow CPU the default is lower: about "
            "125 ms of work, and at least 16.")
          .under("Throughput")
          .limits_capacity()
          .at_least(1)};
};

// A base of the options of a replicated log.
struct FlowControl : AdmissionControl {
  std::uint64_t max_batch = 64;
  std::uint64_t max_in_flight = 16;
  std::optional<std::uint64_t> max_batch_bytes = 1 << 20;

  // Returns how many values of this size, in bytes, fit into max_batch_bytes; at least one.
  std::uint64_t max_values(std::uint64_t value_size) const {
    if (!max_batch_bytes || value_size == 0) return ~std::uint64_t{0};
    return std::max<std::uint64_t>(*max_batch_bytes / value_size, 1);
  }
  // Each command is taken to hold one value.
  std::uint64_t commands_per_batch(std::uint64_t value_size) const {
    return std::min(max_batch, max_values(value_size));
  }
  // Whether a replica that lacks committed entries may get more, while so many are on their way to
  // it. TCP paces a sender by itself. But datagrams queue at the sender's NIC, and 16 batches of
  // 1 MiB would hold up all its heartbeats for 1.3 s at 100 Mbit/s.
  bool may_catch_up_further(NodeId replica, std::uint64_t unacknowledged, const auto& step) const {
    return unacknowledged < max_values(step.value_size()) || step.uses_tcp(replica);
  }

  // Under load, at least about four commands share each message to a peer.
  void adapt_flow(const CpuCosts& cpu) {
    limit_pending(cpu.request + cpu.exchange * cpu.peers / 4);
  }
  // For sweeps. Few requests are open there, so only small limits ever act.
  void vary_flow(Stream& random) {
    const std::uint64_t batch = log_uniform(random, 1, 16);
    const std::uint64_t in_flight = log_uniform(random, 1, 4);
    if (random.below(2) == 0) max_batch = batch;
    if (random.below(2) == 0) max_in_flight = in_flight;
    vary_admission(random);
  }
  void vary_admission(Stream& random) {
    const std::uint64_t pending = log_uniform(random, 4, 64);
    if (random.below(16) == 0) max_pending = pending;
  }

  template <class Window = Always>
  static constexpr auto flow_fields(Window window_applies = {}) {
    return Fields{
               field(
                   "max_batch", &FlowControl::max_batch,
                   "The most commands in one message. Commands accumulate only while max_in_flight "
                   "batches are unacknowledged.")
                   .under("Throughput")
                   .limits_capacity()
                   .at_least(1)
                   .at_most(1'000'000),
               field("max_batch_bytes", &FlowControl::max_batch_bytes,
                     "The most bytes of values in one message, which always has room for one; null "
                     "for no limit. A replica that catches up gets entries and snapshots in pieces "
                     "of this size, and heartbeats wait behind each.")
                   .under("Throughput")
                   .at_least(1),
               field("max_in_flight", &FlowControl::max_in_flight,
                     "How many batches may be unacknowledged. 1 waits for "
                     "each reply, which makes batches large; more shortens the wait on slow links.")
                   .under("Throughput")
                   .limits_capacity()
                   .at_least(1)
                   .at_most(1'000'000)
                   .applies(window_applies)} +
           admission_fields;
  }
};

// The batches that are in flight, each known by the position of its last command.
template <class Position>
class InFlight {
 public:
  void add(Position last) { ends_.push_back(last); }
  void clear() { ends_.clear(); }
  // Forgets the batches that end at or before `done`. Returns whether another may be sent.
  bool has_room(Position done, const FlowControl& limits) {
    std::erase_if(ends_, [&](Position last) { return last <= done; });
    return ends_.size() < limits.max_in_flight;
  }

 private:
  std::vector<Position> ends_;
};

// Adds the note slow_catch_up if a message with so many values, as a lagging replica gets it, takes
// longer to send than `interval`. That is the value of `option`, after which the sender repeats
// the message or the receiver gives up.
void note_slow_catch_up(std::uint64_t values, std::string_view option, Duration interval,
                        const Peers& peers, const Notes& notes);

}  // namespace ballast
