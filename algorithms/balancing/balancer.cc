#include "algorithms/balancing/balancer.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "sim/base/assert.h"
#include "sim/protocol/handshake.h"

namespace ballast {

using Goal = balancing::BalancerGoal;
using balancing::AskLoad;
using balancing::Cancel;
using balancing::Draining;
using balancing::FirstToken;
using balancing::LoadReport;
using balancing::ProbeReply;
using balancing::RetryOn;

namespace {

const FailureCause max_in_flight_reached{FailureReason::limit, "max_in_flight"};
const FailureCause limiter_reached{FailureReason::limit, "limiter"};
const FailureCause rate_limit_reached{FailureReason::limit, "rate_limit"};
const FailureCause throttled{FailureReason::limit, "throttle"};
const FailureCause retry_denied{FailureReason::limit, "retry_budget"};
const FailureCause breaker_open{FailureReason::limit, "breaker"};
const FailureCause request_timed_out{FailureReason::timeout, "timeout"};
const FailureCause attempt_timed_out{FailureReason::timeout, "per_try_timeout"};
const FailureCause connect_timed_out{FailureReason::timeout, "connect_timeout"};
const FailureCause queue_timed_out{FailureReason::timeout, "queue_timeout"};

// Returns the index of a failure in the arrays of Balancer::AttemptCounts.
std::size_t failure_counter_index(RetryOn failure) {
  return static_cast<std::size_t>(failure > RetryOn::status ? RetryOn::connect : failure);
}
}  // namespace

Balancer::Balancer(Config config) : Balancer(std::make_shared<const Config>(std::move(config))) {}

Balancer::Balancer(const std::shared_ptr<const Config>& config)
    : config_(*config),
      policy_(balancing::make_policy(config_.policy)),
      health_(config),
      retries_(config) {
  SIM_ASSERT(policy_, "the name of a policy is checked when it is read");
  // Slow start calls Policy::changed() at each step of its ramp. That would only disturb a policy
  // that does not read the current weights.
  if (policy_->weighing() != balancing::Weighing::current) config_.slow_start.reset();
  if (config_.rate_limit) rate_limit_.emplace(*config_.rate_limit);
  if (config_.breaker) breaker_.emplace(*config_.breaker);
  if (config_.throttle) throttle_.emplace(*config_.throttle);
  if (config_.concurrency_limiter) concurrency_limiter_.emplace(*config_.concurrency_limiter);
}

void Balancer::on_message(NodeId from, const Message& message, Step<Balancer>& step) {
  now_ = step.monotonic();
  if (const auto* reply = std::get_if<ProbeReply>(&message)) {
    health_.probe_answered(index_of(from), reply->round, /*draining=*/false, step);
  } else if (const auto* draining = std::get_if<Draining>(&message)) {
    health_.probe_answered(index_of(from), draining->round, /*draining=*/true, step);
  } else if (const auto* failed = std::get_if<balancing::ProbeFailed>(&message)) {
    health_.probe_failed(index_of(from), failed->round, step);
  } else if (const auto* report = std::get_if<LoadReport>(&message)) {
    policy_->reported(index_of(from), *report, now_);
  } else if (const auto* first = std::get_if<FirstToken>(&message)) {
    relay_first_token(from, *first, step);
  } else if (const auto* metrics = std::get_if<balancing::EngineReport>(&message)) {
    inference_.engines[index_of(from)] = {*metrics};
  } else {
    answer_front_balancer(from, message, step);
  }
  finish_step(step);
}

// Without TCP all connections have the empty id, so a reset ends every attempt at the endpoint.
void Balancer::on_connection_error(const ConnectionError& error, Step<Balancer>& step) {
  now_ = step.monotonic();
  if (find_member(error.peer) == nullptr) return;
  const std::uint32_t endpoint = index_of(error.peer);
  PendingRequest* pending = find_pending(error.ticket, error.request);
  Attempt* attempt = pending == nullptr ? nullptr : outstanding_attempt_at(*pending, error.peer);
  if (attempt != nullptr && attempt->connection != error.connection) attempt = nullptr;
  const bool is_reset = error.failure == ConnectionFailure::reset;
  if (is_reset || error.connection) forget_failed_connection(endpoint, error.connection, step);
  if (is_reset && !error.connection) {
    lose_attempts_of_all_requests(endpoint, step);
  } else if (is_reset) {
    while (const ConnectionUsers* users = connection_users_.find(error.connection))
      lose_attempts_of(pending_[users->attempts.front().value - first_ticket_.value], endpoint,
                       error.connection, step);
  } else if (attempt != nullptr) {
    const bool is_refused = error.failure == ConnectionFailure::refused;
    RequestFailure reason = error.request_failure(step.self());
    if (!is_refused && config_.connect_timeout > Duration{}) reason.cause = connect_timed_out;
    fail_attempt(*pending, *attempt, is_refused ? RetryOn::refused : RetryOn::connect_timeout,
                 reason, step);
  }
  if (!error.request.client) health_.connection_failed(endpoint, error.connection, step);
  finish_step(step);
}

// Handles the messages of a balancer that has this one as a member. While none of its own endpoints
// is up, this one answers probes with Draining, so that it gets no new requests.
void Balancer::answer_front_balancer(NodeId from, const Message& message, Step<Balancer>& step) {
  if (const auto probe = as_probe(message)) {
    if (candidates_.empty() && probe->type != balancing::ProbeType::connect)
      return step.send(from, Draining{probe->round}, step.connection());
    step.send(from, ProbeReply{probe->round}, step.connection());
  } else if (std::holds_alternative<AskLoad>(message)) {
    LoadReport report;
    report.in_flight = in_flight_;
    step.send(from, report);
  } else if (const auto* cancel = std::get_if<Cancel>(&message)) {
    const auto is_cancelled = [&](const Arrival& each) {
      return each.request.id == cancel->request && each.path == ReturnPath{from, cancel->ticket};
    };
    std::erase_if(unaccepted_, is_cancelled);
    std::erase_if(turned_away_, [&](const auto& each) { return is_cancelled(each.second); });
    for (std::size_t i = 0; i < pending_.size(); ++i) {
      PendingRequest& pending = pending_[i];
      if (pending.ended || pending.path != ReturnPath{from, cancel->ticket}) continue;
      if (pending.request.id == cancel->request) end_request(pending, Ending::cancelled, step);
    }
  }
}

void Balancer::on_timer(Timer timer, Step<Balancer>& step) {
  now_ = step.monotonic();
  const auto endpoint = static_cast<std::uint32_t>(step.timer_key() - 1);
  switch (timer) {
    case Timer::probe:
      on_probe_timer(step);
      break;
    case Timer::timeout:
      expire_requests(step);
      break;
    case Timer::per_try:
      expire_attempt(attempts_[static_cast<std::uint32_t>(step.timer_key() - 1)], step);
      break;
    case Timer::retry:
      if (step.timer_key() >= first_syn_key) {
        repeat_syn(step);
      } else {
        resume_waiting_request(pending_[step.timer_key() - first_ticket_.value], step);
      }
      break;
    case Timer::hedge:
      if (PendingRequest& pending = pending_[step.timer_key() - first_ticket_.value];
          has_outstanding_attempt(pending)) {
        send_hedge(pending, step);
      }
      break;
    case Timer::sweep:
      health_.sweep_outliers(step);
      break;
    case Timer::scale:
      autoscale(step);
      break;
    case Timer::started:
      if (const NodeId node = members_[step.timer_key() - 1].node;
          std::ranges::contains(config_.remembering_members, node))
        step.send(node, balancing::ScaledUp{});
      refresh_members(step);
      break;
    case Timer::poll:
      poll_inference_servers(step);
      break;
    case Timer::check:
      health_.send_or_expire_probe(endpoint, step);
      break;
    case Timer::skip:
      health_.update_skipped(endpoint, step);
      break;
  }
  finish_step(step);
}

// --- Requests ------------------------------------------------------------------------------------

void Balancer::on_request(const Request& request, Step<Balancer>& step) {
  now_ = step.monotonic();
  if (request.command.operation == Operation::administer && execute_command(request, step)) return;
  arrive({request, step.return_path(), now_, step.connection()}, step);
}

void Balancer::arrive(const Arrival& arrival, Step<Balancer>& step) {
  if (may_accept() && unaccepted_.empty()) return accept(arrival, step);
  if (!config_.backlog || unaccepted_.size() <= *config_.backlog)
    return unaccepted_.push_back(arrival);
  step.set_timer({Timer::retry, next_syn_key_}, syn_timeout(arrival.repeated_syns));
  turned_away_.emplace(next_syn_key_++, arrival);
}

// A client that has given up has closed its connection, and comes no more.
void Balancer::repeat_syn(Step<Balancer>& step) {
  const auto entry = turned_away_.extract(step.timer_key());
  if (!entry) return;
  Arrival& arrival = entry.mapped();
  ++arrival.repeated_syns;
  if (now_ - arrival.at < max_connect_time && step.connect_time(arrival.connection))
    arrive(arrival, step);
}

[[gnu::flatten, gnu::noinline]] void Balancer::accept(const Arrival& arrival,
                                                      Step<Balancer>& step) {
  const Request& request = arrival.request;
  if (autoscaler_) autoscaler_->integrate_load(in_flight_, now_);
  const Ticket ticket{first_ticket_.value + pending_.size()};
  PendingRequest& pending = pending_.push();
  pending.ticket = ticket;
  pending.request = request;
  pending.path = arrival.path;
  pending.waited_to_be_accepted = now_ - arrival.at;
  pending.arrived_at = now_;
  ++in_flight_;
  const bool is_direct = config_.mode == balancing::Mode::direct;
  step.observe(Admitted{ticket, request.id, is_direct ? Duration{} : config_.timeout});
  if (config_.connections) {
    pending.client_connection =
        requests_by_client_[request.id.client]++ % config_.connections->per_client;
  }
  const bool all_down = candidates_.empty();
  if (all_down) step.reach(Goal::nobody_up);
  const FailureCause refusal = all_down && !has_usable_connection(pending)
                                   ? FailureCause::of(FailureReason::no_healthy_server)
                                   : refusing_limit(step);
  if (refusal) {
    pending.is_rejected_on_arrival = true;
    reject(pending, refusal, step);
  } else if (is_direct || !request.id.client) {
    // A request without a client comes from the operator, who waits for no answer.
    forward_directly(pending, step);
  } else {
    retries_.budget().record_request();
    route(pending, step);
  }
  pop_ended_requests();
  set_timeout_timer(step);
}

FailureCause Balancer::refusing_limit(Step<Balancer>& step) {
  if (config_.max_in_flight > 0 && in_flight_ > config_.max_in_flight) return max_in_flight_reached;
  if (concurrency_limiter_ && in_flight_ > concurrency_limiter_->limit()) return limiter_reached;
  if (rate_limit_ && !rate_limit_->take(now_)) return rate_limit_reached;
  if (throttle_) {
    constexpr std::uint64_t range = std::uint64_t{1} << 32;
    const std::uint64_t threshold = throttle_->rejection_threshold(range, now_);
    if (threshold > 0 && step.choose(range) < threshold) return throttled;
  }
  return !breaker_ || breaker_->admit(now_) ? FailureCause{} : breaker_open;
}

// A server may have passed the request on within its group, so an answer from a node that was never
// asked stands for the latest attempt.
[[gnu::flatten]] void Balancer::on_answer(NodeId from, const Answer& answer, Step<Balancer>& step) {
  now_ = step.monotonic();
  PendingRequest* pending = find_pending(step.return_path().ticket, answer.request);
  if (pending == nullptr) return step.reach(Goal::late_answer_ignored);
  Attempt* attempt = outstanding_attempt_at(*pending, from);
  const auto went_to_sender = [&](const Attempt& each) {
    return members_[each.endpoint].node == from;
  };
  const bool may_answer_for_another =
      attempt == nullptr && (config_.needs_sidecar(from) || !find_member(from));
  if (may_answer_for_another && find_attempt(*pending, went_to_sender) == nullptr) {
    attempt = find_attempt(*pending, [](const Attempt& each) { return each.is_outstanding(); });
  }
  const Response& response = answer.response;
  // An abandoned attempt has lost its connection. But the server of a store answers once for all
  // copies of a request, so its success may be the answer to a later attempt.
  const bool succeeds = response.outcome == Outcome::ok;
  if (attempt == nullptr && !(succeeds && may_answer_for_another)) {
    return step.reach(Goal::late_answer_ignored);
  }
  if (attempt != nullptr)
    attempt->is_answered = went_to_sender(*attempt) && attempt->connection == step.connection();
  if (succeeds) {
    if (attempt != nullptr) {
      ++members_[attempt->endpoint].counts.successes;
      if (config_.observe) health_.count_for_observe(attempt->endpoint, {}, step);
      finish_attempt(*attempt, AttemptEnd::succeeded, step);
    }
    retries_.budget().record_success();
    pending->response = response;
    pending->header.failure = answer.header.failure;
    end_request(*pending, Ending::completed, step);
  } else if (response.outcome == Outcome::redirect) {
    pending->header.failure = answer.failure(from);
    follow_redirect(*pending, *attempt, from, response.leader, step);
  } else {
    pending->response.outcome = response.outcome;
    fail_attempt(*pending, *attempt, RetryOn::status, answer.failure(from), step);
  }
  finish_step(step);
}

// A redirect is neither a failure nor a sample of the endpoint's speed. Following it uses up no
// retry.
[[gnu::noinline]] void Balancer::follow_redirect(PendingRequest& pending, Attempt& attempt,
                                                 NodeId from, NodeId leader, Step<Balancer>& step) {
  const std::optional<RedirectTarget> target =
      redirect_target(pending, attempt.endpoint, from, leader, step);
  finish_attempt(attempt, AttemptEnd::cancelled, step);
  if (!target) {
    pending.response.outcome = Outcome::redirect;
    return retry_or_end(pending, Ending::redirected, {}, step);
  }
  ++pending.redirects;
  const NodeId member = members_[target->endpoint].node;
  // A hedged copy may be at that member already.
  if (outstanding_attempt_at(pending, member) != nullptr) return;
  step.observe(Routed{pending.ticket, pending.request.id, member, /*redirected=*/true});
  send_attempt(pending, pending.request, target->endpoint, target->server, step);
}

// Returns where a request goes after `from` has redirected its attempt at the endpoint `asked`, or
// nullopt if the balancer does not follow the redirect.
std::optional<Balancer::RedirectTarget> Balancer::redirect_target(const PendingRequest& pending,
                                                                  std::uint32_t asked, NodeId from,
                                                                  NodeId leader,
                                                                  Step<Balancer>& step) {
  if (pending.redirects == balancing::max_redirects) return std::nullopt;
  const Member& member = members_[asked];
  if (const Member* named = find_member(leader)) {
    return named->up ? std::optional(RedirectTarget{index_of(leader), leader}) : std::nullopt;
  }
  // The store is behind a balancer in the mode `direct`, which might pick the same follower for
  // ever. So the request bypasses that balancer.
  if (leader && !find_member(from) && member.up) return RedirectTarget{asked, leader};
  // A spare or a removed node never learns of a leader, and a hash would pick it again. One more
  // member is asked, and no more, because during an election no member knows a leader.
  const std::size_t others = candidates_.size() - member.up;
  if (pending.redirects > 0 || others == 0) return std::nullopt;
  std::size_t index = step.choose(others);
  index += member.up && index >= member.candidate_index;
  const std::uint32_t other = candidates_[index].endpoint;
  return RedirectTarget{other, members_[other].node};
}

void Balancer::relay_first_token(NodeId from, const FirstToken& message, Step<Balancer>& step) {
  PendingRequest* pending = find_pending(message.ticket, message.request);
  Attempt* attempt = pending == nullptr ? nullptr : outstanding_attempt_at(*pending, from);
  if (attempt == nullptr || std::exchange(attempt->has_first_token, true)) return;
  balancing::begin_reply(message.request, pending->path, step);
}

// The timer is set for the oldest request. If that request ends in time, the timer still fires and
// is then set for the next one.
void Balancer::set_timeout_timer(Step<Balancer>& step) {
  if (is_timeout_timer_set_ || pending_.empty()) return;
  is_timeout_timer_set_ = true;
  step.set_timer(Timer::timeout, config_.timeout - (now_ - pending_.front().arrived_at));
}

void Balancer::expire_requests(Step<Balancer>& step) {
  is_timeout_timer_set_ = false;
  for (std::size_t i = 0; i < pending_.size() && now_ - pending_[i].arrived_at >= config_.timeout;
       ++i) {
    PendingRequest& pending = pending_[i];
    if (pending.ended) continue;
    step.reach(Goal::request_timed_out);
    // A request that waits for its retry keeps the reason of its last attempt.
    const Attempt* awaited = find_attempt(pending, std::mem_fn(&Attempt::is_outstanding));
    if (awaited != nullptr || !pending.header.failure) {
      pending.header.failure = {request_timed_out, step.self(),
                                awaited != nullptr ? members_[awaited->endpoint].node : NodeId{}};
    }
    end_request(pending, Ending::timed_out, step);
  }
  pop_ended_requests();
  set_timeout_timer(step);
}

// Returns the request that an answer refers to, or null if it has ended. Tickets repeat after a
// crash, so the request id must match too.
Balancer::PendingRequest* Balancer::find_pending(Ticket ticket, RequestId request) {
  // For a ticket that has left the ring, the difference wraps around and is out of range.
  const std::uint64_t index = ticket.value - first_ticket_.value;
  if (index >= pending_.size()) return nullptr;
  PendingRequest& pending = pending_[index];
  return pending.ended || pending.request.id != request ? nullptr : &pending;
}

[[gnu::flatten, gnu::noinline]] void Balancer::end_request(PendingRequest& pending, Ending ending,
                                                           Step<Balancer>& step) {
  SIM_ASSERT(!pending.ended && in_flight_ > 0, "a request ends once");
  cancel_attempts(pending, ending, step);
  if (autoscaler_) autoscaler_->integrate_load(in_flight_, now_);
  const bool good = ending == Ending::completed;
  if (!pending.is_rejected_on_arrival) {
    if (concurrency_limiter_)
      concurrency_limiter_->record_outcome({good, now_ - pending.arrived_at, in_flight_});
    if (breaker_)
      breaker_->record_outcome(good || ending == Ending::cancelled || ending == Ending::redirected,
                               now_);
    if (throttle_ && good) throttle_->record_accept(now_);
  }
  retries_.record_request_end(pending);
  release_request(pending, step);
  step.observe(Ended{pending.ticket, pending.request.id, ending});
  if (ending == Ending::forwarded || ending == Ending::cancelled) return;
  SIM_ASSERT(good || pending.header.failure, "a request fails for a reason");
  pending.header.held = now_ - pending.arrived_at + pending.waited_to_be_accepted;
  step.reply(pending.request.id, good ? pending.response : failure_response(pending, ending),
             pending.path, pending.header);
}

void Balancer::reject(PendingRequest& pending, FailureCause cause, Step<Balancer>& step) {
  pending.header.failure = {cause, step.self()};
  end_request(pending, Ending::rejected, step);
}

// Returns what the client is told about a request that did not succeed. A job simply fails. For a
// store, the balancer passes on the member's failure or redirect, but never the leader's id,
// because the client cannot reach the leader. A write that was tried more than once has an unknown
// outcome: an earlier attempt, or a hedged copy, may still take effect.
Response Balancer::failure_response(const PendingRequest& pending, Ending ending) {
  const Operation operation = pending.request.command.operation;
  if (operation == Operation::work) return {Outcome::failed, 0, {}};
  const bool is_answered = ending == Ending::rejected || ending == Ending::redirected;
  const bool is_known = is_answered && (operation == Operation::read || pending.picks == 1);
  return {is_known ? pending.response.outcome : Outcome::unknown, 0, {}};
}

// Frees the attempts and the timers of a request.
void Balancer::release_request(PendingRequest& pending, Step<Balancer>& step) {
  pending.ended = true;
  --in_flight_;
  for (std::uint32_t slot = pending.last_attempt_slot; slot != no_attempt;
       slot = attempts_[slot].previous_slot) {
    SIM_ASSERT(!attempts_[slot].is_outstanding(), "a request outlives its attempts");
    attempts_.release(slot);
  }
  pending.last_attempt_slot = no_attempt;
  if (config_.hedge) step.cancel_timer({Timer::hedge, pending.ticket.value});
  if (config_.backoff || pending.is_queued || pending.bound_endpoint != no_endpoint) {
    step.cancel_timer({Timer::retry, pending.ticket.value});
    stop_waiting(pending);
  }
}

// Runs at the end of each step that may have changed an endpoint's health or lowered its load, so
// that no request stays queued while its endpoint has room.
void Balancer::finish_step(Step<Balancer>& step) {
  apply_health_changes(step);
  while (health_.take_marked_down_flag()) lose_attempts_of_all_requests(no_endpoint, step);
  if (!queue_.empty()) serve_queue(step);
  for (; !unaccepted_.empty() && may_accept(); unaccepted_.pop_front())
    accept(unaccepted_.front(), step);
  pop_ended_requests();
}

void Balancer::pop_ended_requests() {
  while (!pending_.empty() && pending_.front().ended) {
    pending_.pop();
    first_ticket_ = first_ticket_.next();
  }
  SIM_ASSERT(in_flight_ <= pending_.size(), "each request in flight is pending");
}

// --- Attempts ------------------------------------------------------------------------------------

// Returns the request's outstanding attempt at this endpoint, or null.
Balancer::Attempt* Balancer::outstanding_attempt_at(PendingRequest& pending, NodeId endpoint) {
  return find_attempt(pending, [&](const Attempt& attempt) {
    return attempt.is_outstanding() && members_[attempt.endpoint].node == endpoint;
  });
}

bool Balancer::has_outstanding_attempt(PendingRequest& pending) {
  return find_attempt(pending, [](const Attempt& attempt) { return attempt.is_outstanding(); }) !=
         nullptr;
}

// Direct routing: the endpoint answers the client, and the balancer never learns the outcome.
[[gnu::noinline]] void Balancer::forward_directly(PendingRequest& pending, Step<Balancer>& step) {
  excluded_.clear();
  if (config_.falls_back_to_backups()) compute_exclusions(pending, FullEndpoints::allowed);
  const std::uint32_t picked = pick_endpoint(pending, pending.request, step);
  step.observe(Routed{pending.ticket, pending.request.id, members_[picked].node});
  step.forward(members_[picked].node, pending.request);
  ask_for_load_reports(step);
  policy_->finished(
      {.endpoint = picked, .now = now_, .latency = {}, .good = false, .cancelled = true});
  end_request(pending, Ending::forwarded, step);
}

Request Balancer::copy_for_attempt(const PendingRequest& pending) const {
  return config_.prompts ? pending.request : retries_.next_attempt(pending.request, pending, now_);
}

void Balancer::send_attempt(PendingRequest& pending, const Request& request, std::uint32_t endpoint,
                            NodeId server, Step<Balancer>& step) {
  if (!config_.connections) ++load_of(endpoint);
  ++outstanding_attempts_;
  pending.header.failure = {};
  if (pending.last_attempt_slot == no_attempt)
    pending.header.queued = now_ - pending.arrived_at + pending.waited_to_be_accepted;
  members_[endpoint].queue_at_last_attempt = {members_[endpoint].queued, now_};
  const std::uint32_t slot = attempts_.acquire();
  Attempt& attempt =
      attempts_[slot] = {.ticket = pending.ticket,
                         .sent_at = now_,
                         .slot = slot,
                         .previous_slot = std::exchange(pending.last_attempt_slot, slot),
                         .endpoint = endpoint,
                         .is_picked_by_policy = !config_.connections};
  if (step.uses_tcp(server)) acquire_tcp_connection(pending, attempt, server, step);
  attempt.call = step.proxy(server, request, pending.ticket, attempt.connection);
  if (config_.per_try_timeout > Duration{}) {
    step.set_timer({Timer::per_try, slot + 1}, config_.per_try_timeout);
  }
}

void Balancer::expire_attempt(Attempt& attempt, Step<Balancer>& step) {
  if (attempt.opens_connection && config_.connect_timeout > Duration{}) {
    const Duration left = balancing::time_left_after_handshake(
        config_.per_try_timeout, attempt.connection, attempt.sent_at, step);
    if (left > Duration{}) return step.set_timer({Timer::per_try, attempt.slot + 1}, left);
  }
  PendingRequest& pending = pending_[attempt.ticket.value - first_ticket_.value];
  if (config_.cancel) {
    step.send(members_[attempt.endpoint].node, Cancel{pending.ticket, pending.request.id});
  }
  fail_attempt(pending, attempt, RetryOn::timeout,
               {attempt_timed_out, step.self(), members_[attempt.endpoint].node}, step);
}

bool Balancer::send_hedge(PendingRequest& pending, Step<Balancer>& step) {
  if (!config_.hedge || pending.picks >= config_.hedge->max_attempts) return false;
  if (candidates_.empty() || !retries_.is_idempotent(pending.request) ||
      !retries_.charge_budget(pending, in_flight_))
    return false;
  route(pending, step);
  return true;
}

[[gnu::noinline]] void Balancer::fail_attempt(PendingRequest& pending, Attempt& attempt,
                                              RetryOn failure, const RequestFailure& reason,
                                              Step<Balancer>& step) {
  pending.header.failure = reason;
  const bool is_status = failure == RetryOn::status;
  // nginx counts an error status towards max_fails only if it then tries the next endpoint.
  attempt.counts_for_max_fails =
      !is_status || (config_.retry_to == balancing::RetryTo::untried
                         ? pending.picks < members_.size() &&
                               retries_.allows(pending.request, pending, failure, now_)
                         : config_.retries_on(failure));
  if (config_.connections && !is_status)
    close_long_lived_connection_of(pending, attempt.endpoint, step);
  ++members_[attempt.endpoint].counts.failed_attempts[failure_counter_index(failure)];
  if (config_.observe) health_.count_for_observe(attempt.endpoint, failure, step);
  finish_attempt(attempt, AttemptEnd::failed, step);
  retries_.budget().record_failure();
  const Ending ending = is_status                     ? Ending::rejected
                        : failure == RetryOn::timeout ? Ending::timed_out
                                                      : Ending::lost;
  retry_or_end(pending, ending, failure, step);
}

// With hedging, the next copy is sent now, and other copies may succeed. Otherwise the request is
// retried, or ends. A redirect is no failure, and may always be retried.
void Balancer::retry_or_end(PendingRequest& pending, Ending ending, std::optional<RetryOn> failure,
                            Step<Balancer>& step) {
  // The endpoint may have executed a request that it did not answer.
  if (failure && failure != RetryOn::status) pending.response.outcome = Outcome::unknown;
  if (send_hedge(pending, step) || has_outstanding_attempt(pending)) return;
  const Attempt& last = attempts_[pending.last_attempt_slot];
  const bool keeps_endpoint =
      failure && retries_.keeps_endpoint(pending, {.is_up = members_[last.endpoint].up,
                                                   .is_only_candidate = candidates_.size() == 1,
                                                   .is_hashed = policy_->hashes()});
  // An endpoint may come back during a backoff.
  const bool cannot_retry = (candidates_.empty() && !keeps_endpoint && !config_.backoff) ||
                            !retries_.allows(pending.request, pending, failure, now_) ||
                            (config_.retry_to == balancing::RetryTo::untried &&
                             !compute_exclusions(pending, FullEndpoints::allowed));
  if (cannot_retry) return end_request(pending, ending, step);
  if (!retries_.charge_budget(pending, in_flight_)) {
    pending.header.failure = {retry_denied, step.self(), members_[last.endpoint].node};
    return end_request(pending, ending, step);
  }
  ++pending.retries;
  step.reach(Goal::request_retried);
  if (failure) ++members_[last.endpoint].counts.retried_attempts[failure_counter_index(*failure)];
  pending.bound_endpoint = keeps_endpoint ? last.endpoint : no_endpoint;
  if (!config_.backoff && !(keeps_endpoint && failure == RetryOn::refused))
    return resume_waiting_request(pending, step);
  // As in HAProxy, the waiting request still counts as load. Otherwise a server that refuses
  // connections would look idle, and attract more requests.
  pending.counts_as_load = keeps_endpoint && !config_.connections;
  if (pending.counts_as_load) ++load_of(pending.bound_endpoint);
  step.set_timer({Timer::retry, pending.ticket.value},
                 config_.backoff ? retries_.backoff(pending.retries, step) : config_.turnaround);
}

// Sends a retry that is due. Rejects the request instead if it has reached queue_timeout, or if no
// endpoint is left. Its outcome is then unknown, because an earlier attempt may have taken effect.
void Balancer::resume_waiting_request(PendingRequest& pending, Step<Balancer>& step) {
  const std::uint32_t bound_endpoint = pending.bound_endpoint;
  const bool was_queued = pending.is_queued;
  stop_waiting(pending);
  if (was_queued || (candidates_.empty() && bound_endpoint == no_endpoint)) {
    if (bound_endpoint != no_endpoint)
      ++members_[bound_endpoint].counts.failed_attempts[failure_counter_index(RetryOn::connect)];
    pending.response.outcome = Outcome::unknown;
    reject(pending,
           was_queued ? queue_timed_out : FailureCause::of(FailureReason::no_healthy_server), step);
  } else if (bound_endpoint == no_endpoint) {
    route(pending, step);
  } else if (is_full(bound_endpoint)) {
    enqueue(pending, bound_endpoint, step);
  } else {
    send_without_pick(pending, bound_endpoint, step);
  }
}

// Ends the outstanding attempts of a request that ends. They count as failures unless an answer has
// superseded them, or the caller has cancelled the request.
void Balancer::cancel_attempts(PendingRequest& pending, Ending ending, Step<Balancer>& step) {
  const bool superseded = ending == Ending::completed;
  const bool sends_cancel = superseded ? config_.hedge && config_.hedge->cancel : config_.cancel;
  each_attempt(pending, [&](Attempt& attempt) {
    if (!attempt.is_outstanding()) return;
    const bool cancelled = superseded || ending == Ending::cancelled;
    // A lost machine sends no reset, so only a timeout frees the clients that are connected to it.
    if (config_.connections && ending == Ending::timed_out)
      close_long_lived_connection_of(pending, attempt.endpoint, step);
    finish_attempt(attempt, cancelled ? AttemptEnd::cancelled : AttemptEnd::failed, step);
    if (sends_cancel)
      step.send(members_[attempt.endpoint].node, Cancel{pending.ticket, pending.request.id});
  });
}

void Balancer::hang_up(Attempt& attempt, Step<Balancer>& step) {
  SIM_ASSERT(attempt.is_outstanding(), "an attempt ends once");
  --outstanding_attempts_;
  step.hang_up(std::exchange(attempt.call, {}));
  if (attempt.connection) release_tcp_connection(attempt, step);
  if (config_.per_try_timeout > Duration{}) step.cancel_timer({Timer::per_try, attempt.slot + 1});
}

// An attempt that has ended, for whatever reason, no longer counts as load.
[[gnu::flatten, gnu::noinline]] void Balancer::finish_attempt(Attempt& attempt, AttemptEnd result,
                                                              Step<Balancer>& step) {
  const bool good = result == AttemptEnd::succeeded;
  const bool cancelled = result == AttemptEnd::cancelled;
  hang_up(attempt, step);
  if (!config_.connections) {
    std::uint32_t& active = load_of(attempt.endpoint);
    SIM_ASSERT(active > 0, "an outstanding attempt counts as load");
    --active;
  }
  const std::uint32_t max_fails = cancelled || members_.size() == 1 ? 0 : config_.max_fails;
  const bool counts_as_failure = !good && attempt.counts_for_max_fails;
  if (attempt.is_picked_by_policy) {
    policy_->finished({.endpoint = attempt.endpoint,
                       .now = now_,
                       .latency = now_ - attempt.sent_at,
                       .good = good,
                       .cancelled = cancelled,
                       .max_fails = counts_as_failure ? max_fails : 0});
  }
  if (max_fails > 0) health_.count_for_max_fails(attempt.endpoint, counts_as_failure, step);
  if (!cancelled) health_.count_for_outliers(attempt.endpoint, good, now_);
  apply_health_changes(step);
}

// -------------------------------------------------------------------------------------------------

Balancer::State Balancer::state() const {
  State state;
  state.admitted = first_ticket_.value - 1 + pending_.size();
  state.in_flight = in_flight_;
  state.round = health_.round();
  for (const Member& member : members_) {
    const std::uint32_t active =
        member.up ? candidates_[member.candidate_index].active : member.load_while_down;
    state.endpoints.push_back({member.node, member.up, active});
  }
  state.policy_digest = policy_->digest();
  state.limit = concurrency_limiter_ ? concurrency_limiter_->limit() : 0;
  state.broken = breaker_ && breaker_->state() != balancing::Breaker::State::closed;
  return state;
}

}  // namespace ballast
