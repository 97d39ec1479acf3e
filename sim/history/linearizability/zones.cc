#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/sort.h"
#include "sim/history/linearizability/direct.h"
#include "sim/history/table.h"

namespace ballast::history {
namespace {

using ClusterIndex = Index<struct ClusterTag>;
constexpr ClusterIndex initial_cluster{0};

// The write and the reads of one value. Ranks count from 1; the initial value is written at 0.
struct Cluster {
  OperationIndex write;            // The initial value has none.
  std::uint32_t written_from = 0;  // when it was called
  bool certain = true;             // whether it is known to have happened
  std::uint32_t reads = 0;
  std::uint64_t first_return = ~std::uint64_t{0};
  std::uint64_t last_call = 0;
  std::uint64_t first_read_over = ~std::uint64_t{0};

  bool counts() const { return reads > 0 || write.exists(); }
  bool is_forward() const { return first_return < last_call; }
};

std::uint64_t end_of(const RecordedOperation& op) {
  return op.known() ? std::uint64_t{op.returned} + 1 : ~std::uint64_t{0};
}

class Zones {
 public:
  Zones(const History& history, const OperationList& operations)
      : history_(history), operations_(operations), initial_(history.initial_of(operations)) {}

  Direct judge() {
    if (!collect()) return {};
    if (!reads_follow_writes() || !place()) return Direct::no();
    return Direct::yes(order());
  }

 private:
  const RecordedOperation& op(OperationIndex index) const { return history_.operations[index]; }

  // Builds the clusters. Returns false unless there are only reads and writes of distinct values.
  bool collect() {
    cluster_of_.resize(operations_.size());
    clusters_.reserve(operations_.size() / 2 + 1);
    cluster_at(initial_);
    clusters_[initial_cluster].first_return = 0;
    values_.reserve(operations_.size() / 2);
    for (std::size_t i = 0; i < operations_.size(); ++i) {
      look_ahead(history_, operations_, i);
      const RecordedOperation& each = op(operations_[i]);
      const bool writes = each.action == Action::write;
      if (!writes && each.action != Action::read) return false;
      if (!writes && !each.known()) continue;
      const Word value = writes ? each.argument : each.result;
      const ClusterIndex number = cluster_at(value);
      Cluster& cluster = clusters_[number];
      if (writes && (value == initial_ || cluster.write.exists())) return false;
      const std::uint64_t end = end_of(each);
      if (writes) {
        cluster.write = operations_[i];
        cluster.written_from = each.called;
        cluster.certain = each.known();
      } else {
        cluster_of_[i] = number;
        ++cluster.reads;
        cluster.first_read_over = std::min(cluster.first_read_over, end);
      }
      cluster.first_return = std::min(cluster.first_return, end);
      cluster.last_call = std::max(cluster.last_call, std::uint64_t{each.called} + 1);
    }
    // An unknown write whose value was never read need not have happened.
    for (Cluster& cluster : clusters_) {
      if (!cluster.certain && cluster.reads == 0) cluster.write = {};
    }
    return true;
  }

  bool reads_follow_writes() const {
    for (const ClusterIndex i : IndexRange{initial_cluster.next(), clusters_.fresh()}) {
      const Cluster& cluster = clusters_[i];
      if (cluster.reads == 0) continue;
      if (!cluster.write.exists()) return false;
      if (cluster.first_read_over < std::uint64_t{cluster.written_from} + 1) return false;
    }
    return true;
  }

  // Puts the clusters in order; false if their zones contradict each other.
  bool place() {
    std::vector<SortEntry> backward;
    for (const ClusterIndex i : clusters_.indexes()) {
      const Cluster& cluster = clusters_[i];
      if (!cluster.counts()) continue;
      if (cluster.is_forward()) {
        places_.push_back({cluster.first_return, i});
      } else {
        backward.push_back({cluster.last_call, i});
      }
    }
    sort_ascending(places_);
    for (std::size_t i = 0; i + 1 < places_.size(); ++i) {
      if (places_[i + 1].at < cluster_in(places_[i]).last_call) return false;
    }
    sort_ascending(backward);
    std::size_t begun = 0;  // forward zones that have begun
    const std::size_t forward = places_.size();
    for (SortEntry& each : backward) {
      while (begun < forward && places_[begun].at < each.at) ++begun;
      if (begun > 0) {
        const std::uint64_t end = cluster_in(places_[begun - 1]).last_call;
        if (each.at < end && cluster_in(each).first_return < end) return false;
        if (each.at < end) each.at = end;
      }
    }
    std::vector<SortEntry> all(forward + backward.size());
    std::merge(places_.begin(), places_.end(), backward.begin(), backward.end(), all.begin(),
               earlier);
    places_ = std::move(all);
    return true;
  }
  static bool earlier(const SortEntry& a, const SortEntry& b) { return a.at < b.at; }

  // Within a cluster the write comes first, then reads by call.
  OperationList order() const {
    std::vector<std::uint32_t> next(clusters_.size(), 0);  // where the next read of each goes
    OperationList witness;
    witness.reserve(operations_.size());
    for (const SortEntry& place : places_) {
      const Cluster& cluster = cluster_in(place);
      if (cluster.write.exists()) witness.push_back(cluster.write);
      next[place.index] = static_cast<std::uint32_t>(witness.size());
      witness.resize(witness.size() + cluster.reads);
    }
    for (std::size_t i = 0; i < operations_.size(); ++i) {
      if (cluster_of_[i].exists()) witness[next[cluster_of_[i]]++] = operations_[i];
    }
    SIM_ASSERT(std::ranges::all_of(witness, &OperationIndex::exists),
               "each read has got its place");
    return witness;
  }

  ClusterIndex cluster_at(Word value) {
    const ClusterIndex cluster(values_.number(value));
    if (cluster == clusters_.fresh()) clusters_.add({});
    return cluster;
  }
  const Cluster& cluster_in(const SortEntry& entry) const {
    return clusters_[ClusterIndex(entry.index)];
  }

  const History& history_;
  const OperationList& operations_;
  Word initial_;
  WordTable values_;
  ByIndex<ClusterIndex, Cluster> clusters_;
  std::vector<ClusterIndex> cluster_of_;  // of reads, by place in operations_
  std::vector<SortEntry> places_;         // the clusters in their order
};

}  // namespace

Direct linearize_by_zones(const History& history, const OperationList& operations) {
  return Zones(history, operations).judge();
}

}  // namespace ballast::history
