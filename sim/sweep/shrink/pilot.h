// A pilot is a small run without faults. It shows where a fault could harm its request.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/run/run.h"

namespace ballast::shrinking {

// An instant at which the work on a request depends on one node.
struct WeakSpot {
  NodeId node;
  Time at;
};

// Follows a pilot from the start of the request that the violation is about.
class Pilot final : public Recorder {
 public:
  // If `subject` is empty, the end of that request stands in for the event.
  Pilot(const Scenario& scenario, Time request_at, std::optional<SubjectEvent> subject);

  OccurrenceMask wants() const override;
  bool wants_states() const override { return false; }
  bool wants_findings() const override { return false; }
  void see(const Occurrence& seen, const World& world) override;
  void line(const HistoryLine& line) override;

  // Says when the pilot has repeated the violation's subject, if it has.
  std::optional<Time> subject_at() const;
  // These two REQUIRE subject_at(). The most promising weak spots come first.
  WeakSpot subject_spot() const;
  std::vector<WeakSpot> weak_spots() const;
  // Lets the last event before the first fault trigger all of them, if there is such an event. They
  // then keep their aim with another seed or other code.
  void tie_to_event(std::vector<Fault>& faults) const;

 private:
  struct Event {
    std::string name;
    WeakSpot spot;
  };
  const Event* first_event(const std::string& name) const;

  std::uint32_t server_count_;
  Time request_at_;
  std::optional<SubjectEvent> subject_;
  std::optional<WeakSpot> answer_;
  std::vector<Event> events_;
  // A message is on its way to the node at each of these, or the node has just synced a file.
  std::vector<WeakSpot> steps_;
  std::map<std::uint64_t, Time> sent_at_;  // The key is the number of a message with data.
};

}  // namespace ballast::shrinking
