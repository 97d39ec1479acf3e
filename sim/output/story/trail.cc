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

// Returns the log positions of the messages and disk records that hold the update's value.
// To find them without knowing their encoding, a rerun writes another value, say 5 for 4.
// Whatever differs between the two logs holds the value. Returns nothing if the value changes the
// course of the run.
std::set<std::uint64_t> find_records_with_value(const Invoked& update, Scenario scenario,
                                                const EventLog& log, const TraceRecord& last) {
  // A value of as many digits leaves all sizes as they are.
  const std::int64_t other_value = update.value % 10 == 9 ? update.value - 1 : update.value + 1;
  scenario.workload->substitution = {update.key, update.value, other_value};
  scenario.check.linearizable.reset();
  scenario.until = last.at - Time{} + Duration{1};
  const std::unique_ptr<ProgramLog> discarded_output = programs().listen(scenario);
  EventLog rerun_log(scenario);
  run(scenario, {.recorder = &rerun_log});
  if (rerun_log.all().front().number > log.all().front().number ||
      rerun_log.all().back().number < last.number)
    return {};
  std::set<std::uint64_t> found;
  for (std::uint64_t i = log.all().front().number; i <= last.number; ++i) {
    if (rerun_log[i].what != log[i].what || rerun_log[i].node != log[i].node ||
        rerun_log[i].at != log[i].at)
      return {};
    if (rerun_log[i].json != log[i].json) found.insert(i);
  }
  return found;
}

// Follows one update through the servers, to explain why a later answer does not reflect it.
class UpdateTracer {
 public:
  UpdateTracer(const Scenario& scenario, const EventLog& log, const Invoked& update,
               const TraceRecord& answer)
      : log_(log),
        names_(scenario),
        update_(update),
        wrong_answer_(answer),
        answering_server_(answer.node),
        records_with_value_(find_records_with_value(update, scenario, log, answer)) {}

  Trail follow() {
    trail_.update = &update_;
    for (const std::uint64_t number : records_with_value_) add_evidence(log_[number]);
    find_acknowledgement();
    if (evidence_by_server_.empty()) return {};
    evidence_by_server_.contains(answering_server_) ? explain_lost_update()
                                                    : explain_undelivered_update();
    find_last_peer_message();
    return std::move(trail_);
  }

 private:
  // The signs that a server had the update.
  struct UpdateEvidence {
    const TraceRecord* arrival = nullptr;
    const TraceRecord* first_write = nullptr;
    const TraceRecord* last_record_with_value = nullptr;
  };

  // A request alone is no evidence, because the server may turn it away.
  void add_evidence(const TraceRecord& record) {
    if (record.name == Request::name && begins_step(record))
      latest_requests_[record.node] = &record;
    if (names_.is_client(record.node) || (record.name == Request::name)) return;
    if (record.what == OccurrenceKind::dropped) return;
    if (record.what == OccurrenceKind::crashed) {
      if (std::exchange(has_crash_statement_, true)) return;
      return add_statement(record, Statement::UpdateNotDurable{});
    }
    const TraceRecord* step = begins_step(record) ? &record : log_.start_of(record.cause);
    if (step == nullptr) return;
    UpdateEvidence& evidence = evidence_by_server_[record.node];
    // A server may queue a request and act on it in a later step. The update still arrived with
    // the request.
    const bool was_queued =
        !records_with_value_.contains(step->number) && latest_requests_.contains(record.node);
    if (evidence.arrival == nullptr)
      add_to_timeline(evidence.arrival = was_queued ? latest_requests_[record.node] : step);
    if (record.what == OccurrenceKind::persisted && evidence.first_write == nullptr) {
      evidence.first_write = &record;
      add_to_timeline(step);
    }
    if (record.number < wrong_answer_.number) evidence.last_record_with_value = &record;
  }

  void find_acknowledgement() {
    const TraceRecord* ack = first_after(log_.all().front(), [&](const TraceRecord& each) {
      return each.what == OccurrenceKind::sent && each.name == Answer::name &&
             each.request == update_.request && each.response.outcome == Outcome::ok;
    });
    const TraceRecord* step = ack == nullptr ? nullptr : log_.start_of(ack->cause);
    if (step == nullptr || records_with_value_.empty()) return;
    if (step->request == update_.request)
      evidence_by_server_.try_emplace(ack->node, UpdateEvidence{step, nullptr, ack});
    std::vector<NodeId> reached, written;
    for (const auto& [node, evidence] : evidence_by_server_) {
      if (evidence.arrival->number < ack->number) reached.push_back(node);
      if (evidence.first_write != nullptr && evidence.first_write->number < ack->number)
        written.push_back(node);
    }
    if (reached.empty()) reached = {ack->node};
    add_to_timeline(step);
    trail_.acknowledgement = ack->event;
    add_statement(*ack, Statement::UpdateAcknowledged{
                            .trigger = step, .reached = reached, .written_by = written});
  }

  // The update never reached the server that answered.
  void explain_undelivered_update() {
    if (const auto asked = latest_requests_.find(answering_server_);
        asked != latest_requests_.end() && !names_.is_client(asked->second->peer)) {
      const TraceRecord& arrival = *asked->second;
      add_to_timeline(&arrival);
      return add_statement(arrival, Statement::UpdateIgnored{});
    }
    const TraceRecord* sent = nullptr;
    for (const std::uint64_t number : records_with_value_) {
      const TraceRecord& each = log_[number];
      if (each.what == OccurrenceKind::sent && each.peer == answering_server_ &&
          !names_.is_client(each.node))
        sent = &each;
    }
    if (sent == nullptr) return add_statement(wrong_answer_, Statement::UpdateNeverSent{});
    const TraceRecord* drop = first_after(*sent, [&](const TraceRecord& each) {
      return each.what == OccurrenceKind::dropped && each.message == sent->message;
    });
    add_statement(*sent, Statement::UpdateUndelivered{drop});
  }

  // The server that answered has had the update.
  void explain_lost_update() {
    const UpdateEvidence& evidence = evidence_by_server_[answering_server_];
    if (evidence.last_record_with_value == nullptr) return;
    const TraceRecord* crash =
        first_after(*evidence.last_record_with_value, [&](const TraceRecord& each) {
          return each.what == OccurrenceKind::crashed && each.node == answering_server_;
        });
    const TraceRecord* gone_after = nullptr;
    if (!records_with_value_.contains(wrong_answer_.number)) {
      trail_.crash = crash;
      gone_after = crash == nullptr ? evidence.last_record_with_value : crash;
    }
    add_statement(*evidence.arrival, Statement::UpdateReceived{.reader = answering_server_,
                                                               .write = evidence.first_write,
                                                               .gone_after = gone_after});
  }

  // Finds the last message from another server that caused a state transition of the reader. If
  // there is none, such a message that triggered the answer takes its place.
  void find_last_peer_message() {
    const TraceRecord* peer_message = nullptr;
    for (const TraceRecord& each : log_.all()) {
      if (each.event > wrong_answer_.cause) break;
      if (each.what != OccurrenceKind::received || each.node != answering_server_ ||
          each.peer == answering_server_ || names_.is_client(each.peer))
        continue;
      const bool triggered_answer = each.event == wrong_answer_.cause && peer_message == nullptr;
      if (triggered_answer || state_change(each.state, each.state_after, names_).is_turn)
        peer_message = &each;
    }
    const TraceRecord* sent =
        peer_message == nullptr ? nullptr : log_.sending(peer_message->message);
    const TraceRecord* step = sent == nullptr ? nullptr : log_.start_of(sent->cause);
    if (step == nullptr) return;
    add_to_timeline(step);
    add_to_timeline(peer_message);
    const auto evidence = evidence_by_server_.find(sent->node);
    const bool had_update =
        evidence != evidence_by_server_.end() && evidence->second.arrival->number <= step->number;
    add_statement(*peer_message,
                  Statement::LastPeerMessage{
                      .sending = sent, .sender_trigger = step, .sender_had_update = had_update});
  }

  // Returns the first wanted record between `start` and the answer, or null.
  const TraceRecord* first_after(const TraceRecord& start, const auto& is_wanted) const {
    for (std::uint64_t i = start.number + 1; i < wrong_answer_.number; ++i) {
      if (is_wanted(log_[i])) return &log_[i];
    }
    return nullptr;
  }
  void add_to_timeline(const TraceRecord* step) { trail_.steps.push_back(step); }
  void add_statement(const TraceRecord& record, Statement::Content content) {
    trail_.statements.push_back({&record, std::move(content)});
  }

  const EventLog& log_;
  Names names_;
  const Invoked& update_;
  const TraceRecord& wrong_answer_;
  NodeId answering_server_;
  std::set<std::uint64_t> records_with_value_;
  std::map<NodeId, const TraceRecord*> latest_requests_;
  std::map<NodeId, UpdateEvidence> evidence_by_server_;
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
      return UpdateTracer(scenario, log, *begun, answer).follow();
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
  std::set<EventId> causal_steps(steps.begin(), steps.end());
  std::map<std::pair<NodeId, std::string>, std::uint64_t> arrivals;
  // The search runs backwards. Once a step of a node is needed, all its earlier steps may have
  // influenced it, and so may the steps that sent their messages.
  std::set<NodeId> involved;
  for (auto each = log.all().rbegin();
       each != log.all().rend() && candidates.size() < max_candidates; ++each) {
    if (!begins_step(*each) || names.is_client(each->node)) continue;
    if (causal_steps.contains(each->event)) involved.insert(each->node);
    if (!involved.contains(each->node)) continue;
    if (const TraceRecord* sent = log.sending(each->message)) causal_steps.insert(sent->cause);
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
