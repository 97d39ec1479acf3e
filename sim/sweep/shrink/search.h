// The state and the passes of the search behind shrink().
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "sim/sweep/shrink/shrink.h"
#include "sim/trials/trials.h"

namespace ballast {

ScheduleSize size_of(const Scenario& scenario);
// Whether the fault draws the fate of each message at random.
bool is_left_to_chance(const Fault& fault);

class ShrinkSearch {
 public:
  ShrinkSearch(const Scenario& failing, const RunOutcome& outcome, const ShrinkOptions& options);

  void search();
  void restore_default_checks(const Scenario& original);
  void explain();
  Shrunk take() { return std::move(result_); }

 private:
  // The outcome of a candidate. Only `same` is accepted.
  enum class Answer : std::uint8_t { untried, invalid, clean, diverged, same };
  struct Trial {
    Answer answer = Answer::untried;
    std::uint64_t events = 0;
    Scenario scenario;
    RunOutcome outcome;
  };
  using Candidate = std::function<std::optional<Scenario>(std::size_t)>;
  struct Found {
    Scenario scenario;
    RunOutcome outcome;
  };
  // Builds a candidate from flags that say which items to keep.
  using Subset = std::function<std::optional<Scenario>(const std::vector<bool>&)>;

  Trial judge(std::optional<Scenario> candidate) const;
  // Adopts the first of `count` candidates that fails with the same cause, and returns its index.
  std::optional<std::size_t> attempt(std::size_t count, const Candidate& candidate);
  bool attempt(Scenario candidate);
  // Applies the change to a copy of the best scenario, and tries the copy.
  template <class Change>
  bool attempt_change(const Change& change) {
    Scenario candidate = result_.scenario;
    change(candidate);
    return attempt(std::move(candidate));
  }
  void minimize(std::size_t count, const Subset& subset);
  Found keep() const { return {result_.scenario, result_.outcome}; }
  void adopt(Found found) {
    result_.scenario = std::move(found.scenario);
    result_.outcome = std::move(found.outcome);
  }
  void tally(const std::vector<Trial>& trials, std::size_t count);

  void fix_and_reduce();
  void reduce_written();
  void reduce();
  void resample();
  void cut_time();
  // Stops at so few items. Returns whether the schedule has become simpler.
  bool wander(std::uint64_t few);
  void reduce_drawn();
  void confirm_loss();
  void drop_other_keys();
  void shorten_run();
  void start_faults_early();
  bool make_explicit();
  void drop_checks();
  void rounds();
  void one_round();
  void drop_fault_families();
  void drop_nodes();
  void drop_clients();
  void truncate();
  void drop_faults();
  void drop_operations();
  void drop_operations_in_order(std::uint64_t order);
  void drop_messages();
  void drop_pairs();
  std::uint64_t items() const { return size_of(result_.scenario).items(); }
  // world.cc
  void script_operations();
  void drop_servers();
  void simplify_network();
  void pin_messages();
  bool pin(std::size_t most, const std::function<void(Scenario&)>& simplify);
  void split_swizzles();
  void arm_crashes_late();
  void script_healing();
  bool relies_on_order() const;
  bool allows_latency(Duration latency) const;
  void reset_parts();
  void reset_configs();
  void simplify_values();
  void round_times();

  ShrinkOptions options_;
  const Scenario& written_;
  Trials trials_;
  Trials walk_clock_;          // ends wander() early enough to round the result
  bool is_cut_short_ = false;  // by that clock
  Cause cause_;
  bool is_drawn_;             // all faults come from a profile, and so may move and grow
  const Scenario* unvaried_;  // `written_` if the profile has varied its options; else null
  std::uint64_t seeds_ = 1;   // seeds to try for each removal
  std::uint64_t spent_ = 0;   // events of all trials
  static constexpr std::uint64_t no_limit = ~std::uint64_t{0};
  std::uint64_t limit_ = no_limit;
  Shrunk result_;
};

}  // namespace ballast
