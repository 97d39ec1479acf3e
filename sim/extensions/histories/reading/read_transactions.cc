#include <algorithm>

#include "sim/base/describe.h"
#include "sim/base/similar_names.h"
#include "sim/extensions/histories/reading/initial.h"
#include "sim/extensions/histories/reading/operation_reader.h"

namespace ballast::history {
namespace {

class TransactionBuilder final : public OperationReader {
 public:
  TransactionBuilder(TransactionModel model, Problems& problems, std::uint32_t source)
      : OperationReader(problems, source), model_(model) {}

  Values& values() override { return history_.values; }
  bool transactional() const override { return true; }

  // REQUIRES that all lines have been read.
  void set_initial(const Datum& given) {
    std::vector<Word> keys;
    for (std::uint32_t key = 0; key < history_.keys.size(); ++key) keys.push_back(keys_.word(key));
    const auto words = initial_words(given, key_of(model_), keys, history_.values);
    if (words) history_.initial = *words;
  }

  TransactionHistory finish() {
    finish_reading();
    history_.unit = unit();
    history_.one_instant = one_instant();
    history_.untested_faults = untested_faults();
    put_in_order(history_);
    for (Transaction& transaction : history_.transactions) {
      transaction.invoked = final_time(transaction.invoked);
      transaction.ended = final_time(transaction.ended);
    }
    return std::move(history_);
  }

 private:
  std::string_view write_word() const {
    return model_ == TransactionModel::list_append ? "append" : "w";
  }

  bool is_operation(const ParsedLine& line) const override { return line.has_micros; }

  std::uint32_t begin(const ParsedLine& line, Time invoked) override {
    Transaction transaction;
    transaction.process = line.process;
    transaction.invoked = invoked;
    transaction.line = line.number;
    transaction.first = static_cast<std::uint32_t>(history_.micro_ops.size());
    // The name of the operation does not matter: some histories have "read" and "write" for
    // transactions that only read or write, and some have no word at all.
    if (!line.has_micros && line.f != "txn") {
      complain(ErrorCode::unknown_name, line,
               "expected the operation \"txn\", not " + in_quotes(line.f));
    } else if (!line.has_micros) {
      complain(ErrorCode::wrong_value, line,
               "the value of a transaction is a list of [f, key, value]");
    } else {
      for (const ParsedMicro& micro : line.micro_ops) add(line, micro);
    }
    transaction.count = static_cast<std::uint32_t>(history_.micro_ops.size()) - transaction.first;
    history_.transactions.push_back(transaction);
    return static_cast<std::uint32_t>(history_.transactions.size() - 1);
  }

  void add(const ParsedLine& line, const ParsedMicro& micro) {
    const bool reads = is_read(micro.f);
    const bool lists = model_ == TransactionModel::list_append;
    if (!reads && micro.f != write_word() && (lists || !is_write(micro.f))) {
      const std::array<std::string_view, 2> known{"r", write_word()};
      complain(ErrorCode::unknown_name, line,
               "a transaction of " + std::string(name_of(model_)) + " has no operation " +
                   in_quotes(micro.f) + "; expected r or " + std::string(write_word()),
               closest(micro.f, known));
    } else if (!reads && micro.value == nil) {
      complain(ErrorCode::wrong_value, line,
               "a transaction writes null, which stands for no value");
    }
    const std::uint32_t key = keys_.number(micro.key);
    if (key == history_.keys.size()) {
      history_.keys.push_back(history_.values.plain(micro.key));
    }
    history_.micro_ops.push_back({reads ? nil : micro.value, KeyIndex(key), !reads});
  }

  void end(const ParsedLine& line, std::uint32_t index, std::uint32_t began) override {
    Transaction& transaction = history_.transactions[index];
    transaction.ended = time_of(line);
    if (line.type == "info") return;
    if (line.type == "fail") {
      transaction.fate = Fate::aborted;
      return;
    }
    transaction.fate = Fate::committed;
    if (!line.has_micros) {
      if (transaction.count == 0) return;  // already reported by begin()
      return complain(ErrorCode::wrong_value, line,
                      "the value of a transaction is a list of [f, key, value]");
    }
    bool same = line.micro_ops.size() == transaction.count;
    for (std::uint32_t i = 0; same && i < transaction.count; ++i) {
      MicroOp& micro = history_.micro_ops[transaction.first + i];
      const ParsedMicro& told = line.micro_ops[i];
      same = keys_.find(told.key) == micro.key && is_read(told.f) != micro.is_write &&
             (!micro.is_write || told.value == micro.value);
      if (!same || micro.is_write) continue;
      micro.value = told.value;
      const bool lists = model_ == TransactionModel::list_append;
      if (lists && told.value != nil && !Values::is_list(told.value)) {
        complain(ErrorCode::wrong_value, line,
                 "key " + history_.keys[micro.key] + " was read as " +
                     history_.values.say(told.value) + ", which is not a list");
      }
    }
    if (!same) {
      complain(ErrorCode::inconsistent_history, line,
               say_process(line.process, history_.values) +
                   " completes a different transaction than it had invoked in line " +
                   std::to_string(began));
    }
  }

  void remark(const ParsedLine&) override {}

  TransactionModel model_;
  TransactionHistory history_;
  WordTable keys_;
};

}  // namespace

std::optional<TransactionHistory> read_transactions(std::string_view text, const std::string& name,
                                                    TransactionModel model, Problems& problems,
                                                    const std::optional<Datum>& initial) {
  TransactionBuilder builder(model, problems, problems.add_source(name));
  const std::size_t before = problems.count();
  read_lines(text, builder);
  if (initial) builder.set_initial(*initial);
  TransactionHistory history = builder.finish();
  history.model = model;
  if (problems.count() > before) return std::nullopt;
  return history;
}

}  // namespace ballast::history
