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
inline constexpr OptionSpec may_miss_option{
    "--may-miss", "SHARE", "The share of a setting's runs that may miss a bound; default 0%"};

Ratio may_miss_of(const Arguments& arguments);

// Parses the value of --metrics, which may be empty.
std::vector<Metric> parse_metrics(const std::string& list, std::span<const Scenario> scenarios);

// Parses texts such as "p99<=200ms". A plain "=" means "this or better".
std::vector<Requirement> parse_requirements(std::string_view option,
                                            const std::vector<std::string>& texts,
                                            std::span<const Scenario> scenarios);

// Adds the bounds to the scenario's `expect`. A metric has one bound there, so the stricter one
// stays. Throws UsageError if neither is stricter.
void require_bounds(Scenario& scenario, std::span<const Requirement> bounds);

// The metrics that any of the scenarios has.
std::vector<Metric> metrics_for_all(std::span<const Scenario> scenarios);

}  // namespace ballast
