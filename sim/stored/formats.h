// The formats in which this version writes its results. README.md says how to change one.
#pragma once

#include <cstdint>
#include <string_view>

namespace ballast {

// Each number is the member "format" of a kind of file.
struct StoredFormats {
  std::uint64_t run = 0;    // summary.json of a run
  std::uint64_t repro = 0;  // repro.json, and the entries of a corpus
  std::uint64_t trace = 0;  // the first line of trace.jsonl
  std::uint64_t sweep = 0;  // summary.json of a sweep, and part.json

  friend bool operator==(const StoredFormats&, const StoredFormats&) = default;
};

inline constexpr StoredFormats present_formats{.run = 3, .repro = 1, .trace = 8, .sweep = 4};

// This last line of a history keeps `ballast check` from passing a part for the whole.
inline constexpr std::string_view cut_history_line =
    R"({"type":"info","process":"nemesis","f":"history_cut_short"})";

}  // namespace ballast
