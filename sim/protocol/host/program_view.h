// Looks inside a program or a real server while its run stands still. The extension that runs
// programs implements this; see Process::program().
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/ids.h"
#include "sim/base/time.h"

namespace ballast {

struct OpenSocket {
  std::string protocol;  // "tcp", "tcp6", "udp", "udp6" or "unix"
  std::string state;     // "listening", "connecting", "open", "closed" or "unconnected"
  std::string local;     // An address, as in "10.0.0.1:80", or the path of a unix socket.
  std::string peer;      // The same for the other end; empty if there is none.
  // The bytes that have arrived and that the program has not read. For a listener, this counts the
  // connections that it has not accepted.
  std::uint64_t unread = 0;
};

// The changes of one file that a power loss could undo.
struct UnsyncedFile {
  std::string path;
  std::uint64_t bytes = 0;  // A byte that was written twice counts once.
  bool is_resized = false;
  // "created", "renamed" or "removed" if the last change of the name is not synced; else empty.
  std::string naming = {};
};

// The threads or goroutines that wait at one place.
struct ThreadStack {
  std::vector<std::string> threads;  // "thread 3 waits in futex", "goroutine 7 [select]"
  std::vector<std::string> frames;   // "function (file.c:12)", innermost first
  BALLAST_DESCRIBE(ThreadStack, threads, frames);
};

struct ProcessStacks {
  std::uint64_t id = 0;  // This is the process id that the node sees.
  std::string command;
  std::vector<ThreadStack> stacks;
  std::string remark;  // This says why stacks are missing or short, if they are.
  BALLAST_DESCRIBE(ProcessStacks, id, command, stacks, remark);
};

// The real processes of a program, for a debugger.
struct DebugTarget {
  std::vector<int> processes;
  // gdb runs this Python in each of them, if they need help to show their symbols and threads.
  std::string script = {};
};

// What the kernel knows of a node's disk, and the program does not.
struct DiskMoment {
  std::uint64_t durable = 0;  // So many records of the journal are durable.
  Time monotonic;             // This is the reading of the machine's clock.
};

// Only take_stacks() changes the program.
class ProgramView {
 public:
  // Returns nothing if the program uses Ballast's messages, and has no sockets of its own.
  virtual std::optional<std::vector<OpenSocket>> sockets() const = 0;
  // Whether the program's files lie on the node's simulated disk.
  virtual bool has_own_files() const = 0;
  // Whether a record of this name stands for a change of such a file.
  virtual bool is_file_change(std::string_view record) const = 0;
  // The program starts in this folder of its node, and a relative path begins there.
  virtual std::string_view working_directory() const = 0;
  // Returns the files by path.
  virtual std::vector<UnsyncedFile> unsynced_files(DiskMoment disk) const = 0;
  // Copies the node's files into two new folders. `live` gets them as the process sees them or, if
  // the node is down, as its next start will. `synced` gets what is left if a power loss undoes all
  // that it may. If the program has failed, its unsynced changes are gone: then there is no
  // `live`, and the result is false. REQUIRES has_own_files(). Throws OutputError.
  virtual bool copy_files(NodeId self, DiskMoment disk, const std::string& live,
                          const std::string& synced) const = 0;
  // Returns the processes of a running program that has virtual time, by id; otherwise none. Go,
  // Java and Python tell their stacks themselves, so the program cannot go on afterwards.
  virtual std::vector<ProcessStacks> take_stacks() const = 0;
  // There are no processes while the node is down.
  virtual DebugTarget debug_target() const = 0;

 protected:
  ~ProgramView() = default;
};

}  // namespace ballast
