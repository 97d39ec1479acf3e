// Remembers when each node and link was broken, for the story of a stall.
#pragma once

#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "sim/kernel/observer.h"
#include "sim/protocol/checking/sentence.h"

namespace ballast {

class OutageLog {
 public:
  void see(const Occurrence& seen);

  // Describes the outages in force at a time: "n2 has been down since 3.000 s". Links that broke
  // together share a sentence.
  std::vector<Sentence> in_force(Time at) const;

 private:
  struct Outage {
    OccurrenceKind what;    // crashed, paused, cut or imposed
    std::string condition;  // the name, if imposed
    NodeId node;
    NodeId peer;  // the receiving end of a link
    Time from;
    Time until = Time::max();
    int depth = 1;  // pauses, cuts and conditions nest
  };
  using Key = std::tuple<OccurrenceKind, std::string, NodeId, NodeId>;

  void begin(OccurrenceKind what, const Occurrence& seen);
  void end(OccurrenceKind what, const Occurrence& seen);
  static Sentence take_links(std::vector<const Outage*>& links);

  std::vector<Outage> outages_;      // in order of their start
  std::map<Key, std::size_t> open_;  // indexes into outages_
};

}  // namespace ballast
