// Finds out what has become of each command that a fault `administer` has sent. A command that was
// refused, or never took effect, has tested nothing.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "sim/check/committed_memberships.h"
#include "sim/run/report.h"
#include "sim/run/run_view.h"

namespace ballast {

// Says what has become of a command. The message continues a sentence that begins with "the".
Note note_on_command(const Fault& fault, const CommandResult& result);

class OperatorCommands final : public RunListener {
 public:
  explicit OperatorCommands(const RunView& run) : run_(run) {}

  // Whether this must listen to the run. Nobody reads what has become of a sweep's random commands.
  bool is_wanted() const;
  FactSet wanted_facts() const override {
    return facts<Committed, Reconfigured, VotersChanged, SnapshotInstalled, CommandAnswered>();
  }
  void hear(const StatedFact& heard) override;
  OccurrenceMask wants() const override { return mask_of(OccurrenceKind::crashed); }
  void see(const Occurrence& crash, const World& world) override;

  // Judges the commands so far. Call this once, before the liveness check heals any node.
  void end_duration();
  // Returns a claim for each command of the scenario that is not optional. REQUIRES the checks.
  Report end_run();
  // Adds the results to the records of FaultInjector::history(). Of a repeated command only one
  // firing must take effect, so the others become optional, and a replay then has the same verdict.
  void annotate(std::vector<FaultRecord>& faults) const;

 private:
  struct StatedAnswer : CommandAnswered {
    Time at;
    NodeId by;  // This is `sent_to` if a client has passed the answer on.
  };

  static std::optional<Time> time_of(const StatedAnswer* answer) {
    return answer != nullptr ? std::optional(answer->at) : std::nullopt;
  }
  const StatedAnswer* decisive_answer(const Fault& fault) const;
  CommandResult result_of(const Fault& fault) const;
  std::optional<Time> time_of_effect(const Fault& fault, const StatedAnswer* answer) const;
  std::optional<Time> time_of_change(const Fault& fault, std::size_t group,
                                     const StatedAnswer* acceptance) const;
  std::optional<Time> time_of_transfer(const Fault& fault, std::size_t group,
                                       Time accepted_at) const;
  bool was_repeated_by(const Fault& fault, Time end) const;
  Claim claim_of(std::size_t entry) const;

  const RunView run_;
  std::vector<StatedAnswer> answers_;
  // There is one for each group, and a last one for the clients.
  std::vector<CommittedMemberships> memberships_{run_.scenario.groups.size() + 1};
  std::map<std::size_t, CommandResult> results_;  // The keys index FaultInjector::history().
  std::set<std::size_t> effective_entries_;       // These index the scenario's faults.
  bool is_cut_short_ = false;                     // The run did not last for its whole duration.
};

}  // namespace ballast
