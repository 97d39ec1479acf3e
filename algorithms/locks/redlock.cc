#include "algorithms/locks/redlock.h"

#include <algorithm>

namespace ballast::locks {

// --- The server ---------------------------------------------------------------------------------

RedisServer::State RedisServer::state() const {
  State state;
  for (const auto& [key, entry] : entries_) state.keys += entry.value != 0;
  return state;
}

void RedisServer::on_recover(const Record& record) {
  longest_ttl_ = std::get<RestartDelay>(record).ttl;
}

// A delayed restart: the server stays away until all locks that it has forgotten have expired.
void RedisServer::on_start(Step<RedisServer>& step) { available_at_ = step.now() + longest_ttl_; }

// The key may have expired, and now belong to another client.
bool RedisServer::may_delete(const Entry& entry, std::uint64_t value) const {
  return entry.value == value;
}

void RedisServer::on_message(NodeId from, const Message& message, Step<RedisServer>& step) {
  if (step.now() < available_at_) return;
  const auto& command = std::get<RedisCommand>(message);
  Entry& entry = entries_[command.key];
  if (command.ttl == Duration{}) {
    if (may_delete(entry, command.value)) entry = {};
    return;
  }
  if (command.ttl > longest_ttl_) {
    longest_ttl_ = command.ttl;
    step.persist(RestartDelay{longest_ttl_});
  }
  if (entry.value == 0 || entry.expires <= step.now())
    entry = {command.value, step.now() + command.ttl};
  step.send(from, Ack{command.key, command.value, 0, entry.value == command.value});
}

void RedisServer::on_request(const Request& request, Step<RedisServer>& step) {
  step.reply(request.id, {Outcome::failed, 0, {}});
}

// --- The client ---------------------------------------------------------------------------------

void Redlock::on_request(const Request& request, Step<Redlock>& step) {
  if (jobs_.size() >= max_queued || std::count(jobs_.begin(), jobs_.end(), request) > 0) return;
  jobs_.push_back(request);
  if (phase_ == Phase::idle) lock(step);
}

void Redlock::on_message(NodeId from, const Message& message, Step<Redlock>& step) {
  const auto& ack = std::get<Ack>(message);
  if (ack.section != value_) return;
  if (phase_ == Phase::locking) {
    count_answer(from, ack.accepted, step);
  } else if (phase_ == Phase::writing && ack.number == steps_done_ + 1 && ack.accepted) {
    end_step(step);
  }
}

void Redlock::on_answer(NodeId from, const Answer& answer, Step<Redlock>& step) {
  if (write_.take(from, answer, fenced_update, step)) end_step(step);
}

void Redlock::on_timer(Timer, Step<Redlock>& step) {
  switch (phase_) {
    case Phase::idle:
    case Phase::backing_off:
      phase_ = Phase::idle;
      if (!jobs_.empty()) lock(step);
      return;
    case Phase::locking:
      return unlock(step);
    case Phase::writing:
      if (!config_.job.uses_store) return begin_step(step);  // no answer: the step is repeated
      write_.retry(step);
      return step.set_timer(Timer::phase, config_.job.retry_after);
    case Phase::computing:
      break;
  }
  const NodeId resource = config_.job.resource_of(key_.value);
  if (!resource) return end_step(step);
  const Access access{key_, 0, value_, steps_done_ + 1};
  config_.job.uses_store ? write_.begin(access, config_.job, step) : step.send(resource, access);
  phase_ = Phase::writing;
  step.set_timer(Timer::phase, config_.job.uses_store ? config_.job.retry_after : config_.ttl / 2);
}

// The validity counts from before the first request.
void Redlock::lock(Step<Redlock>& step) {
  phase_ = Phase::locking;
  key_ = {jobs_.front().command.key};
  value_ = 1 + step.choose(std::uint64_t{1} << 52);
  valid_until_ = step.now() + less_drift(config_.ttl, config_.max_drift);
  step.observe(LeaseRequested{config_.server_nodes.front(), config_.server_nodes.back(),
                              config_.max_drift, config_.excuse_clock_faults});
  answered_.clear();
  grants_ = 0;
  for (const NodeId node : config_.server_nodes)
    step.send(node, RedisCommand{key_, value_, config_.ttl});
  step.set_timer(Timer::phase, config_.ttl / 4);
}

void Redlock::count_answer(NodeId from, bool granted, Step<Redlock>& step) {
  if (std::count(answered_.begin(), answered_.end(), from) > 0) return;
  answered_.push_back(from);
  grants_ += granted;
  const std::size_t servers = config_.server_nodes.size();
  if (2 * grants_ > servers) {
    begin_step(step);
  } else if (2 * (answered_.size() - grants_) >= servers) {
    unlock(step);
  }
}

// A step begins only if it can end within the validity. A job locks again for its remaining steps.
void Redlock::begin_step(Step<Redlock>& step) {
  if (step.now() + config_.job.step_time >= valid_until_) return unlock(step);
  if (!holds()) step.observe(LockGranted{key_.value, step.self(), 0});
  step.observe(LockUsed{key_, {}, value_});
  phase_ = Phase::computing;
  step.set_timer(Timer::phase, config_.job.step_time);
}

void Redlock::end_step(Step<Redlock>& step) {
  ensure(!jobs_.empty(), "a client holds a lock only for a job");
  if (++steps_done_ < config_.job.steps) return begin_step(step);
  steps_done_ = 0;
  step.reply(jobs_.front().id, {});
  jobs_.erase(jobs_.begin());
  unlock(step);
}

// Unlocks all servers, even those that seemed to refuse. A random pause keeps competing clients
// from splitting the servers again.
void Redlock::unlock(Step<Redlock>& step) {
  if (holds()) step.observe(LockReleased{key_.value, step.self()});
  for (const NodeId node : config_.server_nodes) step.send(node, RedisCommand{key_, value_, {}});
  phase_ = Phase::backing_off;
  step.set_timer(Timer::phase, config_.ttl / 100, config_.ttl / 4);
}

}  // namespace ballast::locks
