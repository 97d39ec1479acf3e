#include "sim/extensions/programs/host/threaded.h"

#include <algorithm>
#include <optional>

#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/host/guest.h"
#include "sim/extensions/programs/host/incarnation.h"
#include "sim/extensions/programs/line.h"
#include "sim/extensions/programs/servers/site.h"
#include "sim/scenario/programs.h"

namespace ballast::external {
namespace {

constexpr Duration longest_greeting{10'000'000'000};

bool is_verb(const Value& effect, std::string_view verb) { return get(effect, "do").text == verb; }

Value boot_for_hello(const Launch& launch) {
  if (!launch.is_confined()) return {};
  return parsed(R"({"machine":{"setup":)" + to_json(Site::setup_for_hello(launch)) + "}}");
}

class ThreadedChannel final : public Channel {
 public:
  explicit ThreadedChannel(const Launch& launch) : launch_(launch) {}

  std::string_view ask(std::string_view line) override try {
    Value event = parsed(line);
    const std::string kind = get(event, "event").text;
    answer_.clear();
    if (kind == "hello") {
      greet(line);
    } else if (kind == "crash") {
      answer_ = incarnation_->crash(disk);
    } else {
      if (kind == "boot") boot(event);
      if (!incarnation_->absorbs(event))
        incarnation_->queue_line(kind == "boot" ? to_json(event) : std::string(line));
      write_answer(incarnation_->run());
    }
    log_ = take_log();
    return answer_;
  } catch (const ProgramError& error) {
    log_ = incarnation_ ? take_log() : "";
    if (incarnation_) incarnation_->throw_if_excused(error);
    throw;
  }

  void hear(const SocketInput& input) override { incarnation_->hear(input); }
  SocketOrders take_socket_orders() override {
    return incarnation_ ? incarnation_->sockets().take_orders() : SocketOrders();
  }
  std::vector<std::string> take_read_files() override {
    return incarnation_ ? incarnation_->take_read_files() : std::vector<std::string>();
  }
  std::vector<SdkMessage> take_sdk_messages() override {
    return incarnation_ ? incarnation_->take_sdk_messages() : std::vector<SdkMessage>();
  }
  HostedIncarnation* hosted() override { return incarnation_ ? &*incarnation_ : nullptr; }
  std::string_view log() const override { return log_; }

 private:
  std::string take_log() {
    std::string log;
    for (const std::string& sentence : incarnation_->take_damage()) log += sentence + '\n';
    return log + incarnation_->take_log();
  }

  // The seed is known only at `boot`, so a process of its own answers `hello`.
  void greet(std::string_view hello) {
    hello_ = hello;
    if (const std::string why = why_host_cannot_run(); !why.empty()) {
      throw ProgramError{cannot_start, ": \"threads\" needs the host, which cannot run: " + why};
    }
    incarnation_.emplace(launch_, boot_for_hello(launch_), NodeDisk{});
    incarnation_->queue_line(hello_);
    std::string output = incarnation_->run();
    for (Duration waited; output.empty();) {
      waited += std::min(incarnation_->sleep().value_or(longest_greeting), longest_greeting);
      if (waited >= longest_greeting) {
        throw ProgramError{{"no_answer", "the program waits without having answered hello"},
                           {},
                           "; does it end each line, and flush its standard output?"};
      }
      const std::string time = std::to_string(waited.ns);
      incarnation_->absorbs(parsed(R"({"event":"timer","timer":")" + std::string(sleep_timer) +
                                   R"(","now":)" + time + R"(,"monotonic":)" + time + "}"));
      output = incarnation_->run();
    }
    answer_ = output.substr(0, output.find('\n'));
    Value answer;
    if (!parse_line(answer_, answer).empty() || !answer.is(Value::Kind::object)) return;
    Value timers = take(answer, "timers");
    if (timers.is(Value::Kind::null)) timers.kind = Value::Kind::array;
    timers.children.push_back({Value::Kind::string, false, std::string(sleep_timer)});
    put(answer, "timers", to_json(timers));
    take(answer, "reuse");  // each incarnation is a new process anyway
    answer_ = to_json(answer);
  }

  // Removes from the event what only the host needs.
  void boot(Value& event) {
    incarnation_.reset();
    incarnation_.emplace(launch_, event, disk);
    incarnation_->queue_line(hello_);
    incarnation_->note_ready();  // A program has no sign that its start is over.
    has_greeted_ = false;
    take(event, "machine");
    has_records_ = !get(event, "journal").children.empty();
  }

  void write_answer(std::string_view output) {
    std::vector<Value> effects;
    Value state;
    while (!output.empty()) {
      const std::string_view line = take_line(output);
      if (line.empty() || !std::exchange(has_greeted_, true)) continue;
      Value value;
      if (!parse_line(line, value).empty() || !value.is(Value::Kind::object)) {
        throw ProgramError{{"stray_output", "the program printed something that is no effect"},
                           {},
                           ": " + excerpt(line) +
                               "; standard output belongs to the protocol, and each line must be "
                               "written at once; log to standard error"};
      }
      if (value.find("do") == nullptr) {
        if (value.find("state") != nullptr) state = take(value, "state");
        for (Value& effect : take(value, "effects").children) effects.push_back(std::move(effect));
      }
      if (!value.children.empty()) effects.push_back(std::move(value));
    }
    has_records_ |=
        std::ranges::any_of(effects, [](const Value& each) { return is_verb(each, "persist"); });

    JsonWriter w(answer_);
    w.begin_object().key("effects").begin_array();
    for (Value& effect : effects) {
      // A program that syncs files waits for its disk by itself. Waiting for it would hide its
      // mistakes.
      const bool can_wait =
          is_verb(effect, "send") || is_verb(effect, "reply") || is_verb(effect, "observe");
      if (can_wait && incarnation_->has_synced() && !has_records_) put(effect, "ahead", "true");
      write_json(w, effect);
    }
    incarnation_->write_effects(w);
    w.end_array();
    incarnation_->write_members(w);
    if (!state.is(Value::Kind::null)) write_json(w.key("state"), state);
    w.end_object();
  }

  Launch launch_;
  std::string hello_;
  std::optional<HostedIncarnation> incarnation_;
  bool has_greeted_ = false;  // in this incarnation
  bool has_records_ = false;  // the program uses `persist`
  std::string answer_;
  std::string log_;
};

}  // namespace

std::unique_ptr<Channel> open_threaded_channel(const Launch& launch) {
  return std::unique_ptr<Channel>(new ThreadedChannel(launch));
}

}  // namespace ballast::external
