// The balancer's set of usable endpoints: health, backups, slow start, autoscaling.
#include <algorithm>
#include <utility>

#include "algorithms/balancing/balancer.h"
#include "sim/base/fixed_math.h"

namespace ballast {

using Goal = balancing::BalancerGoal;

namespace {
// With slow start, all weights are scaled up so that fractions of a weight stay integers. A weight
// of 1 then grows in steps of 1/256.
constexpr std::uint64_t slow_start_weight_multiplier = 256;
// Without rounds of probes, slow start updates the weights this often. A shorter interval gives a
// smoother ramp, but each update rebuilds the candidates and notifies the policy.
constexpr Duration slow_start_update_interval{balancing::second_ns};
}  // namespace

void Balancer::on_start(Step<Balancer>& step) {
  now_ = step.monotonic();
  std::vector<NodeId> nodes(step.members().begin(), step.members().end());
  std::erase(nodes, step.self());
  for (const NodeId node : nodes) members_.emplace_back().node = node;
  ensure(config_.weights.empty() || config_.weights.size() == members_.size(),
         "a balancer that is given weights is given one for each of its endpoints");
  ensure(policy_->validate(members_.size(), members_.size()).empty(),
         "the options of a policy fit the number of endpoints");
  if (config_.autoscale) {
    autoscaler_.emplace(*config_.autoscale, members_.size(), now_);
    step.set_timer(Timer::scale, config_.autoscale->interval);
  }
  // Checks cannot verify the policy's rule if a hedged request is at two endpoints, if slow start
  // changes the weights, if reselection uses up a turn without a request, or if a request waits for
  // its retry at no endpoint. The same holds if the balancer bypasses the policy, or excludes some
  // endpoints from its pick.
  const bool is_rule_unverifiable =
      config_.hedge || config_.slow_start || config_.limits_connections() || config_.connections ||
      config_.max_fails > 0 || config_.falls_back_to_backups() ||
      (config_.retries > 0 &&
       (config_.reselections > 0 || config_.backoff || !config_.picks_retries_freely()));
  step.observe(PolicySet{is_rule_unverifiable ? PickRule::nothing : policy_->rule()});
  health_.start(nodes, step);
  for (Member& member : members_)
    member.disabled = std::ranges::count(config_.disabled, member.node) > 0;
  const std::size_t in_use = members_in_use();
  for (std::size_t i = 0; i < members_.size(); ++i) {
    Member& member = members_[i];
    member.up = is_enabled_and_started(i) && i < in_use;
    if (!config_.weights.empty()) member.weight = config_.weights[i];
    step.observe(WeightSet{member.node, member.weight});
    step.observe(HealthSet{member.node, member.up});
    hosts_.push_back({member.node, member.weight, member.up});
    const bool starts_slowly = config_.slow_start && config_.slow_start->at_start;
    // A negative time tells current_weight() that the member has its full weight from the start.
    member.up_since = starts_slowly ? now_ : Time{} - Duration::max();
    any_in_slow_start_ = any_in_slow_start_ || starts_slowly;
  }
  if (config_.outlier) {
    // The checks are told the rule "eject after so many failures in a row" only if they can verify
    // it. They see only the final result of a request, so retries and hedges hide failed attempts.
    // Panic mode hides ejections, because it keeps ejected endpoints up.
    const bool is_ejection_verifiable =
        config_.retries == 0 && !config_.hedge && config_.panic_threshold.is_zero();
    if (is_ejection_verifiable && config_.outlier->consecutive > 0 && health_.may_eject()) {
      step.observe(EjectionRuleSet{config_.outlier->consecutive});
    }
  }
  rebuild_candidates(step);
  on_probe_timer(step);
  if (config_.probe_interval > Duration{} && !config_.probes_in_rounds())
    health_.schedule_first_probes(step);
  if (!config_.prompts) return;
  inference_.engines.resize(members_.size());
  if (engine_poll_interval_.ns > 0) poll_inference_servers(step);
}

const Balancer::Member* Balancer::find_member(NodeId node) const {
  const auto member = std::lower_bound(members_.begin(), members_.end(), node,
                                       [](const Member& m, NodeId n) { return m.node < n; });
  return member != members_.end() && member->node == node ? &*member : nullptr;
}

std::uint32_t Balancer::index_of(NodeId node) const {
  const Member* member = find_member(node);
  ensure(member != nullptr, "only endpoints answer probes");
  return static_cast<std::uint32_t>(member - members_.data());
}

// --- Probes --------------------------------------------------------------------------------------

// Without rounds of probes, the timer only serves slow start.
void Balancer::on_probe_timer(Step<Balancer>& step) {
  if (!config_.probes_in_rounds()) {
    if (any_in_slow_start_) rebuild_candidates(step);
    if (config_.slow_start) step.set_timer(Timer::probe, slow_start_update_interval);
    return;
  }
  health_.end_round(step);
  if (health_.take_marked_down_flag()) {
    apply_health_changes(step);
    lose_attempts_of_all_requests(no_endpoint, step);
  } else if (any_in_slow_start_) {
    rebuild_candidates(step);
  }
  step.broadcast(make_probe(health_.round(), config_.probe_type));
  step.set_timer(Timer::probe, config_.probe_interval);
}

void Balancer::poll_inference_servers(Step<Balancer>& step) {
  step.broadcast(balancing::AskEngine{});
  step.set_timer(Timer::poll, engine_poll_interval_);
}

// In panic mode an endpoint is up although it is marked down, and then keeps its sessions.
bool Balancer::must_end_sessions(std::uint32_t endpoint) const {
  return config_.on_marked_down == balancing::OnMarkedDown::end_requests &&
         health_.is_down(endpoint) && !members_[endpoint].up;
}

// Ends the attempts at `killed_endpoint`, in a network without TCP. With no_endpoint, ends
// those at all endpoints that are marked down, if on_marked_down asks for that.
[[gnu::noinline]] void Balancer::lose_attempts_of_all_requests(std::uint32_t killed_endpoint,
                                                               Step<Balancer>& step) {
  if (killed_endpoint == no_endpoint &&
      config_.on_marked_down == balancing::OnMarkedDown::leave_requests)
    return;
  // Idle connections close too, even if the endpoint is back before their next request.
  for (auto at = long_lived_connections_.begin(); at != long_lived_connections_.end();) {
    if (const auto each = at++; must_end_sessions(each->second.endpoint))
      close_long_lived_connection(each, step);
  }
  for (std::size_t i = 0; i < pending_.size(); ++i) {
    if (!pending_[i].ended) lose_attempts_of(pending_[i], killed_endpoint, {}, step);
  }
}

// Ends the attempts of one request that use `connection` to `killed_endpoint`. With
// no_endpoint, ends its attempts at all endpoints that are marked down.
void Balancer::lose_attempts_of(PendingRequest& pending, std::uint32_t killed_endpoint,
                                ConnectionId connection, Step<Balancer>& step) {
  using balancing::RetryTo;
  static const FailureCause marked_down{FailureReason::connection_reset, "on_marked_down"};
  // Such a request waits for its retry, and keeps the reason of its last attempt.
  if (killed_endpoint == no_endpoint && pending.counts_as_load &&
      health_.is_down(pending.bound_endpoint))
    return end_request(pending, Ending::lost, step);
  bool lost = false;
  each_attempt(pending, [&](Attempt& attempt) {
    Member& member = members_[attempt.endpoint];
    const bool is_affected = killed_endpoint == no_endpoint ? must_end_sessions(attempt.endpoint)
                                                            : attempt.endpoint == killed_endpoint &&
                                                                  attempt.connection == connection;
    if (!attempt.is_outstanding() || !is_affected) return;
    ++member.counts.failed_attempts[static_cast<std::size_t>(balancing::RetryOn::reset)];
    pending.header.failure = {killed_endpoint == no_endpoint
                                  ? marked_down
                                  : FailureCause::of(FailureReason::connection_reset),
                              step.self(), member.node};
    finish_attempt(attempt, AttemptEnd::failed, step);
    if (config_.observe && killed_endpoint != no_endpoint)
      health_.count_for_observe(killed_endpoint, balancing::RetryOn::reset, step);
    pending.extra_retries += attempt.reuses_idle_connection &&
                             config_.retry_to == RetryTo::untried && config_.retries > 0;
    pending.is_ended_by_mark_down =
        killed_endpoint == no_endpoint &&
        (config_.retry_to == RetryTo::same || config_.retry_to == RetryTo::redispatch);
    lost = true;
  });
  if (lost) on_attempt_lost(pending, step);
}

// Every admitted request ends: one that has lost its last attempt is retried or reported as lost.
void Balancer::on_attempt_lost(PendingRequest& pending, Step<Balancer>& step) {
  step.reach(Goal::request_lost);
  retries_.budget().record_failure();
  if (!has_outstanding_attempt(pending))
    retry_or_end(pending, Ending::lost, balancing::RetryOn::reset, step);
}

// --- Candidates ----------------------------------------------------------------------------------

// Returns whether member i is fit for new requests, even if it is a backup that is not in use.
bool Balancer::is_available(std::size_t i) const {
  return is_enabled_and_started(i) && health_.is_healthy(i);
}

// Returns how many members, counted from the first, may get requests. The backups come last, and
// count only while no regular member is available. If requests fall back to the backups one by one,
// all members count, and compute_exclusions() decides.
std::size_t Balancer::members_in_use() const {
  const std::size_t regular_members = members_.size() - config_.backups;
  if (config_.backups == 0 || config_.falls_back_to_backups()) return members_.size();
  std::size_t first = 0;
  while (first < members_.size() && !is_available(first)) ++first;
  if (first < regular_members || first == members_.size()) return regular_members;
  return config_.all_backups ? members_.size() : first + 1;
}

// Recomputes which endpoints are up, states each change as a fact, and renews the candidates.
[[gnu::noinline]] void Balancer::refresh_members(Step<Balancer>& step) {
  std::uint64_t count = 0;
  for (std::size_t i = 0; i < members_.size(); ++i) count += is_available(i);
  const bool panic =
      Ratio{count, std::max<std::size_t>(members_.size(), 1)} < config_.panic_threshold;
  const std::size_t in_use = members_in_use();
  bool changed = false;
  bool has_lost_member = false;
  bool has_new_backup = false;
  for (std::size_t i = 0; i < members_.size(); ++i) {
    Member& member = members_[i];
    const bool up = (panic && is_enabled_and_started(i)) || (i < in_use && is_available(i));
    if (up == member.up) continue;
    changed = true;
    has_lost_member |= !up && !is_available(i);
    has_new_backup |= up && i + config_.backups >= members_.size();
    // The endpoint keeps its load. candidate_index still refers to the old candidates.
    if (!up) {
      member.load_while_down = candidates_[member.candidate_index].active;
    } else if (config_.slow_start) {
      member.up_since = now_;
      any_in_slow_start_ = true;
    }
    member.up = hosts_[i].up = up;
    step.observe(HealthSet{member.node, up});
  }
  if (!changed) return;
  is_queue_stalled_ =
      config_.takeover_stalls_queue && has_lost_member && has_new_backup && queued_requests_ > 0;
  rebuild_candidates(step);
}

void Balancer::rebuild_candidates(Step<Balancer>& step) {
  std::vector<balancing::Candidate> renewed;
  any_in_slow_start_ = false;
  for (std::size_t i = 0; i < members_.size(); ++i) {
    Member& member = members_[i];
    if (!member.up) continue;
    const bool was_candidate = member.candidate_index < candidates_.size() &&
                               candidates_[member.candidate_index].endpoint == i;
    const std::uint32_t active =
        was_candidate ? candidates_[member.candidate_index].active : member.load_while_down;
    member.candidate_index = renewed.size();
    renewed.push_back({static_cast<std::uint32_t>(i), active, current_weight(member)});
  }
  candidates_ = std::move(renewed);
  // The addresses are views. A copy of the balancer must point them into its own config_.
  for (std::size_t i = 0; i < config_.addresses.size(); ++i)
    hosts_[i].address = config_.addresses[i];
  balancing::Change change(hosts_, candidates_, step.self(), step);
  change.now = now_;
  change.weight_multiplier = config_.slow_start ? slow_start_weight_multiplier : 1;
  change.engine_poll_interval = &engine_poll_interval_;
  policy_->changed(change);
}

// Returns the weight that the policy sees. With slow start, a member that has been up for the time
// t has slow_start_weight_multiplier * weight * max(min_weight, (t / window)^(1 / aggression)).
std::uint64_t Balancer::current_weight(Member& member) {
  if (!config_.slow_start) return member.weight;
  const balancing::SlowStartOptions& options = *config_.slow_start;
  const Duration uptime = member.up_since.ns < 0 ? options.window : now_ - member.up_since;
  const std::uint64_t full_weight = member.weight * slow_start_weight_multiplier;
  if (uptime >= options.window) return full_weight;
  any_in_slow_start_ = true;
  // As in Envoy, t is at least one second.
  const std::int64_t min_ramp_ns = std::min(balancing::second_ns, options.window.ns);
  const auto ramp_ns = static_cast<std::uint64_t>(std::max(uptime.ns, min_ramp_ns));
  // The power is computed as 2^(log2(t / window) / aggression). `share` has 63 fraction bits, so
  // that it can hold 1. minus_log2() assumes 64, so its result is too large by 1. Logarithms have
  // 56 fraction bits.
  const auto share = static_cast<std::uint64_t>((static_cast<Wide>(ramp_ns) << 63) /
                                                static_cast<std::uint64_t>(options.window.ns));
  const Wide minus_exponent =
      static_cast<Wide>(fixed::minus_log2(share) - (std::uint64_t{1} << 56)) *
      options.aggression.denominator / options.aggression.numerator;
  const auto exponent = static_cast<std::int64_t>(std::min<Wide>(minus_exponent, Wide{63} << 56));
  const auto ramped_weight = static_cast<std::uint64_t>(
      fixed::times_power_of_two(static_cast<std::int64_t>(full_weight), -exponent));
  return std::max({ramped_weight, options.min_weight.of(full_weight), std::uint64_t{1}});
}

// --- Autoscaling ---------------------------------------------------------------------------------

void Balancer::autoscale(Step<Balancer>& step) {
  const std::uint64_t before = autoscaler_->in_use();
  std::uint64_t down = 0;
  for (std::size_t i = 0; i < before; ++i) down += health_.is_down(i);
  autoscaler_->integrate_load(in_flight_, now_);
  autoscaler_->rescale(down, now_);
  for (std::uint64_t i = before; i < autoscaler_->in_use(); ++i) {
    step.set_timer({Timer::started, i + 1}, config_.autoscale->startup_time);
  }
  refresh_members(step);
  step.set_timer(Timer::scale, config_.autoscale->interval);
}

bool Balancer::is_enabled_and_started(std::size_t i) const {
  return !members_[i].disabled && (!autoscaler_ || autoscaler_->is_running(i, now_));
}

// --- Commands ------------------------------------------------------------------------------------

// Returns whether the request was a command for this balancer, like HAProxy's "set server ... state
// drain". Other commands go to a member.
//
// The network may reorder commands, and one controller may lag behind another. So a controller puts
// the revision of its decision into Command::expected, and an older decision never undoes a newer
// one. An operator's command has no revision, and always takes effect.
bool Balancer::execute_command(const Request& request, Step<Balancer>& step) {
  const auto what = static_cast<Administration>(request.command.key);
  if (what != Administration::disable && what != Administration::enable) return false;
  const NodeId node{static_cast<std::uint32_t>(request.command.value)};
  if (find_member(node) == nullptr) return false;
  Member& member = members_[index_of(node)];
  const std::int64_t revision = request.command.expected;
  if (revision == 0 || revision >= member.command_revision)
    member.disabled = what == Administration::disable;
  member.command_revision = std::max(member.command_revision, revision);
  refresh_members(step);
  step.reply(request.id, {}, step.return_path());
  finish_step(step);
  return true;
}

}  // namespace ballast
