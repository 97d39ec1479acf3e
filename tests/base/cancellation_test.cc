// Which scopes count for a thread.
#include "sim/base/cancellation.h"

#include <doctest/doctest.h>

#include <thread>

using namespace ballast;

TEST_CASE("work is cancelled by its own scope and by those around it") {
  CHECK_FALSE(is_cancelled());
  bool outer_holds = false;
  const CancelScope outer([&] { return outer_holds; });
  {
    const CancelScope inner([] { return true; });
    CHECK_THROWS_AS(throw_if_cancelled(), Cancelled);
  }
  const CancelScope inner([] { return false; });
  CHECK_NOTHROW(throw_if_cancelled());
  outer_holds = true;
  CHECK(is_cancelled());
}

TEST_CASE("a scope without an outer one shields its work for as long as it lives") {
  const CancelScope outer([] { return true; });
  {
    const CancelScope shield([] { return false; }, /*outer=*/nullptr);
    CHECK_FALSE(is_cancelled());
  }
  CHECK(is_cancelled());
}

TEST_CASE("another thread is cancelled only if it joins the scope") {
  const CancelScope outer([] { return true; });
  bool before_joining = true, after_joining = false;
  std::thread([&] {
    before_joining = is_cancelled();
    const CancelScope joined([] { return false; }, &outer);
    after_joining = is_cancelled();
  }).join();
  CHECK_FALSE(before_joining);
  CHECK(after_joining);
}
