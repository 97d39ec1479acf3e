// Handles Ctrl-C. The first signal requests an orderly stop; the second kills the program.
#pragma once

namespace ballast {

// Installs the handlers for SIGINT and SIGTERM.
void catch_interrupts();

// Returns a flag that becomes non-zero at the first signal.
const volatile int* interrupted();

}  // namespace ballast
