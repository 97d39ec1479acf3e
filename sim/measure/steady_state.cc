#include "sim/measure/steady_state.h"

#include <algorithm>
#include <cstdlib>

#include "sim/base/assert.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

constexpr std::size_t least_batches = 20;
constexpr std::size_t max_batches = 30;
constexpr std::int64_t max_lag_1_milli = 200;
constexpr unsigned checks_in_a_row = 3;
// An influence that decays exponentially has fallen below 1 % after five of its time constants.
constexpr std::uint64_t warmup_correlation_times = 5;

// The run length, in correlation times, that a reliable interval needs. When waiting is rare, a few
// long queues dominate the mean. A run that has seen too few of them underestimates both the mean
// and the interval, and would stop too early. Its short batches are skewed, so the required length
// grows with the skewness, up to the maximum at a skewness of 1.
constexpr std::uint64_t least_correlation_times = 200;
constexpr std::uint64_t max_correlation_times = 600;
constexpr std::size_t short_batches = 80;

// Formats thousandths as a percentage.
std::string percent_of_milli(std::uint64_t milli) {
  return fixed_point(static_cast<std::int64_t>(milli), 1) + " %";
}

// The number of cells that MSER-5 discards, or 0 if they do not differ significantly from the rest.
// MSER-5 alone also discards long queues that occur early by chance, which biases the mean down.
std::size_t warmup_cells(std::span<const std::int64_t> means) {
  const std::size_t cut = mser(means);
  if (cut == 0) return 0;
  const auto mean_of = [](std::span<const std::int64_t> values) {
    WideSigned sum = 0;
    for (const std::int64_t value : values) sum += value;
    return static_cast<std::int64_t>(sum / static_cast<WideSigned>(values.size()));
  };
  const std::span<const std::int64_t> rest = means.subspan(cut);
  const std::size_t size = std::clamp<std::size_t>(rest.size() / least_batches, 1, cut);
  std::vector<std::int64_t> batches;
  for (std::size_t i = 0; i + size <= rest.size(); i += size) {
    batches.push_back(mean_of(rest.subspan(i, size)));
  }
  const Estimate settled = estimate(batches, Ratio{95, 100});
  const Wide off = static_cast<Wide>(std::abs(mean_of(means.first(cut)) - settled.mean));
  // Four standard errors of a mean over as many cells as were cut.
  const Wide error = settled.standard_error;
  return off * off * cut > 16 * error * error * rest.size() ? cut : 0;
}

}  // namespace

SteadyState::SteadyState(const StatisticsSpec& spec)
    : spec_(spec), cells_(max_cells), segments_(max_cells / cells_per_segment) {
  if (spec.max_requests) most_ = *spec.max_requests;
}

void SteadyState::began(Time at, std::uint64_t others) {
  if (began_ == most_) return;
  if (cell_of(began_) == max_cells) double_cells();
  Cell& cell = cells_[cell_of(began_)];
  if (began_ % cell_size() == 0) cell.at = at;
  cell.found += others;
  cell.found_squared += static_cast<Wide>(others) * others;
  ++began_;
}

void SteadyState::ended(std::uint64_t number, bool ok, Duration latency) {
  if (number >= most_) return;
  const std::size_t place = cell_of(number);
  Cell& cell = cells_[place];
  SIM_ASSERT(number < began_ && cell.ended < cell_size(),
             "each operation ends once, after it has begun");
  ++cell.ended;
  ++ended_;
  Histogram& segment = segments_[place / cells_per_segment];
  if (!ok) return segment.record_failures(1);
  segment.record(latency);
  ++cell.ok;
  cell.sum += static_cast<std::uint64_t>(latency.ns);
}

void SteadyState::double_cells() {
  for (std::size_t i = 0; i < max_cells; ++i) {
    if (i >= max_cells / 2) {
      cells_[i] = {};
      continue;
    }
    const Cell& second = cells_[2 * i + 1];
    Cell both = cells_[2 * i];
    both.found += second.found;
    both.found_squared += second.found_squared;
    both.ended += second.ended;
    both.ok += second.ok;
    both.sum += second.sum;
    cells_[i] = both;
  }
  for (std::size_t i = 0; i < segments_.size(); ++i) {
    if (i >= segments_.size() / 2) {
      segments_[i].clear();
      continue;
    }
    if (i > 0) std::swap(segments_[i], segments_[2 * i]);
    segments_[i].add(segments_[2 * i + 1]);
  }
  ++doublings_;
}

std::size_t SteadyState::full_cells() const {
  std::size_t full = 0;
  while (full < max_cells && cells_[full].ended == cell_size()) ++full;
  return full;
}

// A cell whose operations all failed has no mean, and repeats the previous one.
std::vector<std::int64_t> SteadyState::cell_means(std::size_t count) const {
  std::vector<std::int64_t> means;
  for (std::size_t i = 0; i < count; ++i) {
    const Cell& cell = cells_[i];
    const std::int64_t last = means.empty() ? 0 : means.back();
    means.push_back(cell.ok == 0 ? last
                                 : static_cast<std::int64_t>((cell.sum << fine_bits) / cell.ok));
  }
  return means;
}

std::size_t SteadyState::cut_by_scenario(std::size_t full) const {
  if (spec_.warmup.operations) {
    const std::uint64_t cells = (*spec_.warmup.operations + cell_size() - 1) / cell_size();
    return static_cast<std::size_t>(std::min<std::uint64_t>(cells, full));
  }
  std::size_t cut = 0;
  while (cut < full && cells_[cut].at < Time{} + *spec_.warmup.time) ++cut;
  return cut;
}

SteadyState::FoundWarmup SteadyState::find_warmup(std::size_t full) const {
  const std::size_t by_mser = warmup_cells(cell_means(full));
  const std::uint64_t least =
      warmup_correlation_times *
      std::max(correlation_time(batches_of(by_mser, full)), mean_in_flight(full));
  const std::uint64_t least_cells = (least + cell_size() - 1) / cell_size();
  const bool has_ended = by_mser < full / 2 && least_cells <= full / 2;
  if (least_cells <= by_mser) return {by_mser, /*is_from_mser=*/true, has_ended};
  return {static_cast<std::size_t>(std::min<std::uint64_t>(least_cells, full / 2)),
          /*is_from_mser=*/false, has_ended};
}

std::uint64_t SteadyState::mean_in_flight(std::size_t full) const {
  Wide found = 0;
  for (std::size_t i = 0; i < full; ++i) found += cells_[i].found;
  return full == 0 ? 0 : static_cast<std::uint64_t>(found / full / cell_size());
}

// The correlation time, in operations, of the number in flight: the variance of its batch means
// divided by the variance that independent samples would give.
std::uint64_t SteadyState::correlation_time(const Batches& batches) const {
  constexpr unsigned bits = 20;
  const std::uint64_t batch = batches.cells * cell_size();
  const Wide n = static_cast<Wide>(batches.count) * batch;
  Wide sum = 0;
  Wide squares = 0;
  std::vector<std::int64_t> means;
  for (std::size_t b = 0; b < batches.count; ++b) {
    Wide found = 0;
    for (std::size_t c = 0; c < batches.cells; ++c) {
      const Cell& cell = cells_[batches.first + b * batches.cells + c];
      found += cell.found;
      squares += cell.found_squared;
    }
    sum += found;
    means.push_back(static_cast<std::int64_t>((found << bits) / batch));
  }
  if (n == 0) return 0;
  const Wide variance = ((squares * n - sum * sum) / n << bits) / n;
  if (variance == 0) return 0;
  const Wide error = estimate(means, spec_.confidence).standard_error;
  return static_cast<std::uint64_t>((n * (error * error >> bits)) / variance);
}

SteadyState::Batches SteadyState::batches_of_size(std::size_t first, std::size_t full,
                                                  std::size_t cells) const {
  SIM_ASSERT(first <= full && cells > 0, "the warm-up ends within the full cells");
  Batches batches;
  batches.cells = cells;
  batches.count = (full - first) / cells;
  batches.first = full - batches.count * cells;  // the remainder joins the warm-up
  for (std::size_t b = 0; b < batches.count; ++b) {
    Wide sum = 0;
    std::uint64_t ok = 0;
    for (std::size_t c = 0; c < cells; ++c) {
      const Cell& cell = cells_[batches.first + b * cells + c];
      sum += cell.sum;
      ok += cell.ok;
    }
    if (ok > 0) batches.means.push_back(static_cast<std::int64_t>((sum << fine_bits) / ok));
  }
  return batches;
}

SteadyState::Batches SteadyState::batches_of(std::size_t first, std::size_t full) const {
  std::size_t cells = std::max<std::size_t>(1, (full - first + max_batches - 1) / max_batches);
  Batches batches = batches_of_size(first, full, cells);
  while (lag_1_milli(batches.means) >= max_lag_1_milli) {
    cells += (cells + 1) / 2;
    if ((full - first) / cells < least_batches) break;
    batches = batches_of_size(first, full, cells);
  }
  return batches;
}

bool SteadyState::enough() {
  if (in_a_row_ == checks_in_a_row || ended_ == most_) return true;
  if (!spec_.precision || ended_ < next_check_) return false;
  next_check_ = ended_ + ended_ / 5;
  in_a_row_ = report().converged ? in_a_row_ + 1 : 0;
  return in_a_row_ == checks_in_a_row;
}

StatisticsReport SteadyState::report() const {
  StatisticsReport report;
  report.spec = spec_;
  report.began = began_;
  const std::size_t full = full_cells();
  std::size_t cut = 0;
  bool settled = true;
  if (!spec_.warmup.found()) {
    cut = cut_by_scenario(full);
  } else {
    const FoundWarmup found = find_warmup(full);
    cut = found.cells;
    report.cut_by_mser = found.is_from_mser;
    settled = found.has_ended;
  }
  const Batches batches = batches_of(cut, full);
  SIM_ASSERT(batches.first >= cut, "no batch reaches into the warm-up");
  report.cut = batches.first * cell_size();
  report.cut_until = batches.first < full ? cells_[batches.first].at : Time{};
  add_mean(batches, report);
  add_quantiles(batches.first, full, report);
  add_needed(batches, full, report);
  add_problems(settled, batches.means.size(), report);
  const std::optional<Estimate>& wanted = report.of(spec_.metric);
  report.converged =
      !spec_.precision || (report.problems.empty() && wanted && wanted->within(*spec_.precision));
  return report;
}

void SteadyState::add_mean(const Batches& batches, StatisticsReport& report) const {
  Wide sum = 0;
  Wide greatest = 0;
  Wide batch = 0;
  for (std::size_t c = 0; c < batches.count * batches.cells; ++c) {
    const Cell& cell = cells_[batches.first + c];
    report.measured += cell.ok;
    report.not_ok += cell.ended - cell.ok;
    sum += cell.sum;
    batch = (c % batches.cells == 0 ? 0 : batch) + cell.sum;
    greatest = std::max(greatest, batch);
  }
  if (report.measured == 0) return;
  Estimate& mean = report.estimates[static_cast<std::size_t>(LatencyStatistic::mean)].emplace(
      estimate(batches.means, spec_.confidence));
  mean.mean = static_cast<std::int64_t>((sum << fine_bits) / report.measured);
  widen_for_skewness(mean, skewness_milli(batches.means));
  if (spec_.metric == LatencyStatistic::mean) report.lag_1_milli = lag_1_milli(batches.means);
  if (sum > 0) report.greatest_batch_milli = static_cast<std::uint64_t>(greatest * 1000 / sum);
}

void SteadyState::add_quantiles(std::size_t first, std::size_t full,
                                StatisticsReport& report) const {
  const std::size_t begin = (first + cells_per_segment - 1) / cells_per_segment;
  const std::size_t end = full / cells_per_segment;
  Histogram all;
  for (std::size_t i = begin; i < end; ++i) all.add(segments_[i]);
  if (all.count() == 0) return;
  report.hill_index_milli = all.hill_index_milli({99, 100});
  for (const LatencyStatistic metric : {LatencyStatistic::p50, LatencyStatistic::p90,
                                        LatencyStatistic::p99, LatencyStatistic::p999}) {
    add_quantile(metric, begin, end, all, report);
  }
}

void SteadyState::add_quantile(LatencyStatistic metric, std::size_t begin, std::size_t end,
                               const Histogram& all, StatisticsReport& report) const {
  const Ratio share = share_of(metric);
  if (all.quantile(share) == Duration::max()) return;
  const std::int64_t value = all.interpolated(share);
  std::vector<std::int64_t> of_segments;
  for (std::size_t i = begin; i < end; ++i) {
    of_segments.push_back(static_cast<std::int64_t>(segments_[i].share_up_to(value)));
  }
  std::vector<std::int64_t> shares;
  std::size_t each = (of_segments.size() + max_batches - 1) / max_batches;
  while (of_segments.size() / each >= least_batches) {
    shares.clear();
    for (std::size_t i = of_segments.size() % each; i < of_segments.size(); i += each) {
      std::int64_t sum = 0;
      for (std::size_t j = 0; j < each; ++j) sum += of_segments[i + j];
      shares.push_back(sum / static_cast<std::int64_t>(each));
    }
    if (lag_1_milli(shares) < max_lag_1_milli) break;
    each += (each + 1) / 2;
  }
  // A reliable quantile needs at least 100 values above it.
  const Wide beyond = static_cast<Wide>(all.count()) * (share.denominator - share.numerator);
  if (shares.empty() || beyond / share.denominator < 100) return;
  constexpr std::uint64_t whole = std::uint64_t{1} << 40;
  Estimate e = estimate(shares, spec_.confidence);
  const auto at =
      static_cast<std::uint64_t>(static_cast<Wide>(whole) * share.numerator / share.denominator);
  const std::uint64_t reach = e.half_width;
  if (reach >= at || reach >= whole - at) return;
  if (all.quantile({at + reach, whole}) == Duration::max()) return;  // A failure has no duration.
  const std::int64_t up = all.interpolated({at + reach, whole}) - value;
  const std::int64_t down = value - all.interpolated({at - reach, whole});
  SIM_ASSERT(up + down >= 0, "a greater share has no smaller quantile");
  e.mean = value;
  e.half_width = static_cast<std::uint64_t>(std::max(up, down));
  e.standard_error = static_cast<std::uint64_t>(static_cast<Wide>(e.half_width) * e.standard_error /
                                                std::max<std::uint64_t>(1, reach));
  report.estimates[static_cast<std::size_t>(metric)] = e;
  if (metric != spec_.metric) return;
  report.lag_1_milli = lag_1_milli(shares);
  report.skewness_milli = skewness_milli(of_segments);
}

void SteadyState::add_needed(const Batches& batches, std::size_t full,
                             StatisticsReport& report) const {
  if (spec_.metric == LatencyStatistic::mean && batches.first < full) {
    const std::size_t cells = std::max<std::size_t>(1, (full - batches.first) / short_batches);
    report.skewness_milli = skewness_milli(batches_of_size(batches.first, full, cells).means);
  }
  const auto skewness = static_cast<std::uint64_t>(std::abs(report.skewness_milli));
  const std::uint64_t times = std::clamp(max_correlation_times * skewness / 1'000,
                                         least_correlation_times, max_correlation_times);
  report.needed = times * correlation_time(batches);
}

void SteadyState::add_problems(bool settled, std::size_t batches, StatisticsReport& report) const {
  const auto add = [&](std::string sentence) { report.problems.push_back(std::move(sentence)); };
  if (batches < least_batches || !report.of(spec_.metric)) {
    add("too few operations for an interval: " + with_commas(report.measured) +
        " were measured, after a warm-up of " + with_commas(report.cut) +
        (report.not_ok > 0 ? ", and " + with_commas(report.not_ok) + " failed" : ""));
    return;
  }
  if (!settled) {
    add("the warm-up does not end: after half of the run the number of operations under way still "
        "depends on how it began");
  }
  const std::uint64_t looked_at = report.measured + report.not_ok;
  if (looked_at < report.needed) {
    add("the run is short: " + with_commas(looked_at) + " operations were measured, and about " +
        with_commas(report.needed) + " are needed for an interval that covers the truth as often " +
        "as it says");
  }
  if (report.lag_1_milli >= max_lag_1_milli) {
    add("successive batches are correlated (lag-1 correlation " +
        fixed_point(report.lag_1_milli, 3) + "): the true interval is wider than the one shown");
  }
  if (spec_.metric != LatencyStatistic::mean) return;
  if (report.greatest_batch_milli > 200) {
    add("heavy tail: one batch holds " + percent_of_milli(report.greatest_batch_milli) +
        " of the sum, so that the mean has no interval");
  }
  if (report.hill_index_milli > 0 && report.hill_index_milli < 2000) {
    add("heavy tail: Hill index " +
        fixed_point(static_cast<std::int64_t>(report.hill_index_milli), 3) +
        " is below 2, so only the quantiles have intervals");
  }
}

std::string StatisticsReport::shortfall() const {
  if (converged || !spec.precision) return {};
  const std::string name(name_of(spec.metric));
  std::string text = "NOT CONVERGED: ";
  const std::optional<Estimate>& wanted = of(spec.metric);
  if (wanted && wanted->mean > 0 && wanted->values > 1) {
    const Wide milli =
        static_cast<Wide>(wanted->half_width) * 100'000 / static_cast<std::uint64_t>(wanted->mean);
    const Wide asked =
        static_cast<Wide>(spec.precision->numerator) * 100'000 / spec.precision->denominator;
    text += "the " + name + " is known to " +
            fixed_point(static_cast<std::int64_t>(std::min<Wide>(milli, INT64_MAX)), 3) +
            " %, and " + fixed_point(static_cast<std::int64_t>(asked), 3) + " % was asked for";
  } else {
    text += "the " + name + " has no interval";
  }
  for (const std::string& problem : problems) text += "; " + problem;
  return text;
}

}  // namespace ballast
