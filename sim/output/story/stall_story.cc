#include "sim/output/story/stall_story.h"

#include <algorithm>
#include <map>
#include <span>
#include <tuple>

#include "sim/base/text.h"
#include "sim/output/story/outages.h"

namespace ballast {
namespace {

Sentence condition_sentence(const ActiveCondition& c) {
  const bool stalled = std::holds_alternative<condition::Stall>(c.what);
  if (stalled || std::holds_alternative<condition::SlowFlush>(c.what)) {
    return {"The disk of {} has been {} since {}", c.id.node, stalled ? "stalled" : "slow",
            c.since};
  }
  return {"{} has had the fault \"{}\" since {}", c.id.node, c.name, c.since};
}

Sentence response_phrase(const Response& response) {
  if (response.outcome == Outcome::ok) return "a success";
  if (response.outcome == Outcome::failed || response.outcome == Outcome::overloaded)
    return "a refusal";
  if (response.outcome == Outcome::unknown) return "an unknown outcome";
  return response.leader ? Sentence("a redirect to {}", response.leader) : "\"no known leader\"";
}

class StallStoryBuilder {
 public:
  StallStoryBuilder(const StallEvidence& stall, Time end, const EventLog& log, const Names& names)
      : stall_(stall), log_(log), names_(names) {
    for (const TraceRecord& event : log.all()) {
      if (event.at <= end) events_.push_back(&event);
    }
  }

  StallStory tell(std::vector<Sentence> outages) {
    for (const ActiveCondition& each : stall_.conditions) {
      // The cause must not be among the faults that are left out.
      const bool blamed = !stall_.diagnosis.obstacles.empty() &&
                          stall_.diagnosis.obstacles.front() == obstacle_of(each.what);
      outages.insert(blamed ? outages.begin() : outages.end(), condition_sentence(each));
    }
    tell_diagnosis(!outages.empty());
    if (!stall_.damaged.empty()) {
      say({"A damaged journal, which cannot be repaired, keeps {} from starting", stall_.damaged});
    }
    if (const TraceRecord* invoked = oldest_unanswered();
        invoked != nullptr && log_.knows_answers())
      tell_request(*invoked);
    tell_dropped_messages();
    if (outages.empty()) say("All nodes are up and connected");
    for (std::size_t i = 0; i < std::min(outages.size(), max_outages); ++i) say(outages[i]);
    if (outages.size() > max_outages)
      say({"Further faults in force: {}", outages.size() - max_outages});
    show_last_progress();
    show_repetitions();
    return story_;
  }

 private:
  static constexpr std::size_t max_outages = 12;
  static constexpr std::size_t max_servers = 3;
  static constexpr std::size_t max_steps = 12;

  // A sentence that is about no single event has its place at the start of the stall.
  void say(const Sentence& sentence, const TraceRecord* about = nullptr) {
    story_.sentences.push_back({names_.brief(sentence) + ".", about ? about->at : stall_.since,
                                about ? about->event : EventId{}});
  }
  void show(const TraceRecord* event, Relevance relevance) {
    story_.rows.push_back({event, relevance});
  }

  void tell_diagnosis(bool any_outage) {
    std::string obstacles;
    for (const Obstacle each : stall_.diagnosis.obstacles) {
      obstacles += (obstacles.empty() ? "" : " together with ") + std::string(name_of(each));
    }
    for (const std::string_view each : stall_.diagnosis.ended_faults) {
      obstacles += (obstacles.empty() ? "" : " together with ") + in_quotes(each);
    }
    const char* relief = stall_.awaits_leader ? "a leader stays in office" : "answers resume";
    switch (stall_.diagnosis.kind) {
      case StallCause::Kind::none:
        break;
      case StallCause::Kind::transient:
        say({"The stall is temporary: in a longer run, {} without any repair", relief});
        break;
      case StallCause::Kind::blocked:
        say(
            {"The cause is {}: {} in a copy of the run with all faults repaired, but not if these "
             "remain",
             obstacles, relief});
        break;
      case StallCause::Kind::stuck:
        if (!any_outage) break;
        say({"{} in a copy of the run with all faults repaired",
             stall_.awaits_leader ? "No leader stayed in office" : "Answers did not resume"});
        break;
      case StallCause::Kind::after_faults:
        say({"The cause is the earlier fault {}: a replay without it does not miss the deadline",
             obstacles});
        break;
    }
  }

  // Returns the invocation of the oldest request that is open, or that began and failed in the
  // stall.
  const TraceRecord* oldest_unanswered() const {
    std::map<RequestId, const TraceRecord*> open;
    for (const TraceRecord* event : events_) {
      if (!names_.is_client(event->node)) continue;
      if (event->what == OccurrenceKind::crashed) {
        std::erase_if(open, [&](const auto& each) { return each.second->node == event->node; });
      }
      if (!event->fact) continue;
      if (const auto* invoked = event->fact->get_if<Invoked>()) open[invoked->request] = event;
      if (const auto* returned = event->fact->get_if<Returned>()) {
        const TraceRecord* begun = open[returned->request];
        if (returned->outcome != Completion::ok && begun != nullptr && begun->at >= stall_.since)
          continue;
        open.erase(returned->request);
      }
    }
    const TraceRecord* oldest = nullptr;
    for (const auto& [request, event] : open) {
      if (oldest == nullptr || event->number < oldest->number) oldest = event;
    }
    return oldest;
  }

  // The exchange of one request between its client and one server.
  struct Exchange {
    const TraceRecord* attempt = nullptr;  // the client's last sending
    const TraceRecord* held = nullptr;     // the first arrival since the last reply or crash
    const TraceRecord* reply = nullptr;    // the last reply
  };

  void tell_request(const TraceRecord& invoked) {
    const RequestId request = invoked.fact->get<Invoked>().request;
    const NodeId client = invoked.node;
    std::map<NodeId, Exchange> exchanges;
    std::uint64_t attempts = 0;
    for (const TraceRecord* event : events_) {
      if (event->what == OccurrenceKind::crashed) exchanges[event->node].held = nullptr;
      if (event->request != request) continue;
      if (event->node == client && event->what == OccurrenceKind::sent) {
        exchanges[event->peer].attempt = event;
        ++attempts;
      } else if (event->peer == client) {
        Exchange& exchange = exchanges[event->node];
        if (event->what == OccurrenceKind::sent) exchange = {exchange.attempt, nullptr, event};
        if (event->what == OccurrenceKind::received && exchange.held == nullptr)
          exchange.held = event;
      }
    }
    show(&invoked, Relevance::stalled_request);
    say({"The oldest unanswered request is {}, begun at {} and sent {}", request, invoked.at,
         counted(attempts, "time")},
        &invoked);
    // The servers that hold the request matter most, so they come first.
    std::size_t told = 0;
    for (const bool holders : {true, false}) {
      for (const auto& [server, exchange] : exchanges) {
        if (exchange.attempt == nullptr || (exchange.held != nullptr) != holders) continue;
        if (told++ < max_servers) tell_exchange(server, exchange);
      }
    }
  }

  void tell_exchange(NodeId server, const Exchange& exchange) {
    if (exchange.held != nullptr) {
      show(exchange.held, Relevance::stalled_request);
      say({"{} received it at {} and has not replied: {}", server, exchange.held->at,
           waits_for(*exchange.held)},
          exchange.held);
    } else if (exchange.reply != nullptr && fate_of(*exchange.attempt).dropped == nullptr) {
      const TraceRecord& reply = *exchange.reply;
      say({"{} last replied at {} with {}{}", server, reply.at, response_phrase(reply.response),
           fate_of(reply).dropped != nullptr ? ", which was dropped" : ""},
          &reply);
    } else if (fate_of(*exchange.attempt).arrival != nullptr) {
      say({"{} received it and then crashed", server}, fate_of(*exchange.attempt).arrival);
    } else {
      say({"The last attempt to reach {}, at {}, {}", server, exchange.attempt->at,
           undelivered(*exchange.attempt)},
          exchange.attempt);
    }
  }

  struct Fate {
    const TraceRecord* arrival = nullptr;
    const TraceRecord* dropped = nullptr;
  };
  Fate fate_of(const TraceRecord& sending) const {
    for (const TraceRecord* event : after(sending)) {
      if (event->message != sending.message) continue;
      if (event->what == OccurrenceKind::received) return {event, nullptr};
      if (event->what == OccurrenceKind::dropped) return {nullptr, event};
    }
    return {};
  }
  Sentence undelivered(const TraceRecord& sending) const {
    const TraceRecord* dropped = fate_of(sending).dropped;
    return dropped == nullptr ? "has not been delivered"
                              : Sentence("was dropped ({})", dropped->reason);
  }

  std::span<const TraceRecord* const> after(const TraceRecord& event) const {
    return std::span(events_).subspan(event.number - events_.front()->number + 1);
  }

  // Whether the node is writing and has not completed a flush since this event.
  bool waits_for_disk(const TraceRecord& step) const {
    const std::vector<NodeId>& flushing = stall_.flushing;
    if (std::find(flushing.begin(), flushing.end(), step.node) == flushing.end()) return false;
    for (const TraceRecord* event : after(step)) {
      if (event->node == step.node && event->what == OccurrenceKind::flushed) return false;
    }
    return true;
  }

  // Follows the messages that an arrival caused, breadth first, until they reach a disk that does
  // not flush or die out.
  Sentence waits_for(const TraceRecord& arrival) {
    std::vector<const TraceRecord*> steps{&arrival};
    const TraceRecord* lost = nullptr;
    for (std::size_t i = 0; i < steps.size() && i < max_steps; ++i) {
      const TraceRecord& step = *steps[i];
      show(&step, Relevance::step_for_stalled_request);
      if (waits_for_disk(step)) {
        return {"the request waits for the disk of {}, which has completed no flush since",
                step.node};
      }
      for (const TraceRecord* event : after(step)) {
        if (event->what != OccurrenceKind::sent || event->cause != step.event) continue;
        const TraceRecord* next = fate_of(*event).arrival;
        if (next != nullptr && !names_.is_client(next->node)) steps.push_back(next);
        if (next == nullptr && lost == nullptr) lost = event;
      }
    }
    if (lost != nullptr) {
      return {"the resulting {} from {} to {} {}", lost->name, lost->node, lost->peer,
              undelivered(*lost)};
    }
    if (steps.size() == 1) return "it sent no message for this request";
    if (steps.size() > max_steps) return "the servers kept exchanging messages";
    const TraceRecord& last = *steps.back();
    return {"the exchange ended when {} received {} from {} at {}", last.node, last.name, last.peer,
            last.at};
  }

  // Names the message between servers that was dropped most often during the stall.
  void tell_dropped_messages() {
    std::map<std::tuple<NodeId, NodeId, std::string_view>, std::uint64_t> counts;
    const TraceRecord* worst = nullptr;
    std::uint64_t most = 1;
    for (const TraceRecord* event : events_) {
      if (event->what != OccurrenceKind::dropped || event->at < stall_.since) continue;
      const TraceRecord* sent = log_.sending(event->message);
      if (sent == nullptr || names_.is_client(sent->node) || names_.is_client(sent->peer)) continue;
      if (++counts[{sent->node, sent->peer, sent->name}] <= most) continue;
      ++most;
      worst = sent;
    }
    if (worst == nullptr) return;
    say({"During the stall, {} from {} to {} was dropped {}", worst->name, worst->node, worst->peer,
         counted(most, "time")},
        worst);
  }

  // Shows the last answer, the last election, and each server's last fact before the stall.
  void show_last_progress() {
    std::map<NodeId, const TraceRecord*> last_fact;
    const TraceRecord* answer = nullptr;
    const TraceRecord* election = nullptr;
    for (const TraceRecord* event : events_) {
      if (!event->fact) continue;
      const auto* returned = event->fact->get_if<Returned>();
      if (returned != nullptr && returned->outcome == Completion::ok) answer = event;
      if (event->fact->is<Elected>()) election = event;
      if (event->at <= stall_.since && !names_.is_client(event->node))
        last_fact[event->node] = event;
    }
    if (answer != nullptr) show(answer, Relevance::last_progress);
    if (election != nullptr) show(election, Relevance::last_progress);
    for (const auto& [node, event] : last_fact) show(event, Relevance::last_fact_before_stall);
  }

  // Shows the first fact, timer and message of each kind at each server during the stall, with the
  // number of its repetitions.
  void show_repetitions() {
    std::map<std::tuple<NodeId, OccurrenceKind, std::string_view>, std::size_t> rows;
    for (const TraceRecord* event : events_) {
      if (event->at < stall_.since || names_.is_client(event->node) || event->request) continue;
      if (!event->fact && event->what != OccurrenceKind::fired &&
          event->what != OccurrenceKind::received)
        continue;
      const std::string_view kind = event->fact ? event->fact->name() : event->name;
      const auto [row, is_new] =
          rows.try_emplace({event->node, event->what, kind}, story_.rows.size());
      if (is_new) {
        show(event, event->fact ? Relevance::first_fact_in_stall : Relevance::first_step_in_stall);
      } else if (++story_.rows[row->second].repeats == 10) {
        story_.rows[row->second].relevance = Relevance::loop_in_stall;
      }
    }
  }

  const StallEvidence& stall_;
  const EventLog& log_;
  const Names& names_;
  std::vector<const TraceRecord*> events_;  // up to the violation
  StallStory story_;
};

}  // namespace

StallStory tell_stall(const StallEvidence& stall, Time end, const EventLog& log,
                      const Names& names) {
  return StallStoryBuilder(stall, end, log, names).tell(outages_at(log.faults(), end));
}

}  // namespace ballast
