#include "algorithms/consensus/epaxos/by_instance.h"
#include "algorithms/consensus/epaxos/facts.h"
#include "sim/protocol/checking/checker.h"

namespace ballast {
namespace {

class Consistency final : public Checker {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<InstanceCommitted>(this); }

  void on(const InstanceCommitted& committed, const StatedFact& heard) {
    const Commit now{committed.value, committed.attributes, heard.event, heard.at, heard.node};
    const Commit& first = *first_.try_emplace(committed.instance, now).first;
    const bool same_command = first.value == now.value;
    if (same_command && first.attributes == now.attributes) return;
    raise(heard, same_command ? "attributes_differ" : "commands_differ",
          same_command
              ? Sentence("one command has different attributes in {}: {}, {}", committed.instance,
                         claim(first, same_command), claim(now, same_command))
              : Sentence("two commands are committed in {}: {}, {}", committed.instance,
                         claim(first, same_command), claim(now, same_command)),
          {first.event});
  }

 private:
  struct Commit {
    ValueDigest value;
    std::uint64_t attributes = 0;
    EventId event;
    Time at;
    NodeId node;
  };

  static Sentence claim(const Commit& commit, bool same_command) {
    const Sentence what = same_command
                              ? Sentence("it with attributes {}", ValueDigest{commit.attributes})
                              : command_words(commit.value);
    return {"{} committed {} at {}", commit.node, what, commit.at};
  }

  ByInstance<Commit> first_;
};

// No two replicas commit different commands, or the same one with different attributes, in one
// instance (Moraru, Andersen and Kaminsky 2013, section 4.2; EgalitarianPaxos.tla, Consistency).
const ExtendCheck<Consistency> consistency_check("agreement", "epaxos");

}  // namespace
}  // namespace ballast
