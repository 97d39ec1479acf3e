// Nodes as people see them: n1, n2 and so on, and the clients as c1, c2.
#pragma once

#include <string>
#include <string_view>

#include "sim/scenario/scenario.h"

namespace ballast {

// The simulator numbers clients after the servers; reports number them separately.
class Names {
 public:
  explicit Names(const Scenario& scenario) : servers_(scenario.server_count()) {}
  bool is_client(NodeId node) const { return node.value > servers_; }
  std::string of(NodeId node) const {
    if (!is_client(node)) return to_text(node);
    return "c" + std::to_string(node.value - servers_);
  }
  std::string of(const Sentence& sentence) const { return sentence.text(servers_); }
  std::string brief(const Sentence& sentence) const { return sentence.brief(servers_); }
  // The action that a fact states, without its node: "voted for n3 in term 7".
  std::string words(const Fact& fact) const { return brief(fact.kind().words(fact)); }

 private:
  std::uint32_t servers_;
};

}  // namespace ballast
