// Checks small histories with known verdicts against every isolation level: Adya's phenomena, the
// anomalies of snapshot isolation, stale reads and future reads.
#include <doctest/doctest.h>

#include <algorithm>
#include <sstream>

#include "sim/base/describe.h"
#include "tests/extensions/histories/transaction_models.h"
#include "tests/support/golden.h"

namespace ballast::history {
namespace {

// Parses "a x 1, r y 1 2 | 1: w x 3 / r x": transactions of appends, writes and reads. After "|", a
// transaction overlaps the previous one. After "/", it begins when all earlier ones have returned.
// "1:" names a process; the default is a new one. "fail" and "info" set the outcome.
class Notation {
 public:
  Notation(const std::string& text, TransactionModel model) {
    history_.model = model;
    std::istringstream words(text);
    begin();
    for (std::string word; words >> word;) add(word);
    end();
    put_in_order(history_);
  }
  TransactionHistory take() { return std::move(history_); }

 private:
  void begin() {
    Transaction t;
    t.process = 100 + static_cast<std::int64_t>(history_.transactions.size());
    t.invoked = Time{now_};
    t.ended = Time{now_ + 5};
    t.fate = Fate::committed;
    t.first = static_cast<std::uint32_t>(history_.micro_ops.size());
    history_.transactions.push_back(t);
  }
  void end() {
    end_of_read();
    Transaction& t = history_.transactions.back();
    t.count = static_cast<std::uint32_t>(history_.micro_ops.size()) - t.first;
  }
  void end_of_read() {
    if (reads_ && !seen_.empty()) {
      const bool lists = history_.model == TransactionModel::list_append;
      history_.micro_ops.back().value = lists ? history_.values.list(seen_) : seen_.back();
    }
    reads_ = false;
    seen_.clear();
  }
  void add(std::string word) {
    const bool last = word.ends_with(',');
    if (last) word.pop_back();
    if (word == "/" || word == "|") {
      end();
      if (word == "/") now_ += 10;
      begin();
    } else if (word == "fail" || word == "info") {
      history_.transactions.back().fate = word == "fail" ? Fate::aborted : Fate::unknown;
    } else if (word.ends_with(':')) {
      history_.transactions.back().process = std::stoll(word);
    } else if (word == "a" || word == "w" || word == "r") {
      end_of_read();
      reads_ = word == "r";
      history_.micro_ops.push_back({nil, KeyIndex(0), !reads_});
    } else if (word >= "a") {
      const auto at = std::find(history_.keys.begin(), history_.keys.end(), word);
      history_.micro_ops.back().key =
          KeyIndex(static_cast<std::size_t>(at - history_.keys.begin()));
      if (at == history_.keys.end()) history_.keys.push_back(word);
    } else if (reads_) {
      seen_.push_back(std::stoll(word));
    } else {
      history_.micro_ops.back().value = std::stoll(word);
    }
  }

  TransactionHistory history_;
  std::int64_t now_ = 0;
  bool reads_ = false;
  std::vector<Word> seen_;
};

// Checks that the history violates exactly the given levels and those that imply them.
void breaks(const char* text, TransactionModel model, const std::vector<Isolation>& weakest,
            Word initial = nil) {
  TransactionHistory history = Notation(text, model).take();
  if (initial != nil) history.initial.assign(history.keys.size(), initial);
  for (std::size_t i = 0; i < enumerators(Isolation{}).size(); ++i) {
    const auto isolation = static_cast<Isolation>(i);
    const bool broken = std::any_of(weakest.begin(), weakest.end(),
                                    [&](Isolation each) { return implies(isolation, each); });
    const TransactionVerdict verdict = judge_transactions(history, model, isolation);
    INFO(text, "\n", as_text(history, model, isolation, verdict));
    CHECK(verdict.answer == (broken ? Holds::no : Holds::yes));
  }
}

constexpr Isolation uncommitted = Isolation::read_uncommitted;
constexpr Isolation committed = Isolation::read_committed;
constexpr Isolation snapshot = Isolation::snapshot_isolation;
constexpr Isolation session_snapshot = Isolation::strong_session_snapshot_isolation;
constexpr Isolation strong_snapshot = Isolation::strong_snapshot_isolation;
constexpr Isolation repeatable = Isolation::repeatable_read;
constexpr Isolation session = Isolation::strong_session_serializable;

}  // namespace

TEST_CASE("a transaction that reads what it writes only afterwards breaks read-committed") {
  breaks("r x 1, a x 1", list, {committed});
  breaks("a x 1 / r x 1 2, a x 2", list, {committed});
  breaks("r x 1, a x 1, r x 1", list, {committed});
  breaks("a x 1, r x 1 2, a x 2, a x 3", list, {committed});
  breaks("w x 5 / r x 1, w x 1", reg, {committed});
  breaks("r x 1, w y 2, w x 1 | r x 1", reg, {committed});
  breaks("w x 1, r x 1, w x 2, r x 2", reg, {});
  breaks("a x 1, r x 1, a x 2, r x 1 2", list, {});
}

TEST_CASE("real time and sessions order the writes of registers") {
  breaks("w x 1 / w x 2 / r x 1", reg, {strong_snapshot});
  breaks("0: w x 1 / 0: w x 2 / 0: r x 1", reg, {session_snapshot});
  breaks("w x 1 / w x 2 / r x 2 / r x 1", reg, {strong_snapshot});
  breaks("1: r x | 2: r x / 1: w x 10 | 2: w x 20 / 1: r x 20 | 2: r x 10", reg,
         {session_snapshot});
  breaks("0: w x 1, w y 2 / 1: w x 2, w y 1 / 0: r x 2 / 1: r y 2", reg, {session_snapshot});
  breaks("w x 1 | w x 2 / r x 2 / r x 1", reg, {strong_snapshot});
  breaks("w x 1 | w x 2 | r x 2 / r x 1", reg, {});
  breaks("r x 1 | w x 1 / r x | w y 1", reg, {strong_snapshot});
  breaks("r x | w x 4 / r x 4", reg, {});
}

TEST_CASE("where only one order of writes is possible, registers have a verdict") {
  breaks("r x, w y 1 | r y, w x 1", reg, {repeatable});
  breaks("w x 1, r y 1 | w y 1, r x 1", reg, {committed});
  breaks("r x, r y 1 | w y 1, w x 2", reg, {snapshot, repeatable});
  breaks("w x 1, w y 2 | w x 2, w y 1", reg, {});
  breaks("r x, w y 2 | w x 3, w y 4", reg, {});
  breaks("w x 1, w y 2, w z 3 | r x 1, w y 5 | r z 3, w x 4 | w z 7, w y 8", reg, {});
  breaks("w x 1 fail | r x 1", reg, {committed});
  breaks("w x 1, w x 2 | r x 1", reg, {committed});
  breaks("w x 1 info | r x 1", reg, {});
  breaks("r x 2", reg, {uncommitted});
  breaks("w x 1 | w x 2 | r x 1, r x 2", reg, {snapshot, repeatable});
  breaks("w x 1, w y 1 | r x 1, w y 2 | r y 1, w x 2", reg, {repeatable});
  breaks("w x 1 | r x 1, w x 2 | r x 1, w x 3", reg, {snapshot, repeatable});
  breaks("w x 1, w y 1 | r y 1, w x 2, w z 1 | r x 1, r z 1", reg, {snapshot, repeatable});
}

TEST_CASE("registers that held something from the start") {
  breaks("r x 1, r y 1 | r x 1, w y 2 | r y 1, w x 2", reg, {repeatable}, 1);
  breaks("r y 1, w x 3, w y 2 | r x 3, r y 1", reg, {snapshot, repeatable}, 1);
  breaks("r x 0, w x 1 / r x 0, w x 2", reg, {snapshot, repeatable}, 0);
  breaks("r x", reg, {uncommitted}, 0);
  breaks("w x 1 / w x 0 / r x 0", reg, {}, 0);
  breaks("w x 1 / r x 0", reg, {strong_snapshot}, 0);
}

TEST_CASE("lists: the phenomena of Adya, and those of snapshots") {
  breaks("a x 1, a y 1 | a x 2, a y 2 | r x 1 2, r y 2 1", list, {uncommitted});
  breaks("a x 1 fail | r x 1", list, {committed});
  breaks("a x 1 fail | a x 2 | r x 1 2", list, {committed});
  breaks("a x 1, a x 2 | r x 1", list, {committed});
  breaks("a x 1, r y 1 | a x 2, a y 1 | r x 1 2, r y 1", list, {committed});
  breaks("a x 1, r y 1 | a x 2 | a x 3, a y 1 | r x 1 3 | r x 1 2 3", list, {committed});
  breaks("a x 1, a y 1 | a x 2, r y | r x 1 2", list, {snapshot, repeatable});
  breaks("a x 1, r y | a y 1, r x", list, {repeatable});
  breaks("a x 1 / r x 1, r y / a y 1 / r y 1, r x", list, {snapshot, repeatable});
  breaks("a x 0 / r x 0, a x 1 / r x 0, a x 2", list, {snapshot, repeatable});
  breaks("r x, a x 1, a x 2 / r x 1 2", list, {});
  breaks("a x 1 / a x 2 / r x 1 / r x 1 2", list, {strong_snapshot});
  breaks("a x 1 / 1: a x 2 / 1: r x 1 / r x 1 2", list, {session_snapshot});
  breaks("r x, r z 1 | 1: a x 1 / 1: r z | a z 1", list, {session_snapshot});
  breaks("1: r x 1, a y 1 / 2: r y 1 / 2: a x 1", list, {session_snapshot});
  breaks("a x 1, r x", list, {snapshot, repeatable});
  breaks("a x 1, a x 2 | r x 2", list, {committed});
}

TEST_CASE("two snapshots that append to one list are ordered even if it is never read") {
  breaks("r x, a y 1, a z 1 | r y, a x 1, a z 2", list, {snapshot, repeatable});
  breaks("r x, w y 1, w z 1 | r y, w x 1, w z 2", reg, {snapshot, repeatable});
}

TEST_CASE("all assignments of reads to equal writes are tried, if there are few") {
  breaks("w x 1 | w x 1 | r x 1", reg, {});
  breaks("w x 1 / w x 2 / w x 1 / r x 1", reg, {});
  breaks("w x 1 / w x 1 / w x 2 / r x 1", reg, {strong_snapshot});
  breaks("a x 1 / a x 1 / r x 1", list, {strong_snapshot});
  breaks("a x 1 / a x 1 / r x 1 1", list, {});
  breaks("a x 1 | a x 1 | r x 1 1 1", list, {uncommitted});
  breaks("w x 1 fail | w x 1 | r x 1", reg, {});
  const TransactionHistory stale = Notation("w x 1 / w x 1 / w x 2 / r x 1", reg).take();
  const Isolation strict = Isolation::strict_serializable;
  check_golden("extensions/histories/equal_writes",
               as_text(stale, reg, strict, judge_transactions(stale, reg, strict)));
}

}  // namespace ballast::history
