#include "sim/scenario/resource_notes.h"

namespace ballast {

void note_resources(const Scenario& s, const Notes& notes) {
  const auto note_cpu = [](const CpuSpec& cpu, const Notes& own) {
    if (cpu.has_costs()) return;
    own.unused({"refuse", "cores", "queue", "overtake_after"}, "every cost of a step is 0");
  };
  const auto note_nic = [](const NicSpec& nic, const Notes& own) {
    if (!nic.bandwidth)
      own.unused({"backlog"}, "the NIC has no bandwidth, so nothing waits for it");
  };
  bool has_costs = false;
  bool has_nic = false;
  bool counts_bytes = false;
  for (const NodeGroup& group : s.groups) {
    const CpuSpec& cpu = s.cpu_of(group);
    const CpuSpec inherited = !s.hardware.empty() && group.forwards() ? CpuSpec{} : s.cpu;
    if (group.cpu) note_cpu(cpu, notes.within("nodes." + group.name + ".cpu", cpu, inherited));
    const NicSpec& nic = s.nic_of(group);
    if (group.nic) note_nic(nic, notes.within("nodes." + group.name + ".nic", nic, s.nic));
    has_nic = has_nic || nic.bandwidth;
    has_costs = has_costs || cpu.has_costs();
    counts_bytes = counts_bytes || cpu.per_byte.max() > Duration{} || nic.bandwidth ||
                   s.disk_of(group).bandwidth;
  }
  if (!has_costs) note_cpu(s.cpu, notes.within("cpu", s.cpu));
  if (!has_nic) note_nic(s.nic, notes.within("nic", s.nic));
  for (const Fault& fault : s.faults) {
    counts_bytes = counts_bytes || name_of(fault.action) == condition::Bandwidth::name;
  }
  if (!s.workload || counts_bytes) return;
  notes.within("workload", *s.workload)
      .unused({"value_size"},
              "bytes cost nothing; set cpu.per_byte, nic.bandwidth or disk.bandwidth");
}

}  // namespace ballast
