// Mutants of the locks: each class breaks one rule on purpose.
#include <algorithm>
#include <memory>
#include <vector>

#include "algorithms/locks/client.h"
#include "algorithms/locks/redis_lock.h"
#include "algorithms/locks/redlock.h"
#include "algorithms/locks/resource.h"
#include "algorithms/locks/service.h"
#include "sim/protocol/mutant.h"

namespace ballast::locks {
namespace {

// --- The service --------------------------------------------------------------------------------

// A waiter gets the lock when its turn comes, though its session has expired meanwhile (etcd
// 11456).
struct GrantToExpiredWaiter final : Mutant<GrantToExpiredWaiter, Service> {
  using Mutant::Mutant;
  bool may_wait(SessionId) const override { return true; }
};
const RegisterMutant<GrantToExpiredWaiter> grant_to_expired_waiter("grant_to_expired_waiter");

// A master that is stuck on its disk, paused or cut off gets no more KeepAlives. Its expiries still
// reach the log, although its successor has renewed the leases (etcd 15247).
struct DeposedMasterExpires final : Mutant<DeposedMasterExpires, Service> {
  using Mutant::Mutant;
  void step_down(Step<Service>& step) override {
    for (const auto& [id, stored] : database_.sessions) {
      if (!master_->draft.is_alive(id)) expired.push_back(id);
    }
    Service::step_down(step);
    if (!expired.empty()) ask_store(0, step);
  }
  void reached_end_of_log(Step<Service>& step) override {
    std::erase_if(expired, [&](SessionId id) { return !database_.is_alive(id); });
    if (expired.empty()) return Service::reached_end_of_log(step);
    ask_store(encode({ChangeKind::expire, {}, expired.front()}).front(), step);
  }
  std::vector<SessionId> expired;
};
const RegisterMutant<DeposedMasterExpires> deposed_master_expires("deposed_master_expires");

// A renewal leaves the session's last checkpoint in the log, so the next master cuts the lease
// short.
struct CheckpointOutlivesRenewal final : Mutant<CheckpointOutlivesRenewal, Service> {
  using Mutant::Mutant;
  void clear_checkpoint(SessionId, Session&) override {}
};
const RegisterMutant<CheckpointOutlivesRenewal> checkpoint_outlives_renewal(
    "checkpoint_outlives_renewal");

// Sessions are written down only with their first lock. A new master neither tells the others of
// the failover nor waits for them, until they send a KeepAlive (Burrows 2006, 4.4).
struct ReadersForgotten final : Mutant<ReadersForgotten, Service> {
  using Mutant::Mutant;
  bool knows(SessionId id) const {
    bool known = !master_->draft.is_alive(id) || master_->sessions.at(id).latest.number > 0;
    for (const auto& [key, state] : database_.locks) known |= is_among(id, state.holders);
    return known;
  }
  bool must_acknowledge(SessionId id, const Event& event) const override {
    return knows(id) && Service::must_acknowledge(id, event);
  }
  void send_when_confirmed(NodeId to, Reply message, Revision revision,
                           Step<Service>& step) override {
    if (knows(message.session)) Service::send_when_confirmed(to, message, revision, step);
  }
};
const RegisterMutant<ReadersForgotten> readers_forgotten("readers_forgotten");

// A new master gives the sessions a short time to report, not the longest lease that the old master
// may have granted (Burrows 2006, 2.9).
struct LeasesNotExtended final : Mutant<LeasesNotExtended, Service> {
  using Mutant::Mutant;
  void take_over(Step<Service>& step) override {
    Service::take_over(step);
    for (const auto& [id, session] : master_->sessions) {
      expire_at(id, step.monotonic() + config_.margin(), step);
    }
  }
};
const RegisterMutant<LeasesNotExtended> leases_not_extended("leases_not_extended");

// The master renews leases without asking whether it is still the master (Ongaro 2014, 6.4).
struct RepliesUnconfirmed final : Mutant<RepliesUnconfirmed, Service> {
  using Mutant::Mutant;
  void send_when_confirmed(NodeId to, Reply message, Revision revision,
                           Step<Service>& step) override {
    if (message.result.call == 0 && revision <= database_.revision) return step.send(to, message);
    Service::send_when_confirmed(to, message, revision, step);
  }
};
const RegisterMutant<RepliesUnconfirmed> replies_unconfirmed("replies_unconfirmed");

// A repeated unlock frees the lock of the next holder (a release must name its holder).
struct UnlockByAnyone final : Mutant<UnlockByAnyone, Service> {
  using Mutant::Mutant;
  void unlock(KeyId key, SessionId) override {
    const std::vector<SessionId>& holders = master_->draft.locks[key].holders;
    if (!holders.empty()) Service::unlock(key, holders.front());
  }
};
const RegisterMutant<UnlockByAnyone> unlock_by_anyone("unlock_by_anyone");

// A delayed copy of an unlock frees the lock that the same session has taken again (Burrows
// 2006, 2.9).
struct StaleCallExecuted final : Mutant<StaleCallExecuted, Service> {
  using Mutant::Mutant;
  bool is_stale(const Call& call, std::uint64_t last_call) const override {
    return call.method != Method::unlock && Service::is_stale(call, last_call);
  }
};
const RegisterMutant<StaleCallExecuted> stale_call_executed("stale_call_executed");

// The lock of a failed holder is free at once (Burrows 2006, 2.4).
struct LockDelaySkipped final : Mutant<LockDelaySkipped, Service> {
  using Mutant::Mutant;
  bool lock_delay_is_over(SessionId, Step<Service>&) override { return true; }
};
const RegisterMutant<LockDelaySkipped> lock_delay_skipped("lock_delay_skipped");

// The master takes a failed health check for proof of a crash, and frees the node's locks at once
// (Consul's manual, Sessions).
struct HealthCheckTrusted final : Mutant<HealthCheckTrusted, Service> {
  using Mutant::Mutant;
  void record(const Change& change) override {
    if (change.kind == ChangeKind::revoke) revoked.push_back(change.session);
    Service::record(change);
  }
  bool lock_delay_is_over(SessionId holder, Step<Service>& step) override {
    return is_among(holder, revoked) || Service::lock_delay_is_over(holder, step);
  }
  std::vector<SessionId> revoked;
};
const RegisterMutant<HealthCheckTrusted> health_check_trusted("health_check_trusted");

// A reader waits only for a live writer, and so enters within the lock-delay (Burrows 2006, 2.4).
struct ReaderJoinsFailedWriter final : Mutant<ReaderJoinsFailedWriter, Service> {
  using Mutant::Mutant;
  bool admits(const Database::Lock& state, bool shared) const override {
    return Service::admits(state, shared) ||
           (shared && !master_->draft.is_alive(state.holders.front()));
  }
};
const RegisterMutant<ReaderJoinsFailedWriter> reader_joins_failed_writer(
    "reader_joins_failed_writer");

// The master sends invalidations, but does not wait for them (Burrows 2006, 2.7).
struct WriteBeforeInvalidation final : Mutant<WriteBeforeInvalidation, Service> {
  using Mutant::Mutant;
  bool must_acknowledge(SessionId id, const Event& event) const override {
    return event.kind != EventKind::file_changed && Service::must_acknowledge(id, event);
  }
};
const RegisterMutant<WriteBeforeInvalidation> write_before_invalidation(
    "write_before_invalidation");

// A master deletes only the files of the sessions that it has opened itself (Burrows 2006, 2.9).
struct EphemeralSurvivesFailover final : Mutant<EphemeralSurvivesFailover, Service> {
  using Mutant::Mutant;
  bool is_orphan(const Database::File& file) const override {
    return file.owner.value > database_.epoch && Service::is_orphan(file);
  }
};
const RegisterMutant<EphemeralSurvivesFailover> ephemeral_survives_failover(
    "ephemeral_survives_failover");

// --- The client ---------------------------------------------------------------------------------

// In a new session, the client takes the lock of its previous session for its own (CURATOR-604).
struct OldSessionLockAdopted final : Mutant<OldSessionLockAdopted, LockClient> {
  using Mutant::Mutant;
  void end_session(Step<LockClient>& step) override {
    previous = session_.id;
    LockClient::end_session(step);
  }
  bool is_mine(SessionId holder) const override {
    return LockClient::is_mine(holder) || (holder && holder == previous);
  }
  SessionId previous;
};
const RegisterMutant<OldSessionLockAdopted> old_session_lock_adopted("old_session_lock_adopted");

// The client counts a whole lease from the moment at which it misses an answer (CURATOR-460).
struct LeaseFromDisconnect final : Mutant<LeaseFromDisconnect, LockClient> {
  using Mutant::Mutant;
  void keep_alive_overdue(Step<LockClient>& step) override {
    if (session_.state == SessionState::safe && session_.keep_alives == session_.answered + 1) {
      session_.lease_ends = step.monotonic() + config_.service.lease;
    }
    LockClient::keep_alive_overdue(step);
  }
};
const RegisterMutant<LeaseFromDisconnect> lease_from_disconnect("lease_from_disconnect");

// Renewal stops at the first error, so every election costs all locks (Consul pull request 912).
struct GivesUpAtFirstError final : Mutant<GivesUpAtFirstError, LockClient> {
  using Mutant::Mutant;
  void keep_alive_overdue(Step<LockClient>& step) override {
    if (session_.state == SessionState::safe) return end_session(step);
    LockClient::keep_alive_overdue(step);
  }
};
const RegisterMutant<GivesUpAtFirstError> gives_up_at_first_error("gives_up_at_first_error");

// A holder that is cut off continues its job until it learns that the lock is gone (Consul 1843).
struct HolderIgnoresJeopardy final : Mutant<HolderIgnoresJeopardy, LockClient> {
  using Mutant::Mutant;
  bool may_act(const Handle& handle) const override {
    return handle.in_job || LockClient::may_act(handle);
  }
};
const RegisterMutant<HolderIgnoresJeopardy> holder_ignores_jeopardy("holder_ignores_jeopardy");

// The library replaces an expired session, and the application keeps its locks (ClickHouse 116690).
struct SessionReplacedSilently final : Mutant<SessionReplacedSilently, LockClient> {
  using Mutant::Mutant;
  void forget_lock(Handle&) override {}
};
const RegisterMutant<SessionReplacedSilently> session_replaced_silently(
    "session_replaced_silently");

// The lease counts from the arrival of the reply, however long that was in flight (Burrows
// 2006, 2.8).
struct LeaseFromReply final : Mutant<LeaseFromReply, LockClient> {
  using Mutant::Mutant;
  Time end_of(const Lease& lease, Time now) const override {
    return now +
           less_drift(std::min(lease.length, config_.service.lease), config_.service.max_drift);
  }
};
const RegisterMutant<LeaseFromReply> lease_from_reply("lease_from_reply");

// A stale set: the client caches a value whose invalidation has overtaken it (Nishtala et al.
// 2013, 3.2.1).
struct OvertakenReadCached final : Mutant<OvertakenReadCached, LockClient> {
  using Mutant::Mutant;
  bool may_cache(const Reply&) const override { return true; }
};
const RegisterMutant<OvertakenReadCached> overtaken_read_cached("overtaken_read_cached");

// The client keeps its cache after a failover, though the new master knows none of its watches
// (Burrows 2006, 2.9).
struct WatchesLostAtFailover final : Mutant<WatchesLostAtFailover, LockClient> {
  using Mutant::Mutant;
  void handle_event(const Event& event, Step<LockClient>& step) override {
    if (event.kind != EventKind::master_failed_over) return LockClient::handle_event(event, step);
    for (const auto& [key, handle] : handles_) {
      LockClient::handle_event({0, EventKind::lock_acquired, key, {}}, step);
    }
  }
};
const RegisterMutant<WatchesLostAtFailover> watches_lost_at_failover("watches_lost_at_failover");

// --- The resource -------------------------------------------------------------------------------

// The resource trusts the lock (Kleppmann 2016).
struct TokensIgnored final : Mutant<TokensIgnored, Resource> {
  using Mutant::Mutant;
  bool accepts(Revision, Revision) const override { return true; }
};
const RegisterMutant<TokensIgnored> tokens_ignored("tokens_ignored");

// The resource forgets its highest tokens in a crash (Kleppmann 2016).
struct TokenNotPersisted final : Mutant<TokenNotPersisted, Resource> {
  using Mutant::Mutant;
  void on_recover(const Record&) override {}
};
const RegisterMutant<TokenNotPersisted> token_not_persisted("token_not_persisted");

// --- Redlock's server ---------------------------------------------------------------------------

// A server restarts at once without its keys, and joins a second majority (Distributed Locks with
// Redis).
struct NoRestartDelay final : Mutant<NoRestartDelay, RedisServer> {
  using Mutant::Mutant;
  void on_recover(const Record&) override {}
};
const RegisterMutant<NoRestartDelay> no_restart_delay("no_restart_delay");

// A plain DEL removes the lock of another client (Distributed Locks with Redis).
struct DeleteWithoutCompare final : Mutant<DeleteWithoutCompare, RedisServer> {
  using Mutant::Mutant;
  bool may_delete(const Entry&, std::uint64_t) const override { return true; }
};
const RegisterMutant<DeleteWithoutCompare> delete_without_compare("delete_without_compare");

// A waiter heeds the event of its grant only once it knows that it is queued. The event may
// overtake that answer.
struct EarlyGrantMissed final : Mutant<EarlyGrantMissed, LockClient> {
  using Mutant::Mutant;
  void handle_event(const Event& event, Step<LockClient>& step) override {
    if (event.kind == EventKind::lock_acquired && handles_[event.key].phase != Phase::queued)
      return;
    LockClient::handle_event(event, step);
  }
};
const RegisterMutant<EarlyGrantMissed> early_grant_missed("early_grant_missed");

// Only an unlock passes a lock on: the lock of an expired session stays blocked for ever.
struct LockDelayNeverEnds final : Mutant<LockDelayNeverEnds, Service> {
  using Mutant::Mutant;
  bool lock_delay_is_over(SessionId, Step<Service>&) override { return false; }
};
const RegisterMutant<LockDelayNeverEnds> lock_delay_never_ends("lock_delay_never_ends");

// --- Stores and recipes -------------------------------------------------------------------------

// The job updates the store's register whatever token it holds.
struct TokenNotCompared final : Mutant<TokenNotCompared, LockClient> {
  using Mutant::Mutant;
  std::optional<Command> update_for(const Access& access, std::int64_t found) const override {
    std::optional<Command> update =
        fenced_update(access, FencedValue{FencedValue::of(found).version}.packed());
    update->expected = found;
    return update;
  }
};
const RegisterMutant<TokenNotCompared> token_not_compared("token_not_compared");

// The client takes the lock when the child before its own is gone, without listing the children
// again. That child may have been another waiter's.
struct LocksWhenPredecessorGone final : Mutant<LocksWhenPredecessorGone, LockClient> {
  using Mutant::Mutant;
  void on_predecessor_gone(Handle& handle, Step<LockClient>& step) override {
    handle.phase = Phase::idle;
    take_lock(handle, handle.child, step);
  }
};
const RegisterMutant<LocksWhenPredecessorGone> locks_when_predecessor_gone(
    "locks_when_predecessor_gone");

// The watchdog and the release do not ask whether the lock is still the client's own: PEXPIRE and
// DEL in place of a script.
struct OwnerNotCompared final : Mutant<OwnerNotCompared, RedisLock> {
  using Mutant::Mutant;
  Command replace_own(std::int64_t value) const override {
    return {Operation::write, key_.value, value};
  }
};
const RegisterMutant<OwnerNotCompared> owner_not_compared("owner_not_compared");

}  // namespace

}  // namespace ballast::locks
