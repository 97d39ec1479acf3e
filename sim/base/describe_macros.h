// BALLAST_DESCRIBE and BALLAST_ENUM, which describe.h explains.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "sim/base/fields.h"

// The structured binding does not compile unless it names each member of the struct.
#define BALLAST_DESCRIBE_AS(text, Struct, ...)                                                 \
  __VA_OPT__([[maybe_unused]] void every_member_is_described() const {                         \
    [[maybe_unused]] const auto& [BALLAST_EACH(BALLAST_BINDING, Struct, __VA_ARGS__)] = *this; \
  })                                                                                           \
  [[maybe_unused]] static constexpr std::string_view name = text;                              \
  [[maybe_unused]] static constexpr auto fields = ::ballast::Fields {                          \
    __VA_OPT__(BALLAST_EACH(BALLAST_FIELD, Struct, __VA_ARGS__))                               \
  }
#define BALLAST_DESCRIBE(Struct, ...) BALLAST_DESCRIBE_AS(#Struct, Struct, __VA_ARGS__)

#define BALLAST_ENUM(Enum, ...)                                       \
  enum class Enum : std::uint8_t { __VA_ARGS__ };                     \
  [[maybe_unused]] constexpr auto enumerators(Enum) {                 \
    return std::array{BALLAST_EACH(BALLAST_WORD, Enum, __VA_ARGS__)}; \
  }                                                                   \
  static_assert(true)

#define BALLAST_BINDING(Struct, member) described_##member
#define BALLAST_FIELD(Struct, member) ::ballast::field(#member, &Struct::member)
#define BALLAST_WORD(Enum, value) ::ballast::word_of(#value)

// Expands to f(x, first), f(x, second), ... for 1 to 24 arguments.
#define BALLAST_EACH(f, x, ...)                                                                    \
  BALLAST_EACH_N(__VA_ARGS__, 24, 23, 22, 21, 20, 19, 18, 17, 16, 15, 14, 13, 12, 11, 10, 9, 8, 7, \
                 6, 5, 4, 3, 2, 1, 0)                                                              \
  (f, x, __VA_ARGS__)
#define BALLAST_EACH_N(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u, v, w, x, \
                       count, ...)                                                             \
  BALLAST_EACH_##count
#define BALLAST_EACH_1(f, x, a) f(x, a)
#define BALLAST_EACH_2(f, x, a, ...) f(x, a), BALLAST_EACH_1(f, x, __VA_ARGS__)
#define BALLAST_EACH_3(f, x, a, ...) f(x, a), BALLAST_EACH_2(f, x, __VA_ARGS__)
#define BALLAST_EACH_4(f, x, a, ...) f(x, a), BALLAST_EACH_3(f, x, __VA_ARGS__)
#define BALLAST_EACH_5(f, x, a, ...) f(x, a), BALLAST_EACH_4(f, x, __VA_ARGS__)
#define BALLAST_EACH_6(f, x, a, ...) f(x, a), BALLAST_EACH_5(f, x, __VA_ARGS__)
#define BALLAST_EACH_7(f, x, a, ...) f(x, a), BALLAST_EACH_6(f, x, __VA_ARGS__)
#define BALLAST_EACH_8(f, x, a, ...) f(x, a), BALLAST_EACH_7(f, x, __VA_ARGS__)
#define BALLAST_EACH_9(f, x, a, ...) f(x, a), BALLAST_EACH_8(f, x, __VA_ARGS__)
#define BALLAST_EACH_10(f, x, a, ...) f(x, a), BALLAST_EACH_9(f, x, __VA_ARGS__)
#define BALLAST_EACH_11(f, x, a, ...) f(x, a), BALLAST_EACH_10(f, x, __VA_ARGS__)
#define BALLAST_EACH_12(f, x, a, ...) f(x, a), BALLAST_EACH_11(f, x, __VA_ARGS__)
#define BALLAST_EACH_13(f, x, a, ...) f(x, a), BALLAST_EACH_12(f, x, __VA_ARGS__)
#define BALLAST_EACH_14(f, x, a, ...) f(x, a), BALLAST_EACH_13(f, x, __VA_ARGS__)
#define BALLAST_EACH_15(f, x, a, ...) f(x, a), BALLAST_EACH_14(f, x, __VA_ARGS__)
#define BALLAST_EACH_16(f, x, a, ...) f(x, a), BALLAST_EACH_15(f, x, __VA_ARGS__)
#define BALLAST_EACH_17(f, x, a, ...) f(x, a), BALLAST_EACH_16(f, x, __VA_ARGS__)
#define BALLAST_EACH_18(f, x, a, ...) f(x, a), BALLAST_EACH_17(f, x, __VA_ARGS__)
#define BALLAST_EACH_19(f, x, a, ...) f(x, a), BALLAST_EACH_18(f, x, __VA_ARGS__)
#define BALLAST_EACH_20(f, x, a, ...) f(x, a), BALLAST_EACH_19(f, x, __VA_ARGS__)
#define BALLAST_EACH_21(f, x, a, ...) f(x, a), BALLAST_EACH_20(f, x, __VA_ARGS__)
#define BALLAST_EACH_22(f, x, a, ...) f(x, a), BALLAST_EACH_21(f, x, __VA_ARGS__)
#define BALLAST_EACH_23(f, x, a, ...) f(x, a), BALLAST_EACH_22(f, x, __VA_ARGS__)
#define BALLAST_EACH_24(f, x, a, ...) f(x, a), BALLAST_EACH_23(f, x, __VA_ARGS__)

namespace ballast {

// The word of an enumerator. A trailing underscore only avoids a keyword, as in `delete_`.
consteval std::string_view word_of(std::string_view enumerator) {
  if (enumerator.ends_with('_')) enumerator.remove_suffix(1);
  return enumerator;
}

}  // namespace ballast
