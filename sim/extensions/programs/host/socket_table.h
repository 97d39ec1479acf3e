// The sockets of a program during one incarnation, with Linux's semantics. The program's calls
// arrive as questions of control.h, of which no number is trusted. The network lies beyond
// socket_bridge.h; traffic within the machine never leaves this table.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/base/random.h"
#include "sim/extensions/programs/host/control.h"
#include "sim/extensions/programs/host/setup.h"
#include "sim/extensions/programs/host/socket_names.h"
#include "sim/extensions/programs/host/socket_traffic.h"
#include "sim/protocol/host/program_view.h"

namespace ballast::external {

class SocketTable {
 public:
  SocketTable(NodeId self, AddressBook addresses, std::uint64_t seed)
      : self_(self), addresses_(std::move(addresses)), draws_(seed) {}

  // Serves a call, whose `bytes` have followed the question. Returns those for the answer.
  std::string serve(const ControlQuestion& question, std::string_view bytes, ControlAnswer& answer);
  // Returns the bytes for the answer to a wait or a send, and sets its members `preview_*`.
  std::string take_preview(ControlAnswer& answer);
  // Returns whether the program can notice the input.
  bool hear(const SocketInput& input);
  // Returns the orders since the last call.
  SocketOrders take_orders();
  // Lines for the program's log, about mistakes of the scenario.
  std::string take_warnings() { return std::exchange(warnings_, {}); }

  std::span<const SocketReadiness> readiness() const { return readiness_; }
  // Returns the sockets that the program has open, except those of netlink.
  std::vector<OpenSocket> list() const;
  // Whether other machines can connect to this TCP port; 0 stands for any.
  bool listens_on(Port port) const;
  // Whether the program has opened a UDP port for other machines, or has sent one a datagram.
  bool uses_udp() const { return uses_udp_; }

 private:
  //   connected  also after the peer has closed its end    ended  by a reset or a timeout
  enum class State : std::uint8_t { unused, fresh, listening, connecting, connected, ended };
  // What a call returns beside its result. An unread datagram is kept in this form too.
  struct Message {
    std::string address = {}, control = {}, bytes = {};
  };
  struct Socket {
    std::size_t number = 0;
    State state = State::unused;
    int family = 0;
    bool has_datagrams = false;
    SocketAddress local = {}, remote = {};
    UnixName local_name = {}, remote_name = {};
    std::uint32_t netlink_port = 0;
    long long process = 0, remote_process = 0;  // These have opened the two ends.
    std::map<long long, long long> options = {};

    std::deque<std::size_t> queue = {};  // of a listener: the sockets that wait for accept()
    std::size_t backlog = 0;

    // 0 once the connection has ended. The two ends of a local one are negative, and differ in bit
    // 0.
    Link link = 0;
    NodeId peer = {};
    Port port = 0;  // the listener's
    std::deque<char> unread = {};
    std::uint64_t in_flight = 0, received = 0;  // bytes; see SegmentKind::Window
    bool is_read_shut = false, is_write_shut = false;
    bool owes_result = false;  // of connect()
    int error = 0;

    std::deque<Message> datagrams = {};
    std::size_t datagram_bytes = 0;
    bool is_blocked = false;  // Its last unix datagram has found no room.
    // The program has chosen these parts of `local` itself. The others end with a UDP association.
    SocketAddress chosen = {};

    long long option(int level, int name) const;
    bool is_internet() const;
    bool takes_ipv4() const;
    // Both return the bytes of a struct sockaddr.
    std::string local_sockaddr() const;
    std::string remote_sockaddr() const;
  };

  Socket& open();
  long long call(Socket& socket, const ControlQuestion& question, std::string_view given,
                 Message& out);
  int bind_to_name(Socket& socket, const SocketName& name);
  int connect_to_name(Socket& socket, const SocketName& name);
  int connect_unix(Socket& socket, const UnixName& name);
  int bind(Socket& socket, SocketAddress address);
  int listen(Socket& socket, long long backlog);
  int connect(Socket& socket, SocketAddress address);
  long long write(Socket& socket, std::string_view bytes);
  long long read(Socket& socket, long long size, bool peeks, std::string& bytes);
  int shutdown(Socket& socket, long long how);
  void close(Socket& socket, bool resets);
  static long long get_option(Socket& socket, long long key);

  bool is_taken(const Socket& socket, SocketAddress address) const;
  bool is_public(const Socket& socket) const;
  Socket* listener_for(const StreamSegment& opening, bool is_local);
  Socket* unix_socket_at(const UnixName& name);
  // Returns the node that has the address, or none after a warning.
  NodeId route_to(SocketAddress address);
  void warn_once(const std::string& sentence);
  void take_connection(Socket* listener, Link link, NodeId peer, const StreamSegment& opening);
  void receive(Link link, NodeId peer, const StreamSegment& segment);
  void end(Socket& socket, int error);
  void send(const Socket& socket, SegmentKind kind, std::string_view bytes = {});
  void order_timeouts(const Socket& socket);
  void update(const Socket& socket, bool is_edge);

  // --- UDP, unix datagrams and netlink, in socket_datagrams.cc ---
  int associate(Socket& socket, SocketAddress address);
  static void dissolve_association(Socket& socket);
  // An empty `address` stands for the peer of a connected socket; see socket_send_datagram.
  long long send_datagram(Socket& socket, std::string_view address, long long file_or_source,
                          std::string_view bytes);
  int send_udp(Socket& socket, std::uint32_t source_ip, SocketAddress to, std::string_view bytes);
  int send_unix_datagram(Socket& socket, const UnixName& to, std::string_view bytes);
  void wake_blocked_senders();
  long long read_datagram(Socket& socket, bool peeks, Message& out);
  Socket* udp_socket_for(const UdpDatagram& datagram);
  void transmit(NodeId peer, const UdpDatagram& datagram);
  // Returns whether a socket has got the datagram.
  bool receive_udp(NodeId peer, const UdpDatagram& datagram);
  // Returns false if the socket's buffer is full.
  bool enqueue(Socket& socket, Message datagram);
  std::uint32_t source_ip_for(SocketAddress to) const;

  NodeId self_;
  AddressBook addresses_;
  std::uint64_t draws_;
  std::deque<Socket> sockets_;
  std::vector<SocketReadiness> readiness_;
  std::map<Link, std::size_t> by_link_;
  Link dialled_ = 0;
  Link last_heard_ = 0;  // The program will probably read this connection next.
  SocketOrders orders_;
  std::set<Port> changed_ports_;
  std::set<std::size_t> changed_timeouts_;
  // The address book lacks clients and ephemeral ports of 127.0.0.1, so a reply goes where the
  // request has come from.
  std::map<SocketAddress, NodeId> udp_senders_;
  bool uses_udp_ = false;
  std::set<std::string> given_warnings_;
  std::string warnings_;
};

}  // namespace ballast::external
