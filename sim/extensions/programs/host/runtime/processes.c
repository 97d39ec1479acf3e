// fork() without exec(), as Redis uses it for snapshots and nginx for workers. Each process of a
// server is a real one with its own copy of the host. They take turns: only one runs, and only that
// one talks to the simulator.
#include <linux/futex.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

typedef struct {
  int id;  // as the guest sees it; 0 for a free slot
  int parent;
  bool is_alive;
  int status;
  int has_turn;  // a futex
  // While it waits for its turn:
  Nanoseconds deadline;
  bool watches;  // something other than time or a signal can wake one of its threads
  uint64_t signals;
  long long failed_from;  // see ControlAnswer
} Process;

Shared shared;
bool has_made_call;

static struct __attribute__((aligned(page_size))) {
  Process processes[128];  // the first is the one that the simulator has started
  int count;               // the slots that were ever used; 0 before the first fork
  int forks;
  struct ControlAnswer answer;
  Nanoseconds time;
} family;
static Process* const first = family.processes;
static Process* self = family.processes;

void start_processes(void) {
  const int rights = PROT_READ | PROT_WRITE, flags = MAP_SHARED | MAP_ANONYMOUS | MAP_FIXED;
  if (simulator.is_server && (KERNEL(mmap, &shared, sizeof shared, rights, flags, -1, 0) < 0 ||
                              KERNEL(mmap, &family, sizeof family, rights, flags, -1, 0) < 0))
    refuse("the host gets no shared memory", "");
}

// --- Turns ---------------------------------------------------------------------------------------

static void report_wait(Nanoseconds deadline, long busy_calls) {
  ask((struct ControlQuestion){.what = deadline == never ? control_no_deadline : deadline,
                               .number = busy_calls});
  if (now < simulator.monotonic) now = simulator.monotonic;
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
  has_made_call = false;
  for (Thread* each = threads; each < threads + thread_count; ++each) {
    if (!waits_on_shared_futex(each) || *each->futex == (int)each->registers[REG_RDX]) continue;
    each->state = runnable;
    each->registers[REG_RAX] = 0;
  }
  for (Process* each = first; each < first + family.count && !keeps_zombies(); ++each) {
    if (each->parent == guest_pid && !each->is_alive) *each = (Process){0};
  }
  for (; self->signals != 0 && self->is_alive; self->signals &= self->signals - 1)
    send_signal(NULL, __builtin_ctzll(self->signals) + 1);
}

void await_turn(Nanoseconds deadline, long busy_calls) {
  if (family.count == 0) return report_wait(deadline, busy_calls);
  if (has_made_call) wake_watchers();
  self->deadline = deadline;
  self->watches = is_held_up();
  for (const Thread* each = threads; each < threads + thread_count; ++each)
    self->watches |= each->state == polling || waits_on_shared_futex(each);
  pass_turn(busy_calls);
  take_turn();
}

// --- Beginning and ending ------------------------------------------------------------------------

long refuse_process(void) {
  if (simulator.is_server)
    refuse("it starts another program; a server may call fork, but not exec", "");
  refuse("it starts a process; a script must end with a line such as: exec python3 node.py", "");
}

// Every process is a real child of the simulator, which can thus wait for them all.
long fork_guest(long flags, int* child_id) {
  if (!simulator.is_server || (flags & (CLONE_VM | CLONE_FILES))) refuse_process();
  if (family.count == 0) first[family.count++] = (Process){.id = guest_pid, .is_alive = true};
  Process* child = first + 1;
  while (child < first + family.count && child->id != 0) ++child;
  if (child == first + COUNT(family.processes)) return -EAGAIN;
  family.count += child == first + family.count;
  enum { ids_of_process = 2000, max_ids = 100000 };
  *child = (Process){.id = first->id + (family.forks++ % max_ids + 1) * ids_of_process,
                     .parent = guest_pid,
                     .is_alive = true,
                     .deadline = now};
  for (int each = 0; each < descriptor_count; ++each) hold_socket(each);
  flush_output();
  const uint64_t seed = draw_for_schedule();
  const long process = KERNEL(clone, CLONE_PARENT | SIGCHLD);
  if (process < 0) refuse("the machine cannot start another process; use fewer --jobs", "");
  if (process > 0) return child->id;

  self = child;
  for (Thread* each = threads; each < threads + thread_count; ++each) {
    if (each != current) *each = (Thread){.vectors = each->vectors};
  }
  start_machine(seed);
  current->id = guest_pid = self->id;
  current->pending = 0;
  if (flags & CLONE_CHILD_SETTID) *child_id = guest_pid;
  forget_timers();
  watch_for_spins();
  take_turn();
  return 0;
}

long do_fork(void) { return fork_guest(0, NULL); }
long do_getppid(void) { return self->parent == 0 ? 1 : self->parent; }

long signal_process(int id, int signal) {
  for (Process* each = first; each < first + family.count; ++each) {
    if (id == 0 || each->id != id) continue;
    if (signal != 0) each->signals |= (uint64_t)1 << (signal - 1);
    each->deadline = now;
    return 0;
  }
  return -ESRCH;
}

// The others must see the end of this process's pipes in their next turn.
static void close_descriptors(void) {
  enum { close_range = 436 };
  for (int each = 0; each < descriptor_count; ++each) release_socket(each);
  const bool has_range = system_call(close_range, output_descriptor + 1, ~0U, 0, 0, 0, 0) == 0;
  for (int each = 0; each < (has_range ? control_descriptor : max_descriptors); ++each) {
    if (each < control_descriptor || each > output_descriptor) KERNEL(close, each);
  }
}

// The simulator watches the first process. If that has only started a daemon, it stays, and ends as
// the last one does.
int end_process(int status) {
  if (family.count == 0 || (self == first && status != 0)) return status;
  close_descriptors();
  self->is_alive = false;
  self->status = first->status = status;
  for (Process* each = first; each < first + family.count; ++each) {
    if (each->parent == guest_pid) each->parent = 0;
    if (each != first && !each->is_alive && each->parent == 0) each->id = 0;
  }
  signal_process(self->parent, SIGCHLD);
  wake_watchers();
  next_process() == NULL ? give_turn(first) : pass_turn(0);
  if (self != first) KERNEL(exit_group, 0);
  take_turn();
  return first->status;
}

long do_waitid(void) {
  if (family.count > 0) refuse("it makes the system call ", "waitid");
  return -ECHILD;
}

long do_wait4(int id, int* status, int options, struct rusage* usage) {
  bool exists = false;
  for (Process* each = first; each < first + family.count; ++each) {
    if (each->parent != guest_pid || (id > 0 && each->id != id)) continue;
    exists = true;
    if (each->is_alive) continue;
    if (status != NULL) *status = each->status;
    if (usage != NULL) *usage = (struct rusage){0};
    id = each->id;
    *each = (Process){0};
    return id;
  }
  return !exists ? -ECHILD : options & WNOHANG ? 0 : poll_for(never, 0);
}
