// Redlock, as in "Distributed Locks with Redis": a client holds a lock while a majority of
// independent servers store its random value. The lock provides no fencing token, so a resource
// cannot tell a late write of an old holder from a current one (Kleppmann, "How to do distributed
// locking", 2016).
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "algorithms/locks/fenced_write.h"
#include "sim/protocol/algorithm.h"
#include "sim/protocol/config.h"
#include "sim/protocol/mutant.h"
#include "sim/protocol/step.h"

namespace ballast::locks {

using RedisBug = MutantOption<struct RedisBugTag>;  // names a class of mutants.cc

// Keeps keys with a time to live, in memory only. As in Redis, the wall clock expires them.
//
// Invariants:
//   - Until an entry expires, only a delete that names its value changes it.
//   - longest_ttl_ is at least the time to live of every entry. The latest record holds its value.
class RedisServer : public WithMutants<RedisServer> {
 public:
  static constexpr std::string_view name = "redlock_server";
  static constexpr std::string_view summary = "An independent Redis server for redlock.";
  static constexpr bool uses_members = false;
  struct Config : AlgorithmConfig {
    RedisBug bug = {};
    static constexpr std::string_view name = "redlock_server";
    static constexpr auto fields =
        Fields{field("bug", &Config::bug, "Runs a mutant with this bug.")};
  };
  // The longest time to live so far: the server stays away for this long after a restart.
  struct RestartDelay {
    Duration ttl;
    BALLAST_DESCRIBE(RestartDelay, ttl);
  };
  using Message = locks::Message;
  using Record = std::variant<RestartDelay>;
  enum Unhandled { on_write_error, on_connection_error };
  struct State {
    std::uint64_t keys = 0;
    BALLAST_DESCRIBE(State, keys);
  };

  explicit RedisServer(const Config&) {}

  virtual void on_recover(const Record& record);
  void on_start(Step<RedisServer>& step);
  void on_message(NodeId from, const Message& message, Step<RedisServer>& step);
  void on_request(const Request& request, Step<RedisServer>& step);
  State state() const;

 protected:
  struct Entry {
    std::uint64_t value = 0;  // 0: the key does not exist
    Time expires;
  };
  virtual bool may_delete(const Entry& entry, std::uint64_t value) const;

  FlatMap<KeyId, Entry> entries_;
  Duration longest_ttl_;
  Time available_at_;
};

struct RedlockConfig : AlgorithmConfig {
  std::string servers = "redis";
  Duration ttl{10'000'000'000};
  Ratio max_drift{1, 100};
  JobConfig job;
  bool excuse_clock_faults = true;
  // Set by connect().
  std::vector<NodeId> server_nodes;

  Traits traits() const override { return {.inactivity_timeout = ttl}; }
  std::string connect(const Peers& peers) override;
  std::vector<TimeoutOption> timeouts(const Peers& peers) const override;

  static constexpr std::string_view name = "redlock";
  static constexpr auto fields =
      Fields{field("servers", &RedlockConfig::servers, "The group of redlock_server nodes."),
             field("ttl", &RedlockConfig::ttl,
                   "The time after which a server drops a lock. An attempt to lock, and the pause "
                   "after it, each take up to a quarter of this.")
                 .at_least(8 * one_millisecond)
                 .at_most(one_day),
             field("max_drift", &RedlockConfig::max_drift,
                   "The share of the ttl that a client deducts for clock drift."),
             field("job", &RedlockConfig::job, job_help),
             field("excuse_clock_faults", &RedlockConfig::excuse_clock_faults, excuse_help)};
};

BALLAST_ENUM(RedlockTimer, phase);

// Runs the same jobs as LockClient, one at a time.
//
// Invariants:
//   - While the client locks, computes or writes, jobs_ has a first job, whose key is key_.
//   - answered_ names no server twice, and grants_ counts those of them that granted value_.
//   - The client computes or writes only if a majority of the servers has granted value_.
//   - The timer is set in every phase but idle.
class Redlock : public Algorithm {
 public:
  static constexpr std::string_view name = "redlock";
  static constexpr std::string_view summary =
      "Runs jobs under Redis's distributed lock, which has no fencing token and is unsafe under "
      "pauses (Kleppmann 2016).";
  static constexpr bool uses_members = false;
  static constexpr std::array operations = {Operation::work};
  using Config = RedlockConfig;
  using Message = locks::Message;
  using Timer = RedlockTimer;
  enum Unhandled { on_start, on_connection_error };
  struct State {
    bool holds = false;
    std::uint64_t jobs = 0;
    BALLAST_DESCRIBE(State, holds, jobs);
  };

  explicit Redlock(const Config& config) : config_(config) {}

  void on_message(NodeId from, const Message& message, Step<Redlock>& step);
  void on_timer(Timer, Step<Redlock>& step);
  void on_request(const Request& request, Step<Redlock>& step);
  void on_answer(NodeId from, const Answer& answer, Step<Redlock>& step);
  State state() const { return {holds(), jobs_.size()}; }

 private:
  enum class Phase : std::uint8_t { idle, backing_off, locking, computing, writing };

  bool holds() const { return phase_ == Phase::computing || phase_ == Phase::writing; }
  void lock(Step<Redlock>& step);
  void count_answer(NodeId from, bool granted, Step<Redlock>& step);
  void begin_step(Step<Redlock>& step);
  void end_step(Step<Redlock>& step);
  void unlock(Step<Redlock>& step);

  Config config_;
  std::vector<Request> jobs_;
  std::uint32_t steps_done_ = 0;
  Phase phase_ = Phase::idle;
  // The current attempt.
  KeyId key_;
  std::uint64_t value_ = 0;
  Time valid_until_;
  std::vector<NodeId> answered_;
  std::size_t grants_ = 0;
  FencedWrite write_;  // if the resource is a store
};

}  // namespace ballast::locks
