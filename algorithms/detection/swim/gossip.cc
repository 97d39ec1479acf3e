// SWIM's suspicion mechanism (section 4.2) and the dissemination of updates (section 4.1).
#include <algorithm>

#include "algorithms/detection/swim/swim.h"

namespace ballast::detection::swim {

void Swim::merge(const Update& update, Step<Swim>& step) {
  if (update.member == self_) return refute(update.belief, step);
  if (!is_listed(update.member, step)) return;
  const Belief held = belief(update.member);
  if (update.belief > held) return adopt(update, step);
  if (update.belief == held && held.status == Status::suspected) confirm(update, step);
}

// The claim is an accusation, or an incarnation that this node had before a restart.
void Swim::refute(Belief claim, Step<Swim>& step) {
  if (claim <= belief(self_)) return;
  incarnation_ = claim.incarnation + 1;
  change_health(+1);
  step.reach(Goal::refuted);
  step.observe(Believes{self_, belief(self_)});
  broadcast({self_, belief(self_)}, step);
}

// A failed member keeps its entry, as a tombstone that outranks older gossip.
void Swim::adopt(const Update& update, Step<Swim>& step) {
  ensure(is_listed(update.member, step), "a node adopts beliefs only about the other members");
  Member& member = members_[update.member];
  if (member.belief.status == Status::failed && update.belief.status == Status::alive) {
    step.reach(Goal::revived);
  }
  member.belief = update.belief;
  member.since = now_;
  member.accusers.clear();
  cancel_suspicion(update.member, step);
  if (update.belief.status == Status::suspected) add_accuser(update.member, update.accuser, step);
  step.observe(Believes{update.member, update.belief});
  broadcast(update, step);
}

// Lifeguard: each of the first few independent accusers shortens the suspicion and is passed on.
void Swim::confirm(const Update& update, Step<Swim>& step) {
  const std::vector<NodeId>& accusers = members_[update.member].accusers;
  if (accusers.size() > config_.expected_confirmations(size())) return;
  if (std::find(accusers.begin(), accusers.end(), update.accuser) != accusers.end()) return;
  step.reach(Goal::suspicion_confirmed);
  add_accuser(update.member, update.accuser, step);
  broadcast(update, step);
}

void Swim::add_accuser(NodeId id, NodeId accuser, Step<Swim>& step) {
  Member& member = members_[id];
  const Duration timeout = config_.suspicion_timeout(size(), member.accusers.size());
  member.accusers.push_back(accuser);
  member.fails_at = member.since + timeout;
  step.set_timer({Timer::suspicion, id.value}, member.fails_at - now_);
}

void Swim::cancel_suspicion(NodeId member, Step<Swim>& step) {
  step.cancel_timer({Timer::suspicion, member.value});
}

// A fault may fire the timer early, but the suspect keeps its time to refute.
void Swim::suspicion_timed_out(NodeId member, Step<Swim>& step) {
  const Duration left = members_[member].fails_at - now_;
  if (left > Duration{}) return step.set_timer({Timer::suspicion, member.value}, left);
  declare_failed(member, step);
}

void Swim::declare_failed(NodeId member, Step<Swim>& step) {
  step.reach(Goal::suspicion_expired);
  adopt({member, {belief(member).incarnation, Status::failed}}, step);
}

// Queues an update in place of any older one about the same member.
void Swim::broadcast(const Update& update, Step<Swim>& step) {
  std::erase_if(broadcasts_,
                [&](const Broadcast& old) { return old.update.member == update.member; });
  broadcasts_.insert(broadcasts_.begin(), {update});
  if (gossiping_ || config_.gossip_nodes == 0) return;
  gossiping_ = true;
  // Rounds follow a fixed schedule, but idle ones are skipped.
  const Duration interval = config_.gossip_interval;
  step.set_timer(Timer::gossip, interval - Duration{(now_ + gossip_phase_).ns % interval.ns});
}

void Swim::gossip(Step<Swim>& step) {
  const std::vector<NodeId> receivers =
      draw(config_.gossip_nodes, step, config_.gossip_to_the_dead);
  for (const NodeId to : receivers) {
    if (!broadcasts_.empty()) send(to, {}, step);
  }
  gossiping_ = !broadcasts_.empty() && !receivers.empty();
  if (gossiping_) step.set_timer(Timer::gossip, config_.gossip_interval);
}

// Piggybacks the updates that have been sent least often.
void Swim::send(NodeId to, Packet packet, Step<Swim>& step) {
  for (auto i = std::min<std::size_t>(broadcasts_.size(), config_.updates_per_packet); i-- > 0;) {
    packet.updates.push_back(broadcasts_[i].update);
    const std::uint32_t sent = ++broadcasts_[i].transmissions;
    for (auto j = i + 1; j < broadcasts_.size() && broadcasts_[j].transmissions < sent; ++j) {
      std::swap(broadcasts_[j - 1], broadcasts_[j]);
    }
  }
  const std::uint32_t limit = config_.transmissions(size());
  while (!broadcasts_.empty() && broadcasts_.back().transmissions >= limit) broadcasts_.pop_back();
  packet.incarnation = incarnation_;
  step.send(to, std::move(packet));
}

// As in memberlist, a failure in a full state counts only as a suspicion. Otherwise a node that
// returns from a partition would have everybody declared failed. A departure is no accusation.
Status Swim::in_full_state(Status status) const {
  return status == Status::failed ? Status::suspected : status;
}

void Swim::send_state(NodeId to, Kind kind, Step<Swim>& step) const {
  Packet packet{.kind = kind, .incarnation = incarnation_};
  for (const auto& member : members_) {
    Update update = update_about(member.first);
    update.belief.status = in_full_state(update.belief.status);
    if (update.belief != Belief{}) packet.updates.push_back(update);
  }
  step.send(to, std::move(packet));
}

Update Swim::update_about(NodeId id) const {
  const Member* member = members_.find(id);
  const bool is_accused = member != nullptr && !member->accusers.empty();
  return {id, belief(id), is_accused ? member->accusers.front() : self_};
}

}  // namespace ballast::detection::swim
