#include "sim/command/sources.h"

#include <filesystem>
#include <utility>

#include "sim/scenario/embed.h"
#include "sim/scenario/json.h"
#include "sim/scenario/programs.h"
#include "sim/trials/seeds.h"

namespace ballast {

namespace {

NamedRun refused(const Problems& problems) {
  NamedRun run;
  run.errors = problems.to_text();
  run.code = ExitCode::invalid_scenario;
  return run;
}

NamedRun of_repro(const Sources& sources, const std::string& program) {
  Problems problems;
  NamedRun run;
  run.repro = read_sources(sources, problems, program);
  if (!run.repro) return refused(problems);
  run.scenario = run.repro->scenario;
  return run;
}

}  // namespace

NamedRun find_run(const std::string& path, const Arguments& arguments) {
  std::error_code ignored;
  std::string file = path;
  std::optional<std::uint64_t> seed;
  const std::size_t at = path.rfind('@');
  if (at != std::string::npos && !std::filesystem::exists(path, ignored)) {
    seed = parse_seed(std::string_view(path).substr(at + 1));
    if (seed) file.resize(at);
  }
  const Sources sources = find_sources(file);
  if (!sources.error.empty()) {
    NamedRun run;
    run.errors = "ballast: " + sources.error + "\n";
    run.code = ExitCode::no_input;
    return run;
  }
  NamedRun run;
  Problems problems;
  std::optional<Value> value = parse_json(sources.texts[0].text, sources.texts[0].name, problems);
  if (!value || !problems.empty()) return refused(problems);
  if (sources.texts.size() == 2 || value->find("scenario") != nullptr) {
    run = of_repro(sources, arguments.text("--program"));
  } else {
    embed_recordings(*value, sources.texts[0].name, problems, arguments.text("--recordings"));
    replace_program(*value, arguments.text("--program"), problems);
    programs().locate(*value, sources.texts[0].name, problems);
    run.scenario = read_scenario(*value, problems, file);
    if (!run.scenario || !problems.empty()) return refused(problems);
  }
  if (run.scenario && seed) {
    run.scenario->seed = *seed;
    run.repro.reset();
  }
  return run;
}

PageRun page_run_of(const NamedRun& given, const std::string& path, EventId event) {
  // The log of a story costs much more than a run.
  const bool violated = run(*given.scenario).verdict == Verdict::violated;
  const std::optional<Story> story = violated ? story_of(*given.scenario) : std::nullopt;
  PageRun page = page_run_around(*given.scenario, story ? &*story : nullptr, event);
  page.path = path;
  page.beside = false;
  page.replayable = given.repro.has_value();
  return page;
}

}  // namespace ballast
