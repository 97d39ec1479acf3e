#include "algorithms/placement/router.h"

namespace ballast::placement {

Router::Router(const Config& config) : config_(config) {
  for (const std::vector<NodeId>& nodes : config.shards) contacts_.emplace_back(nodes);
}

Router::State Router::state() const {
  State state{pending_.size(), {}};
  for (const Contact& contact : contacts_) state.contacts.push_back(contact.node());
  return state;
}

// A command has no key, so the operator must send it to a shard.
void Router::on_request(const Request& request, Step<Router>& step) {
  if (request.command.operation == Operation::administer)
    return step.reply(request.id, {Outcome::failed, 0, {}}, step.return_path());
  last_ticket_ = last_ticket_.next();
  const Pending pending{request, step.return_path(), *config_.shard_of(request.command.key)};
  step.set_timer({Timer::timeout, last_ticket_.value}, config_.timeout);
  send(pending_.emplace(last_ticket_, pending).first, step);
}

void Router::on_answer(NodeId from, const Answer& answer, Step<Router>& step) {
  const auto entry = find(step.return_path().ticket, answer.request);
  if (entry == pending_.end()) return;
  Contact& contact = contacts_[entry->second.shard];
  const Response& response = answer.response;
  if (response.outcome == Outcome::redirect) {
    if (!contact.prefer(response.leader)) contact.avoid(entry->second.asked);
    return try_again(entry, answer.failure(from), step);
  }
  if (response.outcome == Outcome::ok) contact.prefer(from);
  // A deposed leader may refuse every request, because its backlog never shrinks.
  if (response.outcome != Outcome::ok) contact.avoid(entry->second.asked);
  finish(entry, {response.outcome, response.value, {}},
         response.outcome == Outcome::ok ? RequestFailure{} : answer.failure(from), step);
}

void Router::on_connection_error(const ConnectionError& error, Step<Router>& step) {
  for (Contact& contact : contacts_) contact.avoid(error.peer);
  const auto entry = find(error.ticket, error.request);
  if (entry != pending_.end() && entry->second.asked == error.peer)
    try_again(entry, error.request_failure(step.self()), step);
}

void Router::on_timer(Timer timer, Step<Router>& step) {
  const auto entry = pending_.find({step.timer_key()});
  ensure(entry != pending_.end(), "only a pending request has timers");
  step.reach(Goal::silent_node_left);
  on_silence(entry->second);
  static const FailureCause timed_out{FailureReason::timeout, "timeout"};
  if (timer == Timer::timeout)
    finish(entry, {Outcome::unknown, 0, {}}, {timed_out, step.self(), entry->second.asked}, step);
}

// Tickets repeat after a crash.
Router::Table::iterator Router::find(Ticket ticket, const RequestId& request) {
  const auto entry = pending_.find(ticket);
  return entry != pending_.end() && entry->second.request.id == request ? entry : pending_.end();
}

void Router::send(Table::iterator entry, Step<Router>& step) {
  auto& [ticket, pending] = *entry;
  ++pending.attempts;
  pending.asked = contacts_[pending.shard].node();
  pending.call = step.proxy(pending.asked, pending.request, ticket);
  step.set_timer({Timer::suspect, ticket.value}, config_.suspect_after);
}

// During an election no node serves. A redirect without a leader tells the client to try later.
void Router::try_again(Table::iterator entry, const RequestFailure& failure, Step<Router>& step) {
  const Pending& pending = entry->second;
  if (pending.attempts > contacts_[pending.shard].size())
    return finish(entry, {Outcome::redirect, 0, {}}, failure, step);
  step.hang_up(pending.call);
  send(entry, step);
}

void Router::finish(Table::iterator entry, Response response, const RequestFailure& failure,
                    Step<Router>& step) {
  const auto& [ticket, pending] = *entry;
  step.hang_up(pending.call);
  step.cancel_timer({Timer::suspect, ticket.value});
  step.cancel_timer({Timer::timeout, ticket.value});
  step.reply(pending.request.id, response, pending.path, {failure});
  pending_.erase(entry);
}

}  // namespace ballast::placement
