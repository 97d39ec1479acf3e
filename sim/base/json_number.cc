#include "sim/base/json_number.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

namespace ballast {

std::string normal_json_number(std::string_view number) {
  constexpr std::int64_t max_zeros = 30;
  const std::string sign = number.starts_with('-') ? "-" : "";
  const std::size_t mark = std::min(number.find_first_of("eE"), number.size());
  std::string_view exponent = number.substr(std::min(mark + 1, number.size()));
  if (exponent.starts_with('+')) exponent.remove_prefix(1);
  std::int32_t given = 0;
  if (std::from_chars(exponent.begin(), exponent.end(), given).ec == std::errc::result_out_of_range)
    return std::string(number);

  // The number is these digits times ten to this power.
  std::string digits(number.substr(sign.size(), mark - sign.size()));
  std::int64_t power = given;
  if (const std::size_t point = digits.find('.'); point != digits.npos)
    power -= std::ssize(digits.erase(point, 1)) - static_cast<std::int64_t>(point);
  digits.erase(0, digits.find_first_not_of('0'));
  if (digits.empty()) return "0";
  for (; digits.ends_with('0'); digits.pop_back()) ++power;

  const std::int64_t whole_digits = std::ssize(digits) + power;
  if (power > max_zeros || whole_digits < -max_zeros)
    return sign + digits + "e" + std::to_string(power);
  if (power >= 0) return sign + digits.append(static_cast<std::size_t>(power), '0');
  if (whole_digits > 0) return sign + digits.insert(static_cast<std::size_t>(whole_digits), ".");
  return sign + "0." + std::string(static_cast<std::size_t>(-whole_digits), '0') + digits;
}

}  // namespace ballast
