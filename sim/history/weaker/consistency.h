// Consistency models weaker than linearizability.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/note.h"
#include "sim/history/operation.h"

namespace ballast::history {

enum class Consistency : std::uint8_t {
  linearizable,
  sequential,
  causal,
  session,
  monotonic_reads,
  monotonic_writes,
  read_your_writes,
  writes_follow_reads,
  bounded_staleness,
  mutual_exclusion,
  workload,
};
constexpr auto enumerators(Consistency) {
  return std::array<std::string_view, 11>{
      "linearizable",      "sequential",       "causal",           "session",
      "monotonic-reads",   "monotonic-writes", "read-your-writes", "writes-follow-reads",
      "bounded-staleness", "mutual-exclusion", "workload"};
}

// The texts of `ballast describe consistency`.
struct ConsistencyInfo {
  std::string_view name;
  std::string_view summary;
  std::string_view definition;
  std::string_view source;
};
ConsistencyInfo consistency_info(Consistency model);

// Whether the consistency model applies to this kind of object.
bool judges(Consistency consistency, Model model);
// The default consistency model for this kind of object.
Consistency usual_consistency(Model model);

// Defines older and newer writes for the session guarantees. `time` follows real time and leaves
// overlapping writes unordered. `any` allows every order, as last-writer-wins with unsynchronised
// clocks does.
BALLAST_ENUM(WriteOrder, time, any);

struct WantedConsistency {
  Consistency model = Consistency::linearizable;
  // Bounded staleness: a read returns one of the last `versions` values or, if that is 0, a value
  // that was current within `age` before the read began.
  std::uint64_t versions = 0;
  Duration age = Duration{0};
  WriteOrder writes = WriteOrder::time;
};
// "bounded-staleness=3", as people write it.
std::string to_text(const WantedConsistency& wanted);
// The reverse. Nothing for an unknown model, or for a bound that is wrong, missing or out of place.
std::optional<WantedConsistency> parse_consistency(std::string_view text);

// Operations that contradict the model together.
struct Violation {
  std::uint32_t object = 0;
  OperationList operations;  // by call
  std::string sentence;
};

struct ConsistencyVerdict {
  Holds answer = Holds::unknown;
  std::vector<Violation> breaches;     // not more than `max_breaches`
  std::uint64_t breach_count = 0;      // all that were found
  std::vector<std::string> unchecked;  // what could not be judged; empty unless unknown or violated
  std::vector<Note> notes;             // additional information
  OperationList witness;               // a verified sequential order, if one exists
  std::uint64_t configurations = 0;
};
constexpr std::size_t max_breaches = 5;

// Ends a search that takes too long. The caller supplies the clock.
class Deadline {
 public:
  virtual ~Deadline() = default;
  virtual bool has_passed() const = 0;
};
struct SearchLimits {
  std::uint64_t bytes = std::uint64_t{1} << 30;
  std::uint64_t nodes = 0;             // configurations; 0 means no limit
  const Deadline* deadline = nullptr;  // null means no limit

  bool has_time() const { return deadline == nullptr || !deadline->has_passed(); }
};

// Checks the history. REQUIRES judges(wanted.model, model). For linearizability, use
// LinearizabilityCheck instead.
ConsistencyVerdict judge_consistency(const History& history, Model model,
                                     const WantedConsistency& wanted, const SearchLimits& limits);

// The checkers of the individual models.
ConsistencyVerdict judge_sessions(const History& history, const WantedConsistency& wanted);
ConsistencyVerdict judge_causal(const History& history, std::uint64_t bytes);
ConsistencyVerdict judge_sequential(const History& history, Model model,
                                    const SearchLimits& limits);
ConsistencyVerdict judge_staleness(const History& history, Model model,
                                   const WantedConsistency& wanted, const SearchLimits& limits);
ConsistencyVerdict judge_exclusion(const History& history);
ConsistencyVerdict judge_workload(const History& history, Model model);

}  // namespace ballast::history
