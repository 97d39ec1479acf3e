// The summary files of a sweep. Their content does not depend on the directory, the time or the
// number of shards.
#pragma once

#include <string>

#include "sim/output/files/results.h"
#include "sim/sweep/result.h"

namespace ballast {

// Returns summary.json.
std::string sweep_json(const SweepResult& result);
// Returns summary.md, which suits the page of a CI job.
std::string sweep_md(const SweepResult& result);
// Returns junit.xml, which has a test case for each cell and each corpus entry. Too few runs, or a
// run that differs when it is repeated, add a failing case.
std::string junit_xml(const SweepResult& result);

// Writes these three files, grid.csv, report.html and the histograms.
void write_sweep(const SweepResult& result, const ResultDirectory& directory);

}  // namespace ballast
