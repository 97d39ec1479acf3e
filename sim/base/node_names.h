// The names under which people see the nodes of a scenario.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/base/ids.h"

namespace ballast {

// Returns the name in files and in JSON. Nodes 1 to `servers` are n1, n2 and so on, and the nodes
// above them are the clients c1, c2.
std::string node_id_text(NodeId node, std::uint32_t servers);

class NodeNames {
 public:
  // The groups must be added in the order of their nodes.
  void add_group(std::string name, std::uint32_t count);

  std::uint32_t servers() const { return groups_.empty() ? 0 : groups_.back().last_node; }
  std::string id(NodeId node) const { return node_id_text(node, servers()); }
  // Returns the name in sentences. If there are several groups, a server's name begins with that of
  // its group, as in "db/n5". Before any group is added, every node is named as a server.
  std::string label(NodeId node) const;

 private:
  struct NamedGroup {
    std::string name;
    std::uint32_t last_node;
  };
  std::vector<NamedGroup> groups_;
};

}  // namespace ballast
