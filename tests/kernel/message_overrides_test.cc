// Overrides for single messages.
#include "sim/kernel/message_overrides.h"

#include <doctest/doctest.h>

namespace ballast::message_fates_test {
namespace {

using namespace literals;

constexpr NodeId a{1};
constexpr NodeId b{2};
constexpr Time now{1'000};

MessageOverride nth(std::uint64_t number) {
  MessageOverride fate;
  fate.from = a;
  fate.to = b;
  fate.message = "Ping";
  fate.nth = number;
  return fate;
}

Delivery arriving(Duration after) {
  Delivery delivery;
  delivery.arrivals = 1;
  delivery.at[0] = now + after;
  return delivery;
}

TEST_CASE("only the nth message of the name on the directed link is lost") {
  MessageOverride second = nth(2);
  second.lost = true;
  MessageOverrides fates({second});
  const auto arrives = [&](NodeId from, NodeId to, std::string_view name) {
    Delivery delivery = arriving(5_ms);
    fates.change(from, to, name, now, delivery);
    return delivery.arrivals == 1 && delivery.at[0] == now + 5_ms;
  };
  CHECK(arrives(a, b, "Ping"));
  CHECK(arrives(b, a, "Ping"));
  CHECK(arrives(a, b, "Pong"));
  CHECK_FALSE(arrives(a, b, "Ping"));
  CHECK(arrives(a, b, "Ping"));
}

TEST_CASE("a delay and a copy count from the sending, whatever was drawn") {
  MessageOverride first = nth(1);
  first.delay = 7_ms;
  first.copy = 3_ms;
  MessageOverrides fates({first});
  Delivery lost_by_luck;
  fates.change(a, b, "Ping", now, lost_by_luck);
  CHECK(lost_by_luck.arrivals == 2);
  CHECK(lost_by_luck.at[0] == now + 7_ms);
  CHECK(lost_by_luck.at[1] == now + 3_ms);
}

TEST_CASE("an override does not bypass a cut link or a missing route") {
  for (const DropReason reason : {DropReason::cut, DropReason::unreachable}) {
    MessageOverride first = nth(1);
    first.delay = 7_ms;
    MessageOverrides fates({first});
    Delivery delivery{0, reason, {}};
    fates.change(a, b, "Ping", now, delivery);
    CHECK(delivery.arrivals == 0);
    CHECK(delivery.reason == reason);
  }
}

}  // namespace
}  // namespace ballast::message_fates_test
