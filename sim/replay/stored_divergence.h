// Finds the first record in which two stored traces differ.
#pragma once

#include <cstddef>
#include <optional>

#include "sim/replay/divergence.h"
#include "sim/replay/stored_trace.h"

namespace ballast {

struct NamedTrace {
  const StoredTrace& trace;
  Names names;
};

// Compares those of the `wanted` kinds of records that both traces have, at the times that both
// cover. Returns nothing if those agree.
std::optional<Divergence> stored_divergence(const NamedTrace& a, const NamedTrace& b,
                                            OccurrenceMask wanted, std::size_t context);

// Runs a scenario for the beginning of its trace.
StoredTrace beginning_of_trace(const Scenario& scenario, TraceLevel level);

}  // namespace ballast
