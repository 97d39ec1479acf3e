#include "algorithms/placement/server.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <utility>

#include "algorithms/placement/facts.h"

namespace ballast::placement {
namespace {

// The size of a key with its value, for the metric moved_bytes in a workload without value_size.
constexpr std::uint64_t row_bytes = 1'000;

bool same_session(const RequestId& a, const RequestId& b) {
  return a.client == b.client && a.session == b.session;
}

// The receipt of the request's session; a new one has the sequence number 0.
Receipt& receipt_for(Row& row, const RequestId& id) {
  for (Receipt& receipt : row.receipts) {
    if (same_session(receipt.request, id)) return receipt;
  }
  return row.receipts.emplace_back();
}

// Executes a write or a cas, and returns its result.
std::int64_t update(Row& row, const Command& command) {
  const bool is_cas = command.operation == Operation::cas;
  if (is_cas && row.value != command.expected) return 0;
  row.value = command.value;
  return is_cas ? 1 : 0;
}

// Backs off, so that retransmissions do not bury a slow server: after 2, 4, 8, 16, 32, 48, ...
bool is_due(std::uint32_t age) { return age > 1 && (std::has_single_bit(age) || age % 16 == 0); }

}  // namespace

Server::Server(const Config& config) : config_(config) {}
Server::Server(const Server&) = default;

ServerState Server::state() const {
  return {map_.epoch(), rows_.size(), pending_.size(), transfers_.size()};
}

// --- Events -------------------------------------------------------------------------------------

void Server::on_recover(const Record& record) {
  if (const auto* booted = std::get_if<Booted>(&record)) {
    self_ = booted->self;
    incarnation_ = booted->incarnation;
  } else if (const auto* row = std::get_if<Row>(&record)) {
    rows_[address_of(row->key)].row = *row;
  } else {
    for (const Shard& shard : std::get<MapUpdate>(record).shards) install(shard);
  }
}

void Server::on_start(Step<Server>& step) {
  self_ = step.self();
  incarnation_ = incarnation_.next();
  step.persist(Booted{self_, incarnation_});
  step.observe(ServerLocated{incarnation_, config_.location_of(self_, incarnation_)});
  on_timer(Timer::heartbeat, step);
  on_timer(Timer::report_load, step);
  start_transfers({}, step);
}

void Server::on_message(NodeId from, const Message& message, Step<Server>& step) {
  if (const auto* row = std::get_if<Replicate>(&message)) {
    on_replicate(from, *row, step);
  } else if (const auto* ack = std::get_if<Ack>(&message)) {
    on_ack(from, *ack, step);
  } else if (const auto* route = std::get_if<Route>(&message)) {
    on_route(*route, step);
  } else if (const auto* copy = std::get_if<Copy>(&message)) {
    on_copy(from, *copy, step);
  } else {
    on_map(std::get<MapUpdate>(message), step);
  }
}

void Server::on_timer(Timer timer, Step<Server>& step) {
  const DirectoryConfig& cluster = config_.cluster;
  switch (timer) {
    case Timer::heartbeat:
      report(Heartbeat{incarnation_, config_.location_of(self_, incarnation_), map_.epoch()}, step);
      step.set_timer(timer, cluster.detector.interval);
      return;
    case Timer::retransmit:
      retransmit(step);
      return;
    case Timer::report_load:
      if (!cluster.splits() && !cluster.balances()) return;
      // A shard that has changed during the window has incomplete counts.
      for (const Shard& shard : map_.shards()) {
        if (shard.primary() == self_ && shard.epoch <= window_epoch_) report_load(shard, step);
      }
      for (auto& [address, stored] : rows_) stored.requests = 0;
      window_epoch_ = map_.epoch();
      step.set_timer(timer, cluster.load_window);
      return;
  }
}

void Server::report(const Message& message, Step<Server>& step) const {
  for (const NodeId directory : config_.directories) step.send(directory, message);
}

// --- Rows and the map ---------------------------------------------------------------------------

Server::Address Server::address_of(std::uint64_t key) const {
  return {token_of(key, config_.cluster.sharding, config_.cluster.shards), key};
}

Server::Table::iterator Server::begin_of(const Shard& shard) {
  return rows_.lower_bound({shard.first, 0});
}

Server::Table::iterator Server::end_of(const Shard& shard) {
  return rows_.upper_bound({shard.last, ~std::uint64_t{0}});
}

// Rule 2.
bool Server::is_current(Token token, Epoch epoch) const {
  return !map_.empty() && shard_at(token).epoch == epoch;
}

// Rule 3.
void Server::store(const Row& row, Step<Server>& step) {
  Row& held = rows_[address_of(row.key)].row;
  if (std::pair(row.epoch, row.revision) <= std::pair(held.epoch, held.revision)) return;
  held = row;
  step.persist(row);
}

void Server::install(const Shard& shard) {
  ensure(shard.first <= shard.last, "a shard has at least one token");
  map_.put(shard);
  if (!shard.is_on(self_)) rows_.erase(begin_of(shard), end_of(shard));
}

void Server::on_map(const MapUpdate& update, Step<Server>& step) {
  const Epoch known = map_.epoch();
  if (update.since > known) return;
  for (const Shard& shard : update.shards) {
    if (shard.epoch > known) install(shard);
  }
  if (map_.epoch() == known) return;
  step.persist(MapUpdate{known, map_.changed_since(known)});
  start_transfers(known, step);
  for (const Pending& pending : std::exchange(pending_, {})) {
    if (is_current(address_of(pending.request.command.key).token, pending.epoch)) {
      pending_.push_back(pending);
    } else {
      step.reach(ServerGoal::request_restarted);
      on_request(pending.request, step);
    }
  }
}

// --- Requests -----------------------------------------------------------------------------------

void Server::on_request(const Request& request, Step<Server>& step) {
  if (std::count(operations.begin(), operations.end(), request.command.operation) == 0) {
    step.reply(request.id, {Outcome::failed, 0, {}});
    return;
  }
  if (map_.empty()) return;  // the client will retry
  const Shard& shard = shard_at(address_of(request.command.key).token);
  if (shard.primary() == self_) {
    serve(request, shard, step);
  } else {
    step.send(shard.primary(), Route{request, shard.epoch});
  }
}

// A request is routed only once, so maps that disagree cannot make it circle. The client retries at
// the primary that the refusal names, as with MOVED in Redis Cluster.
void Server::on_route(const Route& route, Step<Server>& step) {
  if (map_.empty()) return;
  const Shard& shard = shard_at(address_of(route.request.command.key).token);
  if (shard.primary() == self_) {
    serve(route.request, shard, step);
    return;
  }
  if (route.epoch < shard.epoch) step.reach(ServerGoal::stale_route_refused);
  step.observe(RouteRefused{route.request.id, route.epoch, shard.epoch});
  step.reply(route.request.id, {Outcome::redirect, 0, shard.primary()});
}

void Server::serve(const Request& request, const Shard& shard, Step<Server>& step) {
  for (auto earlier = pending_.begin(); earlier != pending_.end(); ++earlier) {
    if (!same_session(earlier->request.id, request.id)) continue;
    if (earlier->request.id.sequence >= request.id.sequence) return;
    pending_.erase(earlier);  // the client no longer waits for it
    break;
  }
  const Command& command = request.command;
  Stored& stored = rows_[address_of(command.key)];
  ++stored.requests;
  Row row = stored.row;
  std::int64_t result = row.value;
  if (command.operation != Operation::read) {
    Receipt& receipt = receipt_for(row, request.id);
    if (request.id.sequence < receipt.request.sequence) return;
    if (request.id.sequence > receipt.request.sequence) {
      receipt = {request.id, update(row, command)};
      ++row.revision;
      if (shard.learner) step.reach(ServerGoal::write_during_copy);
    } else if (row.epoch < shard.epoch) {
      step.reach(ServerGoal::retry_in_new_epoch);
    }
    result = receipt.result;
  }
  // The first read of an epoch also writes, even if the key is absent: see rule 3.
  row.key = command.key;
  row.epoch = shard.epoch;
  store(row, step);
  const Pending pending{new_call(), request, result, shard.epoch, must_confirm(shard, command)};
  if (pending.unconfirmed.empty()) {
    answer(pending, step);
  } else {
    pending_.push_back(pending);
    replicate(pending, step);
  }
}

// Rule 1.
Replicas Server::must_confirm(const Shard& shard, const Command&) const {
  const Replicas others = shard.replicas.without(self_);
  return shard.learner ? others.with(shard.learner) : others;
}

// A retransmission may carry a later revision of the row, which includes the request's effect.
void Server::replicate(const Pending& pending, Step<Server>& step) {
  const Row& row = rows_[address_of(pending.request.command.key)].row;
  for (const NodeId server : pending.unconfirmed) step.send(server, Replicate{pending.call, row});
  arm_retransmit(step);
}

// If the epochs differ, the next heartbeat brings the new map to the server that lacks it.
void Server::on_replicate(NodeId from, const Replicate& message, Step<Server>& step) {
  const Token token = address_of(message.row.key).token;
  if (is_current(token, message.row.epoch)) {
    store(message.row, step);
    step.send(from, Ack{message.call});
  } else if (!map_.empty() && message.row.epoch < shard_at(token).epoch) {
    step.reach(ServerGoal::old_primary_fenced);
  }
}

void Server::on_ack(NodeId from, const Ack& ack, Step<Server>& step) {
  for (auto pending = pending_.begin(); pending != pending_.end(); ++pending) {
    if (pending->call != ack.call) continue;
    pending->unconfirmed = pending->unconfirmed.without(from);
    if (!pending->unconfirmed.empty()) return;
    answer(*pending, step);
    pending_.erase(pending);
    return;
  }
  for (Transfer& transfer : transfers_) {
    if (transfer.batch.call == ack.call && !transfer.done) send_next_batch(transfer, step);
  }
}

void Server::answer(const Pending& pending, Step<Server>& step) {
  const auto [token, key] = address_of(pending.request.command.key);
  step.observe(KeyServed{pending.request.id, {key}, token, shard_at(token).first, pending.epoch});
  step.reply(pending.request.id, {Outcome::ok, pending.result, {}});
}

// --- Copying a shard to its learner -------------------------------------------------------------

// A transfer belongs to one epoch. The shard stays in service, because rule 1 covers new writes.
void Server::start_transfers(Epoch since, Step<Server>& step) {
  std::erase_if(transfers_,
                [&](const Transfer& each) { return map_.at(each.shard.first).epoch > since; });
  for (const Shard& shard : map_.shards()) {
    if (shard.epoch <= since || !shard.learner || shard.primary() != self_) continue;
    transfers_.push_back({shard});
    send_next_batch(transfers_.back(), step);
  }
}

void Server::send_next_batch(Transfer& transfer, Step<Server>& step) {
  const Shard& shard = transfer.shard;
  Copy& batch = transfer.batch;
  transfer.age = 0;
  transfer.done = batch.last;
  if (!transfer.done) {
    auto next =
        batch.rows.empty() ? begin_of(shard) : rows_.upper_bound(address_of(batch.rows.back().key));
    const auto end = end_of(shard);
    batch = {new_call(), shard.first, shard.epoch, {}};
    for (; next != end && batch.rows.size() < config_.copy_batch; ++next) {
      batch.rows.push_back(row_to_copy(next->second.row));
    }
    batch.last = next == end;
  }
  transmit(transfer, step);
}

void Server::transmit(const Transfer& transfer, Step<Server>& step) {
  if (transfer.done) {
    report(CopyDone{transfer.shard.first, transfer.shard.epoch}, step);
  } else {
    step.send(transfer.shard.learner, transfer.batch);
  }
  arm_retransmit(step);
}

void Server::on_copy(NodeId from, const Copy& copy, Step<Server>& step) {
  if (!is_current(copy.shard, copy.epoch)) return;
  for (const Row& row : copy.rows) store(row, step);
  const std::uint64_t each = step.value_size() > 0 ? step.value_size() : row_bytes;
  step.observe(ShardCopied{copy.shard, copy.epoch, copy.rows.size() * each, copy.last});
  step.send(from, Ack{copy.call});
}

// --- Retransmission -----------------------------------------------------------------------------

void Server::arm_retransmit(Step<Server>& step) {
  if (!std::exchange(retransmit_armed_, true))
    step.set_timer(Timer::retransmit, config_.retransmit);
}

void Server::retransmit(Step<Server>& step) {
  retransmit_armed_ = false;
  for (Pending& pending : pending_) {
    if (is_due(++pending.age)) replicate(pending, step);
  }
  for (Transfer& transfer : transfers_) {
    if (is_due(++transfer.age)) transmit(transfer, step);
  }
  if (!pending_.empty() || !transfers_.empty()) arm_retransmit(step);
}

// --- Load and splits ----------------------------------------------------------------------------

void Server::report_load(const Shard& shard, Step<Server>& step) {
  const std::uint64_t limit = load_limit();
  std::uint32_t keys = 0;
  std::uint64_t requests = 0;
  for (auto row = begin_of(shard), end = end_of(shard); row != end; ++row, ++keys) {
    requests += row->second.requests;
    if (row->second.requests <= limit) continue;
    step.observe(
        HotKey{{row->first.key}, row->second.requests, limit, config_.cluster.load_window});
  }
  Token split_at = requests > limit ? load_median(shard, requests) : Token{};
  if (!split_at && keys > config_.cluster.split_keys.value_or(keys)) {
    split_at = std::next(begin_of(shard), keys / 2)->first.token;
  }
  if (split_at == shard.first) split_at = {};  // the keys beyond last_token share one token
  report(ShardLoad{shard.first, shard.epoch, requests, split_at}, step);
}

// The most requests in one load window that do not exceed split_load.
std::uint64_t Server::load_limit() const {
  constexpr std::uint64_t unlimited = ~std::uint64_t{0};
  const std::optional<Rate>& rate = config_.cluster.split_load;
  if (!rate) return unlimited;
  const Wide limit = Wide{rate->count} * static_cast<Wide>(config_.cluster.load_window.ns) /
                     static_cast<Wide>(rate->per.ns);
  return static_cast<std::uint64_t>(std::min<Wide>(limit, unlimited));
}

// The split that divides the requests most evenly; 0 if they all ask for one key.
Token Server::load_median(const Shard& shard, std::uint64_t requests) {
  Token best;
  std::uint64_t best_half = 0;
  std::uint64_t left = 0;
  for (auto row = begin_of(shard), end = end_of(shard); row != end; ++row) {
    const std::uint64_t smaller_half = std::min(left, requests - left);
    if (smaller_half > best_half) {
      best = row->first.token;
      best_half = smaller_half;
    }
    left += row->second.requests;
  }
  return best;
}

}  // namespace ballast::placement
