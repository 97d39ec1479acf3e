// A transport-layer balancer. The relay forwards each request to a member, which answers the client
// directly (the "direct routing" of LVS). The relay knows no load, and serves every operation. In
// front of a Raft group it spreads the requests that any node can answer; for the others, the node
// redirects the client to the leader. Health comes from the scenario's failure detector, if any.
#include <algorithm>
#include <array>
#include <string_view>
#include <variant>
#include <vector>

#include "sim/base/random.h"
#include "sim/protocol/register.h"

namespace ballast {
namespace relay {

struct Nothing {  // a relay has no messages
  BALLAST_DESCRIBE(Nothing);
};
BALLAST_ENUM(Timer, none);

//   turns    round robin
//   chance   uniformly at random
//   client   the same member for all requests of a client
BALLAST_ENUM(Pick, turns, chance, client);

struct Config : AlgorithmConfig {
  Pick pick = Pick::turns;
  Traits traits() const override { return {.forwarding = Forwarding::direct}; }
  static constexpr std::string_view name = "relay";
  static constexpr auto fields = Fields{field("pick", &Config::pick,
                                              "How a member is picked: turns (round robin), chance "
                                              "(at random) or client (by a hash of the client).")};
};

struct State {
  std::uint64_t passed_on = 0;  // in this life
  BALLAST_DESCRIBE(State, passed_on);
};

}  // namespace relay

class Relay : public Algorithm {
 public:
  static constexpr std::string_view name = "relay";
  static constexpr std::string_view summary =
      "Passes each request on to a member, which answers the client itself (LVS, direct routing).";
  static constexpr std::array operations = {
      Operation::read,    Operation::write,   Operation::cas,     Operation::propose,
      Operation::work,    Operation::delete_, Operation::add,     Operation::enqueue,
      Operation::dequeue, Operation::acquire, Operation::release, Operation::administer};
  using Config = relay::Config;
  using Message = std::variant<relay::Nothing>;
  using Timer = relay::Timer;
  using State = relay::State;

  explicit Relay(const Config& config) : config_(config) {}

  void on_message(NodeId, const Message&, Step<Relay>&) {
    ensure(false, "a relay is only sent requests");
  }
  void on_timer(Timer, Step<Relay>&) {}

  void on_request(const Request& request, Step<Relay>& step) {
    std::vector<NodeId> others;
    for (const NodeId node : step.members()) {
      if (node != step.self()) others.push_back(node);
    }
    ensure(!others.empty(), "a relay has a member to forward requests to");
    // If all members seem to have failed, the detector may be wrong, so all stay eligible.
    const auto failed = [&](NodeId node) { return step.suspects(node); };
    if (!std::all_of(others.begin(), others.end(), failed)) std::erase_if(others, failed);
    step.forward(others[pick(request, others.size(), step)], request);
    ++passed_on_;
  }

  State state() const { return {passed_on_}; }

 private:
  std::uint64_t pick(const Request& request, std::uint64_t count, Step<Relay>& step) const {
    switch (config_.pick) {
      case relay::Pick::turns:
        return passed_on_ % count;
      case relay::Pick::chance:
        return step.choose(count);
      case relay::Pick::client:
        break;
    }
    return scale(mix(request.id.client.value), count);
  }

  Config config_;
  std::uint64_t passed_on_ = 0;
};

namespace {
const Register<Relay> registered;
}

}  // namespace ballast
