// The library that is preloaded wherever the host is used. It does three things that a filter of
// system calls cannot do, and needs no C library of its own.
#include "sim/extensions/programs/host/bare_call.c"
#include "sim/extensions/programs/host/control.h"

// Turns the result of a system call into that of a function of the C library.
static int as_in_c(long result) {
  extern int* __errno_location(void) __attribute__((weak));
  if (result < 0) *__errno_location() = (int)-result;
  return result < 0 ? -1 : (int)result;
}

// The std::random_device of libstdc++, which would ask the CPU.
unsigned _ZNSt13random_device9_M_getvalEv(void) {
  unsigned word = 0;
  system_call(SYS_getrandom, (long)&word, sizeof word, 0);
  return word;
}

// A C library would hold back the lines that a server writes to a pipe, as to tee. Only a process
// that listens writes at once: a filter would then get SIGPIPE from `head`.
int listen(int socket, int backlog) {
  enum { unbuffered = 2 };
  extern unsigned long getauxval(unsigned long type) __attribute__((weak));
  extern int setvbuf(void* file, char* buffer, int mode, unsigned long size) __attribute__((weak));
  extern int fflush(void* file) __attribute__((weak));
  extern void* stdout __attribute__((weak));
  if (getauxval != 0 && getauxval(auxiliary_output_is_piped) == 1) {
    fflush(stdout);
    setvbuf(stdout, 0, unbuffered, 0);
  }
  return as_in_c(system_call(SYS_listen, socket, backlog, 0));
}

// --- Scripts -------------------------------------------------------------------------------------
// The launcher of a protocol node runs outside the host, until it calls exec. The library then
// writes the directory, the file, the arguments and the variables to the simulator, and ends it.
// Only the library for launchers has this part: under the host, exec must reach the host.
#ifdef BALLAST_LAUNCHER

static long script;  // the id of the shell's process

__attribute__((constructor)) static void note_script(void) {
  // Only the simulator's own child has a parent outside the process group.
  const long parent = system_call(SYS_getppid, 0, 0, 0);
  if (system_call(SYS_getpgid, parent, 0, 0) != system_call(SYS_getpgid, 0, 0, 0)) {
    script = system_call(SYS_getpid, 0, 0, 0);
  }
}

// Each text has a letter before it, and a zero byte after it.
static void report(const char* letter, const char* text) {
  long size = 1;
  while (text[size - 1] != 0) ++size;
  system_call(SYS_write, control_descriptor, (long)letter, 1);
  system_call(SYS_write, control_descriptor, (long)text, size);
}

int execve(const char* file, char* const* arguments, char* const* variables) {
  enum { may_execute = 1 };
  if (system_call(SYS_getpid, 0, 0, 0) != script ||
      system_call(SYS_access, (long)file, may_execute, 0) != 0) {
    return as_in_c(system_call(SYS_execve, (long)file, (long)arguments, (long)variables));
  }
  char directory[4096];
  directory[0] = 0;
  system_call(SYS_getcwd, (long)directory, sizeof directory, 0);
  report("d", directory);
  report("f", file);
  while (*arguments != 0) report("a", *arguments++);
  while (*variables != 0) report("v", *variables++);
  return (int)system_call(SYS_exit_group, 0, 0, 0);
}
#endif
