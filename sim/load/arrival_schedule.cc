#include "sim/load/arrival_schedule.h"

#include <type_traits>
#include <variant>

namespace ballast {

ArrivalSchedule::ArrivalSchedule(const Workload& workload, std::uint32_t client)
    : client_index_(client) {
  if (workload.script) return;
  if (const auto* poisson = std::get_if<Poisson>(&workload.arrivals)) {
    gap_distribution_ = Distribution::exponential(poisson->rate.time_of(workload.clients));
  } else if (const auto* periodic = std::get_if<Periodic>(&workload.arrivals)) {
    gap_distribution_ = Distribution::constant(periodic->rate.time_of(workload.clients));
    periodic_offset_ = periodic->rate.time_of(client + std::uint64_t{1});
  } else if (const auto* closed_loop = std::get_if<Closed>(&workload.arrivals)) {
    gap_distribution_ = closed_loop->think;
  } else {
    const auto make_pacer = [&](const auto& process) {
      if constexpr (std::is_constructible_v<Pacer, decltype(process), std::uint32_t>) {
        pacer_.emplace(process, workload.clients);
      }
    };
    std::visit(make_pacer, workload.arrivals);
  }
}

void ArrivalSchedule::reseed(std::uint64_t seed) {
  if (pacer_) pacer_->reseed(seed);
  stream_ = Stream(seed, Purpose::arrival, client_index_);
}

std::optional<Duration> ArrivalSchedule::first_delay(Duration elapsed, const Ratio& rate_factor) {
  if (pacer_) return next_delay(elapsed, rate_factor);
  const Duration until_start = std::max(-elapsed, Duration{});
  const Duration gap = gap_distribution_.at(stream_.next());
  return until_start + periodic_offset_.value_or(gap);
}

// A gap lasts at least 1 ns. Otherwise an open loop could keep time from advancing, and two
// consecutive operations of a session would count as concurrent in the history.
Duration ArrivalSchedule::draw_gap(const Ratio& rate_factor) {
  Duration gap = gap_distribution_.at(stream_.next());
  if (rate_factor != Ratio{1, 1}) {
    const Wide ns = static_cast<Wide>(static_cast<std::uint64_t>(gap.ns)) *
                    rate_factor.denominator / rate_factor.numerator;
    gap = {static_cast<std::int64_t>(std::min(ns, static_cast<Wide>(Duration::max().ns)))};
  }
  return std::max(gap, 1_ns);
}

}  // namespace ballast
