#include "sim/measure/latency.h"

#include <algorithm>

#include "sim/base/sentence.h"
#include "sim/base/text.h"

namespace ballast {

std::string abandoned_text(std::uint64_t requests) {
  if (requests == 0) return {};
  return formatted("{} failed when the client itself crashed", counted(requests, "open request"));
}

std::string share_decimal(std::uint64_t part, std::uint64_t whole) {
  if (whole == 0) return {};
  constexpr std::uint64_t all = 1'000'000'000;
  const Wide rounded = (static_cast<Wide>(part) * all + whole / 2) / whole;
  const Wide least = part > 0 ? 1 : 0;
  const Wide most = part < whole ? all - 1 : all;
  return fixed_point(static_cast<std::int64_t>(std::clamp(rounded, least, most)), 9);
}

}  // namespace ballast
