// The sequential specification of each model, independent of any search.
#pragma once

#include <span>
#include <vector>

#include "sim/history/operation.h"

namespace ballast::history {

// The initial holder of a lock and its token. For a free lock, the token is the last one issued.
struct Holder {
  Word owner = nil;
  Word token = nil;
};
Holder holder_of(Word initial, const Values& values);

// An object in some state. A copy is an independent object.
class SequentialObject {
 public:
  // `initial` has the form of History::initial.
  SequentialObject(Model model, const Values& values, Word initial = nil)
      : model_(model),
        is_one_value_(model == Model::reg || model == Model::cas_register || model == Model::kv ||
                      model == Model::append_list),
        values_(&values) {
    if (initial != nil) begin_with(initial);
  }

  // Applies the operation. Returns false if its result is illegal in this state. An unknown
  // operation may have any result.
  bool apply(const RecordedOperation& operation) {
    return is_one_value_ ? apply_to_value(operation) : apply_to_other(operation);
  }

  std::string say() const;

  friend bool operator==(const SequentialObject& a, const SequentialObject& b);
  std::uint64_t fingerprint() const;  // equal for equal objects
  std::uint64_t bytes() const { return sizeof(*this) + words_.capacity() * sizeof(Word); }

 private:
  void begin_with(Word initial);
  bool apply_to_value(const RecordedOperation& operation);
  bool apply_to_other(const RecordedOperation& operation);
  bool apply_to_counter(const RecordedOperation& operation);
  bool apply_to_consensus(const RecordedOperation& operation);
  bool apply_to_queue(const RecordedOperation& operation);
  bool apply_to_lock(const RecordedOperation& operation);
  bool apply_to_fenced_lock(const RecordedOperation& operation);
  bool apply_to_set(const RecordedOperation& operation);
  bool apply_to_registers(const RecordedOperation& operation);

  Model model_;
  bool is_one_value_;
  const Values* values_;
  Word value_ = nil;  // the value, or the holder of a lock
  bool held_ = false;
  Word token_ = nil;  // of the current grant; a fenced lock keeps it after a release
  std::span<const Word> words() const { return std::span(words_).subspan(taken_); }

  // The elements of a queue in order, the sorted members of a set, or alternating keys and values.
  std::vector<Word> words_;
  std::size_t taken_ = 0;  // the dequeued prefix of words_
};

// Inline, since witnesses of millions of reads and writes are replayed.
inline bool SequentialObject::apply_to_value(const RecordedOperation& operation) {
  switch (operation.action) {
    case Action::read:
      return !operation.known() || value_ == operation.result;
    case Action::cas:
      if (operation.outcome == Observed::refused) return value_ != operation.expected;
      if (value_ != operation.expected) return false;
      value_ = operation.argument;
      return true;
    case Action::write:
      value_ = operation.argument;
      return true;
    case Action::append:
      value_ = values_->appended(value_, operation.argument);
      return true;
    case Action::delete_:
      if (operation.outcome == Observed::refused) return value_ == nil;
      if (operation.known() && operation.result != nil && value_ == nil) return false;
      value_ = nil;
      return true;
    case Action::enqueue:
    case Action::dequeue:
    case Action::acquire:
    case Action::release:
    case Action::add:
    case Action::propose:
    case Action::txn:
    case Action::transfer:
      break;
  }
  return false;
}

}  // namespace ballast::history
