#include "sim/extensions/histories/reading/history_builder.h"

#include <algorithm>

#include "sim/base/describe.h"
#include "sim/base/similar_names.h"
#include "sim/base/sort.h"
#include "sim/base/text.h"
#include "sim/extensions/histories/reading/initial.h"
#include "sim/extensions/histories/reading/vocabulary.h"

namespace ballast::history {
namespace {

bool can_be_refused(Action action) {
  return action == Action::cas || action == Action::dequeue || action == Action::acquire;
}

// Whether the value of a completion is the argument. An add to a counter may return the sum.
bool repeats_argument(Action action, Model model) {
  return action == Action::cas || action == Action::write || action == Action::enqueue ||
         action == Action::append || action == Action::transfer ||
         (action == Action::add && model != Model::counter);
}

bool is_integer(Word w) { return w > -Values::max_integer && w < Values::max_integer; }

}  // namespace

void HistoryBuilder::remark(const ParsedLine& line) {
  const Word value = whole(line.value);
  remarks_.push_back(
      {time_of(line), std::string(line.f), value == nil ? "" : history_.values.say(value)});
}

const Spelling* HistoryBuilder::spelling_of(std::string_view f) const {
  const std::span<const Spelling> known = spellings(options_.model);
  if (f.empty() && known[0].action == Action::txn) return known.data();
  for (const Spelling& each : known) {
    if (each.word == f) return &each;
  }
  return nullptr;
}
bool HistoryBuilder::is_operation(const ParsedLine& line) const {
  return spelling_of(line.f) != nullptr;
}

std::uint32_t HistoryBuilder::begin(const ParsedLine& line, Time invoked) {
  const Spelling* const spelling = spelling_of(line.f);
  RecordedOperation operation;
  absent_.push_back(spelling == nullptr);
  if (spelling == nullptr) {
    std::vector<std::string_view> words;
    for (const Spelling& each : spellings(options_.model)) words.push_back(each.word);
    std::string expected;
    for (const std::string_view word : words)
      expected += (expected.empty() ? "" : ", ") + std::string(word);
    complain(ErrorCode::unknown_name, line,
             with_article(name_of(options_.model)) + " has no operation " + in_quotes(line.f) +
                 "; expected one of " + expected + model_hint(line.f),
             closest(line.f, words));
  } else {
    operation.action = spelling->action;
  }
  operation.process = line.process;
  operation.owner = owner_of(line);
  operation.line = line.number;
  operation.invoked = invoked;
  if (spelling != nullptr && has_key_in_value(line, operation)) {
    complain(ErrorCode::wrong_value, line,
             with_article(spelling->word) +
                 " of [key, null], as jepsen.independent has it: say --partition value");
    absent_.back() = true;
  }
  scratch_ = line.value;
  operation.object = object_of(line, scratch_, operation.action);
  if (spelling != nullptr && !set_argument(line, operation)) absent_.back() = true;
  history_.operations.push_back(operation);
  return static_cast<std::uint32_t>(history_.operations.size() - 1);
}

// Each session of a client is a separate owner of locks.
Word HistoryBuilder::owner_of(const ParsedLine& line) {
  if (!line.has_client) return line.process;
  if (!line.has_session) return line.client;
  return history_.values.list(std::array{line.client, line.session});
}

// The key by which the line is partitioned, or nil. A cas may also be [key, from, to].
Word HistoryBuilder::key_named(const ParsedLine& line, Action action) const {
  if (options_.partition == Partition::none) return nil;
  const std::size_t size = line.value.is_list ? line.value.list.size() : 0;
  if (action == Action::cas && size == 3) return line.has_key ? line.key : line.value.list[0];
  if (options_.partition == Partition::value) return size == 2 ? line.value.list[0] : nil;
  return line.has_key ? line.key : nil;
}

// Takes the key off `value`, a copy of the line's value, as jepsen.independent has it.
std::uint32_t HistoryBuilder::object_of(const ParsedLine& line, ParsedValue& value, Action action) {
  const Word key = key_named(line, action);
  if (action == Action::cas && value.is_list && value.list.size() == 3) {
    value.list.erase(value.list.begin());
  } else if (options_.partition == Partition::value) {
    if (!value.is_list || value.list.size() != 2) {
      complain(ErrorCode::wrong_value, line,
               "the value is not [key, value], as --partition value expects");
    } else {
      const Word rest = value.list[1];
      value.is_list = Values::is_list(rest);
      value.word = rest;
      value.list = value.is_list ? history_.values.elements(rest) : std::vector<Word>{};
    }
  }
  const std::uint32_t object = objects_.number(key);
  if (object == history_.objects.size()) {
    history_.objects.push_back(key == nil ? "" : history_.values.plain(key));
  }
  return object;
}

// Detects a read of [key, null] without --partition value. Checking several keys as one object
// would give a meaningless verdict.
bool HistoryBuilder::has_key_in_value(const ParsedLine& line,
                                      const RecordedOperation& operation) const {
  const bool looks = operation.action == Action::read || operation.action == Action::dequeue;
  return options_.partition != Partition::value && looks && line.value.is_list &&
         line.value.list.size() == 2 && line.value.list[0] != nil && line.value.list[1] == nil;
}

// Whether the completion has a different argument than the invocation.
bool HistoryBuilder::returns_another(const ParsedLine& line, const RecordedOperation& operation) {
  const bool is_cas = operation.action == Action::cas;
  if (!repeats_argument(operation.action, options_.model)) return false;
  scratch_ = line.value;
  const bool has_key =
      options_.partition == Partition::value || (is_cas && scratch_.list.size() == 3);
  if (has_key && scratch_.is_list) object_of(line, scratch_, operation.action);
  const Word value = whole(scratch_);
  if (value == nil) return false;
  return value != (is_cas ? history_.values.list(std::array{operation.expected, operation.argument})
                          : operation.argument);
}

Word HistoryBuilder::whole(const ParsedValue& value) {
  return value.is_list ? history_.values.list(value.list) : value.word;
}

bool HistoryBuilder::set_argument(const ParsedLine& line, RecordedOperation& operation) {
  switch (operation.action) {
    case Action::write:
    case Action::append:
      operation.argument = whole(scratch_);
      return true;
    case Action::enqueue:
    case Action::propose:
      operation.argument = whole(scratch_);
      if (operation.argument != nil) return true;
      complain(ErrorCode::missing_key, line,
               operation.action == Action::propose
                   ? "an operation that proposes nothing; \"value\" says what"
                   : "an operation that enqueues nothing; \"value\" says what");
      return false;
    case Action::add:
      operation.argument = whole(scratch_);
      if (options_.model != Model::counter || is_integer(operation.argument)) return true;
      if (operation.argument == nil) {
        operation.argument = 1;
        return true;
      }
      complain(ErrorCode::wrong_value, line,
               "the value of add to a counter is not a whole number of less than 2^61");
      return false;
    case Action::cas:
      if (!scratch_.is_list || scratch_.list.size() != 2) {
        complain(ErrorCode::wrong_value, line,
                 "the value of a cas is not [from, to] or [key, from, to]");
        return false;
      }
      operation.expected = scratch_.list[0];
      operation.argument = scratch_.list[1];
      return true;
    case Action::acquire:
      if (line.type == "invoke") operation.argument = whole(scratch_);
      return true;
    case Action::txn:
      return set_accesses(line, operation);
    case Action::transfer:
      operation.argument = whole(scratch_);
      if (!is_integer(operation.argument)) return true;
      complain(ErrorCode::wrong_value, line,
               "the value of a transfer names no accounts; no model can judge a custom operation");
      return false;
    case Action::read:
    case Action::delete_:
    case Action::dequeue:
    case Action::release:
      return true;
  }
  return true;
}

// Reads the accesses of a transaction from scratch_. A completion must match its invocation.
bool HistoryBuilder::set_accesses(const ParsedLine& line, RecordedOperation& operation) {
  std::vector<Access> all;
  bool is_right = scratch_.is_list;
  for (const Word each : scratch_.list) {
    const std::vector<Word> parts = history_.values.elements(each);
    const std::string f = parts.size() < 2 ? "" : history_.values.plain(parts[0]);
    is_right = is_right &&
               (parts.size() == 3 ? is_read(f) || is_write(f) : parts.size() == 2 && is_read(f));
    if (!is_right) break;
    all.push_back({is_write(f), parts[1], parts.size() == 3 ? parts[2] : nil});
  }
  if (!is_right) {
    complain(ErrorCode::wrong_value, line,
             "the value of a transaction is a list of [\"r\", key, value] and [\"w\", key, "
             "value]; if it is [key, transaction], say --partition value");
    return false;
  }
  const std::vector<Access> asked = accesses_of(operation.argument, history_.values);
  const bool same = std::equal(
      asked.begin(), asked.end(), all.begin(), all.end(), [](const Access& a, const Access& b) {
        return a.is_write == b.is_write && a.key == b.key && (!a.is_write || a.value == b.value);
      });
  if (operation.argument != nil && !same) {
    complain(ErrorCode::inconsistent_history, line,
             who(line) + " completes a different transaction than it had invoked");
  }
  operation.argument = word_of(all, history_.values);
  return true;
}

bool HistoryBuilder::set_result(const ParsedLine& line, RecordedOperation& operation) {
  const bool says_so = operation.action == Action::delete_ || operation.action == Action::release;
  if (says_so && line.has_applied && !line.applied) operation.outcome = Observed::refused;
  if (operation.action == Action::delete_ && line.has_applied && line.applied) operation.result = 1;
  if (options_.model == Model::counter && operation.action == Action::add && line.has_sum) {
    operation.result = line.sum;
  }
  const bool looks = operation.action == Action::read || operation.action == Action::dequeue ||
                     operation.action == Action::acquire || operation.action == Action::propose ||
                     operation.action == Action::txn;
  if (!looks) return true;
  scratch_ = line.value;
  if (options_.partition == Partition::value) object_of(line, scratch_, operation.action);
  if (operation.action == Action::txn) {
    return (!scratch_.is_list && scratch_.word == nil) || set_accesses(line, operation);
  }
  const bool reads_list = options_.model == Model::set || options_.model == Model::set_full ||
                          options_.model == Model::bank;
  if (reads_list && !scratch_.is_list && scratch_.word != nil && !Values::is_list(scratch_.word)) {
    complain(ErrorCode::wrong_value, line,
             options_.model == Model::bank
                 ? "the value read from a bank is no map or list of balances"
                 : "the value read from a set is no list or set");
    return false;
  }
  if (options_.model == Model::set && scratch_.is_list) sort_ascending(scratch_.list);
  operation.result = whole(scratch_);
  // An acquire that only echoes its argument has no token.
  if (operation.action == Action::acquire && operation.result == operation.argument) {
    operation.result = nil;
  }
  if (options_.model == Model::counter && operation.result != nil &&
      !is_integer(operation.result)) {
    complain(ErrorCode::wrong_value, line,
             "the value read from a counter is not a whole number of less than 2^61");
    return false;
  }
  if (operation.action == Action::dequeue && operation.result == nil) {
    operation.outcome = Observed::refused;
  }
  return true;
}

void HistoryBuilder::end(const ParsedLine& line, std::uint32_t index, std::uint32_t began) {
  RecordedOperation& operation = history_.operations[index];
  operation.ended = time_of(line);
  if (absent_[index]) return;
  const Spelling* const spelling = spelling_of(line.f);
  if (!line.f.empty() && (spelling == nullptr || spelling->action != operation.action)) {
    complain(ErrorCode::inconsistent_history, line,
             who(line) + " completes " + in_quotes(line.f) + ", but it had invoked " +
                 in_quotes(name_of(operation.action)) + " in line " + std::to_string(began));
  }
  // The value of an info may be anything, such as the error.
  const Word key = line.type == "info" ? nil : key_named(line, operation.action);
  const Word invoked = objects_.word(operation.object);
  if (key != nil && key != invoked) {
    complain(ErrorCode::inconsistent_history, line,
             who(line) + " completes an operation on key " + history_.values.say(key) +
                 ", but it had invoked one " +
                 (invoked == nil ? "without a key" : "on key " + history_.values.say(invoked)) +
                 " in line " + std::to_string(began));
  } else if (line.type == "ok" && returns_another(line, operation)) {
    complain(ErrorCode::inconsistent_history, line,
             who(line) + " completes a different " + std::string(name_of(operation.action)) +
                 " than it had invoked in line " + std::to_string(began) +
                 "; leave out a value that is only an answer");
  }
  if (line.type == "ok") {
    operation.outcome =
        line.applied || !can_be_refused(operation.action) ? Observed::ok : Observed::refused;
    if (!set_result(line, operation)) absent_[index] = true;
  } else if (line.type == "fail") {
    if (options_.fail == FailReading::observed && can_be_refused(operation.action)) {
      operation.outcome = Observed::refused;
    } else {
      absent_[index] = true;
      history_.failed_reads += operation.action == Action::read;
    }
  }
}

void HistoryBuilder::set_initial() {
  if (!options_.initial || history_.objects.empty()) return;
  std::vector<Word> keys;
  for (std::uint32_t i = 0; i < objects_.size(); ++i) keys.push_back(objects_.word(i));
  std::optional<std::vector<Word>> words =
      initial_words(*options_.initial, options_.model, keys, history_.values);
  if (words) {
    history_.initial = std::move(*words);
  } else {
    problems_.add(ErrorCode::conflict, {source_, 1, 1},
                  "--initial has a value for each key, but no operation here has a key; expected " +
                      std::string(model_info(options_.model).initial));
  }
}

History HistoryBuilder::finish() {
  finish_reading();
  history_.unit = unit();
  history_.one_instant = one_instant();
  history_.untested_faults = untested_faults();
  std::size_t kept = 0;
  for (std::size_t i = 0; i < history_.operations.size(); ++i) {
    if (!absent_[i]) history_.operations[kept++] = history_.operations[i];
  }
  history_.operations.resize(kept);
  history_.remarks = std::move(remarks_);
  if (options_.model == Model::append_list) history_.values.name_nil("[]");
  set_initial();
  put_in_order(history_);
  for (RecordedOperation& operation : history_.operations) {
    operation.invoked = final_time(operation.invoked);
    operation.ended = final_time(operation.ended);
  }
  for (Remark& remark : history_.remarks) remark.at = final_time(remark.at);
  return std::move(history_);
}

std::optional<History> read_history(std::string_view text, const std::string& name,
                                    const ReadOptions& options, Problems& problems) {
  HistoryBuilder builder(options, problems, problems.add_source(name));
  const std::size_t before = problems.count();
  read_lines(text, builder);
  History history = builder.finish();
  if (problems.count() > before) return std::nullopt;
  return history;
}

}  // namespace ballast::history
