// Reads the measures, bounds and loads that options name.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "sim/curve/frontier.h"
#include "sim/curve/load_point.h"
#include "sim/protocol/checking/meter.h"

namespace ballast {

// Returns the last measure of this name. For an unknown name, adds a line to `mistakes` and returns
// null.
const MetricInfo* find_measure(std::string_view name, std::span<const MetricInfo> known,
                               std::string& mistakes);

// Throws a UsageError with the mistakes, if there are any, and with the list of measures.
void reject_measures(std::string_view option, const std::string& mistakes,
                     std::span<const MetricInfo> known);

// Parses texts such as "p99<=200ms", or throws UsageError.
std::vector<Requirement> parse_requirements(std::string_view option,
                                            const std::vector<std::string>& texts,
                                            const Scenario& scenario);

// Parses a rate such as "500/s", or the number of clients of a closed loop.
std::optional<OfferedLoad> parse_load(std::string_view text, bool is_closed);
std::string_view load_form(bool is_closed);

}  // namespace ballast
