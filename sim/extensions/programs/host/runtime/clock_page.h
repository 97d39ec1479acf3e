// The page of memory through which the host and its vDSO share the virtual clock.
#pragma once

#include <stdbool.h>
#include <time.h>

typedef long long Nanoseconds;
static const Nanoseconds second = 1000000000;
// A reading takes time, so that a loop that watches the clock ends.
static const Nanoseconds cost_of_reading = 20;

typedef struct {
  Nanoseconds monotonic;
  Nanoseconds wall_offset;
  long free_readings;  // the reading after these is a system call, at which threads may switch
} ClockPage;
#define CLOCK_PAGE ((volatile ClockPage*)0x7e8000000000)

static inline bool is_wall_clock(clockid_t clock) {
  return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI;
}
static inline bool is_cpu_clock(clockid_t clock) {
  return clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID || clock < 0;
}
