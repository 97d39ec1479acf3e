// The sockets of a program during one incarnation, with Linux's semantics. The program's calls
// arrive as questions of control.h, of which no number is trusted. The network lies beyond
// socket_bridge.h; connections within the machine never leave this table.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/base/random.h"
#include "sim/extensions/programs/host/control.h"
#include "sim/extensions/programs/host/setup.h"
#include "sim/extensions/programs/host/socket_traffic.h"

namespace ballast::external {

class SocketTable {
 public:
  SocketTable(NodeId self, AddressBook addresses, std::uint64_t seed)
      : self_(self), addresses_(std::move(addresses)), draws_(seed) {}

  // Serves a call, whose `bytes` have followed the question. Returns those for the answer.
  std::string serve(const ControlQuestion& question, std::string_view bytes, ControlAnswer& answer);
  // Serves a series of DeferredCall.
  void serve_deferred(std::string_view calls);
  // Returns the bytes for the answer to a wait or a send, and sets its members `preview_*`.
  std::string take_preview(ControlAnswer& answer);
  // Returns whether the program can notice the input.
  bool hear(const SocketInput& input);
  // Returns the orders since the last call.
  SocketOrders take_orders();
  // Lines for the program's log, about mistakes of the scenario.
  std::string take_warnings() { return std::exchange(warnings_, {}); }

  std::span<const SocketReadiness> readiness() const { return readiness_; }
  // Whether other machines can connect to this port; 0 stands for any.
  bool listens_on(Port port) const;

 private:
  //   connected  also after the peer has closed its end    ended  by a reset or a timeout
  enum class State : std::uint8_t { unused, fresh, listening, connecting, connected, ended };
  struct Socket {
    std::size_t number = 0;
    State state = State::unused;
    bool is_unix = false;
    SocketAddress local = {}, remote = {};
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

    long long option(int level, int name) const;
  };

  Socket& open();
  long long call(Socket& socket, const ControlQuestion& question, std::string& bytes,
                 SocketAddress& address);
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
  void take_connection(Link link, NodeId peer, const StreamSegment& opening);
  void receive(Link link, NodeId peer, const StreamSegment& segment);
  void end(Socket& socket, int error);
  void send(const Socket& socket, SegmentKind kind, std::string_view bytes = {});
  void order_timeouts(const Socket& socket);
  void update(const Socket& socket, bool is_edge);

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
  std::set<std::uint32_t> unknown_addresses_;
  std::string warnings_;
};

}  // namespace ballast::external
