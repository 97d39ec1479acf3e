#include "sim/replay/divergence.h"

#include <algorithm>

#include "sim/output/files/repro.h"

namespace ballast {
namespace {

// Keeps the records of the events from `first` to `last`, with their texts.
class EventWindow final : public Recorder {
 public:
  EventWindow(const Scenario& scenario, std::uint64_t first, std::uint64_t last)
      : names_(scenario), first_(first), last_(last) {}
  OccurrenceMask wants() const override { return all_occurrences; }
  void see(const Occurrence& seen, const World& world) override {
    if (seen.event.value < first_ || seen.event.value > last_) return;
    records.emplace_back(TraceRecord::of(seen, world)).text = occurrence_text(seen, world, names_);
  }

  std::vector<TraceRecord> records;

 private:
  Names names_;
  std::uint64_t first_;
  std::uint64_t last_;
};

bool look_alike(const TraceRecord& a, const TraceRecord& b) {
  return a.event == b.event && a.at == b.at && a.node == b.node && a.text == b.text;
}

}  // namespace

std::string line_of(const TraceRecord& record, const Names& names) {
  return to_microsecond_text(record.at) + "  event " + with_commas(record.event.value) + "  " +
         names.of(record.node) + "  " + record.text;
}

std::vector<TraceRecord> records_of(const Scenario& scenario, std::uint64_t first,
                                    std::uint64_t last) {
  EventWindow window(scenario, first, last);
  run(scenario, demands_of(scenario), {.recorder = &window});
  return std::move(window.records);
}

Divergence first_divergence(const Scenario& a, const Scenario& b, std::size_t context) {
  const RunOutcome of_a = run(a, demands_of(a));
  return first_divergence(a, of_a, b, run(b, demands_of(b)), context);
}

Divergence first_divergence(const Scenario& a, const RunOutcome& of_a, const Scenario& b,
                            const RunOutcome& of_b, std::size_t context) {
  Divergence result;
  Repro expected;
  expected.fingerprint = of_a.fingerprint;
  expected.prefixes = of_a.prefixes;
  const Comparison compared = compare(expected, of_b);
  result.same = compared.same_fingerprint;
  if (result.same) return result;
  const std::uint64_t longest = std::max(of_a.counters.events, of_b.counters.events);
  const std::uint64_t spare = 64 + context;
  const std::uint64_t first = compared.diverged_after > spare ? compared.diverged_after - spare : 0;
  const std::uint64_t last = std::min(std::max(compared.diverged_before, first) + spare, longest);
  const std::vector<TraceRecord> in_a = records_of(a, first, last);
  const std::vector<TraceRecord> in_b = records_of(b, first, last);
  const auto [at_a, at_b] =
      std::mismatch(in_a.begin(), in_a.end(), in_b.begin(), in_b.end(), look_alike);
  const auto take = [&](auto from, auto end) {
    const auto size =
        std::min<std::ptrdiff_t>(end - from, static_cast<std::ptrdiff_t>(context) + 1);
    return std::vector<TraceRecord>(from, from + size);
  };
  const auto known =
      std::min<std::ptrdiff_t>(at_a - in_a.begin(), static_cast<std::ptrdiff_t>(context));
  result.before.assign(at_a - known, at_a);
  result.a = take(at_a, in_a.end());
  result.b = take(at_b, in_b.end());
  result.event = compared.diverged_before;
  if (!result.a.empty()) result.event = result.a.front().event.value;
  if (!result.b.empty()) result.event = std::min(result.event, result.b.front().event.value);
  return result;
}

}  // namespace ballast
