// A log of everything that happened in a run, from which stories trace causes.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/check/checks.h"
#include "sim/kernel/observer.h"
#include "sim/report/outages.h"
#include "sim/run/run.h"

namespace ballast {

struct LoggedEvent {
  std::uint64_t number = 0;  // position in the log, from 0
  OccurrenceKind what = OccurrenceKind::booted;
  EventId event;
  EventId cause;
  Time at;
  NodeId node;
  Life life;
  NodeId peer;
  std::uint64_t message = 0;
  std::optional<RequestId> request;      // sent, received: set for a request or a response
  Response response;                     // sent, received: of a response
  DropReason reason = DropReason::lost;  // dropped
  std::uint64_t lost = 0;                // crashed: the number of lost records
  std::optional<Fact> fact;              // stated
  std::string name;   // of the message, of the timer, or the sentence of a broken rule
  std::string state;  // of the node: received, before it handled the message; sent, of an
                      // answer to a client, after the step
  std::string json;   // the message; booted: the state; persisted, crashed: the records
};

// Keeps the last `most` occurrences of a run, and the first violation of every registered check.
// Checks that the scenario does not name run too, because an early violation of one property often
// explains a later violation of another.
class EventLog final : public Recorder {
 public:
  explicit EventLog(const Scenario& scenario);

  OccurrenceMask wants() const override { return all_occurrences; }
  bool wants_states() const override { return true; }
  JsonWriter::Style state_style() const override { return JsonWriter::Style::typed; }
  void see(const Occurrence& seen, const World& world) override;
  void begin(const Scenario&, const World&) override {}
  void line(const HistoryLine&) override {}
  void sample(const Sample&) override {}

  // The last state that the node showed, as JSON; empty if it showed none.
  const std::string& state(NodeId node) const { return states_[node.value]; }

  // In order of occurrence, so event numbers never decrease.
  const std::deque<LoggedEvent>& all() const { return entries_; }
  const LoggedEvent& operator[](std::uint64_t number) const {
    return entries_[number - forgotten_];
  }
  const std::vector<Violation>& violations() const { return first_violations_; }
  const OutageLog& outages() const { return outages_; }

  // The occurrences within one event.
  std::vector<const LoggedEvent*> of(EventId event) const;
  // The trigger of a step: a message, a timer or a boot. Null if it has left the log, or if the
  // event is not a step.
  const LoggedEvent* start_of(EventId step) const;
  // The sending of a message.
  const LoggedEvent* sending(std::uint64_t message) const;
  // The end of the client's operation at this time; null if the log has none.
  const LoggedEvent* returned(NodeId client, Time at) const;
  // The election with the highest term in the answering node's group before the answer; null if
  // there was none.
  const LoggedEvent* leader_at(const LoggedEvent& answer) const;
  // The last occurrence before the answer that shows the node's state; null if there is none.
  const LoggedEvent* shown_before(const LoggedEvent& answer, NodeId node) const;
  // The records that the step persisted; null if there are none.
  const LoggedEvent* written_by(EventId step) const;

 private:
  static constexpr std::size_t most = 400'000;
  static constexpr std::size_t most_records = 64;

  void keep_records(LoggedEvent& logged, const Occurrence& seen, const World& world);
  void hear(const Occurrence& seen);

  std::deque<LoggedEvent> entries_;
  std::uint64_t forgotten_ = 0;
  std::map<std::uint64_t, std::uint64_t> sendings_;  // position in the log, by message
  std::vector<std::deque<std::string>> records_;     // the newest of each node, as JSON
  std::vector<std::string> states_;                  // by node
  OutageLog outages_;
  Checks checks_;
  std::vector<std::size_t> group_of_;  // by node
  std::vector<Violation> first_violations_;
};

}  // namespace ballast
