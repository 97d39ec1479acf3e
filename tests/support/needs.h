// Skips a test case in a build that lacks a part: TEST_CASE("..." * needs({"paxos", "balancing"})).
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <initializer_list>

#include "sim/base/parts.h"

namespace ballast {

inline doctest::skip needs(std::initializer_list<std::string_view> parts) {
  return doctest::skip(std::ranges::any_of(absent_parts(), [&](const AbsentPart& absent) {
    return std::ranges::count(parts, absent.name) > 0;
  }));
}

}  // namespace ballast
