// What the programs of a group have asserted, and what they have done with their configuration and
// with the machine's files. Only the target of bit_rot depends on a run's report.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/base/ids.h"
#include "sim/base/note.h"
#include "sim/protocol/host/program_tallies.h"

namespace ballast {

inline constexpr const char* power_loss_undid = "the power loss undid ";

// What one loss of power has undone in the files of a node.
struct FileLoss {
  struct File {
    std::string path;
    std::vector<std::string> changes = {};  // Each reads like "the creation of data/log".
    bool was_removed = false;  // The program itself had removed the file before the crash.
    // Since the crash, a server has opened the file for reading, or has found it missing.
    bool was_looked_for = false;
  };
  NodeId node;
  std::string sentence;  // In the trace, it follows the words above.
  std::vector<File> files;
  std::string remark = {};  // It explains a rule of the file system, or is empty.
};

struct ProgramReport {
  // For each file and pattern of the scenario: the words that say that it is unused, as in "no node
  // opened redis.conf", and whether a node has used it after all.
  std::map<std::string, bool> is_used;
  std::set<Note> warnings;
  ProgramTallies tallies;
  std::set<std::string> executed;  // the real paths of the programs and scripts that have run
  // These are the absolute paths of all real files that the nodes have used, libraries too.
  std::set<std::string> read_files;
  // If this is set after the first start, sweeps also duplicate and reorder datagrams.
  bool uses_udp = false;
  bool keeps_files = false;  // A node has written to a file on its disk.
  // The nodes have asked for these features, which Ballast lacks, and have done without them.
  std::set<std::string> survived_gaps;
  // A node has begun this line for an SDK or its log, and has not ended it. It may hide a failure.
  std::string unfinished_line;
  std::vector<FileLoss> file_losses;  // They are in the order of the run.
};

}  // namespace ballast
