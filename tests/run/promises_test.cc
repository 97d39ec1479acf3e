// The checks over user events against their definitions, and the other promises of a node in C++.
#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "sim/base/text.h"
#include "sim/protocol/register.h"
#include "sim/scenario/json.h"
#include "tests/support/needs.h"
#include "tests/support/run.h"
#include "tests/support/scenario_text.h"

namespace ballast::promises_test {
namespace {

using namespace literals;

BALLAST_ENUM(Deed, opened, closed, crashed);
struct Cue {
  std::uint32_t node = 1;
  Deed deed = Deed::opened;
  std::uint32_t key = 0;
  BALLAST_DESCRIBE(Cue, node, deed, key);
};
// The cue with the index i is played at i + 1 seconds.
using Cues = std::vector<Cue>;

BALLAST_ENUM(ActorTimer, cue);

// States the events of its cues, and answers the custom operation "transfer".
struct Actor : Algorithm {
  static constexpr std::string_view name = "actor";
  static constexpr std::string_view summary = "States events on cue.";
  static constexpr std::array<std::string_view, 2> events{"opened", "closed"};
  static inline const std::array operations{operation_named("transfer")};
  using Timer = ActorTimer;
  enum Unhandled { on_connection_error };
  struct Config : AlgorithmConfig {
    Cues cues;
    std::uint32_t max_open = 99;
    BALLAST_DESCRIBE(Config, cues, max_open);
  };

  explicit Actor(const Config& its_config) : config(its_config) {}
  void on_start(Step<Actor>& step) {
    step.set_timer(Timer::cue, Duration{(1_s).ns - step.now().ns % (1_s).ns});
  }
  void on_timer(Timer, Step<Actor>& step) {
    on_start(step);
    const auto index = static_cast<std::size_t>(step.now().ns / (1_s).ns - 1);
    if (index >= config.cues.size()) return;
    const Cue& cue = config.cues[index];
    if (cue.node != step.self().value || cue.deed == Deed::crashed) return;
    is_open = cue.deed == Deed::opened;
    step.observe(name_of(cue.deed), {{"key", cue.key}, {"index", index}});
  }
  void on_request(const Request& request, Step<Actor>& step) { step.reply(request.id, {}); }

  Config config;
  bool is_open = false;
};
const Register<Actor> actor;

const RegisterInvariant<Actor> few_are_open("few are open", [](const RunningNodes<Actor>& nodes) {
  return std::ranges::count_if(nodes, [](auto node) { return node->is_open; }) <=
         nodes.front()->config.max_open;
});

Scenario play_of(const Cues& cues, const std::string& check, int max_open = 99) {
  std::vector<std::string> faults;
  for (std::size_t i = 0; i < cues.size(); ++i) {
    if (cues[i].deed != Deed::crashed) continue;
    faults.push_back(R"({"for": "10ms", "at": ")" + std::to_string(i + 1) + R"(s", "crash": )" +
                     std::to_string(cues[i].node) + "}");
  }
  return scenario_from(R"({"name": "play", "duration": "9500ms", "nodes": {"actor": {
    "count": 2, "algorithm": "actor", "config": {"cues": )" +
                       to_json(cues) + R"(, "max_open": )" + std::to_string(max_open) +
                       R"(}}}, "faults": [)" + joined(faults) + R"(], "check": [)" + check + "]}");
}

// Compares the verdict of the check with `is_broken_at` for every play of four cues that begins
// with an opening. That function gets the index of each opening.
void compare_with_definition(const std::string& check, int max_open,
                             bool (*is_broken_at)(const Cues&, std::size_t)) {
  for (std::uint32_t play = 0; play < 12 * 12 * 12; ++play) {
    Cues cues{Cue{}};
    for (std::uint32_t rest = play; cues.size() < 4; rest /= 12)
      cues.push_back({1 + rest % 2, static_cast<Deed>(rest / 4 % 3), rest / 2 % 2});
    bool is_broken = false;
    for (std::size_t i = 0; i < cues.size(); ++i)
      is_broken |= cues[i].deed == Deed::opened && is_broken_at(cues, i);
    CAPTURE(to_json(cues));
    REQUIRE(run(play_of(cues, check, max_open)).verdict ==
            (is_broken ? Verdict::violated : Verdict::held));
  }
}

bool has_cue_from(const Cues& cues, std::size_t first, Deed deed, std::uint32_t key) {
  return std::ranges::any_of(std::span(cues).subspan(first),
                             [&](const Cue& cue) { return cue.deed == deed && cue.key == key; });
}

// Whether another node opens before the node of the cue `i` has closed or crashed.
template <bool ByKey>
bool is_overtaken(const Cues& cues, std::size_t i) {
  for (const Cue& later : std::span(cues).subspan(i)) {
    if (ByKey && later.key != cues[i].key && later.deed != Deed::crashed) continue;
    if (later.node == cues[i].node && later.deed != Deed::opened) return false;
    if (later.node != cues[i].node && later.deed == Deed::opened) return true;
  }
  return false;
}

std::string eventually(const std::string& more) {
  return R"({"eventually": {"after": "opened", "event": "closed", "key": "key", )" + more + "}}";
}

}  // namespace

TEST_CASE("at_most_once agrees with its definition") {
  compare_with_definition(R"({"at_most_once": {"event": "opened", "key": "key"}})", 2,
                          [](const Cues& cues, std::size_t i) {
                            return has_cue_from(cues, i + 1, Deed::opened, cues[i].key);
                          });
}

TEST_CASE("one_holder agrees with its definition") {
  compare_with_definition(R"({"one_holder": {"from": "opened", "until": "closed", "key": "key"}})",
                          2, is_overtaken<true>);
}

TEST_CASE("eventually agrees with its definition") {
  compare_with_definition(eventually(R"("within": "1s")"), 2, [](const Cues& cues, std::size_t i) {
    return !has_cue_from(cues, i, Deed::closed, cues[i].key);
  });
  compare_with_definition(eventually(R"("within": "1s", "any_order": true)"), 2,
                          [](const Cues& cues, std::size_t i) {
                            return !has_cue_from(cues, 0, Deed::closed, cues[i].key);
                          });
}

TEST_CASE("an invariant sees the states of all running nodes after each step") {
  // This check always holds. It lets a run without clients count as work.
  compare_with_definition(R"({"at_most_once": {"event": "opened", "key": "index"}})", 1,
                          is_overtaken<false>);
}

TEST_CASE("eventually starts a crashed node, and waits as long as the scenario says") {
  const Cues cues{{}, {1, Deed::crashed}, {}, {}, {1, Deed::closed}};
  for (const auto& [limit, verdict] : {std::pair{R"("within": "3s")", Verdict::held},
                                       std::pair{R"("within": "2s")", Verdict::violated}}) {
    Scenario scenario = play_of(cues, eventually(limit));
    scenario.duration = 2500_ms;
    scenario.faults.front().lasts.reset();
    CHECK(run(scenario).verdict == verdict);
  }
}

TEST_CASE("eventually accuses no group that has lost its quorum for good" *
          needs({"viewstamped_replication"})) {
  const Scenario scenario = scenario_from(R"({"name": "lost", "duration": "4s", "workload": {},
    "nodes": {"db": {"algorithm": "viewstamped_replication", "count": 3},
              "actor": {"algorithm": "actor", "config": {"cues": [{"node": 4}]}}},
    "faults": [{"at": "2s", "crash": "db"}], "check": [)" +
                                          eventually(R"("within": "1s")") + "]}");
  CHECK(run(scenario).verdict == Verdict::inconclusive);
}

TEST_CASE("two holders on one node are told apart by a field") {
  const std::string check = R"({"one_holder": {"from": "opened", "holder": "index"}})";
  CHECK(run(play_of({{}, {}}, check)).verdict == Verdict::violated);
}

TEST_CASE("a check that has missed its event or its field does not pass") {
  for (const char* check : {R"({"at_most_once": {"event": "closed", "key": "key"}})",
                            R"({"at_most_once": {"event": "opened", "key": "job"}})"})
    CHECK(run(play_of({{}, {}}, check)).verdict == Verdict::inconclusive);
}

TEST_CASE("a node in C++ serves a custom operation") {
  const RunOutcome outcome = run(scenario_from(R"({"name": "bank", "duration": "1s",
    "nodes": {"bank": {"algorithm": "actor"}}, "workload": {"operations": {"transfer": 1}}})"));
  CHECK(outcome.verdict == Verdict::held);
  CHECK(outcome.operations.of_kind(operation_named("transfer")).ok > 0);
}

}  // namespace ballast::promises_test
