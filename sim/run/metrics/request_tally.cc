#include "sim/run/metrics/request_tally.h"

namespace ballast {

RequestTally::RequestTally(const RequestSelection& selection,
                           const AvailabilityTally& empty_availability)
    : selection_(selection),
      selected_{selection},
      open_requests_{.availability = empty_availability} {}

void RequestTally::record(const HistoryLine& line) {
  const ClientOperation& op = *line.operation;
  if (open_before_span_ > 0) enter_span(line.at());
  if (!selection_.has_tags(op.operation, op.client)) return;
  selection_.has_time(op.invoked) ? follow_outage(line) : follow_request_outside_span(line);
  if (line.invocation || (end_ && op.number >= end_->begun)) return;
  const bool is_selected = selected_.add(op, line.failure);
  degraded_ += is_selected && op.is_degraded;
  if (is_selected && line.failure) {
    ++failures_[line.failure];
    failing_clients_.insert(op.client);
    if (end_) ++open_requests_.failures;
    if (!end_) last_failure_ = op.returned;
  }
  if (!end_ || line.is_abandoned) return;
  if (!is_selected &&
      !(waits_into_span(op) && selection_.has_outcome(line.failure, op.is_degraded)))
    return;
  AvailabilityTally& availability = open_requests_.availability;
  availability.add(availability.is_good(op.succeeded(), op.returned - op.invoked),
                   time_until_end(op));
}

void RequestTally::record_as_part(const HistoryLine& line, const RequestTally& whole) {
  if (const std::optional<Outage> outage = outages_.ongoing(line.at()); outage && line.failure) {
    const std::uint64_t streak = outage->failures + 1;
    const std::uint64_t failed = std::max(whole.requests().failed, streak) - streak;
    // By Laplace's rule, the rate is above 0 even if no other request has failed.
    const std::uint64_t ended = whole.requests().answered.count() + failed;
    outages_.doubt_failures(!is_streak_significant(streak, failed + 1, ended + 2, begun_));
  }
  record(line);
}

// A success shows that the service works, whenever its request began.
[[gnu::noinline]] void RequestTally::follow_request_outside_span(const HistoryLine& line) {
  const ClientOperation& op = *line.operation;
  if (op.invoked < selection_.span.from && open_requests_.availability.weighs_by_time) {
    line.invocation ? ++open_before_span_ : --open_before_span_;
    if (has_entered_span_) follow_outage(line);
  } else if (line.what() == RequestEvent::succeeded) {
    const Outage* ended = outages_.record_other_success(line.at());
    if (end_ && !end_->ended_outage && ended != nullptr) end_->ended_outage = *ended;
  }
}

[[gnu::noinline]] void RequestTally::enter_span(Time now) {
  if (has_entered_span_ || now < selection_.span.from) return;
  has_entered_span_ = true;
  for (std::uint64_t i = 0; i < open_before_span_; ++i)
    outages_.record(RequestEvent::began, selection_.span.from);
}

Duration RequestTally::time_until_end(const ClientOperation& op) const {
  return std::max(selection_.span.overlap({op.invoked, end_->at}), Duration{});
}

void RequestTally::follow_outage(const HistoryLine& line) {
  const Outage* ended = outages_.record(line.what(), line.at());
  begun_ += line.invocation && !end_;
  if (end_ && end_->ended_outage) return;
  if (!line.invocation) latest_request_.add(line.operation->invoked, line.operation->succeeded());
  if (end_ && ended != nullptr) end_->ended_outage = *ended;
}

// The last request of a lossy service may have failed by chance. So the outage at the end must be
// the longest one, or too long a streak for bad luck. And once the requests have ended, the service
// may have recovered unnoticed.
void RequestTally::end_duration(Time now, const Period& asking, std::uint64_t begun,
                                bool may_be_over) {
  if (now > selection_.span.from) enter_span(now);
  selected_.close(asking);
  End& end = end_.emplace(End{now, begun, outages_.longest(now)});
  open_requests_.count = outages_.open_requests() - (has_entered_span_ ? open_before_span_ : 0);
  const std::optional<Outage> last = outages_.ongoing(now);
  if (!last) {
    end.ended_outage.emplace();
  } else if (last->to == now || (!may_be_over && selection_.has_time(now))) {
    const std::uint64_t unserved = begun_ - requests().answered.count();
    end.is_conclusive = end.longest_outage->is_final ||
                        is_streak_significant(last->requests, unserved, begun_, begun_);
  }
}

void RequestTally::give_up(const ClientOperation& op, Time now, Guess guess) {
  if (!selects(op) && !waits_into_span(op)) return;
  open_requests_.are_estimated = true;
  end_.value().has_overdue_request |= guess == Guess::is_overdue;
  if (guess == Guess::fails) {
    ClientOperation ended = op;
    ended.returned = now;
    record({.operation = &ended,
            .event = {},
            .failure = {FailureCause::of(FailureReason::unfinished), op.client}});
  } else if (guess == Guess::is_overdue ||
             now - op.invoked > open_requests_.availability.latency_limit) {
    open_requests_.availability.add(false, time_until_end(op));
  }
}

bool RequestTally::is_down() const {
  const End& end = end_.value();
  return end.is_conclusive &&
         (end.has_overdue_request || final_outage(end.at, false).outage.failures > 0);
}

// If the request that began last has succeeded, the service was alive after all the failed ones
// were sent. An answer that merely arrived last may have been in flight when the service died.
FinalOutage RequestTally::final_outage(Time now, bool may_be_over) const {
  if (const std::optional<Outage>& ended = end_.value().ended_outage) return {*ended};
  const Outage outage = outages_.ongoing(now).value();
  if (outages_.open_requests() > 0) return {outage, /*has_ended=*/false};
  if (outage.failures == 0 || now >= selection_.span.to) return {outage};
  return {outage, may_be_over, may_be_over && latest_request_.has_failed()};
}

}  // namespace ballast
