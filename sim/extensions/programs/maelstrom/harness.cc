#include "sim/extensions/programs/maelstrom/harness.h"

#include <set>

#include "sim/base/secrets.h"
#include "sim/base/text.h"
#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/maelstrom/body.h"
#include "sim/extensions/programs/maelstrom/services.h"
#include "sim/protocol/host/wrapper.h"

namespace ballast::maelstrom {
namespace {

using external::Item;

// The part that the two ends share. Maelstrom reports no failed connections and no failed writes.
class Wrapper : public ProcessWrapper {
 public:
  using ProcessWrapper::ProcessWrapper;

  void attach(Pools& pools) override {
    item_type_ = pools.index_of<Item>();
    inner_->attach(pools);
  }
  bool handles_connection_errors() const override { return false; }
  bool handles_write_errors() const override { return false; }

 protected:
  Pool<Item>& items(const StepContext& context) const {
    return context.pools->typed<Item>(item_type_);
  }
  // Whether this request arrives for the first time, in any incarnation.
  bool is_new(NodeId from, PayloadRef payload, const StepContext& context) {
    return requests_.insert(draw(items(context).digest(payload.slot), from.value)).second;
  }

  std::uint32_t item_type_ = 0;

 private:
  std::set<std::uint64_t> requests_;
};

class RequestFilter final : public Wrapper {
 public:
  RequestFilter(std::unique_ptr<Process> node, std::uint32_t servers)
      : Wrapper(std::move(node)), servers_(servers) {}
  std::unique_ptr<Process> clone() const override {
    return std::unique_ptr<Process>(new RequestFilter(*this));
  }

  void deliver(NodeId from, PayloadRef payload, StepContext& context) override {
    if (payload.type != item_type_) return;  // Maelstrom has no administrative commands
    const bool of_client =
        from.value > servers_ ||
        get(body_of(items(context)[payload.slot]), other_source).text.starts_with('c');
    if (!of_client || is_new(from, payload, context)) inner_->deliver(from, payload, context);
  }

 private:
  std::uint32_t servers_;
};

class MaelstromClient final : public Wrapper {
 public:
  MaelstromClient(WorkloadKind workload, const ClientSettings& settings,
                  const Distribution& latency)
      : Wrapper(std::unique_ptr<Process>(new Client(settings))),
        workload_(workload),
        keys_(settings.workload.keys),
        servers_(settings.servers),
        scripted_(settings.workload.script.has_value()),
        latency_(latency) {}
  std::unique_ptr<Process> clone() const override {
    return std::unique_ptr<Process>(new MaelstromClient(*this));
  }

  void set_load(const Load& load) override { inner_->set_load({load.pace, {}, false}); }

  void start(StepContext& context) override {
    inner_->start(context);
    translate_requests(context);
  }

  std::uint32_t timer_count() const override { return service_timer() + 1; }
  std::string_view timer_name(std::uint32_t timer) const override {
    return timer == service_timer() ? "service" : inner_->timer_name(timer);
  }

  void fire(std::uint32_t timer, StepContext& context) override {
    if (timer == service_timer()) return end_delay(context);
    if (stopped_ && timer_name(timer) != "deadline") return;
    inner_->fire(timer, context);
    for (const Fact& fact : context.effects->facts) {
      const Call* over = fact.is<Returned>() ? find(fact.get<Returned>().request) : nullptr;
      if (over != nullptr)
        calls_[static_cast<std::size_t>(over - calls_.data())].is_given_up = true;
    }
    translate_requests(context);
  }

  void deliver(NodeId from, PayloadRef payload, StepContext& context) override {
    if (payload.type == Pools::request_type)
      return obey(context.pools->requests()[payload.slot].command, context);
    Value body = body_of(items(context)[payload.slot]);
    if (body.find(other_destination) == nullptr)
      return take_reply(from, reads_sets(workload_) ? std::move(body) : opened(body), context);
    if (is_new(from, payload, context)) delay(from, opened(body), context);
  }

  WorkloadKind workload() const { return workload_; }
  const Call* find(const Value& msg_id) const {
    const auto index = static_cast<std::size_t>(integer_of(msg_id).value_or(0) - 1);
    return index < calls_.size() ? &calls_[index] : nullptr;
  }
  // Callers ask for recent calls.
  const Call* find(const RequestId& id) const {
    for (std::size_t i = calls_.size(); i-- > 0;) {
      if (calls_[i].id == id) return &calls_[i];
    }
    return nullptr;
  }

 private:
  std::uint32_t service_timer() const { return inner_->timer_count(); }

  // A call of a service and its reply each wait here for the latency that the client's link lacks.
  void delay(NodeId caller, Value body, StepContext& context) {
    const Duration rest =
        std::max(latency_.at(context.choices->next()) - client_latency, Duration{});
    delayed_[++delays_] = {caller, std::move(body)};
    context.effects->timers.push_back({service_timer(), false, rest, rest, delays_});
  }
  void end_delay(StepContext& context) {
    auto [caller, body] = std::move(delayed_.extract(context.timer_key).mapped());
    const std::string service = take(body, other_destination).text;
    if (service.empty())
      return append(context.effects->sends, caller, store(std::move(body), context));
    Value reply = parsed(services_.serve(service, caller, body, *context.choices));
    put(reply, "in_reply_to", to_json(get(body, "msg_id")));
    put(reply, other_source, to_json(service));
    delay(caller, std::move(reply), context);
  }

  PayloadRef store(Value body, StepContext& context) {
    return {item_type_, items(context).put(item_of(std::move(body)), 1)};
  }

  Outgoing begin(const Request& request, NodeId server, std::int64_t offset, StepContext& context) {
    Value body = request_for(workload_, request.command, keys_, offset);
    calls_.push_back({request.id, request.command, server, stopped_, body});
    sessions_ = std::max(sessions_, request.id.session + 1);
    put(body, "msg_id", std::to_string(calls_.size()));
    return {server, store(std::move(body), context)};
  }

  // A client draws positive values, each only once. But a pn-counter needs both signs. And a list
  // can pass for a set, or a set for a counter, unless some values come twice. Maelstrom promises
  // unique values for its other workloads.
  std::int64_t argument_for(std::int64_t value) const {
    using enum WorkloadKind;
    if (scripted_ || (workload_ != g_set && workload_ != g_counter && workload_ != pn_counter))
      return value;
    constexpr std::uint64_t repeated_one_in = 4;
    if (draw(static_cast<std::uint64_t>(value), 0) % repeated_one_in == 0) value = (value + 1) / 2;
    const bool is_negative =
        workload_ == pn_counter && mix(static_cast<std::uint64_t>(value)) % 2 == 0;
    return is_negative ? -value : value;
  }

  void translate_requests(StepContext& context) {
    for (Fact& fact : context.effects->facts) {
      if (!fact.is<Invoked>()) continue;
      Invoked invoked = fact.get<Invoked>();
      invoked.value = argument_for(invoked.value);
      fact = invoked;
    }
    for (Outgoing& sent : context.effects->sends) {
      Request request = context.pools->requests()[sent.payload.slot];
      context.pools->requests().release(sent.payload.slot);
      request.command.value = argument_for(request.command.value);
      const NodeId server{(sent.to.value - 1 + refusals_) % servers_ + 1};
      auto& offsets = request.command.operation == Operation::write ? polled_ : offsets_;
      sent = begin(request, server, offsets[request.command.key], context);
    }
  }

  // See stop_client() and begin_final_read().
  void obey(const Command& order, StepContext& context) {
    if (order.operation == Operation::release) stopped_ = true;
    if (order.operation != Operation::read) return;
    const Operation operation =
        workload_ == WorkloadKind::kafka ? Operation::dequeue : Operation::read;
    const Request request{{context.self, sessions_, 1}, {operation, order.key}};
    append(context.effects->facts, Invoked{request.id, operation, order.key});
    context.effects->sends.emplace_back(
        begin(request, {static_cast<std::uint32_t>(order.work)}, order.value, context));
  }

  void take_reply(NodeId from, Value reply, StepContext& context) {
    const auto number =
        static_cast<std::size_t>(integer_of(take(reply, "in_reply_to")).value_or(0));
    // As in Maelstrom's client.clj, a client skips all but the reply that it waits for.
    if (number == 0 || number > calls_.size()) return;
    Call& call = calls_[number - 1];
    if (!call.reply.is(Value::Kind::null)) return;
    call.reply = std::move(reply);
    if (const std::string form = missed_form(workload_, call); !form.empty()) {
      const Value malformed = std::exchange(call.reply, {});
      if (!call.is_given_up) object(from, malformed, form, context);
      return;
    }
    take(call.reply, "msg_id");
    pack_elements(workload_, call);
    Returned returned{call.id, outcome_of(workload_, call), summary_of(call)};
    if (call.is_final) return append(context.effects->facts, returned);

    // An Answer cannot say that the outcome is unknown, so the client's fact is replaced.
    Pool<Answer>& answers = context.pools->answers();
    const Outcome outcome = returned.outcome == Completion::ok ? Outcome::ok : Outcome::failed;
    const std::uint32_t slot = answers.put(Answer{call.id, {outcome, returned.value, {}}}, 1);
    inner_->deliver({}, {Pools::answer_type, slot}, context);
    answers.release(slot);
    if (context.effects->facts.empty()) return;  // the client has given up
    returned.failure = context.effects->facts.back().get<Returned>().failure;
    context.effects->facts.back() = returned;
    learn_from(call);
  }

  void object(NodeId from, const Value& reply, const std::string& expected, StepContext& context) {
    context.effects->broken_rule = {
        .rule = {"malformed_reply", "a reply has the form that Maelstrom prescribes"},
        .detail = ": expected " + expected,
        .evidence = formatted(", but {} sent {}", from, external::excerpt(to_json(reply))),
        .quote = get(reply, "type").text};
  }

  // The result as one number, for facts. A list counts as its length.
  std::int64_t summary_of(const Call& call) const {
    if (get(call.reply, "type").text == "error") return 0;
    if (call.command.operation == Operation::cas) return 1;
    if (call.elements) return std::ssize(*call.elements);
    const Value& result = result_of(workload_, call);
    return integer_of(result).value_or(std::ssize(result.children));
  }

  void learn_from(const Call& call) {
    constexpr std::int64_t temporarily_unavailable = 11;
    const std::string& type = get(call.reply, "type").text;
    const Value& result = result_of(workload_, call);
    if (type == "error" && integer_of(get(call.reply, "code")) == temporarily_unavailable) {
      ++refusals_;
    } else if (type == "poll_ok" && !result.children.empty()) {
      offsets_[call.command.key] = *integer_of(result.children.back().children[0]) + 1;
      polled_[call.command.key] = offsets_[call.command.key];
    } else if (type == "list_committed_offsets_ok") {
      offsets_[call.command.key] = std::max<std::int64_t>(integer_of(result).value_or(0), 0);
    }
  }

  WorkloadKind workload_;
  std::uint64_t keys_;
  std::uint32_t servers_;
  bool scripted_;
  Distribution latency_;
  std::map<std::uint64_t, std::pair<NodeId, Value>> delayed_;  // by the key of the timer
  std::uint64_t delays_ = 0;
  std::vector<Call> calls_;                        // by msg_id, from 1
  bool stopped_ = false;                           // only final reads follow
  std::uint32_t sessions_ = 0;                     // in use
  std::uint32_t refusals_ = 0;                     // each moves the client on to the next node
  std::map<std::uint64_t, std::int64_t> offsets_;  // kafka: the next offset to poll, by key
  std::map<std::uint64_t, std::int64_t> polled_;   // kafka: the end of the last poll, by key
  Services services_;                              // survive a crash
};

const MaelstromClient* client_of(const World& world, const RequestId& id) {
  return dynamic_cast<const MaelstromClient*>(&world.process(id.client));
}

}  // namespace

std::unique_ptr<Process> make_client(const Options& options, const ClientSettings& settings,
                                     const Distribution& latency) {
  return std::unique_ptr<Process>(new MaelstromClient(options.workload, settings, latency));
}

std::unique_ptr<Process> without_repeated_requests(std::unique_ptr<Process> node,
                                                   std::uint32_t servers) {
  return std::unique_ptr<Process>(new RequestFilter(std::move(node), servers));
}

const Call* find_call(const World& world, const RequestId& id) {
  const MaelstromClient* client = client_of(world, id);
  return client == nullptr ? nullptr : client->find(id);
}

const Call* find_call(const World& world, const Occurrence& message) {
  const NodeId sender = message.what == OccurrenceKind::sent ? message.node : message.peer;
  const NodeId last = std::max(message.node, message.peer);  // clients follow the servers
  const MaelstromClient* client = client_of(world, {last});
  if (client == nullptr || message.payload.type == Pools::request_type) return nullptr;
  const Value body =
      body_of(static_cast<const Pool<Item>&>(world.pools()[message.payload])[message.payload.slot]);
  return client->find(get(body, sender == last ? "msg_id" : "in_reply_to"));
}

void stop_client(World& world, NodeId client) { world.administer(client, {Operation::release}); }

void begin_final_read(World& world, NodeId client, NodeId server, std::uint64_t key,
                      std::int64_t offset) {
  world.administer(client, {Operation::read, key, offset, 0, server.value});
}

std::string history_members(const World& world, const RequestId& id, bool succeeded) {
  const MaelstromClient* client = client_of(world, id);
  if (client == nullptr || client->workload() == WorkloadKind::lin_kv) return {};
  const Call& call = *client->find(id);
  const std::string& type = get(call.request, "type").text;
  const Value& result = result_of(client->workload(), call);
  std::string json;
  JsonWriter w(json);
  w.begin_object().member("f", call.command.operation == Operation::add ? "add" : type);
  if (client->workload() == WorkloadKind::kafka) w.member("key", call.command.key);
  // The last member of a request after its type is the argument.
  const Value argument = call.request.children.size() > 1 ? call.request.children.back() : Value();
  const bool has_result = succeeded && call.command.operation != Operation::add;
  if (has_result && call.elements) {
    write_json(w.key("value"), *call.elements);
  } else {
    w.key("value").raw(json_without_secrets(to_json(has_result ? result : argument)));
  }
  w.member("node", to_text(call.server));
  return json.substr(1);
}

}  // namespace ballast::maelstrom
