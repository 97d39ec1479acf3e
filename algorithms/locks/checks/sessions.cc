// The checks that compare a client's view of its session with the cell's.
#include <optional>
#include <utility>

#include "algorithms/common/beliefs.h"
#include "algorithms/locks/checks/cell_history.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast::locks {
namespace {

// Judges a client when it acts on its lease, because a paused client believes anything.
class LeaseOrder final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    cells_ = to.tracker<Cells>();
    to.subscribe<LockUsed, FileRead>(this);
  }

  void on(const LockUsed& use, const StatedFact& heard) {
    judge(use.session, "lock", use.key, heard);
  }
  void on(const FileRead& read, const StatedFact& heard) {
    if (read.cache == Caching::none) return;
    judge(read.session, "its copy of file", read.key, heard);
  }

 private:
  void judge(SessionId session, const char* what, KeyId key, const StatedFact& heard) const {
    const auto* expiry = cells_->of_client(heard.node).end_of(session);
    if (expiry == nullptr || cells_->excused(cells_->lease_of(heard.node), session)) return;
    raise(heard, "relied_on_expired",
          Sentence("{} relied on {} {} at {}, but its session {} had expired at {}", heard.node,
                   what, key, heard.at, session, expiry->at),
          {expiry->event});
  }

  Cells* cells_ = nullptr;
};

const RegisterCheck<LeaseOrder> lease_order_check({
    .name = "lease_order",
    .summary = "With clocks within max_drift, a client stops relying on its session before the "
               "session expires at the master.",
    .source = "Burrows 2006, section 2.8; Gray and Cheriton 1989",
    .scope = CheckScope::all_groups,
    .rank = 820,
});

class GracePeriod final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    cells_ = to.tracker<Cells>();
    leases_ = to.tracker<Leases>();
    to.subscribe<SessionChanged>(this);
  }

  void on(const SessionChanged& change, const StatedFact& heard) {
    const std::optional<Time> since = std::exchange(jeopardy_[heard.node], std::nullopt);
    if (change.state == SessionState::jeopardy) jeopardy_[heard.node] = heard.at;
    if (since || change.state == SessionState::expired) decided();
    if (change.state != SessionState::expired) return;
    if (cells_->of_client(heard.node).end_of(change.session) != nullptr) return;
    if (since && heard.at - *since >= change.grace) return;
    if (since && leases_->ran_fast(heard.node, *since, leases_->of(heard.node).max_drift)) return;
    raise(heard, "gave_up_early",
          Sentence(
              "{} gave up session {} at {}, though the cell kept it and no grace period had passed",
              heard.node, change.session, heard.at));
  }

 private:
  Cells* cells_ = nullptr;
  Leases* leases_ = nullptr;
  PerNode<std::optional<Time>> jeopardy_;
};

const RegisterCheck<GracePeriod> grace_period_check({
    .name = "grace_period",
    .summary = "A client gives up a live session only after the grace period, so locks survive a "
               "failover.",
    .source = "Burrows 2006, sections 2.8 and 2.9",
    .scope = CheckScope::all_groups,
    .rank = 821,
    .counts_decisions = true,
});

// A revoked session is exempt from lease_order, so the revocation needs a reason.
class SessionHealth final : public Checker {
 public:
  explicit SessionHealth(std::span<const Group> groups) {
    for (const Group& group : groups) has_cell_ |= group.algorithm == ServiceConfig::name;
  }
  void subscribe(Subscriptions& to) override {
    cells_ = to.tracker<Cells>();
    to.subscribe_notable<CellChanged>(this);
    if (has_cell_) to.subscribe<detection::Believes, detection::Lists>(this);
  }

  void on(const detection::Believes& fact, const StatedFact& heard) {
    Time& until = failed_until_[{heard.node, fact.member}];
    if (fact.belief.status == detection::Status::failed) {
      until = Time::max();
    } else if (until == Time::max()) {
      until = heard.at;
    }
  }
  void on(const detection::Lists& fact, const StatedFact& heard) {
    for (auto& [pair, until] : failed_until_) {
      if (pair.first == heard.node && fact.covers(pair.second)) until = std::min(until, heard.at);
    }
  }

  void on(const CellChanged& change, const StatedFact& heard) {
    if (change.kind != ChangeKind::revoke) return;
    decided();
    const CellHistory& cell = cells_->of(change);
    const NodeId client = cell.client_of(change.session);
    if (failed_until_[{cell.master(), client}] >= cell.election().at) return;
    raise(heard, "no_failed_check",
          Sentence("{} ended session {} at {} for a failed health check, but had not believed {} "
                   "failed since its election",
                   cell.master(), change.session, heard.at, client),
          {cell.election().event});
  }

 private:
  bool has_cell_ = false;
  Cells* cells_ = nullptr;
  FlatMap<std::pair<NodeId, NodeId>, Time> failed_until_;  // by observer and member
};

const RegisterCheck<SessionHealth> session_health_check({
    .name = "session_health",
    .summary = "A master revokes a session only after its detector has declared the client failed.",
    .source = "Consul's manual, Sessions",
    .scope = CheckScope::all_groups,
    .rank = 822,
    .counts_decisions = true,
});

}  // namespace
}  // namespace ballast::locks
