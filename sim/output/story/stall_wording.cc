#include "sim/output/story/stall_wording.h"

#include <algorithm>

#include "sim/base/text.h"

namespace ballast {
namespace {

Sentence condition_sentence(const ActiveCondition& active) {
  const bool stalled = std::holds_alternative<condition::Stall>(active.what);
  if (stalled || std::holds_alternative<condition::SlowFlush>(active.what)) {
    return {"The disk of {} has been {} since {}", active.id.node, stalled ? "stalled" : "slow",
            active.since};
  }
  return {"{} has had the fault \"{}\" since {}", active.id.node, active.name, active.since};
}

Sentence response_phrase(const Response& response) {
  if (response.outcome == Outcome::ok) return "a success";
  if (response.outcome == Outcome::failed || response.outcome == Outcome::overloaded)
    return "a refusal";
  if (response.outcome == Outcome::unknown) return "an unknown outcome";
  return response.leader ? Sentence("a redirect to {}", response.leader) : "\"no known leader\"";
}

Sentence undelivered_phrase(const TraceRecord* drop) {
  return drop == nullptr ? "has not been delivered" : Sentence("was dropped ({})", drop->reason);
}

Sentence wait_phrase(const StallSelection::WaitReason& wait) {
  using Kind = StallSelection::WaitReason::Kind;
  const TraceRecord* record = wait.record;
  switch (wait.kind) {
    case Kind::disk:
      return {"the request waits for the disk of {}, which has completed no flush since",
              record->node};
    case Kind::lost_message:
      return {"the resulting {} from {} to {} {}", record->name, record->node, record->peer,
              undelivered_phrase(wait.drop)};
    case Kind::no_message:
      return "that step sent no message to a server";
    case Kind::endless_exchange:
      return "the servers kept exchanging messages";
    case Kind::ended_exchange:
      break;
  }
  return {"the exchange ended when {} received {} from {} at {}", record->node, record->name,
          record->peer, record->at};
}

Sentence attempt_sentence(const StallSelection::Attempt& attempt) {
  using Kind = StallSelection::Attempt::Kind;
  const TraceRecord& record = *attempt.record;
  switch (attempt.kind) {
    case Kind::held:
      return {"{} received it at {} and has not replied: {}", attempt.server, record.at,
              wait_phrase(attempt.wait)};
    case Kind::replied:
      return {"{} last replied at {} with {}{}", attempt.server, record.at,
              response_phrase(record.response),
              attempt.drop != nullptr ? ", which was dropped" : ""};
    case Kind::crashed:
      return {"{} received it and then went down", attempt.server};
    case Kind::undelivered:
      break;
  }
  return {"The last attempt to reach {}, at {}, {}", attempt.server, record.at,
          undelivered_phrase(attempt.drop)};
}

class StallWriter {
 public:
  StallWriter(const StallEvidence& stall, const Names& names) : stall_(stall), names_(names) {}

  std::vector<StoryLine> write(const StallSelection& selection,
                               std::vector<Sentence> active_faults) {
    for (const ActiveCondition& each : stall_.conditions) {
      // The cause must not be among the faults that are left out.
      const bool is_cause = !stall_.diagnosis.obstacles.empty() &&
                            stall_.diagnosis.obstacles.front() == obstacle_of(each.what);
      active_faults.insert(is_cause ? active_faults.begin() : active_faults.end(),
                           condition_sentence(each));
    }
    tell_diagnosis(!active_faults.empty());
    if (!stall_.damaged.empty()) {
      add_line(
          {"A damaged journal, which cannot be repaired, keeps {} from starting", stall_.damaged});
    }
    tell_events(selection);
    if (active_faults.empty()) add_line("All nodes are up and connected");
    for (std::size_t i = 0; i < std::min(active_faults.size(), max_listed_faults); ++i)
      add_line(active_faults[i]);
    if (active_faults.size() > max_listed_faults)
      add_line({"Further faults in force: {}", active_faults.size() - max_listed_faults});
    return std::move(lines_);
  }

 private:
  // Each fault takes a line, and a large cluster can have many. The rest are only counted.
  static constexpr std::size_t max_listed_faults = 12;

  // A sentence that is about no single event has its place at the start of the stall.
  void add_line(const Sentence& sentence, const TraceRecord* about = nullptr) {
    lines_.push_back({names_.brief(sentence) + ".", about ? about->at : stall_.since,
                      about ? about->event : EventId{}});
  }

  void tell_diagnosis(bool has_active_faults) {
    std::string obstacles;
    for (const Obstacle each : stall_.diagnosis.obstacles) {
      obstacles += (obstacles.empty() ? "" : " together with ") + std::string(name_of(each));
    }
    for (const std::string_view each : stall_.diagnosis.ended_faults) {
      obstacles += (obstacles.empty() ? "" : " together with ") + in_quotes(each);
    }
    const char* recovery = stall_.awaited_tenure ? "a leader stays in office" : "answers resume";
    switch (stall_.diagnosis.kind) {
      case StallCause::Kind::none:
        break;
      case StallCause::Kind::transient:
        add_line({"The stall is temporary: in a longer run, {} without any repair", recovery});
        break;
      case StallCause::Kind::blocked:
        add_line(
            {"The stall depends on {}: {} in a copy of the run with all faults repaired, but not "
             "if these "
             "remain",
             obstacles, recovery});
        break;
      case StallCause::Kind::stuck:
        if (!has_active_faults) break;
        add_line({"{} in a copy of the run with all faults repaired",
                  stall_.awaited_tenure ? "No leader stayed in office" : "Answers did not resume"});
        break;
      case StallCause::Kind::after_faults:
        add_line(
            {"The cause is the earlier fault {}: a replay without it does not miss the deadline",
             obstacles});
        break;
    }
  }

  void tell_events(const StallSelection& selection) {
    if (const TraceRecord* invoked = selection.oldest_request) {
      add_line({"The oldest unanswered request is {}, begun at {} and sent {}",
                invoked->fact->get<Invoked>().request, invoked->at,
                counted(selection.times_sent, "time")},
               invoked);
    }
    for (const StallSelection::Attempt& attempt : selection.attempts) {
      add_line(attempt_sentence(attempt), attempt.record);
    }
    if (const TraceRecord* sent = selection.dropped_most_often) {
      add_line({"During the stall, {} from {} to {} was dropped {}", sent->name, sent->node,
                sent->peer, counted(selection.times_dropped, "time")},
               sent);
    }
  }

  const StallEvidence& stall_;
  const Names& names_;
  std::vector<StoryLine> lines_;
};

}  // namespace

std::vector<StoryLine> describe_stall(const StallEvidence& stall, const StallSelection& selection,
                                      std::vector<Sentence> active_faults, const Names& names) {
  return StallWriter(stall, names).write(selection, std::move(active_faults));
}

}  // namespace ballast
