#include "sim/extensions/programs/servers/log_lines.h"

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

bool CopiedLines::is_copy(const std::string& line, std::int64_t stream) {
  Counts& counts = lines_[line];
  const std::uint64_t own = ++counts.by_stream[stream];
  if (stream == 0) return own <= counts.in_files;
  std::uint64_t& of_process = counts.by_process[stream / files_per_process];
  if (own <= of_process) return true;
  of_process = own;
  return ++counts.in_files <= counts.by_stream[0];
}

}  // namespace ballast::external
