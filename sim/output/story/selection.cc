#include "sim/output/story/selection.h"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <tuple>

#include "sim/base/sort.h"
#include "sim/check/checks.h"
#include "sim/kernel/stream.h"
#include "sim/output/story/fault_selection.h"
#include "sim/output/story/story.h"
#include "sim/output/story/subjects.h"
#include "sim/output/story/trail.h"

namespace ballast {
namespace {

// The timeline follows the causes of a witness back by one step for each of these levels.
constexpr std::array relevance_by_hop{Relevance::direct_cause, Relevance::cause_one_message_back,
                                      Relevance::cause_two_messages_back};

// Each of these takes a line of the summary in a terminal, so the limits trade completeness for a
// summary that can be read at a glance.
constexpr std::size_t max_crash_statements = 4;
constexpr std::ptrdiff_t max_quotes = 5;
constexpr std::size_t max_command_starts = 6;
// Milestones, such as elections, fill the story up to this many statements that are no faults.
constexpr std::size_t min_statements = 5;
constexpr std::size_t max_earlier_violations = 3;

// Injected faults take their rows first. The limit leaves most of the timeline to the nodes.
constexpr std::size_t max_fault_rows = 10;
static_assert(max_fault_rows < StoryBuilder::max_rows);

// Returns the kinds of facts that a property depends on, or nothing if any fact may matter.
std::optional<FactSet> facts_of_property(const Scenario& scenario, std::string_view name) {
  const CheckInfo* info = find_check(name);
  if (info == nullptr) return std::nullopt;
  return facts_of(*info, scenario.node_groups());
}

// Starts from the witnesses and widens the story in passes. A pass makes statements, and nominates
// events for the timeline. It may also add subjects, which later passes then follow, so the order
// of the passes matters.
class StorySelector {
 public:
  StorySelector(const Scenario& scenario, const EventLog& log, const RunOutcome& outcome)
      : scenario_(scenario),
        names_(scenario),
        log_(log),
        outcome_(outcome),
        violation_(outcome.violations.front()),
        property_facts_(facts_of_property(scenario, violation_.property)) {
    selection_.servers_are_opaque = !scenario_.all_have(Ability::visible_steps);
  }

  StorySelection select() {
    if (!violation_.witnesses.empty()) selection_.event = violation_.event;
    subjects_.add(violation_.sentence.subjects());
    if (violation_.node) subjects_.nodes.insert(violation_.node);
    find_witnesses();
    if (!subjects_.entries.empty()) selection_.disputed_entry = *subjects_.entries.begin();
    select_earlier_violations();
    for (const TraceRecord* witness : witnesses_) {
      const TraceRecord* trigger = follow_causes(*witness);
      // What has woken the node need not concern the command that has ended.
      if (violation_.code == command_failed.code) trigger = nullptr;
      selection_.statements.push_back({witness, Statement::Happened{trigger}, /*is_witness=*/true});
    }
    if (outcome_.evidence.stall) {
      add_stall();
    } else {
      select_duplicate_arrivals();
      select_answers();
      add_fact_candidates();
      if (!selection_.servers_are_opaque) add_step_candidates();
    }
    if (selection_.servers_are_opaque) select_log_lines();
    if (scenario_.has_template()) select_command_starts();
    const Time story_start =
        candidate_rows_.empty() ? violation_.at : log_[candidate_rows_.begin()->first].at;
    select_node_faults(story_start);
    select_injected_faults(story_start);
    select_rows();
    add_milestones();
    add_fault_statements();
    // Within an instant, a fault comes after the event whose number it bears. So does the fate of a
    // message that this event has sent.
    std::ranges::stable_sort(selection_.statements, {}, [](const Statement& each) {
      const bool follows_event = each.record == nullptr ||
                                 std::holds_alternative<Statement::ScriptedMessage>(each.content);
      return std::tuple(each.at().ns, each.event().value, follows_event);
    });
    selection_.involved_nodes = subjects_.nodes;
    return std::move(selection_);
  }

 private:
  // Makes the event a candidate for the timeline, or raises its relevance.
  void add_candidate_row(const TraceRecord* logged, Relevance relevance) {
    Relevance& known = candidate_rows_.try_emplace(logged->number, relevance).first->second;
    known = std::max(known, relevance);
  }

  // A check over user events names those that it has judged.
  bool may_be_witness(const Fact& fact) const {
    if (std::ranges::any_of(violation_.sentence.subjects(), &Subject::is<UserEvent>))
      return violation_.sentence.mentions(subject_of_event_name(fact.name()));
    return !property_facts_ || property_facts_->contains(fact.kind());
  }

  // Finds the facts in the witness events that the property depends on. Among several in one event,
  // it prefers those about the violation's subjects. An unrelated fact at which the violation
  // merely came to light is not a witness.
  void find_witnesses() {
    const Subjects named = subjects_;
    for (const EventId event : violation_.witnesses) {
      const TraceRecord* last = nullptr;
      std::vector<const TraceRecord*> relevant_records;
      for (const TraceRecord* logged : log_.of(event)) {
        if (logged->what == OccurrenceKind::assertion_failed) relevant_records.push_back(logged);
        if (!logged->fact || !may_be_witness(*logged->fact)) continue;
        last = logged;
        if (named.is_relevant(*logged->fact)) relevant_records.push_back(logged);
      }
      const bool may_be_unrelated = event == violation_.witnesses.back() && !witnesses_.empty();
      if (relevant_records.empty() && last != nullptr &&
          (!may_be_unrelated || named.includes_topic_of(*last->fact))) {
        relevant_records.push_back(last);
      }
      for (const TraceRecord* logged : relevant_records) {
        if (logged->fact) subjects_.add_witness(*logged->fact);
        // If the violation names entries, a witness adds no others.
        if (!named.entries.empty()) subjects_.entries = named.entries;
        subjects_.nodes.insert(logged->node);
        add_candidate_row(logged, Relevance::witness);
      }
      if (const TraceRecord* step = log_.start_of(event);
          last == nullptr && relevant_records.empty() && step != nullptr && is_state_property()) {
        relevant_records.push_back(step);
        subjects_.nodes.insert(step->node);
        add_candidate_row(step, Relevance::witness);
      }
      if (!relevant_records.empty()) witnesses_.push_back(relevant_records.back());
    }
  }

  // A stall has no conflicting facts, and involves every server.
  void add_stall() {
    selection_.stall = select_stall(*outcome_.evidence.stall, violation_.at, log_, names_);
    selection_.statements.clear();
    if (violation_.at == outcome_.ended) selection_.event = violation_.event;
    for (const StallSelection::Row& row : selection_.stall->rows) {
      add_candidate_row(row.event, row.relevance);
      if (row.repeats > 0) repeats_by_row_[row.event->number] = row.repeats;
    }
    for (NodeId node{1}; !names_.is_client(node); ++node.value) subjects_.nodes.insert(node);
  }

  // An early violation of one property often explains a later violation of another.
  void select_earlier_violations() {
    for (const Violation& violation : log_.violations()) {
      if (violation.property == violation_.property || violation.event > violation_.event) continue;
      if (selection_.earlier_violations.size() == max_earlier_violations) break;
      selection_.earlier_violations.push_back(&violation);
      subjects_.add(violation.sentence.subjects());
      for (const EventId event : violation.witnesses) add_earlier_witness(event);
    }
  }

  void add_earlier_witness(EventId event) {
    for (const TraceRecord* logged : log_.of(event)) {
      if (logged->fact && subjects_.is_relevant(*logged->fact))
        add_candidate_row(logged, Relevance::earlier_witness);
    }
  }

  // Walks back from the step of a witness, each time to the step that sent the triggering message.
  // Returns the trigger of the first of these steps, or null if it has left the log.
  const TraceRecord* follow_causes(const TraceRecord& witness) {
    const EventId first_step = is_step_witness(witness) ? witness.event : witness.cause;
    conflicting_steps_.push_back(first_step);
    EventId step = first_step;
    for (const Relevance relevance : relevance_by_hop) {
      const TraceRecord* trigger = log_.start_of(step);
      if (trigger == nullptr) break;
      add_candidate_row(trigger, relevance);
      if (step == first_step) rows_with_state_.insert(trigger->number);
      if (trigger->what != OccurrenceKind::received) break;
      const TraceRecord* sending = log_.sending(trigger->message);
      if (sending == nullptr || is_reply_to_server(*trigger)) break;
      step = sending->cause;
    }
    return log_.start_of(first_step);
  }

  // Whether a server has got the answer to a call of its own, as a lock service does from its
  // store. The messages within the other group are then no part of the story.
  bool is_reply_to_server(const TraceRecord& arrival) const {
    if (arrival.name != Answer::name || names_.is_client(arrival.node)) return false;
    std::uint32_t last_node = 0;
    const auto contains_receiver = [&](const NodeGroup& group) {
      return (last_node += group.count) >= arrival.node.value;
    };
    return !std::ranges::find_if(scenario_.groups, contains_receiver)->forwards();
  }

  // The checks of these properties also read the visible state, and their witnesses are then steps.
  bool is_state_property() const {
    return violation_.property == "election_safety" || violation_.property == "term_monotonic" ||
           violation_.property == Invariant::property;
  }

  // Some servers state no facts, or only what they proposed and decided. Such facts do not say how
  // a result came about, so the timeline then shows the steps of the servers.
  void add_step_candidates() {
    std::set<NodeId> servers;
    for (const EventId event : conflicting_steps_) {
      if (const TraceRecord* step = log_.start_of(event)) servers.insert(step->node);
    }
    const FactSet result_facts = facts<Proposed, Decided, CommandAccepted, Reconfigured>();
    selection_.shows_steps =
        !servers.empty() && std::ranges::none_of(log_.all(), [&](const TraceRecord& each) {
          return each.fact && servers.contains(each.node) &&
                 !result_facts.contains(each.fact->kind());
        });
    if (!selection_.shows_steps) return;
    // The rows of the servers already name the requests and the answers.
    std::erase_if(candidate_rows_, [&](const auto& row) {
      return names_.is_client(log_[row.first].node) && row.second < Relevance::named_operation;
    });
    for (const TraceRecord* step : trail_.steps) add_candidate_row(step, Relevance::trail_step);
    for (const auto& [number, relevance] : rank_causal_past(log_, conflicting_steps_, names_)) {
      add_candidate_row(&log_[number], relevance);
      subjects_.nodes.insert(log_[number].node);
    }
    for (const EventId event : conflicting_steps_) {
      if (const TraceRecord* step = log_.start_of(event))
        add_candidate_row(step, Relevance::direct_cause);
    }
  }

  // Returns the time of the earliest sentence that the story has so far.
  Time earliest_sentence_time() const {
    Time first = outcome_.evidence.stall ? outcome_.evidence.stall->since : violation_.at;
    const auto include = [&](const TraceRecord* record) {
      if (record != nullptr) first = std::min(first, record->at);
    };
    for (const Statement& statement : selection_.statements) include(statement.record);
    if (const std::optional<StallSelection>& stall = selection_.stall) {
      include(stall->oldest_request);
      include(stall->dropped_most_often);
      for (const StallSelection::Attempt& attempt : stall->attempts) include(attempt.record);
    }
    return first;
  }

  // A server may react to a cause only after its timeout, so the excerpt starts that much earlier.
  Time start_of_log_excerpt() const {
    const Time start = earliest_sentence_time() - inactivity_timeout_of(scenario_);
    if (!outcome_.evidence.stall) return start;
    // A stall often begins with a restart, so the excerpt includes the last start of a server.
    for (auto each = log_.all().rbegin(); each != log_.all().rend(); ++each) {
      if (each->what == OccurrenceKind::booted && !names_.is_client(each->node))
        return std::min(start, each->at);
    }
    return start;
  }

  // Servers repeat themselves. Lines that differ only in their digits have the same pattern, and
  // the first stands for all: once for each involved server, and once for all bystanders together.
  // A notable line of an involved server always counts as new.
  void select_log_lines() {
    const Time since = start_of_log_excerpt();
    std::set<std::pair<NodeId, std::string>> seen_patterns;
    std::vector<const TraceRecord*> quotes;
    std::ptrdiff_t lines_at_abort = 0;
    for (const TraceRecord& logged : log_.all()) {
      if (logged.at > violation_.at) break;
      if (logged.what != OccurrenceKind::logged || logged.at < since) continue;
      // The violation already quotes why a server aborted. Its further lines are stack traces.
      if (violation_.property == "assertion" && logged.at == violation_.at &&
          ++lines_at_abort > max_quotes)
        break;
      std::string line_pattern = logged.name;
      std::erase_if(line_pattern, [](char c) { return c >= '0' && c <= '9'; });
      const bool is_involved = subjects_.nodes.contains(logged.node);
      const bool is_new =
          seen_patterns.emplace(is_involved ? logged.node : NodeId{}, line_pattern).second ||
          (is_involved && logged.is_notable);
      if (!is_new) {
        if (logged.is_notable) add_candidate_row(&logged, Relevance::repeated_notable_log_line);
      } else if (logged.is_notable) {
        add_candidate_row(&logged, Relevance::notable_log_line);
        quotes.push_back(&logged);
      } else if (is_involved) {
        add_candidate_row(&logged, Relevance::involved_log_line);
        if (!is_history_violation()) quotes.push_back(&logged);
      } else {
        add_candidate_row(&logged, Relevance::bystander_log_line);
      }
    }
    select_quotes(std::move(quotes));
  }

  // A shrunk run has so few starts that these are all of them.
  void select_command_starts() {
    std::size_t count = 0;
    for (auto each = log_.all().rbegin(); each != log_.all().rend() && count < max_command_starts;
         ++each) {
      if (each->at > violation_.at || !each->fact || !each->fact->is<Invoked>()) continue;
      add_candidate_row(&*each, Relevance::named_operation);
      selection_.statements.push_back({&*each, Statement::Happened{/*trigger=*/nullptr}});
      ++count;
    }
  }

  // Prefers notable lines, and then later ones.
  void select_quotes(std::vector<const TraceRecord*> quotes) {
    std::ranges::stable_sort(quotes, {}, &TraceRecord::is_notable);
    quotes.erase(quotes.begin(), quotes.end() - std::min(std::ssize(quotes), max_quotes));
    std::ranges::stable_sort(quotes, {}, &TraceRecord::number);
    for (const TraceRecord* each : quotes)
      selection_.statements.push_back({each, Statement::Logged{}});
  }

  // Whether the violation is a history that is not linearizable.
  bool is_history_violation() const { return !outcome_.evidence.explanation.empty(); }

  // If the violation needs a request that arrived twice, both arrivals are witnesses.
  void select_duplicate_arrivals() {
    for (const EventId event : outcome_.evidence.duplicate_arrivals) {
      const TraceRecord* arrival = log_.start_of(event);
      if (arrival == nullptr) continue;
      add_candidate_row(arrival, Relevance::witness);
      const bool is_first = event == outcome_.evidence.duplicate_arrivals.front();
      selection_.statements.push_back(
          {arrival, Statement::DeliveredTwice{.is_first = is_first}, /*is_witness=*/true});
    }
  }

  // A client may get several answers at one instant. The one that the verdict names counts.
  const TraceRecord* violating_return() const {
    const TraceRecord* last = log_.returned(violation_.node, violation_.at);
    if (last == nullptr || is_named_operation(*last)) return last;
    for (const TraceRecord& logged : log_.all()) {
      if (logged.at == last->at && logged.node == last->node && logged.fact &&
          logged.fact->is<Returned>() && is_named_operation(logged))
        return &logged;
    }
    return last;
  }

  // For a verdict on the history, finds which nodes answered the operations that conflict.
  void select_answers() {
    if (!violation_.witnesses.empty() || !names_.is_client(violation_.node)) return;
    const TraceRecord* last = violating_return();
    for (const TraceRecord& logged : log_.all()) {
      if (logged.at > violation_.at) break;
      const bool named = logged.fact && logged.fact->is<Returned>() && is_named_operation(logged);
      if (!named && &logged != last) continue;
      const TraceRecord* answer = select_answer(logged);
      if (answer == nullptr || &logged != last) continue;
      add_trail(*answer);
      select_leader(*answer);
    }
  }

  // Adds what became of the update that the wrong answer has missed. The statement of that answer
  // is the last so far, and stays behind those of the trail that share its event.
  void add_trail(const TraceRecord& answer) {
    if (outcome_.evidence.anomalous_update && outcome_.evidence.duplicate_arrivals.empty())
      trail_ = follow_update(scenario_, log_, *outcome_.evidence.anomalous_update, answer);
    selection_.followed_update = trail_.update;
    std::vector<Statement>& statements = selection_.statements;
    // The trail has a fuller statement about the acknowledgement.
    const bool was_witness =
        0 < std::erase_if(statements, [&](const Statement& each) {
          return each.event() == trail_.acknowledgement && each.event() != answer.event;
        });
    for (Statement& each : trail_.statements) {
      each.is_witness =
          was_witness && std::holds_alternative<Statement::UpdateAcknowledged>(each.content);
    }
    statements.insert(statements.end() - 1, trail_.statements.begin(), trail_.statements.end());
  }

  // An HTTP answer may end with its connection. Its bytes have then come in an earlier segment.
  void add_last_data_segment(const TraceRecord& arrival) {
    const TraceRecord* last = nullptr;
    for (const TraceRecord& each : log_.all()) {
      if (each.number <= arrival.number && each.what == OccurrenceKind::received &&
          each.node == arrival.node && each.peer == arrival.peer &&
          each.name == name_of(SegmentKind::Data))
        last = &each;
    }
    if (last != nullptr) add_candidate_row(last, Relevance::direct_cause);
  }

  // Returns the sending of the answer that ended the operation, if the log has it.
  const TraceRecord* select_answer(const TraceRecord& end) {
    add_candidate_row(&end, Relevance::witness);
    const TraceRecord* arrival = log_.start_of(end.cause);
    if (arrival == nullptr || arrival->what != OccurrenceKind::received) return nullptr;
    add_candidate_row(arrival, Relevance::direct_cause);
    if (selection_.servers_are_opaque) add_last_data_segment(*arrival);
    subjects_.nodes.insert(arrival->peer);
    const TraceRecord* answer = log_.sending(arrival->message);
    if (answer == nullptr) return nullptr;
    const RequestId request = end.fact->get<Returned>().request;
    // A proxy passes on the answer of a server behind it, and so does a client's own program.
    while (const TraceRecord* step = log_.start_of(answer->cause)) {
      const bool is_passed_on = names_.is_client(answer->node) ||
                                (step->name == Answer::name && step->request == request);
      const TraceRecord* original = log_.sending(step->message);
      if (!is_passed_on || original == nullptr) break;
      answer = original;
    }
    subjects_.nodes.insert(answer->node);
    conflicting_steps_.push_back(answer->cause);
    selection_.statements.push_back(
        {answer, Statement::Answered{&end.fact->get<Returned>()}, /*is_witness=*/true});
    return answer;
  }

  // Finds who led when the answer was sent, and what that leader knew.
  void select_leader(const TraceRecord& answer) {
    const Tenure* tenure = outcome_.activity.leaders.latest_election(answer.node, answer.event);
    if (tenure == nullptr) return;
    const TraceRecord* elected = nullptr;
    for (const TraceRecord* each : log_.of(tenure->election)) {
      if (each->fact && each->fact->is<Elected>()) elected = each;
    }
    if (elected == nullptr) return;
    const std::uint64_t term = tenure->term.round;
    Statement::LeaderAtAnswer leader{term};
    if (elected->node != answer.node) {
      add_candidate_row(elected, Relevance::direct_cause);
      subjects_.nodes.insert(elected->node);
      leader.last_state = log_.shown_before(answer, elected->node);
    }
    selection_.statements.push_back({elected, leader});
  }

  // Nominates the facts that share a subject with the violation. A truncation, a snapshot or a
  // commit names one index but covers a range: a commit index that moves from 3 to 8 concerns a
  // story about entry 5.
  void add_fact_candidates() {
    std::map<NodeId, std::uint64_t> last_index;
    std::map<NodeId, std::uint64_t> committed;
    std::map<NodeId, std::uint64_t> snapshots;
    for (const TraceRecord& logged : log_.all()) {
      // A history is judged when the run is over, so the log may go on after the violation.
      if (logged.at > violation_.at) break;
      if (logged.what == OccurrenceKind::crashed) committed[logged.node] = 0;
      if (!logged.fact) continue;
      const bool involved = subjects_.nodes.contains(logged.node);
      bool is_relevant = subjects_.is_relevant(*logged.fact);
      if (const auto* appended = logged.fact->get_if<Appended>()) {
        last_index[logged.node] = appended->index.value;
        // The preceding entry shows which log an entry continues.
        if (involved && !is_relevant && subjects_.entries.contains(appended->index.value + 1)) {
          add_candidate_row(&logged, Relevance::preceding_entry);
        }
      } else if (const auto* truncated = logged.fact->get_if<Truncated>()) {
        is_relevant = covers_disputed_entry(truncated->last_kept.value, last_index[logged.node]);
        last_index[logged.node] = truncated->last_kept.value;
      } else if (const auto* taken = logged.fact->get_if<SnapshotTaken>()) {
        is_relevant = covers_disputed_entry(snapshots[logged.node], taken->index.value);
        snapshots[logged.node] = taken->index.value;
      } else if (const auto* commit = logged.fact->get_if<Committed>()) {
        is_relevant = covers_disputed_entry(committed[logged.node], commit->index.value);
        committed[logged.node] = commit->index.value;
      }
      // Returned does not name the key, so it is matched by its request.
      if (const auto* begun = logged.fact->get_if<Invoked>(); begun != nullptr && is_relevant) {
        subjects_.add(begun->request);
      }
      if (is_named_operation(logged)) add_candidate_row(&logged, Relevance::named_operation);
      if (!is_relevant || stated_at_first_boot(logged)) continue;
      add_candidate_row(&logged, involved ? Relevance::involved_fact : Relevance::bystander_fact);
      // The message that caused a truncation usually explains it.
      const TraceRecord* start = log_.start_of(logged.cause);
      if (involved && start != nullptr && logged.fact->is<Truncated>()) {
        add_candidate_row(start, Relevance::truncation_trigger);
      }
      if (start != nullptr && (logged.fact->kind().is_vote || logged.fact->is<Truncated>())) {
        rows_with_state_.insert(start->number);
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
  bool covers_disputed_entry(std::uint64_t low, std::uint64_t high) const {
    const auto next = subjects_.entries.upper_bound(low);
    return next != subjects_.entries.end() && *next <= high;
  }

  // Nominates the crashes, pauses and disk faults of the nodes involved.
  void select_node_faults(Time story_start) {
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
      const bool has_lasting_effect = changed_files || logged.what == OccurrenceKind::damaged;
      if ((logged.at < story_start && !has_lasting_effect) ||
          !subjects_.nodes.contains(logged.node)) {
        // A wrong answer points at no cause: any earlier fault of any node may have led to it.
        if (is_history_violation()) add_candidate_row(&logged, Relevance::distant_fault);
        continue;
      }
      add_candidate_row(
          &logged, &logged == trail_.crash ? Relevance::direct_cause : Relevance::involved_fault);
      add_crash_statement(logged);
    }
  }

  // Takes any fault or restart of an involved node, but only crashes and restarts get a statement.
  void add_crash_statement(const TraceRecord& logged) {
    std::vector<Statement>& crashes = involved_crashes_;
    if (logged.what == OccurrenceKind::crashed) {
      crashes.push_back(crash_statement(logged, log_, violation_.at));
    } else if (logged.what == OccurrenceKind::booted && !selection_.servers_are_opaque) {
      const TraceRecord* before =
          selection_.shows_steps ? log_.shown_before(logged, logged.node) : nullptr;
      crashes.push_back({&logged, Statement::Restarted{before}});
    }
    if (crashes.size() <= max_crash_statements) return;
    // A story that is told by facts keeps its first crashes. In the others, the last crashes before
    // the violation matter most.
    const bool keeps_last = selection_.shows_steps || selection_.servers_are_opaque;
    crashes.erase(keeps_last ? crashes.begin() : crashes.end() - 1);
  }

  // Tells the faults, and in any case the crashes of the nodes involved. Only those nodes' restarts
  // are told, because their states matter.
  void add_fault_statements() {
    Time conflict_start = violation_.at;
    for (const Statement& each : selection_.statements) {
      if (each.is_witness) conflict_start = std::min(conflict_start, each.at());
    }
    std::vector<Statement> faults =
        select_faults(scenario_, log_, outcome_, conflict_start, violation_.at);
    for (const Statement& each : involved_crashes_) {
      if (std::ranges::count(faults, each.record, &Statement::record) == 0) faults.push_back(each);
    }
    const auto tells_crash = [&](const Statement& each) { return each.record == trail_.crash; };
    if (trail_.crash != nullptr && std::ranges::none_of(faults, tells_crash))
      faults.push_back(crash_statement(*trail_.crash, log_, violation_.at));
    // What a crash did to an update is told after the crash.
    selection_.statements.insert(selection_.statements.begin(), faults.begin(), faults.end());
  }

  // Says how much a row of the timeline adds to the steps; 0 if it adds nothing. Each version of a
  // disputed entry matters most, but only the first node to append it.
  int milestone_rank(const TraceRecord& row, std::set<std::string>& told) const {
    if (!row.fact || !told.insert(names_.words(*row.fact)).second) return 0;
    const auto* appended = row.fact->get_if<Appended>();
    if (appended != nullptr && appended->index.value == selection_.disputed_entry) return 3;
    if (row.fact->is<Truncated>()) return 2;
    const Relevance relevance = candidate_rows_.at(row.number);
    return row.fact->is<Elected>() ||
           (outcome_.evidence.stall && relevance >= Relevance::last_progress);
  }

  // The witnesses alone say what clashes, but not how the nodes got there.
  void add_milestones() {
    std::vector<Statement>& statements = selection_.statements;
    std::set<std::string> told;
    std::vector<std::pair<int, std::uint64_t>> ranked;
    for (const StorySelection::Row& row : selection_.rows) {
      const int rank = milestone_rank(*row.record, told);
      if (rank > 0) ranked.emplace_back(rank, row.record->number);
    }
    std::stable_sort(ranked.begin(), ranked.end(), std::greater<>());
    for (const auto& [rank, number] : ranked) {
      if (statements.size() >= min_statements) break;
      const TraceRecord& row = log_[number];
      if (std::ranges::count(statements, row.event, &Statement::event) > 0) continue;
      // The message that made a node truncate its log usually explains that.
      const TraceRecord* trigger = row.fact->is<Truncated>() ? log_.start_of(row.cause) : nullptr;
      statements.push_back({&row, Statement::Happened{trigger}});
    }
  }

  // Selects the last faults that had not ended when the story starts, or for a wrong answer the
  // last of all. Crashes and pauses have rows at their nodes instead.
  void select_injected_faults(Time story_start) {
    std::vector<const Fault*>& faults = selection_.faults;
    for (const FaultRecord& each : outcome_.faults) {
      const Fault& fault = each.fault;
      if (!each.fired || fault.action.is<Crash>() || fault.action.is<Pause>()) {
        continue;
      }
      const Time end = fault.lasts ? saturating_add(fault.at, *fault.lasts) : Time::max();
      if (end < story_start && !is_history_violation()) continue;
      faults.push_back(&fault);
    }
    if (faults.size() > max_fault_rows) faults.erase(faults.begin(), faults.end() - max_fault_rows);
  }

  // Fills the rows that the injected faults leave with the most relevant candidates.
  void select_rows() {
    // Within a level of relevance, later events win, because they are closer to the violation.
    std::vector<std::pair<Relevance, std::uint64_t>> ranked;
    for (const auto& [number, relevance] : candidate_rows_) ranked.emplace_back(relevance, number);
    std::stable_sort(ranked.begin(), ranked.end(), std::greater<>());
    const std::size_t free_rows = StoryBuilder::max_rows - selection_.faults.size();
    if (ranked.size() > free_rows) {
      selection_.rows_left_out = ranked.size() - free_rows;
      ranked.resize(free_rows);
    }
    std::set<std::uint64_t> chosen;
    for (const auto& [relevance, number] : ranked) chosen.insert(number);
    for (const std::uint64_t number : chosen) {
      const TraceRecord& logged = log_[number];
      selection_.rows.push_back(
          {.record = &logged,
           .is_witness = candidate_rows_.at(number) == Relevance::witness,
           .is_named_operation = logged.fact && is_named_operation(logged),
           .shows_state = rows_with_state_.contains(number),
           .repeats = repeats_by_row_.contains(number) ? repeats_by_row_.at(number) : 0});
    }
  }

  const Scenario& scenario_;
  Names names_;
  const EventLog& log_;
  const RunOutcome& outcome_;
  const Violation& violation_;
  std::optional<FactSet> property_facts_;
  // The nodes, terms, entries and requests that the story is about.
  Subjects subjects_;
  // The witnesses are the events that together violate the property.
  std::vector<const TraceRecord*> witnesses_;
  // These steps produced the witnesses, or sent the answers that conflict.
  std::vector<EventId> conflicting_steps_;
  // The path through the servers of the update that a wrong answer has missed.
  Trail trail_;
  // These tell some crashes and restarts of the nodes involved.
  std::vector<Statement> involved_crashes_;

  // The keys of these three are positions in the log. select_rows() turns them into rows.
  std::map<std::uint64_t, Relevance> candidate_rows_;
  std::set<std::uint64_t> rows_with_state_;
  std::map<std::uint64_t, std::uint64_t> repeats_by_row_;

  StorySelection selection_;
};

}  // namespace

StorySelection select_story(const Scenario& scenario, const EventLog& log,
                            const RunOutcome& outcome) {
  SIM_ASSERT(!outcome.violations.empty(), "a story needs a violation");
  return StorySelector(scenario, log, outcome).select();
}

}  // namespace ballast
