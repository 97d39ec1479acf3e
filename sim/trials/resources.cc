#include "sim/trials/resources.h"

#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <vector>

namespace ballast {
namespace {

constexpr int bits_per_megabyte = 20;

// Returns the positive numbers at the beginning of a file. A control group without a limit has
// "max" or -1 there, which gives none.
std::vector<std::uint64_t> leading_numbers(const std::filesystem::path& file) {
  std::vector<std::uint64_t> numbers;
  std::ifstream in(file);
  for (std::int64_t number = 0; in >> number && number > 0;)
    numbers.push_back(static_cast<std::uint64_t>(number));
  return numbers;
}

// Applies the limits of one control group. The names of the files differ between the two versions,
// so those of the other version are simply missing.
void apply_limits(const std::filesystem::path& group, Resources& resources) {
  const auto limit_cpus = [&](std::uint64_t quota, std::uint64_t period) {
    resources.cpus = static_cast<std::uint32_t>(
        std::min<std::uint64_t>(resources.cpus, (quota + period - 1) / period));
  };
  if (const auto both = leading_numbers(group / "cpu.max"); both.size() == 2)
    limit_cpus(both[0], both[1]);
  const auto quota = leading_numbers(group / "cpu.cfs_quota_us");
  const auto period = leading_numbers(group / "cpu.cfs_period_us");
  if (!quota.empty() && !period.empty()) limit_cpus(quota[0], period[0]);
  for (const char* file : {"memory.max", "memory.high", "memory.limit_in_bytes"}) {
    for (const std::uint64_t bytes : leading_numbers(group / file))
      resources.megabytes = std::min(resources.megabytes, bytes >> bits_per_megabyte);
  }
}

std::uint32_t cpus_of_affinity() {
  // The call fails if the kernel supports more CPUs than the mask has bits. One set has 1,024.
  std::array<cpu_set_t, 8> mask{};
  if (sched_getaffinity(0, sizeof mask, mask.data()) != 0) return 1;
  return static_cast<std::uint32_t>(CPU_COUNT_S(sizeof mask, mask.data()));
}

}  // namespace

std::uint32_t Resources::parallel_runs(std::uint64_t megabytes_per_run) const {
  return static_cast<std::uint32_t>(
      std::clamp<std::uint64_t>(megabytes / megabytes_per_run, 1, cpus));
}

Resources available_resources() {
  std::uint64_t bytes = static_cast<std::uint64_t>(sysconf(_SC_PHYS_PAGES)) *
                        static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  if (rlimit addresses{}; getrlimit(RLIMIT_AS, &addresses) == 0)
    bytes = std::min<std::uint64_t>(bytes, addresses.rlim_cur);
  return within_control_groups({cpus_of_affinity(), bytes >> bits_per_megabyte});
}

// A line of /proc/self/cgroup is "ID:CONTROLLERS:PATH"; see cgroups(7). Version 2 has no
// controllers there, and is mounted at /sys/fs/cgroup. Version 1 is mounted below that, under the
// names of the controllers. Docker may mount the container's own group in place of the topmost one.
// PATH then leads nowhere, and the limits are found at the top.
Resources within_control_groups(Resources resources, const std::string& root) {
  const std::filesystem::path top(root);
  std::ifstream groups(top / "proc/self/cgroup");
  for (std::string id, controllers, path; std::getline(groups, id, ':') &&
                                          std::getline(groups, controllers, ':') &&
                                          std::getline(groups, path);) {
    std::filesystem::path group = top / "sys/fs/cgroup" / controllers;
    apply_limits(group, resources);
    for (const std::filesystem::path& name : std::filesystem::path(path).relative_path())
      apply_limits(group /= name, resources);
  }
  return resources;
}

}  // namespace ballast
