#include "sim/command/sources.h"

#include <filesystem>
#include <utility>

#include "sim/command/terminal.h"
#include "sim/output/files/earlier.h"
#include "sim/scenario/embed.h"
#include "sim/scenario/json.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/settings.h"
#include "sim/trials/seeds.h"

namespace ballast {

std::string follow_to_earlier(const std::string& path, bool needs_failure) {
  std::string found = present_or_earlier(path);
  const std::filesystem::path repro = std::filesystem::path(found) / "repro.json";
  if (const std::filesystem::path kept = present_or_earlier(repro); kept != repro) {
    const std::string failure = kept.parent_path();
    if (needs_failure) found = failure;
    if (!needs_failure)
      complain("ballast: this is a newer result; the earlier failure is in " + visible(failure) +
               "\n");
  }
  if (found != path)
    complain("ballast: a newer result has taken this place; reading " + visible(found) + "\n");
  return found;
}

void mention_previous(const ResultDirectory& directory) {
  if (directory.previous().empty()) return;
  complain("ballast: the previous result is kept in " + visible(directory.previous()) + "\n");
}

NamedRun find_run(const std::string& path, const Arguments& arguments,
                  const std::vector<std::string>& changes) {
  std::error_code ignored;
  std::string file = path;
  std::optional<std::uint64_t> seed;
  const std::size_t at = path.rfind('@');
  if (at != std::string::npos && !std::filesystem::exists(path, ignored)) {
    seed = parse_seed(std::string_view(path).substr(at + 1));
    if (seed) file.resize(at);
  }
  const Sources sources = find_sources(follow_to_earlier(file));
  if (!sources.error.empty())
    throw input_error(ErrorCode::cannot_read, sources.error, ExitCode::no_input);
  NamedRun run;
  Problems problems;
  std::optional<StoredDocument> first =
      parse_stored(sources.texts[0].text, sources.texts[0].name, problems);
  if (!first) throw problems.to_error();
  run.replacements = std::move(first->replacements);
  std::optional<Value> value = std::move(first->value);
  if (sources.texts.size() == 2 || value->find("scenario") != nullptr) {
    run.repro = read_sources(sources, problems, {arguments.text("--program")});
    if (!run.repro) throw problems.to_error();
    run.scenario = run.repro->scenario;
    // A changed scenario is no longer the recorded one.
    if (!changes.empty()) {
      run.repro.reset();
      value = parse_json(resolved_json(without_event_numbers(run.scenario)), file, problems);
    }
  } else {
    replace_program(*value, arguments.text("--program"), problems);
  }
  if (!run.repro) {
    ScenarioEditor editor(std::move(*value), sources.texts[0].name, arguments.text("--recordings"));
    for (const std::string& assignment : changes) editor.set(assignment, "--set", problems);
    std::optional<Scenario> scenario = editor.scenario(problems);
    if (!scenario || !problems.empty()) throw problems.to_error();
    run.scenario = std::move(*scenario);
  }
  if (seed) {
    if (run.repro) run.scenario = without_event_numbers(std::move(run.scenario));
    run.scenario.seed = *seed;
    run.repro.reset();
  }
  return run;
}

PageRun page_run_of(const NamedRun& given, const std::string& path, EventId event) {
  // The log of a story costs much more than a run.
  const bool violated =
      run(given.scenario, demands_of(given.scenario)).verdict == Verdict::violated;
  const std::optional<Story> story = violated ? story_of(given.scenario) : std::nullopt;
  PageRun page =
      page_run_around(given.scenario, demands_of(given.scenario), story ? &*story : nullptr, event);
  page.path = path;
  page.beside = false;
  page.replayable = given.repro.has_value();
  return page;
}

}  // namespace ballast
