// Figures of latencies, with the requests that failed among them.
#include "sim/measure/latency.h"

#include <doctest/doctest.h>

#include "sim/base/rounded.h"
#include "sim/scenario/metrics.h"
#include "sim/scenario/scenario.h"
#include "tests/support/print.h"

using namespace ballast;
using namespace ballast::literals;

TEST_CASE("a failed request has no duration, and ranks above every success") {
  Requests requests;
  for (int i = 0; i < 84; ++i) requests.answered.record(10_ms);
  requests.failed = 16;
  const auto value = [](const Requests& some, std::string_view name) {
    return some.value(find_metric(name, {}).metric.value()).value;
  };
  CHECK(value(requests, "p84") == 10'000'000);
  CHECK(value(requests, "p85") == failed_latency);
  CHECK(value(requests, "max") == failed_latency);
  CHECK(value(requests, "mean") == 10'000'000);
  CHECK(value(requests.successes(), "max") == 10'000'000);
  CHECK(metric_words(MetricUnit::duration, failed_latency) == "failed");
}

TEST_CASE("a share is never rounded to 0 % or 100 %") {
  CHECK(share_text(0, 7) == "0 %");
  CHECK(share_text(0, 0) == "0 %");
  CHECK(share_text(7, 7) == "100 %");
  CHECK(share_text(162, 1'000) == "16.2 %");
  CHECK(share_text(2, 3) == "66.7 %");
  CHECK(share_text(1, 12'140) == "0.008 %");
  CHECK(share_text(1'427, 15'075) == "9.47 %");
  CHECK(share_text(1, 1'000'000) == "< 0.001 %");
  CHECK(share_text(999'999, 1'000'000) == "99.999 %");
  CHECK(share_text(99'999, 1'000'000) == "10.0 %");
  CHECK(share_decimal(162, 1'000) == "0.162000000");
  CHECK(share_decimal(1, 100'000'000'000) == "0.000000001");
  CHECK(share_decimal(99'999'999'999, 100'000'000'000) == "0.999999999");
  CHECK(share_decimal(0, 0).empty());
}
