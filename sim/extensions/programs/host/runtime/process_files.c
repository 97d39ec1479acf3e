// Writes the files of /proc that depend on a process or on the time; see proc(5). The real ones
// would show the machine's paths, ids and load. As in getrusage, a process has used no resources.
//
// Listing and stat() find an empty file of the node for each; see servers/machine_files.cc.
#include <sys/mman.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

static const Nanoseconds clock_tick = 10000000;  // See AT_CLKTCK in loader.c.

// --- What a process publishes --------------------------------------------------------------------

typedef struct {
  char name[sizeof threads->name];
  const char* state;  // This is the text of the file `status`, which begins with a letter for it.
  int thread_count;
  char program[max_path];
  size_t size_of_arguments, size_of_environment;
  char texts[room_for_texts];  // The environment follows the arguments.
} Snapshot;

// The slots are those of ProcessEntry.
static struct __attribute__((aligned(page_size))) {
  Snapshot in_slot[max_processes];
} snapshots;

static const char is_running[] = "R (running)", is_sleeping[] = "S (sleeping)",
                  is_in_disk_sleep[] = "D (disk sleep)", is_zombie[] = "Z (zombie)";

static char program_name[sizeof threads->name];

void start_process_files(void) { share_among_processes(&snapshots, sizeof snapshots); }

// Cuts the text if it does not fit.
static void copy_text(char* to, size_t room, const char* text) {
  const size_t length = least_of(length_of(text), room - 1);
  memcpy(to, text, length);
  to[length] = 0;
}

void name_program(const char* path) {
  copy_text(program_name, sizeof program_name, last_name_of(path));
}

// The name and the state of a process are those of its main thread. Returns null if that has ended.
static const Thread* main_thread(void) {
  for (const Thread* each = threads; each < threads + thread_count; ++each) {
    if (each->state != unused && each->id == guest_pid) return each;
  }
  return NULL;
}

static const char* state_of(const Thread* thread) {
  if (thread == NULL) return is_zombie;
  if (thread->state == runnable || thread->state == spinning) return is_running;
  return thread->state == on_disk || thread->state == on_vfork ? is_in_disk_sleep : is_sleeping;
}

static Snapshot* take_snapshot(int slot, const Thread* main) {
  Snapshot* const snapshot = &snapshots.in_slot[slot];
  const bool is_renamed = main != NULL && main->name[0] != 0;
  copy_text(snapshot->name, sizeof snapshot->name, is_renamed ? main->name : program_name);
  snapshot->state = state_of(main);
  copy_text(snapshot->program, max_path, guest_program.chars);
  snapshot->size_of_arguments = guest_arguments.iov_len;
  snapshot->size_of_environment = guest_environment.iov_len;
  memcpy(snapshot->texts, guest_arguments.iov_base,
         guest_arguments.iov_len + guest_environment.iov_len);
  return snapshot;
}

void publish_process(int slot) {
  Snapshot* const snapshot = take_snapshot(slot, main_thread());
  snapshot->thread_count = 0;
  for (int i = 0; i < thread_count; ++i) snapshot->thread_count += threads[i].state != unused;
}

// The thread that forks becomes the only one of the child.
void publish_child(int slot) { take_snapshot(slot, current)->thread_count = 1; }

// --- Finding a process ---------------------------------------------------------------------------

static bool exists(int id) {
  return id == init_id ? simulator.is_confined : entry_of_process(id).id != 0;
}

int process_in_path(const char* path, const char** rest) {
  if (!starts_with(path, "/proc/")) return 0;
  Text name = {0};
  for (*rest = path + length_of("/proc/"); **rest != 0 && **rest != '/'; ++*rest)
    append(&name, (char[]){**rest, 0});
  if (compare(name.chars, "self") == 0) return guest_pid;
  const int id = parse_number(name.chars);
  if (name.chars[0] == '0' || !exists(id)) return 0;
  if (id != guest_pid) allow_switch();
  return id;
}

// All that the files of a process show.
typedef struct {
  ProcessEntry entry;
  const char *name, *state;
  int thread_count, user;
  struct iovec arguments, environment;
} Description;

static Description describe_init(void) {
  static char name[] = "init";
  const ProcessEntry entry = {
      .id = init_id, .group = init_id, .session = init_id, .started_at = first_uptime * second};
  return (Description){.entry = entry,
                       .name = name,
                       .state = is_sleeping,
                       .thread_count = 1,
                       .arguments = {name, sizeof name}};
}

// REQUIRES that the process exists.
static Description describe(int id) {
  if (id == init_id) return describe_init();
  const ProcessEntry entry = entry_of_process(id);
  id == guest_pid ? publish_process(entry.slot) : allow_switch();
  Snapshot* const snapshot = &snapshots.in_slot[entry.slot];
  Description process = {.entry = entry,
                         .name = snapshot->name,
                         .state = is_zombie,
                         .thread_count = 1,
                         .user = (int)user_ids.real};
  if (entry.is_zombie) return process;
  process.state = snapshot->state;
  process.thread_count = snapshot->thread_count;
  process.arguments = (struct iovec){snapshot->texts, snapshot->size_of_arguments};
  process.environment =
      (struct iovec){snapshot->texts + snapshot->size_of_arguments, snapshot->size_of_environment};
  return process;
}

long read_process_link(const char* path, Text* target, const char** rest) {
  const char* link;
  const int id = process_in_path(path, &link);
  if (id == 0 || !(lies_in(link, "/exe") || lies_in(link, "/cwd"))) return -EINVAL;
  if (id == init_id) return -EACCES;  // It belongs to root.
  const ProcessEntry entry = entry_of_process(id);
  if (entry.is_zombie) return -ENOENT;
  const char* const program =
      id == guest_pid ? guest_program.chars : snapshots.in_slot[entry.slot].program;
  clear(target);
  append(target, lies_in(link, "/exe") ? program : working_folder_in(entry.slot));
  *rest = link + length_of("/exe");
  return 0;
}

void note_if_not_simulated(int id, const char* rest) {
  static const char* const missing[] = {"/fd",  "/fdinfo", "/io",    "/limits",
                                        "/net", "/root",   "/smaps", "/task"};
  // Programs probe the folder of init to detect a container, and are prepared to fail.
  if (id == init_id) return;
  for (int i = 0; i < COUNT(missing); ++i) {
    if (!lies_in(rest, missing[i])) continue;
    Text feature = {0};
    append(&feature, "/proc/PID");
    append(&feature, missing[i]);
    append(&feature, " of another process");
    lacks(feature.chars, ENOENT);
  }
}

// --- The texts. Each function returns the bytes of its file, and may keep them in `text`. --------

static struct iovec bytes_of(Text* text) { return (struct iovec){text->chars, text->size}; }

// Appends the pattern, with the next of the numbers in place of each %.
static void append_filled(Text* text, const char* pattern, const long* numbers) {
  for (; *pattern != 0; ++pattern)
    *pattern == '%' ? append_number(text, *numbers++) : append(text, (char[]){*pattern, 0});
}

// A program sets its title by overwriting its arguments, as PostgreSQL does. If the title has
// overwritten their last zero byte, Linux shows it up to its own end, within one page.
static struct iovec write_cmdline(Text* text, const Description* process) {
  const struct iovec arguments = process->arguments;
  char* const title = arguments.iov_base;
  if (arguments.iov_len == 0 || title[arguments.iov_len - 1] == 0) return arguments;
  const size_t room = least_of(page_size, arguments.iov_len + process->environment.iov_len);
  size_t size = 1;
  while (size < room && title[size - 1] != 0) ++size;
  return (struct iovec){title, size};
}

static struct iovec write_environ(Text* text, const Description* process) {
  return process->environment;
}

static struct iovec write_comm(Text* text, const Description* process) {
  append(text, process->name);
  append(text, "\n");
  return bytes_of(text);
}

// The C library finds the main thread's stack in this file.
static struct iovec write_maps(Text* text, const Description* process) {
  append(text, "7e6fff800000-7e7000000000 rw-p 00000000 00:00 0 [stack]\n");
  return bytes_of(text);
}

static struct iovec write_stat(Text* text, const Description* process) {
  enum { fields_between_stack_and_status = 23 };
  const ProcessEntry* const entry = &process->entry;
  append_filled(text, "% (", (long[]){entry->id});
  append(text, process->name);
  append(text, (char[]){')', ' ', process->state[0], 0});
  append_filled(text, " % % % 0 -1 0 0 0 0 0 0 0 0 0 20 0 % 0 % 0 0 0 0 0 %",
                (long[]){entry->parent, entry->group, entry->session, process->thread_count,
                         entry->started_at / clock_tick, (long)FIRST_STACK_POINTER});
  for (int i = 0; i < fields_between_stack_and_status; ++i) append(text, " 0");
  append_filled(text, " %\n", (long[]){entry->status});
  return bytes_of(text);
}

static struct iovec write_statm(Text* text, const Description* process) {
  append(text, "0 0 0 0 0 0 0\n");
  return bytes_of(text);
}

static struct iovec write_status(Text* text, const Description* process) {
  const long ids[] = {process->user, process->user, process->user, process->user};
  append(text, "Name:\t");
  append(text, process->name);
  append(text, "\nState:\t");
  append(text, process->state);
  append_filled(text, "\nTgid:\t%\nPid:\t%\nPPid:\t%\nTracerPid:\t0\n",
                (long[]){process->entry.id, process->entry.id, process->entry.parent});
  append_filled(text, "Uid:\t%\t%\t%\t%\n", ids);
  append_filled(text, "Gid:\t%\t%\t%\t%\n", ids);
  append_filled(text, "VmSize:\t0 kB\nVmRSS:\t0 kB\nThreads:\t%\nCpus_allowed_list:\t0-%\n",
                (long[]){process->thread_count, guest_cpus - 1});
  append(text, "voluntary_ctxt_switches:\t0\nnonvoluntary_ctxt_switches:\t0\n");
  return bytes_of(text);
}

// Programs add the start time of a process to `btime`, so that must follow restarts and jumps of
// the wall clock. Computing takes no time, so all counters stay at zero.
static struct iovec write_kernel_statistics(Text* text, const Description* process) {
  append(text, "cpu  0 0 0 0 0 0 0 0 0 0\n");
  for (long cpu = 0; cpu < guest_cpus; ++cpu)
    append_filled(text, "cpu% 0 0 0 0 0 0 0 0 0 0\n", &cpu);
  append_filled(text, "intr 0\nctxt 0\nbtime %\nprocesses 1\nprocs_running 1\nprocs_blocked 0\n",
                (long[]){timespec_of(CLOCK_PAGE->wall_offset).tv_sec});
  return bytes_of(text);
}

static struct iovec write_uptime(Text* text, const Description* process) {
  const long ticks = now / clock_tick;
  append_filled(text, "%.%% 0.00\n", (long[]){ticks / 100, ticks / 10 % 10, ticks % 10});
  return bytes_of(text);
}

typedef struct {
  const char* path;  // This follows the folder of the process, or is whole if the file has none.
  struct iovec (*write)(Text* text, const Description* process);
} ProcessFile;

static const ProcessFile files[] = {
    {"/cmdline", write_cmdline},    {"/comm", write_comm},
    {"/environ", write_environ},    {"/maps", write_maps},
    {"/stat", write_stat},          {"/statm", write_statm},
    {"/status", write_status},      {"/proc/stat", write_kernel_statistics},
    {"/proc/uptime", write_uptime},
};

// --- The kind. A file in memory holds the text, and Descriptor::number is its place in `files`. --

// Writes the present text into the file.
static long refresh(int descriptor) {
  const int id = descriptors[descriptor].process;
  if (id != 0 && !exists(id)) return -ESRCH;
  const Description process = id != 0 ? describe(id) : (Description){0};
  Text text = {0};
  const struct iovec bytes = files[descriptors[descriptor].number].write(&text, &process);
  KERNEL(ftruncate, descriptor, 0);
  KERNEL(pwritev, descriptor, &bytes, 1, 0);
  return 0;
}

// A monitor may keep the file open, and read it from its start again and again.
static long read_from(int descriptor, long offset) {
  const long error = offset == 0 ? refresh(descriptor) : 0;
  return error != 0 ? error : pass_to_kernel();
}

static long read_text(int descriptor, const struct iovec* parts, int count) {
  return read_from(descriptor, KERNEL(lseek, descriptor, 0, SEEK_CUR));
}

static long read_text_at(int descriptor, struct iovec room, long offset) {
  return read_from(descriptor, offset);
}

static long write_text(int descriptor, const struct iovec* parts, int count) { return -EBADF; }

static long write_text_at(int descriptor, const struct iovec* parts, int count, long offset) {
  return -EBADF;
}

static void stat_text(int descriptor, struct stat* status) {
  status->st_mode = S_IFREG | 0444;
  status->st_size = status->st_blocks = 0;
}

static const Kind process_file = {
    .read = read_text,
    .write = write_text,
    .read_at = read_text_at,
    .write_at = write_text_at,
    .stat = stat_text,
    .is_file = true,
};

static long open_text(int number, int process, int flags) {
  if (flags & O_DIRECTORY) return -ENOTDIR;
  const long file =
      adopt(KERNEL(memfd_create, "proc", flags & O_CLOEXEC ? MFD_CLOEXEC : 0), &process_file);
  if (file < 0) return file;
  descriptors[file].number = number;
  descriptors[file].process = process;
  refresh((int)file);  // Calls such as preadv() and sendfile() reach the kernel directly.
  return file;
}

long open_process_file(const Path* path, int flags) {
  const char* rest;
  const int process = process_in_path(path->guest.chars, &rest);
  const char* const name = process != 0 ? rest : path->guest.chars;
  // A program without a network has no folder /proc, and no more of it than runtimes insist on.
  if (!simulator.is_confined && compare(name, "/proc/stat") == 0) return -ENOENT;
  for (int number = 0; number < COUNT(files); ++number) {
    if (compare(name, files[number].path) == 0) return open_text(number, process, flags);
  }
  return -ENOENT;
}
