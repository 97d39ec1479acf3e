// Reads the messages of Antithesis's SDKs, whose format is published at
// https://antithesis.com/docs/using_antithesis/sdk/fallback/schema/. Each is a JSON object:
//
//   {"antithesis_assert": {...}}   declares an assertion, or reports one of its results
//   {"antithesis_...": {...}}      is skipped, unless it steers a template; see
//   templates/commands.h
//   {"job_ran": {"job": 19}}       is a user event, as is any other key
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sim/base/value.h"
#include "sim/extensions/programs/program.h"
#include "sim/extensions/programs/sdk/output.h"
#include "sim/protocol/host/program_tallies.h"
#include "sim/protocol/step.h"

namespace ballast::external {

// Returns nothing unless the text is one JSON object.
std::optional<Value> parse_sdk_message(std::string_view text);

// Reads the argument of $ANTITHESIS_STOP_FAULTS, such as "20" or "0.5".
std::optional<Duration> stopped_time(std::string_view seconds);

// States the events of one step, and adds its assertions to `tallies`. Returns the first
// assertion that has failed and is not known, and skips the messages after it. A message that
// cannot be read may have been such an assertion, and so gives a wrong setting.
std::optional<BrokenRule> apply_sdk_messages(std::span<const SdkMessage> messages,
                                             StepContext& context, const Settings& settings,
                                             ProgramTallies& tallies);

}  // namespace ballast::external
