// The odds and limits with which a sweep varies a scenario around its faults: the network, the
// clients and the length of the run. The profile says how many runs get each variation. See
// sim/nemesis/odds.h for how to read and change these numbers.
#pragma once

#include <cstdint>

#include "sim/nemesis/odds.h"

namespace ballast {

// Names the streams of Purpose::swarm, which decide all that is no fault.
enum class SwarmStream : std::uint8_t { row, settings, length, delivery, startup, of_row, spared };

inline Stream swarm_stream(std::uint64_t seed, SwarmStream stream) {
  return Stream(seed, Purpose::swarm, static_cast<std::uint64_t>(stream));
}

// Random latencies stay far below the timeouts, or no algorithm could make progress.
struct DelayLimits {
  // A timeout has room for ten round trips.
  static constexpr std::int64_t delays_per_timeout = 20;
  // Two delays use at most half of the longest round trip that an algorithm tolerates.
  static constexpr std::int64_t delays_per_tolerated_round_trip = 4;
  // A TCP handshake adds a second round trip.
  static constexpr std::int64_t tcp_round_trips = 2;
  // Few faults would fall between the sending and the arrival of a much quicker message.
  static constexpr std::int64_t range = 16;
  // Delays have a range to be drawn from, however short the timeouts are.
  static constexpr Duration lower_bound = 1_us;
  static constexpr Duration min_upper_bound = 2_us;
};

// Unless a comment says otherwise, a Ratio is the probability that a varied network gets the trait.
struct NetworkOdds {
  static constexpr Ratio no_loss{3, 4};
  static constexpr LogRange loss_per_mille{1, 400};
  // TCP turns each loss into a wait for a retransmission, so it gets at most 10 %.
  static constexpr std::uint64_t tcp_loss_divisor = 4;
  static constexpr Ratio no_duplicates{1, 2};
  static constexpr LogRange duplicates_per_mille{1, 100};
  static constexpr Ratio fifo{1, 4};
  // A Pareto distribution with this shape is nearly log-uniform.
  static constexpr Ratio heavy_tail_alpha{1, 50};
  // With both transports, a fault that duplicates or reorders may stay as it is. Otherwise it
  // resets one TCP connection on its links, or sometimes all.
  static constexpr Ratio keeps_datagram_fault{1, 2};
  static constexpr Ratio resets_all_connections{1, 4};
};

// CPU costs should reorder steps, but must not overload a node.
struct CpuOdds {
  // Between two requests, and within the slowest delay, a node has time for this many messages for
  // each server.
  static constexpr std::uint64_t messages_per_server = 40;
  // A run's costs may be up to this many times lower than that allows.
  static constexpr std::uint64_t max_cost_divisor = 100;
  // A limit below this leaves nothing to vary.
  static constexpr std::uint64_t min_cost_limit_ns = 2;
  static constexpr Ratio two_cores{1, 4};
};

// These turn on the options of the workload that expose stale state.
struct ClientOdds {
  static constexpr Ratio sticky{1, 2};
  static constexpr Ratio spread_reads{1, 2};
  static constexpr Ratio skips_read_back{1, 3};
  // A client may begin at a dead server, so its timeout must allow this many attempts for each one.
  static constexpr std::int64_t attempts_per_server = 2;
  // Impatient clients retry sooner, but still leave a healthy server the time to answer.
  static constexpr Ratio impatient{1, 2};
  static constexpr std::int64_t max_retry_speedup = 16;
  static constexpr std::int64_t min_round_trips_before_retry = 4;
};

struct RunLengthLimits {
  // A shortened run leaves time for an election or two after the start of the workload, and after
  // each of the scenario's own faults.
  static constexpr std::int64_t margin_in_timeouts = 2;
  // An algorithm without clients gets this long to converge after the faults. A longer wait
  // tolerates slower algorithms, but costs events in every run.
  static constexpr std::int64_t quiet_period_in_timeouts = 10;
  // If the scenario leaves out the liveness check, its clients get this long after the faults. They
  // might otherwise never read what the faults have left behind.
  static constexpr std::int64_t last_requests_in_timeouts = 2;
  // Faults can cause storms of retries. The event cap ends the faults at a multiple of the
  // baseline's events, plus an allowance that keeps a tiny run from ending at once.
  static constexpr std::uint64_t event_cap_factor = 3;
  static constexpr std::uint64_t event_cap_allowance = 1000;
};

// These shape the runs whose clients overwrite nothing, and in the end read all keys from each
// server in turn.
struct WriteOnceOdds {
  // Each server gets a timeout for its final reads for this many requests of the run.
  static constexpr std::uint64_t requests_per_timeout = 200;
  // The clients of a store with lists usually append, but may write new keys instead.
  static constexpr Ratio ignores_lists{1, 4};
  // The final reads check the writes, so few reads are needed before them.
  static constexpr std::uint32_t writes_per_read = 3;
  // The store gets this fraction of one server's turn to recover before the final reads.
  static constexpr Ratio recovery_share_of_turn{1, 4};
  // All nodes restart before the final reads. A single node always does.
  static constexpr Ratio restarts_all{1, 4};
};

// Real servers need time to start, and the faults usually wait for them. But first starts have bugs
// too, so some runs strike earlier, and crash a server during its first syncs.
struct StartupOdds {
  // A first incarnation may have bugs of its own, and a restart may sync what it has left unsynced.
  // So some runs of any sweep get no kept disks. Not so seed 1, which a sweep makes twice.
  static constexpr bool starts_from_nothing(std::uint64_t seed) { return seed % 10 == 2; }
  static constexpr Ratio early_faults{1, 6};
  // The crash comes within this many mean flush times, plus a margin for disks that take no time.
  static constexpr std::uint64_t crash_window_syncs = 24;
  static constexpr Duration crash_window_margin = 1_ms;
  static constexpr Ratio downtime_in_timeouts{1, 10};
};

}  // namespace ballast
