// The statistics of a run, for machines and for people.
#pragma once

#include <string>
#include <vector>

#include "sim/base/json_writer.h"
#include "sim/measure/steady_state.h"

namespace ballast {

void write_json(JsonWriter& w, const StatisticsReport& report);

// "mean 52.41 ms +- 0.48 ms (95 %), p99 240.1 ms +- 6.2 ms": one sentence or clause each.
std::vector<std::string> to_text(const StatisticsReport& report);

// Formats 1024ths of a nanosecond to a number of significant digits: "52.4067 ms".
std::string fine_text(std::int64_t fine, int digits);
// Rounds a value to the precision of its confidence interval: "52.41 ms +- 0.48 ms".
std::string to_text(const Estimate& estimate);
// The same as nanoseconds with three decimals, for JSON.
std::string fine_json(std::int64_t fine);
// "95 %", "99.9 %": to three decimals at most.
std::string percent_text(Ratio share);

}  // namespace ballast
