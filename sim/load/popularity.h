// Key popularity: how often clients choose each key.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/ratio.h"

namespace ballast {

struct UniformKeys {
  static constexpr std::string_view name = "uniform";
  static constexpr std::string_view doc = "All keys are equally likely.";
  static constexpr auto fields = Fields{};
};

struct ZipfKeys {
  static constexpr std::int64_t greatest_exponent = 10;
  Ratio exponent{1, 1};
  static constexpr std::string_view name = "zipf";
  static constexpr std::string_view doc =
      "Zipf's law: the probability of the kth key is proportional to 1 / k^exponent. Key 0 has k = "
      "1.";
  static constexpr auto fields =
      Fields{field("exponent", &ZipfKeys::exponent, "Greater is more skewed; 0 is uniform.")
                 .at_most(greatest_exponent)};
};

struct HotKeys {
  Ratio share{1, 2};
  std::uint64_t count = 1;
  static constexpr std::string_view name = "hot";
  static constexpr std::string_view doc =
      "The first few keys receive a fixed share of all requests; the others share the rest.";
  static constexpr auto fields =
      Fields{field("share", &HotKeys::share, "The share of requests for all hot keys together."),
             field("count", &HotKeys::count, "The number of hot keys.").at_least(1)};
};

using Popularity = std::variant<UniformKeys, ZipfKeys, HotKeys>;

// Maps a uniform random word to a key by inverse transform sampling, in integers.
class KeyPicker {
 public:
  KeyPicker() = default;
  KeyPicker(const Popularity& popularity, std::uint64_t keys);
  // Returns a key from 0 to keys - 1.
  std::uint64_t pick(std::uint64_t random_word) const;

 private:
  std::uint64_t key_count_ = 1;
  std::uint64_t hot_key_count_ = 0;
  std::uint64_t hot_threshold_ = 0;  // Random words below this select a hot key.
  // Only a Zipf distribution needs this table. It has an entry for each key, so copies share it.
  std::shared_ptr<const std::vector<std::uint64_t>> cumulative_weights_;
};

}  // namespace ballast
