// Measures the checker of histories, and what each of its pruning rules saves.
//
//   bench_histories         prints the steps of the search with all rules, and without each one
//   bench_histories NAME    only checks this family, for a count of instructions
#include "tests/history/histories.h"

#include <cstdio>
#include <string_view>

#include "sim/history/linearizability/rule_search.h"
#include "sim/history/weaker/consistency.h"
#include "sim/history/weaker/stale_rules.h"

namespace ballast::history {
namespace {

struct Family {
  const char* name;
  Model model;
  Shape shape;
  bool has_retries = false;    // Each third write has a copy of unknown outcome.
  std::uint64_t versions = 0;  // If set, a read may return one of so many last values.
};

// A shape has operations, clients, values, one unknown in n, one wrong in n, refusals and answers.
constexpr Family families[] = {{"unique", Model::reg, {20'000, 10, 0, 20, 0, false}},
                               {"five-values", Model::reg, {2'000, 20, 5, 20, 0, false}},
                               {"five-wrong", Model::reg, {600, 12, 5, 60, 30, false}},
                               {"retries", Model::reg, {2'000, 8, 0, 20, 300, false}, true},
                               {"cas", Model::cas_register, {2'000, 10, 5, 30, 0, true}},
                               {"cas-wrong", Model::cas_register, {400, 8, 5, 20, 20, true}},
                               {"cas-unique", Model::cas_register, {2'000, 20, 0, 20, 500, false}},
                               {"kv", Model::kv, {1'000, 10, 0, 30, 400, false}},
                               {"lists", Model::append_list, {2'000, 20, 0, 5, 1'000, false}},
                               {"queue", Model::queue, {100, 4, 5, 30, 0, true}},
                               {"lock", Model::lock, {2'000, 10, 3, 50, 0, true, true}},
                               {"counter", Model::counter, {500, 10, 3, 20, 100, false}},
                               {"consensus", Model::consensus, {500, 20, 0, 10, 200, false}},
                               {"registers", Model::multi_register, {500, 8, 0, 20, 300, false}},
                               {"stale", Model::reg, {1'000, 6, 0, 50, 500, false}, false, 4}};
constexpr std::uint64_t seeds = 8;
constexpr std::uint64_t max_steps = 1'000'000;  // for each history

History history_of(const Family& family, std::uint64_t seed) {
  History history = RandomHistory(family.model, family.shape, seed).make();
  for (RecordedOperation& op : history.operations) op.slot = never;
  for (std::size_t i = 0, count = history.operations.size(); family.has_retries && i < count;
       i += 3) {
    RecordedOperation copy = history.operations[i];
    copy.outcome = Observed::unknown;
    if (copy.action == Action::write) history.operations.push_back(copy);
  }
  put_in_order(history);
  return history;
}

[[gnu::noinline]] bool holds(const History& history, const Family& family) {
  if (family.versions > 0) {
    const WantedConsistency wanted{Consistency::bounded_staleness, family.versions};
    return judge_staleness(history, family.model, wanted, {.nodes = max_steps}).answer ==
           Holds::yes;
  }
  LinearizabilityCheck check(history, family.model, {.nodes = max_steps});
  check.finish();
  return check.answer() == Linearizability::yes;
}

std::unique_ptr<AnySearch> search_of(const History& history, const Family& family,
                                     Pruning pruning) {
  const OperationList all = by_object(history).front();
  const SearchOptions options{.pruning = pruning};
  if (family.versions == 0) return make_search(history, family.model, all, options);
  return std::make_unique<Search<StaleRules>>(history, all,
                                              StaleRules(history, all, family.versions), options);
}

std::uint64_t steps_of(const Family& family, Pruning pruning) {
  std::uint64_t steps = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const History history = history_of(family, seed);
    const auto search = search_of(history, family, pruning);
    search->run(max_steps, std::uint64_t{1} << 30);
    steps += search->nodes();
  }
  return steps;
}

void print_savings() {
  std::printf("%-24s %-12s %12s %12s\n", "without", "on", "all rules", "steps");
  std::vector<std::uint64_t> usual;
  for (const Family& family : families) usual.push_back(steps_of(family, {}));
  for (std::size_t rule = 0; rule < enumerators(Rule{}).size(); ++rule) {
    for (std::size_t i = 0; i < usual.size(); ++i) {
      const std::uint64_t steps = steps_of(families[i], Pruning().without(static_cast<Rule>(rule)));
      if (2 * steps < 3 * usual[i]) continue;
      std::printf("%-24s %-12s %12llu %12llu\n", enumerators(Rule{})[rule].data(), families[i].name,
                  static_cast<unsigned long long>(usual[i]),
                  static_cast<unsigned long long>(steps));
    }
  }
}

}  // namespace
}  // namespace ballast::history

int main(int count, char** words) {
  using namespace ballast::history;
  if (count == 1) print_savings();
  for (const Family& family : families) {
    for (std::uint64_t seed = 1;
         count > 1 && std::string_view(words[1]) == family.name && seed <= seeds; ++seed)
      std::puts(holds(history_of(family, seed), family) ? "holds" : "does not hold");
  }
}
