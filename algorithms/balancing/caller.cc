#include "algorithms/balancing/caller.h"

#include <algorithm>
#include <utility>

#include "algorithms/balancing/endpoint.h"
#include "sim/base/sentence.h"

namespace ballast::balancing {
namespace {

Command draw_command(Operation operation, std::uint64_t key, Step<Endpoint>& step) {
  if (operation == Operation::work)
    return {.operation = operation, .key = key, .work = step.choose(UINT64_MAX)};
  Command command{.operation = operation, .key = key};
  // The checks of stores tell writes apart by their values, and 0 means that there was none.
  if (operation == Operation::write)
    command.value = 1 + static_cast<std::int64_t>(step.choose(1ULL << 52));
  return command;
}

Step<Endpoint>::KeyedTimer timer_of_call(std::uint32_t slot) {
  return {EndpointTimer::call, slot + 1};
}

}  // namespace

Caller::Dependency::Dependency(const CallOptions& given, std::size_t index)
    : options(std::make_shared<const CallOptions>(given)),
      retries(options),
      leader(given.servers),
      call_timed_out(FailureReason::timeout, formatted("calls.{}.timeout", index)),
      attempt_timed_out(FailureReason::timeout, formatted("calls.{}.per_try_timeout", index)),
      breaker_open(FailureReason::limit, formatted("calls.{}.breaker", index)),
      retry_denied(FailureReason::limit, formatted("calls.{}.retry_budget", index)) {
  if (given.breaker) breaker.emplace(*given.breaker);
}

Caller::Caller(const std::vector<CallOptions>& calls) {
  for (const CallOptions& each : calls) dependencies_.emplace_back(each, dependencies_.size());
}

// --- Jobs ----------------------------------------------------------------------------------------

std::uint32_t Caller::begin(const RequestId& request, std::uint64_t key, Time deadline,
                            Step<Endpoint>& step) {
  if (!first_session_) first_session_ = static_cast<std::uint32_t>(step.choose(1ULL << 32));
  const std::uint32_t job = jobs_.acquire();
  jobs_[job] = {.request = request, .key = key, .deadline = deadline};
  begin_next_stage(job, step);
  return job;
}

std::optional<Caller::Result> Caller::take_result() {
  if (ended_jobs_.empty()) return std::nullopt;
  const Result result{ended_jobs_.front(), jobs_[ended_jobs_.front()].end};
  ended_jobs_.pop();
  jobs_.release(result.job);
  return result;
}

// Ends the job if no call is left to make. REQUIRES that it has no open call.
void Caller::begin_next_stage(std::uint32_t job_number, Step<Endpoint>& step) {
  JobProgress& job = jobs_[job_number];
  while (job.needs_calls() && job.dependency < dependencies_.size()) {
    const CallOptions& options = *dependencies_[job.dependency].options;
    if (job.open_calls > 0 && !options.parallel) break;
    if (job.calls_begun == 0) {
      if (!options.probability.happens(step.choose(UINT64_MAX))) {
        ++job.dependency;
        continue;
      }
      job.next_server = step.choose(options.servers.size());
    }
    begin_call(job_number, step);
    if (++job.calls_begun == options.count) {
      job.calls_begun = 0;
      ++job.dependency;
    }
    if (!options.parallel && job.open_calls > 0) break;
  }
  if (job.open_calls == 0) ended_jobs_.push(job_number);
}

// --- Calls ---------------------------------------------------------------------------------------

// Opens a call to the job's present dependency, or else counts it as failed.
void Caller::begin_call(std::uint32_t job_number, Step<Endpoint>& step) {
  JobProgress& job = jobs_[job_number];
  Dependency& dependency = dependencies_[job.dependency];
  const Time now = step.monotonic();
  const auto fail = [&](FailureCause cause) {
    job.end.add({cause, step.self()}, dependency.options->optional);
  };
  if (now >= job.deadline) return fail(FailureCause::of(FailureReason::timeout));
  if (dependency.breaker && !dependency.breaker->admit(now)) return fail(dependency.breaker_open);
  ++job.open_calls;
  ++dependency.open_calls;
  dependency.retries.budget().record_request();

  const std::uint32_t slot = calls_.acquire();
  Call& call = calls_[slot];
  call.slot = slot;
  call.request.id = {step.self(), *first_session_ + slot, call.request.id.sequence + 1};
  const std::uint64_t key = dependency.options->key_offset + job.key + job.calls_begun;
  call.request.command = draw_command(dependency.options->sent_operation, key, step);
  if (job.deadline != Time::max() && call.request.command.operation == Operation::work)
    call.request.command.limit_time(job.deadline - now);
  call.job = job_number;
  call.dependency = job.dependency;
  call.next_server = job.next_server++;
  call.history = {.arrived_at = now};
  call.deadline = std::min(job.deadline, saturating_add(now, dependency.options->timeout));
  begin_attempt(call, step);
}

// A deadline that came with the job is the setting of some caller further up.
FailureCause Caller::expired_timeout(const Call& call, Time now) const {
  const Dependency& dependency = dependencies_[call.dependency];
  if (now < call.deadline) return dependency.attempt_timed_out;
  return call.deadline == jobs_[call.job].deadline ? FailureCause::of(FailureReason::timeout)
                                                   : dependency.call_timed_out;
}

bool Caller::is_still_needed(const Call& call, Time now) const {
  return now < call.deadline && jobs_[call.job].needs_calls();
}

void Caller::end_call(Call& call, bool succeeded, Step<Endpoint>& step) {
  Dependency& dependency = dependencies_[call.dependency];
  --dependency.open_calls;
  dependency.retries.record_request_end(call.history);
  if (dependency.breaker) dependency.breaker->record_outcome(succeeded, step.monotonic());
  step.cancel_timer(timer_of_call(call.slot));
  calls_.release(call.slot);
  JobProgress& job = jobs_[call.job];
  if (!succeeded) job.end.add(call.failure, dependency.options->optional);
  if (--job.open_calls == 0) begin_next_stage(call.job, step);
}

// --- Attempts ------------------------------------------------------------------------------------

void Caller::begin_attempt(Call& call, Step<Endpoint>& step) {
  const Dependency& dependency = dependencies_[call.dependency];
  const CallOptions& options = *dependency.options;
  // A retry goes to any other server, so that all of them share the load of a dead one.
  if (call.history.picks > 0 && !dependency.follows_leader && options.servers.size() > 2)
    call.next_server += step.choose(options.servers.size() - 1);
  const NodeId server = dependency.follows_leader
                            ? dependency.leader.node()
                            : options.servers[call.next_server++ % options.servers.size()];
  step.observe(Called{call.request.id, jobs_[call.job].request, server, call.history.retries});
  send(call, server, step);
  ++call.history.picks;
  call.redirects = 0;
  step.set_timer(timer_of_call(call.slot),
                 std::min(options.attempt_timeout(), call.deadline - step.monotonic()));
}

// The node acts as the proxy of its own request. Each answer then bears the ticket of its attempt.
void Caller::send(Call& call, NodeId server, Step<Endpoint>& step) {
  std::vector<ConnectionId>& idle = idle_connections_[server];
  const ConnectionId connection = idle.empty() ? step.connect(server) : idle.back();
  if (!idle.empty()) idle.pop_back();
  const Ticket ticket = last_ticket_ = last_ticket_.next();
  const Request request = dependencies_[call.dependency].retries.next_attempt(
      call.request, call.history, step.monotonic());
  call.attempt =
      Attempt{ticket, server, connection, step.proxy(server, request, ticket, connection)};
  call_of_attempt_[ticket] = call.slot;
}

void Caller::hang_up(Call& call, bool keeps_connection, Step<Endpoint>& step) {
  const Attempt attempt = *std::exchange(call.attempt, std::nullopt);
  call_of_attempt_.take(attempt.ticket);
  step.hang_up(attempt.wait);
  if (attempt.connection && keeps_connection) {
    idle_connections_[attempt.server].push_back(attempt.connection);
  } else {
    step.close(attempt.connection);
  }
}

void Caller::fail_attempt(Call& call, RetryOn failure, const RequestFailure& reason,
                          Step<Endpoint>& step) {
  call.failure = reason;
  Dependency& dependency = dependencies_[call.dependency];
  const Time now = step.monotonic();
  const NodeId server = call.attempt->server;
  dependency.leader.avoid(server);
  hang_up(call, /*keeps_connection=*/failure == RetryOn::status, step);
  step.observe(AttemptEnded{call.request.id, /*succeeded=*/false});
  Retries& retries = dependency.retries;
  retries.budget().record_failure();
  if (!is_still_needed(call, now) || !retries.allows(call.request, call.history, failure, now))
    return end_call(call, /*succeeded=*/false, step);
  if (!retries.charge_budget(call.history, dependency.open_calls)) {
    call.failure = {dependency.retry_denied, step.self(), server};
    return end_call(call, /*succeeded=*/false, step);
  }
  ++call.history.retries;
  if (!dependency.options->backoff) return begin_attempt(call, step);
  step.set_timer(timer_of_call(call.slot),
                 std::min(retries.backoff(call.history.retries, step), call.deadline - now));
}

// Returns null if the attempt has ended. Tickets repeat after a crash, so the id must match too.
Caller::Call* Caller::find_call(Ticket ticket, const RequestId& request) {
  const std::uint32_t* slot = call_of_attempt_.find(ticket);
  return slot != nullptr && calls_[*slot].request.id == request ? &calls_[*slot] : nullptr;
}

void Caller::on_answer(NodeId from, const Answer& answer, Step<Endpoint>& step) {
  Call* call = find_call(step.return_path().ticket, answer.request);
  if (call == nullptr) return;
  Dependency& dependency = dependencies_[call->dependency];
  const Response& response = answer.response;
  if (response.outcome == Outcome::redirect && dependency.options->calls_store)
    dependency.follows_leader = true;
  if (response.outcome == Outcome::redirect && response.leader &&
      call->redirects++ < max_redirects) {
    hang_up(*call, /*keeps_connection=*/true, step);
    dependency.leader.prefer(response.leader);
    return send(*call, response.leader, step);
  }
  if (response.outcome != Outcome::ok)
    return fail_attempt(*call, RetryOn::status, answer.failure(from), step);
  if (dependency.follows_leader) dependency.leader.prefer(from);
  hang_up(*call, /*keeps_connection=*/true, step);
  step.observe(AttemptEnded{call->request.id, /*succeeded=*/true});
  dependency.retries.budget().record_success();
  if (answer.header.failure)
    jobs_[call->job].end.add(answer.header.failure, /*only_degrades=*/true);
  end_call(*call, /*succeeded=*/true, step);
}

void Caller::on_connection_error(const ConnectionError& error, Step<Endpoint>& step) {
  std::erase(idle_connections_[error.peer], error.connection);
  if (error.failure != ConnectionFailure::reset) {
    const bool is_refused = error.failure == ConnectionFailure::refused;
    if (Call* call = find_call(error.ticket, error.request))
      fail_attempt(*call, is_refused ? RetryOn::refused : RetryOn::connect_timeout,
                   error.request_failure(step.self()), step);
    return;
  }
  // Without TCP all connections have the empty id, so a reset ends every attempt at the peer.
  std::vector<std::uint32_t> lost;
  for (const auto& [ticket, slot] : call_of_attempt_) {
    const Attempt& attempt = *calls_[slot].attempt;
    if (attempt.server == error.peer && attempt.connection == error.connection)
      lost.push_back(slot);
  }
  for (const std::uint32_t slot : lost)
    fail_attempt(calls_[slot], RetryOn::reset, error.request_failure(step.self()), step);
}

void Caller::on_timer(Step<Endpoint>& step) {
  Call& call = calls_[static_cast<std::uint32_t>(step.timer_key() - 1)];
  if (call.attempt) {
    const FailureCause cause = expired_timeout(call, step.monotonic());
    return fail_attempt(call, RetryOn::timeout, {cause, step.self(), call.attempt->server}, step);
  }
  if (!is_still_needed(call, step.monotonic())) return end_call(call, /*succeeded=*/false, step);
  begin_attempt(call, step);
}

}  // namespace ballast::balancing
