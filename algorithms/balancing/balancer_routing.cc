// Where an attempt may go: the pick, full and tried endpoints, the queue, and long-lived
// connections.
#include <algorithm>
#include <charconv>
#include <limits>

#include "algorithms/balancing/balancer.h"
#include "algorithms/common/hashing.h"
#include "sim/base/assert.h"

namespace ballast {

using balancing::RetryTo;

namespace {
// A policy that ignores Pick::excluded might pick an excluded endpoint for ever. After this many
// further picks, the balancer takes the first allowed candidate. nginx's hash policies also give up
// after 20 tries.
constexpr std::size_t max_repicks = 20;

const FailureCause max_connections_reached{FailureReason::limit, "max_connections"};
const FailureCause total_connections_reached{FailureReason::limit, "total_connections"};
const FailureCause max_pending_reached{FailureReason::queue_full, "max_pending"};
const FailureCause max_queue_reached{FailureReason::queue_full, "max_queue"};

}  // namespace

// Sends a first attempt, a retry or a hedged copy, or lets the request wait. As in HAProxy, a
// hashed request waits for its own endpoint.
void Balancer::route(PendingRequest& pending, Step<Balancer>& step) {
  if (config_.connections && use_long_lived_connection(pending, step)) return;
  if (is_queue_stalled_) return enqueue(pending, no_endpoint, step);
  const bool has_limits = config_.limits_connections();
  excluded_.clear();
  if (has_limits || config_.falls_back_to_backups() ||
      (pending.picks > 0 && !config_.picks_retries_freely())) {
    if (!compute_exclusions(pending, FullEndpoints::allowed))
      return reject(pending, FailureCause::of(FailureReason::no_healthy_server), step);
    const bool waits_for_hashed_endpoint = policy_->hashes() && config_.queue_timeout != Duration{};
    if (has_limits && !waits_for_hashed_endpoint &&
        !compute_exclusions(pending, FullEndpoints::excluded)) {
      return enqueue(pending, config_.queues_at_endpoints() ? shortest_queue() : no_endpoint, step);
    }
  }
  const Request request = copy_for_attempt(pending);
  const std::uint32_t picked = pick_endpoint(pending, request, step);
  if (has_limits && is_full(picked)) {
    --pending.picks;
    policy_->finished(
        {.endpoint = picked, .now = now_, .latency = {}, .good = false, .cancelled = true});
    return enqueue(pending, picked, step);
  }
  step.observe(Routed{pending.ticket, request.id, members_[picked].node});
  send_attempt(pending, request, picked, members_[picked].node, step);
  if (config_.connections) open_long_lived_connection(pending, picked);
  if (config_.max_fails > 0) health_.begin_trial_if_due(picked, step);
  apply_health_changes(step);
  ask_for_load_reports(step);
  if (config_.hedge && pending.picks < config_.hedge->max_attempts) {
    step.set_timer({Timer::hedge, pending.ticket.value}, config_.hedge->delay);
  }
}

void Balancer::ask_for_load_reports(Step<Balancer>& step) {
  for (const std::uint32_t endpoint : load_report_targets_)
    step.send(members_[endpoint].node, balancing::AskLoad{});
}

// The policy sees every outstanding attempt as load, from the moment it was sent.
std::uint32_t Balancer::ask_policy(const balancing::Pick& pick) {
  return policy_->pick(pick).endpoint;
}

std::string_view balancing::BalancerConfig::hashed_bytes(const std::string* key_name,
                                                         std::uint64_t number,
                                                         std::string& buffer) const {
  if (key_name != nullptr) {
    if (key_form == KeyForm::path)
      return std::string_view(*key_name).substr(0, key_name->find('?'));
    return key_form == KeyForm::address ? buffer = address_bytes(*key_name) : *key_name;
  }
  if (key_form == KeyForm::binary) return buffer = KeyBytes(number).view();
  if (key_form != KeyForm::address) {
    constexpr std::size_t max_digits = std::numeric_limits<std::uint64_t>::digits10 + 1;
    if (buffer.size() < max_digits) buffer.resize(max_digits);
    return {buffer.data(), std::to_chars(buffer.data(), buffer.data() + buffer.size(), number).ptr};
  }
  // A numeric key stands for an IPv4 address in 10.0.0.0/8.
  return buffer = {10, static_cast<char>(number >> 16), static_cast<char>(number >> 8),
                   static_cast<char>(number)};
}

// Lets the policy pick the endpoint for `request`, a copy of the pending one.
std::uint32_t Balancer::pick_endpoint(PendingRequest& pending, const Request& request,
                                      Step<Balancer>& step) {
  SIM_ASSERT(!candidates_.empty(), "a pick needs an endpoint that is up");
  load_report_targets_.clear();
  balancing::Pick pick(candidates_, step, &load_report_targets_);
  pick.now = now_;
  const bool by_client = config_.hash_on == balancing::HashOn::client;
  pick.key = by_client ? request.id.client.value : request.command.key;
  const auto& names = config_.key_names;
  const bool has_name = !by_client && names && pick.key < names->size();
  pick.key_text =
      config_.hashed_bytes(has_name ? &(*names)[pick.key] : nullptr, pick.key, key_text_);
  pick.excluded = excluded_;
  pick.work = request.command.work;
  pick.attempt = config_.retry_to == RetryTo::anew ? 0 : pending.picks;
  ++pending.picks;
  if (config_.prompts) {
    inference_.prompt = balancing::Prompt::of(request.command);
    config_.prompts->read(inference_.prompt, inference_.text);
    pick.inference = &inference_;
  }
  std::uint32_t picked = ask_policy(pick);
  if (config_.reselections > 0 && has_tried(pending, picked)) picked = reselect(pending, pick);
  // Not every policy knows of exclusions.
  for (std::size_t i = 0; picked < excluded_.size() && excluded_[picked]; ++i) {
    ++pick.attempt;
    picked = i < max_repicks ? ask_policy(pick) : candidates_[i - max_repicks].endpoint;
  }
  ensure(picked < members_.size() && members_[picked].up, "a policy picks one of the candidates");
  if (config_.prompts) ++inference_.engines[picked].sent_since;
  return picked;
}

// Picks again until the endpoint is new to the request, and takes the last pick if none is.
//
// Under `anew`, as in Envoy, the policy does not know which endpoints to avoid. A ring moves on by
// one point for each pick, and starts over for each retry. With one reselection and the points n2,
// n2, n3, every retry thus goes to n2 again.
[[gnu::noinline]] std::uint32_t Balancer::reselect(const PendingRequest& pending,
                                                   balancing::Pick pick) {
  std::vector<std::uint8_t> avoided = excluded_;
  avoided.resize(members_.size());
  each_attempt(pending, [&](const Attempt& each) { avoided[each.endpoint] = 1; });
  const auto is_left = [&](const balancing::Candidate& each) { return !avoided[each.endpoint]; };
  if (config_.retry_to != RetryTo::anew && std::ranges::any_of(candidates_, is_left))
    pick.excluded = avoided;
  for (std::uint32_t left = config_.reselections;; --left) {
    ++pick.attempt;
    const std::uint32_t picked = ask_policy(pick);
    if (left == 1 || !has_tried(pending, picked)) return picked;
  }
}

bool Balancer::is_full(std::uint32_t endpoint) {
  const std::vector<std::uint32_t>& limits = config_.max_connections;
  const std::uint32_t load = load_of(endpoint);
  if (config_.total_connections > 0 && outstanding_attempts_ >= config_.total_connections &&
      load > 0)
    return true;
  if (limits.empty()) return false;
  const std::uint32_t limit = limits[limits.size() == 1 ? 0 : endpoint];
  return limit > 0 && load >= limit;
}

bool Balancer::has_tried(const PendingRequest& pending, std::uint32_t endpoint) {
  return find_attempt(pending, [&](const Attempt& each) { return each.endpoint == endpoint; });
}

// Marks in excluded_ the candidates that the next pick must avoid: those that retry_to rules out,
// the full ones if asked, and the backups while a regular endpoint is left. Returns false if that
// leaves no candidate.
[[gnu::noinline]] bool Balancer::compute_exclusions(const PendingRequest& pending,
                                                    FullEndpoints full) {
  const bool avoids_full = full == FullEndpoints::excluded;
  excluded_.assign(members_.size(), 0);
  const bool avoids_last = config_.retry_to == RetryTo::redispatch && candidates_.size() > 1 &&
                           pending.last_attempt_slot != no_attempt && policy_->can_redispatch();
  const std::size_t regular_members =
      members_.size() - (config_.falls_back_to_backups() ? config_.backups : 0);
  const bool may_repeat = members_.size() == 1 && pending.picks <= pending.extra_retries;
  bool any_left = false;
  bool any_regular = false;
  for (const balancing::Candidate& each : candidates_) {
    const bool is_excluded =
        (each.endpoint >= regular_members && any_regular) ||
        (avoids_full && is_full(each.endpoint)) ||
        (avoids_last && attempts_[pending.last_attempt_slot].endpoint == each.endpoint) ||
        (config_.retry_to == RetryTo::untried && !may_repeat && has_tried(pending, each.endpoint));
    excluded_[each.endpoint] = is_excluded;
    any_left |= !is_excluded;
    any_regular |= !is_excluded && each.endpoint < regular_members;
  }
  return any_left;
}

// Sends a request to an endpoint that the policy has not picked for this attempt.
void Balancer::send_without_pick(PendingRequest& pending, std::uint32_t endpoint,
                                 Step<Balancer>& step) {
  const Request request = copy_for_attempt(pending);
  ++pending.picks;
  if (!members_[endpoint].up) step.observe(StayedBound{pending.ticket});
  step.observe(Routed{pending.ticket, request.id, members_[endpoint].node});
  send_attempt(pending, request, endpoint, members_[endpoint].node, step);
  attempts_[pending.last_attempt_slot].is_picked_by_policy = false;
}

// --- The queue -----------------------------------------------------------------------------------

// Returns the endpoint whose queue looks shortest, or no_endpoint if all queues are full. HAProxy's
// leastconn notices the length of a queue only when its server takes a request, so the queue of a
// frozen server keeps looking short.
std::uint32_t Balancer::shortest_queue() const {
  std::uint32_t best = no_endpoint;
  for (const balancing::Candidate& each : candidates_) {
    const Member& member = members_[each.endpoint];
    if (member.queued < config_.max_queue &&
        (best == no_endpoint ||
         member.queue_at_last_attempt < members_[best].queue_at_last_attempt))
      best = each.endpoint;
  }
  return best;
}

[[gnu::noinline]] void Balancer::enqueue(PendingRequest& pending, std::uint32_t endpoint,
                                         Step<Balancer>& step) {
  const bool has_endpoint = endpoint != no_endpoint;
  if (config_.queue_timeout == Duration{}) {
    const bool is_total =
        config_.total_connections > 0 && outstanding_attempts_ >= config_.total_connections;
    return reject(pending, is_total ? total_connections_reached : max_connections_reached, step);
  }
  if (config_.max_pending && queued_requests_ >= *config_.max_pending)
    return reject(pending, max_pending_reached, step);
  if (has_endpoint && config_.max_queue > 0 && members_[endpoint].queued >= config_.max_queue)
    return reject(pending, max_queue_reached, step);
  pending.header.failure = {};
  ++queued_requests_;
  if (has_endpoint) ++members_[endpoint].queued;
  pending.is_queued = true;
  pending.bound_endpoint = endpoint;
  queue_.push_back(pending.ticket);
  if (config_.queue_timeout)
    step.set_timer({Timer::retry, pending.ticket.value}, *config_.queue_timeout);
}

void Balancer::stop_waiting(PendingRequest& pending) {
  if (std::exchange(pending.counts_as_load, false)) --load_of(pending.bound_endpoint);
  if (!std::exchange(pending.is_queued, false)) return;
  if (--queued_requests_ == 0) is_queue_stalled_ = false;
  if (pending.bound_endpoint != no_endpoint) --members_[pending.bound_endpoint].queued;
}

// Without redispatch, HAProxy leaves a request in the queue of a server that has gone down.
bool Balancer::is_bound_to_endpoint(const PendingRequest& pending) const {
  return pending.bound_endpoint != no_endpoint &&
         (members_[pending.bound_endpoint].up || config_.retry_to == RetryTo::same);
}

// An endpoint with room takes the oldest request that is not bound to another one.
[[gnu::noinline]] void Balancer::serve_queue(Step<Balancer>& step) {
  const auto has_room = [&](const balancing::Candidate& each) {
    return !is_queue_stalled_ && !is_full(each.endpoint);
  };
  auto with_room = std::ranges::find_if(candidates_, has_room);
  const bool has_queue_at_down_endpoint =
      std::ranges::any_of(members_, [](const Member& each) { return !each.up && each.queued > 0; });
  for (auto at = queue_.begin(); at != queue_.end();) {
    const std::uint64_t index = at->value - first_ticket_.value;
    if (index >= pending_.size() || pending_[index].ended) {
      at = queue_.erase(at);
      continue;
    }
    if (with_room == candidates_.end() && !has_queue_at_down_endpoint) return;
    PendingRequest& pending = pending_[index];
    if (is_bound_to_endpoint(pending) ? is_full(pending.bound_endpoint)
                                      : with_room == candidates_.end()) {
      ++at;
      continue;
    }
    at = queue_.erase(at);
    stop_waiting(pending);
    step.cancel_timer({Timer::retry, pending.ticket.value});
    send_without_pick(pending,
                      is_bound_to_endpoint(pending) ? pending.bound_endpoint : with_room->endpoint,
                      step);
    with_room = std::ranges::find_if(candidates_, has_room);
  }
}

// --- TCP -----------------------------------------------------------------------------------------

// Gives an attempt its client's long-lived connection, an idle one, or a new one. The errors of a
// server behind the endpoint are ignored, so only per_try_timeout limits its handshake.
[[gnu::noinline]] void Balancer::acquire_tcp_connection(const PendingRequest& pending,
                                                        Attempt& attempt, NodeId server,
                                                        Step<Balancer>& step) {
  Member& member = members_[attempt.endpoint];
  const auto long_lived =
      long_lived_connections_.find({pending.request.id.client, pending.client_connection});
  while (config_.keepalive_timeout && !member.idle_connections.empty() &&
         now_ - member.idle_connections.front().since >= *config_.keepalive_timeout) {
    step.close(member.idle_connections.front().id);
    member.idle_connections.erase(member.idle_connections.begin());
  }
  if (server != member.node) {
    attempt.connection = step.connect(server);
  } else if (long_lived != long_lived_connections_.end() &&
             long_lived->second.endpoint == attempt.endpoint) {
    attempt.connection = long_lived->second.id;
  } else if (!member.idle_connections.empty()) {
    attempt.connection = member.idle_connections.back().id;
    member.idle_connections.pop_back();
    attempt.reuses_idle_connection = true;
  } else {
    attempt.connection = step.connect(server, config_.connect_timeout);
    attempt.opens_connection = static_cast<bool>(attempt.connection);
  }
  if (attempt.connection) connection_users_[attempt.connection].attempts.push_back(attempt.ticket);
}

// The last user of a connection closes it, or keeps it for later.
[[gnu::noinline]] void Balancer::release_tcp_connection(const Attempt& attempt,
                                                        Step<Balancer>& step) {
  ConnectionUsers& users = connection_users_[attempt.connection];
  users.attempts.erase(std::ranges::find(users.attempts, attempt.ticket));
  if (users.client || !users.attempts.empty()) return;
  connection_users_.take(attempt.connection);
  auto& idle_connections = members_[attempt.endpoint].idle_connections;
  const bool has_room = config_.shares_keepalive || idle_connections.size() < config_.keepalive;
  if (!attempt.is_answered || config_.connections || !has_room)
    return step.close(attempt.connection);
  idle_connections.push_back({attempt.connection, now_});
  if (config_.shares_keepalive) close_surplus_connection(step);
}

// Closes the connection that has been idle longest, if all endpoints together have too many.
void Balancer::close_surplus_connection(Step<Balancer>& step) {
  std::size_t count = 0;
  std::vector<IdleConnection>* oldest = nullptr;
  for (Member& member : members_) {
    std::vector<IdleConnection>& own = member.idle_connections;
    count += own.size();
    if (!own.empty() && (oldest == nullptr || own.front().since < oldest->front().since))
      oldest = &own;
  }
  if (count <= config_.keepalive) return;
  step.close(oldest->front().id);
  oldest->erase(oldest->begin());
}

// No later attempt uses a connection that has failed.
void Balancer::forget_failed_connection(std::uint32_t endpoint, ConnectionId failed,
                                        Step<Balancer>& step) {
  std::erase_if(members_[endpoint].idle_connections,
                [&](const auto& each) { return each.id == failed; });
  if (const ConnectionUsers* users = connection_users_.find(failed);
      users != nullptr && users->client)
    close_long_lived_connection(long_lived_connections_.find(*users->client), step);
  for (auto at = long_lived_connections_.begin(); !failed && at != long_lived_connections_.end();) {
    if (const auto each = at++; each->second.endpoint == endpoint)
      close_long_lived_connection(each, step);
  }
}

// --- Long-lived connections ----------------------------------------------------------------------

// Returns whether the request's connection is open and may stay open. HAProxy, nginx and Envoy look
// at health only when they pick. So a connection stays at an endpoint that is marked down, ejected
// or disabled, and at a backup that is no longer needed.
[[gnu::noinline]] bool Balancer::has_usable_connection(const PendingRequest& pending) const {
  const auto found =
      long_lived_connections_.find({pending.request.id.client, pending.client_connection});
  if (found == long_lived_connections_.end()) return false;
  const auto [endpoint, opened_at, id] = found->second;
  const std::optional<Duration>& max_age = config_.connections->max_age;
  if (max_age && now_ - opened_at >= *max_age) return false;
  if (members_[endpoint].up) return true;
  // A server that shuts down sends its clients away itself, as with the GOAWAY of HTTP/2.
  const bool is_closed_by_server =
      health_.is_draining(endpoint) || (autoscaler_ && !autoscaler_->is_running(endpoint, now_));
  // A retry is the balancer's own decision, so it does take health into account.
  const bool is_retry = pending.picks > 0;
  return !is_closed_by_server && !is_retry && !must_end_sessions(endpoint);
}

// Sends a request over the client's next connection. Returns false if that has to be opened first.
[[gnu::noinline]] bool Balancer::use_long_lived_connection(PendingRequest& pending,
                                                           Step<Balancer>& step) {
  const auto found =
      long_lived_connections_.find({pending.request.id.client, pending.client_connection});
  if (found == long_lived_connections_.end()) return false;
  if (has_usable_connection(pending)) {
    send_without_pick(pending, found->second.endpoint, step);
    return true;
  }
  close_long_lived_connection(found, step);
  return false;
}

// The policy sees connections as load, and not the requests on them.
[[gnu::noinline]] void Balancer::open_long_lived_connection(const PendingRequest& pending,
                                                            std::uint32_t endpoint) {
  const ConnectionId id = attempts_[pending.last_attempt_slot].connection;
  long_lived_connections_[{pending.request.id.client, pending.client_connection}] = {endpoint, now_,
                                                                                     id};
  if (id) connection_users_[id].client = {pending.request.id.client, pending.client_connection};
  ++load_of(endpoint);
}

[[gnu::noinline]] void Balancer::close_long_lived_connection_of(const PendingRequest& pending,
                                                                std::uint32_t endpoint,
                                                                Step<Balancer>& step) {
  const auto found =
      long_lived_connections_.find({pending.request.id.client, pending.client_connection});
  if (found != long_lived_connections_.end() && found->second.endpoint == endpoint)
    close_long_lived_connection(found, step);
}

void Balancer::close_long_lived_connection(LongLivedConnections::iterator connection,
                                           Step<Balancer>& step) {
  const auto [endpoint, opened_at, id] = connection->second;
  connection_users_[id].client.reset();
  if (connection_users_[id].attempts.empty()) {
    connection_users_.take(id);
    step.close(id);
  }
  long_lived_connections_.erase(connection);
  --load_of(endpoint);
  policy_->finished({.endpoint = endpoint,
                     .now = now_,
                     .latency = now_ - opened_at,
                     .good = false,
                     .cancelled = true});
}

}  // namespace ballast
