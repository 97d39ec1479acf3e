#include "sim/explain/partial_outages.h"

#include <algorithm>

#include "sim/scenario/selection.h"

namespace ballast {
namespace {

// Visits the sets to which a request belongs, except that of all requests.
void for_each_set(const ClientOperation& op, const RequestClasses& classes, const auto& visit) {
  using Kind = RequestSet::Kind;
  if (is_write(op.operation)) visit(RequestSet{Kind::writes});
  visit(RequestSet{Kind::operation, static_cast<std::uint64_t>(op.operation)});
  if (const auto shard = classes.class_of(op.operation, op.key).shard)
    visit(RequestSet{Kind::shard, *shard});
  visit(RequestSet{Kind::client, op.client.value});
}

}  // namespace

bool belongs_to(const ClientOperation& op, const RequestSet& set, const RequestClasses& classes) {
  bool belongs = set.kind == RequestSet::Kind::all;
  for_each_set(op, classes, [&](const RequestSet& each) { belongs |= each == set; });
  return belongs;
}

PartialOutages::PartialOutages(const Scenario& scenario) : request_classes_(scenario) {
  const std::optional<Workload>& workload = scenario.workload;
  if (workload && workload->is_closed_loop()) closed_loop_clients_ = workload->clients;
}

void PartialOutages::record(const HistoryLine& line, const Outage* service_outage) {
  if (service_outage != nullptr) note_service_outage(*service_outage);
  const RequestCounts after{total_counts_.begun + line.invocation,
                            total_counts_.succeeded + (line.what() == RequestEvent::succeeded)};
  for_each_set(*line.operation, request_classes_, [&](const RequestSet& set) {
    RequestSetState& state = sets_[set];
    if (!state.outages.ongoing(line.at())) state.at_outage_start = total_counts_;
    if (const Outage* ended = state.outages.record(line.what(), line.at())) {
      keep_if_worst(set, *ended, total_counts_, state);
      state.at_outage_start = after;
      state.failures.clear();
    } else if (line.what() == RequestEvent::failed) {
      state.at_last_failure = after;
      ++state.failures[line.failure];
    }
  });
  total_counts_ = after;
}

void PartialOutages::note_service_outage(const Outage& outage) {
  while (!longest_service_outages_.empty() &&
         longest_service_outages_.back().length() <= outage.length())
    longest_service_outages_.pop_back();
  longest_service_outages_.push_back(outage);
}

bool PartialOutages::is_significant(const CandidateOutage& candidate) const {
  const std::uint64_t begun = candidate.during_outage.begun + candidate.unsent_requests;
  const std::uint64_t succeeded = candidate.during_outage.succeeded;
  const std::uint64_t streak = candidate.outage.requests + candidate.unsent_requests;
  const std::uint64_t unserved = std::max(streak, begun - std::min(begun, succeeded));
  return is_streak_significant(streak, unserved, begun, total_counts_.begun);
}

void PartialOutages::keep_if_worst(const RequestSet& set, const Outage& outage,
                                   const RequestCounts& at_end, RequestSetState& state) const {
  CandidateOutage candidate{outage,
                            {at_end.begun - state.at_outage_start.begun,
                             at_end.succeeded - state.at_outage_start.succeeded}};
  if (candidate.during_outage.succeeded == 0) return;
  if (set.kind == RequestSet::Kind::client && closed_loop_clients_ > 1 &&
      outage.pause == Duration{})
    candidate.unsent_requests = candidate.during_outage.succeeded / (closed_loop_clients_ - 1);
  if (state.worst && candidate.severity() <= state.worst->severity()) return;
  // An outage is not partial if the whole service was down for more than half of it.
  const auto service_outage =
      std::ranges::upper_bound(longest_service_outages_, outage.from, {}, &Outage::to);
  if (service_outage != longest_service_outages_.end() &&
      service_outage->overlap(outage) > outage.downtime() / 2)
    return;
  if (is_significant(candidate)) state.worst.emplace(candidate).failures = state.failures;
}

std::optional<OutageReport> PartialOutages::worst(Time now,
                                                  const std::optional<Outage>& service_outage) {
  if (service_outage) note_service_outage(*service_outage);
  std::vector<std::pair<RequestSet, CandidateOutage>> found;
  for (auto& [set, state] : sets_) {
    if (const std::optional<Outage> ongoing = state.outages.ongoing(now))
      keep_if_worst(set, *ongoing, ongoing->to == now ? total_counts_ : state.at_last_failure,
                    state);
    // The test is repeated, because a streak is more likely to be chance in a longer run.
    if (state.worst && is_significant(*state.worst)) found.emplace_back(set, *state.worst);
  }
  if (found.empty()) return std::nullopt;
  const auto [set, worst] =
      std::ranges::max(found, {}, [](const auto& each) { return each.second.severity(); });
  OutageReport report{set, worst.outage, worst.failures, worst.during_outage.succeeded};
  for (const auto& [other, candidate] : found) {
    report.other_affected_sets += other != set && other.kind == set.kind &&
                                  candidate.outage.overlap(worst.outage) > Duration{};
  }
  return report;
}

}  // namespace ballast
