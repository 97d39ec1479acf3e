// Decides when each command of a test template starts, and when faults may act. ../README.md has
// the reasons. A run passes through these stages:
//
//   setup     lasts until the message antithesis_setup comes, or else until all servers are ready
//   first     runs one of the first_ commands
//   drivers   has the faults, and starts commands at the workload's rate or by its script:
//               parallel_driver_   beside others of its kind
//               serial_driver_     beside no other driver
//               singleton_driver_  once, as the only driver of its run
//               anytime_           beside any driver
//
// The final command follows the scenario's duration; see final_check.cc.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/extensions/programs/templates/commands.h"
#include "sim/fault/workload_driver.h"
#include "sim/load/arrival_schedule.h"
#include "sim/protocol/host/program_tallies.h"
#include "sim/scenario/scenario.h"

namespace ballast::external {

class Composer final : public WorkloadDriver {
 public:
  struct Candidate : TemplateCommand {
    std::vector<NodeId> nodes = {};  // These have the command.
  };
  enum class Stage : std::uint8_t { setup, first, drivers };

  // The scenario must outlive the composer and its copies.
  explicit Composer(const Scenario& scenario);

  std::unique_ptr<WorkloadDriver> clone() const override {
    return std::make_unique<Composer>(*this);
  }
  void hear(const StatedFact& heard) override;
  void crashed(NodeId node) override;
  void act(World& world, FaultInjector& injector) override;
  Time next_at() const override;
  void add_to(ProgramTallies& tallies) const override;

  Stage stage() const { return stage_; }
  // These two count drivers or, in a template without any, anytime_ commands.
  std::uint64_t started_drivers() const { return started_drivers_; }
  std::uint64_t successful_drivers() const { return successful_drivers_; }
  std::uint64_t successes() const { return successes_; }
  std::size_t unplayed_starts() const { return script_.size(); }
  // These return the name of one such command, or an empty text.
  std::string running_command() const;
  const std::string& killed_command() const { return killed_command_; }
  // Whether all nodes run, and those that were ready before the faults are ready again.
  bool are_nodes_back(const World& world) const;

  // Draws one of the commands of these kinds, or returns null if there is none. The choice depends
  // only on the seed, so it is the same with and without a script.
  const Candidate* choose(std::initializer_list<CommandKind> kinds) const;
  // Starts a first or a final command. Returns false if none of its nodes runs.
  bool start_alone(const Candidate& command, World& world);
  void skip(const Candidate& command) {
    tallies_.add(CommandTally{.command = command.name, .skipped = 1});
  }
  // Counts the running commands that are known to hang. Returns another running one, or an empty
  // text.
  std::string set_hangs_aside();
  void kill_all(World& world) const;

 private:
  struct Running {
    std::size_t command = 0;  // This is an index into commands_.
    RequestId request;
  };

  void advance_stage(World& world);
  void steer_faults(World& world, FaultInjector& injector);
  void play_script(World& world);
  void start_batch(World& world);
  void start_drawn(World& world);
  void draw_next_arrival();
  bool counts_as_driver(CommandKind kind) const;
  std::size_t running_count(CommandKind kind) const;
  bool has_running_driver() const;
  bool may_start(CommandKind kind) const;
  bool is_available(NodeId node, const World& world) const;
  // Returns one of the command's available nodes, or none.
  NodeId node_for(const Candidate& command, std::uint64_t random_word, const World& world) const;
  void start(const Candidate& command, NodeId node, std::uint64_t key, World& world);

  const Scenario& scenario_;
  const Workload& workload_;
  const std::vector<Candidate> commands_;
  Stage stage_ = Stage::setup;
  Time now_;
  bool has_setup_message_ = false;
  std::vector<NodeId> ready_before_faults_;

  Stream random_;
  ArrivalSchedule arrivals_;
  Time next_arrival_ = Time::max();
  std::vector<ScriptedOperation>
      script_;  // These starts are yet to come, in the order of their times.

  std::map<std::uint32_t, Running> running_by_session_;
  std::uint64_t starts_ = 0;
  std::map<std::pair<std::string, std::uint64_t>, std::uint64_t> starts_by_name_and_key_;
  std::uint64_t started_drivers_ = 0;
  std::uint64_t successful_drivers_ = 0;
  std::uint64_t successes_ = 0;
  bool has_started_singleton_ = false;
  std::string killed_command_;
  ProgramTallies tallies_;

  bool are_faults_suspended_ = false;
  Time faults_stopped_until_;
  Time heal_at_ = Time::max();
  std::vector<NodeId> stopping_;  // The last healing has let these finish their graceful stops.
  std::string events_;            // This is the file of events so far.
};

}  // namespace ballast::external
