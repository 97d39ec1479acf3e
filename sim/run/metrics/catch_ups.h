// Follows how far the replicas of each group are behind; see catch_up_tracker.h.
#pragma once

#include <cstddef>
#include <vector>

#include "sim/check/catch_up_tracker.h"
#include "sim/check/voters.h"
#include "sim/run/run_listener.h"
#include "sim/scenario/scenario.h"

namespace ballast {

class CatchUps final : public RunListener {
 public:
  // `voters` has an entry for each group, and a last one for the clients.
  CatchUps(const Scenario& scenario, const std::vector<Voters>& voters);

  OccurrenceMask wants() const override {
    return mask_of(OccurrenceKind::crashed) | mask_of(OccurrenceKind::booted);
  }
  void see(const Occurrence& seen, const World& world) override;
  bool wants_lines() const override { return false; }
  FactSet wanted_facts() const override;
  void hear(const StatedFact& heard) override;
  // Leaves out the waits for entries that begin after this time.
  void ignore_after(Time end);

  const CatchUpTracker& of_group(std::size_t group) const { return trackers_[group]; }
  bool has_caught_up(NodeId node, Time now) const;
  std::uint64_t bytes_held() const;

 private:
  const Scenario& scenario_;
  std::vector<CatchUpTracker> trackers_;
  std::vector<std::size_t> group_of_{0};  // The index is the node's number.
};

}  // namespace ballast
