#include <map>
#include <utility>

#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/node_logs.h"
#include "sim/protocol/checking/slot_table.h"

namespace ballast {
namespace {

// "If two logs contain an entry with the same index and term, then the logs are identical in all
// entries up through the given index" (Raft, 5.3). Two such entries must hold the same value and
// follow entries of the same term; the rest follows by induction. Logs must have no gaps.
class LogMatching final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    logs_ = to.tracker<NodeLogs>();
    to.subscribe<Appended>(this);
  }

  void on(const Appended& appended, const StatedFact& heard) {
    const NodeLogs::Change& change = logs_->change();
    if (!appended.index || appended.index > change.old_last_index.next()) {
      return report_gap(appended, heard);
    }
    First& first = first_of(appended.index, appended.term);
    if (!first.event) {
      first = {appended.term, change.preceding_term, appended.value, heard.event, heard.node};
    } else if (first.value != appended.value || first.preceding_term != change.preceding_term) {
      report_difference(first, appended, heard);
    }
  }

  void settled(Slot first, Slot end) override { usual_.forget(first, end); }
  std::uint64_t bytes_held() const override { return usual_.bytes_held(40); }

 private:
  // An entry as it was first stated.
  struct First {
    Term term;
    Term preceding_term;
    ValueDigest value;
    EventId event;  // 0 if it was never stated
    NodeId node;
  };

  // Most indexes only ever hold entries of one term. Entries of further terms go to a map.
  First& first_of(LogIndex index, Term term) {
    First& usual = usual_[Slot{index.value}];
    return !usual.event || usual.term == term ? usual : unusual(index, term);
  }
  [[gnu::noinline]] First& unusual(LogIndex index, Term term) { return unusual_[{index, term}]; }

  [[gnu::noinline]] void report_gap(const Appended& appended, const StatedFact& heard) const {
    raise(heard, "gap",
          Sentence("{} appended entry {} to a log that ends at entry {}", heard.node,
                   appended.index, logs_->change().old_last_index));
  }
  [[gnu::noinline]] void report_difference(const First& first, const Appended& appended,
                                           const StatedFact& heard) const {
    raise(heard, "entries_differ",
          Sentence("entry {} of term {} differs: {}, {}", appended.index, entry_term(appended.term),
                   claim(first.node, first.value, first.preceding_term),
                   claim(heard.node, appended.value, logs_->change().preceding_term)),
          {first.event});
  }
  static Sentence claim(NodeId node, ValueDigest value, Term preceding) {
    return {"{} holds {} after an entry of term {}", node, value, entry_term(preceding)};
  }

  NodeLogs* logs_ = nullptr;
  SlotTable<First> usual_;
  std::map<std::pair<LogIndex, Term>, First> unusual_;
};

const RegisterCheck<LogMatching> log_matching_check({
    .name = "log_matching",
    .summary = "Two logs with an entry of the same index and term agree up to that index.",
    .source = "Ongaro and Ousterhout 2014, Figure 3",
    .rank = 70,
});

}  // namespace
}  // namespace ballast
