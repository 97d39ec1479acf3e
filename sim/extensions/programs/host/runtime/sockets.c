// The calls on sockets. The simulator holds their state (socket_table.h); this file converts
// arguments and makes threads wait. An eventfd stands in for each socket, and keeps its number and
// flags.
#include <netinet/in.h>
#include <sys/un.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

static char outgoing[max_transfer];

static size_t least(size_t a, size_t b) { return a < b ? a : b; }

struct SocketReadiness readiness_of(int descriptor) {
  return shared.readiness[descriptors[descriptor].number];
}

// Answers a read from the preview in the simulator's last answer.
static const char* read_preview(int number, long size, bool peeks) {
  const char* const bytes = bytes_of_answer() + simulator.preview_begin;
  simulator.result = least(size, simulator.preview_end - simulator.preview_begin);
  if (!peeks) simulator.preview_begin += simulator.result;
  if (simulator.preview_begin == simulator.preview_end)
    shared.readiness[number].events &= ~(POLLIN | POLLRDNORM);
  return bytes;
}

static bool knows_result(int number, long what) {
  if (what == socket_receive)
    return number == simulator.preview_socket && simulator.preview_begin < simulator.preview_end;
  if (what == socket_send) return shared.readiness[number].may_defer_sends;
  return what == socket_set_option;
}

// Sets simulator.result, and returns the bytes of the answer. The peer may be another thread of
// this process.
static const char* exchange(int number, long what, long size, long at) {
  has_changed = has_made_call = true;
  const struct iovec sent = {outgoing, what == socket_send ? size : 0};
  if (knows_result(number, what) && defer((struct DeferredCall){what, number, size, at}, sent)) {
    if (what == socket_receive) return read_preview(number, size, at != 0);
    simulator.result = sent.iov_len;
    return NULL;
  }
  return ask_with((struct ControlQuestion){.what = what, .number = number, .size = size, .at = at},
                  sent, (struct iovec){0});
}

long ask_socket(int descriptor, long what, long size, long at) {
  if (kind_of(descriptor) != simulated_socket) return -ENOTSOCK;
  exchange(descriptors[descriptor].number, what, size, at);
  return simulator.result;
}

static bool is_ready(int descriptor, int event) {
  return readiness_of(descriptor).events & (event | POLLERR | POLLHUP);
}

// Waits if the socket blocks. Returns `result` if it does not, or after its timeout.
static long await_socket(int descriptor, int event, int flags, long result) {
  const Nanoseconds timeout = descriptors[descriptor].timeouts[event == POLLOUT];
  return blocks(descriptor, flags) ? poll_for(timeout == 0 ? never : timeout, result) : result;
}

// --- Making and closing --------------------------------------------------------------------------

void hold_socket(int descriptor) {
  if (kind_of(descriptor) == simulated_socket) ++shared.holders[descriptors[descriptor].number];
}

void release_socket(int descriptor) {
  if (kind_of(descriptor) != simulated_socket) return;
  if (--shared.holders[descriptors[descriptor].number] == 0)
    ask_socket(descriptor, socket_close, 0, 0);
}

// Gives the socket of the simulator's last answer a descriptor.
static long adopt_socket(int flags, bool is_unix) {
  const int number = (int)simulator.result;
  if (number < 0) return number;
  const long descriptor =
      adopt(KERNEL(eventfd2, 0, flags & (SOCK_NONBLOCK | SOCK_CLOEXEC)), simulated_socket);
  if (descriptor < 0) refuse("it has too many open files and sockets", "");
  descriptors[descriptor].number = number;
  descriptors[descriptor].is_unix = is_unix;
  hold_socket((int)descriptor);
  return descriptor;
}

// A server may listen on a unix socket for its operator, but nobody can connect to one.
// A unix socket for datagrams leads to syslog, which is the node's log.
long do_socket(int family, int type, int protocol) {
  if (simulator.host_name[0] == 0 || (family != AF_INET && family != AF_UNIX)) return -EAFNOSUPPORT;
  const int flags = type & (SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (simulator.is_server && family == AF_UNIX && type - flags == SOCK_DGRAM)
    return adopt(KERNEL(eventfd2, 0, flags), output);
  if (type - flags != SOCK_STREAM || (protocol != 0 && protocol != IPPROTO_TCP))
    return -EPROTONOSUPPORT;
  exchange(0, socket_open, family == AF_UNIX, 0);
  return adopt_socket(flags, family == AF_UNIX);
}

long do_shutdown(int descriptor, int how) {
  return kind_of(descriptor) == simulated_socket ? ask_socket(descriptor, socket_shutdown, how, 0)
                                                 : change_descriptor();
}

// --- Addresses and connections -------------------------------------------------------------------

static long ask_with_address(int descriptor, long what, const struct sockaddr* given,
                             socklen_t size) {
  const struct sockaddr_in* const address = (const void*)given;
  if (size < sizeof *address) return -EINVAL;
  if (given->sa_family != AF_INET) return -EAFNOSUPPORT;
  return ask_socket(descriptor, what, 0,
                    (long)__builtin_bswap32(address->sin_addr.s_addr) << 16 |
                        __builtin_bswap16(address->sin_port));
}

// Stores the address of the simulator's last answer.
static void store_address(int descriptor, void* out, socklen_t* size) {
  if (out == NULL) return;
  const bool is_unix = descriptors[descriptor].is_unix;
  const struct sockaddr_in address = {
      .sin_family = is_unix ? AF_UNIX : AF_INET,
      .sin_port = __builtin_bswap16((uint16_t)simulator.address),
      .sin_addr = {__builtin_bswap32((uint32_t)(simulator.address >> 16))}};
  memcpy(out, &address, least(*size, sizeof address));
  *size = is_unix ? sizeof address.sin_family : sizeof address;
}

static long get_address(int descriptor, bool of_peer, void* out, socklen_t* size) {
  if (kind_of(descriptor) != simulated_socket) return pass_to_kernel();
  const long error = ask_socket(descriptor, socket_address, of_peer, 0);
  if (error == 0) store_address(descriptor, out, size);
  return error;
}

long do_getsockname(int descriptor, void* address, socklen_t* size) {
  return get_address(descriptor, false, address, size);
}
long do_getpeername(int descriptor, void* address, socklen_t* size) {
  return get_address(descriptor, true, address, size);
}

// An empty file stands for the name of a unix socket.
long do_bind(int descriptor, const struct sockaddr* address, socklen_t size) {
  if (address->sa_family != AF_UNIX)
    return ask_with_address(descriptor, socket_bind, address, size);
  const long file =
      do_open(((const struct sockaddr_un*)address)->sun_path, O_WRONLY | O_CREAT | O_EXCL, 0777);
  if (file == -EEXIST) return -EADDRINUSE;
  return file < 0 ? file : do_close((int)file);
}

long do_listen(int descriptor, int backlog) {
  return ask_socket(descriptor, socket_listen, (unsigned)backlog, 0);
}

long do_accept4(int listener, void* peer, socklen_t* size, int flags) {
  if (kind_of(listener) != simulated_socket) return -ENOTSOCK;
  if (!is_ready(listener, POLLIN)) return await_socket(listener, POLLIN, 0, -EAGAIN);
  if (ask_socket(listener, socket_accept, 0, 0) >= 0) store_address(listener, peer, size);
  return adopt_socket(flags, false);
}

long do_accept(int listener, void* peer, socklen_t* size) {
  return do_accept4(listener, peer, size, 0);
}

static bool is_syslog(const void* address) {
  return compare(((const struct sockaddr_un*)address)->sun_path, "/dev/log") == 0;
}

long write_syslog(const struct iovec* parts, int count, const void* peer) {
  if (peer != NULL && !is_syslog(peer)) return -ENOENT;
  long written = 0;
  for (int i = 0; i < count; ++i) written += write_output(parts[i].iov_base, parts[i].iov_len);
  write_output("\n", 1);
  return written;
}

// As in Linux, the call after the handshake gives its result.
long do_connect(int descriptor, const struct sockaddr* address, socklen_t size) {
  if (address->sa_family == AF_UNIX)
    return kind_of(descriptor) == output && is_syslog(address) ? 0 : -ENOENT;
  if (current->state != polling) {
    const long result = ask_with_address(descriptor, socket_connect, address, size);
    if (result != -EINPROGRESS || !blocks(descriptor, 0)) return result;
  }
  if (!is_ready(descriptor, POLLOUT)) return await_socket(descriptor, POLLOUT, 0, -EINPROGRESS);
  return ask_with_address(descriptor, socket_connect, address, size);
}

// --- Options -------------------------------------------------------------------------------------

static Nanoseconds* timeout_of(int descriptor, int level, int name) {
  if (level != SOL_SOCKET || (name != SO_RCVTIMEO && name != SO_SNDTIMEO)) return NULL;
  return &descriptors[descriptor].timeouts[name == SO_SNDTIMEO];
}

// Of SO_LINGER, the simulator hears only whether a close resets the connection.
long do_setsockopt(int descriptor, int level, int name, const int* value, socklen_t size) {
  if (kind_of(descriptor) != simulated_socket) return pass_to_kernel();
  Nanoseconds* const timeout = timeout_of(descriptor, level, name);
  const bool lingers = level == SOL_SOCKET && name == SO_LINGER;
  if (size < (timeout != NULL ? sizeof(struct timeval)
              : lingers       ? sizeof(struct linger)
                              : sizeof *value))
    return -EINVAL;
  if (timeout == NULL)
    return ask_socket(descriptor, socket_set_option, lingers ? value[0] && !value[1] : *value,
                      (long)level << 16 | name);
  *timeout = span_of_timeval((const struct timeval*)value);
  return 0;
}

long do_getsockopt(int descriptor, int level, int name, void* value, socklen_t* size) {
  if (level == SOL_SOCKET && name == SO_PEERCRED) return -ENOPROTOOPT;  // has the real ids
  if (kind_of(descriptor) != simulated_socket) return pass_to_kernel();
  const Nanoseconds* const timeout = timeout_of(descriptor, level, name);
  if (timeout != NULL) {
    const struct timeval span = timeval_of(*timeout);
    memcpy(value, &span, *size = least(*size, sizeof span));
    return 0;
  }
  const int result = (int)ask_socket(descriptor, socket_get_option, 0, (long)level << 16 | name);
  if (result < 0) return result;
  memcpy(value, &result, *size = least(*size, sizeof result));
  return 0;
}

// --- Reading and writing. Thread::written counts the bytes of a call that is tried again. --------

static size_t total_of(const struct iovec* parts, int count) {
  size_t total = 0;
  for (int i = 0; i < count; ++i) total += parts[i].iov_len;
  return total;
}

// Copies from `bytes` to the rest of the parts, or the other way.
static void copy_parts(const struct iovec* part, char* bytes, size_t size, bool gathers) {
  for (size_t skipped = current->written; size > 0; ++part) {
    const size_t from = least(skipped, part->iov_len), length = least(size, part->iov_len - from);
    char* const own = (char*)part->iov_base + from;
    memcpy(gathers ? bytes : own, gathers ? own : bytes, length);
    skipped -= from;
    bytes += length;
    size -= length;
  }
}

static long done_or(long result) { return current->written > 0 ? (long)current->written : result; }

// A short result promises an empty buffer, on which edge-triggered programs rely.
long read_socket(int descriptor, const struct iovec* parts, int count, int flags) {
  if (flags & (MSG_ERRQUEUE | MSG_OOB)) return -EAGAIN;
  const size_t total = total_of(parts, count);
  while (current->written < total) {
    if (!is_ready(descriptor, POLLIN))
      return await_socket(descriptor, POLLIN, flags, done_or(-EAGAIN));
    const char* const bytes =
        exchange(descriptors[descriptor].number, socket_receive,
                 least(total - current->written, max_transfer), (flags & MSG_PEEK) != 0);
    const long got = simulator.result;
    if (got <= 0) return done_or(got);
    if ((flags & MSG_TRUNC) == 0) copy_parts(parts, (char*)bytes, got, false);
    current->written += got;
    current->idle_polls = 0;
    const bool has_more = got == max_transfer && ask_socket(descriptor, socket_unread, 0, 0) > 0;
    if ((flags & MSG_PEEK) || !(has_more || (flags & MSG_WAITALL))) break;
  }
  return done_or(0);
}

// Sends from the parts or, if there are none, from a file.
static long send_all(int descriptor, const struct iovec* parts, int file, long offset, size_t total,
                     int flags) {
  while (current->written < total) {
    if (!is_ready(descriptor, POLLOUT))
      return await_socket(descriptor, POLLOUT, flags, done_or(-EAGAIN));
    long size = least(total - current->written, max_transfer);
    if (parts != NULL) copy_parts(parts, outgoing, size, true);
    if (parts == NULL) size = KERNEL(pread64, file, outgoing, size, offset + current->written);
    if (size > 0) size = ask_socket(descriptor, socket_send, size, 0);
    if (done_or(size) == -EPIPE && (flags & MSG_NOSIGNAL) == 0) send_signal(current, SIGPIPE);
    if (size <= 0) return done_or(size);
    current->written += size;
  }
  return done_or(0);
}

long write_socket(int descriptor, const struct iovec* parts, int count, int flags) {
  return send_all(descriptor, parts, -1, 0, total_of(parts, count), flags);
}

// Between two files, libraries fall back to read and write.
long do_sendfile(int descriptor, int file, off_t* offset, size_t size) {
  if (kind_of(descriptor) != simulated_socket) return -ENOSYS;
  const long from = offset != NULL ? *offset : KERNEL(lseek, file, 0, SEEK_CUR);
  const long sent = send_all(descriptor, NULL, file, from, size, 0);
  if (sent > 0 && offset != NULL) *offset += sent;
  if (sent > 0 && offset == NULL) KERNEL(lseek, file, sent, SEEK_CUR);
  return sent;
}
