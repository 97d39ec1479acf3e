// Compares the optimised search with the plain search on all kinds of operations. Past bugs in the
// optimisations were rare and affected only one kind each.
#include <doctest/doctest.h>

#include <set>
#include <string>

#include "sim/base/describe.h"
#include "sim/history/linearizability/check.h"
#include "sim/history/linearizability/direct.h"
#include "sim/history/linearizability/verify.h"
#include "tests/history/histories.h"

namespace ballast::history {
namespace {

// Does the last piece first.
class Backwards final : public Workers {
 public:
  std::size_t count() const override { return 3; }
  void all(std::size_t pieces, Work& work) override {
    for (std::size_t i = pieces; i-- > 0;) work.piece(i, i % 3);
  }
};

History without_log(History history) {
  for (RecordedOperation& op : history.operations) op.slot = never;
  return history;
}
History with_another_log(History history, std::uint64_t seed) {
  if (history.operations.empty()) return history;
  Stream random(seed, Purpose::key, 0);
  RecordedOperation& one = history.operations[random.below(history.operations.size())];
  RecordedOperation& other = history.operations[random.below(history.operations.size())];
  std::swap(one.slot, other.slot);
  return history;
}

void compare(Model model, Shape shape, std::uint64_t first) {
  std::uint64_t accepted = 0;
  const std::uint64_t all = rounds() / 4;
  for (std::uint64_t seed = first; seed < first + all; ++seed) {
    shape.initial = seed % 2 == 0;
    const History told = RandomHistory(model, shape, seed).make();
    const bool linearizable = plainly_linearizable(told, model);
    accepted += linearizable ? 1 : 0;
    INFO("seed ", seed, "\n", to_text(told));
    const Linearizability truth = linearizable ? Linearizability::yes : Linearizability::no;
    // Without a log, with one, and with one that is wrong.
    REQUIRE(judge(without_log(told), model) == truth);
    REQUIRE(judge(told, model) == truth);
    REQUIRE(searched(told, model) == truth);
    REQUIRE(judge(with_another_log(told, seed), model) == truth);
  }
  // Both verdicts must have been put to the test.
  CHECK(accepted > all / 20);
  CHECK(accepted < all - all / 20);
}

// Counts how many of 200 such histories need a search.
std::uint64_t undecided(Model model, const Shape& shape) {
  std::uint64_t count = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const History history = RandomHistory(model, shape, seed).make();
    const OperationList all = by_object(history).front();
    count += decide_directly(history, model, all).answer == SearchStatus::running ? 1 : 0;
  }
  return count;
}

// Operations at random times, of which reads return what `read` makes up.
template <class Read>
History made_up(std::uint64_t seed, std::size_t operations, Action change, const Read& read) {
  Stream random(seed, Purpose::operation, 0);
  History history;
  history.objects = {""};
  for (std::size_t i = 0; i < operations; ++i) {
    RecordedOperation op;
    op.process = static_cast<Word>(i);
    op.invoked = Time{static_cast<std::int64_t>(random.below(20))};
    op.ended = op.invoked + Duration{1 + static_cast<std::int64_t>(random.below(8))};
    op.outcome = Observed::ok;
    if (random.below(2) == 0) {
      op.result = read(history.values, random);
    } else {
      op.action = change;
      const auto number = static_cast<Word>(i) + 1;
      op.argument = change == Action::append || random.below(3) > 0 ? number : -number;
      if (random.below(3) == 0) op.outcome = Observed::unknown;
    }
    history.operations.push_back(op);
  }
  put_in_order(history);
  return history;
}

template <class Read>
void compare_made_up(Model model, Action change, const Read& read) {
  std::uint64_t accepted = 0;
  for (std::uint64_t seed = 1; seed <= rounds(); ++seed) {
    const History history = made_up(seed, 6, change, read);
    const bool linearizable = plainly_linearizable(history, model);
    accepted += linearizable ? 1 : 0;
    INFO("seed ", seed, "\n", to_text(history));
    const Linearizability truth = linearizable ? Linearizability::yes : Linearizability::no;
    REQUIRE(judge(history, model) == truth);
    REQUIRE(searched(history, model) == truth);
  }
  CHECK(accepted > rounds() / 50);
  CHECK(accepted < rounds() - rounds() / 50);
}

void compare(Model model) {
  Shape shape;
  compare(model, shape, 1);
  shape.refusals = false;
  compare(model, shape, 1'000'000);
  shape.values = 0;
  compare(model, shape, 2'000'000);
  shape = {9, 5, 2, 2, 2, true};
  compare(model, shape, 3'000'000);
  shape = {8, 4, 3, 4, 8, true, true};
  compare(model, shape, 4'000'000);
}

}  // namespace

TEST_CASE("one bad key among many is found, and limits make verdicts unknown, never wrong") {
  History history;
  for (std::uint32_t key = 0; key < 2000; ++key) {
    history.objects.push_back(std::to_string(key));
    for (const std::int64_t at : {1, 3, 5}) {
      RecordedOperation op;
      op.action = at == 5 ? Action::read : Action::write;
      op.object = key;
      op.outcome = Observed::ok;
      op.argument = 1;
      op.result = key == 1234 ? nil : 1;
      op.invoked = Time{at};
      op.ended = op.invoked + Duration{1};
      history.operations.push_back(op);
    }
  }
  put_in_order(history);
  LinearizabilityCheck check(history, Model::reg, {});
  check.finish();
  CHECK(check.answer() == Linearizability::no);
  CHECK(check.objects()[1234].answer == Linearizability::no);
  CHECK(check.objects()[1233].answer == Linearizability::yes);
  LinearizabilityCheck bounded(history, Model::reg, {1 << 30, 1});
  bounded.finish();
  CHECK(bounded.answer() == Linearizability::unknown);
}

TEST_CASE("verdicts and costs do not depend on the scheduling of objects") {
  History many;
  for (std::uint32_t key = 0; key < 150; ++key) {
    // Few values and many clients: some need a search of thousands of configurations.
    const Shape shape{60, 9, 2, 6, key % 3 == 0 ? 40U : 0U, true};
    History one = without_log(RandomHistory(Model::cas_register, shape, key + 1).make());
    many.objects.push_back(std::to_string(key));
    for (RecordedOperation& op : one.operations) {
      op.object = key;
      many.operations.push_back(op);
    }
  }
  put_in_order(many);
  for (const std::uint64_t bytes : {std::uint64_t{1} << 30, std::uint64_t{1} << 14}) {
    LinearizabilityCheck forward(many, Model::cas_register, {bytes, 0});
    forward.finish();
    LinearizabilityCheck backward(many, Model::cas_register, {bytes, 0});
    Backwards workers;
    while (backward.advance(1 << 14, workers)) {
    }
    CHECK(forward.nodes() == backward.nodes());
    std::set<Linearizability> answers;
    for (std::uint32_t key = 0; key < 150; ++key) {
      REQUIRE(forward.objects()[key].answer == backward.objects()[key].answer);
      REQUIRE(forward.objects()[key].witness == backward.objects()[key].witness);
      answers.insert(forward.objects()[key].answer);
    }
    CHECK(answers.contains(Linearizability::yes));
    CHECK(answers.contains(Linearizability::no));
    CHECK(answers.contains(Linearizability::unknown) == (bytes < (1 << 20)));
  }
}

TEST_CASE("an object that is starved by others gets its verdict when it is searched alone") {
  // Few values and many clients make searches of several turns.
  constexpr std::uint32_t keys = 6;
  History many;
  std::vector<Linearizability> answers;
  std::uint64_t bytes = 0;
  std::uint64_t nodes = 0;
  for (std::uint32_t key = 0; key < keys; ++key) {
    const Shape shape{1500, 40, 5, 0, key % 2 * 500, true};
    History one = without_log(RandomHistory(Model::cas_register, shape, key + 1).make());
    LinearizabilityCheck alone(one, Model::cas_register, {});
    alone.finish();
    answers.push_back(alone.answer());
    bytes = std::max(bytes, alone.max_bytes());
    nodes = std::max(nodes, alone.nodes());
    many.objects.push_back(std::to_string(key));
    for (RecordedOperation& op : one.operations) {
      op.object = key;
      many.operations.push_back(op);
    }
  }
  put_in_order(many);
  REQUIRE(nodes > 10'000);
  LinearizabilityCheck together(many, Model::cas_register, {2 * bytes, 0});
  together.finish();
  for (std::uint32_t key = 0; key < keys; ++key) {
    CHECK(answers[key] != Linearizability::unknown);
    CHECK(together.objects()[key].object == key);
    CHECK(together.objects()[key].answer == answers[key]);
  }
}

// These are too long for the plain search, and so have room for rarer patterns.
TEST_CASE("a history that an object has produced is never accused") {
  for (const Model model : {Model::reg, Model::cas_register, Model::kv, Model::queue, Model::lock,
                            Model::counter, Model::append_list, Model::set}) {
    CAPTURE(name_of(model));
    for (std::uint64_t seed = 1; seed <= rounds(); ++seed) {
      const Shape shape{24, 2 + seed % 4, 0, 2 + seed / 4 % 4, 0, true};
      const History history = without_log(RandomHistory(model, shape, seed).make());
      INFO("seed ", seed, "\n", to_text(history));
      REQUIRE(judge(history, model) == Linearizability::yes);
    }
  }
}

TEST_CASE("a history whose log is known needs no search") {
  for (const Model model : {Model::reg, Model::cas_register, Model::queue, Model::lock,
                            Model::counter, Model::append_list, Model::fenced_lock}) {
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
      const Shape shape{200, 8, 5, 6, 0, true, model != Model::lock};
      const History history = RandomHistory(model, shape, seed).make();
      CAPTURE(name_of(model));
      CAPTURE(seed);
      LinearizabilityCheck check(history, model, {});
      check.finish();
      REQUIRE(check.answer() == Linearizability::yes);
      CHECK(check.nodes() == 0);
    }
  }
}
TEST_CASE("registers are checked as the plain search checks them") { compare(Model::reg); }
TEST_CASE("registers with cas are checked as the plain search checks them") {
  compare(Model::cas_register);
}
TEST_CASE("keys are checked as the plain search checks them") { compare(Model::kv); }
TEST_CASE("queues are checked as the plain search checks them") {
  compare(Model::queue);
  // Distinct values never need the search.
  for (const Shape& shape : {Shape{9, 4, 0, 0, 3, true}, Shape{10, 5, 0, 3, 4, true},
                             Shape{10, 3, 0, 2, 4, true}, Shape{8, 8, 0, 4, 3, true}}) {
    compare(Model::queue, shape, 5'000'000);
    CHECK(undecided(Model::queue, shape) == 0);
  }
}
TEST_CASE("unknown dequeues take the values in the order in which these must be gone") {
  // Two unknown dequeues must take 1 and 2, before 3 is dequeued or before the queue is empty.
  for (std::uint64_t seed = 1; seed <= rounds(); ++seed) {
    Stream random(seed, Purpose::operation, 0);
    History history;
    history.objects = {""};
    const auto add = [&](Action action, Word value, Observed outcome, std::uint64_t from) {
      RecordedOperation& op = history.operations.emplace_back();
      op.action = action;
      op.outcome = outcome;
      (action == Action::enqueue ? op.argument : op.result) = value;
      op.invoked = Time{static_cast<std::int64_t>(from + random.below(10))};
      op.ended = op.invoked + Duration{random.below(3) == 0 ? 15 : 1};
    };
    for (const Word value : {1, 2, 3}) add(Action::enqueue, value, Observed::ok, 0);
    add(Action::dequeue, nil, Observed::unknown, 5);
    add(Action::dequeue, 3, Observed::ok, 10);
    add(Action::dequeue, nil, Observed::unknown, 15);
    add(Action::dequeue, nil, Observed::refused, 20);
    put_in_order(history);
    INFO("seed ", seed, "\n", to_text(history));
    REQUIRE((judge(history, Model::queue) == Linearizability::yes) ==
            plainly_linearizable(history, Model::queue));
  }
}
TEST_CASE("locks are checked as the plain search checks them") {
  compare(Model::lock);
  // Histories without unknown operations never need the search.
  for (const std::uint64_t clients : {3u, 4u, 6u}) {
    const Shape shape{10, clients, 3, 0, 6, true, true, 1};
    compare(Model::lock, shape, 5'000'000);
    CHECK(undecided(Model::lock, shape) == 0);
  }
}
TEST_CASE("locks with tokens are checked as the plain search checks them") {
  compare(Model::fenced_lock, {8, 4, 3, 4, 8, true, true}, 1);
  compare(Model::fenced_lock, {9, 3, 2, 2, 8, true, true}, 1'000'000);
  const Shape known{10, 4, 3, 0, 6, true, true, 1};
  compare(Model::fenced_lock, known, 5'000'000);
  CHECK(undecided(Model::fenced_lock, known) == 0);
}
TEST_CASE("decisions are checked as the plain search checks them") {
  compare(Model::consensus, {8, 4, 3, 4, 8, true}, 1);
  compare(Model::consensus, {9, 5, 0, 2, 8, true}, 1'000'000);
}
TEST_CASE("registers that transactions use together are checked as the plain search checks them") {
  compare(Model::multi_register, {6, 3, 3, 4, 6, true}, 1);
  compare(Model::multi_register, {8, 4, 2, 4, 8, true}, 1'000'000);
  compare(Model::multi_register, {8, 4, 0, 3, 8, true}, 2'000'000);
}
TEST_CASE("counters are checked as the plain search checks them") { compare(Model::counter); }
TEST_CASE("sets are checked as the plain search checks them") { compare(Model::set); }
TEST_CASE("appended lists are checked as the plain search checks them") {
  compare(Model::append_list);
}

TEST_CASE("random reads of unique appends, with duplicates, agree with the plain search") {
  compare_made_up(Model::append_list, Action::append, [](Values& values, Stream& random) {
    Word list = nil;
    for (std::uint64_t length = random.below(4); length > 0; --length) {
      list = values.extended(list, static_cast<Word>(random.below(6)) + 1);
    }
    return list;
  });
}

TEST_CASE("appends of whole lists and texts agree with the plain search") {
  std::uint64_t accepted = 0;
  for (std::uint64_t seed = 1; seed <= rounds(); ++seed) {
    const auto letters = [seed](Values& values, Stream& random, std::uint64_t most) {
      std::string text;
      for (std::uint64_t left = random.below(most + 1); left > 0; --left)
        text += "ab"[random.below(2)];
      return seed % 2 == 0 ? values.text(text)
                           : values.list(std::vector<Word>(text.begin(), text.end()));
    };
    History history = made_up(seed, 5, Action::append, [&](Values& values, Stream& random) {
      return letters(values, random, 3);
    });
    Stream random(seed, Purpose::key, 0);
    for (RecordedOperation& op : history.operations) {
      if (op.action == Action::append) op.argument = letters(history.values, random, 2);
    }
    const bool linearizable = plainly_linearizable(history, Model::kv);
    accepted += linearizable ? 1 : 0;
    INFO("seed ", seed, "\n", to_text(history));
    REQUIRE((judge(history, Model::kv) == Linearizability::yes) == linearizable);
  }
  CHECK(accepted > rounds() / 50);
}

TEST_CASE("random reads of positive and negative additions agree with the plain search") {
  compare_made_up(Model::counter, Action::add,
                  [](Values&, Stream& random) { return static_cast<Word>(random.below(14)) - 4; });
}

TEST_CASE("a counter that falls or overflows is checked as the plain search checks it") {
  for (std::uint64_t seed = 1; seed <= rounds(); ++seed) {
    const Shape shape{.wrong = 8, .answers = seed % 2 == 0};
    History history = without_log(RandomHistory(Model::counter, shape, seed).make());
    const Word factor = seed % 4 < 2 ? -1 : Values::max_integer / 3;
    const auto scale = [&](Word& word) {
      if (word != nil) word = std::min(word, Values::max_integer / std::abs(factor)) * factor;
    };
    for (RecordedOperation& op : history.operations) {
      scale(op.argument);
      scale(op.result);
    }
    INFO("seed ", seed, "\n", to_text(history));
    REQUIRE((judge(history, Model::counter) == Linearizability::yes) ==
            plainly_linearizable(history, Model::counter));
  }
}

TEST_CASE("the sums of a rising counter decide most histories as the plain search does") {
  std::uint64_t proved = 0;
  std::uint64_t refuted = 0;
  for (std::uint64_t seed = 0; seed < rounds(); ++seed) {
    const Shape shape{.values = seed % 4, .wrong = 6, .answers = true};
    const History history = RandomHistory(Model::counter, shape, seed).make();
    const OperationList all = by_object(history).front();
    const Direct direct = linearize_rising_counter(history, all);
    if (direct.answer == SearchStatus::running) continue;
    INFO(to_text(history));
    const bool is_proved = direct.answer == SearchStatus::yes;
    REQUIRE(is_proved == plainly_linearizable(history, Model::counter));
    std::vector<std::uint8_t> marks;
    if (is_proved)
      REQUIRE(refute_witness(history, Model::counter, all, direct.witness, marks).empty());
    ++(is_proved ? proved : refuted);
  }
  CHECK(std::min(proved, refuted) > rounds() / 20);
}

TEST_CASE("a rising counter with a hundred unanswered additions seldom needs the search") {
  bool loses_only_replies = false;
  SUBCASE("a fifth of them are lost, and the others take effect in any order") {}
  SUBCASE("all take effect in the order of their calls") { loses_only_replies = true; }
  constexpr std::uint64_t histories = 40;
  std::uint64_t proved = 0;
  for (std::uint64_t seed = 0; seed < histories; ++seed) {
    Stream random(seed, Purpose::operation, 0);
    History history;
    history.objects = {""};
    Word sum = 0;
    Word all_amounts = 0;
    // Half of the additions get no answer.
    for (Word process = 0; process < 200; ++process) {
      RecordedOperation op;
      op.action = Action::add;
      op.process = op.owner = process;
      op.argument = 1 + static_cast<Word>(random.below(300));
      op.invoked = Time{loses_only_replies ? process : op.argument};
      op.ended = Time{loses_only_replies ? process + 20 : 1000};
      op.outcome = random.below(2) == 0 ? Observed::ok : Observed::unknown;
      all_amounts += op.argument;
      if (op.known() || loses_only_replies || random.below(5) > 0) sum += op.argument;
      if (op.known()) op.result = sum;
      history.operations.push_back(op);
    }
    put_in_order(history);
    const OperationList all = by_object(history).front();
    proved += linearize_rising_counter(history, all).answer == SearchStatus::yes;

    // No choice of additions explains a sum above their total.
    const auto last = std::ranges::max_element(
        history.operations, {}, [](const auto& op) { return op.known() ? op.result : 0; });
    last->result = all_amounts + 1;
    CHECK(linearize_rising_counter(history, all).answer == SearchStatus::no);
  }
  CHECK(proved >= histories * 9 / 10);
}

}  // namespace ballast::history
