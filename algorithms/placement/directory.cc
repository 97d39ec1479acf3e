#include "algorithms/placement/directory.h"

#include <algorithm>
#include <utility>

#include "algorithms/placement/facts.h"

namespace ballast::placement {
namespace {

constexpr std::uint64_t lock_key = 1;  // replicas compete for lock 0

// The first wanted server that is not a replica yet; none if all are.
NodeId first_missing(const Shard& shard, const Replicas& wanted) {
  for (const NodeId server : wanted) {
    if (!shard.replicas.contains(server)) return server;
  }
  return {};
}

}  // namespace

Directory::Directory(const Config& config)
    : config_(config), journal_(config.nodes), health_(config.detector) {}

Directory::Directory(const Directory&) = default;

DirectoryState Directory::state() const {
  State state{journal_.is_active(), map_.epoch(), map_.shards().size(), moves(), {}};
  for (const Member& each : members_) {
    if (!each.up) state.down.push_back(each.server);
  }
  return state;
}

// --- Events -------------------------------------------------------------------------------------

void Directory::on_recover(const Record& record) {
  journal_.recover(std::get<JournalCall>(record));
}

void Directory::on_start(Step<Directory>& step) {
  for (const NodeId server : config_.servers) health_.watch(server, step);
  step.set_timer(Timer::check_servers, config_.detector.interval);
  if (config_.lock.empty()) {
    journal_.activate_alone();
    activate(step);
  } else {
    lock_call_ = {step.self(), static_cast<std::uint32_t>(step.choose(std::uint64_t{1} << 32)), 1};
    poll_lock(step);
  }
  reconcile(step);
}

void Directory::on_message(NodeId from, const Message& message, Step<Directory>& step) {
  if (const auto* call = std::get_if<JournalCall>(&message)) {
    if (journal_.on_call(from, *call, step)) activate(step);
  } else if (const auto* heartbeat = std::get_if<Heartbeat>(&message)) {
    on_heartbeat(from, *heartbeat, step);
  } else if (!journal_.is_active() || map_.empty()) {
    return;
  } else if (const auto* done = std::get_if<CopyDone>(&message)) {
    on_copy_done(*done, step);
  } else {
    on_load(std::get<ShardLoad>(message), step);
  }
  reconcile(step);
}

void Directory::on_timer(Timer, Step<Directory>& step) {
  step.set_timer(Timer::check_servers, config_.detector.interval);
  health_.advance(step);
  poll_lock(step);
  journal_.retransmit(step);
  if (!journal_.is_active()) return;
  for (Member each : members_) {
    if (!each.up || !health_.suspects(each.server)) continue;
    each.up = false;
    mark(each, step);
  }
  reconcile(step);
}

// The operator adds a server or drains it.
void Directory::on_request(const Request& request, Step<Directory>& step) {
  if (!journal_.is_active()) {
    step.reply(request.id, {Outcome::redirect, 0, journal_.latest_holder()});
    return;
  }
  const Command& command = request.command;
  const auto what = static_cast<Administration>(command.key);
  const NodeId server{static_cast<std::uint32_t>(command.value)};
  if (command.operation != Operation::administer || index_of(server) >= members_.size() ||
      (what != Administration::add_voter && what != Administration::remove)) {
    step.refuse(request.id, "a directory takes only add_voter and remove, for one of its servers");
    return;
  }
  Member changed = member(server);
  changed.in = what == Administration::add_voter;
  mark(changed, step);
  unanswered_.push_back(request.id);
  reconcile(step);
}

void Directory::on_heartbeat(NodeId from, const Heartbeat& heartbeat, Step<Directory>& step) {
  if (!journal_.is_active()) return health_.heard(from, step);
  const Member known = member(from);
  if (heartbeat.incarnation < known.incarnation) return;
  if (heartbeat.incarnation > known.incarnation) health_.watch(from, step);
  health_.heard(from, step);
  if ((heartbeat.incarnation > known.incarnation || !known.up) && !health_.suspects(from)) {
    mark({from, heartbeat.incarnation, heartbeat.location, true, known.in}, step);
  }
  subscribers_[index_of(from)].epoch = heartbeat.epoch;
  if (heartbeat.epoch < map_.epoch() && journal_.is_committed()) send_map(from, step);
}

// A report on an epoch that this node has not published may concern the map of a successor.
void Directory::on_copy_done(const CopyDone& done, Step<Directory>& step) {
  const Shard& shard = map_.at(done.shard);
  if (shard.epoch != done.epoch || done.epoch > published_) {
    step.reach(DirectoryGoal::stale_copy_ignored);
    return;
  }
  Shard next = shard;
  next.replicas =
      promote_learner(shard, plan_.at(static_cast<std::size_t>(&shard - map_.shards().data())));
  next.learner = {};
  if (next.replicas.size() == shard.replicas.size()) step.reach(DirectoryGoal::replica_moved);
  commit({next}, step);
}

void Directory::on_load(const ShardLoad& load, Step<Directory>& step) {
  Shard shard = map_.at(load.shard);
  if (shard.epoch != load.epoch || load.epoch > published_) return;
  if (shard.learner) return;  // a new epoch would restart the copy
  const auto weight = static_cast<std::uint32_t>(
      1 + (config_.balances() ? load.requests / config_.requests_per_weight : 0));
  const auto [low, high] = std::minmax({weight, shard.weight});
  if (load.split_at && map_.shards().size() < max_shards) {
    step.reach(DirectoryGoal::shard_split);
    shard.weight = (weight + 1) / 2;
    Shard right = shard;
    right.first = load.split_at;
    shard.last = load.split_at.previous();
    split(shard, right, step);
    plan_.clear();
  } else if (high > low + low / 2 + 1) {  // smaller changes are noise, and must not move data
    shard.weight = weight;
    commit({shard}, step);
    plan_.clear();
  }
}

// --- Taking over --------------------------------------------------------------------------------

// The same call takes a free lock and keeps a held one.
void Directory::poll_lock(Step<Directory>& step) {
  const std::vector<NodeId>& clients = config_.lock_clients;
  if (clients.empty()) return;
  const std::size_t rank = step.self().value - config_.nodes.front().value;
  step.call(clients[rank % clients.size()], {lock_call_, {Operation::acquire, lock_key}});
}

void Directory::on_answer(NodeId, const Answer& answer, Step<Directory>& step) {
  if (answer.request != lock_call_) return;
  ++lock_call_.sequence;
  const std::int64_t token = answer.response.outcome == Outcome::ok ? answer.response.value : 0;
  if (token > 0) journal_.take_over(static_cast<std::uint64_t>(token), nodes_to_fence(), step);
}

// Rebuilds the state from the journal.
void Directory::activate(Step<Directory>& step) {
  members_.clear();
  for (const NodeId server : config_.servers) {
    members_.push_back(
        {.server = server, .in = index_of(server) + config_.spares < config_.servers.size()});
  }
  subscribers_ = std::vector<Subscriber>(members_.size());
  map_ = {};
  plan_.clear();
  unanswered_.clear();
  published_ = {};
  newly_settled_ = false;
  for (const Edit& edit : journal_.edits()) {
    if (edit.is_takeover()) salt_ = edit.salt;
    if (edit.member.server) members_.at(index_of(edit.member.server)) = edit.member;
    for (const Shard& shard : edit.shards) map_.put(shard);
  }
  if (map_.empty()) salt_ = step.choose(std::uint64_t{1} << 32);
  if (moves() > 0) step.reach(DirectoryGoal::restarted_during_move);
  journal_.append({.salt = salt_}, step);
}

// --- From the map towards the plan --------------------------------------------------------------

// Creates the first map once every server has either reported or timed out.
void Directory::create_map(Step<Directory>& step) {
  for (const Member& each : members_) {
    if (!each.up && !health_.suspects(each.server)) return;
  }
  const std::uint32_t width = config_.sharding == Sharding::range ? config_.range_width : 1;
  std::vector<Shard> shards(config_.shards);
  for (std::uint32_t i = 0; i < config_.shards; ++i)
    shards[i] = {{i * width}, {(i + 1) * width - 1}};
  shards.back().last = last_token;
  const Plan plan = make_plan(shards);
  if (plan.front().empty()) return;
  for (std::size_t i = 0; i < shards.size(); ++i) shards[i].replicas = plan[i];
  commit(std::move(shards), step);
  for (Subscriber& each : subscribers_) each.affected = true;  // all need a map for routing
}

Plan Directory::make_plan(const std::vector<Shard>& shards) const {
  return Planner(config_, members_, salt_).plan(shards);
}

// Ends every step. Nobody learns of an edit before it is committed.
void Directory::reconcile(Step<Directory>& step) {
  if (!journal_.is_active()) return;
  if (map_.empty()) create_map(step);
  if (!map_.empty() && (plan_.empty() || planned_ != map_.epoch())) follow_plan(step);
  journal_.ship(step);
  if (!journal_.is_committed()) return;
  publish(step);
  for (const RequestId& request : std::exchange(unanswered_, {})) step.reply(request, {});
  if (std::exchange(newly_settled_, false)) {
    step.observe(PlacementSettled{config_.replicas, config_.zone_aware, config_.balances()});
  }
}

void Directory::follow_plan(Step<Directory>& step) {
  if (plan_.empty()) plan_ = make_plan(map_.shards());
  ensure(plan_.size() == map_.shards().size(), "the plan has one entry for each shard");
  bool settled = true;
  for (std::size_t i = 0; i < plan_.size(); ++i) {
    Shard shard = map_.shards()[i];
    const Replicas& wanted = plan_[i];
    const bool available = fail_over(shard, step);
    if (shard.learner && (!available || !wanted.contains(shard.learner))) {
      step.reach(DirectoryGoal::move_cancelled);
      shard.learner = {};
    }
    if (!available || first_missing(shard, wanted)) {
      settled = false;
    } else if (shard.replicas.size() == wanted.size() && shard.primary() != wanted.front()) {
      shard.replicas = wanted;  // the same servers, with the planned primary
    }
    if (shard != map_.shards()[i]) commit({shard}, step);
  }
  start_moves(step);
  planned_ = map_.epoch();
  newly_settled_ = settled;
}

// Removes the replicas that are down. If all are down they all stay, because no other server has
// the data; the result is then false.
bool Directory::fail_over(Shard& shard, Step<Directory>& step) const {
  Replicas up;
  for (const NodeId server : shard.replicas) {
    if (member(server).up) up = up.with(server);
  }
  if (up.empty()) {
    step.reach(DirectoryGoal::all_replicas_down);
    return false;
  }
  if (up.front() != shard.primary()) step.reach(DirectoryGoal::primary_failed_over);
  shard.replicas = up;
  return true;
}

// The shards with the fewest copies go first, as in GFS.
void Directory::start_moves(Step<Directory>& step) {
  std::uint32_t running = moves();
  for (std::uint32_t copies = 1; copies <= config_.replicas; ++copies) {
    for (std::size_t i = 0; i < plan_.size() && running < config_.max_moves; ++i) {
      Shard shard = map_.shards()[i];
      if (shard.replicas.size() != copies || shard.learner || !member(shard.primary()).up) continue;
      const NodeId learner = first_missing(shard, plan_[i]);
      if (!learner) continue;
      begin_move(shard, learner, plan_[i]);
      commit({shard}, step);
      ++running;
    }
  }
}

// All replicas stay until the learner has its copy.
void Directory::begin_move(Shard& shard, NodeId learner, const Replicas&) const {
  shard.learner = learner;
}

// The learner fills a gap, or replaces the unwanted replica that adds least to the spread.
Replicas Directory::promote_learner(const Shard& shard, const Replicas& wanted) const {
  if (shard.replicas.size() < config_.replicas) return shard.replicas.with(shard.learner);
  const Planner planner(config_, members_, salt_);
  Replicas best;
  for (const NodeId server : shard.replicas) {
    const Replicas next = shard.replicas.without(server).with(shard.learner);
    if (!wanted.contains(server) && planner.spread(next) > planner.spread(best)) best = next;
  }
  ensure(!best.empty(), "a shard that is moving has a replica outside the plan");
  return best;
}

std::uint32_t Directory::moves() const {
  std::uint32_t count = 0;
  for (const Shard& shard : map_.shards()) count += shard.learner ? 1 : 0;
  return count;
}

// --- Durable changes ----------------------------------------------------------------------------

void Directory::mark(Member changed, Step<Directory>& step) {
  members_[index_of(changed.server)] = changed;
  journal_.append({.member = changed}, step);
  plan_.clear();
}

// Both halves go into one record, so a crash leaves either the parent or the halves.
void Directory::split(const Shard& left, const Shard& right, Step<Directory>& step) {
  commit({left, right}, step);
}

// Gives each shard a new epoch, atomically.
void Directory::commit(std::vector<Shard> shards, Step<Directory>& step) {
  const Epoch since = map_.epoch();
  for (Shard& shard : shards) {
    const Shard& before = since ? map_.at(shard.first) : shard;
    for (const NodeId server : config_.servers) {
      subscribers_[index_of(server)].affected |= before.is_on(server) || shard.is_on(server);
    }
    shard.epoch = map_.epoch().next();
    map_.put(shard);
  }
  journal_.append({.shards = std::move(shards)}, step);
}

// Tells the affected servers at once. The others route with a stale map until their next heartbeat.
void Directory::publish(Step<Directory>& step) {
  if (published_ == map_.epoch()) return;
  published_ = map_.epoch();
  step.observe(MapPublished{published_});
  for (const Member& each : members_) {
    const bool affected = std::exchange(subscribers_[index_of(each.server)].affected, false);
    if (affected && each.up) send_map(each.server, step);
  }
}

void Directory::send_map(NodeId server, Step<Directory>& step) {
  const Epoch since = subscribers_[index_of(server)].epoch;
  step.send(server, MapUpdate{since, map_.changed_since(since)});
}

}  // namespace ballast::placement
