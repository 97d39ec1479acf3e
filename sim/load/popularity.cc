#include "sim/load/popularity.h"

#include <algorithm>
#include <utility>

#include "sim/base/fixed_math.h"
#include "sim/base/random.h"

namespace ballast {

KeyPicker::KeyPicker(const Popularity& popularity, std::uint64_t keys) : key_count_(keys) {
  if (const auto* hot = std::get_if<HotKeys>(&popularity)) {
    hot_key_count_ = std::min(hot->count, keys);
    const Wide hot_words = (static_cast<Wide>(hot->share.numerator) << 64) / hot->share.denominator;
    hot_threshold_ = static_cast<std::uint64_t>(std::min<Wide>(hot_words, ~std::uint64_t{0}));
    if (hot_key_count_ == keys)
      hot_threshold_ = 0;  // If all keys are hot, they are equally likely.
    return;
  }
  const auto* zipf = std::get_if<ZipfKeys>(&popularity);
  if (zipf == nullptr || zipf->exponent.is_zero()) return;
  // No key weighs more than the first, so the sum of a million weights stays below 2^62.
  constexpr std::int64_t first_weight = std::int64_t{1} << 42;
  std::vector<std::uint64_t> sums;
  std::uint64_t sum = 0;
  for (std::uint64_t k = 1; k <= keys; ++k) {
    // The weight is k^-exponent = 2^(-exponent * log2 k). Logarithms have 56 fractional bits.
    const std::uint64_t log2 = (std::uint64_t{64} << 56) - fixed::minus_log2(k);
    const Wide exponent =
        static_cast<Wide>(log2) * zipf->exponent.numerator / zipf->exponent.denominator;
    // The cap keeps `halvings` within an int64_t. The weight has reached 0 long before.
    constexpr Wide max_halvings = Wide{120} << 56;
    const auto halvings = static_cast<std::int64_t>(std::min(exponent, max_halvings));
    sum += static_cast<std::uint64_t>(fixed::times_power_of_two(first_weight, -halvings));
    sums.push_back(sum);
  }
  cumulative_weights_ = std::make_shared<const std::vector<std::uint64_t>>(std::move(sums));
}

std::uint64_t KeyPicker::pick(std::uint64_t random_word) const {
  if (cumulative_weights_ != nullptr) {
    const std::uint64_t place = scale(random_word, cumulative_weights_->back());
    const auto key =
        std::upper_bound(cumulative_weights_->begin(), cumulative_weights_->end(), place);
    return static_cast<std::uint64_t>(key - cumulative_weights_->begin());
  }
  if (hot_threshold_ == 0 && hot_key_count_ == 0) return scale(random_word, key_count_);
  // Scales x from [0, range) to [0, keys). A range of 0 stands for 2^64.
  const auto rescale = [](std::uint64_t x, std::uint64_t range, std::uint64_t keys) {
    return range == 0 ? scale(x, keys)
                      : static_cast<std::uint64_t>(static_cast<Wide>(x) * keys / range);
  };
  if (random_word < hot_threshold_) return rescale(random_word, hot_threshold_, hot_key_count_);
  if (hot_key_count_ == key_count_) return scale(random_word, key_count_);
  return hot_key_count_ +
         rescale(random_word - hot_threshold_, 0 - hot_threshold_, key_count_ - hot_key_count_);
}

}  // namespace ballast
