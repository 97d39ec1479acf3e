// The formats in which this version writes its results. README.md says how to change one.
#pragma once

#include <cstdint>
#include <string_view>

namespace ballast {

// Each number is the member "format" of a kind of file. A run and a sweep have it in summary.json,
// and a trace in its first line. The entries of a corpus count as repros, and a curve, a
// comparison, a frontier and part.json as a sweep.
struct StoredFormats {
  std::uint64_t run = 0;
  std::uint64_t repro = 0;
  std::uint64_t trace = 0;
  std::uint64_t sweep = 0;

  friend bool operator==(const StoredFormats&, const StoredFormats&) = default;
};

inline constexpr StoredFormats present_formats{.run = 6, .repro = 4, .trace = 8, .sweep = 8};

// This last line of a history keeps `ballast check` from passing a part for the whole.
inline constexpr std::string_view cut_history_line =
    R"({"type":"info","process":"nemesis","f":"history_cut_short"})";

}  // namespace ballast
