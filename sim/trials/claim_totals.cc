#include "sim/trials/claim_totals.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace ballast {
namespace {

auto key_of(const ClaimTotal& total) { return std::tie(total.kind, total.name); }
auto rank_of(const ClaimTotal& total) { return std::pair(total.worst, !total.is_expected); }

// Returns the total of the same claim, which is new and empty if the list had none.
ClaimTotal& counterpart_in(std::vector<ClaimTotal>& list, const ClaimTotal& other) {
  auto place = std::ranges::lower_bound(list, key_of(other), {}, key_of);
  if (place == list.end() || key_of(*place) != key_of(other))
    place = list.insert(place, {.kind = other.kind, .name = other.name, .is_expected = true});
  return *place;
}

}  // namespace

std::vector<ClaimTotal> totals_of(const std::vector<Claim>& claims, const ExampleRun& example) {
  std::vector<ClaimTotal> totals;
  for (const Claim& each : claims) {
    if (each.kind == ClaimKind::expectation) continue;
    ClaimTotal total{.kind = each.kind,
                     .name = each.name,
                     .met = each.state == ClaimState::met ? 1U : 0U,
                     .exempt = each.state == ClaimState::exempt ? 1U : 0U,
                     .starved = each.state == ClaimState::starved ? 1U : 0U,
                     .worst = each.state,
                     .is_expected = each.state == ClaimState::broken && each.is_expected,
                     .runs_with_worst = 1};
    if (each.why) {
      total.first_with_worst = example;
      total.first_with_worst->sentence = each.why->message;
      total.first_with_worst->code = each.why->code;
    }
    totals.push_back(std::move(total));
  }
  return totals;
}

void join_claims(std::vector<ClaimTotal>& of_seed, const std::vector<ClaimTotal>& more) {
  for (const ClaimTotal& each : more) {
    const auto known = std::ranges::find(of_seed, key_of(each), key_of);
    if (known == of_seed.end()) {
      of_seed.push_back(each);
    } else if (rank_of(each) > rank_of(*known)) {
      *known = each;
    }
  }
}

void add_claims(std::vector<ClaimTotal>& sum, const std::vector<ClaimTotal>& more) {
  for (const ClaimTotal& each : more) {
    ClaimTotal& total = counterpart_in(sum, each);
    total.met += each.met;
    total.exempt += each.exempt;
    total.starved += each.starved;
    if (rank_of(each) < rank_of(total)) continue;
    if (rank_of(each) > rank_of(total)) {
      total.worst = each.worst;
      total.is_expected = each.is_expected;
      total.runs_with_worst = 0;
      total.first_with_worst.reset();
    }
    total.runs_with_worst += each.runs_with_worst;
    if (each.first_with_worst &&
        (!total.first_with_worst || each.first_with_worst->run < total.first_with_worst->run))
      total.first_with_worst = each.first_with_worst;
  }
}

}  // namespace ballast
