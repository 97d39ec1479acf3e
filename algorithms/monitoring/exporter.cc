// The exporter runs beside any algorithm, counts what it does, and answers scrapes. The counters
// are volatile, so a crash resets them. The guide lists the metrics.

#include "algorithms/monitoring/exporter.h"

#include <map>
#include <utility>

#include "algorithms/monitoring/messages.h"
#include "algorithms/monitoring/sources.h"
#include "sim/base/json_parser.h"
#include "sim/base/text.h"

namespace ballast::monitoring {

namespace {

// Turns the numbers, booleans and words at the top of a node's visible state into gauges.
class StateGauges final : public JsonHandler {
 public:
  explicit StateGauges(Samples& out) : out_(out) {}
  bool null() override { return true; }
  bool boolean(bool value) override { return integer(value ? 1 : 0); }
  bool integer(std::int64_t value) override { return add("", static_cast<Number>(value)); }
  bool other_number(const std::string&) override { return true; }
  bool string(std::string& text) override { return !is_name(text) || add(text, 1); }
  bool key(std::string& name) override {
    metric_ = std::string(state_prefix) + name;
    return true;
  }
  bool start_object() override { return ++depth_ > 0; }
  bool end_object() override { return depth_-- > 0; }
  bool start_array() override { return start_object(); }
  bool end_array() override { return end_object(); }
  bool parse_error(const JsonError&) override { return false; }

 private:
  bool add(std::string_view word, Number value) {
    if (depth_ == 1 && is_name(metric_))
      out_.push_back({Labels::metric(metric_).with("value", word), value});
    return true;
  }

  Samples& out_;
  std::string metric_;
  int depth_ = 0;
};

// The upper bounds of the buckets of a histogram, with their labels.
using Bounds = std::vector<std::pair<Duration, std::string>>;

Bounds bounds_of(const std::vector<Duration>& limits) {
  Bounds bounds;
  for (const Duration most : limits) {
    std::string label = fixed_point(most.ns, 9);
    label.erase(label.find_last_not_of('0') + 1);
    if (label.ends_with('.')) label.pop_back();
    bounds.emplace_back(most, label);
  }
  bounds.emplace_back(Duration::max(), "+Inf");
  return bounds;
}

Bounds doubling_bounds(Duration first, int count) {
  std::vector<Duration> limits;
  for (int i = 0; i < count; ++i) limits.push_back(first * (1 << i));
  return bounds_of(limits);
}

// Requests have the default buckets of Prometheus' clients; flushes and round trips those of etcd.
const Bounds request_bounds =
    bounds_of({5_ms, 10_ms, 25_ms, 50_ms, 100_ms, 250_ms, 500_ms, 1_s, 2500_ms, 5_s, 10_s});
const Bounds flush_bounds = doubling_bounds(1_ms, 14);
const Bounds round_trip_bounds = doubling_bounds(100_us, 16);

// The buckets are cumulative: each is at most the next, and the last counts all observations.
class DurationHistogram {
 public:
  explicit DurationHistogram(const Bounds& bounds) : bounds_(&bounds), buckets_(bounds.size()) {}

  void observe(Duration took) {
    sum_ += seconds(took);
    for (std::size_t i = buckets_.size(); i-- > 0 && took <= (*bounds_)[i].first;) ++buckets_[i];
  }
  void add_to(Samples& out, const std::string& metric, const Labels& labels = {}) const {
    const Labels bucket = labels.with(metric_label, metric + "_bucket");
    for (std::size_t i = 0; i < buckets_.size(); ++i)
      out.push_back({bucket.with("le", (*bounds_)[i].second), buckets_[i]});
    out.push_back({labels.with(metric_label, metric + "_count"), buckets_.back()});
    out.push_back({labels.with(metric_label, metric + "_sum"), sum_});
  }

 private:
  const Bounds* bounds_;
  std::vector<Number> buckets_;
  Number sum_ = 0;
};

Labels of_peer(NodeId peer) { return Labels().with("peer", peer ? to_text(peer) : ""); }

struct ExporterConfig : AlgorithmConfig {
  std::vector<NodeId> probed;
  bool writes = false;  // the target has a journal
  BALLAST_DESCRIBE(ExporterConfig);
};

BALLAST_ENUM(ExporterTimer, probe_peers);

// Invariant: no counter falls between two crashes.
class Exporter : public Algorithm {
 public:
  static constexpr std::string_view name = "exporter";
  using Config = ExporterConfig;
  using Message = monitoring::Message;
  using Timer = ExporterTimer;
  enum Unhandled { on_request, on_connection_error };

  explicit Exporter(const Config& config) : writes_(config.writes) {
    for (const NodeId peer : config.probed) peers_.try_emplace(peer);
  }

  // The main process may be a monitor or a pager, which has messages of the same type.
  static bool handles(const Message& message) {
    return std::holds_alternative<Scrape>(message) || std::holds_alternative<PeerProbe>(message);
  }

  void on_start(Step<Exporter>& step) {
    counts_.started = step.now();
    if (!peers_.empty()) on_timer(Timer::probe_peers, step);
  }

  // A probe has failed if the next one is due before any echo.
  void on_timer(Timer timer, Step<Exporter>& step) {
    for (auto& [node, peer] : peers_) {
      if (std::exchange(peer.is_awaited, true)) ++peer.failures;
      step.send(node, PeerProbe{step.monotonic()});
    }
    step.set_timer(timer, probe_interval);
  }

  void on_message(NodeId from, const Message& message, Step<Exporter>& step) {
    if (const auto* probe = std::get_if<PeerProbe>(&message)) return answer(from, *probe, step);
    Samples all = samples();
    StateGauges gauges(all);
    parse_json_events(step.main_state(), JsonComments::rejected, gauges);
    for (const NodeMetric& metric : step.main_metrics()) {
      all.push_back(
          {of_peer(metric.peer).with(metric_label, metric.name).with("result", metric.result),
           static_cast<Number>(metric.value)});
    }
    step.send(from, Metrics{std::get<Scrape>(message).round, std::move(all)});
  }

  void on_main_flush(Duration took) { flushes_.observe(took); }

  void on_main_step(const MainStep& main) {
    if (main.received) ++counts_.received;
    if (const Request* request = main.request()) {
      ++counts_.requests;
      counts_.open.try_emplace(request->id, main.monotonic);
    }
    const Effects& effects = main.effects;
    counts_.records += static_cast<Number>(effects.records);
    counts_.sent += static_cast<Number>(effects.sends.size() + effects.ahead.size());
    for (const auto* stated : {&effects.facts, &effects.facts_ahead}) {
      for (const Fact& fact : *stated) ++counts_.facts[fact.name()];
    }
    main.each_answer([&](const Answer& answer) { count_answer(answer, main.monotonic); });
  }

  Samples samples() const {
    Samples out;
    const auto add = [&](const char* metric, Number value, const char* label = "",
                         std::string_view word = "") {
      out.push_back({Labels::metric(metric).with(label, word), value});
    };
    add("process_start_time_seconds", seconds(counts_.started - Time{}));
    add("messages_received_total", counts_.received);
    add("messages_sent_total", counts_.sent);
    add("journal_records_total", counts_.records);
    add("requests_total", counts_.requests);
    for (std::size_t i = 0; i < outcomes.size(); ++i) {
      add("responses_total", counts_.responses[i], "outcome", outcomes[i]);
    }
    answers_.add_to(out, "request_duration_seconds");
    if (writes_) flushes_.add_to(out, "flush_duration_seconds");
    for (const auto& [node, peer] : peers_) {
      add("peer_probe_failures_total", peer.failures, "peer", to_text(node));
      peer.round_trips.add_to(out, "peer_round_trip_seconds", of_peer(node));
    }
    for (const auto& [fact, count] : counts_.facts) add("facts_total", count, "fact", fact);
    return out;
  }

 private:
  static constexpr Duration probe_interval = 4_s;  // as in etcd
  static constexpr auto outcomes = enumerators(Outcome{});
  struct Counts {
    Time started;
    Number received = 0, sent = 0, records = 0, requests = 0;
    std::array<Number, outcomes.size()> responses = {};
    std::map<std::string_view, Number> facts;
    std::map<RequestId, Time> open;  // when each request without an answer first arrived
  };
  struct Peer {
    DurationHistogram round_trips{round_trip_bounds};
    Number failures = 0;
    bool is_awaited = false;
  };

  void answer(NodeId from, const PeerProbe& probe, Step<Exporter>& step) {
    if (!probe.is_echo) return step.send(from, PeerProbe{probe.sent, true});
    const auto peer = peers_.find(from);
    if (peer == peers_.end() || probe.sent > step.monotonic()) return;
    peer->second.is_awaited = false;
    peer->second.round_trips.observe(step.monotonic() - probe.sent);
  }

  void count_answer(const Answer& answer, Time now) {
    ++counts_.responses[static_cast<std::size_t>(answer.response.outcome)];
    const auto open = counts_.open.find(answer.request);
    if (open == counts_.open.end()) return;
    answers_.observe(now - open->second);
    counts_.open.erase(open);
  }

  Counts counts_;
  DurationHistogram answers_{request_bounds};
  DurationHistogram flushes_{flush_bounds};
  bool writes_;
  std::map<NodeId, Peer> peers_;
};

ExporterConfig exporter_config(const MonitorConfig::Target& target, bool probes) {
  ExporterConfig config;
  if (probes) config.probed = target.peers;
  config.writes = target.writes;
  return config;
}

}  // namespace

std::unique_ptr<Process> MonitorConfig::sidecar(NodeId server) const {
  for (const Target& target : scraped) {
    if (target.node == server) return make_sidecar<Exporter>(exporter_config(target, probes_peers));
  }
  return nullptr;
}

Names exported_metrics() {
  Names names{"up", "facts_total"};
  const MonitorConfig::Target with_all{{}, {}, true, {NodeId{1}}};
  for (const Sample& sample : Exporter(exporter_config(with_all, true)).samples()) {
    std::string name(sample.labels[metric_label]);
    if (name != names.back()) names.push_back(std::move(name));
  }
  return names;
}

bool can_export(const AlgorithmInfo& algorithm, const MonitorConfig::Target& target,
                Dialect dialect, std::span<const Matcher> matchers) {
  const auto selects = [&](const Labels& series) {
    return accept(matchers, metric_label, series[metric_label]) &&
           matches(matchers, series.with(target.labels));
  };
  // Whether the series is selected with some values of these further labels.
  const auto selects_any = [&](std::string_view metric, const Names& open) {
    const Labels series = target.labels.with(metric_label, metric);
    return std::ranges::all_of(matchers, [&](const Matcher& m) {
      return std::ranges::count(open, m.label) > 0 || m.accepts(series[m.label]);
    });
  };
  if (selects(Labels::metric("up"))) return true;
  for (const Sample& sample : Exporter(exporter_config(target, true)).samples()) {
    if (selects(as_ingested(sample.labels, dialect))) return true;
  }
  for (const std::string_view metric : algorithm.metrics) {
    if (selects_any(metric, {"peer", "result"})) return true;
  }
  if (algorithm.state_scalars == nullptr) {  // a program has any state and facts
    return selects_any("facts_total", {"fact"}) ||
           std::ranges::any_of(matchers, [](const Matcher& m) {
             return m.label == metric_label && m.value.starts_with(state_prefix);
           });
  }
  if (accept(matchers, metric_label, "facts_total")) {
    for (const FactKind* kind : fact_kinds()) {
      if (selects(Labels::metric("facts_total").with("fact", kind->name))) return true;
    }
  }
  // A member that is not an enumeration may hold any word.
  for (const StateScalar& member : algorithm.state_scalars()) {
    const std::string gauge = std::string(state_prefix) + std::string(member.name);
    if (member.words.empty() && selects_any(gauge, {"value"})) return true;
    for (const std::string_view word : member.words) {
      if (selects(Labels::metric(gauge).with("value", word))) return true;
    }
  }
  return false;
}

}  // namespace ballast::monitoring
