// The Process of a node that a program runs. The journal stays in the simulator.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "sim/extensions/programs/host/disk.h"
#include "sim/extensions/programs/program.h"

namespace ballast::external {

// Starts no child process before the node boots.
std::unique_ptr<Process> make_node(const Settings& settings);

using DisksByNode = std::map<NodeId, NodeDisk>;
// Makes a node that has not booted yet begin with its disk among these, which must outlive it.
// REQUIRES a result of make_node().
void begin_with_disks(Process& node, const DisksByNode& disks);

// What a kill would leave of a node's files, and the paths of those that it has changed.
struct LeftFiles {
  NodeDisk disk;
  std::set<std::string> changed_paths;
};
// Both REQUIRE the Process::program() of such a node. An idle server has no process, because it
// waits for others or has run once.
bool is_idle(const ProgramView& node);
LeftFiles files_left_by(const ProgramView& node);

}  // namespace ballast::external
