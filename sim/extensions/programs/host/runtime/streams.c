// Pipes, eventfd, epoll and pairs of sockets remain the kernel's. The host asks them without
// blocking, and asks again when the guest or the simulator has changed something.
#include "sim/extensions/programs/host/runtime/handlers.h"

long receive_from_stream(int descriptor, struct msghdr* message, int flags) {
  if (KERNEL(poll, (&(struct pollfd){descriptor, POLLIN, 0}), 1, 0) == 0)
    return await_input(descriptor, flags);
  current->idle_polls = 0;
  return change_descriptor();
}

static long read_stream(int descriptor, const struct iovec* parts, int count) {
  struct msghdr message = message_of(parts, count);
  return receive_from_stream(descriptor, &message, 0);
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

bool passes_descriptors(const struct msghdr* message) {
  const struct cmsghdr* const rights = CMSG_FIRSTHDR(message);
  return rights != NULL && rights->cmsg_level == SOL_SOCKET && rights->cmsg_type == SCM_RIGHTS;
}

// The kernel can pass only the descriptors that it serves itself.
static void check_passed_descriptors(const struct cmsghdr* rights) {
  for (size_t i = 0; CMSG_LEN(i * sizeof(int)) < rights->cmsg_len; ++i) {
    if (has_stand_in(((const int*)CMSG_DATA(rights))[i]))
      refuse("it passes a TCP socket or another simulated descriptor to another process", "");
  }
}

static long send_to_stream(int descriptor, const struct msghdr* message, int flags) {
  // With an address, a pair of datagram sockets could reach a real one.
  if (message->msg_namelen != 0) return -EISCONN;
  if (passes_descriptors(message)) check_passed_descriptors(CMSG_FIRSTHDR(message));
  const long result = write_pipe(descriptor, message->msg_iov, message->msg_iovlen, flags);
  if (result == -EPIPE && (flags & MSG_NOSIGNAL) == 0) send_signal(current, SIGPIPE);
  return result;
}

static long write_stream(int descriptor, const struct iovec* parts, int count) {
  const struct msghdr message = message_of(parts, count);
  return send_to_stream(descriptor, &message, 0);
}

// A thread may wait at the other end.
static void close_stream(int descriptor) { has_changed = true; }

const Kind stream = {
    .read = read_stream,
    .write = write_stream,
    .receive = receive_from_stream,
    .send = send_to_stream,
    .close = close_stream,
    .read_may_wait = true,
    .is_sequential = true,
};
