#include "algorithms/consensus/epaxos/by_instance.h"
#include "algorithms/consensus/epaxos/facts.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

// After a replica has committed an instance, it neither commits it differently nor votes in it.
class Stability final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    to.subscribe<InstanceCommitted, InstanceAccepted>(this);
  }

  void on(const InstanceCommitted& committed, const StatedFact& heard) {
    const Commit now{committed.value, committed.attributes, heard.event, heard.at};
    const Commit& first = *commits_[heard.node].try_emplace(committed.instance, now).first;
    if (first.value == now.value && first.attributes == now.attributes) return;
    report(committed.instance, first, "committed", now, heard);
  }

  void on(const InstanceAccepted& accepted, const StatedFact& heard) {
    const auto& commits = commits_[heard.node];
    const auto* first = commits.find(accepted.instance);
    if (first == nullptr) return;
    report(accepted.instance, *first, "accepted",
           {accepted.value, accepted.attributes, heard.event, heard.at}, heard);
  }

 private:
  struct Commit {
    ValueDigest value;
    std::uint64_t attributes = 0;
    EventId event;
    Time at;
  };

  void report(const Instance& instance, const Commit& first, const char* verb, const Commit& now,
              const StatedFact& heard) const {
    raise(heard,
          Sentence("{} committed {} at {} in {}, and {} {} at {} there", heard.node,
                   command_words(first.value, first.attributes), first.at, instance, verb,
                   command_words(now.value, now.attributes), now.at),
          {first.event});
  }

  PerNode<ByInstance<Commit>> commits_;
};

// A replica never changes a committed instance, not even after a restart (Moraru, Andersen and
// Kaminsky 2013, section 4.2).
const ExtendCheck<Stability> stability_check("integrity", "epaxos");

}  // namespace
}  // namespace ballast
