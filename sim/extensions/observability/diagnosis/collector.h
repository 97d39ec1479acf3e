// Collects the telemetry of a run. Algorithms need no instrumentation.
#pragma once

#include <array>
#include <map>

#include "sim/extensions/observability/diagnosis/telemetry.h"
#include "sim/run/run.h"

namespace ballast::diagnosis {

// Collects only requests and alerts, which suffice to find a symptom.
class SymptomCollector : public Recorder {
 public:
  SymptomCollector(const Scenario& scenario, Duration interval);

  OccurrenceMask wants() const override;
  void see(const Occurrence& seen, const World& world) override;
  void begin(const Scenario& scenario, const World& world) override;
  void line(const HistoryLine& line) override;
  void sample(const Sample& sample) override;

  const Telemetry& telemetry() const { return telemetry_; }

 protected:
  LoggedRequest* logged(const RequestId& request);

  Telemetry telemetry_;
  Time limit_;  // a check of liveness may continue the run beyond its duration

 private:
  const JobModel* streams_ = nullptr;  // the scenario's, if it has an objective for streams
  std::map<std::uint64_t, std::size_t> sessions_;  // the latest request of each
};

// Hears only what a node can notice about itself: never a fault, a crash or a loss on a link.
class Collector final : public SymptomCollector {
 public:
  explicit Collector(const Scenario& scenario) : SymptomCollector(scenario, {}) {}

  OccurrenceMask wants() const override;
  void see(const Occurrence& seen, const World& world) override;
  void begin(const Scenario& scenario, const World& world) override;
  void line(const HistoryLine& line) override;
  void sample(const Sample& sample) override;

  // Call once, after the run.
  void finish();
  // Says why the requests have failed that began in this period, as the flags in a proxy's log do.
  FailureCounts failures_between(Time from, Time until) const;

 private:
  // The sender's half of a span, or a balancer's call.
  struct Begun {
    Time at;
    std::int64_t interval = 0;
    NodeId node;
    NodeId peer;
    bool ended = false;
    Time due = {};  // On a healthy link, a message has arrived or been reset by then.
  };
  struct Host {
    Duration offset;  // of its clock at the last scrape
    std::int64_t restarts = 0;
    std::int64_t campaigns = 0;
    std::optional<Time> flushing;  // since when the disk has been busy with its current write
    std::int64_t cores = 1;
    std::array<Duration, 3> busy;  // of CPU, NIC and disk, at the last scrape
    bool balances = false;
    bool has_called = false;
    std::int64_t open_calls = 0;
    std::int64_t retries = 0;
    Duration longest_trip;  // This covers the messages that it had to send only once.
  };

  void observe(Signal signal, NodeId node, NodeId peer, std::int64_t interval, std::int64_t value);
  Time stamp(NodeId node) const;
  void scrape_resources(NodeId node, Duration interval);
  Time due_on_healthy_link(const Occurrence& sent);
  void sent(const Occurrence& seen);
  void received(const Occurrence& seen);
  void dropped(const Occurrence& seen);
  void stated(const Occurrence& seen);
  bool end_call(NodeId balancer, Ticket ticket, std::optional<bool> failed);
  void observe_call(const Begun& call, bool failed);
  bool is_flushing(NodeId node) const;
  void settle_write();
  void end_write(NodeId node, Time at);

  const World* world_ = nullptr;  // during the run
  NodeId writer_;                 // wrote in the latest step
  std::int64_t interval_ = 0;
  std::int64_t load_ = 0;
  std::int64_t client_retries_ = 0;
  std::vector<Host> hosts_;      // by node number
  std::vector<Begun> messages_;  // by message number
  std::vector<Begun> calls_;
  std::vector<std::pair<Time, RequestFailure>> failures_;  // The request began at that time.
  std::map<std::uint64_t, std::size_t> metrics_;
  std::map<std::uint64_t, std::size_t> open_calls_;  // by balancer and ticket
  std::map<RequestId, Begun> open_attempts_;         // These are the calls of services.
};

}  // namespace ballast::diagnosis
