// Batches and thrifty sending (6.2). The authors put a batch into one instance, which makes its
// commands conflict as one. Here each command keeps its instance, and only the messages are shared.
#include <algorithm>
#include <utility>

#include "algorithms/consensus/epaxos/epaxos.h"

namespace ballast {

using epaxos::Part;

// A replica is the leader of its own clients' requests. Execution may lag further, as in etcd,
// because a command also waits for those of other replicas.
bool Epaxos::is_overloaded(std::uint64_t queued) const {
  constexpr std::uint64_t execution_lag = 4;
  const std::size_t own = member(self_);
  return config_.is_full(queued + waiting_.size() + highest_[own] - committed_[own]) ||
         config_.is_full((highest_[own] - executed_[own]) / execution_lag);
}

void Epaxos::begin_batch() { outbox_.resize(members_.size()); }

// Sends each member its messages since begin_batch() as one.
void Epaxos::end_batch(Step_& step) {
  std::vector<std::vector<Part>> outbox = std::exchange(outbox_, {});
  for (std::size_t i = 0; i < outbox.size(); ++i) {
    if (outbox[i].size() == 1) {
      std::visit([&](const auto& only) { step.send(members_[i], only); }, outbox[i].front());
    } else if (!outbox[i].empty()) {
      step.send(members_[i], epaxos::Batch{std::move(outbox[i])});
    }
  }
}

void Epaxos::propose_waiting(Step_& step) {
  const std::size_t own = member(self_);
  while (!waiting_.empty() && in_flight_.has_room(committed_[own], config_)) {
    const std::uint64_t size =
        std::min<std::uint64_t>(waiting_.size(), config_.commands_per_batch(step.value_size()));
    if (size > 1) begin_batch();
    for (std::uint64_t i = 0; i < size; ++i, waiting_.pop()) propose(waiting_.front(), step);
    end_batch(step);
    in_flight_.add(highest_[own]);
  }
}

void Epaxos::receive(NodeId from, const epaxos::Batch& batch, Step_& step) {
  step.reach(Goal::batch_received);
  begin_batch();
  for (const Part& part : batch.parts) {
    std::visit([&](const auto& each) { receive(from, each, step); }, part);
  }
  end_batch(step);
}

// A thrifty replica asks the fast quorum that has answered last. If a member of it is silent,
// resend() asks the others, and those that answer take its place.
void Epaxos::note_quorum(const epaxos::PreAccepting& stage) {
  if (!config_.thrifty) return;
  if (stage.answers.from.size() >= fast_quorum()) {
    quorum_ = stage.answers;
  } else if (stage.is_late()) {
    quorum_ = {};
  }
}

}  // namespace ballast
