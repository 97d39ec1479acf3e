// The smallest useful algorithm, meant to be copied. A node that receives a request asks a member
// to echo it, and answers the client when the echo arrives. A retry timer handles lost messages,
// and the journal handles crashes. sim/protocol/algorithm.h and step.h are the manual;
// two_phase_commit.cc is the next example.
#include <algorithm>

#include "sim/protocol/register.h"

namespace ballast::echo {

// Messages and records are plain structs. One line describes each of them, for traces and hashing.
struct Ask {
  Request request;
  BALLAST_DESCRIBE(Ask, request);
};
struct Echo {
  Request request;
  BALLAST_DESCRIBE(Echo, request);
};
struct Taken {  // the node has accepted the request
  Request request;
  BALLAST_DESCRIBE(Taken, request);
};
struct Answered {  // the node has answered the request
  RequestId request;
  BALLAST_DESCRIBE(Answered, request);
};
struct State {  // the part of a node that traces show
  std::vector<Request> open;
  BALLAST_DESCRIBE(State, open);
};
BALLAST_ENUM(Timer, retry);

// Each option has a default, and a help text for `ballast describe`.
struct Config : AlgorithmConfig {
  DurationRange retry = {{50'000'000}, {100'000'000}};
  std::size_t request_hops(std::size_t) const override { return 2; }
  std::vector<TimeoutOption> timeouts(const Peers&) const override {
    return {{"retry", retry.min}};
  }
  static constexpr std::string_view name = "echo";
  static constexpr auto fields =
      Fields{field("retry", &Config::retry, "How long a node waits for an echo.").at_least(1'000)};
};

// An algorithm is a copyable class with handlers. A handler never blocks. Its Step is its only
// access to the clock, the network, the disk and random numbers.
class EchoNode : public Algorithm {
 public:
  static constexpr std::string_view name = "echo";
  static constexpr std::string_view summary = "An example to copy: a member echoes each request.";
  static constexpr std::array operations = {Operation::work};
  using Config = echo::Config;
  using Message = std::variant<Ask, Echo>;
  using Record = std::variant<Taken, Answered>;
  using Timer = echo::Timer;
  // The events that this class has no handler for. Without the list, a misspelt handler would pass.
  enum Unhandled { on_write_error, on_connection_error };

  explicit EchoNode(const Config& config) : config_(config) {}

  // A crash resets every field. The host then replays the journal, record by record. This handler
  // has no Step, because a node must not act before it has recovered.
  void on_recover(const Record& record) {
    if (const auto* taken = std::get_if<Taken>(&record)) open_.push_back(taken->request);
    if (const auto* answered = std::get_if<Answered>(&record)) close(answered->request);
  }

  // Runs after each recovery, and at the first boot. Timers do not survive a crash.
  void on_start(Step<EchoNode>& step) {
    if (!open_.empty()) ask(step);
  }

  void on_request(const Request& request, Step<EchoNode>& step) {
    // A client retries under the same id, so this request may be a duplicate.
    const auto same = [&](const Request& open) { return open.id == request.id; };
    if (std::any_of(open_.begin(), open_.end(), same)) return;
    open_.push_back(request);
    // The journal survives a crash. The host holds back this step's messages and facts until the
    // record is durable, and drops them if the node crashes first.
    step.persist(Taken{request});
    // A fact tells checks, traces and metrics what has happened.
    step.observe(Proposed{{digest(request.command)}});
    ask(step);
  }

  void on_message(NodeId from, const Message& message, Step<EchoNode>& step) {
    if (const auto* asked = std::get_if<Ask>(&message)) {
      step.send(from, Echo{asked->request});
    } else if (const auto* echoed = std::get_if<Echo>(&message)) {
      // Messages can be late or duplicated, so the request may have been answered already.
      if (!close(echoed->request.id)) return;
      step.persist(Answered{echoed->request.id});
      const auto value = static_cast<std::int64_t>(echoed->request.command.work);
      step.reply(echoed->request.id, {Outcome::ok, value, {}});
      if (open_.empty()) step.cancel_timer(Timer::retry);
    }
  }

  void on_timer(Timer, Step<EchoNode>& step) { ask(step); }

  State state() const { return {open_}; }

 private:
  // Asks a random member to echo all open requests, and sets the retry timer. The host draws the
  // timeout from the configured range.
  void ask(Step<EchoNode>& step) {
    const NodeId member = step.members()[step.choose(step.members().size())];
    for (const Request& request : open_) step.send(member, Ask{request});
    step.set_timer(Timer::retry, config_.retry);
  }

  bool close(RequestId id) {
    return std::erase_if(open_, [&](const Request& open) { return open.id == id; }) > 0;
  }

  Config config_;
  std::vector<Request> open_;  // durable: in the journal as Taken and not yet Answered
};

// This line registers the algorithm: `ballast list` shows it, and scenarios can name it.
const Register<EchoNode> registered;

}  // namespace ballast::echo
