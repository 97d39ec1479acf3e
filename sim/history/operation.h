// A history of operations on shared objects, in the form that all checkers read.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/time.h"
#include "sim/history/index.h"
#include "sim/history/model.h"
#include "sim/history/values.h"

namespace ballast::history {

// The words of a client's Operation (sim/protocol/request.h), and three that only recorded
// histories have: append, txn and transfer. See sim/protocol/README.md.
BALLAST_ENUM(Action, read, write, cas, append, delete_, enqueue, dequeue, acquire, release, add,
             propose, txn, transfer);

// The result that the client observed.
enum class Observed : std::uint8_t {
  ok,
  refused,  // no effect: cas mismatch, key absent, queue empty, lock taken or not owned
  unknown,  // it may take effect at any time after its call, or never
};

// Identifies an operation by its position in History::operations.
using OperationIndex = Index<struct OperationTag>;
using OperationList = std::vector<OperationIndex>;

// An invocation with its completion. Operations that certainly did not happen are not recorded.
struct RecordedOperation {
  Word argument = nil;  // the value given; for a transaction, see accesses_of
  Word expected = nil;  // by cas
  // The value read, dequeued or decided. If the history records it: the token of an acquire, the
  // sum after an add, or any non-nil value for a delete that found something.
  Word result = nil;
  Word process = 0;        // an integer or a text
  std::int64_t owner = 0;  // owns locks: the client if named, else the process
  Time invoked;
  Time ended = Time::max();  // if unknown: when the client gave up, or max()
  // Ranks among all calls and returns. At equal times, calls come first. An unknown operation never
  // returns.
  std::uint32_t called = 0;
  std::uint32_t returned = never;
  std::uint32_t object = 0;
  std::uint32_t line = 0;  // of its invocation, from 1; 0 if it comes from no file
  // The position in a replicated log, or `never`. This is only a hint and may be wrong.
  std::uint32_t slot = never;
  Action action = Action::read;
  Observed outcome = Observed::unknown;

  bool known() const { return outcome != Observed::unknown; }
};

// Something that happened beside the operations, such as a fault.
struct Remark {
  Time at;
  std::string action;  // such as "start-partition"
  std::string value = {};
  std::string text() const { return value.empty() ? action : action + " " + value; }
};

// The unit of a history's times. A history without times uses line numbers, or event numbers from 1
// if a line holds several events.
enum class TimeUnit : std::uint8_t { nanosecond, line, event };
constexpr auto enumerators(TimeUnit) {
  return std::array<std::string_view, 3>{"ns", "line", "event"};
}

// A read or a write of one register within a transaction, which is a list of [f, key, value].
struct Access {
  bool is_write = false;
  Word key = nil;
  Word value = nil;  // of a read: nil if it is not known
};
std::vector<Access> accesses_of(Word transaction, const Values& values);
Word word_of(const std::vector<Access>& transaction, Values& values);

struct History {
  std::vector<RecordedOperation> operations;  // in the order of their calls
  Values values;
  std::vector<std::string> objects;  // names; "" for an object without a key
  // The initial state of each object: a value, or the elements of a list, queue or (sorted) set. A
  // lock has [holder, token]. A multi-register has a list of [key, value], where the key null gives
  // the default. Objects without an entry start empty.
  std::vector<Word> initial;
  std::vector<Remark> remarks;
  std::uint32_t events = 0;        // calls and returns
  std::uint32_t failed_reads = 0;  // they are not among the operations
  TimeUnit unit = TimeUnit::nanosecond;
  bool one_instant = false;     // all times are equal, so all operations overlap
  std::string untested_faults;  // A sentence on the faults during which nothing succeeded.

  IndexRange<OperationIndex> indexes() const {
    return history::indexes<OperationIndex>(operations.size());
  }
  Word initial_of(std::uint32_t object) const {
    return object < initial.size() ? initial[object] : nil;
  }
  // REQUIRES all these operations to be on the same object.
  Word initial_of(const OperationList& on_one) const {
    return on_one.empty() ? nil : initial_of(operations[on_one.front()].object);
  }
};

// The operations on one object lie far apart in memory, so loops prefetch them. An operation may
// span two cache lines. Inlining is forced because g++ 12 drops calls to a function that only
// prefetches.
[[gnu::always_inline]] inline void fetch(const RecordedOperation& operation) {
  __builtin_prefetch(&operation);
  __builtin_prefetch(&operation.outcome);
}
[[gnu::always_inline]] inline void look_ahead(const History& history,
                                              const OperationList& operations, std::size_t i) {
  constexpr std::size_t ahead = 32;
  if (i + ahead < operations.size()) fetch(history.operations[operations[i + ahead]]);
}

// Sorts the operations by call and sets `called`, `returned` and `events` from the times.
void put_in_order(History& history);

// "write 5", "read -> [1 2]", "cas 1 -> 2 (refused)"
std::string say(const RecordedOperation& operation, const Values& values);
// "w 5", "r [1 2]": for labels with little room.
std::string say_briefly(const RecordedOperation& operation, const Values& values);
// "process 3", "process client-a"
std::string say_process(Word process, const Values& values);
// "1.204 s", or "line 17" or "event 17" of a history without times.
std::string say_time(TimeUnit unit, Time at);
inline std::string say_time(const History& history, Time at) { return say_time(history.unit, at); }

// Whether the operation observed a value: a read, a successful cas, or a delete that found nothing.
inline bool looks(const RecordedOperation& op) {
  if (op.action == Action::delete_) return op.outcome == Observed::refused;
  return op.outcome == Observed::ok && (op.action == Action::read || op.action == Action::cas);
}
inline Word seen_by(const RecordedOperation& op) {
  return op.action == Action::cas ? op.expected : op.action == Action::delete_ ? nil : op.result;
}
// Whether the operation observed only that the object did not hold a certain value.
inline bool rules_out(const RecordedOperation& op) {
  return op.action == Action::cas
             ? op.outcome == Observed::refused
             : op.action == Action::delete_ && op.outcome == Observed::ok && op.result != nil;
}
inline bool leaves(const RecordedOperation& op) {
  return op.outcome != Observed::refused &&
         (op.action == Action::write || op.action == Action::delete_ || op.action == Action::cas);
}
inline Word left_by(const RecordedOperation& op) {
  return op.action == Action::delete_ ? nil : op.argument;
}

// The operations on each object, by call.
std::vector<OperationList> by_object(const History& history);

std::size_t count_processes(const History& history);

}  // namespace ballast::history
