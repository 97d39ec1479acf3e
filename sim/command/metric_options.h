// Reads the metrics and bounds that options name. A mistake throws an InputError with the exit
// code of a wrong command line, which lists the metrics.
#pragma once

#include "sim/command/arguments.h"
#include "sim/scenario/metrics.h"

namespace ballast {

inline constexpr OptionSpec metrics_option{
    "--metrics", "A,B,C",
    "Show these metrics, as in p95,longest_outage or 'p99{operation:write,from:5s}'"};
inline constexpr OptionSpec require_option{
    "--require", "BOUND",
    "A bound for every run, as in 'p99<=200ms' or 'throughput>=40'; may be repeated",
    Occurs::any_number};

// Parses the value of --metrics, which may be empty.
std::vector<Metric> parse_metrics(const std::string& list, std::span<const Scenario> scenarios);

// Parses texts such as "p99<=200ms". A plain "=" means "this or better".
std::vector<Requirement> parse_requirements(std::string_view option,
                                            const std::vector<std::string>& texts,
                                            std::span<const Scenario> scenarios);

// The metrics that any of the scenarios has.
std::vector<Metric> metrics_for_all(std::span<const Scenario> scenarios);

}  // namespace ballast
