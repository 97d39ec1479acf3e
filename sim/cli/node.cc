// `ballast node`: runs a program in a small scenario, and shows both sides of the conversation.
#include <algorithm>
#include <filesystem>

#include "sim/cli/commands.h"
#include "sim/foreign/line.h"
#include "sim/report/names.h"
#include "sim/run/run.h"
#include "sim/scenario/json.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

// Keeps the first exchange of each kind, or all exchanges.
class Conversation final : public foreign::Listener {
 public:
  struct Turn {
    std::uint64_t number = 0;  // from 1
    NodeId node;
    std::string event, answer, log;
  };

  explicit Conversation(bool all) : all_(all) {}

  void hear(const foreign::Exchange& heard) override {
    last_ = {last_.number + 1, heard.node, utf8(heard.event), utf8(heard.answer), utf8(heard.log)};
    const std::size_t known = kinds_.size();
    Value event, answer;
    if (foreign::parse_line(heard.event, event).empty()) learn_kind(event);
    if (foreign::parse_line(heard.answer, answer).empty() && answer.find("effects") != nullptr) {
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

// The result of talking to a program.
struct Audition {
  Verdict verdict = Verdict::violated;
  std::string property;  // if violated
  std::string sentence;
  std::string scenario;             // as JSON; empty if the program failed at `hello`
  std::vector<std::string> checks;  // those that had something to judge
};

// A single argument is a whole command, as in a scenario, unless it names a file.
std::string command_from(const std::vector<std::string>& words, const std::string& directory) {
  std::error_code ignored;
  const auto file = std::filesystem::path(directory) / words[0];
  if (words.size() == 1 && !std::filesystem::is_regular_file(file, ignored)) return words[0];
  std::string command;
  for (const std::string& word : words) command += " " + shell_quoted(word);
  return command.substr(1);
}

foreign::Launch launch_from(const Arguments& arguments) {
  foreign::Launch launch;
  if (arguments.has("--directory")) launch.directory = arguments.text("--directory");
  if (std::error_code ignored; !std::filesystem::is_directory(launch.directory, ignored)) {
    reject_value("--directory", launch.directory, "a directory that exists");
  }
  launch.command = command_from(arguments.all("COMMAND"), launch.directory);
  launch.timeout = arguments.duration("--timeout", {1'000'000}).value_or(launch.timeout);
  if (arguments.has("--config")) {
    const std::string text = arguments.text("--config");
    Value options;
    if (!foreign::parse_line(text, options).empty() || !options.is(Value::Kind::object)) {
      reject_value("--config", text, R"(a JSON object, as in '{"batch": 8}')");
    }
    launch.options.clear();
    JsonWriter w(launch.options);
    write_json(w, options);
  }
  return launch;
}

// The scenario causes every kind of event: n1 restarts, and a client sends a few requests.
std::string audition_scenario(const foreign::Program& program, std::uint64_t nodes) {
  const foreign::Launch& launch = program.launch();
  const foreign::Hello& hello = program.hello();
  const auto after = [&](int times) { return to_text(hello.patience * times); };
  std::string json;
  JsonWriter w(json);
  w.begin_object().member("name", hello.name).member("duration", after(12));
  w.key("nodes").begin_object().key("server").begin_object().member("count", nodes);
  w.member("program", launch.command).member("directory", launch.directory);
  w.member("timeout", to_text(launch.timeout)).member("check_determinism", true);
  w.key("config").raw(launch.options).end_object().end_object();
  if (std::any_of(hello.operations.begin(), hello.operations.end(),
                  [](Operation each) { return each != Operation::administer; })) {
    w.key("workload").begin_object().member("retry_after", after(1));
    w.member("timeout", after(12)).key("arrivals").begin_object().key("closed").begin_object();
    w.member("think", to_text(hello.patience / 2)).end_object().end_object().end_object();
  }
  w.key("faults").begin_array().begin_object();
  w.member("at", after(3)).member("crash", 1).member("for", after(1)).end_object().end_array();
  w.key("budget").begin_object().member("events", 20'000).end_object().end_object();
  return json;
}

Audition audition(const foreign::Launch& launch, std::uint64_t nodes, Conversation& conversation) {
  Audition result;
  try {
    result.scenario = audition_scenario(foreign::Program::of(launch, &conversation), nodes);
  } catch (const foreign::ProgramError& error) {
    conversation.keep_last();
    result.property = "hello";
    result.sentence = error.text();
    return result;
  }
  Problems problems;
  const std::optional<Value> value = parse_json(result.scenario, "ballast node", problems);
  const std::optional<Scenario> scenario = value ? read_scenario(*value, problems) : std::nullopt;
  if (!scenario || !problems.empty()) throw InputError{problems.to_text()};

  const RunOutcome outcome = run(with_listener(*scenario, conversation));
  result.verdict = outcome.verdict;
  for (const CheckTally& check : outcome.checks) {
    if (check.heard > 0) result.checks.push_back(check.property);
  }
  if (!outcome.violations.empty()) {
    const Violation& first = outcome.violations.front();
    if (first.node == conversation.last().node) conversation.keep_last();
    result.property = first.property;
    result.sentence = Names(*scenario).of(first.sentence);
  } else {
    result.sentence = "The program kept to the protocol in " +
                      with_commas(conversation.last().number) + " answers, and served " +
                      with_commas(outcome.ok) + " of " + with_commas(outcome.invoked) + " requests";
    for (const std::string& reason : outcome.reasons) result.sentence += "; " + reason;
  }
  return result;
}

std::string conversation_text(const Conversation& conversation) {
  std::string text;
  std::uint64_t shown = 0;
  const auto skip_to = [&](std::uint64_t number) {
    if (number > shown + 1) text += "     (" + with_commas(number - shown - 1) + " more)\n";
    shown = number;
  };
  for (const Conversation::Turn& turn : conversation.kept()) {
    skip_to(turn.number);
    const std::string node = turn.node ? to_text(turn.node) : "  ";
    text += node + " > " + visible(turn.event) + "\n";
    for (std::string_view log = turn.log; !log.empty();) {
      const std::string_view line = log.substr(0, log.find('\n'));
      text += node + " ! " + visible(line) + "\n";
      log.remove_prefix(std::min(line.size() + 1, log.size()));
    }
    if (!turn.answer.empty()) text += node + " < " + visible(turn.answer) + "\n";
  }
  skip_to(conversation.last().number + 1);
  return text;
}

std::string audition_text(const Audition& result, const Painter& paint) {
  std::string text = paint(Color::red, "VIOLATED") + "  " + result.property;
  if (result.verdict == Verdict::held) text = paint(Color::green, "HELD");
  if (result.verdict == Verdict::inconclusive) text = paint(Color::yellow, "INCONCLUSIVE");
  const bool complete = result.sentence.ends_with('?') || result.sentence.ends_with('.');
  text += "\n" + wrap("  ", result.sentence + (complete ? "" : "."), 2);
  if (result.verdict != Verdict::violated && !result.checks.empty()) {
    std::string checks;
    for (const std::string& check : result.checks) checks += ", " + check;
    text += wrap("  judged    ", checks.substr(2), 12);
  }
  if (!result.scenario.empty()) text += "  scenario  " + result.scenario + "\n";
  return text;
}

std::string audition_json(const Audition& result, const Conversation& conversation) {
  std::string json;
  JsonWriter w(json, JsonWriter::Style::indented);
  w.begin_object().member("verdict", choices_of<Verdict>[static_cast<std::size_t>(result.verdict)]);
  if (!result.property.empty()) w.member("property", result.property);
  w.member("sentence", utf8(result.sentence)).key("judged").begin_array();
  for (const std::string& check : result.checks) w.value(check);
  w.end_array().member("events", conversation.last().number).key("exchanges").begin_array();
  for (const Conversation::Turn& turn : conversation.kept()) {
    w.begin_object().member("number", turn.number).member("node", turn.node.value);
    w.member("event", turn.event).member("answer", turn.answer).member("log", turn.log);
    w.end_object();
  }
  w.end_array();
  if (!result.scenario.empty()) w.key("scenario").raw(result.scenario);
  w.end_object();
  return json + "\n";
}

ExitCode execute_node(const Arguments& arguments) {
  const Format format = format_of(arguments);
  const Painter paint = painter_of(arguments);
  const std::uint64_t nodes = arguments.number("--nodes", 1, 9).value_or(3);
  Conversation conversation(arguments.has("--all"));
  const Audition result = audition(launch_from(arguments), nodes, conversation);
  const std::string text = format == Format::json
                               ? audition_json(result, conversation)
                               : conversation_text(conversation) + audition_text(result, paint);
  return print(text) ? exit_code(result.verdict) : ExitCode::io_error;
}

}  // namespace

CommandSpec node_spec() {
  return {"node",
          "Talk to a program, show both sides, and explain its first mistake",
          "Examples:\n  ballast node 'python3 node.py'\n  ballast node --all -- ./mynode --flag\n\n"
          "The nodes boot, a client sends requests, and n1 restarts once. A second process gets\n"
          "every event and must give the same answer. In the output, > marks an event, < the\n"
          "answer and ! standard error. sim/foreign/README.md describes the protocol.",
          {{"COMMAND", "", "The program and its arguments", Occurs::at_least_once},
           {"--directory", "DIR", "Working directory of the program; default the current one"},
           {"--config", "JSON", R"(Options for the program, as in '{"batch": 8}')"},
           {"--nodes", "N", "Number of nodes; default 3"},
           {"--timeout", "TIME", "Real time that one answer may take; default 5s"},
           {"--all", "", "Show every exchange, not only the first of each kind"},
           format_option,
           color_option},
          execute_node};
}

}  // namespace ballast
