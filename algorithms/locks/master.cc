// The master's rules for sessions (2.8), failovers (2.9), locks (2.4) and cached files (2.7).
#include <algorithm>
#include <utility>

#include "algorithms/locks/service.h"

namespace ballast::locks {

namespace {
constexpr std::int64_t whole_lifetime = 1000;  // in a checkpoint
}  // namespace

// --- Sessions -----------------------------------------------------------------------------------

// 2.9: leases are extended to the maximum that the previous master may have been using, and each
// session gets a failover event.
void Service::take_over(Step<Service>& step) {
  master_ = Master();
  master_->draft = database_;
  master_->announced = database_.revision - 1;
  for (const auto& [id, stored] : database_.sessions) {
    step.reach(ServiceGoal::sessions_inherited);
    const Duration left =
        config_.lifetime() / whole_lifetime * static_cast<std::int64_t>(stored.checkpoint);
    expire_at(
        id,
        stored.checkpoint > 0 ? step.monotonic() + left : config_.end_of_session(step.monotonic()),
        step);
    checkpoint_after(id, config_.checkpoint_interval(), step);
    raise(id, EventKind::master_failed_over, {}, step);
  }
  // Finish the clean-up that the previous master may have begun.
  delete_orphans(step);
  check_health(step);
  clean_up(step);
}

void Service::receive(NodeId from, const KeepAlive& keep_alive, Step<Service>& step) {
  const Database& draft = master_->draft;
  if (!keep_alive.session && fails_health_check(from, step)) return;
  const SessionId id =
      keep_alive.session ? keep_alive.session : open_session(from, keep_alive.nonce, step);
  if (!draft.is_alive(id)) {
    const Reply expired{
        .session = id, .nonce = keep_alive.nonce, .epoch = draft.epoch, .expired = true};
    return send_when_confirmed(from, expired, draft.revision, step);
  }
  Session& session = master_->sessions.at(id);
  if (keep_alive.number <= session.latest.number) return;
  session.latest = keep_alive;
  session.received = step.monotonic();
  const auto acknowledged = std::erase_if(session.events, [&](const Event& event) {
    return keep_alive.epoch == draft.epoch && event.number <= keep_alive.last_event;
  });
  renew_if_due(id, session, step);
  if (acknowledged > 0) finish_writes(step);
}

SessionId Service::open_session(NodeId client, std::uint32_t nonce, Step<Service>& step) {
  for (const auto& [id, stored] : master_->draft.sessions) {
    if (stored.client == client && stored.nonce == nonce) return id;
  }
  record({ChangeKind::open, {client.value}, {}, nonce});
  const SessionId id{master_->draft.revision};
  expire_at(id, config_.end_of_session(step.monotonic()), step);
  checkpoint_after(id, config_.checkpoint_interval(), step);
  return id;
}

// 2.8: the master blocks a KeepAlive until the lease is close to expiring. It may advance the end
// of a lease, but never moves it back.
void Service::renew_if_due(SessionId id, Session& session, Step<Service>& step) {
  if (session.lease.keep_alive == session.latest.number) return;
  const bool holds_back = config_.style == Style::chubby && !session.latest.urgent;
  const Duration wait = session.expires - config_.margin() - step.monotonic();
  if (holds_back && wait > Duration{}) return step.set_timer({Timer::renewal, id.value}, wait);
  // A client cannot keep its session without acknowledging events, so no write waits for ever.
  Time from = step.monotonic();
  if (!session.events.empty()) from = std::min(from, session.events.front().raised);
  expire_at(id, std::max(session.expires, config_.end_of_session(from)), step);
  // A session that is renewed on time needs no checkpoint.
  checkpoint_after(id, config_.renewal_interval() + config_.checkpoint_interval(), step);
  if (master_->draft.sessions.at(id).checkpoint > 0) clear_checkpoint(id, session);
  session.lease = {session.latest.number, session.latest.sent,
                   from + config_.lease - session.received};
  reply(id, {}, step);
}

void Service::expire_at(SessionId id, Time end, Step<Service>& step) {
  master_->sessions[id].expires = end;
  step.set_timer({Timer::expiry, id.value}, end - step.monotonic());
}

void Service::on_session_timer(Timer timer, SessionId id, Step<Service>& step) {
  if (timer == Timer::lock_delay) return clean_up(step);
  if (!master_->draft.is_alive(id)) return;
  Session& session = master_->sessions.at(id);
  if (timer == Timer::checkpoint) return checkpoint(id, session, step);
  // A KeepAlive that is being held back saves its session, even if the renewal timer is late.
  renew_if_due(id, session, step);
  if (timer == Timer::renewal) return;
  if (step.monotonic() < session.expires) return expire_at(id, session.expires, step);
  step.reach(ServiceGoal::session_expired);
  end_session(ChangeKind::expire, id, step);
}

void Service::end_session(ChangeKind how, SessionId id, Step<Service>& step) {
  record({how, {}, id});
  master_->sessions.erase(id);
  delete_orphans(step);
  clean_up(step);
}

void Service::checkpoint_after(SessionId id, Duration wait, Step<Service>& step) const {
  if (config_.lease_checkpoint) step.set_timer({Timer::checkpoint, id.value}, wait);
}

// Without checkpoints, a session never ends while the master changes more often than once a lease.
void Service::checkpoint(SessionId id, Session& session, Step<Service>& step) {
  checkpoint_after(id, config_.checkpoint_interval(), step);
  if (session.checkpointed_in > database_.revision) return;  // the store lags
  const std::int64_t left =
      (session.expires - step.monotonic()) / (config_.lifetime() / whole_lifetime);
  record({ChangeKind::checkpoint,
          {static_cast<std::uint64_t>(std::clamp<std::int64_t>(left + 1, 1, 2 * whole_lifetime))},
          id});
  session.checkpointed_in = master_->draft.revision;
}

// The new lease must not leave before the log has this change, or the next master would cut it
// short.
void Service::clear_checkpoint(SessionId id, Session& session) {
  record({ChangeKind::checkpoint, {}, id});
  session.renewed_in = master_->draft.revision;
}

// Consul's check serfHealth. The detector can be wrong, and the client is not asked, so only the
// lock-delay and the tokens protect the resource.
bool Service::fails_health_check(NodeId client, Step<Service>& step) const {
  return config_.style == Style::consul && config_.health_check && step.suspects(client);
}

// No event announces a verdict of the detector, so the master looks with each heartbeat.
void Service::check_health(Step<Service>& step) {
  std::vector<SessionId> failed;
  for (const auto& [id, stored] : master_->draft.sessions) {
    if (fails_health_check(stored.client, step)) failed.push_back(id);
  }
  for (const SessionId id : failed) end_session(ChangeKind::revoke, id, step);
}

// Continues all that has waited for the end of a session or of a lock-delay.
void Service::clean_up(Step<Service>& step) {
  finish_writes(step);
  for (const auto& each : master_->draft.locks) pass_on(each.first, step);
  for (const auto& each : master_->draft.children) delete_children(each.first, {}, step);
}

void Service::raise(SessionId id, EventKind kind, KeyId key, Step<Service>& step) {
  if (!master_->draft.is_alive(id)) return;
  Session& session = master_->sessions.at(id);
  session.events.push_back({++session.last_event, kind, key, step.monotonic()});
  reply(id, {}, step);
}

// A reply without a result needs only the session to be in the log. So leases are renewed in time
// even if many changes wait for the store.
void Service::reply(SessionId id, const Result& result, Step<Service>& step) {
  const Database::Session& stored = master_->draft.sessions.at(id);
  const Session& session = master_->sessions.at(id);
  send_when_confirmed(stored.client,
                      {id, stored.nonce, database_.epoch, false, session.lease, session.last_event,
                       session.events, result},
                      std::max({id.value, session.renewed_in, result.as_of}), step);
}

// Whether a live session has yet to acknowledge such an event.
bool Service::awaits(EventKind kind, KeyId key) const {
  for (const auto& [id, session] : master_->sessions) {
    for (const Event& event : session.events) {
      if (event.kind == kind && event.key == key && must_acknowledge(id, event)) return true;
    }
  }
  return false;
}

// Chubby waits for its clients, to keep their caches consistent. ZooKeeper does not.
bool Service::must_acknowledge(SessionId, const Event&) const {
  return config_.caching() == Caching::invalidate;
}

// --- Calls --------------------------------------------------------------------------------------

// 2.9: a new master refuses calls of older epochs, and serves none until each session has
// acknowledged the failover or has expired. Clients repeat the calls that get no answer.
void Service::receive(const Call& call, Step<Service>& step) {
  if (call.epoch != database_.epoch) return step.reach(ServiceGoal::old_epoch_refused);
  if (!master_->draft.is_alive(call.session) || awaits(EventKind::master_failed_over, {})) return;
  std::uint64_t& last_call = master_->sessions.at(call.session).last_call[call.key.value];
  if (is_stale(call, last_call)) return;
  const bool repeated = std::exchange(last_call, call.number) == call.number;
  switch (call.method) {
    case Method::read:
      return read(call, step);
    case Method::write:
    case Method::write_ephemeral:
      if (master_->draft.has_applied(call.request)) break;
      if (!repeated) {
        const SessionId owner = call.method == Method::write ? SessionId{} : call.session;
        begin_write({{ChangeKind::write, call.key, owner, call.value, call.request}, call}, step);
      }
      return finish_writes(step);
    case Method::lock:
    case Method::lock_shared:
    case Method::try_lock:
      // A refused try_lock must stay refused: the client may already have that answer.
      if (!repeated) lock(call);
      break;
    case Method::unlock:
      if (config_.sequential_nodes) delete_children(call.key, call.session, step);
      unlock(call.key, call.session);
      pass_on(call.key, step);
      break;
    case Method::create_child:
    case Method::list_children:
    case Method::watch_child:
      return serve_recipe(call, step);
  }
  answer(call, false, step);
}

bool Service::is_stale(const Call& call, std::uint64_t last_call) const {
  return call.number < last_call;
}

// Every call is answered with the state of its key.
void Service::answer(const Call& call, bool cacheable, Step<Service>& step) {
  Database& draft = master_->draft;
  const Database::Lock& state = draft.locks[call.key];
  SessionId holder = state.holders.empty() ? SessionId{} : state.holders.front();
  if (is_among(call.session, state.holders)) holder = call.session;
  reply(call.session,
        {call.number, call.key, draft.files[call.key].value, cacheable, holder, state.token,
         draft.revision},
        step);
}

// --- Locks --------------------------------------------------------------------------------------

// A reader does not pass the queue, or readers could starve a writer.
void Service::lock(const Call& call) {
  const Database::Lock& state = master_->draft.locks[call.key];
  // Any change would do for a renewal. This one says that the session is not overdue.
  if (config_.renewal_timeout && call.method == Method::try_lock &&
      is_among(call.session, state.holders))
    record({ChangeKind::checkpoint, {}, call.session});
  if (is_among(call.session, state.holders) || is_among(call.session, state.waiters)) return;
  const bool shared = call.method == Method::lock_shared;
  if (state.waiters.empty() && admits(state, shared)) {
    record({shared ? ChangeKind::grant_shared : ChangeKind::grant, call.key, call.session});
  } else if (call.method != Method::try_lock) {
    record({shared ? ChangeKind::enqueue_shared : ChangeKind::enqueue, call.key, call.session});
  }
}

// 2.4: one client holds a lock in exclusive mode, or any number hold it in shared mode.
bool Service::admits(const Database::Lock& state, bool shared) const {
  return state.holders.empty() || (shared && is_among(state.holders.front(), state.readers));
}

// Only a holder can unlock: a repeated call must not free the lock of the next holder.
void Service::unlock(KeyId key, SessionId session) {
  if (is_among(session, master_->draft.locks[key].holders)) {
    record({ChangeKind::release, key, session});
  }
}

// Takes the lock from expired holders, and serves the queue in order for as long as the lock admits
// the next waiter. No other waiter is woken, as in ZooKeeper's lock recipes.
void Service::pass_on(KeyId key, Step<Service>& step) {
  const Database::Lock& state = master_->draft.locks[key];
  for (std::size_t i = state.holders.size(); i-- > 0;) {
    const SessionId holder = state.holders[i];
    if (!master_->draft.is_alive(holder) && lock_delay_is_over(holder, step)) {
      record({ChangeKind::release, key, holder});
    }
  }
  while (!state.waiters.empty()) {
    const SessionId next = state.waiters.front();
    const bool shared = is_among(next, state.readers);
    if (!may_wait(next)) {
      record({ChangeKind::release, key, next});
      continue;
    }
    if (!admits(state, shared)) return;
    record({shared ? ChangeKind::grant_shared : ChangeKind::grant, key, next});
    raise(next, EventKind::lock_acquired, key, step);
  }
}

bool Service::may_wait(SessionId waiter) const { return master_->draft.is_alive(waiter); }

// 2.4: the lock of a failed holder stays blocked for a while, so that the holder's requests can
// drain. The delay starts when the expiry is in the log. A new master starts it again.
bool Service::lock_delay_is_over(SessionId holder, Step<Service>& step) {
  if (database_.is_alive(holder)) return false;
  std::optional<Time>& until = master_->blocked_until[holder];
  if (!until) until = step.monotonic() + config_.delay();
  if (*until <= step.monotonic()) return true;
  step.set_timer({Timer::lock_delay, holder.value}, *until - step.monotonic());
  return false;
}

// --- Files --------------------------------------------------------------------------------------

// 2.7: a file is uncacheable while invalidations are unacknowledged, so reads need not wait.
void Service::read(const Call& call, Step<Service>& step) {
  if (is_orphan(master_->draft.files[call.key])) return;  // a retry will find the file deleted
  bool cacheable = config_.caching() != Caching::none;
  for (const PendingWrite& write : master_->writes) cacheable &= write.change.key != call.key;
  std::vector<SessionId>& watchers = master_->watchers[call.key];
  if (cacheable && !is_among(call.session, watchers)) watchers.push_back(call.session);
  answer(call, cacheable, step);
}

// A watch fires once. The client's next read sets it again.
void Service::begin_write(const PendingWrite& write, Step<Service>& step) {
  for (const SessionId watcher : std::exchange(master_->watchers[write.change.key], {})) {
    raise(watcher, EventKind::file_changed, write.change.key, step);
  }
  master_->writes.push_back(write);
}

// 2.7: a modification proceeds only after each client has acknowledged the invalidation, or has
// let its lease expire.
void Service::finish_writes(Step<Service>& step) {
  if (master_->writes.empty() || awaits(EventKind::master_failed_over, {})) return;
  Database& draft = master_->draft;
  for (const PendingWrite& write : std::exchange(master_->writes, {})) {
    const Change& change = write.change;
    if (awaits(EventKind::file_changed, change.key)) {
      master_->writes.push_back(write);
    } else if (change.kind == ChangeKind::remove) {
      if (is_orphan(draft.files[change.key])) record(change);
    } else if (draft.is_alive(write.call.session)) {
      if (!draft.has_applied(change.request)) record(change);
      answer(write.call, false, step);
    }
  }
}

bool Service::is_orphan(const Database::File& file) const {
  return file.owner && !master_->draft.is_alive(file.owner);
}

void Service::delete_orphans(Step<Service>& step) {
  for (const auto& [key, file] : master_->draft.files) {
    if (is_orphan(file)) begin_write({{ChangeKind::remove, key}, {}}, step);
  }
}

}  // namespace ballast::locks
