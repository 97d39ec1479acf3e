#include "sim/command/load.h"

#include <algorithm>
#include <filesystem>

#include "sim/base/read.h"
#include "sim/command/terminal.h"
#include "sim/nemesis/random_faults.h"
#include "sim/scenario/json.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/settings.h"
#include "sim/stored/upgrade.h"

namespace ballast {
namespace {

// Ballast stores a scenario with its recordings in place, so that one may be of any size.
std::optional<StoredDocument> parse_scenario(const std::string& text, const std::string& file,
                                             Problems& problems) {
  if (is_stored_scenario(file, text)) return parse_stored(text, file, problems);
  std::optional<Value> value = parse_limited_json(text, file, problems);
  return value ? std::optional(StoredDocument{std::move(*value)}) : std::nullopt;
}

std::optional<ForeignFormat>& foreign_format() {
  static std::optional<ForeignFormat> format;
  return format;
}

// A pipe can be read only once, but a comparison loads its file for each value.
const FileText& standard_input() {
  static const FileText text = read_file("/dev/stdin");
  return text;
}

std::string shown_name(const std::string& file) { return file == "-" ? "stdin" : file; }

}  // namespace

FileText read_scenario_file(const std::string& file) {
  return read_file(file, is_stored_scenario(file) ? result_file_bytes : usual_file_bytes);
}

std::optional<Scenario> load_text(const ScenarioOptions& options, const std::string& text,
                                  Problems& problems, std::vector<std::string>* varied_paths) {
  const std::size_t before = problems.count();
  std::optional<StoredDocument> document = parse_scenario(text, options.file, problems);
  if (!document) return std::nullopt;
  // The program comes first, so that --set reaches its options.
  replace_program(document->value, options.program, problems);
  ScenarioEditor editor(std::move(document->value), options.file, options.recordings);
  for (const std::string& assignment : options.set) editor.set(assignment, "--set", problems);
  std::vector<std::string> paths;
  for (const std::string& assignment : options.varied) {
    paths.push_back(editor.set(assignment, "--vary", problems).value_or(""));
  }
  std::optional<Scenario> scenario = editor.scenario(problems);
  if (problems.count() != before) return std::nullopt;
  if (scenario && options.until) scenario->until = options.until;
  if (scenario) std::ranges::copy(document->replacements, std::back_inserter(scenario->notes));
  if (varied_paths != nullptr) *varied_paths = std::move(paths);
  return scenario;
}

ScenarioOptions without_changes(const ScenarioOptions& options) {
  ScenarioOptions file{options.file, {}, std::nullopt};
  file.recordings = options.recordings;
  return file;
}

Loaded load(ScenarioOptions options, std::vector<std::string>* varied_paths) {
  Loaded loaded;
  const FileText file = options.file == "-" ? standard_input() : read_scenario_file(options.file);
  options.file = shown_name(options.file);
  if (file.status != FileStatus::complete) {
    loaded.error = file.to_error(options.file);
    loaded.problems.add(file.error_code(), {loaded.problems.add_source(options.file)}, file.why);
    return loaded;
  }
  loaded.scenario = load_text(options, file.text, loaded.problems, varied_paths);
  if (!loaded.scenario) {
    loaded.error = loaded.problems.to_error();
    if (foreign_format() && foreign_format()->recognises(file.text))
      loaded.error.text += foreign_format()->advice;
    return loaded;
  }
  if (options.set.empty() && !options.until && options.program.empty()) return loaded;
  Problems ignored;
  const std::optional<Scenario> original =
      options.program.empty() ? load_text(without_changes(options), file.text, ignored)
                              : std::nullopt;
  const std::string now = resolved_json(*loaded.scenario);
  if (original && resolved_json(*original) == now) return loaded;
  loaded.changed = to_hex(digest(now)).substr(0, 8);
  return loaded;
}

std::string stem_of(const std::string& file) {
  return folder_name(std::filesystem::path(shown_name(file)).stem().string());
}

std::string folder_name(std::string text) {
  std::replace(text.begin(), text.end(), '/', '-');
  if (text.empty()) return "scenario";
  const bool only_dots = text.find_first_not_of('.') == std::string::npos;
  return only_dots || text == "latest" ? "scenario-" + text : text;
}

Profile require_profile(const std::string& word) {
  if (std::optional<Profile> built_in = find_profile(word)) return std::move(*built_in);
  const FileText file = read_file(word);
  if (file.status != FileStatus::complete) {
    std::vector<std::string_view> names;
    const std::vector<NamedProfile> known = built_in_profiles();
    for (const NamedProfile& each : known) names.push_back(each.name);
    reject_name("--profile", word, one_of(names) + ", \"none\", or a file", names);
  }
  Problems problems;
  const std::optional<Value> value = parse_limited_json(file.text, word, problems);
  std::optional<Profile> profile = value ? read_profile(*value, problems) : std::nullopt;
  if (!profile || !problems.empty()) throw problems.to_error();
  return std::move(*profile);
}

std::vector<std::string> scenario_words(const ScenarioOptions& options) {
  std::vector<std::string> words;
  const auto add = [&](const char* option, const std::string& value) {
    if (!value.empty()) words.insert(words.end(), {option, value});
  };
  for (const std::string& assignment : options.set) add("--set", assignment);
  for (const std::string& assignment : options.varied) add("--set", assignment);
  if (options.until) add("--until", to_text(*options.until));
  add("--profile", options.profile);
  for (const std::string& bound : options.require) add("--require", bound);
  add("--recordings", options.recordings);
  add("--program", options.program);
  return words;
}

std::string scenario_arguments(const ScenarioOptions& options) {
  return shell_arguments(scenario_words(options));
}

Scenario require_scenario(const ScenarioOptions& options, std::vector<std::string>* varied_paths) {
  Loaded loaded = load(options, varied_paths);
  if (!loaded.scenario) throw loaded.error;
  return std::move(*loaded.scenario);
}

InputError unsuitable_scenario(const std::string& sentence) {
  return {wrap("ballast: ", sentence, 2), {{ErrorCode::unsupported, sentence}}};
}

Scenario ScenarioLoader::load(ScenarioOptions options, std::vector<std::string>* varied_paths) {
  return require_scenario(options, varied_paths);
}

RegisterForeignFormat::RegisterForeignFormat(const ForeignFormat& format) {
  SIM_ASSERT(!foreign_format(), "only one foreign format is registered");
  foreign_format() = format;
}

std::unique_ptr<ScenarioLoader> loader_for(const Arguments& arguments,
                                           const std::vector<std::string>& files) {
  return foreign_format() ? foreign_format()->loader(arguments, files)
                          : std::make_unique<ScenarioLoader>();
}

ScenarioOptions with_varied(ScenarioOptions options, const std::string& path,
                            const std::string& value) {
  options.varied = {path + "=" + value};
  return options;
}

}  // namespace ballast
