// Nodes as people see them: n1, n2 and so on, and the clients as c1, c2.
#pragma once

#include <string>
#include <string_view>

#include "sim/scenario/scenario.h"

namespace ballast {

// The simulator numbers clients after the servers; reports number them separately.
class Names {
 public:
  explicit Names(const Scenario& scenario) : nodes_(scenario.node_names()) {}
  bool is_client(NodeId node) const { return node.value > nodes_.servers(); }
  // These two are exact, for files and JSON.
  std::string of(NodeId node) const { return nodes_.id(node); }
  std::string of(const Sentence& sentence) const { return sentence.text(nodes_.servers()); }
  // These two are for people, and name a node with its group.
  std::string label(NodeId node) const { return nodes_.label(node); }
  std::string brief(const Sentence& sentence) const { return sentence.brief(nodes_); }
  // The action that a fact states, without its node: "voted for n3 in term 7".
  std::string words(const Fact& fact) const { return brief(fact.kind().words(fact)); }

 private:
  NodeNames nodes_;
};

}  // namespace ballast
