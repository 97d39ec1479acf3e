// A sidecar on each member that does not know a balancer's messages, such as a Raft server. It
// passes health checks for as long as the node runs, unless they ask for another role.
#include <map>

#include "algorithms/balancing/balancer.h"
#include "algorithms/balancing/load_meter.h"
#include "sim/protocol/register.h"

namespace ballast::balancing {
namespace {

// Answers a balancer's probes and AskLoad on behalf of the node's main process.
class Responder : public Algorithm {
 public:
  static constexpr std::string_view name = "responder";
  using Message = balancing::Message;
  enum Unhandled { on_start, on_request, on_connection_error, on_main_flush };
  struct Config : AlgorithmConfig {
    // A request without a reply counts as in flight for this long.
    Duration timeout;
    BALLAST_DESCRIBE(Config, timeout);
  };

  explicit Responder(const Config& config) : timeout_(config.timeout) {}

  // The main process cannot cancel a request, so a Cancel is dropped.
  void on_message(NodeId from, const Message& message, Step<Responder>& step) {
    if (const auto probe = as_probe(message)) {
      step.send(
          from,
          passes(probe->type, step) ? Message{ProbeReply{probe->round}} : ProbeFailed{probe->round},
          step.connection());
      std::erase_if(open_requests_, [&](const auto& open) {
        return step.monotonic() - open.second.arrived >= timeout_;
      });
    } else if (std::holds_alternative<AskLoad>(message)) {
      is_metered_ = true;
      step.send(from, meter_.report(open_requests_.size(), step.monotonic()));
    }
  }

  void on_main_step(const MainStep& main) {
    if (!is_metered_) return;
    if (const Request* request = main.request()) {
      const auto in_flight = static_cast<std::uint32_t>(open_requests_.size() + 1);
      open_requests_.try_emplace(request->id, OpenRequest{main.monotonic, in_flight});
    }
    main.each_answer([&](const Answer& answer) {
      const auto open = open_requests_.find(answer.request);
      if (open == open_requests_.end()) return;
      meter_.record_outcome(answer.response.outcome == Outcome::ok,
                            main.monotonic - open->second.arrived, open->second.in_flight,
                            main.monotonic);
      open_requests_.erase(open);
    });
  }

 private:
  static bool passes(ProbeType type, Step<Responder>& step) {
    if (type < ProbeType::primary) return true;
    const std::optional<bool> leads = step.main_leads();
    if (!leads)
      throw WrongSetting{"the balancer's probe_type needs members whose state has a \"role\""};
    return *leads == (type == ProbeType::primary);
  }

  struct OpenRequest {
    Time arrived;
    // Counts the requests in flight when this one arrived, including itself.
    std::uint32_t in_flight = 0;
  };

  Duration timeout_;
  // Most policies never ask for the load, so requests are tracked only after the first AskLoad.
  bool is_metered_ = false;
  std::map<RequestId, OpenRequest> open_requests_;
  LoadMeter meter_;
};

}  // namespace

std::unique_ptr<Process> BalancerConfig::sidecar(NodeId server) const {
  if (!needs_sidecar(server)) return nullptr;
  Responder::Config config;
  config.timeout = timeout;
  return make_sidecar<Responder>(config);
}

}  // namespace ballast::balancing
