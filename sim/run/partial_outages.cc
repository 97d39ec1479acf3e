#include "sim/run/partial_outages.h"

#include <algorithm>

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

std::string to_text(const RequestSet& set, const Scenario& scenario) {
  switch (set.kind) {
    case RequestSet::Kind::all:
      return "all requests";
    case RequestSet::Kind::writes:
      return "writes";
    case RequestSet::Kind::shard:
      return formatted("requests to shard {}", set.which);
    case RequestSet::Kind::client:
      return formatted("requests of c{}", set.which - scenario.server_count());
    case RequestSet::Kind::operation:
      break;
  }
  const auto operation = static_cast<Operation>(set.which);
  return operation == Operation::read ? "reads" : formatted("{} operations", name_of(operation));
}

PartialOutages::PartialOutages(const Scenario& scenario) : classes_(scenario) {
  const std::optional<Workload>& workload = scenario.workload;
  if (workload && !workload->script && std::holds_alternative<Closed>(workload->arrivals))
    closed_loop_clients_ = workload->clients;
}

void PartialOutages::record(const HistoryLine& line, const Outage* of_service) {
  if (of_service != nullptr) note_outage_of_service(*of_service);
  const Counts after{counts_.begun + line.invocation,
                     counts_.succeeded + (line.what() == RequestEvent::succeeded)};
  for_each_set(*line.operation, classes_, [&](const RequestSet& set) {
    Watch& watch = watches_[set];
    if (!watch.outages.ongoing(line.at())) watch.before = counts_;
    if (const Outage* ended = watch.outages.record(line.what(), line.at())) {
      consider(set, *ended, counts_, watch);
      watch.before = after;
    } else if (line.what() == RequestEvent::failed) {
      watch.at_last_failure = after;
    }
  });
  counts_ = after;
}

void PartialOutages::note_outage_of_service(const Outage& outage) {
  while (!longest_of_service_.empty() && longest_of_service_.back().length() <= outage.length())
    longest_of_service_.pop_back();
  longest_of_service_.push_back(outage);
}

bool PartialOutages::is_significant(const Candidate& candidate) const {
  const std::uint64_t begun = candidate.meanwhile.begun + candidate.unsent;
  const std::uint64_t succeeded = candidate.meanwhile.succeeded;
  const std::uint64_t streak = candidate.outage.requests + candidate.unsent;
  const std::uint64_t unserved = std::max(streak, begun - std::min(begun, succeeded));
  return is_streak_significant(streak, unserved, begun, counts_.begun);
}

void PartialOutages::consider(const RequestSet& set, const Outage& outage, const Counts& at_end,
                              Watch& watch) const {
  Candidate candidate{
      outage, {at_end.begun - watch.before.begun, at_end.succeeded - watch.before.succeeded}};
  if (candidate.meanwhile.succeeded == 0) return;
  if (set.kind == RequestSet::Kind::client && closed_loop_clients_ > 1 &&
      outage.pause == Duration{})
    candidate.unsent = candidate.meanwhile.succeeded / (closed_loop_clients_ - 1);
  if (watch.worst && candidate.rank() <= watch.worst->rank()) return;
  const auto total = std::ranges::upper_bound(longest_of_service_, outage.from, {}, &Outage::to);
  if (total != longest_of_service_.end() && total->overlap(outage) > outage.downtime() / 2) return;
  if (is_significant(candidate)) watch.worst = candidate;
}

std::optional<OutageReport> PartialOutages::worst(Time now,
                                                  const std::optional<Outage>& of_service) {
  if (of_service) note_outage_of_service(*of_service);
  std::vector<std::pair<RequestSet, Candidate>> found;
  for (auto& [set, watch] : watches_) {
    if (const std::optional<Outage> ongoing = watch.outages.ongoing(now))
      consider(set, *ongoing, ongoing->to == now ? counts_ : watch.at_last_failure, watch);
    // The test has become stricter with each request since the outage.
    if (watch.worst && is_significant(*watch.worst)) found.emplace_back(set, *watch.worst);
  }
  if (found.empty()) return std::nullopt;
  const auto [set, worst] =
      std::ranges::max(found, {}, [](const auto& each) { return each.second.rank(); });
  OutageReport report{set, worst.outage, worst.meanwhile.succeeded};
  for (const auto& [other, candidate] : found) {
    report.further_sets += other != set && other.kind == set.kind &&
                           candidate.outage.overlap(worst.outage) > Duration{};
  }
  return report;
}

}  // namespace ballast
