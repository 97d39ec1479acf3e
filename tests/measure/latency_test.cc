// Figures of latencies, with the requests that failed among them.
#include "sim/measure/latency.h"

#include <doctest/doctest.h>

#include "sim/base/rounded.h"
#include "tests/support/print.h"

using namespace ballast;
using namespace ballast::literals;

TEST_CASE("requests that failed count in every quantile") {
  Histogram answered;
  Histogram failed;
  for (int i = 0; i < 84; ++i) answered.record(10_ms);
  for (int i = 0; i < 16; ++i) failed.record(5_s);
  const LatencySummary all = latency_summary(answered, failed);
  CHECK(all.requests == 100);
  CHECK(all.failed == 16);
  CHECK(all.p50 < 11_ms);
  CHECK(all.p90 == 5_s);
  CHECK(all.p99 == 5_s);
  CHECK(all.mean == Duration{808'400'000});
  CHECK(latency_summary(answered, {}).p99 == 10_ms);
  CHECK(latency_summary({}, {}).requests == 0);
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
