#include "sim/extensions/programs/answer_timer.h"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "sim/trials/wall_clock.h"

namespace ballast::external {
namespace {

// What a process, a thread or a group of processes is doing.
struct Activity {
  Duration cpu_time;
  bool is_awake = false;  // Some thread runs, or waits for a CPU, a disk or a debugger.
};

// Returns the folders with numbers as names. Processes may end meanwhile, so an error ends the
// list.
std::vector<std::filesystem::path> numbered_folders(const std::filesystem::path& parent) {
  std::vector<std::filesystem::path> folders;
  std::error_code error;
  for (std::filesystem::directory_iterator each(parent, error), end; !error && each != end;
       each.increment(error)) {
    if (std::atoi(each->path().filename().c_str()) > 0) folders.push_back(each->path());
  }
  return folders;
}

// Reads the file `stat` of a process or a thread; proc(5) numbers its fields. The CPU time includes
// that of the children which have ended. A process that is gone has no activity.
Activity read_activity(const std::filesystem::path& folder) {
  constexpr int first_field_after_state = 4, first_time_field = 14, last_time_field = 17;
  std::string line;
  std::getline(std::ifstream(folder / "stat"), line, '\0');
  std::istringstream fields(line.substr(line.rfind(')') + 1));  // The name may contain anything.
  char state = 0;
  fields >> state;
  std::int64_t ticks = 0;
  for (std::int64_t field = first_field_after_state, value = 0;
       field <= last_time_field && fields >> value; ++field) {
    if (field >= first_time_field) ticks += value;
  }
  return {Duration{ticks * (1'000'000'000 / sysconf(_SC_CLK_TCK))},
          state == 'R' || state == 'D' || state == 't'};
}

// The program counts even if it has left the group.
Activity activity_of_group(int program, int group) {
  Activity sum;
  for (const std::filesystem::path& folder : numbered_folders("/proc")) {
    const int process = std::atoi(folder.filename().c_str());
    if (process != program && getpgid(process) != group) continue;
    sum.cpu_time += read_activity(folder).cpu_time;
    for (const std::filesystem::path& thread : numbered_folders(folder / "task"))
      sum.is_awake = sum.is_awake || read_activity(thread).is_awake;
  }
  return sum;
}

}  // namespace

// The kernel keeps no count of the time that all threads sleep together, so the timer samples their
// states. A sample stands for one interval, even if this thread was held up for much longer.
std::optional<AnswerTimer::Expiry> AnswerTimer::poll() {
  const std::uint64_t now = wall_milliseconds();
  if (!last_sample_at_) last_sample_at_ = now;
  if (now - *last_sample_at_ < poll_milliseconds) return std::nullopt;
  last_sample_at_ = now;

  const Activity activity = activity_of_group(program_, group_);
  if (!first_cpu_time_) first_cpu_time_ = activity.cpu_time;
  if (activity.cpu_time - *first_cpu_time_ >= timeout_) return Expiry::computed;
  if (!activity.is_awake) time_asleep_ += Duration{poll_milliseconds * std::int64_t{1'000'000}};
  if (time_asleep_ >= timeout_) return Expiry::slept;
  return std::nullopt;
}

}  // namespace ballast::external
