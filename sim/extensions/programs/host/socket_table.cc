#include "sim/extensions/programs/host/socket_table.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>

#include <algorithm>

#include "sim/base/sentence.h"
#include "sim/base/text.h"
#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/host/interfaces.h"
#include "sim/protocol/host/effects.h"

namespace ballast::external {
namespace {

constexpr long long option_key(int level, int name) { return level * 65536LL + name; }

// Linux's defaults, from tcp(7) and ip-sysctl.rst.
constexpr std::pair<long long, long long> default_options[] = {
    {option_key(SOL_IP, IP_TTL), 64},
    {option_key(SOL_IP, IP_MULTICAST_TTL), 1},
    {option_key(SOL_SOCKET, SO_SNDBUF), 87'040},
    {option_key(SOL_SOCKET, SO_RCVBUF), 131'072},
    {option_key(SOL_TCP, TCP_MAXSEG), 1448},
    {option_key(SOL_TCP, TCP_KEEPIDLE), 7200},
    {option_key(SOL_TCP, TCP_KEEPINTVL), 75},
    {option_key(SOL_TCP, TCP_KEEPCNT), 9}};
constexpr std::uint32_t first_ephemeral_port = 32'768, ephemeral_ports = 28'232;
constexpr long long datagram_buffer_size = 212'992;  // This is net.core.rmem_default and rmem_max.
constexpr std::uint64_t writes_per_split = 16;

}  // namespace

long long SocketTable::Socket::option(int level, int name) const {
  const long long key = option_key(level, name);
  const auto set = options.find(key);
  if (has_datagrams && level == SOL_SOCKET && (name == SO_RCVBUF || name == SO_SNDBUF)) {
    // Linux doubles the size that a program asks for, to make room for its own bookkeeping.
    return set == options.end() ? datagram_buffer_size
                                : 2 * std::min(set->second, datagram_buffer_size);
  }
  if (set != options.end()) return set->second;
  for (const auto& [each, value] : default_options) {
    if (each == key) return value;
  }
  return 0;
}

bool SocketTable::Socket::is_internet() const { return family == AF_INET || family == AF_INET6; }

bool SocketTable::Socket::takes_ipv4() const {
  return family == AF_INET || (family == AF_INET6 && option(SOL_IPV6, IPV6_V6ONLY) == 0);
}

std::string SocketTable::Socket::local_sockaddr() const {
  return sockaddr_of(family, {0, local, local_name, netlink_port});
}

std::string SocketTable::Socket::remote_sockaddr() const {
  return sockaddr_of(family, {0, remote, remote_name});
}

// --- The program's calls -------------------------------------------------------------------------

SocketTable::Socket& SocketTable::open() {
  const auto number = static_cast<std::size_t>(
      std::ranges::find(sockets_, State::unused, &Socket::state) - sockets_.begin());
  if (number == max_sockets) throw ProgramError{not_covered, ": it has more than 8,192 sockets"};
  sockets_.resize(std::max(sockets_.size(), number + 1));
  readiness_.resize(sockets_.size());
  update(sockets_[number] = {number, State::fresh}, true);
  return sockets_[number];
}

std::string SocketTable::serve(const ControlQuestion& question, std::string_view bytes,
                               ControlAnswer& answer) {
  const auto number = static_cast<std::size_t>(question.number);
  Message out;
  if (question.what == socket_open) {
    Socket& socket = open();
    socket.family = static_cast<int>(question.size);
    socket.has_datagrams = question.at != SOCK_STREAM;
    socket.process = question.number;
    update(socket, false);
    answer.result = static_cast<long long>(socket.number);
  } else if (number >= sockets_.size() || sockets_[number].state == State::unused) {
    answer.result = -EBADF;
  } else {
    answer.result = call(sockets_[number], question, bytes, out);
    update(sockets_[number], question.what == socket_shutdown);
  }
  answer.address_size = std::ssize(out.address);
  answer.control_size = std::ssize(out.control);
  return out.address + out.control + out.bytes;
}

// After reading a preview, the host marks the socket as not readable. So there is no preview if
// more bytes or the end of the stream would follow, or if the read would open the window of a peer.
std::string SocketTable::take_preview(ControlAnswer& answer) {
  const auto heard = by_link_.find(std::exchange(last_heard_, 0));
  if (heard == by_link_.end()) return {};
  const Socket& socket = sockets_[heard->second];
  if (socket.state != State::connected || socket.is_read_shut ||
      socket.unread.size() > max_transfer || socket.received + socket.unread.size() >= window_step)
    return {};
  answer.preview_socket = static_cast<long long>(socket.number);
  answer.preview_end = std::ssize(socket.unread);
  return {socket.unread.begin(), socket.unread.end()};
}

long long SocketTable::call(Socket& socket, const ControlQuestion& question, std::string_view given,
                            Message& out) {
  switch (question.what) {
    case socket_bind:
      return bind_to_name(socket, read_socket_name(socket.family, given, question.at));
    case socket_listen:
      return listen(socket, question.size);
    case socket_accept: {
      if (socket.queue.empty()) return -EINVAL;
      const Socket& accepted = sockets_[socket.queue.front()];
      socket.queue.pop_front();
      changed_ports_.insert(socket.local.port);
      out.address = accepted.remote_sockaddr();
      return static_cast<long long>(accepted.number);
    }
    case socket_connect:
      if (socket.has_datagrams && unpacked<sa_family_t>(given) == AF_UNSPEC) {
        dissolve_association(socket);
        return 0;
      }
      return connect_to_name(socket, read_socket_name(socket.family, given, question.at));
    case socket_send:
      return write(socket, given);
    case socket_send_datagram: {
      const std::string_view address = given.substr(0, static_cast<std::size_t>(question.size));
      return send_datagram(socket, address, question.at, given.substr(address.size()));
    }
    case socket_receive:
      if (socket.has_datagrams) return read_datagram(socket, question.at != 0, out);
      return read(socket, question.size, question.at != 0, out.bytes);
    case socket_unread:
      if (!socket.datagrams.empty()) return std::ssize(socket.datagrams.front().bytes);
      return std::ssize(socket.unread);
    case socket_shutdown:
      return shutdown(socket, question.size);
    case socket_close:
      close(socket, !socket.unread.empty() ||
                        (socket.is_internet() && socket.option(SOL_SOCKET, SO_LINGER) != 0));
      return 0;
    case socket_address:
      out.address = question.size == 0 ? socket.local_sockaddr() : socket.remote_sockaddr();
      return question.size == 0 || socket.state == State::connected ? 0 : -ENOTCONN;
    case socket_set_option:
      socket.options[question.at & option_key(255, 255)] =
          std::clamp<long long>(question.size, 0, INT32_MAX);
      changed_timeouts_.insert(socket.number);
      return 0;
    case socket_get_option:
      return get_option(socket, question.at);
    case socket_interface:
      out.bytes = given;
      return answer_interface_ioctl(interfaces_of(self_, addresses_), question.at, out.bytes);
    default:
      return -EINVAL;
  }
}

long long SocketTable::get_option(Socket& socket, long long key) {
  const auto level = static_cast<int>(key >> 16), name = static_cast<int>(key & 65535);
  if (key == option_key(SOL_SOCKET, SO_ERROR)) return std::exchange(socket.error, 0);
  if (key == option_key(SOL_SOCKET, SO_ACCEPTCONN)) return socket.state == State::listening;
  if (key == option_key(SOL_SOCKET, SO_DOMAIN)) return socket.family;
  if (key == option_key(SOL_SOCKET, SO_TYPE))
    return socket.has_datagrams ? SOCK_DGRAM : SOCK_STREAM;
  if (key == option_key(SOL_SOCKET, SO_PROTOCOL) && socket.is_internet())
    return socket.has_datagrams ? IPPROTO_UDP : IPPROTO_TCP;
  if (key == option_key(SOL_SOCKET, SO_PEERCRED)) return socket.remote_process;
  const bool is_known = level == SOL_SOCKET || level == SOL_TCP || socket.options.contains(key) ||
                        key == option_key(SOL_IPV6, IPV6_V6ONLY) ||
                        key == option_key(SOL_IP, IP_TOS) || socket.option(level, name) != 0;
  if (!is_known || key == option_key(SOL_TCP, TCP_INFO)) return -ENOPROTOOPT;
  return socket.option(level, name);
}

bool SocketTable::is_taken(const Socket& socket, SocketAddress address) const {
  const auto conflicts = [&](const Socket& other) {
    if (&other == &socket || other.local.port != address.port ||
        other.has_datagrams != socket.has_datagrams)
      return false;
    const auto both_have = [&](int name) {
      return other.option(SOL_SOCKET, name) != 0 && socket.option(SOL_SOCKET, name) != 0;
    };
    if (both_have(SO_REUSEPORT)) return false;
    if (socket.has_datagrams ? both_have(SO_REUSEADDR) : other.state != State::listening)
      return false;
    if (!socket.takes_ipv4() || !other.takes_ipv4())
      return other.family == socket.family && other.local.ip == address.ip;
    return other.local.ip == address.ip || other.local.ip == 0 || address.ip == 0;
  };
  return address.port != 0 && std::ranges::any_of(sockets_, conflicts);
}

int SocketTable::bind_to_name(Socket& socket, const SocketName& name) {
  if (name.error != 0) return -name.error;
  if (socket.family == AF_NETLINK) {
    socket.netlink_port =
        name.netlink_port != 0 ? name.netlink_port : static_cast<std::uint32_t>(socket.process);
    return 0;
  }
  if (socket.family == AF_UNIX) {
    if (!socket.local_name.path.empty()) return -EINVAL;
    if (unix_socket_at(name.unix_name) != nullptr) return -EADDRINUSE;
    socket.local_name = name.unix_name;
    // For an empty name, Linux picks an abstract one with five hexadecimal digits.
    if (name.unix_name.path.empty())
      socket.local_name.path = '\0' + to_hex(mix(++draws_)).substr(0, 5);
    return 0;
  }
  if (name.internet.ip != 0 && !socket.takes_ipv4()) return -EINVAL;
  if (const int error = bind(socket, name.internet)) return error;
  socket.chosen = name.internet;
  uses_udp_ |= socket.has_datagrams && socket.chosen.port != 0 && !socket.chosen.is_loopback();
  return 0;
}

int SocketTable::bind(Socket& socket, SocketAddress address) {
  if (socket.state != State::fresh || socket.local.port != 0) return -EINVAL;
  if (address.ip != 0 && !address.is_loopback() && address.ip != addresses_.ip_of(self_) &&
      addresses_.node_at(address) != self_) {
    warn_once(formatted("{} is no address of {}; \"hosts\" can make it one",
                        to_text(SocketAddress{address.ip}), to_text(self_)));
    return -EADDRNOTAVAIL;
  }
  if (is_taken(socket, address)) return -EADDRINUSE;
  const auto has_port = [&](const Socket& other) { return other.local.port == address.port; };
  for (bool is_free = address.port != 0; !is_free;
       is_free = std::ranges::none_of(sockets_, has_port))
    address.port = static_cast<Port>(first_ephemeral_port + mix(++draws_) % ephemeral_ports);
  socket.local = address;
  return 0;
}

int SocketTable::listen(Socket& socket, long long backlog) {
  if (socket.has_datagrams) return -EOPNOTSUPP;
  if (socket.state > State::listening) return -EINVAL;
  if (!socket.is_internet() && socket.local_name.path.empty()) return -EINVAL;
  if (is_taken(socket, socket.local)) return -EADDRINUSE;
  if (socket.is_internet()) bind(socket, {});
  socket.state = State::listening;
  socket.backlog =
      static_cast<std::size_t>(std::clamp<long long>(backlog, 0, max_listen_backlog)) + 1;
  changed_ports_.insert(socket.local.port);
  return 0;
}

int SocketTable::connect_to_name(Socket& socket, const SocketName& name) {
  if (name.error != 0) return -name.error;
  if (socket.family == AF_NETLINK) return name.netlink_port == 0 ? 0 : -EPERM;
  if (socket.family == AF_UNIX) return connect_unix(socket, name.unix_name);
  if (socket.family == AF_INET6 && name.internet.ip == 0) return -EADDRNOTAVAIL;  // It means ::1.
  if (!socket.takes_ipv4()) return -ENETUNREACH;
  return socket.has_datagrams ? associate(socket, name.internet) : connect(socket, name.internet);
}

// A unix socket needs no handshake.
int SocketTable::connect_unix(Socket& socket, const UnixName& name) {
  Socket* const other = unix_socket_at(name);
  if (other == nullptr) return -ECONNREFUSED;
  if (other->has_datagrams != socket.has_datagrams) return -EPROTOTYPE;
  if (!socket.has_datagrams) {
    if (other->state != State::listening) return -ECONNREFUSED;
    if (socket.state != State::fresh) return -EISCONN;
    if (other->queue.size() >= other->backlog) return -EAGAIN;
    socket.link = -(2 * dialled_++ + 1);
    socket.remote_process = other->process;
    by_link_[socket.link] = socket.number;
    take_connection(other, socket.link ^ 1, self_, {});
    Socket& accepted = sockets_[other->queue.back()];
    accepted.local_name = other->local_name;
    accepted.remote_name = socket.local_name;
    accepted.remote_process = socket.process;
  }
  socket.remote_name = other->local_name;
  socket.state = State::connected;
  update(socket, true);
  return 0;
}

int SocketTable::connect(Socket& socket, SocketAddress address) {
  if (socket.state == State::connecting) return -EALREADY;
  if (socket.state == State::ended)
    return socket.error == 0 ? -ECONNABORTED : -std::exchange(socket.error, 0);
  if (socket.state != State::fresh) return std::exchange(socket.owes_result, false) ? 0 : -EISCONN;
  if (address.port == 0) return -ECONNREFUSED;
  if (address.ip == 0) address.ip = INADDR_LOOPBACK;
  socket.peer = route_to(address);
  if (!socket.peer) return -ENETUNREACH;
  const bool is_local = socket.peer == self_;
  bind(socket, {});
  if (socket.local.ip == 0) socket.local.ip = is_local ? address.ip : addresses_.ip_of(self_);
  socket.remote = address;
  socket.port = address.port;
  socket.owes_result = true;
  socket.state = State::connecting;
  socket.link = (2 * dialled_++ + 1) * (is_local ? -1 : 1);
  by_link_[socket.link] = socket.number;
  changed_timeouts_.insert(socket.number);
  send(socket, SegmentKind::Connect);
  if (is_local && socket.state == State::connecting) socket.state = State::connected;
  update(socket, true);
  return -EINPROGRESS;
}

// The first write after the peer's close succeeds, and brings a reset.
long long SocketTable::write(Socket& socket, std::string_view bytes) {
  if (socket.family == AF_UNIX) {
    if (socket.state < State::connected) return -ENOTCONN;
    const auto peer = by_link_.find(socket.link ^ 1);
    if (socket.link == 0 || peer == by_link_.end() || sockets_[peer->second].is_read_shut)
      return -EPIPE;
  }
  if (socket.error != 0) return -std::exchange(socket.error, 0);
  if (socket.state != State::connected || socket.is_write_shut) return -EPIPE;
  if (socket.link == 0) {
    end(socket, EPIPE);
    return std::ssize(bytes);
  }
  bytes = bytes.substr(0, window_size - socket.in_flight);
  if (bytes.empty()) return -EAGAIN;
  socket.in_flight += bytes.size();
  const std::size_t split =
      mix(++draws_) % writes_per_split == 0 ? mix(++draws_) % bytes.size() : 0;
  if (split > 0) send(socket, SegmentKind::Data, bytes.substr(0, split));
  send(socket, SegmentKind::Data, bytes.substr(split));
  return std::ssize(bytes);
}

long long SocketTable::read(Socket& socket, long long size, bool peeks, std::string& bytes) {
  if (socket.state < State::connected) return -ENOTCONN;
  if (socket.unread.empty()) return socket.error == EPIPE ? 0 : -std::exchange(socket.error, 0);
  const auto end =
      socket.unread.begin() +
      std::clamp<long long>(size, 0, std::min<long long>(std::ssize(socket.unread), max_transfer));
  bytes.assign(socket.unread.begin(), end);
  if (!peeks) {
    socket.unread.erase(socket.unread.begin(), end);
    for (socket.received += bytes.size(); socket.received >= window_step;
         socket.received -= window_step)
      send(socket, SegmentKind::Window);
  }
  return std::ssize(bytes);
}

int SocketTable::shutdown(Socket& socket, long long how) {
  if (socket.state == State::listening && how != SHUT_WR) {
    for (const std::size_t each : std::exchange(socket.queue, {})) close(sockets_[each], true);
    changed_ports_.insert(socket.local.port);
    socket.state = State::fresh;
    return 0;
  }
  // Linux wakes the readers of an unconnected UDP socket, although the call fails.
  if (socket.state == State::connected || socket.has_datagrams)
    socket.is_read_shut |= how != SHUT_WR;
  if (socket.state != State::connected) return -ENOTCONN;
  if (how != SHUT_RD && !std::exchange(socket.is_write_shut, true))
    send(socket, SegmentKind::Shutdown);
  return 0;
}

void SocketTable::close(Socket& socket, bool resets) {
  for (const std::size_t each : std::exchange(socket.queue, {})) close(sockets_[each], true);
  if (socket.state == State::listening) changed_ports_.insert(socket.local.port);
  send(socket, resets ? SegmentKind::Reset : SegmentKind::Close);
  by_link_.erase(socket.link);
  if (socket.family == AF_UNIX) wake_blocked_senders();
  socket = {socket.number};
}

// As tcp_poll() and datagram_poll() in Linux.
void SocketTable::update(const Socket& socket, bool is_edge) {
  constexpr int in = POLLIN | POLLRDNORM, out = POLLOUT | POLLWRNORM;
  int events = socket.error != 0 ? POLLERR : 0;
  if (!socket.unread.empty() || !socket.queue.empty() || !socket.datagrams.empty()) events |= in;
  if (socket.is_read_shut) events |= in | POLLRDHUP;
  if (socket.has_datagrams && !socket.is_blocked) events |= out;
  const bool lacks_connection = socket.state == State::fresh && !socket.has_datagrams;
  if (lacks_connection || (socket.is_read_shut && socket.is_write_shut)) events |= out | POLLHUP;
  if (socket.state == State::connected && !socket.has_datagrams &&
      (socket.in_flight < window_size || socket.link == 0 || socket.is_write_shut))
    events |= out;
  readiness_[socket.number].events = static_cast<unsigned short>(events);
  readiness_[socket.number].may_defer_sends = socket.state == State::connected && socket.link > 0 &&
                                              socket.error == 0 && !socket.is_write_shut &&
                                              socket.in_flight + max_deferred_bytes < window_size;
  if (is_edge) ++readiness_[socket.number].changes;
}

// --- The network ---------------------------------------------------------------------------------

bool SocketTable::is_public(const Socket& socket) const {
  return socket.state == State::listening && socket.takes_ipv4() &&
         (!socket.local.is_loopback() || addresses_.node_at(socket.local) == self_);
}

std::vector<OpenSocket> SocketTable::list() const {
  // This has a word for each State.
  constexpr const char* states[] = {"", "unconnected", "listening", "connecting", "open", "closed"};
  std::vector<OpenSocket> found;
  for (const Socket& socket : sockets_) {
    if (socket.state == State::unused || socket.family == AF_NETLINK) continue;
    const auto address = [&](SocketAddress internet, const UnixName& name) {
      if (!socket.is_internet())  // As in ss(8), "@" begins an abstract name.
        return excerpt(name.path.starts_with('\0') ? "@" + name.path.substr(1) : name.path);
      if (internet == SocketAddress{}) return std::string();
      if (socket.family != AF_INET6) return to_text(internet);
      return formatted("[::{}]:{}",
                       internet.ip == 0 ? "" : "ffff:" + to_text(SocketAddress{internet.ip}),
                       internet.port);
    };
    const bool is_half_closed = socket.state == State::connected && socket.is_read_shut;
    const std::string protocol = socket.has_datagrams ? "udp" : "tcp";
    found.push_back(
        {!socket.is_internet() ? "unix" : protocol + (socket.family == AF_INET6 ? "6" : ""),
         is_half_closed ? "closed" : states[static_cast<int>(socket.state)],
         address(socket.local, socket.local_name), address(socket.remote, socket.remote_name),
         socket.unread.size() + socket.datagram_bytes + socket.queue.size()});
  }
  return found;
}

bool SocketTable::listens_on(Port port) const {
  return std::ranges::any_of(sockets_, [&](const Socket& each) {
    return is_public(each) && (port == 0 || each.local.port == port);
  });
}

// With SO_REUSEPORT, the peer's port picks one of several.
SocketTable::Socket* SocketTable::listener_for(const StreamSegment& opening, bool is_local) {
  std::vector<Socket*> fitting;
  for (Socket& each : sockets_) {
    if (each.local.port == opening.port && each.takes_ipv4() &&
        (is_local ? each.state == State::listening : is_public(each)))
      fitting.push_back(&each);
  }
  const auto is_elsewhere = [&](const Socket* each) {
    return each->local.ip != 0 && each->local.ip != opening.to.ip;
  };
  // Any address of the machine leads to a listener that has only one of them.
  if (is_local || !std::ranges::all_of(fitting, is_elsewhere)) std::erase_if(fitting, is_elsewhere);
  return fitting.empty() ? nullptr : fitting[mix(opening.from.port) % fitting.size()];
}

SocketTable::Socket* SocketTable::unix_socket_at(const UnixName& name) {
  // An accepted socket has the name of its listener, but the name does not lead to it.
  const auto found = std::ranges::find_if(sockets_, [&](const Socket& each) {
    return name.leads_to(each.local_name) && (each.has_datagrams || each.state <= State::listening);
  });
  return found == sockets_.end() ? nullptr : &*found;
}

NodeId SocketTable::route_to(SocketAddress address) {
  if (const NodeId node = addresses_.node_at(address)) return node;
  if (address.is_loopback() || address.ip == addresses_.ip_of(self_)) return self_;
  warn_once(formatted("no node has the address {}; \"hosts\" can name one",
                      to_text(SocketAddress{address.ip})));
  return {};
}

void SocketTable::warn_once(const std::string& sentence) {
  if (given_warnings_.insert(sentence).second)
    warnings_ += formatted("{}{}\n", host_warning_prefix, sentence);
}

// Without a listener, the connection is reset.
void SocketTable::take_connection(Socket* listener, Link link, NodeId peer,
                                  const StreamSegment& opening) {
  Socket& socket = open();
  socket = {.number = socket.number,
            .state = State::connected,
            .local = opening.to,
            .remote = opening.from,
            .link = link,
            .peer = peer,
            .port = opening.port};
  if (listener == nullptr) return close(socket, true);
  by_link_[link] = socket.number;
  socket.family = listener->family;
  socket.options = listener->options;
  changed_timeouts_.insert(socket.number);
  listener->queue.push_back(socket.number);
  update(socket, true);
  update(*listener, true);
}

void SocketTable::receive(Link link, NodeId peer, const StreamSegment& segment) {
  if (segment.kind == SegmentKind::Connect)
    return take_connection(listener_for(segment, link < 0), link, peer, segment);
  if (!by_link_.contains(link)) return;
  Socket& socket = sockets_[by_link_[link]];
  if (segment.kind == SegmentKind::Reset)
    return end(socket, socket.state == State::connecting ? ECONNREFUSED : ECONNRESET);
  if (segment.kind == SegmentKind::Close) return end(socket, 0);
  if (segment.kind == SegmentKind::Window)
    socket.in_flight -= std::min(window_step, socket.in_flight);
  socket.is_read_shut |= segment.kind == SegmentKind::Shutdown;
  last_heard_ = link;
  socket.unread.insert(socket.unread.end(), segment.bytes.begin(), segment.bytes.end());
  update(socket, true);
}

void SocketTable::end(Socket& socket, int error) {
  by_link_.erase(std::exchange(socket.link, 0));
  socket.is_read_shut = true;
  socket.is_write_shut |= socket.family == AF_UNIX;  // It knows at once that its peer is gone.
  socket.error = error;
  if (error != 0) {
    socket.state = State::ended;
    socket.is_write_shut = true;
  }
  update(socket, true);
}

bool SocketTable::hear(const SocketInput& input) {
  if (const auto* udp = std::get_if<PeerDatagram>(&input))
    return receive_udp(udp->peer, udp->datagram);
  const auto* arrived = std::get_if<LinkSegment>(&input);
  const Link link = arrived != nullptr ? arrived->link : std::get<LinkChange>(input).link;
  const bool was_known = by_link_.contains(link);
  if (arrived != nullptr) {
    receive(link, arrived->peer, arrived->segment);
  } else if (was_known) {
    constexpr int errors[] = {0, 0, ECONNREFUSED, ECONNRESET, ETIMEDOUT};
    const SocketChange change = std::get<LinkChange>(input).change;
    Socket& socket = sockets_[by_link_[link]];
    socket.state = State::connected;
    change == SocketChange::established ? update(socket, true)
                                        : end(socket, errors[static_cast<std::size_t>(change)]);
  }
  return was_known || by_link_.contains(link);
}

void SocketTable::send(const Socket& socket, SegmentKind kind, std::string_view bytes) {
  StreamSegment segment{kind, socket.local, socket.remote, socket.port, std::string(bytes)};
  if (socket.link < 0) return receive(socket.link ^ 1, self_, segment);
  if (socket.link == 0) return;
  orders_.emplace_back(LinkSegment{socket.link, socket.peer, std::move(segment)});
}

void SocketTable::order_timeouts(const Socket& socket) {
  const auto bounded = [&](int name, long long most) {
    return std::clamp(socket.option(SOL_TCP, name), 1LL, most);
  };
  constexpr Duration second{1'000'000'000};
  const SocketTimeouts timeouts{second / 1000 * socket.option(SOL_TCP, TCP_USER_TIMEOUT),
                                socket.option(SOL_SOCKET, SO_KEEPALIVE) != 0,
                                second * bounded(TCP_KEEPIDLE, 32'767),
                                second * bounded(TCP_KEEPINTVL, 32'767),
                                static_cast<std::uint32_t>(bounded(TCP_KEEPCNT, 127))};
  orders_.emplace_back(TimeoutsOrder{socket.link, timeouts});
}

SocketOrders SocketTable::take_orders() {
  for (const std::size_t number : std::exchange(changed_timeouts_, {})) {
    if (sockets_[number].link > 0) order_timeouts(sockets_[number]);
  }
  changed_ports_.erase(0);
  for (const Port port : std::exchange(changed_ports_, {})) {
    std::size_t room = 0;
    for (const Socket& each : sockets_) {
      if (each.local.port == port && is_public(each))
        room += each.backlog - std::min(each.backlog, each.queue.size());
    }
    ListenOrder order{port, std::nullopt};
    if (listens_on(port)) order.room = static_cast<std::uint32_t>(room);
    orders_.emplace_back(order);
  }
  return std::exchange(orders_, {});
}

}  // namespace ballast::external
