// A history that is shortened on the way gets the verdict of the whole history.
#include "sim/check/open_operations.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "sim/base/random.h"
#include "sim/check/linearizable.h"

namespace open_operations_test {
namespace {

using namespace ballast;
using Operations = std::deque<ClientOperation>;
constexpr history::Model model = history::Model::cas_register;

// Operations on two correct registers. Some get no answer, and take effect much later or never.
Operations correct_history(Stream& random, bool with_cas) {
  Operations operations(40);
  std::vector<std::pair<std::uint64_t, ClientOperation*>> effects;
  std::uint64_t now = 0;
  std::int64_t value = 0;
  for (ClientOperation& op : operations) {
    now += random.below(6);
    const std::uint64_t length = random.below(8);
    op.number = static_cast<std::uint64_t>(value);
    op.key = random.below(2);
    op.operation = std::array{Operation::read, Operation::write,
                              Operation::cas}[random.below(with_cas ? 3 : 2)];
    op.value = ++value;
    op.invoked = {static_cast<std::int64_t>(now)};
    op.returned = {static_cast<std::int64_t>(now + length)};
    op.outcome = random.below(8) == 0 ? Completion::info : Completion::ok;
    effects.emplace_back(now + random.below(op.succeeded() ? length + 1 : 100), &op);
  }
  std::ranges::stable_sort(effects, {}, [](const auto& each) { return each.first; });
  std::array<std::int64_t, 2> registers{};
  for (const auto& [at, op] : effects) {
    std::int64_t& held = registers[op->key];
    if (op->operation == Operation::cas) op->expected = held + (random.below(3) == 0);
    const bool writes = op->operation == Operation::write ||
                        (op->operation == Operation::cas && op->expected == held);
    if (op->succeeded()) op->result = op->operation == Operation::read ? held : writes;
    if (writes) held = op->value;
  }
  return operations;
}

bool holds(const Operations& operations) {
  return check_linearizable(operations, {1'000'000}, model).answer == Linearizability::yes;
}

// Judges and shortens the history every few operations, as a run does. Returns the operations that
// are left at the end, or nothing after a violation.
std::optional<Operations> in_parts(const Operations& whole) {
  Operations kept;
  for (const ClientOperation& next : whole) {
    if (next.number % 7 == 6) {
      for (ClientOperation& op : kept) {
        if (op.returned < next.invoked) continue;
        op.returned = Time::max();
        op.outcome = Completion::info;
      }
      if (!holds(kept)) return std::nullopt;
      kept = open_operations(kept, model, next.invoked);
      for (ClientOperation& op : kept) {
        if (op.is_open()) op = whole[op.number];
      }
    }
    kept.push_back(next);
  }
  return holds(kept) ? std::optional(kept) : std::nullopt;
}

}  // namespace

TEST_CASE("a correct history stays linearizable, and loses most of its operations") {
  Stream random(1, Purpose::choice, 0);
  std::size_t left = 0;
  for (int i = 0; i < 1000; ++i) {
    const std::optional<Operations> kept = in_parts(correct_history(random, i % 2 == 0));
    REQUIRE(kept);
    left += kept->size();
  }
  CHECK(left < 1000 * 20);
}

TEST_CASE("a wrong read is found in parts exactly if it is found in the whole history") {
  Stream random(2, Purpose::choice, 0);
  int violations = 0;
  for (int i = 0; i < 3000; ++i) {
    Operations whole = correct_history(random, false);
    const std::size_t place = 10 + random.below(30);
    if (whole[place].operation != Operation::read) continue;
    whole[place].result = static_cast<std::int64_t>(random.below(place + 3));
    violations += !holds(whole);
    REQUIRE(in_parts(whole).has_value() == holds(whole));
  }
  CHECK(violations > 500);
}

}  // namespace open_operations_test
