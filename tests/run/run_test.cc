// A run and its verdict: held, violated, or inconclusive, and for which reason.
#include "sim/run/run.h"

#include <doctest/doctest.h>

#include "sim/base/cancellation.h"
#include "sim/command/arguments.h"
#include "sim/protocol/register.h"
#include "tests/support/figures.h"
#include "tests/support/golden.h"
#include "tests/support/notes.h"
#include "tests/support/print.h"
#include "tests/support/run.h"

using namespace ballast;
using namespace ballast::literals;

namespace {

// The behaviour of the test server.
enum class Manner : std::uint8_t {
  honest,       // serves one register per key
  forgetful,    // reads find nothing
  silent,       // never answers
  sulking,      // stops answering after three seconds
  quarrelsome,  // each node decides for itself
  careless,     // breaks a rule of its own at the tenth request
  broken,       // breaks one at once
  ambitious,    // stands for election, and never wins
  posing,       // states what only clients can know
  hoarding      // writes and writes
};
constexpr auto enumerators(Manner) {
  return std::array<std::string_view, 10>{"honest",      "forgetful", "silent", "sulking",
                                          "quarrelsome", "careless",  "broken", "ambitious",
                                          "posing",      "hoarding"};
}

class Shop : public Algorithm {
 public:
  struct Config : AlgorithmConfig {
    Manner manner = Manner::honest;
    BALLAST_DESCRIBE_AS("shop", Config, manner);
  };
  struct Nothing {
    BALLAST_DESCRIBE(Nothing);
  };
  struct Page {
    std::uint64_t number = 0;
    BALLAST_DESCRIBE(Page, number);
  };
  enum class Timer : std::uint8_t { open };
  friend constexpr auto enumerators(Timer) { return std::array<std::string_view, 1>{"open"}; }
  using Message = std::variant<Nothing>;
  using Record = std::variant<Page>;
  enum Unhandled { on_write_error, on_connection_error };
  using State = Nothing;
  static constexpr std::string_view name = "shop";
  static constexpr std::string_view summary = "A test's own.";
  static constexpr std::array operations = {Operation::read, Operation::write, Operation::cas};

  explicit Shop(const Config& config) : manner_(config.manner) {}
  void on_recover(const Record&) {}
  void on_start(Step<Shop>& step) {
    ensure(manner_ != Manner::broken, "shops open");
    step.set_timer(Timer::open, 1_s);
  }
  void on_message(NodeId, const Message&, Step<Shop>&) {}
  void on_timer(Timer, Step<Shop>& step) {
    if (manner_ == Manner::quarrelsome) step.observe(Proposed{{1}});
    if (manner_ == Manner::quarrelsome) step.observe(Decided{{1}, {step.self().value}});
    if (manner_ == Manner::ambitious) step.observe(Campaigned{{1}});
    if (manner_ == Manner::posing) step.observe(Returned{{{5}, 7, 7}, Completion::ok, 0});
    if (manner_ == Manner::hoarding) {
      for (std::uint64_t i = 0; i < 10'000; ++i) step.persist(Page{i});
      step.set_timer(Timer::open, 1_ms);
    }
  }
  void on_request(const Request& request, Step<Shop>& step) {
    ensure(manner_ != Manner::careless || ++served_ < 10, "shops never tire");
    if (manner_ == Manner::silent) return;
    if (manner_ == Manner::sulking && step.now() > Time{} + 3_s) return;
    const Command& command = request.command;
    std::int64_t& held = register_of(command.key);
    Response response;
    switch (command.operation) {
      case Operation::read:
        response.value = manner_ == Manner::forgetful ? 0 : held;
        break;
      case Operation::cas:
        response.value = held == command.expected ? 1 : 0;
        if (response.value != 0) held = command.value;
        break;
      default:
        held = command.value;
        break;
    }
    step.reply(request.id, response);
  }
  State state() const { return {}; }

 private:
  std::int64_t& register_of(std::uint64_t key) {
    if (key >= registers_.size()) registers_.resize(key + 1);
    return registers_[key];
  }
  Manner manner_;
  std::uint64_t served_ = 0;
  std::vector<std::int64_t> registers_;
};

const AlgorithmInfo& shop() {
  static const AlgorithmInfo info = Register<Shop>::info();
  return info;
}

// Ten seconds of one shop and two customers, 20 operations a second.
Scenario scenario(Manner manner, std::uint32_t nodes = 1) {
  Scenario s;
  s.name = "test";
  NodeGroup group;
  group.name = "server";
  group.count = nodes;
  group.algorithm = &shop();
  Shop::Config config;
  config.manner = manner;
  group.config = config;
  group.members = {"server"};
  s.groups.push_back(std::move(group));
  Workload workload;
  workload.clients = 2;
  workload.target = "server";
  workload.arrivals = Poisson{{20, 1_s}};
  workload.operations = {1, 1, 0, 0, 0};
  workload.keys = 3;
  s.workload = workload;
  return s;
}

Fault fault(Duration at, FaultAction action, std::optional<Duration> lasts = {}) {
  Fault f;
  f.at = Time{} + at;
  f.lasts = lasts;
  f.action = std::move(action);
  return f;
}
Selector leader() {
  Selector selector;
  selector.parts.emplace_back().role = Role::leader;
  return selector;
}
Selector only(std::uint32_t node) { return Selector::of({{node}}); }

// The verdict, and what it rests on.
std::string judged(const RunOutcome& outcome) {
  std::string text(name_of(outcome.verdict));
  for (const Violation& violation : outcome.violations) {
    text += "; " + violation.property + ": " + violation.code;
    if (!violation.quote.empty()) text += ": " + violation.quote;
  }
  for (const Note& reason : outcome.reasons) text += "; " + data_of(reason);
  return text;
}
std::string judged(const Scenario& s) { return judged(run(s)); }
bool starts_with(const std::string& text, std::string_view with) {
  return std::string_view(text).substr(0, with.size()) == with;
}

// Counts the calls that it receives.
class Counting final : public Recorder {
 public:
  OccurrenceMask wants() const override { return all_occurrences; }
  bool wants_states() const override { return true; }
  void see(const Occurrence&, const World&) override { ++seen; }
  void begin(const Scenario&, const World&) override { ++begun; }
  void line(const HistoryLine& line) override { (line.invocation ? invoked : returned) += 1; }
  void sample(const Sample& sample) override { samples.push_back(sample); }

  int begun = 0;
  std::uint64_t seen = 0;
  std::uint64_t invoked = 0;
  std::uint64_t returned = 0;
  std::vector<Sample> samples;
};

}  // namespace

// --- Held and violated ---------------------------------------------------------------------------

TEST_CASE("a run that serves its clients without a violation holds") {
  Scenario s = scenario(Manner::honest);
  s.check.linearizable.emplace();
  s.check.liveness = Liveness{.within = 5_s, .heal = Heal::scheduled};
  const RunOutcome outcome = run(s);
  CHECK(outcome.verdict == Verdict::held);
  CHECK(outcome.expectation.as_expected);
  CHECK(outcome.ended == Time{} + 10_s);
  CHECK(outcome.operations.ok > 150);
  CHECK(outcome.operations.invoked == outcome.operations.ok + outcome.operations.fail +
                                          outcome.operations.info + outcome.operations.open);
  CHECK(outcome.metrics.requests.answered.count() == outcome.operations.ok);
}

TEST_CASE("a run ends at the first violation") {
  Scenario s = scenario(Manner::quarrelsome, 3);
  s.expect = ExpectSpec{Verdict::violated, "agreement"};
  const RunOutcome outcome = run(s);
  CHECK(outcome.verdict == Verdict::violated);
  REQUIRE(!outcome.violations.empty());
  CHECK(outcome.violations.front().property == "agreement");
  CHECK(outcome.violations.front().at == Time{} + 1_s);
  CHECK(outcome.ended == Time{} + 1_s);
  CHECK(outcome.counters.events == outcome.violations.front().event.value);
  CHECK(outcome.expectation.as_expected);
  s.expect->property = "validity";
  CHECK(!run(s).expectation.as_expected);
  s.expect = ExpectSpec{};
  CHECK(!run(s).expectation.as_expected);
}

TEST_CASE("an algorithm that breaks its own rule is a violation") {
  CHECK(judged(scenario(Manner::careless)) == "violated; assertion: ensure: shops never tire");
}

TEST_CASE("a rule that is broken at boot ends the run there") {
  Scenario s = scenario(Manner::broken);
  const RunOutcome outcome = run(s);
  CHECK(outcome.verdict == Verdict::violated);
  CHECK(outcome.counters.events == 3);  // the shop and two customers boot
  CHECK(outcome.ended == Time{});
}

TEST_CASE("a history that no register explains is a violation of linearizability") {
  Scenario s = scenario(Manner::forgetful);
  CHECK(starts_with(judged(s), "inconclusive; no_check_decided"));
  s.check.linearizable.emplace();
  CHECK(judged(s) == "violated; linearizable: stale_read");
}

// --- Inconclusive --------------------------------------------------------------------------------

TEST_CASE("a run that spends a budget is inconclusive, and says which and when") {
  Scenario events = scenario(Manner::honest);
  events.budget.events = 100;
  const RunOutcome outcome = run(events);
  CHECK(outcome.verdict == Verdict::inconclusive);
  CHECK(outcome.counters.events == 100);
  REQUIRE(outcome.reasons.size() == 1);
  CHECK(data_of(outcome.reasons[0]) == formatted("event_budget_spent at={}", outcome.ended.ns));

  Scenario memory = scenario(Manner::hoarding);
  memory.budget.megabytes = 5;
  const Time full = run(memory).ended;
  CHECK(starts_with(judged(memory), formatted("inconclusive; memory_budget_spent at={}", full.ns)));
  CHECK((Time{} + 1_s <= full && full < Time{} + 2_s));
}

TEST_CASE("a cancelled run throws, unless the caller wants what it has seen") {
  const CancelScope scope([] { return true; });
  CHECK_THROWS_AS(run(scenario(Manner::honest)), Cancelled);
  const RunOutcome outcome = run(scenario(Manner::honest), {.keeps_partial_result = true});
  CHECK(outcome.verdict == Verdict::inconclusive);
  CHECK(data_of(outcome.reasons.at(0)) == formatted("interrupted at={}", outcome.ended.ns));
  CHECK(outcome.ended < Time{} + 10_s);
}

TEST_CASE("a run in which nothing happened proves nothing") {
  CHECK(judged(scenario(Manner::silent)) == "inconclusive; no_success");
  Scenario deserted = scenario(Manner::honest);
  deserted.workload.reset();
  CHECK(judged(deserted) == "inconclusive; no_facts");
  Scenario contest = scenario(Manner::ambitious);
  CHECK(judged(contest) == "inconclusive; no_candidate_elected");
}

TEST_CASE("a run without checks is inconclusive, and has the same fingerprint") {
  const Scenario s = scenario(Manner::honest);
  CHECK(judged(run_without_checks(s)) == "inconclusive; checks_disabled");
  CHECK(run_without_checks(s).fingerprint == run(s).fingerprint);
}

TEST_CASE("a fault that never fired makes a run inconclusive, also if it still waits at the end") {
  Scenario s = scenario(Manner::honest);
  s.faults.push_back(fault(2_s, Crash{Selector::of(Role::candidate)}, 1_s));
  CHECK(judged(s) == "inconclusive; fault_never_fired fault=crash at=2000000000 suppressed=false");
  s.faults.front().at = Time{} + 8_s;
  CHECK(judged(s) == "inconclusive; fault_never_fired fault=crash at=8000000000 suppressed=false");
}

TEST_CASE("a search for an order that spends its budget is inconclusive") {
  Scenario s = scenario(Manner::honest);
  s.workload->operations = {1, 1, 1, 0, 0};
  s.check.linearizable.emplace().budget = 1;
  CHECK(starts_with(judged(s), "inconclusive; consistency_undecided check=linearizable"));
  s.check.linearizable->budget = 100'000;
  CHECK(judged(s) == "held");
}

// --- Progress ------------------------------------------------------------------------------------

TEST_CASE("progress is violated if nothing is answered in time once the last fault has ended") {
  Scenario s = scenario(Manner::sulking);
  s.check.liveness = Liveness{.within = 2_s, .heal = Heal::scheduled};
  s.faults.push_back(fault(1_s, Pause{only(1)}, 1_s));
  CHECK(judged(s) == "held");  // it still served between 2 and 3 seconds
  s.faults.push_back(fault(3500_ms, Pause{only(1)}, 500_ms));
  REQUIRE(judged(s) == "violated; liveness: no_answer");
  const RunOutcome outcome = run(s);
  const Time asked = outcome.evidence.stall.value().since;
  CHECK((Time{} + 4_s <= asked && asked < Time{} + 5_s));
  CHECK(figures_in(outcome.violations.front().sentence) ==
        formatted("healed 4.000, asked {}, limit 2s", asked));
  check_golden("run/no_answer_after_faults", replaced(outcome.violations.front().sentence.text(),
                                                      formatted("{}", asked), "ASKED"));
}

TEST_CASE("progress is checked only if the world was healed, and for long enough") {
  Scenario s = scenario(Manner::sulking);
  s.check.liveness = Liveness{.within = 2_s, .heal = Heal::scheduled};
  s.faults.push_back(fault(1_s, Isolate{only(3)}));
  CHECK(judged(s) == "inconclusive; fault_not_ended check=liveness");
  s.faults[0].lasts = 8_s;
  CHECK(starts_with(judged(s), "inconclusive; ended_before_deadline deadline=11"));
  s.faults[0] = fault(4_s, Isolate{only(3)}, 1_s);
  s.workload->stop = 5_s;
  CHECK(judged(s) == "inconclusive; nothing_asked healed=5000000000 check=liveness");
}

TEST_CASE("progress counts from the first operation that could show it") {
  // A request starts every four seconds, so the first one after the fault starts later than
  // `within`.
  Scenario s = scenario(Manner::honest);
  s.workload->arrivals = Periodic{{1, 4_s}};
  s.check.liveness = Liveness{.within = 1_s, .heal = Heal::scheduled};
  s.faults.push_back(fault(500_ms, Pause{only(1)}, 1_s));
  CHECK(judged(s) == "held");
}

TEST_CASE("progress is checked even if another check of the whole run is undecided") {
  Scenario s = scenario(Manner::sulking);
  s.workload->operations = {1, 1, 1, 0, 0};
  s.check.linearizable.emplace().budget = 1;
  s.check.liveness = Liveness{.within = 1_s, .heal = Heal::scheduled};
  s.faults.push_back(fault(4_s, Pause{only(1)}, 1_s));
  CHECK(starts_with(judged(s), "violated; liveness: "));
}

// --- One run -------------------------------------------------------------------------------------

TEST_CASE("recording a run does not change it") {
  const Scenario s = scenario(Manner::honest);
  const RunOutcome first = run(s);
  Counting recorder;
  const RunOutcome recorded = run(s, {.recorder = &recorder});
  CHECK(recorded.fingerprint == first.fingerprint);
  CHECK(recorded.counters.events == first.counters.events);
  CHECK(recorded.prefixes.hashes == first.prefixes.hashes);
  CHECK(run(s).fingerprint == first.fingerprint);
  Scenario other = s;
  other.seed = 2;
  CHECK(run(other).fingerprint != first.fingerprint);

  CHECK(recorder.begun == 1);
  CHECK(recorder.invoked == first.operations.invoked);
  CHECK(recorder.returned == first.operations.ok + first.operations.fail + first.operations.info);
  CHECK(recorder.samples.size() == 100);
  std::uint64_t sent = 0;
  std::uint64_t ok = 0;
  Time until;
  for (const Sample& sample : recorder.samples) {
    CHECK(sample.from == until);
    until = sample.to;
    sent += sample.sent;
    ok += sample.ok;
    CHECK(sample.nodes_up == 1);
  }
  CHECK(until == Time{} + 10_s);
  CHECK(sent == first.counters.sent);
  CHECK(ok == first.operations.ok);
}

TEST_CASE("recording changes nothing while faults wait") {
  Scenario s = scenario(Manner::honest);
  s.faults.push_back(fault(1_s, Crash{leader()}, 1_s));
  Counting recorder;
  CHECK(run(s, {.recorder = &recorder}).fingerprint == run(s).fingerprint);
}

TEST_CASE("a shorter run is the beginning of the longer one") {
  Scenario s = scenario(Manner::honest);
  s.workload->arrivals = Poisson{{2000, 1_s}};
  const RunOutcome whole = run(s);
  s.duration = 5_s;
  const RunOutcome half = run(s);
  REQUIRE(half.prefixes.interval == whole.prefixes.interval);
  REQUIRE(half.prefixes.hashes.size() > 10);
  REQUIRE(half.prefixes.hashes.size() < whole.prefixes.hashes.size());
  CHECK(std::equal(half.prefixes.hashes.begin(), half.prefixes.hashes.end(),
                   whole.prefixes.hashes.begin()));
}

TEST_CASE("a long run keeps a bounded number of prefix hashes") {
  Scenario s = scenario(Manner::honest);
  s.workload->arrivals = Poisson{{40'000, 1_s}};
  const RunOutcome outcome = run(s);
  CHECK(outcome.prefixes.hashes.size() < 512);
  CHECK(outcome.prefixes.interval == 4096);
  CHECK(outcome.counters.events / outcome.prefixes.interval == outcome.prefixes.hashes.size());
}

TEST_CASE("faults at the very beginning and at the very end act") {
  Scenario s = scenario(Manner::honest);
  s.faults.push_back(fault({}, Pause{only(1)}, 1_s));
  s.faults.push_back(fault(10_s, Crash{only(1)}));
  const RunOutcome outcome = run(s);
  REQUIRE(outcome.faults.size() == 2);
  CHECK(outcome.faults[0].fired);
  CHECK(outcome.faults[1].fired);
  CHECK(outcome.counters.crashes == 1);
}

TEST_CASE("client facts that a server states do not enter the history") {
  Scenario s = scenario(Manner::posing);
  const RunOutcome outcome = run(s);
  CHECK(outcome.violations.empty());
  CHECK(outcome.operations.ok > 0);
  CHECK(outcome.operations.ok + outcome.operations.open == outcome.operations.invoked);
}

TEST_CASE("the operations of a crashed client end unknown") {
  Scenario s = scenario(Manner::silent);
  s.faults.push_back(fault(3_s, Crash{only(2)}, 1_s));
  s.workload->timeout = 60_s;
  Counting recorder;
  const RunOutcome outcome = run(s, {.recorder = &recorder});
  CHECK(outcome.operations.info > 10);
  CHECK(recorder.returned == outcome.operations.info);
  CHECK(outcome.operations.invoked == outcome.operations.info + outcome.operations.open);
}

TEST_CASE("the faults of a run, written back, make the same run again") {
  const AlgorithmInfo* raft = find_algorithm("raft");
  REQUIRE(raft != nullptr);
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    Scenario s = scenario(Manner::honest, 5);
    s.groups[0].algorithm = raft;
    s.groups[0].config = raft->config.defaults;
    s.seed = seed;
    s.faults.push_back(fault({}, Crash{leader()}, 700_ms));  // waits for the first leader
    s.faults.push_back(fault(2_s, Isolate{leader()}, 1500_ms));
    s.faults.push_back(fault(4_s, Pause{leader()}, 800_ms));
    Selector any;
    any.parts.emplace_back().role = Role::any;
    s.faults.push_back(fault(6_s, Crash{any}, 1_s));
    s.check.linearizable.emplace();
    s.check.liveness = Liveness{.within = 5_s, .heal = Heal::scheduled};
    const RunOutcome first = run(s);
    CHECK(first.verdict == Verdict::held);
    CHECK(first.activity.elections() >= 3);
    s.faults.clear();
    for (const FaultRecord& record : first.faults) s.faults.push_back(record.fault);
    REQUIRE(s.faults.size() == 4);
    const RunOutcome again = run(s);
    CHECK(again.fingerprint == first.fingerprint);
    CHECK(again.counters.events == first.counters.events);
    s.faults.pop_back();
    CHECK(run(s).fingerprint != first.fingerprint);
  }
}
