// Repeats a run with the tracer.
#pragma once

#include "sim/extensions/observability/tracing/tracer.h"
#include "sim/replay/commands/rerun.h"

namespace ballast {

tracing::TracedRun trace(Rerun& rerun);
// Returns a note if the tracer was full before the run ended.
std::vector<Note> notes_on_tracing(const tracing::TracedRun& traced);

// Returns the root span of the request that --request names, or tracing::none without that option.
std::size_t requested_root(const Arguments& arguments, const tracing::TracedRun& traced);

}  // namespace ballast
