// The checkers of the workloads bank, long-fork and set-full against their definitions.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <set>

#include "sim/base/describe.h"
#include "tests/extensions/histories/weak_histories.h"

namespace ballast::history {
namespace {

// Adds an operation at a random time, whose outcome is sometimes unknown.
RecordedOperation& add_at_random(History& history, Action action, Stream& random) {
  RecordedOperation& op = history.operations.emplace_back();
  op.action = action;
  op.process = op.owner = static_cast<Word>(history.operations.size());
  op.invoked = Time{static_cast<std::int64_t>(random.below(20))};
  op.ended = op.invoked + Duration{1 + static_cast<std::int64_t>(random.below(8))};
  op.outcome = random.below(6) == 0 ? Observed::unknown : Observed::ok;
  return op;
}

Word pair_of(History& history, Word a, Word b) { return history.values.list(std::array{a, b}); }

std::vector<const RecordedOperation*> answered(const History& history, Action action) {
  std::vector<const RecordedOperation*> found;
  for (const RecordedOperation& op : history.operations) {
    if (op.action == action && op.known()) found.push_back(&op);
  }
  return found;
}

// `draw` fills a history of one object, and `plainly` says its verdict.
template <class Draw, class Plainly>
void compare_workload(Model model, Draw draw, Plainly plainly) {
  std::map<Holds, std::uint64_t> answers;
  Census census;
  for (std::uint64_t seed = 1; seed <= std::max(trials(), census_size); ++seed) {
    Stream random(seed, Purpose::operation, 0);
    History history;
    history.objects = {""};
    draw(history, random);
    put_in_order(history);
    const ConsistencyVerdict verdict = judge_workload(history, model);
    INFO("seed ", seed, "\n", words_of(history));
    REQUIRE(verdict.answer == plainly(history));
    ++answers[verdict.answer];
    if (seed <= census_size) count_verdict(census, std::string(name_of(model)), verdict);
  }
  for (const Holds each : {Holds::yes, Holds::no, Holds::unknown}) CHECK(answers[each] > 5);
  census.check("extensions/histories/census_" + std::string(name_of(model)));
}

// --- Bank --------------------------------------------------------------------------------------

// Three accounts hold 9 in all. A read is a list of balances or of pairs, and may have one flaw.
void draw_bank(History& history, Stream& random) {
  const std::array accounts{pair_of(history, 0, 3), pair_of(history, 1, 2), pair_of(history, 2, 4)};
  const std::array<Word, 3> initials{nil, 9, history.values.list(accounts)};
  history.initial = {initials[random.below(3)]};
  add_at_random(history, Action::transfer, random);
  for (std::uint64_t left = 1 + random.below(3); left > 0; --left) {
    const auto first = static_cast<Word>(random.below(5));
    std::vector<Word> balances{first, 4 - first, 5};
    std::vector<Word> names{0, 1, 2};
    const std::uint64_t flaw = random.below(24);
    if (flaw == 0) ++balances[0];
    if (flaw == 1) balances = {-1, 5, 5};
    if (flaw == 2) balances = {nil, 4, 5};
    if (flaw == 3) balances = {history.values.text("ab"), 4, 5};
    if (flaw == 4) names[2] = 1;
    if (flaw == 5) names[2] = 7;
    if (random.below(3) > 0) {
      for (std::size_t i = 0; i < 3; ++i) balances[i] = pair_of(history, names[i], balances[i]);
    }
    add_at_random(history, Action::read, random).result = history.values.list(balances);
  }
}

Holds plain_bank(const History& history) {
  const Word initial = history.initial_of(0);
  std::set<Word> totals;
  if (initial != nil) totals.insert(9);
  for (const RecordedOperation* read : answered(history, Action::read)) {
    std::set<Word> names;
    Word total = 0;
    for (Word balance : history.values.elements(read->result)) {
      auto name = static_cast<Word>(names.size());
      if (Values::is_list(balance)) {
        name = history.values.elements(balance)[0];
        balance = history.values.last(balance);
      }
      if (!names.insert(name).second || (Values::is_list(initial) && name > 2)) return Holds::no;
      if (balance == nil || Values::is_text(balance) || balance < 0) return Holds::no;
      total += balance;
    }
    totals.insert(total);
  }
  if (totals.size() > 1) return Holds::no;
  return answered(history, Action::read).empty() ? Holds::unknown : Holds::yes;
}

// --- Long fork ---------------------------------------------------------------------------------

// Each of three registers is written with 1, seldom twice. They begin as nothing, or else as 0.
void draw_long_fork(History& history, Stream& random) {
  const Word unwritten = random.below(2) == 0 ? nil : 0;
  if (unwritten != nil) {
    const Word default_key = random.below(2) == 0 ? nil : 2;
    history.initial = {history.values.list(std::array{
        pair_of(history, 0, 0), pair_of(history, 1, 0), pair_of(history, default_key, 0)})};
  }
  const auto add = [&](const std::vector<Access>& accesses) {
    add_at_random(history, Action::txn, random).argument = word_of(accesses, history.values);
  };
  for (const Word key : {0, 1, 2}) add({{true, key, 1}});
  if (random.below(16) == 0) add({{true, 0, 1}});
  for (std::uint64_t left = random.below(6); left > 0; --left) {
    std::vector<Access> reads;
    for (const Word key : {0, 1, 2}) {
      if (random.below(8) > 0) reads.push_back({false, key, random.below(2) == 0 ? unwritten : 1});
    }
    add(reads);
  }
}

// Two reads of the same registers fork if each has seen a write that the other has not.
Holds plain_long_fork(const History& history) {
  std::size_t writes = 0;
  struct Read {
    std::set<Word> keys;
    std::set<Word> keys_seen_written;
  };
  std::vector<Read> reads;
  for (const RecordedOperation& op : history.operations) {
    const std::vector<Access> all = accesses_of(op.argument, history.values);
    if (all.empty()) continue;
    writes += all[0].is_write ? 1 : 0;
    if (all[0].is_write || !op.known()) continue;
    auto& [keys, seen] = reads.emplace_back();
    for (const Access& each : all) {
      keys.insert(each.key);
      if (each.value == 1) seen.insert(each.key);
    }
  }
  if (writes > 3 || reads.empty()) return Holds::unknown;
  for (const auto& [keys, seen] : reads) {
    for (const auto& [other_keys, other] : reads) {
      if (keys == other_keys && !std::ranges::includes(seen, other) &&
          !std::ranges::includes(other, seen))
        return Holds::no;
    }
  }
  return Holds::yes;
}

// --- Sets --------------------------------------------------------------------------------------

// The elements 1 to 3 may be added, also twice, and 4 may be there from the start.
void draw_set(History& history, Stream& random) {
  if (random.below(3) == 0) history.initial = {history.values.list(std::array{Word{4}})};
  for (std::uint64_t left = 1 + random.below(3); left > 0; --left)
    add_at_random(history, Action::add, random).argument = 1 + static_cast<Word>(random.below(3));
  for (std::uint64_t left = 1 + random.below(4); left > 0; --left) {
    std::vector<Word> members;
    for (const Word each : {4, 2, 3, 1}) {
      if (random.below(4) > 0) members.push_back(each);
    }
    if (!members.empty() && random.below(40) == 0) members.push_back(members.front());
    add_at_random(history, Action::read, random).result = history.values.list(members);
  }
}

Holds plain_set(const History& history) {
  const std::vector<const RecordedOperation*> reads = answered(history, Action::read);
  Holds answer = Holds::unknown;
  for (const Word element : {1, 2, 3, 4}) {
    const auto times_in = [&](const RecordedOperation* read) {
      return std::ranges::count(history.values.elements(read->result), element);
    };
    const bool was_there = element == 4 && !history.initial.empty();
    std::uint32_t asked = was_there ? 0 : never;
    std::uint32_t known = never;
    for (const RecordedOperation& op : history.operations) {
      if (op.action != Action::add || op.argument != element) continue;
      asked = std::min(asked, op.called);
      known = std::min(known, op.returned);
    }
    const RecordedOperation* last = nullptr;
    for (const RecordedOperation* read : reads) {
      if (times_in(read) > 1) return Holds::no;
      if (times_in(read) > 0) known = std::min(known, read->returned);
      if (read->returned > asked) last = read;
    }
    if (last == nullptr) continue;
    if (times_in(last) > 0) answer = Holds::yes;
    if (times_in(last) == 0 && (was_there || known < last->called)) return Holds::no;
  }
  return answer;
}

}  // namespace

TEST_CASE("a bank is checked as its definition says") {
  compare_workload(Model::bank, draw_bank, plain_bank);
}
TEST_CASE("long forks are checked as their definition says") {
  compare_workload(Model::long_fork, draw_long_fork, plain_long_fork);
}
TEST_CASE("a set that only grows is checked as its definition says") {
  compare_workload(Model::set_full, draw_set, plain_set);
}

}  // namespace ballast::history
