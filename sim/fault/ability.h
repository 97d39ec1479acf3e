// What the nodes of a group can do, and what can be done with them.
//
// Built-in algorithms, programs and real servers differ in many ways. The simulator asks for the
// one ability that it needs, and never for the kind of node. So a new kind of node only has to list
// its abilities, and a kind that gains one is treated accordingly everywhere.
#pragma once

#include <cstdint>
#include <initializer_list>

namespace ballast {

enum class Ability : std::uint8_t {
  // --- Faults and options need these ---

  disk,       // The nodes write records or files.
  threads,    // The nodes run threads, of which a single one can stall.
  commands,   // The nodes take an operator's commands.
  tcp,        // Some link of the network carries TCP.
  datagrams,  // Some link carries datagrams, or the nodes use UDP. A datagram can arrive twice.
  routes,     // The network is no full mesh, so its routes can change.
  // The nodes can state which entries of a replicated log they have, so that a rolling restart can
  // wait until one has caught up.
  visible_log,
  gray_failures,  // The nodes serve jobs, which a fault can slow down or fail.

  // --- Sweeps adapt their faults and their effort to these ---

  // The nodes set timers through the simulator, so that a fault can fire one early.
  named_timers,
  // Each timer stands for a whole timeout. Some libraries count the ticks of one timer instead.
  timeout_timers,
  // A node serves as soon as it boots. Otherwise its start-up time is measured, and waited for.
  instant_start,
  // The clients of these nodes can repeat a request.
  client_retries,
  // The nodes promise to cope with a sync that fails, and with damage to the files of a minority.
  failed_syncs,
  damaged_files,
  // A run is quick enough for searches that need thousands of them.
  quick_runs,
  // The nodes are cheap to simulate and to copy, so the simulator can afford further runs without
  // being asked, for example to find the fault that caused an outage.
  cheap_experiments,

  // --- Checks and reports rely on these ---

  // The messages, options and members of the state are all known before the run.
  declared_types,
  // The algorithm's own checks judge it, even where no check reads the history of the clients.
  own_checks,
  // Messages and steps have a meaning to the simulator. Otherwise it sees only bytes and logs.
  visible_steps,
  // Work takes simulated time, so the capacity of the nodes can be measured.
  simulated_capacity,
  // The nodes have configuration files, so a saved failure can be replayed with edited ones.
  configuration_files,
};

class Abilities {
 public:
  constexpr Abilities(std::initializer_list<Ability> abilities = {}) {
    for (const Ability each : abilities) add(each);
  }
  constexpr void add(Ability ability) { bits_ |= bit_of(ability); }
  constexpr bool has(Ability ability) const { return (bits_ & bit_of(ability)) != 0; }

 private:
  static constexpr std::uint32_t bit_of(Ability ability) {
    return std::uint32_t{1} << static_cast<unsigned>(ability);
  }

  std::uint32_t bits_ = 0;
};

// The abilities of an algorithm in C++, apart from those that depend on the scenario.
inline constexpr Abilities built_in_abilities{Ability::named_timers,   Ability::timeout_timers,
                                              Ability::instant_start,  Ability::client_retries,
                                              Ability::quick_runs,     Ability::cheap_experiments,
                                              Ability::declared_types, Ability::own_checks,
                                              Ability::visible_steps,  Ability::simulated_capacity};

}  // namespace ballast
