// The host runs an unmodified program for Linux on x86-64, the guest, with all its threads on one
// kernel thread and in virtual time. It loads the guest into its own process, and a seccomp filter
// turns the guest's system calls into SIGSYS. The handler of that signal keeps each thread as a set
// of registers, and the seed picks the thread to which it returns.
//
// The host has no C library, because the thread register belongs to the guest. calls.c lists every
// system call; each other file holds one idea. See ../README.md.
#pragma once

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <ucontext.h>

#include "sim/extensions/programs/host/control.h"
#include "sim/extensions/programs/host/runtime/clock_page.h"

// --- basics.c ------------------------------------------------------------------------------------

// Asks the real kernel. Like every handler of a call, returns an error as a negative number.
#define KERNEL(name, ...) KERNEL_(SYS_##name, __VA_ARGS__, 0, 0, 0, 0, 0, 0)
#define KERNEL_(n, a, b, c, d, e, f, ...) \
  system_call(n, (long)(a), (long)(b), (long)(c), (long)(d), (long)(e), (long)(f))
long system_call(long number, long a, long b, long c, long d, long e, long f);

#define COUNT(array) ((int)(sizeof(array) / sizeof *(array)))
enum { page_size = 4096 };

void* memcpy(void* to, const void* from, size_t size);
void* memset(void* to, int byte, size_t size);
size_t length_of(const char* text);
int compare(const char* a, const char* b);
bool starts_with(const char* text, const char* start);
// Whether the path is this folder, or lies below it.
bool lies_in(const char* path, const char* folder);
static inline size_t least_of(size_t a, size_t b) { return a < b ? a : b; }
size_t total_of(const struct iovec* parts, int count);
// Returns -1 unless the text is one to nine digits.
int parse_number(const char* text);

// A text that grows up to a limit.
typedef struct {
  size_t size;
  bool is_cut;
  char chars[1024];
} Text;
void clear(Text* text);
void append(Text* text, const char* more);
void append_number(Text* text, long long number);

uint64_t next_random(uint64_t* state);

// --- link.c --------------------------------------------------------------------------------------

extern struct ControlAnswer simulator;  // its last answer
void ask(struct ControlQuestion question);
// Asks about a file, and so adds the time.
void ask_about(struct ControlQuestion question, const char* path, const char* second_path);
// Returns the bytes that end the answer.
const char* ask_with(struct ControlQuestion question, struct iovec first, struct iovec second);
const char* bytes_of_answer(void);
// Keeps a call for the next question. Returns false if there is no room for it.
bool defer(struct DeferredCall call, const struct iovec* parts, int count);
// The same for a question about a file that needs no answer. Without room, this asks it at once.
void defer_about(struct ControlQuestion question, const char* path);
void flush_deferred_calls(void);
// A call has done without its question. The next tick then sends control_progress.
extern bool has_spared_question;
void report_progress(void);
void tell(long long what, long long number, const char* text);
// Tells the simulator that a call fails only because the host lacks this feature. Returns -error.
long lacks(const char* feature, int error);
// Adds a note with this code to the run.
void warn(const char* code, const char* sentence);
// Ends the run with "Ballast cannot simulate this program: " and both texts.
_Noreturn void refuse(const char* what, const char* detail);
// The guest's standard output is gathered until the next question.
long write_output(const char* bytes, size_t size);
void flush_output(void);

// --- scheduler.c and threads.c -------------------------------------------------------------------

typedef enum {
  unused,
  runnable,
  sleeping,
  on_futex,
  on_disk,
  on_vfork,  // until its child calls exec or ends
  spinning,
  polling,  // its call is tried again whenever something has changed
} State;

typedef struct {
  State state;
  bool is_stalled;
  int id;
  char name[16];
  greg_t registers[NGREG];
  char* vectors;  // the state of the floating-point unit, while another thread runs
  uint64_t thread_pointer;
  int* cleared_at_exit;

  long call;              // the number of its last system call
  Nanoseconds deadline;   // while it waits
  bool is_on_wall_clock;  // That deadline is a time of the wall clock.
  int* futex;
  long long ticket;            // of its sync
  struct timespec* time_left;  // of its sleep, if a signal ends it
  size_t written;              // by a call that blocks
  int idle_polls;              // in a row
  Nanoseconds pause, spun;     // the last pause of its spin, and the sum of them
  // See watch_for_busy_waiting().
  long fruitless_calls, polled_call;
  Nanoseconds last_call_at, busy_waiting;
  Nanoseconds computed;  // its CPU clock

  uint64_t mask, pending;
  uint64_t mask_before_suspend;
  bool is_suspended;
  stack_t signal_stack;
} Thread;

enum { max_threads = 2048 };
extern Thread threads[max_threads];
extern int thread_count;  // the slots that were ever used
extern Thread* current;
extern bool is_go;
// Whether a call that polls might now succeed.
extern bool has_changed;

// The result of a call that has made its thread poll.
enum { still_waiting = -100000 };
// Makes the current thread wait, and returns `result`.
long wait_until(State state, Nanoseconds deadline, long result);
// For a call that has found nothing. Returns `result` once the timeout is over.
long poll_for(Nanoseconds timeout, long result);
// Whether a fault or the disk holds some thread.
bool is_held_up(void);
uint64_t draw_for_schedule(void);
void start_scheduler(uint64_t seed);
// Gives the child of a fork choices of its own.
void reseed_scheduler(uint64_t seed);
// Sometimes lets other processes run before the current call. That call must not wait for a signal,
// because one may arrive meanwhile.
void switch_process_before_call(void);
// Takes each write to the log or to the files of sdk.c.
void note_written_text(const struct iovec* parts, int count);
// Ends a call at which another thread may go on. Returns that thread, or the current one.
Thread* schedule(void);
// Makes the host's signal handler return into a thread.
void resume(ucontext_t* context, Thread* thread);
size_t vector_size(const ucontext_t* context);
Thread* new_thread(void);
// Replaces all threads by a new current one, which keeps the caller's signal mask.
void reset_threads(void);
void describe_thread(const Thread* thread, Text* text);

// --- processes.c ---------------------------------------------------------------------------------

// A guest that stays busy for this long lets the rest of the world catch up.
static const Nanoseconds longest_turn = 1000000;

// What the siginfo_t of a pending signal will say about its cause.
typedef struct {
  int code;     // This is si_code, such as SI_USER.
  int process;  // This process has sent the signal or, for SIGCHLD, has ended.
  long value;   // This is the status for SIGCHLD, and the sigval of a timer.
} SignalCause;

// What /proc tells about the place of a process among the others.
typedef struct {
  int id;    // This is 0 if there is no such process.
  int slot;  // This lies below max_processes.
  int parent, group, session;
  bool is_zombie;
  int status;  // A zombie has ended with this status, as wait() gives it.
  Nanoseconds started_at;
} ProcessEntry;
// A node's first process is a child of this one, which adopts orphans too. It never runs.
enum { init_id = 1 };

// An answer to control_stat.
typedef struct {
  long inode;
  long long file, mode, user, group;
  Nanoseconds modified, changed;
} KnownAttributes;

// An answer to control_look.
typedef struct {
  uint64_t digest_and_flags;
  long result;
} KnownLook;

// The memory that all processes of a server have in common. The simulator has no access to it.
typedef struct __attribute__((aligned(page_size))) {
  // The rest of the simulator's last answer.
  struct SocketReadiness
      readiness[max_sockets + max_attachment / sizeof(struct SocketReadiness) + 1];
  char deferred[max_deferred_bytes];
  size_t deferred_size;
  int holders[4 * max_sockets];  // See Descriptor::holders. A free slot has 0.
  int own_sdk_streams;           // This counts the streams that sdk.c has handed out.
  KnownLook looks[1 << 14];      // See may_see().
  // The latest answers of this edition. They are replaced in turn, because the number of questions
  // must not depend on real inodes.
  KnownAttributes attributes[64];
  long long attribute_edition;
  unsigned attribute_count;
} Shared;
extern Shared shared;
extern bool has_made_call;  // since this process got its turn
void start_processes(void);
// A process has an entry until it is reaped. Init has none.
ProcessEntry entry_of_process(int id);
ProcessEntry entry_in_slot(int slot);
// Makes an object the same in all processes of a server. REQUIRES that it fills whole pages and is
// still zero, and that there has been no fork.
void share_among_processes(void* object, size_t size);
// Lets the other processes and the simulator go on, until this one has something to look at.
void await_turn(Nanoseconds deadline, long busy_calls);
// May let another process go on although this one could, as the seed decides. Returns whether it
// did.
bool preempt_process(void);
bool has_forked(void);
// From now on, no process of the node passes the turn.
void forget_other_processes(void);
// Whether another process could go on now.
bool is_other_process_due(void);
// Takes a status as wait() gives it. Returns if the caller must end the whole program with the
// status that is returned.
int end_process(int status);
long signal_process(int id, int signal, SignalCause cause);
// Returns the place of the signal that this process gets when its parent ends; 0 stands for none.
int* parent_death_signal(void);
// Sends that signal to the children of the current thread, which is ending.
void signal_children_of_thread(void);
// Takes the id of a process group, 0 for the caller's, or 1 for all other processes.
long signal_group(int group, int signal);
// Lets the parent go on, if it waits in vfork.
void release_parent(void);
// These tell whether the caller is the server itself, whose crash ends the node.
void note_listening(void);
const char* last_name_of(const char* path);
void note_program(const char* path, char** arguments);
bool is_tee(void);
// These serve runner_detach and runner_kill_session.
long detach_from_server(void);
long kill_session(int session);

// --- clocks.c ------------------------------------------------------------------------------------

static const Nanoseconds never = INT64_MAX;
static const Nanoseconds millisecond = 1000000;
#define now (CLOCK_PAGE->monotonic)
static inline Nanoseconds wall_time(void) { return now + CLOCK_PAGE->wall_offset; }

// A null pointer means never.
Nanoseconds span_of(const struct timespec* span);
Nanoseconds deadline_after(Nanoseconds span);
// Works as wait_until() does, for a reading of a clock.
long wait_until_reading(State state, const struct timespec* time, bool on_wall_clock, long result);
// Takes the wall clock from the simulator. A jump moves the deadlines that are times of that clock.
void follow_wall_clock(void);
struct timespec timespec_of(Nanoseconds span);
void start_clocks(void);
// Adds the time since the last call to the CPU clock of a thread; null for a time of waiting.
void charge_time(Thread* thread);
// Sends the signals of the timers that are due, and returns the time of the next one.
Nanoseconds ring_timers(void);
// A new process has no timers. A new program keeps only the one of alarm().
void forget_timers(bool keeps_alarm);

// --- timerfd.c -----------------------------------------------------------------------------------

void start_timerfd(void);
// Returns the first moment after `time` at which a timerfd of the node becomes ready, or never.
Nanoseconds next_timerfd_after(Nanoseconds time);
void move_timerfds(void);

// --- signals.c -----------------------------------------------------------------------------------

bool has_handler(int signal);
bool keeps_zombies(void);
// Gives each signal that has a handler its default action, as exec does.
void reset_handlers(void);
// Sets the mask, unless it is null, until the current call returns. Returns false if that lets a
// signal in.
bool wait_with_mask(const uint64_t* mask);
// Ends this process with a status as wait() gives it.
void die(int status);
// A null thread stands for the process. The first form names this process itself as the sender.
void send_signal(Thread* thread, int signal);
void send_signal_for(SignalCause cause, Thread* thread, int signal);
// Takes the id of a thread of this process, or 0 for the process. The signal 0 only checks the id.
long signal_thread(int id, int signal, SignalCause cause);
// These signals wait for the current thread or for its process.
uint64_t pending_signals(void);
// Removes the lowest of these signals from those that are pending. Returns 0 if there is none.
int take_pending(uint64_t wanted, siginfo_t* info);
extern unsigned short signals_sent;  // This counts the edges of a signalfd, and may wrap around.
// A new process has no pending signals.
void forget_pending_signals(void);
// Lets the current thread enter the handler of a pending signal.
void deliver_pending(ucontext_t* context);
void on_fault(int signal, siginfo_t* info, ucontext_t* context);
// Tells the simulator where the current thread loops, and lets the guest print its stacks.
void report_spin(ucontext_t* context);

// --- spins.c -------------------------------------------------------------------------------------

void watch_for_spins(void);
// Begins and ends the single steps that look for a spin.
void follow_thread(ucontext_t* context);
void stop_following(ucontext_t* context);
// These three are the parts of that work, for follow_unseen(). The second takes the state after a
// step, and returns whether the thread spins and must pause here.
void begin_following(ucontext_t* context);
bool follow_step(ucontext_t* context);
bool is_following(void);
// The current thread makes a system call.
void note_progress(ucontext_t* context);
// Returns how much real CPU time the present thread has had since another one last had much.
Nanoseconds cpu_time_since_switch(void);
void on_tick(int signal, siginfo_t* info, ucontext_t* context);
void on_step(ucontext_t* context);

// --- inspection.c and debugging.c ----------------------------------------------------------------

// Serves inspection_signal.
void on_inspection(int signal, siginfo_t* info, ucontext_t* context);
// Whether the guest only runs to print its stacks. Its questions then go to answer_during_dump().
extern bool is_dumping;
void answer_during_dump(struct ControlQuestion question);
_Noreturn void end_dump(void);

extern volatile struct DebugTable debug_table;
void start_debugging(void);
// See DebugTable::code_mapped and DebugTable::failing.
void tell_gdb_of_code(long is_new_program);
void tell_gdb_of_failure(void);
// Makes all the single steps that look for a spin, hidden from gdb. Returns whether there is one.
bool follow_unseen(ucontext_t* context);

// --- memory.c, machine.c and loader.c ------------------------------------------------------------

enum { stack_size = 8 << 20 };
#define STACK_TOP 0x7e7000000000
static inline long whole_pages(long size) { return (size + page_size - 1) & -page_size; }
// Returns an address range that nothing has used before.
long reserve(long size);
void start_memory(void);
// Removes all memory of the guest, and gives it a new stack and heap.
void reset_memory(void);

extern int guest_pid;
void start_machine(uint64_t seed);
void reseed_machine(uint64_t seed);
long fill_random(char* bytes, size_t size);

// The limits of a command's arguments and environment together, in bytes.
enum { room_for_texts = 1 << 18, room_for_pointers = 1 << 15 };
#define FIRST_STACK_POINTER ((long*)(STACK_TOP - room_for_texts - room_for_pointers))
// The texts of the arguments on the guest's stack, and those of the environment, which follow them.
// Each has a zero byte at its end.
extern struct iovec guest_arguments, guest_environment;
// Takes the auxiliary vector that the kernel has given to the host.
void start_loader(const void* auxiliary);
// Maps the executable at a real path, and fills the stack. Returns the first instruction.
long load_program(const char* path, char** arguments, char** environment);

// --- users.c -------------------------------------------------------------------------------------

// Without an image, all users and groups are this one.
enum { only_user = 1000 };
typedef struct {
  uid_t real, effective, saved;
} Ids;
extern Ids user_ids, group_ids;
void start_users(void);
void reset_users_at_exec(void);
// These serve PR_SET_KEEPCAPS and PR_CAPBSET_READ.
void keep_capabilities(bool keeps);
long is_in_bounding_set(unsigned long number);

// --- shared_memory.c -----------------------------------------------------------------------------

void start_shared_memory(void);
// Counts the attachments of this process once more, for the child that it is about to make.
void inherit_segments(void);
// A process loses its attachments when it ends or calls exec.
void detach_segments(void);

// --- descriptors.c -------------------------------------------------------------------------------

// The table of operations of one kind of descriptor. The file of the kind defines it. An operation
// returns what its system call would. If it is null, the kernel serves the call on the real
// descriptor, unless the comment says otherwise.
typedef struct {
  // These serve read() and write() with their vector forms, and pread() and pwrite().
  long (*read)(int descriptor, const struct iovec* parts, int count);
  long (*write)(int descriptor, const struct iovec* parts, int count);
  long (*read_at)(int descriptor, struct iovec room, long offset);
  long (*write_at)(int descriptor, const struct iovec* parts, int count, long offset);
  // These serve all forms of recv() and send(). Without them, the calls fail with ENOTSOCK.
  long (*receive)(int descriptor, struct msghdr* message, int flags);
  long (*send)(int descriptor, const struct msghdr* message, int flags);
  long (*set_option)(int descriptor, int level, int name, const int* value, socklen_t size);
  // This answers poll(), select() and epoll. A kind has it if it has a stand-in.
  struct SocketReadiness (*readiness)(int descriptor);
  long (*seek)(int descriptor, long offset, int whence);
  // This serves F_SETFL.
  long (*set_flags)(int descriptor, long flags);
  // This leaves the requests that it does not know to usual_ioctl(), which is also the default.
  long (*ioctl)(int descriptor, unsigned request, long argument);
  // See begin_sync(). Without this, a sync fails with EINVAL.
  long long (*begin_sync)(int descriptor);
  // This corrects what fstat() has found.
  void (*stat)(int descriptor, struct stat* status);
  // The first runs for each close(), and the second when the last copy in all processes goes. Both
  // run before the kernel closes the real descriptor.
  void (*close)(int descriptor);
  void (*release)(int descriptor);

  bool read_may_wait;  // Threads may switch at a read. Other reads are quiet; see calls.c.
  bool is_sequential;  // The kind has no offset, so opening /dev/fd/N may copy the descriptor.
  bool is_file;        // The real descriptor is a file or a folder, and takes kernel AIO.
} Kind;

enum { max_descriptors = 8192, max_path = 512 };
// Each process has its own descriptors, which a fork copies. What the copies must have in common
// lies with the kernel, the simulator, or in shared memory, where `number` finds it.
typedef struct {
  // The host has the same address in all processes, and outlasts an exec, so this stays valid. It
  // is null for a stream; see kind_of().
  const Kind* kind;
  bool syncs;  // O_SYNC
  int number;  // This identifies the object among those of its kind, such as a socket or a timer.
  // This counts the copies of the descriptor in all processes, if it is a file or its kind has
  // `release`.
  int* holders;
  bool has_datagrams;
  bool is_nested;           // Another epoll has watched this one.
  uint64_t signals;         // A signalfd reads these.
  int process;              // A file of /proc describes this process, or none if this is 0.
  long inode;               // of a private file or folder; 0 for anything else
  long image_file;          // See Path.
  Nanoseconds timeouts[2];  // SO_RCVTIMEO and SO_SNDTIMEO
  int mount;                // See mount_of().
  char listed[256];         // the last name that getdents has returned
} Descriptor;
extern Descriptor descriptors[max_descriptors];
extern int descriptor_count;  // the slots that were ever used
// Notes the kind of a descriptor that the kernel has returned, and returns the same result.
long adopt(long descriptor, const Kind* kind);
// A descriptor that the host has not adopted is a stream. So is an invalid one, which the kernel
// then refuses.
const Kind* kind_of(int descriptor);
// Makes a descriptor for an object that the kernel does not have. An eventfd stands in for it, and
// keeps its number and flags. The flags are O_NONBLOCK and O_CLOEXEC.
long open_stand_in(const Kind* kind, int flags);
bool has_stand_in(int descriptor);
// Counts a further copy of a descriptor; see Descriptor::holders.
void hold(int descriptor);
// REQUIRES that the descriptor has a stand-in, whose own readiness means nothing.
struct SocketReadiness readiness_of(int descriptor);
// Whether the descriptor belongs to the host, and not to the guest; see control.h.
bool is_hosts(int descriptor);
bool blocks(int descriptor, int flags);
// Ends a read that has found nothing: it waits, or fails with EAGAIN.
long await_input(int descriptor, int flags);
// Copies from `bytes` to the parts, or the other way. It skips Thread::written bytes of the parts.
void copy_parts(const struct iovec* parts, char* bytes, size_t size, bool gathers);
// Closes the descriptors that have FD_CLOEXEC.
void close_on_exec(void);
// Serves the requests of ioctl() that all kinds have.
long usual_ioctl(int descriptor, unsigned request, long argument);
// Returns 0 if the descriptor has nothing to sync, and otherwise a ticket or an error.
long long begin_sync(int descriptor);
// Several kinds have these operations.
long refuse_write(int descriptor, const struct iovec* parts, int count);
long long sync_nothing(int descriptor);

static inline struct msghdr message_of(const struct iovec* parts, int count) {
  return (struct msghdr){.msg_iov = (struct iovec*)parts, .msg_iovlen = count};
}

// --- streams.c and outputs.c ---------------------------------------------------------------------

// A pipe, an eventfd, an epoll or a pair of sockets.
extern const Kind stream;
// Runs the current call, which may be any that reads a stream, or waits until there is something.
long receive_from_stream(int descriptor, struct msghdr* message, int flags);
// Whether a message carries descriptors with SCM_RIGHTS.
bool passes_descriptors(const struct msghdr* message);

// A server's standard output and error, its syslog, and its files below /var/log.
extern const Kind server_log;
// Returns a descriptor whose lines go to the node's log, marked as those of this file.
long open_log_file(const char* path);
void start_outputs(void);
long write_syslog(const struct msghdr* message);
// Whether a pipe to the simulator is full depends on real time, so it must go on blocking. These
// are the operations `set_flags` and `ioctl` of such a pipe.
long keep_flags(int descriptor, long flags);
long ioctl_of_output(int descriptor, unsigned request, long argument);

// --- epoll.c -------------------------------------------------------------------------------------

// Like epoll_wait() without waiting.
long ready_events(int epoll, void* events, int most);
// Takes a descriptor of any kind that is being closed.
void stop_watching(int descriptor);
// The kernel cannot tell whether an epoll that watches a stand-in is ready.
void refuse_nested_epoll(int descriptor);

// --- calls.c -------------------------------------------------------------------------------------

extern ucontext_t* call_context;  // of the call or the spin that is being handled
// Installs one of the host's own signal handlers.
void handle(int signal, void (*handler)(int, siginfo_t*, ucontext_t*));
// Ends the handler that got this context, and all that it has called or that has interrupted it.
_Noreturn void return_into(ucontext_t* context);
void trap_system_calls(void);
// Runs the current thread's call from its registers.
long perform_call(void);
// Lets the current call take time and end in a switch, even if it is a quiet one. A look at another
// process must do so, or a loop that waits for that process would never let it run.
void allow_switch(void);
const char* name_of_call(long number);
