// Writes the files of /proc that depend on the process or on the time; see proc(5). The real ones
// would show the machine's paths, ids and load. As in getrusage, a process has used no resources.
#include <sys/mman.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

// Appends the pattern, with the next of the numbers in place of each %.
static void append_filled(Text* text, const char* pattern, const long* numbers) {
  for (; *pattern != 0; ++pattern)
    *pattern == '%' ? append_number(text, *numbers++) : append(text, (char[]){*pattern, 0});
}

static void append_process_name(Text* text) {
  if (threads[0].name[0] != 0) return append(text, threads[0].name);
  Text folder = guest_program;
  cut_last_name(&folder);
  const char* const file = guest_program.chars + folder.size + 1;
  char name[sizeof threads->name] = {0};
  memcpy(name, file, least_of(length_of(file), sizeof name - 1));
  append(text, name);
}

static long living_threads(void) {
  long count = 0;
  for (int i = 0; i < thread_count; ++i) count += threads[i].state != unused;
  return count;
}

static void append_stat(Text* text) {
  enum { fields_after_stack = 24 };
  append_filled(text, "% (", (long[]){guest_pid});
  append_process_name(text);
  append_filled(text, ") R % % % 0 -1 0 0 0 0 0 0 0 0 0 20 0 % 0 0 0 0 0 0 0 %",
                (long[]){do_getppid(), do_getpgrp(), do_getsid(0), living_threads(),
                         (long)FIRST_STACK_POINTER});
  for (int i = 0; i < fields_after_stack; ++i) append(text, " 0");
  append(text, "\n");
}

static void append_status(Text* text) {
  const long ids[] = {guest_user, guest_user, guest_user, guest_user};
  append(text, "Name:\t");
  append_process_name(text);
  append_filled(text, "\nState:\tR (running)\nTgid:\t%\nPid:\t%\nPPid:\t%\nTracerPid:\t0\n",
                (long[]){guest_pid, guest_pid, do_getppid()});
  append_filled(text, "Uid:\t%\t%\t%\t%\n", ids);
  append_filled(text, "Gid:\t%\t%\t%\t%\n", ids);
  append_filled(text, "VmSize:\t0 kB\nVmRSS:\t0 kB\nThreads:\t%\nCpus_allowed_list:\t0-%\n",
                (long[]){living_threads(), guest_cpus - 1});
}

// Returns false if the path is none of these files.
static bool append_process_file(Text* text, const char* path) {
  if (compare(path, "/proc/self/maps") == 0) {
    // The C library finds the main thread's stack in this file.
    append(text, "7e6fff800000-7e7000000000 rw-p 00000000 00:00 0 [stack]\n");
  } else if (compare(path, "/proc/self/stat") == 0) {
    append_stat(text);
  } else if (compare(path, "/proc/self/status") == 0) {
    append_status(text);
  } else if (compare(path, "/proc/self/statm") == 0) {
    append(text, "0 0 0 0 0 0 0\n");
  } else if (compare(path, "/proc/uptime") == 0) {
    const long hundredths = now / (10 * millisecond);
    append_filled(text, "%.%% 0.00\n",
                  (long[]){hundredths / 100, hundredths / 10 % 10, hundredths % 10});
  }
  return text->size > 0;
}

long open_process_file(const char* path, int flags) {
  Text text = {0};
  const bool wants_arguments = compare(path, "/proc/self/cmdline") == 0;
  if (!wants_arguments && !append_process_file(&text, path)) return -ENOENT;
  const struct iovec content =
      wants_arguments ? guest_arguments : (struct iovec){text.chars, text.size};
  const long file = KERNEL(memfd_create, "proc", flags & O_CLOEXEC ? MFD_CLOEXEC : 0);
  KERNEL(pwritev, file, &content, 1, 0);
  return adopt(file, &project_file);
}
