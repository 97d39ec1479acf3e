// The entry points of Swim: start, packets and timers.
#include "algorithms/detection/swim/swim.h"

#include <algorithm>

namespace ballast::detection::swim {

void Swim::on_start(Step<Swim>& step) {
  self_ = step.self();
  has_left_ = is_spare(self_, step);
  if (has_left_) return step.observe(Believes{self_, belief(self_)});
  join(step);
}

bool Swim::is_spare(NodeId node, const Step<Swim>& step) const {
  return config_.spares > 0 && node >= step.members().last(config_.spares).front();
}

// As with `serf join` and `serf leave`, the command must reach the node itself.
void Swim::on_request(const Request& request, Step<Swim>& step) {
  const auto what = static_cast<Administration>(request.command.key);
  const bool joins = what == Administration::add_voter;
  if (request.command.value != self_.value || (!joins && what != Administration::remove))
    return step.refuse(request.id, "a member takes only add_voter and remove, and only for itself");
  if (joins && has_left_) {
    has_left_ = false;
    ++incarnation_;
    join(step);
    broadcast({self_, belief(self_)}, step);
  } else if (!joins && !has_left_) {
    leave(step);
  }
  step.reply(request.id, {});
}

// The node sends the news as often as it would gossip any update, and then forgets the group.
void Swim::leave(Step<Swim>& step) {
  has_left_ = true;
  step.observe(Believes{self_, belief(self_)});
  for (const NodeId to : draw(config_.transmissions(size()), step))
    send(to, {.updates = {{self_, belief(self_)}}}, step);
  for (const Timer timer : {Timer::period, Timer::probe_timeout, Timer::gossip})
    step.cancel_timer(timer);
  for (const auto& [id, member] : members_) step.cancel_timer({Timer::suspicion, id.value});
  Swim outside(config_);
  outside.self_ = self_;
  outside.incarnation_ = incarnation_;
  outside.has_left_ = true;
  *this = outside;
}

void Swim::list_members(Step<Swim>& step) {
  const std::span<const NodeId> all = step.members();
  for (std::span<const NodeId> rest = all; !rest.empty();) {
    const auto is_in_run = [&](const NodeId& id) {
      return id.value - rest.front().value == static_cast<std::size_t>(&id - rest.data());
    };
    const auto end = std::ranges::partition_point(rest, is_in_run);
    step.observe(Lists{rest.front(), end[-1]});
    rest = {end, rest.end()};
  }
  const bool is_member = std::ranges::binary_search(all, self_);
  if (is_member) step.observe(Believes{self_, belief(self_)});
  for (const NodeId spare : all.last(config_.spares)) {
    if (spare == self_) continue;
    members_[spare].belief.status = Status::left;
    step.observe(Believes{spare, belief(spare)});
  }
  others_ = all.size() - is_member;
  if (others_ > 0) reconnected_ = all[all.front() == self_];
}

void Swim::join(Step<Swim>& step) {
  now_ = step.monotonic();
  list_members(step);
  // A late ack from an earlier incarnation must not match a new ping.
  sequence_ = step.choose(1'000'000'000);
  const auto phase = [&](Duration period) {
    const auto ns = static_cast<std::uint64_t>(period.ns);
    return config_.stagger ? Duration{static_cast<std::int64_t>(step.choose(ns))} : period;
  };
  gossip_phase_ = phase(config_.gossip_interval);
  push_pull_at_ = now_ + phase(config_.push_pull_period(size()));
  step.set_timer(Timer::period, phase(config_.probe_interval));
  // Joining is an exchange of states.
  for (const NodeId seed : draw(1, step)) send_state(seed, Kind::push_pull, step);
}

void Swim::on_message(NodeId from, const Message& message, Step<Swim>& step) {
  if (!is_listed(from, step)) return;  // a node that has left lists nobody
  now_ = step.monotonic();
  receive(from, std::get<Packet>(message), step);
}

void Swim::receive(NodeId from, const Packet& packet, Step<Swim>& step) {
  const std::uint32_t before = incarnation_;
  merge({from, {packet.incarnation}}, step);
  for (const Update& update : packet.updates) merge(update, step);

  // Gossip dies out. A sender that has missed its own failure, or has restarted at a low
  // incarnation, is therefore told directly (memberlist #311). Its refutation comes straight back.
  if (belief(from) > Belief{packet.incarnation, Status::suspected}) {
    step.reach(Goal::sender_corrected);
    send(from, {.updates = {update_about(from)}}, step);
  } else if (incarnation_ != before && packet.kind == Kind::gossip) {
    send(from, {}, step);
  }

  switch (packet.kind) {
    case Kind::ping:
      return send(from, {Kind::ack, packet.sequence}, step);
    case Kind::ping_req:
      return relay_ping(from, packet, step);
    case Kind::ack:
      return on_ack(from, packet.sequence, step);
    case Kind::nack:
      if (packet.sequence == probe_.sequence) std::erase(probe_.silent_helpers, from);
      return;
    case Kind::push_pull:
      return send_state(from, Kind::state, step);
    case Kind::gossip:
    case Kind::state:
      return;
  }
}

void Swim::on_timer(Timer timer, Step<Swim>& step) {
  now_ = step.monotonic();
  switch (timer) {
    case Timer::period:
      return begin_period(step);
    case Timer::probe_timeout:
      return ask_helpers(step);
    case Timer::nack:
      return send_nack(step.timer_key(), step);
    case Timer::suspicion:
      return suspicion_timed_out({static_cast<std::uint32_t>(step.timer_key())}, step);
    case Timer::gossip:
      return gossip(step);
  }
}

void Swim::begin_period(Step<Swim>& step) {
  std::erase_if(relays_, [&](const Relay& each) { return now_ >= each.expires; });
  end_probe(step);
  begin_probe(step);
  if (now_ >= reconnect_at_) reconnect(step);
  if (now_ >= push_pull_at_) {
    push_pull_at_ = now_ + config_.push_pull_period(size());
    for (const NodeId partner : draw(1, step)) send_state(partner, Kind::push_pull, step);
  }
  if (health_ > 0) step.reach(Goal::probes_slowed);
  step.set_timer(Timer::period, config_.probe_interval * (health_ + 1));
  step.observe(guarantees());
}

// Neither bound relies on gossip, which promises nothing. Round robin probes every member within
// two passes (SWIM, section 4.3); 30 passes of random draws miss one with probability e^-30.
// Reconnecting takes the failed members in turn, and then needs four messages.
Watching Swim::guarantees() const {
  const auto members = static_cast<std::int64_t>(size());
  const Duration period = config_.probe_interval * config_.max_slowdown();
  const Duration suspicion = config_.suspicion_timeout(size(), 0);
  return {.detects_within = period * members * (config_.round_robin ? 2 : 30) + suspicion,
          .recovers_within = suspicion + (config_.reconnect_interval + period) * (members - 1) +
                             config_.probe_interval * 4,
          .max_delay = config_.probe_interval,
          .notices_pause = {}};
}

// The first steps of a Fisher-Yates shuffle, of a list that is never written out.
std::vector<NodeId> Swim::draw(std::size_t count, Step<Swim>& step, Duration grace,
                               NodeId except) const {
  const std::span<const NodeId> all = step.members();
  std::vector<NodeId> barred;
  for (const auto& [id, member] : members_) {
    if (member.belief.status == Status::left ||
        (member.belief.status == Status::failed && now_ - member.since >= grace))
      barred.push_back(id);
  }
  for (const NodeId id : {self_, except}) {
    const auto place = std::ranges::lower_bound(barred, id);
    if ((place == barred.end() || *place != id) && std::ranges::binary_search(all, id))
      barred.insert(place, id);
  }
  const auto eligible = [&](std::size_t i) {
    for (auto skipped = barred.begin(); skipped != barred.end() && *skipped <= all[i]; ++skipped)
      ++i;
    return all[i];
  };
  const std::size_t choices = all.size() - barred.size();
  std::vector<NodeId> drawn(std::min(count, choices));
  for (std::size_t i = 0; i < drawn.size(); ++i) drawn[i] = eligible(i);
  FlatMap<std::size_t, NodeId> swapped;  // the places beyond `drawn`
  for (std::size_t i = 0; i < drawn.size(); ++i) {
    const std::size_t place = i + step.choose(choices - i);
    NodeId& other = place < drawn.size() ? drawn[place] : swapped[place];
    if (!other) other = eligible(place);
    std::swap(drawn[i], other);
  }
  return drawn;
}

}  // namespace ballast::detection::swim
