// Reads the virtual clocks, sleeps, and keeps the timers that send signals.
#include "sim/extensions/programs/host/runtime/handlers.h"

static Nanoseconds charged_until;
static Nanoseconds computed;  // by all threads, also by those that have ended

void start_clocks(void) {
  charged_until = now = simulator.monotonic;
  CLOCK_PAGE->wall_offset = simulator.wall - simulator.monotonic;
}

// A span so long that sums could overflow counts as never.
Nanoseconds span_of(const struct timespec* span) {
  if (span == NULL || span->tv_sec > 4000000000) return never;
  return span->tv_sec < 0 ? 0 : span->tv_sec * second + span->tv_nsec;
}

Nanoseconds span_of_timeval(const struct timeval* span) {
  return span == NULL ? never : span_of(&(struct timespec){span->tv_sec, span->tv_usec * 1000});
}

struct timespec timespec_of(Nanoseconds span) {
  return span < 0 ? (struct timespec){0} : (struct timespec){span / second, span % second};
}

struct timeval timeval_of(Nanoseconds span) {
  const struct timespec exact = timespec_of(span);
  return (struct timeval){exact.tv_sec, exact.tv_nsec / 1000};
}

Nanoseconds deadline_after(Nanoseconds span) { return span == never ? never : now + span; }

static Nanoseconds deadline_at(const struct timespec* time, bool on_wall_clock) {
  const Nanoseconds reading = span_of(time);
  return reading == never ? never : reading - (on_wall_clock ? CLOCK_PAGE->wall_offset : 0);
}

long wait_until_reading(State state, const struct timespec* time, bool on_wall_clock, long result) {
  wait_until(state, deadline_at(time, on_wall_clock), result);
  current->is_on_wall_clock = on_wall_clock && current->deadline != never;
  return result;
}

// --- Reading -------------------------------------------------------------------------------------

void charge_time(Thread* thread) {
  if (thread != NULL) {
    thread->computed += now - charged_until;
    computed += now - charged_until;
  }
  charged_until = now;
}

// Linux numbers the clock of a process or a thread ~id << 3, with bit 2 set for a thread. The id 0
// stands for the caller.
static Nanoseconds read_cpu_clock(clockid_t clock) {
  charge_time(current);
  if (clock < 0 ? (clock & 4) == 0 : clock == CLOCK_PROCESS_CPUTIME_ID) return computed;
  for (const Thread* each = threads; each < threads + thread_count; ++each) {
    if (each->id == ~(clock >> 3)) return each->computed;
  }
  return current->computed;
}

static Nanoseconds read_clock(clockid_t clock) {
  if (is_cpu_clock(clock)) return read_cpu_clock(clock);
  return now + (is_wall_clock(clock) ? CLOCK_PAGE->wall_offset : 0);
}

long do_clock_gettime(clockid_t clock, struct timespec* time) {
  *time = timespec_of(read_clock(clock));
  return 0;
}

long do_clock_getres(clockid_t clock, struct timespec* resolution) {
  if (resolution != NULL) *resolution = timespec_of(1);
  return 0;
}

long do_gettimeofday(struct timeval* time, struct timezone* zone) {
  if (time != NULL) *time = timeval_of(read_clock(CLOCK_REALTIME));
  if (zone != NULL) *zone = (struct timezone){0};
  return 0;
}

long do_time(time_t* time) {
  const time_t seconds = read_clock(CLOCK_REALTIME) / second;
  if (time != NULL) *time = seconds;
  return seconds;
}

long do_times(struct tms* used) {
  if (used != NULL) *used = (struct tms){0};
  return now / (10 * millisecond);
}

// --- Sleeping ------------------------------------------------------------------------------------

long do_clock_nanosleep(clockid_t clock, int flags, const struct timespec* time,
                        struct timespec* left) {
  current->idle_polls = 0;
  if (flags & TIMER_ABSTIME) return wait_until_reading(sleeping, time, is_wall_clock(clock), 0);
  current->time_left = left;
  return wait_until(sleeping, deadline_after(span_of(time)), 0);
}

long do_nanosleep(const struct timespec* span, struct timespec* left) {
  return do_clock_nanosleep(CLOCK_MONOTONIC, 0, span, left);
}

// --- Timers --------------------------------------------------------------------------------------

typedef struct {
  bool exists, is_set, is_on_wall_clock;
  clockid_t clock;
  int signal;  // 0 for none
  int thread;  // 0 for the process
  long value;  // The signal carries this sigval.
  Nanoseconds due, interval;
} Timer;

// The first is the one of alarm() and setitimer().
static Timer timers[32] = {{.exists = true, .clock = CLOCK_MONOTONIC, .signal = SIGALRM}};
static int timer_count = 1;

Nanoseconds ring_timers(void) {
  Nanoseconds earliest = never;
  for (Timer* timer = timers; timer < timers + timer_count; ++timer) {
    if (timer->is_set && timer->due <= now) {
      timer->is_set = timer->interval > 0;
      timer->due = deadline_after(timer->interval);
      const SignalCause cause = {timer == timers ? SI_KERNEL : SI_TIMER, 0, timer->value};
      signal_thread(timer->thread, timer->signal, cause);
    }
    if (timer->is_set && timer->due < earliest) earliest = timer->due;
  }
  return earliest;
}

void follow_wall_clock(void) {
  const Nanoseconds jump = simulator.wall - simulator.monotonic - CLOCK_PAGE->wall_offset;
  if (jump == 0) return;
  CLOCK_PAGE->wall_offset += jump;
  for (Thread* each = threads; each < threads + thread_count; ++each) {
    if (each->state > runnable && each->is_on_wall_clock) each->deadline -= jump;
  }
  for (Timer* timer = timers; timer < timers + timer_count; ++timer) {
    if (timer->is_on_wall_clock && timer->due != never) timer->due -= jump;
  }
  move_timerfds();
}

void forget_timers(bool keeps_alarm) {
  timers->is_set &= keeps_alarm;
  timer_count = 1;
}

static Nanoseconds time_left(const Timer* timer) { return timer->is_set ? timer->due - now : 0; }

// Computing takes no time, so the timer of a profiler never rings.
static void set_timer(Timer* timer, bool is_set, Nanoseconds due, Nanoseconds interval) {
  timer->is_set = is_set && !is_cpu_clock(timer->clock);
  timer->due = due;
  timer->interval = interval;
}

long do_alarm(unsigned seconds) {
  const Nanoseconds left = time_left(timers);
  set_timer(timers, seconds > 0, now + seconds * second, 0);
  return (left + second - 1) / second;
}

long do_setitimer(int which, const struct itimerval* wanted, struct itimerval* old) {
  if (old != NULL) *old = (struct itimerval){0};
  if (which != ITIMER_REAL) return 0;
  if (old != NULL)
    *old = (struct itimerval){timeval_of(timers->interval), timeval_of(time_left(timers))};
  if (wanted == NULL) return 0;
  const Nanoseconds span = span_of_timeval(&wanted->it_value);
  set_timer(timers, span > 0, deadline_after(span), span_of_timeval(&wanted->it_interval));
  return 0;
}

long do_timer_create(clockid_t clock, const struct sigevent* event, int* id) {
  int place = 1;
  while (place < timer_count && timers[place].exists) ++place;
  if (place == COUNT(timers)) return -EAGAIN;
  if (place == timer_count) ++timer_count;
  Timer* const timer = &timers[place];
  *timer = (Timer){.exists = true, .clock = clock, .signal = SIGALRM};
  if (event != NULL) timer->signal = event->sigev_notify == SIGEV_NONE ? 0 : event->sigev_signo;
  if (event != NULL && event->sigev_notify == SIGEV_THREAD_ID)
    timer->thread = event->_sigev_un._tid;
  timer->value = event != NULL ? (long)event->sigev_value.sival_ptr : place;
  *id = place;
  return 0;
}

static bool is_timer(int id) { return id > 0 && id < timer_count && timers[id].exists; }

long do_timer_settime(int id, int flags, const struct itimerspec* wanted, struct itimerspec* old) {
  if (!is_timer(id)) return -EINVAL;
  Timer* const timer = &timers[id];
  if (old != NULL)
    *old = (struct itimerspec){timespec_of(timer->interval), timespec_of(time_left(timer))};
  const Nanoseconds value = span_of(&wanted->it_value);
  const Nanoseconds due = flags & TIMER_ABSTIME
                              ? deadline_at(&wanted->it_value, is_wall_clock(timer->clock))
                              : deadline_after(value);
  timer->is_on_wall_clock = (flags & TIMER_ABSTIME) && is_wall_clock(timer->clock);
  set_timer(timer, value > 0, due, span_of(&wanted->it_interval));
  return 0;
}

long do_timer_delete(int id) {
  if (!is_timer(id)) return -EINVAL;
  timers[id] = (Timer){0};
  return 0;
}
