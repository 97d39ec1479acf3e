#include <map>
#include <vector>

#include "algorithms/consensus/epaxos/by_instance.h"
#include "algorithms/consensus/epaxos/facts.h"
#include "sim/base/hash_map.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

// Two commands interfere if they have the same key and one of them changes it. So the changes of a
// key have one order, and each read has one position in it. The first execution fixes both.
class ExecutionConsistency final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    to.subscribe<InstanceCommitted, InstanceExecuted>(this);
  }

  void on(const InstanceCommitted& committed, const StatedFact&) {
    committed_.try_emplace(committed.instance, committed.value);
  }

  void on(const InstanceExecuted& executed, const StatedFact& heard) {
    const auto* known = committed_.find(executed.instance);
    if (known == nullptr || *known != executed.value) {
      const Sentence why = known == nullptr
                               ? "when nobody had committed it"
                               : Sentence("although {} is committed there", command_words(*known));
      raise(heard, "not_as_committed",
            Sentence("{} executed {} at {} as {}, {}", heard.node, executed.instance, heard.at,
                     executed.value, why));
    } else if (executed.reads) {
      judge_read(executed, heard);
    } else {
      judge_change(executed, heard);
    }
  }

  void crashed(NodeId node, Time /*at*/) override { changes_[node] = {}; }

 private:
  struct Execution {
    Instance instance;
    std::size_t changes = 0;  // of its key before it
    EventId event;
    Time at;
    NodeId node;
  };
  struct Key {
    std::vector<Execution> changes;
    std::map<Instance, Execution> reads;
  };

  void judge_change(const InstanceExecuted& executed, const StatedFact& heard) {
    std::vector<Execution>& order = keys_[executed.key].changes;
    std::size_t& before = changes_[heard.node][executed.key];
    const Execution execution{executed.instance, before, heard.event, heard.at, heard.node};
    if (before == order.size()) {
      order.push_back(execution);
    } else if (order[before].instance != executed.instance) {
      report(executed, order[before], execution, heard);
    }
    ++before;
  }

  void judge_read(const InstanceExecuted& executed, const StatedFact& heard) {
    const Execution execution{executed.instance, changes_[heard.node][executed.key], heard.event,
                              heard.at, heard.node};
    const auto [first, is_new] =
        keys_[executed.key].reads.try_emplace(executed.instance, execution);
    if (is_new || first->second.changes == execution.changes) return;
    report(executed, first->second, execution, heard);
  }

  void report(const InstanceExecuted& executed, const Execution& first, const Execution& second,
              const StatedFact& heard) const {
    raise(
        heard, "two_orders",
        Sentence("two orders for key {}: {}, {}", KeyId{executed.key}, claim(first), claim(second)),
        {first.event});
  }
  static Sentence claim(const Execution& execution) {
    return Sentence("{} executed {} at {} after {} {} of it", execution.node, execution.instance,
                    execution.at, execution.changes, execution.changes == 1 ? "change" : "changes");
  }

  ByInstance<ValueDigest> committed_;
  HashMap<std::uint64_t, Key> keys_;
  PerNode<HashMap<std::uint64_t, std::size_t>> changes_;  // executed in this incarnation, by key
};

const RegisterCheck<ExecutionConsistency> execution_consistency_check({
    .name = "execution_consistency",
    .summary = "Commands that interfere are executed in the same order everywhere, and none before "
               "it is committed.",
    .source = "Moraru, Andersen and Kaminsky 2013, section 4.2",
    .rank = 380,
});

}  // namespace
}  // namespace ballast
