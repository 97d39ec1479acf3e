// Starts the host with its first program, and serves exec. The kernel's own exec would end the
// host, so the host removes the old program from its process and loads the new one.
//
//   host PRIVATE_FOLDER IMAGE WORKING_FOLDER GUEST_PATH_OF_FILE ARGUMENT...
#include <elf.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

__asm__(
    ".text\n"
    ".globl _start\n"
    "_start: mov %rsp, %rdi\n"
    "  call start_host\n");

// An exec takes about as long as on Linux. If it took no time, a script that repeats a command
// until a peer is up would keep the run at one moment for hours.
static const Nanoseconds cost_of_exec = 500000;

// Both limits are those of Linux: BINPRM_BUF_SIZE, and the depth of scripts that interpret scripts.
enum { longest_first_line = 256, max_interpreters = 4 };

// A copy of the command to run, which outlasts the memory of the old program.
static struct {
  const char* name;  // The caller has given this path, which may be that of a script or a link.
  Path file;
  char** arguments;
  char** environment;
  char* words[room_for_pointers / sizeof(char*)];
  int word_count;
  char texts[room_for_texts];
  size_t text_size;
} command;

// Returns a copy of the three texts as one.
static char* keep_joined(const char* first, const char* middle, const char* last) {
  char* const copy = command.texts + command.text_size;
  const char* const parts[] = {first, middle, last};
  for (int i = 0; i < COUNT(parts); ++i) {
    const size_t length = length_of(parts[i]);
    if (command.text_size + length >= room_for_texts) refuse("its arguments are too long", "");
    memcpy(command.texts + command.text_size, parts[i], length);
    command.text_size += length;
  }
  command.texts[command.text_size++] = 0;
  return copy;
}

static char* keep(const char* text) { return keep_joined(text, "", ""); }

static void add_word(char* word) {
  if (command.word_count == COUNT(command.words)) refuse("it has too many arguments", "");
  command.words[command.word_count++] = word;
}

// Returns the start of the copy, which is not yet closed by a null pointer.
static char** add_words(char** words) {
  char** const start = command.words + command.word_count;
  for (; words != NULL && *words != NULL; ++words) add_word(keep(*words));
  return start;
}

// Adds an item to a variable that holds a list, unless the list has it.
static void require_item(const char* name_and_sign, const char* item) {
  for (char** each = command.environment; each < command.words + command.word_count; ++each) {
    if (!starts_with(*each, name_and_sign)) continue;
    const char* rest = *each;
    while (*rest != 0 && !starts_with(rest, item)) ++rest;
    if (*rest == 0) *each = keep_joined(*each, compare(*each, name_and_sign) == 0 ? "" : ":", item);
    return;
  }
  add_word(keep_joined(name_and_sign, item, ""));
}

static void copy_command(char** arguments, char** environment) {
  command.text_size = 0;
  command.word_count = 2 * max_interpreters;  // Each interpreter adds up to two arguments in front.
  command.arguments = add_words(arguments);
  if (arguments == NULL || arguments[0] == NULL) add_word("");
  add_word(NULL);
  command.environment = add_words(environment);
  // Runs repeat only with shim.c and python.c, whatever a script has done to these variables.
  require_item("LD_PRELOAD=", "/proc/self/fd/101");
  require_item("PYTHONPATH=", BALLAST_PYTHON_DIRECTORY);
  add_word(NULL);
}

static bool is_blank(char c) { return c == ' ' || c == '\t'; }

// Puts the interpreter of a script before its arguments. `line` follows the "#!". As in Linux, all
// that follows the interpreter's name is one argument.
static void prepend_interpreter(char* line, const char* script) {
  char* end = line;
  while (*end != 0 && *end != '\n') ++end;
  while (end > line && is_blank(end[-1])) --end;
  *end = 0;
  while (is_blank(*line)) ++line;
  char* option = line;
  while (*option != 0 && !is_blank(*option)) ++option;
  while (is_blank(*option)) *option++ = 0;
  *command.arguments = keep(script);
  if (*option != 0) *--command.arguments = keep(option);
  *--command.arguments = keep(line);
}

// Makes `name` the command's file, if it may be executed, and reads its first bytes.
static long read_head(const char* name, char head[longest_first_line]) {
  long error = do_access(name, X_OK);
  if (error == 0) error = resolve(AT_FDCWD, name, &command.file);
  if (error != 0) return error;
  const long file = KERNEL(open, visible_file(&command.file), O_RDONLY);
  const long size = KERNEL(read, file, head, longest_first_line - 1);
  KERNEL(close, file);
  if (size < 0) return -EACCES;
  head[size] = 0;
  if (own_type(&command.file) != 0) {
    note_opening(&command.file);
    return 0;
  }
  note_reading(command.file.shared.chars);
  if (simulator.is_confined)
    ask_about((struct ControlQuestion){.what = control_executed}, command.file.shared.chars, "");
  return 0;
}

// Fills `command`, and follows "#!" lines to an executable. An error leaves the caller unharmed.
static long prepare_command(const char* name, char** arguments, char** environment) {
  copy_command(arguments, environment);
  command.name = keep(name);
  for (int depth = 0;; ++depth) {
    char head[longest_first_line];
    const long error = read_head(name, head);
    if (error != 0 || starts_with(head, ELFMAG)) return error;
    if (!starts_with(head, "#!")) return -ENOEXEC;
    if (depth == max_interpreters) return -ELOOP;
    prepend_interpreter(head + 2, name);
    name = command.arguments[0];
  }
}

// Returns the first instruction.
static long load_command(void) {
  set_program(&command.file);
  name_program(command.name);
  note_program(command.file.guest.chars, command.arguments);
  return load_program(visible_file(&command.file), command.arguments, command.environment);
}

long do_execve(const char* name, char** arguments, char** environment) {
  if (!simulator.is_confined) refuse_process();
  const long error = prepare_command(name, arguments, environment);
  if (error != 0) return error;
  close_on_exec();
  reset_handlers();
  reset_users_at_exec();
  forget_timers(/*keeps_alarm=*/true);
  forget_aio();
  detach_segments();
  reset_memory();
  reset_threads();
  current->registers[REG_RIP] = load_command();
  current->registers[REG_RSP] = (long)FIRST_STACK_POINTER;
  release_parent();
  return wait_until(sleeping, now + cost_of_exec, 0);
}

__attribute__((used)) void start_host(long* stack) {
  char** const words = (char**)stack + 1;
  char** const environment = words + stack[0] + 1;
  char** end = environment;
  while (*end != NULL) ++end;

  // The kernel would write a core dump among the machine's files.
  KERNEL(setrlimit, RLIMIT_CORE, &(struct rlimit){0});
  start_python();
  start_debugging();
  ask((struct ControlQuestion){.what = control_loaded, .number = (long)&debug_table});
  start_memory();
  start_loader(end + 1);
  start_clocks();
  uint64_t seed = simulator.seed;
  start_machine(next_random(&seed));
  start_processes();
  start_process_files();
  start_shared_memory();
  start_inotify();
  start_locks();
  start_timerfd();
  start_scheduler(next_random(&seed));
  start_paths(words[1], words[2], words[3]);
  start_mounts(words[4]);
  start_users();
  const long error = prepare_command(words[5], words + 6, environment);
  if (error == -ENOEXEC) refuse("it is not built for Linux on x86-64, and has no #! line", "");
  if (error != 0) refuse("there is no executable file ", command.arguments[0]);
  const long entry = load_command();
  start_outputs();
  start_sdk();
  // Go then waits for input in its poller. A blocking read would keep a processor from the
  // goroutines until the monitor notices.
  if (is_go) KERNEL(fcntl, 0, F_SETFL, O_NONBLOCK);
  trap_system_calls();
  __asm__ volatile("mov %0, %%rsp; xor %%edx, %%edx; jmp *%1"
                   :
                   : "D"(FIRST_STACK_POINTER), "a"(entry)
                   : "memory");
}
