// SWIM's failure detector (sections 3.1 and 4.3), and Lifeguard's local health.
#include <algorithm>

#include "algorithms/detection/swim/swim.h"

namespace ballast::detection::swim {

void Swim::begin_probe(Step<Swim>& step) {
  probe_ = {};
  const NodeId target = next_target(step);
  if (!target) return step.cancel_timer(Timer::probe_timeout);
  ping(target, step);
  probe_ = {target, belief(target).incarnation, sequence_};
  step.set_timer(Timer::probe_timeout, config_.probe_timeout);
}

NodeId Swim::next_target(Step<Swim>& step) {
  while (true) {
    if (unprobed_.empty()) unprobed_ = draw(config_.round_robin ? size() : 1, step);
    if (unprobed_.empty()) return {};
    const NodeId next = unprobed_.back();
    unprobed_.pop_back();
    if (belief(next).status < Status::failed) return next;
  }
}

// Lifeguard's buddy system: a ping tells a suspect of the suspicion, so that it refutes at once.
void Swim::ping(NodeId target, Step<Swim>& step) {
  Packet packet{Kind::ping, ++sequence_};
  if (config_.lifeguard && belief(target).status == Status::suspected) {
    packet.updates.push_back(update_about(target));
  }
  send(target, std::move(packet), step);
}

void Swim::ask_helpers(Step<Swim>& step) {
  probe_.silent_helpers = draw(config_.indirect_checks, step, {}, probe_.target);
  probe_.has_helpers = !probe_.silent_helpers.empty();
  for (const NodeId helper : probe_.silent_helpers) {
    send(helper, {Kind::ping_req, probe_.sequence, probe_.target}, step);
  }
}

void Swim::relay_ping(NodeId requester, const Packet& request, Step<Swim>& step) {
  if (!is_listed(request.target, step)) return;
  ping(request.target, step);
  relays_.push_back({requester, request.sequence, sequence_, now_ + config_.probe_timeout});
  if (config_.lifeguard) step.set_timer({Timer::nack, sequence_}, config_.nack_timeout());
}

// The relay is gone if its ack has come.
void Swim::send_nack(std::uint64_t sequence, Step<Swim>& step) {
  const auto relay = std::ranges::find(relays_, sequence, &Relay::sequence);
  if (relay != relays_.end()) send(relay->requester, {Kind::nack, relay->their_sequence}, step);
}

void Swim::on_ack(NodeId from, std::uint64_t sequence, Step<Swim>& step) {
  if (sequence == probe_.sequence && !probe_.answered) {
    if (from != probe_.target) step.reach(Goal::indirect_ack);
    probe_.answered = true;
    step.cancel_timer(Timer::probe_timeout);
  }
  for (auto relay = relays_.begin(); relay != relays_.end(); ++relay) {
    if (relay->sequence != sequence || now_ >= relay->expires) continue;
    send(relay->requester, {Kind::ack, relay->their_sequence}, step);
    relays_.erase(relay);
    return;
  }
}

void Swim::end_probe(Step<Swim>& step) {
  if (!probe_.target) return;
  if (probe_.answered) step.reach(Goal::probe_answered);
  step.observe(ProbeEnded{probe_.target, probe_.incarnation, probe_.answered});
  if (probe_.answered) return change_health(-1);
  // If not even the nacks arrive, the fault is probably here.
  change_health(probe_.has_helpers ? std::ssize(probe_.silent_helpers) : 1);
  suspect_target(step);
}

// The suspicion concerns the incarnation that was probed, not one that has appeared since.
void Swim::suspect_target(Step<Swim>& step) {
  merge({probe_.target, {probe_.incarnation, Status::suspected}, self_}, step);
}

void Swim::change_health(std::int64_t by) {
  health_ = std::clamp<std::int64_t>(health_ + by, 0, config_.max_slowdown() - 1);
}

// After a long partition each side considers the other failed, and would never contact it again.
// A member that has left may likewise have joined again on the other side.
void Swim::reconnect(Step<Swim>& step) {
  reconnect_at_ = now_ + config_.reconnect_interval;
  NodeId next;
  for (const auto& [id, member] : members_) {
    if (member.belief.status < Status::failed) continue;
    if (!next || (next <= reconnected_ && id > reconnected_)) next = id;
  }
  if (next) ping(reconnected_ = next, step);
}

}  // namespace ballast::detection::swim
