// Measures a scenario under one load, in its steady state.
//
// The clients start when the servers have had time to elect a leader. A warm-up follows, whose end
// SteadyState detects, and then a window, which lasts for a number of requests.
//
// A scenario with an incident has no steady state. It keeps its own start and duration, so that all
// loads meet the same faults. Its metrics are those of any run, in which a request counts as it
// ends, however late. Its window serves only to measure the backlog and the resources.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/trials/row.h"

namespace ballast {

inline constexpr std::uint64_t millionths = 1'000'000;  // Shares of a load have this scale.

// Returns the first of 1, 10, 100 and so on of which the number has fewer than `limit`.
constexpr std::uint64_t unit_below(std::uint64_t number, std::uint64_t limit) {
  return number < limit ? 1 : 10 * unit_below(number / 10, limit);
}

// Exactly one member is not 0.
struct OfferedLoad {
  std::uint64_t milli = 0;    // an open loop: thousandths of a request per second
  std::uint32_t clients = 0;  // a closed loop: its sessions
  friend auto operator<=>(const OfferedLoad&, const OfferedLoad&) = default;

  static constexpr std::uint64_t max_milli = 4'000'000'000;
  static constexpr std::uint32_t max_clients = 10'000;
};
// "800/s", "100 clients".
std::string to_text(OfferedLoad load);
// Parses a rate such as "500/s", or the number of clients of a closed loop.
std::optional<OfferedLoad> parse_load(std::string_view text, bool is_closed);
std::string_view load_form(bool is_closed);

// The requests of a window.
struct RequestCounts {
  std::uint64_t invoked = 0;
  std::uint64_t ok = 0;
  std::uint64_t failed = 0;
  std::uint64_t refused = 0;        // by admission control
  std::int64_t backlog_growth = 0;  // See LoadFigures.

  void add(const RequestCounts& other);
  // The requests that failed or only added to the backlog; at most `invoked`.
  std::uint64_t unserved() const;
  // Whether the system keeps up with the load: at most 1 % fail, and at most 2 % are unserved.
  // `excused` is a further share, in millionths, that faults cost at any load.
  bool keep_up(std::uint64_t excused = 0) const;
};

RequestCounts counts_of(const RunRow& run);
// Says why a run of measure_load() is not held.
std::string trouble_of(const RunRow& run);

// Runs the scenario with its own load, seed and checks, for at most five million events. Returns
// the violation; empty if there is none.
std::string violation_as_written(const Scenario& scenario);

// Says why the load of this scenario cannot be varied; empty if it can.
std::string why_load_is_fixed(const Scenario& scenario);
// Says what under_load() replaces besides the load, such as bursts; empty if nothing.
std::optional<Note> lost_by_load(const Scenario& scenario);
// Whether any resource, service time or fault limits the scenario's throughput.
bool has_finite_resource(const Scenario& scenario);

// Whether the runs keep the scenario's duration, because its faults are meant for that.
bool keeps_its_times(const Scenario& scenario);

// The scenario that measure_load() runs. It has no checks of progress, which an overload fails.
Scenario under_load(const Scenario& scenario, OfferedLoad load, std::uint64_t seed);

// Says what a run does if the system cannot keep up.
enum class InOverload : std::uint8_t {
  completes,  // It measures its whole window.
  // It ends once it has left a tenth of its window's requests unserved. Over up to ten runs, that
  // alone is more than keep_up() allows. Its warm-up has a third of the window's requests, so the
  // caller must judge by the backlog whether the runs were long enough.
  gives_up,
  // It warms up until timeouts or limits keep the backlog from growing, so that it shows the
  // goodput that lasts. The warm-up has at most max_settling_windows times the window's requests.
  settles
};
inline constexpr std::uint64_t max_settling_windows = 8;

struct LoadPlan {
  std::uint64_t requests =
      0;                // The window has at least this many, unless the scenario keeps its times.
  bool checks = false;  // Whether the safety checks judge the run.
  InOverload in_overload = InOverload::completes;
  // A run that settles warms up as for a window of this many requests, if that is more.
  std::uint64_t warms_up_for = 0;
};

// The run is held if it has completed its window. The metrics of the requests are those of that
// window. REQUIRES that why_load_is_fixed() is empty.
RunRow measure_load(const Scenario& scenario, OfferedLoad load, const LoadPlan& plan,
                    std::span<const Metric> metrics, RunPlace place);

}  // namespace ballast
