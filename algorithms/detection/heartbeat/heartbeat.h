// All-to-all heartbeats: each node sends one to every member in each interval, and a Detector
// judges the silences. Nothing is kept on disk: a restarted node learns from its peers which
// incarnation it has to exceed.
#pragma once

#include <memory>
#include <variant>
#include <vector>

#include "algorithms/common/beliefs.h"
#include "algorithms/common/detector.h"
#include "sim/protocol/config.h"
#include "sim/protocol/goal.h"
#include "sim/protocol/mutant.h"
#include "sim/protocol/step.h"

namespace ballast::detection::heartbeat {

using Bug = MutantOption<struct BugTag>;  // names a class of mutants.cc

struct Config : AlgorithmConfig {
  DetectorOptions detector;
  Bug bug = {};

  Traits traits() const override;
  void vary(Stream& random, Duration round_trip) override;
  std::vector<TimeoutOption> timeouts(const Peers& peers) const override;

  static constexpr std::string_view name = "heartbeat";
  static constexpr auto fields =
      Fields{field("detector", &Config::detector, "The heartbeats and the rule that judges them."),
             field("bug", &Config::bug, "Runs a mutant with this bug.")};
};

struct Beat {
  std::uint32_t incarnation = 1;
  std::uint64_t sequence = 0;  // the number of the interval, from 1 in each incarnation
  friend constexpr auto operator<=>(const Beat&, const Beat&) = default;
  BALLAST_DESCRIBE_AS("Heartbeat", Beat, incarnation, sequence);
};

// Answers a heartbeat that is older than the latest one from the same node.
struct Outdated {
  Beat latest;
  BALLAST_DESCRIBE(Outdated, latest);
};

BALLAST_ENUM(Timer, beat, deadline);

enum class Goal : std::uint8_t {
  heartbeat_heard,
  declared_failed,
  verdict_revoked,
  restart_seen,
  stale_heartbeat
};

// Invariants:
//   - peers_ has an entry for every other member, and detector_ watches each of these members.
//   - A peer's latest heartbeat only rises.
//   - A peer becomes failed only while detector_ suspects it. Only a fresh heartbeat revives it.
//   - The node states a belief whenever a peer's incarnation or verdict changes.
//   - The node changes its own incarnation only to exceed a heartbeat that it has not sent yet.
class Heartbeat : public WithMutants<Heartbeat> {
 public:
  static constexpr std::string_view name = "heartbeat";
  static constexpr std::string_view summary =
      "Heartbeat failure detection: a fixed timeout, phi accrual as in "
      "Akka or Cassandra, or NFD-E (Chen, Toueg and Aguilera 2002).";
  static constexpr std::array<GoalInfo, 5> goals{{
      {"heartbeat_heard", "A node heard a heartbeat from a member's second interval or later.",
       "no member was heard after its first interval; it needs two members that reach each other, "
       "and a duration of two intervals"},
      {"declared_failed", "A node declared a silent member failed."},
      {"verdict_revoked", "A heartbeat came from an incarnation that was declared failed."},
      {"restart_seen", "A heartbeat came from a new incarnation."},
      {"stale_heartbeat", "A node ignored a heartbeat that was no newer than the latest."},
  }};
  using Config = heartbeat::Config;
  using Message = std::variant<Beat, Outdated>;
  using Timer = heartbeat::Timer;
  enum Unhandled { on_request, on_connection_error, on_main_step, on_main_flush };
  using State = Beat;

  explicit Heartbeat(const Config& config) : options_(config.detector), detector_(options_) {}

  void on_start(Step<Heartbeat>& step);
  void on_message(NodeId from, const Message& message, Step<Heartbeat>& step);
  void on_timer(Timer timer, Step<Heartbeat>& step);
  State state() const { return own_; }
  bool has_declared_failed(NodeId node) const {
    return node.value < peers_.size() && peers_[node.value].failed;
  }

 protected:
  struct Peer {
    Beat latest;
    std::uint64_t heartbeats = 0;  // received from the latest incarnation
    bool failed = false;
  };

  // The rules that mutants break.
  virtual bool is_fresh(const Beat& beat, const Peer& peer) const { return beat > peer.latest; }
  virtual bool has_failed(NodeId member) const { return detector_.suspects(member); }

  DetectorOptions options_;
  Detector detector_;
  std::vector<Peer> peers_;  // by node number

 private:
  void on_outdated(Beat latest, Step<Heartbeat>& step);
  void beat(Step<Heartbeat>& step);
  void judge(Step<Heartbeat>& step);
  void state_belief(NodeId member, Step<Heartbeat>& step) const;
  void arm_deadline(Step<Heartbeat>& step);

  Beat own_;
  Time beat_due_;
};

}  // namespace ballast::detection::heartbeat
