#include "sim/history/linearizability/search.h"

#include "sim/base/assert.h"
#include "sim/history/linearizability/multi_rules.h"
#include "sim/history/linearizability/object_rules.h"
#include "sim/history/linearizability/register_rules.h"
#include "sim/history/linearizability/rule_search.h"

namespace ballast::history {
namespace {

// Calls `use` with the rules of the model. The models that need no search have none.
template <class Use>
void with_rules_of(Model model, const History& history, const OperationList& operations, Use use) {
  switch (model) {
    case Model::reg:
    case Model::cas_register:
    case Model::kv:
    case Model::append_list:
      return use(RegisterRules(history, operations));
    case Model::queue:
      return use(QueueRules(history, operations));
    case Model::lock:
    case Model::fenced_lock:
      return use(LockRules(history, operations, model == Model::fenced_lock));
    case Model::counter:
      return use(CounterRules(history, operations));
    case Model::consensus:
      return use(ConsensusRules(history, operations));
    case Model::multi_register:
      return use(MultiRules(history, operations));
    case Model::set:
    case Model::bank:
    case Model::long_fork:
    case Model::set_full:
      return;
  }
}

}  // namespace

OperationList without_unobserved(const History& history, Model model,
                                 const OperationList& operations) {
  OperationList kept = operations;
  with_rules_of(model, history, operations, [&](const auto& rules) {
    kept = observed_operations(history, std::move(kept), rules);
  });
  return kept;
}

std::unique_ptr<AnySearch> make_search(const History& history, Model model,
                                       const OperationList& operations, SearchOptions options) {
  std::unique_ptr<AnySearch> search;
  with_rules_of(model, history, operations, [&]<class Rules>(Rules rules) {
    search = std::make_unique<Search<Rules>>(history, operations, std::move(rules), options);
  });
  SIM_ASSERT(search != nullptr, "only a model with a search is searched");
  return search;
}

}  // namespace ballast::history
