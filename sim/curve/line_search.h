// Chooses the runs for one line of a curve: at which loads, and how long.
//
// The search goes in rounds, whose runs are independent of each other. Each round depends only on
// the results of the earlier ones, so the line is the same for any number of threads.
//
// The loads lie on a ladder whose steps are two thirds of the precision apart. The capacity is a
// boundary on it: the last load that likely keeps up. So is the load within the objective. Short
// runs find a boundary roughly, and longer ones measure the loads around it. With the default
// precision, a capacity might be found like this:
//
//   load      366           378          391           404
//   keeps up  clearly_true  likely_true  likely_false  clearly_false
//
// The capacity is then the throughput at 378/s, and its interval reaches from 366 to 404. If the
// loads at both ends were not clear, they would get more runs, and then longer ones. Other loads
// stay short unless their latencies are too vague.
//
// Stopping at the first clear answer is biased, and so is a short run that starts with empty
// queues. A boundary therefore needs a least number of requests, however clear it looks, and fresh
// seeds must confirm the load within the objective. tests/curve/calibration_test.py counts how
// often the answers are right.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "sim/curve/curve.h"

namespace ballast {

// What is measured of a variant before its search begins.
struct LightLoad {
  LoadRun single_client;             // This run has no faults.
  std::uint64_t cost_of_faults = 0;  // See CurveLine.
};

// Rounds a rate to three digits, so that people can type it again.
std::uint64_t three_digits(std::uint64_t milli);

class LineSearch {
 public:
  struct WantedRun {
    OfferedLoad load;
    std::uint64_t seed = 0;
    LoadPlan plan;
  };

  // The search keeps references to the first three arguments.
  LineSearch(const Scenario& scenario, const SeedList& seeds, const CurveOptions& options,
             LightLoad light);
  // Returns a search that finds only the capacity of this scenario, also if the loads are given.
  LineSearch for_capacity() const;
  // Returns a search for the capacity of an upgraded scenario. Its runs are as long as this one has
  // needed, because shorter ones would flatter the upgrade. It ends at once if the upgrade does not
  // keep up with the least gain. For closed loops, it measures the heaviest one. REQUIRES a
  // finished search, and a line with a capacity.
  LineSearch for_upgrade(const Scenario& upgraded) const;

  const Scenario& scenario() const { return *scenario_; }
  // Returns the runs of the next round, or none if the search has finished. The caller passes each
  // result to add(), in the same order, and then calls end_round().
  std::vector<WantedRun> begin_round();
  void add(const WantedRun& wanted, LoadRun run);
  void end_round();
  // Returns what is known so far. The gains are left to the caller.
  CurveLine line() const;

 private:
  enum class Purpose : std::uint8_t { whole_line, capacity, upgrade };
  // The first three levels of effort differ in the number of runs, so each keeps the runs of the
  // one before. Each further level makes the runs longer. With faults their length is fixed, so it
  // makes more of them.
  using Effort = std::uint64_t;
  static constexpr Effort one_run = 0;
  static constexpr Effort few_runs = 1;
  static constexpr Effort all_runs = 2;

  struct Measured {
    Effort effort = one_run;
    LoadPlan plan;
    std::vector<LoadRun> runs;
    CurvePoint point;
    bool has_fresh_seeds = false;
    bool is_settled_overload = false;  // See InOverload::settles.
  };
  // The search for the last load at which a claim is true.
  struct Boundary {
    Certainty CurvePoint::* claim;
    Effort effort = one_run;
    bool is_imprecise = false;
  };
  // The points around a boundary, by ascending load. Each may be null.
  struct Around {
    const Measured* clearly_true = nullptr;
    const Measured* last_true = nullptr;
    const Measured* first_false = nullptr;
    const Measured* clearly_false = nullptr;
  };

  // --- Ordering runs ---
  std::uint64_t runs_for(Effort effort) const;
  std::uint64_t requests_for(OfferedLoad load, Effort effort) const;
  Effort least_effort(OfferedLoad load) const;
  std::uint64_t seed_of_run(std::uint64_t index) const;
  // Plans the load anew, and orders the runs that it lacks of so many.
  void order(OfferedLoad load, Measured next, std::uint64_t runs);
  // Measures the load with this effort, unless it has had as much. Returns whether it will.
  bool want(OfferedLoad load, Effort effort);
  // Wants both in this order, and returns whether either needs runs.
  bool want_both(OfferedLoad first, OfferedLoad second, Effort effort);
  bool may_grow(const Measured& measured, std::uint64_t max_events) const;

  // --- The ladder ---
  std::int64_t step_of(OfferedLoad load) const;
  OfferedLoad moved(OfferedLoad load, std::int64_t steps) const;
  OfferedLoad on_ladder(std::uint64_t milli) const { return moved({milli}, 0); }

  // --- Boundaries. Each function returns whether it has ordered runs. ---
  Around around(const Boundary& boundary) const;
  bool begin();
  bool look_lower(const Boundary& boundary);
  bool look_higher(const Around& known);
  bool split_gap(const Boundary& boundary, const Around& known);
  bool repeat_refuted(Boundary& boundary, const Around& known);
  bool narrow(Boundary& boundary);
  bool want_clear_neighbours(Boundary& boundary, const Around& known);
  bool find_clear_ends(const Boundary& boundary, const Around& known);
  bool confirm_objective();

  // --- How far the runs can be trusted ---
  bool single_runs_decide(const Around& known) const;
  bool recedes(const Boundary& boundary) const;
  bool has_collapsed(const Around& known) const;
  void keep_objective_from_collapse();

  // --- The other points ---
  void place_points();
  void measure_overload();
  bool is_precise(const Measured& measured, const Measured* lighter) const;
  std::vector<const Measured*> vague_points() const;
  std::optional<LoadInterval> capacity_interval(const CurveLine& line) const;

  const Scenario* scenario_;
  const SeedList* seeds_;
  const CurveOptions* options_;
  LightLoad light_;
  Purpose purpose_ = Purpose::whole_line;
  std::vector<OfferedLoad> ladder_;
  bool has_given_loads_;
  std::uint64_t fixed_requests_;  // If this is not 0, each window has so many.
  OfferedLoad least_gain_;        // An upgrade is worth a search if it keeps up with this load.
  // An upgrade has the capacity of the original system here, if few runs were enough to find that.
  std::optional<std::pair<std::uint64_t, LoadInterval>> steady_original_;

  Boundary capacity_{&CurvePoint::keeps_up};
  Boundary objective_{&CurvePoint::meets_objective, few_runs};
  std::map<OfferedLoad, Measured> measured_;
  std::optional<CurveTrouble> trouble_;
  // These describe the round that is being planned. The map has what each load is to become.
  std::map<OfferedLoad, Measured> planned_;
  std::vector<WantedRun> round_;
};

}  // namespace ballast
