#include "sim/replay/stored_divergence.h"

#include <algorithm>
#include <span>
#include <sstream>
#include <utility>
#include <vector>

#include "sim/output/record/recording.h"

namespace ballast {
namespace {

struct ComparedRecord {
  std::uint64_t seq = 0;
  Time at;
  std::uint64_t digest = 0;
};

// Leaves out the sentence of a failed assertion, because a program's last words may hold the real
// time or an address.
std::uint64_t digest_of(const StoredRecord& record) {
  const Occurrence& seen = record.seen;
  Fingerprint all;
  fold(all, seen.what);
  fold(all, seen.at);
  fold(all, seen.event);
  fold(all, seen.node);
  fold(all, seen.peer);
  fold(all, seen.sentence);
  if (seen.what != OccurrenceKind::assertion_failed) fold(all, record.name);
  if (record.fields != nullptr) fold(all, to_json(*record.fields));
  if (seen.links != nullptr) fold(all, seen.links->digest());
  return all.value();
}

// A trace lacks some records at the times from `from` to `to`, both included.
struct TraceGap {
  Time from;
  Time to;
};

// Returns the records of these kinds, and adds the gaps of the trace to the list.
std::vector<ComparedRecord> compared_records(const StoredTrace& trace, OccurrenceMask kinds,
                                             std::vector<TraceGap>& gaps) {
  std::vector<ComparedRecord> records;
  ComparedRecord last;
  trace.for_each([&](const StoredRecord& record) {
    if (record.seq != last.seq + 1) gaps.push_back({last.at, record.seen.at});
    last = {record.seq, record.seen.at, digest_of(record)};
    if ((mask_of(record.seen.what) & kinds) != 0) records.push_back(last);
  });
  if (last.seq != trace.records() + trace.left_out()) gaps.push_back({last.at, Time::max()});
  return records;
}

using RecordRange = std::span<const ComparedRecord>;

std::vector<TraceRecord> worded(const NamedTrace& named, RecordRange wanted) {
  std::vector<TraceRecord> records;
  named.trace.for_each([&](const StoredRecord& record) {
    if (std::ranges::count(wanted, record.seq, &ComparedRecord::seq) > 0)
      records.push_back(record.worded(named.names));
  });
  return records;
}

}  // namespace

std::optional<Divergence> stored_divergence(const NamedTrace& a, const NamedTrace& b,
                                            OccurrenceMask wanted, std::size_t context) {
  if (a.trace == b.trace) return std::nullopt;
  const OccurrenceMask kinds =
      wanted & traced_occurrences(std::min(a.trace.level(), b.trace.level()));
  std::vector<TraceGap> gaps;
  std::vector<ComparedRecord> of_a = compared_records(a.trace, kinds, gaps);
  std::vector<ComparedRecord> of_b = compared_records(b.trace, kinds, gaps);
  const auto is_in_gap = [&](const ComparedRecord& record) {
    return std::ranges::any_of(
        gaps, [&](const TraceGap& gap) { return gap.from <= record.at && record.at <= gap.to; });
  };
  std::erase_if(of_a, is_in_gap);
  std::erase_if(of_b, is_in_gap);
  const auto [in_a, in_b] =
      std::ranges::mismatch(of_a, of_b, {}, &ComparedRecord::digest, &ComparedRecord::digest);
  if (in_a == of_a.end() && in_b == of_b.end()) return std::nullopt;
  const auto common = static_cast<std::size_t>(in_a - of_a.begin());
  const auto following = [&](RecordRange records) {
    return records.subspan(common, std::min(records.size() - common, context + 1));
  };
  Divergence parted;
  parted.before = worded(a, RecordRange(of_a).first(common).last(std::min(common, context)));
  parted.a = worded(a, following(of_a));
  parted.b = worded(b, following(of_b));
  parted.event = (parted.a.empty() ? parted.b : parted.a).front().event.value;
  if (!parted.b.empty()) parted.event = std::min(parted.event, parted.b.front().event.value);
  return parted;
}

StoredTrace beginning_of_trace(const Scenario& scenario, TraceLevel level) {
  Recording recording({.trace = level, .page = false});
  run(scenario, demands_of(scenario), {.recorder = &recording});
  std::ostringstream text;
  recording.trace().write(text);
  return {scenario.name, std::move(text).str()};
}

}  // namespace ballast
