#include "sim/extensions/programs/servers/log_lines.h"

#include <algorithm>
#include <functional>
#include <ranges>
#include <utility>

#include "sim/extensions/programs/host/control.h"
#include "sim/extensions/programs/regex.h"

namespace ballast::external {

std::string without_colours(std::string_view line) {
  static const Regex sequence(
      R"(\x1b(?:\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b]*(?:\x07|\x1b\\)|[ -/]*[0-~]))");
  std::string plain;
  while (const auto found = line.contains('\x1b') ? sequence.search(line) : std::nullopt) {
    const std::string_view match = found->front();
    plain.append(line.begin(), match.begin());
    line = {match.end(), line.end()};
  }
  return plain.append(line);
}

std::uint64_t CopiedEvents::occurrences(const CountsByStream& counts) {
  std::map<std::int64_t, std::uint64_t> by_process;
  for (const auto& [stream, count] : counts) {
    std::uint64_t& own = by_process[stream / files_per_process];
    own = std::max(own, count);
  }
  const std::uint64_t in_shared_logs = std::exchange(by_process[0], 0);
  return std::max(in_shared_logs, std::ranges::fold_left(by_process | std::views::values,
                                                         std::uint64_t{0}, std::plus()));
}

bool CopiedEvents::is_copy(const std::string& event, std::int64_t stream) {
  constexpr std::size_t max_events = 1'000;
  if (events_.size() > max_events) {
    events_.erase(oldest_first_.front());
    oldest_first_.pop_front();
  }
  CountsByStream& counts = events_[event];
  if (counts.empty()) oldest_first_.push_back(event);
  const std::uint64_t before = occurrences(counts);
  ++counts[stream];
  return occurrences(counts) == before;
}

}  // namespace ballast::external
