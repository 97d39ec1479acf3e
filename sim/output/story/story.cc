#include "sim/output/story/story.h"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <set>

#include "sim/base/escape.h"
#include "sim/base/sort.h"
#include "sim/check/checks.h"
#include "sim/kernel/stream.h"
#include "sim/output/story/outages.h"
#include "sim/output/story/stall_wording.h"
#include "sim/output/story/subjects.h"
#include "sim/output/story/trail.h"
#include "sim/output/text/json_text.h"
#include "sim/run/run_check.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

// A chain of causes goes back by one step for each of these levels. A longer chain would explain
// more, but it has to fit into one sentence.
constexpr std::array relevance_by_hop{Relevance::direct_cause, Relevance::cause_one_message_back,
                                      Relevance::cause_two_messages_back};
constexpr std::size_t max_losses = 4;
constexpr std::ptrdiff_t max_quotes = 5;
constexpr std::size_t max_before = 3;
constexpr std::size_t max_states = 9;
constexpr std::size_t max_faults = 10;
constexpr std::size_t longest_state = 220;
constexpr std::size_t longest_final_state = 600;

struct Property {
  std::string_view summary;
  std::string_view source;
  std::optional<FactSet> facts = {};  // that it depends on; none means any
};

Property property_of(const Scenario& scenario, std::string_view name) {
  if (const CheckInfo* info = find_check(name)) {
    return {info->summary, info->source, facts_of(*info, scenario.node_groups())};
  }
  if (const RunCheckInfo* info = find_run_check(name)) return {info->summary, ""};
  return {"The algorithm's own assertions hold.", "ensure() in its code"};
}

std::string quote(const std::string& log_line) {
  constexpr std::size_t longest = 110;
  return log_line.size() <= longest
             ? log_line
             : utf8(log_line.substr(0, std::min(log_line.rfind(' ', longest), longest))) + " ...";
}

StoryLine line_at(const TraceRecord& logged, std::string text) {
  return {std::move(text), logged.at, logged.event};
}

// Selects the logged events that belong to the story of one violation.
class StoryDraft {
 public:
  StoryDraft(const Scenario& scenario, const EventLog& log, const RunOutcome& outcome)
      : scenario_(scenario),
        names_(scenario),
        log_(log),
        outcome_(outcome),
        violation_(outcome.violations.front()),
        property_(property_of(scenario, violation_.property)) {}

  Story tell() {
    Story story;
    story.property = violation_.property;
    story.summary = property_.summary;
    story.source = property_.source;
    story.sentence = names_.brief(violation_.sentence);
    story.explanation = outcome_.explanation;
    story.at = violation_.at;
    if (!violation_.witnesses.empty()) story.event = violation_.event;
    subjects_.add(violation_.sentence.subjects());
    if (violation_.node) subjects_.nodes.insert(violation_.node);
    find_witnesses();
    if (!subjects_.entries.empty()) story.disputed_entry = *subjects_.entries.begin();
    for (const Violation& violation : log_.violations()) {
      if (violation.property == violation_.property || violation.event > violation_.event) continue;
      if (story.earlier_violations.size() == max_before) break;
      story.earlier_violations.push_back(
          {violation.property + " at " + to_brief_text(violation.at) + ": " +
               names_.brief(violation.sentence),
           violation.at, violation.event, violation.property,
           std::string(property_of(scenario_, violation.property).summary)});
      subjects_.add(violation.sentence.subjects());
      for (const EventId event : violation.witnesses) involve(event);
    }
    for (const TraceRecord* witness : witnesses_) {
      story.causes.push_back(line_at(*witness, cause_of(*witness)));
    }
    if (outcome_.stall) {
      add_stall(story);
    } else {
      tell_deliveries(story);
      tell_answers(story);
      weigh_facts();
      if (!scenario_.has_real_servers()) weigh_steps();
    }
    if (scenario_.has_real_servers()) tell_logs(story);
    weigh_node_faults(story);
    if (scenario_.has_real_servers() && !outcome_.stall) {
      std::ranges::move(std::exchange(story.crashes, {}), std::back_inserter(story.causes));
      std::ranges::stable_sort(story.causes, {}, &StoryLine::event);
    }
    for (const NodeId node : subjects_.nodes) {
      if (story.final_states.size() == max_states || names_.is_client(node)) continue;
      if (log_.state(node).empty()) continue;
      const std::string state = state_text(log_.state(node), names_, longest_final_state);
      if (!state.empty()) story.final_states.push_back(names_.of(node) + ": " + state);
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
      const TraceRecord* last = nullptr;
      std::vector<const TraceRecord*> fitting;
      for (const TraceRecord* logged : log_.of(event)) {
        if (logged->what == OccurrenceKind::assertion_failed) fitting.push_back(logged);
        if (!logged->fact) continue;
        if (property_.facts && !property_.facts->contains(logged->fact->kind())) continue;
        last = logged;
        if (named.concern(*logged->fact)) fitting.push_back(logged);
      }
      const bool bystander = event == violation_.witnesses.back() && !witnesses_.empty();
      if (fitting.empty() && last != nullptr && (!bystander || named.share_topic(*last->fact))) {
        fitting.push_back(last);
      }
      for (const TraceRecord* logged : fitting) {
        if (logged->fact) subjects_.add_witness(*logged->fact);
        if (!named.entries.empty()) subjects_.entries = named.entries;
        subjects_.nodes.insert(logged->node);
        keep(logged, Relevance::witness);
      }
      if (const TraceRecord* step = log_.start_of(event);
          last == nullptr && fitting.empty() && step != nullptr && is_about_state()) {
        fitting.push_back(step);
        subjects_.nodes.insert(step->node);
        keep(step, Relevance::witness);
      }
      if (!fitting.empty()) witnesses_.push_back(fitting.back());
    }
  }

  // A stall has no clashing facts, and involves every server.
  void add_stall(Story& story) {
    const StallSelection stall = select_stall(*outcome_.stall, violation_.at, log_, names_);
    story.causes =
        word_stall(*outcome_.stall, stall, outages_at(log_.faults(), violation_.at), names_);
    if (violation_.at == outcome_.ended) story.event = violation_.event;
    for (const StallSelection::Row& row : stall.rows) {
      keep(row.event, row.relevance);
      if (row.repeats > 0) repeats_[row.event->number] = row.repeats;
    }
    for (NodeId node{1}; !names_.is_client(node); ++node.value) subjects_.nodes.insert(node);
  }

  void involve(EventId event) {
    for (const TraceRecord* logged : log_.of(event)) {
      if (logged->fact && subjects_.concern(*logged->fact))
        keep(logged, Relevance::earlier_witness);
    }
  }

  // "n4 was elected leader of term 7 at 1.203 s, on receiving VoteReply (...) from n3, which n3 had
  // sent at 1.199 s on receiving RequestVote (...) from n4, which ..."
  std::string cause_of(const TraceRecord& witness) {
    std::string text = formatted("{} {} at {} (event {})", names_.of(witness.node), deed(witness),
                                 to_brief_text(witness.at), with_commas(witness.event.value));
    EventId step = step_of(witness);
    last_steps_.push_back(step);
    for (std::size_t hop = 0; hop < relevance_by_hop.size(); ++hop) {
      const TraceRecord* start = log_.start_of(step);
      if (start == nullptr) break;
      keep(start, relevance_by_hop[hop]);
      if (hop == 0) with_state_.insert(start->number);
      if (start->what != OccurrenceKind::received)
        return text + " " + trigger_text(*start, names_) + ".";
      text += (hop == 0 ? ", " : " ") + trigger_text(*start, names_);
      const TraceRecord* sending = log_.sending(start->message);
      if (sending == nullptr || hop + 1 == relevance_by_hop.size() || is_answer_of_service(*start))
        break;
      text +=
          formatted(", which {} had {} at {}", names_.of(start->peer),
                    start->name == synced_message ? "called" : "sent", to_brief_text(sending->at));
      step = sending->cause;
    }
    return text + ".";
  }

  // Whether a server has got the answer to a call of its own, as a lock service does from its
  // store. The messages within the other group are then no part of the story.
  bool is_answer_of_service(const TraceRecord& arrival) const {
    if (arrival.name != Answer::name || names_.is_client(arrival.node)) return false;
    std::uint32_t last = 0;
    const auto holds = [&](const NodeGroup& group) {
      return (last += group.count) >= arrival.node.value;
    };
    return !std::ranges::find_if(scenario_.groups, holds)->forwards();
  }

  // The checks of these properties also read the visible state, and their witnesses are then steps.
  bool is_about_state() const {
    return violation_.property == "election_safety" || violation_.property == "term_monotonic";
  }
  static bool is_step(const TraceRecord& witness) {
    return !witness.fact && witness.what != OccurrenceKind::assertion_failed;
  }
  static EventId step_of(const TraceRecord& witness) {
    return is_step(witness) ? witness.event : witness.cause;
  }

  // If the servers state their decisions at most, their steps must tell the rest.
  void weigh_steps() {
    std::set<NodeId> servers;
    for (const EventId event : last_steps_) {
      if (const TraceRecord* step = log_.start_of(event)) servers.insert(step->node);
    }
    const FactSet few = facts<Proposed, Decided, CommandAccepted, Reconfigured>();
    shows_steps_ =
        !servers.empty() && std::ranges::none_of(log_.all(), [&](const TraceRecord& each) {
          return each.fact && servers.contains(each.node) && !few.contains(each.fact->kind());
        });
    if (!shows_steps_) return;
    // The rows of the servers already name the requests and the answers.
    std::erase_if(candidates_, [&](const auto& row) {
      return names_.is_client(log_[row.first].node) && row.second < Relevance::named_operation;
    });
    for (const TraceRecord* step : trail_.steps) keep(step, Relevance::trail_step);
    for (const auto& [number, relevance] : weigh_past(log_, last_steps_, names_)) {
      keep(&log_[number], relevance);
      subjects_.nodes.insert(log_[number].node);
    }
    for (const EventId event : last_steps_) {
      if (const TraceRecord* step = log_.start_of(event)) keep(step, Relevance::direct_cause);
    }
  }

  // The story of a real server is its log, from the first fact that clashes. Servers repeat
  // themselves, so of the lines that differ only in their digits, the first stands for all.
  void tell_logs(Story& story) {
    Time since = outcome_.stall ? outcome_.stall->since : violation_.at;
    for (const StoryLine& cause : story.causes) since = std::min(since, cause.at);
    since = since - inactivity_timeout_of(scenario_);
    // A stall often begins with a restart.
    for (auto each = log_.all().rbegin(); each != log_.all().rend() && outcome_.stall; ++each) {
      if (each->what != OccurrenceKind::booted || names_.is_client(each->node)) continue;
      since = std::min(since, each->at);
      break;
    }
    std::set<std::pair<NodeId, std::string>> shapes;
    std::vector<const TraceRecord*> quotes;
    std::ptrdiff_t last_lines = 0;
    for (const TraceRecord& logged : log_.all()) {
      if (logged.at > violation_.at) break;
      if (logged.what != OccurrenceKind::logged || logged.at < since) continue;
      // The last words of a server are in the headline; what follows them is its stacks.
      if (violation_.property == "assertion" && logged.at == violation_.at &&
          ++last_lines > max_quotes)
        break;
      std::string shape = logged.name;
      std::erase_if(shape, [](char c) { return c >= '0' && c <= '9'; });
      const bool is_involved = subjects_.nodes.contains(logged.node);
      const bool is_new = shapes.emplace(is_involved ? logged.node : NodeId{}, shape).second ||
                          (is_involved && logged.is_notable);
      if (is_new || logged.is_notable)
        keep(&logged, !is_new             ? Relevance::repeated_notable_log_line
                      : logged.is_notable ? Relevance::notable_log_line
                      : is_involved       ? Relevance::involved_log_line
                                          : Relevance::bystander_log_line);
      if (is_new && (logged.is_notable || (!is_about_history() && is_involved)))
        quotes.push_back(&logged);
    }
    std::ranges::stable_sort(quotes, {}, &TraceRecord::is_notable);
    quotes.erase(quotes.begin(), quotes.end() - std::min(std::ssize(quotes), max_quotes));
    std::ranges::stable_sort(quotes, {}, &TraceRecord::number);
    story.quote_count = quotes.size();
    for (const TraceRecord* each : quotes) {
      story.causes.push_back(line_at(*each, formatted("{} logged at {}: {}", names_.of(each->node),
                                                      to_brief_text(each->at), quote(each->name))));
    }
  }

  // A wrong answer points at no cause: any earlier fault of any node may have led to it.
  bool is_about_history() const { return !outcome_.explanation.empty(); }

  void tell_deliveries(Story& story) {
    for (const EventId event : outcome_.deliveries) {
      const TraceRecord* arrival = log_.start_of(event);
      if (arrival == nullptr) continue;
      keep(arrival, Relevance::witness);
      const bool is_first = event == outcome_.deliveries.front();
      story.causes.push_back(line_at(
          *arrival,
          names_.brief({"{} received {} from {} at {}{}.", arrival->node, *arrival->request,
                        arrival->peer, arrival->at,
                        is_first ? "" : ", its second delivery. " + outcome_.why_repeated})));
    }
  }

  // For a verdict on the history, tells which nodes answered the operations that conflict.
  void tell_answers(Story& story) {
    if (!violation_.witnesses.empty() || !names_.is_client(violation_.node)) return;
    const TraceRecord* last = log_.returned(violation_.node, violation_.at);
    for (const TraceRecord& logged : log_.all()) {
      if (logged.at > violation_.at) break;
      const bool named = logged.fact && logged.fact->is<Returned>() && is_named_operation(logged);
      if (!named && &logged != last) continue;
      const TraceRecord* answer = tell_answer(logged, story);
      if (answer == nullptr || &logged != last) continue;
      if (outcome_.update && outcome_.deliveries.empty())
        trail_ = follow_update(scenario_, log_, *outcome_.update, *answer);
      // The trail says more about the acknowledgement.
      std::erase_if(story.causes, [&](const StoryLine& line) {
        return line.event == trail_.acknowledged && line.event != answer->event;
      });
      story.causes.insert(story.causes.end() - 1, trail_.sentences.begin(), trail_.sentences.end());
      sort_by(story.causes, [](const StoryLine& line) { return line.event.value; });
      tell_leader(*answer, story);
    }
  }

  // An HTTP answer may end with its connection. Its bytes have then come in an earlier segment.
  void keep_last_bytes(const TraceRecord& arrival) {
    const TraceRecord* last = nullptr;
    for (const TraceRecord& each : log_.all()) {
      if (each.number <= arrival.number && each.what == OccurrenceKind::received &&
          each.node == arrival.node && each.peer == arrival.peer &&
          each.name == name_of(SegmentKind::Data))
        last = &each;
    }
    if (last != nullptr) keep(last, Relevance::direct_cause);
  }

  // Returns the sending of the answer that ended the operation, if the log has it.
  const TraceRecord* tell_answer(const TraceRecord& end, Story& story) {
    keep(&end, Relevance::witness);
    const TraceRecord* arrival = log_.start_of(end.cause);
    if (arrival == nullptr || arrival->what != OccurrenceKind::received) return nullptr;
    keep(arrival, Relevance::direct_cause);
    if (scenario_.has_real_servers()) keep_last_bytes(*arrival);
    subjects_.nodes.insert(arrival->peer);
    const TraceRecord* answer = log_.sending(arrival->message);
    if (answer == nullptr) return nullptr;
    const RequestId request = end.fact->get<Returned>().request;
    // A proxy passes on the answer of a server behind it, and so does a client's own program.
    for (const TraceRecord* step = nullptr;
         (step = log_.start_of(answer->cause)) != nullptr &&
         (names_.is_client(answer->node) ||
          (step->name == Answer::name && step->request == request)) &&
         log_.sending(step->message) != nullptr;) {
      answer = log_.sending(step->message);
    }
    subjects_.nodes.insert(answer->node);
    last_steps_.push_back(answer->cause);
    story.causes.push_back(
        line_at(*answer,
                formatted("{} answered {} at {}{}.", names_.of(answer->node), request_text(request),
                          to_brief_text(answer->at), shown(answer->state))));
    return answer;
  }

  // Returns null if the start of the operation has left the log.
  const Invoked* invocation(RequestId request) const {
    for (const TraceRecord& logged : log_.all()) {
      const Invoked* begun = logged.fact ? logged.fact->get_if<Invoked>() : nullptr;
      if (begun != nullptr && begun->request == request) return begun;
    }
    return nullptr;
  }

  // The bytes of a real server's request say little, so this adds the operation.
  std::string request_text(RequestId request) const {
    const Invoked* begun = scenario_.has_real_servers() ? invocation(request) : nullptr;
    if (begun == nullptr) return names_.of(Sentence("{}", request));
    return formatted("{}'s {}{} of key {}", names_.of(request.client), name_of(begun->operation),
                     begun->value == 0 ? "" : " " + std::to_string(begun->value), begun->key);
  }

  // The words of Returned leave out a 0, which for a read is a result.
  std::string fact_text(const Fact& fact) const {
    const auto* ended = fact.get_if<Returned>();
    const bool is_zero = ended != nullptr && ended->outcome == Completion::ok && ended->value == 0;
    const Invoked* begun = is_zero ? invocation(ended->request) : nullptr;
    const bool is_read = begun != nullptr && begun->operation == Operation::read;
    return names_.words(fact) + (is_read ? " with the result 0" : "");
  }

  // Tells who led when the answer was sent, and what that leader knew.
  void tell_leader(const TraceRecord& answer, Story& story) {
    const Tenure* tenure = outcome_.leaders.latest_election(answer.node, answer.event);
    if (tenure == nullptr) return;
    const TraceRecord* elected = nullptr;
    for (const TraceRecord* each : log_.of(tenure->election)) {
      if (each->fact && each->fact->is<Elected>()) elected = each;
    }
    if (elected == nullptr) return;
    const std::uint64_t term = tenure->term.round;
    if (elected->node == answer.node) {
      story.causes.push_back(
          line_at(*elected, formatted("{} was the leader then, elected in term {} at {}.",
                                      names_.of(answer.node), term, to_brief_text(elected->at))));
      return;
    }
    keep(elected, Relevance::direct_cause);
    subjects_.nodes.insert(elected->node);
    const TraceRecord* known = log_.shown_before(answer, elected->node);
    story.causes.push_back(
        line_at(*elected, formatted("The leader then was {}, elected in term {} at {}{}.",
                                    names_.of(elected->node), term, to_brief_text(elected->at),
                                    known == nullptr ? std::string() : shown(known->state))));
  }
  std::string shown(const std::string& state) const {
    const std::string words = state_text(state, names_, longest_state);
    return words.empty() ? words : ", with " + words;
  }

  std::string deed(const TraceRecord& logged) const {
    if (is_step(logged)) {
      const std::string change = state_change(logged.state, logged.state_after, names_).text;
      return change.empty() ? "showed this state" : "changed its state (" + change + ")";
    }
    return logged.fact ? fact_text(*logged.fact) : "failed the assertion \"" + logged.name + "\"";
  }

  void keep(const TraceRecord* logged, Relevance relevance) {
    Relevance& known = candidates_.try_emplace(logged->number, relevance).first->second;
    known = std::max(known, relevance);
  }

  // Gives weight to the facts that share a subject with the violation.
  void weigh_facts() {
    std::map<NodeId, std::uint64_t> last_index;
    std::map<NodeId, std::uint64_t> committed;
    std::map<NodeId, std::uint64_t> snapshots;
    for (const TraceRecord& logged : log_.all()) {
      if (logged.at > violation_.at) break;  // a history is judged when the run is over
      if (logged.what == OccurrenceKind::crashed) committed[logged.node] = 0;
      if (!logged.fact) continue;
      const bool involved = subjects_.nodes.contains(logged.node);
      bool concerns = subjects_.concern(*logged.fact);
      if (const auto* appended = logged.fact->get_if<Appended>()) {
        last_index[logged.node] = appended->index.value;
        // The preceding entry shows which log an entry continues.
        if (involved && !concerns && subjects_.entries.contains(appended->index.value + 1)) {
          keep(&logged, Relevance::preceding_entry);
        }
      } else if (const auto* truncated = logged.fact->get_if<Truncated>()) {
        concerns = crosses(truncated->last_kept.value, last_index[logged.node]);
        last_index[logged.node] = truncated->last_kept.value;
      } else if (const auto* taken = logged.fact->get_if<SnapshotTaken>()) {
        concerns = crosses(snapshots[logged.node], taken->index.value);
        snapshots[logged.node] = taken->index.value;
      } else if (const auto* now = logged.fact->get_if<Committed>()) {
        concerns = crosses(committed[logged.node], now->index.value);
        committed[logged.node] = now->index.value;
      }
      // Returned does not name the key, so it is matched by its request.
      if (const auto* begun = logged.fact->get_if<Invoked>(); begun != nullptr && concerns) {
        subjects_.add(begun->request);
      }
      if (is_named_operation(logged)) keep(&logged, Relevance::named_operation);
      if (!concerns || stated_at_first_boot(logged)) continue;
      keep(&logged, involved ? Relevance::involved_fact : Relevance::bystander_fact);
      // The message that caused a truncation usually explains it.
      const TraceRecord* start = log_.start_of(logged.cause);
      if (involved && start != nullptr && logged.fact->is<Truncated>()) {
        keep(start, Relevance::truncation_trigger);
      }
      if (start != nullptr && (logged.fact->kind().is_vote || logged.fact->is<Truncated>())) {
        with_state_.insert(start->number);
      }
    }
  }

  // Whether this event begins or ends an operation that the violation names. A few operations
  // explain a wrong answer, while its register may have thousands.
  bool is_named_operation(const TraceRecord& logged) const {
    if (!violation_.witnesses.empty()) return false;
    if (const auto* begun = logged.fact->get_if<Invoked>()) {
      return violation_.sentence.mentions(begun->request);
    }
    const auto* ended = logged.fact->get_if<Returned>();
    return ended != nullptr && violation_.sentence.mentions(ended->request);
  }

  // Facts of the first boot only describe the setup, such as a balancer's weights.
  bool stated_at_first_boot(const TraceRecord& logged) const {
    const TraceRecord* start = log_.start_of(logged.cause);
    return start != nullptr && start->what == OccurrenceKind::booted &&
           start->incarnation == Incarnation{1};
  }

  // Whether an entry that the story is about lies above `low` and not above `high`.
  bool crosses(std::uint64_t low, std::uint64_t high) const {
    const auto next = subjects_.entries.upper_bound(low);
    return next != subjects_.entries.end() && *next <= high;
  }

  // Gives weight to the crashes, pauses and disk faults of the nodes involved.
  void weigh_node_faults(Story& story) {
    begin_ = candidates_.empty() ? violation_.at : log_[candidates_.begin()->first].at;
    for (const TraceRecord& logged : log_.all()) {
      if (logged.at > violation_.at) break;
      const bool reboot =
          logged.what == OccurrenceKind::booted && logged.incarnation > Incarnation{1};
      const bool is_fault =
          logged.what == OccurrenceKind::crashed || logged.what == OccurrenceKind::paused ||
          logged.what == OccurrenceKind::damaged || logged.what == OccurrenceKind::refused;
      if (!is_fault && !reboot) continue;
      // Damage to a file may show at any later time.
      const bool changed_files = logged.what == OccurrenceKind::crashed && !logged.name.empty();
      const bool lasts = changed_files || logged.what == OccurrenceKind::damaged;
      if ((logged.at < begin_ && !lasts) || !subjects_.nodes.contains(logged.node)) {
        if (is_about_history()) keep(&logged, Relevance::distant_fault);
        continue;
      }
      keep(&logged, &logged == trail_.crash ? Relevance::direct_cause : Relevance::involved_fault);
      // The last crashes before a wrong answer matter most.
      if (story.crashes.size() >= max_losses && (shows_steps_ || scenario_.has_real_servers()))
        story.crashes.erase(story.crashes.begin());
      if (story.crashes.size() >= max_losses) continue;
      if (logged.what == OccurrenceKind::crashed)
        story.crashes.push_back(line_at(logged, loss(logged)));
      if (reboot && !scenario_.has_real_servers()) {
        std::string state = state_text(logged.json, names_, longest_state);
        const TraceRecord* before = shows_steps_ ? log_.shown_before(logged, logged.node) : nullptr;
        if (before != nullptr && !state.empty() && before->state != logged.json)
          state += "; the crash changed " + state_change(before->state, logged.json, names_).text;
        story.crashes.push_back(line_at(
            logged, formatted("{} started again at {}{}{}.", names_.of(logged.node),
                              to_brief_text(logged.at), state.empty() ? "" : " with ", state)));
      }
    }
    // The trail speaks of this crash, however many have followed it.
    if (const TraceRecord* crash = trail_.crash;
        crash != nullptr && !story.crashes.empty() && crash->at < story.crashes.front().at)
      story.crashes.insert(story.crashes.begin(), line_at(*crash, loss(*crash)));
  }

  std::string loss(const TraceRecord& crash) const {
    return formatted("{} {} at {} and {}.", names_.of(crash.node), what(crash),
                     to_brief_text(crash.at), lost(crash));
  }
  std::string lost(const TraceRecord& crash) const {
    const std::size_t longest = scenario_.has_real_servers() ? 100 : 400;
    const std::size_t end = crash.name.find("; ", longest);
    if (!crash.name.empty())
      return formatted("{}{}", crash.name.substr(0, end),
                       end == std::string::npos ? "" : "; and more, which the trace lists");
    if (crash.records == 0) return "lost no record";
    return formatted("lost {}{} not durable yet: {}", with_commas(crash.records),
                     crash.records == 1 ? " record that was" : " records that were",
                     records_text(crash.json, names_));
  }
  std::string what(const TraceRecord& logged) const {
    switch (logged.what) {
      case OccurrenceKind::received:
        return logged.name == synced_message ? "returned from fsync" : received(logged);
      case OccurrenceKind::fired:
        if (logged.name == sleep_timer) return "woke from a sleep";
        return "timer " + logged.name + " fired";
      case OccurrenceKind::booted:
        return logged.incarnation > Incarnation{1} ? "started again" : "started";
      case OccurrenceKind::stated:
      case OccurrenceKind::assertion_failed:
        return deed(logged);
      case OccurrenceKind::crashed:
        return logged.is_kill ? "was killed" : "crashed (power loss)";
      case OccurrenceKind::logged:
        return "logged: " + logged.name;
      case OccurrenceKind::paused:
        return "was frozen";
      case OccurrenceKind::damaged:
        return formatted("its disk was damaged, unnoticed until it recovers ({})", lost(logged));
      case OccurrenceKind::refused:
        return "did not start";
      case OccurrenceKind::persisted:
      case OccurrenceKind::sent:
      case OccurrenceKind::dropped:
      case OccurrenceKind::finished:
      case OccurrenceKind::retransmitted:
      case OccurrenceKind::held_up:
      case OccurrenceKind::flushed:
      case OccurrenceKind::resumed:
      case OccurrenceKind::cut:
      case OccurrenceKind::healed:
      case OccurrenceKind::clock_set:
      case OccurrenceKind::imposed:
      case OccurrenceKind::lifted:
      case OccurrenceKind::corrupted:
        break;
    }
    return std::string(name_of(logged.what));
  }

  // Continues what(), and begins with its own punctuation.
  std::string detail(const TraceRecord& logged) const {
    if (logged.what == OccurrenceKind::booted)
      return state_after(": ", logged.json) +
             (shows_steps_ ? effects_text(logged, log_, names_) : "");
    if (shows_steps_ &&
        (logged.what == OccurrenceKind::received || logged.what == OccurrenceKind::fired))
      return effects_text(logged, log_, names_);
    if (logged.what == OccurrenceKind::stated) return written(logged);
    if (logged.what == OccurrenceKind::crashed) return ", " + lost(logged);
    if (logged.what == OccurrenceKind::refused) return ": it found its journal unreadable";
    const bool shows_state =
        logged.what == OccurrenceKind::received && with_state_.contains(logged.number);
    return shows_state && !logged.state.empty() ? state_after("; had ", logged.state) : "";
  }

  // Empty for a program that shows no state.
  std::string state_after(const char* opening, const std::string& state) const {
    const std::string words = state_text(state, names_, longest_state);
    return words.empty() ? words : opening + words;
  }

  std::string received(const TraceRecord& logged) const {
    const TraceRecord* sending = log_.sending(logged.message);
    std::string text = formatted(
        "received {} from {}",
        message_text(logged.name, logged.json, names_, shows_steps_ ? Detail::full : Detail::brief),
        names_.of(logged.peer));
    if (sending != nullptr && (logged.peer != logged.node || !shows_steps_))
      text += ", sent at " + to_brief_text(sending->at);
    return text;
  }

  // Votes and promises must be written down before they are given.
  std::string written(const TraceRecord& logged) const {
    if (!logged.fact->kind().is_vote) return {};
    const TraceRecord* records = log_.written_by(logged.cause);
    if (records == nullptr) return "; wrote nothing";
    return "; wrote " + records_text(records->json, names_);
  }

  void choose(Story& story) {
    // Among equal weights, prefer the events closest to the violation.
    std::vector<std::pair<Relevance, std::uint64_t>> ranked;
    for (const auto& [number, relevance] : candidates_) ranked.emplace_back(relevance, number);
    std::stable_sort(ranked.begin(), ranked.end(), std::greater<>());
    std::vector<StoryRow> faults = fault_rows();
    const std::size_t room = StoryBuilder::max_rows - faults.size();
    if (ranked.size() > room) {
      story.rows_left_out = ranked.size() - room;
      ranked.resize(room);
    }
    std::set<std::uint64_t> chosen;
    for (const auto& [relevance, number] : ranked) chosen.insert(number);
    auto fault = faults.begin();
    for (const std::uint64_t number : chosen) {
      const TraceRecord& logged = log_[number];
      // A fault bears the number of the last event before it.
      for (; fault != faults.end() && fault->event < logged.event; ++fault) {
        story.rows.push_back(std::move(*fault));
      }
      story.rows.push_back({logged.at, names_.of(logged.node), what(logged), logged.event,
                            logged.cause, candidates_[number] == Relevance::witness,
                            std::string(logged.fact ? logged.fact->name() : name_of(logged.what)),
                            logged.fact && is_named_operation(logged), detail(logged)});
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
      if (end < begin_ && !is_about_history()) continue;
      std::string text = "fault: " + std::string(name_of(fault.action));
      const std::string options = options_text(fault.action, scenario_);
      if (!options.empty()) text += ", " + options;
      if (fault.lasts) text += names_.brief({", for {}", *fault.lasts});
      rows.push_back({fault.at, "", text, {fault.after_event.value_or(0)}, {}, false});
    }
    if (rows.size() > max_faults) rows.erase(rows.begin(), rows.end() - max_faults);
    return rows;
  }

  const Scenario& scenario_;
  Names names_;
  const EventLog& log_;
  const RunOutcome& outcome_;
  const Violation& violation_;
  Property property_;
  Subjects subjects_;
  std::vector<const TraceRecord*> witnesses_;
  std::map<std::uint64_t, Relevance> candidates_;  // by position in the log
  std::set<std::uint64_t> with_state_;  // arrivals whose meaning depends on what the node knew
  std::map<std::uint64_t, std::uint64_t> repeats_;  // see StallSelection::Row
  std::vector<EventId> last_steps_;  // of the witnesses, or of the answers that conflict
  bool shows_steps_ = false;
  Trail trail_;
  Time begin_;
};

}  // namespace

Story StoryBuilder::tell(const RunOutcome& outcome) const {
  return StoryDraft(scenario_, log_, outcome).tell();
}

std::optional<Story> story_of(const Scenario& scenario) {
  StoryBuilder teller(scenario);
  const RunOutcome outcome = run(scenario, {&teller});
  if (outcome.violations.empty()) return std::nullopt;
  return teller.tell(outcome);
}

}  // namespace ballast
