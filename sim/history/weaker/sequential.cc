#include "sim/history/weaker/sequential.h"

#include <algorithm>
#include <span>

#include "sim/base/assert.h"
#include "sim/base/sort.h"
#include "sim/history/linearizability/check.h"

namespace ballast::history {
namespace {

bool changes_nothing(const RecordedOperation& op) {
  return op.known() && (op.action == Action::read || op.outcome == Observed::refused);
}

}  // namespace

StateIndex ObjectStates::number(SequentialObject machine) {
  const StateIndex fresh = machines_.fresh();
  StateIndex at(by_fingerprint_.insert(machine.fingerprint(), 0, fresh));
  for (; at != fresh; at = next_with_same_fingerprint_[at]) {
    if (machines_[at] == machine) return at;
    if (!next_with_same_fingerprint_[at].exists()) next_with_same_fingerprint_[at] = fresh;
  }
  machine_bytes_ += machine.bytes() - sizeof machine;
  next_with_same_fingerprint_.add({});
  return machines_.add(std::move(machine));
}

StateIndex ObjectStates::after(StateIndex state, OperationIndex operation) {
  constexpr std::uint32_t illegal = PairTable::none - 1;
  std::uint32_t next = transitions_.find(state, operation);
  if (next == PairTable::none) {
    SequentialObject machine = machines_[state];
    const bool is_legal = machine.apply(history_.operations[operation]);
    next = transitions_.insert(state, operation, is_legal ? number(std::move(machine)) : illegal);
  }
  return next == illegal ? StateIndex{} : StateIndex(next);
}

std::uint64_t ObjectStates::bytes() const {
  return machine_bytes_ + machines_.bytes() + next_with_same_fingerprint_.bytes() +
         by_fingerprint_.bytes() + transitions_.bytes();
}

// --- Interleaving --------------------------------------------------------------------------------

Interleaving::Interleaving(const History& history, Model model, const ReadsFrom& reads,
                           const Causality& causality)
    : history_(history),
      reads_(reads),
      states_(history),
      operations_(history.operations.size()),
      objects_(history.objects.size()),
      missing_readers_of_initial_(history.objects.size()),
      identity_({}) {
  for (OperationList& session : by_session(history)) {
    std::erase_if(session, [&](OperationIndex each) {
      return !history.operations[each].known() && history.operations[each].action == Action::read;
    });
    for (const OperationIndex each : session) operations_[each].session = sessions_.fresh();
    sessions_.add({std::move(session)});
  }
  identity_ = TupleId(std::vector<std::uint32_t>(sessions_.size() + objects_.size()));
  for (const OrderGraph::Arc& arc : causality.arcs()) {
    if (arc.from >= operations_.size() || arc.to >= operations_.size()) continue;
    operations_[OperationIndex(arc.from)].successors.emplace_back(arc.to);
    ++operations_[OperationIndex(arc.to)].missing_predecessors;
  }
  for (const OperationIndex each : history.indexes()) {
    if (history.operations[each].known()) ++missing_;
    if (std::uint32_t* readers = missing_readers_with(each)) ++*readers;
  }
  for (std::uint32_t object = 0; object < objects_.size(); ++object) {
    const SequentialObject initial(model, history.values, history.initial_of(object));
    set_state(object, {states_.number(initial), {}});
  }
}

std::uint32_t* Interleaving::missing_readers_with(OperationIndex reader) {
  const std::uint32_t writer = reads_.writer[reader];
  if (writer == ReadsFrom::nobody) return nullptr;
  return writer == ReadsFrom::initial
             ? &missing_readers_of_initial_[history_.operations[reader].object]
             : &operations_[OperationIndex(writer)].missing_readers;
}

void Interleaving::set_state(std::uint32_t object, ObjectNow now) {
  if (now.state != objects_[object].state) identity_.set(sessions_.size() + object, now.state);
  objects_[object] = now;
}

OperationIndex Interleaving::head(SessionIndex session) const {
  const auto& [operations, placed] = sessions_[session];
  return placed < operations.size() ? operations[placed] : OperationIndex{};
}

StateIndex Interleaving::state_after(OperationIndex head) {
  if (operations_[head].missing_predecessors > 0) return {};
  return states_.after(objects_[history_.operations[head].object].state, head);
}

bool Interleaving::hides_unread_value(OperationIndex head) const {
  const RecordedOperation& op = history_.operations[head];
  if (!leaves(op)) return false;
  const OperationIndex writer = objects_[op.object].writer;
  const std::uint32_t readers = writer.exists() ? operations_[writer].missing_readers
                                                : missing_readers_of_initial_[op.object];
  const bool is_reader = reads_.writer[head] == (writer.exists() ? writer : ReadsFrom::initial);
  return readers != (is_reader ? 1 : 0);
}

void Interleaving::append(OperationIndex operation, StateIndex state_after) {
  const RecordedOperation& op = history_.operations[operation];
  const SessionIndex session = operations_[operation].session;
  SIM_ASSERT(head(session) == operation && state_after.exists(), "only a legal head comes next");
  const ObjectNow before = objects_[op.object];
  order_.push_back({operation, before});
  identity_.set(session, ++sessions_[session].placed);
  set_state(op.object, {state_after, leaves(op) ? operation : before.writer});
  if (std::uint32_t* readers = missing_readers_with(operation)) --*readers;
  if (op.known()) --missing_;
  for (const OperationIndex later : operations_[operation].successors)
    --operations_[later].missing_predecessors;
}

void Interleaving::shorten_to(std::size_t size) {
  for (; order_.size() > size; order_.pop_back()) {
    const auto [operation, before] = order_.back();
    const RecordedOperation& op = history_.operations[operation];
    const SessionIndex session = operations_[operation].session;
    identity_.set(session, --sessions_[session].placed);
    set_state(op.object, before);
    if (std::uint32_t* readers = missing_readers_with(operation)) ++*readers;
    if (op.known()) ++missing_;
    for (const OperationIndex later : operations_[operation].successors)
      ++operations_[later].missing_predecessors;
  }
}

OperationList Interleaving::order() const {
  OperationList operations;
  for (const Placed& each : order_) operations.push_back(each.operation);
  return operations;
}

std::uint64_t Interleaving::bytes() const {
  return identity_.bytes() + states_.bytes() + order_.capacity() * sizeof(Placed);
}

// --- The search ----------------------------------------------------------------------------------

StateIndex SequentialSearch::state_if_allowed(OperationIndex head) {
  if (pruning_.has(Rule::stay_until_read) && order_.hides_unread_value(head)) return {};
  return order_.state_after(head);
}

// One read may let a read of another session go, so this repeats until nothing moves.
void SequentialSearch::append_legal_reads() {
  for (std::size_t before = never; before != order_.size() && !order_.is_complete();) {
    before = order_.size();
    for (const auto session : order_.sessions()) {
      for (OperationIndex head = order_.head(session); head.exists(); head = order_.head(session)) {
        if (!changes_nothing(history_.operations[head])) break;
        const StateIndex state = order_.state_after(head);
        if (!state.exists()) break;
        order_.append(head, state);
      }
    }
  }
}

void SequentialSearch::note_depth() {
  if (order_.size() <= deepest_ && nodes_ > 1) return;
  deepest_ = order_.size();
  deepest_heads_.clear();
  for (const auto session : order_.sessions()) {
    const OperationIndex head = order_.head(session);
    if (head.exists() && history_.operations[head].known()) deepest_heads_.push_back(head);
  }
}

bool SequentialSearch::is_first_visit() {
  const std::uint32_t number = order_.number();
  if (number >= visited_.size()) visited_.resize(number * std::size_t{2} + 64, false);
  if (visited_[number]) return false;
  visited_[number] = true;
  return true;
}

void SequentialSearch::arrive() {
  const bool reads_are_placed = pruning_.has(Rule::eager_reads);
  if (reads_are_placed) append_legal_reads();
  if (order_.is_complete()) {
    status_ = SearchStatus::yes;
    return;
  }
  ++nodes_;
  note_depth();
  if (pruning_.has(Rule::visited_configurations) && !is_first_visit()) return;
  const std::size_t first = candidates_.size();
  for (const auto session : order_.sessions()) {
    const OperationIndex head = order_.head(session);
    if (!head.exists() || (reads_are_placed && changes_nothing(history_.operations[head])))
      continue;
    if (state_if_allowed(head).exists()) candidates_.push_back(head);
  }
  // Known operations are tried first, in the order of their calls.
  sort_by(std::span(candidates_).subspan(first), [this](OperationIndex each) {
    const RecordedOperation& op = history_.operations[each];
    return (op.known() ? 0 : std::uint64_t{1} << 32) + op.called;
  });
  branches_.push_back({order_.size(), first, first});
}

std::uint64_t SequentialSearch::bytes() const {
  return order_.bytes() + visited_.capacity() / 8 +
         candidates_.capacity() * sizeof(OperationIndex) + branches_.capacity() * sizeof(Branch);
}

SearchStatus SequentialSearch::run(std::uint64_t nodes, std::uint64_t max_bytes) {
  const std::uint64_t limit = nodes_ + nodes;
  if (status_ == SearchStatus::running && nodes_ == 0) arrive();
  while (status_ == SearchStatus::running && nodes_ < limit) {
    if (branches_.empty()) return status_ = SearchStatus::no;
    if (nodes_ % 1024 == 0 && max_bytes > 0 && bytes() * 2 > max_bytes)
      return status_ = SearchStatus::out_of_memory;
    Branch& branch = branches_.back();
    if (branch.next_candidate == candidates_.size()) {
      candidates_.resize(branch.first_candidate);
      branches_.pop_back();
      continue;
    }
    order_.shorten_to(branch.placed);
    const OperationIndex head = candidates_[branch.next_candidate++];
    order_.append(head, order_.state_after(head));
    arrive();
  }
  return status_;
}

std::string refute_order(const History& history, Model model, const OperationList& order) {
  std::vector<SequentialObject> objects;
  for (std::uint32_t object = 0; object < history.objects.size(); ++object) {
    objects.emplace_back(model, history.values, history.initial_of(object));
  }
  std::vector<bool> there(history.operations.size(), false);
  const std::vector<OperationList> sessions = by_session(history);
  std::vector<std::uint32_t> session_of(history.operations.size(), 0);
  for (std::uint32_t session = 0; session < sessions.size(); ++session) {
    for (const OperationIndex i : sessions[session]) session_of[i] = session;
  }
  std::vector<std::uint32_t> last(sessions.size(), 0);
  for (const OperationIndex i : order) {
    const RecordedOperation& op = history.operations[i];
    if (there[i]) return in_brief(history, i) + " appears twice";
    there[i] = true;
    if (last[session_of[i]] > i) {
      return in_brief(history, i) + " follows a later operation of its session";
    }
    last[session_of[i]] = i;
    if (!objects[op.object].apply(op)) return in_brief(history, i) + " is not legal there";
  }
  for (std::uint32_t i = 0; i < there.size(); ++i) {
    if (history.operations[i].known() && !there[i]) return in_brief(history, i) + " is left out";
  }
  return "";
}

namespace {

// Linearizability implies sequential consistency and is cheaper to check, so try it first. Merges
// the orders of the objects by their linearization points.
OperationList linear_order(const History& history, Model model, const SearchLimits& limits) {
  constexpr std::uint64_t max_nodes = 1'000'000;
  LinearizabilityCheck check(history, model, {limits.bytes, max_nodes});
  while (check.advance(std::uint64_t{1} << 14) && limits.has_time()) {
  }
  OperationList order;
  if (check.answer() != Linearizability::yes) return order;
  std::vector<std::uint32_t> instant(history.operations.size(), 0);
  for (const ObjectVerdict& verdict : check.objects()) {
    std::uint32_t latest = 0;
    for (const OperationIndex i : verdict.witness) {
      latest = std::max(latest, history.operations[i].called);
      instant[i] = latest;
      order.push_back(i);
    }
  }
  sort_by(order, [&](OperationIndex each) { return instant[each]; });
  // An operation may end exactly when the next one of its process begins. Linearizability may then
  // swap the two, so verify the order.
  return refute_order(history, model, order).empty() ? order : OperationList{};
}

// Derives ordering constraints up to a fixed point. Reports a cycle and returns false if they
// conflict.
bool saturate(Causality& causality, const SearchLimits& limits, ConsistencyVerdict& verdict) {
  std::uint64_t work = std::uint64_t{1} << 32;
  const std::uint64_t round = causality.bytes() + 1;
  bool news = true;
  while (news) {
    if (!causality.count()) {
      causality.words().report_cycles(causality.graph(), verdict);
      return verdict.breach_count == 0;
    }
    if (work < round || !limits.has_time()) break;
    work -= round;
    const bool hidden = causality.add_hidden();
    news = causality.add_replaced() || hidden;
  }
  return true;
}

SearchStatus plain_answer(const History& history, Model model, const ReadsFrom& reads,
                          const Causality& causality, std::uint64_t nodes, std::uint64_t bytes,
                          std::uint64_t& spent) {
  SequentialSearch search(history, model, reads, causality);
  const SearchStatus answer = search.run(nodes, bytes);
  spent += search.nodes();
  return answer;
}

ReadsFrom reads_of(const History& history, Model model) {
  if (model == Model::reg || model == Model::cas_register || model == Model::kv) {
    return find_writers(history, false);
  }
  ReadsFrom reads;
  reads.writer.assign(history.operations.size(), ReadsFrom::nobody);
  reads.skipped.assign(history.objects.size(), true);
  return reads;
}

// A history whose operations are relaxed one after the other.
class RelaxedHistory {
 public:
  RelaxedHistory(const History& history, Model model, const SearchLimits& limits)
      : model_(model), limits_(limits), part_(history), next_process_(0) {
    for (const OperationIndex i : history.indexes()) {
      original_.push_back(i);
      next_process_ = std::max(next_process_, history.operations[i].process + 1);
    }
  }

  bool exhausted() const { return spent_ >= max_work || !limits_.has_time(); }

  // Relaxes each group of `size` operations that the failure does not need.
  void relax_pieces(std::size_t size) {
    OperationList needed = known();
    for (std::size_t from = 0; from < needed.size() && !exhausted(); from += size) {
      const std::vector<RecordedOperation> operations = part_.operations;
      const OperationList original = original_;
      const auto end =
          needed.begin() + static_cast<std::ptrdiff_t>(std::min(from + size, needed.size()));
      relax({needed.begin() + static_cast<std::ptrdiff_t>(from), end});
      if (fails()) continue;
      part_.operations = operations;
      original_ = original;
    }
  }
  // The known operations, in indices of the whole history.
  OperationList known() const {
    OperationList all;
    for (std::size_t i = 0; i < original_.size(); ++i) {
      if (part_.operations[i].known()) all.push_back(original_[i]);
    }
    return all;
  }

 private:
  static constexpr std::uint64_t max_work = 4'000'000;  // operations looked at, and configurations
  static constexpr std::uint64_t max_nodes = 20'000;

  void relax(const OperationList& all) {
    std::size_t kept = 0;
    for (std::size_t i = 0; i < original_.size(); ++i) {
      RecordedOperation op = part_.operations[i];
      const OperationIndex index = original_[i];
      if (std::binary_search(all.begin(), all.end(), index)) {
        if (changes_nothing(op)) continue;
        op.outcome = Observed::unknown;
        op.returned = never;
        op.process = next_process_++;  // frees it from program order
        if (op.action == Action::dequeue || op.action == Action::propose) op.result = nil;
      }
      part_.operations[kept] = op;
      original_[kept++] = index;
    }
    part_.operations.resize(kept);
    original_.resize(kept);
  }

  bool fails() {
    spent_ += part_.operations.size() * 4;
    const ReadsFrom reads = reads_of(part_, model_);
    if (reads.breach_count > 0) return true;
    Causality causality(part_, reads);
    ConsistencyVerdict ignored;
    if (!saturate(causality, limits_, ignored)) return ignored.breach_count > 0;
    return plain_answer(part_, model_, reads, causality, max_nodes, limits_.bytes, spent_) ==
           SearchStatus::no;
  }

  Model model_;
  const SearchLimits& limits_;
  History part_;
  OperationList original_;
  std::int64_t next_process_;
  std::uint64_t spent_ = 0;
};

void search_order(const History& history, Model model, const ReadsFrom& reads,
                  const Causality& causality, const SearchLimits& limits,
                  ConsistencyVerdict& verdict) {
  SequentialSearch search(history, model, reads, causality);
  SearchStatus answer = SearchStatus::running;
  while (answer == SearchStatus::running && limits.has_time()) {
    std::uint64_t portion = std::uint64_t{1} << 14;
    if (limits.nodes > 0) portion = std::min(portion, limits.nodes - search.nodes());
    if (portion == 0) break;
    answer = search.run(portion, limits.bytes);
  }
  verdict.configurations = search.nodes();
  if (answer == SearchStatus::yes) {
    verdict.witness = search.order();
  } else if (answer == SearchStatus::no) {
    const OperationList core = sequential_core(history, model, limits);
    std::string sentence =
        "no legal order respects the order of each process: the longest attempt places " +
        std::to_string(search.deepest()) + " of " + std::to_string(history.operations.size());
    const OperationList heads = search.stuck_heads();
    for (std::size_t i = 0; i < heads.size() && i < 4; ++i) {
      sentence += (i == 0 ? ", and none of " : ", ") + with_process(history, heads[i]);
    }
    sentence += heads.empty() ? "" : " can come next";
    if (core.size() < history.operations.size()) {
      sentence += "; " + std::to_string(core.size()) + " of them contradict each other already";
    }
    add_breach(verdict, {history.operations[core[0]].object, core, sentence});
  } else {
    verdict.unchecked.push_back("the search for an order reached its limit after " +
                                std::to_string(search.nodes()) + " configurations");
  }
}

}  // namespace

OperationList sequential_core(const History& history, Model model, const SearchLimits& limits) {
  RelaxedHistory weaker(history, model, limits);
  for (std::size_t size = std::max<std::size_t>(history.operations.size() / 2, 1);; size /= 2) {
    weaker.relax_pieces(std::max<std::size_t>(size, 1));
    if (size <= 1 || weaker.exhausted()) return weaker.known();
  }
}

ConsistencyVerdict judge_sequential(const History& history, Model model,
                                    const SearchLimits& limits) {
  ConsistencyVerdict verdict;
  verdict.witness = linear_order(history, model, limits);
  if (verdict.witness.empty() && !history.operations.empty()) {
    const ReadsFrom reads = reads_of(history, model);
    verdict.breaches = reads.breaches;
    verdict.breach_count = reads.breach_count;
    Causality causality(history, reads);
    const bool fits = limits.bytes == 0 || causality.bytes() <= limits.bytes;
    if (verdict.breach_count == 0 && (!fits || saturate(causality, limits, verdict))) {
      search_order(history, model, reads, causality, limits, verdict);
    }
  }
  conclude(verdict);
  if (verdict.answer == Holds::yes) {
    const std::string wrong = refute_order(history, model, verdict.witness);
    SIM_ASSERT(wrong.empty(), "the witness of sequential consistency replays");
  }
  return verdict;
}

}  // namespace ballast::history
