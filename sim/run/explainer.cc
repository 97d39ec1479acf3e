#include "sim/run/explainer.h"

#include <map>

#include "sim/base/assert.h"

namespace ballast {
namespace {

std::map<int, MakeExplainer>& explainers_by_rank() {
  static std::map<int, MakeExplainer> all;
  return all;
}

}  // namespace

void register_explainer(int rank, MakeExplainer make) {
  const bool is_new = explainers_by_rank().emplace(rank, make).second;
  SIM_ASSERT(is_new, "each explainer has a rank of its own");
}

std::vector<std::unique_ptr<Explainer>> make_explainers(const RunView& run) {
  std::vector<std::unique_ptr<Explainer>> all;
  for (const auto& [rank, make] : explainers_by_rank()) {
    if (auto explainer = make(run)) all.push_back(std::move(explainer));
  }
  return all;
}

}  // namespace ballast
