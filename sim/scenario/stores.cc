#include "sim/scenario/stores.h"

#include <algorithm>

#include "sim/scenario/peer_views.h"

namespace ballast {
namespace {

std::string promise_of(const NodeGroup& group, const Workload& workload, PeerViews& views) {
  const std::any config = group.algorithm->connected(group.config, views.of(group));
  for (const Operation operation : operations_of(workload)) {
    const Support support = group.algorithm->support(config, operation);
    if (!support.linearizable) return support.consistency;
  }
  return std::string(Linearizable::name);
}

}  // namespace

std::vector<Store> stores_of(const Scenario& s) {
  std::vector<Store> stores;
  if (!s.workload || !has_known_results(*s.workload)) return stores;
  const NodeGroup* target = s.find_group(s.workload->target);
  if (target == nullptr) return stores;
  const bool is_one = s.is_one_store(*target);
  PeerViews views(s);
  for (const NodeGroup* group : s.serving_groups(*target)) {
    const Store own{{group}, promise_of(*group, *s.workload, views), s.repeater(*target, *group)};
    const auto same = std::ranges::find_if(stores, [&](const Store& other) {
      return other.groups.front()->has_member(*group) ||
             (is_one && other.promise == own.promise && other.repeater == own.repeater);
    });
    if (same == stores.end()) {
      stores.push_back(own);
      continue;
    }
    same->groups.push_back(group);
    if (same->promise != own.promise) same->promise.clear();
    if (own.repeater != nullptr) same->repeater = own.repeater;
  }
  return stores;
}

bool is_held_to_linearizability(const Scenario& scenario) {
  const auto promises = [](const Store& store) { return store.promise == Linearizable::name; };
  return scenario.check.linearizable && std::ranges::all_of(stores_of(scenario), promises);
}

std::optional<Linearizable> usual_linearizable(const Scenario& scenario) {
  const std::vector<Store> stores = stores_of(scenario);
  const auto promises = [](const Store& store) { return !store.promise.empty(); };
  if (scenario.check.excepts(Linearizable::name) || std::ranges::none_of(stores, promises))
    return std::nullopt;
  // A job has no result that could be wrong. A custom operation stays in the list, because it may
  // change what a read returns. No model knows it, so such a history is not judged by default.
  std::vector<Operation> asked = operations_of(*scenario.workload);
  std::erase(asked, Operation::work);
  const auto model = model_that_knows(asked);
  if (!model) return std::nullopt;
  const bool is_plain = stores.size() == 1 && stores[0].promise == Linearizable::name &&
                        stores[0].repeater == nullptr;
  return Linearizable{.model = *model, .as_promised = !is_plain};
}

}  // namespace ballast
