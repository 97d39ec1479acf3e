// Reads a graph of routers from GraphML, with Boost.Graph.
//
// A router is named by its attribute `label` or `name`, or else by its id. If several share a name,
// each gets its id too: "Paris (17)". The one-way delay of a link is its attribute `latency` or
// `delay`, in milliseconds or with a unit. Otherwise it follows from the routers' `latitude` and
// `longitude`: light in fibre takes 5 us for a kilometre of the great circle. The case of an
// attribute's name does not count. Links work in both directions, and of parallel ones the fastest
// is kept.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/note.h"
#include "sim/base/problems.h"
#include "sim/kernel/topology.h"

namespace ballast {

// Reports every error with its place in `file`, and returns nothing if there is any, or if this
// build lacks the library. Adds a note if some links have no delay; they get 1 ms.
std::optional<std::vector<RouterLink>> read_graphml(std::string_view text, const std::string& file,
                                                    Problems& problems, std::vector<Note>& notes);

}  // namespace ballast
