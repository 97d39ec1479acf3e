// Starts the commands of a test template on a node, as `docker exec` does in a container.
//
//   runner FILE ARGUMENT...
//
// This is the node's first program, and an ordinary guest of the host. It forks once, and the
// parent becomes the server. The child takes the simulator's orders from standard input, one on
// each line:
//
//   sNUMBER SEED PATH   starts a command
//   SNUMBER SEED PATH   does the same, and syncs all files when the command has ended
//   k                   kills all running commands, with the processes that they have started
//   eTEXT               appends a line to BALLAST_EVENTS_FILE
//
// When a command ends, it writes "NUMBER STATUS" to runner_stream. The status is that of wait(), or
// a negative errno if the command could not be started. templates/command_runner.h is the other
// side. If the node has BALLAST_PROBE_FILE, the command probe_stream repeats the words in that file
// until they succeed.
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <time.h>

#include "sim/extensions/programs/host/bare_call.c"
#include "sim/extensions/programs/host/control.h"

__asm__(
    ".text\n"
    ".globl _start\n"
    "_start: mov %rsp, %rdi\n"
    "  call start_runner\n");

static const uint64_t child_signal = (uint64_t)1 << (SIGCHLD - 1);
enum { millisecond = 1000000, second = 1000 * millisecond };
enum { cannot_execute = 127 };  // A shell exits with this code too.

static char** environment;
static long reports;

// The runner itself is a process, so a slot is always free.
typedef struct {
  long process;  // This is 0 in a free slot.
  long number;
  bool syncs;
} Command;
static Command commands[max_processes];

// REQUIRES 0 or a child. The runner adopts no orphans, so each child is a command.
static Command* command_with(long process) {
  Command* each = commands;
  while (each->process != process) ++each;
  return each;
}

static long ask_host(int option, long argument) {
  return system_call(SYS_prctl, option, argument, 0);
}

// Writes a number so that it ends before `end`, and returns its start.
static char* prepend_number(char* end, long number) {
  long rest = number < 0 ? -number : number;
  do {
    *--end = (char)('0' + rest % 10);
  } while ((rest /= 10) > 0);
  if (number < 0) *--end = '-';
  return end;
}

// Reads a number, and moves past the space that follows it.
static long take_number(char** text) {
  long number = 0;
  for (char digit; (digit = *(*text)++) != ' ';) number = number * 10 + (digit - '0');
  return number;
}

static void report(long number, long status) {
  char line[48];
  char* start = line + sizeof line;
  *--start = '\n';
  start = prepend_number(start, status);
  *--start = ' ';
  start = prepend_number(start, number);
  system_call(SYS_write, reports, (long)start, line + sizeof line - start);
}

// Orders come one by one, and a system call takes only nanoseconds. The first command of a batch
// would keep its lead, and never race. So all wait for the same millisecond, which lies beyond any
// sleep that the host serves by itself.
static void await_rest_of_batch(void) {
  struct timespec time = {0};
  system_call(SYS_clock_gettime, CLOCK_MONOTONIC, (long)&time, 0);
  const long due = (time.tv_nsec / millisecond + 2) * millisecond;
  time = (struct timespec){time.tv_sec + due / second, due % second};
  system_call(SYS_clock_nanosleep, CLOCK_MONOTONIC, TIMER_ABSTIME, (long)&time);
}

static void become_child(long number) {
  system_call(SYS_setsid, 0, 0, 0);
  system_call_4(SYS_rt_sigprocmask, SIG_UNBLOCK, (long)&child_signal, 0, sizeof child_signal);
  system_call(SYS_dup2, system_call(SYS_open, (long)"/dev/null", O_RDONLY | O_CLOEXEC, 0), 0, 0);
  const long output = ask_host(runner_open_stream, number);
  system_call(SYS_dup2, output, 1, 0);
  system_call(SYS_dup2, output, 2, 0);
}

// Runs in the child of a fork, and returns only an error.
static long become_command(long number, long seed, char* path) {
  become_child(number);
  await_rest_of_batch();
  ask_host(runner_reseed, seed);
  char* const arguments[] = {path, 0};
  return system_call(SYS_execve, (long)path, (long)arguments, (long)environment);
}

static void start_command(char* order) {
  const bool syncs = *order++ == 'S';
  const long number = take_number(&order);
  const long seed = take_number(&order);
  const long child = system_call(SYS_fork, 0, 0, 0);
  if (child < 0) return report(number, child);
  if (child == 0) {
    report(number, become_command(number, seed, order));
    system_call(SYS_exit_group, cannot_execute, 0, 0);
  }
  *command_with(0) = (Command){child, number, syncs};
}

// Each attempt costs a start of a program, so the pauses grow. The timeout is that of Docker.
static void probe_until_ready(char** words) {
  enum { timeout_in_seconds = 30 };
  become_child(probe_stream);
  for (long pause = 125 * millisecond;; pause = pause < second ? 2 * pause : pause) {
    system_call(SYS_nanosleep, (long)&(struct timespec){pause / second, pause % second}, 0, 0);
    const long child = system_call(SYS_fork, 0, 0, 0);
    if (child == 0) {
      system_call(SYS_alarm, timeout_in_seconds, 0, 0);
      system_call(SYS_execve, (long)words[0], (long)words, (long)environment);
      system_call(SYS_exit_group, cannot_execute, 0, 0);
    }
    int status = 0;
    if (child > 0 && system_call(SYS_wait4, child, (long)&status, 0) > 0 && status == 0)
      system_call(SYS_exit_group, 0, 0, 0);
  }
}

static void start_probe(void) {
  static char text[1 << 14];
  static char* words[sizeof text];
  const long file = system_call(SYS_open, (long)BALLAST_PROBE_FILE, O_RDONLY, 0);
  if (file < 0) return;
  const long size = system_call(SYS_read, file, (long)text, sizeof text - 1);
  system_call(SYS_close, file, 0, 0);
  for (long at = 0, count = 0; at < size; ++at) {
    if (at == 0 || text[at - 1] == 0) words[count++] = text + at;
  }
  const long child = system_call(SYS_fork, 0, 0, 0);
  if (child == 0) probe_until_ready(words);
  *command_with(0) = (Command){child, probe_stream, false};
}

static void kill_commands(void) {
  for (const Command* each = commands; each < commands + max_processes; ++each) {
    if (each->process == 0 || each->number == probe_stream) continue;
    system_call(SYS_kill, each->process, SIGKILL, 0);  // It may not have its session yet.
    ask_host(runner_kill_session, each->process);
  }
}

// A script that logs through tee ends before tee has written its last lines. The wait is short,
// because a command may also leave a daemon behind.
static void await_process_group(long group) {
  enum { max_pauses = 50 };
  const struct timespec pause = {0, millisecond};
  for (int i = 0; i < max_pauses && system_call(SYS_kill, -group, 0, 0) == 0; ++i)
    system_call(SYS_nanosleep, (long)&pause, 0, 0);
}

static void report_ended_commands(void) {
  int status = 0;
  for (long child; (child = system_call(SYS_wait4, -1, (long)&status, WNOHANG)) > 0;) {
    Command* const ended = command_with(child);
    await_process_group(child);
    // The last line of its output may lack a newline, and must come before the report.
    const long output = ask_host(runner_open_stream, ended->number);
    system_call(SYS_write, output, (long)"\n", 1);
    system_call(SYS_close, output, 0, 0);
    if (ended->syncs) system_call(SYS_sync, 0, 0, 0);
    report(ended->number, status);
    ended->process = 0;
  }
}

static void append_to_events(const char* bytes, long size) {
  static long file = -1;
  if (file < 0)
    file = system_call(SYS_open, (long)BALLAST_EVENTS_FILE, O_WRONLY | O_TRUNC | O_CLOEXEC, 0);
  // No final check may judge a part of the events, so without the runner none starts.
  if (system_call(SYS_write, file, (long)bytes, size) != size) system_call(SYS_exit_group, 1, 0, 0);
}

// Each read gets one line or, of a long event, one page; see Stepper::feed().
static void obey_order(void) {
  static char piece[4096];
  static bool is_within_event;
  const long size = system_call(SYS_read, 0, (long)piece, sizeof piece);
  if (size <= 0) return;
  if (is_within_event || piece[0] == 'e') {
    const int skipped = is_within_event ? 0 : 1;
    append_to_events(piece + skipped, size - skipped);
    is_within_event = piece[size - 1] != '\n';
  } else if (piece[0] == 's' || piece[0] == 'S') {
    piece[size - 1] = 0;
    start_command(piece);
  } else {
    kill_commands();
  }
}

static _Noreturn void serve(void) {
  ask_host(runner_detach, 0);
  reports = ask_host(runner_open_stream, runner_stream);
  system_call_4(SYS_rt_sigprocmask, SIG_BLOCK, (long)&child_signal, 0, sizeof child_signal);
  const int signals =
      (int)system_call_4(SYS_signalfd4, -1, (long)&child_signal, sizeof child_signal, SFD_CLOEXEC);
  start_probe();
  for (;;) {
    struct pollfd awaited[] = {{signals, POLLIN, 0}, {0, POLLIN, 0}};
    system_call(SYS_poll, (long)awaited, 2, -1);
    if (awaited[0].revents != 0) {
      struct signalfd_siginfo unused;
      system_call(SYS_read, signals, (long)&unused, sizeof unused);
      report_ended_commands();
    }
    if (awaited[1].revents != 0) obey_order();
  }
}

__attribute__((used)) void start_runner(long* stack) {
  char** const words = (char**)stack + 1;
  environment = words + stack[0] + 1;
  // The server must not read the orders. As on any other node, its input is open and stays silent.
  int silent[2];
  system_call(SYS_pipe2, (long)silent, O_CLOEXEC, 0);
  if (system_call(SYS_vfork, 0, 0, 0) == 0) serve();
  system_call(SYS_dup2, silent[0], 0, 0);
  system_call(SYS_execve, (long)words[1], (long)(words + 2), (long)environment);
  static const char why[] = "the server's command cannot be executed; check its #! line\n";
  system_call(SYS_write, 2, (long)why, sizeof why - 1);
  system_call(SYS_exit_group, cannot_execute, 0, 0);
}
