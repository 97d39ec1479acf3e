// The kubelet of a machine that runs another algorithm than worker. This sidecar renews the
// machine's lease, reports each start, and restarts the process when the store says so.
#include "algorithms/recovery/config.h"
#include "algorithms/recovery/messages.h"
#include "sim/protocol/register.h"

namespace ballast::recovery {
namespace {

BALLAST_ENUM(AgentTimer, renew);

class Agent : public Algorithm {
 public:
  static constexpr std::string_view name = "agent";
  using Message = recovery::Message;
  using Timer = AgentTimer;
  enum Unhandled { on_request, on_connection_error, on_main_step, on_main_flush };
  struct Config : AlgorithmConfig {
    NodeId store;
    Duration renewal;
    Duration restart_time;
    Duration termination_grace;
    BALLAST_DESCRIBE(Config, store, renewal, restart_time, termination_grace);
  };

  explicit Agent(const Config& config) : config_(config) {}

  void on_start(Step<Agent>& step) {
    booted_ = step.monotonic();
    on_timer(Timer::renew, step);
  }

  // An agent has no disk, so the clock makes the number grow across restarts.
  void on_timer(Timer timer, Step<Agent>& step) {
    const auto number = static_cast<std::uint64_t>(step.monotonic().ns) + (std::uint64_t{1} << 62);
    step.send(config_.store, Renew{number, {}, booted_});
    step.set_timer(timer, config_.renewal);
  }

  // The order names the incarnation that must end, so an old assignment restarts no later one.
  void on_message(NodeId, const Message& message, Step<Agent>& step) {
    const auto* assignment = std::get_if<Assignment>(&message);
    if (assignment == nullptr) return;
    const Machine& machine = assignment->machine;
    if (machine.phase == Phase::restarting && machine.booted == booted_)
      step.restart(config_.restart_time, config_.termination_grace);
  }

 private:
  Config config_;
  Time booted_;
};

}  // namespace

std::unique_ptr<Process> StoreConfig::sidecar(NodeId server) const {
  if (!std::ranges::binary_search(agents, server)) return nullptr;
  Agent::Config config;
  config.store = own_node;
  config.renewal = lease / 4;
  config.restart_time = restart_time;
  config.termination_grace = termination_grace;
  return make_sidecar<Agent>(config);
}

}  // namespace ballast::recovery
