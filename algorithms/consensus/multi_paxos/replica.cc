// The replica of Multi-Paxos: learns decisions, executes them in order, and takes checkpoints.
#include "algorithms/consensus/replica.h"

#include <algorithm>
#include <utility>

#include "algorithms/consensus/multi_paxos/multi_paxos.h"

namespace ballast::multi_paxos {

// --- Learning -----------------------------------------------------------------------------------

// A4: a ballot has one value per slot, so a vote in the leader's ballot holds the decided value.
void MultiPaxos::receive(NodeId /*from*/, const Decision& decision, Step<MultiPaxos>& step) {
  const Vote* own = vote_in(decision.slot);
  if (own == nullptr || own->ballot != decision.ballot) return;
  learn(decision.slot, SlotValue(own->value), step);
}

// Learns from this node's own votes in the slots that the leader has executed. A vote in another
// ballot may be for another value, so its slot needs a CatchUp.
void MultiPaxos::learn_votes(Ballot ballot, Slot executed, Step<MultiPaxos>& step) {
  std::vector<std::pair<Slot, SlotValue>> decided;
  if (std::exchange(scanned_ballot_, ballot) != ballot) scanned_ = {};
  auto at = slots_.upper_bound(std::max(executed_, scanned_));
  scanned_ = std::max(scanned_, executed);
  for (; at != slots_.end() && at->first <= executed; ++at) {
    const SlotState& slot = at->second;
    if (slot.decided || !slot.vote) continue;
    if (slot.vote->ballot == ballot) decided.emplace_back(at->first, slot.vote->value);
  }
  for (const auto& [slot, value] : decided) learn(slot, value, step);
}

void MultiPaxos::learn(Slot slot, const SlotValue& value, Step<MultiPaxos>& step) {
  if (slot <= executed_) return;
  if (auto* leader = std::get_if<Leader>(&role_)) {
    const auto asked = leader->asked.find(slot);
    if (asked != leader->asked.end()) {
      // A different value can only have been decided in a higher ballot.
      if (asked->second.value != value) {
        become_follower(step);
      } else {
        leader->asked.erase(asked);
      }
    }
  }
  SlotState& state = slots_[slot];
  if (state.decided) return;
  state.decided = value;
  step.observe(Decided{slot, value_of(value)});
  execute_when_ready(slot, value, step);
}

// REQUIRES that the slot lies after the checkpoint.
bool MultiPaxos::is_decided(Slot slot) const {
  const auto known = slots_.find(slot);
  return known != slots_.end() && known->second.decided;
}

// --- Executing ----------------------------------------------------------------------------------

// A new decision waits in its slot until all earlier slots are decided.
void MultiPaxos::execute_when_ready(Slot slot, const SlotValue& /*value*/, Step<MultiPaxos>& step) {
  if (slot != executed_.next()) step.reach(Goal::decided_out_of_order);
  execute_in_order(step);
}

// R2 and R3: a replica executes all decisions in the order of the slots.
void MultiPaxos::execute_in_order(Step<MultiPaxos>& step) {
  for (;;) {
    const auto next = slots_.find(executed_.next());
    if (next == slots_.end() || !next->second.decided) break;
    executed_ = executed_.next();
    execute(executed_, *next->second.decided, step);
    if (executed_.value % config_.checkpoint_every == 0) take_checkpoint(false, step);
  }
  drop_old_configurations();
  const auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return;
  if (leader->configured != last_change()) prepare_for_change(*leader, step);
  propose_waiting(step);
}

// A request is decided in two slots if its client asked two leaders. The session detects the
// duplicate.
void MultiPaxos::execute(Slot slot, const SlotValue& value, Step<MultiPaxos>& step) {
  step.observe(Executed{slot, value_of(value)});
  if (!value.request) return;
  if (value.request->command.operation == Operation::administer) {
    return change_configuration(slot, *value.request, step);
  }
  const StateMachine::Session* session = machine_.session(value.request->id);
  if (session != nullptr && session->sequence >= value.request->id.sequence) {
    step.reach(Goal::executed_once);
  }
  const std::optional<Response> response = machine_.apply(*value.request);
  const bool leads = std::holds_alternative<Leader>(role_);
  if (leads && response) step.reply(value.request->id, *response);
}

// --- Checkpoints and catching up (PML 5.2) ------------------------------------------------------

// A checkpoint replaces the votes and decisions that it covers, in memory and on disk. All replicas
// take checkpoints at the same slots, and also after they have `installed` one from a peer.
void MultiPaxos::take_checkpoint(bool installed, Step<MultiPaxos>& step) {
  checkpoint_ = executed_;
  if (installed) {
    trailing_.clear();
  } else if (config_.trailing_entries > 0) {
    for (const auto& [slot, state] : slots_) {
      if (slot <= checkpoint_ && state.decided) trailing_.push_back(*state.decided);
    }
    config_.keep_trailing(trailing_);
  }
  slots_.erase(slots_.begin(), slots_.upper_bound(checkpoint_));
  CheckpointKept kept{promised_, checkpoint_, machine_, {}, configurations_};
  for (const auto& [slot, state] : slots_) {
    if (state.vote) kept.votes.push_back(*state.vote);
  }
  persist_checkpoint(std::move(kept), step);
  step.write_data(config_.data_of(machine_, step.value_size()), /*in_background=*/!installed);
  step.observe(Checkpointed{checkpoint_, digest(machine_), installed});
}

// Heartbeats queue behind a large answer, and each shows that this node lags. If each made it ask
// again, the copies of the answer would fill the leader's NIC. So a question is repeated only after
// twice the time that the last answer took.
void MultiPaxos::ask_to_catch_up(NodeId peer, Step<MultiPaxos>& step) {
  const Time now = step.monotonic();
  if (std::exchange(catch_up_.executed, executed_) != executed_) {
    catch_up_.first_asked_at = now;
  } else if (now - catch_up_.last_asked_at < catch_up_.answer_time * 2) {
    return;
  }
  catch_up_.last_asked_at = now;
  step.send(peer, CatchUp{executed_});
}

void MultiPaxos::receive(NodeId from, const CatchUp& request, Step<MultiPaxos>& step) {
  if (request.executed >= executed_) return;
  if (request.executed.value + trailing_.size() < checkpoint_.value) {
    return step.send(from, Checkpoint{executed_, machine_, configurations_});
  }
  step.send(from, decisions_after(request.executed, max_repeated(config_, step.value_size())));
}

// A lagging peer receives only slots that this replica has executed: all of those are decided.
Decisions MultiPaxos::decisions_after(Slot executed, std::uint64_t most) const {
  Decisions known{executed.next(), {}};
  Slot next = known.first;
  for (; next <= checkpoint_; next = next.next()) {
    if (known.values.size() == most) return known;
    known.values.push_back(trailing_[trailing_.size() - 1 - (checkpoint_.value - next.value)]);
  }
  for (auto at = slots_.find(next); at != slots_.end() && at->first <= executed_; ++at) {
    if (known.values.size() == most) break;
    known.values.push_back(*at->second.decided);
  }
  return known;
}

void MultiPaxos::receive(NodeId from, const Decisions& decisions, Step<MultiPaxos>& step) {
  const Slot before = executed_;
  Slot slot = decisions.first;
  for (const SlotValue& value : decisions.values) {
    if (slot > executed_) step.reach(Goal::caught_up_by_decisions);
    learn(slot, value, step);
    slot = slot.next();
  }
  if (executed_ == before) return;
  catch_up_.answer_time =
      std::min(step.monotonic() - catch_up_.first_asked_at, config_.election_timeout.min);
  // A full message may not be the last, and under load one for each heartbeat is too few.
  if (decisions.values.size() >= max_repeated(config_, step.value_size()))
    ask_to_catch_up(from, step);
}

void MultiPaxos::receive(NodeId from, const Checkpoint& checkpoint, Step<MultiPaxos>& step) {
  if (checkpoint.slot <= executed_) return;
  const std::uint64_t bytes = config_.data_of(checkpoint.machine, step.value_size());
  if (!download_.has_data(from, checkpoint, checkpoint.slot.value, bytes, config_, step)) return;
  step.reach(Goal::caught_up_by_checkpoint);
  if (const auto* leader = std::get_if<Leader>(&role_)) {
    // Another leader has decided a slot in which this leader still waits for votes.
    const bool overtaken =
        !leader->asked.empty() && leader->asked.begin()->first <= checkpoint.slot;
    if (overtaken) become_follower(step);
  }
  install(checkpoint, step);
  take_checkpoint(true, step);
  execute_in_order(step);
}

void MultiPaxos::receive(NodeId from, const GetChunk& request, Step<MultiPaxos>& step) {
  download_.serve(from, request, step);
}

void MultiPaxos::receive(NodeId from, const SnapshotChunk& chunk, Step<MultiPaxos>& step) {
  // A node that lacks the state could win an election, but not serve.
  if (std::holds_alternative<Follower>(role_)) reset_election_timer(step);
  if (const auto offer = download_.take(from, chunk, step)) on_message(from, *offer, step);
}

// A peer's checkpoint replaces the whole replicated state: data, client sessions and voters.
void MultiPaxos::install(const Checkpoint& checkpoint, Step<MultiPaxos>& step) {
  machine_ = checkpoint.machine;
  executed_ = checkpoint.slot;
  install_configurations(checkpoint.configurations, step);
}

}  // namespace ballast::multi_paxos
