// The algorithm "swim": a node that runs a Membership and nothing else.
#pragma once

#include <variant>

#include "algorithms/detection/swim/membership.h"
#include "sim/protocol/mutant.h"
#include "sim/protocol/step.h"

namespace ballast::detection::swim {

struct State {
  std::uint32_t incarnation = 1;
  std::int64_t health = 0;
  static constexpr std::string_view name = "State";
  static constexpr auto fields =
      Fields{field("incarnation", &State::incarnation), field("health", &State::health)};
};

class Swim {
 public:
  static constexpr std::string_view name = "swim";
  static constexpr std::string_view summary =
      "Failure detection by probes and gossip: SWIM (Das, Gupta and Motivala 2002) with suspicion "
      "and Lifeguard, after memberlist.";
  static constexpr std::array<Operation, 0> operations = {};
  static constexpr auto goals = swim::goals;
  using Config = swim::Config;
  using Message = std::variant<Packet>;
  using State = swim::State;
  using Record = std::variant<NoRecord>;
  using Timer = swim::Timer;

  explicit Swim(const Config& config) : membership_(config) {}

  void on_recover(const Record&) {}
  void on_start(Step<Swim>& step);
  void on_message(NodeId from, const Message& message, Step<Swim>& step);
  void on_timer(Timer timer, Step<Swim>& step);
  void on_request(const Request&, Step<Swim>&) {}
  State state() const { return {membership_->incarnation(), membership_->health()}; }
  bool has_declared_failed(NodeId node) const { return membership_->has_declared_failed(node); }

 private:
  NodeOf<Membership> membership_;
};

}  // namespace ballast::detection::swim
