// Checks the client history when the run has ended: either all of it for linearizability, or each
// data store's part for the consistency model that it promises. In the first case, a long history
// is also checked during the run, so that old operations can be freed.
#include "sim/check/linearizable.h"

#include <algorithm>
#include <deque>
#include <map>
#include <span>
#include <utility>

#include "sim/base/sort.h"
#include "sim/check/decided_log.h"
#include "sim/check/open_operations.h"
#include "sim/history/history.h"
#include "sim/run/run_check.h"
#include "sim/run/safety/deliveries.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

// Whether some answer depended on the stored state: a read after an acknowledged update, or any
// read-modify-write. Otherwise the history proves nothing: even a broken store can acknowledge
// writes, and report that an unwritten key is empty.
bool has_state_dependent_answer(const std::deque<ClientOperation>& operations,
                                history::Model model) {
  // Maps each key to the time at which its first update was acknowledged.
  std::map<std::uint64_t, Time> first_update_at;
  for (const ClientOperation& op : operations) {
    if (!op.succeeded() || !knows(model, op.operation)) continue;
    const auto first = first_update_at.find(op.key);
    if (op.operation == Operation::read) {
      if (first != first_update_at.end() && first->second <= op.invoked) return true;
    } else if (op.operation != Operation::write && op.operation != Operation::enqueue &&
               op.operation != Operation::append) {
      return true;
    } else if (first == first_update_at.end() || op.returned < first->second) {
      first_update_at[op.key] = op.returned;
    }
  }
  return false;
}

// Collects the operations on one key, up to an event.
class KeyRecorder final : public Recorder {
 public:
  KeyRecorder(std::uint64_t key, EventId last) : key_(key), last_event_(last) {}

  bool wants_findings() const override { return false; }
  void line(const HistoryLine& line) override {
    const ClientOperation& op = *line.operation;
    if (op.key != key_ || line.event > last_event_) return;
    if (line.invocation) return operations.push_back(op);
    *std::ranges::lower_bound(operations, op.number, {}, &ClientOperation::number) = op;
  }

  std::deque<ClientOperation> operations;

 private:
  std::uint64_t key_;
  EventId last_event_;
};

// An update that its store may have executed several times.
struct RepeatedUpdate {
  const ClientOperation* operation;
  std::vector<RequestDeliveries::Arrival> arrivals;
  // Holds the position in the log of each execution after the first, or 0 where that is unknown.
  std::vector<std::uint32_t> repeat_slots = std::vector<std::uint32_t>(arrivals.size() - 1);
};

// Adds a copy of an operation that may take effect at any time after its invocation, or never.
// `slot` is its position in the log, if that is known.
void add_with_unknown_outcome(ClientOperation op, std::deque<ClientOperation>& operations,
                              std::uint32_t slot = 0) {
  if (op.operation == Operation::read) return;
  op.outcome = Completion::info;
  op.slot = slot;
  // The copy gets a process of its own, with a number far above those of the clients, so that it is
  // not ordered with its client's other operations.
  constexpr std::uint64_t first_synthetic_process = std::uint64_t{1} << 40;
  op.process = first_synthetic_process + operations.size();
  operations.push_back(op);
}

std::deque<ClientOperation> with_repeats(std::deque<ClientOperation> operations,
                                         std::span<const RepeatedUpdate> repeated) {
  for (const RepeatedUpdate& each : repeated) {
    for (const std::uint32_t slot : each.repeat_slots)
      add_with_unknown_outcome(*each.operation, operations, slot);
  }
  return operations;
}

// Assumes that the store executes each entry of its log, even if a later request of the session has
// preceded it. Gives the operations their slots, and returns the repeats that reached the log.
std::vector<RepeatedUpdate> place_in_log(std::deque<ClientOperation>& operations,
                                         std::vector<RepeatedUpdate> repeated,
                                         const DecidedLog& log) {
  const auto by_request = log.slots_by_request();
  for (ClientOperation& op : operations) {
    if (const auto* slots = by_request.find(digest(op.as_request()))) op.slot = slots->front();
  }
  for (RepeatedUpdate& each : repeated) {
    each.repeat_slots.clear();
    const auto* slots = by_request.find(digest(each.operation->as_request()));
    // An update may act only as often as it was delivered, whatever the log says.
    const std::size_t executions = slots ? std::min(slots->size(), each.arrivals.size()) : 0;
    for (std::size_t i = 1; i < executions; ++i) each.repeat_slots.push_back((*slots)[i]);
  }
  std::erase_if(repeated, [](const RepeatedUpdate& each) { return each.repeat_slots.empty(); });
  return repeated;
}

// Returns the history of one key up to `end`. Of the operations that were open then, updates get an
// unknown outcome and reads are left out.
std::deque<ClientOperation> key_history_until(const std::deque<ClientOperation>& all,
                                              std::uint64_t key, Time end) {
  std::deque<ClientOperation> known;
  for (const ClientOperation& op : all) {
    if (op.key != key || op.invoked > end) continue;
    op.returned <= end ? known.push_back(op) : add_with_unknown_outcome(op, known, op.slot);
  }
  return known;
}

// A binary search finds the shortest prefix of `repeated` that `explains` a violation. Returns the
// last update of that prefix, which is necessary. REQUIRES that `repeated` is not empty.
template <class Explains>
const RepeatedUpdate& last_needed(std::span<const RepeatedUpdate> repeated, Explains explains) {
  return *std::partition_point(
      repeated.begin(), repeated.end() - 1,
      [&](const RepeatedUpdate& last) { return !explains(std::span(repeated.data(), &last + 1)); });
}

bool is_same_violation(const LinearizabilityResult& a, const LinearizabilityResult& b) {
  return a.answer == b.answer && a.key == b.key && a.at == b.at;
}

class LinearizableCheck final : public RunCheck, public RunListener {
 public:
  explicit LinearizableCheck(const RunView& run)
      : RunCheck(Linearizable::name, run),
        options_(*run.scenario.check.linearizable),
        model_(model_of(options_.model)),
        next_check_size_(can_settle(model_) && !options_.as_promised &&
                                 !run.options.request_to_deduplicate
                             ? min_operations_per_check
                             : never) {
    if (run.scenario.workload) target_group_ = run.index_of(run.scenario.workload_target());
    if (options_.as_promised) stores_ = stores_of(run.scenario);
    if (!stores_.empty()) return;
    stores_ = {{{}, std::string(Linearizable::name)}};
    if (run.scenario.workload)
      stores_[0].groups = run.scenario.serving_groups(run.scenario.workload_target());
  }

  OccurrenceMask wants() const override {
    return mask_of(OccurrenceKind::crashed) | mask_of(OccurrenceKind::booted);
  }
  bool wants_requests() const override { return true; }
  void see(const Occurrence& seen, const World& world) override {
    if (seen.what == OccurrenceKind::received) {
      deliveries_.see(seen, world);
    } else if (seen.what == OccurrenceKind::crashed) {
      open_downtimes_[seen.node] = downtimes_.size();
      downtimes_.push_back({seen.node, seen.at});
    } else if (const auto down = open_downtimes_.take(seen.node)) {
      downtimes_[*down].to = seen.at;
    }
  }

  FactSet wanted_facts() const override {
    static const FactSet wanted =
        facts_where([](const FactKind& kind) { return kind.executes_command; }) |= facts<Decided>();
    return wanted;
  }
  void hear(const StatedFact& heard) override {
    if (run_.observer.group_of(heard.node) != target_group_) return;
    const auto* decided = heard.fact->get_if<Decided>();
    decided != nullptr ? log_.decide(*decided)
                       : log_.execute(heard.fact->kind().executed(*heard.fact));
  }

  std::uint64_t bytes_held() const override { return deliveries_.bytes_held() + log_.bytes_held(); }

  void judge_history_so_far(HistoryRecorder& history) override {
    if (history.kept_operations().size() < next_check_size_) return;
    Operations operations = history.kept_operations();
    const LinearizabilityResult result = check_history(stores_.front(), operations);
    next_check_size_ = never;
    if (result.answer == Linearizability::no)
      return report_result(stores_.front(), std::move(operations), result);
    if (result.answer == Linearizability::unknown) return;
    had_state_dependent_answer_ =
        had_state_dependent_answer_ || has_state_dependent_answer(operations, model_);
    log_.assign_slots(operations);
    log_.forget();
    deliveries_.forget();
    history.keep_only(open_operations(operations, model_, run_.world.now()));
    dropped_successes_ += result.succeeded - succeeded_among(history.kept_operations());
    has_dropped_operations_ = true;
    // If little could be forgotten, doubling avoids checking the same operations at every call.
    next_check_size_ = std::max(min_operations_per_check, 2 * history.kept_operations().size());
  }

  void judge_history(HistoryRecorder& history) override {
    Operations all = history.take();
    if (stores_.size() > 1) return check_each_store(all);
    if (stores_.front().promise.empty()) return;
    const LinearizabilityResult result = check_history(stores_.front(), all);
    report_result(stores_.front(), std::move(all), result);
  }

  void sum_up() override {
    if (why_store_untested_) starve(*why_store_untested_, /*optional=*/true);
    if (successes_checked_for_weaker_model_ > 0)
      report_.checks.push_back(
          {std::string(Linearizable::weaker), successes_checked_for_weaker_model_});
    if (successes_checked_for_linearizability_ > 0 || successes_checked_for_weaker_model_ == 0)
      tally(successes_checked_for_linearizability_);
  }

 private:
  using Operations = std::deque<ClientOperation>;
  // A history is checked in parts once it has this many operations. Smaller parts would save
  // memory, but a violation after the first part needs a replay; see recheck_whole_key_history().
  static constexpr std::size_t min_operations_per_check = std::size_t{1} << 16;
  static constexpr std::size_t never = ~std::size_t{0};

  static std::uint64_t succeeded_among(const Operations& operations) {
    return static_cast<std::uint64_t>(
        std::ranges::count_if(operations, &ClientOperation::succeeded));
  }
  static bool promises_weaker_model(const Store& store) {
    return store.promise != Linearizable::name;
  }
  static std::string property_of(const Store& store) {
    return std::string(promises_weaker_model(store) ? Linearizable::weaker : Linearizable::name);
  }

  // Judges each store on the operations that reached it. If an operation reached several stores,
  // any of them may have answered, so each store sees it with an unknown outcome.
  void check_each_store(const Operations& all) {
    std::vector<RequestDeliveries::ByRequest> requests_by_store;
    for (const Store& store : stores_) requests_by_store.push_back(deliveries_.executions(store));
    for (std::size_t i = 0; i < stores_.size() && report_.violations.empty(); ++i) {
      if (stores_[i].promise.empty()) continue;
      Operations store_history;
      bool has_shared_success = false;
      for (const ClientOperation& op : all) {
        const auto contains_request = [&](const auto& requests) {
          return requests.contains(op.request);
        };
        if (!contains_request(requests_by_store[i])) continue;
        const bool is_shared = std::ranges::count_if(requests_by_store, contains_request) > 1;
        is_shared ? add_with_unknown_outcome(op, store_history) : store_history.push_back(op);
        has_shared_success = has_shared_success || (is_shared && op.succeeded());
      }
      if (has_shared_success && !has_state_dependent_answer(store_history, model_)) {
        report_untested_store(stores_[i],
                              {"requests_span_stores",
                               "too few requests reached only one store; hedge and retry less"});
      }
      LinearizabilityResult result = check_history(stores_[i], store_history);
      if (result.answer == Linearizability::no) {
        // The groups may keep their data in a third one, and so see each other's updates.
        for (const ClientOperation& op : all) {
          if (!requests_by_store[i].contains(op.request))
            add_with_unknown_outcome(op, store_history);
        }
        result = search_for_valid_order(stores_[i], store_history, verdict_budget());
      }
      report_result(stores_[i], std::move(store_history), result);
    }
  }

  LinearizabilityResult check_history(const Store& store, Operations& operations) {
    if (const auto result = check_in_log_order(operations, log_.values(), model_)) return *result;
    log_.assign_slots(operations);
    return search_for_valid_order(store, operations, verdict_budget());
  }

  LinearizabilityResult search_for_valid_order(const Store& store, Operations operations,
                                               std::uint64_t budget) const {
    const NodeNames names = run_.scenario.node_names();
    if (promises_weaker_model(store))
      return check_consistency(std::move(operations), store.promise, budget, model_, names);
    return check_linearizable(std::move(operations), {budget, explanation_budget()}, model_, names,
                              downtimes_);
  }

  // Returns a number of search steps that take about as long as the run has. A step costs a
  // fraction of an event. The events of programs are far dearer, so those runs can afford the whole
  // budget.
  std::uint64_t steps_like_own_cost() const {
    constexpr std::uint64_t steps_per_event = 4;
    constexpr std::uint64_t least = 50'000;
    const auto has_program = [](const NodeGroup& group) { return bool(group.program); };
    if (std::ranges::any_of(run_.scenario.groups, has_program)) return options_.budget;
    return std::min(options_.budget, least + steps_per_event * run_.world.counters().events);
  }
  // A user who has set a budget wants to see it spent.
  std::uint64_t verdict_budget() const {
    const bool is_limited = run_.demands.limits_search && options_.budget == Linearizable{}.budget;
    return is_limited ? steps_like_own_cost() : options_.budget;
  }
  // Once a violation is certain, only its name and its explanation are at stake. Their budgets do
  // not depend on `limits_search`, so that a replay tells a failure as its sweep has.
  std::uint64_t explanation_budget() const {
    const std::uint64_t usual = SearchBudget{}.explanation;
    return run_.demands.stands_alone ? usual : std::min(usual, steps_like_own_cost() / 4);
  }
  // A bisection makes a dozen such searches. Each has a few steps for each operation, so that a
  // long history can still be traversed.
  std::uint64_t naming_budget(const Operations& operations) const {
    constexpr std::uint64_t steps_per_operation = 4;
    return (run_.demands.stands_alone ? options_.budget / 5 : steps_like_own_cost() / 8) +
           steps_per_operation * operations.size();
  }

  void report_result(const Store& store, Operations operations, LinearizabilityResult result) {
    const std::uint64_t succeeded = dropped_successes_ + result.succeeded;
    if (result.answer == Linearizability::no && has_dropped_operations_)
      recheck_whole_key_history(store, operations, result);
    if (result.answer == Linearizability::no) recheck_with_duplicates(store, operations, result);
    if (result.answer == Linearizability::no || had_state_dependent_answer_ ||
        has_state_dependent_answer(operations, model_)) {
      (promises_weaker_model(store) ? successes_checked_for_weaker_model_
                                    : successes_checked_for_linearizability_) += succeeded;
    } else if (succeeded > 0) {
      report_untested_store(
          store, {"no_read_after_write",
                  "no read succeeded after a write of its key; ask for both, with few keys"});
    }
    if (result.answer == Linearizability::unknown && verdict_budget() < options_.budget)
      result.sentence += ". A single run searches longer than a run of a sweep";
    if (result.answer == Linearizability::unknown)
      report_.claims.push_back({ClaimKind::check, property_of(store), ClaimState::undecided,
                                Note("consistency_undecided", result.sentence.text())
                                    .with("check", property_of(store))});
    if (result.answer != Linearizability::no) return;
    report_.evidence.explanation = result.explanation;
    for (const ClientOperation& op : operations) {
      if (result.sentence.mentions(op.request)) report_.evidence.requests.push_back(op);
    }
    report_.violations.push_back({property_of(store),
                                  result.sentence,
                                  run_.world.last_event(),
                                  result.at,
                                  result.client,
                                  {},
                                  std::string(result.anomaly)});
  }

  // Records why the client history says nothing about this store's consistency. That makes the run
  // inconclusive only if no other check covers the store, because its algorithm has no checks of
  // its own and has reported no decided value.
  void report_untested_store(const Store& store, const Note& why) {
    const NodeGroup& group = *store.groups.front();
    if (!group.abilities.has(Ability::own_checks) &&
        run_.observer.decisions(run_.index_of(group)) == 0)
      return starve(why);
    why_store_untested_ = why;
  }

  // Old operations were dropped to save memory, but the violation may involve one. So this reruns
  // the scenario to collect the key's whole history. If that fails the check too, it replaces
  // `operations` and `result`.
  void recheck_whole_key_history(const Store& store, Operations& operations,
                                 LinearizabilityResult& result) const {
    Scenario scenario = run_.scenario;
    scenario.check.linearizable.reset();
    scenario.until = run_.world.now() - Time{};
    scenario.expect.reset();
    const std::unique_ptr<ProgramLog> discarded = programs().listen(scenario);
    KeyRecorder recorder(result.key, run_.world.last_event());
    ballast::run(scenario, run_.demands, {.recorder = &recorder, .reseed = run_.options.reseed});
    LinearizabilityResult whole =
        search_for_valid_order(store, recorder.operations, verdict_budget());
    if (whole.answer != Linearizability::no) return;
    result = std::move(whole);
    operations = std::move(recorder.operations);
  }

  // Tests whether duplicate execution explains a violation, and updates `result`. It checks the
  // history again, and lets each update take effect as often as it was delivered.
  void recheck_with_duplicates(const Store& store, const Operations& operations,
                               LinearizabilityResult& result) {
    const auto executions = deliveries_.executions(store);
    std::vector<RepeatedUpdate> repeated;
    for (const ClientOperation& op : operations) {
      const auto found = executions.find(op.request);
      if (op.operation != Operation::read && found != executions.end() && found->second.size() > 1)
        repeated.push_back({&op, found->second});
    }
    if (repeated.empty()) return;
    // If the store may repeat updates, this search decides the verdict.
    const std::uint64_t budget =
        store.repeater != nullptr ? verdict_budget() : naming_budget(operations);
    if (explain_by_log(store, operations, repeated, budget, result)) return;
    const LinearizabilityResult lenient =
        search_for_valid_order(store, with_repeats(operations, repeated), budget);
    if (is_same_violation(lenient, result)) return;
    if (store.repeater != nullptr || run_.options.request_to_deduplicate ||
        lenient.answer == Linearizability::no) {
      result = lenient;
      if (result.answer == Linearizability::unknown && promises_weaker_model(store))
        result.sentence =
            Sentence("{} cannot be judged if a write takes effect twice", store.promise);
    } else if (lenient.answer == Linearizability::unknown) {
      // Repeated values need the slow search, which has run out of budget. It may still finish on
      // the shorter history that ends at the violation.
      const Operations prefix = key_history_until(operations, result.key, result.at);
      const LinearizabilityResult prefix_result = search_for_valid_order(store, prefix, budget);
      if (prefix.size() < operations.size() && prefix_result.answer == Linearizability::no)
        recheck_with_duplicates(store, prefix, result = prefix_result);
    } else {
      const auto explains = [&](std::span<const RepeatedUpdate> some) {
        return !is_same_violation(
            search_for_valid_order(store, with_repeats(operations, some), budget), result);
      };
      suspect_duplicate_execution(last_needed(repeated, explains), result);
    }
  }

  // Does the work of recheck_with_duplicates() without its searches, which many repeats make slow.
  // Returns false, and changes nothing, unless the order of the log explains the history.
  bool explain_by_log(const Store& store, Operations operations,
                      const std::vector<RepeatedUpdate>& repeated, std::uint64_t budget,
                      LinearizabilityResult& result) {
    std::vector<RepeatedUpdate> logged = place_in_log(operations, repeated, log_);
    if (logged.empty() || promises_weaker_model(store)) return false;
    const LinearizabilityResult lenient = check_by_log(store, with_repeats(operations, logged));
    if (lenient.answer != Linearizability::yes) return false;
    if (store.repeater != nullptr || run_.options.request_to_deduplicate) {
      result = lenient;
      return true;
    }
    std::erase_if(logged, [&](const RepeatedUpdate& each) {
      return each.operation->key != result.key || each.operation->invoked > result.at;
    });
    if (logged.empty()) return false;
    // The suspect is the last repeat that the log needs to explain the answers up to the violation.
    sort_by(logged, [](const RepeatedUpdate& each) { return each.repeat_slots.front(); });
    const Operations prefix = key_history_until(operations, result.key, result.at);
    const RepeatedUpdate& suspect = last_needed(logged, [&](std::span<const RepeatedUpdate> some) {
      return check_by_log(store, with_repeats(prefix, some)).answer == Linearizability::yes;
    });
    // A repeat may be visible and yet harmless, so the suspect must explain those answers alone.
    const Operations with_suspect = with_repeats(prefix, {&suspect, 1});
    if (search_for_valid_order(store, with_suspect, budget).answer != Linearizability::yes)
      return false;
    suspect_duplicate_execution(suspect, result);
    return true;
  }

  // The check tries the order of the log before it spends any of its budget.
  LinearizabilityResult check_by_log(const Store& store, Operations operations) const {
    return search_for_valid_order(store, std::move(operations), /*budget=*/1);
  }

  // A real stale read of the update's value would look the same, so sim/explain/duplicates.cc has
  // to confirm this.
  void suspect_duplicate_execution(const RepeatedUpdate& update,
                                   const LinearizabilityResult& result) {
    const ClientOperation& op = *update.operation;
    const auto &first = update.arrivals[0], &second = update.arrivals[1];
    Sentence headline("{}", title_of(history::ObjectAnomaly::duplicate_execution));
    headline += Sentence(": {}'s {}{} on key {} reached {} at {} and {} at {}; {}", op.client,
                         op.operation, op.value == 0 ? "" : " " + std::to_string(op.value),
                         KeyId{op.key}, first.to, first.at, second.to, second.at, result.symptom);
    for (const Subject subject : result.sentence.subjects()) headline.about(subject);
    report_.evidence.suspect = {op.request,
                                {first.event, second.event},
                                headline.about(op.request),
                                deliveries_.why_repeated(op.request)};
  }

  const Linearizable& options_;
  history::Model model_;
  std::vector<Store> stores_;
  std::optional<std::size_t> target_group_;
  DecidedLog log_;  // This is the log of that group.
  RequestDeliveries deliveries_{run_};
  std::vector<Downtime> downtimes_;
  HashMap<NodeId, std::size_t> open_downtimes_;  // Maps a crashed node to its index in downtimes_.
  std::size_t next_check_size_;  // The history is checked when it has this many operations.
  // Says why the history has not tested a store, if other checks cover that store.
  std::optional<Note> why_store_untested_;
  bool has_dropped_operations_ = false;
  // An answer that has since been freed depended on the stored state.
  bool had_state_dependent_answer_ = false;
  std::uint64_t dropped_successes_ = 0;
  std::uint64_t successes_checked_for_linearizability_ = 0;
  std::uint64_t successes_checked_for_weaker_model_ = 0;
};

const RegisterRunCheck linearizable_check(
    {Linearizable::name, Linearizable::doc, 10,
     &make_if_requested<LinearizableCheck, &CheckSpec::linearizable>});
const RegisterRunCheck consistency_property(
    {Linearizable::weaker, "Each store keeps the consistency model that it promises.", 11});

}  // namespace

}  // namespace ballast
