#include <doctest/doctest.h>

#include <set>

#include "sim/extensions/histories/explanations/report.h"
#include "sim/extensions/histories/reading/read.h"
#include "tests/extensions/histories/census.h"
#include "tests/extensions/histories/page_data.h"
#include "tests/history/histories.h"
#include "tests/support/figures.h"
#include "tests/support/golden.h"

namespace ballast::history {
namespace {

// "A write 1 10..20": one operation a line, in the order of their calls; without an end it is
// unknown.
struct Builder {
  explicit Builder(Model m) : model(m) { history.objects = {""}; }

  Builder& add(std::int64_t who, Action action, Word word, std::int64_t from, std::int64_t to,
               Observed outcome = Observed::ok) {
    RecordedOperation op;
    op.process = who;
    op.owner = who;
    op.action = action;
    const bool told =
        action == Action::read || action == Action::dequeue || action == Action::acquire;
    (told ? op.result : op.argument) = word;
    op.invoked = Time{from};
    op.ended = to == 0 ? Time::max() : Time{to};
    op.outcome = to == 0 ? Observed::unknown : outcome;
    history.operations.push_back(op);
    return *this;
  }
  Builder& write(Word word, std::int64_t from, std::int64_t to) {
    return add(1, Action::write, word, from, to);
  }
  Builder& read(Word word, std::int64_t from, std::int64_t to) {
    return add(2, Action::read, word, from, to);
  }

  // The sentence about why it is not linearizable; empty if it is.
  Explanation explain() {
    put_in_order(history);
    LinearizabilityCheck check(history, model, {});
    check.finish();
    if (check.answer() != Linearizability::no) return {};
    return history::explain(history, model, check.objects()[0]);
  }

  Model model;
  History history;
};

// Returns a line for a golden file.
std::string labelled(const std::string& label, const Explanation& why) {
  CHECK_MESSAGE(!why.sentence.empty(), label);
  return label + ": " + why.sentence + "\n";
}

}  // namespace

TEST_CASE("a stale read is explained by what had overwritten its value") {
  const Explanation why =
      Builder(Model::reg).write(3, 1, 2).write(5, 3, 4).write(6, 3, 9).read(3, 5, 7).explain();
  CHECK(figures_in(why.sentence)
            .include("write 3 0.000000001 0.000000002, write 5 0.000000003 0.000000004, "
                     "read 3 0.000000005 0.000000007"));
  CHECK(why.core.size() == 3);
  CHECK(why.irreducible);
}

TEST_CASE("a lost write is explained: the object was still empty") {
  const Explanation why = Builder(Model::reg).write(3, 1, 2).read(nil, 5, 7).explain();
  check_golden("extensions/histories/lost_write", labelled("write 3, read nothing", why));
}

TEST_CASE("values from nowhere and from the future are named") {
  std::string texts;
  texts += labelled("write 3, read 4", Builder(Model::reg).write(3, 1, 2).read(4, 5, 7).explain());
  texts += labelled("read 4, write 4", Builder(Model::reg).read(4, 1, 2).write(4, 5, 7).explain());
  check_golden("extensions/histories/unwritten_values", texts);
}

TEST_CASE("a value that comes back between two reads of another is named") {
  const Explanation why = Builder(Model::reg)
                              .write(1, 1, 30)
                              .add(3, Action::write, 2, 1, 30)
                              .read(1, 3, 5)
                              .read(2, 7, 9)
                              .read(1, 11, 13)
                              .explain();
  check_golden("extensions/histories/value_comes_back", labelled("read 1, read 2, read 1", why));
}

TEST_CASE("queues, locks, counters and sets have their own words") {
  std::string texts;
  texts += labelled("a skipped element", Builder(Model::queue)
                                             .add(1, Action::enqueue, 1, 1, 2)
                                             .add(1, Action::enqueue, 2, 3, 4)
                                             .add(2, Action::dequeue, 2, 5, 6)
                                             .explain());
  texts += labelled("a token too high",
                    Builder(Model::fenced_lock).add(1, Action::acquire, 2, 1, 2).explain());
  texts += labelled("a token given twice", Builder(Model::fenced_lock)
                                               .add(1, Action::acquire, 1, 1, 2)
                                               .add(1, Action::release, nil, 3, 4)
                                               .add(2, Action::acquire, 1, 5, 6)
                                               .explain());
  texts += labelled("swapped elements", Builder(Model::queue)
                                            .add(1, Action::enqueue, 1, 1, 2)
                                            .add(1, Action::enqueue, 2, 3, 4)
                                            .add(2, Action::dequeue, 2, 5, 6)
                                            .add(2, Action::dequeue, 1, 7, 8)
                                            .explain());
  texts += labelled("dequeued twice", Builder(Model::queue)
                                          .add(1, Action::enqueue, 1, 1, 2)
                                          .add(2, Action::dequeue, 1, 5, 6)
                                          .add(2, Action::dequeue, 1, 7, 8)
                                          .explain());
  texts += labelled("two holders", Builder(Model::lock)
                                       .add(1, Action::acquire, nil, 1, 2)
                                       .add(2, Action::acquire, nil, 3, 4)
                                       .explain());
  texts += labelled("a sum too high", Builder(Model::counter)
                                          .add(1, Action::add, 1, 1, 2)
                                          .add(1, Action::add, 1, 3, 9)
                                          .add(2, Action::read, 3, 5, 8)
                                          .explain());
  texts += labelled("a sum that falls", Builder(Model::counter)
                                            .add(1, Action::add, 2, 1, 2)
                                            .add(1, Action::add, 3, 3, 9)
                                            .add(2, Action::read, 5, 4, 5)
                                            .add(3, Action::read, 2, 6, 8)
                                            .explain());
  Builder decided(Model::consensus);
  decided.add(1, Action::propose, 1, 1, 5).add(2, Action::propose, 2, 6, 7);
  decided.history.operations[0].result = 1;
  decided.history.operations[1].result = 2;
  texts += labelled("two decisions", decided.explain());
  Builder set(Model::set);
  const Word both = set.history.values.list(std::vector<Word>{1, 2});
  set.add(1, Action::add, 1, 1, 2).add(2, Action::read, both, 3, 4);
  texts += labelled("an element from nowhere", set.explain());
  check_golden("extensions/histories/models", texts);
}

TEST_CASE("a census of the reasons and the costs of linearizability") {
  Census census;
  for (const Model model :
       {Model::reg, Model::cas_register, Model::kv, Model::queue, Model::lock, Model::fenced_lock,
        Model::counter, Model::append_list, Model::set, Model::consensus, Model::multi_register}) {
    const std::string name(name_of(model));
    for (std::uint64_t seed = 1; seed <= 240; ++seed) {
      Shape shape{20, 4, seed % 2 * 3, seed % 3 * 3, 16, true};
      shape.answers = model == Model::fenced_lock || seed % 5 < 2;
      shape.initial = seed % 7 < 2;
      History history = RandomHistory(model, shape, seed).make();
      for (RecordedOperation& op : history.operations) op.slot = never;
      LinearizabilityCheck check(history, model, {});
      check.finish();
      census.add_cost(name, check.nodes());
      if (check.answer() != Linearizability::no) continue;
      const Explanation why = explain(history, model, check.objects()[0]);
      std::string text = why.sentence;
      for (const std::string& state : why.states) text += "; " + state;
      census.count(name, text, why.core);
    }
  }
  census.check("extensions/histories/census_linearizability");
}

TEST_CASE("every core fails by itself and is minimal") {
  for (const Model model : {Model::reg, Model::kv, Model::queue, Model::counter, Model::lock}) {
    Shape shape;
    shape.operations = 16;
    shape.values = 0;
    std::size_t failed = 0;
    std::size_t longest = 0;
    for (std::uint64_t seed = 1; seed < 100; ++seed) {
      const History history = RandomHistory(model, shape, seed).make();
      LinearizabilityCheck check(history, model, {});
      check.finish();
      if (check.answer() != Linearizability::no) continue;
      ++failed;
      const Explanation why = explain(history, model, check.objects()[0]);
      if (!why.irreducible) continue;
      INFO("seed ", seed, ": ", why.sentence);
      REQUIRE(!why.core.empty());
      REQUIRE(!why.sentence.empty());
      longest = std::max(longest, why.core.size());
      // Keep the core and relax the rest. For queues and registers, drop the operations on other
      // values.
      const auto value = [](const RecordedOperation& op) {
        return op.action == Action::read || op.action == Action::dequeue ? op.result : op.argument;
      };
      std::set<Word> spoken_of{nil};
      for (const OperationIndex i : why.core) spoken_of.insert(value(history.operations[i]));
      const bool by_value = model == Model::reg || model == Model::queue;
      History part = history;
      OperationList rest;
      for (const OperationIndex i : indexes<OperationIndex>(part.operations.size())) {
        RecordedOperation& op = part.operations[i];
        if (std::find(why.core.begin(), why.core.end(), i) == why.core.end()) {
          if (op.action == Action::read || op.outcome == Observed::refused) continue;
          if (by_value && op.known() && spoken_of.count(value(op)) == 0) continue;
          op.outcome = Observed::unknown;
          op.returned = never;
        }
        rest.push_back(i);
      }
      const auto fails = [&](const OperationList& operations) {
        return make_search(part, model, operations)->run(1'000'000, 1 << 30) == SearchStatus::no;
      };
      REQUIRE(fails(rest));
      for (const OperationIndex needed : why.core) {
        const RecordedOperation saved = part.operations[needed];
        OperationList fewer = rest;
        if (saved.action == Action::read || saved.outcome == Observed::refused) {
          std::erase(fewer, needed);
        } else {
          part.operations[needed].outcome = Observed::unknown;
          part.operations[needed].returned = never;
        }
        REQUIRE(!fails(fewer));
        part.operations[needed] = saved;
      }
    }
    CHECK(failed > 20);
    CHECK(longest < 14);
  }
}

TEST_CASE("a core is not called minimal if the search gave up on a smaller one") {
  // Two additions return the same sum, which is plainly wrong. Either is wrong by itself too, since
  // the sum is odd and all amounts are even, but the search would have to try 2^40 subsets.
  History history;
  history.objects = {""};
  Stream random(1, Purpose::operation, 0);
  for (Word process = 0; process < 42; ++process) {
    RecordedOperation& op = history.operations.emplace_back();
    op.action = Action::add;
    op.process = op.owner = process;
    op.argument = 2 + 2 * static_cast<Word>(random.below(1'000'000));
    op.ended = Time{1 + process};
    op.outcome = process < 2 ? Observed::ok : Observed::unknown;
    if (op.known()) op.result = 20'000'001;
  }
  put_in_order(history);
  LinearizabilityCheck check(history, Model::counter, {});
  check.finish();
  REQUIRE(check.answer() == Linearizability::no);
  const Explanation why = explain(history, Model::counter, check.objects()[0]);
  CHECK((why.core.size() == 1 || !why.irreducible));
}

TEST_CASE("two swapped dequeues among thousands of operations give a small core") {
  std::uint64_t longest = 0;
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    Shape shape;
    shape.operations = 1000;
    shape.clients = 6;
    shape.values = 0;
    shape.wrong = 0;
    shape.unknown = 0;
    shape.refusals = false;
    History history = RandomHistory(Model::queue, shape, seed).make();
    RecordedOperation* first = nullptr;
    for (RecordedOperation& op : history.operations) {
      op.slot = never;
      if (op.action != Action::dequeue || op.outcome != Observed::ok) continue;
      if (first == nullptr && op.called > history.events / 3) first = &op;
      if (first == nullptr || op.called < history.events * 2 / 3) continue;
      std::swap(op.result, first->result);
      break;
    }
    REQUIRE(first != nullptr);
    LinearizabilityCheck check(history, Model::queue, {});
    check.finish();
    REQUIRE(check.answer() == Linearizability::no);
    const Explanation why = explain(history, Model::queue, check.objects()[0]);
    CHECK(why.irreducible);
    longest = std::max<std::uint64_t>(longest, why.core.size());
  }
  CHECK(longest <= 4);
}

TEST_CASE("later results of open operations make a core smaller") {
  // When 9 has come out, any of four open dequeues may have taken 1; later it is known that none
  // did.
  Builder builder(Model::queue);
  for (Word value = 1; value <= 5; ++value) {
    builder.add(value, Action::enqueue, value, value * 2, value * 2 + 1);
  }
  builder.add(9, Action::enqueue, 9, 20, 21);
  for (Word value = 2; value <= 5; ++value) {
    builder.add(value, Action::dequeue, value, 30 + value, 50 + value);
  }
  builder.add(9, Action::dequeue, 9, 40, 41).add(1, Action::dequeue, 1, 60, 61);
  const Explanation why = builder.explain();
  CHECK(why.stuck == 10);
  CHECK(why.core == numbered({0, 10}));
  CHECK(why.irreducible);
  CHECK(figures_in(why.sentence).include("dequeue 9 0.00000004 0.000000041, dequeue 1 0.00000006"));
  check_golden("extensions/histories/dequeue_out_of_order", why.sentence);
}

TEST_CASE("the prefix is the shortest also where a search waits for another operation") {
  // The value 3 must stay for two later reads, of which the second returns first. Before both, a
  // read returns 8, which was never written.
  const Explanation why = Builder(Model::cas_register)
                              .write(3, 1, 2)
                              .write(5, 3, 4)
                              .read(8, 5, 6)
                              .read(3, 7, 12)
                              .add(4, Action::read, 3, 8, 9)
                              .add(5, Action::cas, 6, 10, 11, Observed::refused)
                              .explain();
  CHECK(why.stuck == 2);
  const Explanation later = Builder(Model::cas_register)
                                .write(3, 1, 2)
                                .write(5, 3, 4)
                                .read(5, 5, 6)
                                .read(3, 7, 12)
                                .add(4, Action::read, 3, 8, 9)
                                .add(5, Action::cas, 6, 10, 11, Observed::refused)
                                .explain();
  CHECK(later.stuck == 4);
  CHECK(later.order == numbered({0, 1, 2}));
}

TEST_CASE("the longest linearizable prefix ends just before the failing return") {
  // The leave rule makes a search stop much earlier: it knows that 3 is still to be read.
  const Explanation why = Builder(Model::reg)
                              .write(3, 1, 2)
                              .write(5, 3, 4)
                              .read(5, 5, 6)
                              .write(6, 7, 8)
                              .read(3, 9, 10)
                              .explain();
  CHECK(why.order == numbered({0, 1, 2, 3}));
  CHECK(why.states == std::vector<std::string>{"6"});
  CHECK(why.stuck == 4);
  CHECK(why.core == numbered({0, 1, 4}));
}

TEST_CASE("a page shades the faults of nemeses and runs, and draws every operation") {
  Builder builder(Model::reg);
  builder.write(3, 10, 20).write(5, 30, 40).read(3, 50, 70).write(9, 80, 0);
  put_in_order(builder.history);
  builder.history.remarks = {{Time{15}, "start-partition", "\"majority\""},
                             {Time{16}, "start-partition", "\"done\""},
                             {Time{45}, "stop-partition"},
                             {Time{47}, "stop-partition"},
                             {Time{60}, "bump-clock"},
                             {Time{65}, "kill", "\"n1\""}};
  const std::vector<Band> bands = bands_of(builder.history);
  REQUIRE(bands.size() == 3);
  CHECK(bands[0].from == Time{15});
  CHECK(bands[0].to == Time{47});
  CHECK(bands[1].from == bands[1].to);
  CHECK(bands[2].to == Time::max());
  LinearizabilityCheck check(builder.history, Model::reg, {});
  check.finish();
  Page page{&builder.history, "faults", {}, {}, {{Time{5}, Time{25}, "crash, nodes <n2>"}}};
  add_to(page, judge(builder.history, Model::reg, check, 5));
  const Value section = first_section(as_html(page));
  CHECK(section.find("bands")->children.size() == 4);
  CHECK(section.find("operations")->children.size() ==
        3);  // the fourth was called after the failure
  CHECK(section.find("order")->children.size() == 2);
}

TEST_CASE("text, JSON and HTML reports are complete, and the page is self-contained") {
  Builder builder(Model::reg);
  builder.write(3, 1, 2).write(5, 3, 4).read(3, 5, 7).write(9, 8, 0);
  put_in_order(builder.history);
  LinearizabilityCheck check(builder.history, Model::reg, {});
  check.finish();
  const Judgement judgement = judge(builder.history, Model::reg, check, 5);
  const std::string json = row_json(as_data(judgement));
  CHECK(json.contains(R"("verdict": "not linearizable")"));
  CHECK(json.contains(R"("stuck": {)"));
  Page drawn{&builder.history, "a <history>", {}, {}};
  add_to(drawn, judgement);
  const std::string page = as_html(drawn);
  CHECK(!page.contains("<history>"));
  CHECK(page.contains(drawn.findings.at(0)));
  check_golden("extensions/histories/report", as_text(judgement) + "page: " + drawn.findings[0]);
  CHECK(first_section(page).find("core")->children.size() == 3);
  CHECK(!page.contains("src="));
}

}  // namespace ballast::history
