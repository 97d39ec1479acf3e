// The processes of a server: its start script, its workers, and the programs that they run. Each
// is a real process with its own copy of the host. They take turns: only one runs, and only that
// one talks to the simulator. A turn may end after any call at which threads may switch, and
// before any call on the node's own files.
#include <linux/futex.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

typedef struct {
  int id;  // as the guest sees it; 0 for a free slot
  int parent, group, session;
  bool holds_parent;  // from vfork until it calls exec or ends
  bool is_alive;
  bool is_detached;  // See runner_detach.
  bool is_shell, is_tee;
  bool has_listened;      // So has a child of it that has failed.
  bool was_told_to_end;   // Another process has sent it SIGTERM or the like.
  bool is_below_program;  // Another program than a shell has started it, and may start it again.
  int status;
  Nanoseconds started_at;
  int parent_thread, parent_death_signal;
  int has_turn;  // a futex
  // While it waits for its turn:
  Nanoseconds deadline;
  bool watches;  // something other than time or a signal can wake one of its threads
  uint64_t signals;
  SignalCause causes[NSIG];
  long long failed_from;  // see ControlAnswer
} Process;

Shared shared;
bool has_made_call;

static struct __attribute__((aligned(page_size))) {
  Process processes[max_processes];  // the first is the one that the simulator has started
  int count;                         // the slots that were ever used
  int forks;
  bool is_terminated;
  int crash;  // The server has crashed with this status, so the first process must end too.
  struct ControlAnswer answer;
  Nanoseconds time;
} family;
static Process* const first = family.processes;
static Process* self = family.processes;

void share_among_processes(void* object, size_t size) {
  const int rights = PROT_READ | PROT_WRITE, flags = MAP_SHARED | MAP_ANONYMOUS | MAP_FIXED;
  if (simulator.is_confined && KERNEL(mmap, object, size, rights, flags, -1, 0) < 0)
    refuse("the host gets no shared memory", "");
}

void start_processes(void) {
  share_among_processes(&shared, sizeof shared);
  share_among_processes(&family, sizeof family);
  first[family.count++] = (Process){.id = guest_pid,
                                    .group = guest_pid,
                                    .session = guest_pid,
                                    .is_alive = true,
                                    .started_at = now};
}

// Init reaps an orphan at once.
static bool exists(const Process* process) { return process->is_alive || process->parent != 0; }

// Returns null if there is no such process. The id 0 stands for the caller.
static Process* find_process(int id) {
  if (id == 0) return self;
  for (Process* each = first; each < first + family.count; ++each) {
    if (each->id == id && exists(each)) return each;
  }
  return NULL;
}

static int parent_of(const Process* process) {
  return process->parent == 0 ? init_id : process->parent;
}

static ProcessEntry entry_of(const Process* process) {
  if (process == NULL || !exists(process)) return (ProcessEntry){0};
  return (ProcessEntry){.id = process->id,
                        .slot = (int)(process - first),
                        .parent = parent_of(process),
                        .group = process->group,
                        .session = process->session,
                        .is_zombie = !process->is_alive,
                        .status = process->is_alive ? 0 : process->status,
                        .started_at = process->started_at};
}

ProcessEntry entry_of_process(int id) { return entry_of(id > 0 ? find_process(id) : NULL); }
ProcessEntry entry_in_slot(int slot) { return entry_of(first + slot); }

// --- Turns ---------------------------------------------------------------------------------------

// Every process gets the signal, as under systemd, so it also reaches a server behind a script. As
// in Docker, only the first process of an image gets it, which may be an init that passes it on.
static void terminate_family(void) {
  family.is_terminated = true;
  const SignalCause from_init = {SI_USER, init_id, 0};
  if (family.forks == 0) return send_signal_for(from_init, NULL, SIGTERM);
  for (Process* each = first; each < first + family.count; ++each) {
    if (each->is_alive && (each == first || !has_image))
      signal_process(each->id, SIGTERM, from_init);
  }
}

static void report_wait(Nanoseconds deadline, long busy_calls) {
  const Nanoseconds wall_offset = CLOCK_PAGE->wall_offset;
  ask((struct ControlQuestion){.what = deadline == never ? control_no_deadline : deadline,
                               .number = busy_calls});
  if (now < simulator.monotonic) now = simulator.monotonic;
  // After a jump of the wall clock, each process must work out its deadline anew.
  for (Process* each = first; each < first + family.count; ++each) {
    if (simulator.wall - simulator.monotonic != wall_offset) each->deadline = now;
  }
  if (simulator.is_terminated && !family.is_terminated) terminate_family();
}

static void wake_watchers(void) {
  for (Process* each = first; each < first + family.count; ++each) {
    if (each->watches && each->deadline > now) each->deadline = now;
  }
}

// The next process in the round that is due, or else the one with the earliest deadline. Null if
// none is alive.
static Process* next_process(void) {
  Process* best = NULL;
  for (int i = 1; i <= family.count && (best == NULL || best->deadline > now); ++i) {
    Process* const each = first + (self - first + i) % family.count;
    if (each->is_alive && (best == NULL || each->deadline < best->deadline)) best = each;
  }
  return best;
}

static void give_turn(Process* next) {
  flush_output();
  publish_process((int)(self - first));
  family.answer = simulator;
  family.time = now;
  __atomic_store_n(&next->has_turn, 1, __ATOMIC_RELEASE);
  if (next != self) KERNEL(futex, &next->has_turn, FUTEX_WAKE, 1);
}

static void pass_turn(long busy_calls) {
  const Nanoseconds earliest = next_process()->deadline;
  if (earliest > now || now > simulator.monotonic + longest_turn) {
    report_wait(earliest > now ? earliest : now, busy_calls);
    wake_watchers();
    for (Process* each = first; each < first + family.count; ++each) {
      if (each->failed_from == 0) each->failed_from = simulator.failed_from;
    }
  }
  give_turn(next_process());
}

static bool waits_on_shared_futex(const Thread* thread) {
  return thread->state == on_futex && (thread->registers[REG_RSI] & FUTEX_PRIVATE_FLAG) == 0;
}

static void take_turn(void) {
  while (__atomic_exchange_n(&self->has_turn, 0, __ATOMIC_ACQUIRE) == 0)
    KERNEL(futex, &self->has_turn, FUTEX_WAIT, 0);
  simulator = family.answer;
  simulator.failed_from = self->failed_from;
  self->failed_from = 0;
  now = family.time;
  if (family.crash != 0 && self->is_alive) die(family.crash);
  has_made_call = false;
  for (Thread* each = threads; each < threads + thread_count; ++each) {
    if (each->state == on_vfork) {
      const Process* const child = find_process((int)each->registers[REG_RAX]);
      if (child == NULL || !child->holds_parent) each->state = runnable;
    }
    if (!waits_on_shared_futex(each) || *each->futex == (int)each->registers[REG_RDX]) continue;
    each->state = runnable;
    each->registers[REG_RAX] = 0;
  }
  for (Process* each = first; each < first + family.count && !keeps_zombies(); ++each) {
    if (each->parent == guest_pid && !each->is_alive) *each = (Process){0};
  }
  for (; self->signals != 0 && self->is_alive; self->signals &= self->signals - 1) {
    const int signal = __builtin_ctzll(self->signals) + 1;
    send_signal_for(self->causes[signal], NULL, signal);
  }
}

void await_turn(Nanoseconds deadline, long busy_calls) {
  if (family.forks == 0) return report_wait(deadline, busy_calls);
  if (has_made_call) wake_watchers();
  self->deadline = deadline;
  self->watches = is_held_up() || has_aio_on_disk();
  for (const Thread* each = threads; each < threads + thread_count; ++each)
    self->watches |= each->state == polling || waits_on_shared_futex(each);
  pass_turn(busy_calls);
  take_turn();
}

bool has_forked(void) { return family.forks > 0; }

void forget_other_processes(void) {
  family.forks = 0;
  for (Process* each = first; each < first + family.count; ++each) {
    each->deadline = never;
    each->watches = false;
  }
}

bool is_other_process_due(void) {
  for (const Process* each = first; each < first + family.count; ++each) {
    if (each != self && each->is_alive && each->deadline <= now) return true;
  }
  return false;
}

// Only a process itself can tell whether a pipe or a lock has ended its wait. So one that watches
// gets the turn too, and hands it on if it has nothing to do.
static bool may_go_on(const Process* process) {
  return process == self || (process->is_alive && (process->deadline <= now || process->watches));
}

bool preempt_process(void) {
  uint64_t count = 0;
  for (const Process* each = first; each < first + family.count; ++each) count += may_go_on(each);
  if (count == 1) return false;
  uint64_t skipped = draw_for_schedule() % count;
  Process* next = first;
  while (!may_go_on(next) || skipped-- > 0) ++next;
  if (next == self) return false;
  self->deadline = now;
  give_turn(next);
  take_turn();
  has_made_call = true;  // The other watchers have yet to see what this process did before.
  return true;
}

// --- Beginning and ending ------------------------------------------------------------------------

long refuse_process(void) {
  refuse("it starts a process; a script must end with a line such as: exec python3 node.py", "");
}

// Every process is a real child of the simulator, which can thus wait for them all. The child of
// vfork gets a copy of the memory, as POSIX allows. A `stack` of 0 stands for the caller's.
long fork_guest(long flags, long stack, int* child_id) {
  if (!simulator.is_confined) refuse_process();
  if ((flags & CLONE_FILES) || (flags & (CLONE_VM | CLONE_VFORK)) == CLONE_VM)
    refuse("it starts a process that shares its memory or its descriptors", "");
  if (flags & (CLONE_NEWNS | CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNET)) return -EPERM;
  Process* child = first + 1;
  while (child < first + family.count && child->id != 0) ++child;
  if (child == first + COUNT(family.processes)) {
    warn("process_limit",
         "a node has reached its limit of 128 processes, so it could not start another");
    return -EAGAIN;
  }
  family.count += child == first + family.count;
  enum { ids_of_process = 2000, max_ids = 100000 };
  *child = (Process){.id = first->id + (family.forks++ % max_ids + 1) * ids_of_process,
                     .parent = guest_pid,
                     .parent_thread = current->id,
                     .group = self->group,
                     .session = self->session,
                     .holds_parent = flags & CLONE_VFORK,
                     .is_alive = true,
                     .is_detached = self->is_detached,
                     .is_shell = self->is_shell,
                     .is_below_program = self->is_below_program || !self->is_shell,
                     .started_at = now,
                     .deadline = now};
  publish_child((int)(child - first));
  hand_down_working_folder((int)(child - first));
  for (int each = 0; each < descriptor_count; ++each) hold(each);
  inherit_segments();
  flush_output();
  const uint64_t seed = draw_for_schedule();
  const long process = KERNEL(clone, CLONE_PARENT | SIGCHLD);
  if (process < 0) refuse("the machine cannot start another process; use fewer --jobs", "");
  if (process > 0) return flags & CLONE_VFORK ? wait_until(on_vfork, never, child->id) : child->id;

  self = child;
  take_working_folder((int)(self - first));
  for (Thread* each = threads; each < threads + thread_count; ++each) {
    if (each != current) *each = (Thread){.vectors = each->vectors};
  }
  start_machine(seed);
  reseed_scheduler(~seed);
  current->id = guest_pid = self->id;
  forget_pending_signals();
  if (flags & CLONE_CHILD_SETTID) *child_id = guest_pid;
  if (stack != 0) current->registers[REG_RSP] = stack;
  forget_timers(/*keeps_alarm=*/false);
  forget_aio();
  watch_for_spins();
  take_turn();
  return 0;
}

long do_fork(void) { return fork_guest(0, 0, NULL); }
long do_vfork(void) { return fork_guest(CLONE_VFORK, 0, NULL); }

void release_parent(void) {
  if (self->holds_parent) signal_process(self->parent, 0, (SignalCause){0});
  self->holds_parent = false;
}

long detach_from_server(void) {
  release_parent();
  self->is_detached = true;
  self->parent = 0;
  return do_setsid();
}

static bool is_server_alive(void) {
  for (const Process* each = first; each < first + family.count; ++each) {
    if (each->is_alive && !each->is_detached) return true;
  }
  return false;
}

int* parent_death_signal(void) { return &self->parent_death_signal; }

void signal_children_of_thread(void) {
  for (const Process* each = first; each < first + family.count; ++each) {
    if (each->parent == guest_pid && each->parent_thread == current->id &&
        each->parent_death_signal != 0)
      do_kill(each->id, each->parent_death_signal);
  }
}

static SignalCause end_of(int child, int status) {
  return WIFEXITED(status) ? (SignalCause){CLD_EXITED, child, WEXITSTATUS(status)}
                           : (SignalCause){CLD_KILLED, child, WTERMSIG(status)};
}

void note_listening(void) { self->has_listened = true; }

const char* last_name_of(const char* path) {
  const char* name = path + length_of(path);
  while (name > path && name[-1] != '/') --name;
  return name;
}

// An init of containers counts as a shell, because it starts nothing again either.
void note_program(const char* path, char** arguments) {
  static const char* const shells[] = {"sh",  "ash",  "dash",        "bash",     "ksh",
                                       "zsh", "tini", "tini-static", "dumb-init"};
  const char* name = last_name_of(path);
  while (compare(name, "busybox") == 0 && *arguments != NULL) name = last_name_of(*arguments++);
  self->is_shell = false;
  for (size_t i = 0; i < COUNT(shells); ++i) self->is_shell |= compare(name, shells[i]) == 0;
  self->is_tee = compare(name, "tee") == 0;
}

bool is_tee(void) { return self->is_tee; }

// A process crashes by one of the signals of a bug. One that has listened also does so by an exit
// code that nobody has asked for, as after a panic or an uncaught exception.
static bool is_crash(int status) {
  if (!WIFSIGNALED(status)) return status != 0 && self->has_listened && !self->was_told_to_end;
  const int signal = WTERMSIG(status);
  return signal == SIGSEGV || signal == SIGABRT || signal == SIGBUS || signal == SIGILL ||
         signal == SIGFPE || signal == SIGTRAP || signal == SIGSYS;
}

// The server is what only scripts have started, and a daemon that has left its parent. Any other
// process is left to its parent, which may replace it, or else fails in its place.
static bool is_crash_of_server(int status) {
  if (!simulator.is_server || self->is_detached || !is_crash(status)) return false;
  if (!self->is_below_program || self->parent == 0) return true;
  Process* const parent = find_process(self->parent);
  if (parent != NULL) parent->has_listened |= self->has_listened;
  return false;
}

// The simulator watches the first process. If that has only started a daemon, it stays, and ends as
// the last one does. So it does after SIGTERM, which ends a script before its server. As in Docker,
// an image's server cannot become a daemon.
int end_process(int status) {
  if (family.forks == 0 || family.crash != 0) return status;
  if (self == first && (status != 0 || has_image) && !family.is_terminated) return status;
  if (is_crash_of_server(status)) {
    if (self == first) return status;
    first->status = family.crash = status;
    give_turn(first);
    KERNEL(exit_group, 0);
  }
  do_close_range(0, ~0U, 0);  // The others must see the end of its pipes in their next turn.
  detach_segments();
  release_parent();
  self->is_alive = false;
  self->status = status;
  if (!self->is_detached) first->status = status;
  for (Process* each = first; each < first + family.count; ++each) {
    if (each->parent == guest_pid && each->parent_death_signal != 0)
      do_kill(each->id, each->parent_death_signal);
    if (each->parent == guest_pid) each->parent = 0;
    if (each != first && !each->is_alive && each->parent == 0) each->id = 0;
  }
  signal_process(self->parent, SIGCHLD, end_of(guest_pid, status));
  wake_watchers();
  is_server_alive() ? pass_turn(0) : give_turn(first);
  if (self != first) KERNEL(exit_group, 0);
  take_turn();
  return first->status;
}

// --- Groups and signals --------------------------------------------------------------------------

long do_getppid(void) { return parent_of(self); }
long do_getpgrp(void) { return self->group; }
long do_getpgid(int id) { return find_process(id) == NULL ? -ESRCH : find_process(id)->group; }
long do_getsid(int id) { return find_process(id) == NULL ? -ESRCH : find_process(id)->session; }
long do_setsid(void) { return self->session = self->group = self->id; }

long do_setpgid(int id, int group) {
  Process* const process = find_process(id);
  if (process == NULL) return -ESRCH;
  process->group = group == 0 ? process->id : group;
  return 0;
}

long signal_process(int id, int signal, SignalCause cause) {
  if (id == init_id) return -EPERM;  // It belongs to root.
  Process* const process = find_process(id);
  if (id == 0 || process == NULL) return -ESRCH;
  const uint64_t bit = signal == 0 ? 0 : (uint64_t)1 << (signal - 1);
  if ((process->signals & bit) == 0) process->causes[signal] = cause;
  process->signals |= bit;
  process->was_told_to_end |= signal == SIGTERM || signal == SIGINT || signal == SIGQUIT;
  process->deadline = now;
  return 0;
}

// The caller comes last, because the signal may end it.
long signal_group(int group, int signal) {
  enum { all_others = 1 };
  if (group == 0) group = self->group;
  long result = -ESRCH;
  for (const Process* each = first; each < first + family.count; ++each) {
    if (each != self && each->is_alive && (each->group == group || group == all_others))
      result = do_kill(each->id, signal);
  }
  return self->group == group ? do_tgkill(guest_pid, 0, signal) : result;
}

long kill_session(int session) {
  for (const Process* each = first; each < first + family.count; ++each) {
    if (each->is_alive && each->session == session) do_kill(each->id, SIGKILL);
  }
  return 0;
}

// --- Waiting -------------------------------------------------------------------------------------

// Whether the first argument of wait4 selects this process.
static bool is_awaited(const Process* process, int id) {
  if (process->parent != guest_pid) return false;
  if (id > 0) return process->id == id;
  return id == -1 || process->group == (id == 0 ? self->group : -id);
}

long do_wait4(int id, int* status, int options, struct rusage* usage) {
  bool has_child = false;
  for (Process* each = first; each < first + family.count; ++each) {
    if (!is_awaited(each, id)) continue;
    has_child = true;
    if (each->is_alive) continue;
    if (status != NULL) *status = each->status;
    if (usage != NULL) *usage = (struct rusage){0};
    id = each->id;
    if ((options & WNOWAIT) == 0) *each = (Process){0};
    return id;
  }
  if (!has_child) return -ECHILD;
  return options & WNOHANG ? 0 : poll_for(never, 0);
}

long do_waitid(int type, int id, siginfo_t* info, int options, struct rusage* usage) {
  if (type > P_PGID) return -EINVAL;
  if ((options & WEXITED) == 0) refuse("it waits for a process to stop", "");
  int status = 0;
  const int awaited = type == P_ALL ? -1 : type == P_PID ? id : -id;
  const long child = do_wait4(awaited, &status, options, usage);
  if (child < 0) return child;
  if (info == NULL) return 0;
  *info = (siginfo_t){0};
  if (child == 0) return 0;
  info->si_signo = SIGCHLD;
  const SignalCause end = end_of((int)child, status);
  info->si_code = end.code;
  info->si_pid = end.process;
  info->si_uid = user_ids.real;
  info->si_status = (int)end.value;
  return 0;
}
