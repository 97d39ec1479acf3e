// Payload pools.
#include "sim/protocol/host/payload.h"

#include <doctest/doctest.h>

#include <stdexcept>
#include <variant>
#include <vector>

using namespace ballast;

namespace {

struct Ask {
  std::uint64_t round = 0;
  NodeId node;
  BALLAST_DESCRIBE(Ask, round, node);
};
struct Tell {
  std::vector<std::uint64_t> values;
  BALLAST_DESCRIBE(Tell, values);
};
struct Stop {
  BALLAST_DESCRIBE(Stop);
};
using Message = std::variant<Ask, Tell, Stop>;

struct Fragile {
  static inline int alive = 0;

  explicit Fragile(bool given = false) : throws(given) { ++alive; }
  Fragile(const Fragile& other) : throws(other.throws) {
    if (throws) throw std::runtime_error("no copy");
    ++alive;
  }
  ~Fragile() { --alive; }

  bool throws;
  BALLAST_DESCRIBE(Fragile, throws);
};

}  // namespace

TEST_CASE("storing an alternative is equivalent to storing the whole variant") {
  Pool<Message> one;
  Pool<Message> other;
  const Ask ask{5, {3}};
  const Tell tell{{1, 2, 3}};
  // Each slot has held the other message types before.
  for (int i = 0; i < 3; ++i) {
    const std::vector<std::uint32_t> alone = {one.put(ask, 1), one.put(tell, 1),
                                              one.put(Stop{}, 1)};
    const std::vector<std::uint32_t> whole = {
        other.put(Message(ask), 1), other.put(Message(tell), 1), other.put(Message(Stop{}), 1)};
    CHECK(one.bytes() == other.bytes());
    for (std::size_t m = 0; m < alone.size(); ++m) {
      CHECK(one.digest(alone[m]) == other.digest(whole[m]));
      CHECK(one.digest(alone[m]) == digest(other[whole[m]]));
      CHECK(one.bytes_of(alone[m]) == other.bytes_of(whole[m]));
      CHECK(one.message_name(alone[m]) == other.message_name(whole[m]));
      CHECK(one[alone[m]].index() == m);
    }
    CHECK(std::get<Ask>(one[alone[0]]).node == NodeId{3});
    CHECK(std::get<Tell>(one[alone[1]]).values == tell.values);
    for (const std::uint32_t slot : alone) one.release(slot);
    for (const std::uint32_t slot : whole) other.release(slot);
    CHECK(one.in_use() == 0);
    CHECK(one.bytes() == 0);
  }
}

TEST_CASE("an exception from a message's constructor reaches the handler") {
  {
    Pool<std::variant<Fragile>> pool;
    CHECK_THROWS_AS(pool.put(Fragile(true)), std::runtime_error);
    CHECK_NOTHROW(pool.put(Fragile(false)));
  }
  CHECK(Fragile::alive == 0);
}
