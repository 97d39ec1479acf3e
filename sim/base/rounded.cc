#include "sim/base/rounded.h"

#include "sim/base/text.h"
#include "sim/base/wide.h"

namespace ballast {

DurationUnit readable_unit(Duration length) {
  constexpr Duration hour = 3600_s;
  constexpr Duration day = hour * 24;
  if (length >= day * 2) return {day.ns, " d"};
  if (length >= hour * 2) return {hour.ns, " h"};
  if (length >= 1_s) return {(1_s).ns, " s"};
  if (length >= 1_ms) return {(1_ms).ns, " ms"};
  if (length >= 1_us) return {(1_us).ns, " us"};
  return {1, " ns"};
}

std::string rounded(Duration d) {
  const DurationUnit unit = readable_unit(d);
  if (unit.ns == 1) return std::to_string(d.ns) + std::string(unit.suffix);
  // Three digits: as many decimals as the whole part leaves room for.
  const int decimals = d.ns >= 100 * unit.ns ? 0 : d.ns >= 10 * unit.ns ? 1 : 2;
  std::int64_t scale = unit.ns;
  for (int i = 0; i < decimals; ++i) scale /= 10;
  const std::int64_t digits = d.ns / scale + (d.ns % scale >= (scale + 1) / 2 ? 1 : 0);
  return fixed_point(digits, decimals) + std::string(unit.suffix);
}

std::string share_text(std::uint64_t part, std::uint64_t whole) {
  if (part == 0 || whole == 0) return "0 %";
  if (part >= whole) return "100 %";
  // In thousandths of a percent, rounded, but never to 0 % or 100 %.
  constexpr std::uint64_t all = 100'000;
  const Wide rounded = (static_cast<Wide>(part) * all + whole / 2) / whole;
  if (rounded == 0) return "< 0.001 %";
  const auto milli = static_cast<std::int64_t>(std::min<Wide>(rounded, all - 1));
  if (milli < 1'000) return fixed_point(milli, 3) + " %";
  if (milli < 10'000) return fixed_point((milli + 5) / 10, 2) + " %";
  if (milli < 99'950) return fixed_point((milli + 50) / 100, 1) + " %";
  return fixed_point(milli, 3) + " %";
}

}  // namespace ballast
