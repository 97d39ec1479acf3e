// The result of a run in one small file: verdict, counts, latencies and fingerprint.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/base/value.h"
#include "sim/output/record/trace.h"
#include "sim/run/run.h"

namespace ballast {

// Whether the headline gives the first bound that the run has missed, in place of its verdict.
bool leads_with_missed_bound(const RunOutcome& outcome);

// The verdict in one line, such as "HELD: safe, but unavailable from 10.0 s on: no quorum".
std::string run_headline(const Scenario& scenario, const RunOutcome& outcome);

// summary.json; the order of the keys is fixed. `trace` is null if no trace was kept.
std::string summary_json(const Scenario& scenario, const RunOutcome& outcome,
                         const TraceSink* trace = nullptr);

// {"interval": 4096, "hashes": ["9f3c...", ...]}, thinned to at most `most` hashes.
void write_prefixes(JsonWriter& w, PrefixHashes prefixes, std::size_t most);
// Reads them back; nothing if they are not there or not of that form.
std::optional<PrefixHashes> read_prefixes(const Value* prefixes);

// Sixteen hexadecimal digits, as to_hex() writes them.
std::optional<std::uint64_t> parse_hex(std::string_view text);

}  // namespace ballast
