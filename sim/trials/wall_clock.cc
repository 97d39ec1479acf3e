#include "sim/trials/wall_clock.h"

#include <chrono>

namespace ballast {

std::uint64_t wall_milliseconds() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
}

}  // namespace ballast
