#include <map>

#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/committed_log.h"

namespace ballast {
namespace {

class SnapshotsAgree final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    commitments_ = to.tracker<Commitments>();
    to.subscribe<SnapshotTaken, SnapshotInstalled>(this);
  }

  void on(const SnapshotInstalled& installed, const StatedFact& heard) {
    on(SnapshotTaken{installed.index, installed.term, installed.content}, heard);
  }

  void on(const SnapshotTaken& snapshot, const StatedFact& heard) {
    const Term term = commitments_->known().log().term_at(snapshot.index);
    if (term != snapshot.term) {
      const Sentence known = term ? Sentence("the entry committed there is of term {}", term)
                                  : "no entry is known to be committed there";
      return raise(heard, "wrong_last_entry",
                   Sentence("{} has a snapshot up to entry {} of term {}, but {}", heard.node,
                            snapshot.index, entry_term(snapshot.term), known));
    }
    First& first = first_[snapshot.index];
    if (!first.event) first = {snapshot.content, heard.event, heard.node};
    if (first.content == snapshot.content) return;
    raise(heard, "contents_differ",
          Sentence("{} has a snapshot up to entry {} that differs from that of {}", heard.node,
                   snapshot.index, first.node),
          {first.event});
  }

 private:
  // The first snapshot up to an index.
  struct First {
    std::uint64_t content = 0;
    EventId event;
    NodeId node;
  };

  Commitments* commitments_ = nullptr;
  std::map<LogIndex, First> first_;
};

const RegisterCheck<SnapshotsAgree> snapshots_agree_check({
    .name = "snapshots_agree",
    .summary = "A snapshot ends with a committed entry; two up to the same one are equal.",
    .source = "Ongaro and Ousterhout 2014, section 7",
    .rank = 200,
});

}  // namespace
}  // namespace ballast
