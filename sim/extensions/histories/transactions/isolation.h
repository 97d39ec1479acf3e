// Checks the isolation level of a history of transactions. The checker infers dependencies from the
// values read (Kingsbury and Alvaro, "Elle: Inferring isolation anomalies from experimental
// observations", VLDB 2020) and looks for cycles among them (Adya, "Weak consistency", 1999).
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/extensions/histories/transaction.h"

namespace ballast::history {

// The strong-session levels also respect session order. The strong and strict levels respect real
// time.
enum class Isolation : std::uint8_t {
  read_uncommitted,
  read_committed,
  snapshot_isolation,
  strong_session_snapshot_isolation,
  strong_snapshot_isolation,
  repeatable_read,
  serializable,
  strong_session_serializable,
  strict_serializable,
};
constexpr auto enumerators(Isolation) {
  return std::array<std::string_view, 9>{"read-uncommitted",
                                         "read-committed",
                                         "snapshot-isolation",
                                         "strong-session-snapshot-isolation",
                                         "strong-snapshot-isolation",
                                         "repeatable-read",
                                         "serializable",
                                         "strong-session-serializable",
                                         "strict-serializable"};
}

enum class AnomalyKind : std::uint8_t {
  garbage_read,        // a read of a value that no transaction wrote
  duplicate_elements,  // a list that holds an element twice
  incompatible_order,  // two reads of a list, neither a prefix of the other
  internal,            // a transaction that does not see its own reads and writes
  future_read,         // a read of the transaction's own later write
  aborted_read,        // G1a: a read of an aborted write
  intermediate_read,   // G1b: a read of a write that was not its transaction's last
  lost_update,         // two transactions updated the same version
  g0,                  // a cycle of write dependencies (ww)
  g1c,                 // a cycle of ww and read dependencies (wr)
  g_single,            // a cycle with exactly one anti-dependency (rw)
  g_nonadjacent,       // a cycle with several rw, no two adjacent
  g2_item,             // a cycle with any rw
  no_snapshot_order,   // no order of the writes and snapshots explains what was read
  no_serial_order,     // no serial order explains the reads
};
constexpr auto enumerators(AnomalyKind) {
  return std::array<std::string_view, 15>{
      "garbage-read", "duplicate-elements", "incompatible-order",
      "internal",     "future-read",        "G1a",
      "G1b",          "lost-update",        "G0",
      "G1c",          "G-single",           "G-nonadjacent",
      "G2-item",      "no-snapshot-order",  "no-serial-order"};
}

// The order that a cycle needs in addition to data dependencies.
enum class ExtraOrder : std::uint8_t { nothing, process, realtime };

struct Anomaly {
  AnomalyKind kind = AnomalyKind::internal;
  ExtraOrder extra = ExtraOrder::nothing;
  TransactionList transactions;      // T1, T2, ...
  std::vector<std::string> reasons;  // of a cycle: why each comes before the next
  std::vector<std::string> orders;   // of a cycle: "ww", "wr", "rw", "process", "realtime"
  std::string sentence;              // all reasons in one sentence
};
// "G1c-realtime"
std::string to_text(AnomalyKind kind, ExtraOrder extra);

// The anomalies that an isolation level forbids in addition to G0.
struct IsolationRules {
  bool committed = false;   // G1: aborted reads, intermediate reads and circular information flow
  bool snapshots = false;   // cycles in which no two rw follow each other
  bool repeatable = false;  // cycles with any rw
  ExtraOrder extra = ExtraOrder::nothing;  // further arcs that cycles may use
};
IsolationRules rules_of(Isolation isolation);
// Whether the stronger one allows only what the weaker one does.
bool implies(Isolation stronger, Isolation weaker);
// Returns the levels that no other level in `all` implies. The little-known strong variants of
// snapshot isolation appear only if `wanted` is one of them.
std::vector<Isolation> strongest_of(std::vector<Isolation> all, Isolation wanted);
bool refutes(AnomalyKind kind, ExtraOrder extra, Isolation isolation);

struct TransactionVerdict {
  Holds answer = Holds::unknown;
  std::vector<Anomaly> anomalies;  // a few of each kind
  std::uint64_t anomaly_count = 0;
  std::vector<std::string> unchecked;
  std::vector<Isolation> strongest;  // that no anomaly refutes
  std::vector<Isolation> refuted;
  std::uint64_t dependencies = 0;
};

TransactionVerdict judge_transactions(const TransactionHistory& history, TransactionModel model,
                                      Isolation wanted);

}  // namespace ballast::history
