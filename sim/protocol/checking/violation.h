// A broken property, with the values and events that prove it.
#pragma once

#include <string>
#include <vector>

#include "sim/base/sentence.h"
#include "sim/protocol/fact_ids.h"
#include "sim/protocol/request.h"

namespace ballast {

struct Violation {
  std::string property;
  // The clash in full, with the terms, slots, requests and nodes as typed subjects.
  Sentence sentence;
  // Where the violation came to light.
  EventId event;
  Time at;
  NodeId node;
  // The events in which the clashing facts were stated; the last of them is `event`.
  std::vector<EventId> witnesses;
  // A stable name for the way in which the property broke, such as "stale_read". It may be empty
  // if there is only one way. Programs read the code, so that the sentence is free to change.
  std::string code = {};
  // For the property "assertion": what the code under test has said in its own words, such as the
  // message of an exception. That is all that tells two such failures apart.
  std::string quote = {};
  // The user's own name for the promise that broke, such as the message of an assertion. Two names
  // are two failures, even if they differ only in a number.
  std::string promise = {};
  // This entry of `known_failures` would set the violation aside. It is empty if none could.
  std::string known_as = {};
  // The event whose handler has stated the clashing fact or left the wrong state, if one has. A
  // fact may wait for the CPU or the disk, and then leaves its node in a later event.
  EventId step = {};
  // The application's own words for what the violation is about, such as the key of an event or the
  // details of an assertion. Its log may have them too.
  std::vector<std::string> values = {};
};

// Collects the violations of a run. A run ends after the first event that raises one.
class Violations {
 public:
  void raise(Violation violation);
  bool empty() const { return raised_.empty(); }
  const std::vector<Violation>& all() const { return raised_; }

 private:
  std::vector<Violation> raised_;
};

}  // namespace ballast
