// Measures the cost of rebalancing, the skew of the load, and the loss of data.
#include "sim/protocol/checking/meter.h"

#include <algorithm>
#include <optional>
#include <set>

#include "algorithms/placement/checks/layout.h"
#include "sim/base/flat_map.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"

namespace ballast::placement {
namespace {

namespace metric {
constexpr MetricInfo shards{"shards", MetricUnit::count, "Shards at the end of the run."};
constexpr MetricInfo copysets{"copysets", MetricUnit::count,
                              "Distinct replica sets in the first map."};
constexpr MetricInfo moved_replicas{"moved_replicas", MetricUnit::share,
                                    "Completed copies, relative to all replicas at the end."};
constexpr MetricInfo moved_bytes{"moved_bytes", MetricUnit::count,
                                 "Bytes that learners received in copies, repetitions included, at "
                                 "workload.value_size or else 1,000 for each key."};
constexpr MetricInfo rebalance_time{"rebalance_time", MetricUnit::duration,
                                    "The longest time from a change of the map until no replica "
                                    "was left to move, or the run ended."};
constexpr MetricInfo refused_routes{"refused_routes", MetricUnit::count,
                                    "Requests that were refused because of a stale map."};
constexpr MetricInfo busiest_primary{"busiest_primary", MetricUnit::share,
                                     "Answers that came from the busiest server of their second."};
constexpr MetricInfo hot_keys{
    "unsplittable_hot_keys", MetricUnit::count,
    "Keys whose clients alone exceeded split_load, so that no split could help."};
constexpr MetricInfo lost_shards{"lost_shards", MetricUnit::share,
                                 "Shards whose replicas are all crashed at the end."};
constexpr MetricInfo data_loss{
    "data_loss", MetricUnit::share,
    "Whether any shard is lost. The mean of many runs is the probability of loss."};
}  // namespace metric

class PlacementMeter final : public Meter {
 public:
  void subscribe(Subscriptions& to) override {
    layout_ = to.tracker<Layout>();
    to.subscribe<ServerLocated, ShardCopied, KeyServed, RouteRefused, HotKey, Invoked>(this);
    to.subscribe_notable<ShardPlaced, PlacementSettled>(this);
  }

  void crashed(NodeId node, Time) override {
    if (servers_.contains(node.value)) crashed_.insert(node.value);
  }
  void on(const ServerLocated&, const StatedFact& heard) {
    servers_.insert(heard.node.value);
    crashed_.erase(heard.node.value);
  }
  void on(const ShardCopied& copied, const StatedFact&) { bytes_ += copied.bytes; }
  void on(const RouteRefused&, const StatedFact&) { ++refused_; }
  void on(const PlacementSettled&, const StatedFact& heard) { end_rebalancing(heard.at); }

  // A server that works off a backlog finds cool keys hot. So a key counts only if the clients
  // exceeded the limit too, between two reports.
  void on(const HotKey& hot, const StatedFact& heard) {
    Demand& demand = demands_[hot.key];
    const Duration span = std::max(heard.at - demand.since, hot.window);
    if (WideSigned{demand.requests} * hot.window.ns > WideSigned{hot.limit} * span.ns) {
      hot_keys_.insert(hot.key.value);
    }
    demand = {heard.at};
  }
  void on(const Invoked& invoked, const StatedFact&) {
    const KeyId key{invoked.key};
    if (demands_.find(key) != nullptr) ++demands_[key].requests;
  }

  // Counts by the second, so that a hot spot stays visible even if it moves.
  void on(const KeyServed&, const StatedFact& heard) {
    const std::int64_t number = heard.at.ns / 1'000'000'000;
    if (number != second_.number) second_ = {number};
    ++answers_;
    if (++second_.answers[heard.node] <= second_.most) return;
    ++second_.most;
    ++answers_of_busiest_;
  }

  void on(const ShardPlaced& placed, const StatedFact& heard) {
    const Shard before = layout_->predecessor().shard;
    if (!before.epoch) {
      first_sets_.insert(placed.replicas.set_hash());
      first_shards_ = layout_->shards().size();
      if (first_members_.empty()) first_members_ = layout_->eligible();
    }
    if (placed.replicas.contains(before.learner)) ++copies_;
    if (!rebalancing_since_) rebalancing_since_ = heard.at;
  }

  void report(MetricValues& out, Time ended) override {
    const bool is_rebalancing = rebalancing_since_.has_value();
    end_rebalancing(ended);
    for (const Shard& shard : layout_->shards()) {
      replicas_ += shard.replicas.size();
      bool survives = false;
      for (const NodeId server : shard.replicas) survives |= !crashed_.contains(server.value);
      lost_ += survives ? 0 : 1;
    }
    out.set(metric::shards, layout_->shards().size());
    out.set(metric::copysets, first_sets_.size());
    out.set(metric::moved_replicas, copies_, replicas_);
    out.set(metric::moved_bytes, bytes_);
    out.set(metric::rebalance_time, longest_, 1,
            is_rebalancing ? "the run ends while replicas move" : "");
    out.set(metric::refused_routes, refused_);
    out.set(metric::busiest_primary, answers_of_busiest_, answers_);
    out.set(metric::hot_keys, hot_keys_.size());
    out.set(metric::lost_shards, lost_, layout_->shards().size());
    out.set(metric::data_loss, lost_ > 0 ? 1u : 0u);
  }

  void tell(Findings& findings, Time) const override {
    if (replicas_ == 0) return;
    Sentence moved = copies_ == 0
                         ? Sentence("No replica moved")
                         : Sentence("{} of the replicas moved", portion(copies_, replicas_));
    // With an even spread before and after, only the servers that stay keep their replicas.
    const std::vector<NodeId> members = layout_->eligible();
    const std::size_t most = std::max(members.size(), first_members_.size());
    std::size_t stayed = 0;
    for (const NodeId server : members)
      stayed += std::ranges::binary_search(first_members_, server);
    if (stayed < most) {
      moved += Sentence("; the ideal for the change from {} to {} is {}", first_members_.size(),
                        counted(members.size(), "server"), portion(most - stayed, most));
    }
    findings.add("replicas_moved", moved)
        .with("moved", copies_)
        .with("replicas", replicas_)
        .with("servers_changed", most - stayed)
        .with("servers", most);
    if (layout_->shards().size() != first_shards_) {
      findings
          .add("shard_count_changed", {"The directory turned {} into {}",
                                       counted(first_shards_, "shard"), layout_->shards().size()})
          .with("from", first_shards_)
          .with("to", layout_->shards().size());
    }
    if (lost_ > 0) {
      findings.add("shards_lost", {"{} of {} lost every replica", lost_,
                                   counted(layout_->shards().size(), "shard")});
    } else if (!crashed_.empty()) {
      findings.add("no_shard_lost", {"Every shard kept a replica, with {} down",
                                     counted(crashed_.size(), "server")});
    }
  }

 private:
  struct Demand {
    Time since;
    std::uint64_t requests = 0;
  };
  struct Second {
    std::int64_t number = 0;
    FlatMap<NodeId, std::uint64_t> answers = {};
    std::uint64_t most = 0;
  };

  // A replica can move several times, so the share may exceed 100 %.
  static std::string portion(std::uint64_t part, std::uint64_t whole) {
    return part <= whole ? share_text(part, whole) : with_commas(part * 100 / whole) + " %";
  }

  void end_rebalancing(Time at) {
    longest_ = std::max(longest_, at - rebalancing_since_.value_or(at));
    rebalancing_since_.reset();
  }

  const Layout* layout_ = nullptr;
  std::set<std::uint64_t> crashed_;
  std::set<std::uint64_t> first_sets_;
  std::set<std::uint64_t> hot_keys_;
  FlatMap<KeyId, Demand> demands_;  // of the keys that were reported hot
  Second second_;
  std::uint64_t answers_ = 0;
  std::uint64_t answers_of_busiest_ = 0;
  std::uint64_t copies_ = 0;
  std::uint64_t bytes_ = 0;
  std::uint64_t refused_ = 0;
  std::optional<Time> rebalancing_since_;
  Duration longest_;
  std::set<std::uint64_t> servers_;
  std::vector<NodeId> first_members_;  // ascending
  std::size_t first_shards_ = 0;
  std::uint64_t replicas_ = 0;  // this and the next are set by report()
  std::uint64_t lost_ = 0;
};

const RegisterMeter<PlacementMeter> placement_meter({"shard_directory"},
                                                    {metric::shards, metric::copysets,
                                                     metric::moved_replicas, metric::moved_bytes,
                                                     metric::rebalance_time, metric::refused_routes,
                                                     metric::busiest_primary, metric::hot_keys,
                                                     metric::lost_shards, metric::data_loss});

}  // namespace
}  // namespace ballast::placement
