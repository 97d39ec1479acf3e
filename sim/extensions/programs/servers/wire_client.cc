// The clients of real servers; see ends.h. Arrivals, timeouts and the history remain those of
// Client.
#include <map>

#include "sim/base/text.h"
#include "sim/extensions/programs/line.h"
#include "sim/extensions/programs/node.h"
#include "sim/extensions/programs/servers/ends.h"
#include "sim/extensions/programs/servers/site.h"
#include "sim/extensions/programs/servers/wire.h"
#include "sim/protocol/host/sidecar.h"
#include "sim/protocol/host/wrapper.h"

namespace ballast::external {
namespace {

// The Client blames the server that it has chosen, but a diverted request may go elsewhere. So
// this calls `correct` for each request that has failed in the step.
void correct_failures(StepContext& context, const auto& correct) {
  for (Fact& fact : context.effects->facts) {
    if (!fact.is<Returned>() || !fact.get<Returned>().failure) continue;
    Returned returned = fact.get<Returned>();
    correct(returned.request, returned.failure);
    fact.assign(returned);
  }
}

// Runs a Client without connections of its own, and looks at the requests after each of its steps.
class DivertedClient : public ProcessWrapper {
 public:
  explicit DivertedClient(const ClientSettings& settings)
      : ProcessWrapper(std::make_unique<Client>(settings)) {}
  std::unique_ptr<Process> clone() const override {
    return std::make_unique<DivertedClient>(*this);
  }

  void set_load(const Load& load) override { inner_->set_load({load.pace, {}, false}); }
  void start(StepContext& context) override {
    step(context, [&](StepContext& own) { inner_->start(own); });
  }
  void fire(std::uint32_t timer, StepContext& context) override {
    step(context, [&](StepContext& own) { inner_->fire(timer, own); });
  }
  void deliver(NodeId from, PayloadRef payload, StepContext& context) override {
    step(context, [&](StepContext& own) { inner_->deliver(from, payload, own); });
  }

 protected:
  // By default, the requests go to a program on the same node. See ClientOfProgram.
  virtual void divert(StepContext& context) {
    for (Outgoing& each : context.effects->sends) each.to = context.self;
    correct_failures(context, [&](const RequestId&, RequestFailure& failure) {
      failure = {failure.cause, context.self};
    });
  }

 private:
  void step(StepContext& context, const auto& handler) try {
    StepContext own = context;
    own.sockets = nullptr;
    handler(own);
    divert(context);
  } catch (const WrongSetting&) {
    context.record_exception({});
  }
};

// A client's program chooses its own servers. A failure names the one that has last sent data or a
// reset, unless another request has ended since. So it names no server if that has stayed silent.
class ClientOfProgram final : public ProcessWrapper {
 public:
  using ProcessWrapper::ProcessWrapper;
  std::unique_ptr<Process> clone() const override {
    return std::make_unique<ClientOfProgram>(*this);
  }

  void deliver(NodeId from, PayloadRef payload, StepContext& context) override {
    const auto* segment = payload_as<StreamSegment>(*context.pools, payload);
    if (segment != nullptr &&
        (segment->kind == SegmentKind::Data || segment->kind == SegmentKind::Reset))
      last_server_ = from;
    inner_->deliver(from, payload, context);
    correct_failures(
        context, [&](const RequestId&, RequestFailure& failure) { failure.peer = last_server_; });
    if (std::ranges::any_of(context.effects->facts, &Fact::is<Returned>)) last_server_ = {};
  }

 private:
  NodeId last_server_;
};

// Keeps a pool of connections, each with at most one open request.
class WireClient final : public DivertedClient {
 public:
  WireClient(const Settings& servers, const ClientSettings& settings)
      : DivertedClient(settings),
        spec_(*servers.program->server()->client),
        site_(servers.site),
        key_names_(settings.workload.key_names),
        next_sentinel_(settings.number) {}
  std::unique_ptr<Process> clone() const override { return std::make_unique<WireClient>(*this); }

  void crash(std::uint64_t durable) override {
    inner_->crash(durable);
    connections_.clear();
  }

  void deliver(NodeId, PayloadRef payload, StepContext& context) override try {
    if (payload.type == Pools::request_type)
      return begin_command(context.pools->requests()[payload.slot], context);
    const auto found = connections_.find(context.connection);
    if (found == connections_.end()) return;
    Connection& connection = found->second;
    const auto* event = payload_as<SocketEvent>(*context.pools, payload);
    if (event != nullptr && event->change == SocketChange::established)
      return write_request(connection, context);
    const auto* segment = payload_as<StreamSegment>(*context.pools, payload);
    const SegmentKind kind = segment == nullptr ? SegmentKind::Reset : segment->kind;
    if (kind == SegmentKind::Data) connection.end.receive(context, segment->bytes);
    connection.has_timed_out = event != nullptr && event->change == SocketChange::timed_out;
    connection.has_ended = kind == SegmentKind::Close || kind == SegmentKind::Reset;
    if (kind != SegmentKind::Window) read_answer(connection, kind, context);
    divert(context);
  } catch (const WrongSetting&) {
    context.record_exception({});
  }

 private:
  struct Connection {
    WireEnd end;  // its header has the request
    Time opened;
    bool is_to_sentinel = false;
    Time used = {};
    bool is_busy = true;
    bool has_written = false;
    bool has_ended = false;
    bool has_timed_out = false;
    std::size_t replies_to_skip = 0;
    // An operator's command has a connection of its own. This is its request, filled in.
    std::optional<OperationSpec> command = {};
    bool lists_members = false;
  };
  // The text of HTTP is the status, a space and the body.
  struct Reply {
    std::string text;
    bool is_error = false;
    bool keeps_alive = true;
    bool is_open = false;  // The status says that the outcome is unknown, whatever a pattern finds.
  };

  const OperationSpec& operation_of(const Connection& connection) const {
    if (connection.command) return *connection.command;
    return *spec_.operations.find(name_of(connection.end.header.request.command.operation));
  }

  // The size depends only on the value, so that a cas can repeat the text that was written. The
  // value 0 stands for a missing key, and has no padding.
  std::string padded(std::int64_t value) const {
    const std::string digits = std::to_string(value);
    if (value <= 0 || spec_.max_value_size <= digits.size()) return digits;
    Stream random(static_cast<std::uint64_t>(value), Purpose::work, 0);
    const std::uint64_t size = log_uniform(random, digits.size(), spec_.max_value_size);
    return std::string(size - digits.size(), '0') + digits;
  }

  std::string filled(std::string_view text, const Command& command) const {
    const auto coded = [&](const std::string& plain) {
      return spec_.base64 ? to_base64(plain) : plain;
    };
    const auto key_text = [&](std::uint64_t key) {
      return coded(key < key_names_.size() ? key_names_[key] : std::to_string(key));
    };
    return filled_in(text, {{"key", key_text(command.key)},
                            {"other_key", key_text(static_cast<std::uint64_t>(command.expected))},
                            {"value", coded(padded(command.value))},
                            {"expected", coded(padded(command.expected))},
                            {"raw_expected", std::to_string(command.expected)}});
  }

  // Closes the connections of requests that have timed out, and begins the new requests.
  void divert(StepContext& context) override {
    correct_failures(context, [&](const RequestId& request, RequestFailure& failure) {
      for (const auto& [id, each] : connections_) {
        if (each.is_busy && each.end.header.request.id == request) failure.peer = each.end.peer;
      }
    });
    for (const Fact& fact : context.effects->facts) {
      const auto* over = fact.get_if<Returned>();
      if (over == nullptr) continue;
      close_if(context, [&](const Connection& each) {
        const Request& last = each.end.header.request;
        if (each.is_busy) return last.id == over->request;
        // An HTTP client keeps a connection that has brought it a 503. Closing it would hide that a
        // proxy pins the client to a failing server.
        if (last.id == over->request && last.command.operation == Operation::work) return false;
        // After an error, the idle ones may be dead too, or lead to a former master.
        return over->outcome != Completion::ok;
      });
    }
    for (const Outgoing& each : std::exchange(context.effects->sends, {})) {
      const Request request = context.pools->requests()[each.payload.slot];
      context.pools->requests().release(each.payload.slot);
      begin(request, each.to, context);
    }
  }

  void close_if(StepContext& context, const auto& is_meant) {
    std::erase_if(connections_, [&](const auto& entry) {
      const bool closes = is_meant(entry.second);
      if (closes && !entry.second.has_ended) entry.second.end.send(context, SegmentKind::Close);
      return closes;
    });
  }

  bool is_too_old(const Connection& connection, Time now) const {
    return spec_.max_age && now - connection.opened >= *spec_.max_age;
  }

  // --- The operator's commands ---

  const OperationSpec* find_command(const Request& request) const {
    return spec_.commands.find(name_of(static_cast<Administration>(request.command.key)));
  }

  const OperationSpec* find_promotion(const Request& request) const {
    const bool adds_voter =
        static_cast<Administration>(request.command.key) == Administration::add_voter;
    return adds_voter ? spec_.commands.find(promote_command) : nullptr;
  }

  void begin_command(const Request& request, StepContext& context) {
    const NodeId server = context.pools->command_of(request.id)->sent_to;
    const OperationSpec* command = find_command(request);
    if (command == nullptr)
      return context.answer_operator(request.id, Outcome::failed, "client.commands lacks it");
    const bool lists_members = command->needs_member_id() || find_promotion(request) != nullptr;
    send_command(lists_members ? *spec_.commands.find(list_members_command) : *command, request,
                 server, {}, context)
        .lists_members = lists_members;
  }

  Connection& send_command(OperationSpec command, const Request& request, NodeId server,
                           std::string_view member_id, StepContext& context) {
    const NodeId subject{static_cast<std::uint32_t>(request.command.value)};
    std::map<std::string, std::string> values;
    if (subject) values = site_->placeholders_of(subject);
    values["member_id"] = member_id;
    command.send = filled_in(command.send, values);
    command.body = filled_in(command.body, values);
    const StreamSegment header{
        .from = {site_->addresses().ip_of(context.self)}, .request = request, .server = server};
    Connection& connection = connect(server, spec_.port, header, false, context);
    connection.command = std::move(command);
    return connection;
  }

  // A transfer without a node goes to the first other member.
  void continue_with_members(const Connection& done, std::string_view list, StepContext& context) {
    const Request& request = done.end.header.request;
    const NodeId subject{static_cast<std::uint32_t>(request.command.value)}, server = done.end.peer;
    const OperationSpec *command = find_command(request), *promotion = find_promotion(request);
    const Regex& member = done.command->value;
    for (const auto& groups : member.search_all(list)) {
      const NodeId node = site_->resolve(std::string(member.named_group(groups, "node")), 0);
      if (subject ? node != subject : node == server) continue;
      send_command(promotion != nullptr ? *promotion : *command, request, server,
                   member.named_group(groups, "id"), context);
      return;
    }
    if (command->needs_member_id())
      return context.answer_operator(request.id, Outcome::failed,
                                     "its list of members lacks the node");
    send_command(*command, request, server, {}, context);
  }

  void read_answer_to_command(const Connection& done, const std::optional<Reply>& reply,
                              StepContext& context) {
    if (done.lists_members && reply && !reply->is_error)
      return continue_with_members(done, reply->text, context);
    const Outcome outcome =
        done.lists_members || !done.has_written ? Outcome::failed : judge(done, reply).outcome;
    const std::string reason = reply              ? "it answered " + excerpt(reply->text)
                               : done.has_written ? "the connection ended"
                                                  : "it took no connection";
    context.answer_operator(done.end.header.request.id, outcome,
                            outcome == Outcome::ok ? "" : reason);
  }

  // --- Connections ---

  void begin(const Request& request, NodeId server, StepContext& context) {
    // A connection that has lain idle may have died unnoticed. A job keeps it, since a proxy may
    // pin it to a server.
    constexpr Duration max_idle{1'000'000'000};
    const Time stale =
        request.command.operation == Operation::work ? Time{} : context.monotonic - max_idle;
    close_if(context, [&](const Connection& each) {
      return !each.is_busy && (each.used < stale || is_too_old(each, context.monotonic));
    });
    const auto source = spec_.source.empty() ? SocketAddress{site_->addresses().ip_of(context.self)}
                                             : parse_address(filled(spec_.source, request.command));
    if (!source)
      throw WrongSetting{"client.source gives " + in_quotes(filled(spec_.source, request.command)) +
                         ", which is no IPv4 address"};
    for (auto& [id, each] : connections_) {
      if (each.is_busy || each.end.header.from.ip != source->ip ||
          (each.end.peer != server && !spec_.sentinel))
        continue;
      each.end.header.request = request;
      return write_request(each, context);
    }
    const StreamSegment header{.from = *source, .request = request, .server = server};
    if (!spec_.sentinel) {
      connect(server, spec_.port, header, false, context);
      return;
    }
    const std::vector<NodeId> sentinels = site_->nodes_of(spec_.sentinel->group);
    connect(sentinels[next_sentinel_++ % sentinels.size()], spec_.sentinel->port, header, true,
            context);
  }

  Connection& connect(NodeId peer, Port port, StreamSegment header, bool is_to_sentinel,
                      StepContext& context) {
    constexpr std::uint32_t first_port = 32'768;
    const ConnectionId id = context.sockets->dial(context.self, peer, port);
    header.from.port = static_cast<Port>(first_port + ports_used_++ % first_port);
    header.to = {site_->addresses().ip_of(peer), header.port = port};
    connections_[id] = {{id, peer, header}, context.monotonic, is_to_sentinel};
    connections_[id].end.send(context, SegmentKind::Connect);
    return connections_[id];
  }

  std::string http_request(const Connection& connection) const {
    const WireEnd& end = connection.end;
    const auto& [id, command] = end.header.request;
    std::string head = filled(operation_of(connection).send, command) + " HTTP/1.1\r\n";
    for (const std::string& line : spec_.headers) head += filled(line, command) + "\r\n";
    if (lower(head).find("\nhost:") == std::string::npos)
      head += formatted("host: {}{}\r\n", end.peer,
                        spec_.port == 80 ? "" : formatted(":{}", spec_.port));
    if (command.operation == Operation::work) {
      head.append(job_header) += ':';
      for (const std::uint64_t each : {std::uint64_t{id.client.value}, std::uint64_t{id.session},
                                       id.sequence, command.key, command.work})
        head += ' ' + std::to_string(each);
      head += command.value == Command::fixed_size ? " fixed\r\n" : "\r\n";
    }
    const std::string body = filled(operation_of(connection).body, command);
    if (!body.empty() || !head.starts_with("GET "))
      head += "content-length: " + std::to_string(body.size()) + "\r\n";
    return head + "\r\n" + body;
  }

  void write_request(Connection& connection, StepContext& context) {
    const Command& command = connection.end.header.request.command;
    std::string bytes;
    if (connection.is_to_sentinel) {
      bytes = resp_command({"SENTINEL", "get-master-addr-by-name", spec_.sentinel->master});
    } else if (spec_.protocol == WireProtocol::http) {
      bytes = http_request(connection);
    } else {
      for (; !connection.has_written && connection.replies_to_skip < spec_.on_connect.size();
           ++connection.replies_to_skip)
        bytes += resp_command(words_of(spec_.on_connect[connection.replies_to_skip]));
      std::vector<std::string> words = words_of(operation_of(connection).send);
      for (std::string& word : words) word = filled(word, command);
      bytes += resp_command(words);
    }
    connection.is_busy = true;
    connection.has_written = !connection.is_to_sentinel;
    connection.end.send(context, SegmentKind::Data, std::move(bytes));
  }

  std::optional<Reply> take_reply(Connection& connection, SegmentKind last) const {
    if (spec_.protocol == WireProtocol::http) {
      const auto message = take_http_response(
          connection.end.unread, last == SegmentKind::Shutdown || last == SegmentKind::Close,
          operation_of(connection).send.starts_with("HEAD "));
      if (!message) return std::nullopt;
      if (!message->error.empty()) return Reply{"no HTTP: " + message->error, true, false};
      // RFC 9110, 15.3.3: after a 202, the work may happen later or never. RFC 4918, 11.1: a 207
      // may hold failures. No check reads the effect of a job or a custom operation.
      const Operation operation = connection.end.header.request.command.operation;
      const bool is_open = (message->status == 202 || message->status == 207) &&
                           operation != Operation::read && operation != Operation::work &&
                           !is_custom(operation);
      return Reply{std::to_string(message->status) + ' ' + message->body,
                   message->status / 100 != 2 || is_open, message->keeps_alive, is_open};
    }
    for (; const auto reply = take_resp(connection.end.unread); --connection.replies_to_skip) {
      if (connection.replies_to_skip == 0) return Reply{reply->text, reply->is_error};
      if (reply->is_error && !spec_.failed.search(reply->text))
        throw WrongSetting{"client.on_connect gets the answer " + excerpt(reply->text)};
    }
    return std::nullopt;
  }

  void read_answer(Connection& connection, SegmentKind last, StepContext& context) {
    const std::optional<Reply> reply = take_reply(connection, last);
    if (!reply && last == SegmentKind::Data && connection.is_busy) return;
    const Connection done = connection;
    connection.is_busy = false;
    connection.used = context.monotonic;
    if (last != SegmentKind::Data || !done.is_busy || !reply->keeps_alive || done.is_to_sentinel ||
        done.command || !done.end.unread.empty() || is_too_old(done, context.monotonic))
      close_if(context, [&](const Connection& each) { return each.end.id == done.end.id; });
    if (!done.is_busy) return;
    if (done.command) return read_answer_to_command(done, reply, context);
    const Request& request = done.end.header.request;
    if (done.is_to_sentinel && reply) {
      const std::size_t space = reply->text.find(' ');
      const Port port =
          parse_address("0.0.0.0:" + reply->text.substr(space + 1)).value_or(SocketAddress{}).port;
      const NodeId master = site_->resolve(reply->text.substr(0, space), port);
      if (master && port != 0) {
        connect(master, port, done.end.header, false, context);
        return;
      }
    }
    const Response response =
        done.has_written ? judge(done, reply) : Response{Outcome::failed, 0, {}};
    if (reply && response.outcome != Outcome::ok) {
      log_ = {{formatted("{} answered {}", to_text(done.end.peer),
                         reply->text.empty() ? "with null" : excerpt(reply->text))}};
      context.effects->log = &log_;
    }
    Answer answer{request.id, response};
    if (!reply) {
      const FailureReason reason = done.has_timed_out ? FailureReason::timeout
                                   : done.has_written ? FailureReason::connection_reset
                                                      : FailureReason::connection_refused;
      answer.header.failure = {FailureCause::of(reason), context.self, done.end.peer};
    }
    hand_in(*inner_, done.end.peer, answer, {}, context);
  }

  Response judge(const Connection& connection, const std::optional<Reply>& reply) const {
    const Command& command = connection.end.header.request.command;
    const OperationSpec& operation = operation_of(connection);
    if (reply && reply->is_open) return {Outcome::unknown, 0, {}};
    const bool is_absent = reply && operation.absent.search(reply->text);
    // An error that `absent` knows, such as a 404, is a result even if `failed` matches it too.
    const bool is_refusal = reply && spec_.failed.search(reply->text);
    if (!reply || (reply->is_error ? !is_absent : is_refusal)) {
      const bool has_no_effect = command.operation == Operation::read ||
                                 command.operation == Operation::work || is_refusal;
      return {has_no_effect ? Outcome::failed : Outcome::unknown, 0, {}};
    }
    const auto groups = reply->is_error ? std::nullopt : operation.value.search(reply->text);
    if (!groups && (is_absent || operation.value.empty())) return {};
    const std::string text = !groups               ? ""
                             : groups->size() == 1 ? "1"
                             : spec_.base64        ? from_base64((*groups)[1])
                                                   : std::string((*groups)[1]);
    if (const auto number = integer_of({.kind = Value::Kind::number, .text = text}))
      return {Outcome::ok, *number, {}};
    throw WrongSetting{
        formatted("client.operations.{} finds no number in the answer \"{}\"; correct its "
                  "\"value\" or \"absent\"",
                  name_of(command.operation), excerpt(reply->text))};
  }

  const ClientSpec& spec_;
  std::shared_ptr<const Site> site_;
  SharedList<std::string> key_names_;
  std::map<ConnectionId, Connection> connections_;
  std::uint32_t next_sentinel_;
  std::uint32_t ports_used_ = 0;
  std::vector<LogLine> log_;
};

}  // namespace

std::unique_ptr<Process> make_wire_client(const Settings& servers, ClientSettings settings) {
  const ClientSpec& spec = *servers.program->server()->client;
  settings.switches_server_on_error = true;
  if (spec.program.empty()) return std::make_unique<WireClient>(servers, settings);
  Settings own = servers;
  own.program = &Program::of(client_launch(servers.program->launch(), spec));
  return std::make_unique<ClientOfProgram>(
      with_sidecar(std::make_unique<DivertedClient>(settings), make_node(own),
                   std::make_shared<std::vector<NodeId>>(settings.targets)));
}

}  // namespace ballast::external
