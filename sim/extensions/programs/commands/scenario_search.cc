#include "sim/extensions/programs/commands/scenario_search.h"

#include <filesystem>

#include "sim/base/json_writer.h"
#include "sim/scenario/json.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/read_file.h"
#include "sim/stored/upgrade.h"

namespace ballast::external {
namespace {

namespace fs = std::filesystem;

bool is_scenario_of(const ScenarioMark& mark, const fs::path& file) {
  if (file.extension() != ".json") return false;
  const std::string text = read_file(file).text;
  if (!text.contains("\"nodes\"") || is_stored_scenario(file.string(), text)) return false;
  Problems ignored;
  const Value scenario = parse_limited_json(text, file.string(), ignored).value_or(Value{});
  const Value* own_name = scenario.find("name");
  std::error_code error;
  const bool has_same_program = text.contains(to_json(mark.command)) ||
                                fs::equivalent(file.parent_path(), mark.folder, error);
  return names_program(scenario) && has_same_program &&
         mark.name == (own_name ? own_name->text : file.stem().string());
}

}  // namespace

std::string find_scenario(const ScenarioMark& mark) {
  // The working directory may be a whole home directory.
  constexpr int max_depth = 4;
  for (const std::string& top : {mark.folder, std::string(".")}) {
    std::error_code error;
    fs::recursive_directory_iterator each(top, fs::directory_options::skip_permission_denied,
                                          error);
    for (; !error && each != fs::end(each); each.increment(error)) {
      std::error_code ignored;
      const std::string own_name = each->path().filename();
      if (own_name.starts_with('.') || own_name == "results" || each.depth() >= max_depth)
        each.disable_recursion_pending();
      if (each->is_regular_file(ignored) && is_scenario_of(mark, each->path()))
        return each->path().lexically_normal();
    }
  }
  return {};
}

}  // namespace ballast::external
