// The store survives the loss of any servers that leave a replica of each shard, and restores the
// lost copies.
#include <algorithm>

#include "algorithms/placement/checks/layout.h"
#include "algorithms/placement/config.h"
#include "sim/protocol/checking/duty.h"

namespace ballast::placement {
namespace {

// The groups of the store, and the options of its directory.
struct Deployment {
  explicit Deployment(std::span<const Group> groups) {
    const Group* directory = group_running("shard_directory", groups);
    const Group* group = group_running("shard_server", groups);
    if (directory == nullptr || group == nullptr) return;
    servers = *group;
    options = directory->options<DirectoryConfig>(directory->nodes.front());
    if (options == nullptr) return;
    if (const Group* clients = group_named(options->lock, groups)) lock_clients = *clients;
  }

  // Each node of the directory asks only one client for the lock.
  bool has_directory(const Healing& healing) const {
    return options != nullptr && healing.has_all(lock_clients);
  }

  Group servers;
  Group lock_clients;  // without nodes if the directory uses no lock
  const DirectoryConfig* options = nullptr;
};

class ShardTolerance final : public FaultTolerance {
 public:
  explicit ShardTolerance(std::span<const Group> groups) : store_(groups) {}
  void subscribe(Subscriptions& to) override { layout_ = to.tracker<Layout>(); }

  bool survives(NodeId lost, const Healing& rest) const override {
    const std::vector<NodeId>& servers = store_.servers.nodes;
    if (!std::binary_search(servers.begin(), servers.end(), lost)) return false;
    // Other detectors promise no deadline.
    if (!store_.has_directory(rest) || !store_.servers.detector.empty() ||
        store_.options->detector.method != detection::Method::fixed_timeout) {
      return false;
    }
    const std::vector<Shard>& shards = layout_->shards();
    return !shards.empty() && std::all_of(shards.begin(), shards.end(), [&](const Shard& shard) {
      return std::any_of(shard.replicas.begin(), shard.replicas.end(),
                         [&](NodeId server) { return rest.has(server); });
    });
  }

 private:
  Deployment store_;
  const Layout* layout_ = nullptr;
};
const RegisterFaultTolerance<ShardTolerance> shard_tolerance("shard_server");

// A copy on a server that the operator has removed does not count, so a drain must end too.
class CopiesRestored final : public Duty {
 public:
  explicit CopiesRestored(std::span<const Group> groups) : store_(groups) {}
  void subscribe(Subscriptions& to) override { layout_ = to.tracker<Layout>(); }

  bool begin(const Healing& healing) override {
    if (!store_.has_directory(healing) || layout_->shards().empty()) return false;
    const detection::DetectorOptions& detector = store_.options->detector;
    if (healing.round_trip + detector.interval <= detector.usual_timeout()) return true;
    undecided("timeout_too_short",
              "the detector's timeout is so short that a healthy server may stay down");
    return false;
  }

  std::optional<Debt> debt(const Healing& healing) override {
    const auto usable = [&](const auto& servers) {
      return static_cast<std::uint64_t>(std::count_if(
          servers.begin(), servers.end(),
          [&](NodeId each) { return healing.has(each) && layout_->member(each).in; }));
    };
    const std::uint64_t wanted =
        std::min<std::uint64_t>(store_.options->replicas, usable(store_.servers.nodes));
    std::optional<Debt> debt;
    for (const Shard& shard : layout_->shards()) {
      const std::uint64_t copies = usable(shard.replicas);
      if (copies >= wanted) continue;
      if (!debt) {
        debt = {shard.primary(),
                Sentence("shard {} has only {} of {} copies on working servers", shard.first,
                         copies, wanted),
                0};
      }
      debt->amount += wanted - copies;
    }
    return debt;
  }

 private:
  Deployment store_;
  const Layout* layout_ = nullptr;
};

const RegisterCheck<CopiesRestored> copies_restored_check({
    .name = "copies_restored",
    .summary = "After the healing, each shard regains its number of replicas, on servers that work "
               "and that the operator has not removed.",
    .source = "Ghemawat et al. 2003 (GFS), 4.3",
    .scope = CheckScope::all_groups,
    .counts_decisions = true,
});

}  // namespace
}  // namespace ballast::placement
