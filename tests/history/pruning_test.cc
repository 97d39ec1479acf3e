// Tests the rules of sim/history/linearizability/pruning.h: each on the history in its comment, and
// each subset of them against brute force.
#include "sim/history/linearizability/pruning.h"

#include <doctest/doctest.h>

#include <fstream>
#include <map>
#include <sstream>

#include "sim/history/linearizability/rule_search.h"
#include "sim/history/weaker/sequential.h"
#include "sim/history/weaker/stale_rules.h"
#include "tests/history/histories.h"

namespace ballast::history {
namespace {

struct Example {
  Model model = Model::reg;
  History history;
};

// Reads a line such as "  //   read [1 2]   |--|". The columns of the bar are the times.
void add_operation(const std::string& line, Example& example) {
  const std::size_t call = line.find('|');
  std::string words = line.substr(0, call);
  const bool is_list = words.contains('[');
  std::ranges::replace_if(words, [](char c) { return c == '/' || c == '[' || c == ']'; }, ' ');
  std::istringstream in(words);
  std::string action;
  std::vector<Word> numbers;
  in >> action;
  for (Word number = 0; in >> number;) numbers.push_back(number);
  RecordedOperation& op = example.history.operations.emplace_back();
  const auto names = enumerators(Action{});
  op.action = static_cast<Action>(std::ranges::find(names, action) - names.begin());
  (op.action == Action::read ? op.result : op.argument) =
      is_list ? example.history.values.list(numbers) : numbers.at(0);
  op.invoked = Time{static_cast<std::int64_t>(call)};
  op.ended = Time{std::ssize(line)};
  op.outcome = line.ends_with("...") ? Observed::unknown : Observed::ok;
  if (op.action == Action::add) example.model = Model::counter;
  if (op.action == Action::append) example.model = Model::append_list;
}

// Returns the history above each enumerator, by its name.
std::map<std::string, Example> examples_in_comments() {
  std::map<std::string, Example> examples;
  std::ifstream header("sim/history/linearizability/pruning.h");
  Example next;
  for (std::string line; std::getline(header, line);) {
    if (line.starts_with("  //   ") && line.contains('|')) {
      add_operation(line, next);
    } else if (!line.starts_with("  //") && !next.history.operations.empty()) {
      next.history.objects = {""};
      put_in_order(next.history);
      examples[line.substr(2, line.find(',') - 2)] = std::exchange(next, {});
    }
  }
  return examples;
}

std::uint64_t explored(const Example& example, Pruning pruning) {
  const auto search = make_search(example.history, example.model,
                                  by_object(example.history).front(), {.pruning = pruning});
  REQUIRE(search->run(1'000'000, 1 << 30) == SearchStatus::no);
  return search->explored();
}

// A mistake in one rule may hide behind any other, so most subsets are nearly full or nearly empty.
std::vector<Pruning> subsets_for(std::uint64_t seed) {
  std::vector<Pruning> subsets{Pruning(), Pruning::subset(0)};
  for (std::size_t i = 0; i < enumerators(Rule{}).size(); ++i) {
    subsets.push_back(Pruning().without(static_cast<Rule>(i)));
    subsets.push_back(Pruning::subset(0).with(static_cast<Rule>(i)));
  }
  // Any 512 seeds in a row have all subsets.
  for (std::uint32_t number = seed % 512; number < Pruning::subsets; number += 512)
    subsets.push_back(Pruning::subset(number));
  return subsets;
}

History random_history(Model model, std::uint64_t seed) {
  Stream random(seed, Purpose::key, 2);
  const Shape shape{.operations = 5 + random.below(3),
                    .clients = 2 + random.below(3),
                    .values = random.below(4),
                    .unknown = 2 + random.below(3),
                    .wrong = 3 + random.below(4),
                    .refusals = random.below(2) == 0,
                    .answers = model == Model::fenced_lock || random.below(2) == 0,
                    .initial = random.below(3) == 0};
  return RandomHistory(model, shape, seed).make();
}

std::uint64_t seeds() { return std::max<std::uint64_t>(rounds() / 2, 512); }

}  // namespace

TEST_CASE("each rule fires on the history in its comment") {
  const std::map<std::string, Example> examples = examples_in_comments();
  for (std::size_t i = 0; i < enumerators(Rule{}).size(); ++i) {
    const Rule rule = static_cast<Rule>(i);
    CAPTURE(name_of(rule));
    const Example& example = examples.at(std::string(name_of(rule)));
    CHECK_FALSE(plainly_linearizable(example.history, example.model));
    // These two only make configurations equal.
    const bool needs_memory = rule == Rule::fewer_unknown_used || rule == Rule::merged_states;
    const Pruning others =
        needs_memory ? Pruning::subset(0).with(Rule::visited_configurations) : Pruning::subset(0);
    CHECK(explored(example, others.with(rule)) < explored(example, others));
  }
}

TEST_CASE("each subset of the rules gives the verdict of brute force") {
  for (const Model model :
       {Model::reg, Model::cas_register, Model::kv, Model::append_list, Model::queue, Model::lock,
        Model::fenced_lock, Model::counter, Model::consensus, Model::multi_register}) {
    std::uint64_t accepted = 0;
    for (std::uint64_t seed = 0; seed < seeds(); ++seed) {
      const History history = random_history(model, seed);
      const bool holds = plainly_linearizable(history, model);
      accepted += holds;
      for (const Pruning pruning : subsets_for(seed)) {
        if (searched(history, model, pruning) ==
            (holds ? Linearizability::yes : Linearizability::no))
          continue;
        FAIL(name_of(model), ", seed ", seed, "\n", to_text(history));
      }
    }
    CHECK(std::min(accepted, seeds() - accepted) > seeds() / 50);
  }
}

// The tests of the weaker models compare these two with brute force, with all rules.
TEST_CASE("no subset of the rules changes a verdict on staleness or on sequential consistency") {
  for (std::uint64_t seed = 0; seed < seeds(); ++seed) {
    const History history = random_history(seed % 3 == 0 ? Model::reg : Model::cas_register, seed);
    const OperationList all = by_object(history).front();
    const ReadsFrom reads = find_writers(history, /*by_time=*/false);
    const Causality causality(history, reads);
    const auto verdicts = [&](Pruning pruning) {
      Search stale(history, all, StaleRules(history, all, 1 + seed % 2), {.pruning = pruning});
      SequentialSearch sequential(history, Model::cas_register, reads, causality, pruning);
      return std::pair(stale.run(1'000'000, 1 << 30), sequential.run(1'000'000, 0));
    };
    const auto expected = verdicts({});
    for (const Pruning pruning : subsets_for(seed)) {
      if (verdicts(pruning) != expected) FAIL("seed ", seed, "\n", to_text(history));
    }
  }
}

TEST_CASE("the sets of used unknown operations behave as multisets") {
  constexpr std::size_t kinds = 4;
  using Counts = std::array<std::uint32_t, kinds>;
  Stream random(1, Purpose::key, 0);
  UsedSets sets;
  std::vector<std::pair<UsedSet, Counts>> made{{UsedSets::empty, {}}};
  while (made.size() < 200) {
    auto [set, counts] = made[random.below(made.size())];
    const KindIndex added(random.below(kinds));
    ++counts[added];
    made.emplace_back(sets.with(set, added, [](KindIndex) { return false; }), counts);
  }
  for (const auto& [a, in_a] : made) {
    for (const KindIndex kind : indexes<KindIndex>(kinds))
      REQUIRE(sets.count(a, kind) == in_a[kind]);
    for (const auto& [b, in_b] : made) {
      REQUIRE((a == b) == (in_a == in_b));
      REQUIRE(sets.within(a, b) == std::ranges::equal(in_a, in_b, std::less_equal{}));
    }
  }
}

TEST_CASE("writes that may take effect twice cost a search little") {
  // Each write has a copy of unknown outcome, as after a retry. Late reads keep all copies of use.
  constexpr Word writes = 40;
  History history;
  history.objects = {""};
  const auto add = [&](Action action, Word value, Observed outcome) {
    RecordedOperation& op = history.operations.emplace_back();
    op.action = action;
    op.outcome = outcome;
    op.argument = op.result = value;
    op.invoked = op.ended = Time{std::ssize(history.operations)};
  };
  for (Word value = 1; value <= writes; ++value) {
    add(Action::write, value, Observed::ok);
    add(Action::write, value, Observed::unknown);
  }
  for (Word value = 1; value <= writes; ++value) add(Action::read, value, Observed::ok);
  add(Action::read, 1, Observed::ok);
  put_in_order(history);
  CHECK(explored({Model::reg, history}, {}) < 2 * history.operations.size());
}

}  // namespace ballast::history
