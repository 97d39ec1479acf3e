#include "sim/run/metrics/tier_report.h"

#include "sim/base/text.h"

namespace ballast {

// A tier that hangs answers nothing slowly. So the percentile of the attempts that have ended is
// only a limit if enough others have waited for longer than that.
MetricValue TierReport::latency(Ratio share) const {
  Histogram all = ended.ranked();
  const Duration of_ended = all.quantile(share);
  all.add(unanswered);
  if (!answers || all.count() == 0) return no_answers();
  const Duration of_all = all.quantile(share);
  if (of_all == Duration::max()) return MetricValue::exact(of_all);
  if (of_ended != Duration::max()) {
    const std::uint64_t overdue = unanswered.count() - unanswered.count_up_to(of_ended);
    if (ended.count() > 0 && ended.failed + overdue <= all.count() - share.of(all.count()))
      return MetricValue::exact(of_ended);
  }
  return MetricValue::at_least(of_all).because(
      "attempts_unanswered", formatted("{} has left {} unanswered", in_quotes(group),
                                       counted(unanswered.count(), "attempt")));
}

MetricValue TierReport::no_answers() const {
  return MetricValue{}.because("tier_gives_no_answers",
                               formatted("{} has answered nothing", in_quotes(group)));
}

}  // namespace ballast
