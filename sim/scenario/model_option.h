// The words that a scenario may give for `check.linearizable.model`.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>

#include "sim/history/model.h"
#include "sim/protocol/request.h"

namespace ballast {

// A scenario names a model after the state machine that its servers run. These words differ from
// those of `ballast check --model`: a simulated register always has cas, and a simulated lock
// always has fencing tokens.
BALLAST_ENUM(ModelOption, register_, kv, counter, queue, lock, consensus, list);

constexpr history::Model model_of(ModelOption option) {
  using history::Model;
  constexpr std::array models{Model::cas_register, Model::kv,          Model::counter,
                              Model::queue,        Model::fenced_lock, Model::consensus,
                              Model::append_list};
  static_assert(models.size() == enumerators(ModelOption{}).size());
  return models[static_cast<std::size_t>(option)];
}

// Returns the first model that defines all these operations. An empty list has no model.
std::optional<ModelOption> model_that_knows(std::span<const Operation> operations);

}  // namespace ballast
