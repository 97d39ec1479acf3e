// The controller compares the desired with the observed state, writes one change, and looks again.
//
//   machine  unknown -> its tasks are not ready -> evicted, within the zone's budget
//   task     stopped -> released -> its volume is deleted, created or resized -> assigned
//
// The machines may also be the nodes of any other algorithm, which then has no tasks. The
// controller replaces an evicted node with a spare, restarts the nodes within a disruption budget,
// and tells their balancer and their directory (managed.cc).
//
// Each change follows from the state alone, so the controller has no journal, and may crash or miss
// a state at any point. Each write names the revision on which it was decided, and a deletion names
// the volume's identity. Old reads are therefore harmless, and so are several active controllers.
#pragma once

#include <array>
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
  static constexpr bool uses_members = false;
  using Config = ControllerConfig;
  using Message = recovery::Message;
  using Timer = ControllerTimer;
  enum Unhandled { on_request, on_connection_error };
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
  virtual std::optional<Change> next_change_of(const Machine& machine);
  virtual bool may_disrupt() const { return view_.unavailable() < config_.max_unavailable; }

  Config config_;
  Cluster view_;

 private:
  // The controller has one session for each machine and each purpose of a command.
  enum Purpose : std::uint32_t { membership, catching_up, balancing, purposes };

  // The controller's own observations of a machine. A restart only lengthens the waits.
  struct Watch {
    std::optional<std::uint64_t> renewal;
    Duration silence;
    std::optional<bool> gone;  // a verdict that the store does not have yet
    Duration unknown_at;       // an uptime
    Duration evicted_at;       // an uptime
    Duration phase_at;         // an uptime
    std::array<std::uint64_t, purposes> confirmed = {};  // the last call for each
  };

  void advance_uptime(Time now);
  // Returns whether the uptime has come. If not, the controller will look again by then.
  bool has_reached(Duration uptime);
  // Returns whether there is news for the directory or the balancers.
  bool adopt(const Cluster& cluster);
  void judge_leases(const std::vector<std::uint64_t>& renewals, const Step<Controller>& step);
  void reconcile(Step<Controller>& step);
  std::optional<Change> first_change();
  std::optional<Change> next_eviction();
  NodeId place(const Task& task) const;
  // managed.cc
  static Request request_for(const Machine& machine, Purpose purpose, Administration what,
                             NodeId self);
  std::optional<Change> fill_vacancy() const;
  void tell_directory(Step<Controller>& step);
  void tell_balancers(Step<Controller>& step) const;
  std::size_t index_of(NodeId node) const { return node.value - view_.machines.at(0).node.value; }
  Watch& watch(NodeId node) { return watches_.at(index_of(node)); }

  std::vector<Watch> watches_;
  Time last_step_;
  Duration uptime_;
  Duration next_deadline_;
  std::uint64_t round_ = 0;
  std::uint64_t judged_round_ = 0;
  Revision written_on_ = 0;
};

}  // namespace ballast::recovery
