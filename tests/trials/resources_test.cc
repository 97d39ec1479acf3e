// The limits of containers, read from files as the kernel lays them out.
#include "sim/trials/resources.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>

namespace resources_test {

using namespace ballast;
using CpusAndMegabytes = std::pair<std::uint64_t, std::uint64_t>;

// Returns what is left of 128 CPUs and 500,000 MB. The files lie below /sys/fs/cgroup.
CpusAndMegabytes limited_by(const std::string& groups,
                            const std::map<std::string, std::string>& files) {
  namespace fs = std::filesystem;
  const fs::path root = fs::temp_directory_path() / ("ballast-cgroups-" + std::to_string(getpid()));
  const auto write = [&](const fs::path& path, const std::string& text) {
    fs::create_directories((root / path).parent_path());
    std::ofstream(root / path) << text << '\n';
  };
  write("proc/self/cgroup", groups);
  for (const auto& [path, text] : files) write("sys/fs/cgroup/" + path, text);
  const Resources left = within_control_groups({128, 500'000}, root.string());
  fs::remove_all(root);
  return {left.cpus, left.megabytes};
}

TEST_CASE("a container with version 2 of control groups has its limits at the top") {
  CHECK(limited_by("0::/", {{"cpu.max", "200000 100000"}, {"memory.max", "4294967296"}}) ==
        CpusAndMegabytes{2, 4096});
  CHECK(limited_by("0::/", {{"cpu.max", "150000 100000"}}).first == 2);
  CHECK(limited_by("0::/", {{"cpu.max", "10000 100000"}}).first == 1);
}

TEST_CASE("the tightest limit among a group and its ancestors counts") {
  CHECK(limited_by("0::/ci.slice/job:7", {{"ci.slice/cpu.max", "400000 100000"},
                                          {"ci.slice/memory.max", "8589934592"},
                                          {"ci.slice/job:7/cpu.max", "800000 100000"},
                                          {"ci.slice/job:7/memory.high", "1073741824"},
                                          {"other.slice/cpu.max", "100000 100000"}}) ==
        CpusAndMegabytes{4, 1024});
}

TEST_CASE("version 1 has a tree for each controller, whose top may be the container's group") {
  CHECK(limited_by("5:cpu,cpuacct:/docker/f00d\n4:memory:/job\n0::/",
                   {{"cpu,cpuacct/cpu.cfs_quota_us", "300000"},
                    {"cpu,cpuacct/cpu.cfs_period_us", "100000"},
                    {"memory/job/memory.limit_in_bytes", "2147483648"}}) ==
        CpusAndMegabytes{3, 2048});
}

TEST_CASE("groups without limits leave the whole machine") {
  const CpusAndMegabytes whole{128, 500'000};
  CHECK(limited_by("", {}) == whole);
  CHECK(limited_by("0::/", {{"cpu.max", "max 100000"}, {"memory.max", "max"}}) == whole);
  CHECK(limited_by("1:cpu:/\n2:memory:/",
                   {{"cpu/cpu.cfs_quota_us", "-1"},
                    {"cpu/cpu.cfs_period_us", "100000"},
                    {"memory/memory.limit_in_bytes", "9223372036854771712"}}) == whole);
}

TEST_CASE("as many runs go on at once as both the CPUs and the memory hold, and at least one") {
  CHECK(Resources{128, 16'384}.parallel_runs(2048) == 8);
  CHECK(Resources{4, 16'384}.parallel_runs(2048) == 4);
  CHECK(Resources{4, 512}.parallel_runs(2048) == 1);
}

}  // namespace resources_test
