// The "config" of a group of Maelstrom nodes; see scenarios/guide/how-to/nodes.md.
#pragma once

#include <any>
#include <optional>

#include "sim/base/read.h"
#include "sim/extensions/histories/histories.h"

namespace ballast::maelstrom {

enum class WorkloadKind : std::uint8_t {
  echo,
  unique_ids,
  broadcast,
  g_set,
  g_counter,
  pn_counter,
  kafka,
  lin_kv,
  txn_list_append,
  txn_rw_register
};
constexpr auto enumerators(WorkloadKind) {
  return std::array<std::string_view, 10>{
      "echo",       "unique-ids", "broadcast", "g-set",           "g-counter",
      "pn-counter", "kafka",      "lin-kv",    "txn-list-append", "txn-rw-register"};
}

// The neighbours that the message `topology` suggests.
BALLAST_ENUM(Neighbours, grid, line, tree, total, tree2, tree3, tree4);

struct Options {
  WorkloadKind workload = WorkloadKind::echo;
  history::Isolation isolation = history::Isolation::strict_serializable;
  Neighbours topology = Neighbours::grid;
  Duration settle{10'000'000'000};      // from the healing to the final reads
  Duration max_timeout{1'000'000'000};  // the inactivity timeout
  std::uint32_t first_id = 0;           // the number in the first node's id
};

// Reports every mistake to the reader.
bool read_options(const Value& v, Options& options, Reader& r);
// REQUIRES JSON that read_options() has accepted.
Options parse_options(std::string_view json);
// Nothing if the configuration is not that of a Maelstrom node.
std::optional<Options> options_of(const std::any& config);

}  // namespace ballast::maelstrom
