// The calls on sockets. The simulator holds their state (socket_table.h); this file converts
// arguments and makes threads wait.
#include <linux/netlink.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/un.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

static const Kind simulated_socket;  // Its operations are at the end of this file.
static char outgoing[max_transfer];

// Answers a read from the preview in the simulator's last answer.
static const char* read_preview(int number, long size, bool peeks) {
  const char* const bytes = bytes_of_answer() + simulator.preview_begin;
  simulator.result = least_of(size, simulator.preview_end - simulator.preview_begin);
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
  const struct DeferredCall call = {.what = what, .number = number, .size = size, .at = at};
  if (knows_result(number, what) && defer(call, &sent, 1)) {
    if (what == socket_receive) return read_preview(number, size, at != 0);
    simulator.result = sent.iov_len;
    return NULL;
  }
  return ask_with((struct ControlQuestion){.what = what, .number = number, .size = size, .at = at},
                  sent, (struct iovec){0});
}

static bool is_socket(int descriptor) { return kind_of(descriptor) == &simulated_socket; }

static long ask_socket(int descriptor, long what, long size, long at) {
  if (!is_socket(descriptor)) return -ENOTSOCK;
  exchange(descriptors[descriptor].number, what, size, at);
  return simulator.result;
}

static bool is_datagram_socket(int descriptor) {
  return is_socket(descriptor) && descriptors[descriptor].has_datagrams;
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

// Gives the socket of the simulator's last answer a descriptor.
static long adopt_socket(int flags, bool has_datagrams) {
  const int number = (int)simulator.result;
  if (number < 0) return number;
  const long descriptor = open_stand_in(&simulated_socket, flags & (SOCK_NONBLOCK | SOCK_CLOEXEC));
  if (descriptor < 0) refuse("it has too many open files and sockets", "");
  descriptors[descriptor].number = number;
  descriptors[descriptor].has_datagrams = has_datagrams;
  return descriptor;
}

static long check_socket_kind(int family, int type, int protocol) {
  if (family == AF_NETLINK) {
    if (type != SOCK_RAW && type != SOCK_DGRAM) return -ESOCKTNOSUPPORT;
    return protocol == NETLINK_ROUTE ? 0 : -EPROTONOSUPPORT;
  }
  if (family != AF_INET && family != AF_INET6 && family != AF_UNIX) return -EAFNOSUPPORT;
  if (type == SOCK_RAW) return -EPERM;
  if (family == AF_UNIX && type == SOCK_SEQPACKET) return lacks("SOCK_SEQPACKET", ESOCKTNOSUPPORT);
  if (type != SOCK_STREAM && type != SOCK_DGRAM) return -ESOCKTNOSUPPORT;
  const int usual = family == AF_UNIX ? PF_UNIX : type == SOCK_STREAM ? IPPROTO_TCP : IPPROTO_UDP;
  return protocol == 0 || protocol == usual ? 0 : -EPROTONOSUPPORT;
}

long do_socket(int family, int type, int protocol) {
  if (simulator.host_name[0] == 0) return -EAFNOSUPPORT;
  const int flags = type & (SOCK_NONBLOCK | SOCK_CLOEXEC);
  const long error = check_socket_kind(family, type - flags, protocol);
  if (error != 0) return error;
  const bool has_datagrams = type - flags != SOCK_STREAM;
  exchange(guest_pid, socket_open, family, has_datagrams ? SOCK_DGRAM : SOCK_STREAM);
  return adopt_socket(flags, has_datagrams);
}

long do_shutdown(int descriptor, int how) {
  return is_socket(descriptor) ? ask_socket(descriptor, socket_shutdown, how, 0)
                               : change_descriptor();
}

// --- Addresses and connections -------------------------------------------------------------------

// Returns the path in the address of a unix socket, and an empty text for any other address.
static Text path_in(const struct sockaddr* address, socklen_t size) {
  Text path = {0};
  if (size > sizeof(sa_family_t) && size <= sizeof(struct sockaddr_un) &&
      address->sa_family == AF_UNIX)
    memcpy(path.chars, ((const struct sockaddr_un*)address)->sun_path, size - sizeof(sa_family_t));
  path.size = length_of(path.chars);
  return path;
}

// Syslog is a part of the node's log.
static bool is_syslog(const struct sockaddr* address, socklen_t size) {
  return simulator.is_server && compare(path_in(address, size).chars, "/dev/log") == 0;
}

// For a datagram, the first `data_size` bytes of `outgoing` follow the address.
static long ask_with_address(int descriptor, long what, const struct sockaddr* address,
                             socklen_t size, size_t data_size, uint32_t source_ip) {
  if (!is_socket(descriptor)) return -ENOTSOCK;
  if (size > sizeof(struct sockaddr_storage)) return -EINVAL;
  const Text path = path_in(address, size);
  struct stat file = {0};
  const long error = path.size > 0 ? do_stat(path.chars, &file) : 0;
  if (error != 0) return error;
  ask_with((struct ControlQuestion){.what = what,
                                    .number = descriptors[descriptor].number,
                                    .size = size,
                                    .at = path.size > 0 ? file.st_ino : source_ip},
           (struct iovec){(void*)address, size}, (struct iovec){outgoing, data_size});
  // A call that must wait has changed nothing. Otherwise it would be tried again without an end.
  if (simulator.result != -EAGAIN) has_changed = has_made_call = true;
  return simulator.result;
}

// Stores the address of the simulator's last answer.
static void store_address(void* out, socklen_t* size) {
  if (out == NULL) return;
  memcpy(out, bytes_of_answer(), least_of(*size, simulator.address_size));
  *size = simulator.address_size;
}

static long get_address(int descriptor, bool of_peer, void* out, socklen_t* size) {
  if (!is_socket(descriptor)) return pass_to_kernel();
  const long error = ask_socket(descriptor, socket_address, of_peer, 0);
  if (error == 0) store_address(out, size);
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
  const Text path = path_in(address, size);
  if (path.size > 0) {
    const int file = (int)do_open(path.chars, O_WRONLY | O_CREAT | O_EXCL, 0777);
    if (file < 0) return file == -EEXIST ? -EADDRINUSE : file;
    ask_about((struct ControlQuestion){.what = control_socket_file, .number = inode_of(file)}, "",
              "");
    do_close(file);
  }
  const long error = ask_with_address(descriptor, socket_bind, address, size, 0, 0);
  if (error != 0 && path.size > 0) do_unlink(path.chars);
  return error;
}

long do_listen(int descriptor, int backlog) {
  note_listening();
  return ask_socket(descriptor, socket_listen, (unsigned)backlog, 0);
}

long do_accept4(int listener, void* peer, socklen_t* size, int flags) {
  if (!is_socket(listener)) return -ENOTSOCK;
  if (descriptors[listener].has_datagrams) return -EOPNOTSUPP;
  if (!is_ready(listener, POLLIN)) return await_socket(listener, POLLIN, 0, -EAGAIN);
  if (ask_socket(listener, socket_accept, 0, 0) >= 0) store_address(peer, size);
  return adopt_socket(flags, false);
}

long do_accept(int listener, void* peer, socklen_t* size) {
  return do_accept4(listener, peer, size, 0);
}

// As in Linux, the call after the handshake gives its result.
long do_connect(int descriptor, const struct sockaddr* address, socklen_t size) {
  if (is_syslog(address, size) && is_socket(descriptor)) {
    if (!descriptors[descriptor].has_datagrams) return -EPROTOTYPE;
    adopt(descriptor, &server_log);
    descriptors[descriptor].number = 0;
    return 0;
  }
  if (current->state != polling) {
    const long result = ask_with_address(descriptor, socket_connect, address, size, 0, 0);
    if ((result != -EINPROGRESS && result != -EAGAIN) || !blocks(descriptor, 0)) return result;
  }
  if (!is_ready(descriptor, POLLOUT)) return await_socket(descriptor, POLLOUT, 0, -EINPROGRESS);
  const long result = ask_with_address(descriptor, socket_connect, address, size, 0, 0);
  // A unix socket waits for room in the backlog.
  return result == -EAGAIN ? await_socket(descriptor, POLLOUT, 0, result) : result;
}

// Serves an ioctl of netdevice(7), with a struct ifconf or a struct ifreq.
static long ask_about_interface(int descriptor, unsigned request, void* argument) {
  const struct iovec given = {argument, request == SIOCGIFCONF ? 0 : sizeof(struct ifreq)};
  const char* const bytes = ask_with(
      (struct ControlQuestion){
          .what = socket_interface, .number = descriptors[descriptor].number, .at = request},
      given, (struct iovec){0});
  if (simulator.result < 0) return simulator.result;
  struct ifconf* const list = argument;
  if (request != SIOCGIFCONF) {
    memcpy(argument, bytes, given.iov_len);
  } else if (list->ifc_buf == NULL) {
    list->ifc_len = (int)simulator.result;
  } else {
    list->ifc_len =
        least_of(list->ifc_len - list->ifc_len % sizeof(struct ifreq), simulator.result);
    memcpy(list->ifc_buf, bytes, list->ifc_len);
  }
  return 0;
}

// --- Options -------------------------------------------------------------------------------------

static Nanoseconds* timeout_of(int descriptor, int level, int name) {
  if (level != SOL_SOCKET || (name != SO_RCVTIMEO && name != SO_SNDTIMEO)) return NULL;
  return &descriptors[descriptor].timeouts[name == SO_SNDTIMEO];
}

// Fails for the options that would change what a socket delivers. The rest only tune it.
static long check_option(int level, int name) {
  // Programs probe for these, because only recent kernels have them.
  if (level == IPPROTO_UDP || level == SOL_NETLINK) return -ENOPROTOOPT;
  if (level == SOL_IP && (name == IP_ADD_MEMBERSHIP || name == MCAST_JOIN_GROUP))
    return lacks("multicast", ENODEV);
  if (level != SOL_SOCKET) return 0;
  if (name == SO_PASSCRED) return lacks("SO_PASSCRED", ENOPROTOOPT);
  if (name == SO_TIMESTAMP || name == SO_TIMESTAMPNS || name == SO_TIMESTAMPING)
    return lacks("SO_TIMESTAMP", ENOPROTOOPT);
  return name == SO_RCVBUFFORCE || name == SO_SNDBUFFORCE ? -EPERM : 0;
}

// Of SO_LINGER, the simulator hears only whether a close resets the connection.
static long set_socket_option(int descriptor, int level, int name, const int* value,
                              socklen_t size) {
  const long error = check_option(level, name);
  if (error != 0) return error;
  if (level == SOL_IP && size == 1)
    return set_socket_option(descriptor, level, name, &(int){*(const uint8_t*)value}, sizeof(int));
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
  const bool wants_peer = level == SOL_SOCKET && name == SO_PEERCRED;
  // For a pair of sockets, the kernel would tell the real ids.
  if (!is_socket(descriptor))
    return wants_peer ? lacks("SO_PEERCRED for a pair of sockets", ENOPROTOOPT) : pass_to_kernel();
  const Nanoseconds* const timeout = timeout_of(descriptor, level, name);
  if (timeout != NULL) {
    const struct timeval span = timeval_of(*timeout);
    memcpy(value, &span, *size = least_of(*size, sizeof span));
    return 0;
  }
  const int result = (int)ask_socket(descriptor, socket_get_option, 0, (long)level << 16 | name);
  if (result < 0) return result;
  if (wants_peer) {
    const struct ucred peer = {result, user_ids.effective, group_ids.effective};
    memcpy(value, &peer, *size = least_of(*size, sizeof peer));
  } else {
    memcpy(value, &result, *size = least_of(*size, sizeof result));
  }
  return 0;
}

// --- Reading and writing. Thread::written counts the bytes of a call that is tried again. --------

static long done_or(long result) { return current->written > 0 ? (long)current->written : result; }

// A short result promises an empty buffer, on which edge-triggered programs rely.
static long read_bytes(int descriptor, const struct iovec* parts, int count, int flags) {
  const size_t total = total_of(parts, count);
  while (current->written < total) {
    if (!is_ready(descriptor, POLLIN))
      return await_socket(descriptor, POLLIN, flags, done_or(-EAGAIN));
    const char* const bytes =
        exchange(descriptors[descriptor].number, socket_receive,
                 least_of(total - current->written, max_transfer), (flags & MSG_PEEK) != 0);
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

static long read_datagram(int descriptor, struct msghdr* message, int flags) {
  if (!is_ready(descriptor, POLLIN)) return await_socket(descriptor, POLLIN, flags, -EAGAIN);
  const long size = ask_socket(descriptor, socket_receive, 0, (flags & MSG_PEEK) != 0);
  if (size < 0) return size;
  current->idle_polls = 0;
  store_address(message->msg_name, &message->msg_namelen);
  char* const control = (char*)bytes_of_answer() + simulator.address_size;
  const bool control_fits = message->msg_controllen >= (size_t)simulator.control_size;
  message->msg_controllen = control_fits ? simulator.control_size : 0;
  memcpy(message->msg_control, control, message->msg_controllen);
  const long kept = least_of(size, total_of(message->msg_iov, message->msg_iovlen));
  copy_parts(message->msg_iov, control + simulator.control_size, kept, false);
  message->msg_flags = (kept < size ? MSG_TRUNC : 0) | (control_fits ? 0 : MSG_CTRUNC);
  return flags & MSG_TRUNC ? size : kept;
}

static long receive_from_socket(int descriptor, struct msghdr* message, int flags) {
  if (flags & (MSG_ERRQUEUE | MSG_OOB)) return -EAGAIN;
  if (descriptors[descriptor].has_datagrams) return read_datagram(descriptor, message, flags);
  message->msg_controllen = message->msg_namelen = message->msg_flags = 0;
  return read_bytes(descriptor, message->msg_iov, message->msg_iovlen, flags);
}

// Sends from the parts or, if there are none, from a file.
static long send_all(int descriptor, const struct iovec* parts, int file, long offset, size_t total,
                     int flags) {
  while (current->written < total) {
    if (!is_ready(descriptor, POLLOUT))
      return await_socket(descriptor, POLLOUT, flags, done_or(-EAGAIN));
    long size = least_of(total - current->written, max_transfer);
    if (parts != NULL) copy_parts(parts, outgoing, size, true);
    if (parts == NULL) size = KERNEL(pread64, file, outgoing, size, offset + current->written);
    if (size > 0) size = ask_socket(descriptor, socket_send, size, 0);
    if (done_or(size) == -EPIPE && (flags & MSG_NOSIGNAL) == 0) send_signal(current, SIGPIPE);
    if (size <= 0) return done_or(size);
    current->written += size;
  }
  return done_or(0);
}

// Returns the address from which the control messages want a datagram to come, 0 if they name none,
// or an error.
static long source_in_controls(const struct msghdr* message) {
  uint32_t source = 0;
  for (size_t at = 0; at + sizeof(struct cmsghdr) <= message->msg_controllen;) {
    const struct cmsghdr* const each = (void*)((char*)message->msg_control + at);
    if (each->cmsg_len < sizeof *each) return -EINVAL;
    if (each->cmsg_level == IPPROTO_UDP) return lacks("UDP_SEGMENT", EINVAL);
    if (each->cmsg_level == SOL_IP && each->cmsg_type == IP_PKTINFO)
      source = ((const struct in_pktinfo*)CMSG_DATA(each))->ipi_spec_dst.s_addr;
    if (each->cmsg_level == SOL_IPV6 && each->cmsg_type == IPV6_PKTINFO)
      source = ((const struct in6_pktinfo*)CMSG_DATA(each))->ipi6_addr.s6_addr32[3];
    at += CMSG_ALIGN(each->cmsg_len);
  }
  return __builtin_bswap32(source);
}

static long send_to_socket(int descriptor, const struct msghdr* message, int flags) {
  if (passes_descriptors(message)) refuse("it passes a descriptor over a named unix socket", "");
  const size_t size = total_of(message->msg_iov, message->msg_iovlen);
  if (!is_datagram_socket(descriptor))
    return send_all(descriptor, message->msg_iov, -1, 0, size, flags);
  const socklen_t name_size = message->msg_name == NULL ? 0 : message->msg_namelen;
  if (is_syslog(message->msg_name, name_size)) return write_syslog(message);
  if (size > max_transfer) {
    const long family = ask_socket(descriptor, socket_get_option, 0, SOL_SOCKET << 16 | SO_DOMAIN);
    return family == AF_UNIX ? lacks("a unix datagram of over 64 KiB", EMSGSIZE) : -EMSGSIZE;
  }
  const long source_ip = source_in_controls(message);
  if (source_ip < 0) return source_ip;
  if (flags & MSG_MORE) refuse("it builds a datagram with MSG_MORE", "");
  copy_parts(message->msg_iov, outgoing, size, true);
  const long sent = ask_with_address(descriptor, socket_send_datagram, message->msg_name, name_size,
                                     size, source_ip);
  if (sent == -EOPNOTSUPP) return lacks("a request of netlink other than for a list", EOPNOTSUPP);
  return sent == -EAGAIN ? await_socket(descriptor, POLLOUT, flags, sent) : sent;
}

// Both calls wait only for their first datagram, and so may handle fewer than they were given.
long do_sendmmsg(int descriptor, struct mmsghdr* messages, unsigned count, int flags) {
  if (!is_datagram_socket(descriptor))
    refuse("it uses sendmmsg on a stream or a pair of sockets", "");
  for (unsigned done = 0; done < count; ++done, flags |= MSG_DONTWAIT) {
    // A later send would consume the error, which the next call must report.
    if (done > 0 && is_ready(descriptor, POLLERR)) return done;
    const long size = send_to_socket(descriptor, &messages[done].msg_hdr, flags);
    if (size < 0) return done > 0 ? done : size;
    messages[done].msg_len = size;
  }
  return count;
}

long do_recvmmsg(int descriptor, struct mmsghdr* messages, unsigned count, int flags) {
  if (!is_datagram_socket(descriptor))
    refuse("it uses recvmmsg on a stream or a pair of sockets", "");
  for (unsigned done = 0; done < count; ++done, flags |= MSG_DONTWAIT) {
    const long size = receive_from_socket(descriptor, &messages[done].msg_hdr, flags);
    if (size < 0) return done > 0 ? done : size;
    messages[done].msg_len = size;
  }
  return count;
}

// Between two files, libraries fall back to read and write.
long do_sendfile(int descriptor, int file, off_t* offset, size_t size) {
  if (!is_socket(descriptor) || is_datagram_socket(descriptor)) return -ENOSYS;
  const long from = offset != NULL ? *offset : KERNEL(lseek, file, 0, SEEK_CUR);
  const long sent = send_all(descriptor, NULL, file, from, size, 0);
  if (sent > 0 && offset != NULL) *offset += sent;
  if (sent > 0 && offset == NULL) KERNEL(lseek, file, sent, SEEK_CUR);
  return sent;
}

// --- The kind ------------------------------------------------------------------------------------

static long read_socket(int descriptor, const struct iovec* parts, int count) {
  struct msghdr message = message_of(parts, count);
  return receive_from_socket(descriptor, &message, 0);
}

static long write_socket(int descriptor, const struct iovec* parts, int count) {
  const struct msghdr message = message_of(parts, count);
  return send_to_socket(descriptor, &message, 0);
}

static struct SocketReadiness readiness_of_socket(int descriptor) {
  return shared.readiness[descriptors[descriptor].number];
}

static long ioctl_of_socket(int descriptor, unsigned request, long argument) {
  if (request >= SIOCGIFNAME && request <= SIOCGIFTXQLEN)
    return ask_about_interface(descriptor, request, (void*)argument);
  if (request != FIONREAD) return usual_ioctl(descriptor, request, argument);
  *(int*)argument = (int)ask_socket(descriptor, socket_unread, 0, 0);
  return 0;
}

static void stat_socket(int descriptor, struct stat* status) { status->st_mode = S_IFSOCK | 0755; }

static void release_socket(int descriptor) { ask_socket(descriptor, socket_close, 0, 0); }

static const Kind simulated_socket = {
    .read = read_socket,
    .write = write_socket,
    .receive = receive_from_socket,
    .send = send_to_socket,
    .set_option = set_socket_option,
    .readiness = readiness_of_socket,
    .ioctl = ioctl_of_socket,
    .stat = stat_socket,
    .release = release_socket,
    .read_may_wait = true,
    .is_sequential = true,
};
