// The base class of the kinds of episodes. To add a kind, give it a name in EpisodeKind, a file
// with its generator in this folder, and a row in the table of episodes.cc.
#pragma once

#include <string>
#include <vector>

#include "sim/nemesis/episodes/episodes.h"
#include "sim/nemesis/fault_draws.h"

namespace ballast {

// Describes the place of one episode in its run.
struct EpisodeSlot {
  const Profile& profile;
  const NemesisContext& context;
  std::uint64_t seed = 0;
  std::uint64_t number = 0;  // The episodes of a run are numbered from 0.
  Time start;
};

// Holds the faults of one episode while its generator draws them.
class Episode : protected FaultDraws {
 public:
  explicit Episode(const EpisodeSlot& slot)
      : FaultDraws(slot.profile, slot.context, slot.seed, NemesisStream::of_episode(slot.number)),
        start_(slot.start),
        number_(slot.number) {}

 protected:
  // All faults are optional. A fault whose family the profile lacks is dropped in the end.
  Fault& add_fault(Time at, FaultAction action, Duration lasts = {});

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

  // Makes the clients busier, so that some request meets a short window.
  void add_load_burst(Time at, Duration lasts);

  NodeId any_member() { return {1 + static_cast<std::uint32_t>(random_.below(context_.members))}; }
  // Returns any member but this one, which may be empty.
  NodeId other_member(NodeId previous);
  // Without clients no leader can be inferred, so this selects any member unless one is stated.
  Selector leader_or_member();
  // Cuts the node off from the other servers. In a large group it may keep a minority with it.
  Split split_off(const Selector& node);
  template <class Action>
  static Action on_links(Selector from, Selector to) {
    Action action;
    action.from = std::move(from);
    action.to = std::move(to);
    return action;
  }
  static LinkDelay slow_links(Selector from, Selector to, const Distribution& delay);

  // Ends the drawing. The next episode may begin at `end`.
  EpisodeSchedule finish(Time end) { return {std::move(faults_), end}; }

  const Time start_;
  std::vector<Fault> faults_;

 private:
  std::uint64_t number_;
};

// Each of these draws one episode of its kind.
EpisodeSchedule draw_failover(const EpisodeSlot& slot);
EpisodeSchedule draw_late_wakeup(const EpisodeSlot& slot);
EpisodeSchedule draw_recovery(const EpisodeSlot& slot);
EpisodeSchedule draw_leader_changes(const EpisodeSlot& slot);
EpisodeSchedule draw_rare_write(const EpisodeSlot& slot);
EpisodeSchedule draw_rotating_quorum(const EpisodeSlot& slot);

}  // namespace ballast
