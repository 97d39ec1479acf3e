// The machine of a program that has a network, as the event `boot` describes it to the host.
#pragma once

#include <string>
#include <vector>

#include "sim/kernel/stream.h"

namespace ballast::external {

// The guarantees of a power loss; see file_change.h.
BALLAST_ENUM(FileSystem, posix, ext4);

// Node N has the address 10.0.0.N, and those of its aliases. If 10.0.0.N is another node's alias,
// it has 198.18.0.N.
struct AddressBook {
  struct Alias {
    SocketAddress address;  // with the port 0 for all ports
    NodeId node;
    BALLAST_DESCRIBE(Alias, address, node);
  };
  std::uint32_t servers = 0;
  std::vector<Alias> aliases;
  // The nodes with these numbers run no program under the host, and so have no UDP.
  std::vector<NodeId> without_udp;
  BALLAST_DESCRIBE(AddressBook, servers, aliases, without_udp);

  // The address from which the node connects: its first alias for all ports, if it has one.
  std::uint32_t ip_of(NodeId node) const;
  // None if the address is unknown, or one of the loopback interface without an alias.
  NodeId node_at(SocketAddress address) const;
};

// A file that the machine has had on its disk all along.
struct InstalledFile {
  std::string path;  // absolute; that of a folder ends with a slash
  std::string text;
  // The key under which the scenario names the file; empty for one that every node has.
  std::string key = {};
  std::uint32_t mode = 0;  // 0 stands for 0644, or for 0755 if it is a folder or a script
  BALLAST_DESCRIBE(InstalledFile, path, text, key, mode);
};

// The absolute path under which a program sees a file that its scenario names.
std::string guest_path(const std::string& name);
// The reverse: a path from the program's folder, if the file lies in or near that.
std::string scenario_path(const std::string& path);

// A file or folder of the real machine, of which a node gets a copy. Both paths are as in the
// scenario.
struct RealFile {
  std::string source;
  std::string target;
  BALLAST_DESCRIBE(RealFile, source, target);
};

struct MachineSetup {
  std::string host_name;  // empty if the program has no network
  std::string command;
  AddressBook addresses;
  std::vector<InstalledFile> files;
  FileSystem file_system = FileSystem::posix;
  std::vector<RealFile> real_files = {};
  // An upgrade writes these just before the start. `files` stays as at the first start, because the
  // journal holds the changes since then.
  std::vector<InstalledFile> replaced_files = {};
  // The values of Launch::variables in their order, with the placeholders filled in.
  std::vector<std::string> variable_values = {};
  bool runs_commands = false;  // The node has a probe, or commands of a template; see runner.c.
  // Each of these paths is a file system of its own, so no rename leads into it or out of it.
  std::vector<std::string> volumes = {};
  std::vector<std::string> tmpfs_folders = {"/dev/shm", "/run"};
  BALLAST_DESCRIBE(MachineSetup, host_name, command, addresses, files, file_system, real_files,
                   replaced_files, variable_values, runs_commands, volumes, tmpfs_folders);
};

}  // namespace ballast::external
