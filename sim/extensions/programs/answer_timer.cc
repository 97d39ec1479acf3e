#include "sim/extensions/programs/answer_timer.h"

#include "sim/replay/commands/debugger.h"
#include "sim/trials/wall_clock.h"

namespace ballast::external {

// The kernel keeps no count of the time that all threads sleep together, so the timer samples their
// states. A sample stands for one interval, even if this thread was held up for much longer.
std::optional<AnswerTimer::Expiry> AnswerTimer::poll() {
  const std::uint64_t now = wall_milliseconds();
  if (!last_sample_at_) last_sample_at_ = now;
  if (now - *last_sample_at_ < poll_milliseconds) return std::nullopt;
  last_sample_at_ = now;

  if (Debugger::is_in_use()) return std::nullopt;
  const Activity activity = processes_.activity();
  if (!first_) first_ = activity;
  for (const auto& [thread, cpu_time] : activity.cpu_time_by_thread) {
    if (cpu_time - first_->cpu_time_by_thread[thread] < timeout_) continue;
    busy_thread_ = thread;
    return Expiry::computed;
  }
  constexpr std::int64_t timeouts_for_all_threads = 4;
  if ((activity.cpu_time - first_->cpu_time) / timeouts_for_all_threads >= timeout_)
    return Expiry::computed_together;
  if (!activity.is_awake) time_asleep_ += Duration{poll_milliseconds * std::int64_t{1'000'000}};
  if (time_asleep_ >= timeout_) return Expiry::slept;
  return std::nullopt;
}

}  // namespace ballast::external
