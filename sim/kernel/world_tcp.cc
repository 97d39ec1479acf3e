// Joins TCP to the world's links, machines and events; see tcp.h.
#include <utility>

#include "sim/kernel/world.h"

namespace ballast {

class World::TcpHost final : public Tcp::Host {
 public:
  // `has_event`: the world is within an event, such as a step or a fault.
  explicit TcpHost(World& world, bool has_event = true) : w_(world), has_event_(has_event) {}

  bool has_event() const { return has_event_; }
  Time now() const override { return w_.now(); }
  Tcp::Machine machine(NodeId id) const override {
    const Machine& node = w_.at(id);
    return node.is_up()                 ? Tcp::Machine::listening
           : node.refuses_connections() ? Tcp::Machine::refusing
                                        : Tcp::Machine::off;
  }

  Tcp::Passage carry(Tcp::Path path, Tcp::Write* write) override {
    const bool has_data = write != nullptr;
    const Time leaves = has_data ? w_.pass_nic(path.from, {path.to, write->payload}, 0) : now();
    Delivery delivery =
        w_.network_.send(path.from, path.to, leaves, has_data ? w_.size_of(write->payload) : 0);
    if (delivery.acted != 0) w_.count_conditions(delivery.acted);
    if (has_data && !write->was_sent && !w_.message_fates_.empty()) {
      const std::string_view name = w_.pools_[write->payload].message_name(write->payload.slot);
      w_.message_fates_.change(path.from, path.to, name, leaves, delivery);
    }
    if (delivery.arrivals == 0) return {leaves, {}, delivery.reason == DropReason::overflow};
    if (has_data) write->damage = delivery.damage;
    return {leaves, delivery.at[0]};
  }

  void schedule(Time at, const Tcp::Packet& packet) override {
    const std::uint32_t stored = w_.packets_.acquire();
    w_.packets_[stored] = packet;
    w_.scheduler_.schedule(
        at,
        {.kind = Kind::packet, .node = packet.path.to, .from = packet.path.from, .number = stored});
  }

  void deliver(Tcp::Path path, const Tcp::Write& write, bool is_late) override {
    Outgoing outgoing{path.to, write.payload, path.connection};
    if (write.damage != 0) {
      begin_event(path.from);
      w_.damage(path.from, outgoing, write.message, write.damage);
    }
    if (is_late) show(OccurrenceKind::held_up, path, write.message);
    if (outgoing.payload.type == Pools::request_type)
      w_.at(path.to).reply_connections[w_.call_of(path.from, outgoing.payload)] = path.connection;
    hand_over(path.from, outgoing, write.message, write.cause);
  }

  void drop(Tcp::Path path, const Tcp::Write& write, DropReason reason) override {
    begin_event(path.from);
    show(OccurrenceKind::held_up, path, write.message);
    w_.drop(path.from, path.to, write.payload, write.message, reason, write.cause);
  }

  // The error is a message of the node to itself, so it follows the data that came before it.
  void report(NodeId node, const ConnectionError& error) override {
    if (!w_.at(node).process->handles_connection_errors()) return;
    begin_event(node);
    Effects message;
    append(message.sends, node, w_.pools_.put(error));
    w_.release(node, message, w_.last_event(), {});
  }

  void notify(Tcp::Path path, SocketChange change) override {
    begin_event(path.from);
    const std::uint32_t type = w_.pools_.index_of<SocketEvent>();
    const PayloadRef payload{
        type, w_.pools_.typed<SocketEvent>(type).put(SocketEvent{change, path.to}, 1)};
    const Outgoing outgoing{path.from, payload, path.connection};
    const std::uint64_t message = w_.next_message_++;
    ++w_.counters_.sent;
    ++w_.at(path.from).messages_sent;
    if (w_.watched(OccurrenceKind::sent))
      w_.show_sent(path.from, outgoing, message, {1, {}, 0, {now()}, 0}, w_.last_event(), {});
    hand_over(path.from, outgoing, message, w_.last_event());
  }

  void note_retransmission(Tcp::Path path) override {
    begin_event(path.from);
    ++w_.counters_.retransmitted;
    show(OccurrenceKind::retransmitted, path, 0);
  }

  void note_backoff(Tcp::Path path, const Tcp::Write& write) override {
    if (now() - write.at > w_.counters_.longest_hold.length)
      w_.counters_.longest_hold = {path, now() - write.at, now()};
  }

  ConnectionError error_about(const Tcp::Write& write) override {
    return w_.error_about(write.payload);
  }

 private:
  // A packet counts as an event only if observers see an effect of it.
  void begin_event(NodeId node) {
    if (!std::exchange(has_event_, true)) w_.begin_event(OccurrenceKind::retransmitted, node, 0);
  }
  void show(OccurrenceKind what, Tcp::Path path, std::uint64_t message) {
    if (!w_.watched(what)) return;
    Occurrence seen = w_.occurrence(what, path.from, {});
    seen.peer = path.to;
    seen.message = message;
    w_.show(seen);
  }
  void hand_over(NodeId from, Outgoing outgoing, std::uint64_t message, EventId cause) {
    const std::uint32_t slot = w_.scheduler_.store({.kind = Kind::deliver,
                                                    .node = outgoing.to,
                                                    .from = from,
                                                    .incarnation = w_.incarnation(outgoing.to),
                                                    .payload = outgoing.payload,
                                                    .number = message,
                                                    .cause = cause,
                                                    .connection = outgoing.connection});
    w_.scheduler_.push_ahead(now(), slot);
  }

  World& w_;
  bool has_event_;
};

// The same number for a request and its answer.
std::uint64_t World::call_of(NodeId asker, PayloadRef payload) {
  return draw(digest(request_of(payload)) + asker.value, pools_.path_of(payload).ticket.value);
}

void World::write_to_tcp(NodeId from, Outgoing outgoing, std::uint64_t message, EventId step,
                         std::string_view state) {
  const bool is_answer = outgoing.payload.type == Pools::answer_type;
  Tcp::Path path{outgoing.connection, from, outgoing.to};
  if (is_answer)
    path.connection = at(from)
                          .reply_connections.take(call_of(path.to, outgoing.payload))
                          .value_or(ConnectionId{});
  TcpHost host(*this);
  const Tcp::Write write{outgoing.payload, message, last_event(), now()};
  const std::optional<Time> due = is_answer && !path.connection
                                      ? tcp_.write_alone(host, path, write)
                                      : tcp_.write(host, path, write);
  const Delivery delivery{due.has_value(), DropReason::closed, 0, {due.value_or(Time{})}, 0};
  if (watched(OccurrenceKind::sent)) show_sent(from, outgoing, message, delivery, step, state);
  if (!due) drop(from, outgoing.to, outgoing.payload, message, DropReason::closed, last_event());
}

// Returns whether that was an event.
bool World::handle_packet(std::uint32_t slot) {
  const auto stored = static_cast<std::uint32_t>(scheduler_.event(slot).number);
  const Tcp::Packet packet = packets_[stored];
  const auto [connection, from, to] = packet.path;
  const bool is_cut = network_.is_cut(from, to);
  if (!packet.is_timer() && !is_cut && network_.is_clogged(from, to)) {
    network_.hold_back(from, to, slot);
    count_conditions(condition_bit<condition::Clog>());
    return false;
  }
  packets_.release(stored);
  scheduler_.release(slot);
  TcpHost host(*this, /*has_event=*/false);
  tcp_.handle(host, packet, is_cut);
  return host.has_event();
}

void World::close_connections() {
  TcpHost host(*this);
  tcp_.finish_step(host);
}

void World::end_connections(NodeId id, bool has_event) {
  if (!tcp_.is_used()) return;
  at(id).reply_connections = {};
  TcpHost host(*this, has_event);
  at(id).refuses_connections() ? tcp_.kill(host, id) : tcp_.lose_power(host, id);
}

void World::reset_connections(const LinkSet& links, bool all) {
  std::vector<Tcp::Path> open = tcp_.open_on(links, /*busiest=*/!all);
  if (open.empty()) return;
  if (!all) open = {open[draws_of(Purpose::refusal, {}, 0).below(open.size())]};
  TcpHost host(*this);
  for (const Tcp::Path& path : open) {
    begin_event(OccurrenceKind::imposed, path.from, path.to.value);
    show_command(path.from, "reset_connection");
    tcp_.reset(host, path.connection);
  }
}

}  // namespace ballast
