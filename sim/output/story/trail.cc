#include "sim/output/story/trail.h"

#include <algorithm>
#include <set>

#include "sim/output/text/json_text.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

bool begins_step(const TraceRecord& logged) {
  return logged.what == OccurrenceKind::received || logged.what == OccurrenceKind::fired ||
         logged.what == OccurrenceKind::booted;
}

// Returns the log positions of the update's carriers: the messages and records that hold its value.
// To find them without knowing their encoding, a twin of the run writes another value, say 5 for 4.
// Whatever differs between the two logs is a carrier. Returns nothing if the value changes the
// course of the run.
std::set<std::uint64_t> carriers_of(const Invoked& update, Scenario scenario, const EventLog& log,
                                    const TraceRecord& last) {
  // A value of as many digits leaves all sizes as they are.
  const std::int64_t other = update.value % 10 == 9 ? update.value - 1 : update.value + 1;
  scenario.workload->substitution = {update.key, update.value, other};
  scenario.check.linearizable.reset();
  scenario.until = last.at - Time{} + Duration{1};
  const std::unique_ptr<ProgramLog> discarded_output = programs().listen(scenario);
  EventLog twin(scenario);
  run(scenario, {.recorder = &twin});
  if (twin.all().front().number > log.all().front().number ||
      twin.all().back().number < last.number)
    return {};
  std::set<std::uint64_t> found;
  for (std::uint64_t i = log.all().front().number; i <= last.number; ++i) {
    if (twin[i].what != log[i].what || twin[i].node != log[i].node || twin[i].at != log[i].at)
      return {};
    if (twin[i].json != log[i].json) found.insert(i);
  }
  return found;
}

class UpdateTrail {
 public:
  UpdateTrail(const Scenario& scenario, const EventLog& log, const Invoked& update,
              const TraceRecord& answer)
      : log_(log),
        names_(scenario),
        update_(update),
        answer_(answer),
        reader_(answer.node),
        carriers_(carriers_of(update, scenario, log, answer)) {}

  Trail follow() {
    trail_.update = &update_;
    for (const std::uint64_t number : carriers_) note_carrier(log_[number]);
    find_acknowledgement();
    if (copies_.empty()) return {};
    copies_.contains(reader_) ? explain_loss() : explain_absence();
    find_last_contact();
    return std::move(trail_);
  }

 private:
  // The signs that a server had the update.
  struct Copy {
    const TraceRecord* arrival = nullptr;
    const TraceRecord* first_write = nullptr;
    const TraceRecord* last_carrier = nullptr;
  };

  // A request alone is no copy, because the server may turn it away.
  void note_carrier(const TraceRecord& carrier) {
    if (carrier.name == Request::name && begins_step(carrier))
      latest_requests_[carrier.node] = &carrier;
    if (names_.is_client(carrier.node) || (carrier.name == Request::name)) return;
    if (carrier.what == OccurrenceKind::dropped) return;
    if (carrier.what == OccurrenceKind::crashed) {
      if (std::exchange(has_crash_statement_, true)) return;
      return add_statement(carrier, Statement::UpdateNotDurable{});
    }
    const TraceRecord* step = begins_step(carrier) ? &carrier : log_.start_of(carrier.cause);
    if (step == nullptr) return;
    Copy& copy = copies_[carrier.node];
    // A server may queue a request and act on it in a later step. The update still arrived with
    // the request.
    const bool has_waited =
        !carriers_.contains(step->number) && latest_requests_.contains(carrier.node);
    if (copy.arrival == nullptr)
      show(copy.arrival = has_waited ? latest_requests_[carrier.node] : step);
    if (carrier.what == OccurrenceKind::persisted && copy.first_write == nullptr) {
      copy.first_write = &carrier;
      show(step);
    }
    if (carrier.number < answer_.number) copy.last_carrier = &carrier;
  }

  void find_acknowledgement() {
    const TraceRecord* ack = first_after(log_.all().front(), [&](const TraceRecord& each) {
      return each.what == OccurrenceKind::sent && each.name == Answer::name &&
             each.request == update_.request && each.response.outcome == Outcome::ok;
    });
    const TraceRecord* step = ack == nullptr ? nullptr : log_.start_of(ack->cause);
    if (step == nullptr || carriers_.empty()) return;
    if (step->request == update_.request) copies_.try_emplace(ack->node, Copy{step, nullptr, ack});
    std::vector<NodeId> reached, written;
    for (const auto& [node, copy] : copies_) {
      if (copy.arrival->number < ack->number) reached.push_back(node);
      if (copy.first_write != nullptr && copy.first_write->number < ack->number)
        written.push_back(node);
    }
    if (reached.empty()) reached = {ack->node};
    show(step);
    trail_.acknowledgement = ack->event;
    add_statement(*ack, Statement::UpdateAcknowledged{
                            .trigger = step, .reached = reached, .written_by = written});
  }

  // The update never reached the server that answered.
  void explain_absence() {
    if (const auto asked = latest_requests_.find(reader_);
        asked != latest_requests_.end() && !names_.is_client(asked->second->peer)) {
      const TraceRecord& arrival = *asked->second;
      show(&arrival);
      return add_statement(arrival, Statement::UpdateIgnored{});
    }
    const TraceRecord* sent = nullptr;
    for (const std::uint64_t number : carriers_) {
      const TraceRecord& each = log_[number];
      if (each.what == OccurrenceKind::sent && each.peer == reader_ && !names_.is_client(each.node))
        sent = &each;
    }
    if (sent == nullptr) return add_statement(answer_, Statement::UpdateNeverSent{});
    const TraceRecord* drop = first_after(*sent, [&](const TraceRecord& each) {
      return each.what == OccurrenceKind::dropped && each.message == sent->message;
    });
    add_statement(*sent, Statement::UpdateUndelivered{drop});
  }

  // The server that answered has had the update.
  void explain_loss() {
    const Copy& copy = copies_[reader_];
    if (copy.last_carrier == nullptr) return;
    const TraceRecord* crash = first_after(*copy.last_carrier, [&](const TraceRecord& each) {
      return each.what == OccurrenceKind::crashed && each.node == reader_;
    });
    const TraceRecord* gone_after = nullptr;
    if (!carriers_.contains(answer_.number)) {
      trail_.crash = crash;
      gone_after = crash == nullptr ? copy.last_carrier : crash;
    }
    add_statement(*copy.arrival,
                  Statement::UpdateReceived{
                      .reader = reader_, .write = copy.first_write, .gone_after = gone_after});
  }

  // Finds the last message from another server that caused a state transition of the reader. If
  // there is none, such a message that triggered the answer takes its place.
  void find_last_contact() {
    const TraceRecord* contact = nullptr;
    for (const TraceRecord& each : log_.all()) {
      if (each.event > answer_.cause) break;
      if (each.what != OccurrenceKind::received || each.node != reader_ || each.peer == reader_ ||
          names_.is_client(each.peer))
        continue;
      const bool answers = each.event == answer_.cause && contact == nullptr;
      if (answers || state_change(each.state, each.state_after, names_).is_turn) contact = &each;
    }
    const TraceRecord* sent = contact == nullptr ? nullptr : log_.sending(contact->message);
    const TraceRecord* step = sent == nullptr ? nullptr : log_.start_of(sent->cause);
    if (step == nullptr) return;
    show(step);
    show(contact);
    const auto copy = copies_.find(sent->node);
    const bool had_update = copy != copies_.end() && copy->second.arrival->number <= step->number;
    add_statement(*contact,
                  Statement::LastContact{
                      .sending = sent, .sender_trigger = step, .sender_had_update = had_update});
  }

  // Returns the first wanted record between `start` and the answer, or null.
  const TraceRecord* first_after(const TraceRecord& start, const auto& is_wanted) const {
    for (std::uint64_t i = start.number + 1; i < answer_.number; ++i) {
      if (is_wanted(log_[i])) return &log_[i];
    }
    return nullptr;
  }
  void show(const TraceRecord* step) { trail_.steps.push_back(step); }
  void add_statement(const TraceRecord& record, Statement::Content content) {
    trail_.statements.push_back({&record, std::move(content)});
  }

  const EventLog& log_;
  Names names_;
  const Invoked& update_;
  const TraceRecord& answer_;
  NodeId reader_;  // This server gave the wrong answer.
  std::set<std::uint64_t> carriers_;
  std::map<NodeId, const TraceRecord*> latest_requests_;
  std::map<NodeId, Copy> copies_;
  bool has_crash_statement_ = false;
  Trail trail_;
};

}  // namespace

Trail follow_update(const Scenario& scenario, const EventLog& log, RequestId update,
                    const TraceRecord& answer) {
  for (const TraceRecord& logged : log.all()) {
    const Invoked* begun = logged.fact ? logged.fact->get_if<Invoked>() : nullptr;
    if (begun != nullptr && begun->request == update && begun->value > 0 &&
        scenario.dialect() == nullptr)
      return UpdateTrail(scenario, log, *begun, answer).follow();
  }
  return {};
}

std::map<std::uint64_t, Relevance> rank_causal_past(const EventLog& log,
                                                    const std::vector<EventId>& steps,
                                                    const Names& names) {
  // The search parses two states for each step. The limit bounds that work in a long run, at the
  // price of missing older transitions.
  constexpr std::size_t max_candidates = 2000;
  std::map<std::uint64_t, Relevance> candidates;
  std::set<EventId> needed(steps.begin(), steps.end());
  std::map<std::pair<NodeId, std::string>, std::uint64_t> arrivals;
  // The search runs backwards. Once a step of a node is needed, all its earlier steps may have
  // influenced it, and so may the steps that sent their messages.
  std::set<NodeId> involved;
  for (auto each = log.all().rbegin();
       each != log.all().rend() && candidates.size() < max_candidates; ++each) {
    if (!begins_step(*each) || names.is_client(each->node)) continue;
    if (needed.contains(each->event)) involved.insert(each->node);
    if (!involved.contains(each->node)) continue;
    if (const TraceRecord* sent = log.sending(each->message)) needed.insert(sent->cause);
    const StateChange change = state_change(each->state, each->state_after, names);
    // A repeated message that changes nothing is told only at its first arrival.
    if (change.text.empty() && each->message != 0) {
      const auto [later, is_new] =
          arrivals.try_emplace({each->node, each->name + each->json}, each->number);
      if (!is_new) candidates.erase(std::exchange(later->second, each->number));
    }
    if (change.is_turn) {
      candidates[each->number] = Relevance::state_transition;
    } else if (log.written_by(each->event) != nullptr) {
      candidates[each->number] = Relevance::writing_step;
    } else if (!change.text.empty()) {
      candidates[each->number] = Relevance::counting_step;
    }
  }
  return candidates;
}

}  // namespace ballast
