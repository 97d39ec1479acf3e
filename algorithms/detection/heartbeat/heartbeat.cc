#include "algorithms/detection/heartbeat/heartbeat.h"

#include <algorithm>

namespace ballast::detection::heartbeat {

Traits Config::traits() const {
  return {.inactivity_timeout =
              std::max({detector.interval, detector.usual_timeout(), detector.max_local_pause})};
}

std::vector<TimeoutOption> Config::timeouts(const Peers& peers) const {
  return {detector.first_timeout({peers.members(), peers.own().nodes})};
}

void Config::vary(Stream& random, Duration round_trip) {
  const auto intervals = [&](std::uint64_t least_tenths, std::uint64_t max_tenths) {
    const auto tenths = static_cast<std::int64_t>(log_uniform(random, least_tenths, max_tenths));
    return std::min(detector.interval * tenths / 10 + round_trip, Duration{one_hour});
  };
  detector.timeout = intervals(11, 100);
  detector.margin = intervals(1, 50);
  detector.min_deviation = intervals(1, 10);
  detector.max_local_pause = intervals(10, 50);
  detector.threshold = {log_uniform(random, 1, 12), 1};
  detector.window = static_cast<std::uint32_t>(log_uniform(random, 1, 1000));
}

void Heartbeat::on_start(Step<Heartbeat>& step) {
  step.observe(Believes{step.self(), {own_.incarnation}});
  for (const NodeId member : step.members()) {
    if (member == step.self()) continue;
    peers_.resize(member.value + 1);
    detector_.watch(member, step.monotonic());
    state_belief(member, step);
  }
  const auto interval = static_cast<std::uint64_t>(options_.interval.ns);
  const Duration phase{static_cast<std::int64_t>(step.choose(interval))};
  beat_due_ = step.monotonic() + phase;
  step.set_timer(Timer::beat, phase);
}

void Heartbeat::on_message(NodeId from, const Message& message, Step<Heartbeat>& step) {
  if (!std::binary_search(step.members().begin(), step.members().end(), from)) return;
  if (const auto* outdated = std::get_if<Outdated>(&message)) {
    return on_outdated(outdated->latest, step);
  }
  const Beat& beat = std::get<Beat>(message);
  Peer& peer = peers_[from.value];
  if (!is_fresh(beat, peer)) {
    if (beat < peer.latest) step.send(from, Outdated{peer.latest});
    return step.reach(Goal::stale_heartbeat);
  }
  const bool restarted = beat.incarnation != peer.latest.incarnation;
  const bool was_failed = peer.failed;
  peer = {beat, restarted ? 1 : peer.heartbeats + 1};
  if (beat.sequence > 1) step.reach(Goal::heartbeat_heard);
  if (restarted) detector_.watch(from, step.monotonic());
  detector_.heard(from, step.monotonic(), beat.sequence);
  if (restarted || was_failed) {
    step.reach(restarted ? Goal::restart_seen : Goal::verdict_revoked);
    state_belief(from, step);
  }
  arm_deadline(step);
}

// A heartbeat that this incarnation has not sent yet must come from an earlier incarnation.
void Heartbeat::on_outdated(Beat latest, Step<Heartbeat>& step) {
  if (latest <= own_) return;
  own_ = {latest.incarnation + 1};
  step.observe(Believes{step.self(), {own_.incarnation}});
  beat_due_ = step.monotonic();
  on_timer(Timer::beat, step);
}

void Heartbeat::on_timer(Timer timer, Step<Heartbeat>& step) {
  judge(step);
  if (timer == Timer::beat) beat(step);
  arm_deadline(step);
}

// Heartbeat i is due at i intervals, as NFD-E assumes: a late node skips numbers to catch up.
void Heartbeat::beat(Step<Heartbeat>& step) {
  const Duration interval = options_.interval;
  const Duration late = std::max(step.monotonic() - beat_due_, Duration{});
  const std::int64_t intervals = late / interval + 1;
  own_.sequence += static_cast<std::uint64_t>(intervals);
  step.broadcast(own_);
  beat_due_ = step.monotonic() + interval * intervals - late;
  step.set_timer(Timer::beat, beat_due_ - step.monotonic());
  step.observe(Watching{
      .detects_within = std::max(detector_.longest_timeout(), options_.max_local_pause) + interval,
      .recovers_within = interval * 5,  // a heartbeat, Outdated, and the next heartbeat
      .max_delay = interval,
      .notices_pause = interval + options_.max_local_pause});
}

void Heartbeat::judge(Step<Heartbeat>& step) {
  detector_.advance(step.monotonic());
  for (const NodeId member : step.members()) {
    if (member == step.self() || peers_[member.value].failed || !has_failed(member)) continue;
    peers_[member.value].failed = true;
    step.reach(Goal::declared_failed);
    state_belief(member, step);
  }
}

void Heartbeat::state_belief(NodeId member, Step<Heartbeat>& step) const {
  const Peer& peer = peers_[member.value];
  const Belief belief{peer.latest.incarnation, peer.failed ? Status::failed : Status::alive};
  step.observe(Believes{.member = member, .belief = belief, .revocable = true});
}

void Heartbeat::arm_deadline(Step<Heartbeat>& step) {
  if (const auto wait = detector_.next_deadline()) step.set_timer(Timer::deadline, *wait);
}

}  // namespace ballast::detection::heartbeat
