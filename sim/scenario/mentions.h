// Knows which groups another group may call, because it names them in its members or in an option.
#pragma once

#include <cstddef>
#include <set>
#include <string>

#include "sim/scenario/scenario.h"

namespace ballast {

class Mentions {
 public:
  explicit Mentions(const Scenario& scenario);

  // REQUIRES one of the scenario's groups.
  bool is_named_by_another(const NodeGroup& group) const;

 private:
  std::set<std::string> texts_;  // each string in the groups' options, as JSON, but their own names
  std::size_t programs_ = 0;     // a program may call any group
};

}  // namespace ballast
