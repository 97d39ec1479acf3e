#include "sim/run/request_classes.h"

namespace ballast {
namespace {

// A request that is sent this often before it times out hardly ever fails through lost messages.
constexpr std::int64_t attempts_that_mask_loss = 8;
// A class of requests counts as stuck after this many failures. Fewer can happen by chance even
// without message loss, for example at a node that was not healed.
constexpr std::uint64_t min_failures_without_loss = 5;

}  // namespace

std::string to_text(const RequestClass& requests) {
  return std::string(name_of(requests.operation)) +
         (requests.shard ? " to shard " + std::to_string(*requests.shard) : "");
}

RequestClasses::RequestClasses(const Scenario& s)
    : clients_retry_until_answered_(s.workload && asks_until_answered(*s.workload)),
      is_failure_rare_(s.network.loss.is_zero() || (clients_retry_until_answered_ &&
                                                    s.workload->timeout / attempts_that_mask_loss >=
                                                        *s.workload->retry_after)) {
  if (!s.workload) return;
  for (const NodeGroup& group : s.groups) {
    if (sharding_algorithm_ != nullptr || !group.algorithm->connects || !s.gets_workload(group))
      continue;
    sharding_options_ = group.algorithm->connected(group.config, s.peers_of(group));
    if (group.algorithm->options(sharding_options_).shard_of(0))
      sharding_algorithm_ = group.algorithm;
  }
}

RequestClass RequestClasses::class_of(Operation operation, std::uint64_t key) const {
  return {operation, sharding_algorithm_ == nullptr
                         ? std::nullopt
                         : sharding_algorithm_->options(sharding_options_).shard_of(key)};
}

void RequestClasses::note(const HistoryLine& line, Time healed) {
  const ClientOperation& op = *line.operation;
  if (op.operation == Operation::administer) return;
  Attempts& attempts = all_[class_of(op.operation, op.key)];
  if (op.invoked >= attempts.answered && !line.invocation && !op.succeeded())
    is_failure_rare_ = false;
  if (op.invoked < healed || attempts.answered != Time::max()) return;
  if (line.invocation) {
    attempts.open.insert(op.invoked);
    if (attempts.begun++ > 0) return;
    attempts.first = op.invoked;
    ++asked_;
  } else if (attempts.open.extract(op.invoked) && op.succeeded()) {
    attempts.answered = op.returned;
    ++recovered_;
  }
}

std::optional<RequestClass> RequestClasses::stuck(Time now, Duration limit) const {
  const std::uint64_t enough =
      is_failure_rare_ ? min_failures_without_loss : min_failures_despite_loss;
  for (const auto& [requests, attempts] : all_) {
    if (!attempts.is_overdue(now, limit)) continue;
    // A request that began less than `limit` ago may still succeed, and does not count as failed.
    // A single older one is proof enough if its client has been retrying all the time.
    const auto recent = std::distance(attempts.open.upper_bound(now - limit), attempts.open.end());
    const bool has_overdue = recent < std::ssize(attempts.open);
    if (attempts.begun - static_cast<std::uint64_t>(recent) >= enough ||
        (clients_retry_until_answered_ && has_overdue))
      return requests;
  }
  return std::nullopt;
}

std::string RequestClasses::why_unsure(Time now, Duration limit) const {
  for (const auto& [requests, attempts] : all_) {
    if (attempts.is_overdue(now, limit))
      return accusation(requests).text() + "; so few may fail by chance";
  }
  return {};
}

Sentence RequestClasses::accusation(const RequestClass& requests) const {
  const Attempts& attempts = all_.at(requests);
  return Sentence("no {} was answered, of {} begun from {} on, although other requests were",
                  to_text(requests), attempts.begun, attempts.first);
}

}  // namespace ballast
