// Adds to the errors of a scenario an example of the right shape, or the right place for a key.
#pragma once

#include "sim/base/read.h"

namespace ballast {

class ScenarioHints final : public FormatHints {
 public:
  // The document tells which algorithm a `config` belongs to. It must outlive this object.
  explicit ScenarioHints(const Value& document) : document_(document) {}

  std::string example(std::string_view path) const override;
  void advise(std::string_view path, const Value& member, Problem& error) const override;

 private:
  const Value& document_;
};

}  // namespace ballast
