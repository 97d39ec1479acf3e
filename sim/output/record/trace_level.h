// The levels of detail at which a run can be recorded.
#pragma once

#include <cstdint>

namespace ballast {

// How much of a run is written down; each level holds all of the one before.
//   none      nothing
//   facts     what nodes state, boots, crashes and every other fault
//   messages  what is sent, received and dropped, and the changes of each node's state
//   full      timers, records written, flushes, and the whole state at each record
BALLAST_ENUM(TraceLevel, none, facts, messages, full);

}  // namespace ballast
