#include <map>

#include "sim/protocol/checking/checker.h"

namespace ballast {
namespace {

class CheckpointsAgree final : public Checker {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<Checkpointed>(this); }

  void on(const Checkpointed& checkpoint, const StatedFact& heard) {
    First& first = first_[checkpoint.slot];
    if (!first.event) first = {checkpoint.content, heard.event, heard.at, heard.node};
    if (first.content == checkpoint.content) return;
    raise(
        heard,
        Sentence("two states at slot {}: the checkpoint of {} at {} differs from that of {} at {}",
                 checkpoint.slot, heard.node, heard.at, first.node, first.at),
        {first.event});
  }

 private:
  // The first checkpoint at a slot.
  struct First {
    std::uint64_t content = 0;
    EventId event;
    Time at;
    NodeId node;
  };
  std::map<Slot, First> first_;
};

const RegisterCheck<CheckpointsAgree> checkpoints_agree_check({
    .name = "checkpoints_agree",
    .summary = "The states of two nodes after the same slot are equal.",
    .source = "Schneider 1990, section 3",
    .rank = 290,
});

}  // namespace
}  // namespace ballast
