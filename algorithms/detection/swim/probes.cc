// SWIM's failure detector (sections 3.1 and 4.3), and Lifeguard's local health.
#include <algorithm>

#include "algorithms/detection/swim/membership.h"

namespace ballast::detection::swim {

void Membership::begin_probe(Host& host) {
  probe_ = {};
  const NodeId target = next_target(host);
  if (!target) return;
  ping(target, host);
  probe_ = {target, belief(target).incarnation, sequence_, now_ + config_.probe_timeout};
}

NodeId Membership::next_target(Host& host) {
  while (true) {
    if (unprobed_.empty()) unprobed_ = draw(config_.round_robin ? size() : 1, host);
    if (unprobed_.empty()) return {};
    const NodeId next = unprobed_.back();
    unprobed_.pop_back();
    if (belief(next).status != Status::failed) return next;
  }
}

// Lifeguard's buddy system: a ping tells a suspect of the suspicion, so that it refutes at once.
void Membership::ping(NodeId target, Host& host) {
  Packet packet{Kind::ping, ++sequence_};
  if (config_.lifeguard && belief(target).status == Status::suspected) {
    packet.updates.push_back(update_about(target));
  }
  send(target, std::move(packet), host);
}

void Membership::ask_helpers(Host& host) {
  probe_.ask_helpers_at = Time::max();
  probe_.silent_helpers = draw(config_.indirect_checks, host, {}, probe_.target);
  probe_.has_helpers = !probe_.silent_helpers.empty();
  for (const NodeId helper : probe_.silent_helpers) {
    send(helper, {Kind::ping_req, probe_.sequence, probe_.target}, host);
  }
}

void Membership::relay_ping(NodeId requester, const Packet& request, Host& host) {
  if (!is_listed(request.target)) return;
  ping(request.target, host);
  const Time nack_at = config_.lifeguard ? now_ + config_.nack_timeout() : Time::max();
  relays_.push_back(
      {requester, request.sequence, sequence_, nack_at, now_ + config_.probe_timeout});
}

void Membership::on_ack(NodeId from, std::uint64_t sequence, Host& host) {
  if (sequence == probe_.sequence && !probe_.answered) {
    if (from != probe_.target) host.reach(Goal::indirect_ack);
    probe_.answered = true;
    probe_.ask_helpers_at = Time::max();
  }
  for (auto relay = relays_.begin(); relay != relays_.end(); ++relay) {
    if (relay->sequence != sequence || now_ >= relay->expires) continue;
    send(relay->requester, {Kind::ack, relay->their_sequence}, host);
    relays_.erase(relay);
    return;
  }
}

void Membership::end_probe(Host& host) {
  if (!probe_.target) return;
  if (probe_.answered) host.reach(Goal::probe_answered);
  host.observe(ProbeEnded{probe_.target, probe_.incarnation, probe_.answered});
  if (probe_.answered) return change_health(-1);
  // If not even the nacks arrive, the fault is probably here.
  change_health(probe_.has_helpers ? std::ssize(probe_.silent_helpers) : 1);
  suspect_target(host);
}

// The suspicion concerns the incarnation that was probed, not one that has appeared since.
void Membership::suspect_target(Host& host) {
  merge({probe_.target, {probe_.incarnation, Status::suspected}, self_}, host);
}

void Membership::change_health(std::int64_t by) {
  health_ = std::clamp<std::int64_t>(health_ + by, 0, config_.max_slowdown() - 1);
}

// After a long partition each side considers the other failed, and would never contact it again.
void Membership::reconnect(Host& host) {
  reconnect_at_ = now_ + config_.reconnect_interval;
  for (std::size_t tried = 0; tried < others_.size(); ++tried) {
    reconnected_ = (reconnected_ + 1) % others_.size();
    const NodeId member = others_[reconnected_];
    if (belief(member).status == Status::failed) return ping(member, host);
  }
}

}  // namespace ballast::detection::swim
