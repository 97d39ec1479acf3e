// The cells of one line of a curve: a scenario at several loads, each with the effort it has had.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "sim/base/cancellation.h"
#include "sim/curve/curve.h"

namespace ballast {

// A violation ends the measurement of a line, as cancelled work does.
struct LineViolated {};

// Calls `measure`, and returns also if the line ends in one of these ways.
void until_ended(const auto& measure) try {
  measure();
} catch (const LineViolated&) {  // NOLINT(bugprone-empty-catch): the cells keep the violation.
} catch (const Cancelled&) {     // NOLINT(bugprone-empty-catch): the work stays cancelled.
}

// Every function that measures returns whether it has run anything. It throws LineViolated or
// Cancelled, after it has kept the finished runs.
class LoadCells {
 public:
  // The first three levels of effort differ in the number of runs, so each keeps the runs of the
  // one before. Each further level makes the runs longer, or more if they are long enough.
  static constexpr Effort one_run = 0;
  static constexpr Effort few_runs = 1;
  static constexpr Effort all_runs = 2;

  // At the default precision, the runs of one load stop growing before they have so many events,
  // over six seeds. The limits grow with the inverse square of the precision.
  enum class Budget : std::uint32_t { small = 1'000'000, usual = 4'000'000, large = 12'000'000 };

  struct Measured {
    Effort effort = one_run;
    LoadPlan plan;
    std::uint64_t runs = 0;
    MeasuredCell cell = {};
    CurvePoint point = {};

    bool is_lasting_overload() const { return plan.in_overload == InOverload::settles; }
  };

  // Makes the light runs that say where to begin. Keeps references to the arguments.
  LoadCells(const Scenario& scenario, const CurveOptions& options, Trials& trials);
  // Returns empty cells, whose runs have no checks. If the scenario is another one, its loads get
  // few runs, with windows of so many `requests`.
  LoadCells for_experiment(const Scenario& scenario, std::uint64_t requests = 0) const;

  const Scenario& scenario() const { return *scenario_; }
  const CurveOptions& options() const { return *options_; }
  const std::map<OfferedLoad, Measured>& measured() const { return measured_; }
  const Measured& at(OfferedLoad load) const { return measured_.at(load); }
  const CurvePoint& single_client() const { return single_client_; }  // It has run without faults.
  std::uint64_t single_rate() const { return single_rate_; }  // its throughput with the faults
  std::uint64_t cost_of_faults() const { return cost_of_faults_; }

  std::uint64_t runs_for(Effort effort) const;
  // Returns the effort that a boundary near this load needs, however clear it looks.
  Effort least_effort(OfferedLoad load) const;
  bool may_grow(const Measured& measured, Budget budget) const;

  // Measures each load with this effort, unless it has had as much.
  bool want(const std::vector<OfferedLoad>& loads, Effort effort);
  // Gives each load twice as many runs if they are long enough, or else one more level of effort.
  bool grow(const std::vector<OfferedLoad>& loads);
  // The other runs give up early in an overload. These show where the goodput ends up.
  bool want_lasting_overloads(const std::vector<OfferedLoad>& loads, OfferedLoad capacity);
  // Puts fresh seeds in the place of the load's runs, unless that has been done.
  bool confirm(OfferedLoad load);

  // Returns the loads up to `most` whose latencies are less precise than the options ask for, or
  // that are not clearly an overload.
  std::vector<OfferedLoad> vague_loads(OfferedLoad most) const;
  // Returns a line with these points, and what follows from them alone.
  CurveLine line_of(std::vector<CurvePoint> points) const;

 private:
  bool is_light(OfferedLoad load) const;
  bool has_long_runs(const Measured& measured) const;
  std::uint64_t requests_for(OfferedLoad load, Effort effort) const;
  std::optional<Measured> next_plan(OfferedLoad load, Effort effort);
  CellOrder order_for(const Scenario& scenario, OfferedLoad load, LoadPlan plan,
                      const SeedList& seeds) const;
  bool measure(std::map<OfferedLoad, Measured> planned);
  void keep(OfferedLoad load, Measured measured);
  void note_trouble(OfferedLoad load, const MeasuredCell& cell, bool has_faults);
  void end_if_over() const;
  void measure_light_loads();
  bool is_precise(const Measured& measured, const Measured* lighter) const;

  const Scenario* scenario_;
  const CurveOptions* options_;
  Trials* trials_;
  CurvePoint single_client_;
  std::uint64_t single_rate_ = 0;
  std::uint64_t cost_of_faults_ = 0;  // See CurveLine.
  std::uint64_t fixed_requests_;      // If this is not 0, each window has so many.
  bool has_checks_ = true;
  bool has_few_runs_ = false;
  std::map<OfferedLoad, Measured> measured_;
  std::optional<CurveTrouble> trouble_;
};

// Each given load is a cell of its own, whose runs grow until they say all that is asked of it.
// Returns what is known when that is done, is cancelled, or meets a violation.
CurveLine measure_given_loads(LoadCells cells, const std::vector<OfferedLoad>& loads);

// Rounds a rate to three digits, so that people can type it again.
std::uint64_t three_digits(std::uint64_t milli);
// Rounds outwards to three digits. The interval reaches at least the precision below the capacity,
// because runs that have missed a rare long queue all agree.
LoadInterval interval_around(std::uint64_t capacity, LoadInterval exact, Ratio precision);

}  // namespace ballast
