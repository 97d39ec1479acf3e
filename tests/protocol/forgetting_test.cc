// The tables of the checks stay small in a long run.
#include <doctest/doctest.h>

#include "sim/check/settled_slots.h"
#include "sim/protocol/checking/proposals.h"
#include "sim/protocol/checking/slot_table.h"

namespace forgetting_test {

using namespace ballast;

TEST_CASE("a table forgets whole chunks within the range, and keeps all other slots") {
  SlotTable<std::uint64_t> table;
  for (std::uint64_t slot = 0; slot < 1000; ++slot) table[{slot}] = slot + 1;
  for (const std::uint64_t far : {5000U, 9000U}) table[{far}] = 7;
  const std::uint64_t before = table.bytes_held(8);
  table.forget({100}, {700});
  table.forget({4096}, {8192});
  CHECK(table.bytes_held(8) == before - (640 - 128) * 8 - 64);
  for (std::uint64_t slot = 0; slot < 1000; ++slot)
    CHECK(table[{slot}] == (slot >= 128 && slot < 640 ? 0 : slot + 1));
  CHECK(table[{5000}] == 0);
  CHECK(table[{9000}] == 7);
  CHECK(table.bytes_held(8) == before);
}

TEST_CASE("millions of proposals take bounded memory, and none of them is denied") {
  Proposals proposals;
  constexpr std::uint64_t count = 600'000;
  for (std::uint64_t i = 1; i <= count; ++i) proposals.on({ValueDigest{i}}, {});
  std::uint64_t known = 0;
  std::uint64_t invented = 0;
  for (std::uint64_t i = 1; i <= count; i += 100) {
    known += proposals.contains({i});
    invented += proposals.contains({count + i});
  }
  CHECK(known == count / 100);
  CHECK(invented < 3);
  CHECK(proposals.bytes_held() < 25 << 20);
}

TEST_CASE("slots are settled unless a node is near them, even one that stays down") {
  constexpr std::uint64_t margin = SettledSlots::margin;
  const NodeId down{1};
  SettledSlots slots;
  std::vector<bool> settled(200'000);
  for (std::uint64_t slot = 1000; slot < settled.size(); slot += 1000) {
    for (const NodeId node : {down, NodeId{2}, NodeId{3}}) {
      if (node == down && slot > 80'000) continue;
      slots.decided(node, {slot + 500});
      if (node == down && slot > 50'000) continue;
      for (const auto& [first, end] : slots.snapshot(node, {slot})) {
        CHECK(end.value + margin <= slot);
        for (std::uint64_t each = first.value; each < end.value; ++each) settled[each] = true;
      }
    }
  }
  const auto count = [&](long from, long to) {
    return std::count(settled.begin() + from, settled.begin() + to, true);
  };
  CHECK(count(10'000, 30'000) == 20'000);
  CHECK(count(50'000 - long{margin}, 80'500 + long{margin}) == 0);
  CHECK(count(90'000, 170'000) == 80'000);
}

}  // namespace forgetting_test
