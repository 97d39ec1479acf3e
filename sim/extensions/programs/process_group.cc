#include "sim/extensions/programs/process_group.h"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

namespace ballast::external {
namespace {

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

// Reads the file `stat` of a process or a thread; proc(5) numbers its fields. The CPU time may
// include that of the children which have ended. A process that is gone has no activity.
Activity read_activity(const std::filesystem::path& folder, bool with_children = true) {
  constexpr int first_field_after_state = 4, first_time_field = 14;
  const int last_time_field = with_children ? 17 : 15;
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
          state == 'R' || state == 'D' || state == 't', state == 'Z' || state == 0};
}

std::filesystem::path folder_of_process(int process) { return "/proc/" + std::to_string(process); }

std::vector<int> members_of(const ProcessGroup& group) {
  std::vector<int> members{group.program};
  for (const std::filesystem::path& folder : numbered_folders("/proc")) {
    const int process = std::atoi(folder.filename().c_str());
    if (process != group.program && process != group.guard && getpgid(process) == group.guard)
      members.push_back(process);
  }
  return members;
}

}  // namespace

Activity ProcessGroup::activity() const {
  Activity sum;
  for (const int process : members_of(*this)) {
    sum.cpu_time += read_activity(folder_of_process(process)).cpu_time;
    for (const auto& thread : numbered_folders(folder_of_process(process) / "task")) {
      const Activity own = read_activity(thread, /*with_children=*/false);
      sum.is_awake = sum.is_awake || own.is_awake;
      sum.cpu_time_by_thread[std::atoi(thread.filename().c_str())] = own.cpu_time;
    }
  }
  return sum;
}

std::vector<int> ProcessGroup::living() const {
  std::vector<int> members = members_of(*this);
  std::erase_if(members, [](int each) { return read_activity(folder_of_process(each)).has_ended; });
  return members;
}

}  // namespace ballast::external
