// A monitor is a Prometheus server (monitor.cc) and an Alertmanager (notifier.cc) on one node.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "algorithms/monitoring/config.h"
#include "algorithms/monitoring/messages.h"
#include "sim/protocol/goal.h"
#include "sim/protocol/step.h"

namespace ballast::monitoring {

// `notify` has the digest of a group's labels as its key.
BALLAST_ENUM(MonitorTimer, scrape, evaluate, notify);

// A pending or firing alert. Several rules may raise the same labels, each in its own time.
struct Alert {
  Labels labels;
  Time since;
  Duration keep_firing_for;
  bool firing = false;
  std::optional<Time> gone = {};  // the first evaluation without its result
  std::uint32_t rule = 0;         // its place in the order of evaluation
  BALLAST_DESCRIBE(Alert, labels, since, keep_firing_for, firing, gone, rule);
};

// A scrape of all targets, with the evaluation that followed.
struct Round {
  Time at;
  Samples scraped;
  // Of each rule that is not left out: the result of its expression, or the series under other
  // names.
  std::vector<std::optional<Samples>> results = {};
  std::vector<Alert> alerts = {};
  BALLAST_DESCRIBE(Round, at, scraped, results, alerts);
};

// Replaces the journal when old samples are deleted.
struct Checkpoint {
  Time at;  // of the last round
  std::vector<Series> series;
  std::vector<Alert> alerts = {};
  std::vector<LogEntry> log = {};
  BALLAST_DESCRIBE(Checkpoint, at, series, alerts, log);
};

// Invariants:
//   - The times of rounds rise: an open round lies after evaluated_.
//   - While a round is open, answered_ has one flag for each target, and a target counts once.
//   - After an evaluation, an alert whose result is gone is in alerts_ only if it fires.
//   - firing_ and active_ are sorted and distinct, and active_ is a subset of firing_.
//   - A group has an unacknowledged page only during a flush, and stays until that flush ends.
//   - The round of a view and the time of a group's log entry never fall.
class Monitor : public WithMutants<Monitor>, public Engine {
 public:
  static constexpr std::string_view name = "monitor";
  static constexpr std::string_view summary =
      "Scrapes servers, evaluates rules and sends pages, like Prometheus with Alertmanager.";
  static constexpr bool uses_members = false;
  enum class Goal : std::uint8_t { round_ended };
  static constexpr std::array goals = {GoalInfo{
      "round_ended", "A monitor scraped its targets and evaluated its rules.",
      "no round of scrapes has ended; raise \"duration\", or lower the monitor's \"interval\""}};
  using Config = MonitorConfig;
  using Message = monitoring::Message;
  using Record = std::variant<Round, LogEntry, Checkpoint>;
  using Timer = MonitorTimer;
  enum Unhandled { on_write_error, on_connection_error };
  struct State {
    std::uint64_t series = 0;
    std::uint64_t alerts = 0;
    std::uint64_t active = 0;
    BALLAST_DESCRIBE(State, series, alerts, active);
  };

  explicit Monitor(const Config& config);
  Monitor(const Monitor&);
  Monitor& operator=(const Monitor&) = default;

  virtual void on_recover(const Record& record);
  void on_start(Step<Monitor>& step);
  void on_message(NodeId from, const Message& message, Step<Monitor>& step);
  void on_timer(Timer timer, Step<Monitor>& step);
  void on_request(const Request& request, Step<Monitor>& step);
  State state() const { return {store.all().size(), alerts_.size(), active_.size()}; }
  std::uint64_t bytes_held() const { return store.bytes_held(); }

  // Evaluates all rules over the store, fills in the round's results and alerts, and returns the
  // facts to state.
  std::vector<Fact> evaluate_rules(Round& round);

 protected:
  // The alerts that share a page. A flush begins with the wait for this monitor's turn, and ends
  // when the log agrees with the alerts. As in Alertmanager, these waits follow the monotonic
  // clock, while silences and the log follow the wall clock.
  struct AlertGroup {
    Time due;  // of the next flush, turn or retry
    std::optional<Time> flush_began = {};
    std::optional<Page> unacknowledged = {};
  };

  virtual bool begins_firing(Alert& alert, const Rule& rule, Time at);
  virtual bool keeps_firing(const Alert& alert, Time at);
  virtual bool is_in_force(const Silence& silence, Time now) const;
  virtual bool inhibits(const Inhibition& rule, const Labels& source, const Labels& target) const;
  virtual void begin_flush(const Labels& key, AlertGroup& group, Time now);
  virtual AlertSet alerts_to_send(const Labels& key) const;
  virtual bool needs_page(const Labels& key, const Page& page, Time now) const;
  virtual void learn(const LogEntry& entry, Step<Monitor>& step);

  std::map<std::pair<Labels, std::uint32_t>, Alert> alerts_;  // by labels and rule
  std::map<Labels, AlertGroup> groups_;

 private:
  // The firing alerts of one monitor.
  struct View {
    Time round = {std::numeric_limits<std::int64_t>::min()};
    Time valid_until;
    AlertSet firing;
  };

  void scrape(Step<Monitor>& step);
  void end_round(Step<Monitor>& step);
  void delete_old_samples(Step<Monitor>& step);
  void restore(Time evaluated, const std::vector<Alert>& alerts);
  Samples result_of(const Rule& rule, Time at) const;
  Samples record_result(std::size_t rule, Samples result, Time at);

  void share(Step<Monitor>& step);
  void update_view(NodeId monitor, const Gossip& gossip, Time now);
  void acknowledged(std::uint64_t id, Step<Monitor>& step);
  void notify(Step<Monitor>& step);
  void update_active(Step<Monitor>& step);
  void state_muting(const AlertSet& fired, Step<Monitor>& step) const;
  bool is_muted(const Labels& alert, Time now) const;
  void take_turn(const Labels& key, AlertGroup& group, Step<Monitor>& step);
  void end_flush(const Labels& key, AlertGroup& group) const;
  bool is_watchdog(const Labels& labels) const;
  Labels group_of(const Labels& alert) const;
  const Route& route_of(const Labels& key) const;

  Config config_;
  Duration retention_ = Expression().reach();  // no rule reads older samples
  std::optional<Time> evaluated_;              // the last round
  std::optional<Round> open_;
  std::vector<bool> answered_;  // by target, in the open round

  Duration turn_;  // the wait for the monitors before this one
  std::map<NodeId, View> views_;
  AlertSet firing_;  // in any valid view
  AlertSet active_;  // firing and not muted
  std::map<Labels, LogEntry> log_;
};

}  // namespace ballast::monitoring
