// Loads scenarios and profiles, and applies the options that change them.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/base/problems.h"
#include "sim/command/options.h"
#include "sim/nemesis/profile.h"
#include "sim/scenario/read_file.h"
#include "sim/scenario/scenario.h"

namespace ballast {

struct Loaded {
  std::optional<Scenario> scenario;
  InputError error = {.exit_code = ExitCode::held};  // why there is no scenario
  // A digest of the changed scenario, in eight digits; empty if the options changed nothing.
  std::string changed;
  Problems problems = {};  // the errors, one by one
};

// Drops the options that change the scenario.
ScenarioOptions without_changes(const ScenarioOptions& options);

// Reads the file and applies --set and --until. On success, `varied_paths` receives the full path
// of each varied setting, which the options may give by a short name.
// The file "-" is standard input.
Loaded load(ScenarioOptions options, std::vector<std::string>* varied_paths = nullptr);

FileText read_scenario_file(const std::string& file);

// Like load(), from the text of the file. Adds the errors to `problems`.
std::optional<Scenario> load_text(const ScenarioOptions& options, const std::string& text,
                                  Problems& problems,
                                  std::vector<std::string>* varied_paths = nullptr);

// Returns the folder in results/ for a scenario: its file name without the extension.
std::string stem_of(const std::string& file);

// Makes a safe folder name, which neither escapes results/ nor collides with `latest`.
std::string folder_name(std::string text);

// The options besides the file: as words, and for a shell, each with a leading space.
std::vector<std::string> scenario_words(const ScenarioOptions& options);
std::string scenario_arguments(const ScenarioOptions& options);

// Like load(), but throws InputError.
Scenario require_scenario(const ScenarioOptions& options,
                          std::vector<std::string>* varied_paths = nullptr);
// Loads a profile by its built-in name or from a file. Throws InputError.
Profile require_profile(const std::string& word);

// Returns the error for a valid scenario that a command cannot work with.
InputError unsuitable_scenario(const std::string& sentence);

// Loads the files of a command that also takes other formats than scenarios. This class knows none.
class ScenarioLoader {
 public:
  virtual ~ScenarioLoader() = default;
  // Like require_scenario().
  virtual Scenario load(ScenarioOptions options, std::vector<std::string>* varied_paths);
  // Whether the user wants to see the real product beside each model.
  virtual bool has_real() const { return false; }
  // Returns the model, and then the scenario that runs the real product, if the user wants that.
  virtual std::vector<Scenario> load_with_real(const ScenarioOptions& options) {
    return {load(options, nullptr)};
  }
  // For a command that chooses the arrivals itself: removes those that the loader has added.
  virtual void drop_arrivals(Scenario&) const {}
};

// A format from which an extension makes scenarios, such as the configuration of a proxy.
struct ForeignFormat {
  bool (*recognises)(std::string_view text);
  std::string_view advice;  // follows the errors of such a file that was read as a scenario
  std::unique_ptr<ScenarioLoader> (*loader)(const Arguments&,
                                            const std::vector<std::string>& files);
};
// At most one is defined, at namespace scope.
struct RegisterForeignFormat {
  explicit RegisterForeignFormat(const ForeignFormat& format);
};

// REQUIRES that the arguments outlive the loader.
std::unique_ptr<ScenarioLoader> loader_for(const Arguments& arguments,
                                           const std::vector<std::string>& files);

// Returns the options with one value of --vary applied.
ScenarioOptions with_varied(ScenarioOptions options, const std::string& path,
                            const std::string& value);

}  // namespace ballast
