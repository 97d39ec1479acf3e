// The metric catch_up_time; catch_up_tracker.h follows which entries each replica has.
#include <algorithm>

#include "sim/base/text.h"
#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

MetricValue unknown_catch_up(std::string why) {
  return MetricValue{}.because("catch_up_unknown", std::move(why));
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

MetricValue catch_up_time(const MeasuredRun& run, const Metric&) {
  return longest_catch_up(run, run.simulation.catch_ups, run.world.now(),
                          /*has_ended=*/run.service.lasting_lags().empty());
}

MetricValue follow_catch_ups(const MeasuredRun& run, Continuation& copy, const Requirement& bound) {
  const CatchUps& trackers = copy.simulation().catch_ups;
  const auto exceeds_bound = [&](const CatchUpTracker::Lag& each) {
    return copy.now() - each.since > bound.as_duration();
  };
  std::vector<CatchUpTracker::Lag> lags = run.service.lags_in(trackers);
  while (!lags.empty() && std::ranges::none_of(lags, exceeds_bound) &&
         copy.step_towards(bound.as_duration()))
    lags = run.service.lags_in(trackers);
  return longest_catch_up(run, trackers, copy.now(), /*has_ended=*/lags.empty());
}

const RegisterMetric catch_up_time_metric(
    {.info = {.name = "catch_up_time",
              .unit = MetricUnit::duration,
              .summary = "The longest time from when a running member of a replicated log lacked a "
                         "committed entry until it had caught up: it got an entry from the log, "
                         "and then lacked none that was committed more than a round trip earlier.",
              // In one run of fifty, a replica may wait hundreds of times as long as usual.
              .is_heavy_tailed = true,
              .shown = MetricShown::on_request},
     .rank = 60,
     .value = catch_up_time,
     .follow = follow_catch_ups});

}  // namespace
}  // namespace ballast
