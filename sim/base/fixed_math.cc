// The tables of fixed_math.h. The compiler takes seconds to compute them, so they stand in one
// file.
#include "sim/base/fixed_math.h"

namespace ballast::fixed {
namespace {

// log2(1 + position) in Q63, bit by bit: each squaring doubles the logarithm.
constexpr Table make_logarithms() {
  Table table{};
  for (std::size_t i = 1; i < table_steps; ++i) {
    std::uint64_t x = std::uint64_t{table_steps + i} << (63 - table_bits);  // Q63, in [1, 2)
    std::uint64_t logarithm = 0;
    for (int bit = 62; bit >= 0; --bit) {
      const Wide square = static_cast<Wide>(x) * x;
      const bool doubled = square >> 127 != 0;
      logarithm |= std::uint64_t{doubled} << bit;
      x = static_cast<std::uint64_t>(square >> (doubled ? 64 : 63));
    }
    table[i] = logarithm;
  }
  table[table_steps] = std::uint64_t{1} << 63;
  return table;
}

// 2^position in Q62: position is a sum of 1/2, 1/4, ..., the power the product of their powers.
constexpr Table make_powers() {
  Table table{};
  for (std::uint64_t& power : table) power = std::uint64_t{1} << 62;
  std::uint64_t root = std::uint64_t{1} << 63;
  for (std::size_t step = table_steps / 2; step > 0; step /= 2) {
    root = square_root(static_cast<Wide>(root) << 62);
    for (std::size_t i = 0; i < table_steps; ++i) {
      if ((i & step) == 0) continue;
      table[i] = static_cast<std::uint64_t>(static_cast<Wide>(table[i]) * root >> 62);
    }
  }
  table[table_steps] = std::uint64_t{1} << 63;
  return table;
}

// The rational functions of Wichura, "Algorithm AS 241: The percentage points of the normal
// distribution", Applied Statistics 37 (1988), routine PPND7: relative error 10^-7. The constants
// are written as multiples of 10^-12; all that is computed is in Q48.
constexpr std::uint64_t decimal_q48(std::uint64_t millionths_of_millionths) {
  return static_cast<std::uint64_t>((static_cast<Wide>(millionths_of_millionths) << 48) /
                                    1'000'000'000'000);
}
constexpr std::uint64_t times_q48(std::uint64_t a, std::uint64_t b) {
  return static_cast<std::uint64_t>(static_cast<Wide>(a) * b >> 48);
}

struct Rational {
  std::uint64_t over[4];
  std::uint64_t under[4];

  constexpr std::uint64_t at(std::uint64_t x) const {
    std::uint64_t numerator = over[3];
    std::uint64_t denominator = under[3];
    for (int i = 2; i >= 0; --i) {
      numerator = times_q48(numerator, x) + over[i];
      denominator = times_q48(denominator, x) + under[i];
    }
    return static_cast<std::uint64_t>((static_cast<Wide>(numerator) << 48) / denominator);
  }
};
inline constexpr Rational wichura_centre = {
    {decimal_q48(3387132717900), decimal_q48(50434271938000), decimal_q48(159291133202000),
     decimal_q48(59109374720000)},
    {decimal_q48(1000000000000), decimal_q48(17895169469000), decimal_q48(78757757664000),
     decimal_q48(67187563600000)}};
inline constexpr Rational wichura_tail = {
    {decimal_q48(1423437277700), decimal_q48(2756815390000), decimal_q48(1306728481600),
     decimal_q48(170238211030)},
    {decimal_q48(1000000000000), decimal_q48(737001642500), decimal_q48(120211329750), 0}};
inline constexpr Rational wichura_far_tail = {
    {decimal_q48(6657905115000), decimal_q48(3081226386000), decimal_q48(428682943370),
     decimal_q48(17337203997)},
    {decimal_q48(1000000000000), decimal_q48(241978942250), decimal_q48(12258202635), 0}};

// z with P(Z > z) = p, from p <= 1/2 and -ln p.
constexpr std::uint64_t wichura(std::uint64_t p, std::uint64_t minus_ln_p) {
  constexpr std::uint64_t centre = decimal_q48(425'000'000'000);
  constexpr std::uint64_t centre_squared = decimal_q48(180'625'000'000);
  constexpr std::uint64_t tail = decimal_q48(1'600'000'000'000);
  constexpr std::uint64_t far_tail = decimal_q48(5'000'000'000'000);
  const std::uint64_t q = (std::uint64_t{1} << 47) - p;
  if (q <= centre) return times_q48(q, wichura_centre.at(centre_squared - times_q48(q, q)));
  const std::uint64_t r = square_root(static_cast<Wide>(minus_ln_p) << 48);
  return r <= far_tail ? wichura_tail.at(r - tail) : wichura_far_tail.at(r - far_tail);
}

constexpr NormalTable make_normal_quantiles() {
  NormalTable table{};
  for (std::size_t n = 1; n < table.size(); ++n) {
    const std::size_t octave = (n + octave_steps - 1) / octave_steps;
    const std::size_t step = octave * octave_steps - n;
    const std::uint64_t p =
        octave < 48 ? std::uint64_t{octave_steps + step} << (47 - octave_bits) >> octave : 0;
    const std::uint64_t bits = (std::uint64_t{octave + 1} << 48) -  // -log2 p in Q48
                               (logarithms[step << (table_bits - octave_bits)] >> 15);
    const std::uint64_t minus_ln_p = multiply_high(bits, ln_2);
    table[n] = static_cast<std::uint32_t>(wichura(p, minus_ln_p) >> 20);
  }
  return table;
}

}  // namespace

constexpr Table logarithms = make_logarithms();
constexpr Table powers = make_powers();
constexpr NormalTable normal_quantiles = make_normal_quantiles();

}  // namespace ballast::fixed
