// The deadlines of Detector, against the formulas of each method.
#include "algorithms/common/detector.h"

#include <cmath>

#include "tests/algorithms/detection/fixture.h"

namespace ballast::detection {
namespace {

// Returns the silence that is allowed after heartbeats at these times, in seconds.
double allowed_after(const DetectorOptions& options, std::initializer_list<Duration> arrivals) {
  Detector detector(options);
  for (const Duration at : arrivals) detector.heard(n2, Time{} + at);
  return seconds(*detector.next_deadline());
}

doctest::Approx about(double value) { return doctest::Approx(value).epsilon(1e-4); }

TEST_CASE("detector: a fixed timeout expires exactly, and a heartbeat ends the suspicion") {
  Detector detector(DetectorOptions{});
  detector.watch(n2, {});
  detector.advance(Time{} + 3_s - 1_ns);
  CHECK_FALSE(detector.suspects(n2));
  detector.advance(Time{} + 3_s);
  CHECK(detector.suspects(n2));
  CHECK_FALSE(detector.suspects(n1));
  detector.heard(n2, Time{} + 4_s);
  CHECK_FALSE(detector.suspects(n2));
  detector.forget(n2);
  CHECK_FALSE(detector.next_deadline().has_value());
}

TEST_CASE("detector: at the deadline, the formulas of Akka and Cassandra give the threshold") {
  for (const std::uint64_t tenths : {5U, 10U, 16U, 30U, 80U, 108U, 1000U}) {
    DetectorOptions options{.method = Method::phi_akka, .threshold = {tenths, 10}};
    const double threshold = static_cast<double>(tenths) / 10;
    const double y = (seconds(options.usual_timeout()) - 1) / 0.1;
    CHECK(std::log10(1 + std::exp(y * (1.5976 + 0.070566 * y * y))) == about(threshold));
    options.method = Method::phi_cassandra;
    CHECK(seconds(options.usual_timeout()) / std::log(10) == about(threshold));
  }
}

TEST_CASE("detector: phi starts from a guess, slides its window, and leaves out long gaps") {
  const DetectorOptions akka{.method = Method::phi_akka, .window = 2};
  CHECK(allowed_after(akka, {0_s}) == about(1 + 5.226 * 0.25));
  CHECK(allowed_after(akka, {0_s, 1_s, 2400_ms}) == about(1.2 + 5.226 * 0.2));
  CHECK(allowed_after(akka, {0_s, 1_s, 2_s, 4_s}) == about(1.5226));
  const DetectorOptions cassandra{.method = Method::phi_cassandra};
  CHECK(allowed_after(cassandra, {0_s, 1_s, 4_s}) == about(1.5 * 18.4207));
}

TEST_CASE("detector: NFD-E counts from the expected arrival, until the schedule shifts") {
  const DetectorOptions options{.method = Method::nfd_e, .margin = 500_ms};
  CHECK(allowed_after(options, {0_s, 1_s, 3_s, 4300_ms}) == about(5.1 + 0.5 - 4.3));
  Detector detector(options);
  detector.heard(n2, Time{}, 1);
  detector.heard(n2, Time{} + 1_s, 2);
  detector.heard(n2, Time{} + 5_s, 3);
  CHECK(*detector.next_deadline() == 1500_ms);
}

TEST_CASE("detector: its own pause delays the verdict") {
  Detector detector(DetectorOptions{});
  detector.watch(n2, {});
  detector.advance(Time{} + 60_s);
  detector.advance(Time{} + 64_s);
  CHECK_FALSE(detector.suspects(n2));
  detector.advance(Time{} + 65_s);
  CHECK(detector.suspects(n2));
}

}  // namespace
}  // namespace ballast::detection
