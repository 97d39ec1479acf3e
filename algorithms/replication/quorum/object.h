// The state of one key in the quorum store.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/ids.h"

namespace ballast::replication {

// One write. Versions are ordered by timestamp; the other members break ties.
struct Version {
  std::int64_t stamp = 0;  // positive; from the coordinator's clock
  NodeId coordinator;
  std::int64_t value = 0;  // 0 is a tombstone
  friend constexpr auto operator<=>(const Version&, const Version&) = default;
  BALLAST_DESCRIBE(Version, stamp, coordinator, value);
};
inline void fold(Fingerprint& f, const Version& version) {
  fold_fields(f, version, Version::fields);
  f.count_values(version.value != 0);
}

// The latest stamp of one coordinator that an object has seen.
struct ClockEntry {
  NodeId coordinator;
  std::int64_t stamp = 0;
  friend constexpr auto operator<=>(const ClockEntry&, const ClockEntry&) = default;
  BALLAST_DESCRIBE(ClockEntry, coordinator, stamp);
};

// A dotted version vector set (Almeida et al. 2014), as in Riak. A version that the clock covers
// but that is no sibling has been overwritten. Last-write-wins has one sibling and no clock.
//
// Invariants:
//   - The siblings are distinct and ascending.
//   - The clock has at most one entry for each coordinator, and the stamp of an entry never falls.
//   - With vector clocks, the clock covers every sibling.
struct Object {
  std::uint64_t key = 0;
  std::vector<Version> siblings = {};  // ascending
  std::vector<ClockEntry> clock = {};  // ascending

  Version newest() const { return siblings.empty() ? Version{} : siblings.back(); }
  bool has(const Version& version) const;
  bool covers(const Version& version) const;
  void advance_clock(ClockEntry seen);
  // Keeps the versions that neither side has overwritten.
  void join(const Object& other);

  friend bool operator==(const Object&, const Object&) = default;
  BALLAST_DESCRIBE(Object, key, siblings, clock);
};

}  // namespace ballast::replication
