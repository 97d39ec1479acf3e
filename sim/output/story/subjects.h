// The subjects of a story: the terms, entries, ballots, requests and nodes of the violation and of
// its witnesses. Facts about the same subjects belong to the story.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "sim/base/sentence.h"
#include "sim/protocol/fact.h"

namespace ballast {

class Subjects {
 public:
  std::set<NodeId> nodes;
  std::set<std::uint64_t> entries;  // An entry is a log index or a slot.

  void add(Subject subject);
  void add(const std::vector<Subject>& subjects);
  // Adds the topics of the fact, and the subjects that its kind declares as related.
  void add_witness(const Fact& fact);

  bool contains(Subject subject) const;
  // Whether the fact belongs to a story with these subjects.
  bool is_relevant(const Fact& fact) const;
  // Whether one of the fact's topics is a subject, or the fact has no topic. Unlike is_relevant(),
  // this ignores that some kinds of facts are always or never told.
  bool includes_topic_of(const Fact& fact) const;

 private:
  std::multimap<std::uint64_t, Subject> others_by_number_;
};

}  // namespace ballast
