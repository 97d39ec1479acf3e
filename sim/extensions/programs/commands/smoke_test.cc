#include "sim/extensions/programs/commands/smoke_test.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/extensions/programs/line.h"
#include "sim/extensions/programs/program_log.h"
#include "sim/output/text/names.h"
#include "sim/scenario/json.h"

namespace ballast {
namespace {

// Keeps the first exchange of each kind, or all exchanges.
class Transcript final : public external::Listener {
 public:
  explicit Transcript(bool all) : all_(all) {}

  void hear(const external::Exchange& heard) override {
    last_ = {last_.number + 1, heard.node, utf8(heard.event), utf8(heard.answer), utf8(heard.log)};
    const std::size_t known = kinds_.size();
    Value event, answer;
    if (external::parse_line(heard.event, event).empty()) learn_kind(event);
    if (external::parse_line(heard.answer, answer).empty() && answer.find("effects") != nullptr) {
      for (const Value& effect : answer.find("effects")->children) learn_kind(effect);
    }
    if (!heard.log.empty()) learn("log");
    if (all_ || kinds_.size() > known) keep_last();
  }

  void keep_last() {
    if (last_.number > (kept_.empty() ? 0 : kept_.back().number)) kept_.push_back(last_);
  }
  const Turn& last() const { return last_; }
  const std::vector<Turn>& kept() const { return kept_; }

 private:
  void learn(const std::string& kind) {
    if (std::find(kinds_.begin(), kinds_.end(), kind) == kinds_.end()) kinds_.push_back(kind);
  }

  void learn_kind(const Value& event_or_effect) {
    std::string kind;
    for (const char* key : {"event", "do", "type", "timer", "outcome", "fact", "journal"}) {
      const Value* member = event_or_effect.find(key);
      if (member == nullptr) continue;
      kind += " " + member->text;
      if (!member->children.empty()) kind += " " + member->children.front().key;
    }
    learn(kind);
  }

  bool all_;
  Turn last_;
  std::vector<Turn> kept_;
  std::vector<std::string> kinds_;
};

// The scenario causes every kind of event: n1 restarts, and a client sends a few requests.
std::string smoke_scenario(const external::Program& program, std::uint64_t nodes) {
  const external::Launch& launch = program.launch();
  const external::Hello& hello = program.hello();
  const auto after = [&](int times) { return to_text(hello.max_timeout * times); };
  std::string json;
  JsonWriter w(json);
  w.begin_object().member("name", hello.name).member("duration", after(12));
  w.key("nodes").begin_object().key("server").begin_object().member("count", nodes);
  w.member("program", launch.command).member("directory", launch.directory);
  w.member("timeout", to_text(launch.timeout)).member("check_determinism", true);
  if (launch.threads) w.member("threads", true);
  w.key("config").raw(launch.options).end_object().end_object();
  if (std::any_of(hello.operations.begin(), hello.operations.end(),
                  [](Operation each) { return each != Operation::administer; })) {
    w.key("workload").begin_object().member("retry_after", after(1));
    w.member("timeout", after(12)).key("arrivals").begin_object().key("closed").begin_object();
    w.member("think", to_text(hello.max_timeout / 2)).end_object().end_object().end_object();
  }
  w.key("faults").begin_array().begin_object();
  w.member("at", after(3)).member("crash", 1).member("for", after(1)).end_object().end_array();
  w.key("budget").begin_object().member("events", 20'000).end_object().end_object();
  return json;
}

std::optional<SmokeTest> talk(const external::Launch& launch, std::uint64_t nodes,
                              Transcript& transcript, Problems& problems) {
  SmokeTest result;
  try {
    result.scenario = smoke_scenario(external::Program::of(launch, &transcript), nodes);
  } catch (const external::ProgramError& error) {
    transcript.keep_last();
    result.property = "hello";
    result.sentence = error.text();
    return result;
  }
  const std::optional<Value> value = parse_json(result.scenario, "ballast validate", problems);
  std::optional<Scenario> scenario = value ? read_scenario(*value, problems) : std::nullopt;
  if (!scenario || !problems.empty()) return std::nullopt;

  external::set_listener(*scenario, transcript);
  const RunOutcome outcome = run(*scenario, demands_of(*scenario));
  result.verdict = outcome.verdict;
  for (const CheckTally& check : outcome.checks) {
    if (check.decided > 0) result.checks.push_back(check.property);
  }
  if (!outcome.violations.empty()) {
    const Violation& first = outcome.violations.front();
    if (first.node == transcript.last().node) transcript.keep_last();
    result.property = first.property;
    result.sentence = Names(*scenario).of(first.sentence);
  } else {
    result.sentence =
        formatted("The program kept to the protocol in {} answers, and served {} of {} requests",
                  with_commas(transcript.last().number), with_commas(outcome.operations.ok),
                  with_commas(outcome.operations.invoked));
    for (const Note& reason : outcome.reasons) result.sentence += "; " + reason.message;
  }
  return result;
}

}  // namespace

std::optional<SmokeTest> smoke_test(const external::Launch& launch, std::uint64_t nodes,
                                    bool all_turns, Problems& problems) {
  Transcript transcript(all_turns);
  std::optional<SmokeTest> result = talk(launch, nodes, transcript, problems);
  if (!result) return result;
  result->events = transcript.last().number;
  result->turns = transcript.kept();
  return result;
}

}  // namespace ballast
