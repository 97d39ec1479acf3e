// The result of a run, in about fifteen lines.
#pragma once

#include "sim/command/show_result.h"
#include "sim/output/story/story.h"
#include "sim/run/run.h"

namespace ballast {

// The verdict, with its reasons and the short form of the story. `story` may be null.
Result run_verdict(const Scenario& scenario, const RunOutcome& outcome, const Story* story);

// The nodes, the faults, the metrics, and the checks. `asked` are metrics to show in any case.
std::vector<ResultLine> run_details(const Scenario& scenario, const RunOutcome& outcome,
                                    std::span<const Metric> asked);

// The headline of run_verdict() as a line for the terminal.
std::string verdict_line(const Scenario& scenario, const RunOutcome& outcome, const Painter& paint);

}  // namespace ballast
