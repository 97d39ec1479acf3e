#include "sim/trials/seeds.h"

#include <doctest/doctest.h>

#include "sim/trials/measure.h"
#include "tests/support/errors.h"

using namespace ballast;

TEST_CASE("a seed is a number of 64 bits in decimal or hexadecimal, and nothing else") {
  CHECK(parse_seed("0") == 0);
  CHECK(parse_seed("7") == 7);
  CHECK(parse_seed("0x1F") == 31);
  CHECK(parse_seed("18446744073709551615") == ~std::uint64_t{0});
  for (const char* wrong : {"", "-1", "+1", "010", "18446744073709551616", "1e3", "0x", "0xg", " 1",
                            "1 ", "seven", "1.0", "00"}) {
    CAPTURE(wrong);
    CHECK_FALSE(parse_seed(wrong).has_value());
  }
}

TEST_CASE("seeds are listed in the order in which they were named") {
  SeedList seeds = SeedList::parse("5..8,1,0x10");
  REQUIRE(seeds.size() == 6);
  std::vector<std::uint64_t> all;
  for (std::uint64_t i = 0; i < seeds.size(); ++i) all.push_back(seeds[i]);
  CHECK(all == std::vector<std::uint64_t>{5, 6, 7, 8, 1, 16});
  seeds = SeedList::parse("18446744073709551615");
  CHECK(seeds[0] == ~std::uint64_t{0});
}

TEST_CASE("a single round number is refused, because it looks like a count of seeds") {
  SeedList seeds;
  for (const char* word : {"10", "100", "5000"}) {
    CAPTURE(word);
    const std::string wrong = usage_error_of([&] { SeedList::parse(word); });
    CHECK(has_tokens(wrong, {formatted("1..{}", word), formatted("{}..{}", word, word)}));
  }
  seeds = SeedList::parse("100..100");
  CHECK(seeds.single_seed_hint() == "");
  seeds = SeedList::parse("25");
  CHECK(has_tokens(seeds.single_seed_hint(), {"--seeds 1..25"}));
  seeds = SeedList::parse("0");
  seeds = SeedList::parse("10,20");
}

TEST_CASE("an invalid list of seeds is refused") {
  for (const char* wrong : {"", "1,", ",1", "5..1", "1..5,3", "1..", "..5", "1...5", "a..b",
                            "0..18446744073709551615", "1..2000000000", "-1..4"}) {
    CAPTURE(wrong);
    SeedList seeds;
    CHECK_THROWS_AS(SeedList::parse(wrong), UsageError);
  }
}

TEST_CASE("fresh seeds are none of the list, also at the end of their range") {
  for (const char* text : {"1..20", "7,3", "0..5,18446744073709551614"}) {
    CAPTURE(text);
    const SeedList seeds = SeedList::parse(text);
    const SeedList fresh = Trials::fresh_seeds_for(seeds);
    CHECK(fresh.size() == 3 * seeds.size());
    for (std::uint64_t i = 0; i < seeds.size(); ++i)
      CHECK((seeds[i] < fresh[0] || seeds[i] > fresh[fresh.size() - 1]));
  }
}
