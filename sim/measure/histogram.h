// Latencies in constant memory: a histogram whose buckets grow with the value, so that the relative
// error of every quantile is bounded.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <optional>
#include <vector>

#include "sim/base/ratio.h"
#include "sim/base/read.h"
#include "sim/base/time.h"
#include "sim/base/wide.h"

namespace ballast {

// Log-linear: every power of two is divided into 128 equal buckets, values below 256 ns are exact.
// A quantile is reported as the upper end of its bucket, at most 1/128 (0.8 %) above the true one.
// Counts, sum, minimum and maximum are exact.
//
// A histogram may also count failures. They have no duration and rank above every value, so a
// quantile that lands on one is Duration::max(). The sum, the extremes and state() leave them out.
class Histogram {
 public:
  // Serialises the histogram: both halves of the sum, minimum, maximum, and the index and count of
  // each non-empty bucket.
  std::vector<std::uint64_t> state() const;
  // The inverse of state(); nothing if the state is invalid.
  static std::optional<Histogram> from(const std::vector<std::uint64_t>& state);

  void record(Duration value) {
    const std::uint64_t ns = value.ns < 0 ? 0 : static_cast<std::uint64_t>(value.ns);
    const std::size_t where = bucket(ns);
    if (where - first_ >= buckets_.size()) [[unlikely]]
      make_room(where, where + 1);
    ++buckets_[where - first_];
    ++count_;
    sum_ += ns;
    min_ = std::min(min_, value);
    max_ = std::max(max_, value);
  }
  void record_failures(std::uint64_t count) {
    count_ += count;
    failures_ += count;
  }
  void clear();
  // Merges another histogram into this one, without loss.
  void add(const Histogram& other);

  std::uint64_t count() const { return count_; }
  Wide sum() const { return sum_; }
  Duration min() const { return count_ == 0 ? Duration{} : min_; }
  Duration max() const { return max_; }
  // Rounded down to the nanosecond; 0 if the histogram is empty.
  Duration mean() const;
  // The smallest recorded value that at least this share of all values does not exceed. 0 if the
  // histogram is empty.
  Duration quantile(Ratio share) const;
  // The quantile, interpolated linearly within its bucket, in 1024ths of a nanosecond. It has the
  // worst-case error of quantile() but not its bias: for a smooth distribution the relative error
  // is a few 100,000ths. It is the largest number if it lands on a failure.
  std::int64_t interpolated(Ratio share) const;
  struct Bucket {
    std::uint64_t up_to = 0;  // in nanoseconds
    std::uint64_t count = 0;
  };
  // Those that are not empty, ascending.
  std::vector<Bucket> used_buckets() const;
  // The first and the last nanosecond of the value's bucket.
  static std::pair<std::uint64_t, std::uint64_t> bucket_around(Duration value);
  // The number of values up to the end of the bucket of `value`.
  std::uint64_t count_up_to(Duration value) const;
  // The inverse of interpolated(): the share of values up to `fine`, in Q40.
  std::uint64_t share_up_to(std::int64_t fine) const;
  // Hill's estimate, in thousandths, of the exponent of the tail from the values above this share:
  // below 2 the variance may be infinite, and then no interval around a mean can be trusted (Hill,
  // Annals of Statistics 3, 1975). 0 if fewer than 100 values lie there.
  std::uint64_t hill_index_milli(Ratio share) const;

 private:
  static constexpr int sub_bits = 7;
  static std::size_t bucket(std::uint64_t value) {
    const auto width = static_cast<int>(std::bit_width(value));
    if (width <= sub_bits + 1) return static_cast<std::size_t>(value);
    const int shift = width - sub_bits - 1;
    return (static_cast<std::size_t>(shift) << sub_bits) + static_cast<std::size_t>(value >> shift);
  }
  static std::uint64_t upper_end(std::size_t bucket);
  void make_room(std::size_t first, std::size_t end);
  std::size_t end() const { return first_ + buckets_.size(); }

  // A command may keep thousands of histograms, so each has only the buckets from `first_` on that
  // its values need.
  std::vector<std::uint64_t> buckets_;
  std::size_t first_ = 0;
  std::uint64_t count_ = 0;  // This includes the failures.
  std::uint64_t failures_ = 0;
  Wide sum_ = 0;
  Duration min_ = Duration::max();
  Duration max_;
};

// A histogram is stored as one compact string, because a sweep may have thousands of cells.
void write_json(JsonWriter& w, const Histogram& histogram);
bool read(const Value& v, Histogram& out, Reader& r, const Limits& limits = {});
void write_compactly(JsonWriter& w, const std::vector<std::uint64_t>& state);
// Returns an empty list unless the value is a string of numbers.
std::vector<std::uint64_t> compact_state(const Value& v);

}  // namespace ballast
