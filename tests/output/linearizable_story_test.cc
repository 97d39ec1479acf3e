// A user's algorithm that is not linearizable: every node answers from its own register. Only the
// client history shows the bug; no fact does.
#include <array>
#include <variant>

#include "sim/output/story/story.h"
#include "sim/protocol/register.h"
#include "tests/support/golden.h"
#include "tests/support/recorded.h"
#include "tests/support/run.h"

namespace ballast {

class Separate : public Algorithm {
 public:
  struct State {
    std::int64_t held = 0;
    static constexpr auto fields = Fields{field("held", &State::held)};
  };
  static constexpr std::string_view name = "separate_registers";
  static constexpr std::string_view summary = "A mistake, for a test.";
  static constexpr std::array operations = {Operation::read, Operation::write};
  enum Unhandled { on_start, on_connection_error };

  void on_request(const Request& request, Step<Separate>& step) {
    if (request.command.operation == Operation::write) held_ = request.command.value;
    step.reply(request.id, {Outcome::ok, held_, {}});
  }
  State state() const { return {held_}; }

 private:
  std::int64_t held_ = 0;
};

namespace {
const Register<Separate> registered;
}  // namespace

TEST_CASE("a history that cannot be explained is told by the operations on that register") {
  const Scenario scenario = scenario_of(R"({
    "name": "registers", "duration": "2s", "network": { "latency": "1ms" },
    "nodes": { "server": { "count": 2, "algorithm": "separate_registers" } },
    "workload": { "clients": 2, "script": [
      { "at": "100ms", "client": 1, "server": 1, "write": 1 },
      { "at": "200ms", "client": 2, "server": 2, "write": 2 },
      { "at": "300ms", "client": 1, "server": 1, "read": 0 },
      { "at": "400ms", "client": 2, "server": 2, "read": 0 } ] },
    "check": [ { "linearizable": "register" } ] })");
  StoryBuilder teller(scenario);
  const RunOutcome outcome = run(scenario, {.recorder = &teller});
  REQUIRE(outcome.verdict == Verdict::violated);
  const Story story = teller.tell(outcome);
  CHECK(story.property == "linearizable");
  CHECK(story.event == EventId{});  // it was found when the run was over
  check_golden("output/linearizable_story", violation_md(scenario, story));
  REQUIRE(story.rows.size() > 5);
  CHECK(story.rows.back().at == story.at);  // what came later explains nothing
}

}  // namespace ballast
