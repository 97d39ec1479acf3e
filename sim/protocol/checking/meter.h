// A meter measures metrics that are specific to an algorithm. Like a checker, it hears facts, uses
// trackers and may watch the world. Its metrics work in every command, and in `expect`.
//
//   constexpr MetricInfo aborted{"aborted", MetricUnit::share, "Transactions that were aborted."};
//
//   class AbortMeter final : public Meter {
//    public:
//     void subscribe(Subscriptions& to) override { to.subscribe<Ended>(this); }
//     void on(const Ended& ended, const StatedFact&) { ++(ended.committed ? commits_ : aborts_); }
//     void report(MetricValues& out, Time) override { out.set(aborted, aborts_, aborts_ +
//     commits_); }
//     ...
//   };
//   const RegisterMeter<AbortMeter> abort_meter({"my_store"}, {aborted});
//
// A meter may also say in sentences what happened, and a narrator does only that. `run` prints
// these findings, and the page of a run opens with them.
//
// A run has one meter of each class, which hears all nodes, clients included. The constructor takes
// nothing or a `std::span<const Group>` with all groups.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/base/note.h"
#include "sim/base/wide.h"
#include "sim/protocol/checking/checker.h"

namespace ballast {

//   count     a whole number, such as lost writes or moved bytes
//   duration  nanoseconds
//   number    a quotient with six decimals, such as messages per second
//   share     a number that people see as a percentage
BALLAST_ENUM(MetricUnit, count, duration, number, share);
// The value of a MetricValue that stands for 1.
constexpr std::uint64_t scale_of(MetricUnit unit) {
  return unit == MetricUnit::number || unit == MetricUnit::share ? 1'000'000 : 1;
}

// Says when people see a metric that they have not asked for. The result files have it in any case.
//   if_eventful    unless it has its calm value
//   after_trouble  likewise, but a single run shows it only if it had a fault or a failure
//   over_runs      likewise, but a single run never shows it
//   on_request     never
BALLAST_ENUM(MetricShown, if_eventful, after_trouble, over_runs, on_request);

struct MetricInfo {
  std::string_view name;  // unique among the meters of a run
  MetricUnit unit = MetricUnit::count;
  std::string_view summary;
  std::string_view per = {};      // of a rate, as in "per second"
  bool higher_is_better = false;  // `compare` names the winner by this
  // Rare runs decide the mean of a heavy-tailed metric. An interval from a sample without them
  // would not cover that mean, so it gets none.
  bool is_heavy_tailed = false;
  MetricShown shown = MetricShown::if_eventful;
  std::uint64_t calm_value = 0;  // The metric has this value in a run in which nothing goes wrong.
  // A guardrail is a metric in which the winner of a comparison must not be worse in silence.
  bool is_guardrail = false;
  // The metric would look better if each write had a key of its own.
  bool needs_shared_keys = false;
};

// What a run has observed of a metric: its exact value, a limit that the value reaches at least, or
// nothing. An outage that is still under way at the end of the run gives such a limit.
struct MetricValue {
  enum class Kind : std::uint8_t { not_observed, at_least, exact };
  // The largest value. It exceeds every duration, and every bound that a scenario can give.
  static constexpr std::uint64_t most = ~std::uint64_t{0} >> 1;

  Kind kind = Kind::not_observed;
  std::uint64_t value = 0;  // This is multiplied by scale_of() the metric's unit.
  // If the value is not exact, these become the reason why a bound cannot be judged. An exact value
  // may have words in `why` that follow its number in the message of a missed bound.
  NoteCode code = "not_observed";
  std::string why = {};     // This is a clause, such as "the run ends without a leader".
  std::string advice = {};  // This says what to add to the scenario. It may be empty.

  static MetricValue exact(std::uint64_t value) { return {Kind::exact, value}; }
  static MetricValue exact(Duration length);
  static MetricValue at_least(std::uint64_t value) { return {Kind::at_least, value}; }
  static MetricValue at_least(Duration length) { return at_least(exact(length).value); }
  // Returns `total / divisor`, which is not observed if the divisor is 0.
  static MetricValue quotient(MetricUnit unit, Wide total, Wide divisor);
  MetricValue because(NoteCode its_code, std::string its_why, std::string its_advice = {}) const {
    return {kind, value, its_code, std::move(its_why), std::move(its_advice)};
  }

  bool is_exact() const { return kind == Kind::exact; }
  bool is_observed() const { return kind != Kind::not_observed; }
  // Returns the value or its limit, and nothing if it was not observed.
  std::optional<std::uint64_t> number() const {
    return is_observed() ? std::optional(value) : std::nullopt;
  }
};

// The metrics of one run. Several runs are summarised by the mean of the runs that have a value.
class MetricValues {
 public:
  struct Entry {
    std::string name;
    MetricValue value;
  };

  // Sets the metric to `total / divisor`. If the divisor is 0, the metric is not observed.
  void set(const MetricInfo& metric, Wide total, Wide divisor = 1);
  void set(const MetricInfo& metric, Duration total, Wide divisor = 1);
  // The same for periods of which some may be under way at the end of the run. `total` includes
  // their part so far. `why_unfinished` is a clause about them, and is empty if all have ended.
  void set(const MetricInfo& metric, Duration total, Wide divisor, std::string_view why_unfinished);
  // A metric is set at most once.
  void set(std::string_view name, MetricValue value);

  bool has(std::string_view name) const;
  // A metric that was not set is not observed.
  MetricValue of(std::string_view name) const;
  const std::vector<Entry>& all() const { return all_; }

 private:
  std::vector<Entry> all_;
};

// Collects what a meter has to say about a run. Scripts read the code and any values:
//
//   findings.add("aborts", {"{} aborted {} transactions", node, aborts_}).with("count", aborts_);
class Findings {
 public:
  explicit Findings(NodeNames names) : names_(std::move(names)) {}

  // The result is valid until the next call.
  Note& add(NoteCode code, const Sentence& sentence);
  // These return names without a group, such as "n2" and "c1", for use as values.
  std::string name_of(NodeId node) const;
  std::vector<std::string> names_of(const std::vector<NodeId>& nodes) const;

  const std::vector<Note>& all() const { return all_; }

 private:
  NodeNames names_;
  std::vector<Note> all_;
};

class Meter : public FactListener {
 public:
  // Is called once, when the run has ended, whatever its verdict.
  virtual void report(MetricValues& out, Time ended) = 0;
  // Adds the few sentences that a reader of this run wants first, without full stops. Is called
  // after report(), and only in a run that is recorded.
  virtual void tell(Findings& /*findings*/, Time /*ended*/) const {}
};

// A meter without metrics. Only recorded runs have narrators, so they cost a sweep nothing.
class Narrator : public Meter {
 public:
  void report(MetricValues& /*out*/, Time /*ended*/) final {}
};

struct MeterInfo {
  std::vector<std::string_view> algorithms;  // none for a narrator of every scenario
  std::vector<MetricInfo> metrics;
  const ListenerFactory* factory = nullptr;
  std::string_view narrator = {};  // its name; empty for another meter

  bool measures(std::span<const Group> groups) const;
};

// The narrators come first, by name. The other meters are sorted by the name of the first metric
// or, without any, of the first algorithm.
std::span<const MeterInfo> meters();
// The metrics that a run with these groups can report.
std::vector<MetricInfo> meter_metrics(std::span<const Group> groups);

void register_meter(std::initializer_list<std::string_view> algorithms,
                    std::initializer_list<MetricInfo> metrics, const ListenerFactory& factory,
                    std::string_view narrator = {});

// Define one at namespace scope. The meter runs only in scenarios that use one of the algorithms.
template <std::derived_from<Meter> M>
struct RegisterMeter {
  RegisterMeter(std::initializer_list<std::string_view> algorithms,
                std::initializer_list<MetricInfo> metrics) {
    register_meter(algorithms, metrics, factory_of<M>);
  }
};

// The same for a narrator. Without algorithms, the narrator hears every scenario.
template <std::derived_from<Narrator> N>
struct RegisterNarrator {
  RegisterNarrator(std::string_view name, std::initializer_list<std::string_view> algorithms) {
    register_meter(algorithms, {}, factory_of<N>, name);
  }
};

}  // namespace ballast
