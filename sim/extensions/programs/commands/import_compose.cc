#include "sim/extensions/programs/commands/import_compose.h"

#include <filesystem>

#include "sim/base/escape.h"
#include "sim/base/invocation.h"
#include "sim/command/load.h"
#include "sim/command/show_result.h"
#include "sim/extensions/programs/compose/scenario.h"
#include "sim/extensions/programs/consent.h"
#include "sim/scenario/read_file.h"

namespace ballast {
namespace {

namespace fs = std::filesystem;
namespace compose = external::compose;

// The scenario is validated, but none of its servers starts.
struct NoStarts final : external::Consent {
  NoStarts() { external::set_consent(this); }
  NoStarts(const NoStarts&) = delete;
  ~NoStarts() { external::set_consent(nullptr); }
  bool allows(const external::Launch&) override { return false; }
  bool is_optional() const override { return true; }
};

void require_valid(const std::string& path, const std::string& scenario) {
  const NoStarts consent;
  Problems problems;
  if (load_text({path, {}, {}}, scenario, problems)) return;
  InputError error = problems.to_error();
  error.text = "ballast: the imported scenario would be invalid:\n" + error.text;
  throw error;
}

ExitCode import_compose(const Arguments& arguments, std::string_view text) try {
  const std::string file = arguments.text("FILE"), path = path_of_import(arguments);
  compose::Project project = compose::read_project(file, text, variables_of_import(arguments));
  const auto require_acceptance = [&] {
    project.require_acceptance(file, "the scenario would not be this system", arguments);
  };
  require_acceptance();  // The user need not save the images of a system that is refused.
  compose::Answers answers{fs::absolute(path).lexically_normal().parent_path(),
                           arguments.all("--images"), arguments.text("--test")};
  const fs::path usual = fs::path(file).replace_filename("images.tar");
  if (std::error_code ignored; answers.image_files.empty() && fs::exists(usual, ignored))
    answers.image_files = {usual};
  const std::string scenario = compose::scenario_of(project, answers);
  require_acceptance();
  require_valid(path, scenario);
  write_import(path, scenario, file);
  const std::string command = own_command("sweep") + shell_quoted(path);
  return show_result(
      {.headline = formatted("{}: {}", project.name, counted(project.services.size(), "service")),
       .listing = project.listing(),
       .next = {{"wrote", visible(path)}, {"sweep", command}},
       .data = {{"product", "Compose"},
                {"directives", project.directives()},
                {"assumed", json_cell(to_json(project.assumed))},
                {"file", path},
                {"command", command}}},
      arguments);
} catch (const external::ProgramError& error) {
  throw input_error(ErrorCode::cannot_read, visible(arguments.text("FILE")) + error.detail);
}

// A pipe can be read only once, so it counts as the configuration of a proxy.
ExitCode import_any(const CommandSpec& command, const Arguments& arguments) {
  const std::string file = arguments.text("FILE");
  std::error_code ignored;
  const std::string text = fs::is_regular_file(file, ignored) ? read_file(file).text : "";
  const bool is_compose = compose::is_compose_file(text);
  for (const OptionSpec& option : command.options) {
    const std::string_view name = option.long_name();
    const bool is_for_compose = name == "--images" || name == "--test";
    const bool is_for_both = option.is_positional() || name == "--out" || name == "--accept" ||
                             name == "--env" || name == "--json";
    if (!is_for_both && is_for_compose != is_compose && arguments.has(name))
      throw UsageError{ErrorCode::conflict,
                       formatted("{} is for {}", name,
                                 is_compose ? "the configuration of a proxy" : "a Compose file")};
  }
  return is_compose ? import_compose(arguments, text) : command.execute(arguments);
}

}  // namespace

void add_compose(CommandSpec& import) {
  import.summary = "Write a scenario from a Compose file, or from HAProxy, nginx or Envoy";
  import.options.front().help =
      "A compose.yaml, a haproxy.cfg, an nginx.conf or the output of nginx -T, or Envoy's YAML or "
      "JSON";
  import.options.push_back({"--images", "FILE",
                            "For Compose: an archive of `docker save`, or an OCI layout; default "
                            "images.tar beside the file",
                            Occurs::any_number});
  import.options.push_back(
      {"--test", "SERVICE=COMMAND",
       "For Compose: a command that checks the system, in place of a template"});
  import.wrapper = import_any;
}

}  // namespace ballast
