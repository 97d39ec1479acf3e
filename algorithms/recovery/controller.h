// The controller compares the desired with the observed state, writes one change, and looks again.
//
//   machine  unknown -> its tasks are not ready -> evicted, within the zone's budget
//   task     stopped -> released -> its volume is deleted, created or resized -> assigned
//
// Each change follows from the state alone, so the controller has no journal, and may crash or miss
// a state at any point. Each write names the revision on which it was decided, and a deletion names
// the volume's identity. Old reads are therefore harmless, and so are several active controllers.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "algorithms/recovery/store.h"

namespace ballast::recovery {

BALLAST_ENUM(ControllerTimer, monitor, deadline);

// Invariants:
//   - The view's revision never falls, and watches_ has one entry for each machine of the view.
//   - uptime_ never falls, and one step adds at most one monitor period to it.
//   - The leases are judged at most once in a round, and only on the answer to that round.
//   - Within a round, the controller sends at most one write for each revision.
class Controller : public WithMutants<Controller> {
 public:
  static constexpr std::string_view name = "controller";
  static constexpr std::string_view summary =
      "Automatic recovery as in Kubernetes: evicts silent machines within a budget, and reassigns "
      "their tasks.";
  using Config = ControllerConfig;
  using Message = recovery::Message;
  using Timer = ControllerTimer;
  using State = KnownRevision;

  explicit Controller(const Config& config) : config_(config) {}

  void on_start(Step<Controller>& step);
  void on_message(NodeId from, const Message& message, Step<Controller>& step);
  void on_timer(Timer timer, Step<Controller>& step);
  void on_answer(NodeId from, const Answer& answer, Step<Controller>& step);
  State state() const { return {view_.revision}; }

 protected:
  // Mutants override these rules.
  virtual std::optional<Duration> budget(std::uint32_t zone) const;
  virtual std::optional<Change> next_change(const Task& task);
  virtual Write guard(const Change& change);

  Config config_;
  Cluster view_;

 private:
  // The controller's own observations of a machine. A restart only lengthens the waits.
  struct Watch {
    std::optional<std::uint64_t> renewal;
    Duration silence;
    std::optional<bool> gone;  // a verdict that the store does not have yet
    Duration unknown_at;       // an uptime
    Duration evicted_at;       // an uptime
    std::uint64_t told = 0;    // the last call that the directory has confirmed
  };

  void advance_uptime(Time now);
  // Returns whether the uptime has come. If not, the controller will look again by then.
  bool has_reached(Duration uptime);
  void adopt(const Cluster& cluster);
  void judge_leases(const std::vector<std::uint64_t>& renewals, const Step<Controller>& step);
  void tell_directory(Step<Controller>& step);
  void reconcile(Step<Controller>& step);
  std::optional<Change> first_change();
  bool may_evict(const Machine& machine);
  NodeId place(const Task& task) const;
  Watch& watch(NodeId node) { return watches_.at(node.value - view_.machines.at(0).node.value); }

  std::vector<Watch> watches_;
  Time last_step_;
  Duration uptime_;
  Duration next_deadline_;
  std::uint64_t round_ = 0;
  std::uint64_t judged_round_ = 0;
  Revision written_on_ = 0;
};

}  // namespace ballast::recovery
