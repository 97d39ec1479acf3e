// Step is an algorithm's only interface to the world. A handler gets an event and a Step. It
// changes its own fields, and uses the Step to read its environment and to request effects.
#pragma once

#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/base/random.h"
#include "sim/protocol/host/effects.h"
#include "sim/protocol/host/proxy_calls.h"
#include "sim/protocol/host/sockets.h"
#include "sim/protocol/metric.h"
#include "sim/protocol/reported_state.h"

namespace ballast {

class Process;

// The time between SIGTERM and SIGKILL, as in Kubernetes (terminationGracePeriodSeconds).
inline constexpr Duration default_grace_period{30'000'000'000};

// The environment that the host provides for one step, independent of the algorithm's types.
struct StepContext {
  NodeId self;
  std::span<const NodeId> members;
  Time local_now;
  Stream* choices = nullptr;
  Pools* pools = nullptr;
  Effects* effects = nullptr;
  std::uint32_t node_count = std::numeric_limits<std::uint32_t>::max();  // in the whole world
  const Process* detector = nullptr;                                     // see host/sidecar.h
  Time monotonic = {};            // the node's clock without jumps and freezes; timers follow it
  const Process* main = nullptr;  // in the step of a sidecar
  std::span<const NodeId> main_members = {};  // likewise
  ProxyCalls* proxy_calls = nullptr;
  ReturnPath path = {};          // of the request or the answer that the step handles
  std::uint64_t timer_key = 0;   // of the timer that has fired
  Sockets* sockets = nullptr;    // null for a node without TCP
  ConnectionId connection = {};  // of the message that the step handles
  std::uint64_t restarts = 0;    // This counts the restarts of all nodes. Only clients may look.

  bool suspects(NodeId node) const;
  ConnectionId connect(NodeId peer, Duration timeout = {}) {
    return sockets == nullptr ? ConnectionId{} : sockets->connect(self, peer, timeout);
  }
  void close(ConnectionId open) {
    if (open) sockets->close(self, open);
  }
  std::string main_state() const;
  std::optional<bool> main_leads() const;
  std::vector<NodeMetric> main_metrics() const;
  void begin_reply(RequestId request);
  void forward(NodeId to, const Request& request);
  CallId proxy(NodeId to, const Request& request, Ticket ticket, ConnectionId over);
  void reply(const Answer& answer, ReturnPath to, std::vector<Outgoing>& way);
  // States CommandAnswered, unless the command has an answer already.
  void answer_operator(const RequestId& request, Outcome outcome, std::string_view reason);
  // Records the current exception as a broken rule: that of a failed ensure(), or else `rule`.
  // Call only in a catch clause.
  void record_exception(const StepRule& rule);
};

template <class T>
constexpr bool described_variant = false;
template <class... Ts>
constexpr bool described_variant<std::variant<Ts...>> = (Described<Ts> && ...);
// Step compiles no code for a Message or Record that fails this, because host/contract.h reports
// the mistake in fewer words.
template <class T>
concept Encodable = Described<T> || described_variant<T>;

template <class P>
class Step {
 public:
  using Message = typename P::Message;
  using Record = typename P::Record;
  using Timer = typename P::Timer;

  // A timer is an enumerator and a key, such as {Timer::expiry, session}. Timers with different
  // keys are independent. A plain enumerator has the key 0.
  struct KeyedTimer {
    KeyedTimer(Timer of_kind, std::uint64_t with_key = 0) : kind(of_kind), key(with_key) {}
    Timer kind;
    std::uint64_t key;
  };

  Step(StepContext& context, std::uint32_t message_type, std::vector<Record>& journal)
      : context_(context), message_type_(message_type), journal_(journal) {}
  Step(const Step&) = delete;
  Step& operator=(const Step&) = delete;

  NodeId self() const { return context_.self; }

  // This node's member list: its own group, including itself, or the groups that the scenario
  // names. Ascending, and constant for the whole run.
  std::span<const NodeId> members() const { return context_.members; }

  // This node's wall clock. It may be off, drift, stand still and jump, also backwards.
  Time now() const { return context_.local_now; }
  // This node's monotonic clock, which timers follow. It drifts, but never jumps or stops. Use it
  // for leases and timeouts. Its origin means nothing to other nodes.
  Time monotonic() const { return context_.monotonic; }

  // Whether the scenario has a "failure_detector", which runs beside the algorithm on every server.
  bool has_detector() const { return context_.detector != nullptr; }
  // Whether that detector, on this node, has declared a server failed. The verdict may be wrong,
  // and may differ between nodes. No event announces a change, so poll it. False without a
  // detector.
  bool suspects(NodeId node) const { return context_.suspects(node); }
  // For a sidecar: the visible state of the node's main process, as a JSON object.
  std::string main_state() const { return context_.main_state(); }
  // For a sidecar: whether that state has a leading role; nothing if it has no `role`.
  std::optional<bool> main_leads() const { return context_.main_leads(); }
  // For a sidecar: the metrics of that process (metric.h).
  std::vector<NodeMetric> main_metrics() const { return context_.main_metrics(); }

  // Appends a record to the journal. The record is durable before this step's messages and facts
  // leave the node. After a crash, on_recover() receives every durable record, in order.
  void persist(Record record) {
    Fingerprint content;
    if constexpr (Encodable<Record>) fold(content, record);
    Effects& effects = *context_.effects;
    effects.records_digest = mix(effects.records_digest ^ content.value());
    effects.record_bytes += content.words() * 8;
    effects.record_padding += content.values() * value_size();
    ++effects.records;
    effects.facts_before.emplace_back(static_cast<std::uint32_t>(effects.facts.size()));
    journal_.emplace_back(std::move(record));
  }

  // Writes a record that replaces the whole journal before it, such as a snapshot. The earlier
  // records are dropped only when this one is durable. After a crash, on_recover() may receive both
  // the earlier records and this one, so this record must reset the recovered state.
  void replace_journal(Record record) {
    persist(std::move(record));
    context_.effects->replacing = context_.effects->records;
  }

  // Lets this step's records stand for so many further bytes, such as the data of a snapshot. They
  // take the disk's time. Nothing waits for data `in_background`, but flushes share the disk with
  // it.
  void write_data(std::uint64_t bytes, bool in_background) {
    (in_background ? context_.effects->background_bytes : context_.effects->record_padding) +=
        bytes;
  }
  // The size in bytes of each client value: workload.value_size.
  std::uint64_t value_size() const { return context_.pools->value_size; }

  // Whether the link to this node carries TCP, and not datagrams.
  bool uses_tcp(NodeId peer) const {
    return context_.sockets != nullptr && context_.sockets->joins(context_.self, peer);
  }

  // Sends a message to one node. A message to oneself arrives as a separate event.
  template <class M = Message>
  [[gnu::always_inline]] void send(NodeId to, M message) {
    send(to, std::move(message), context_.effects->sends);
  }

  // Sends a message that stands for so many further bytes, which take the time of CPU, NIC and
  // links.
  template <class M = Message>
  void send_padded(NodeId to, M message, std::uint32_t bytes) {
    send(to, std::move(message));
    pool().pad(context_.effects->sends.back().payload.slot, bytes);
  }

  // Sends a message at once, without waiting for a flush. The message must stay valid if the
  // unflushed records are lost, as with Raft's parallel writes.
  template <class M = Message>
  void send_ahead(NodeId to, M message) {
    send(to, std::move(message), context_.effects->ahead);
  }

  // States a fact at once. The fact must not depend on unflushed records.
  template <class F>
  void observe_ahead(const F& fact) {
    append(context_.effects->facts_ahead, fact);
  }

  // Sends the same message to all members but oneself.
  template <class M = Message>
  void broadcast(M message) {
    if constexpr (Encodable<Message>) {
      const PayloadRef payload{message_type_, pool().put(std::move(message))};
      std::uint32_t copies = 0;
      for (const NodeId to : members()) {
        if (to == self()) continue;
        append(context_.effects->sends, to, payload);
        ++copies;
      }
      // A group of one has no receivers, so the message is released at once.
      pool().retain(payload.slot, copies == 0 ? 1 : copies);
      if (copies == 0) pool().release(payload.slot);
    }
  }

  // Passes a client's request on to another node, as if the client had asked there; that node's
  // reply goes straight to the client.
  void forward(NodeId to, const Request& request) { context_.forward(to, request); }

  // Passes a client's request on to a node of any algorithm, under the same id. The answer arrives
  // at P::on_answer(), where return_path() has the ticket. Call hang_up() once when the answer has
  // come or is no longer needed; a crash hangs up on all calls.
  CallId proxy(NodeId to, const Request& request, Ticket ticket, ConnectionId over = {}) {
    static_assert(requires { &P::on_answer; }, "a proxy has on_answer()");
    return context_.proxy(to, request, ticket, over);
  }
  void hang_up(CallId call) { context_.proxy_calls->close(call); }
  // In on_request() and on_answer(): the proxy through which the request came, if any.
  ReturnPath return_path() const { return context_.path; }

  // Sends this node's own request to a node of any algorithm. The answer arrives at P::on_answer().
  // As for any client, retries and redirects are the caller's job, and each incarnation needs new
  // session numbers. peers.h shows how to find the nodes of another group.
  void call(NodeId to, const Request& request) {
    static_assert(requires { &P::on_answer; }, "an algorithm that calls others has on_answer()");
    enforce(request.id.client == self(),
            {"call_for_another_client", "a call names the calling node as its client"});
    forward(to, request);
  }

  // Over TCP, the messages to a peer share one connection, which the kernel opens whenever there is
  // none. An answer takes the connection of its request. Most algorithms need no more than that.
  // Over datagrams the following calls do nothing, and every ConnectionId is empty.
  //
  // Makes a further connection, whose handshake begins with its first message. A timeout of 0
  // stands for the kernel's. Only this node hears of its failure, in on_connection_error().
  ConnectionId connect(NodeId peer, Duration timeout = {}) {
    return context_.connect(peer, timeout);
  }
  // Sends a message over a connection with `to`. The message is dropped if that has ended.
  template <class M = Message>
  void send(NodeId to, M message, ConnectionId over) {
    send(to, std::move(message));
    context_.effects->sends.back().connection = over;
  }
  // In on_message(): the connection over which the message came.
  ConnectionId connection() const { return context_.connection; }
  // How long the handshake took; nothing before its end, and once the connection has ended.
  std::optional<Duration> connect_time(ConnectionId of) const {
    return of ? context_.sockets->connect_time(of) : Duration{};
  }
  // Closes a connection, unless it has ended. After the handshake, TCP still delivers the messages
  // that have left this node in earlier steps.
  void close(ConnectionId open) { context_.close(open); }
  // Closes the shared connection to a silent peer if TCP is backing off. Later messages then do not
  // wait for the next retransmission, which may be two minutes away.
  void reconnect(NodeId peer) {
    if (context_.sockets != nullptr) context_.sockets->reconnect(self(), peer);
  }

  // Sets a timer to fire once, after a random duration from min to max on this node's clock.
  // Setting it again replaces the deadline. Timers do not survive a crash.
  void set_timer(KeyedTimer timer, Duration min, Duration max) {
    context_.effects->timers.emplace_back(
        TimerChange{static_cast<std::uint32_t>(timer.kind), false, min, max, timer.key});
  }
  void set_timer(KeyedTimer timer, Duration after) { set_timer(timer, after, after); }
  void set_timer(KeyedTimer timer, DurationRange range) { set_timer(timer, range.min, range.max); }
  void cancel_timer(KeyedTimer timer) {
    context_.effects->timers.emplace_back(
        TimerChange{static_cast<std::uint32_t>(timer.kind), true, {}, {}, timer.key});
  }
  // In on_timer(): the key of the timer that has fired.
  std::uint64_t timer_key() const { return context_.timer_key; }

  // Answers a client, through the proxies that wait for the request, if any. Answering is optional;
  // without an answer the outcome is unknown. One to the operator becomes CommandAnswered.
  // A server that executes each copy of a request passes the return_path() of the copy it answers.
  // The header may say why the request has failed, as in {{queue_full, step.self()}}.
  void reply(RequestId request, Response response, ReturnPath path = {},
             const AnswerHeader& header = {}) {
    context_.reply({request, response, header}, path, context_.effects->sends);
  }

  // Answers an operator's command with `failed`, or with another outcome but ok. The result of the
  // run quotes the reason, such as "another change is under way". A client gets only the outcome.
  void refuse(RequestId request, std::string_view reason, Outcome outcome = Outcome::failed) {
    request.client ? reply(request, {outcome, 0, {}})
                   : context_.answer_operator(request, outcome, reason);
  }

  // Tells a client of the workload that a streamed answer has begun (job_model.h).
  void begin_reply(RequestId request) { context_.begin_reply(request); }

  // Answers at once, without waiting for a flush. The answer must rely only on other nodes' durable
  // records; see send_ahead().
  void reply_ahead(RequestId request, Response response, const AnswerHeader& header = {}) {
    context_.reply({request, response, header}, {}, context_.effects->ahead);
  }

  // States a fact, for checkers, traces and metrics. State a fact about a record after its
  // persist(): a crash during the step then publishes only the facts of surviving records.
  template <class F>
  [[gnu::always_inline]] void observe(const F& fact) {
    append(context_.effects->facts, fact);
  }
  // Both state a user event, which needs no struct: observe("job_ran", {{"job", 19}, {"by",
  // "cron"}}). A scenario can name it in checks and triggers if the algorithm lists it in
  // P::events.
  void observe(std::string_view name, std::vector<EventField> fields) {
    observe(context_.pools->user_events.add(name, std::move(fields)));
  }
  void observe_ahead(std::string_view name, std::vector<EventField> fields) {
    observe_ahead(context_.pools->user_events.add(name, std::move(fields)));
  }

  // Kills this node's process and its sidecars when the handler returns, and starts them again
  // after `down`, in true time. Meanwhile the machine refuses connections. As in any crash,
  // unflushed records are lost, and so are the other effects of this step.
  // With a grace period, the step completes and the node is stopped gracefully; see on_stop().
  void restart(Duration down, Duration grace = {}) {
    context_.effects->restart_after = down;
    context_.effects->restart_grace = grace;
  }

  // Completes a graceful stop: the process ends when this step's messages have left. Handlers may
  // still run while they wait for the CPU or the disk. Before on_stop(), this only makes a
  // restart() of the same step count as the process's own exit, and not as a kill.
  void exit() { context_.effects->exits = true; }

  // Reports that the coverage goal P::goals[goal] was reached. This only increments a counter.
  template <class Goal>
  void reach(Goal goal) {
    context_.effects->reached |= std::uint64_t{1} << static_cast<unsigned>(goal);
  }

  // A random number from 0 to n - 1. This is an algorithm's only source of randomness, so an
  // exhaustive search can branch here. REQUIRES n > 0.
  std::uint64_t choose(std::uint64_t n) { return context_.choices->below(n); }

 private:
  Pool<Message>& pool() { return context_.pools->template typed<Message>(message_type_); }
  template <class M>
  [[gnu::always_inline]] void send(NodeId to, M&& message, std::vector<Outgoing>& way) {
    enforce(to && to.value <= context_.node_count, receiver_exists);
    if constexpr (Encodable<Message>)
      append(way, to, PayloadRef{message_type_, pool().put(std::forward<M>(message), 1)});
  }

  StepContext& context_;
  std::uint32_t message_type_;
  std::vector<Record>& journal_;
};

}  // namespace ballast
