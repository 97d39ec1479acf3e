// Takes the place of the kernel's vDSO, so that most readings of the virtual clock cost no signal.
#include <sys/syscall.h>

#include "sim/extensions/programs/host/runtime/clock_page.h"

long __vdso_clock_gettime(clockid_t clock, struct timespec* time) {
  if (--CLOCK_PAGE->free_readings < 0 || is_cpu_clock(clock)) {
    long result = SYS_clock_gettime;
    __asm__ volatile("syscall"
                     : "+a"(result)
                     : "D"((long)clock), "S"(time)
                     : "rcx", "r11", "memory");
    return result;
  }
  CLOCK_PAGE->monotonic += cost_of_reading;
  const Nanoseconds reading =
      CLOCK_PAGE->monotonic + (is_wall_clock(clock) ? CLOCK_PAGE->wall_offset : 0);
  *time = (struct timespec){reading / second, reading % second};
  return 0;
}
