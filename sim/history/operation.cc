#include "sim/history/operation.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/describe.h"
#include "sim/base/sort.h"
#include "sim/base/text.h"

namespace ballast::history {

void put_in_order(History& history) {
  std::vector<RecordedOperation>& operations = history.operations;
  const auto earlier = [](const RecordedOperation& a, const RecordedOperation& b) {
    return a.invoked < b.invoked;
  };
  if (!std::is_sorted(operations.begin(), operations.end(), earlier)) {
    sort_by(operations, [](const RecordedOperation& each) { return each.invoked.ns; });
  }
  std::vector<SortEntry> returns;
  returns.reserve(operations.size());
  for (std::size_t i = 0; i < operations.size(); ++i) {
    operations[i].returned = never;
    if (!operations[i].known()) continue;
    returns.push_back({sort_key(operations[i].ended.ns), static_cast<std::uint32_t>(i)});
  }
  sort_ascending(returns);
  std::uint32_t rank = 0;
  std::size_t next = 0;
  const auto return_until = [&](Time before) {
    for (; next < returns.size() && returns[next].at < sort_key(before.ns); ++next) {
      operations[returns[next].index].returned = rank++;
    }
  };
  for (RecordedOperation& operation : operations) {
    return_until(operation.invoked);
    operation.called = rank++;
  }
  return_until(Time::max());
  for (; next < returns.size(); ++next) operations[returns[next].index].returned = rank++;
  history.events = rank;
}

std::vector<Access> accesses_of(Word transaction, const Values& values) {
  std::vector<Access> accesses;
  for (const Word each : values.elements(transaction)) {
    const std::vector<Word> parts = values.elements(each);
    accesses.push_back({values.plain(parts[0]) == "w", parts[1], parts[2]});
  }
  return accesses;
}

Word word_of(const std::vector<Access>& transaction, Values& values) {
  std::vector<Word> words;
  for (const Access& each : transaction) {
    const Word f = values.text(each.is_write ? "w" : "r");
    words.push_back(values.list(std::array{f, each.key, each.value}));
  }
  return values.list(words);
}

namespace {

std::string say_transaction(const RecordedOperation& operation, const Values& values) {
  std::string text;
  for (const Access& each : accesses_of(operation.argument, values)) {
    text += (text.empty() ? "" : ", ") + std::string(each.is_write ? "write " : "read ") +
            values.plain(each.key);
    if (each.is_write) text += " " + values.say(each.value);
    if (!each.is_write && operation.known()) text += " -> " + values.say(each.value);
  }
  return text;
}

}  // namespace

namespace {

// Appends arguments and outcome to `text`. `yields` precedes a result that follows no argument.
std::string say_as(std::string text, const char* yields, const RecordedOperation& operation,
                   const Values& values) {
  const bool says_result = operation.outcome == Observed::ok && operation.result != nil;
  switch (operation.action) {
    case Action::write:
    case Action::append:
    case Action::enqueue:
      text += " " + values.say(operation.argument);
      break;
    case Action::add:
      text += " " + values.say(operation.argument);
      if (says_result) text += " -> " + values.say(operation.result);
      break;
    case Action::propose:
      text += " " + values.say(operation.argument);
      if (operation.outcome == Observed::ok) text += " -> " + values.say(operation.result);
      break;
    case Action::cas:
      text += " " + values.say(operation.expected) + " -> " + values.say(operation.argument);
      break;
    case Action::read:
    case Action::dequeue:
      if (operation.outcome == Observed::ok) text += yields + values.say(operation.result);
      break;
    case Action::acquire:
      if (says_result) text += yields + values.say(operation.result);
      break;
    case Action::delete_:
      if (operation.outcome == Observed::refused) return text + " (found nothing)";
      if (says_result) text += " (found something)";
      break;
    case Action::transfer:
      text += " " + values.say(operation.argument);
      break;
    case Action::txn:
    case Action::release:
      break;
  }
  if (operation.outcome == Observed::refused) text += " (refused)";
  if (operation.outcome == Observed::unknown) text += " (unknown)";
  return text;
}

}  // namespace

std::string say(const RecordedOperation& operation, const Values& values) {
  if (operation.action == Action::txn) {
    return say_transaction(operation, values) + (operation.known() ? "" : " (unknown)");
  }
  return say_as(std::string(name_of(operation.action)), " -> ", operation, values);
}

std::string say_briefly(const RecordedOperation& operation, const Values& values) {
  if (operation.action == Action::txn) return say(operation, values);
  return say_as(std::string(1, name_of(operation.action).front()), " ", operation, values);
}

std::string say_process(Word process, const Values& values) {
  return "process " + values.plain(process);
}

std::string say_time(TimeUnit unit, Time at) {
  if (unit == TimeUnit::nanosecond)
    return at.ns < 1'000'000 ? to_text(at) : to_microsecond_text(at);
  return std::string(name_of(unit)) + " " + std::to_string(at.ns);
}

std::vector<OperationList> by_object(const History& history) {
  // Operations are large, so copy out their objects and read the history only once.
  std::vector<std::uint32_t> object_of;
  object_of.reserve(history.operations.size());
  std::vector<std::size_t> count(history.objects.size(), 0);
  for (const RecordedOperation& operation : history.operations) {
    object_of.push_back(operation.object);
    SIM_ASSERT(operation.object < count.size(), "each object has a name");
    ++count[operation.object];
  }
  std::vector<OperationList> all(history.objects.size());
  for (std::size_t i = 0; i < all.size(); ++i) all[i].reserve(count[i]);
  for (const OperationIndex i : history.indexes()) all[object_of[i]].push_back(i);
  return all;
}

std::size_t count_processes(const History& history) {
  WordTable processes;
  for (const RecordedOperation& operation : history.operations) processes.number(operation.process);
  return processes.size();
}

}  // namespace ballast::history
