// The rules that judge heartbeats. A Detector sends nothing and sets no timers: its owner reports
// heartbeats and the monotonic time, and asks for verdicts. Other algorithms use it through
// health.h.
//
// Each method is a rule for the deadline of the next heartbeat; see Detector::allowed_silence().
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/ids.h"
#include "sim/base/ratio.h"
#include "sim/base/ring.h"
#include "sim/base/time.h"
#include "sim/base/wide.h"
#include "sim/protocol/config.h"
#include "sim/protocol/notes.h"

namespace ballast::detection {

BALLAST_ENUM(Method, fixed_timeout, phi_akka, phi_cassandra, nfd_e);

// The upper limit of every duration among the options, in nanoseconds.
inline constexpr std::int64_t one_hour = 3'600'000'000'000;

struct DetectorOptions {
  Method method = Method::fixed_timeout;
  Duration interval = {1'000'000'000};
  Duration timeout = {3'000'000'000};
  Ratio threshold = {8, 1};
  Duration min_deviation = {100'000'000};
  Duration acceptable_pause = {};
  Duration margin = {2'000'000'000};
  std::uint32_t window = 1000;
  Duration max_local_pause = {5'000'000'000};

  // Returns the defaults, with all durations scaled to another heartbeat interval.
  static DetectorOptions every(Duration interval);
  // The silence that leads to a suspicion after a long series of punctual heartbeats.
  Duration usual_timeout() const;
  // Describes the wait for a peer's first heartbeat, which takes this path and may leave a whole
  // interval late. A later heartbeat is late only by the jitter. The options are named `detector`.
  TimeoutOption first_timeout(MessagePath path) const;

  static constexpr std::string_view name = "detector";
  static constexpr Applies in_use{[](const Peers& peers) { return !peers.borrows_verdicts; },
                                  "the scenario's failure_detector checks the nodes"};
  static constexpr Applies with_akka{[](auto& c) { return c.method == Method::phi_akka; },
                                     "the method is {method}; this option is for phi_akka"};
  static constexpr auto fields = Fields{
      field("method", &DetectorOptions::method,
            "The rule for suspecting a silent peer: a fixed timeout, phi accrual as in Akka or in "
            "Cassandra, or Chen's NFD-E.")
          .applies(in_use),
      field("interval", &DetectorOptions::interval, "The time between two heartbeats.")
          .at_least(1'000)
          .at_most(one_hour),
      field("timeout", &DetectorOptions::timeout,
            "fixed_timeout: the silence after which a peer is suspected.")
          .at_least(1'000)
          .at_most(one_hour)
          .applies(in_use)
          .only_if([](auto& c) { return c.method == Method::fixed_timeout; },
                   "the method is {method}; this option is for fixed_timeout"),
      field("threshold", &DetectorOptions::threshold,
            "phi_akka, phi_cassandra: a peer is suspected when the estimated probability of so "
            "long a silence falls to 10^-threshold.")
          .at_most(1000)
          .applies(in_use)
          .only_if(
              [](auto& c) {
                return c.method == Method::phi_akka || c.method == Method::phi_cassandra;
              },
              "the method is {method}; this option is for phi_akka and phi_cassandra"),
      field("min_deviation", &DetectorOptions::min_deviation,
            "phi_akka: the lower limit of the estimated standard deviation.")
          .at_most(one_hour)
          .applies(in_use, with_akka),
      field("acceptable_pause", &DetectorOptions::acceptable_pause,
            "phi_akka: a time that is added to the estimated mean.")
          .at_most(one_hour)
          .applies(in_use, with_akka),
      field("margin", &DetectorOptions::margin,
            "nfd_e: how long after its expected arrival a heartbeat may come (alpha).")
          .at_most(one_hour)
          .applies(in_use)
          .only_if([](auto& c) { return c.method == Method::nfd_e; },
                   "the method is {method}; this option is for nfd_e"),
      field("window", &DetectorOptions::window,
            "The number of recent heartbeats from which the adaptive methods estimate.")
          .at_least(1)
          .at_most(10'000)
          .applies(in_use)
          .only_if([](auto& c) { return c.method != Method::fixed_timeout; },
                   "the method is {method}; this option is for all other methods"),
      field("max_local_pause", &DetectorOptions::max_local_pause,
            "A detector that itself runs more than this late raises no new suspicion for the same "
            "time, as in Cassandra.")
          .at_least(1'000)
          .at_most(one_hour)
          .applies(in_use)};
};

class Detector {
 public:
  explicit Detector(const DetectorOptions& options);

  // Starts to expect heartbeats from the peer, and discards its history. Call this again when the
  // peer has restarted. A peer that never sends a heartbeat is suspected too.
  void watch(NodeId peer, Time now);
  void forget(NodeId peer);

  // Records a heartbeat, which ends a suspicion. Starts to watch the peer if necessary. `sequence`
  // counts the peer's intervals from 1; without it, nfd_e infers it from the arrival time.
  void heard(NodeId peer, Time now, std::uint64_t sequence = 0);

  // Suspects the peers whose deadlines have passed. Call this at least once per interval: the
  // detector takes a much longer gap for a pause of its own node.
  void advance(Time now);

  // False for a peer that is not watched.
  bool suspects(NodeId peer) const {
    return peer.value < peers_.size() && peers_[peer.value].suspected;
  }
  // The time from the latest call until advance() could suspect another peer, if there is one.
  std::optional<Duration> next_deadline() const;
  // An upper bound of the silence that any peer is allowed. Only that of phi_akka ever grows.
  Duration longest_timeout() const;

 private:
  // A sliding window of samples.
  class Window {
   public:
    void add(Duration sample, std::size_t capacity);
    bool empty() const { return samples_.empty(); }
    Duration mean() const;
    Duration deviation() const;

   private:
    Ring<Duration> samples_;
    WideSigned sum_ = 0;
    WideSigned squares_ = 0;
  };

  struct Peer {
    bool watched = false;
    bool suspected = false;
    std::uint64_t sequence = 0;  // of the latest heartbeat; 0 before the first
    Time last_heard;
    Time deadline;
    Duration lag;   // nfd_e: how far the latest heartbeat was behind the schedule of the first
    Window window;  // phi: the gaps between heartbeats; nfd_e: their lags
  };

  void read_clock(Time now);
  void learn(Peer& peer, Duration gap, std::uint64_t intervals);
  Duration allowed_silence(const Peer& peer) const;

  DetectorOptions options_;
  std::int64_t phi_factor_;  // in millionths; see phi_factor()
  std::vector<Peer> peers_;  // by node number
  Duration longest_gap_;     // phi_akka: the largest sample so far
  std::optional<Time> last_reading_;
  Time abstains_until_;
};

}  // namespace ballast::detection
