// Finds the longest time in which the roles of two nodes of a group were both that of a leader.
//
// An algorithm that states its elections is judged by its terms instead, because a deposed leader
// of Raft may well not know it yet. For a server, the fact `stepped_down` must end such a tenure.
#include <algorithm>
#include <map>

#include "sim/explain/explanation.h"
#include "sim/run/explainer.h"

namespace ballast {
namespace {

class OverlappingTenures final : public Explainer {
 public:
  using Explainer::Explainer;

  void end_run(RunOutcome& outcome) override {
    const bool ends_tenures = run_.observer.stated(facts<SteppedDown>()) > 0;
    std::map<std::size_t, Tenure> longest_lasting;  // The key is the group.
    TwoLeaders worst;
    for (Tenure each : run_.observer.leaders().tenures()) {
      if (each.is_reported && (!ends_tenures || run_.scenario.all_have(Ability::visible_steps)))
        continue;
      each.to = std::min(each.to, run_.world.now());
      Tenure& earlier = longest_lasting[each.group];
      if (const Duration overlap = std::min(earlier.to, each.to) - each.from;
          overlap > worst.overlap)
        worst = {earlier, each, overlap};
      if (each.to > earlier.to) earlier = each;
    }
    if (worst.overlap > Duration{}) explanation_for(outcome).findings.emplace_back(worst);
  }
};

const RegisterExplainer<OverlappingTenures> two_leaders_explainer(20);

}  // namespace
}  // namespace ballast
