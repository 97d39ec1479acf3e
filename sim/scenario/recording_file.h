// Reads the requests of a table or an access log; scenarios/guide/explanation/scenarios.md
// has the rules.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sim/load/arrivals.h"
#include "sim/scenario/recording_lines.h"

namespace ballast {

struct RecordedFile {
  SharedList<ReplayedRequest> requests;  // in time order
  std::vector<std::string> key_names;    // empty if the keys are numbers
  std::uint64_t posts = 0;               // the requests whose method is not idempotent
  bool names_servers = false;
};

// Reads from the current line on, with all `options` but `requests`. A table must
// have the column `needed`: "at" or "service".
RecordedFile read_requests(RecordingLines& file, const Replay& options, std::string_view needed);

}  // namespace ballast
