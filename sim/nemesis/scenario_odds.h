// The odds and limits with which a sweep varies a scenario around its faults: the network, the
// clients and the length of the run. The profile says how many runs get each variation. See
// sim/nemesis/odds.h for how to read and change these numbers.
#pragma once

#include <cstdint>

#include "sim/nemesis/odds.h"

namespace ballast {

// Numbers the streams of Purpose::swarm. Turning one variation off leaves the draws of the other
// streams unchanged. The numbers are part of a seed's meaning: append, never renumber.
enum class SwarmStream : std::uint64_t {
  network_and_options = 0,
  // Decides on heavy-tailed delays, and on the faults that become TCP resets.
  delivery = 1,
  run_length = 2,
  clients = 3,
  cpu = 4,
  // Decides on all variations of a dense run, on keys written once, and on the event cap.
  run_kind = 5,
  server_startup = 6,
  episodes = 7,
  style = 8,
  // These two decide whether a run is one of restarts, and on its variations.
  restart_style = 9,
  restarts = 10,
};

// Random latencies stay far below the timeouts, or no algorithm could make progress.
struct DelayLimits {
  // A timeout has room for ten round trips.
  static constexpr std::int64_t delays_per_timeout = 20;
  // Two delays use at most half of the longest round trip that an algorithm tolerates.
  static constexpr std::int64_t delays_per_tolerated_round_trip = 4;
  // A TCP handshake adds a second round trip.
  static constexpr std::int64_t tcp_round_trips = 2;
  // Delays have a range to be drawn from, however short the timeouts are.
  static constexpr Duration lower_bound = 1_us;
  static constexpr Duration min_upper_bound = 2_us;
};

// Unless a comment says otherwise, a Ratio is the probability that a varied network gets the trait.
struct NetworkOdds {
  static constexpr Ratio no_loss{1, 2};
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
  // The final reads visit every key, and must fit into their time. Each server gets a timeout for
  // this many requests of the run, and a run qualifies only if one timeout is enough. Episodes may
  // take more, because they find four times as many lost writes with these clients.
  static constexpr std::uint64_t requests_per_timeout = 200;
  static constexpr std::uint64_t max_timeouts_after_episodes = 4;
  // The clients of a store with lists usually append, but may write new keys instead.
  static constexpr Ratio ignores_lists{1, 4};
  // The final reads check the writes, so few reads are needed before them.
  static constexpr std::uint32_t writes_per_read = 3;
  // The store gets this fraction of one server's turn to recover before the final reads.
  static constexpr Ratio recovery_share_of_turn{1, 4};
  // All nodes restart before the final reads. A single node always does.
  static constexpr Ratio restarts_all{1, 4};
};

// A dense run is short, and packs many elections into that time.
// A trip is the usual time of one exchange between the nodes; see NemesisContext::trip_time.
struct DenseRunOdds {
  // Most runs shrink the store to Baseline::min_store_nodes, where fewer faults must coincide.
  static constexpr Ratio keeps_node_count{1, 3};
  // Some code needs time to start, so some runs wait until the baseline had its first answer.
  static constexpr Ratio waits_for_first_answer{1, 4};
  // Rounds need a length even if the network and the disks take no time.
  static constexpr Duration min_trip = 10_us;
  // If elections cannot be forced, dense runs keep this fraction of their events, for quick cuts
  // and restarts under one leader. Episodes get the rest.
  static constexpr Ratio kept_share_without_elections{1, 4};
  // Such a run is too short to replace a leader that it has lost. So its clients begin this many
  // trips before the faults, which then have some acknowledged writes to endanger.
  static constexpr std::int64_t head_start_without_elections = 20;
  // Clients in an open loop send at this rate.
  static constexpr UniformRange requests_per_trip{1, 2};
  // Clients in a closed loop hardly think, and retry after one to two usual latencies.
  static constexpr UniformRange sessions{2, 5};
  static constexpr Ratio think_time_in_trips{1, 8};
  static constexpr std::int64_t max_latencies_before_retry = 2;
  // The run goes on after the last election, so that clients see the last leader's data.
  static constexpr std::int64_t trips_after_last_election = 12;
  // A longer run writes more keys. So a server's turn in the final reads takes this fraction of the
  // run, divided by the number of clients, plus some trips for its election.
  static constexpr Ratio turn_share_of_run{1, 2};
  static constexpr std::int64_t extra_trips_per_turn = 10;
};

// A run of episodes has a length of its own, if the scenario allows that.
struct EpisodeRunOdds {
  // The last episode begins within this many timeouts. The start of the nodes and the first
  // election are paid once for each run, so a run has room for several episodes.
  static constexpr LogRange length_in_timeouts{3, 12};
  // Long timeouts must not make a run of a busy scenario many times as expensive as the user chose.
  static constexpr std::int64_t max_length_in_durations = 4;
  // A scenario gets episodes only if it has this much time after its first answer.
  static constexpr std::int64_t min_room_in_timeouts = 3;
  // The clients get this long to see the state after the last episode.
  static constexpr Ratio timeouts_after_last_episode{1, 1};
};

// These say how the cost of a style of runs is estimated; see run_mix.h.
struct RunCostSamples {
  // The mean length of a style's runs is that of so many, which only need to be drawn.
  static constexpr std::uint64_t drawn_runs = 16;
  // A wide run has the pace of the baseline, but faults add retries, elections and the wait for
  // liveness. For Ballast's logs and the nodes of tests/bench/nodes, the factor is 2 to 8.
  static constexpr std::uint64_t fault_factor = 3;
  // The pace of dense runs is measured on so many. The number is odd, so that they have a median.
  static constexpr std::uint64_t dense_runs = 5;
  static constexpr std::uint64_t max_events_of_dense_run = 20'000;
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
