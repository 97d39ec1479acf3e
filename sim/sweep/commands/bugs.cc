// `ballast bugs`: lists, shows and runs the mutants of the algorithms.
#include <algorithm>
#include <set>

#include "sim/base/cancellation.h"
#include "sim/base/invocation.h"
#include "sim/base/text.h"
#include "sim/command/interrupt.h"
#include "sim/command/load.h"
#include "sim/output/files/version.h"
#include "sim/output/result.h"
#include "sim/scenario/minimal.h"
#include "sim/sweep/commands/commands.h"
#include "sim/sweep/mutation_test.h"

namespace ballast {
namespace {

BALLAST_ENUM(BugsAction, list, run, show);

struct BugsCommand {
  // Each is the id of a mutant or a prefix of ids. An empty list selects all mutants.
  std::vector<std::string> ids;
  MutationTestOptions test_options;
  std::string profile = "default";
  Rarity max_rarity = Rarity::e7;
  // Each correct algorithm runs for this many events, to detect false alarms.
  std::uint64_t control_events = 0;
  std::uint32_t jobs = 0;
  Format format = Format::text;
};

constexpr std::size_t id_column_width = 54;

// Pads the text to the width, with at least one trailing space.
std::string pad_column(std::string text, std::size_t width) {
  text.resize(std::max(width, text.size() + 1), ' ');
  return text;
}

std::string mutant_line(const MutantResult& result) {
  const MutantInfo& mutant = *result.mutant;
  const std::string events = formatted("events {} (p95 {})", with_commas(result.median_events),
                                       with_commas(result.p95_events));
  const auto tenths = static_cast<std::int64_t>(result.milliseconds / 100);
  std::vector<std::string> properties;
  for (const auto& [property, count] : result.properties) properties.push_back(property);
  std::string text = result.as_expected ? "passed " : "FAILED ";
  text += pad_column(mutant.id, id_column_width);
  text += pad_column(formatted("{}/{}", result.killing_seeds.size(), result.trials), 6);
  text += pad_column(events, 36) + pad_column(fixed_point(tenths, 1) + " s", 9);
  text += joined(properties, " ");
  if (mutant.equivalent) text += "equivalent";
  if (!result.replayed) text += "; NOT REPLAYED";
  if (const std::optional<ShrinkResult>& shrunk = result.shrunk) {
    text += formatted("; shrunk to {} of {} items", shrunk->after.items(), shrunk->before.items());
    if (!shrunk->is_complete()) text += ", until time ran out";
  }
  return text + "\n";
}

ResultRow mutant_row(const MutantInfo& mutant) {
  return {{"id", mutant.id},
          {"class", name_of(mutant.rarity)},
          {"equivalent", mutant.equivalent},
          {"survives", mutant.survives},
          {"property", mutant.property},
          {"needs", json_cell(to_json(mutant.needs))},
          {"smallest", mutant.min_nodes},
          {"source", mutant.source}};
}

ResultRow mutant_row(const MutantResult& result) {
  ResultRow properties;
  for (const auto& [property, count] : result.properties) properties.push_back({property, count});
  ResultRow row = mutant_row(*result.mutant);
  row.insert(row.end(), {{"trials", result.trials},
                         {"killed", std::uint64_t{result.killing_seeds.size()}},
                         {"as_expected", result.as_expected},
                         {"median_events", result.median_events},
                         {"p95_events", result.p95_events},
                         {"milliseconds", result.milliseconds},
                         {"first_properties", object_cell(properties)},
                         {"seeds", json_cell(to_json(result.killing_seeds))},
                         {"replayed", result.replayed}});
  if (result.shrunk)
    row.insert(row.end(), {{"items", result.shrunk->before.items()},
                           {"shrunk_items", result.shrunk->after.items()},
                           {"shrunk_completely", result.shrunk->is_complete()}});
  return row;
}

ExitCode list_mutants(const std::vector<const MutantInfo*>& chosen, Format format) {
  std::string text;
  std::vector<ResultRow> rows;
  for (const MutantInfo* mutant : chosen) {
    rows.push_back(mutant_row(*mutant));
    text += formatted("{}{}  {}{}\n{}", pad_column(mutant->id, id_column_width), mutant->rarity,
                      mutant->equivalent ? "breaks nothing" : mutant->property,
                      mutant->needs.empty() ? "" : "; needs " + joined(mutant->needs),
                      wrap("    ", mutant->source, 4));
  }
  return print_text(format == Format::json ? list_cell(rows).json + "\n" : text);
}

ExitCode show_mutant_scenarios(const BugCatalogue& catalogue,
                               const std::vector<const MutantInfo*>& chosen) {
  for (const MutantInfo* mutant : chosen) {
    if (!print(minimal_json(catalogue.with_mutant(*mutant), {mutant->id + ": " + mutant->source})))
      return ExitCode::io_error;
  }
  return ExitCode::held;
}

class BugsSession {
 public:
  BugsSession(const BugsCommand& command, const BugCatalogue& catalogue)
      : command_(command), catalogue_(catalogue), pool_(jobs_or_default(command.jobs, {})) {}

  ExitCode test_all(const std::vector<const MutantInfo*>& chosen) try {
    for (const MutantInfo* mutant : chosen) {
      const Scenario scenario = catalogue_.with_mutant(*mutant);
      const MutantResult result = test_mutant(*mutant, scenario, options_for(*mutant), pool_);
      all_as_expected_ = all_as_expected_ && result.as_expected;
      killed_mutants_ += !mutant->equivalent && result.found_in_most_trials();
      harmful_mutants_ += !mutant->equivalent;
      mutant_rows_.push_back(mutant_row(result));
      if (!print_progress(mutant_line(result))) return ExitCode::io_error;
    }
    if (command_.control_events > 0) run_controls(chosen);
    return print_summary();
  } catch (const Cancelled&) {
    return print_summary();
  }

 private:
  bool is_json() const { return command_.format == Format::json; }

  // Prints a result as soon as it is known. With --json it goes to stderr, so that stdout stays
  // valid JSON. Returns false if stdout cannot be written.
  bool print_progress(const std::string& text) const {
    if (is_json()) complain(text);
    return is_json() || print(text);
  }

  MutationTestOptions options_for(const MutantInfo& mutant) const {
    MutationTestOptions options = command_.test_options;
    if (!mutant.profile.empty() && command_.profile == "default")
      options.profile = require_profile(mutant.profile);
    return options;
  }

  // Runs each scenario without its mutant, once however many mutants share it.
  void run_controls(const std::vector<const MutantInfo*>& chosen) {
    std::set<std::string> tested_scenarios;
    for (const MutantInfo* mutant : chosen) {
      const std::string name = mutant->scenario_name();
      if (mutant->option != "bug" || !tested_scenarios.insert(name).second) continue;
      const Scenario scenario = catalogue_.without_mutant(*mutant);
      const ControlResult control =
          run_control(scenario, command_.control_events, options_for(*mutant), pool_);
      const bool has_passed =
          control.false_alarms.empty() && 2 * control.inconclusive < control.runs;
      all_as_expected_ = all_as_expected_ && has_passed;
      std::string text = (has_passed ? "passed " : "FAILED ") + pad_column(name, id_column_width) +
                         " correct: " + with_commas(control.events) + " events, " +
                         with_commas(control.runs) + " runs, " + with_commas(control.inconclusive) +
                         " inconclusive, " + with_commas(control.false_alarms.size()) +
                         " false alarms\n";
      for (const std::string& each : control.false_alarms) text += wrap("    ", each, 4);
      control_rows_.push_back({{"scenario", name},
                               {"events", control.events},
                               {"runs", control.runs},
                               {"false_alarms", std::uint64_t{control.false_alarms.size()}}});
      print_progress(text);
    }
  }

  ExitCode print_summary() {
    const ResultRow summary{{"version", tool_version()},
                            {"profile", command_.profile},
                            {"checks", name_of(command_.test_options.checks)},
                            {"trials", command_.test_options.trials},
                            {"budget", command_.test_options.events_per_trial},
                            {"bugs", list_cell(mutant_rows_)},
                            {"correct", list_cell(control_rows_)},
                            {"killed", killed_mutants_},
                            {"real", harmful_mutants_}};
    if (!print(is_json() ? row_json(summary)
                         : formatted("{} of {} mutants found in most trials\n", killed_mutants_,
                                     harmful_mutants_)))
      return ExitCode::io_error;
    if (is_interrupted()) return ExitCode::interrupted;
    return all_as_expected_ ? ExitCode::held : ExitCode::violated;
  }

  const BugsCommand& command_;
  const BugCatalogue& catalogue_;
  WorkerPool pool_;
  std::vector<ResultRow> mutant_rows_;
  std::vector<ResultRow> control_rows_;
  bool all_as_expected_ = true;
  std::uint64_t killed_mutants_ = 0;
  std::uint64_t harmful_mutants_ = 0;
};

// Selects mutants by id or by prefix, such as "raft." or "raft.commit". A complete id is not a
// prefix.
std::vector<const MutantInfo*> select_mutants(const BugCatalogue& catalogue,
                                              const BugsCommand& command) {
  std::vector<const MutantInfo*> chosen;
  std::vector<std::string_view> known_ids;
  for (const MutantInfo& mutant : catalogue.mutants()) {
    const auto selects = [&](const std::string& id) {
      return catalogue.find(id) != nullptr ? mutant.id == id : mutant.id.starts_with(id);
    };
    const bool named = command.ids.empty() || std::ranges::any_of(command.ids, selects);
    if (named && mutant.rarity <= command.max_rarity) chosen.push_back(&mutant);
    known_ids.push_back(mutant.id);
  }
  std::vector<std::string> errors;
  for (const std::string& id : command.ids) {
    if (std::ranges::any_of(known_ids, [&](auto known) { return known.starts_with(id); })) continue;
    std::string hint = did_you_mean(id, known_ids);
    if (hint.empty()) hint = "; " + own_command("bugs") + "list shows them";
    errors.push_back("\"" + id + "\" is not a known mutant" + hint);
  }
  if (!errors.empty()) throw UsageError{ErrorCode::unknown_name, joined(errors, "\n")};
  return chosen;
}

BugsCommand read_bugs_options(const Arguments& arguments) {
  using namespace literals;
  constexpr std::uint64_t max_events = 1'000'000'000'000;
  BugsCommand command;
  command.ids = arguments.all("ID");
  MutationTestOptions& test = command.test_options;
  test.trials = arguments.number("--trials", 1, 1'000'000).value_or(test.trials);
  test.events_per_trial =
      arguments.number("--budget", 1, max_events).value_or(test.events_per_trial);
  test.checks = arguments.choice("--checks", test.checks);
  test.shrink_milliseconds =
      whole_milliseconds(arguments.duration("--shrink", 1_ms).value_or(Duration{}));
  if (arguments.has("--profile")) command.profile = arguments.text("--profile");
  command.max_rarity = arguments.choice("--up-to", command.max_rarity);
  command.control_events = arguments.number("--correct", 1, max_events).value_or(0);
  command.jobs = jobs_of(arguments);
  command.format = format_of(arguments);
  return command;
}

ExitCode execute_bugs(const Arguments& arguments) {
  const BugsAction action = arguments.choice("ACTION", BugsAction::list);
  BugsCommand command = read_bugs_options(arguments);
  const BugCatalogue catalogue = built_in_bugs();
  const std::vector<const MutantInfo*> chosen = select_mutants(catalogue, command);
  if (action == BugsAction::list) return list_mutants(chosen, command.format);
  if (action == BugsAction::show) return show_mutant_scenarios(catalogue, chosen);
  if (chosen.empty()) throw UsageError{ErrorCode::conflict, "--up-to leaves no mutant to run"};
  const std::optional<Profile> ablated = ablated_profile(command.profile);
  command.test_options.profile = ablated ? *ablated : require_profile(command.profile);
  catch_interrupts();
  return BugsSession(command, catalogue).test_all(chosen);
}

}  // namespace

CommandSpec bugs_spec() {
  return {
      "bugs",
      "Run the mutants of the algorithms and measure how soon they are found",
      "Examples:\n"
      "  ballast bugs list\n"
      "  ballast bugs run raft.commit_prior_term --trials 5\n"
      "  ballast bugs run --checks clients --json > clients.json\n"
      "  ballast bugs show raft.truncate_on_commit > planted.json\n\n"
      "A mutant is an algorithm with one known bug. Each trial sweeps its own seeds until a run\n"
      "violates a property or the budget is spent. Exit code 0 if the expected mutants were\n"
      "found, no harmless mutant was reported, and every failure replayed exactly; else 1.\n\n"
      "The class of a mutant is the median number of events until it is found:\n"
      "  up to 1e3, 1e4, 1e5 or 1e6; the class 1e7 holds all that are rarer\n\n"
      "These values of --profile turn one technique of the default profile off:\n"
      "  no-swarm         every run uses all families of faults, not a random subset\n"
      "  no-triggered     faults fire at random times only, never on an event such as a vote\n"
      "  no-event-driven  no run has the bursts of faults that begin and end at events\n"
      "  no-episodes      no run has episodes, which are short sequences of related faults\n"
      "  no-dense         no run forces an election every few message delays\n"
      "  no-write-once    no run writes each key once and reads all keys in the end\n"
      "  no-event-cap     faults go on however many events they cause\n"
      "  no-clients       clients never stick to a server, spread their reads or read back\n"
      "  no-targets       faults hit random nodes, never a role such as the leader\n"
      "  no-options       runs do not vary the algorithm's options or the network\n"
      "  no-asynchronous  no run draws delays so widely that any message may arrive next\n"
      "  no-short-runs    no run ends early\n\n"
      "--profile only-ROW gives one row of the table of random faults all runs, as only-failover\n"
      "does. A mutant whose scenario it does not suit gets no run.",
      {choice_option<BugsAction>("ACTION", "List the mutants, run them, or show their scenarios",
                                 Occurs::once),
       {"ID", "", "Ids of mutants, or prefixes such as raft.; default all", Occurs::any_number},
       {"--trials", "N", "Trials per mutant; default 21"},
       {"--budget", "N", "Events per trial; default 10000000"},
       choice_option<CheckSelection>(
           "--checks",
           "all: every check (default); clients: only the checks of leaders, "
           "decisions and answers; history: only the client history"),
       {"--profile", "NAME",
        "Profile of random faults, or the default profile without one technique; see below"},
       choice_option<Rarity>("--up-to", "Skip mutants that are rarer than this class"),
       {"--correct", "N", "Also run N events of each correct algorithm, to detect false alarms"},
       {"--shrink", "TIME", "Shrink the first failure of each mutant for this long, as in 10s"},
       jobs_option,
       json_option},
      execute_bugs};
}

}  // namespace ballast
