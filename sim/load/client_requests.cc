// Follows a client's request from its first attempt, through redirects and retries, to its end.
#include <algorithm>
#include <cstddef>

#include "sim/load/client.h"

namespace ballast {
namespace {

// Redirects and connection errors make the client send again at once. Two servers that name each
// other as the leader would keep that going, so after this many times the request waits for its
// next deadline.
constexpr std::uint32_t max_immediate_resends = 4;

// An error can come back in almost no time, so a closed loop without think time would spin. A
// longer pause would save more events, but the client would notice a recovery later.
constexpr Duration reconnect_pause = 100_ms;

const FailureCause client_retry_denied{FailureReason::limit, "retry_budget"};
const FailureCause client_timed_out{FailureReason::timeout, "timeout"};

// A refused read or job has changed no data, so it has simply failed. The outcome of a refused
// update is unknown, because the network may have delivered a duplicate of it.
Completion outcome_of_refusal(Operation operation) {
  const bool has_no_effect = operation == Operation::read || operation == Operation::work;
  return has_no_effect ? Completion::fail : Completion::info;
}

}  // namespace

[[gnu::flatten]] void Client::begin_request(std::uint32_t session_index, const Command& requested,
                                            StepContext& context,
                                            std::optional<std::uint32_t> forced_target) {
  ClientSession& session = sessions_[session_index];
  Command& command = session.command;
  command = requested;
  if (jobs_) {
    command = jobs_->ask(session_index, requested, context.local_now);
    session.has_reply_begun = false;
  }
  final_reads_.note_command(requested);
  if (workload_.read_after_restart) restart_reads_.note_command(requested);
  retry_budget_.record_request();

  const bool is_job = command.operation == Operation::work;
  session.is_busy = true;
  session.is_retriable = workload_.retry_after && (!is_job || workload_.attempts > 1);
  session.was_retry_due = false;
  session.origin = RequestOrigin::workload;
  // The parts of the previous request may have used up to `fan_out` sequence numbers.
  session.sequence += session.sequence == 0 ? 1 : workload_.fan_out;
  session.parts.reset(is_job ? workload_.fan_out : 1);
  session.attempts = 1;
  session.immediate_resends = 0;
  const std::uint64_t request_number = (session.sequence - 1) / workload_.fan_out + 1;
  const std::uint32_t round_robin_index =
      session_index + static_cast<std::uint32_t>(request_number);
  session.route = server_chooser_.first_route(command.operation, round_robin_index, forced_target);

  append(context.effects->facts,
         Invoked{sessions_.request_id(context.self, session_index), command.operation, command.key,
                 command.value, command.expected});
  set_deadlines(session_index, context);
  send_attempt(session_index, context);
}

[[gnu::always_inline]] inline void Client::set_deadlines(std::uint32_t session_index,
                                                         StepContext& context) {
  ClientSession& session = sessions_[session_index];
  const Time now = context.local_now;
  const Time timeout = session.times_out_at = saturating_add(now, workload_.timeout);
  // Dropping obsolete timeouts now keeps the queue short. The timer needs no change, because it is
  // still early enough for the remaining ones.
  while (!timeout_deadlines_.empty() && timeout_deadlines_.front().at <= timeout &&
         is_obsolete(timeout_deadlines_.front())) {
    timeout_deadlines_.pop();
  }
  timeout_deadlines_.push({timeout, session_index, session.sequence});
  Time earliest = timeout_deadlines_.front().at;
  if (session.is_retriable) {
    retry_deadlines_.push(
        {saturating_add(now, *workload_.retry_after), session_index, session.sequence});
    earliest = std::min(earliest, retry_deadlines_.front().at);
  }
  arm_deadline_timer(earliest, context);
}

// Sends each unanswered part of the request to the current server of its route.
void Client::send_attempt(std::uint32_t session_index, StepContext& context) {
  ClientSession& session = sessions_[session_index];
  session.failure = {};
  session.was_retry_denied = false;
  for (std::uint32_t part = 0; part < session.parts.count(); ++part) {
    if (!session.parts.needs_answer(part)) continue;
    Command command = session.command;
    if (part > 0) command.work = draw(session.command.work, part);
    if (command.operation == Operation::work && !jobs_) {
      if (has_interchangeable_servers_) {
        if (gives_job_sizes_) command.value = Command::fixed_size;
        command.count_attempt(session.attempts - 1);
      }
      if (workload_.propagate_deadline)
        command.limit_time(session.times_out_at - context.local_now);
    }
    const RequestId id = sessions_.request_id(context.self, session_index, part);
    const PayloadRef payload{Pools::request_type,
                             context.pools->requests().put(Request{id, command}, 1)};
    session.connections.send(server_chooser_.destination(session.route, part), payload, context);
    if (!load_faults_.twice.is_zero() && load_faults_.twice.happens(duplicate_stream_.next())) {
      context.pools->requests().retain(payload.slot, 1);
      const NodeId server =
          server_chooser_.duplicate_destination(session.route, load_faults_.elsewhere);
      session.connections.send(server, payload, context);
    }
  }
}

bool Client::spend_retry_budget(ClientSession& session) {
  session.was_retry_due = true;
  session.was_retry_denied = !retry_budget_.try_spend(/*in_flight=*/0, /*retries_in_flight=*/0);
  return !session.was_retry_denied;
}

void Client::send_to_next_server(std::uint32_t session_index, StepContext& context) {
  server_chooser_.move_to_next_target(sessions_[session_index].route);
  send_attempt(session_index, context);
}

bool Client::awaits_answer(const RequestId& request) const {
  const std::uint32_t session_index = sessions_.index_of(request);
  if (session_index >= sessions_.size()) return false;
  const ClientSession& session = sessions_[session_index];
  return session.awaits(request) && session.parts.needs_answer(static_cast<std::uint32_t>(
                                        request.sequence - session.sequence));
}

NodeId Client::named_server_of(const RequestId& request) const {
  if (!awaits_answer(request)) return {};
  const RequestRoute& route = sessions_[sessions_.index_of(request)].route;
  return route.has_forced_target && !route.is_spread ? server_chooser_.destination(route)
                                                     : NodeId{};
}

bool Client::awaits_value(const RequestId& request) const {
  const std::uint32_t session_index = sessions_.index_of(request);
  if (session_index >= sessions_.size()) return false;
  const Operation operation = sessions_[session_index].command.operation;
  return operation == Operation::read || operation == Operation::dequeue;
}

void Client::deliver(NodeId from, PayloadRef payload, StepContext& context) {
  if (const auto* error = context.pools->connection_error(payload)) {
    return handle_connection_error(*error, context);
  }
  if (payload.type != Pools::answer_type) return handle_start_of_streamed_reply(payload, context);
  const Answer& answer = context.pools->answers()[payload.slot];
  const Outcome outcome = answer.response.outcome;
  const std::uint32_t session_index = sessions_.index_of(answer.request);
  if (session_index >= sessions_.size()) return;  // The request is from before a crash.
  ClientSession& session = sessions_[session_index];
  if (!session.awaits(answer.request)) {  // The answer is late, or a duplicate.
    const bool is_late = answer.request.sequence == session.abandoned_sequence;
    if (is_late && outcome == Outcome::ok) server_chooser_.note_late_success(from);
    return;
  }
  session.connections.note_answer(from);
  const bool switches_server = switches_server_on_error_ && outcome != Outcome::ok;
  const Duration min_think_time = switches_server ? reconnect_pause : Duration{};
  if (switches_server) server_chooser_.note_failure(session.route);
  if (outcome != Outcome::ok) {
    session.failure = answer.failure(from ? from : server_chooser_.destination(session.route));
  }
  switch (outcome) {
    case Outcome::ok:
      last_success_ = context.local_now;
      server_chooser_.note_success(session.route, from);
      if (answer.header.failure) session.survived_failure = answer.header.failure;
      if (!session.parts.mark_answered(answer.request.sequence - session.sequence)) return;
      return end_request(session_index, Completion::ok, answer.response.value, context);
    case Outcome::failed:
      return end_request(session_index, Completion::fail, 0, context, min_think_time);
    case Outcome::unknown:
      if (session.is_retriable) return;  // A retry may still get a definite answer.
      session.abandoned_sequence = session.sequence;
      return end_request(session_index, Completion::info, 0, context, min_think_time);
    case Outcome::overloaded:
      return handle_overload(session_index, context);
    case Outcome::redirect:
      // If the server knows no leader, the request waits for its retry at the next server.
      if (!server_chooser_.follow_redirect(session.route, from, answer.response.leader)) return;
      if (session.immediate_resends++ < max_immediate_resends) send_attempt(session_index, context);
      return;
  }
}

void Client::handle_start_of_streamed_reply(PayloadRef payload, StepContext& context) {
  if ((*context.pools)[payload].message_type() != typeid(ReplyBegun)) {  // The sender has a bug.
    context.effects->broken_rule = {
        .rule = {"message_to_client", "clients are sent nothing but answers"}};
    return;
  }
  const RequestId request = context.pools->typed<ReplyBegun>(payload.type)[payload.slot].request;
  const std::uint32_t session_index = sessions_.index_of(request);
  if (session_index >= sessions_.size()) return;
  ClientSession& session = sessions_[session_index];
  if (!session.is_busy || session.has_reply_begun || session.sequence != request.sequence) return;
  session.has_reply_begun = true;
  if (jobs_) jobs_->reply_begun(request, context);
}

bool Client::waits_for(const ClientSession& session, NodeId server) const {
  for (std::uint32_t part = 0; part < session.parts.count(); ++part) {
    if (session.parts.needs_answer(part) &&
        server_chooser_.destination(session.route, part) == server)
      return true;
  }
  return false;
}

// A request whose server was killed goes to the next server at once, or ends if the client does not
// retry. A job waits for its retry deadline, where its attempts are counted.
void Client::handle_connection_error(const ConnectionError& error, StepContext& context) {
  // Over TCP, an error concerns one connection. Over datagrams, a reset concerns every request to
  // that server, and any other error concerns one request.
  const bool concerns_all_requests = !error.connection && error.failure == ConnectionFailure::reset;
  const bool concerns_one_request = !error.connection && !concerns_all_requests;
  const std::uint32_t first_index = concerns_all_requests ? 0 : sessions_.index_of(error.request);
  const std::size_t end_index = concerns_all_requests
                                    ? sessions_.size()
                                    : std::min<std::size_t>(first_index + 1, sessions_.size());
  for (std::uint32_t session_index = first_index; session_index < end_index; ++session_index) {
    ClientSession& session = sessions_[session_index];
    if (error.connection && !session.connections.remove(error.connection)) continue;
    if (!session.is_busy || !waits_for(session, error.peer)) continue;
    if (concerns_one_request && !session.awaits(error.request)) continue;
    server_chooser_.note_failure(session.route);
    session.failure = error.request_failure(context.self);
    const Operation operation = session.command.operation;
    if (!session.is_retriable || workload_.retry_after >= workload_.timeout) {
      session.abandoned_sequence = session.sequence;
      end_request(session_index, outcome_of_refusal(operation), 0, context, reconnect_pause);
    } else if (operation != Operation::work &&
               session.immediate_resends++ < max_immediate_resends && spend_retry_budget(session)) {
      send_to_next_server(session_index, context);
    }
  }
}

// A working system that refuses a request is shedding load, so the client ends the request. A
// retriable request stays outstanding in two cases:
// - Nothing has succeeded recently. The server may be a deposed leader, and another one may work.
// - The refusal may be that of a retry, while the first attempt can still succeed.
void Client::handle_overload(std::uint32_t session_index, StepContext& context) {
  const ClientSession& session = sessions_[session_index];
  const Duration window = session.is_retriable ? *workload_.retry_after : workload_.timeout;
  const bool has_recent_success = last_success_ && context.local_now - *last_success_ < window;
  if (session.is_retriable && (session.was_retry_due || !has_recent_success)) return;
  if (!has_recent_success) server_chooser_.note_failure(session.route);
  end_request(session_index, outcome_of_refusal(session.command.operation), 0, context);
}

void Client::retry_unanswered(std::uint32_t session_index, StepContext& context) {
  ClientSession& session = sessions_[session_index];
  // A retry that the budget denies is no attempt, so the request may ask again later.
  const bool may_retry = spend_retry_budget(session);
  if (may_retry) ++session.attempts;
  if (session.attempts < workload_.attempts || session.command.operation != Operation::work) {
    retry_deadlines_.push({saturating_add(context.local_now, *workload_.retry_after), session_index,
                           session.sequence});
  }
  session.immediate_resends = 0;
  if (may_retry) send_to_next_server(session_index, context);
}

// Timeouts come first, so that a request is not retried at the instant at which it times out.
void Client::handle_deadlines(StepContext& context) {
  const Time now = context.local_now;
  while (!timeout_deadlines_.empty() &&
         (timeout_deadlines_.front().at <= now || is_obsolete(timeout_deadlines_.front()))) {
    const Deadline due = timeout_deadlines_.front();
    timeout_deadlines_.pop();
    if (is_obsolete(due)) continue;
    ClientSession& session = sessions_[due.session];
    server_chooser_.note_failure(session.route);
    session.abandoned_sequence = due.sequence;
    if (!session.failure || session.was_retry_denied)
      session.failure = {
          session.was_retry_denied ? client_retry_denied : client_timed_out, context.self,
          server_chooser_.destination(session.route, session.parts.first_unanswered())};
    end_request(due.session, Completion::info, 0, context);
  }
  while (!retry_deadlines_.empty() &&
         (retry_deadlines_.front().at <= now || is_obsolete(retry_deadlines_.front()))) {
    const Deadline due = retry_deadlines_.front();
    retry_deadlines_.pop();
    if (is_obsolete(due)) continue;
    if (!workload_.backoff) {
      retry_unanswered(due.session, context);
      continue;
    }
    const Duration wait =
        workload_.backoff->draw_wait(sessions_[due.session].attempts,
                                     [&](std::uint64_t n) { return context.choices->below(n); });
    backoffs_.emplace(saturating_add(now, wait), due);
  }
  while (!backoffs_.empty() && backoffs_.begin()->first <= now) {
    const Deadline due = backoffs_.extract(backoffs_.begin()).mapped();
    if (!is_obsolete(due)) retry_unanswered(due.session, context);
  }
  Time earliest = backoffs_.empty() ? Time::max() : backoffs_.begin()->first;
  if (!timeout_deadlines_.empty()) earliest = std::min(earliest, timeout_deadlines_.front().at);
  if (!retry_deadlines_.empty()) earliest = std::min(earliest, retry_deadlines_.front().at);
  arm_deadline_timer(earliest, context);
}

// The reads that follow an operation begin 1 ns after its end. At the same instant, they would
// count as concurrent with it, and would be allowed to return the old value.
void Client::end_request(std::uint32_t session_index, Completion outcome, std::int64_t value,
                         StepContext& context, Duration min_think_time) {
  ClientSession& session = sessions_[session_index];
  const Time now = context.local_now;
  session.is_busy = false;
  if (session.origin == RequestOrigin::final_read) {
    final_reads_.note_read_ended();
    if (!final_reads_.empty()) arm_deadline_timer(now + 1_ns, context);
  }
  if (session.origin == RequestOrigin::restart_read && outcome == Completion::ok)
    restart_reads_.note_successful_read(session.command.key);
  // After a timeout or a retry, the client closes the connections that still owe an answer.
  if (context.sockets != nullptr && (outcome == Completion::info || session.was_retry_due)) {
    session.connections.close_unanswered(context);
  }
  if (outcome == Completion::ok && command_generator_.tracks_values()) {
    const bool is_new_value = command_generator_.track_value(session.command, value);
    if (is_new_value && workload_.read_back && session.origin == RequestOrigin::workload) {
      read_backs_.add(session.command.key);
      arm_deadline_timer(now + 1_ns, context);
    }
  }
  if (outcome == Completion::ok && jobs_) {
    // The final answer may overtake the message that announces the start of a streamed reply.
    if (!session.has_reply_begun) {
      jobs_->reply_begun(sessions_.request_id(context.self, session_index), context);
    }
    jobs_->answered(session_index, now);
    if (is_partly_open_loop()) arm_deadline_timer(std::max(jobs_->next_ready(), now), context);
  }
  const RequestFailure survived = std::exchange(session.survived_failure, {});
  append(context.effects->facts,
         Returned{sessions_.request_id(context.self, session_index), outcome, value,
                  outcome == Completion::ok ? survived : session.failure});
  if (session_index < sessions_.reserved_count()) {
    const Duration think_time = std::max(arrivals_.think_time(load_faults_.pace), min_think_time);
    set_timer(first_think_timer + session_index, think_time, context);
  } else {
    sessions_.release(session_index);
  }
}

}  // namespace ballast
