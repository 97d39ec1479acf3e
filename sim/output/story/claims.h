// States what a step of a story says as data, so that a test can check it against the trace.
// scenarios/guide/reference/results.md lists the kinds of claims.
#pragma once

#include <string>

#include "sim/output/story/statement.h"
#include "sim/output/text/names.h"

namespace ballast {

// Returns a JSON object with the member "is", which names the kind. `update` is the one that the
// trail follows; it may be null if the statement is no part of a trail.
std::string claim_json(const Statement& statement, const Invoked* update, const Names& names);

}  // namespace ballast
