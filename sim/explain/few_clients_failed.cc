// Finds out whether all failed requests were those of a few clients.
#include <algorithm>

#include "sim/explain/explanation.h"
#include "sim/run/explainer.h"

namespace ballast {
namespace {

class FailingClients final : public Explainer {
 public:
  using Explainer::Explainer;

  void end_duration(const MeasuredRun& run) override {
    const std::set<NodeId>& failing = run.requests.measured().failing_clients();
    clients_.assign(failing.begin(), failing.end());
  }

  void end_run(RunOutcome& outcome) override {
    // A handful of failures falls on few clients by chance. The finding also says little unless at
    // least half of the clients were spared, and the others are few enough to name.
    constexpr std::uint64_t min_failures = 5;
    constexpr std::uint32_t max_named_clients = 4;
    if (outcome.metrics.requests.failed >= min_failures &&
        clients_.size() <= std::min(run_.scenario.client_count() / 2, max_named_clients))
      explanation_for(outcome).findings.emplace_back(FewClientsFailed{clients_});
  }

 private:
  std::vector<NodeId> clients_;
};

const RegisterExplainer<FailingClients> few_clients_failed_explainer(30);

}  // namespace
}  // namespace ballast
