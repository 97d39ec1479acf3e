#include "sim/nemesis/episodes/episodes.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/nemesis/episodes/episode.h"

namespace ballast {
namespace {

struct PackingOdds {
  // Swarm testing: a run repeats one kind of episode, or else mixes all.
  static constexpr Ratio single_kind{1, 2};
  static constexpr PercentOfTimeout gap{1, 50};
  // A long run spreads its episodes out, so that its schedule stays short.
  static constexpr std::int64_t max_per_run = 24;
};

struct EpisodeRow {
  EpisodeKind kind;
  EpisodeSchedule (*draw)(const EpisodeSlot&);
  std::size_t weight;  // This says how often the kind is chosen, relative to the others.
  Family needed_family;
  bool (*suits)(const NemesisContext&);
  // Such an episode is as long as a usual run. In a mixture, it would leave no time to the others.
  bool fills_run = false;
};

bool has_peers(const NemesisContext& context) {
  return (context.targets_all_groups ? context.servers : context.members) > 1;
}
bool has_rare_writes(const NemesisContext& context) { return !context.rare_writes.empty(); }
bool has_spare_member(const NemesisContext& context) {
  return context.members > 2 && context.forms_quorums;
}
bool always(const NemesisContext&) { return true; }

constexpr EpisodeRow episode_table[] = {
    {EpisodeKind::failover, draw_failover, 4, Family::partition, has_peers},
    {EpisodeKind::late_wakeup, draw_late_wakeup, 2, Family::pause, has_peers},
    {EpisodeKind::recovery, draw_recovery, 2, Family::crash, always},
    {EpisodeKind::leader_changes, draw_leader_changes, 3, Family::partition, has_peers},
    {EpisodeKind::rare_write, draw_rare_write, 1, Family::torn, has_rare_writes},
    {EpisodeKind::rotating_quorum, draw_rotating_quorum, 2, Family::partition, has_spare_member,
     true}};

bool is_allowed(const EpisodeRow& row, const Profile& profile) {
  return std::ranges::count(profile.episodes, row.kind) > 0 && profile.has(row.needed_family);
}

// Returns the rows that suit the profile and the nodes. A row of weight n appears n times.
std::vector<const EpisodeRow*> weighted_rows(const Profile& profile,
                                             const NemesisContext& context) {
  std::vector<const EpisodeRow*> rows;
  for (const EpisodeRow& row : episode_table) {
    if (is_allowed(row, profile) && row.suits(context)) rows.insert(rows.end(), row.weight, &row);
  }
  return rows;
}

// Returns the family of a fault that an episode has drawn. One-way cuts count as partitions, and
// held or reordered messages as delays.
Family family_of(const FaultAction& action) {
  if (action.is<Split>() || action.is<Cut>()) return Family::partition;
  if (action.is<LinkDelay>() || action.is<LinkClog>() || action.is<LinkReorder>())
    return Family::delay;
  if (action.is<LinkReplay>()) return Family::duplicate;
  if (action.is<Crash>()) return Family::crash;
  if (action.is<CrashAtWrite>()) return Family::torn;
  if (action.is<Pause>() || action.is<StallThread>()) return Family::pause;
  if (action.is<DiskStall>()) return Family::disk;
  if (action.is<FireTimer>()) return Family::leadership;
  if (action.is<Administer>()) return Family::operator_;
  if (action.is<RateChange>()) return Family::load;
  SIM_ASSERT(action.is<ClockJump>() || action.is<ClockDrift>() || action.is<ClockFreeze>(),
             "each fault of an episode belongs to a family");
  return Family::clock;
}

// Removes the faults that the profile does not allow, and those that depend on one of them.
void keep_allowed_faults(std::vector<Fault>& faults, const Profile& profile) {
  std::vector<std::string> removed_ids;
  std::erase_if(faults, [&](const Fault& fault) {
    const bool is_orphan = fault.after && std::ranges::count(removed_ids, fault.after->fault) > 0;
    if (!is_orphan && profile.has(family_of(fault.action))) return false;
    removed_ids.push_back(fault.id);
    return true;
  });
}

// Chooses the episodes of one run, and their times.
class EpisodePacker : FaultDraws {
 public:
  EpisodePacker(const Profile& profile, const NemesisContext& context, std::uint64_t seed)
      : FaultDraws(profile, context, seed, NemesisStream::episodes),
        seed_(seed),
        rows_(weighted_rows(profile, context)) {
    SIM_ASSERT(!rows_.empty(), "a run of episodes has a kind of episode");
    if (chance(PackingOdds::single_kind) || std::ranges::all_of(rows_, &EpisodeRow::fills_run)) {
      rows_.assign(1, &any_row());
    } else {
      std::erase_if(rows_, [](const EpisodeRow* row) { return row->fills_run; });
    }
  }

  std::vector<EpisodeKind> kinds() const {
    std::vector<EpisodeKind> kinds;
    for (const EpisodeRow* row : rows_) {
      if (kinds.empty() || kinds.back() != row->kind) kinds.push_back(row->kind);
    }
    return kinds;
  }

  EpisodeSchedule pack(Time start) {
    EpisodeSchedule all{{}, start};
    const Duration min_spacing = context_.duration / PackingOdds::max_per_run;
    for (std::uint64_t number = 0; start < Time{} + context_.duration; ++number) {
      EpisodeSchedule episode = any_row().draw({profile_, context_, seed_, number, start});
      keep_allowed_faults(episode.faults, profile_);
      std::ranges::move(episode.faults, std::back_inserter(all.faults));
      all.end = episode.end;
      start = std::max(episode.end, start + min_spacing) + draw(PackingOdds::gap);
    }
    return all;
  }

 private:
  const EpisodeRow& any_row() { return *rows_[random_.below(rows_.size())]; }

  std::uint64_t seed_;
  std::vector<const EpisodeRow*> rows_;
};

}  // namespace

bool allows_episodes(const Profile& profile) {
  return std::ranges::any_of(episode_table,
                             [&](const EpisodeRow& row) { return is_allowed(row, profile); });
}

bool has_episodes(const Profile& profile, const NemesisContext& context) {
  return !weighted_rows(profile, context).empty();
}

std::vector<EpisodeKind> enabled_episodes(const Profile& profile, const NemesisContext& context,
                                          std::uint64_t seed) {
  return EpisodePacker(profile, context, seed).kinds();
}

EpisodeSchedule draw_episodes(const Profile& profile, const NemesisContext& context, Time start,
                              std::uint64_t seed) {
  return EpisodePacker(profile, context, seed).pack(start);
}

}  // namespace ballast
