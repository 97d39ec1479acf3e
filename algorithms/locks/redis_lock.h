// The lock that most users of Redis run: one key on one primary, with a time to live that a
// watchdog extends while the job runs, as in Redisson. The key lives in a store of the scenario, so
// the store decides how safe the lock is. A failover to an asynchronous replica can lose the key,
// and a second client then takes the lock. The lock provides no fencing token.
//
// A store's registers do not expire. A waiter therefore takes a lock whose value it has seen
// unchanged for the time to live, and each extension changes the value.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "algorithms/locks/fenced_write.h"

namespace ballast::locks {

struct RedisLockConfig : AlgorithmConfig {
  std::string store = "redis";
  Duration ttl{30'000'000'000};
  bool watchdog = true;
  Duration retry_after{250'000'000};
  Ratio max_drift{1, 100};
  JobConfig job;
  bool excuse_clock_faults = true;
  MutantOption<struct RedisLockBugTag> bug = {};
  // Set by connect().
  std::vector<NodeId> store_nodes;
  std::vector<NodeId> client_nodes;

  Traits traits() const override { return {.inactivity_timeout = ttl}; }
  std::string connect(const Peers& peers) override;
  std::vector<TimeoutOption> timeouts(const Peers& peers) const override;

  static constexpr std::string_view name = "redis_lock";
  static constexpr auto fields = Fields{
      field("store", &RedisLockConfig::store,
            "The group that holds the locks; it must serve read and cas. Redis with Sentinel is a "
            "group of replica with the scheme asynchronous.")
          .group_wide(),
      field("ttl", &RedisLockConfig::ttl,
            "The time after which a lock that is not extended is free.")
          .group_wide()
          .at_least(8 * one_millisecond)
          .at_most(one_day),
      field("watchdog", &RedisLockConfig::watchdog,
            "Whether the holder extends its lock after each third of the ttl."),
      field("retry_after", &RedisLockConfig::retry_after,
            "How long a client waits for a node of the store before it asks the next, and at most "
            "between two looks at a busy lock.")
          .at_least(one_millisecond)
          .at_most(one_day),
      field("max_drift", &RedisLockConfig::max_drift,
            "The share of the ttl that a client deducts for clock drift."),
      field("job", &RedisLockConfig::job, job_help),
      field("excuse_clock_faults", &RedisLockConfig::excuse_clock_faults, excuse_help),
      field("bug", &RedisLockConfig::bug, "Runs a mutant with this bug.")};
};

//   job       the pause, the step or the wait for the resource is over
//   watchdog  an extension is due
//   store     the store has not answered a call about the lock
BALLAST_ENUM(RedisLockTimer, job, watchdog, store);

// Runs the same jobs as LockClient, one at a time.
//
// Invariants:
//   - While the phase is not idle or pausing, jobs_ has a first job, or the lock is being released.
//   - At most one call about the lock is open. Each that succeeds changes the lock's value.
//   - A step begins only if it can end before valid_until_.
class RedisLock : public WithMutants<RedisLock> {
 public:
  static constexpr std::string_view name = "redis_lock";
  static constexpr std::string_view summary =
      "Runs jobs under a lock on one Redis primary, with a watchdog. A failover can lose the "
      "lock.";
  static constexpr bool uses_members = false;
  static constexpr std::array operations = {Operation::work};
  using Config = RedisLockConfig;
  using Message = locks::Message;
  using Timer = RedisLockTimer;
  enum Unhandled { on_start, on_connection_error };
  struct State {
    bool holds = false;
    std::uint64_t jobs = 0;
    BALLAST_DESCRIBE(State, holds, jobs);
  };

  explicit RedisLock(const Config& config) : config_(config), call_(config.store_nodes) {}

  void on_request(const Request& request, Step<RedisLock>& step);
  void on_message(NodeId from, const Message& message, Step<RedisLock>& step);
  void on_answer(NodeId from, const Answer& answer, Step<RedisLock>& step);
  void on_timer(Timer timer, Step<RedisLock>& step);
  State state() const { return {holds(), jobs_.size()}; }

 protected:
  // Mutants override this rule: the command that replaces the client's own value.
  virtual Command replace_own(std::int64_t value) const {
    return {Operation::cas, key_.value, value, value_};
  }

  KeyId key_;

 private:
  enum class Phase : std::uint8_t { idle, pausing, looking, taking, computing, writing, releasing };
  struct Sighting {
    std::int64_t value = 0;
    Time since;
  };

  bool holds() const { return phase_ == Phase::computing || phase_ == Phase::writing; }
  void ask(const Command& command, Step<RedisLock>& step);
  void look(Step<RedisLock>& step);
  void take_if_free(std::int64_t found, Step<RedisLock>& step);
  void on_replaced(bool succeeded, Step<RedisLock>& step);
  void begin_step(Step<RedisLock>& step);
  void write(Step<RedisLock>& step);
  void end_step(Step<RedisLock>& step);
  void release(Step<RedisLock>& step);
  void pause(Step<RedisLock>& step);

  Config config_;
  std::vector<Request> jobs_;
  std::uint32_t steps_done_ = 0;
  Phase phase_ = Phase::idle;
  StoreCall call_;
  Time asked_;                          // when the open call began
  FlatMap<KeyId, Sighting> sightings_;  // of the values of other clients
  std::int64_t value_ = 0;              // the last that this client has written
  std::uint64_t section_ = 0;           // the value with which it took the lock
  Time valid_until_;
  FencedWrite write_;  // if the resource is a store
};

}  // namespace ballast::locks
