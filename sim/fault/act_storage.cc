// Applies the faults of disks.
#include "sim/fault/act.h"

namespace ballast {
WakeDelay begin(const SlowDisk& slow, FaultContext& context) {
  impose(context, slow.nodes, condition::SlowFlush{slow.flush});
  return std::nullopt;
}

WakeDelay begin(const DiskStall& stall, FaultContext& context) {
  impose(context, stall.nodes, condition::Stall{});
  return std::nullopt;
}

WakeDelay begin(const WriteError& error, FaultContext& context) {
  impose(context, error.nodes, condition::CrashOnWrite{error.nth, std::nullopt, error.down});
  return std::nullopt;
}

WakeDelay begin(const DiskFull& full, FaultContext& context) {
  impose(context, full.nodes, condition::FullDisk{});
  return std::nullopt;
}

WakeDelay begin(const LyingDisk& lying, FaultContext& context) {
  impose(context, lying.nodes, condition::LyingFlush{});
  return std::nullopt;
}

WakeDelay begin(const BitRot& rot, FaultContext& context) {
  const std::vector<NodeId> nodes = nodes_of(rot.nodes);
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (!rot.file.empty() && context.world.process(nodes[i]).keeps_files()) {
      context.world.damage_file(nodes[i], rot.file, rot.on_recovery == Finding::truncate);
    } else {
      context.world.rot(nodes[i], rot.records[i], rot.on_recovery);
    }
  }
  return std::nullopt;
}

}  // namespace ballast
