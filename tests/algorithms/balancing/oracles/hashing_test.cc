// How evenly hashing spreads keys and how many of them move, against published figures and
// probability theory. Shares of rings are exact arcs, in policy_hash_test.cc.
#include "algorithms/common/hashing.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string>
#include <vector>

#include "algorithms/balancing/policies/maglev_table.h"
#include "tests/algorithms/balancing/policies/picker.h"

using namespace ballast;
using namespace ballast::balancing;

namespace {

std::vector<MaglevEntry> backends(std::size_t count, std::uint64_t size) {
  std::vector<MaglevEntry> entries;
  for (std::size_t i = 0; i < count; ++i) {
    entries.push_back(maglev_entry("backend-" + std::to_string(i), 1, size));
  }
  return entries;
}

struct MaglevFigures {
  double most = 0;   // share of the busiest, over the mean
  double least = 0;  // of the idlest
  double moved = 0;  // slots reassigned after a removal, per slot of the removed backend
};
MaglevFigures maglev(std::size_t count, std::uint64_t size) {
  std::vector<MaglevEntry> entries = backends(count, size);
  const auto before = maglev_table(entries, size);
  std::vector<double> shares(count);
  for (const std::uint32_t entry : before) ++shares[entry];
  const double mean = static_cast<double>(size) / static_cast<double>(count);
  const std::size_t gone = count / 2;
  entries.erase(entries.begin() + static_cast<std::ptrdiff_t>(gone));
  const auto after = maglev_table(entries, size);
  double moved = 0;
  for (std::size_t i = 0; i < before.size(); ++i) {
    moved += before[i] != after[i] + (after[i] >= gone ? 1 : 0);
  }
  return {*std::max_element(shares.begin(), shares.end()) / mean,
          *std::min_element(shares.begin(), shares.end()) / mean, moved / shares[gone]};
}

// The greatest distance of a share from its mean, in standard deviations of a binomial count.
double worst_sigma(const std::vector<double>& counts, double keys) {
  const double p = 1 / static_cast<double>(counts.size());
  const double sigma = std::sqrt(keys * p * (1 - p));
  double worst = 0;
  for (const double count : counts) worst = std::max(worst, std::abs(count - keys * p) / sigma);
  return worst;
}

}  // namespace

TEST_CASE("Maglev with a thousand backends: shares within 1 %, and 6.7 times as many slots move") {
  // Ten hash seeds gave 1.0071, .9918 and 6.7.
  const MaglevFigures small = maglev(1'000, 65'537);
  CHECK(small.most < 1.01);
  CHECK(small.least > 0.99);
  CHECK(small.moved > 5);
  CHECK(small.moved < 8.5);
  // A larger table: 1.0010, .9994, 4.3.
  const MaglevFigures large = maglev(1'000, 655'373);
  CHECK(large.most < 1.002);
  CHECK(large.least > 0.998);
  CHECK(large.moved > 3);
  CHECK(large.moved < 6);
  // Few backends: 1.00005, .99989, 1.03.
  const MaglevFigures few = maglev(10, 65'537);
  CHECK(few.most < 1.0003);
  CHECK(few.least > 0.9997);
  CHECK(few.moved < 1.1);
}

TEST_CASE("Maglev: entries of live backends that change when 1 % and 5 % fail") {
  const std::size_t count = 1'000;
  const std::uint64_t size = 65'537;
  const std::vector<MaglevEntry> entries = backends(count, size);
  const auto before = maglev_table(entries, size);
  const auto changed = [&](std::size_t each) {  // each nth fails
    std::vector<MaglevEntry> left;
    std::vector<std::uint32_t> number;
    for (std::size_t i = 0; i < count; ++i) {
      if (i % each == 0) continue;
      left.push_back(entries[i]);
      number.push_back(static_cast<std::uint32_t>(i));
    }
    const auto after = maglev_table(left, size);
    double moved = 0;
    for (std::size_t i = 0; i < before.size(); ++i) {
      moved += before[i] % each != 0 && number[after[i]] != before[i];
    }
    return moved / static_cast<double>(size);
  };
  // Three hash seeds gave 2.34 % and 3.19 %.
  CHECK(changed(100) == doctest::Approx(0.0234).epsilon(0.15));
  CHECK(changed(20) == doctest::Approx(0.0319).epsilon(0.15));
}

TEST_CASE("jump and rendezvous hashing of a million keys are as even as chance, and move 1 / 101") {
  constexpr std::uint64_t keys = 1'000'000;
  std::vector<double> jump(100);
  double moved = 0;
  for (std::uint64_t key = 0; key < keys; ++key) {
    const std::uint64_t hash = mix(key);
    const std::uint64_t before = jump_hash(hash, 100);
    ++jump[before];
    moved += jump_hash(hash, 101) != before;
  }
  // Of a hundred shares the worst is beyond 4 sigma once in 160 cases.
  CHECK(worst_sigma(jump, keys) < 4);
  CHECK(worst_sigma(jump, keys) > 1);
  const double p = 1.0 / 101;
  CHECK(std::abs(moved - keys * p) < 4 * std::sqrt(keys * p * (1 - p)));

  // Rendezvous hashing scores every endpoint for each key, so use fewer keys.
  constexpr std::uint64_t fewer = 20'000;
  Picker picker("rendezvous", std::vector<std::uint64_t>(101, 1));
  picker.up_to(100);
  std::vector<double> counts(100);
  std::vector<std::size_t> place(fewer);
  for (picker.key = 0; picker.key < fewer; ++picker.key) {
    place[picker.key] = picker.pick_endpoint();
    ++counts[place[picker.key]];
  }
  CHECK(worst_sigma(counts, fewer) < 4);
  picker.up_to(101);
  moved = 0;
  for (picker.key = 0; picker.key < fewer; ++picker.key) {
    const std::size_t now = picker.pick_endpoint();
    moved += now != place[picker.key];
    CHECK((now == place[picker.key] || now == 100));  // only to the new one
  }
  CHECK(std::abs(moved - fewer * p) < 4 * std::sqrt(fewer * p * (1 - p)));
}

TEST_CASE("bounded loads: nobody has more than its bound, and the bound costs few moves") {
  // A thousand keys for each of a hundred endpoints, that all stay: HAProxy's walk round the ring.
  const auto spread = [](int percent) {
    const std::string policy = R"({"bounded_load": {"dialect": "haproxy", "balance_factor": )" +
                               std::to_string(percent) + "}}";
    Picker bounded(policy, std::vector<std::uint64_t>(100, 1));
    Picker free(R"({"bounded_load": {"dialect": "haproxy", "balance_factor": 1000000}})",
                std::vector<std::uint64_t>(100, 1));
    std::vector<std::uint32_t> load(100);
    double passed_on = 0;
    for (std::uint64_t key = 0; key < 20'000; ++key) {
      bounded.key = free.key = mix(key);
      const std::size_t at = bounded.pick_endpoint();
      passed_on += at != free.pick_endpoint();
      ++load[at];
      bounded.load(load);
    }
    const std::uint32_t most = *std::max_element(load.begin(), load.end());
    CHECK(most <= static_cast<std::uint32_t>(2 * percent + 1));  // 200 keys on average
    return passed_on / 20'000;
  };
  const double tight = spread(105);
  const double usual = spread(125);
  const double wide = spread(300);
  CHECK(tight > usual);
  CHECK(usual > wide);
  // Sixteen points each make shares vary by a quarter: a bound of 1.25 concerns a tenth of the
  // keys.
  CHECK(usual < 0.2);
  CHECK(wide < 0.01);
}
