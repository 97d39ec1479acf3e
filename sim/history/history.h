// Checks recorded client histories. Code outside this folder includes this header; README.md has
// the map of the folders behind it.
//
//   LinearizabilityCheck check(history, Model::kv, {});
//   check.finish();
//   for (const ObjectVerdict& verdict : check.objects()) ...
#pragma once

#include "sim/history/linearizability/check.h"           // LinearizabilityCheck
#include "sim/history/linearizability/counterexample.h"  // explain
#include "sim/history/linearizability/headline.h"        // headline_of
#include "sim/history/weaker/consistency.h"              // judge_consistency
