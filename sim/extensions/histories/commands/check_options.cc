// Declares and reads the options of `ballast check`.
#include <algorithm>

#include "sim/cli/commands.h"
#include "sim/extensions/histories/commands/check.h"
#include "sim/extensions/histories/histories.h"

namespace ballast {
namespace {

std::uint64_t bytes_of(const std::string& text) {
  static constexpr std::array<std::pair<std::string_view, int>, 3> units{
      {{"kB", 10}, {"MB", 20}, {"GB", 30}}};
  for (const auto& [unit, shift] : units) {
    if (!text.ends_with(unit)) continue;
    const auto number = parse_seed(text.substr(0, text.size() - unit.size()));
    if (number && *number > 0 && *number <= 1'000'000) return *number << shift;
  }
  reject_value("--memory", text, "a whole number of kB, MB or GB, such as \"512MB\"");
}

// Parses "sequential", "bounded-staleness=3" or "bounded-staleness=500ms".
history::WantedConsistency consistency_of(const std::string& text, history::Model model) {
  const auto named = static_cast<history::Consistency>(parse_choice(
      "--consistency", text.substr(0, text.find('=')), choices_of<history::Consistency>));
  const std::optional<history::WantedConsistency> wanted = history::parse_consistency(text);
  if (!wanted) {
    const bool bounded = named == history::Consistency::bounded_staleness;
    reject_value("--consistency", text,
                 bounded ? "a bound, such as \"bounded-staleness=3\" (versions, up to 64) or "
                           "\"bounded-staleness=500ms\""
                         : "no bound, which only bounded-staleness has");
  }
  if (history::judges(named, model)) return *wanted;
  std::string models;
  for (std::size_t i = 0; i < enumerators(model).size(); ++i) {
    if (!history::judges(named, static_cast<history::Model>(i))) continue;
    models += (models.empty() ? "" : ", ") + std::string(enumerators(model)[i]);
  }
  throw UsageError{formatted("--consistency {} does not apply to a {}; it applies to {}", text,
                             name_of(model), models)};
}

// The models of objects, followed by the models of transactions.
constexpr std::size_t object_models = choices_of<history::Model>.size();
constexpr auto model_words = [] {
  std::array<std::string_view, object_models + choices_of<history::TransactionModel>.size()> words;
  auto next = words.begin();
  for (const std::string_view word : choices_of<history::Model>) *next++ = word;
  for (const std::string_view word : choices_of<history::TransactionModel>) *next++ = word;
  return words;
}();

// Transactions have an isolation level; all other histories have a consistency model.
void read_model(const Arguments& arguments, CheckCommand& c) {
  const std::size_t index = parse_choice("--model", arguments.text("--model"), model_words);
  if (index < object_models) {
    c.read.model = static_cast<history::Model>(index);
    if (!arguments.has("--isolation")) return;
    throw UsageError{"--isolation applies only to list-append and rw-register"};
  }
  c.transactions = static_cast<history::TransactionModel>(index - object_models);
  for (const std::string option : {"--consistency", "--write-order", "--partition", "--fail"}) {
    if (arguments.has(option)) throw UsageError{option + " does not apply to transactions"};
  }
}

ExitCode execute_check(const Arguments& arguments) {
  CheckCommand c;
  c.file = arguments.text("HISTORY");
  read_model(arguments, c);
  c.isolation = arguments.choice("--isolation", c.isolation);
  c.read.partition = arguments.choice("--partition", c.read.partition);
  c.read.fail = arguments.choice("--fail", c.read.fail);
  if (const std::string initial = arguments.text("--initial"); !initial.empty()) {
    c.read.initial = history::parse_initial(
        initial, c.transactions ? history::key_of(*c.transactions) : c.read.model);
  }
  for (const std::string& each : arguments.all("--consistency")) {
    c.consistency.push_back(consistency_of(each, c.read.model));
  }
  if (c.consistency.empty()) c.consistency.push_back({usual_consistency(c.read.model)});
  for (history::WantedConsistency& each : c.consistency) {
    each.writes = arguments.choice("--write-order", each.writes);
  }
  c.limit = arguments.duration("--for", Duration{1});
  if (arguments.has("--memory")) c.bytes = bytes_of(arguments.text("--memory"));
  c.jobs = jobs_of(arguments);
  c.html = arguments.text("--html");
  c.format = format_of(arguments);
  return execute(c, arguments.command_line());
}

CommandSpec check_spec() {
  return {
      "check",
      "Check a client history from any tool, and explain a violation",
      "Examples:\n"
      "  ballast check results/raft_leader_crash/seed-7 --model cas-register\n"
      "  ballast check history.edn --model register --partition value --html why.html\n"
      "  ballast check history.jsonl --model register --consistency sequential \\\n"
      "    --consistency monotonic-reads --consistency bounded-staleness=500ms\n"
      "  ballast check txns.edn --model list-append --isolation snapshot-isolation\n\n"
      "Reads JSON Lines in Jepsen's convention, EDN of Jepsen and Knossos, and history.jsonl.\n"
      "Exit code 0 if the history satisfies the model, 1 if not, 2 if that is unknown.",
      {{"HISTORY", "", "A history file, or the directory of a run", Occurs::once},
       {"--model", "", "Type of the objects; ballast describe model NAME shows its operations",
        Occurs::once, model_words},
       choice_option<history::Consistency>(
           "--consistency",
           "Consistency model; may be repeated; default linearizable, or Jepsen's model for its "
           "workloads. See ballast describe consistency NAME",
           Occurs::any_number),
       choice_option<history::WriteOrder>(
           "--write-order", "Order of writes for session guarantees: real time (default), or any"),
       choice_option<history::Isolation>(
           "--isolation", "Isolation level of transactions; default strict-serializable"),
       choice_option<history::Partition>(
           "--partition",
           "Take an operation's key from its member \"key\" (default), or from its value"),
       {"--initial", "JSON",
        "Initial value of all objects, as in 0, or of each key, as in {\"x\":1}; default none"},
       choice_option<history::FailReading>(
           "--fail",
           "Meaning of a failed operation: it did not happen (default), or it was refused"),
       {"--for", "TIME", "Time limit of the search, as in 30s; default none"},
       {"--memory", "SIZE", "Memory limit of the search; default 1GB"},
       {"-j,--jobs", "N", "Number of objects to check in parallel; default one per processor"},
       {"--html", "FILE", "Write a page that shows the operations over time"},
       json_option},
      execute_check};
}

const RegisterCommand registered_check{CommandGroup::replay, check_spec};

}  // namespace
}  // namespace ballast
