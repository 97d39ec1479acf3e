#include "sim/trials/seeds.h"

#include <algorithm>
#include <charconv>

#include "sim/base/errors.h"
#include "sim/base/text.h"

namespace ballast {

std::optional<std::uint64_t> parse_seed(std::string_view text) {
  int base = 10;
  if (text.starts_with("0x")) {
    base = 16;
    text.remove_prefix(2);
  } else if (text.size() > 1 && text[0] == '0') {
    return std::nullopt;  // A leading zero could be mistaken for octal.
  }
  std::uint64_t seed = 0;
  const char* end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, seed, base);
  if (text.empty() || parsed.ptr != end || parsed.ec != std::errc{}) return std::nullopt;
  return seed;
}

namespace {

// A user who writes a round number, such as 100 or 5000, probably wants that many seeds.
bool looks_like_count(std::string_view text) {
  return text.size() > 1 && text.back() == '0' && text.find_first_not_of("0123456789") == text.npos;
}

[[noreturn]] void reject_seeds(ErrorCode code, const std::string& why) {
  throw UsageError{code, "--seeds: " + why};
}

}  // namespace

SeedList SeedList::parse(std::string_view text) {
  SeedList seeds;
  seeds.text_ = text;
  if (looks_like_count(text) && parse_seed(text)) {
    const std::string number(text);
    reject_seeds(ErrorCode::wrong_value,
                 number + " is one seed, not " + number + " of them; write 1.." + number + " for " +
                     number + " seeds, or " + number + ".." + number + " for this one");
  }
  for (const std::string& item : parts_between(',', text)) {
    const std::size_t dots = item.find("..");
    const auto first = parse_seed(item.substr(0, dots));
    const auto last = dots == std::string_view::npos ? first : parse_seed(item.substr(dots + 2));
    const std::string quoted = "\"" + item + "\"";
    if (!first || !last) {
      reject_seeds(ErrorCode::wrong_value, quoted +
                                               " is not a seed or a range of seeds; expected a "
                                               "number from 0 to 2^64 - 1, in decimal "
                                               "or after 0x, or A..B");
    }
    if (*first > *last)
      reject_seeds(ErrorCode::wrong_value,
                   quoted + " counts down; expected the smaller seed first");
    for (const Range& range : seeds.ranges_) {
      if (*first <= range.last && range.first <= *last) {
        reject_seeds(ErrorCode::duplicate, quoted + " repeats a seed that was named before");
      }
    }
    if (*last - *first >= max_size || seeds.size_ + (*last - *first) + 1 > max_size) {
      reject_seeds(ErrorCode::too_large, "these are more than 1,000,000,000 seeds");
    }
    seeds.ranges_.push_back({*first, *last});
    seeds.size_ += *last - *first + 1;
  }
  return seeds;
}

SeedList SeedList::fresh(std::uint64_t count) const {
  std::uint64_t first = std::ranges::max(ranges_, {}, &Range::last).last + 1;
  if (first > UINT64_MAX - count) first = 0;
  const auto overlaps = [&](const Range& range) {
    return first <= range.last && range.first < first + count;
  };
  while (std::ranges::any_of(ranges_, overlaps))
    first = std::ranges::find_if(ranges_, overlaps)->last + 1;
  return parse(std::to_string(first) + ".." + std::to_string(first + count - 1));
}

SeedList SeedList::first(std::uint64_t count) const {
  if (count > size_) return parse(text_ + "," + fresh(count - size_).text_);
  SeedList some = *this;
  some.size_ = count;
  return some;
}

std::string SeedList::single_seed_hint() const {
  if (size_ != 1 || text_.find("..") != text_.npos || (*this)[0] < 2) return {};
  return "the seed " + text_ + " alone; --seeds 1.." + text_ + " runs " + text_ + " seeds";
}

std::uint64_t SeedList::operator[](std::uint64_t index) const {
  for (const Range& range : ranges_) {
    const std::uint64_t count = range.last - range.first + 1;
    if (index < count) return range.first + index;
    index -= count;
  }
  return 0;
}

}  // namespace ballast
