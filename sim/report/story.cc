#include "sim/report/story.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "sim/base/sort.h"
#include "sim/check/checks.h"
#include "sim/foreign/maelstrom/judge.h"
#include "sim/report/json_text.h"
#include "sim/report/stall_story.h"
#include "sim/report/subjects.h"

namespace ballast {
namespace {

constexpr int most_hops = 3;
constexpr std::size_t most_losses = 4;
constexpr std::size_t most_before = 3;
constexpr std::size_t most_states = 9;
constexpr std::size_t most_faults = 10;
constexpr std::size_t longest_state = 220;
constexpr std::size_t longest_final_state = 600;
constexpr int clash = 100;  // the weight of a row that cannot be left out

struct Property {
  std::string_view summary;
  std::string_view source;
  std::optional<FactSet> facts = {};  // that it depends on; none means any
};

Property property_of(const Scenario& scenario, std::string_view name) {
  if (const CheckInfo* info = find_check(name)) {
    return {info->summary, info->source, facts_of(*info, scenario.node_groups())};
  }
  if (name == Linearizable::name) return {Linearizable::doc, ""};
  if (name == maelstrom::property) return {maelstrom::property_summary, ""};
  if (name == Progress::name) return {Progress::doc, ""};
  if (name == Liveness::name) return {Liveness::doc, ""};
  if (name == Availability::name) return {Availability::doc, ""};
  if (name == StableLeader::name) return {StableLeader::doc, ""};
  if (name == Recovery::name) return {Recovery::doc, ""};
  return {"The algorithm's own assertions hold.", "ensure() in its code"};
}

StoryLine line_at(const LoggedEvent& moment, std::string text) {
  return {std::move(text), moment.at, moment.event};
}

// Selects the logged events that belong to the story of one violation.
class Telling {
 public:
  Telling(const Scenario& scenario, const EventLog& moments, const RunOutcome& outcome)
      : scenario_(scenario),
        names_(scenario),
        moments_(moments),
        outcome_(outcome),
        violation_(outcome.violations.front()),
        property_(property_of(scenario, violation_.property)) {}

  Story tell() {
    Story story;
    story.property = violation_.property;
    story.summary = property_.summary;
    story.source = property_.source;
    story.sentence = names_.brief(violation_.sentence);
    story.at = violation_.at;
    if (!violation_.witnesses.empty()) story.event = violation_.event;
    subjects_.add(violation_.sentence.subjects());
    if (violation_.node) subjects_.nodes.insert(violation_.node);
    find_witnesses();
    if (!subjects_.entries.empty()) story.entry = *subjects_.entries.begin();
    for (const Violation& objection : moments_.objections()) {
      if (objection.property == violation_.property || objection.event > violation_.event) continue;
      if (story.before.size() == most_before) break;
      story.before.push_back({objection.property + " at " + to_brief_text(objection.at) + ": " +
                                  names_.brief(objection.sentence),
                              objection.at, objection.event, objection.property,
                              std::string(property_of(scenario_, objection.property).summary)});
      subjects_.add(objection.sentence.subjects());
      for (const EventId event : objection.witnesses) involve(event);
    }
    for (const LoggedEvent* witness : witnesses_) {
      story.causes.push_back(line_at(*witness, cause_of(*witness)));
    }
    if (outcome_.stall) {
      add_stall(story);
    } else {
      tell_answer(story);
      weigh_facts();
    }
    weigh_node_faults(story);
    for (const NodeId node : subjects_.nodes) {
      if (story.states.size() == most_states || names_.is_client(node)) continue;
      if (moments_.state(node).empty()) continue;
      const std::string state = state_in_words(moments_.state(node), names_, longest_final_state);
      if (!state.empty()) story.states.push_back(names_.of(node) + ": " + state);
    }
    choose(story);
    return story;
  }

 private:
  // Finds the facts in the witness events that the property depends on. Among several in one event,
  // it prefers those about the violation's subjects. An unrelated fact at which the violation
  // merely came to light is not a witness.
  void find_witnesses() {
    const Subjects named = subjects_;
    for (const EventId event : violation_.witnesses) {
      const LoggedEvent* last = nullptr;
      std::vector<const LoggedEvent*> fitting;
      for (const LoggedEvent* moment : moments_.of(event)) {
        if (moment->what == Sight::broke_rule) fitting.push_back(moment);
        if (!moment->fact) continue;
        if (property_.facts && !property_.facts->contains(moment->fact->kind())) continue;
        last = moment;
        if (named.concern(*moment->fact)) fitting.push_back(moment);
      }
      const bool bystander = event == violation_.witnesses.back() && !witnesses_.empty();
      if (fitting.empty() && last != nullptr && !bystander) fitting.push_back(last);
      for (const LoggedEvent* moment : fitting) {
        if (moment->fact) subjects_.add_witness(*moment->fact);
        if (!named.entries.empty()) subjects_.entries = named.entries;
        subjects_.nodes.insert(moment->node);
        keep(moment, clash);
      }
      if (!fitting.empty()) witnesses_.push_back(fitting.back());
    }
  }

  // A stall has no clashing facts, and involves every server.
  void add_stall(Story& story) {
    const StallStory stall = tell_stall(*outcome_.stall, violation_.at, moments_, names_);
    story.causes = stall.sentences;
    if (violation_.at == outcome_.ended) story.event = violation_.event;
    for (const StallStory::Row& row : stall.rows) {
      keep(row.event, row.weight);
      if (row.repeats > 0) repeats_[row.event->number] = row.repeats;
    }
    for (NodeId node{1}; !names_.is_client(node); ++node.value) subjects_.nodes.insert(node);
  }

  void involve(EventId event) {
    for (const LoggedEvent* moment : moments_.of(event)) {
      if (moment->fact && subjects_.concern(*moment->fact)) keep(moment, 85);
    }
  }

  // "n4 was elected leader of term 7 at 1.203 s, on receiving VoteReply (...) from n3, which n3 had
  // sent at 1.199 s on receiving RequestVote (...) from n4, which ..."
  std::string cause_of(const LoggedEvent& witness) {
    std::string text = names_.of(witness.node) + " " + deed(witness) + " at " +
                       to_brief_text(witness.at) + " (event " + with_commas(witness.event.value) +
                       ")";
    EventId step = witness.cause;
    for (int hop = 0; hop < most_hops; ++hop) {
      const LoggedEvent* start = moments_.start_of(step);
      if (start == nullptr) break;
      keep(start, 90 - hop);
      if (hop == 0) with_state_.insert(start->number);
      if (start->what == Sight::fired)
        return text + " when its timer \"" + start->name + "\" fired.";
      if (start->what == Sight::booted) return text + " when it started.";
      text += std::string(hop == 0 ? "," : "") + " on receiving " +
              message_in_words(start->name, start->json, names_) + " from " +
              names_.of(start->peer);
      const LoggedEvent* sending = moments_.sending(start->message);
      if (sending == nullptr || hop + 1 == most_hops) break;
      text += ", which " + names_.of(start->peer) + " had sent at " + to_brief_text(sending->at);
      step = sending->cause;
    }
    return text + ".";
  }

  // For an answer that is not linearizable, tells which node gave it and what the leader knew then.
  void tell_answer(Story& story) {
    if (!violation_.witnesses.empty() || !names_.is_client(violation_.node)) return;
    const LoggedEvent* end = moments_.returned(violation_.node, violation_.at);
    const LoggedEvent* arrival = end == nullptr ? nullptr : moments_.start_of(end->cause);
    if (arrival == nullptr || arrival->what != Sight::received) return;
    keep(end, clash);
    keep(arrival, 90);
    subjects_.nodes.insert(arrival->peer);
    const LoggedEvent* answer = moments_.sending(arrival->message);
    if (answer == nullptr) return;
    const RequestId request = end->fact->get<Returned>().request;
    story.causes.push_back(line_at(
        *answer, names_.of(answer->node) + " answered " + names_.of(Sentence("{}", request)) +
                     " at " + to_brief_text(answer->at) + shown(answer->state) + "."));
    const LoggedEvent* elected = moments_.leader_at(*answer);
    if (elected == nullptr) return;
    const std::string term = std::to_string(elected->fact->get<Elected>().term.value);
    if (elected->node == answer->node) {
      story.causes.push_back(line_at(*elected, names_.of(answer->node) +
                                                   " was the leader then, elected in term " + term +
                                                   " at " + to_brief_text(elected->at) + "."));
      return;
    }
    keep(elected, 90);
    subjects_.nodes.insert(elected->node);
    const LoggedEvent* known = moments_.shown_before(*answer, elected->node);
    story.causes.push_back(
        line_at(*elected, "The leader then was " + names_.of(elected->node) + ", elected in term " +
                              term + " at " + to_brief_text(elected->at) +
                              (known == nullptr ? std::string() : shown(known->state)) + "."));
  }
  std::string shown(const std::string& state) const {
    const std::string words = state_in_words(state, names_, longest_state);
    return words.empty() ? words : ", with " + words;
  }

  std::string deed(const LoggedEvent& moment) const {
    return moment.fact ? names_.words(*moment.fact) : "broke its rule \"" + moment.name + "\"";
  }

  void keep(const LoggedEvent* moment, int weight) {
    int& known = weights_[moment->number];
    known = std::max(known, weight);
  }

  // Gives weight to the facts that share a subject with the violation.
  void weigh_facts() {
    std::map<NodeId, std::uint64_t> last_index;
    std::map<NodeId, std::uint64_t> committed;
    std::map<NodeId, std::uint64_t> snapshots;
    for (const LoggedEvent& moment : moments_.all()) {
      if (moment.at > violation_.at) break;  // a history is judged when the run is over
      if (moment.what == Sight::crashed) committed[moment.node] = 0;
      if (!moment.fact) continue;
      const bool involved = subjects_.nodes.contains(moment.node);
      bool concerns = subjects_.concern(*moment.fact);
      if (const auto* appended = moment.fact->get_if<Appended>()) {
        last_index[moment.node] = appended->index.value;
        // The preceding entry shows which log an entry continues.
        if (involved && !concerns && subjects_.entries.contains(appended->index.value + 1)) {
          keep(&moment, 55);
        }
      } else if (const auto* truncated = moment.fact->get_if<Truncated>()) {
        concerns = crosses(truncated->last_kept.value, last_index[moment.node]);
        last_index[moment.node] = truncated->last_kept.value;
      } else if (const auto* taken = moment.fact->get_if<SnapshotTaken>()) {
        concerns = crosses(snapshots[moment.node], taken->index.value);
        snapshots[moment.node] = taken->index.value;
      } else if (const auto* now = moment.fact->get_if<Committed>()) {
        concerns = crosses(committed[moment.node], now->index.value);
        committed[moment.node] = now->index.value;
      }
      // Returned does not name the key, so it is matched by its request.
      if (const auto* begun = moment.fact->get_if<Invoked>(); begun != nullptr && concerns) {
        subjects_.add(begun->request);
      }
      if (is_named_operation(moment)) keep(&moment, 95);
      if (!concerns || stated_at_first_boot(moment)) continue;
      keep(&moment, involved ? 70 : 50);
      // The message that caused a truncation usually explains it.
      const LoggedEvent* start = moments_.start_of(moment.cause);
      if (involved && start != nullptr && moment.fact->is<Truncated>()) {
        keep(start, 60);
      }
      if (start != nullptr && (moment.fact->kind().is_vote || moment.fact->is<Truncated>())) {
        with_state_.insert(start->number);
      }
    }
  }

  // Whether this event begins or ends an operation that the violation names. A few operations
  // explain a wrong answer, while its register may have thousands.
  bool is_named_operation(const LoggedEvent& moment) const {
    if (!violation_.witnesses.empty()) return false;
    if (const auto* begun = moment.fact->get_if<Invoked>()) {
      return violation_.sentence.mentions(begun->request);
    }
    const auto* ended = moment.fact->get_if<Returned>();
    return ended != nullptr && violation_.sentence.mentions(ended->request);
  }

  // Facts of the first boot only describe the setup, such as a balancer's weights.
  bool stated_at_first_boot(const LoggedEvent& moment) const {
    const LoggedEvent* start = moments_.start_of(moment.cause);
    return start != nullptr && start->what == Sight::booted && start->life == Life{1};
  }

  // Whether an entry that the story is about lies above `low` and not above `high`.
  bool crosses(std::uint64_t low, std::uint64_t high) const {
    const auto next = subjects_.entries.upper_bound(low);
    return next != subjects_.entries.end() && *next <= high;
  }

  // Gives weight to the crashes, pauses and disk faults of the nodes involved.
  void weigh_node_faults(Story& story) {
    begin_ = weights_.empty() ? violation_.at : moments_[weights_.begin()->first].at;
    for (const LoggedEvent& moment : moments_.all()) {
      if (moment.at < begin_ || moment.at > violation_.at || !subjects_.nodes.contains(moment.node))
        continue;
      const bool reboot = moment.what == Sight::booted && moment.life > Life{1};
      const bool is_fault = moment.what == Sight::crashed || moment.what == Sight::paused ||
                            moment.what == Sight::damaged || moment.what == Sight::refused;
      if (!is_fault && !reboot) continue;
      keep(&moment, 80);
      if (story.losses.size() >= most_losses) continue;
      if (moment.what == Sight::crashed) story.losses.push_back(line_at(moment, loss(moment)));
      if (reboot) {
        const std::string state = state_in_words(moment.json, names_, longest_state);
        story.losses.push_back(line_at(moment, names_.of(moment.node) + " started again at " +
                                                   to_brief_text(moment.at) +
                                                   (state.empty() ? "" : " with ") + state + "."));
      }
    }
  }

  std::string loss(const LoggedEvent& crash) const {
    return names_.of(crash.node) + " crashed at " + to_brief_text(crash.at) + " and " +
           lost(crash) + ".";
  }
  std::string lost(const LoggedEvent& crash) const {
    if (crash.lost == 0) return "lost no record";
    return "lost " + with_commas(crash.lost) +
           (crash.lost == 1 ? " record that was" : " records that were") +
           " not durable yet: " + records_in_words(crash.json, names_);
  }
  std::string what(const LoggedEvent& moment) const {
    switch (moment.what) {
      case Sight::received:
        return received(moment);
      case Sight::fired:
        return "timer " + moment.name + " fired";
      case Sight::booted:
        return moment.life > Life{1} ? "started again" : "started";
      case Sight::stated:
      case Sight::broke_rule:
        return deed(moment);
      case Sight::crashed:
        return "crashed";
      case Sight::paused:
        return "paused";
      case Sight::damaged:
        return "its journal was damaged, unnoticed until it recovers";
      case Sight::refused:
        return "did not start";
      case Sight::persisted:
      case Sight::sent:
      case Sight::dropped:
      case Sight::flushed:
      case Sight::resumed:
      case Sight::cut:
      case Sight::healed:
      case Sight::clock_set:
      case Sight::imposed:
      case Sight::lifted:
      case Sight::corrupted:
        break;
    }
    return std::string(name_of(moment.what));
  }

  // Continues what(), and begins with its own punctuation.
  std::string detail(const LoggedEvent& moment) const {
    if (moment.what == Sight::booted) return state_after(": ", moment.json);
    if (moment.what == Sight::stated) return written(moment);
    if (moment.what == Sight::crashed) return ", " + lost(moment);
    if (moment.what == Sight::refused) return ": it found its journal unreadable";
    const bool shows_state = moment.what == Sight::received && with_state_.contains(moment.number);
    return shows_state && !moment.state.empty() ? state_after("; had ", moment.state) : "";
  }

  // Empty for a program that shows no state.
  std::string state_after(const char* opening, const std::string& state) const {
    const std::string words = state_in_words(state, names_, longest_state);
    return words.empty() ? words : opening + words;
  }

  std::string received(const LoggedEvent& moment) const {
    const LoggedEvent* sending = moments_.sending(moment.message);
    std::string text = "received " + message_in_words(moment.name, moment.json, names_) + " from " +
                       names_.of(moment.peer);
    if (sending != nullptr) text += ", sent at " + to_brief_text(sending->at);
    return text;
  }

  // Votes and promises must be written down before they are given.
  std::string written(const LoggedEvent& moment) const {
    if (!moment.fact->kind().is_vote) return {};
    const LoggedEvent* records = moments_.written_by(moment.cause);
    if (records == nullptr) return "; wrote nothing";
    return "; wrote " + records_in_words(records->json, names_);
  }

  void choose(Story& story) {
    // Among equal weights, prefer the events closest to the violation.
    std::vector<std::pair<int, std::uint64_t>> ranked;
    for (const auto& [number, weight] : weights_) ranked.emplace_back(weight, number);
    sort_with(ranked, std::greater<>());
    std::vector<StoryRow> faults = fault_rows();
    const std::size_t room = StoryTeller::most_rows - faults.size();
    if (ranked.size() > room) {
      story.left_out = ranked.size() - room;
      ranked.resize(room);
    }
    std::set<std::uint64_t> chosen;
    for (const auto& [weight, number] : ranked) chosen.insert(number);
    auto fault = faults.begin();
    for (const std::uint64_t number : chosen) {
      const LoggedEvent& moment = moments_[number];
      // A fault bears the number of the last event before it.
      for (; fault != faults.end() && fault->event < moment.event; ++fault) {
        story.rows.push_back(std::move(*fault));
      }
      story.rows.push_back({moment.at, names_.of(moment.node), what(moment), moment.event,
                            moment.cause, weights_[number] == clash,
                            std::string(moment.fact ? moment.fact->name() : name_of(moment.what)),
                            moment.fact && is_named_operation(moment), detail(moment)});
      if (repeats_.contains(number)) {
        story.rows.back().detail += " (and " + with_commas(repeats_[number]) + " more like it)";
      }
    }
  }

  // The faults that were active during the story. Crashes and pauses have rows of their own.
  std::vector<StoryRow> fault_rows() const {
    std::vector<StoryRow> rows;
    for (const FiredFault& each : outcome_.faults) {
      const Fault& fault = each.fault;
      if (!each.fired || fault.action.is<Crash>() || fault.action.is<Pause>()) {
        continue;
      }
      const Time end = fault.lasts ? saturating_add(fault.at, *fault.lasts) : Time::max();
      if (end < begin_) continue;
      std::string text = "fault: " + std::string(name_of(fault.action));
      const std::string options = options_in_words(fault.action, names_);
      if (!options.empty()) text += ", " + options;
      if (fault.lasts) text += names_.brief({", for {}", *fault.lasts});
      rows.push_back({fault.at, "", text, {fault.after_event.value_or(0)}, {}, false});
    }
    if (rows.size() > most_faults) rows.erase(rows.begin(), rows.end() - most_faults);
    return rows;
  }

  const Scenario& scenario_;
  Names names_;
  const EventLog& moments_;
  const RunOutcome& outcome_;
  const Violation& violation_;
  Property property_;
  Subjects subjects_;
  std::vector<const LoggedEvent*> witnesses_;
  std::map<std::uint64_t, int> weights_;  // by position in the log
  std::set<std::uint64_t> with_state_;    // arrivals whose meaning depends on what the node knew
  std::map<std::uint64_t, std::uint64_t> repeats_;  // see StallStory::Row
  Time begin_;
};

}  // namespace

Story StoryTeller::tell(const RunOutcome& outcome) const {
  return Telling(scenario_, moments_, outcome).tell();
}

std::optional<Story> story_of(const Scenario& scenario) {
  StoryTeller teller(scenario);
  const RunOutcome outcome = run(scenario, {&teller});
  if (outcome.violations.empty()) return std::nullopt;
  return teller.tell(outcome);
}

}  // namespace ballast
