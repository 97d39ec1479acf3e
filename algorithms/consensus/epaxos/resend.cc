// Retransmission of lost messages.
#include <algorithm>
#include <bit>
#include <utility>

#include "algorithms/consensus/epaxos/epaxos.h"

namespace ballast {

using epaxos::Accepting;
using epaxos::PreAccepting;
using epaxos::Preparing;
using epaxos::Validating;

namespace {

// True after 1, 2, 4, 8 and then every 16 ticks. The back-off spares overloaded replicas.
bool is_due(std::uint64_t ticks) {
  constexpr std::uint64_t longest = 16;
  return ticks < longest ? std::has_single_bit(ticks) : ticks % longest == 0;
}

}  // namespace

// A busy replica repeats only its oldest messages, in a batch. A whole backlog would add to the
// load. While its oldest instances commit, the later ones are queued and not lost.
void Epaxos::resend(Step_& step) {
  const bool is_busy = leading_.size() > config_.max_in_flight;
  const std::uint64_t committed = committed_[member(self_)];
  const bool advances = std::exchange(committed_at_resend_, committed) < committed;
  if (is_busy && advances && recovering_ == 0) return;
  if (is_busy && config_.max_batch > 1) begin_batch();
  std::vector<Instance> late;
  std::uint64_t repeated = 0;
  for (auto& [instance, led] : leading_) {
    if (repeated == max_repeated(config_, step.value_size())) break;
    if (is_due(++led.ticks)) {
      resend(instance, led, step);
      ++repeated;
    }
    auto* stage = std::get_if<PreAccepting>(&led.stage);
    if (stage == nullptr || stage->answers.from.size() < majority(members_.size())) continue;
    ++stage->ticks_with_majority;
    if (stage->is_late()) late.push_back(instance);
  }
  for (const Instance& instance : late) count_pre_accepts(instance, step);
  end_batch(step);
}

// A Commit is not acknowledged, so a replica that waits unusually long for one asks for it. Asking
// is quicker than recovery and preempts no leader.
void Epaxos::ask_again(Step_& step) {
  std::map<Instance, std::uint64_t> before;
  before.swap(waited_for_);
  for (std::size_t i = 0; i < members_.size(); ++i) {
    if (rows_[i].needed <= committed_[i]) continue;
    const Instance instance{members_[i], committed_[i] + 1};
    const auto known = before.find(instance);
    const std::uint64_t ticks = known == before.end() ? 0 : known->second + 1;
    if (is_due(ticks)) step.broadcast(epaxos::Ask{instance});
    waited_for_[instance] = ticks;
  }
}

void Epaxos::receive(NodeId from, const epaxos::Ask& asked, Step_& step) {
  if (cell(asked.instance).entry.status == Status::committed) {
    send_commit(from, asked.instance, step);
  }
}

// Repeats the message of the current stage to the replicas that have not answered it.
void Epaxos::resend(const Instance& instance, Leading& led, Step_& step) {
  const Entry& entry = cell(instance).entry;
  const auto to_others = [&]<class M>(const M& message, auto has_answered) {
    for (const NodeId other : members_) {
      if (other == self_ || has_answered(other)) continue;
      if constexpr (std::constructible_from<epaxos::Part, M>) {
        send(other, message, step);
      } else {
        step.send(other, message);
      }
    }
  };
  if (const auto* pre = std::get_if<PreAccepting>(&led.stage)) {
    to_others(epaxos::PreAccept{instance, led.ballot, *entry.request, entry.initial},
              [&](NodeId other) { return pre->answers.has(other); });
  } else if (const auto* accepting = std::get_if<Accepting>(&led.stage)) {
    to_others(epaxos::Accept{instance, led.ballot, entry.no_op ? std::nullopt : entry.request,
                             entry.attributes, entry.initial},
              [&](NodeId other) { return accepting->answers.has(other); });
  } else if (const auto* preparing = std::get_if<Preparing>(&led.stage)) {
    to_others(epaxos::Prepare{instance, led.ballot},
              [&](NodeId other) { return preparing->replies.contains(other); });
  } else if (const auto* validating = std::get_if<Validating>(&led.stage)) {
    // Validate is repeated even if answered: a conflicting command may have been committed since.
    to_others(
        epaxos::Validate{instance, led.ballot, *entry.request, entry.initial, validating->support},
        [&](NodeId other) {
          return std::find(validating->quorum.begin(), validating->quorum.end(), other) ==
                 validating->quorum.end();
        });
    to_others(epaxos::Prepare{instance, led.ballot},
              [&](NodeId other) { return validating->replies.contains(other); });
  }
}

}  // namespace ballast
