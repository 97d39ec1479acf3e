#include "algorithms/locks/client.h"

#include <algorithm>
#include <utility>

namespace ballast::locks {

// Out of line, so that the mutants share one copy.
LockClient::LockClient(const Config& config) : config_(config) {}
LockClient::LockClient(const LockClient&) = default;

LockClient::State LockClient::state() const {
  State state{session_.id, session_.state, session_.master};
  for (const KeyId key : active_keys_) state.locks_held += handles_.find(key)->token != 0;
  return state;
}

void LockClient::on_start(Step<LockClient>& step) { open_session(step); }

// Each handler first looks at the clock, because the timer may be late.
void LockClient::on_message(NodeId from, const Message& message, Step<LockClient>& step) {
  check_lease(step);
  if (const auto* reply = std::get_if<Reply>(&message)) {
    receive(from, *reply, step);
  } else if (const auto* ack = std::get_if<Ack>(&message)) {
    Handle& handle = change_handle(ack->key);
    const bool awaited =
        ack->section == handle.access.section && ack->number == handle.access.number;
    if (handle.phase == Phase::writing && awaited) end_step(handle, ack->accepted, step);
  }
  advance_all(step);
}

void LockClient::on_answer(NodeId from, const Answer& answer, Step<LockClient>& step) {
  check_lease(step);
  const auto update = [&](const Access& access, std::int64_t found) {
    return update_for(access, found);
  };
  for (const KeyId key : active_keys_) {
    if (const std::optional<bool> accepted = handles_[key].write.take(from, answer, update, step))
      end_step(change_handle(key), *accepted, step);
  }
  advance_all(step);
}

void LockClient::on_timer(Timer timer, Step<LockClient>& step) {
  check_lease(step);
  switch (timer) {
    case Timer::keep_alive:
      session_.answered == session_.keep_alives ? send_keep_alive(false, step)
                                                : keep_alive_overdue(step);
      break;
    case Timer::lease:
      set_lease_timer(step);  // a fault may have fired the timer early
      break;
    case Timer::phase:
      phase_timed_out(change_handle({step.timer_key()}), step);
      break;
    case Timer::hold_limit:
      break;  // advance() releases the lock
  }
  advance_all(step);
}

void LockClient::on_request(const Request& request, Step<LockClient>& step) {
  if (!fits_log(request)) return step.reply(request.id, {Outcome::failed, 0, {}});
  check_lease(step);
  Handle& handle = change_handle({request.command.key});
  handle.key = {request.command.key};
  active_keys_.insert(handle.key);
  // An acquire counts on arrival, or the owner would lose its lock while jeopardy blocks the call.
  if (request.command.operation == Operation::acquire && handle.is_owner(request.id))
    handle.owner_heard = step.monotonic();
  std::vector<Request>& queue = handle.requests;
  if (request.command.operation == Operation::read && handle.cached) {
    step.reply(request.id, read(*handle.cached, config_.service.caching(), step));
  } else if (queue.size() < max_queued && std::count(queue.begin(), queue.end(), request) == 0) {
    queue.push_back(request);
  }
  advance_all(step);
}

// --- The session --------------------------------------------------------------------------------

void LockClient::open_session(Step<LockClient>& step) {
  session_ = {};
  session_.nonce = static_cast<std::uint32_t>(step.choose(std::uint64_t{1} << 32));
  session_.lease_ends = step.monotonic();
  step.observe(LeaseRequested{config_.cell_nodes.front(), config_.cell_nodes.back(),
                              config_.service.max_drift, config_.excuse_clock_faults});
  send_keep_alive(true, step);
}

// A client finds the master by asking all nodes of the cell. Only the master answers.
void LockClient::send_keep_alive(bool to_all, Step<LockClient>& step) {
  const ServiceConfig& service = config_.service;
  const KeepAlive keep_alive{session_.id, session_.nonce, ++session_.keep_alives, step.monotonic(),
                             to_all,      session_.epoch, session_.last_event};
  for (const NodeId node : config_.cell_nodes) {
    if (to_all || node == session_.master) step.send(node, keep_alive);
  }
  Time overdue = step.monotonic() + service.retry();
  if (service.style == Style::chubby && !to_all) {
    overdue = std::max(overdue, session_.lease_ends - service.margin() / 2);
  }
  step.set_timer(Timer::keep_alive, overdue - step.monotonic());
}

void LockClient::keep_alive_overdue(Step<LockClient>& step) { send_keep_alive(true, step); }

void LockClient::receive(NodeId from, const Reply& reply, Step<LockClient>& step) {
  if (reply.nonce != session_.nonce || reply.epoch < session_.epoch) return;
  if (!session_.id) session_.id = reply.session;
  if (reply.session != session_.id) return;  // a late KeepAlive has opened a second session
  if (reply.expired) {
    step.reach(ClientGoal::told_of_expiry);
    return end_session(step);
  }
  if (reply.epoch > session_.epoch) {
    session_.epoch = reply.epoch;
    session_.master = from;
    session_.last_event = 0;
  }
  const bool renewed = reply.lease.keep_alive > session_.answered;
  if (renewed) renew(reply.lease, step);
  for (const Event& event : reply.events) {
    if (event.number <= session_.last_event) continue;
    session_.last_event = event.number;
    handle_event(event, step);
  }
  // 2.8: the client initiates a new KeepAlive immediately after receiving the previous reply.
  if (!reply.events.empty() || (renewed && config_.service.style == Style::chubby)) {
    send_keep_alive(false, step);
  }
  if (reply.result.call != 0) take_result(reply, step);
}

// 2.8: the client's lease is a conservative approximation of the master's. It allows for the time
// that the reply was in flight, and for the rates of the two clocks.
Time LockClient::end_of(const Lease& lease, Time) const {
  return lease.sent + less_drift(lease.length, config_.service.max_drift);
}

void LockClient::renew(const Lease& lease, Step<LockClient>& step) {
  const ServiceConfig& service = config_.service;
  session_.answered = lease.keep_alive;
  session_.lease_ends = std::max(session_.lease_ends, end_of(lease, step.monotonic()));
  if (service.style != Style::chubby) {
    step.set_timer(Timer::keep_alive, lease.sent + service.renewal_interval() - step.monotonic());
  }
  if (session_.lease_ends <= step.monotonic()) return;
  if (session_.state == SessionState::jeopardy) step.reach(ClientGoal::jeopardy_survived);
  if (session_.state != SessionState::safe) enter(SessionState::safe, step);
  set_lease_timer(step);
}

// 2.9: after a failover, any other event may have been lost.
void LockClient::handle_event(const Event& event, Step<LockClient>& step) {
  const bool is_failover = event.kind == EventKind::master_failed_over;
  const auto concerns = [&](EventKind kind) { return is_failover || event.kind == kind; };
  const auto notify = [&](Handle& handle) {
    if (concerns(EventKind::file_changed)) handle.cached.reset();
    const bool asks = handle.phase == Phase::calling || handle.phase == Phase::queued;
    const Method method = handle.call.method;
    const bool queues = method == Method::lock || method == Method::lock_shared;
    if (concerns(EventKind::lock_acquired) && asks && queues) {
      call(handle, method, step);  // the answer has the token
    }
    // A new master has no watches, and the deletion of any earlier child may fire this one.
    if (concerns(EventKind::child_deleted) && asks && method == Method::watch_child)
      on_predecessor_gone(handle, step);
  };
  if (is_failover) {
    for (auto& [key, handle] : handles_) notify(change_handle(key));
  } else if (handles_.find(event.key) != nullptr) {
    notify(change_handle(event.key));
  }
}

// 2.8: when its lease ends, the client cannot know whether the master has ended the session. The
// session is in jeopardy, and is given up if the grace period passes without a new lease.
void LockClient::check_lease(Step<LockClient>& step) {
  if (session_.state == SessionState::safe && session_.lease_ends <= step.monotonic()) {
    session_.grace_ends = step.monotonic() + config_.service.grace;
    enter(SessionState::jeopardy, step);
    set_lease_timer(step);
  }
  if (session_.state == SessionState::jeopardy && session_.grace_ends <= step.monotonic()) {
    step.reach(ClientGoal::grace_ran_out);
    end_session(step);
  }
}

void LockClient::set_lease_timer(Step<LockClient>& step) const {
  if (session_.state == SessionState::expired) return;
  const Time end = session_.state == SessionState::safe ? session_.lease_ends : session_.grace_ends;
  step.set_timer(Timer::lease, end - step.monotonic());
}

void LockClient::enter(SessionState state, Step<LockClient>& step) {
  const ServiceConfig& service = config_.service;
  session_.state = state;
  keys_to_advance_ = active_keys_;
  step.observe(SessionChanged{session_.id, state, less_drift(service.grace, service.max_drift)});
  for (auto& [key, handle] : handles_) handle.cached.reset();
}

// Open requests continue in the next session. A job takes its lock again for its remaining steps.
void LockClient::end_session(Step<LockClient>& step) {
  enter(SessionState::expired, step);
  for (auto& [key, handle] : handles_) {
    if (handle.token != 0) step.reach(ClientGoal::lock_lost);
    if (handle.phase == Phase::queued) step.reach(ClientGoal::waiter_expired);
    forget_lock(handle);
    if (handle.phase == Phase::calling || handle.phase == Phase::queued) handle.phase = Phase::idle;
  }
  open_session(step);
}

void LockClient::forget_lock(Handle& handle) {
  handle.token = 0;
  handle.in_job = false;
  handle.owner.reset();
}

// --- Requests -----------------------------------------------------------------------------------

LockClient::Handle& LockClient::change_handle(KeyId key) {
  keys_to_advance_.insert(key);
  return handles_[key];
}

void LockClient::advance_all(Step<LockClient>& step) {
  for (auto key = keys_to_advance_.begin(); key != keys_to_advance_.end();) {
    Handle& handle = handles_[*key];
    advance(handle, step);
    if (handle.is_at_rest()) active_keys_.erase(*key);
    key = handle.owner ? std::next(key) : keys_to_advance_.erase(key);
  }
}

// Does all that can be done for a key now.
void LockClient::advance(Handle& handle, Step<LockClient>& step) {
  for (;;) {
    const bool holds = handle.token != 0 && may_act(handle);
    if (holds && !handle.stated)
      step.observe(LockGranted{handle.key.value, step.self(), handle.token});
    if (!holds && handle.stated) step.observe(LockReleased{handle.key.value, step.self()});
    handle.stated = holds;
    if (handle.phase != Phase::idle || !may_act(handle)) return;

    if (handle.owner && config_.hold_limit) {
      const Duration left = handle.owner_heard + *config_.hold_limit - step.monotonic();
      left > Duration{} ? step.set_timer({Timer::hold_limit, handle.key.value}, left)
                        : handle.owner.reset();
    }
    if (holds && !handle.in_job && !handle.owner) {
      handle.token = 0;
      call(handle, Method::unlock, step);
    } else if (!handle.requests.empty()) {
      serve(handle, step);
    } else {
      return;
    }
  }
}

// 2.9: in jeopardy, the library blocks all calls of the application.
bool LockClient::may_act(const Handle&) const { return session_.state == SessionState::safe; }

// Answers the oldest request, or starts its next phase.
void LockClient::serve(Handle& handle, Step<LockClient>& step) {
  const Request& request = handle.requests.front();
  const bool is_owner = handle.is_owner(request.id);
  switch (request.command.operation) {
    case Operation::read:
      if (!handle.cached) return call(handle, Method::read, step);
      return finish(handle, read(*handle.cached, config_.service.caching(), step), step);
    case Operation::write:
      return call(handle, config_.ephemeral ? Method::write_ephemeral : Method::write, step);
    case Operation::acquire:
      if (handle.token == 0) return call(handle, Method::try_lock, step);
      if (!is_owner) return finish(handle, {}, step);
      if (is_timed() && !handle.is_confirmed) return call(handle, Method::try_lock, step);
      handle.owner_heard = step.monotonic();
      use_lock(handle, false, step);
      return finish(handle, {Outcome::ok, static_cast<std::int64_t>(handle.token), {}}, step);
    case Operation::release:
      if (is_owner) handle.owner.reset();
      return finish(handle, {Outcome::ok, is_owner, {}}, step);
    case Operation::work:
      if (handle.owner) break;  // the job would block the owner's release
      return continue_job(handle, step);
    default:
      break;
  }
  finish(handle, {Outcome::failed, 0, {}}, step);
}

// Takes the lock, or begins the next step. The mode follows from the request, so retries keep it.
void LockClient::continue_job(Handle& handle, Step<LockClient>& step) {
  const bool shared = config_.readers.happens(mix(digest(handle.requests.front().id)));
  if (handle.token == 0) return call(handle, shared ? Method::lock_shared : Method::lock, step);
  use_lock(handle, shared, step);
  handle.access = {handle.key, handle.token, handle.token, handle.steps_done + 1, shared};
  handle.phase = Phase::computing;
  step.set_timer({Timer::phase, handle.key.value}, config_.job.step_time);
}

void LockClient::finish(Handle& handle, Response response, Step<LockClient>& step) {
  ensure(!handle.requests.empty(), "a handle finishes only a request that it has queued");
  step.reply(handle.requests.front().id, response);
  handle.requests.erase(handle.requests.begin());
  handle.is_confirmed = false;
}

void LockClient::call(Handle& handle, Method method, Step<LockClient>& step) {
  const bool takes_lock = method == Method::lock || method == Method::try_lock;
  if (takes_lock && config_.service.sequential_nodes) method = Method::create_child;
  handle.call = {session_.id, 0, ++calls_, method, handle.key, 0, {}};
  if (method == Method::write || method == Method::write_ephemeral) {
    handle.call.value = handle.requests.front().command.value;
    handle.call.request = handle.requests.front().id;
  }
  if (method == Method::watch_child) handle.call.value = static_cast<std::int64_t>(handle.watched);
  handle.phase = Phase::calling;
  handle.called_at = step.monotonic();
  handle.is_given_up = false;
  send_call(handle, step);
}

void LockClient::send_call(Handle& handle, Step<LockClient>& step) {
  handle.call.epoch = session_.epoch;
  if (session_.state == SessionState::safe) step.send(session_.master, handle.call);
  step.set_timer({Timer::phase, handle.key.value}, config_.service.retry());
}

void LockClient::take_result(const Reply& reply, Step<LockClient>& step) {
  const Result& result = reply.result;
  Handle& handle = change_handle(result.key);
  if (handle.phase != Phase::calling || handle.call.number != result.call) return;
  handle.phase = Phase::idle;
  switch (handle.call.method) {
    case Method::read:
      if (result.cacheable && session_.state == SessionState::safe && may_cache(reply)) {
        handle.cached = result;
      }
      return finish(handle, read(result, Caching::none, step), step);
    case Method::write:
    case Method::write_ephemeral:
      return finish(handle, {}, step);
    case Method::lock:
    case Method::lock_shared:
      if (is_mine(result.holder)) return take_lock(handle, result.token, step);
      handle.phase = Phase::queued;
      return;
    case Method::try_lock:
      if (handle.is_given_up) {  // A lock without an owner is released again.
        if (is_mine(result.holder)) handle.token = result.token;
        return;
      }
      if (is_mine(result.holder) && is_late(handle, step)) {
        handle.token = result.token;
        return finish(handle, {Outcome::failed, 0, {}}, step);
      }
      handle.is_confirmed = is_mine(result.holder);
      if (handle.is_confirmed) return take_lock(handle, result.token, step);
      return finish(handle, {}, step);
    case Method::unlock:
      return;
    case Method::create_child:
    case Method::list_children:
    case Method::watch_child:
      return take_children(handle, result, step);
  }
}

// The lock is for the oldest request: a job, or an acquire.
void LockClient::take_lock(Handle& handle, Revision token, Step<LockClient>& step) {
  handle.token = token;
  if (handle.requests.front().command.operation == Operation::work) {
    handle.in_job = true;
  } else {
    handle.owner = handle.requests.front().id;
    handle.owner_heard = step.monotonic();
  }
}

bool LockClient::is_late(const Handle& handle, Step<LockClient>& step) const {
  return is_timed() && handle.call.method == Method::try_lock &&
         step.monotonic() - handle.called_at >= *config_.service.renewal_timeout;
}

bool LockClient::is_mine(SessionId holder) const { return holder == session_.id; }

// An event that has overtaken the reply may be the invalidation of this very value.
bool LockClient::may_cache(const Reply& reply) const {
  return reply.last_event == session_.last_event;
}

Response LockClient::read(const Result& result, Caching source, Step<LockClient>& step) {
  step.observe(FileRead{result.key, session_.id, result.value, result.as_of, source});
  return {Outcome::ok, result.value, {}};
}

void LockClient::use_lock(const Handle& handle, bool shared, Step<LockClient>& step) {
  step.observe(LockUsed{handle.key, session_.id, handle.token, shared});
}

// A step ends with its write, whatever has become of the lock since the check. No real process can
// rule out a pause between the two, which is why the resource checks the token.
void LockClient::phase_timed_out(Handle& handle, Step<LockClient>& step) {
  if (handle.phase == Phase::idle || handle.phase == Phase::queued) return;
  if (handle.phase == Phase::calling) {
    const bool still_holds = handle.token != 0 && may_act(handle);
    if (is_late(handle, step) && !still_holds && !std::exchange(handle.is_given_up, true))
      finish(handle, {}, step);
    return send_call(handle, step);
  }
  const NodeId resource = config_.job.resource_of(handle.key.value);
  if (!resource) return end_step(handle, true, step);
  if (config_.job.uses_store) {
    const bool has_begun = std::exchange(handle.phase, Phase::writing) == Phase::writing;
    has_begun ? handle.write.retry(step) : handle.write.begin(handle.access, config_.job, step);
    step.set_timer({Timer::phase, handle.key.value}, config_.job.retry_after);
    return;
  }
  if (handle.phase == Phase::writing) {
    handle.phase = Phase::idle;  // no answer: the step is repeated, with a new check
    return;
  }
  step.send(resource, handle.access);
  handle.phase = Phase::writing;
  step.set_timer({Timer::phase, handle.key.value}, config_.service.lease / 2);
}

// After a refusal, the job unlocks and queues for the lock again.
void LockClient::end_step(Handle& handle, bool accepted, Step<LockClient>& step) {
  handle.phase = Phase::idle;
  if (accepted && ++handle.steps_done % config_.job.steps != 0) return;
  handle.in_job = false;
  if (accepted) finish(handle, {}, step);
}

}  // namespace ballast::locks
