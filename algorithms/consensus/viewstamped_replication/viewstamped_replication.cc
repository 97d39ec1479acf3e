// Normal operation (4.1), batches (6.2) and reads under leases (6.3).
#include "algorithms/consensus/viewstamped_replication/viewstamped_replication.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "algorithms/consensus/replica.h"

namespace ballast {

using viewstamped_replication::Backup;
using viewstamped_replication::OpNumber;
using viewstamped_replication::Primary;
using viewstamped_replication::Recovering;
using viewstamped_replication::Status;
using viewstamped_replication::View;
using viewstamped_replication::ViewChange;

namespace {

ValueDigest value_of(const Request& request) { return {digest(request)}; }

}  // namespace

// --- Options -----------------------------------------------------------------------------------

std::string viewstamped_replication::Config::problem() const {
  if (commit_interval >= view_change_timeout.min) {
    return "commit_interval must be shorter than every view_change_timeout, or backups will not "
           "hear from their primary in time";
  }
  if (lease && *lease >= view_change_timeout.min) {
    return "lease must be shorter than every view_change_timeout, or the lease of a failed primary "
           "will delay the view change";
  }
  return {};
}

void viewstamped_replication::Config::vary(Stream& random, Duration round_trip) {
  vary_timing(commit_interval, {5'000'000}, view_change_timeout, random, round_trip);
  checkpoint_every = log_uniform(random, 2, 200);
  if (lease) lease->ns = std::min(lease->ns, view_change_timeout.min.ns - 1);
  vary_flow(random);
}

// --- Start-up and dispatch ---------------------------------------------------------------------

ViewstampedReplication::ViewstampedReplication(const Config& config)
    : config_(config), machine_(config.machine), checkpoint_(config.machine) {}

void ViewstampedReplication::on_recover(const Record& record) {
  incarnation_ = std::get<viewstamped_replication::Started>(record).incarnation;
}

void ViewstampedReplication::on_start(Step_& step) {
  const bool is_first = incarnation_ == 0;
  ++incarnation_;
  step.persist(viewstamped_replication::Started{incarnation_});
  incarnations_.assign(step.members().size(), 0);
  incarnations_[position_of(step.self(), step.members())] = incarnation_;
  if (is_first) return enter(View{1}, step);
  begin_recovery(step);
}

void ViewstampedReplication::on_message(NodeId from, const Message& message, Step_& step) {
  if (std::holds_alternative<Recovering>(role_) && !handles_while_recovering(message)) return;
  std::visit([&](const auto& m) { receive(from, m, step); }, message);
}

void ViewstampedReplication::on_timer(Timer timer, Step_& step) {
  switch (timer) {
    case Timer::view_change:
      if (std::holds_alternative<Backup>(role_) && config_.lease && step.now() < leased_until_) {
        return await_primary(step);
      }
      if (std::holds_alternative<ViewChange>(role_)) step.reach(Goal::view_change_given_up);
      if (std::holds_alternative<Backup>(role_) || std::holds_alternative<ViewChange>(role_)) {
        begin_view_change(view_.next(), step);
      }
      return;
    case Timer::commit:
      return prepare_again(step);
    case Timer::resend:
      return ask_again(step);
  }
}

ViewstampedReplication::State ViewstampedReplication::state() const {
  return {static_cast<Status>(role_.index()),
          view_,
          last_normal_,
          log_.last(),
          commit_,
          log_.base,
          incarnation_};
}

// 4: "The primary is chosen round-robin, starting with replica 1."
NodeId ViewstampedReplication::primary_of(Term view, const Step_& step) const {
  return step.members()[static_cast<std::size_t>((view.value - 1) % step.members().size())];
}

bool ViewstampedReplication::is_backup_in(Term view) const {
  return view == view_ && std::holds_alternative<Backup>(role_);
}

// Sets the status to normal in `view`. REQUIRES that the replica holds the log of that view.
void ViewstampedReplication::enter(Term view, Step_& step) {
  view_ = view;
  last_normal_ = view;
  pending_transfer_.reset();
  step.cancel_timer(Timer::resend);
  step.observe(TermStarted{view});
  step.observe(ViewEntered{view, primary_of(view, step) == step.self()});
  if (primary_of(view, step) != step.self()) {
    role_ = Backup{};
    return await_primary(step);
  }
  Primary& primary = role_.emplace<Primary>();
  primary.prepared.assign(step.members().size(), OpNumber{});
  primary.leased.assign(step.members().size(), std::nullopt);
  primary.opened_at = log_.last();
  for (OpNumber op = commit_.next(); op <= log_.last(); op = op.next()) {
    std::uint64_t& taken = primary.taken[session_of(log_[op].id)];
    taken = std::max(taken, log_[op].id.sequence);
  }
  step.observe(Elected{view});
  step.cancel_timer(Timer::view_change);
  step.set_timer(Timer::commit, config_.commit_interval);
}

void ViewstampedReplication::step_down(Step_& step) {
  if (!std::holds_alternative<Primary>(role_)) return;
  step.observe(SteppedDown{view_});
  step.cancel_timer(Timer::commit);
}

void ViewstampedReplication::await_primary(Step_& step) const {
  step.set_timer(Timer::view_change, config_.view_change_timeout);
}

// --- The primary -------------------------------------------------------------------------------

bool ViewstampedReplication::is_overloaded(std::uint64_t queued) const {
  const auto* primary = std::get_if<Primary>(&role_);
  if (primary == nullptr) return config_.is_full(queued);
  return config_.is_full(queued + primary->waiting.size() + log_.last().value - commit_.value);
}

void ViewstampedReplication::on_request(const Request& request, Step_& step) {
  auto* primary = std::get_if<Primary>(&role_);
  if (primary == nullptr) {
    const bool knows = std::holds_alternative<Backup>(role_);
    const NodeId hint = knows ? primary_of(view_, step) : NodeId{};
    return step.reply(request.id, {Outcome::redirect, 0, hint});
  }
  // 4.1: "If the request-number s isn't bigger than the information in the table it drops the
  // request, but it will re-send the response if the request is the most recent one from this
  // client and it has already been executed."
  if (answered_again(machine_, request, Goal::retry_answered_from_session, step)) return;
  if (answers_read(request, step)) {
    return step.reply(request.id, {Outcome::ok, machine_.look(request.command.key), {}});
  }
  // A retry of a request in progress is answered when that request is executed.
  std::uint64_t& taken = primary->taken[session_of(request.id)];
  if (taken >= request.id.sequence) return;
  taken = request.id.sequence;
  step.observe(Proposed{value_of(request)});
  primary->waiting.push_back(request);
  prepare_waiting(step);
}

// 4.1: "The primary advances op-number, adds the request to the end of the log ... Then it sends a
// PREPARE message to the other replicas." 6.2: rather than running the protocol for each request
// when it arrives, a busy primary bundles those that have come meanwhile.
void ViewstampedReplication::prepare_waiting(Step_& step) {
  for (;;) {
    Primary& primary = std::get<Primary>(role_);
    std::vector<Request>& waiting = primary.waiting;
    if (waiting.empty() || !primary.in_flight.has_room(commit_, config_)) return;
    const auto size = static_cast<std::ptrdiff_t>(
        std::min<std::uint64_t>(config_.commands_per_batch(step.value_size()), waiting.size()));
    std::vector<Request> bundle(waiting.begin(), waiting.begin() + size);
    waiting.erase(waiting.begin(), waiting.begin() + size);
    if (size > 1) step.reach(Goal::batch_filled);
    const OpNumber first = log_.last().next();
    for (const Request& request : bundle) log(request, view_, step);
    primary.in_flight.add(log_.last());
    step.broadcast(viewstamped_replication::Prepare{view_, first, std::move(bundle), commit_});
    advance_commit(step);
  }
}

void ViewstampedReplication::log(Request request, Term view, Step_& step) {
  log_.entries.push_back(std::move(request));
  step.observe(Logged{log_.last(), value_of(log_[log_.last()]), view});
}

void ViewstampedReplication::receive(NodeId from, const viewstamped_replication::PrepareOk& ok,
                                     Step_& step) {
  auto* primary = std::get_if<Primary>(&role_);
  if (primary == nullptr || ok.view != view_ || ok.op > log_.last()) return;
  OpNumber& prepared = primary->prepared[position_of(from, step.members())];
  prepared = std::max(prepared, ok.op);
  advance_commit(step);
}

// 4.1: "The primary waits for f PREPAREOK messages from different backups; at this point it
// considers the operation (and all earlier ones) to be committed."
OpNumber ViewstampedReplication::prepared_by_quorum(const Step_& step) const {
  std::vector<OpNumber> held = std::get<Primary>(role_).prepared;
  held[position_of(step.self(), step.members())] = log_.last();
  std::sort(held.begin(), held.end(), std::greater<>());
  return held[majority(held.size()) - 1];
}

void ViewstampedReplication::advance_commit(Step_& step) {
  const OpNumber committed = prepared_by_quorum(step);
  if (committed <= commit_) return;
  commit_up_to(committed, step);
  prepare_waiting(step);
}

// Sends the periodic Commit. Unacknowledged requests may still wait for the NIC, so the primary
// follows them with an empty Prepare and not with a copy. A backup then acknowledges its log again,
// or sees a gap and asks for a state transfer.
void ViewstampedReplication::prepare_again(Step_& step) {
  const auto* primary = std::get_if<Primary>(&role_);
  if (primary == nullptr) return;
  step.broadcast(viewstamped_replication::Commit{view_, commit_, step.now()});
  for (std::size_t i = 0; i < step.members().size(); ++i) {
    if (step.members()[i] == step.self() || primary->prepared[i] >= log_.last()) continue;
    step.send(step.members()[i],
              viewstamped_replication::Prepare{view_, log_.last().next(), {}, commit_});
  }
  step.set_timer(Timer::commit, config_.commit_interval);
}

// --- The backups -------------------------------------------------------------------------------

// Returns true if this replica is a backup in the sender's view (4.1). A replica that hears from
// the primary of a later view, or of the view that it is changing to, has missed the StartView and
// asks for a state transfer (5.2).
bool ViewstampedReplication::follows(NodeId from, Term view, Step_& step) {
  if (view > view_ || (view == view_ && std::holds_alternative<ViewChange>(role_))) {
    ask_for_state(from, view, step);
    return false;
  }
  if (!is_backup_in(view)) return false;
  await_primary(step);
  return true;
}

// 4.1: "Backups process PREPARE messages in order: a backup won't accept a prepare with op-number n
// until it has entries for all earlier requests in its log."
void ViewstampedReplication::receive(NodeId from, const viewstamped_replication::Prepare& prepare,
                                     Step_& step) {
  if (!follows(from, prepare.view, step)) return;
  OpNumber op = prepare.op;
  if (op > log_.last().next()) return ask_for_state(from, view_, step);
  for (const Request& request : prepare.requests) {
    if (op > log_.last()) {
      log(request, prepare.view, step);
      pending_transfer_.reset();  // the gap is filled, so no state transfer is needed
    }
    op = op.next();
  }
  step.send(from, viewstamped_replication::PrepareOk{prepare.view, log_.last()});
  commit_up_to(std::min(prepare.commit, log_.last()), step);
}

void ViewstampedReplication::receive(NodeId from, const viewstamped_replication::Commit& commit,
                                     Step_& step) {
  if (!follows(from, commit.view, step)) return;
  if (config_.lease) {
    leased_until_ = step.now() + *config_.lease;
    step.send(from, viewstamped_replication::LeaseGranted{commit.view, commit.sent});
  }
  if (commit.commit > log_.last()) ask_for_state(from, view_, step);
  commit_up_to(std::min(commit.commit, log_.last()), step);
}

// --- Executing ---------------------------------------------------------------------------------

void ViewstampedReplication::commit_up_to(OpNumber op, Step_& step) {
  if (op <= commit_) return;
  step.observe(CommitAdvanced{op, last_normal_});
  execute_up_to(op, step);
}

void ViewstampedReplication::execute_up_to(OpNumber op, Step_& step) {
  while (commit_ < op) execute(commit_.next(), step);
}

// 4.1: a replica "executes the operation by making an up-call to the service code, increments its
// commit-number, updates the client's entry in the client-table". The primary sends the reply.
void ViewstampedReplication::execute(OpNumber op, Step_& step) {
  commit_ = op;
  const Request request = log_[op];
  step.observe(Decided{op, value_of(request)});
  step.observe(Executed{op, value_of(request)});
  const std::optional<Response> response = machine_.apply(request);
  if (std::holds_alternative<Primary>(role_) && response) step.reply(request.id, *response);
  if (op.value % config_.checkpoint_every == 0) take_checkpoint(step);
}

// 5.1: a checkpoint replaces the executed requests. All replicas take it at the same op-numbers.
void ViewstampedReplication::take_checkpoint(Step_& step) {
  checkpoint_ = machine_;
  if (config_.trailing_entries > 0) {
    for (OpNumber op = log_.base.next(); op <= commit_; op = op.next())
      trailing_.push_back(log_[op]);
    config_.keep_trailing(trailing_);
  }
  log_.forget_up_to(commit_);
  step.observe(Checkpointed{commit_, digest(machine_), false});
}

// --- Reads under leases (6.3) ------------------------------------------------------------------

void ViewstampedReplication::receive(NodeId from,
                                     const viewstamped_replication::LeaseGranted& lease,
                                     Step_& step) {
  auto* primary = std::get_if<Primary>(&role_);
  if (primary == nullptr || lease.view != view_ || lease.sent > step.now()) return;
  std::optional<Time>& latest = primary->leased[position_of(from, step.members())];
  latest = latest ? std::max(*latest, lease.sent) : lease.sent;
}

// "The primary processes reads unilaterally only if it holds valid leases from f other replicas,
// and a new view will start only after leases at f + 1 participants in the view change protocol
// expire."
bool ViewstampedReplication::holds_leases(const Step_& step) const {
  if (!config_.lease) return false;
  const Duration shorter = shortest(*config_.lease, config_.drift_ppm);
  const auto& leased = std::get<Primary>(role_).leased;
  const auto held = std::count_if(leased.begin(), leased.end(), [&](const auto& asked) {
    return asked && step.now() < *asked + shorter;
  });
  return static_cast<std::size_t>(held) + 1 >= majority(leased.size());
}

bool ViewstampedReplication::answers_read(const Request& request, const Step_& step) const {
  if (request.command.operation != Operation::read) return false;
  // The primary must first execute every request that an earlier primary may have answered.
  if (commit_ < std::get<Primary>(role_).opened_at) return false;
  return holds_leases(step);
}

}  // namespace ballast
