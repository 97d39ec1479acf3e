// The functions that serve the system calls of calls.c. Each takes the arguments of its call, as
// far as it needs them, and returns the result or a negative error. The manual pages of Linux
// apply.
#pragma once

#include "sim/extensions/programs/host/runtime/files.h"

// The types of the arguments.
#include <linux/aio_abi.h>
#include <linux/capability.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/inotify.h>
#include <sys/resource.h>
#include <sys/select.h>
#include <sys/shm.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/sysinfo.h>
#include <sys/time.h>
#include <sys/times.h>
#include <sys/uio.h>
#include <sys/utsname.h>
#include <unistd.h>

// The kernel's struct sigaction.
typedef struct {
  long handler;
  uint64_t flags;
  long restorer;
  uint64_t mask;
} Action;

// Gives the current call to the kernel, as it is.
long pass_to_kernel(void);

// threads.c
long do_clone(long flags, long stack, int* parent_id, int* child_id, uint64_t thread_pointer);
long do_exit_group(int code);
long do_exit(int code);
long do_futex(int* futex, int operation, int value, const struct timespec* timeout);
long do_sched_yield(void);
long do_gettid(void);
long do_set_tid_address(int* cleared_at_exit);
long do_prctl(int option, unsigned long argument);

// processes.c
long fork_guest(long flags, long stack, int* child_id);
long do_fork(void);
long do_vfork(void);
long refuse_process(void);
long do_getppid(void);
long do_getpgid(int id);
long do_getpgrp(void);
long do_setpgid(int id, int group);
long do_getsid(int id);
long do_setsid(void);
long do_waitid(int type, int id, siginfo_t* info, int options, struct rusage* usage);
long do_wait4(int id, int* status, int options, struct rusage* usage);

// exec.c
long do_execve(const char* name, char** arguments, char** environment);

// clocks.c
Nanoseconds span_of_timeval(const struct timeval* span);
struct timeval timeval_of(Nanoseconds span);
long do_clock_gettime(clockid_t clock, struct timespec* time);
long do_clock_getres(clockid_t clock, struct timespec* resolution);
long do_gettimeofday(struct timeval* time, struct timezone* zone);
long do_time(time_t* time);
long do_times(struct tms* used);
long do_clock_nanosleep(clockid_t clock, int flags, const struct timespec* time,
                        struct timespec* left);
long do_nanosleep(const struct timespec* span, struct timespec* left);
long do_alarm(unsigned seconds);
long do_setitimer(int which, const struct itimerval* wanted, struct itimerval* old);
long do_timer_create(clockid_t clock, const struct sigevent* event, int* id);
long do_timer_settime(int id, int flags, const struct itimerspec* wanted, struct itimerspec* old);
long do_timer_delete(int id);

// timerfd.c
long do_timerfd_create(clockid_t clock, int flags);
long do_timerfd_gettime(int descriptor, struct itimerspec* setting);
long do_timerfd_settime(int descriptor, int flags, const struct itimerspec* wanted,
                        struct itimerspec* old);

// signals.c
long do_rt_sigreturn(void);
void on_timeout(int signal, siginfo_t* info, ucontext_t* context);
long do_tgkill(int process, int id, int signal);
long do_tkill(int id, int signal);
long do_kill(int process, int signal);
long do_rt_sigaction(int signal, const Action* wanted, Action* old);
long do_rt_sigprocmask(int how, const uint64_t* signals, uint64_t* old);
long do_sigaltstack(const stack_t* wanted, stack_t* old);
long do_rt_sigpending(uint64_t* signals);
long do_pause(void);
long do_rt_sigsuspend(const uint64_t* mask);
long do_rt_sigtimedwait(const uint64_t* wanted, siginfo_t* info, const struct timespec* timeout);

// signalfd.c
long do_signalfd4(int descriptor, const uint64_t* signals, size_t size, int flags);
long do_signalfd(int descriptor, const uint64_t* signals, size_t size);

// memory.c
bool is_host_address(long address);
long do_mmap(long address, long size, int rights, int flags, int file, long offset);
long do_mprotect(long address, long size, int rights);
long do_mremap(long address, long old_size, long size, int flags, long target);
long do_brk(long end);

// shared_memory.c
long do_shmget(key_t key, size_t size, int flags);
long do_shmat(int id, long address, int flags);
long do_shmdt(long address);
long do_shmctl(int id, int command, struct shmid_ds* status);

// users.c
long do_getuid(void);
long do_geteuid(void);
long do_getgid(void);
long do_getegid(void);
long do_getresuid(uid_t* real, uid_t* effective, uid_t* saved);
long do_getresgid(gid_t* real, gid_t* effective, gid_t* saved);
long do_setuid(uid_t id);
long do_setgid(gid_t id);
long do_setreuid(uid_t real, uid_t effective);
long do_setregid(gid_t real, gid_t effective);
long do_setresuid(uid_t real, uid_t effective, uid_t saved);
long do_setresgid(gid_t real, gid_t effective, gid_t saved);
long do_getgroups(int room, gid_t* list);
long do_setgroups(unsigned count, const gid_t* list);
long do_capget(cap_user_header_t header, cap_user_data_t sets);
long do_capset(cap_user_header_t header, cap_user_data_t sets);

// machine.c
long do_getpid(void);
long do_uname(struct utsname* names);
long do_sysinfo(struct sysinfo* info);
long do_getrusage(int who, struct rusage* usage);
long do_prlimit64(int process, int resource, const struct rlimit* wanted, struct rlimit* old);
long do_getrlimit(int resource, struct rlimit* limit);
long do_setrlimit(int resource, const struct rlimit* limit);
long do_sched_getaffinity(int thread, size_t size, uint64_t* cpus);
long do_sched_getparam(int thread, int* priority);
long do_getcpu(unsigned* cpu, unsigned* memory_node);

// descriptors.c
long do_dup(int original);
long do_dup3(int original, int copy, int flags);
long do_dup2(int original, int copy);
long do_close(int descriptor);
long do_close_range(unsigned first, unsigned last, int flags);
long do_flock(int descriptor, int operation);
long do_fcntl(int descriptor, int command, long argument);
long do_ioctl(int descriptor, unsigned request, long argument);
long do_setsockopt(int descriptor, int level, int name, const int* value, socklen_t size);
long do_lseek(int descriptor, long offset, int whence);
long change_descriptor(void);
long do_pread64(int descriptor, char* bytes, size_t size, long offset);
long do_read(int descriptor, char* bytes, size_t size);
long do_readv(int descriptor, const struct iovec* parts, int count);
long do_recvfrom(int descriptor, char* bytes, size_t size, int flags, void* peer,
                 socklen_t* peer_size);
long do_recvmsg(int descriptor, struct msghdr* message, int flags);
long do_sendto(int descriptor, char* bytes, size_t size, int flags, void* peer,
               socklen_t peer_size);
long do_sendmsg(int descriptor, const struct msghdr* message, int flags);
long do_pwrite64(int descriptor, char* bytes, size_t size, long offset);
long do_pwritev(int descriptor, const struct iovec* parts, int count, long offset);
long do_writev(int descriptor, const struct iovec* parts, int count);
long do_write(int descriptor, char* bytes, size_t size);
long do_poll(struct pollfd* wanted, long count, int timeout);
long do_ppoll(struct pollfd* wanted, long count, const struct timespec* timeout,
              const uint64_t* mask);
long do_epoll_wait(int epoll, void* events, int most, int timeout);
long do_epoll_pwait(int epoll, void* events, int most, int timeout, const uint64_t* mask);
long do_epoll_pwait2(int epoll, void* events, int most, const struct timespec* timeout,
                     const uint64_t* mask);
long do_select(int count, fd_set* in, fd_set* out, fd_set* errors, struct timeval* timeout);
long do_pselect6(int count, fd_set* in, fd_set* out, fd_set* errors, struct timespec* timeout,
                 const uint64_t** mask);

// sockets.c
long do_socket(int family, int type, int protocol);
long do_bind(int descriptor, const struct sockaddr* address, socklen_t size);
long do_listen(int descriptor, int backlog);
long do_accept4(int listener, void* peer, socklen_t* size, int flags);
long do_accept(int listener, void* peer, socklen_t* size);
long do_connect(int descriptor, const struct sockaddr* address, socklen_t size);
long do_shutdown(int descriptor, int how);
long do_getsockname(int descriptor, void* address, socklen_t* size);
long do_getpeername(int descriptor, void* address, socklen_t* size);
long do_getsockopt(int descriptor, int level, int name, void* value, socklen_t* size);
long do_sendmmsg(int descriptor, struct mmsghdr* messages, unsigned count, int flags);
long do_recvmmsg(int descriptor, struct mmsghdr* messages, unsigned count, int flags);
long do_sendfile(int descriptor, int file, off_t* offset, size_t size);

// epoll.c
long do_epoll_create(void);
long do_epoll_ctl(int epoll, int operation, int descriptor, const struct epoll_event* wanted);

// paths.c
long do_getcwd(char* path, size_t room);
long do_chdir(const char* name);
long do_fchdir(int descriptor);

// files.c
long refuse_special_file(void);
long do_openat(int directory_descriptor, const char* name, int flags, int mode);
long do_open(const char* name, int flags, int mode);
long do_creat(const char* name, int mode);
long do_memfd_create(void);
long do_readlinkat(int directory_descriptor, const char* name, char* target, size_t room);
long do_readlink(const char* name, char* target, size_t room);
long do_symlinkat(const char* target, int directory_descriptor, const char* name);
long do_symlink(const char* target, const char* name);
long do_statfs(long file, struct statfs* status);
long do_mkdirat(int directory_descriptor, const char* name, int mode);
long do_unlinkat(int directory_descriptor, const char* name, int flags);
long do_renameat2(int from_directory, const char* from, int to_directory, const char* to,
                  unsigned flags);
long do_renameat(int from_directory, const char* from, int to_directory, const char* to);
long do_linkat(int from_directory, const char* from, int to_directory, const char* to);
long do_mkdir(const char* name, int mode);
long do_unlink(const char* name);
long do_rmdir(const char* name);
long do_rename(const char* from, const char* to);
long do_link(const char* from, const char* to);
long do_ftruncate(int descriptor, long size);
long do_truncate(const char* name, long size);
long do_fallocate(int descriptor, int mode, long offset, long size);
long do_fsync(int descriptor);
long do_sync(void);
long do_msync(long address, long size, int flags);

// attributes.c
long do_fstat(int descriptor, struct stat* status);
long do_newfstatat(int directory_descriptor, const char* name, struct stat* status, int flags);
long do_stat(const char* name, struct stat* status);
long do_lstat(const char* name, struct stat* status);
long do_faccessat(int directory_descriptor, const char* name, int mode);
long do_access(const char* name, int mode);
long do_umask(int mask);
long do_fchmod(int descriptor, int mode);
long do_fchmodat(int directory_descriptor, const char* name, int mode);
long do_chmod(const char* name, int mode);
long do_fchownat(int directory_descriptor, const char* name, int user, int group, int flags);
long do_fchown(int descriptor, int user, int group);
long do_chown(const char* name, int user, int group);
long do_lchown(const char* name, int user, int group);
long do_utimensat(int directory_descriptor, const char* name, const struct timespec* times,
                  int flags);
long do_utimes(const char* name, const struct timeval* times);
long do_utime(const char* name, const time_t* times);

// aio.c
long do_io_setup(unsigned capacity, long* context);
long do_io_submit(long context, long count, const struct iocb** orders);
long do_io_getevents(long context, long least, long most, struct io_event* events,
                     const struct timespec* timeout);
long do_io_destroy(long context);

// inotify.c
long do_inotify_init1(int flags);
long do_inotify_init(void);
long do_inotify_add_watch(int descriptor, const char* name, uint32_t mask);
long do_inotify_rm_watch(int descriptor, int id);

// listing.c
long do_getdents64(int descriptor, char* out, unsigned room);
