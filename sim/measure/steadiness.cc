#include "sim/measure/steadiness.h"

#include <algorithm>
#include <span>

#include "sim/base/fixed_math.h"

namespace ballast {
namespace {

constexpr std::size_t long_batch_count = 8;
constexpr std::size_t short_batch_count = 64;
constexpr std::size_t max_marks = 1024;

// A latency is measured in this many parts of its run's mean.
constexpr std::uint64_t mean_scale = 1 << 14;
// A system whose long batches vary by less than half a percent counts as constant.
constexpr std::uint64_t least_variance = mean_scale * mean_scale / 200 / 200;

// The variance of the long batches may be so many percent of that of the short ones. In an M/M/1
// queue, these stand for windows of about 3, 10 and 25 times its relaxation time.
constexpr std::uint64_t drifting_percent = 72;
constexpr std::uint64_t settled_percent = 55;
constexpr std::uint64_t well_settled_percent = 40;
// With fewer independent requests, the figures are too skewed for Student's interval.
constexpr std::uint64_t least_independent_requests = 128;

// The sample variance, in parts of `mean`.
std::uint64_t relative_variance(std::span<const Wide> values, Wide mean) {
  Wide sum = 0, squares = 0;
  for (const Wide each : values) {
    const Wide scaled = each * mean_scale / mean;
    sum += scaled;
    squares += scaled * scaled;
  }
  return static_cast<std::uint64_t>((squares - sum * sum / values.size()) / (values.size() - 1));
}

}  // namespace

void Steadiness::add(const Steadiness& other) {
  runs += other.runs;
  long_batch_variance += other.long_batch_variance;
  short_batch_variance += other.short_batch_variance;
  request_variance += other.request_variance;
  brief_runs += other.brief_runs;
  falling_runs += other.falling_runs;
  collapsed_runs += other.collapsed_runs;
}

Steadiness::Level Steadiness::level() const {
  const bool is_constant = long_batch_variance <= least_variance * runs;
  const Wide percent =
      is_constant ? 0 : Wide{long_batch_variance} * 100 / (short_batch_variance + 1);
  if (percent > drifting_percent) return Level::drifting;
  if (percent > settled_percent || 2 * brief_runs > runs ||
      (collapsed_runs > 0 && collapsed_runs < runs) ||
      independent_of(least_independent_requests) < least_independent_requests)
    return Level::unsettled;
  return percent > well_settled_percent ? Level::settled : Level::well_settled;
}

// A long batch tells as much as the independent requests whose mean would vary as it does.
std::uint64_t Steadiness::independent_of(std::uint64_t requests) const {
  if (long_batch_variance <= least_variance * runs) return requests;
  const Wide independent = Wide{request_variance} * long_batch_count * runs / long_batch_variance;
  return static_cast<std::uint64_t>(std::min<Wide>(independent, requests));
}

void SteadinessMeter::mark() {
  sums_.push_back(sum_);
  if (sums_.size() <= max_marks) return;
  for (std::size_t i = 0; i <= max_marks / 2; ++i) sums_[i] = sums_[2 * i];
  sums_.resize(max_marks / 2 + 1);
  stride_ *= 2;
}

std::vector<Wide> SteadinessMeter::batch_means(std::size_t batches) const {
  std::vector<Wide> means;
  const std::size_t marks = sums_.size() - 1;
  for (std::size_t b = 0; b < batches; ++b) {
    const std::size_t first = marks * b / batches, end = marks * (b + 1) / batches;
    means.push_back((sums_[end] - sums_[first]) / (Wide{end - first} * stride_));
  }
  return means;
}

// Among many servers, the chance of which one a request meets can hide their common drift. So a
// short batch must also last as long as a latency varies.
Steadiness SteadinessMeter::of_window(Duration length, bool has_stuck_request) const {
  if (count_ < short_batch_count || has_stuck_request) return {.runs = 1, .brief_runs = 1};
  const Wide mean = std::max<Wide>(sum_ / count_, 1);
  const Wide variance = std::max(squares_ / count_, mean * mean) - mean * mean;
  const Wide deviation = fixed::square_root(variance);
  const Wide relative = deviation * mean_scale / mean;
  const std::vector<Wide> halves = batch_means(2);
  return {.runs = 1,
          .long_batch_variance = relative_variance(batch_means(long_batch_count), mean),
          .short_batch_variance = relative_variance(batch_means(short_batch_count), mean),
          .request_variance = static_cast<std::uint64_t>(relative * relative),
          .brief_runs = deviation * short_batch_count > static_cast<Wide>(length.ns),
          .falling_runs = halves[1] < halves[0]};
}

}  // namespace ballast
