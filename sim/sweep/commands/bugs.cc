// `ballast bugs`: lists, shows and runs the mutants of the algorithms.
#include <algorithm>

#include "sim/base/text.h"
#include "sim/command/interrupt.h"
#include "sim/command/load.h"
#include "sim/output/files/invocation.h"
#include "sim/output/files/version.h"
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

std::string comma_joined(const std::vector<std::string>& words) {
  std::string text;
  for (const std::string& word : words) text += (text.empty() ? "" : ", ") + word;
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
  text += filled("events " + with_commas(result.median) + " (p95 " + with_commas(result.p95) + ")",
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
    text += "; shrunk to " + std::to_string(result.shrunk->second.items()) + " of " +
            std::to_string(result.shrunk->first.items()) + " items";
  }
  return text + "\n";
}

void write(JsonWriter& w, const MutantResult& result) {
  const MutantInfo& mutant = *result.mutant;
  w.begin_object().member("id", std::string_view(mutant.id));
  w.member("class", name_of(mutant.rarity)).member("equivalent", mutant.equivalent);
  w.member("source", std::string_view(mutant.source));
  w.member("trials", result.trials.size()).member("killed", result.killed);
  w.member("as_expected", result.as_expected);
  w.member("median_events", result.median).member("p95_events", result.p95);
  w.member("milliseconds", result.milliseconds);
  w.key("first_properties").begin_object();
  for (const auto& [property, count] : result.properties) w.member(property, count);
  w.end_object().key("seeds").begin_array();
  for (const MutationTrial& trial : result.trials) {
    if (trial.found) w.value(trial.seed);
  }
  w.end_array().member("replayed", result.replayed);
  if (result.shrunk) {
    w.member("items", result.shrunk->first.items());
    w.member("shrunk_items", result.shrunk->second.items());
  }
  w.end_object();
}

void write(JsonWriter& w, const MutantInfo& mutant) {
  w.begin_object().member("id", std::string_view(mutant.id));
  w.member("class", name_of(mutant.rarity)).member("equivalent", mutant.equivalent);
  w.member("survives", mutant.survives);
  w.member("property", std::string_view(mutant.property));
  w.key("needs").begin_array();
  for (const std::string& need : mutant.needs) w.value(std::string_view(need));
  w.end_array().member("smallest", mutant.smallest);
  w.member("source", std::string_view(mutant.source)).end_object();
}

ExitCode list_mutants(const std::vector<const MutantInfo*>& chosen, Format format) {
  std::string text;
  JsonWriter w(text, JsonWriter::Style::indented);
  if (format == Format::json) {
    w.begin_array();
    for (const MutantInfo* mutant : chosen) write(w, *mutant);
    w.end_array();
    text += "\n";
  } else {
    for (const MutantInfo* mutant : chosen) {
      const std::string breaks = mutant->equivalent ? "breaks nothing" : mutant->property;
      text += filled(mutant->id, id_width) + std::string(name_of(mutant->rarity)) + "  " + breaks;
      if (!mutant->needs.empty()) text += "; needs " + comma_joined(mutant->needs);
      text += "\n" + wrap("    ", mutant->source, 4);
    }
  }
  return print(text) ? ExitCode::held : ExitCode::io_error;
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
      : command_(command), catalogue_(catalogue), trials_(command.jobs, 0, interrupted()) {
    if (is_json()) begin_json();
  }

  ExitCode go(const std::vector<const MutantInfo*>& chosen) {
    for (const MutantInfo* mutant : chosen) {
      const std::optional<Scenario> scenario = planted(catalogue_, *mutant, true);
      if (!scenario) return ExitCode::invalid_scenario;
      const MutantResult result = test_mutant(*mutant, *scenario, options_for(*mutant), trials_);
      if (*interrupted() != 0) break;
      good_ = good_ && result.as_expected;
      killed_ += !mutant->equivalent && result.found_in_most_trials();
      real_ += !mutant->equivalent;
      if (is_json()) {
        write(w_, result);
        complain(line(result));
      } else if (!print(line(result))) {
        return ExitCode::io_error;
      }
    }
    if (is_json()) w_.end_array();
    if (command_.correct > 0 && !run_correct(chosen)) return ExitCode::invalid_scenario;
    return finish();
  }

 private:
  bool is_json() const { return command_.format == Format::json; }

  void begin_json() {
    w_.begin_object().member("version", tool_version());
    w_.member("profile", std::string_view(command_.profile));
    w_.member("checks", name_of(command_.hunt.checks));
    w_.member("trials", command_.hunt.trials).member("budget", command_.hunt.budget);
    w_.key("bugs").begin_array();
  }

  MutationTestOptions options_for(const MutantInfo& mutant) const {
    MutationTestOptions options = command_.hunt;
    if (!mutant.profile.empty() && options.profile.title == "default")
      options.profile = require_profile(mutant.profile);
    return options;
  }

  // Runs each scenario once, however many mutants share it.
  bool run_correct(const std::vector<const MutantInfo*>& chosen) {
    if (is_json()) w_.key("correct").begin_array();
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
      if (is_json()) {
        w_.begin_object().member("scenario", std::string_view(name)).member("events", all.events);
        w_.member("runs", all.runs).member("false_alarms", all.false_alarms.size()).end_object();
        complain(text);
      } else {
        print(text);
      }
    }
    if (is_json()) w_.end_array();
    return true;
  }

  ExitCode finish() {
    if (is_json()) {
      w_.member("killed", killed_).member("real", real_).end_object();
      text_ += "\n";
    } else {
      text_ = std::to_string(killed_) + " of " + std::to_string(real_) +
              " mutants found in most trials\n";
    }
    if (!print(text_)) return ExitCode::io_error;
    if (*interrupted() != 0) return ExitCode::interrupted;
    return good_ ? ExitCode::held : ExitCode::violated;
  }

  const BugsCommand& command_;
  const BugCatalogue& catalogue_;
  Trials trials_;
  std::string text_;
  JsonWriter w_{text_, JsonWriter::Style::indented};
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
