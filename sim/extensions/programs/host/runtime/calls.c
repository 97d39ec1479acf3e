// The table of the system calls, and the trap that leads to it. A call that is not in the table
// fails with ENOSYS, as on an older kernel, and the simulator hears its name.
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

typedef enum {
  unknown,
  // The kernel serves the call without a trap. Its result depends on the guest alone.
  passes,
  // The host serves the call. It takes no time, and no other thread runs: the number of such calls
  // may depend on the folder, so they must not move the schedule.
  quiet,
  // The host serves the call, and may then switch to another thread.
  switches,
  // Like `switches`, but like `quiet` if the first argument is a file that is only read.
  reads,
  // The call has a fixed result, and no effect.
  answers,
} Treatment;

typedef long Handler(long, long, long, long, long, long);
typedef struct {
  Treatment treatment;
  int result;
  Handler* handler;
} Call;

#define PASSES(name) [SYS_##name] = {passes, 0, NULL}
#define ANSWERS(name, result) [SYS_##name] = {answers, result, NULL}
#define BY(treatment, name, handler) \
  [SYS_##name] = {treatment, 0, (Handler*)(void (*)(void))handler}
#define QUIET(name) BY(quiet, name, do_##name)
#define SWITCHES(name) BY(switches, name, do_##name)

// The headers of older kernels lack these.
#ifndef SYS_epoll_pwait2
#define SYS_rseq 334
#define SYS_io_uring_setup 425
#define SYS_pidfd_open 434
#define SYS_clone3 435
#define SYS_close_range 436
#define SYS_openat2 437
#define SYS_faccessat2 439
#define SYS_epoll_pwait2 441
#endif
#ifndef SYS_fchmodat2
#define SYS_fchmodat2 452
#endif

// clang-format off
static const Call calls[512] = {
    // Threads (threads.c). The C library falls back from clone3 to clone.
    SWITCHES(clone), SWITCHES(exit), QUIET(exit_group), SWITCHES(futex), SWITCHES(sched_yield),
    QUIET(gettid), QUIET(set_tid_address), QUIET(prctl), PASSES(arch_prctl),
    ANSWERS(set_robust_list, 0), ANSWERS(membarrier, 0), ANSWERS(clone3, -ENOSYS),
    ANSWERS(rseq, -ENOSYS),
    // Processes (processes.c, exec.c). Only a server or its client may start one.
    SWITCHES(fork), SWITCHES(vfork), QUIET(execve), SWITCHES(wait4), SWITCHES(waitid),
    QUIET(getpgrp), QUIET(getpgid), QUIET(setpgid), QUIET(getsid), QUIET(setsid),
    ANSWERS(pidfd_open, -ENOSYS),

    // Time (clocks.c, timerfd.c).
    SWITCHES(clock_gettime), SWITCHES(gettimeofday), SWITCHES(time), SWITCHES(times),
    QUIET(clock_getres), SWITCHES(nanosleep), SWITCHES(clock_nanosleep), QUIET(alarm),
    QUIET(setitimer), QUIET(timer_create), QUIET(timer_settime), QUIET(timer_delete),
    QUIET(timerfd_create), QUIET(timerfd_settime), QUIET(timerfd_gettime),

    // Signals within the guest (signals.c, signalfd.c).
    QUIET(rt_sigaction), QUIET(rt_sigprocmask), QUIET(rt_sigreturn), QUIET(sigaltstack),
    SWITCHES(kill), SWITCHES(tkill), SWITCHES(tgkill), SWITCHES(pause), SWITCHES(rt_sigsuspend),
    SWITCHES(rt_sigtimedwait), QUIET(rt_sigpending), QUIET(signalfd), QUIET(signalfd4),

    // Memory (memory.c). Whether a page is resident depends on the machine.
    QUIET(mmap), QUIET(mremap), QUIET(brk), PASSES(munmap), QUIET(mprotect), PASSES(madvise),
    ANSWERS(mlock, 0), ANSWERS(munlock, 0), ANSWERS(mlockall, 0), ANSWERS(munlockall, 0),
    ANSWERS(mincore, -ENOSYS), ANSWERS(pkey_alloc, -ENOSYS), ANSWERS(get_mempolicy, -ENOSYS),
    // System V shared memory (shared_memory.c).
    QUIET(shmget), QUIET(shmat), QUIET(shmdt), QUIET(shmctl),

    // The machine and chance (machine.c).
    BY(quiet, getrandom, fill_random), QUIET(getpid), QUIET(getppid),
    QUIET(uname), QUIET(sysinfo), QUIET(getrusage), QUIET(getrlimit), QUIET(prlimit64),
    QUIET(setrlimit), QUIET(sched_getaffinity), ANSWERS(sched_setaffinity, 0),
    QUIET(sched_getparam), ANSWERS(sched_getscheduler, 0), ANSWERS(sched_setscheduler, 0),
    ANSWERS(sched_get_priority_min, 0), ANSWERS(sched_get_priority_max, 0),
    ANSWERS(getpriority, 20), ANSWERS(setpriority, 0), QUIET(getcpu),
    ANSWERS(personality, 0), ANSWERS(ioprio_set, 0),
    // Users (users.c).
    QUIET(getuid), QUIET(geteuid), QUIET(getgid), QUIET(getegid), QUIET(getresuid),
    QUIET(getresgid), QUIET(getgroups), QUIET(setuid), QUIET(setgid), QUIET(setgroups),
    QUIET(setreuid), QUIET(setregid), QUIET(setresuid), QUIET(setresgid), QUIET(capget),
    QUIET(capset), ANSWERS(chroot, 0),

    // Descriptors (descriptors.c). Libraries fall back from the calls that are missing.
    BY(reads, read, do_read), BY(reads, readv, do_readv), SWITCHES(write), SWITCHES(writev),
    QUIET(close), QUIET(dup), QUIET(dup2), QUIET(dup3), QUIET(fcntl), QUIET(ioctl), PASSES(pipe),
    PASSES(pipe2), PASSES(eventfd), PASSES(eventfd2), QUIET(epoll_create), QUIET(epoll_ctl),
    BY(quiet, epoll_create1, do_epoll_create), SWITCHES(poll), SWITCHES(ppoll), SWITCHES(select),
    SWITCHES(pselect6), SWITCHES(epoll_wait), SWITCHES(epoll_pwait),
    SWITCHES(epoll_pwait2), QUIET(close_range), ANSWERS(io_uring_setup, -ENOSYS),
    ANSWERS(splice, -ENOSYS), ANSWERS(copy_file_range, -ENOSYS),
    // Sockets (sockets.c). The real network is out of bounds. A pair of sockets is a pipe.
    QUIET(socket), QUIET(bind), QUIET(listen), SWITCHES(accept), SWITCHES(accept4),
    SWITCHES(connect), PASSES(socketpair), SWITCHES(recvfrom), SWITCHES(recvmsg), SWITCHES(sendto),
    SWITCHES(sendmsg), QUIET(sendfile), QUIET(shutdown), QUIET(getsockname), QUIET(getpeername),
    QUIET(getsockopt), QUIET(setsockopt), SWITCHES(sendmmsg), SWITCHES(recvmmsg),

    // Files (paths.c, links.c, files.c, names.c, listing.c, space.c).
    QUIET(open), QUIET(openat), QUIET(creat), QUIET(memfd_create), ANSWERS(openat2, -ENOSYS),
    ANSWERS(preadv2, -ENOSYS), ANSWERS(pwritev2, -ENOSYS),
    QUIET(pread64), PASSES(preadv), SWITCHES(pwrite64),
    SWITCHES(pwritev), QUIET(lseek), SWITCHES(flock), QUIET(getdents64),
    QUIET(stat), QUIET(lstat), QUIET(fstat), QUIET(newfstatat), ANSWERS(statx, -ENOSYS),
    QUIET(statfs), BY(quiet, fstatfs, do_statfs), QUIET(access), QUIET(faccessat),
    BY(quiet, faccessat2, do_faccessat), QUIET(readlink), QUIET(readlinkat), QUIET(getcwd),
    QUIET(chdir), QUIET(fchdir), QUIET(mkdir), QUIET(mkdirat), QUIET(rmdir), SWITCHES(unlink),
    SWITCHES(unlinkat), SWITCHES(rename), SWITCHES(renameat), SWITCHES(renameat2), QUIET(link),
    QUIET(linkat), QUIET(symlink), QUIET(symlinkat), BY(quiet, mknod, refuse_special_file),
    BY(quiet, mknodat, refuse_special_file), QUIET(truncate),
    QUIET(ftruncate), QUIET(fallocate), ANSWERS(fadvise64, 0), ANSWERS(readahead, 0),
    SWITCHES(fsync), BY(switches, fdatasync, do_fsync), SWITCHES(sync),
    BY(switches, syncfs, do_sync), SWITCHES(msync), ANSWERS(sync_file_range, 0),
    // Kernel AIO (aio.c). Linux cannot cancel a request for a file either.
    QUIET(io_setup), SWITCHES(io_submit), SWITCHES(io_getevents), SWITCHES(io_destroy),
    ANSWERS(io_cancel, -EINVAL),
    // Watching files (inotify.c).
    QUIET(inotify_init), QUIET(inotify_init1), QUIET(inotify_add_watch), QUIET(inotify_rm_watch),
    // Modes, owners and times (attributes.c). Extended attributes are not kept.
    QUIET(umask), QUIET(chmod), QUIET(fchmod), QUIET(fchmodat), BY(quiet, fchmodat2, do_fchmodat),
    QUIET(utime), QUIET(utimes), QUIET(utimensat), QUIET(chown), QUIET(lchown),
    QUIET(fchownat), QUIET(fchown),
    ANSWERS(getxattr, -ENOTSUP), ANSWERS(lgetxattr, -ENOTSUP), ANSWERS(fgetxattr, -ENOTSUP),
    ANSWERS(setxattr, -ENOTSUP), ANSWERS(lsetxattr, -ENOTSUP), ANSWERS(fsetxattr, -ENOTSUP),
    ANSWERS(listxattr, -ENOTSUP), ANSWERS(llistxattr, -ENOTSUP), ANSWERS(flistxattr, -ENOTSUP),
    ANSWERS(removexattr, -ENOTSUP), ANSWERS(fremovexattr, -ENOTSUP),
};
// clang-format on

ucontext_t* call_context;

const char* name_of_call(long number) {
  static const char* const names[COUNT(calls)] = {
#include "call_names.h"  // images.cmake writes this from the kernel's headers
  };
  static Text unnamed;
  if (number >= 0 && number < COUNT(names) && names[number] != NULL) return names[number];
  clear(&unnamed);
  append_number(&unnamed, (uint32_t)number);
  return unnamed.chars;
}

long pass_to_kernel(void) {
  const greg_t* const r = current->registers;
  return system_call(current->call, r[REG_RDI], r[REG_RSI], r[REG_RDX], r[REG_R10], r[REG_R8],
                     r[REG_R9]);
}

static long fail_unknown_call(void) {
  Text feature = {0};
  append(&feature, "the system call ");
  append(&feature, name_of_call(current->call));
  return lacks(feature.chars, ENOSYS);
}

// An unknown call takes time, so that a program that repeats it cannot stop the run.
static const Call* call_numbered(long number) {
  static const Call missing = {switches, 0, (Handler*)(void (*)(void))fail_unknown_call};
  const bool is_known = number >= 0 && number < COUNT(calls) && calls[number].treatment != unknown;
  return is_known ? &calls[number] : &missing;
}

long perform_call(void) {
  const Call* const call = call_numbered(current->call);
  if (call->treatment == answers) return call->result;
  const greg_t* const r = current->registers;
  return call->handler(r[REG_RDI], r[REG_RSI], r[REG_RDX], r[REG_R10], r[REG_R8], r[REG_R9]);
}

static bool may_switch(Treatment treatment, int descriptor) {
  return treatment == switches || (treatment == reads && kind_of(descriptor)->read_may_wait);
}

// Processes race through files. Another must be able to run between a read and a write, or between
// a look and a creation, although reads and looks are quiet.
static bool uses_own_file(long number, const greg_t* registers) {
  switch (number) {
    case SYS_read:
    case SYS_readv:
    case SYS_pread64:
    case SYS_write:
    case SYS_writev:
    case SYS_pwrite64:
    case SYS_pwritev:
    case SYS_ftruncate:
      return is_private_file((int)registers[REG_RDI]);
    case SYS_open:
      return (registers[REG_RSI] & (O_CREAT | O_TRUNC)) != 0;
    case SYS_openat:
      return (registers[REG_RDX] & (O_CREAT | O_TRUNC)) != 0;
    case SYS_creat:
    case SYS_mkdir:
    case SYS_mkdirat:
    case SYS_rmdir:
    case SYS_link:
    case SYS_linkat:
    case SYS_symlink:
    case SYS_symlinkat:
    case SYS_unlink:
    case SYS_unlinkat:
    case SYS_rename:
    case SYS_renameat:
    case SYS_renameat2:
      return true;
    default:
      return false;
  }
}

static bool is_switch_allowed;  // after the current call

void allow_switch(void) { is_switch_allowed = true; }

static void on_call(int signal, siginfo_t* info, ucontext_t* context) {
  const long number = info->si_syscall;
  note_progress(context);
  call_context = context;
  has_made_call = true;
  memcpy(current->registers, context->uc_mcontext.gregs, sizeof current->registers);
  current->call = number;
  current->time_left = NULL;
  current->written = 0;
  if (uses_own_file(number, current->registers)) switch_process_before_call();
  is_switch_allowed =
      may_switch(call_numbered(number)->treatment, (int)current->registers[REG_RDI]);
  const long result = perform_call();
  current->registers[REG_RAX] = result;
  resume(context, is_switch_allowed || current->state != runnable ? schedule() : current);
}

// --- The trap ------------------------------------------------------------------------------------

__asm__(
    ".text\n"
    "return_from_signal: mov $15, %eax\n"  // rt_sigreturn
    "  syscall\n");
extern const char return_from_signal[];

void return_into(ucontext_t* context) {
  __asm__ volatile("mov %0, %%rsp; jmp return_from_signal" : : "r"(context) : "memory");
  __builtin_unreachable();
}

void handle(int signal, void (*handler)(int, siginfo_t*, ucontext_t*)) {
  enum { has_restorer = 0x04000000 };
  const uint64_t timers = 1L << (SIGXCPU - 1) | 1L << (SIGVTALRM - 1);
  const Action action = {(long)handler, SA_SIGINFO | SA_ONSTACK | SA_RESTART | has_restorer,
                         (long)return_from_signal, timers};
  KERNEL(rt_sigaction, signal, &action, 0, sizeof action.mask);
}

static void install_filter(void) {
  const struct sock_filter allow = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
  struct sock_filter code[128] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, instruction_pointer) + 4),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (uint64_t)return_from_signal >> 32, 0, 1), allow,
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr))};
  unsigned short size = 4;
  for (int number = 0; number < COUNT(calls); ++number) {
    if (calls[number].treatment != passes) continue;
    code[size++] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, number, 0, 1);
    code[size++] = allow;
  }
  code[size++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_TRAP);
  // Without the flag, the kernel would slow the process down against speculation.
  if (KERNEL(prctl, PR_SET_NO_NEW_PRIVS, 1) != 0 ||
      KERNEL(seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW,
             (&(struct sock_fprog){size, code})) != 0) {
    refuse("the kernel refuses the host's seccomp filter", "");
  }
}

void trap_system_calls(void) {
  static char handler_stack[1 << 17];
  KERNEL(sigaltstack, (&(stack_t){handler_stack, 0, sizeof handler_stack}), 0);
  handle(SIGSYS, on_call);
  handle(SIGXCPU, on_timeout);
  handle(SIGVTALRM, on_tick);
  handle(inspection_signal, on_inspection);
  static const int faults[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP};
  for (int i = 0; i < COUNT(faults); ++i) handle(faults[i], on_fault);
  KERNEL(rt_sigaction, SIGPIPE, &(Action){.handler = (long)SIG_IGN}, 0, sizeof(uint64_t));
  KERNEL(rt_sigprocmask, SIG_SETMASK, &(uint64_t){0}, 0, sizeof(uint64_t));
  KERNEL(prctl, PR_SET_TSC, PR_TSC_SIGSEGV);
  install_filter();
  watch_for_spins();
}
