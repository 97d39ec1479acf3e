#include "sim/extensions/programs/host/socket_table.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>

#include <algorithm>
#include <cstring>

#include "sim/base/sentence.h"
#include "sim/base/text.h"
#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/child.h"
#include "sim/protocol/host/effects.h"

namespace ballast::external {
namespace {

constexpr long long option_key(int level, int name) { return level * 65536LL + name; }

// Linux's defaults, from tcp(7) and ip-sysctl.rst.
constexpr std::pair<long long, long long> default_options[] = {
    {option_key(SOL_SOCKET, SO_TYPE), SOCK_STREAM}, {option_key(SOL_SOCKET, SO_DOMAIN), AF_INET},
    {option_key(SOL_SOCKET, SO_SNDBUF), 87'040},    {option_key(SOL_SOCKET, SO_RCVBUF), 131'072},
    {option_key(SOL_TCP, TCP_MAXSEG), 1448},        {option_key(SOL_TCP, TCP_KEEPIDLE), 7200},
    {option_key(SOL_TCP, TCP_KEEPINTVL), 75},       {option_key(SOL_TCP, TCP_KEEPCNT), 9}};
constexpr std::uint32_t first_ephemeral_port = 32'768, ephemeral_ports = 28'232;
constexpr long long max_backlog = 4096;
constexpr std::uint64_t writes_per_split = 16;

}  // namespace

long long SocketTable::Socket::option(int level, int name) const {
  const long long key = option_key(level, name);
  if (const auto set = options.find(key); set != options.end()) return set->second;
  for (const auto& [each, value] : default_options) {
    if (each == key) return value;
  }
  return 0;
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
  std::string out;
  if (question.what == socket_open) {
    Socket& socket = open();
    socket.is_unix = question.size != 0;
    answer.result = static_cast<long long>(socket.number);
  } else if (number >= sockets_.size() || sockets_[number].state == State::unused) {
    answer.result = -EBADF;
  } else {
    SocketAddress address{static_cast<std::uint32_t>(question.at >> 16),
                          static_cast<Port>(question.at)};
    answer.result = question.what == socket_send ? write(sockets_[number], bytes)
                                                 : call(sockets_[number], question, out, address);
    answer.address = address.ip * 65536LL + address.port;
    update(sockets_[number], question.what == socket_shutdown);
  }
  return out;
}

void SocketTable::serve_deferred(std::string_view calls) {
  for (DeferredCall call{}; calls.size() >= sizeof call;) {
    std::memcpy(&call, calls.data(), sizeof call);
    calls.remove_prefix(sizeof call);
    const std::string_view bytes =
        calls.substr(0, call.what == socket_send ? static_cast<std::size_t>(call.size) : 0);
    calls.remove_prefix(bytes.size());
    ControlAnswer unheard{};
    serve({call.what, call.number, call.size, call.at, {}, {}, {}}, bytes, unheard);
  }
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

long long SocketTable::call(Socket& socket, const ControlQuestion& question, std::string& bytes,
                            SocketAddress& address) {
  switch (question.what) {
    case socket_bind:
      return bind(socket, address);
    case socket_listen:
      return listen(socket, question.size);
    case socket_accept: {
      if (socket.queue.empty()) return -EINVAL;
      const Socket& accepted = sockets_[socket.queue.front()];
      socket.queue.pop_front();
      changed_ports_.insert(socket.local.port);
      address = accepted.remote;
      return static_cast<long long>(accepted.number);
    }
    case socket_connect:
      return connect(socket, address);
    case socket_receive:
      return read(socket, question.size, question.at != 0, bytes);
    case socket_unread:
      return std::ssize(socket.unread);
    case socket_shutdown:
      return shutdown(socket, question.size);
    case socket_close:
      close(socket, !socket.unread.empty() || socket.option(SOL_SOCKET, SO_LINGER) != 0);
      return 0;
    case socket_address:
      address = question.size == 0 ? socket.local : socket.remote;
      return question.size == 0 || socket.state == State::connected ? 0 : -ENOTCONN;
    case socket_set_option:
      socket.options[question.at & option_key(255, 255)] =
          std::clamp<long long>(question.size, 0, INT32_MAX);
      changed_timeouts_.insert(socket.number);
      return 0;
    case socket_get_option:
      return get_option(socket, question.at);
    default:
      return -EINVAL;
  }
}

long long SocketTable::get_option(Socket& socket, long long key) {
  const auto level = static_cast<int>(key >> 16);
  if (key == option_key(SOL_SOCKET, SO_ERROR)) return std::exchange(socket.error, 0);
  if (key == option_key(SOL_SOCKET, SO_ACCEPTCONN)) return socket.state == State::listening;
  if (key == option_key(SOL_TCP, TCP_INFO) || (level != SOL_SOCKET && level != SOL_TCP))
    return -ENOPROTOOPT;
  return socket.option(level, static_cast<int>(key & 65535));
}

bool SocketTable::is_taken(const Socket& socket, SocketAddress address) const {
  return address.port != 0 && std::ranges::any_of(sockets_, [&](const Socket& other) {
           return &other != &socket && other.state == State::listening &&
                  other.local.port == address.port &&
                  (other.local.ip == address.ip || other.local.ip == 0 || address.ip == 0) &&
                  other.option(SOL_SOCKET, SO_REUSEPORT) *
                          socket.option(SOL_SOCKET, SO_REUSEPORT) ==
                      0;
         });
}

int SocketTable::bind(Socket& socket, SocketAddress address) {
  if (socket.state != State::fresh || socket.local.port != 0) return -EINVAL;
  if (address.ip != 0 && !address.is_loopback() && address.ip != addresses_.ip_of(self_) &&
      addresses_.node_at(address) != self_) {
    warnings_ += formatted("{}{} is no address of {}; \"hosts\" can make it one\n",
                           host_warning_prefix, to_text(SocketAddress{address.ip}), to_text(self_));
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
  if (socket.state > State::listening) return -EINVAL;
  if (is_taken(socket, socket.local)) return -EADDRINUSE;
  if (!socket.is_unix) bind(socket, {});
  socket.state = State::listening;
  socket.backlog = static_cast<std::size_t>(std::clamp(backlog, 0LL, max_backlog)) + 1;
  changed_ports_.insert(socket.local.port);
  return 0;
}

int SocketTable::connect(Socket& socket, SocketAddress address) {
  if (socket.state == State::connecting) return -EALREADY;
  if (socket.state == State::ended)
    return socket.error == 0 ? -ECONNABORTED : -std::exchange(socket.error, 0);
  if (socket.state != State::fresh) return std::exchange(socket.owes_result, false) ? 0 : -EISCONN;
  if (address.port == 0) return -ECONNREFUSED;
  if (address.ip == 0) address.ip = INADDR_LOOPBACK;
  socket.peer = addresses_.node_at(address);
  if (!socket.peer && address.is_loopback()) socket.peer = self_;
  if (!socket.peer) {
    if (unknown_addresses_.insert(address.ip).second)
      warnings_ += formatted("{}no node has the address {}; \"hosts\" can name one\n",
                             host_warning_prefix, to_text(SocketAddress{address.ip}));
    return -ENETUNREACH;
  }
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
    close(socket, true);
    socket.state = State::fresh;
    return 0;
  }
  if (socket.state != State::connected) return -ENOTCONN;
  socket.is_read_shut |= how != SHUT_WR;
  if (how != SHUT_RD && !std::exchange(socket.is_write_shut, true))
    send(socket, SegmentKind::Shutdown);
  return 0;
}

void SocketTable::close(Socket& socket, bool resets) {
  for (const std::size_t each : std::exchange(socket.queue, {})) close(sockets_[each], true);
  if (socket.state == State::listening) changed_ports_.insert(socket.local.port);
  send(socket, resets ? SegmentKind::Reset : SegmentKind::Close);
  by_link_.erase(socket.link);
  socket = {socket.number};
}

// As tcp_poll() in Linux.
void SocketTable::update(const Socket& socket, bool is_edge) {
  constexpr int in = POLLIN | POLLRDNORM, out = POLLOUT | POLLWRNORM;
  int events = socket.error != 0 ? POLLERR : 0;
  if (!socket.unread.empty() || !socket.queue.empty()) events |= in;
  if (socket.is_read_shut) events |= in | POLLRDHUP;
  if (socket.state == State::fresh || (socket.is_read_shut && socket.is_write_shut))
    events |= out | POLLHUP;
  if (socket.state == State::connected &&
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
  return socket.state == State::listening && !socket.is_unix &&
         (!socket.local.is_loopback() || addresses_.node_at(socket.local) == self_);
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
    if (each.local.port == opening.port &&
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

void SocketTable::take_connection(Link link, NodeId peer, const StreamSegment& opening) {
  Socket* listener = listener_for(opening, link < 0);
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
  socket.options = listener->options;
  changed_timeouts_.insert(socket.number);
  listener->queue.push_back(socket.number);
  update(socket, true);
  update(*listener, true);
}

void SocketTable::receive(Link link, NodeId peer, const StreamSegment& segment) {
  if (segment.kind == SegmentKind::Connect) return take_connection(link, peer, segment);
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
  socket.error = error;
  if (error != 0) {
    socket.state = State::ended;
    socket.is_write_shut = true;
  }
  update(socket, true);
}

bool SocketTable::hear(const SocketInput& input) {
  const Link link = std::visit([](const auto& each) { return each.link; }, input);
  const bool was_known = by_link_.contains(link);
  if (const auto* arrived = std::get_if<LinkSegment>(&input)) {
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
