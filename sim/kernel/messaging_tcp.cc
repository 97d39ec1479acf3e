// Joins TCP to the world's links, machines and events; see tcp.h.
#include <utility>

#include "sim/kernel/messaging.h"

namespace ballast {

namespace {

// Returns the same number for a request and its answer.
std::uint64_t call_key(Pools& pools, NodeId asker, PayloadRef payload) {
  return draw(digest(request_of(pools, payload)) + asker.value,
              pools.path_of(payload).ticket.value);
}

}  // namespace

class Messaging::TcpHost final : public Tcp::Host {
 public:
  // `has_event` says whether the world is within an event, such as a step or a fault.
  TcpHost(Messaging& messaging, const EventContext& context, bool has_event = true)
      : messaging_(messaging), context_(context), has_event_(has_event) {}

  bool has_event() const { return has_event_; }
  Time now() const override { return context_.now(); }
  Tcp::Machine machine(NodeId id) const override {
    const Machine& node = context_.machine(id);
    return node.is_up()                 ? Tcp::Machine::listening
           : node.refuses_connections() ? Tcp::Machine::refusing
                                        : Tcp::Machine::off;
  }

  const Nic& nic(NodeId node) const override { return context_.machine(node).nic; }
  Time pass_nic(NodeId id, PayloadRef payload, std::uint64_t bytes) override {
    Machine& node = context_.machine(id);
    const Duration time = node.nic.time_of(bytes);
    node.usage.nic.add(Activity::sending, context_.pools[payload].message_name(payload.slot), time);
    return node.nic.send(now(), 0, time);
  }

  Tcp::Passage carry(Tcp::Path path, Tcp::Write* write, Time leaves) override {
    const bool has_data = write != nullptr;
    Delivery delivery =
        messaging_.network_.send(path.from, path.to, leaves, has_data ? write->bytes : 0);
    if (delivery.acted != 0) context_.counters.count_conditions(delivery.acted);
    if (has_data && !write->was_sent && !messaging_.overrides_.empty()) {
      const std::string_view name =
          context_.pools[write->payload].message_name(write->payload.slot);
      messaging_.overrides_.change(path.from, path.to, name, leaves, delivery);
    }
    if (delivery.arrivals == 0) return {{}, delivery.reason == DropReason::overflow};
    if (has_data) write->damage = delivery.damage;
    return {delivery.at[0]};
  }

  void schedule(Time at, const Tcp::Packet& packet) override {
    const std::uint32_t stored = messaging_.packets_.acquire();
    messaging_.packets_[stored] = packet;
    context_.scheduler.schedule(at, {.kind = ScheduledEvent::Kind::packet,
                                     .node = packet.path.to,
                                     .from = packet.path.from,
                                     .number = stored});
  }

  void deliver(Tcp::Path path, const Tcp::Write& write, bool is_late) override {
    Outgoing outgoing{path.to, write.payload, path.connection};
    if (write.damage != 0) {
      begin_event(path.from);
      Messaging::corrupt(context_, path.from, outgoing, write.message, write.damage);
    }
    if (is_late) show(OccurrenceKind::held_up, path, write.message, outgoing.payload);
    if (outgoing.payload.type == Pools::request_type)
      context_.machine(path.to)
          .reply_connections[call_key(context_.pools, path.from, outgoing.payload)] =
          path.connection;
    hand_over(path.from, outgoing, write.message, write.cause);
  }

  void drop(Tcp::Path path, const Tcp::Write& write, DropReason reason) override {
    begin_event(path.from);
    show(OccurrenceKind::held_up, path, write.message, write.payload);
    Messaging::drop(context_, path.from, path.to, write.payload, write.message, reason,
                    write.cause);
  }

  // The error is a message of the node to itself, so it follows the data that came before it.
  void report(NodeId node, const ConnectionError& error) override {
    if (!context_.machine(node).process->handles_connection_errors()) return;
    begin_event(node);
    std::vector<Outgoing> errors;
    append(errors, node, context_.pools.put(error));
    messaging_.send_errors(context_, node, errors);
  }

  void notify(Tcp::Path path, SocketChange change) override {
    begin_event(path.from);
    const std::uint32_t type = context_.pools.index_of<SocketEvent>();
    const PayloadRef payload{
        type, context_.pools.typed<SocketEvent>(type).put(SocketEvent{change, path.to}, 1)};
    const Outgoing outgoing{path.from, payload, path.connection};
    const std::uint64_t message = messaging_.next_message_++;
    ++context_.counters.sent;
    ++context_.machine(path.from).messages_sent;
    if (context_.watched(OccurrenceKind::sent))
      Messaging::show_sent(context_, path.from, outgoing, message, {1, {}, 0, {now()}, 0},
                           context_.last_event(), {});
    hand_over(path.from, outgoing, message, context_.last_event());
  }

  void note_retransmission(Tcp::Path path) override {
    begin_event(path.from);
    ++context_.counters.retransmitted;
    show(OccurrenceKind::retransmitted, path, 0, {});
  }

  void note_backoff(Tcp::Path path, const Tcp::Write& write) override {
    if (now() - write.at > context_.counters.longest_hold.length)
      context_.counters.longest_hold = {path, now() - write.at, now()};
  }

  ConnectionError error_about(const Tcp::Write& write) override {
    return Messaging::error_about(context_.pools, write.payload);
  }

 private:
  // A packet counts as an event only if observers see an effect of it.
  void begin_event(NodeId node) {
    if (!std::exchange(has_event_, true))
      context_.begin_event(OccurrenceKind::retransmitted, node, 0);
  }
  void show(OccurrenceKind what, Tcp::Path path, std::uint64_t message, PayloadRef payload) {
    if (!context_.watched(what)) return;
    Occurrence seen = context_.occurrence(what, path.from, {});
    seen.peer = path.to;
    seen.message = message;
    seen.payload = payload;
    context_.show(seen);
  }
  void hand_over(NodeId from, Outgoing outgoing, std::uint64_t message, EventId cause) {
    const std::uint32_t slot =
        context_.scheduler.store({.kind = ScheduledEvent::Kind::deliver,
                                  .node = outgoing.to,
                                  .from = from,
                                  .incarnation = context_.machine(outgoing.to).incarnation(),
                                  .payload = outgoing.payload,
                                  .number = message,
                                  .cause = cause,
                                  .connection = outgoing.connection});
    context_.scheduler.push_ahead(now(), slot);
  }

  Messaging& messaging_;
  const EventContext& context_;
  bool has_event_;
};

void Messaging::write_to_tcp(const EventContext& context, NodeId from, Outgoing outgoing,
                             std::uint64_t message, EventId step, std::string_view state) {
  const bool is_answer = outgoing.payload.type == Pools::answer_type;
  Tcp::Path path{outgoing.connection, from, outgoing.to};
  if (is_answer)
    path.connection =
        context.machine(from)
            .reply_connections.take(call_key(context.pools, path.to, outgoing.payload))
            .value_or(ConnectionId{});
  TcpHost host(*this, context);
  const Tcp::Write write{outgoing.payload, message, context.last_event(), context.now(),
                         message_bytes(context.pools, context.machines, outgoing.payload)};
  const std::optional<Time> due = is_answer && !path.connection
                                      ? tcp_.write_alone(host, path, write)
                                      : tcp_.write(host, path, write);
  tcp_.note_write(path, step);
  const Delivery delivery{due.has_value(), DropReason::closed, 0, {due.value_or(Time{})}, 0};
  if (context.watched(OccurrenceKind::sent))
    show_sent(context, from, outgoing, message, delivery, step, state);
  if (!due)
    drop(context, from, outgoing.to, outgoing.payload, message, DropReason::closed,
         context.last_event());
}

bool Messaging::handle_packet(const EventContext& context, std::uint32_t slot) {
  const auto stored = static_cast<std::uint32_t>(context.scheduler.event(slot).number);
  const Tcp::Packet packet = packets_[stored];
  const auto [connection, from, to] = packet.path;
  const bool is_cut = network_.is_cut(from, to);
  if (!packet.is_timer() && !is_cut && hold_if_clogged(from, to, slot, context.counters))
    return false;
  packets_.release(stored);
  context.scheduler.release(slot);
  TcpHost host(*this, context, /*has_event=*/false);
  tcp_.handle(host, packet, is_cut);
  return host.has_event();
}

void Messaging::finish_tcp_step(const EventContext& context) {
  TcpHost host(*this, context);
  tcp_.finish_step(host);
}

void Messaging::end_connections(const EventContext& context, NodeId id, bool has_event) {
  if (!tcp_.is_used()) return;
  context.machine(id).reply_connections = {};
  TcpHost host(*this, context, has_event);
  context.machine(id).refuses_connections() ? tcp_.kill(host, id) : tcp_.lose_power(host, id);
}

void Messaging::freeze_connections(const EventContext& context, NodeId id) {
  TcpHost host(*this, context);
  if (tcp_.is_used()) tcp_.freeze(host, id);
}

void Messaging::thaw_connections(const EventContext& context, NodeId id) {
  TcpHost host(*this, context);
  if (tcp_.is_used()) tcp_.thaw(host, id);
}

void Messaging::reset_connections(const EventContext& context, const LinkSet& links, bool all,
                                  Stream draws) {
  std::vector<Tcp::Path> open = tcp_.open_on(links, /*busiest=*/!all);
  if (open.empty()) return;
  if (!all) open = {open[draws.below(open.size())]};
  TcpHost host(*this, context);
  for (const Tcp::Path& path : open) {
    context.begin_event(OccurrenceKind::imposed, path.from, path.to.value);
    context.show_command(path.from, "reset_connection");
    tcp_.reset(host, path.connection);
  }
}

}  // namespace ballast
