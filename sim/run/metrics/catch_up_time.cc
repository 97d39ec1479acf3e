// The metric catch_up_time; catch_up_tracker.h follows which entries each replica has.
#include "sim/run/metrics/catch_up_time.h"

#include <algorithm>

#include "sim/base/text.h"

namespace ballast {
namespace {

MetricValue unknown_catch_up(std::string why) {
  return MetricValue{}.because("catch_up_unknown", std::move(why));
}

std::vector<CatchUpTracker::Lag> lags_of_service(const MeasuredRun& run, const CatchUps& trackers) {
  std::vector<CatchUpTracker::Lag> lags;
  for (std::size_t group = 0; group < run.scenario.groups.size(); ++group) {
    if (run.service.has_group(group))
      std::ranges::copy(trackers.of_group(group).lags(), std::back_inserter(lags));
  }
  return lags;
}

MetricValue longest_catch_up(const MeasuredRun& run, const CatchUps& trackers, Time now,
                             bool has_ended) {
  std::optional<Duration> longest;
  for (std::size_t group = 0; group < run.scenario.groups.size(); ++group) {
    if (!run.service.has_group(group)) continue;
    const std::optional<Duration> of_group = trackers.of_group(group).longest(now);
    if (const NodeGroup& nodes = run.scenario.groups[group]; !of_group && may_hide_protocol(nodes))
      return unknown_catch_up(
          formatted("the group {} has stated no facts of a log, such as decided", nodes.name));
    if (trackers.of_group(group).is_in_doubt(now))
      return unknown_catch_up(
          "a node has left out a slot that others have decided, so it either lacks the entry or "
          "has not stated decided or snapshot_installed for it");
    longest = std::max(longest, of_group);
  }
  if (!longest) return unknown_catch_up("no group has committed entries of a log");
  return has_ended ? MetricValue::exact(*longest)
                   : MetricValue::at_least(*longest).because("catch_up_unfinished",
                                                             "the run ends with a replica behind");
}

class CatchUpTime final : public RunMetric {
 public:
  MetricValue value(const MeasuredRun& run) const override {
    return longest_catch_up(run, run.simulation.catch_ups, run.world.now(),
                            /*has_ended=*/lasting_lags(run).empty());
  }

  MetricValue follow(const MeasuredRun& run, Continuation& copy,
                     const Requirement& bound) const override {
    const CatchUps& trackers = copy.simulation().catch_ups;
    const auto exceeds_bound = [&](const CatchUpTracker::Lag& each) {
      return copy.now() - each.since > bound.as_duration();
    };
    std::vector<CatchUpTracker::Lag> lags = lags_of_service(run, trackers);
    while (!lags.empty() && std::ranges::none_of(lags, exceeds_bound) &&
           copy.step_towards(bound.as_duration()))
      lags = lags_of_service(run, trackers);
    return longest_catch_up(run, trackers, copy.now(), /*has_ended=*/lags.empty());
  }
};

const RegisterMetric<CatchUpTime> catch_up_time_metric(
    {.info = {.name = "catch_up_time",
              .unit = MetricUnit::duration,
              .summary = "The longest time from when a running member of a replicated log lacked a "
                         "committed entry until it had caught up: it got an entry from the log, "
                         "and then lacked none that was committed more than a round trip earlier.",
              // In one run of fifty, a replica may wait hundreds of times as long as usual.
              .is_heavy_tailed = true,
              .shown = MetricShown::on_request},
     .rank = 60});

}  // namespace

// Some entry is on its way in most healthy runs, and gets as much time as a request does.
std::vector<CatchUpTracker::Lag> lasting_lags(const MeasuredRun& run) {
  const Duration timeout = run.scenario.workload ? run.scenario.workload->timeout : Duration{};
  std::vector<CatchUpTracker::Lag> lags = lags_of_service(run, run.simulation.catch_ups);
  std::erase_if(lags, [&](const CatchUpTracker::Lag& each) {
    return !each.is_recovering && run.world.now() - each.since <= timeout;
  });
  return lags;
}

}  // namespace ballast
