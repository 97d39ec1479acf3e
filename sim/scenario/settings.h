// Applies assignments such as "loss=2%" to the tree of a scenario's file, before it is read.
//
// A path is either full ("network.loss"), or it is a short name: the end of exactly one full path
// ("loss", "server.count"). The paths are those of resolved_json(), so they include defaults; in
// lists other than "faults" they are those of the file. A path may lead into a shortened body:
// "poisson.rate" works for {"poisson": "50/s"}.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/problems.h"
#include "sim/base/value.h"
#include "sim/scenario/scenario.h"

namespace ballast {

class ScenarioEditor {
 public:
  // `tree` is the content of `file`. For `recordings`, see embed_recordings().
  ScenarioEditor(Value tree, std::string file, std::string recordings);

  // Like set_value() in json.h, with short names. Returns the full path, or reports an unknown or
  // ambiguous name and returns nothing.
  std::optional<std::string> set(std::string_view assignment, std::string_view option,
                                 Problems& problems);

  // Reads the scenario with all assignments so far, and pins their values. The caller must check
  // `problems`.
  std::optional<Scenario> scenario(Problems& problems) const;

 private:
  std::optional<Scenario> read_tree(Value tree, Problems& problems) const;
  std::optional<Value> with_defaults(const Value& tree) const;
  std::optional<std::string> full_path(const std::string& name, Position at,
                                       Problems& problems) const;
  void lengthen_bodies(std::string_view path);

  Value original_;
  Value tree_;
  std::string file_;
  std::string recordings_;
  std::vector<std::string> assigned_paths_;
};

}  // namespace ballast
