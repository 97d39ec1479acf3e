// The headers that the build precompiles for algorithms and the simulator. No source includes this
// file: each still includes what it uses.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <numeric>
#include <set>

#include "sim/base/distribution.h"
#include "sim/base/sort.h"
#include "sim/protocol/checker.h"
#include "sim/protocol/meter.h"
#include "sim/protocol/register.h"
#include "sim/protocol/register_fact.h"

// GCC instantiates templates at the end of each translation unit, even for a precompiled header.
// A constant expression makes it instantiate the most common ones here, once.
#if !defined(__clang__) && __cpp_lib_constexpr_string >= 201907L && !defined(_GLIBCXX_DEBUG)
namespace ballast::precompiled {

template <class T>
constexpr bool use_vector() {
  const T value{};
  std::vector<T> some(1, value);
  std::vector<T> more = some;
  std::vector<T> sized(1);
  some.push_back(value);
  some.push_back(T{});
  more.resize(2);
  more.assign(3, value);
  some = more;
  sized = std::move(more);
  for (T& each : some) each = value;
  for (const T& each : std::as_const(some)) sized[0] = each;
  for (const T& each : std::span<const T>(std::as_const(some))) sized[0] = each;
  if (std::find(some.begin(), some.end(), value) == some.end()) return false;
  sized.clear();
  return sized.empty();
}
static_assert(use_vector<NodeId>() && use_vector<std::uint32_t>() && use_vector<std::uint64_t>());
static_assert(use_vector<std::string>() && use_vector<std::string_view>());

// The literals of <string> need these.
template <class Char>
constexpr bool use_string() {
  const Char text[32] = {};
  return !std::basic_string<Char>(text, 32).empty();
}
static_assert(use_string<wchar_t>() && use_string<char8_t>() && use_string<char16_t>() &&
              use_string<char32_t>());

}  // namespace ballast::precompiled
#endif
