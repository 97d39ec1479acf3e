// Starts and ends threads, and lets them wait for each other.
#include <linux/futex.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

// Enough for AMX, the largest state of today's CPUs.
enum { vector_room = 3 * page_size };

static int started;  // The threads of this program so far.

Thread* new_thread(void) {
  Thread* thread = threads;
  while (thread < threads + thread_count && thread->state != unused) ++thread;
  if (thread == threads + max_threads) refuse("it has more than 2048 threads", "");
  if (thread == threads + thread_count) ++thread_count;
  char* vectors = thread->vectors;
  if (vectors == NULL) {
    vectors =
        (char*)do_mmap(0, vector_room, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  }
  *thread = (Thread){.state = runnable,
                     .id = guest_pid + started++,
                     .vectors = vectors,
                     .signal_stack.ss_flags = SS_DISABLE};
  return thread;
}

void reset_threads(void) {
  const Thread caller = *current;
  memset(threads, 0, thread_count * sizeof *threads);
  thread_count = started = 0;
  current = new_thread();
  current->call = caller.call;
  current->mask = caller.mask;
  current->pending = caller.pending;
  current->registers[REG_CSGSFS] = caller.registers[REG_CSGSFS];
  // The ABI prescribes these modes of the floating-point units for the start of a program.
  call_context->uc_mcontext.fpregs->cwd = 0x37f;
  call_context->uc_mcontext.fpregs->mxcsr = 0x1f80;
  __asm__ volatile("wrfsbase %0" : : "r"(0L));
}

void describe_thread(const Thread* thread, Text* text) {
  append(text, "thread ");
  append_number(text, thread->id - guest_pid + 1);
  if (thread->name[0] != 0) {
    append(text, " (");
    append(text, thread->name);
    append(text, ")");
  }
  if (thread->state == runnable && !thread->is_stalled) return;
  if (thread->state == spinning) return append(text, " spins");
  append(text, thread->is_stalled ? " is stalled after " : " waits in ");
  append(text, name_of_call(thread->call));
  if (!thread->is_stalled && thread->deadline != never) append(text, " with a timeout");
}

long do_clone(long flags, long stack, int* parent_id, int* child_id, uint64_t thread_pointer) {
  if ((flags & CLONE_THREAD) == 0) return fork_guest(flags, stack, child_id);
  Thread* const child = new_thread();
  memcpy(child->registers, current->registers, sizeof child->registers);
  memcpy(child->vectors, call_context->uc_mcontext.fpregs, vector_size(call_context));
  child->registers[REG_RAX] = 0;
  child->registers[REG_RSP] = stack;
  child->mask = current->mask;
  child->thread_pointer = thread_pointer;
  if ((flags & CLONE_SETTLS) == 0) __asm__("rdfsbase %0" : "=r"(child->thread_pointer));
  if (flags & CLONE_PARENT_SETTID) *parent_id = child->id;
  if (flags & CLONE_CHILD_SETTID) *child_id = child->id;
  if (flags & CLONE_CHILD_CLEARTID) child->cleared_at_exit = child_id;
  return child->id;
}

// The seed decides which of several waiting threads wake.
static long wake(const int* futex, int most) {
  long woken = 0;
  const int first = (int)(draw_for_schedule() % thread_count);
  for (int i = 0; i < thread_count && woken < most; ++i) {
    Thread* const each = &threads[(first + i) % thread_count];
    if (each->state != on_futex || each->futex != futex) continue;
    each->state = runnable;
    each->registers[REG_RAX] = 0;
    ++woken;
  }
  return woken;
}

long do_exit_group(int code) {
  die((code & 255) << 8);
  return 0;
}

long do_exit(int code) {
  if (current->cleared_at_exit != NULL) {
    *current->cleared_at_exit = 0;
    wake(current->cleared_at_exit, 1);
  }
  signal_children_of_thread();
  current->state = unused;
  for (int i = 0; i < thread_count; ++i) {
    if (threads[i].state != unused) return 0;
  }
  return do_exit_group(code);
}

// A futex may wake without a reason, so bit sets are ignored, and a requeue wakes all.
long do_futex(int* futex, int operation, int value, const struct timespec* timeout) {
  const int command = operation & FUTEX_CMD_MASK;
  if (command == FUTEX_WAKE) return wake(futex, value);
  if (command == FUTEX_WAKE_BITSET || command == FUTEX_REQUEUE || command == FUTEX_CMP_REQUEUE) {
    return wake(futex, max_threads);
  }
  if (command != FUTEX_WAIT && command != FUTEX_WAIT_BITSET) return -ENOSYS;
  if (*futex != value) return -EAGAIN;
  current->futex = futex;
  current->idle_polls = 0;
  if (command == FUTEX_WAIT)
    return wait_until(on_futex, deadline_after(span_of(timeout)), -ETIMEDOUT);
  return wait_until_reading(on_futex, timeout, operation & FUTEX_CLOCK_REALTIME, -ETIMEDOUT);
}

long do_sched_yield(void) { return wait_until(sleeping, now + 1000, 0); }

long do_gettid(void) { return current->id; }

long do_set_tid_address(int* cleared_at_exit) {
  current->cleared_at_exit = cleared_at_exit;
  return current->id;
}

long do_prctl(int option, unsigned long argument) {
  char* const name = (char*)argument;
  if (option == runner_detach) return detach_from_server();
  if (option == runner_open_stream) return open_command_output((int)argument);
  if (option == runner_kill_session) return kill_session((int)argument);
  if (option == runner_reseed) {
    reseed_machine(argument);
    reseed_scheduler(~argument);
  } else if (option == PR_SET_PDEATHSIG) {
    if (argument >= NSIG) return -EINVAL;
    *parent_death_signal() = (int)argument;
  } else if (option == PR_GET_PDEATHSIG) {
    *(int*)argument = *parent_death_signal();
  } else if (option == PR_GET_NAME) {
    memcpy(name, current->name, sizeof current->name);
  } else if (option == PR_SET_NAME) {
    const size_t length = length_of(name);
    memset(current->name, 0, sizeof current->name);
    memcpy(current->name, name, length < sizeof current->name ? length : sizeof current->name - 1);
  } else if (option == PR_SET_KEEPCAPS) {
    keep_capabilities(argument != 0);
  } else if (option == PR_CAPBSET_READ && has_image) {
    return is_in_bounding_set(argument);
  } else if (option != PR_SET_DUMPABLE && option != PR_SET_NO_NEW_PRIVS) {
    return -EINVAL;
  }
  return 0;
}
