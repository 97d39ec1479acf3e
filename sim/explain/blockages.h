// Finds what plainly keeps all requests from being served at one moment.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/base/ids.h"
#include "sim/base/time.h"

namespace ballast {

struct RunView;
class Voters;

struct Blockage {
  enum class Kind : std::uint8_t {
    group_down,
    change_unfinished,  // A majority runs, but an unfinished change of the voters needs more.
    too_few_running,
    group_partitioned,
    group_cut_off,  // The clients' target cannot reach the group.
    clients_cut_off,
    overloaded_cpu
  };
  Kind kind = Kind::group_down;
  std::string group = {};
  // These three describe too_few_running.
  std::size_t running = 0;
  std::size_t voters = 0;
  bool do_all_nodes_vote = false;
  NodeId overloaded_node = {};
};

// `voters` are those of each group at that time. If several groups could serve the requests, the
// result has a blockage for each, or none.
std::vector<Blockage> blockages_at(const RunView& run, Time at, const std::vector<Voters>& voters);

}  // namespace ballast
