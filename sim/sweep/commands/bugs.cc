// `ballast bugs`: lists, shows and runs the mutants of the algorithms.
#include <algorithm>

#include "sim/base/text.h"
#include "sim/command/interrupt.h"
#include "sim/command/load.h"
#include "sim/output/files/invocation.h"
#include "sim/output/files/version.h"
#include "sim/output/result.h"
#include "sim/scenario/minimal.h"
#include "sim/sweep/commands/commands.h"
#include "sim/sweep/mutation_test.h"

namespace ballast {
namespace {

BALLAST_ENUM(BugsAction, list, run, show);

struct BugsCommand {
  std::vector<std::string> ids;  // or their prefixes; empty selects all mutants
  MutationTestOptions hunt;
  std::string profile = "default";
  Rarity up_to = Rarity::e7;
  std::uint64_t correct = 0;  // events to run of each correct algorithm
  std::uint32_t jobs = 0;
  Format format = Format::text;
};

// The width of the column of ids.
constexpr std::size_t id_width = 54;

// Pads the text to the width, with at least one trailing space.
std::string filled(std::string text, std::size_t width) {
  text.resize(std::max(width, text.size() + 1), ' ');
  return text;
}

std::string as_seconds(std::uint64_t milliseconds) {
  return std::to_string(milliseconds / 1000) + "." + std::to_string(milliseconds / 100 % 10) + " s";
}

std::string line(const MutantResult& result) {
  const MutantInfo& mutant = *result.mutant;
  std::string text = result.as_expected ? "passed " : "FAILED ";
  text += filled(mutant.id, id_width) +
          filled(std::to_string(result.killed) + "/" + std::to_string(result.trials.size()), 6);
  text +=
      filled(formatted("events {} (p95 {})", with_commas(result.median), with_commas(result.p95)),
             36) +
      filled(as_seconds(result.milliseconds), 9);
  std::string properties;
  for (const auto& [property, count] : result.properties) {
    properties += (properties.empty() ? "" : " ") + property;
  }
  text += properties;
  if (mutant.equivalent) text += "equivalent";
  if (result.killed > 0 && !result.replayed) text += "; NOT REPLAYED";
  if (result.shrunk) {
    text += formatted("; shrunk to {} of {} items", result.shrunk->second.items(),
                      result.shrunk->first.items());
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
          {"smallest", mutant.smallest},
          {"source", mutant.source}};
}

ResultRow mutant_row(const MutantResult& result) {
  ResultRow properties;
  for (const auto& [property, count] : result.properties) properties.push_back({property, count});
  std::vector<std::uint64_t> seeds;
  for (const MutationTrial& trial : result.trials) {
    if (trial.found) seeds.push_back(trial.seed);
  }
  ResultRow row = mutant_row(*result.mutant);
  row.insert(row.end(), {{"trials", std::uint64_t{result.trials.size()}},
                         {"killed", result.killed},
                         {"as_expected", result.as_expected},
                         {"median_events", result.median},
                         {"p95_events", result.p95},
                         {"milliseconds", result.milliseconds},
                         {"first_properties", object_cell(properties)},
                         {"seeds", json_cell(to_json(seeds))},
                         {"replayed", result.replayed}});
  if (result.shrunk)
    row.insert(row.end(), {{"items", result.shrunk->first.items()},
                           {"shrunk_items", result.shrunk->second.items()}});
  return row;
}

ExitCode list_mutants(const std::vector<const MutantInfo*>& chosen, Format format) {
  std::string text;
  std::vector<ResultRow> rows;
  for (const MutantInfo* mutant : chosen) {
    rows.push_back(mutant_row(*mutant));
    text += formatted("{}{}  {}{}\n{}", filled(mutant->id, id_width), mutant->rarity,
                      mutant->equivalent ? "breaks nothing" : mutant->property,
                      mutant->needs.empty() ? "" : "; needs " + joined(mutant->needs),
                      wrap("    ", mutant->source, 4));
  }
  return print_text(format == Format::json ? list_cell(rows).json + "\n" : text);
}

// Loads the scenario with or without the mutant, and prints any errors.
std::optional<Scenario> planted(const BugCatalogue& catalogue, const MutantInfo& mutant,
                                bool with) {
  Problems problems;
  std::optional<Scenario> scenario =
      with ? catalogue.planted(mutant, problems) : catalogue.correct(mutant, problems);
  if (!scenario) complain(problems.to_text());
  return scenario;
}

ExitCode show_planted(const BugCatalogue& catalogue, const std::vector<const MutantInfo*>& chosen) {
  for (const MutantInfo* mutant : chosen) {
    const std::optional<Scenario> scenario = planted(catalogue, *mutant, true);
    if (!scenario) return ExitCode::invalid_scenario;
    if (!print(minimal_json(*scenario, {mutant->id + ": " + mutant->source}))) {
      return ExitCode::io_error;
    }
  }
  return ExitCode::held;
}

class BugsSession {
 public:
  BugsSession(const BugsCommand& command, const BugCatalogue& catalogue)
      : command_(command), catalogue_(catalogue), trials_(command.jobs, 0, interrupted()) {}

  ExitCode go(const std::vector<const MutantInfo*>& chosen) {
    for (const MutantInfo* mutant : chosen) {
      const std::optional<Scenario> scenario = planted(catalogue_, *mutant, true);
      if (!scenario) return ExitCode::invalid_scenario;
      const MutantResult result = test_mutant(*mutant, *scenario, options_for(*mutant), trials_);
      if (*interrupted() != 0) break;
      good_ = good_ && result.as_expected;
      killed_ += !mutant->equivalent && result.found_in_most_trials();
      real_ += !mutant->equivalent;
      bugs_.push_back(mutant_row(result));
      if (!tell(line(result))) return ExitCode::io_error;
    }
    if (command_.correct > 0 && !run_correct(chosen)) return ExitCode::invalid_scenario;
    return finish();
  }

 private:
  bool is_json() const { return command_.format == Format::json; }

  // A line comes as soon as it is known. Beside JSON, it is progress.
  bool tell(const std::string& text) const {
    if (is_json()) complain(text);
    return is_json() || print(text);
  }

  MutationTestOptions options_for(const MutantInfo& mutant) const {
    MutationTestOptions options = command_.hunt;
    if (!mutant.profile.empty() && options.profile.title == "default")
      options.profile = require_profile(mutant.profile);
    return options;
  }

  // Runs each scenario once, however many mutants share it.
  bool run_correct(const std::vector<const MutantInfo*>& chosen) {
    std::vector<std::string> done;
    for (const MutantInfo* mutant : chosen) {
      const std::string name = mutant->planted_in();
      const bool again = std::find(done.begin(), done.end(), name) != done.end();
      if (mutant->option != "bug" || again || *interrupted() != 0) continue;
      done.push_back(name);
      const std::optional<Scenario> scenario = planted(catalogue_, *mutant, false);
      if (!scenario) return false;
      const ControlResult all =
          run_control(*scenario, command_.correct, options_for(*mutant), trials_);
      good_ = good_ && all.false_alarms.empty();
      std::string text = (all.false_alarms.empty() ? "passed " : "FAILED ") +
                         filled(name, id_width) + " correct: " + with_commas(all.events) +
                         " events, " + with_commas(all.runs) + " runs, " +
                         with_commas(all.inconclusive) + " inconclusive, " +
                         with_commas(all.false_alarms.size()) + " false alarms\n";
      for (const std::string& each : all.false_alarms) text += wrap("    ", each, 4);
      correct_.push_back({{"scenario", name},
                          {"events", all.events},
                          {"runs", all.runs},
                          {"false_alarms", std::uint64_t{all.false_alarms.size()}}});
      tell(text);
    }
    return true;
  }

  ExitCode finish() {
    const ResultRow all{{"version", tool_version()},
                        {"profile", command_.profile},
                        {"checks", name_of(command_.hunt.checks)},
                        {"trials", command_.hunt.trials},
                        {"budget", command_.hunt.budget},
                        {"bugs", list_cell(bugs_)},
                        {"correct", list_cell(correct_)},
                        {"killed", killed_},
                        {"real", real_}};
    if (!print(is_json() ? row_json(all)
                         : formatted("{} of {} mutants found in most trials\n", killed_, real_)))
      return ExitCode::io_error;
    if (*interrupted() != 0) return ExitCode::interrupted;
    return good_ ? ExitCode::held : ExitCode::violated;
  }

  const BugsCommand& command_;
  const BugCatalogue& catalogue_;
  Trials trials_;
  std::vector<ResultRow> bugs_;
  std::vector<ResultRow> correct_;
  bool good_ = true;
  std::uint64_t killed_ = 0;
  std::uint64_t real_ = 0;
};

// Selects mutants by id or by prefix, such as "raft." or "raft.commit". A complete id is not a
// prefix.
std::vector<const MutantInfo*> choose(const BugCatalogue& catalogue, const BugsCommand& command) {
  std::vector<const MutantInfo*> chosen;
  for (const MutantInfo& mutant : catalogue.mutants()) {
    const bool named =
        command.ids.empty() ||
        std::any_of(command.ids.begin(), command.ids.end(), [&](const auto& id) {
          return catalogue.find(id) != nullptr ? mutant.id == id : mutant.id.starts_with(id);
        });
    if (named && mutant.rarity <= command.up_to) chosen.push_back(&mutant);
  }
  std::string wrong;
  for (const std::string& id : command.ids) {
    const bool known = std::any_of(catalogue.mutants().begin(), catalogue.mutants().end(),
                                   [&](const auto& mutant) { return mutant.id.starts_with(id); });
    if (known) continue;
    std::vector<std::string_view> ids;
    for (const MutantInfo& mutant : catalogue.mutants()) ids.push_back(mutant.id);
    const std::string_view meant = closest(id, ids);
    wrong += (wrong.empty() ? "\"" : "\n\"") + id + "\" is not a known mutant" +
             (meant.empty() ? "; " + own_command("bugs") + "list shows them"
                            : "; did you mean " + std::string(meant) + "?");
  }
  if (!wrong.empty()) throw UsageError{wrong};
  return chosen;
}

BugsCommand read_bugs_options(const Arguments& arguments) {
  constexpr std::uint64_t max_events = 1'000'000'000'000;
  BugsCommand c;
  c.ids = arguments.all("ID");
  c.hunt.trials = arguments.number("--trials", 1, 1'000'000).value_or(c.hunt.trials);
  c.hunt.budget = arguments.number("--budget", 1, max_events).value_or(c.hunt.budget);
  c.hunt.checks = arguments.choice("--checks", c.hunt.checks);
  c.hunt.shrink_milliseconds =
      whole_milliseconds(arguments.duration("--shrink", Duration{1'000'000}).value_or(Duration{}));
  if (arguments.has("--profile")) c.profile = arguments.text("--profile");
  c.up_to = arguments.choice("--up-to", c.up_to);
  c.correct = arguments.number("--correct", 1, max_events).value_or(0);
  c.jobs = jobs_of(arguments);
  c.format = format_of(arguments);
  return c;
}

ExitCode execute_bugs(const Arguments& arguments) {
  const BugsAction action = arguments.choice("ACTION", BugsAction::list);
  BugsCommand command = read_bugs_options(arguments);
  const BugCatalogue catalogue = built_in_bugs();
  const std::vector<const MutantInfo*> chosen = choose(catalogue, command);
  if (action == BugsAction::list) return list_mutants(chosen, command.format);
  if (action == BugsAction::show) return show_planted(catalogue, chosen);
  const std::optional<Profile> ablated = ablated_profile(command.profile);
  command.hunt.profile = ablated ? *ablated : require_profile(command.profile);
  catch_interrupts();
  return BugsSession(command, catalogue).go(chosen);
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
      "  no-combined      no run pairs the outage of a leader with a second fault\n"
      "  no-dense         no run is small and dense, with an election every few message delays\n"
      "  no-write-once    no run writes each key once and reads all keys in the end\n"
      "  no-event-cap     faults go on however many events they cause\n"
      "  no-clients       clients never stick to a server, spread their reads or read back\n"
      "  no-targets       faults hit random nodes, never a role such as the leader\n"
      "  no-options       runs do not vary the algorithm's options or the network\n"
      "  no-asynchronous  no run draws delays so widely that any message may arrive next\n"
      "  no-short-runs    no run ends early",
      {choice_option<BugsAction>("ACTION", "List the mutants, run them, or show their scenarios",
                                 Occurs::once),
       {"ID", "", "Ids of mutants, or prefixes such as raft.; default all", Occurs::any_number},
       {"--trials", "N", "Trials per mutant; default 21"},
       {"--budget", "N", "Events per trial; default 10000000"},
       choice_option<SeenBy>("--checks",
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
