#include "sim/extensions/programs/commands/conversation.h"

#include <algorithm>
#include <filesystem>

#include "sim/command/options.h"
#include "sim/extensions/programs/commands/smoke_test.h"
#include "sim/extensions/programs/line.h"

namespace ballast {
namespace {

external::Launch launch_from(const Arguments& arguments) {
  external::Launch launch;
  if (arguments.has("--directory")) launch.directory = arguments.text("--directory");
  if (std::error_code ignored; !std::filesystem::is_directory(launch.directory, ignored)) {
    reject_value("--directory", launch.directory, "a directory that exists");
  }
  launch.command = arguments.text("--program");
  launch.threads = arguments.has("--threads");
  launch.timeout = arguments.duration("--timeout", {1'000'000}).value_or(launch.timeout);
  if (arguments.has("--config")) {
    const std::string text = arguments.text("--config");
    Value options;
    if (!external::parse_line(text, options).empty() || !options.is(Value::Kind::object)) {
      reject_value("--config", text, R"(a JSON object, as in '{"batch": 8}')");
    }
    launch.options.clear();
    JsonWriter w(launch.options);
    write_json(w, options);
  }
  return launch;
}

std::string conversation_text(const SmokeTest& result) {
  std::string text;
  std::uint64_t shown = 0;
  const auto skip_to = [&](std::uint64_t number) {
    if (number > shown + 1) text += "     (" + with_commas(number - shown - 1) + " more)\n";
    shown = number;
  };
  for (const Turn& turn : result.turns) {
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
  skip_to(result.events + 1);
  return text;
}

std::string smoke_test_text(const SmokeTest& result, const Painter& paint) {
  std::string text = paint(Color::red, "VIOLATED") + "  " + result.property;
  if (result.verdict == Verdict::held) text = paint(Color::green, "HELD");
  if (result.verdict == Verdict::inconclusive) text = paint(Color::yellow, "INCONCLUSIVE");
  const bool complete = result.sentence.ends_with('?') || result.sentence.ends_with('.');
  text += "\n" + wrap("  ", result.sentence + (complete ? "" : "."), 2);
  if (result.verdict != Verdict::violated && !result.checks.empty()) {
    std::string checks;
    for (const std::string& check : result.checks) checks += ", " + check;
    text += wrap("  checked   ", checks.substr(2), 12);
  }
  if (!result.scenario.empty()) text += "  scenario  " + result.scenario + "\n";
  return text;
}

std::string smoke_test_json(const SmokeTest& result) {
  std::string json;
  JsonWriter w(json, JsonWriter::Style::indented);
  w.begin_object().member("verdict", choices_of<Verdict>[static_cast<std::size_t>(result.verdict)]);
  if (!result.property.empty()) w.member("property", result.property);
  w.member("sentence", utf8(result.sentence)).key("checked").begin_array();
  for (const std::string& check : result.checks) w.value(check);
  w.end_array().member("events", result.events).key("exchanges").begin_array();
  for (const Turn& turn : result.turns) {
    w.begin_object().member("number", turn.number).member("node", turn.node.value);
    w.member("event", turn.event).member("answer", turn.answer).member("log", turn.log);
    w.end_object();
  }
  w.end_array();
  if (!result.scenario.empty()) w.key("scenario").raw(result.scenario);
  w.end_object();
  return json + "\n";
}

}  // namespace

ExitCode show_conversation(const Arguments& arguments) {
  const Format format = format_of(arguments);
  const Painter paint = painter_of(arguments);
  const std::uint64_t nodes = arguments.number("--nodes", 1, 9).value_or(3);
  Problems problems;
  const std::optional<SmokeTest> result =
      smoke_test(launch_from(arguments), nodes, arguments.has("--all"), problems);
  if (!result) throw problems.to_error();
  const std::string text = format == Format::json
                               ? smoke_test_json(*result)
                               : conversation_text(*result) + smoke_test_text(*result, paint);
  return print(text) ? exit_code(result->verdict) : ExitCode::io_error;
}

}  // namespace ballast
