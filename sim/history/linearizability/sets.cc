#include "sim/history/linearizability/sets.h"

#include <algorithm>
#include <map>

#include "sim/base/sort.h"

namespace ballast::history {
namespace {

// A read and all that it returned, sorted.
struct SetRead {
  OperationIndex operation;
  std::vector<Word> members;
};

class SetOrder {
 public:
  SetOrder(const History& history, const OperationList& operations)
      : history_(history), first_(history.values.elements(history.initial_of(operations))) {
    for (const OperationIndex index : operations) {
      const RecordedOperation& op = at(index);
      if (op.action == Action::add) {
        adds_[op.argument].push_back(index);
      } else if (op.known()) {
        reads_.push_back({index, history.values.elements(op.result)});
        std::vector<Word>& members = reads_.back().members;
        sort_ascending(members);
      }
    }
    sort_by(reads_, [](const SetRead& each) { return each.members.size(); });
  }

  Finding check() {
    const std::vector<Word>* before = &first_;
    for (const Word member : first_) {
      if (const auto added = adds_.find(member); added != adds_.end()) {
        for (const OperationIndex index : added->second) put_afloat(index);
      }
    }
    for (std::size_t i = 0; i < reads_.size(); ++i) {
      const SetRead& read = reads_[i];
      if (!std::includes(read.members.begin(), read.members.end(), before->begin(),
                         before->end())) {
        return i == 0 ? lack_first(read) : disagree(reads_[i - 1], read);
      }
      std::vector<Word> fresh;
      std::set_difference(read.members.begin(), read.members.end(), before->begin(), before->end(),
                          std::back_inserter(fresh));
      if (std::adjacent_find(read.members.begin(), read.members.end()) != read.members.end()) {
        return refuse(read.operation, "it returned an element twice");
      }
      OperationList firsts;
      for (const Word member : fresh) {
        const auto added = adds_.find(member);
        if (added == adds_.end()) {
          return refuse(read.operation, "nobody ever added " + history_.values.say(member));
        }
        firsts.push_back(added->second.front());  // the earliest constrains least
      }
      emit_in_order(firsts);
      emit(read.operation);
      before = &read.members;
    }
    for (const auto& [element, indices] : adds_) {
      if (!std::binary_search(before->begin(), before->end(), element)) {
        for (const OperationIndex index : indices) put_afloat(index);
      }
    }
    emit_floating(never);
    return std::move(finding_);
  }

 private:
  const RecordedOperation& at(OperationIndex index) const { return history_.operations[index]; }

  Finding refuse(OperationIndex index, const std::string& why) const {
    return {{}, say(at(index), history_.values) + ": " + why, index};
  }
  Finding disagree(const SetRead& a, const SetRead& b) const {
    std::vector<Word> lacking;
    std::set_difference(a.members.begin(), a.members.end(), b.members.begin(), b.members.end(),
                        std::back_inserter(lacking));
    return refuse(b.operation, "it lacks " + history_.values.say(lacking.front()) + ", which the " +
                                   say(at(a.operation), history_.values) +
                                   " has, and has what that one lacks: no order of the two fits");
  }

  Finding lack_first(const SetRead& read) const {
    const auto lacking = std::find_if(first_.begin(), first_.end(), [&](Word member) {
      return !std::binary_search(read.members.begin(), read.members.end(), member);
    });
    return refuse(read.operation,
                  "it lacks " + history_.values.say(*lacking) + ", which was there from the start");
  }

  // Reads of equal sets keep the order of their calls: they were sorted stably.
  void emit(OperationIndex index) {
    emit_floating(at(index).called);
    finding_.witness.push_back(index);
  }
  void emit_in_order(OperationList& indices) {
    sort_indexes(indices);
    for (const OperationIndex index : indices) {
      emit(index);
      float_rest(at(index).argument);
    }
  }
  // Repeated adds of an element change nothing, so only real time constrains them.
  void float_rest(Word member) {
    const OperationList& all = adds_[member];
    for (std::size_t i = 1; i < all.size(); ++i) put_afloat(all[i]);
  }
  void put_afloat(OperationIndex index) {
    if (!at(index).known()) return;
    floating_.emplace_back(at(index).returned, index);
    std::push_heap(floating_.begin(), floating_.end(), std::greater<>());
  }
  void emit_floating(std::uint32_t before) {
    while (!floating_.empty() && floating_.front().first < before) {
      std::pop_heap(floating_.begin(), floating_.end(), std::greater<>());
      finding_.witness.push_back(floating_.back().second);
      floating_.pop_back();
    }
  }

  const History& history_;
  std::vector<Word> first_;  // what was there before all operations
  std::map<Word, OperationList> adds_;
  std::vector<SetRead> reads_;
  std::vector<std::pair<std::uint32_t, OperationIndex>> floating_;  // by return, a heap
  Finding finding_;
};

// Reports the first operation that returned before one of its predecessors was called.
void check_real_time(const History& history, Finding& finding) {
  OperationIndex latest;
  for (const OperationIndex index : finding.witness) {
    const RecordedOperation& op = history.operations[index];
    if (latest != never && op.returned < history.operations[latest].called) {
      const RecordedOperation& other = history.operations[latest];
      finding.sentence = say(other, history.values) + " was called at " +
                         say_time(history, other.invoked) + ", after " + say(op, history.values) +
                         " had returned at " + say_time(history, op.ended) +
                         ", but what the reads saw needs it to come first";
      finding.at = std::max(latest, index);
      finding.witness.clear();
      return;
    }
    if (latest == never || op.called > history.operations[latest].called) {
      latest = index;
    }
  }
}

}  // namespace

Finding check_set(const History& history, const OperationList& operations) {
  Finding finding = SetOrder(history, operations).check();
  if (finding.sentence.empty()) check_real_time(history, finding);
  return finding;
}

}  // namespace ballast::history
