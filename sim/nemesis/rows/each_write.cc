// The row `each_write`: each incarnation of a node crashes one write later than the previous one.
// For a program with files, each sync counts as a write.
#include "sim/nemesis/busy_run.h"

namespace ballast {
namespace {

struct WriteCrashOdds {
  static constexpr LogRange first_write{1, 12};
  static constexpr LogRange crashes{2, 8};
  static constexpr std::array<std::uint64_t, 2> kept_records{0, 2};
  // A crash at the nth write is called off after the time of n message exchanges, plus this many.
  static constexpr std::uint64_t spare_trips = 4;
};

class WriteCrashGenerator : FaultDraws {
 public:
  explicit WriteCrashGenerator(const BusySlot& slot)
      : FaultDraws(slot.profile, slot.context, slot.seed, NemesisStream::of(Family::torn)),
        slot_(slot) {}

  DrawnFaults generate() {
    const Duration trip = context_.trip_time;
    Time at = slot_.start;
    add_fault(at + Fault::min_firing_gap, FireTimer{any_node()});
    CrashAtWrite crash =
        fault_on<CrashAtWrite>(coin_flip() ? Selector::of(slot_.nodes) : any_node());
    crash.down = trip / 2;
    crash.nth = draw(WriteCrashOdds::first_write);
    for (std::uint64_t left = draw(WriteCrashOdds::crashes); left > 0; --left, ++crash.nth) {
      const Duration lasts =
          trip * static_cast<std::int64_t>(crash.nth + WriteCrashOdds::spare_trips);
      crash.keep = pick(WriteCrashOdds::kept_records);
      add_fault(at, crash, lasts);
      at += lasts + trip;
      add_fault(at, FireTimer{any_node()});
    }
    return {std::move(faults_), at + trip * WriteCrashOdds::spare_trips};
  }

 private:
  Selector any_node() { return Selector::of({slot_.nodes[random_.below(slot_.nodes.size())]}); }

  const BusySlot& slot_;
};

bool suits_each_write(const Swept& swept) {
  return suits_busy_run(swept) && (!swept.baseline.groups_with_files.empty() ||
                                   swept.scenario.groups[*swept.baseline.store_group].count == 1);
}

void draw_each_write(Scenario& scenario, const Swept& swept) {
  draw_busy_run(scenario, swept,
                [](const BusySlot& slot) { return WriteCrashGenerator(slot).generate(); });
}

const RegisterRow each_write_row({.name = "each_write",
                                  .share = WorkShare::dense,
                                  .suits = suits_each_write,
                                  .cost = cost_of_busy_run,
                                  .draw = draw_each_write,
                                  .checks_liveness = false});

}  // namespace
}  // namespace ballast
