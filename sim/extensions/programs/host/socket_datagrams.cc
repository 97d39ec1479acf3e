// The members of SocketTable for the sockets that carry datagrams; see udp(7) and unix(7).
#include <netinet/in.h>

#include <algorithm>
#include <cerrno>

#include "sim/base/sentence.h"
#include "sim/extensions/programs/host/interfaces.h"
#include "sim/extensions/programs/host/socket_table.h"

namespace ballast::external {
namespace {

constexpr std::size_t max_udp_payload = 65'507;
// Linux charges a receive buffer for its own structures too. With this value the default buffer
// holds 256 short datagrams, as it does there.
constexpr std::size_t overhead_of_datagram = 832;

// Returns a struct cmsghdr with its data.
std::string control_message(int level, int type, const std::string& data) {
  std::string bytes =
      packed(std::size_t{CMSG_LEN(data.size())}) + packed(level) + packed(type) + data;
  bytes.resize(CMSG_SPACE(data.size()));
  return bytes;
}

// Returns the control message that tells to which address a datagram was sent.
std::string packet_info(int level, SocketAddress to) {
  const int index =
      to.is_loopback() ? NetworkInterface::loopback_index : NetworkInterface::ethernet_index;
  if (level == SOL_IP)
    return control_message(level, IP_PKTINFO,
                           packed(in_pktinfo{index, {htonl(to.ip)}, {htonl(to.ip)}}));
  const auto mapped = unpacked<sockaddr_in6>(sockaddr_of(AF_INET6, {.internet = to}));
  return control_message(level, IPV6_PKTINFO, packed(mapped.sin6_addr) + packed(index));
}

}  // namespace

// --- The program's calls -------------------------------------------------------------------------

std::uint32_t SocketTable::source_ip_for(SocketAddress to) const {
  const NodeId owner = addresses_.node_at(to);
  if (owner == self_) return to.ip;
  return !owner && to.is_loopback() ? INADDR_LOOPBACK : addresses_.ip_of(self_);
}

// This sends nothing, so it succeeds for any address. Programs use it to learn their own.
int SocketTable::associate(Socket& socket, SocketAddress address) {
  if (address.ip == 0) address.ip = INADDR_LOOPBACK;
  bind(socket, {socket.local.ip});
  if (socket.local.ip == 0) socket.local.ip = source_ip_for(address);
  socket.remote = address;
  socket.state = State::connected;
  return 0;
}

void SocketTable::dissolve_association(Socket& socket) {
  socket.state = State::fresh;
  socket.local = socket.chosen;
  socket.remote = {};
  socket.remote_name = {};
}

long long SocketTable::send_datagram(Socket& socket, std::string_view address,
                                     long long file_or_source, std::string_view bytes) {
  if (socket.family == AF_NETLINK) {
    if (socket.netlink_port == 0) bind_to_name(socket, {});
    auto answers = answer_netlink(interfaces_of(self_, addresses_), bytes, socket.netlink_port);
    if (answers.empty()) return -EOPNOTSUPP;
    for (std::string& each : answers)
      enqueue(socket, {.address = sockaddr_of(AF_NETLINK, {}), .bytes = std::move(each)});
    return std::ssize(bytes);
  }
  if (address.empty() && socket.state != State::connected)
    return socket.is_internet() ? -EDESTADDRREQ : -ENOTCONN;
  // A dual-stack socket also takes a plain IPv4 address.
  const bool is_plain = socket.is_internet() && unpacked<sa_family_t>(address) == AF_INET;
  const SocketName to = address.empty() ? SocketName{0, socket.remote, socket.remote_name}
                                        : read_socket_name(is_plain ? AF_INET : socket.family,
                                                           address, file_or_source);
  if (to.error != 0) return -to.error;
  if (socket.error != 0) return -std::exchange(socket.error, 0);
  if (socket.is_write_shut) return -EPIPE;
  const int error =
      socket.is_internet()
          ? send_udp(socket, static_cast<std::uint32_t>(file_or_source), to.internet, bytes)
          : send_unix_datagram(socket, to.unix_name, bytes);
  return error != 0 ? error : std::ssize(bytes);
}

// A datagram for an unknown address leaves by the default route, and is lost.
int SocketTable::send_udp(Socket& socket, std::uint32_t source_ip, SocketAddress to,
                          std::string_view bytes) {
  if (!socket.takes_ipv4()) return -ENETUNREACH;
  if (to.port == 0) return -EINVAL;
  if (bytes.size() > max_udp_payload) return -EMSGSIZE;
  if (to.ip == 0) to.ip = INADDR_LOOPBACK;
  bind(socket, {socket.local.ip});
  if (to.ip == INADDR_BROADCAST && socket.option(SOL_SOCKET, SO_BROADCAST) == 0) return -EACCES;
  if (to.ip == INADDR_BROADCAST || IN_MULTICAST(to.ip)) {
    warn_once(
        "the network has neither multicast nor broadcast, so such datagrams are lost; list the "
        "peers instead");
    return 0;
  }
  const auto sender = udp_senders_.find(to);
  const NodeId peer = sender != udp_senders_.end() ? sender->second : route_to(to);
  SocketAddress from = socket.local;
  if (source_ip != 0) from.ip = source_ip;
  // The others know this port under its alias, so they expect a reply from there.
  for (const auto& [alias, node] : addresses_.aliases) {
    if (from.ip == 0 && node == self_ && alias.port == from.port) from.ip = alias.ip;
  }
  if (from.ip == 0) from.ip = source_ip_for(to);
  if (peer != self_ && from.is_loopback() && !to.is_loopback() && addresses_.node_at(from) != self_)
    return -EINVAL;
  if (std::ranges::count(addresses_.without_udp, peer) > 0) {
    warn_once(formatted("{} has no UDP, so the datagrams for it are lost", to_text(peer)));
  } else if (peer) {
    transmit(peer, {from, to, std::string(bytes), socket.state == State::connected});
  }
  return 0;
}

// Unlike UDP, this loses nothing: the sender must wait for room.
int SocketTable::send_unix_datagram(Socket& socket, const UnixName& to, std::string_view bytes) {
  Socket* const receiver = unix_socket_at(to);
  if (receiver == nullptr) return -ECONNREFUSED;
  if (!receiver->has_datagrams) return -EPROTOTYPE;
  if (receiver->state == State::connected && !receiver->remote_name.leads_to(socket.local_name))
    return -EPERM;
  const std::string sender = socket.local_name.path.empty() ? "" : socket.local_sockaddr();
  socket.is_blocked = !enqueue(*receiver, {.address = sender, .bytes = std::string(bytes)});
  return socket.is_blocked ? -EAGAIN : 0;
}

void SocketTable::wake_blocked_senders() {
  for (Socket& each : sockets_) {
    if (std::exchange(each.is_blocked, false)) update(each, true);
  }
}

long long SocketTable::read_datagram(Socket& socket, bool peeks, Message& out) {
  if (socket.error != 0 || socket.datagrams.empty()) return -std::exchange(socket.error, 0);
  out = socket.datagrams.front();
  if (!peeks) {
    socket.datagram_bytes -= out.bytes.size() + overhead_of_datagram;
    socket.datagrams.pop_front();
    if (socket.family == AF_UNIX) wake_blocked_senders();
  }
  return std::ssize(out.bytes);
}

// --- The network ---------------------------------------------------------------------------------

void SocketTable::transmit(NodeId peer, const UdpDatagram& datagram) {
  if (peer == self_) {
    receive_udp(self_, datagram);
    return;
  }
  uses_udp_ = true;
  orders_.emplace_back(PeerDatagram{peer, datagram});
}

// The most specific socket wins. Among equals, the sender's port picks one, as with SO_REUSEPORT.
SocketTable::Socket* SocketTable::udp_socket_for(const UdpDatagram& datagram) {
  std::map<int, std::vector<Socket*>> by_score;
  for (Socket& each : sockets_) {
    if (!each.has_datagrams || !each.takes_ipv4() || each.local.port != datagram.to.port) continue;
    const bool is_connected = each.state == State::connected;
    if (each.local.ip != 0 && each.local.ip != datagram.to.ip) continue;
    if (is_connected ? each.remote != datagram.from : datagram.is_refusal) continue;
    by_score[is_connected + (each.local.ip != 0)].push_back(&each);
  }
  if (by_score.empty()) return nullptr;
  const std::vector<Socket*>& best = by_score.rbegin()->second;
  return best[mix(datagram.from.port) % best.size()];
}

bool SocketTable::receive_udp(NodeId peer, const UdpDatagram& datagram) {
  Socket* const socket = udp_socket_for(datagram);
  if (socket == nullptr) {
    if (const std::optional<UdpDatagram> refusal = datagram.refusal()) transmit(peer, *refusal);
    return false;
  }
  if (datagram.is_refusal) {
    socket->error = ECONNREFUSED;
    update(*socket, true);
    return true;
  }
  if (peer != self_ && addresses_.node_at(datagram.from) != peer)
    udp_senders_[datagram.from] = peer;
  Message message{.address = sockaddr_of(socket->family, {.internet = datagram.from}),
                  .bytes = datagram.bytes};
  if (socket->family == AF_INET6 && socket->option(SOL_IPV6, IPV6_RECVPKTINFO) != 0)
    message.control += packet_info(SOL_IPV6, datagram.to);
  if (socket->option(SOL_IP, IP_PKTINFO) != 0) message.control += packet_info(SOL_IP, datagram.to);
  return enqueue(*socket, std::move(message));
}

bool SocketTable::enqueue(Socket& socket, Message datagram) {
  if (std::cmp_greater(socket.datagram_bytes, socket.option(SOL_SOCKET, SO_RCVBUF))) return false;
  socket.datagram_bytes += datagram.bytes.size() + overhead_of_datagram;
  socket.datagrams.push_back(std::move(datagram));
  update(socket, true);
  return true;
}

}  // namespace ballast::external
