#include "sim/output/story/trail.h"

#include <algorithm>
#include <set>

#include "sim/base/text.h"
#include "sim/output/text/json_text.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

bool begins_step(const TraceRecord& logged) {
  return logged.what == OccurrenceKind::received || logged.what == OccurrenceKind::fired ||
         logged.what == OccurrenceKind::booted;
}

// Returns the positions of the messages and records that change with the value of the update. This
// needs no knowledge of their encoding. Returns nothing if the value changes the course of the run.
std::set<std::uint64_t> carriers_of(const Invoked& update, Scenario scenario, const EventLog& log,
                                    const TraceRecord& last) {
  // A value of as many digits leaves all sizes as they are.
  const std::int64_t other = update.value % 10 == 9 ? update.value - 1 : update.value + 1;
  scenario.workload->substitution = {update.key, update.value, other};
  scenario.check.linearizable.reset();
  scenario.until = last.at - Time{} + Duration{1};
  const std::unique_ptr<ProgramLog> dropped = programs().listen(scenario);
  EventLog twin(scenario);
  run(scenario, {&twin});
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
        it_(formatted("{} {}",
                      update.operation == Operation::cas ? "the cas to" : name_of(update.operation),
                      update.value)),
        carriers_(carriers_of(update, scenario, log, answer)) {}

  Trail tell() {
    for (const std::uint64_t number : carriers_) note(log_[number]);
    tell_acknowledgement();
    if (copies_.empty()) return {};
    copies_.contains(reader_) ? tell_loss() : tell_absence();
    tell_last_contact();
    return std::move(trail_);
  }

 private:
  // The signs that a server had the update.
  struct Copy {
    const TraceRecord* arrival = nullptr;
    const TraceRecord* record = nullptr;  // the first
    const TraceRecord* last = nullptr;
  };

  // A request alone is no copy, because the server may turn it away.
  void note(const TraceRecord& carrier) {
    if (carrier.name == Request::name && begins_step(carrier)) requests_[carrier.node] = &carrier;
    if (names_.is_client(carrier.node) || (carrier.name == Request::name)) return;
    if (carrier.what == OccurrenceKind::dropped) return;
    if (carrier.what == OccurrenceKind::crashed) {
      if (std::exchange(has_told_crash_, true)) return;
      return say(carrier, {"{} crashed at {}, before its record of {} was durable.", carrier.node,
                           carrier.at, it_});
    }
    const TraceRecord* step = begins_step(carrier) ? &carrier : log_.start_of(carrier.cause);
    if (step == nullptr) return;
    Copy& copy = copies_[carrier.node];
    const bool has_waited = !carriers_.contains(step->number) && requests_.contains(carrier.node);
    if (copy.arrival == nullptr) show(copy.arrival = has_waited ? requests_[carrier.node] : step);
    if (carrier.what == OccurrenceKind::persisted && copy.record == nullptr) {
      copy.record = &carrier;
      show(step);
    }
    if (carrier.number < answer_.number) copy.last = &carrier;
  }

  void tell_acknowledgement() {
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
      if (copy.record != nullptr && copy.record->number < ack->number) written.push_back(node);
    }
    if (reached.empty()) reached = {ack->node};
    show(step);
    trail_.acknowledged = ack->event;
    const std::string state = state_text(ack->state, names_);
    say(*ack,
        {"{} acknowledged {} at {} {}{}. By then it had reached {}{}, and {} had a record of it.",
         ack->node, it_, ack->at, trigger_text(*step, names_),
         state.empty() ? "" : ", with " + state, reached.size() == 1 ? "only " : "", reached,
         written.empty() ? Sentence("nobody") : Sentence("{}", written)});
  }

  // The update never reached the server that answered.
  void tell_absence() {
    if (const auto asked = requests_.find(reader_);
        asked != requests_.end() && !names_.is_client(asked->second->peer)) {
      const TraceRecord& arrival = *asked->second;
      show(&arrival);
      return say(arrival, {"{} received {} from {} at {}, but wrote no record of it.", reader_, it_,
                           arrival.peer, arrival.at});
    }
    const TraceRecord* sent = nullptr;
    for (const std::uint64_t number : carriers_) {
      const TraceRecord& each = log_[number];
      if (each.what == OccurrenceKind::sent && each.peer == reader_ && !names_.is_client(each.node))
        sent = &each;
    }
    if (sent == nullptr)
      return say(answer_, {"No server had sent {} to {} when it answered.", it_, reader_});
    const TraceRecord* drop = first_after(*sent, [&](const TraceRecord& each) {
      return each.what == OccurrenceKind::dropped && each.message == sent->message;
    });
    say(*sent,
        {"{} sent {} to {} at {} in {}, which {}.", sent->node, it_, reader_, sent->at, sent->name,
         drop != nullptr ? Sentence("was dropped ({}); {} never got it", drop->reason, reader_)
                         : Sentence("was still on its way when {} answered", reader_)});
  }

  // The server that answered has had the update.
  void tell_loss() {
    const Copy& copy = copies_[reader_];
    if (copy.last == nullptr) return;
    const TraceRecord* crash = first_after(*copy.last, [&](const TraceRecord& each) {
      return each.what == OccurrenceKind::crashed && each.node == reader_;
    });
    Sentence text("{} got {} at {} {}", reader_, it_, copy.arrival->at,
                  trigger_text(*copy.arrival, names_));
    text += copy.record == nullptr
                ? std::string(", and never wrote it to disk.")
                : ", and at " + to_brief_text(copy.record->at) + " wrote " +
                      records_text(copy.record->json, names_, Detail::full) + ".";
    if (!carriers_.contains(answer_.number)) {
      trail_.crash = crash;
      text += Sentence(" Nothing that {} sent or wrote after {}{} holds it.", reader_,
                       crash == nullptr ? "" : "its crash at ",
                       (crash == nullptr ? copy.last : crash)->at);
    }
    say(*copy.arrival, text);
  }

  // Tells on whose word the server that answered has taken its role, or else has answered.
  void tell_last_contact() {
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
    const bool had_it = copy != copies_.end() && copy->second.arrival->number <= step->number;
    const std::string change = state_change(contact->state, contact->state_after, names_).text;
    say(*contact,
        {"{} acted at {} {}{}. {} had sent that at {} {}, {} {}.", reader_, contact->at,
         trigger_text(*contact, names_), change.empty() ? "" : ": " + change, sent->node, sent->at,
         trigger_text(*step, names_), had_it ? "after it got" : "without having got", it_});
  }

  // Searches up to the answer.
  const TraceRecord* first_after(const TraceRecord& start, const auto& is_wanted) const {
    for (std::uint64_t i = start.number + 1; i < answer_.number; ++i) {
      if (is_wanted(log_[i])) return &log_[i];
    }
    return nullptr;
  }
  void show(const TraceRecord* step) { trail_.steps.push_back(step); }
  void say(const TraceRecord& place, const Sentence& sentence) {
    trail_.sentences.push_back({names_.brief(sentence), place.at, place.event});
  }

  const EventLog& log_;
  Names names_;
  const Invoked& update_;
  const TraceRecord& answer_;
  NodeId reader_;
  std::string it_;  // "write 4"
  std::set<std::uint64_t> carriers_;
  std::map<NodeId, const TraceRecord*> requests_;  // the latest arrival so far
  std::map<NodeId, Copy> copies_;
  bool has_told_crash_ = false;
  Trail trail_;
};

}  // namespace

Trail follow_update(const Scenario& scenario, const EventLog& log, RequestId update,
                    const TraceRecord& answer) {
  for (const TraceRecord& logged : log.all()) {
    const Invoked* begun = logged.fact ? logged.fact->get_if<Invoked>() : nullptr;
    if (begun != nullptr && begun->request == update && begun->value > 0 &&
        scenario.dialect() == nullptr)
      return UpdateTrail(scenario, log, *begun, answer).tell();
  }
  return {};
}

std::map<std::uint64_t, Relevance> weigh_past(const EventLog& log,
                                              const std::vector<EventId>& steps,
                                              const Names& names) {
  constexpr std::size_t enough = 2000;
  std::map<std::uint64_t, Relevance> candidates;
  std::set<EventId> needed(steps.begin(), steps.end());
  std::map<std::pair<NodeId, std::string>, std::uint64_t> arrivals;
  std::set<NodeId> involved;  // have a later step that is needed
  for (auto each = log.all().rbegin(); each != log.all().rend() && candidates.size() < enough;
       ++each) {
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

std::string trigger_text(const TraceRecord& start, const Names& names) {
  if (start.what == OccurrenceKind::booted) return "when it started";
  if (start.name == synced_message) return "on returning from fsync";
  if (start.what == OccurrenceKind::received)
    return formatted("on receiving {} from {}", message_text(start.name, start.json, names),
                     names.of(start.peer));
  return start.name == sleep_timer ? "when it woke from a sleep"
                                   : formatted("when its timer \"{}\" fired", start.name);
}

std::string effects_text(const TraceRecord& start, const EventLog& log, const Names& names) {
  std::vector<std::string> parts{state_change(start.state, start.state_after, names).text};
  if (const TraceRecord* records = log.written_by(start.event))
    parts.push_back("wrote " + records_text(records->json, names, Detail::full));
  // A reply shows how the node has taken the message. Other messages have rows of their own.
  for (std::uint64_t i = start.number; i <= log.all().back().number; ++i) {
    const TraceRecord& each = log[i];
    if (each.what != OccurrenceKind::sent || each.cause != start.event) continue;
    if (each.peer == each.node || (each.peer != start.peer && !names.is_client(each.peer)))
      continue;
    parts.push_back("sent " + message_text(each.name, each.json, names) +
                    (each.request ? "" : " back"));
    if (parts.size() > 4) break;
  }
  const std::string text = joined(parts, "; ");
  return text.empty() ? text : "; " + text;
}

}  // namespace ballast
