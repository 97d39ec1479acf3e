// The CPU of a machine: its cores, the events that wait for them, and the costs of a step. Without
// costs, only the condition SlowSteps makes events wait.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "sim/base/random.h"
#include "sim/base/ring.h"
#include "sim/kernel/resources.h"
#include "sim/protocol/fact.h"

namespace ballast {

// Invariants: steps begin and end in order. Nothing is due between two steps. messages_ counts the
// messages in queue_.
class Cpu {
 public:
  enum class Work : std::uint8_t { timer, message, reply, request, read_request };
  // An event in the queue.
  struct Waiting {
    Work work = Work::timer;
    std::uint32_t entry = 0;     // of the world's event queue
    std::uint64_t sequence = 0;  // of a timer
    Time since;
    std::uint64_t order = 0;  // set by enqueue()
  };
  // Where costs are counted, and the factor by which a fault raises them.
  struct Bill {
    BusyTime& busy;
    std::optional<Ratio> factor;
  };

  Cpu() = default;
  explicit Cpu(std::shared_ptr<const CpuSpec> costs)
      : costs_(std::move(costs)), free_at_(costs_->cores) {}
  void reseed(const Stream& draws) { draws_ = draws; }
  bool has_costs() const { return costs_ != nullptr; }

  // --- The queue ---
  bool has_free_core(Time now) const { return !costs_ || std::ranges::min(free_at_) <= now; }
  bool has_waiting() const { return !queue_.empty() || !requests_.empty(); }
  std::uint64_t waiting_requests() const { return requests_.size(); }
  // Requests and other messages have separate limits, so clients never displace a node's peers.
  bool has_room(Work work) const {
    return !costs_ || (work >= Work::request ? requests_.size() : messages_) < costs_->queue;
  }
  void enqueue(Waiting waiting);
  // The head of the queue can run no earlier than this.
  Time next_start(Time now) const;
  // Takes the head of the queue if it can run now. `is_stale(waiting)` tells a timer that no longer
  // counts, and `service()` how long a fault delays the head.
  template <class IsStale, class Service>
  std::optional<Waiting> take(Time now, IsStale is_stale, Service service) {
    while (!queue_.empty() && queue_.front().work == Work::timer && is_stale(queue_.front()))
      queue_.pop();
    if (!has_waiting()) end_service();
    if (!has_waiting() || !has_free_core(now)) return std::nullopt;
    if (!slowed_until_) slowed_until_ = saturating_add(now, service());
    if (*slowed_until_ > now) return std::nullopt;
    if (!costs_ || first_free() < now) busy_since_ = now;
    return pop(now);
  }
  void end_service() { slowed_until_.reset(); }
  // How long an event that was just taken has waited for other steps, and not for a fault.
  Duration backlog_of(const Waiting& taken, Time now) const {
    return now - std::max(taken.since, busy_since_);
  }
  // The process has ended. Frees the cores, and appends the waiting entries in their order.
  void clear(Time now, std::vector<std::uint32_t>& entries);

  // --- Costs. All REQUIRE has_costs(). ---
  void charge_message(const Bill& bill, Activity activity, Work work, std::string_view name,
                      std::uint64_t bytes);
  void charge_commands(const Bill& bill, const std::vector<Fact>& facts);
  // Lets a core pay for the current step. Returns when the step ends.
  Time end_step(Time now);
  // The answer leaves at once. Its cost delays the steps that follow.
  void pay_refusal(const Bill& bill, Time now);

 private:
  Time& first_free() { return *std::ranges::min_element(free_at_); }
  Waiting pop(Time now);
  void charge(const Bill& bill, Activity activity, std::string_view message, Duration cost);
  Time pay(Time now);

  std::shared_ptr<const CpuSpec> costs_;
  std::vector<Time> free_at_;  // by core
  // The two parts of one queue: timers and the messages of peers, and the requests of clients.
  Ring<Waiting> queue_;
  Ring<Waiting> requests_;
  std::uint64_t arrivals_ = 0;
  std::uint64_t messages_ = 0;
  std::optional<Time> slowed_until_;  // the end of the service of the queue's head
  Time busy_since_;
  Time last_end_;               // of the steps so far
  Duration due_;                // the costs of the current step so far
  std::uint32_t refusals_ = 0;  // since the last step began
  bool has_replied_ = false;    // the current step has paid for a reply
  bool executes_ = false;       // the node has stated a fact that executes a command
  Stream draws_;
};

}  // namespace ballast
