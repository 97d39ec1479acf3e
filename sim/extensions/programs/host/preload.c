// Gives a program with one thread virtual time and seeded randomness, where the host cannot run.
// LD_PRELOAD puts these functions before those
// of the C library. A call that would block reports its deadline to the simulator, and resumes when
// the simulator sends the new time. No time passes between two such calls.
//
// images.cmake builds this file without the simulator's flags, and embeds the result.
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#include "sim/extensions/programs/host/control.h"

// The function of this name in the C library.
#define REAL(name)                                             \
  ({                                                           \
    static __typeof__(name)* found;                            \
    found != NULL ? found : (found = dlsym(RTLD_NEXT, #name)); \
  })

typedef long long Nanoseconds;
static const Nanoseconds millisecond = 1000000;
static const Nanoseconds second = 1000000000;

// True in the main thread, once the simulator has answered. The housekeeping threads of Node.js see
// the real world.
static __thread __attribute__((tls_model("initial-exec"))) int simulated;
static struct ControlAnswer now;
static pid_t real_pid;
static uint64_t draws;
static int clock_reads;  // since the last wait

// --- Waiting -------------------------------------------------------------------------------------

static int ask(long long what) {
  const struct ControlQuestion question = {.what = what};
  if (send(control_descriptor, &question, sizeof question, MSG_NOSIGNAL) < 0) return 0;
  return TEMP_FAILURE_RETRY(recv(control_descriptor, &now, sizeof now, 0)) == sizeof now;
}

// Returns at the deadline, or earlier if the simulator has written input.
static void yield(Nanoseconds deadline) {
  clock_reads = 0;
  if (!ask(deadline)) _exit(0);  // the simulator is gone
}

static int has_passed(Nanoseconds deadline) {
  return deadline != control_no_deadline && now.monotonic >= deadline;
}

// A negative timeout means none.
static Nanoseconds deadline_after(Nanoseconds timeout) {
  return timeout < 0 ? control_no_deadline : now.monotonic + timeout;
}

// Evaluates `look`, which must not block, until it is not 0 or the timeout has passed.
#define AWAIT(timeout, look)                                 \
  ({                                                         \
    int ready = (look);                                      \
    if (ready == 0) {                                        \
      const Nanoseconds until = deadline_after(timeout);     \
      do {                                                   \
        yield(until);                                        \
      } while ((ready = (look)) == 0 && !has_passed(until)); \
    }                                                        \
    ready;                                                   \
  })

// Null, or a time so far away that sums could overflow, means never.
static Nanoseconds nanoseconds_of(const struct timespec* t) {
  return t == NULL || t->tv_sec > 4000000000 ? -1 : t->tv_sec * second + t->tv_nsec;
}

int poll(struct pollfd* all, nfds_t count, int ms) {
  if (!simulated) return REAL(poll)(all, count, ms);
  return AWAIT(ms * millisecond, REAL(poll)(all, count, 0));
}

int ppoll(struct pollfd* all, nfds_t count, const struct timespec* timeout, const sigset_t* mask) {
  if (!simulated) return REAL(ppoll)(all, count, timeout, mask);
  return AWAIT(nanoseconds_of(timeout), REAL(ppoll)(all, count, &(struct timespec){0}, mask));
}

int epoll_pwait(int epoll, struct epoll_event* events, int most, int ms, const sigset_t* mask) {
  if (!simulated) return REAL(epoll_pwait)(epoll, events, most, ms, mask);
  return AWAIT(ms * millisecond, REAL(epoll_pwait)(epoll, events, most, 0, mask));
}

int epoll_wait(int epoll, struct epoll_event* events, int most, int ms) {
  return epoll_pwait(epoll, events, most, ms, NULL);
}

// Looks without changing the sets.
static int any_selected(int count, const fd_set* in, const fd_set* out, const fd_set* errors) {
  const fd_set none = {0};
  fd_set copies[] = {in ? *in : none, out ? *out : none, errors ? *errors : none};
  return REAL(pselect)(count < FD_SETSIZE ? count : FD_SETSIZE, &copies[0], &copies[1], &copies[2],
                       &(struct timespec){0}, NULL);
}

int pselect(int count, fd_set* in, fd_set* out, fd_set* errors, const struct timespec* timeout,
            const sigset_t* mask) {
  if (!simulated) return REAL(pselect)(count, in, out, errors, timeout, mask);
  AWAIT(nanoseconds_of(timeout), any_selected(count, in, out, errors));
  return REAL(pselect)(count, in, out, errors, &(struct timespec){0}, mask);
}

int select(int count, fd_set* in, fd_set* out, fd_set* errors, struct timeval* timeout) {
  if (!simulated) return REAL(select)(count, in, out, errors, timeout);
  if (timeout == NULL) return pselect(count, in, out, errors, NULL, NULL);
  const struct timespec exact = {timeout->tv_sec, timeout->tv_usec * 1000};
  const Nanoseconds end = now.monotonic + nanoseconds_of(&exact);
  const int ready = pselect(count, in, out, errors, &exact, NULL);
  const Nanoseconds left = end > now.monotonic ? end - now.monotonic : 0;
  *timeout = (struct timeval){left / second, left % second / 1000};  // as Linux does
  return ready;
}

// --- Clocks --------------------------------------------------------------------------------------

static Nanoseconds read_clock(clockid_t clock) {
  // A busy loop that watches the clock must see it move.
  static Nanoseconds computed;
  if (++clock_reads > 20000) {
    AWAIT(millisecond, 0);
    computed += millisecond;
  }
  if (clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID || clock < 0)
    return computed;
  const int is_wall =
      clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI;
  return is_wall ? now.wall : now.monotonic;
}

int clock_gettime(clockid_t clock, struct timespec* t) {
  if (!simulated) return REAL(clock_gettime)(clock, t);
  const Nanoseconds reading = read_clock(clock);
  *t = (struct timespec){reading / second, reading % second};
  return 0;
}

int timespec_get(struct timespec* t, int base) {
  return clock_gettime(CLOCK_REALTIME, t) == 0 ? base : 0;
}

int gettimeofday(struct timeval* t, void* zone) {
  struct timespec exact;
  clock_gettime(CLOCK_REALTIME, &exact);
  *t = (struct timeval){exact.tv_sec, exact.tv_nsec / 1000};
  if (zone != NULL) *(struct timezone*)zone = (struct timezone){0};
  return 0;
}

time_t time(time_t* t) {
  struct timespec exact;
  clock_gettime(CLOCK_REALTIME, &exact);
  if (t != NULL) *t = exact.tv_sec;
  return exact.tv_sec;
}

int clock_nanosleep(clockid_t clock, int flags, const struct timespec* t, struct timespec* left) {
  if (!simulated) return REAL(clock_nanosleep)(clock, flags, t, left);
  Nanoseconds timeout = nanoseconds_of(t);
  if ((flags & TIMER_ABSTIME) != 0 && timeout >= 0) {
    const Nanoseconds reading = read_clock(clock);
    timeout = timeout > reading ? timeout - reading : 0;
  }
  return AWAIT(timeout, 0);
}

int nanosleep(const struct timespec* t, struct timespec* left) {
  return simulated ? AWAIT(nanoseconds_of(t), 0) : REAL(nanosleep)(t, left);
}
int usleep(useconds_t us) { return simulated ? AWAIT(us * 1000LL, 0) : REAL(usleep)(us); }
unsigned sleep(unsigned s) { return simulated ? (unsigned)AWAIT(s * second, 0) : REAL(sleep)(s); }

// --- Randomness ----------------------------------------------------------------------------------

// SplitMix64, as in sim/base/random.h.
static uint64_t draw(void) {
  uint64_t z = now.seed + ++draws * 0x9E3779B97F4A7C15u;
  z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9u;
  z = (z ^ (z >> 27)) * 0x94D049BB133111EBu;
  return z ^ (z >> 31);
}

ssize_t getrandom(void* to, size_t size, unsigned flags) {
  if (!simulated) return REAL(getrandom)(to, size, flags);
  for (size_t i = 0; i < size; ++i) ((unsigned char*)to)[i] = (unsigned char)draw();
  return (ssize_t)size;
}

int getentropy(void* to, size_t size) { return getrandom(to, size, 0) < 0 ? -1 : 0; }
void arc4random_buf(void* to, size_t size) { getrandom(to, size, 0); }
uint32_t arc4random(void) {
  uint32_t word;
  getrandom(&word, sizeof word, 0);
  return word;
}
uint32_t arc4random_uniform(uint32_t bound) { return (uint64_t)arc4random() * bound >> 32; }

// The std::random_device of libstdc++, which would ask the CPU.
unsigned _ZNSt13random_device9_M_getvalEv(void) { return arc4random(); }

// Rust's crates ask the kernel for randomness through this function.
long syscall(long number, ...) {
  long a[6];
  va_list arguments;
  va_start(arguments, number);
  for (int i = 0; i < 6; ++i) a[i] = va_arg(arguments, long);
  va_end(arguments);
  if (simulated && number == SYS_getrandom) return getrandom((void*)a[0], (size_t)a[1], 0);
  return REAL(syscall)(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}

// Programs make seeds and ids of their process id. No real process has an id of 2^22 or more.
pid_t getpid(void) {
  const pid_t pid = REAL(getpid)();
  return pid == real_pid ? (1 << 22) + (pid_t)(now.seed % (1 << 22)) : pid;
}
int kill(pid_t pid, int number) {
  return REAL(kill)(pid == getpid() ? REAL(getpid)() : pid, number);
}

// --- Input ---------------------------------------------------------------------------------------

enum Source { other, messages, entropy };

static enum Source source_of(int descriptor) {
  struct stat file;
  if (!simulated || fstat(descriptor, &file) != 0) return other;
  if (S_ISFIFO(file.st_mode) && file.st_ino == now.input) return messages;
  const int is_random = file.st_rdev == makedev(1, 8) || file.st_rdev == makedev(1, 9);
  return S_ISCHR(file.st_mode) && is_random ? entropy : other;
}

static void await_messages(int descriptor) {
  const int blocks = (fcntl(descriptor, F_GETFL) & O_NONBLOCK) == 0;
  poll(&(struct pollfd){descriptor, POLLIN, 0}, 1, blocks ? -1 : 0);
}

ssize_t read(int descriptor, void* to, size_t size) {
  const enum Source source = source_of(descriptor);
  if (source == entropy) return getrandom(to, size, 0);
  if (source == messages) await_messages(descriptor);
  return REAL(read)(descriptor, to, size);
}

ssize_t readv(int descriptor, const struct iovec* parts, int count) {
  if (source_of(descriptor) == messages) await_messages(descriptor);
  return REAL(readv)(descriptor, parts, count);
}

// A program built with _FORTIFY_SOURCE calls these two instead.
ssize_t __read_chk(int descriptor, void* to, size_t size, size_t room) {
  return size > room ? REAL(__read_chk)(descriptor, to, size, room) : read(descriptor, to, size);
}
int __poll_chk(struct pollfd* all, nfds_t count, int ms, size_t room) {
  return count > room / sizeof *all ? REAL(__poll_chk)(all, count, ms, room) : poll(all, count, ms);
}

static ssize_t read_stdin(void* cookie, char* to, size_t size) {
  (void)cookie;
  return read(STDIN_FILENO, to, size);
}

// --- Threads and the start -----------------------------------------------------------------------

// Only Node.js may start threads: they belong to its runtime, and run none of the program.
int pthread_create(pthread_t* thread, const pthread_attr_t* attributes, void* (*run)(void*),
                   void* argument) {
  static int is_node;
  if (simulated && !is_node) {
    // v8::V8::SetFlagsFromString. Node.js starts its first thread before it initialises V8.
    void (*set_flags)(const char*) = dlsym(RTLD_DEFAULT, "_ZN2v82V818SetFlagsFromStringEPKc");
    while (set_flags == NULL) yield(control_refused);
    // The memory reducer would set timers that depend on the other threads.
    char flags[80];
    snprintf(flags, sizeof flags, "--single-threaded --no-memory-reducer --random-seed=%d",
             (int)(now.seed >> 34) + 1);
    set_flags(flags);
    is_node = 1;
  }
  return REAL(pthread_create)(thread, attributes, run, argument);
}

// Runs before the constructors of all other libraries, so that std::cin gets the new stdin.
__attribute__((constructor)) static void connect_to_simulator(void) {
  if (!ask(control_loaded)) return;
  simulated = 1;
  real_pid = REAL(getpid)();
  if (source_of(STDIN_FILENO) != messages) return;
  // The original stdin reads through an internal function that cannot be replaced.
  stdin = fopencookie(NULL, "r", (cookie_io_functions_t){.read = read_stdin});
  stdin->_fileno = STDIN_FILENO;
}
