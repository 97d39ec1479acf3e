#include "sim/extensions/programs/maelstrom/bridge.h"

#include <map>

#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/host/guest.h"
#include "sim/extensions/programs/host/incarnation.h"
#include "sim/extensions/programs/maelstrom/body.h"
#include "sim/extensions/programs/maelstrom/services.h"
#include "sim/extensions/programs/maelstrom/workload.h"
#include "sim/scenario/programs.h"

namespace ballast::maelstrom {
namespace {

using external::excerpt;
using external::ProgramError;

// The sender of `init` and `topology`, which do not cross the simulated network.
constexpr std::string_view setup_client = "c0";

// `a` and `b` are places among `count` nodes, from 0.
bool are_neighbours(Neighbours shape, std::int64_t a, std::int64_t b, std::int64_t count) {
  if (a > b) std::swap(a, b);
  std::int64_t side = 1;
  while (side * side < count) ++side;
  switch (shape) {
    case Neighbours::grid:
      return b == a + side || (b == a + 1 && b % side != 0);
    case Neighbours::line:
      return b == a + 1;
    case Neighbours::tree:
    case Neighbours::tree2:
      return a != b && a == (b - 1) / 2;
    case Neighbours::tree3:
      return a != b && a == (b - 1) / 3;
    case Neighbours::tree4:
      return a != b && a == (b - 1) / 4;
    case Neighbours::total:
      break;
  }
  return a != b;
}

// An incarnation of a node, from `boot` to a crash.
class NodeIncarnation {
 public:
  NodeIncarnation(const external::Launch& launch, const Options& options, const Value& boot,
                  const external::NodeDisk& disk)
      : options_(options),
        self_(number(boot, "self")),
        servers_(std::ssize(get(boot, "members").children)),
        next_call_(number(boot, "seed") % 1'000'000'000),
        program_(launch, boot, disk) {
    std::string body;
    JsonWriter w(body);
    w.begin_object().member("type", "init").member("msg_id", 1).member("node_id", id_of(self_));
    w.key("node_ids").begin_array();
    for (std::int64_t node = 1; node <= servers_; ++node) w.value(id_of(node));
    w.end_array().end_object();
    program_.queue_line(envelope(setup_client, body));
  }

  // Writes the effects of an event into an open array.
  void handle(const Value& event, JsonWriter& effects) {
    if (has_exited_) return;  // Events still arrive while the exit waits for the disk or the CPU.
    const std::string& kind = get(event, "event").text;
    if (kind == "stop") program_.terminate();
    if (!program_.absorbs(event) && kind == "message") receive(event);
    // An answer to the setup releases further input, hence the loop.
    for (std::string output; !has_exited_ && !(output = run()).empty();) {
      for (std::string_view rest = output; !rest.empty();) pass_on(take_line(rest), effects);
    }
    const bool may_wake = program_.sleep() && number(event, "monotonic") <= longest_setup;
    if (!awaited_.empty() && !has_sent_ && !may_wake && !program_.is_held_up() &&
        !program_.is_stopping()) {
      throw ProgramError{{"no_answer", "the node waits without having answered"},
                         " " + awaited_,
                         "; does it end each line, and flush its standard output?"};
    }
    program_.write_effects(effects);
    if (has_exited_) effects.begin_object().member("do", "exit").end_object();
  }

  // A node is ready, for example for a rolling restart, when it has answered the setup.
  void write_members(JsonWriter& answer) {
    program_.write_members(answer);
    const bool is_starting = !awaited_.empty();
    if (std::exchange(is_shown_as_starting_, is_starting) != is_starting)
      answer.key("state").raw(is_starting ? R"({"starting":true})" : "{}");
  }
  std::vector<std::string> take_read_files() { return program_.take_read_files(); }
  std::vector<external::SdkMessage> take_sdk_messages() { return program_.take_sdk_messages(); }
  std::string take_log() { return program_.take_log(); }
  external::HostedIncarnation& program() { return program_; }

 private:
  static constexpr std::int64_t longest_setup = 10'000'000'000;  // as in Maelstrom

  static std::int64_t number(const Value& event, std::string_view key) {
    return integer_of(get(event, key)).value_or(0);
  }
  std::string id_of(std::int64_t node) const {
    if (node > servers_) return "c" + std::to_string(node - servers_);
    return "n" + std::to_string(node - 1 + options_.first_id);
  }
  std::int64_t node_of(const std::string& id) const {
    const std::int64_t n =
        integer_of({Value::Kind::number, false, id.substr(id.empty() ? 0 : 1)}).value_or(-1);
    const std::int64_t node = id.starts_with('c') ? servers_ + n : n + 1 - options_.first_id;
    if (node >= 1 && id_of(node) == id) return node;
    throw ProgramError{
        {"unknown_destination", "the node sent a message to an unknown \"dest\""},
        ": " + in_quotes(id),
        "; expected a client, a node from " + id_of(1) + " to " + id_of(servers_) + ", or " +
            one_of(service_names) +
            (id.starts_with('n') ? "; \"count\" and \"first_id\" set the nodes' ids" : "")};
  }
  std::string envelope(std::string_view source, const std::string& body) {
    std::string line;
    JsonWriter w(line);
    w.begin_object()
        .member("id", next_envelope_++)
        .member("src", source)
        .member("dest", id_of(self_));
    w.key("body").raw(body).end_object();
    return line;
  }

  // Returns the whole lines that the node has written, also if it exits after SIGTERM.
  std::string run() try { return program_.run(); } catch (const ProgramError& error) {
    program_.throw_if_excused(error);
    if (!program_.accept_as_stop(error)) throw;
    has_exited_ = true;
    const std::string output = program_.take_output();
    return output.substr(0, output.rfind('\n') + 1);
  }

  void receive(const Value& event) {
    Value body = body_of({get(event, "type").text, to_json(get(event, "body"))});
    std::string source = take(body, other_source).text;
    if (source.empty()) source = id_of(number(event, "from"));
    if (is_service(source)) {
      const auto call = calls_.find(get(body, "in_reply_to").text);
      if (call == calls_.end()) return;  // a duplicate, or the reply to an earlier incarnation
      put(body, "in_reply_to", call->second);
      calls_.erase(call);
    }
    const std::string line = envelope(source, to_json(body));
    // In Maelstrom, no node has anything to broadcast before all of them know their neighbours.
    const bool needs_setup =
        source.starts_with('c') ||
        (source.starts_with('n') && options_.workload == WorkloadKind::broadcast);
    if (!awaited_.empty() && needs_setup) return early_messages_.push_back(line);
    program_.queue_line(line);
  }

  void pass_on(std::string_view line, JsonWriter& effects) {
    if (line.empty()) return;
    Value message;
    if (!external::parse_line(line, message, Bodies::shallow).empty() ||
        !get(message, "body").is(Value::Kind::object) ||
        !get(message, "src").is(Value::Kind::string) ||
        !get(message, "dest").is(Value::Kind::string)) {
      throw ProgramError{{"stray_output", "the node printed something that is no message"},
                         {},
                         ": " + excerpt(line) +
                             "; standard output belongs to the protocol, which needs JSON with "
                             "\"src\", \"dest\" and \"body\"; log to standard error"};
    }
    // This is the schema Message in Maelstrom's net.clj.
    for (const Value& member : message.children) {
      const std::string& key = member.key;
      if (key == "src" || key == "dest" || key == "body" || (key == "id" && integer_of(member)))
        continue;
      throw ProgramError{{"malformed_message", "a message has the form that Maelstrom prescribes"},
                         {},
                         ": expected no member " + in_quotes(key) + " in " + excerpt(line)};
    }
    Value body = take(message, "body");
    const std::string& source = get(message, "src").text;
    const std::string& destination = get(message, "dest").text;
    if (destination == setup_client) return continue_setup(body);
    has_sent_ = true;
    if (is_service(destination)) {
      // A node numbers its messages anew in each incarnation, but a service must tell them all
      // apart.
      const std::string call = std::to_string(++next_call_);
      calls_[call] = to_json(get(body, "msg_id"));
      put(body, "msg_id", call);
      put(body, other_destination, to_json(destination));
    } else if (source != id_of(self_)) {
      put(body, other_source, to_json(source));
    }
    const external::Item item = item_of(std::move(body));
    // The node waits for its disk by itself.
    effects.begin_object().member("do", "send").member("ahead", true);
    effects.member("to", is_service(destination) ? servers_ + 1 : node_of(destination));
    effects.member("type", item.type).key("body").raw(item.body).end_object();
  }

  void continue_setup(const Value& reply) {
    if (awaited_.empty() || integer_of(get(reply, "in_reply_to")) != (awaited_ == "init" ? 1 : 2))
      return;
    // Maelstrom has no schema for the reply to init; see its db.clj.
    std::string form = awaited_ == "init" ? "" : missed_members(reply, {});
    if (get(reply, "type").text != awaited_ + "_ok") form = "the type " + awaited_ + "_ok";
    if (!form.empty()) {
      throw ProgramError{{"wrong_setup_reply", "the node gave a wrong answer"},
                         " to " + awaited_,
                         ": " + excerpt(to_json(reply)) + "; expected " + form};
    }
    if (awaited_ == "init" && options_.workload == WorkloadKind::broadcast) {
      awaited_ = "topology";
      return program_.queue_line(envelope(setup_client, topology()));
    }
    awaited_.clear();
    for (const std::string& line : early_messages_) program_.queue_line(line);
  }

  std::string topology() const {
    std::string body;
    JsonWriter w(body);
    w.begin_object().member("type", "topology").member("msg_id", 2).key("topology").begin_object();
    for (std::int64_t a = 0; a < servers_; ++a) {
      w.key(id_of(a + 1)).begin_array();
      for (std::int64_t b = 0; b < servers_; ++b) {
        if (are_neighbours(options_.topology, a, b, servers_)) w.value(id_of(b + 1));
      }
      w.end_array();
    }
    w.end_object().end_object();
    return body;
  }

  Options options_;
  std::int64_t self_;
  std::int64_t servers_;
  std::int64_t next_call_;
  std::int64_t next_envelope_ = 0;
  external::HostedIncarnation program_;
  std::string awaited_ = "init";  // the setup message without an answer; empty after the setup
  bool has_sent_ = false;         // the setup may depend on others
  bool is_shown_as_starting_ = false;
  bool has_exited_ = false;
  std::vector<std::string> early_messages_;
  std::map<std::string, std::string> calls_;  // to services: the node's msg_id by ours
};

class Bridge final : public external::Channel {
 public:
  explicit Bridge(const external::Launch& launch)
      : launch_(launch), options_(parse_options(launch.options)) {}

  std::string_view ask(std::string_view line) override try {
    const Value event = external::parsed_own(line, Bodies::shallow);
    const std::string& kind = get(event, "event").text;
    answer_.clear();
    JsonWriter w(answer_);
    w.begin_object();
    if (kind == "hello") {
      write_hello(w);
    } else if (kind == "crash") {
      log_.clear();
      return answer_ = incarnation_->program().crash(disk);
    } else {
      if (kind == "boot") {
        incarnation_.emplace(launch_, options_, event, disk);
        incarnation_->program().note_ready();  // Only time tells which gaps a node has survived.
      }
      incarnation_->handle(event, w.key("effects").begin_array());
      incarnation_->write_members(w.end_array());
      log_ = incarnation_->take_log();
    }
    w.end_object();
    return answer_;
  } catch (const ProgramError&) {
    log_ = incarnation_ ? incarnation_->take_log() : "";
    throw;
  }

  std::vector<std::string> take_read_files() override {
    return incarnation_ ? incarnation_->take_read_files() : std::vector<std::string>();
  }
  std::vector<external::SdkMessage> take_sdk_messages() override {
    return incarnation_ ? incarnation_->take_sdk_messages() : std::vector<external::SdkMessage>();
  }
  external::HostedIncarnation* hosted() override {
    return incarnation_ ? &incarnation_->program() : nullptr;
  }
  std::string_view log() const override { return log_; }

  // The node's own mistakes are left to the run, which reports them with a story.
  void probe() override try {
    ask(R"({"event":"boot","self":1,"members":[1]})");
  } catch (const ProgramError& error) {
    if (!incarnation_ || error.rule == external::not_covered) throw;
    incarnation_.reset();
  }

 private:
  void write_hello(JsonWriter& w) const {
    w.member("protocol", 1).member("name", "maelstrom-" + std::string(name_of(options_.workload)));
    w.key("timers").begin_array().value(sleep_timer).end_array();
    w.key("operations").raw(operations_of(options_.workload));
    write_json(w.key("max_timeout"), options_.max_timeout);
    w.member("linearizable", options_.workload == WorkloadKind::lin_kv);
    // Only the host can deliver a signal at the same point of the program in every run.
    w.member("handles_stop", external::why_host_cannot_run().empty());
  }

  external::Launch launch_;
  Options options_;
  std::optional<NodeIncarnation> incarnation_;
  std::string answer_;
  std::string log_;
};

}  // namespace

std::unique_ptr<external::Channel> open_bridge(const external::Launch& launch) {
  return std::unique_ptr<external::Channel>(new Bridge(launch));
}

}  // namespace ballast::maelstrom
