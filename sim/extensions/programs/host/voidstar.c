// A node sees this library as /usr/lib/libvoidstar.so, where Antithesis's SDKs look for it first.
// Go's SDK panics unless it finds all five functions. The library needs no C library, and the host
// serves its system calls as it does those of the program.
#include <stdbool.h>
#include <stdint.h>
#include <sys/uio.h>

#include "sim/extensions/programs/host/bare_call.c"
#include "sim/extensions/programs/host/control.h"

void fuzz_json_data(const char* message, size_t size) {
  const struct iovec line[] = {{(char*)message, size}, {"\n", 1}};
  system_call(SYS_writev, sdk_descriptor, (long)line, 2);
}

void fuzz_flush(void) {}

uint64_t fuzz_get_random(void) {
  uint64_t word = 0;
  system_call(SYS_getrandom, (long)&word, sizeof word, 0);
  return word;
}

// Code coverage does not guide a sweep. So each module gets the offset 0, and each edge is told not
// to report again.
size_t init_coverage_module(size_t edges, const char* symbols) { return 0; }
bool notify_coverage(size_t edge) { return false; }
