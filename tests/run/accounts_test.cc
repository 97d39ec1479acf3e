// A run compares each node's account with its facts: after a boot, and after each stated fact.
#include <doctest/doctest.h>

#include <array>
#include <optional>
#include <string>
#include <variant>

#include "sim/protocol/register.h"
#include "tests/support/figures.h"
#include "tests/support/golden.h"
#include "tests/support/run.h"
#include "tests/support/scenario_text.h"

namespace ballast::accounts_test {

using namespace literals;

// Starts a new term each second.
class TermCounter : public Algorithm {
 public:
  struct Config : AlgorithmConfig {
    std::uint32_t liar = 0;       // the node that holds a higher term than it states
    std::uint64_t from_term = 0;  // and the term from which it does so
    bool durable = true;
    BALLAST_DESCRIBE_AS("term_counter", Config, liar, from_term, durable);
  };
  struct State {
    Term term;
    BALLAST_DESCRIBE(State, term);
  };
  enum class Timer : std::uint8_t { tick };
  friend constexpr auto enumerators(Timer) { return std::array<std::string_view, 1>{"tick"}; }
  using Message = std::variant<State>;
  using Record = std::variant<State>;
  enum Unhandled { on_write_error, on_connection_error };
  static constexpr std::string_view name = "term_counter";
  static constexpr std::string_view summary = "Counts terms, for a test.";
  static constexpr std::array operations = {Operation::work};

  explicit TermCounter(const Config& config) : config_(config) {}
  void on_recover(const Record& record) { term_ = std::get<State>(record).term; }
  void on_start(Step<TermCounter>& step) {
    is_liar_ = step.self().value == config_.liar;
    step.set_timer(Timer::tick, 1_s);
  }
  void on_timer(Timer, Step<TermCounter>& step) {
    term_ = term_.next();
    if (config_.durable) step.persist(State{term_});
    step.observe(TermStarted{term_});
    step.set_timer(Timer::tick, 1_s);
  }
  void on_message(NodeId, const Message&, Step<TermCounter>&) {}
  void on_request(const Request&, Step<TermCounter>&) {}
  State state() const { return {term_}; }
  ReportedState account() const {
    ReportedState held;
    held.term = is_liar_ && term_.value >= config_.from_term ? term_.next() : term_;
    return held;
  }

 private:
  Config config_;
  Term term_;
  bool is_liar_ = false;
};

namespace {

const Register<TermCounter> term_counter;

// Runs three nodes, of which n2 is down from 1.5 s to 1.7 s. Returns the violation, if any.
std::optional<Violation> violation_with(const std::string& config) {
  const RunOutcome outcome = run(scenario_from(R"({ "name": "accounts", "duration": "5s",
    "nodes": { "server": { "count": 3, "algorithm": "term_counter", "config": )" +
                                               config + R"( } },
    "disk": { "flush": "1ms" },
    "faults": [ { "at": "1500ms", "crash": "n2", "for": "200ms" } ] })"));
  if (outcome.violations.empty()) return {};
  REQUIRE(outcome.violations.size() == 1);
  CHECK(outcome.violations.front().property == "state_matches_facts");
  return outcome.violations.front();
}

}  // namespace

TEST_CASE("accounts: nodes that hold what they state pass, across a restart too") {
  CHECK_FALSE(violation_with("{}").has_value());
}

TEST_CASE("accounts: each of the nodes that boot together is compared") {
  for (const std::string node : {"1", "2", "3"}) {
    const Violation lie = violation_with(R"({ "liar": )" + node + "}").value();
    CHECK(lie.code == "while_running");
    CHECK(figures_in(lie.sentence) == "n" + node + ": holds 1 at 0.000, stated 0");
  }
}

TEST_CASE("accounts: a restart gets the blame only for a difference that it has caused") {
  const Violation loss = violation_with(R"({ "durable": false })").value();
  CHECK(loss.code == "after_restart");
  CHECK(figures_in(loss.sentence) == "n2: holds 0 at 1.700, stated 1 at 1.000");
  const Violation lie = violation_with(R"({ "liar": 2, "from_term": 2 })").value();
  CHECK(lie.code == "while_running");
  CHECK(figures_in(lie.sentence) == "n2: holds 3 at 2.701, stated 2 at 2.701");
  check_golden("run/accounts", loss.sentence.text() + "\n" + lie.sentence.text());
}

}  // namespace ballast::accounts_test
