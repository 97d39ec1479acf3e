// Reads, writes and waits for descriptors. Pipes, eventfd and epoll remain the kernel's: the host
// asks them without blocking, and asks again when the guest or the simulator has changed something.
#include <sys/file.h>
#include <sys/ioctl.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

Descriptor descriptors[max_descriptors];
int descriptor_count;

static bool is_valid(int descriptor) { return descriptor >= 0 && descriptor < max_descriptors; }
bool is_hosts(int descriptor) {
  return descriptor >= control_descriptor && descriptor <= segments_descriptor;
}

Kind kind_of(int descriptor) {
  return is_valid(descriptor) ? descriptors[descriptor].kind : stream;
}

// Go then waits for input in its poller. A blocking read would keep a processor from the goroutines
// until the monitor notices.
void start_descriptors(void) {
  adopt(1, output);
  adopt(2, simulator.is_server ? output : log_stream);
  KERNEL(dup2, 1, output_descriptor);
  if (is_go) KERNEL(fcntl, 0, F_SETFL, O_NONBLOCK);
}

static int* new_holder_count(void) {
  for (int* count = shared.holders; count < shared.holders + COUNT(shared.holders); ++count) {
    if (*count == 0) return count;
  }
  refuse("it has too many open files and sockets", "");
}

void hold(int descriptor) {
  if (is_valid(descriptor) && descriptors[descriptor].holders != NULL)
    ++*descriptors[descriptor].holders;
}

// REQUIRES that the kernel has not yet closed the descriptor.
static void release(int descriptor) {
  int* const holders = descriptors[descriptor].holders;
  descriptors[descriptor].holders = NULL;
  if (holders == NULL || --*holders > 0) return;
  if (kind_of(descriptor) == simulated_socket) {
    ask_socket(descriptor, socket_close, 0, 0);
  } else if (kind_of(descriptor) == change_queue) {
    close_inotify(descriptor);
  } else {
    const bool is_read_only = (KERNEL(fcntl, descriptor, F_GETFL) & O_ACCMODE) == O_RDONLY;
    notify_of_file(descriptor, is_read_only ? IN_CLOSE_NOWRITE : IN_CLOSE_WRITE);
  }
}

long adopt(long descriptor, Kind kind) {
  if (descriptor < 0) return descriptor;
  if (descriptor >= max_descriptors) {
    KERNEL(close, descriptor);
    return -EMFILE;
  }
  Descriptor* const known = &descriptors[descriptor];
  if (descriptor >= descriptor_count) descriptor_count = (int)descriptor + 1;
  stop_watching((int)descriptor);
  release((int)descriptor);
  if (kind == simulated_socket || kind == change_queue || kind == private_file)
    known->holders = new_holder_count();
  hold((int)descriptor);
  known->kind = kind;
  known->number = 0;
  known->inode = 0;
  known->timeouts[0] = known->timeouts[1] = 0;
  known->syncs = false;
  known->path[0] = known->listed[0] = 0;
  return descriptor;
}

// --- Making and closing --------------------------------------------------------------------------

long open_stand_in(Kind kind, int flags) {
  if (flags & ~(O_NONBLOCK | O_CLOEXEC)) return -EINVAL;
  return adopt(KERNEL(eventfd2, 0, flags), kind);
}

bool has_stand_in(int descriptor) {
  return kind_of(descriptor) > stream && kind_of(descriptor) <= simulated_socket;
}

static long adopt_copy(int original, long copy) {
  if (copy < 0 || copy == original || !is_valid(original)) return copy;
  copy = adopt(copy, stream);
  if (copy >= 0) descriptors[copy] = descriptors[original];
  hold((int)copy);
  has_changed = true;
  return copy;
}

long do_dup(int original) { return adopt_copy(original, KERNEL(dup, original)); }

long do_dup3(int original, int copy, int flags) {
  if (is_hosts(copy)) return -EBUSY;
  flush_output();
  if (original == copy || (flags & ~O_CLOEXEC)) return -EINVAL;
  if (is_valid(copy) && KERNEL(fcntl, original, F_GETFD) >= 0) release(copy);
  return adopt_copy(original, KERNEL(dup3, original, copy, flags));
}

long do_dup2(int original, int copy) {
  if (original != copy) return do_dup3(original, copy, 0);
  return KERNEL(dup2, original, copy);
}

long do_close(int descriptor) {
  if (is_hosts(descriptor)) return 0;
  if (kind_of(descriptor) == output) flush_output();
  has_changed |= kind_of(descriptor) == stream || kind_of(descriptor) == private_file;
  if (is_valid(descriptor)) adopt(descriptor, stream);
  return KERNEL(close, descriptor);
}

// Visits the guest's descriptors in a range, in rising order. Only the kernel knows them all,
// because it makes pipes without the host.
static void for_each_descriptor(unsigned first, unsigned last, long (*visit)(int)) {
  const long folder = KERNEL(open, "/proc/self/fd", O_RDONLY | O_DIRECTORY);
  if (folder < 0) refuse("the host cannot list the open files of a process", "");
  _Alignas(Entry) char entries[page_size];
  for (long size; (size = KERNEL(getdents64, folder, entries, sizeof entries)) > 0;) {
    for (const char* at = entries; at < entries + size; at += ((const Entry*)at)->size) {
      const long each = parse_number(((const Entry*)at)->name);
      if (first <= each && each <= last && each != folder && !is_hosts((int)each)) visit((int)each);
    }
  }
  KERNEL(close, folder);
}

static long mark_for_exec(int descriptor) { return KERNEL(fcntl, descriptor, F_SETFD, FD_CLOEXEC); }

static long close_if_marked(int descriptor) {
  return KERNEL(fcntl, descriptor, F_GETFD) & FD_CLOEXEC ? do_close(descriptor) : 0;
}

void close_on_exec(void) { for_each_descriptor(0, ~0U, close_if_marked); }

long do_close_range(unsigned first, unsigned last, int flags) {
  enum { only_at_exec = 4 };  // CLOSE_RANGE_CLOEXEC
  if (first > last) return -EINVAL;
  for_each_descriptor(first, last, flags & only_at_exec ? mark_for_exec : do_close);
  return 0;
}

// Whether the pipes to the simulator are full depends on real time, so they must go on blocking.
static bool leads_to_simulator(int descriptor) {
  return kind_of(descriptor) == output || kind_of(descriptor) == command_output ||
         kind_of(descriptor) == log_stream;
}

// Only the guest's own files are locked, because other nodes and runs share the machine's.
long do_flock(int descriptor, int operation) {
  if (kind_of(descriptor) != private_file) return 0;
  const long result = KERNEL(flock, descriptor, operation | LOCK_NB);
  has_changed |= result == 0;
  return result == -EAGAIN && (operation & LOCK_NB) == 0 ? poll_for(never, 0) : result;
}

long do_fcntl(int descriptor, int command, long argument) {
  const int attempt = command == F_OFD_SETLKW ? F_OFD_SETLK
                      : command == F_SETLKW   ? F_SETLK
                                              : command;
  if (attempt == F_OFD_SETLK || attempt == F_SETLK) {
    const long result = KERNEL(fcntl, descriptor, attempt, argument);
    has_changed |= result == 0;
    return result == -EAGAIN && command != attempt ? poll_for(never, 0) : result;
  }
  // The kernel would signal a real process. nginx asks for SIGIO, and does not need it.
  if (command == F_SETOWN || command == F_SETOWN_EX) return 0;
  if (command == F_SETLEASE || command == F_NOTIFY) return lacks("leases and F_NOTIFY", EINVAL);
  if (command == F_SETFL && leads_to_simulator(descriptor)) return 0;
  // As in open(), the real file system must not decide whether direct I/O works.
  if (command == F_SETFL && kind_of(descriptor) == private_file) argument &= ~O_DIRECT;
  const long result = KERNEL(fcntl, descriptor, command, argument);
  return command == F_DUPFD || command == F_DUPFD_CLOEXEC ? adopt_copy(descriptor, result) : result;
}

long do_ioctl(int descriptor, unsigned request, long argument) {
  if (request == FIONBIO && leads_to_simulator(descriptor)) return 0;
  if (request == FIOASYNC) return 0;
  if (request == FIONREAD && kind_of(descriptor) == simulated_socket) {
    *(int*)argument = (int)ask_socket(descriptor, socket_unread, 0, 0);
    return 0;
  }
  if (request == FIONREAD && kind_of(descriptor) == change_queue) {
    *(int*)argument = size_of_changes(descriptor);
    return 0;
  }
  if (request >= SIOCGIFNAME && request <= SIOCGIFTXQLEN && kind_of(descriptor) == simulated_socket)
    return ask_about_interface(descriptor, request, (void*)argument);
  const bool is_known =
      request == FIONBIO || request == FIONREAD || request == FIOCLEX || request == FIONCLEX;
  return is_known ? KERNEL(ioctl, descriptor, request, argument) : -ENOTTY;
}

long change_descriptor(void) {
  has_changed = has_made_call = true;
  return pass_to_kernel();
}

// --- Reading and writing -------------------------------------------------------------------------

bool blocks(int descriptor, int flags) {
  return (flags & MSG_DONTWAIT) == 0 && (KERNEL(fcntl, descriptor, F_GETFL) & O_NONBLOCK) == 0;
}

static struct msghdr message_of(const struct iovec* parts, int count) {
  return (struct msghdr){.msg_iov = (struct iovec*)parts, .msg_iovlen = count};
}

static long read_queue(int descriptor, struct iovec room) {
  const long size = kind_of(descriptor) == signal_queue ? read_signals(descriptor, room)
                                                        : read_changes(descriptor, room);
  return size == -EAGAIN && blocks(descriptor, 0) ? poll_for(never, 0) : size;
}

// Runs the current call, which may be any that reads a stream, or waits until there is something.
static long read_stream(int descriptor, struct msghdr* message, int flags) {
  if (kind_of(descriptor) == simulated_socket) return read_socket(descriptor, message, flags);
  if (has_stand_in(descriptor))
    return message->msg_iovlen == 0 ? 0 : read_queue(descriptor, *message->msg_iov);
  if (KERNEL(poll, (&(struct pollfd){descriptor, POLLIN, 0}), 1, 0) != 0) {
    current->idle_polls = 0;
    return change_descriptor();
  }
  return blocks(descriptor, flags) ? poll_for(never, 0) : -EAGAIN;
}

// Runs the current call, which writes these parts. The only kernel thread must not block, so a call
// that blocks writes what fits, and goes on whenever it is tried again.
static long write_pipe(int descriptor, const struct iovec* parts, int count, int flags) {
  if (!blocks(descriptor, flags)) return change_descriptor();
  size_t total = 0;
  struct iovec rest = {0};
  for (int i = 0; i < count; total += parts[i++].iov_len) {
    const size_t done = current->written - total;
    if (done < parts[i].iov_len) {
      rest = (struct iovec){(char*)parts[i].iov_base + done, parts[i].iov_len - done};
    }
  }
  const long status = KERNEL(fcntl, descriptor, F_GETFL);
  KERNEL(fcntl, descriptor, F_SETFL, status | O_NONBLOCK);
  const long got = current->written == 0 ? pass_to_kernel() : KERNEL(writev, descriptor, &rest, 1);
  KERNEL(fcntl, descriptor, F_SETFL, status);
  if (got < 0) return got == -EAGAIN ? poll_for(never, 0) : got;
  has_changed = has_made_call = true;
  current->written += got;
  return current->written == total ? (long)total : poll_for(never, 0);
}

static long write_stream(int descriptor, const struct msghdr* message, int flags) {
  if (kind_of(descriptor) == simulated_socket) return write_socket(descriptor, message, flags);
  if (has_stand_in(descriptor)) return -EINVAL;
  const long result = write_pipe(descriptor, message->msg_iov, message->msg_iovlen, flags);
  if (result == -EPIPE && (flags & MSG_NOSIGNAL) == 0) send_signal(current, SIGPIPE);
  return result;
}

long do_pread64(int descriptor, char* bytes, size_t size) {
  if (kind_of(descriptor) == entropy) return fill_random(bytes, size);
  const long got = pass_to_kernel();
  if (got > 0) notify_of_file(descriptor, IN_ACCESS);
  return got;
}

long do_readv(int descriptor, const struct iovec* parts, int count) {
  struct msghdr message = message_of(parts, count);
  if (kind_of(descriptor) <= simulated_socket) return read_stream(descriptor, &message, 0);
  return do_pread64(descriptor, count > 0 ? parts->iov_base : NULL, count > 0 ? parts->iov_len : 0);
}

long do_read(int descriptor, char* bytes, size_t size) {
  return do_readv(descriptor, &(struct iovec){bytes, size}, 1);
}

// A server's log also stands for the socket of syslog.
static bool may_be_socket(int descriptor) {
  const Kind kind = kind_of(descriptor);
  return kind == stream || kind == simulated_socket || (kind == output && simulator.is_server);
}

long do_recvmsg(int descriptor, struct msghdr* message, int flags) {
  return may_be_socket(descriptor) ? read_stream(descriptor, message, flags) : -ENOTSOCK;
}

long do_recvfrom(int descriptor, char* bytes, size_t size, int flags, void* peer,
                 socklen_t* peer_size) {
  struct msghdr message = message_of(&(struct iovec){bytes, size}, 1);
  message.msg_name = peer;
  if (peer != NULL) message.msg_namelen = *peer_size;
  const long result = do_recvmsg(descriptor, &message, flags);
  if (kind_of(descriptor) == simulated_socket && peer != NULL && result >= 0)
    *peer_size = message.msg_namelen;
  return result;
}

long do_sendto(int descriptor, char* bytes, size_t size, int flags, void* peer,
               socklen_t peer_size) {
  struct msghdr message = message_of(&(struct iovec){bytes, size}, 1);
  message.msg_name = peer;
  if (peer != NULL) message.msg_namelen = peer_size;
  return do_sendmsg(descriptor, &message, flags);
}

// Only the kernel can pass descriptors, and only those that it serves itself.
static void check_passed_descriptors(int descriptor, const struct cmsghdr* rights) {
  if (rights == NULL || rights->cmsg_level != SOL_SOCKET || rights->cmsg_type != SCM_RIGHTS) return;
  if (kind_of(descriptor) == simulated_socket)
    refuse("it passes a descriptor over a named unix socket", "");
  for (size_t i = 0; CMSG_LEN(i * sizeof(int)) < rights->cmsg_len; ++i) {
    if (has_stand_in(((const int*)CMSG_DATA(rights))[i]))
      refuse("it passes a TCP socket or another simulated descriptor to another process", "");
  }
}

long do_sendmsg(int descriptor, const struct msghdr* message, int flags) {
  if (!may_be_socket(descriptor)) return -ENOTSOCK;
  if (kind_of(descriptor) == output) return write_syslog(message);
  // With an address, a pair of datagram sockets could reach a real one.
  if (message->msg_namelen != 0 && kind_of(descriptor) != simulated_socket) return -EISCONN;
  check_passed_descriptors(descriptor, CMSG_FIRSTHDR(message));
  return write_stream(descriptor, message, flags);
}

long do_writev(int descriptor, const struct iovec* parts, int count) {
  if (is_sdk_output(descriptor) || kind_of(descriptor) == output) note_written_text(parts, count);
  if (is_sdk_output(descriptor)) return write_sdk_output(descriptor, parts, count);
  const struct msghdr message = message_of(parts, count);
  if (kind_of(descriptor) <= simulated_socket) return write_stream(descriptor, &message, 0);
  if (kind_of(descriptor) != output) return do_pwritev(descriptor, parts, count, -1);
  long written = 0;
  for (int i = 0; i < count; ++i) written += write_output(parts[i].iov_base, parts[i].iov_len);
  return written;
}

long do_write(int descriptor, char* bytes, size_t size) {
  return do_writev(descriptor, &(struct iovec){bytes, size}, 1);
}

// --- Waiting -------------------------------------------------------------------------------------

static Nanoseconds span_of_milliseconds(int timeout) {
  return timeout < 0 ? never : timeout * millisecond;
}

static long unless_empty(long ready, Nanoseconds timeout) {
  if (ready == 0) return poll_for(timeout, 0);
  current->idle_polls = 0;
  return ready;
}

struct SocketReadiness readiness_of(int descriptor) {
  if (kind_of(descriptor) == signal_queue) return readiness_of_signals(descriptor);
  if (kind_of(descriptor) == change_queue) return readiness_of_changes(descriptor);
  return shared.readiness[descriptors[descriptor].number];
}

// This corrects what the kernel says about stand-ins.
static long ready_descriptors(struct pollfd* wanted, long count) {
  long ready = KERNEL(poll, wanted, count, 0);
  for (struct pollfd* each = wanted; ready >= 0 && each < wanted + count; ++each) {
    refuse_nested_epoll(each->fd);
    if (!has_stand_in(each->fd)) continue;
    ready -= each->revents != 0;
    each->revents = readiness_of(each->fd).events & (each->events | POLLERR | POLLHUP);
    ready += each->revents != 0;
  }
  return ready;
}

long do_poll(struct pollfd* wanted, long count, int timeout) {
  return unless_empty(ready_descriptors(wanted, count), span_of_milliseconds(timeout));
}

long do_ppoll(struct pollfd* wanted, long count, const struct timespec* timeout,
              const uint64_t* mask) {
  if (!wait_with_mask(mask)) return -EINTR;
  return unless_empty(ready_descriptors(wanted, count), span_of(timeout));
}

long do_epoll_wait(int epoll, void* events, int most, int timeout) {
  return unless_empty(ready_events(epoll, events, most), span_of_milliseconds(timeout));
}

long do_epoll_pwait(int epoll, void* events, int most, int timeout, const uint64_t* mask) {
  return wait_with_mask(mask) ? do_epoll_wait(epoll, events, most, timeout) : -EINTR;
}

long do_epoll_pwait2(int epoll, void* events, int most, const struct timespec* timeout,
                     const uint64_t* mask) {
  if (!wait_with_mask(mask)) return -EINTR;
  return unless_empty(ready_events(epoll, events, most), span_of(timeout));
}

// The kernel overwrites the sets, so it gets copies until the wait is over.
static long select_within(int count, fd_set* given[3], Nanoseconds timeout) {
  if (count < 0) return -EINVAL;
  if (count > FD_SETSIZE) count = FD_SETSIZE;
  const size_t size = (count + 63) / 64 * sizeof(long);
  fd_set sets[3] = {0};
  for (int i = 0; i < 3; ++i) {
    if (given[i] != NULL) memcpy(&sets[i], given[i], size);
  }
  long ready = KERNEL(select, count, &sets[0], &sets[1], &sets[2], &(struct timeval){0});
  static const int events[] = {POLLIN | POLLHUP | POLLERR, POLLOUT | POLLERR};
  for (int each = 0; ready >= 0 && each < count; ++each) {
    if (given[0] != NULL && FD_ISSET(each, given[0])) refuse_nested_epoll(each);
    for (int i = 0; i < COUNT(events) && has_stand_in(each); ++i) {
      if (given[i] == NULL || !FD_ISSET(each, given[i])) continue;
      ready -= FD_ISSET(each, &sets[i]);
      readiness_of(each).events& events[i] ? FD_SET(each, &sets[i]) : FD_CLR(each, &sets[i]);
      ready += FD_ISSET(each, &sets[i]);
    }
  }
  const long result = unless_empty(ready, timeout);
  for (int i = 0; i < 3; ++i) {
    if (given[i] != NULL && result >= 0) memcpy(given[i], &sets[i], size);
  }
  return result;
}

// Like Linux, both leave the rest of the timeout in their argument.
long do_select(int count, fd_set* in, fd_set* out, fd_set* errors, struct timeval* timeout) {
  const bool has_waited = current->state == polling;
  const long result = select_within(count, (fd_set*[]){in, out, errors}, span_of_timeval(timeout));
  if (timeout != NULL && has_waited && result >= 0) *timeout = timeval_of(current->deadline - now);
  return result;
}

long do_pselect6(int count, fd_set* in, fd_set* out, fd_set* errors, struct timespec* timeout,
                 const uint64_t** mask) {
  if (mask != NULL && !wait_with_mask(*mask)) return -EINTR;
  const bool has_waited = current->state == polling;
  const long result = select_within(count, (fd_set*[]){in, out, errors}, span_of(timeout));
  if (timeout != NULL && has_waited && result >= 0) *timeout = timespec_of(current->deadline - now);
  return result;
}
