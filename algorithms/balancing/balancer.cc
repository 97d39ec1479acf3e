#include "algorithms/balancing/balancer.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"

namespace ballast {

using Goal = balancing::BalancerGoal;
using balancing::AskLoad;
using balancing::Cancel;
using balancing::Done;
using balancing::Draining;
using balancing::Failed;
using balancing::Forward;
using balancing::ForwardUrgent;
using balancing::LoadReport;
using balancing::ProbeReply;
using balancing::Refused;

Balancer::Balancer(Config config)
    : config_(std::move(config)),
      policy_(balancing::make_policy(config_.policy)),
      budget_(config_.retry_budget) {
  SIM_ASSERT(policy_, "the name of a policy is checked when it is read");
  // Each step of a ramp is a change, which would disturb a policy that cannot follow it.
  if (policy_->weighing() != balancing::Weighing::current) config_.slow_start.reset();
  if (config_.rate_limit) rate_limit_.emplace(*config_.rate_limit);
  if (config_.breaker) breaker_.emplace(*config_.breaker);
  if (config_.throttle) throttle_.emplace(*config_.throttle);
  if (config_.limiter) limiter_.emplace(*config_.limiter);
}

void Balancer::on_message(NodeId from, const Message& message, Step<Balancer>& step) {
  now_ = clock_.read(step.now());
  if (const auto* done_message = std::get_if<Done>(&message)) {
    done(from, *done_message, step);
  } else if (const auto* refused = std::get_if<Refused>(&message)) {
    failed(from, *refused, step);
  } else if (const auto* failure = std::get_if<Failed>(&message)) {
    failed(from, *failure, step);
  } else if (const auto* reply = std::get_if<ProbeReply>(&message)) {
    answered(from, reply->round, false, step);
  } else if (const auto* draining = std::get_if<Draining>(&message)) {
    answered(from, draining->round, true, step);
  } else if (const auto* report = std::get_if<LoadReport>(&message)) {
    reported(from, *report, step);
  } else if (const auto* first = std::get_if<balancing::FirstToken>(&message)) {
    stream(from, *first, step);
  } else if (const auto* metrics = std::get_if<balancing::EngineReport>(&message)) {
    inference_.engines[index_of(from)] = {*metrics};
  } else {
    ensure(false, "a balancer is only sent answers of endpoints");
  }
}

void Balancer::on_timer(Timer timer, Step<Balancer>& step) {
  now_ = timer == Timer::alarm ? clock_.reach(alarm_set_for_, step.now()) : clock_.read(step.now());
  switch (timer) {
    case Timer::probe:
      probe(step);
      return;
    case Timer::timeout:
      expire(step);
      return;
    case Timer::alarm:
      fire_alarms(step);
      return;
    case Timer::sweep:
      sweep(step);
      return;
    case Timer::scale:
      scale(step);
      return;
  }
}

// --- Requests ------------------------------------------------------------------------------------

void Balancer::on_request(const Request& request, Step<Balancer>& step) {
  now_ = clock_.read(step.now());
  // Deadlines have a stopwatch of their own. A timer that fires moves its stopwatch forward to the
  // time it was set for; after a clock jump, an alarm must not bring the deadlines closer.
  const Time deadline_now = deadline_clock_.read(step.now());
  if (config_.autoscale) measure();
  const Ticket ticket{first_.value + pending_.size()};
  PendingRequest& pending = pending_.push();
  pending.request = request.id;
  pending.key = request.command.key;
  pending.work = request.command.work;
  pending.value = static_cast<std::int32_t>(request.command.value);
  pending.expected = static_cast<std::int32_t>(request.command.expected);
  pending.due = saturating_add(deadline_now, config_.timeout);
  pending.begun = now_;
  ++in_flight_;
  step.observe(Admitted{ticket, request.id, config_.timeout});
  const bool all_down = candidates_.empty();
  if (all_down) step.reach(Goal::nobody_up);
  if (all_down || !admit(step)) {
    pending.shed = true;
    end(ticket, pending, Ending::rejected, step);
    drop_ended();
    return;
  }
  budget_.requested(now_);
  route(ticket, pending, step);
  set_timer(deadline_now, step);
}

bool Balancer::admit(Step<Balancer>& step) {
  if (config_.max_in_flight > 0 && in_flight_ > config_.max_in_flight) return false;
  if (limiter_ && in_flight_ > limiter_->limit()) return false;
  if (rate_limit_ && !rate_limit_->take(now_)) return false;
  if (throttle_) {
    constexpr std::uint64_t range = std::uint64_t{1} << 32;
    const std::uint64_t rejections = throttle_->rejections(range, now_);
    if (rejections > 0 && step.choose(range) < rejections) return false;
  }
  return !breaker_ || breaker_->admit(now_);
}

void Balancer::done(NodeId from, const Done& message, Step<Balancer>& step) {
  PendingRequest* pending = find(message.ticket, message.request);
  Attempt* attempt = pending == nullptr ? nullptr : attempt_at(*pending, from);
  if (attempt == nullptr) return step.reach(Goal::late_answer_ignored);
  finish_attempt(*attempt, /*good=*/true, /*cancelled=*/false, step);
  budget_.succeeded();
  cancel_attempts(message.ticket, *pending, /*superseded=*/true, step);
  end(message.ticket, *pending, Ending::completed, step);
  drop_ended();
}

void Balancer::stream(NodeId from, const balancing::FirstToken& message, Step<Balancer>& step) {
  PendingRequest* pending = find(message.ticket, message.request);
  Attempt* attempt = pending == nullptr ? nullptr : attempt_at(*pending, from);
  if (attempt == nullptr || attempt->streaming) return;
  attempt->streaming = true;
  step.begin_reply(message.request);
}

template <class Answer>
void Balancer::failed(NodeId from, const Answer& message, Step<Balancer>& step) {
  PendingRequest* pending = find(message.ticket, message.request);
  Attempt* attempt = pending == nullptr ? nullptr : attempt_at(*pending, from);
  if (attempt == nullptr) return;
  fail(message.ticket, *pending, *attempt, Ending::rejected, step);
  drop_ended();
}

void Balancer::expire(Step<Balancer>& step) {
  timer_is_set_ = false;
  const Time now = deadline_clock_.reach(timer_set_for_, step.now());
  for (std::size_t i = 0; i < pending_.size() && pending_[i].due <= now; ++i) {
    PendingRequest& pending = pending_[i];
    if (pending.ended) continue;
    const Ticket ticket{first_.value + i};
    cancel_attempts(ticket, pending, /*superseded=*/false, step);
    step.reach(Goal::request_timed_out);
    end(ticket, pending, Ending::timed_out, step);
  }
  drop_ended();
  set_timer(now, step);
}

// The request that an answer refers to; null if it has ended.
Balancer::PendingRequest* Balancer::find(Ticket ticket, RequestId request) {
  const std::uint64_t place = ticket.value - first_.value;  // below first_ it wraps: too large
  if (place >= pending_.size()) return nullptr;
  PendingRequest& pending = pending_[place];
  return pending.ended || pending.request != request ? nullptr : &pending;
}

// The outstanding attempt at this endpoint; null if there is none.
Balancer::Attempt* Balancer::attempt_at(PendingRequest& pending, NodeId endpoint) {
  return find_attempt(pending, [&](const Attempt& attempt) {
    return attempt.out && members_[attempt.endpoint].node == endpoint;
  });
}

bool Balancer::has_outstanding_attempt(PendingRequest& pending) {
  return find_attempt(pending, [](const Attempt& attempt) { return attempt.out; }) != nullptr;
}

bool Balancer::was_sent_to(PendingRequest& pending, std::uint32_t endpoint) {
  const auto is_there = [&](const Attempt& attempt) { return attempt.endpoint == endpoint; };
  return pending.attempts > 0 && find_attempt(pending, is_there) != nullptr;
}

// The policy sees every outstanding attempt as load, from the moment it was sent.
std::uint32_t Balancer::pick_endpoint(const balancing::Pick& pick) {
  return policy_->pick(pick).endpoint;
}

// Sends a new attempt. REQUIRES an endpoint that is up.
void Balancer::route(Ticket ticket, PendingRequest& pending, Step<Balancer>& step) {
  to_probe_.clear();
  balancing::Pick pick(candidates_, step, &to_probe_);
  pick.now = now_;
  pick.key = pending.key;
  const bool redrawn = config_.independent_attempts && pending.attempts > 0;
  pick.work = redrawn ? mix(pending.work + pending.attempts) : pending.work;
  pick.attempt = pending.attempts;
  if (config_.prompts) {
    inference_.prompt =
        Prompt::of({Operation::work, pending.key, pending.value, pending.expected, pending.work});
    config_.prompts->read(inference_.prompt, inference_.text);
    pick.inference = &inference_;
  }
  std::uint32_t picked = pick_endpoint(pick);
  for (std::uint32_t i = 0; i < config_.reselections && was_sent_to(pending, picked); ++i) {
    picked = pick_endpoint(pick);
  }
  ensure(picked < members_.size() && members_[picked].up, "a policy picks one of the candidates");
  ++candidates_[members_[picked].place].active;
  Attempt* attempt = &pending.attempt;
  if (attempt->out || (pending.attempts > 0 && config_.reselections > 0)) {
    const std::uint32_t slot = later_attempts_.acquire();
    later_attempts_[slot].next = attempt->next;
    attempt->next = slot + 1;
    attempt = &later_attempts_[slot];
  }
  attempt->endpoint = picked;
  attempt->number = ++pending.attempts;
  attempt->out = true;
  attempt->sent = now_;
  const NodeId node = members_[picked].node;
  step.observe(Routed{ticket, pending.request, node});
  if (config_.prompts) {
    attempt->streaming = false;
    ++inference_.engines[picked].sent_since;
    step.send(node, balancing::Generate{ticket, pending.request, inference_.prompt});
  } else if (config_.priority_levels > 1) {
    const std::uint64_t priority = pending.key % config_.priority_levels;
    step.send(node, ForwardUrgent{ticket, pending.request, pick.work, priority});
  } else {
    step.send(node, Forward{ticket, pending.request, pick.work});
  }
  for (const std::uint32_t endpoint : to_probe_) step.send(members_[endpoint].node, AskLoad{});
  if (config_.per_try_timeout.ns > 0) {
    set_alarm(saturating_add(now_, config_.per_try_timeout), ticket, pending.attempts, Due::per_try,
              step);
  }
  if (config_.hedge && pending.attempts < config_.hedge->max_attempts) {
    set_alarm(saturating_add(now_, config_.hedge->delay), ticket, pending.attempts, Due::hedge,
              step);
  }
}

bool Balancer::send_hedge(Ticket ticket, PendingRequest& pending, Step<Balancer>& step) {
  if (!config_.hedge || pending.attempts >= config_.hedge->max_attempts) return false;
  if (candidates_.empty() || !budget_.take(now_, in_flight_, retried_)) return false;
  retried_ += pending.attempts == 1;
  route(ticket, pending, step);
  return true;
}

// Handles a failed attempt. With hedging, the next copy is sent now, and other copies may succeed.
void Balancer::fail(Ticket ticket, PendingRequest& pending, Attempt& attempt, Ending ending,
                    Step<Balancer>& step) {
  finish_attempt(attempt, /*good=*/false, /*cancelled=*/false, step);
  budget_.failed();
  if (send_hedge(ticket, pending, step) || has_outstanding_attempt(pending)) return;
  retry_or_end(ticket, pending, ending, step);
}

void Balancer::retry_or_end(Ticket ticket, PendingRequest& pending, Ending ending,
                            Step<Balancer>& step) {
  if (pending.retries == config_.retries || candidates_.empty() ||
      !budget_.take(now_, in_flight_, retried_)) {
    cancel_attempts(ticket, pending, /*superseded=*/false, step);
    end(ticket, pending, ending, step);
    return;
  }
  retried_ += pending.attempts == 1;
  ++pending.retries;
  step.reach(Goal::request_retried);
  if (config_.backoff) {
    const Duration delay = delay_of(pending.retries, step);
    set_alarm(saturating_add(now_, delay), ticket, pending.attempts, Due::retry, step);
    return;
  }
  route(ticket, pending, step);
}

Duration Balancer::delay_of(std::uint32_t retry, Step<Balancer>& step) const {
  const balancing::BackOff& options = *config_.backoff;
  Wide delay = static_cast<Wide>(static_cast<std::uint64_t>(options.base.ns));
  const auto most = static_cast<std::uint64_t>(std::max(options.max, options.base).ns);
  for (std::uint32_t i = 1; i < retry && delay < most; ++i) delay *= options.multiplier;
  const auto whole = static_cast<std::uint64_t>(std::min<Wide>(delay, most));
  std::uint64_t least = whole;
  std::uint64_t range = 1;
  switch (options.jitter) {
    case balancing::Jitter::none:
      break;
    case balancing::Jitter::full:
      least = 0;
      range = whole + 1;
      break;
    case balancing::Jitter::equal:
      least = whole / 2;
      range = whole - least + 1;
      break;
    case balancing::Jitter::proportional:
      least = whole / 5 * 4;
      range = whole / 5 * 2 + 1;
      break;
  }
  return {static_cast<std::int64_t>(least + (range > 1 ? step.choose(range) : 0))};
}

void Balancer::end(Ticket ticket, PendingRequest& pending, Ending ending, Step<Balancer>& step) {
  if (config_.autoscale) measure();
  const bool good = ending == Ending::completed;
  if (!pending.shed) {
    if (limiter_) limiter_->ended({good, now_ - pending.begun, in_flight_});
    if (breaker_) breaker_->ended(good, now_);
    if (throttle_ && good) throttle_->accepted(now_);
    retried_ -= pending.attempts > 1 || pending.retries > 0;
  }
  pending.ended = true;
  --in_flight_;
  release(pending);
  step.observe(Ended{ticket, pending.request, ending});
  const Outcome outcome = good ? Outcome::ok : Outcome::failed;
  step.reply(pending.request, {outcome, 0, {}});
}

// Ends all outstanding attempts: either an answer has superseded them, or the request has failed.
void Balancer::cancel_attempts(Ticket ticket, PendingRequest& pending, bool superseded,
                               Step<Balancer>& step) {
  const bool tell = superseded ? config_.hedge && config_.hedge->cancel : config_.cancel;
  each_attempt(pending, [&](Attempt& attempt) {
    if (!attempt.out) return;
    finish_attempt(attempt, /*good=*/false, superseded, step);
    if (tell) step.send(members_[attempt.endpoint].node, Cancel{ticket, pending.request});
  });
}

// An attempt that has ended, for whatever reason, no longer counts as load.
void Balancer::finish_attempt(Attempt& attempt, bool good, bool cancelled, Step<Balancer>& step) {
  attempt.out = false;
  Member& member = members_[attempt.endpoint];
  std::uint32_t& active = member.up ? candidates_[member.place].active : member.active;
  --active;
  policy_->finished({attempt.endpoint, now_, now_ - attempt.sent, good, cancelled});
  if (outlier_ && !cancelled && outlier_->ended(attempt.endpoint, good, now_)) refresh(step);
}

// Frees the slots of a request's later attempts.
void Balancer::release(PendingRequest& pending) {
  std::uint32_t next = pending.attempt.next;
  pending.attempt.next = 0;
  while (next != 0) {
    const std::uint32_t slot = next - 1;
    next = later_attempts_[slot].next;
    later_attempts_[slot] = {};
    later_attempts_.release(slot);
  }
}

void Balancer::drop_ended() {
  while (!pending_.empty() && pending_.front().ended) {
    pending_.pop();
    first_ = first_.next();
  }
}

// The timer is set for the oldest request. If that request ends in time, the timer still fires and
// is then set for the next one.
void Balancer::set_timer(Time now, Step<Balancer>& step) {
  if (timer_is_set_ || pending_.empty()) return;
  timer_is_set_ = true;
  timer_set_for_ = pending_.front().due;
  step.set_timer(Timer::timeout, timer_set_for_ - now);
}

// --- Alarms --------------------------------------------------------------------------------------

void Balancer::set_alarm(Time at, Ticket ticket, std::uint32_t attempt, Due due,
                         Step<Balancer>& step) {
  alarms_.push_back({at, alarm_count_++, ticket, attempt, due});
  std::push_heap(alarms_.begin(), alarms_.end());
  if (at >= alarm_set_for_) return;
  alarm_set_for_ = at;
  step.set_timer(Timer::alarm, at - now_);
}

void Balancer::fire_alarms(Step<Balancer>& step) {
  while (!alarms_.empty() && alarms_.front().at <= now_) {
    std::pop_heap(alarms_.begin(), alarms_.end());
    const Alarm alarm = alarms_.back();
    alarms_.pop_back();
    const std::uint64_t place = alarm.ticket.value - first_.value;
    const bool ended = place >= pending_.size() || pending_[place].ended;
    if (alarm.due == Due::started) {
      use(in_use_, step);
    } else if (alarm.due == Due::poll) {
      poll(step);
    } else if (!ended) {
      act(alarm, pending_[place], step);
    }
  }
  drop_ended();
  alarm_set_for_ = Time::max();
  if (alarms_.empty()) return;
  alarm_set_for_ = alarms_.front().at;
  step.set_timer(Timer::alarm, alarm_set_for_ - now_);
}

void Balancer::act(const Alarm& alarm, PendingRequest& pending, Step<Balancer>& step) {
  switch (alarm.due) {
    case Due::per_try: {
      Attempt* late = find_attempt(pending, [&](const Attempt& attempt) {
        return attempt.out && attempt.number == alarm.attempt;
      });
      if (late == nullptr) return;
      const NodeId node = members_[late->endpoint].node;
      if (config_.cancel) step.send(node, Cancel{alarm.ticket, pending.request});
      return fail(alarm.ticket, pending, *late, Ending::timed_out, step);
    }
    case Due::retry:
      if (candidates_.empty()) return end(alarm.ticket, pending, Ending::rejected, step);
      return route(alarm.ticket, pending, step);
    case Due::hedge:
      if (pending.attempts == alarm.attempt && has_outstanding_attempt(pending)) {
        send_hedge(alarm.ticket, pending, step);
      }
      return;
    case Due::started:
    case Due::poll:
      return;
  }
}

// -------------------------------------------------------------------------------------------------

Balancer::State Balancer::state() const {
  State state;
  state.admitted = first_.value - 1 + pending_.size();
  state.in_flight = in_flight_;
  state.round = round_;
  for (const Member& member : members_) {
    const std::uint32_t active = member.up ? candidates_[member.place].active : member.active;
    state.endpoints.push_back({member.node, member.up, active});
  }
  state.policy = policy_->digest();
  state.limit = limiter_ ? limiter_->limit() : 0;
  state.broken = breaker_ && breaker_->state() != balancing::Breaker::State::closed;
  return state;
}

}  // namespace ballast
