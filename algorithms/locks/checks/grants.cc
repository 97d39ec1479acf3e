// The checks of the lock service's locks.
#include "algorithms/locks/checks/cell_history.h"

namespace ballast::locks {
namespace {

class LockGrant final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    cells_ = to.tracker<Cells>();
    leases_ = to.tracker<Leases>();
    to.subscribe_notable<CellChanged>(this);
  }

  void on(const CellChanged& change, const StatedFact& heard) {
    if (!grants_lock(change.kind)) return;
    CellHistory& cell = cells_->of(change);
    if (const auto* expiry = cell.end_of(change.session)) {
      return raise(heard, "expired_session",
                   Sentence("lock {} was granted at {} to session {}, which had expired at {}",
                            change.key, heard.at, change.session, expiry->at),
                   {expiry->event});
    }
    for (const CellHistory::Entry& before : cell.of(change.key).holders) {
      if (!conflict(before, change)) continue;
      return raise(heard, "already_held",
                   Sentence("lock {} was granted to session {} at {}, while session {} held it",
                            change.key, change.session, heard.at, before.session),
                   {before.event});
    }
    for (const CellHistory::Entry& before : cell.of(change.key).delayed) {
      const CellHistory::Entry& end = *cell.end_of(before.session);
      if (!conflict(before, change) || heard.at - end.at >= end.lock_delay) continue;
      if (cell_ran_fast(leases_->of(cell.client_of(before.session)), end.at)) continue;
      return raise(heard, "within_lock_delay",
                   Sentence("lock {} was granted at {}, within the lock-delay of session {}, which "
                            "had ended at {}",
                            change.key, heard.at, before.session, end.at),
                   {end.event});
    }
  }

 private:
  static bool conflict(const CellChanged& a, const CellChanged& b) {
    return a.revision != b.revision && (a.kind == ChangeKind::grant || b.kind == ChangeKind::grant);
  }
  bool cell_ran_fast(const Leases::Terms& lease, Time since) const {
    for (NodeId node = lease.first_server; node <= lease.last_server; ++node.value) {
      if (leases_->ran_fast(node, since, lease.max_drift)) return true;
    }
    return false;
  }

  Leases* leases_ = nullptr;
  Cells* cells_ = nullptr;
};

const RegisterCheck<LockGrant> lock_grant_check({
    .name = "lock_grant",
    .summary = "A lock is granted only to a live session, and only while no session holds it and "
               "no lock-delay runs. Only readers may join readers.",
    .source = "Burrows 2006, section 2.4",
    .scope = CheckScope::all_groups,
    .rank = 810,
});

// Needs no clocks. The use of an expired session is a matter for lease_order.
class LockHeld final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    cells_ = to.tracker<Cells>();
    to.subscribe<LockUsed>(this);
  }

  void on(const LockUsed& use, const StatedFact& heard) {
    CellHistory& cell = cells_->of_client(heard.node);
    if (!use.session || cell.end_of(use.session) != nullptr) return;
    const CellHistory::Key& lock = cell.of(use.key);
    CellHistory::Entry grant{};
    for (const CellHistory::Entry& each : lock.holders) {
      if (grant.session != use.session) grant = each;
    }
    const bool exclusive = grant.kind == ChangeKind::grant;
    if (grant.session == use.session && lock.token == use.section && (exclusive || use.shared)) {
      return;
    }
    const Sentence truth = lock.holders.empty()
                               ? Sentence("the lock was free")
                               : Sentence("session {} held it {}with token {}", grant.session,
                                          exclusive ? "" : "as a reader ", lock.token);
    raise(heard, "used_without_grant",
          Sentence("{} used lock {} with token {} in session {} at {}, but {}", heard.node, use.key,
                   use.section, use.session, heard.at, truth),
          {grant.event, lock.last_release});
  }

 private:
  Cells* cells_ = nullptr;
};

const RegisterCheck<LockHeld> lock_held_check({
    .name = "lock_held",
    .summary = "A live session holds every lock that its client uses.",
    .source = "Burrows 2006, section 2.8",
    .scope = CheckScope::all_groups,
    .rank = 811,
});

}  // namespace
}  // namespace ballast::locks
