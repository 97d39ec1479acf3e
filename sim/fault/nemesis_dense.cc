// The faults of a dense run. The bugs of replicated logs need several leaders in a row that each
// get one or two messages through. Faults that wait for timeouts hardly ever arrange that, so these
// force the elections, and change the links as fast as messages travel.
#include <algorithm>

#include "sim/base/sort.h"
#include "sim/fault/fault_draws.h"

namespace ballast {
namespace {

// A dense run has no family, so the stream of any is free.
class DenseGenerator : FaultDraws {
 public:
  DenseGenerator(const Profile& profile, const NemesisContext& context, const DenseStage& stage,
                 std::uint64_t seed)
      : FaultDraws(profile, context, seed, Family::leadership), stage_(stage), now_(stage.start) {}

  DenseSchedule schedule() {
    force_election(now_ + Fault::least_gap, any());
    if (stage_.nodes.size() == 1 ? !one_in(3) : one_in(context_.has_threads ? 4 : 16)) {
      crash_at_each_write();
    } else {
      for (std::uint64_t left = stage_.nodes.size() == 1 ? between(3, 12) : between(10, 70);
           left > 0; --left) {
        NodeId star = any();
        if (!rounds_.empty() && star == rounds_.back().star) star = any();
        const Duration length =
            has_reigns_ ? time_between(stage_.trip * 3 / 2, stage_.trip * longest_reign_)
                        : time_between(round_ / 3, round_ * 3);
        rounds_.push_back({std::exchange(now_, now_ + length), length, star});
      }
      for (auto round = rounds_.cbegin(); round != rounds_.cend(); ++round) {
        has_reigns_ ? add_reign(round) : add_scramble(*round);
        add_mishaps(*round);
      }
    }
    force_election(now_ + round_ * 4, any());
    sort_by(faults_, [](const Fault& fault) { return fault.at.ns; });
    return {std::move(faults_), now_ + round_ * 4};
  }

 private:
  using Nodes = std::vector<NodeId>;

  struct Round {
    Time start;
    Duration length;
    NodeId star;  // stands for election
  };

  // Elections and changes of links overlap at random.
  void add_scramble(const Round& round) {
    const auto [start, length, star] = round;
    const Duration lasts = length * pick(std::array{1, 1, 2, 4});
    if (percent(splits_)) split(star, start, lasts);
    for (int i = 0; i < 3 && percent(cuts_); ++i) {
      Nodes one{one_in(2) ? star : any()}, some = others(one[0], 60);
      if (one_in(2)) std::swap(one, some);
      sever(one, some, start + up_to(length), lasts);
    }
    if (percent(elections_)) force_election(start + Duration{1}, star);
    if (percent(rivals_)) {
      const NodeId rival = any();
      force_election(start + up_to(stage_.trip), rival);
    }
    if (percent(stragglers_)) add_stragglers(round);
  }

  // The node is elected, gets a few messages through, and is cut off while its successor takes
  // over. The last replies to it may arrive only when it leads again.
  void add_reign(std::vector<Round>::const_iterator round) {
    const auto [start, length, star] = *round;
    force_election(start + Duration{1}, star);
    const Time deposed = start + time_between(stage_.trip / 2, length);
    const Duration lasts =
        start + length - deposed + time_between(stage_.trip / 2, stage_.trip * 3);
    const NodeId peer = any();
    Nodes peers = others(star, 90);
    if (percent(stage_.nodes.size() > 3 ? 70 : 10)) std::erase(peers, peer);
    if (percent(splits_ / 2)) split(star, start, deposed - start);
    if (percent(echoes_)) {
      add_late(Selector::of({star}), Selector::of(stage_.nodes), start, length,
               Distribution::uniform({}, length));
    }
    sever({star}, peers, deposed, lasts);
    if (one_in(2)) sever(peers, {star}, start + length, deposed + lasts - (start + length));
    const auto again = std::ranges::find(round + 1, rounds_.cend(), star, &Round::star);
    if (again == rounds_.cend() || peer == star || !percent(stragglers_)) return;
    const Time from = deposed;
    add_late(Selector::of({peer}), Selector::of({star}), from, start + length + stage_.trip - from,
             Distribution::uniform(again->start - from,
                                   again->start + again->length + stage_.trip - from));
  }

  void add_mishaps(const Round& round) {
    const auto [start, length, star] = round;
    for (int i = 0; i < (has_reigns_ ? 1 : 3) && percent(restarts_); ++i) {
      const NodeId node = any();
      restart(node, start + up_to(length));
    }
    if (percent(stalls_)) {
      const Selector node = Selector::of({any()});
      add(start,
          context_.has_threads && one_in(2) ? FaultAction(stalled_thread(node))
                                            : on<DiskStall>(node),
          length * 2);
    }
    if (percent(commands_)) {
      const Time at = start + up_to(length);
      add(at, command());
      if (one_in(4)) restart(any(), at + stage_.trip * 2);
    }
  }

  // The node gets a bare majority, or sometimes less.
  void split(NodeId star, Time at, Duration lasts) {
    Nodes in{star}, out = stage_.nodes;
    std::erase(out, star);
    const std::size_t half = stage_.nodes.size() / 2;
    for (std::uint64_t more = percent(80) ? half : random_.below(half + 1); more > 0; --more) {
      in.push_back(out[random_.below(out.size())]);
      std::erase(out, in.back());
    }
    if (!out.empty() && !percent(clogs_))
      return add(at, Partition{{Selector::of(in), Selector::of(out)}}, lasts);
    sever(in, out, at, lasts);
    sever(out, in, at, lasts);
  }

  void sever(const Nodes& from, const Nodes& to, Time at, Duration lasts) {
    if (from.empty() || to.empty()) return;
    LinkClog clog;
    clog.from = Selector::of(from);
    clog.to = Selector::of(to);
    add(at, percent(clogs_) ? FaultAction(clog) : Cut{*clog.from, *clog.to}, lasts);
  }

  // A node's messages of this round arrive several leaders later.
  void add_stragglers(const Round& round) {
    const Selector sender = Selector::of({any()});
    add_late(sender, Selector::of(stage_.nodes), round.start, round.length,
             Distribution::uniform({}, time_between(round_ * 2, round_ * 12)));
  }

  void add_late(const Selector& from, const Selector& to, Time at, Duration lasts,
                const Distribution& late) {
    const OnLinks links{{}, from, to};
    LinkDelay delay;
    delay.add = late;
    LinkReplay replay;
    replay.rate = {1, 1};
    replay.delay = late;
    static_cast<OnLinks&>(delay) = static_cast<OnLinks&>(replay) = links;
    add(at, one_in(2) ? FaultAction(delay) : replay, lasts);
  }

  // Each incarnation ends one write later than the last. For a program with files, a write is a
  // sync.
  void crash_at_each_write() {
    CrashAtWrite crash = on<CrashAtWrite>(Selector::of(one_in(2) ? stage_.nodes : Nodes{any()}));
    crash.down = stage_.trip / 2;
    crash.nth = between(1, 12);
    for (std::uint64_t left = between(2, 8); left > 0; --left, ++crash.nth) {
      const Duration lasts = stage_.trip * static_cast<std::int64_t>(crash.nth + 4);
      crash.keep = random_.below(2) * 2;
      add(now_, crash, lasts);
      now_ += lasts + stage_.trip;
      force_election(now_, any());
    }
  }

  void restart(NodeId node, Time at) {
    Crash crash = crash_of(Selector::of({node}));
    if (one_in(2)) crash.unflushed = Unflushed::prefix;
    crash.refuse = context_.has_threads && crash.unflushed == Unflushed::lost && one_in(2);
    add(at, crash, time_between(stage_.trip / 100, stage_.trip));
  }

  void force_election(Time at, NodeId node) {
    add(at, FireTimer{Selector::of({node}), {}, ticks_});
  }

  void add(Time at, FaultAction action, std::optional<Duration> lasts = {}) {
    Fault& fault = faults_.emplace_back();
    fault.at = at;
    fault.optional = true;
    fault.lasts = lasts;
    fault.action = std::move(action);
  }

  bool percent(int share) { return static_cast<int>(random_.below(100)) < share; }
  NodeId any() { return stage_.nodes[random_.below(stage_.nodes.size())]; }
  // Each other node, with this probability in per cent.
  Nodes others(NodeId node, int share) {
    Nodes some;
    for (const NodeId each : stage_.nodes) {
      if (each != node && percent(share)) some.push_back(each);
    }
    return some;
  }
  Duration time_between(Duration least, Duration most) {
    return {static_cast<std::int64_t>(between(static_cast<std::uint64_t>(least.ns) + 1,
                                              static_cast<std::uint64_t>(most.ns) + 1))};
  }

  const DenseStage& stage_;
  Time now_;
  std::vector<Round> rounds_;
  std::vector<Fault> faults_;
  const bool has_reigns_ = percent(65);
  const Duration round_ = time_between(stage_.trip / 2, stage_.trip * 3);
  const int longest_reign_ = pick(std::array{4, 5, 6, 16});  // in trips
  const std::uint64_t ticks_ = context_.may_count_ticks && one_in(3) ? between(8, 32) : 1;
  // Swarm testing: each run has its own mix, in per cent of the rounds.
  const int elections_ = pick(std::array{50, 100, 100});
  const int rivals_ = pick(std::array{0, 30, 80});
  const int splits_ = pick(std::array{0, 50, 90});
  const int cuts_ = pick(std::array{0, 0, 30, 80});
  const int clogs_ = pick(std::array{0, 50, 100});  // of the splits and cuts
  const int restarts_ = pick(std::array{0, 0, 20, 80});
  const int stragglers_ = pick(std::array{0, 0, 30, 80});
  const int echoes_ = pick(std::array{0, 0, 0, 50});
  const int stalls_ = pick(std::array{0, 0, 0, 30});
  const int commands_ = context_.takes_commands ? pick(std::array{0, 30, 80}) : 0;
};

}  // namespace

DenseSchedule dense_faults(const Profile& profile, const NemesisContext& context,
                           const DenseStage& stage, std::uint64_t seed) {
  return DenseGenerator(profile, context, stage, seed).schedule();
}

}  // namespace ballast
