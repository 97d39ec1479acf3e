// Picks the thread that goes on, and lets virtual time pass when none can.
#include "sim/extensions/programs/host/runtime/files.h"

Thread threads[max_threads];
int thread_count;
Thread* current;
bool is_go;
bool has_changed;

// The guest serves sleeps of this length by itself: its clock runs ahead, and no event is needed.
static const Nanoseconds short_sleep = 200000;
// Calls take time, so that a loop that polls ends. After so many, the guest counts as busy.
enum { cost_of_call = 100, cost_of_busy_call = 50000, calls_until_busy = 20000 };
enum { calls_per_switch = 4, max_free_readings = 64, free_polls = 64, longest_idle_poll_ms = 8 };

static uint64_t choices;
static Nanoseconds woke;  // the guest's time when it last heard from the simulator
static long busy_calls;   // since all threads last waited
static long long stall, calls_until_stall;
static bool is_retry;

uint64_t draw_for_schedule(void) { return next_random(&choices); }

void start_scheduler(uint64_t seed) {
  choices = seed;
  woke = now;
  current = new_thread();
}

void reseed_scheduler(uint64_t seed) { choices = seed; }

long wait_until(State state, Nanoseconds deadline, long result) {
  current->state = state;
  current->deadline = deadline;
  current->is_on_wall_clock = false;
  return result;
}

// A thread that polls in a busy loop would take very long to pass a second. Its polls therefore
// wait for 1, 2, ... milliseconds. The first are free, because event loops poll between tasks.
long poll_for(Nanoseconds timeout, long result) {
  if (is_retry) return current->deadline <= now ? result : still_waiting;
  if (timeout > 0) {
    current->idle_polls = 0;
    return wait_until(polling, deadline_after(timeout), still_waiting);
  }
  const int excess = ++current->idle_polls - free_polls;
  if (excess <= 0) return result;
  const int wait = excess < longest_idle_poll_ms ? excess : longest_idle_poll_ms;
  return wait_until(polling, now + wait * millisecond, still_waiting);
}

static void retry(Thread* thread) {
  Thread* const caller = current;
  current = thread;
  is_retry = true;
  const long result = perform_call();
  is_retry = false;
  current = caller;
  if (result == still_waiting) return;
  thread->registers[REG_RAX] = result;
  if (thread->state == polling) thread->state = runnable;
}

bool is_held_up(void) {
  for (const Thread* each = threads; each < threads + thread_count; ++each) {
    if (each->is_stalled || each->state == on_disk) return true;
  }
  return false;
}

// --- Go's monitor --------------------------------------------------------------------------------
// The second thread of a Go program naps for 20 us around every event, and would cause half of the
// cost. Its task is to take processors from threads that block or compute, so it sleeps otherwise.

static const Nanoseconds shortest_nap = 20000, longest_nap = 10000000;  // Go's own

static bool needs_monitor(void) {
  for (const Thread* each = threads; each < threads + thread_count; ++each) {
    if (each->state == spinning || (each->state == polling && each->call == SYS_read)) return true;
  }
  return is_held_up() || busy_calls >= calls_until_busy;
}

static void manage_monitor(void) {
  static bool is_put_to_sleep;
  static Nanoseconds needed_since;
  if (current->state == on_disk) needed_since = now;
  Thread* const monitor = &threads[1];
  if (!is_go || monitor->state != sleeping || monitor->call != SYS_nanosleep) return;
  if (current == monitor) {
    is_put_to_sleep = !needs_monitor();
    if (is_put_to_sleep) monitor->deadline = now + second;
    // A server syncs all the time. The monitor has done its work soon after a sync has begun.
    if (simulator.is_server && !is_put_to_sleep) {
      const Nanoseconds nap = now - needed_since < 3 * shortest_nap ? 0 : longest_nap;
      if (monitor->deadline < now + nap) monitor->deadline = now + nap;
    }
  } else if ((is_put_to_sleep && needs_monitor()) ||
             (simulator.is_server && current->state == on_disk)) {
    needed_since = now;
    monitor->state = runnable;
  }
}

// --- Busy waiting --------------------------------------------------------------------------------

static bool reads_clock(long call) {
  return call == SYS_clock_gettime || call == SYS_gettimeofday || call == SYS_time ||
         call == SYS_times;
}

// Whether the current thread's call has found nothing, and has not asked to wait for a millisecond.
static bool is_fruitless(void) {
  if (current->state == runnable)
    return reads_clock(current->call) || current->registers[REG_RAX] <= 0;
  const bool is_slowed_by_host = current->state == polling && current->idle_polls > free_polls;
  return is_slowed_by_host || current->deadline - now < millisecond;
}

static void report_busy_waiting(void) {
  Text sentence = {0};
  append(&sentence, "a thread spins on ");
  append(&sentence, current->state == spinning ? "memory" : name_of_call(current->polled_call));
  append(&sentence,
         ", which makes runs slow: Ballast skips the time in which a program blocks or sleeps, "
         "but must execute a busy loop");
  warn("busy_waiting", sentence.chars);
}

// A thread waits busily while it makes more fruitless calls in a row than an event loop would.
static bool waits_busily(void) {
  if (current->state == spinning) return true;
  current->fruitless_calls = is_fruitless() ? current->fruitless_calls + 1 : 0;
  if (current->fruitless_calls == free_polls || !reads_clock(current->call))
    current->polled_call = current->call;
  return current->fruitless_calls > free_polls;
}

// The run gets a note once a thread has spent a second more in busy waiting than otherwise.
// Runtimes spin briefly all the time, and for longer while a fault or the disk holds a thread with
// a lock.
static void watch_for_busy_waiting(void) {
  const Nanoseconds gap = now - current->last_call_at;
  current->last_call_at = now;
  const bool is_monitor_of_go = is_go && current == &threads[1];
  if (is_monitor_of_go || current->busy_waiting >= second) return;
  if (!waits_busily() || is_held_up()) {
    current->busy_waiting -= least_of(gap, current->busy_waiting);
    return;
  }
  // A longer gap between two calls is a pause of the node.
  current->busy_waiting += least_of(gap, 2 * longest_idle_poll_ms * millisecond);
  if (current->busy_waiting >= second) report_busy_waiting();
}

// --- The simulator -------------------------------------------------------------------------------

static void follow_disk(void) {
  for (Thread* each = threads; each < threads + thread_count; ++each) {
    if (each->state != on_disk) continue;
    const long outcome = outcome_of_sync(each->ticket);
    if (outcome == -EIO) each->registers[REG_RAX] = outcome;
    if (outcome != still_waiting) each->state = runnable;
  }
  complete_aio();
}

static void follow_stall(void) {
  if (simulator.stall == stall) return;
  stall = simulator.stall;
  calls_until_stall = stall == 0 ? 0 : simulator.stall_call;
  for (Thread* each = threads; each < threads + thread_count; ++each) each->is_stalled = false;
}

// Takes in what has happened while the simulator or another process had the turn.
static void catch_up(void) {
  follow_wall_clock();
  has_changed = true;
  follow_disk();
  follow_stall();
}

static void await_simulator(Nanoseconds deadline) {
  await_turn(deadline, busy_calls);
  woke = now;
  catch_up();
}

// --- Picking -------------------------------------------------------------------------------------

// Ends the waits that are over. Returns the earliest deadline of the others.
static Nanoseconds end_waits(void) {
  static Nanoseconds last_look;
  Nanoseconds earliest = ring_timers();
  const bool changed = has_changed || next_timerfd_after(last_look) <= now;
  has_changed = false;
  last_look = now;
  for (Thread* each = threads; each < threads + thread_count; ++each) {
    if (each->state <= runnable) continue;
    if (each->state == polling && (changed || each->deadline <= now)) retry(each);
    if (each->state == polling || each->deadline > now) {
      if (each->state > runnable && each->deadline < earliest) earliest = each->deadline;
    } else {
      each->state = runnable;
    }
  }
  return least_of(earliest, next_timerfd_after(now));
}

static Thread* pick_runnable(void) {
  uint64_t count = 0;
  for (Thread* each = threads; each < threads + thread_count; ++each) {
    count += each->state == runnable && !each->is_stalled;
  }
  if (count == 0) return NULL;
  uint64_t skipped = draw_for_schedule() % count;
  Thread* each = threads;
  while (each->state != runnable || each->is_stalled || skipped-- > 0) ++each;
  return each;
}

// Python's print() writes a text and its newline one after the other. A switch between the two
// would mix the lines of two processes or threads far more often than on Linux, and patterns would
// miss them. So a process gets some calls in which to finish its line.
static int calls_left_for_line;

void note_written_text(const struct iovec* parts, int count) {
  enum { calls_per_line = 64 };
  static bool is_line_open;
  for (const struct iovec* part = parts; part < parts + count; ++part) {
    if (part->iov_len == 0) continue;
    if (!is_line_open && (has_forked() || simulator.is_server))
      calls_left_for_line = calls_per_line;
    is_line_open = ((const char*)part->iov_base)[part->iov_len - 1] != '\n';
    if (!is_line_open) calls_left_for_line = 0;
  }
}

static bool is_finishing_line(void) { return calls_left_for_line > 0 && --calls_left_for_line > 0; }

void switch_process_before_call(void) {
  if (!has_forked() || is_finishing_line()) return;
  if (draw_for_schedule() % calls_per_switch == 0 && preempt_process()) catch_up();
}

Thread* schedule(void) {
  watch_for_busy_waiting();
  now += ++busy_calls < calls_until_busy ? cost_of_call : cost_of_busy_call;
  charge_time(current);
  follow_stall();
  if (current->state == runnable && calls_until_stall > 0 && --calls_until_stall == 0) {
    current->is_stalled = true;
  }
  manage_monitor();
  const bool goes_on = current->state == runnable && !current->is_stalled;
  if (goes_on && (is_finishing_line() || draw_for_schedule() % calls_per_switch != 0))
    return current;
  if (now > woke + longest_turn) {
    await_simulator(now);
  } else if (goes_on && preempt_process()) {
    catch_up();
  }
  for (;;) {
    charge_time(NULL);
    const Nanoseconds earliest = end_waits();
    Thread* const next = pick_runnable();
    if (next != NULL) return next;
    if (has_changed) continue;
    if (earliest <= woke + short_sleep && !is_other_process_due()) {
      now = earliest;
    } else {
      busy_calls = 0;
      await_simulator(earliest);
    }
  }
}

// The kernel notes the size of the saved state in the bytes that the CPU leaves to software.
size_t vector_size(const ucontext_t* context) {
  const uint32_t* words = (const uint32_t*)context->uc_mcontext.fpregs;
  return words[116] == FP_XSTATE_MAGIC1 ? words[117] : sizeof *context->uc_mcontext.fpregs;
}

void resume(ucontext_t* context, Thread* thread) {
  if (thread != current) {
    const size_t size = vector_size(context);
    memcpy(current->vectors, context->uc_mcontext.fpregs, size);
    memcpy(context->uc_mcontext.fpregs, thread->vectors, size);
    __asm__ volatile("rdfsbase %0; wrfsbase %1"
                     : "=&r"(current->thread_pointer)
                     : "r"(thread->thread_pointer));
    current = thread;
    CLOCK_PAGE->free_readings = -1;
  }
  if (CLOCK_PAGE->free_readings < 0) {
    CLOCK_PAGE->free_readings = (long)(draw_for_schedule() % max_free_readings);
  }
  deliver_pending(context);
  memcpy(context->uc_mcontext.gregs, thread->registers, sizeof thread->registers);
  if (thread->pause != 0) follow_thread(context);  // it probably spins on
}
