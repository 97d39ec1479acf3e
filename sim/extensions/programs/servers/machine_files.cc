#include "sim/extensions/programs/servers/machine_files.h"

#include "sim/base/sentence.h"
#include "sim/base/text.h"
#include "sim/extensions/programs/host/control.h"

namespace ballast::external {
namespace {

// The flags are those of x86-64-v2, which every CPU that can run the host has.
std::string cpu_info() {
  std::string text;
  for (int cpu = 0; cpu < guest_cpus; ++cpu) {
    text += formatted(
        "processor\t: {}\nvendor_id\t: Ballast\ncpu family\t: 6\nmodel\t\t: 0\n"
        "model name\t: Simulated CPU\nstepping\t: 0\ncpu MHz\t\t: 1000.000\ncache size\t: 1024 KB\n"
        "physical id\t: 0\nsiblings\t: {}\ncore id\t\t: {}\ncpu cores\t: {}\n"
        "flags\t\t: fpu tsc cx8 cmov mmx fxsr sse sse2 lm pni ssse3 cx16 sse4_1 sse4_2 popcnt\n\n",
        cpu, int{guest_cpus}, cpu, int{guest_cpus});
  }
  return text;
}

std::string memory_info() {
  std::string text;
  for (const char* name : {"MemTotal", "MemFree", "MemAvailable"})
    text += formatted("{}: {} kB\n", name, int{guest_memory_kib});
  for (const char* name :
       {"Buffers", "Cached", "Active", "Inactive", "SwapTotal", "SwapFree", "Shmem"})
    text += formatted("{}: 0 kB\n", name);
  return text + "HugePages_Total: 0\nHugepagesize: 2048 kB\n";
}

}  // namespace

std::vector<InstalledFile> machine_files(const std::string& host_name) {
  const std::string all_cpus = formatted("0-{}\n", guest_cpus - 1);
  const std::string half_of_id = to_hex(digest(host_name));
  std::vector<InstalledFile> files{
      {"/etc/hostname", host_name + '\n'},
      {"/etc/machine-id", half_of_id + half_of_id + '\n'},
      {"/proc/cpuinfo", cpu_info()},
      {"/proc/meminfo", memory_info()},
      {"/proc/loadavg", "0.00 0.00 0.00 1/1 1\n"},
      {"/proc/version", "Linux version " BALLAST_GUEST_RELEASE " #1\n"},
      {"/proc/mounts", "/dev/root / ext4 rw 0 0\n"},
      {"/proc/sys/kernel/hostname", host_name + '\n'},
      {"/proc/sys/kernel/osrelease", BALLAST_GUEST_RELEASE "\n"},
      {"/proc/sys/net/core/somaxconn", formatted("{}\n", int{max_listen_backlog})},
      {"/proc/sys/vm/overcommit_memory", "1\n"}};
  for (const char* name : {"online", "possible", "present"})
    files.push_back({formatted("/sys/devices/system/cpu/{}", name), all_cpus});
  for (int cpu = 0; cpu < guest_cpus; ++cpu)
    files.push_back({formatted("/sys/devices/system/cpu/cpu{}/", cpu), ""});
  // The host fills in the empty files whenever a process reads them, and shows the folder of init
  // for every other process; see host/runtime/process_files.c.
  for (const char* path : {"/proc/stat", "/proc/uptime"}) files.push_back({path, ""});
  for (const std::string folder : {"/proc/self/", "/proc/1/"}) {
    files.push_back({folder + "mountinfo", "1 1 0:1 / / rw - ext4 /dev/root rw\n"});
    files.push_back({folder + "cgroup", "0::/\n"});
    for (const char* name : {"cmdline", "comm", "environ", "maps", "stat", "statm", "status"})
      files.push_back({folder + name, ""});
  }
  return files;
}

}  // namespace ballast::external
