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
  static constexpr std::uint64_t most = 1'000'000'000;

  // Parses "7", "1..1000", "1,5,9" or "0x10..0x1f,99". Throws UsageError, also for a single round
  // number, because "100" usually means a hundred seeds.
  static SeedList parse(std::string_view text);

  std::uint64_t size() const { return size_; }
  std::uint64_t operator[](std::uint64_t index) const;
  const std::string& text() const { return text_; }
  // For a single seed N, returns a hint on how to ask for N seeds; else an empty string.
  std::string alone() const;

 private:
  struct Range {
    std::uint64_t first = 0;
    std::uint64_t last = 0;  // included
  };
  std::vector<Range> ranges_;
  std::uint64_t size_ = 0;
  std::string text_;
};

}  // namespace ballast
