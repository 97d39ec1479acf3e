#include "sim/scenario/model_option.h"

#include <algorithm>

#include "sim/check/linearizable.h"

namespace ballast {

std::optional<ModelOption> model_that_knows(std::span<const Operation> operations) {
  for (std::size_t i = 0; i < enumerators(ModelOption{}).size() && !operations.empty(); ++i) {
    const auto model = static_cast<ModelOption>(i);
    const auto is_known = [model](Operation each) { return knows(model_of(model), each); };
    if (std::ranges::all_of(operations, is_known)) return model;
  }
  return std::nullopt;
}

}  // namespace ballast
