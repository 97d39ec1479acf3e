#include <map>

#include "algorithms/consensus/viewstamped_replication/checks/replica_logs.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/slot_table.h"

namespace ballast {
namespace {

// Stronger than NoLogDivergence: it also covers operations that are not committed.
class NoLogDivergence final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    logs_ = to.tracker<ReplicaLogs>();
    to.subscribe<Logged, ViewEntered>(this);
  }

  void on(const Logged& logged, const StatedFact& heard) {
    const Slot end = logs_->change().old_last;
    if (logged.slot != end.next()) {
      raise(heard, "gap",
            Sentence("{} logged slot {} at {}, when its log ended at slot {}", heard.node,
                     logged.slot, heard.at, end));
    }
    check(logged.view, logged.slot, heard);
  }
  void on(const ViewEntered& entered, const StatedFact& heard) {
    check(entered.view, logs_->of(heard.node).last(), heard);
  }

  void settled(Slot first, Slot end) override {
    for (auto& [view, table] : first_) table.forget(first, end);
  }
  std::uint64_t bytes_held() const override {
    std::uint64_t bytes = 0;
    for (const auto& [view, table] : first_) bytes += table.bytes_held(32);
    return bytes;
  }

 private:
  // The first log that reached a slot in a view.
  struct First {
    std::uint64_t digest = 0;
    EventId event;
    Time at;
    NodeId node;
  };

  void check(Term view, Slot slot, const StatedFact& heard) {
    if (!slot) return;
    const std::uint64_t digest = logs_->of(heard.node).digest(slot);
    First& first = first_[view][slot];
    if (!first.event) first = {digest, heard.event, heard.at, heard.node};
    if (first.digest == digest) return;
    raise(heard, "logs_differ",
          Sentence("the logs of {} at {} and of {} at {} differ up to slot {}, both in view {}",
                   heard.node, heard.at, first.node, first.at, slot, view),
          {first.event});
  }

  ReplicaLogs* logs_ = nullptr;
  std::map<Term, SlotTable<First>> first_;  // by view
};

const RegisterCheck<NoLogDivergence> no_log_divergence_check({
    .name = "no_log_divergence",
    .summary = "For two replicas in one view, one log is a prefix of the other.",
    .source = "Vanlightly, vsr-tlaplus, NoLogDivergence; Liskov and Cowling 2012, section 8.1",
    .rank = 300,
});

}  // namespace
}  // namespace ballast
