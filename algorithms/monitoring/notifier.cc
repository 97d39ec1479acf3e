// The monitor's Alertmanager: muting, grouping, and the notification log that monitors share.
// Nothing here waits for the disk, so a stalled disk delays no page.

#include <algorithm>
#include <utility>

#include "algorithms/monitoring/monitor.h"
#include "sim/base/assert.h"

namespace ballast::monitoring {

namespace {

GroupId id_of(const Labels& group) { return {static_cast<std::uint32_t>(digest(group))}; }

}  // namespace

bool Monitor::is_watchdog(const Labels& labels) const {
  return !config_.watchdog.empty() && labels["alertname"] == config_.watchdog;
}

Labels Monitor::group_of(const Labels& alert) const {
  const Names& by = config_.route.group_by;
  return is_watchdog(alert) || (!by.empty() && by[0] == all_labels) ? alert : alert.only(by);
}

const Route& Monitor::route_of(const Labels& key) const {
  return is_watchdog(key) ? config_.watchdog_route : config_.route;
}

void Monitor::share(Step<Monitor>& step) {
  Gossip gossip{evaluated_.value_or(View().round), {}, {}};
  for (const auto& [key, alert] : alerts_) {
    if (alert.firing) insert(gossip.firing, alert.labels);
  }
  for (const auto& [key, entry] : log_) gossip.log.push_back(entry);
  for (const NodeId peer : config_.monitors) {
    if (peer != step.self()) step.send_ahead(peer, gossip);
  }
  update_view(step.self(), gossip, step.now());
  notify(step);
}

void Monitor::update_view(NodeId monitor, const Gossip& gossip, Time now) {
  View& view = views_[monitor];
  if (gossip.round <= view.round) return;
  view = {gossip.round, now + 4 * std::max(config_.interval, 60_s), gossip.firing};
}

// The later entry wins. The digest breaks a tie in the same way on all monitors.
void Monitor::learn(const LogEntry& entry, Step<Monitor>& step) {
  const auto rank = [](const LogEntry& e) { return std::pair(e.at.ns, digest(e.firing)); };
  const auto known = log_.find(entry.group);
  if (known != log_.end() && rank(entry) <= rank(known->second)) return;
  log_[entry.group] = entry;
  step.persist(entry);
}

bool Monitor::is_in_force(const Silence& silence, Time now) const {
  return silence.from <= now && now < silence.until;
}

bool Monitor::inhibits(const Inhibition& rule, const Labels& source, const Labels& target) const {
  return rule.source.selects(source) && source.only(rule.equal) == target.only(rule.equal);
}

bool Monitor::is_muted(const Labels& alert, Time now) const {
  for (const Silence& silence : config_.silences) {
    if (is_in_force(silence, now) && silence.matchers.selects(alert)) return true;
  }
  for (const Inhibition& rule : config_.inhibit_rules) {
    if (!rule.target.selects(alert)) continue;
    for (const Labels& source : firing_) {
      // Alerts that match both sides do not mute each other, or themselves.
      if (rule.source.selects(alert) && rule.target.selects(source)) continue;
      if (inhibits(rule, source, alert)) return true;
    }
  }
  return false;
}

void Monitor::update_active(Step<Monitor>& step) {
  const AlertSet fired = std::exchange(firing_, {});
  for (const auto& [monitor, view] : views_) {
    if (view.valid_until <= step.now()) continue;
    for (const Labels& alert : view.firing) insert(firing_, alert);
  }
  const auto state_change = [&](const Labels& alert, bool active) {
    const Duration wait = std::max(config_.route.group_wait, config_.route.group_interval);
    if (is_watchdog(alert)) return;
    step.observe_ahead(AlertActive{AlertId::of(alert), active, config_.pager,
                                   wait + turn_ + config_.retry_interval});
  };
  const AlertSet before = std::exchange(active_, {});
  for (const Labels& alert : firing_) {
    if (is_muted(alert, step.now())) continue;
    active_.push_back(alert);
    if (!contains(before, alert)) state_change(alert, true);
  }
  for (const Labels& alert : before) {
    if (!contains(active_, alert)) state_change(alert, false);
  }
  if (!config_.silences.empty() || !config_.inhibit_rules.empty()) state_muting(fired, step);
}

void Monitor::state_muting(const AlertSet& fired, Step<Monitor>& step) const {
  for (const bool firing : {true, false}) {
    for (const Labels& alert : firing ? firing_ : fired) {
      if (contains(firing ? fired : firing_, alert)) continue;
      step.observe_ahead(
          AlertKnown{AlertId::of(alert), Blob(alert.packed()), firing, is_watchdog(alert)});
    }
  }
  step.observe_ahead(MutingApplied{step.now()});
}

void Monitor::notify(Step<Monitor>& step) {
  if (!config_.pager) return;
  update_active(step);
  const Time now = step.monotonic();
  AlertSet wanted;
  for (const Labels& alert : active_) insert(wanted, group_of(alert));
  // A logged alert needs its "resolved", even if this monitor has restarted since.
  for (const auto& [key, entry] : log_) {
    if (!entry.firing.empty()) insert(wanted, key);
  }
  for (const Labels& key : wanted)
    groups_.try_emplace(key, AlertGroup{now + route_of(key).group_wait});
  for (auto entry = groups_.begin(); entry != groups_.end();) {
    auto& [key, group] = *entry;
    if (group.due <= now && !group.flush_began) begin_flush(key, group, now);
    if (group.due <= now) take_turn(key, group, step);
    if (!group.flush_began && !contains(wanted, key)) {
      step.cancel_timer({Timer::notify, digest(key)});
      entry = groups_.erase(entry);
    } else {
      step.set_timer({Timer::notify, digest(key)}, group.due - now);
      ++entry;
    }
  }
}

void Monitor::begin_flush(const Labels&, AlertGroup& group, Time now) {
  group.flush_began = now;
  group.due = now + turn_;
}

void Monitor::end_flush(const Labels& key, AlertGroup& group) const {
  ensure(group.flush_began.has_value(), "a flush ends only after it has begun");
  group = {*group.flush_began + route_of(key).group_interval};
}

AlertSet Monitor::alerts_to_send(const Labels& key) const {
  AlertSet alerts;
  for (const Labels& alert : active_) {
    if (group_of(alert) == key) alerts.push_back(alert);
  }
  return alerts;
}

bool Monitor::needs_page(const Labels& key, const Page& page, Time now) const {
  if (page.firing != page.repeated || !page.resolved.empty()) return true;
  return !page.firing.empty() && now - log_.at(key).at >= route_of(key).repeat_interval;
}

// Each attempt looks at the alerts and the log again, because both may have changed meanwhile.
void Monitor::take_turn(const Labels& key, AlertGroup& group, Step<Monitor>& step) {
  Page page{0, alerts_to_send(key), {}, {}};
  if (const auto logged = log_.find(key); logged != log_.end()) {
    for (const Labels& alert : logged->second.firing) {
      if (contains(page.firing, alert)) {
        page.repeated.push_back(alert);
      } else if (!contains(firing_, alert)) {
        page.resolved.push_back(alert);
      }
    }
  }
  if (!needs_page(key, page, step.now())) return end_flush(key, group);
  const std::optional<Page>& last = group.unacknowledged;
  const bool is_retry = last && last->firing == page.firing && last->resolved == page.resolved;
  page.id = is_retry ? last->id : step.choose(std::uint64_t{1} << 52);
  if (!is_watchdog(key)) {
    for (const Labels& alert : page.firing) step.observe_ahead(AlertSent{AlertId::of(alert)});
  }
  step.observe_ahead(
      PageSent{id_of(key), {digest(page.firing)}, step.now() - route_of(key).repeat_interval});
  step.send_ahead(config_.pager, page);
  group.unacknowledged = std::move(page);
  // Without jitter, all monitors would reach a pager that returns at the same instant.
  const auto thousandths = static_cast<std::int64_t>(500 + step.choose(500));
  group.due = step.monotonic() + config_.retry_interval / 1000 * thousandths;
}

void Monitor::acknowledged(std::uint64_t id, Step<Monitor>& step) {
  for (auto& [key, group] : groups_) {
    if (!group.unacknowledged || group.unacknowledged->id != id) continue;
    const Time at = log_.contains(key) ? std::max(step.now(), log_[key].at + 1_ns) : step.now();
    const LogEntry& entry = log_[key] = {key, group.unacknowledged->firing, at};
    step.persist(entry);
    step.observe_ahead(PageLogged{id_of(key), {digest(entry.firing)}, at});
    end_flush(key, group);
    return share(step);
  }
}

}  // namespace ballast::monitoring
