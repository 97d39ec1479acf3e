// Declares and reads the options of `ballast check`.
#include <algorithm>
#include <filesystem>

#include "sim/base/text.h"
#include "sim/cli/commands.h"
#include "sim/extensions/histories/commands/check.h"
#include "sim/extensions/histories/histories.h"
#include "sim/scenario/read_file.h"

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
  throw UsageError{ErrorCode::conflict,
                   formatted("--consistency {} does not apply to {}; it applies to {}", text,
                             with_article(name_of(model)), models)};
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
void read_model(const Arguments& arguments, const std::string& model, CheckCommand& c) {
  const std::size_t index = parse_choice("--model", model, model_words);
  if (index < object_models) {
    c.read.model = static_cast<history::Model>(index);
    if (!arguments.has("--isolation")) return;
    throw UsageError{ErrorCode::conflict,
                     "--isolation applies only to list-append and rw-register"};
  }
  c.transactions = static_cast<history::TransactionModel>(index - object_models);
  for (const std::string option : {"--consistency", "--write-order", "--partition", "--fail"}) {
    if (arguments.has(option))
      throw UsageError{ErrorCode::conflict, option + " does not apply to transactions"};
  }
}

// The history in the result folder of Ballast, Jepsen or Maelstrom, or else the path itself.
std::string history_at(const std::filesystem::path& path) {
  std::error_code ignored;
  if (!is_directory(path, ignored)) return path.string();
  for (const char* name : {"history.jsonl", "history.edn", "history.txt", "latest/history.edn"}) {
    if (exists(path / name, ignored)) return (path / name).string();
  }
  throw input_error(ErrorCode::cannot_read,
                    visible(path.string()) + " has no history.jsonl, history.edn or history.txt",
                    ExitCode::no_input, "ballast check");
}

// The level that the test asked for, according to the start of the jepsen.log beside its history.
std::optional<history::Isolation> logged_isolation(std::filesystem::path file) {
  LineReader log(file.replace_filename("jepsen.log").string());
  std::string start;
  for (std::string_view line; start.size() < 100'000 && log.next(line);) start.append(line) += ' ';
  constexpr std::string_view option = "consistency-models";
  const std::size_t found = start.find(option);
  if (found == start.npos) return {};
  start.erase(0, start.find_first_not_of(" =", found + option.size()));
  start = start.substr(0, start.find_first_of(start.find_first_of("[(") == 0 ? "])" : " "));
  std::erase_if(
      start, [](char c) { return std::string_view("[(:\"'").find(c) != std::string_view::npos; });
  const auto& levels = choices_of<history::Isolation>;
  const auto level = std::ranges::find(levels, start);
  if (level == levels.end())
    throw UsageError{ErrorCode::ambiguous, "jepsen.log asks for " + in_quotes(start) +
                                               "; choose one level with --isolation"};
  return static_cast<history::Isolation>(level - levels.begin());
}

std::string text_of(const std::string& file) {
  constexpr std::size_t max_history_bytes = std::size_t{1} << 30;
  FileText found = read_file(file, max_history_bytes);
  if (found.status == FileStatus::complete) return std::move(found.text);
  const bool is_too_large = found.status == FileStatus::too_large;
  throw input_error(found.error_code(), found.why,
                    is_too_large ? ExitCode::invalid_scenario : ExitCode::no_input,
                    "ballast check");
}

// Chooses the model by the operations. Returns an exit code if the workload has its own judge.
std::optional<ExitCode> recognise(const Arguments& arguments, const std::string& text,
                                  CheckCommand& c) {
  Problems problems;
  const history::PlainHistory plain = history::read_plain(text, c.file, problems);
  if (!problems.empty()) throw problems.to_error();
  const history::WorkloadJudge judge = history::workload_judge();
  if (const auto verdict = judge != nullptr ? judge(plain) : std::nullopt) {
    for (const std::string option : {"--consistency", "--isolation", "--write-order", "--partition",
                                     "--initial", "--fail", "--html"}) {
      if (arguments.has(option))
        throw UsageError{ErrorCode::conflict, formatted("{} does not apply to the workload {}",
                                                        option, verdict->workload)};
    }
    return report(*verdict, plain, arguments);
  }
  const history::GuessedModel guess = guess_model(plain);
  if (guess.name.empty())
    throw UsageError{
        ErrorCode::unsupported,
        "no model has all operations of this history; --model NAME shows which lines do not fit"};
  if (guess.name == "counter")
    throw UsageError{
        ErrorCode::ambiguous,
        "this history of a counter marks no final reads, as Maelstrom's history.edn does; --model "
        "counter checks whether it is linearizable"};
  read_model(arguments, std::string(guess.name), c);
  c.read.partition = guess.partition;
  std::string chosen = guess.partition == history::Partition::value && !arguments.has("--partition")
                           ? " --partition value"
                           : "";
  if (c.transactions && !arguments.has("--isolation")) {
    c.isolation = logged_isolation(c.file).value_or(c.isolation);
    chosen = formatted(" --isolation {}", name_of(c.isolation));
  }
  c.notes.push_back(
      {"guessed_model", formatted("the history looks like --model {}{}", guess.name, chosen)});
  return {};
}

ExitCode execute_check(const Arguments& arguments) {
  CheckCommand c;
  c.file = history_at(arguments.text("HISTORY"));
  std::optional<std::string> text;
  if (arguments.has("--model")) {
    read_model(arguments, arguments.text("--model"), c);
  } else if (const auto code = recognise(arguments, text.emplace(text_of(c.file)), c)) {
    return *code;
  }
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
  return execute(c, text ? std::move(*text) : text_of(c.file), arguments);
}

CommandSpec check_spec() {
  return {
      "check",
      "Check a client history from any tool, and explain a violation",
      "Examples:\n"
      "  ballast check store/latest\n"
      "  ballast check results/raft_leader_crash/seed-7 --model cas-register\n"
      "  ballast check history.edn --model register --partition value --html why.html\n"
      "  ballast check history.jsonl --model register --consistency sequential \\\n"
      "    --consistency monotonic-reads --consistency bounded-staleness=500ms\n"
      "  ballast check txns.edn --model list-append --isolation snapshot-isolation\n\n"
      "Reads JSON Lines in Jepsen's convention, EDN of Jepsen and Knossos, and history.jsonl.\n"
      "Exit code 0 if the history satisfies the model, 1 if not, 2 if that is unknown.",
      {{"HISTORY", "", "A history file, or a result folder of Ballast, Jepsen or Maelstrom",
        Occurs::once},
       {"--model", "",
        "Type of the objects; by default the operations decide. See ballast describe model NAME",
        Occurs::at_most_once, model_words},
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
       {"--for", "TIME",
        "Time limit of the search, as in 30s, in place of a run's budget of steps"},
       {"--memory", "SIZE", "Memory limit of the search; default 1GB"},
       {"-j,--jobs", "N", "Number of objects to check in parallel; default one per CPU"},
       {"--html", "FILE", "Write a page that shows the operations over time"},
       json_option},
      execute_check};
}

const RegisterCommand registered_check{CommandGroup::replay, check_spec};

}  // namespace
}  // namespace ballast
