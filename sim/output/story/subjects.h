// The subjects of a story: the terms, entries, ballots, requests and nodes of the violation and of
// its witnesses. Facts about the same subjects belong to the story.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "sim/protocol/checking/sentence.h"
#include "sim/protocol/fact.h"

namespace ballast {

class Subjects {
 public:
  std::set<NodeId> nodes;
  std::set<std::uint64_t> entries;  // log indexes and slots

  void add(Subject subject);
  void add(const std::vector<Subject>& subjects);
  void add_witness(const Fact& fact);

  bool contains(Subject subject) const;
  // Whether the fact belongs to a story with these subjects.
  bool concern(const Fact& fact) const;
  // The same, but also for kinds of facts that stories usually leave out.
  bool share_topic(const Fact& fact) const;

 private:
  std::multimap<std::uint64_t, Subject> others_;  // by number
};

}  // namespace ballast
