// Parses seeds and lists of seeds.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ballast {

// Parses a number from 0 to 2^64 - 1: decimal without leading zeros, or hexadecimal after 0x.
std::optional<std::uint64_t> parse_seed(std::string_view text);

// An ordered list of distinct seeds.
class SeedList {
 public:
  // The limit keeps counts of runs far from overflow, even when multiplied by the cells of a grid.
  static constexpr std::uint64_t max_size = 1'000'000'000;

  // Parses "7", "1..1000", "1,5,9" or "0x10..0x1f,99". Throws UsageError, also for a single round
  // number, because "100" usually means a hundred seeds.
  static SeedList parse(std::string_view text);

  std::uint64_t size() const { return size_; }
  // Counts from 0 in the order of the text. Returns 0 for an index beyond the end.
  std::uint64_t operator[](std::uint64_t index) const;
  const std::string& text() const { return text_; }
  // Returns `count` consecutive seeds that this list lacks: those after its highest one, if there
  // is room. A choice that these seeds have made can be confirmed there without bias. REQUIRES a
  // count from 1 to max_size.
  SeedList fresh(std::uint64_t count) const;
  // Returns the first `count` seeds of this list, followed by fresh ones if it has fewer.
  SeedList first(std::uint64_t count) const;
  // For a single seed N, returns a hint on how to ask for N seeds; else an empty string.
  std::string single_seed_hint() const;

 private:
  // A range includes both ends.
  struct Range {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
  };
  std::vector<Range> ranges_;
  std::uint64_t size_ = 0;
  std::string text_;
};

}  // namespace ballast
