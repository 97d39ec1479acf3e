// The table of descriptors, and the calls that any descriptor takes. Each call leads to an
// operation of the descriptor's Kind, so this file knows no kind but the default.
#include <sys/ioctl.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

Descriptor descriptors[max_descriptors];
int descriptor_count;

static bool is_valid(int descriptor) { return descriptor >= 0 && descriptor < max_descriptors; }
bool is_hosts(int descriptor) {
  return descriptor >= control_descriptor && descriptor <= segments_descriptor;
}

const Kind* kind_of(int descriptor) {
  const Kind* const kind = is_valid(descriptor) ? descriptors[descriptor].kind : NULL;
  return kind != NULL ? kind : &stream;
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
  drop_lock(holders);
  if (kind_of(descriptor)->release != NULL) kind_of(descriptor)->release(descriptor);
}

long adopt(long descriptor, const Kind* kind) {
  if (descriptor < 0) return descriptor;
  if (descriptor >= max_descriptors) {
    KERNEL(close, descriptor);
    return -EMFILE;
  }
  Descriptor* const known = &descriptors[descriptor];
  if (descriptor >= descriptor_count) descriptor_count = (int)descriptor + 1;
  stop_watching((int)descriptor);
  release((int)descriptor);
  if (kind->release != NULL || kind->is_file) known->holders = new_holder_count();
  hold((int)descriptor);
  known->kind = kind;
  known->number = known->mount = 0;
  known->inode = known->image_file = 0;
  known->timeouts[0] = known->timeouts[1] = 0;
  known->syncs = known->is_nested = false;
  known->listed[0] = 0;
  return descriptor;
}

// --- Making and closing --------------------------------------------------------------------------

long open_stand_in(const Kind* kind, int flags) {
  if (flags & ~(O_NONBLOCK | O_CLOEXEC)) return -EINVAL;
  return adopt(KERNEL(eventfd2, 0, flags), kind);
}

bool has_stand_in(int descriptor) { return kind_of(descriptor)->readiness != NULL; }

static long adopt_copy(int original, long copy) {
  if (copy < 0 || copy == original || !is_valid(original)) return copy;
  copy = adopt(copy, &stream);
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
  if (kind_of(descriptor)->close != NULL) kind_of(descriptor)->close(descriptor);
  if (is_valid(descriptor)) adopt(descriptor, &stream);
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

// --- Controlling ---------------------------------------------------------------------------------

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
  const Kind* const kind = kind_of(descriptor);
  if (command == F_SETFL && kind->set_flags != NULL) return kind->set_flags(descriptor, argument);
  const long result = KERNEL(fcntl, descriptor, command, argument);
  return command == F_DUPFD || command == F_DUPFD_CLOEXEC ? adopt_copy(descriptor, result) : result;
}

long usual_ioctl(int descriptor, unsigned request, long argument) {
  if (request == FIOASYNC) return 0;
  const bool is_known =
      request == FIONBIO || request == FIONREAD || request == FIOCLEX || request == FIONCLEX;
  return is_known ? KERNEL(ioctl, descriptor, request, argument) : -ENOTTY;
}

long do_ioctl(int descriptor, unsigned request, long argument) {
  const Kind* const kind = kind_of(descriptor);
  return (kind->ioctl != NULL ? kind->ioctl : usual_ioctl)(descriptor, request, argument);
}

long do_setsockopt(int descriptor, int level, int name, const int* value, socklen_t size) {
  const Kind* const kind = kind_of(descriptor);
  if (kind->set_option == NULL) return pass_to_kernel();
  return kind->set_option(descriptor, level, name, value, size);
}

long do_lseek(int descriptor, long offset, int whence) {
  const Kind* const kind = kind_of(descriptor);
  return kind->seek != NULL ? kind->seek(descriptor, offset, whence) : pass_to_kernel();
}

long long begin_sync(int descriptor) {
  const Kind* const kind = kind_of(descriptor);
  return kind->begin_sync != NULL ? kind->begin_sync(descriptor) : -EINVAL;
}

long long sync_nothing(int descriptor) { return 0; }

long change_descriptor(void) {
  has_changed = has_made_call = true;
  return pass_to_kernel();
}

// --- Reading and writing -------------------------------------------------------------------------

bool blocks(int descriptor, int flags) {
  return (flags & MSG_DONTWAIT) == 0 && (KERNEL(fcntl, descriptor, F_GETFL) & O_NONBLOCK) == 0;
}

long await_input(int descriptor, int flags) {
  return blocks(descriptor, flags) ? poll_for(never, 0) : -EAGAIN;
}

void copy_parts(const struct iovec* part, char* bytes, size_t size, bool gathers) {
  for (size_t skipped = current->written; size > 0; ++part) {
    const size_t from = least_of(skipped, part->iov_len),
                 length = least_of(size, part->iov_len - from);
    char* const own = (char*)part->iov_base + from;
    memcpy(gathers ? bytes : own, gathers ? own : bytes, length);
    skipped -= from;
    bytes += length;
    size -= length;
  }
}

long refuse_write(int descriptor, const struct iovec* parts, int count) { return -EINVAL; }

long do_readv(int descriptor, const struct iovec* parts, int count) {
  const Kind* const kind = kind_of(descriptor);
  return kind->read != NULL ? kind->read(descriptor, parts, count) : pass_to_kernel();
}

long do_read(int descriptor, char* bytes, size_t size) {
  return do_readv(descriptor, &(struct iovec){bytes, size}, 1);
}

long do_pread64(int descriptor, char* bytes, size_t size, long offset) {
  const Kind* const kind = kind_of(descriptor);
  if (kind->read_at == NULL) return pass_to_kernel();
  return kind->read_at(descriptor, (struct iovec){bytes, size}, offset);
}

long do_writev(int descriptor, const struct iovec* parts, int count) {
  const Kind* const kind = kind_of(descriptor);
  return kind->write != NULL ? kind->write(descriptor, parts, count) : pass_to_kernel();
}

long do_write(int descriptor, char* bytes, size_t size) {
  return do_writev(descriptor, &(struct iovec){bytes, size}, 1);
}

long do_pwritev(int descriptor, const struct iovec* parts, int count, long offset) {
  const Kind* const kind = kind_of(descriptor);
  if (kind->write_at == NULL) return pass_to_kernel();
  return kind->write_at(descriptor, parts, count, offset);
}

long do_pwrite64(int descriptor, char* bytes, size_t size, long offset) {
  return do_pwritev(descriptor, &(struct iovec){bytes, size}, 1, offset);
}

long do_recvmsg(int descriptor, struct msghdr* message, int flags) {
  const Kind* const kind = kind_of(descriptor);
  return kind->receive != NULL ? kind->receive(descriptor, message, flags) : -ENOTSOCK;
}

// If the kernel has served the call, it has stored the size of the address itself.
long do_recvfrom(int descriptor, char* bytes, size_t size, int flags, void* peer,
                 socklen_t* peer_size) {
  struct msghdr message = message_of(&(struct iovec){bytes, size}, 1);
  message.msg_name = peer;
  if (peer != NULL) message.msg_namelen = *peer_size;
  const long result = do_recvmsg(descriptor, &message, flags);
  if (has_stand_in(descriptor) && peer != NULL && result >= 0) *peer_size = message.msg_namelen;
  return result;
}

long do_sendmsg(int descriptor, const struct msghdr* message, int flags) {
  const Kind* const kind = kind_of(descriptor);
  return kind->send != NULL ? kind->send(descriptor, message, flags) : -ENOTSOCK;
}

long do_sendto(int descriptor, char* bytes, size_t size, int flags, void* peer,
               socklen_t peer_size) {
  struct msghdr message = message_of(&(struct iovec){bytes, size}, 1);
  message.msg_name = peer;
  if (peer != NULL) message.msg_namelen = peer_size;
  return do_sendmsg(descriptor, &message, flags);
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
  return kind_of(descriptor)->readiness(descriptor);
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
