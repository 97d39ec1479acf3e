#include "sim/protocol/host/program_tallies.h"

#include <algorithm>
#include <functional>
#include <tuple>

namespace ballast {
namespace {

// Returns the row of a sorted list that has the identity of `blank`, which it inserts if need be.
template <class Tally>
Tally& row_like(const Tally& blank, std::vector<Tally>& rows, auto identity) {
  const auto wanted = std::invoke(identity, blank);
  const auto place = std::ranges::lower_bound(rows, wanted, {}, identity);
  const bool exists = place != rows.end() && std::invoke(identity, *place) == wanted;
  return exists ? *place : *rows.insert(place, blank);
}

}  // namespace

void ProgramTallies::add(const AssertionTally& more) {
  const auto identity = [](const AssertionTally& each) {
    return std::tie(each.message, each.kind);
  };
  AssertionTally& sum = row_like({more.message, more.kind}, assertions, identity);
  sum.location = std::max(sum.location, more.location);
  sum.passes += more.passes;
  sum.failures += more.failures;
  sum.declared |= more.declared;
}

void ProgramTallies::add(const CommandTally& more) {
  CommandTally& sum = row_like({more.command}, commands, &CommandTally::command);
  sum.runs += more.runs;
  sum.skipped += more.skipped;
  sum.passes += more.passes;
  sum.failures += more.failures;
}

void ProgramTallies::add(const KnownFailureTally& more) {
  row_like({more.failure}, known_failures, &KnownFailureTally::failure).count += more.count;
}

void ProgramTallies::add(const ProgramTallies& more) {
  for (const AssertionTally& each : more.assertions) add(each);
  for (const CommandTally& each : more.commands) add(each);
  for (const KnownFailureTally& each : more.known_failures) add(each);
}

}  // namespace ballast
