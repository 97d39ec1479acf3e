// manifest.json is the only file of a result that may differ between two runs of the same command.
#pragma once

#include <cstdint>
#include <string>

namespace ballast {

// `milliseconds` is the wall-clock time that the command took.
std::string manifest_json(const std::string& command_line, std::uint64_t milliseconds);

// Returns a digest of the executable, to tell apart two builds of one version.
std::string build_digest();

}  // namespace ballast
