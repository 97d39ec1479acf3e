// Reads, writes and waits for descriptors. Pipes, eventfd and epoll remain the kernel's: the host
// asks them without blocking, and asks again when the guest or the simulator has changed something.
#include <sys/file.h>
#include <sys/ioctl.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

Descriptor descriptors[max_descriptors];

static bool is_valid(int descriptor) { return descriptor >= 0 && descriptor < max_descriptors; }
static bool is_hosts(int descriptor) {
  return descriptor >= control_descriptor && descriptor <= host_descriptor;
}

Kind kind_of(int descriptor) {
  return is_valid(descriptor) ? descriptors[descriptor].kind : stream;
}

// Go then waits for input in its poller. A blocking read would keep a processor from the goroutines
// until the monitor notices.
void start_descriptors(void) {
  adopt(1, output);
  adopt(2, log_stream);
  if (is_go) KERNEL(fcntl, 0, F_SETFL, O_NONBLOCK);
}

long adopt(long descriptor, Kind kind) {
  if (descriptor < 0) return descriptor;
  if (descriptor >= max_descriptors) {
    KERNEL(close, descriptor);
    return -EMFILE;
  }
  Descriptor* const known = &descriptors[descriptor];
  known->kind = kind;
  known->syncs = false;
  known->path[0] = known->listed[0] = 0;
  return descriptor;
}

// --- Making and closing --------------------------------------------------------------------------

static long adopt_copy(int original, long copy) {
  if (copy < 0 || copy == original || !is_valid(original)) return copy;
  copy = adopt(copy, stream);
  if (copy >= 0) descriptors[copy] = descriptors[original];
  has_changed = true;
  return copy;
}

long do_dup(int original) { return adopt_copy(original, KERNEL(dup, original)); }

long do_dup3(int original, int copy, int flags) {
  if (is_hosts(copy)) return -EBUSY;
  flush_output();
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

// Whether the pipes to the simulator are full depends on real time, so they must go on blocking.
static bool leads_to_simulator(int descriptor) {
  return kind_of(descriptor) == output || kind_of(descriptor) == log_stream;
}

// Only the guest's own files are locked, because other nodes and runs share the machine's.
long do_flock(int descriptor, int operation) {
  if (kind_of(descriptor) != private_file) return 0;
  const long result = KERNEL(flock, descriptor, operation | LOCK_NB);
  has_changed |= result == 0;
  return result == -EAGAIN && (operation & LOCK_NB) == 0 ? poll_for(never, 0) : result;
}

long do_fcntl(int descriptor, int command, long argument) {
  if (command == F_OFD_SETLK || command == F_OFD_SETLKW) {
    const long result = KERNEL(fcntl, descriptor, F_OFD_SETLK, argument);
    has_changed |= result == 0;
    return result == -EAGAIN && command == F_OFD_SETLKW ? poll_for(never, 0) : result;
  }
  if (command == F_SETFL && leads_to_simulator(descriptor)) return 0;
  const long result = KERNEL(fcntl, descriptor, command, argument);
  return command == F_DUPFD || command == F_DUPFD_CLOEXEC ? adopt_copy(descriptor, result) : result;
}

long do_ioctl(int descriptor, unsigned request, long argument) {
  if (request == FIONBIO && leads_to_simulator(descriptor)) return 0;
  const bool is_known =
      request == FIONBIO || request == FIONREAD || request == FIOCLEX || request == FIONCLEX;
  return is_known ? KERNEL(ioctl, descriptor, request, argument) : -ENOTTY;
}

long change_descriptor(void) {
  has_changed = true;
  return pass_to_kernel();
}

// --- Reading and writing -------------------------------------------------------------------------

static bool blocks(int descriptor, int flags) {
  return (flags & MSG_DONTWAIT) == 0 && (KERNEL(fcntl, descriptor, F_GETFL) & O_NONBLOCK) == 0;
}

// Runs the current call, which reads a stream, or waits until the stream has something.
static long read_stream(int descriptor, int flags) {
  if (KERNEL(poll, (&(struct pollfd){descriptor, POLLIN, 0}), 1, 0) != 0) {
    current->idle_polls = 0;
    return change_descriptor();
  }
  return blocks(descriptor, flags) ? poll_for(never, 0) : -EAGAIN;
}

// Runs the current call, which writes these parts. The only kernel thread must not block, so a call
// that blocks writes what fits, and goes on whenever it is tried again.
static long write_stream(int descriptor, const struct iovec* parts, int count, int flags) {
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
  has_changed = true;
  current->written += got;
  return current->written == total ? (long)total : poll_for(never, 0);
}

long do_pread64(int descriptor, char* bytes, size_t size) {
  return kind_of(descriptor) == entropy ? fill_random(bytes, size) : pass_to_kernel();
}

long do_read(int descriptor, char* bytes, size_t size) {
  if (kind_of(descriptor) == stream) return read_stream(descriptor, 0);
  return do_pread64(descriptor, bytes, size);
}

long do_readv(int descriptor, const struct iovec* parts, int count) {
  return do_read(descriptor, count > 0 ? parts->iov_base : NULL, count > 0 ? parts->iov_len : 0);
}

long do_recvfrom(int descriptor, char* bytes, size_t size, int flags) {
  return read_stream(descriptor, flags);
}
long do_recvmsg(int descriptor, void* message, int flags) { return read_stream(descriptor, flags); }
long do_sendto(int descriptor, char* bytes, size_t size, int flags) {
  return write_stream(descriptor, &(struct iovec){bytes, size}, 1, flags);
}
long do_sendmsg(int descriptor, const struct msghdr* message, int flags) {
  return write_stream(descriptor, message->msg_iov, (int)message->msg_iovlen, flags);
}

long do_writev(int descriptor, const struct iovec* parts, int count) {
  if (kind_of(descriptor) == stream) return write_stream(descriptor, parts, count, 0);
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

long do_poll(struct pollfd* wanted, long count, int timeout) {
  return unless_empty(KERNEL(poll, wanted, count, 0), span_of_milliseconds(timeout));
}

long do_ppoll(struct pollfd* wanted, long count, const struct timespec* timeout) {
  return unless_empty(KERNEL(poll, wanted, count, 0), span_of(timeout));
}

long do_epoll_wait(int epoll, void* events, int most, int timeout) {
  return unless_empty(KERNEL(epoll_wait, epoll, events, most, 0), span_of_milliseconds(timeout));
}

long do_epoll_pwait2(int epoll, void* events, int most, const struct timespec* timeout) {
  return unless_empty(KERNEL(epoll_wait, epoll, events, most, 0), span_of(timeout));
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
  const long result = unless_empty(
      KERNEL(select, count, &sets[0], &sets[1], &sets[2], &(struct timeval){0}), timeout);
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

long do_pselect6(int count, fd_set* in, fd_set* out, fd_set* errors, struct timespec* timeout) {
  const bool has_waited = current->state == polling;
  const long result = select_within(count, (fd_set*[]){in, out, errors}, span_of(timeout));
  if (timeout != NULL && has_waited && result >= 0) *timeout = timespec_of(current->deadline - now);
  return result;
}
