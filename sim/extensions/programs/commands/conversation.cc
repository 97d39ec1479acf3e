#include "sim/extensions/programs/commands/conversation.h"

#include <algorithm>
#include <filesystem>

#include "sim/base/text.h"
#include "sim/command/options.h"
#include "sim/command/show_result.h"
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

Result smoke_test_result(const SmokeTest& test) {
  const bool has_full_stop = test.sentence.ends_with('?') || test.sentence.ends_with('.');
  Result result{.headline = upper(name_of(test.verdict)),
                .verdict = test.verdict,
                .explanation = {{"", test.sentence + (has_full_stop ? "" : ".")}},
                .next = {{"scenario", test.scenario}},
                .data = {{"verdict", name_of(test.verdict)},
                         {"sentence", test.sentence},
                         {"checked", json_cell(to_json(test.checks))},
                         {"events", test.events}}};
  if (test.verdict == Verdict::violated) {
    result.headline += "  " + test.property;
  } else if (!test.checks.empty()) {
    result.explanation.push_back({"", "checked: " + joined(test.checks, ", ")});
  }
  if (!test.property.empty()) result.data.emplace_back("property", test.property);
  if (!test.scenario.empty()) result.data.emplace_back("scenario", json_cell(test.scenario));
  ResultTable exchanges{"exchanges"};
  for (const Turn& turn : test.turns) {
    exchanges.rows.push_back({{"number", turn.number},
                              {"node", turn.node.value},
                              {"event", turn.event},
                              {"answer", turn.answer},
                              {"log", turn.log}});
  }
  result.tables.push_back(std::move(exchanges));
  return result;
}

}  // namespace

ExitCode show_conversation(const Arguments& arguments) {
  const std::uint64_t nodes = arguments.number("--nodes", 1, 9).value_or(3);
  Problems problems;
  const std::optional<SmokeTest> result =
      smoke_test(launch_from(arguments), nodes, arguments.has("--all"), problems);
  if (!result) throw problems.to_error();
  if (format_of(arguments) == Format::text && !print(conversation_text(*result)))
    return ExitCode::io_error;
  return show_result(smoke_test_result(*result), arguments, exit_code(result->verdict));
}

}  // namespace ballast
