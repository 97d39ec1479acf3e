// The cell's log in the store, and the election of the master.
#include "algorithms/locks/service.h"

#include <algorithm>
#include <utility>

namespace ballast::locks {

// Out of line, so that the mutants share one copy.
Service::Service(const Config& config) : config_(config) {}
Service::Service(const Service&) = default;

Service::State Service::state() const {
  return {master_.has_value(), database_.epoch, database_.revision, database_.sessions.size()};
}

void Service::on_recover(const Record& record) {
  const LogWord& logged = std::get<LogWord>(record);
  if (logged.revision != log_.size() + 1) return;  // the store has whatever the disk has lost
  log_.push_back(logged.word);
  database_.apply(logged.word);
}

// A random session keeps the node's requests apart from those of its earlier incarnations.
void Service::on_start(Step<Service>& step) {
  request_.id = {step.self(), static_cast<std::uint32_t>(step.choose(std::uint64_t{1} << 32)), 0};
  wait_for_master(step);
}

void Service::on_request(const Request& request, Step<Service>& step) {
  step.reply(request.id, {Outcome::failed, 0, {}});
}

void Service::on_message(NodeId from, const Message& message, Step<Service>& step) {
  if (const auto* heartbeat = std::get_if<Heartbeat>(&message)) receive(from, *heartbeat, step);
  if (!master_) return;
  if (const auto* keep_alive = std::get_if<KeepAlive>(&message)) {
    receive(from, *keep_alive, step);
  } else if (const auto* call = std::get_if<Call>(&message)) {
    receive(*call, step);
  } else if (const auto* fetch = std::get_if<Fetch>(&message)) {
    if (fetch->after < log_.size()) step.send(from, words_after(fetch->after));
  }
  flush(step);
}

void Service::on_timer(Timer timer, Step<Service>& step) {
  if (timer == Timer::election) {
    if (!master_ && !asking_) ask_store(0, step);
  } else if (timer == Timer::store_retry) {
    if (!asking_) return;
    store_index_ = step.choose(config_.store_nodes.size());
    send_to_store(step);
  } else if (master_) {
    if (timer == Timer::heartbeat) {
      master_->heartbeat_due = true;
      check_health(step);
    } else {
      on_session_timer(timer, {step.timer_key()}, step);
    }
    flush(step);
  }
}

// --- Standbys -----------------------------------------------------------------------------------

Heartbeat Service::words_after(Revision revision) const {
  ensure(revision <= log_.size(), "a heartbeat starts within the log");
  return {revision, {log_.begin() + static_cast<std::ptrdiff_t>(revision), log_.end()}};
}

// Heartbeats keep the standbys up to date, so a failover reads only the end of the log.
void Service::receive(NodeId from, const Heartbeat& heartbeat, Step<Service>& step) {
  const Revision end = heartbeat.after + heartbeat.words.size();
  // A master or a claimant learns its fate from the store.
  const bool claims = asking_ && request_.command.operation == Operation::cas;
  if (master_ || claims || end < log_.size()) return;
  if (heartbeat.after > log_.size()) {
    step.send(from, Fetch{log_.size()});
  } else {
    while (log_.size() < end) append(heartbeat.words[log_.size() - heartbeat.after], step);
  }
  wait_for_master(step);
}

void Service::wait_for_master(Step<Service>& step) {
  const auto spread = static_cast<std::uint64_t>(config_.master_timeout.ns / 2);
  const Duration jitter{static_cast<std::int64_t>(step.choose(spread))};
  asking_ = false;
  watched_epoch_ = database_.epoch;
  step.set_timer(Timer::election, config_.master_timeout + jitter);
}

// The suspicious standby has read the whole log. It claims the cell, unless another node just has.
void Service::reached_end_of_log(Step<Service>& step) {
  if (database_.epoch != watched_epoch_) return wait_for_master(step);
  ask_store(encode({ChangeKind::elect, {step.self().value}}).front(), step);
}

// --- The store ----------------------------------------------------------------------------------

// Tries to put the word into the register after the known log. With 0, reads that register.
void Service::ask_store(std::uint64_t word, Step<Service>& step) {
  ++request_.id.sequence;
  request_.command = {word == 0 ? Operation::read : Operation::cas, log_.size() + 1,
                      static_cast<std::int64_t>(word), 0, 0};
  asking_ = true;
  send_to_store(step);
}

void Service::send_to_store(Step<Service>& step) {
  step.call(config_.store_nodes[store_index_], request_);
  redirected_ = false;
  step.set_timer(Timer::store_retry, config_.master_timeout / 8);
}

void Service::on_answer(NodeId from, const Answer& answer, Step<Service>& step) {
  if (!asking_ || answer.request != request_.id) return;
  ensure(request_.command.key == log_.size() + 1, "an open request names the next register");
  const Response& response = answer.response;
  if (response.outcome != Outcome::ok) {
    // Follow one redirect per attempt, because stale hints can form a cycle.
    if (response.leader && !std::exchange(redirected_, true)) step.call(response.leader, request_);
    return;
  }
  asking_ = false;
  step.cancel_timer(Timer::store_retry);
  for (std::size_t i = 0; i < config_.store_nodes.size(); ++i) {
    if (config_.store_nodes[i] == from) store_index_ = i;
  }
  const bool is_read = request_.command.operation == Operation::read;
  const bool was_empty = is_read == (response.value == 0);
  if (!was_empty) {
    if (is_read) learn(static_cast<std::uint64_t>(response.value), step);
    return master_ ? step_down(step) : ask_store(0, step);
  }
  if (!is_read) {
    const auto change = learn(static_cast<std::uint64_t>(request_.command.value), step);
    if (master_) {
      ensure(!master_->unwritten.empty(), "the master writes only the words of its draft");
      master_->unwritten.erase(master_->unwritten.begin());
      if (change && ends_session(change->kind)) clean_up(step);  // starts lock-delays
    } else if (database_.epoch == database_.revision) {
      take_over(step);
    }
  }
  return master_ ? still_master(step) : reached_end_of_log(step);
}

std::optional<Change> Service::append(std::uint64_t word, Step<Service>& step) {
  log_.push_back(word);
  step.persist(LogWord{log_.size(), word});
  return database_.apply(word);
}

// The word is durable in the store, so the fact does not wait for this node's disk.
std::optional<Change> Service::learn(std::uint64_t word, Step<Service>& step) {
  const std::optional<Change> change = append(word, step);
  if (!change) return change;
  if (change->kind == ChangeKind::open) step.reach(ServiceGoal::session_opened);
  const Duration delay = ends_session(change->kind) ? config_.delay() : Duration{};
  step.observe_ahead(CellChanged{database_.revision, config_.first_node, change->kind, change->key,
                                 change->session, change->value,
                                 less_drift(delay, config_.max_drift)});
  return change;
}

// --- The master's side of the log ---------------------------------------------------------------

// The draft and the held replies are dropped. No client has seen them.
void Service::step_down(Step<Service>& step) {
  step.reach(ServiceGoal::master_deposed);
  master_.reset();
  wait_for_master(step);
}

// The latest request found its register empty, so the node was the master when it sent the request.
void Service::still_master(Step<Service>& step) {
  std::erase_if(master_->outbox, [&](const HeldReply& held) {
    if (held.sequence > request_.id.sequence || held.revision > database_.revision) return false;
    step.send(held.to, held.reply);
    return true;
  });
  if (std::exchange(master_->heartbeat_due, false)) {
    step.broadcast(words_after(std::exchange(master_->announced, database_.revision)));
    step.set_timer(Timer::heartbeat, config_.master_timeout / 4);
    for (const auto& [id, session] : master_->sessions) {
      if (!session.events.empty()) reply(id, {}, step);  // the events may have been lost
    }
  }
  flush(step);
}

void Service::record(const Change& change) {
  for (const std::uint64_t word : encode(change)) {
    master_->draft.apply(word);
    master_->unwritten.push_back(word);
  }
}

// A reply waits for a request that starts after it, like a read at Raft's read index. Otherwise a
// deposed master could grant a lease that its successor knows nothing of.
void Service::send_when_confirmed(NodeId to, Reply reply, Revision revision, Step<Service>&) {
  const std::uint64_t sequence = request_.id.sequence + 1;
  // Replace an earlier copy, so that retries do not pile up while the store is silent.
  std::erase_if(master_->outbox, [&](const HeldReply& held) {
    return held.sequence == sequence && held.reply.session == reply.session &&
           held.reply.result.call == reply.result.call;
  });
  master_->outbox.push_back({to, std::move(reply), revision, sequence});
}

// Starts the next request to the store, if anything waits for one.
void Service::flush(Step<Service>& step) {
  if (asking_) return;
  if (!master_->unwritten.empty()) {
    ask_store(master_->unwritten.front(), step);
  } else if (!master_->outbox.empty() || master_->heartbeat_due) {
    ask_store(0, step);
  }
}

}  // namespace ballast::locks
