#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/node_logs.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

// "A leader never overwrites or deletes entries in its log; it only appends new entries"
// (Raft, 5.3).
class LeaderAppendOnly final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    logs_ = to.tracker<NodeLogs>();
    to.subscribe<Elected, SteppedDown, TermStarted, Truncated, SnapshotInstalled>(this);
    to.subscribe_notable<Appended>(this);
  }

  void on(const Elected& elected, const StatedFact& heard) {
    leaders_[heard.node] = {true, elected.term, heard.event};
  }
  void on(const SteppedDown&, const StatedFact& heard) { leaders_[heard.node] = {}; }
  void on(const TermStarted&, const StatedFact& heard) { leaders_[heard.node] = {}; }
  void crashed(NodeId node, Time /*at*/) override { leaders_[node] = {}; }

  void on(const Appended& appended, const StatedFact& heard) {
    if (!leaders_[heard.node].leads || appended.index > logs_->change().old_last_index) return;
    report("overwrote", {"{} overwrote entry {}", leader(heard), appended.index}, heard);
  }
  void on(const Truncated& truncated, const StatedFact& heard) {
    if (!leaders_[heard.node].leads) return;
    report("truncated", {"{} removed what followed entry {}", leader(heard), truncated.last_kept},
           heard);
  }
  void on(const SnapshotInstalled&, const StatedFact& heard) {
    if (!leaders_[heard.node].leads) return;
    report("installed_snapshot", {"{} put a snapshot in the place", leader(heard)}, heard);
  }

 private:
  struct Leader {
    bool leads = false;
    Term term;
    EventId elected_in;
  };

  Sentence leader(const StatedFact& heard) {
    return {"{}, leader of term {},", heard.node, leaders_[heard.node].term};
  }

  void report(std::string_view code, Sentence action, const StatedFact& heard) {
    action += {" of its own log at {}, when the log ended at {}", heard.at,
               logs_->change().old_last_index};
    raise(heard, code, action, {leaders_[heard.node].elected_in});
  }

  NodeLogs* logs_ = nullptr;
  PerNode<Leader> leaders_;
};

const RegisterCheck<LeaderAppendOnly> leader_append_only_check({
    .name = "leader_append_only",
    .summary = "A leader never overwrites or removes entries of its log; it only appends.",
    .source = "Ongaro and Ousterhout 2014, Figure 3",
    .rank = 60,
});

}  // namespace
}  // namespace ballast
