// The episode `rare_write`: nodes crash at a rare kind of write, such as a rename or a snapshot. A
// crash at a random write nearly always hits an append to the log, which is the best tested path.
#include "sim/nemesis/episode.h"

namespace ballast {
namespace {

struct RareWriteOdds {
  // Some kinds may never occur, so an episode waits for several at once.
  static constexpr UniformRange kind_count{1, 3};
  static constexpr LogRange nth_write{1, 3};
  // The crash comes before the step's records, between them, or after all of them.
  static constexpr std::array<std::uint64_t, 4> kept_records{0, 1, 2, 1'000'000};
  static constexpr TripRange downtime{{1, 10}, {10, 1}};
  // The crashes stay armed into the next episode, whose recoveries cause rare writes too.
  static constexpr std::int64_t armed_timeouts = 3;
};

class RareWriteEpisode : Episode {
 public:
  using Episode::Episode;
  static constexpr Hunt hunt = Hunt::both;
  static bool suits(const NemesisContext& context) { return !context.rare_writes.empty(); }

  DrawnFaults generate() {
    using Odds = RareWriteOdds;
    const Duration timeout = context_.inactivity_timeout;
    for (std::uint64_t left = draw(Odds::kind_count); left > 0; --left) {
      CrashAtWrite crash =
          fault_on<CrashAtWrite>(coin_flip() ? Selector::all() : Selector::of({any_member()}));
      crash.of = context_.rare_writes[random_.below(context_.rare_writes.size())];
      crash.nth = draw(Odds::nth_write);
      crash.keep = pick(Odds::kept_records);
      crash.down = draw(Odds::downtime);
      add_fault(start_, crash, timeout * Odds::armed_timeouts);
    }
    // Checkpoints and compactions come after a number of requests.
    add_load_burst(start_, timeout);
    return finish(start_ + timeout);
  }
};

const RegisterRow rare_write_row(row_of_episodes<RareWriteEpisode>("rare_write", 1, Family::torn));

}  // namespace
}  // namespace ballast
