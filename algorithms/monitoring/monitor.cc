#include "algorithms/monitoring/monitor.h"

#include <algorithm>
#include <utility>

#include "sim/base/escape.h"
#include "sim/protocol/area.h"
#include "sim/protocol/register.h"

namespace ballast::monitoring {
namespace {
const RegisterArea monitoring_area("Monitoring");
const Register<Monitor> monitor_algorithm;

// Prometheus marks a rule that fails as unhealthy and skips it. A simulation ends instead, because
// a run without one of its rules does not test the scenario.
[[noreturn]] void fail(const Rule& rule, const QueryError& error) {
  std::string labels;
  JsonWriter w(labels);
  write_json(w, error.labels);
  throw WrongSetting{"in the rule " + visible(rule.alert + rule.record) + ", " +
                     std::string(error.problem) + " " + labels + "; change the " +
                     "rule's \"expr\" or \"labels\""};
}
}  // namespace

Monitor::Monitor(const Config& config) : Engine(config.dialect, config.interval), config_(config) {
  if (!config_.plan) config_.plan = std::make_shared<std::vector<PlannedRule>>(config.all_rules());
  for (const PlannedRule& rule : *config_.plan) {
    if (!rule.is_left_out) retention_ = std::max(retention_, rule.expr.root.reach());
  }
}
Monitor::Monitor(const Monitor&) = default;

void Monitor::on_recover(const Record& record) {
  if (const auto* entry = std::get_if<LogEntry>(&record)) {
    log_[entry->group] = *entry;
    return;
  }
  if (const auto* checkpoint = std::get_if<Checkpoint>(&record)) {
    store = Store(checkpoint->series, checkpoint->at - retention_);
    for (const LogEntry& entry : checkpoint->log) log_[entry.group] = entry;
    return restore(checkpoint->at, checkpoint->alerts);
  }
  const Round& round = std::get<Round>(record);
  store.replace(round.scraped, round.at);
  for (std::size_t i = 0; i < round.results.size(); ++i) {
    if (round.results[i]) record_result(i, *round.results[i], round.at);
  }
  restore(round.at, round.alerts);
}

void Monitor::restore(Time evaluated, const std::vector<Alert>& alerts) {
  evaluated_ = evaluated;
  alerts_.clear();
  for (const Alert& alert : alerts) alerts_[{alert.labels, alert.rule}] = alert;
}

void Monitor::on_start(Step<Monitor>& step) {
  turn_ = config_.peer_timeout * (step.self().value - config_.monitors.front().value);
  scrape(step);
}

void Monitor::on_request(const Request& request, Step<Monitor>& step) {
  step.reply(request.id, {Outcome::failed, 0, {}});
}

void Monitor::on_timer(Timer timer, Step<Monitor>& step) {
  if (timer == Timer::scrape) scrape(step);
  if (timer == Timer::evaluate) end_round(step);
  if (timer == Timer::notify) notify(step);
}

void Monitor::on_message(NodeId from, const Message& message, Step<Monitor>& step) {
  if (const auto* ack = std::get_if<PageAck>(&message)) return acknowledged(ack->id, step);
  if (const auto* gossip = std::get_if<Gossip>(&message)) {
    update_view(from, *gossip, step.now());
    for (const LogEntry& entry : gossip->log) learn(entry, step);
    return notify(step);
  }
  const auto* metrics = std::get_if<Metrics>(&message);
  if (metrics == nullptr || !open_ || open_->at != metrics->round) return;
  for (std::size_t i = 0; i < answered_.size(); ++i) {
    if (config_.scraped[i].node != from || answered_[i]) continue;
    answered_[i] = true;
    for (const Sample& sample : metrics->samples) {
      const Labels own = as_ingested(sample.labels, config_.dialect);
      open_->scraped.push_back({own.with(config_.scraped[i].labels), sample.value});
    }
  }
}

// Rounds lie on multiples of the interval on the wall clock, which stamps their samples. A clock
// that was set back must first catch up, because the times of a series only rise. The least wait
// keeps the monitor from spinning if that clock stops just before a round.
void Monitor::scrape(Step<Monitor>& step) {
  const Duration interval = config_.interval;
  const Duration late{(step.now().ns % interval.ns + interval.ns) % interval.ns};
  const Time at = step.now() - late;
  step.set_timer(Timer::scrape, std::max(interval - late, interval / 100));
  if (open_ || (evaluated_ && at <= *evaluated_)) return;
  open_ = Round{at, {}};
  answered_.assign(config_.scraped.size(), false);
  for (const Config::Target& target : config_.scraped) step.send_ahead(target.node, Scrape{at});
  step.set_timer(Timer::evaluate, std::min(config_.scrape_timeout, interval / 2));
}

void Monitor::end_round(Step<Monitor>& step) {
  step.reach(Goal::round_ended);
  if (!open_) return;
  Round round = std::move(*open_);
  open_.reset();
  for (std::size_t i = 0; i < answered_.size(); ++i) {
    if (!answered_[i]) step.reconnect(config_.scraped[i].node);  // as Prometheus does
    round.scraped.push_back(
        {config_.scraped[i].labels.with(metric_label, "up"), answered_[i] ? 1.0 : 0.0});
  }
  store.replace(round.scraped, round.at);
  const std::vector<Fact> stated = evaluate_rules(round);
  step.persist(std::move(round));
  for (const Fact& fact : stated) step.observe(fact);
  delete_old_samples(step);
  share(step);
  scrape(step);  // the next round is due already if this one began late
}

// Waits until half of the stored period is out of reach, so that each sample is copied about once.
void Monitor::delete_old_samples(Step<Monitor>& step) {
  const Time at = *evaluated_;
  Time oldest = at;
  for (const Series& series : store.all()) oldest = std::min(oldest, series.points.front().at);
  if (at - oldest <= 2 * retention_) return;
  store = Store(store.all(), at - retention_);
  Checkpoint checkpoint{at, store.all()};
  for (const auto& [key, alert] : alerts_) checkpoint.alerts.push_back(alert);
  for (const auto& [key, entry] : log_) checkpoint.log.push_back(entry);
  step.replace_journal(std::move(checkpoint));
}

Samples Monitor::result_of(const Rule& rule, Time at) const {
  try {
    return evaluate(rule.expr.root, at);
  } catch (const QueryError& error) {
    fail(rule, error);
  }
}

// Returns the result as it is stored.
Samples Monitor::record_result(std::size_t rule, Samples result, Time at) {
  const Rule& recording = (*config_.plan)[rule];
  if (recording.record.empty()) return {};
  std::map<Labels, std::size_t> seen;
  for (Sample& s : result) {
    s.labels = s.labels.with(recording.labels).with(metric_label, recording.record);
    if (++seen[s.labels] > 1) fail(recording, {"several results have the labels", s.labels});
  }
  store.replace(result, at, rule + 1);
  return result;
}

bool Monitor::begins_firing(Alert& alert, const Rule& rule, Time at) {
  return at - alert.since >= rule.pending_for;
}

bool Monitor::keeps_firing(const Alert& alert, Time at) {
  return at - *alert.gone < alert.keep_firing_for;
}

std::vector<Fact> Monitor::evaluate_rules(Round& round) {
  const Time at = round.at;
  std::vector<Fact> stated;
  for (auto& [key, alert] : alerts_) alert.gone = alert.gone.value_or(at);
  for (const PlannedRule& rule : *config_.plan) {
    const auto number = static_cast<std::uint32_t>(round.results.size());
    std::optional<Samples>& result = round.results.emplace_back();
    if (rule.is_left_out) continue;
    result = result_of(rule, at);
    Samples stored = record_result(number, *result, at);
    if (rule.origin < Origin::rules) result = std::move(stored);
    if (rule.alert.empty()) continue;
    for (const Sample& sample : *result) {
      const Labels labels = rule.alert_labels(sample.labels);
      const auto [entry, is_new] =
          alerts_.try_emplace({labels, number}, Alert{labels, at, {}, false, {}, number});
      Alert& alert = entry->second;
      if (!is_new && !alert.gone) fail(rule, {"several alerts have the labels", labels});
      alert.gone.reset();
      alert.keep_firing_for = rule.keep_firing_for;
      stated.emplace_back(
          ConditionHeld{AlertId::of(labels), rule.pending_for, rule.keep_firing_for, number});
      if (alert.firing || !begins_firing(alert, rule, at)) continue;
      alert.firing = true;
      stated.emplace_back(AlertChanged{AlertId::of(labels), true, number});
    }
  }
  for (auto entry = alerts_.begin(); entry != alerts_.end();) {
    const Alert& alert = entry->second;
    if (!alert.gone || (alert.firing && keeps_firing(alert, at))) {
      round.alerts.push_back(alert);
      ++entry;
      continue;
    }
    if (alert.firing)
      stated.emplace_back(AlertChanged{AlertId::of(alert.labels), false, alert.rule});
    entry = alerts_.erase(entry);
  }
  evaluated_ = at;
  stated.emplace_back(RulesEvaluated{at});
  return stated;
}

}  // namespace ballast::monitoring
