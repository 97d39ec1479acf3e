// Models TCP as Linux runs it, without congestion control and flow control. The connections belong
// to the machines, so they go on while a process is frozen or after it is killed. A segment is one
// write, whatever it holds. See sim/kernel/README.md; tests/kernel/linux holds the model
// to Linux.
//
// The model knows at once what becomes of a packet. So it sets a timer only after a loss, and
// schedules an acknowledgement only if that changes something.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "sim/base/hash_map.h"
#include "sim/kernel/network.h"
#include "sim/kernel/nic.h"
#include "sim/protocol/host/payload.h"
#include "sim/protocol/host/sockets.h"

namespace ballast {

// Holds all connections of a world. A copy is independent of the original.
//
// Invariants:
//   - Each write is given to Host::deliver() or Host::drop() once, and a flow delivers in order.
//   - A flow has its timer set while it has waiting segments, or delivered bytes that still occupy
//     its send buffer, unless its end is gone.
//   - A flow with queued segments is in the round robin of its NIC, whose next turn is scheduled.
//   - A connection exists until both its ends are gone.
class Tcp final : public Sockets {
 public:
  // Linux lets a send buffer grow to this many bytes (tcp_wmem).
  static constexpr std::uint64_t send_buffer = 4 << 20;

  struct Write {
    PayloadRef payload;
    std::uint64_t message = 0;  // The end of the stream (FIN) has the number 0.
    EventId cause;
    Time at;
    std::uint64_t bytes = 0;
    std::uint64_t damage = 0;  // Delivery explains this field.
    bool was_sent = false;
  };
  // Identifies one direction of a connection.
  struct Path {
    ConnectionId connection;
    NodeId from;
    NodeId to;
  };
  // Describes a packet on its path, or a timer of that path.
  struct Packet {
    enum class Kind : std::uint8_t {
      syn,
      syn_ack,
      data,
      ack,
      reset,
      keep_alive,
      alive,
      timer,
      keep_alive_timer,
      turn  // A turn at the sender's NIC belongs to no connection.
    };
    Kind kind = Kind::data;
    Path path;
    // Data has the number of its segment, and an `ack` has the number of bytes delivered.
    std::uint64_t sequence = 0;
    // Each transmission of a segment has a new serial number, which its `ack` repeats.
    std::uint64_t serial = 0;
    bool is_timer() const { return kind >= Kind::timer; }
  };
  struct Passage {
    std::optional<Time> arrives;  // A lost packet has no arrival time.
    bool is_blocked = false;      // A full queue has dropped the packet.
  };
  enum class Machine : std::uint8_t { listening, refusing, off };

  // Gives the connections access to the world. None of these functions calls back.
  class Host {
   public:
    virtual Time now() const = 0;
    virtual Machine machine(NodeId node) const = 0;
    virtual const Nic& nic(NodeId node) const = 0;
    // Gives some bytes of a payload to a NIC that has a limit. Returns when they have left.
    virtual Time pass_nic(NodeId node, PayloadRef payload, std::uint64_t bytes) = 0;
    // Sends a packet over the links. `write` is null if the packet has no data.
    virtual Passage carry(Path path, Write* write, Time leaves) = 0;
    // Arranges a call of handle().
    virtual void schedule(Time at, const Packet& packet) = 0;
    // Hands a write to its receiver. It `is_late` unless write() has returned this time.
    virtual void deliver(Path path, const Write& write, bool is_late) = 0;
    virtual void drop(Path path, const Write& write, DropReason reason) = 0;
    virtual void report(NodeId node, const ConnectionError& error) = 0;
    // Tells the sender of the path, after all that has been delivered to it.
    virtual void notify(Path path, SocketChange change) = 0;
    virtual void note_retransmission(Path path) = 0;
    // A write that a process still waits for has arrived after a timeout.
    virtual void note_backoff(Path path, const Write& write) = 0;
    // Returns an error that identifies the request in this write, if it holds one.
    virtual ConnectionError error_about(const Write& write) = 0;

   protected:
    ~Host() = default;
  };

  Tcp() = default;
  // `links` has both directions of each pair. A connection is reset after retransmitting in vain
  // for `timeout`.
  Tcp(LinkSet links, std::uint32_t nodes, Duration timeout)
      : links_(std::move(links)), timeout_(timeout), by_node_(nodes + 1), egress_(nodes + 1) {}

  bool is_used() const { return !links_.empty(); }
  bool joins(NodeId a, NodeId b) const override { return is_used() && links_.contains(a, b); }

  // --- Processes ---
  ConnectionId connect(NodeId self, NodeId peer, Duration timeout) override;
  void close(NodeId self, ConnectionId connection) override;
  void reconnect(NodeId self, NodeId peer) override;
  std::optional<Duration> connect_time(ConnectionId connection) const override;
  void listen(NodeId self, Port port, std::optional<std::uint32_t> room) override;
  ConnectionId dial(NodeId self, NodeId peer, Port port) override;
  void close_after(NodeId self, ConnectionId connection, PayloadRef last, bool aborts) override;
  void set_timeouts(NodeId self, ConnectionId connection, const SocketTimeouts& timeouts) override;
  // Notes that this step of the node handles a request; see note_write().
  void note_request(NodeId node, EventId step);
  // Notes which step has made a write, so that backlog() knows the peers that get the requests.
  void note_write(Path path, EventId step);
  // Carries out the closings of a step, and starts its keep-alive timers.
  void finish_step(Host& host);
  // Writes to a connection, or to the shared one if the path names none. Returns when the write is
  // due, or Time::max() if that is not known yet. Returns nothing, and does not take the write, if
  // the connection has ended.
  std::optional<Time> write(Host& host, Path path, const Write& write);
  // Writes the answer to a request that has come by way of another node, as with direct server
  // return. The answer belongs to the asker's own connection, so it needs no handshake and waits
  // for no other answer.
  Time write_alone(Host& host, Path path, const Write& write);

  // --- Events and faults ---
  // Handles a scheduled packet. `is_cut` says that its link was cut while it was on its way.
  void handle(Host& host, const Packet& packet, bool is_cut);
  // Closes the connections of a process that has ended. The writes that are not wholly in a send
  // buffer are lost.
  void kill(Host& host, NodeId node);
  // A frozen process puts nothing more into its send buffers.
  void freeze(Host& host, NodeId node);
  void thaw(Host& host, NodeId node);
  // Forgets the connections of a machine, and tells nobody.
  void lose_power(Host& host, NodeId node);
  // Ends a connection at both ends at once, and drops all that is on its way.
  void reset(Host& host, ConnectionId connection);

  // --- Inspection ---
  // Returns the open connections on these links. If `busiest` is set and some of them have data on
  // its way, it returns only those.
  std::vector<Path> open_on(const LinkSet& links, bool busiest) const;
  // One end of a connection that its machine still knows.
  struct End {
    NodeId peer;
    std::string_view state;         // "connecting", "open" or "closed"
    std::uint64_t undelivered = 0;  // The peer has yet to get this many bytes.
  };
  // Returns the ends at a node, oldest first.
  std::vector<End> ends_at(NodeId node) const;
  bool has_open(const LinkSet& links) const;
  // Returns when each connection among these nodes will have retransmitted and delivered what it
  // has sent. The time is an estimate for the writes that have not left yet.
  Time resumes_at(const NodeSet& among) const;
  // Returns the bytes that wait for a turn at the node's NIC, as NicSpec::backlog counts them.
  std::uint64_t backlog(NodeId node) const;
  std::uint64_t handshakes() const { return handshakes_; }
  // Whether a connection on these links may have been established since handshakes() was `count`.
  // The answer is exact unless many others have been established meanwhile.
  bool may_have_connected(const LinkSet& links, std::uint64_t count) const;
  std::uint64_t bytes_held() const { return slots_.size() * 1024 + segments_ * 128; }

 private:
  // An end is `idle` before the handshake. It is `closed` when the process has closed it and the
  // machine still sends, and `gone` when the machine has forgotten it.
  enum class State : std::uint8_t { idle, connecting, open, closed, gone };
  struct Segment {
    Write write;
    std::uint64_t offset = 0;  // The flow has this many bytes before the segment.
    // The NIC has taken this many bytes of the next transmission.
    std::uint64_t passed = 0;
    // Identifies the last transmission. If it is 0, any acknowledgement may release the segment.
    std::uint64_t serial = 0;
    Time left = {};
    Time announced = Time::max();
    bool has_arrived = false;
  };
  // Holds one end of a connection, and the data that it sends.
  struct Flow {
    Path path;
    State state = State::idle;
    std::vector<Segment> segments;  // They are numbered from `first`.
    std::uint64_t first = 0;
    std::uint64_t next = 0;           // All earlier segments are delivered.
    std::set<std::uint64_t> waiting;  // These segments are lost or held.
    std::set<std::uint64_t> queued;   // These segments wait for the NIC.
    // This segment and all later ones wait for room in the send buffer.
    std::uint64_t admitted = 0;
    // A frozen process still has this segment and all later ones.
    std::optional<std::uint64_t> frozen_at;
    std::uint64_t serials = 0;
    Time last_arrival;
    bool is_held = false;  // New segments wait for an acknowledgement.
    // Each acknowledgement resets the next four fields, which form the retransmission timer.
    Time due = Time::max();
    Time gives_up = Time::max();
    std::uint32_t timeouts = 0;
    bool has_probed = false;

    std::uint64_t bytes_written = 0;
    std::uint64_t bytes_freed = 0;  // These bytes have left the send buffer.
    std::uint64_t bytes_queued = 0;
    std::uint64_t backlog = 0;  // The flow adds this much to Egress::backlog.
    bool awaits_turn = false;

    SocketTimeouts options;
    Time heard;  // The peer's last packet arrived at this time.
    Time keep_alive_due = Time::max();
    std::uint32_t keep_alives = 0;  // Counts the unanswered probes.
    // The flow closes after this write; see close_after().
    std::optional<PayloadRef> last;
    bool aborts = false;

    std::uint64_t end() const { return first + segments.size(); }
    Segment& operator[](std::uint64_t sequence) { return segments[sequence - first]; }
    std::uint64_t offset_of(std::uint64_t sequence) const {
      return sequence < end() ? segments[sequence - first].offset : bytes_written;
    }
    bool needs_ack() const { return !waiting.empty() || bytes_freed < offset_of(next); }
    bool waits_for_peer() const {
      return state != State::open || is_held || (queued.empty() && admitted < end());
    }
    void stop_timer();
  };
  struct Connection {
    // The first end has connected, and the second has accepted.
    std::array<Flow, 2> flows;
    bool is_shared = false;
    Port port = 0;  // Only dial() sets a port.
    Duration connect_timeout;
    Time dialled;
    std::optional<Duration> handshake;
    Duration round_trip;  // The samples are smoothed as in RFC 6298.
    ConnectionError last_request;

    bool is_open_on(const LinkSet& links) const;
    Flow& flow_of(NodeId node) { return flows[flows[0].path.from == node ? 0 : 1]; }
  };
  // Holds the flows that wait for the NIC of one machine.
  struct Egress {
    Ring<ConnectionId> round_robin;
    Time next_turn = Time::max();
    std::uint64_t backlog = 0;  // The flows have yet to send this many bytes.
    Time drained;               // The backlog will have left by this time.
    // Holds the part of the backlog of each shared connection that has one.
    std::map<ConnectionId, std::uint64_t> peer_backlogs;
    std::uint32_t peers = 0;  // Counts the machine's entries in shared_.
    // These steps have handled requests, and their writes may still wait for a flush.
    Ring<EventId> request_steps;
    // The latest request that was passed on went to these shared connections, in this step.
    std::vector<ConnectionId> recipients;
    EventId recipients_step;
  };

  Connection* find(ConnectionId id);
  Flow* find(NodeId self, ConnectionId id);
  // Returns how many more connections the listener takes, or null if nobody listens.
  std::uint32_t* room_for(const Connection& connection);
  static std::uint64_t key_of(NodeId from, NodeId to) {
    return std::uint64_t{from.value} << 32 | to.value;
  }

  static bool send(Host& host, Flow& flow, Packet packet, const Passage& passage);
  static bool signal(Host& host, Flow& flow, Packet::Kind kind);
  void transmit(Host& host, Connection& connection, Flow& flow, std::uint64_t sequence,
                Time leaves);
  static void lose(Host& host, Connection& connection, Flow& flow, std::uint64_t sequence);
  static void set_timer(Host& host, Connection& connection, Flow& flow, Time from);
  void retransmit(Host& host, Connection& connection, Flow& flow);
  void resume(Host& host, Connection& connection, Flow& flow, std::uint64_t serial);
  void append(Host& host, Connection& connection, Flow& flow, const Write& write);
  void expire(Host& host, Connection& connection, Flow& flow);
  static void await_keep_alive(Host& host, Flow& flow);
  void keep_alive(Host& host, Connection& connection, Flow& flow);
  void answer_syn(Host& host, Connection& connection);
  void establish(Host& host, Connection& connection);
  void receive(Host& host, Connection& connection, const Packet& packet);
  bool deliver(Host& host, Flow& flow);

  // --- tcp_buffers.cc ---
  void admit(Host& host, Connection& connection, Flow& flow);
  static std::uint64_t first_unbuffered(const Connection& connection, Flow& flow);
  void withdraw_from(Host& host, Flow& flow, std::uint64_t sequence);
  void enqueue(Host& host, Connection& connection, Flow& flow, std::uint64_t sequence);
  void schedule_turn(Host& host, NodeId node);
  void take_turns(Host& host, NodeId node);
  std::uint64_t send_burst(Host& host, Connection& connection, Flow& flow);
  void count_backlog(Host& host, Flow& flow);
  std::uint64_t shortest_backlog(NodeId node) const;

  void shut(Host& host, Connection& connection, Flow& flow);
  void abort(Host& host, Connection& connection, Flow& flow);
  void fail(Host& host, Connection& connection, Flow& flow, SocketChange change);
  void stop_listening(NodeId node);
  void leave(Flow& flow, State state);
  void drop_from(Host& host, Flow& flow, std::uint64_t sequence, DropReason reason);
  void erase_if_gone(Host& host, Connection& connection);

  LinkSet links_;
  Duration timeout_;
  ConnectionId last_id_;
  Slab<Connection> connections_;
  HashMap<ConnectionId, std::uint32_t> slots_;
  std::vector<std::set<ConnectionId>> by_node_;
  std::vector<Egress> egress_;                   // The index is the node.
  HashMap<std::uint64_t, ConnectionId> shared_;  // key_of() makes the keys.
  std::vector<std::pair<NodeId, ConnectionId>> closings_;
  std::vector<std::pair<NodeId, ConnectionId>> new_timeouts_;
  // Holds the number of connections that each listener has room for.
  std::map<std::pair<NodeId, Port>, std::uint32_t> listeners_;
  std::uint64_t handshakes_ = 0;
  Ring<Path> recent_handshakes_;
  std::uint64_t segments_ = 0;  // Counts those neither delivered nor dropped.
};

}  // namespace ballast
