#include "sim/run/liveness/request_classes.h"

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

RequestClasses::RequestClasses(const Scenario& scenario)
    : clients_retry_until_answered_(scenario.workload && asks_until_answered(*scenario.workload)),
      is_failure_rare_(
          scenario.network.loss.is_zero() ||
          (clients_retry_until_answered_ && scenario.workload->timeout / attempts_that_mask_loss >=
                                                *scenario.workload->retry_after)) {
  if (!scenario.workload) return;
  for (const NodeGroup& group : scenario.groups) {
    if (sharding_algorithm_ != nullptr || !group.connects() || !scenario.gets_workload(group))
      continue;
    sharding_options_ = group.algorithm->connected(group.config, scenario.peers_of(group));
    if (group.algorithm->options(sharding_options_).shard_of(0))
      sharding_algorithm_ = group.algorithm;
  }
}

RequestClass RequestClasses::class_of(Operation operation, std::uint64_t key) const {
  return {operation, sharding_algorithm_ == nullptr
                         ? std::nullopt
                         : sharding_algorithm_->options(sharding_options_).shard_of(key)};
}

void RequestClasses::record(const HistoryLine& line, Time healed_at) {
  const ClientOperation& op = *line.operation;
  if (op.operation == Operation::administer) return;
  Attempts& attempts = attempts_by_class_[class_of(op.operation, op.key)];
  if (op.invoked >= attempts.answered_at && !line.invocation && !op.succeeded())
    is_failure_rare_ = false;
  if (op.invoked < healed_at || attempts.answered_at != Time::max()) return;
  if (line.invocation) {
    attempts.open.insert(op.invoked);
    if (attempts.begun++ > 0) return;
    attempts.first_begun_at = op.invoked;
    ++classes_requested_;
  } else if (attempts.open.extract(op.invoked) && op.succeeded()) {
    attempts.answered_at = op.returned;
    ++classes_recovered_;
  }
}

std::optional<RequestClass> RequestClasses::find_stuck(Time now, Duration limit) const {
  const std::uint64_t min_failures =
      is_failure_rare_ ? min_failures_without_loss : min_failures_despite_loss;
  for (const auto& [requests, attempts] : attempts_by_class_) {
    if (!attempts.is_overdue(now, limit)) continue;
    // A request that began less than `limit` ago may still succeed, and does not count as failed.
    // A single older one is proof enough if its client has been retrying all the time.
    const auto recent = std::distance(attempts.open.upper_bound(now - limit), attempts.open.end());
    const bool has_overdue = recent < std::ssize(attempts.open);
    if (attempts.begun - static_cast<std::uint64_t>(recent) >= min_failures ||
        (clients_retry_until_answered_ && has_overdue))
      return requests;
  }
  return std::nullopt;
}

std::string RequestClasses::why_maybe_stuck(Time now, Duration limit) const {
  for (const auto& [requests, attempts] : attempts_by_class_) {
    if (attempts.is_overdue(now, limit))
      return describe_unanswered(requests).text() + "; so few may fail by chance";
  }
  return {};
}

Sentence RequestClasses::describe_unanswered(const RequestClass& requests) const {
  const Attempts& attempts = attempts_by_class_.at(requests);
  return Sentence("no {} was answered, of {} begun from {} on, although other requests were",
                  to_text(requests), attempts.begun, attempts.first_begun_at);
}

}  // namespace ballast
