// Timers that a program reads or polls; see timerfd_create(2). Nothing happens when one expires:
// its readiness and its count follow from the clock whenever somebody looks. So a fast timer that
// nobody reads costs nothing.
#include <sys/timerfd.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

typedef struct {
  bool exists;
  bool is_on_wall_clock;
  bool follows_jumps;  // It was set to a time of the wall clock, when that had this offset.
  Nanoseconds wall_offset;
  bool cancels_on_jump, is_cancelled;
  unsigned short changes;  // See SocketReadiness.
  Nanoseconds due;         // This is the first expiration that has not been read, or never.
  Nanoseconds interval;    // This is 0 for a timer that expires once.
} Timer;

static struct __attribute__((aligned(page_size))) {
  Timer all[max_descriptors];
  int count;  // the slots that were ever used
} timers;

void start_timerfd(void) { share_among_processes(&timers, sizeof timers); }

static Timer* timer_of(int descriptor) { return &timers.all[descriptors[descriptor].number]; }

// --- Expiring ------------------------------------------------------------------------------------

static uint64_t unread_expirations(const Timer* timer) {
  if (timer->due > now) return 0;
  return timer->interval == 0 ? 1 : 1 + (now - timer->due) / timer->interval;
}

// Returns the first expiration that lies in the future, or never.
static Nanoseconds next_expiration(const Timer* timer) {
  if (timer->due > now) return timer->due;
  if (timer->interval == 0) return never;
  return timer->due + (Nanoseconds)unread_expirations(timer) * timer->interval;
}

// A timer becomes ready once for each time that it gets here, so this counts its edges.
static void set_due(Timer* timer, Nanoseconds due) {
  timer->due = due;
  ++timer->changes;
  has_changed = has_made_call = true;
}

Nanoseconds next_timerfd_after(Nanoseconds time) {
  Nanoseconds earliest = never;
  for (const Timer* each = timers.all; each < timers.all + timers.count; ++each) {
    if (each->exists && each->due > time && each->due < earliest) earliest = each->due;
  }
  return earliest;
}

// All processes share the timers, so only the first that hears of a jump moves them.
void move_timerfds(void) {
  for (Timer* each = timers.all; each < timers.all + timers.count; ++each) {
    const Nanoseconds jump = CLOCK_PAGE->wall_offset - each->wall_offset;
    if (!each->exists || !each->follows_jumps || jump == 0) continue;
    each->wall_offset += jump;
    each->is_cancelled |= each->cancels_on_jump;
    set_due(each, each->due == never ? never : each->due - jump);
  }
}

// --- The kind ------------------------------------------------------------------------------------

static struct SocketReadiness readiness_of_timer(int descriptor) {
  const Timer* const timer = timer_of(descriptor);
  return (struct SocketReadiness){.events = timer->due <= now || timer->is_cancelled ? POLLIN : 0,
                                  .changes = timer->changes};
}

static long read_timer(int descriptor, const struct iovec* parts, int count) {
  Timer* const timer = timer_of(descriptor);
  uint64_t expirations = unread_expirations(timer);
  if (total_of(parts, count) < sizeof expirations) return -EINVAL;
  if (timer->is_cancelled) {
    timer->is_cancelled = false;
    return -ECANCELED;
  }
  if (expirations == 0) return await_input(descriptor, 0);
  set_due(timer, next_expiration(timer));
  current->idle_polls = 0;
  copy_parts(parts, (char*)&expirations, sizeof expirations, /*gathers=*/false);
  return sizeof expirations;
}

static void release_timer(int descriptor) { timer_of(descriptor)->exists = false; }

static const Kind timer_descriptor = {
    .read = read_timer,
    .write = refuse_write,
    .readiness = readiness_of_timer,
    .release = release_timer,
    .read_may_wait = true,
    .is_sequential = true,
};

// --- The calls -----------------------------------------------------------------------------------

long do_timerfd_create(clockid_t clock, int flags) {
  // These clocks wake a suspended machine, which needs a capability.
  if (clock == CLOCK_REALTIME_ALARM || clock == CLOCK_BOOTTIME_ALARM) return -EPERM;
  if (clock != CLOCK_REALTIME && clock != CLOCK_MONOTONIC && clock != CLOCK_BOOTTIME)
    return -EINVAL;
  int number = 0;
  while (number < timers.count && timers.all[number].exists) ++number;
  if (number == COUNT(timers.all)) return -ENFILE;
  const long descriptor = open_stand_in(&timer_descriptor, flags);
  if (descriptor < 0) return descriptor;
  descriptors[descriptor].number = number;
  timers.count += number == timers.count;
  timers.all[number] =
      (Timer){.exists = true, .is_on_wall_clock = is_wall_clock(clock), .due = never};
  return descriptor;
}

static long check_timer(int descriptor) {
  if (kind_of(descriptor) == &timer_descriptor) return 0;
  return KERNEL(fcntl, descriptor, F_GETFD) < 0 ? -EBADF : -EINVAL;
}

static struct itimerspec setting_of(const Timer* timer) {
  const Nanoseconds next = next_expiration(timer);
  return (struct itimerspec){timespec_of(timer->interval),
                             timespec_of(next == never ? 0 : next - now)};
}

long do_timerfd_gettime(int descriptor, struct itimerspec* setting) {
  const long error = check_timer(descriptor);
  if (error != 0) return error;
  if (setting == NULL) return -EFAULT;
  *setting = setting_of(timer_of(descriptor));
  return 0;
}

static bool is_valid(const struct timespec* time) {
  return time->tv_sec >= 0 && time->tv_nsec >= 0 && time->tv_nsec < second;
}

// A timer that is set for centuries must still count as set, and sums must not overflow.
static Nanoseconds limited_span_of(const struct timespec* time) {
  return least_of(span_of(time), never / 2);
}

long do_timerfd_settime(int descriptor, int flags, const struct itimerspec* wanted,
                        struct itimerspec* old) {
  if (wanted == NULL) return -EFAULT;
  if ((flags & ~(TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET)) || !is_valid(&wanted->it_value) ||
      !is_valid(&wanted->it_interval))
    return -EINVAL;
  const long error = check_timer(descriptor);
  if (error != 0) return error;
  Timer* const timer = timer_of(descriptor);
  const struct itimerspec before = setting_of(timer);
  const Nanoseconds value = limited_span_of(&wanted->it_value);
  const Nanoseconds zero_of_clock = timer->is_on_wall_clock ? -CLOCK_PAGE->wall_offset : 0;
  timer->follows_jumps = timer->is_on_wall_clock && (flags & TFD_TIMER_ABSTIME);
  timer->wall_offset = CLOCK_PAGE->wall_offset;
  timer->cancels_on_jump = flags & TFD_TIMER_CANCEL_ON_SET;
  timer->is_cancelled = false;
  timer->interval = limited_span_of(&wanted->it_interval);
  set_due(timer, value == 0 ? never : value + (flags & TFD_TIMER_ABSTIME ? zero_of_clock : now));
  if (old != NULL) *old = before;
  return 0;
}
