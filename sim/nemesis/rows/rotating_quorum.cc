// The episode `rotating_quorum`: the cluster has only a bare quorum, and its members keep changing.
// With all nodes up, a write reaches more nodes than it needs, and the spare copy covers a node
// that forgets or answers too early. Here each node that takes part is needed, and one has always
// just returned with an old state.
//
// A turn often ends at a record or a message. Its *kind* is drawn evenly, so a vote or a snapshot
// ends as many turns as the far more frequent appends and heartbeats do.
#include "sim/nemesis/episode.h"

namespace ballast {
namespace {

struct RotationOdds {
  static constexpr UniformRange turn_count{6, 12};
  // The quorum has time for an election and some requests.
  static constexpr PercentOfTimeout turn_length{100, 300};
  static constexpr Ratio ends_at_event{3, 5};
  static constexpr UniformRange nth_event{1, 2};
  // At the change, the node with unflushed records may crash too, or else the next that writes.
  static constexpr TripRange downtime{{1, 2}, {2, 1}};
};

class RotatingQuorumEpisode : Episode {
 public:
  using Episode::Episode;
  static constexpr Hunt hunt = Hunt::lost_writes;
  static bool suits(const NemesisContext& context) {
    return context.members > 2 && context.forms_quorums;
  }

  // Each turn follows the end of the last, and so may begin long before its `at`.
  DrawnFaults generate() {
    using Odds = RotationOdds;
    Time latest_start = start_;
    std::optional<std::size_t> last_turn;
    NodeId away;
    for (std::uint64_t left = draw(Odds::turn_count); left > 0; --left) {
      away = other_member(away);
      const Split split{.sizes = Sizes::minority, .with = Selector::of({away})};
      const Duration length = draw(Odds::turn_length);
      const std::size_t turn = faults_.size();
      add_fault(latest_start, split, length);
      if (last_turn) faults_[turn].after = After{id_of(*last_turn), FaultBoundary::end};
      if (chance(Odds::ends_at_event)) faults_[turn].until = draw_event();
      if (last_turn && !context_.record_kinds.empty() && coin_flip()) {
        const Duration downtime = draw(Odds::downtime);
        add_dependent_fault(turn, {}, power_loss_of(Selector::of(Role::unflushed)), downtime);
      }
      last_turn = turn;
      latest_start += length;
    }
    return finish(latest_start);
  }

 private:
  std::optional<Until> draw_event() {
    const std::vector<std::string>& records = context_.record_kinds;
    const std::vector<std::string>& messages = context_.message_kinds;
    if (records.empty() && messages.empty()) return std::nullopt;
    const std::size_t kind = random_.below(records.size() + messages.size());
    const bool is_record = kind < records.size();
    return Until{is_record ? TriggerEvent::persisted : TriggerEvent::received,
                 is_record ? records[kind] : messages[kind - records.size()], Selector::all(),
                 draw(RotationOdds::nth_event)};
  }
};

const RegisterRow rotating_quorum_row(row_of_episodes<RotatingQuorumEpisode>("rotating_quorum", 5,
                                                                             Family::partition));

}  // namespace
}  // namespace ballast
