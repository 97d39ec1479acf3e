// Collects the sentences of violations for a golden file, each below its facts. The file shows the
// role of each number, which figures.h ignores.
#pragma once

#include <doctest/doctest.h>

#include <optional>
#include <string>
#include <vector>

#include "tests/support/claims.h"

namespace ballast {

struct Sentences {
  struct Claim {
    NodeId node;
    std::optional<Fact> fact;  // Without a fact, the node crashes.
  };
  using Steps = std::vector<Claim>;

  // The check watches the nodes n1, n2 and n3.
  void violate(const char* check, const Steps& first, const Steps& then = {}) {
    Claims claims(check, {"server", {NodeId{1}, NodeId{2}, NodeId{3}}});
    for (const Steps& steps : {first, then}) {
      for (const auto& [node, fact] : steps) {
        if (fact) {
          claims.state(node, *fact);
        } else {
          claims.crash(node);
        }
        texts += formatted("  {} {}\n", node, fact ? fact->kind().words(*fact) : "crashed");
      }
    }
    REQUIRE_MESSAGE(!claims.accepted(), texts);
    texts += formatted("{}: {}\n", check, claims.violation().sentence);
  }
  std::string texts;
};

}  // namespace ballast
