#include "algorithms/common/detector.h"

#include <algorithm>
#include <utility>

#include "sim/base/fixed_math.h"

namespace ballast::detection {
namespace {

constexpr std::int64_t million = 1'000'000;

Duration times_millionths(Duration d, std::int64_t factor) {
  return {static_cast<std::int64_t>(WideSigned{d.ns} * factor / million)};
}

// Akka approximates the normal tail at y deviations by 1 / (1 + e^(y (1.5976 + 0.070566 y^2))).
// Returns the y at which that is 10^-threshold, or 0 if y is negative. Both numbers are millionths.
std::int64_t akka_deviations(std::int64_t threshold_ln_10) {
  // The exponent must reach ln(10^threshold - 1) = threshold ln 10 + ln(1 - 10^-threshold).
  constexpr std::int64_t ln_2 = 693'147;
  if (threshold_ln_10 <= ln_2) return 0;
  const WideSigned bits = (WideSigned{std::min(threshold_ln_10, 40 * ln_2)} << 56) / ln_2;
  const auto tail = static_cast<std::uint64_t>(
      fixed::times_power_of_two(std::int64_t{1} << 62, -static_cast<std::int64_t>(bits)));
  const WideSigned exponent =
      threshold_ln_10 - (WideSigned{fixed::minus_log2(0 - 4 * tail)} * ln_2 >> 56);
  std::int64_t y = 0;
  for (std::int64_t bit = 1 << 25; bit > 0; bit /= 2) {
    const WideSigned next = y + bit;
    const WideSigned slope = 1'597'600 + 70'566 * next * next / million / million;
    if (next * slope / million <= exponent) y += bit;
  }
  return y;
}

// Phi grows with the silence, so a threshold for phi is a deadline. In Akka it lies a constant
// number of deviations above the mean. In Cassandra, phi = silence / (mean ln 10), so it is a
// constant multiple of the mean. Returns that constant, in millionths.
std::int64_t phi_factor(const DetectorOptions& options) {
  const auto threshold_ln_10 = static_cast<std::int64_t>(options.threshold.of(2'302'585));
  return options.method == Method::phi_akka ? akka_deviations(threshold_ln_10) : threshold_ln_10;
}

// The silence that is allowed if the gaps between heartbeats have this mean and deviation.
Duration timeout_for(const DetectorOptions& options, std::int64_t factor, Duration mean,
                     Duration deviation) {
  switch (options.method) {
    case Method::fixed_timeout:
      break;
    case Method::phi_akka:
      return mean + options.acceptable_pause +
             times_millionths(std::max(deviation, options.min_deviation), factor);
    case Method::phi_cassandra:
      return times_millionths(mean, factor);
    case Method::nfd_e:
      return options.interval + options.margin;
  }
  return options.timeout;
}

}  // namespace

DetectorOptions DetectorOptions::every(Duration interval) {
  return {.interval = interval,
          .timeout = interval * 3,
          .min_deviation = interval / 10,
          .margin = interval * 2,
          .max_local_pause = interval * 5};
}

Duration DetectorOptions::usual_timeout() const {
  return timeout_for(*this, phi_factor(*this), interval, {});
}

TimeoutOption DetectorOptions::first_timeout(MessagePath path) const {
  Detector fresh(*this);
  fresh.watch(NodeId{1}, Time{});
  return {.option = method == Method::fixed_timeout ? "detector.timeout"
                    : method == Method::nfd_e       ? "detector.margin"
                                                    : "detector.threshold",
          .shortest_wait = *fresh.next_deadline(),
          .path = std::move(path),
          .sent_after = interval};
}

void Detector::Window::add(Duration sample, std::size_t capacity) {
  samples_.push(sample);
  sum_ += sample.ns;
  squares_ += WideSigned{sample.ns} * sample.ns;
  if (samples_.size() <= capacity) return;
  const WideSigned oldest = samples_.front().ns;
  samples_.pop();
  sum_ -= oldest;
  squares_ -= oldest * oldest;
}

Duration Detector::Window::mean() const {
  return {empty() ? 0 : static_cast<std::int64_t>(sum_ / WideSigned{samples_.size()})};
}

Duration Detector::Window::deviation() const {
  const WideSigned count{samples_.size()};
  const auto variance = static_cast<Wide>((squares_ - sum_ / count * sum_) / count);
  return {static_cast<std::int64_t>(fixed::square_root(variance))};
}

Detector::Detector(const DetectorOptions& options)
    : options_(options), phi_factor_(phi_factor(options)), longest_gap_(options.interval * 2) {}

void Detector::watch(NodeId id, Time now) {
  read_clock(now);
  if (peers_.size() <= id.value) peers_.resize(id.value + 1);
  Peer& peer = peers_[id.value] = {};
  peer.watched = true;
  // Both systems seed the window with a guess, so that they can judge before the second heartbeat.
  if (options_.method == Method::phi_akka) {
    peer.window.add(options_.interval - options_.interval / 4, options_.window);
    peer.window.add(options_.interval + options_.interval / 4, options_.window);
  } else if (options_.method == Method::phi_cassandra) {
    peer.window.add(options_.interval * 2, options_.window);
  }
  peer.deadline = now + allowed_silence(peer);
}

void Detector::forget(NodeId id) {
  if (id.value < peers_.size()) peers_[id.value] = {};
}

void Detector::heard(NodeId id, Time now, std::uint64_t sequence) {
  if (id.value >= peers_.size() || !peers_[id.value].watched) watch(id, now);
  read_clock(now);
  Peer& peer = peers_[id.value];
  const Duration gap = now - peer.last_heard;
  if (peer.sequence != 0) {
    const auto inferred =
        static_cast<std::uint64_t>((gap + options_.interval / 2) / options_.interval);
    learn(peer, gap, sequence > peer.sequence ? sequence - peer.sequence : inferred);
  }
  peer.sequence = std::max<std::uint64_t>(sequence, 1);
  peer.last_heard = now;
  peer.deadline = now + allowed_silence(peer);
  peer.suspected = false;
}

// A heartbeat has arrived `gap` after the previous one, and was sent `intervals` after it. A gap of
// zero comes from a backlog, and says nothing about the peer.
void Detector::learn(Peer& peer, Duration gap, std::uint64_t intervals) {
  switch (options_.method) {
    case Method::fixed_timeout:
      return;
    case Method::phi_akka:
      // Akka leaves out a gap that was long enough for a suspicion.
      if (gap == Duration{} || peer.last_heard + gap >= peer.deadline) return;
      longest_gap_ = std::max(longest_gap_, gap);
      return peer.window.add(gap, options_.window);
    case Method::phi_cassandra:
      // Cassandra leaves out a gap of more than two intervals.
      if (gap == Duration{} || gap > options_.interval * 2) return;
      return peer.window.add(gap, options_.window);
    case Method::nfd_e: {
      // Chen assumes that a sender keeps its schedule. A pause or a clock jump shifts the schedule
      // for good, so the estimate starts afresh if it is off by a whole timeout.
      const WideSigned lag = (peer.lag + gap).ns - WideSigned{intervals} * options_.interval.ns;
      const WideSigned error = lag - peer.window.mean().ns;
      const bool shifted = std::max(error, -error) >= (options_.interval + options_.margin).ns;
      if (shifted) peer.window = {};
      peer.lag = {shifted ? 0 : static_cast<std::int64_t>(lag)};
      return peer.window.add(peer.lag, options_.window);
    }
  }
}

Duration Detector::allowed_silence(const Peer& peer) const {
  const Duration mean = peer.window.mean();
  const bool normal = options_.method == Method::phi_akka;
  const Duration timeout =
      timeout_for(options_, phi_factor_, mean, normal ? peer.window.deviation() : Duration{});
  // NFD-E counts from the expected arrival of the latest heartbeat, not from its actual arrival.
  return options_.method == Method::nfd_e ? timeout + mean - peer.lag : timeout;
}

Duration Detector::longest_timeout() const {
  const Duration timeout = timeout_for(options_, phi_factor_, longest_gap_, longest_gap_ / 2);
  return options_.method == Method::nfd_e ? timeout * 2 : timeout;
}

// After a pause of this node every peer seems silent, although its heartbeats may be waiting in the
// queue.
void Detector::read_clock(Time now) {
  const Duration elapsed = now - last_reading_.value_or(now);
  last_reading_ = now;
  if (elapsed - options_.interval > options_.max_local_pause) {
    abstains_until_ = now + options_.max_local_pause;
  }
}

void Detector::advance(Time now) {
  read_clock(now);
  if (now < abstains_until_) return;
  for (Peer& peer : peers_) peer.suspected = peer.watched && now >= peer.deadline;
}

std::optional<Duration> Detector::next_deadline() const {
  Time next = Time::max();
  for (const Peer& peer : peers_) {
    if (peer.watched && !peer.suspected) next = std::min(next, peer.deadline);
  }
  if (next == Time::max()) return std::nullopt;
  return std::max({next, abstains_until_, *last_reading_}) - *last_reading_;
}

}  // namespace ballast::detection
