// An episode is a short sequence of related faults, such as an outage of the leader and a crash of
// its successor. It needs nothing from the nodes: no facts, and no timers that a fault could fire.
// Its times are multiples of the nodes' own timeout and round trip. So it serves built-in
// algorithms, programs and real servers alike. A run repeats one kind of episode.
#pragma once

#include <string>
#include <vector>

#include "sim/nemesis/fault_draws.h"
#include "sim/nemesis/table.h"

namespace ballast {

// Describes the place of one episode in its run.
struct EpisodeSlot {
  const Profile& profile;
  const NemesisContext& context;
  std::uint64_t seed = 0;
  std::uint64_t number = 0;  // The episodes of a run are numbered from 0.
  Time start;
};

// The base class of the generators. A fault whose family the profile lacks is dropped in the end.
class Episode : protected FaultDraws {
 public:
  explicit Episode(const EpisodeSlot& slot)
      : FaultDraws(slot.profile, slot.context, slot.seed, NemesisStream::of_episode(slot.number)),
        start_(slot.start),
        number_(slot.number) {}

 protected:
  // Adds a fault that waits, from `at` on, for the nth event at one of the nodes. Its action may
  // name that node as Role::trigger.
  Fault& add_fault_at_event(Time at, Selector nodes, std::uint64_t nth, FaultAction action,
                            Duration lasts = {});

  // Adds a fault that begins `delay` after the start of the fault with this index. Role::trigger
  // means the same node in both, even if the leader has changed in between.
  Fault& add_dependent_fault(std::size_t first, Duration delay, FaultAction action,
                             Duration lasts = {});

  // Gives the fault with this index an id, by which another can follow it, and returns that.
  const std::string& id_of(std::size_t fault);

  // Makes the clients busier, so that the state grows enough for a snapshot.
  void add_load_burst(Time at, Duration lasts);

  NodeId any_member() { return {1 + static_cast<std::uint32_t>(random_.below(context_.members))}; }
  // Returns any member but this one, which may be empty.
  NodeId other_member(NodeId previous);
  // Without clients no leader can be inferred, so this selects any member unless one is stated.
  Selector leader_or_member();
  static LinkDelay slow_links(Selector from, Selector to, const Distribution& delay);

  DrawnFaults finish(Time end) { return {std::move(faults_), end}; }

  const Time start_;

 private:
  std::uint64_t number_;
};

// What a kind of episode looks for. Stale reads need keys that are read all the time, and lost
// writes need keys that are never overwritten.
enum class Hunt : std::uint8_t { stale_reads, lost_writes, both };

void draw_episodes(Scenario& scenario, const Swept& swept, DrawnFaults (*draw)(const EpisodeSlot&),
                   Hunt hunt);
std::uint64_t cost_of_episodes(const Swept& swept);
// A run that ends before its first episode would hold without a test.
bool has_room_for_episodes(const Swept& swept);

inline bool has_peers(const NemesisContext& context) {
  return (context.targets_all_groups ? context.servers : context.members) > 1;
}

// `Kind` derives from Episode, and has `hunt`, `suits(context)` and `generate()`.
template <class Kind>
NemesisRow row_of_episodes(std::string_view name, std::uint64_t weight, Family needed_family) {
  const auto suits = [](const Swept& swept) {
    return Kind::suits(swept.context()) && has_room_for_episodes(swept);
  };
  const auto draw = [](Scenario& scenario, const Swept& swept) {
    draw_episodes(
        scenario, swept, [](const EpisodeSlot& slot) { return Kind(slot).generate(); }, Kind::hunt);
  };
  return {name, WorkShare::episodes, weight, needed_family, suits, cost_of_episodes, draw};
}

}  // namespace ballast
