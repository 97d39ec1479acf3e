// The code that has no C library includes this file for its system calls.
#include <sys/syscall.h>

static long system_call_4(long number, long a, long b, long c, long d) {
  register long fourth __asm__("r10") = d;
  __asm__ volatile("syscall"
                   : "+a"(number)
                   : "D"(a), "S"(b), "d"(c), "r"(fourth)
                   : "rcx", "r11", "memory");
  return number;
}

static long system_call(long number, long a, long b, long c) {
  return system_call_4(number, a, b, c, 0);
}
