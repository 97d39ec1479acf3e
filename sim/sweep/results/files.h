// The summary files of a sweep. Their content does not depend on the directory, the time or the
// number of shards.
#pragma once

#include <string>

#include "sim/output/files/results.h"
#include "sim/sweep/result.h"

namespace ballast {

std::string sweep_json(const SweepResult& result);  // summary.json
std::string grid_csv(const SweepResult& result);    // one row for each cell
std::string sweep_md(const SweepResult& result);    // summary.md, for the job page of a CI
std::string junit_xml(const SweepResult& result);   // one test case for each cell, and the corpus

// Writes these four files, report.html, the histograms, and scenario.resolved.json unless
// `resolved` is empty.
void write_sweep(const SweepResult& result, const std::string& resolved,
                 const ResultDirectory& directory);

}  // namespace ballast
