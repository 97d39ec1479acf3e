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

std::uint32_t ObjectStates::number(SequentialObject machine) {
  const auto fresh = static_cast<std::uint32_t>(machines_.size());
  std::uint32_t at = by_fingerprint_.insert(machine.fingerprint(), 0, fresh);
  if (at != fresh) {
    while (machines_[at] != machine) {
      if (next_same_[at] == illegal) {
        next_same_[at] = fresh;
        at = fresh;
        break;
      }
      at = next_same_[at];
    }
    if (at != fresh) return at;
  }
  machine_bytes_ += machine.bytes();
  machines_.push_back(std::move(machine));
  next_same_.push_back(illegal);
  return fresh;
}

std::uint32_t ObjectStates::after(std::uint32_t state, std::uint32_t operation) {
  const std::uint32_t memo = steps_.find(state, operation);
  if (memo != PairTable::none) return memo;
  SequentialObject machine = machines_[state];
  const bool legal = machine.apply(history_.operations[operation]);
  return steps_.insert(state, operation, legal ? number(std::move(machine)) : illegal);
}

std::uint64_t ObjectStates::bytes() const {
  return machine_bytes_ + (machines_.capacity() - machines_.size()) * sizeof(SequentialObject) +
         next_same_.capacity() * 4 + by_fingerprint_.bytes() + steps_.bytes();
}

SequentialSearch::SequentialSearch(const History& history, Model model, const ReadsFrom& reads,
                                   const Causality& causality)
    : history_(history),
      reads_(reads),
      states_(history),
      sessions_(by_session(history)),
      where_(std::vector<std::uint32_t>(sessions_.size() + history.objects.size(), 0)) {
  const std::size_t n = history.operations.size();
  for (std::vector<std::uint32_t>& session : sessions_) {
    std::erase_if(session, [&](std::uint32_t i) {
      const RecordedOperation& op = history.operations[i];
      return !op.known() && op.action == Action::read;
    });
  }
  session_of_.assign(n, 0);
  for (std::uint32_t session = 0; session < sessions_.size(); ++session) {
    for (const std::uint32_t i : sessions_[session]) session_of_[i] = session;
  }
  after_.resize(n);
  waits_.assign(n, 0);
  for (const OrderGraph::Arc& arc : causality.arcs()) {
    if (arc.from >= n || arc.to >= n) continue;
    after_[arc.from].push_back(arc.to);
    ++waits_[arc.to];
  }
  unread_.assign(n + history.objects.size(), 0);
  for (std::uint32_t i = 0; i < n; ++i) {
    if (history.operations[i].known()) ++missing_;
    if (reads.writer[i] == ReadsFrom::nobody) continue;
    const bool first = reads.writer[i] == ReadsFrom::initial;
    ++unread_[first ? n + history.operations[i].object : reads.writer[i]];
  }
  position_.assign(sessions_.size(), 0);
  for (std::uint32_t object = 0; object < history.objects.size(); ++object) {
    state_.push_back(
        states_.number(SequentialObject(model, history.values, history.initial_of(object))));
    where_.set(sessions_.size() + object, state_.back());
    writer_.push_back(static_cast<std::uint32_t>(n + object));
  }
}

std::uint32_t SequentialSearch::head(std::uint32_t session) const {
  const std::vector<std::uint32_t>& all = sessions_[session];
  return position_[session] < all.size() ? all[position_[session]] : never;
}

bool SequentialSearch::may_take(std::uint32_t operation, std::uint32_t& state) {
  if (waits_[operation] > 0) return false;
  const RecordedOperation& op = history_.operations[operation];
  state = states_.after(state_[op.object], operation);
  if (state == ObjectStates::illegal) return false;
  if (!leaves(op)) return true;
  // A value must stay until all its readers are placed.
  const std::uint32_t writer = writer_[op.object];
  const std::uint32_t seen = reads_.writer[operation];
  const std::size_t n = history_.operations.size();
  const bool sees_it = seen == writer || (seen == ReadsFrom::initial && writer == n + op.object);
  return unread_[writer] == (sees_it ? 1 : 0);
}

void SequentialSearch::take(std::uint32_t operation, std::uint32_t state) {
  const RecordedOperation& op = history_.operations[operation];
  const std::size_t n = history_.operations.size();
  path_.push_back({operation, state_[op.object], writer_[op.object]});
  const std::uint32_t session = session_of_[operation];
  where_.set(session, ++position_[session]);
  if (state != state_[op.object]) {
    where_.set(sessions_.size() + op.object, state);
    state_[op.object] = state;
  }
  if (reads_.writer[operation] != ReadsFrom::nobody) {
    const bool first = reads_.writer[operation] == ReadsFrom::initial;
    --unread_[first ? n + op.object : reads_.writer[operation]];
  }
  if (leaves(op)) writer_[op.object] = operation;
  if (op.known()) --missing_;
  for (const std::uint32_t later : after_[operation]) --waits_[later];
}

void SequentialSearch::undo() {
  const Taken last = path_.back();
  path_.pop_back();
  const RecordedOperation& op = history_.operations[last.operation];
  const std::size_t n = history_.operations.size();
  const std::uint32_t session = session_of_[last.operation];
  where_.set(session, --position_[session]);
  if (last.state != state_[op.object]) {
    where_.set(sessions_.size() + op.object, last.state);
    state_[op.object] = last.state;
  }
  if (reads_.writer[last.operation] != ReadsFrom::nobody) {
    const bool first = reads_.writer[last.operation] == ReadsFrom::initial;
    ++unread_[first ? n + op.object : reads_.writer[last.operation]];
  }
  writer_[op.object] = last.writer;
  if (op.known()) ++missing_;
  for (const std::uint32_t later : after_[last.operation]) ++waits_[later];
}

// Places read-only operations as early as possible. Returns whether the order is complete.
bool SequentialSearch::take_reads() {
  for (std::uint32_t session = 0; session < sessions_.size(); ++session) {
    for (std::uint32_t i = head(session); i != never; i = head(session)) {
      std::uint32_t state = 0;
      if (!changes_nothing(history_.operations[i]) || !may_take(i, state)) break;
      take(i, state);
    }
  }
  return missing_ == 0;
}

bool SequentialSearch::visit() {
  const std::uint32_t number = where_.number();
  if (number >= visited_.size()) visited_.resize(number * std::size_t{2} + 64, false);
  const bool fresh = !visited_[number];
  visited_[number] = true;
  return fresh;
}

// Advances to the next branching point. Returns true if the search is finished.
bool SequentialSearch::arrive() {
  for (std::size_t before = path_.size();; before = path_.size()) {
    if (take_reads()) {
      answer_ = SearchStatus::yes;
      return true;
    }
    if (path_.size() == before) break;  // one read may unblock others
  }
  ++nodes_;
  if (path_.size() > deepest_ || nodes_ == 1) {
    deepest_ = path_.size();
    deepest_heads_.clear();
    for (std::uint32_t session = 0; session < sessions_.size(); ++session) {
      const std::uint32_t i = head(session);
      if (i != never && history_.operations[i].known()) deepest_heads_.push_back(i);
    }
  }
  if (!visit()) return false;
  const std::size_t begin = candidates_.size();
  for (std::uint32_t session = 0; session < sessions_.size(); ++session) {
    const std::uint32_t i = head(session);
    std::uint32_t state = 0;
    if (i != never && !changes_nothing(history_.operations[i]) && may_take(i, state)) {
      candidates_.push_back(i);
    }
  }
  // Try known operations first, in call order.
  sort_by(std::span(candidates_).subspan(begin), [this](std::uint32_t i) {
    const RecordedOperation& op = history_.operations[i];
    return (op.known() ? 0 : std::uint64_t{1} << 32) + op.called;
  });
  frames_.push_back({path_.size(), begin, begin});
  return false;
}

std::uint64_t SequentialSearch::bytes() const {
  return where_.bytes() + visited_.capacity() / 8 + states_.bytes() +
         path_.capacity() * sizeof(Taken) + candidates_.capacity() * 4 +
         frames_.capacity() * sizeof(Frame);
}

SearchStatus SequentialSearch::run(std::uint64_t nodes, std::uint64_t bytes_limit) {
  if (answer_ != SearchStatus::running) return answer_;
  const std::uint64_t limit = nodes_ + nodes;
  if (!begun_) {
    begun_ = true;
    if (arrive()) return answer_;
  }
  while (nodes_ < limit) {
    if (frames_.empty()) return answer_ = SearchStatus::no;
    if ((nodes_ & 1023) == 0 && bytes_limit > 0 && bytes() * 2 > bytes_limit) {
      return answer_ = SearchStatus::out_of_memory;
    }
    Frame& frame = frames_.back();
    while (path_.size() > frame.path) undo();
    if (frame.next == candidates_.size()) {
      candidates_.resize(frame.candidates);
      frames_.pop_back();
      continue;
    }
    const std::uint32_t operation = candidates_[frame.next++];
    std::uint32_t state = 0;
    if (!may_take(operation, state)) continue;
    take(operation, state);
    if (arrive()) return answer_;
  }
  return SearchStatus::running;
}

std::vector<std::uint32_t> SequentialSearch::order() const {
  std::vector<std::uint32_t> operations;
  for (const Taken& taken : path_) operations.push_back(taken.operation);
  return operations;
}

std::string refute_order(const History& history, Model model,
                         const std::vector<std::uint32_t>& order) {
  std::vector<SequentialObject> objects;
  for (std::uint32_t object = 0; object < history.objects.size(); ++object) {
    objects.emplace_back(model, history.values, history.initial_of(object));
  }
  std::vector<bool> there(history.operations.size(), false);
  const std::vector<std::vector<std::uint32_t>> sessions = by_session(history);
  std::vector<std::uint32_t> session_of(history.operations.size(), 0);
  for (std::uint32_t session = 0; session < sessions.size(); ++session) {
    for (const std::uint32_t i : sessions[session]) session_of[i] = session;
  }
  std::vector<std::uint32_t> last(sessions.size(), 0);
  for (const std::uint32_t i : order) {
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
std::vector<std::uint32_t> linear_order(const History& history, Model model,
                                        const SearchLimits& limits) {
  constexpr std::uint64_t max_nodes = 1'000'000;
  LinearizabilityCheck check(history, model, {limits.bytes, max_nodes});
  while (check.advance(std::uint64_t{1} << 14) && limits.has_time()) {
  }
  std::vector<std::uint32_t> order;
  if (check.answer() != Linearizability::yes) return order;
  std::vector<std::uint32_t> instant(history.operations.size(), 0);
  for (const ObjectVerdict& verdict : check.objects()) {
    std::uint32_t latest = 0;
    for (const std::uint32_t i : verdict.witness) {
      latest = std::max(latest, history.operations[i].called);
      instant[i] = latest;
      order.push_back(i);
    }
  }
  sort_by(order, [&](std::uint32_t each) { return instant[each]; });
  // An operation may end exactly when the next one of its process begins. Linearizability may then
  // swap the two, so verify the order.
  return refute_order(history, model, order).empty() ? order : std::vector<std::uint32_t>{};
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
    for (std::uint32_t i = 0; i < history.operations.size(); ++i) {
      original_.push_back(i);
      next_process_ = std::max(next_process_, history.operations[i].process + 1);
    }
  }

  bool exhausted() const { return spent_ >= max_work || !limits_.has_time(); }

  // Relaxes each group of `size` operations that the failure does not need.
  void relax_pieces(std::size_t size) {
    std::vector<std::uint32_t> needed = known();
    for (std::size_t from = 0; from < needed.size() && !exhausted(); from += size) {
      const std::vector<RecordedOperation> operations = part_.operations;
      const std::vector<std::uint32_t> original = original_;
      const auto end =
          needed.begin() + static_cast<std::ptrdiff_t>(std::min(from + size, needed.size()));
      relax({needed.begin() + static_cast<std::ptrdiff_t>(from), end});
      if (fails()) continue;
      part_.operations = operations;
      original_ = original;
    }
  }
  // The known operations, in indices of the whole history.
  std::vector<std::uint32_t> known() const {
    std::vector<std::uint32_t> all;
    for (std::size_t i = 0; i < original_.size(); ++i) {
      if (part_.operations[i].known()) all.push_back(original_[i]);
    }
    return all;
  }

 private:
  static constexpr std::uint64_t max_work = 4'000'000;  // operations looked at, and configurations
  static constexpr std::uint64_t max_nodes = 20'000;

  void relax(const std::vector<std::uint32_t>& all) {
    std::size_t kept = 0;
    for (std::size_t i = 0; i < original_.size(); ++i) {
      RecordedOperation op = part_.operations[i];
      const std::uint32_t index = original_[i];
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
  std::vector<std::uint32_t> original_;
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
    const std::vector<std::uint32_t> core = sequential_core(history, model, limits);
    std::string sentence =
        "no legal order respects the order of each process: the longest attempt places " +
        std::to_string(search.deepest()) + " of " + std::to_string(history.operations.size());
    const std::vector<std::uint32_t> heads = search.stuck_heads();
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

std::vector<std::uint32_t> sequential_core(const History& history, Model model,
                                           const SearchLimits& limits) {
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
