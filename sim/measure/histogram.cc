#include "sim/measure/histogram.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "sim/base/assert.h"
#include "sim/base/fixed_math.h"
#include "sim/measure/estimate.h"

namespace ballast {
namespace {

std::uint64_t at_least_zero(Duration d) { return d.ns < 0 ? 0 : static_cast<std::uint64_t>(d.ns); }

}  // namespace

std::uint64_t Histogram::upper_end(std::size_t bucket) {
  constexpr std::size_t linear = std::size_t{2} << sub_bits;
  if (bucket < linear) return bucket;
  const int shift = static_cast<int>(bucket >> sub_bits) - 1;
  const std::uint64_t top = bucket - (static_cast<std::uint64_t>(shift) << sub_bits);
  return ((top + 1) << shift) - 1;
}

void Histogram::make_room(std::size_t first, std::size_t end) {
  if (buckets_.empty()) first_ = first;
  if (first < first_) buckets_.insert(buckets_.begin(), std::exchange(first_, first) - first, 0);
  if (end > this->end()) buckets_.resize(end - first_);
}

void Histogram::clear() {
  std::fill(buckets_.begin(), buckets_.end(), 0);
  count_ = failures_ = 0;
  sum_ = 0;
  min_ = Duration::max();
  max_ = {};
}

void Histogram::add(const Histogram& other) {
  if (!other.buckets_.empty()) make_room(other.first_, other.end());
  for (std::size_t i = other.first_; i < other.end(); ++i)
    buckets_[i - first_] += other.buckets_[i - other.first_];
  count_ += other.count_;
  failures_ += other.failures_;
  sum_ += other.sum_;
  min_ = std::min(min_, other.min_);
  max_ = std::max(max_, other.max_);
}

std::vector<std::uint64_t> Histogram::state() const {
  std::vector<std::uint64_t> all{
      static_cast<std::uint64_t>(sum_ >> 64), static_cast<std::uint64_t>(sum_),
      static_cast<std::uint64_t>(min_.ns), static_cast<std::uint64_t>(max_.ns)};
  for (std::size_t i = 0; i < buckets_.size(); ++i) {
    if (buckets_[i] == 0) continue;
    all.push_back(first_ + i);
    all.push_back(buckets_[i]);
  }
  return all;
}

std::optional<Histogram> Histogram::from(const std::vector<std::uint64_t>& state) {
  constexpr std::size_t max_buckets = std::size_t{64} << sub_bits;
  if (state.size() < 4 || state.size() % 2 != 0) return std::nullopt;
  Histogram h;
  for (std::size_t i = 4; i < state.size(); i += 2) {
    const std::uint64_t where = state[i];
    if (where >= max_buckets || where < h.end()) return std::nullopt;
    h.make_room(where, where + 1);
    h.buckets_.back() = state[i + 1];
    h.count_ += state[i + 1];
  }
  h.sum_ = static_cast<Wide>(state[0]) << 64 | state[1];
  h.min_ = {static_cast<std::int64_t>(state[2])};
  h.max_ = {static_cast<std::int64_t>(state[3])};
  if (h.min_ > h.max_ && h.count_ > 0) return std::nullopt;  // no quantile lies between them
  return h;
}

Duration Histogram::mean() const {
  if (count_ == failures_) return {};
  return {static_cast<std::int64_t>(sum_ / (count_ - failures_))};
}

Duration Histogram::quantile(Ratio share) const {
  SIM_ASSERT(share.numerator <= share.denominator, "a quantile is a share of the values");
  if (count_ == 0) return {};
  // The nearest rank, rounded up.
  const Wide product = static_cast<Wide>(count_) * share.numerator + (share.denominator - 1);
  const auto rank =
      std::max<std::uint64_t>(1, static_cast<std::uint64_t>(product / share.denominator));
  std::uint64_t seen = 0;
  for (std::size_t i = first_; i < end(); ++i) {
    seen += buckets_[i - first_];
    if (seen >= rank) {
      const Duration last{static_cast<std::int64_t>(upper_end(i))};
      return std::clamp(last, min_, max_);
    }
  }
  return Duration::max();
}

std::int64_t Histogram::interpolated(Ratio share) const {
  SIM_ASSERT(share.numerator <= share.denominator, "a quantile is a share of the values");
  if (count_ == 0) return 0;
  // Ranks are scaled by the denominator, because they can be fractional.
  const Wide rank = static_cast<Wide>(count_) * share.numerator;
  Wide seen = 0;
  for (std::size_t i = first_; i < end(); ++i) {
    const Wide here = static_cast<Wide>(buckets_[i - first_]) * share.denominator;
    if (seen + here < rank || here == 0) {
      seen += here;
      continue;
    }
    const std::uint64_t low = i == 0 ? 0 : upper_end(i - 1);
    const std::uint64_t width = upper_end(i) - low;
    const Wide inside = rank > seen ? ((rank - seen) << 32) / here : 0;  // Q32
    const Wide fine = (static_cast<Wide>(low) << fine_bits) +
                      (((static_cast<Wide>(width) << fine_bits) * inside) >> 32);
    return std::clamp(static_cast<std::int64_t>(fine), min_.ns << fine_bits, max_.ns << fine_bits);
  }
  return Duration::max().ns;
}

std::vector<Histogram::Bucket> Histogram::used_buckets() const {
  std::vector<Bucket> used;
  for (std::size_t i = 0; i < buckets_.size(); ++i) {
    if (buckets_[i] > 0) used.push_back({upper_end(first_ + i), buckets_[i]});
  }
  if (failures_ > 0) used.push_back({at_least_zero(Duration::max()), failures_});
  return used;
}

std::pair<std::uint64_t, std::uint64_t> Histogram::bucket_around(Duration value) {
  if (value == Duration::max()) return {at_least_zero(value), at_least_zero(value)};
  const std::size_t own = bucket(at_least_zero(value));
  return {own == 0 ? 0 : upper_end(own - 1) + 1, upper_end(own)};
}

std::uint64_t Histogram::count_up_to(Duration value) const {
  const std::size_t last = bucket(static_cast<std::uint64_t>(value.ns));
  std::uint64_t count = 0;
  for (std::size_t i = first_; i <= last && i < end(); ++i) count += buckets_[i - first_];
  return count;
}

std::uint64_t Histogram::share_up_to(std::int64_t fine) const {
  constexpr unsigned bits = 40;
  const auto value = static_cast<std::uint64_t>(std::max<std::int64_t>(fine, 0));
  if (count_ == 0) return std::uint64_t{1} << bits;
  if (value >> fine_bits >= static_cast<std::uint64_t>(max_.ns))
    return static_cast<std::uint64_t>((Wide{count_ - failures_} << bits) / count_);
  // A bucket includes its upper end.
  const std::size_t own = bucket((value + (1u << fine_bits) - 1) >> fine_bits);
  std::uint64_t below = 0;
  for (std::size_t i = first_; i < own && i < end(); ++i) below += buckets_[i - first_];
  Wide rank = static_cast<Wide>(below) << bits;
  if (own >= first_ && own < end()) {
    const std::uint64_t low = own == 0 ? 0 : upper_end(own - 1);
    const std::uint64_t width = upper_end(own) - low;
    if (width > 0) {
      const Wide inside =
          (static_cast<Wide>(value - (low << fine_bits)) << bits) / width >> fine_bits;
      rank += inside * buckets_[own - first_];
    } else {
      rank += static_cast<Wide>(buckets_[own - first_]) << bits;
    }
  }
  SIM_ASSERT(rank <= static_cast<Wide>(count_) << bits, "a share is at most the whole");
  return static_cast<std::uint64_t>(rank / count_);
}

std::uint64_t Histogram::hill_index_milli(Ratio share) const {
  constexpr std::uint64_t least = 100;
  const std::uint64_t threshold =
      std::max<std::uint64_t>(1, static_cast<std::uint64_t>(quantile(share).ns));
  const std::uint64_t base = fixed::minus_log2(threshold);
  std::uint64_t values = 0;
  Wide sum = 0;  // of log2(value / threshold) in Q56
  for (std::size_t i = std::max(first_, bucket(threshold) + 1); i < end(); ++i) {
    const std::uint64_t count = buckets_[i - first_];
    if (count == 0) continue;
    const std::uint64_t middle = upper_end(i - 1) + (upper_end(i) - upper_end(i - 1) + 1) / 2;
    values += count;
    sum += static_cast<Wide>(base - fixed::minus_log2(middle)) * count;
  }
  if (values < least || sum == 0) return 0;
  // 1 / ln = log2(e) / log2.
  const Wide mean_log2 = sum / values;
  return static_cast<std::uint64_t>((static_cast<Wide>(fixed::log2_e) * 1000 >> 4) / mean_log2);
}

void write_compactly(JsonWriter& w, const std::vector<std::uint64_t>& state) {
  std::string text;
  for (const std::uint64_t number : state)
    text += (text.empty() ? "" : " ") + std::to_string(number);
  w.value(std::string_view(text));
}

std::vector<std::uint64_t> compact_state(const Value& v) {
  if (!v.is(Value::Kind::string)) return {};
  std::vector<std::uint64_t> state;
  const char* end = v.text.data() + v.text.size();
  for (const char* at = v.text.data(); at < end; ++at) {
    const auto number = std::from_chars(at, end, state.emplace_back());
    if (number.ec != std::errc{} || (number.ptr < end && *number.ptr != ' ')) return {};
    at = number.ptr;
  }
  return state;
}

void write_json(JsonWriter& w, const Histogram& histogram) {
  write_compactly(w, histogram.state());
}

bool read(const Value& v, Histogram& out, Reader& r, const Limits&) {
  const std::optional<Histogram> made = Histogram::from(compact_state(v));
  if (made) out = *made;
  return made || r.wrong(v, "a histogram");
}

}  // namespace ballast
