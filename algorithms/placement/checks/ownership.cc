// Checks that each key has one owner at a time.
#include <map>

#include "algorithms/placement/checks/layout.h"

namespace ballast::placement {
namespace {

class ShardOwnership final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    layout_ = to.tracker<Layout>();
    to.subscribe_notable<ShardPlaced, MapPublished>(this);
    to.subscribe<EditCommitted, KeyServed>(this);
  }

  void on(const EditCommitted& edit, const StatedFact& heard) {
    if (edit.number > edits_.size()) {
      edits_.push_back(edit.content);
      committed_in_.push_back(heard.event);
    } else if (edit.number > 0 && edit.content != edits_[edit.number - 1]) {
      raise(heard, "split_brain",
            Sentence("the directory has a split brain: {} commits a different edit {}", heard.node,
                     edit.number)
                .about(edit_numbered(edit.number)),
            {committed_in_[edit.number - 1]});
    }
  }

  void on(const ShardPlaced& placed, const StatedFact& heard) {
    if (placed.epoch <= latest_) {
      raise(heard, "epoch_went_back",
            Sentence("shard {} gets epoch {}, but the map had reached epoch {}", placed.shard,
                     placed.epoch, latest_),
            {layout_->version(latest_).placed});
    }
    latest_ = placed.epoch;
  }

  void on(const MapPublished& map, const StatedFact& heard) {
    std::uint64_t next = 0;
    Shard previous;
    for (const Shard& shard : layout_->shards()) {
      if (shard.first.value > next) break;
      if (shard.first.value < next) {
        raise(heard, "overlap",
              Sentence("shards {} and {} overlap in the map of epoch {}", previous.first,
                       shard.first, map.epoch),
              {layout_->version(previous.epoch).placed, layout_->version(shard.epoch).placed});
        return;
      }
      next = std::uint64_t{shard.last.value} + 1;
      previous = shard;
    }
    if (next > last_token.value) return;
    raise(heard, "hole",
          Sentence("the map of epoch {} has a hole: no shard begins at {}", map.epoch, next)
              .about(previous.first),
          {layout_->version(previous.epoch).placed});
  }

  void on(const KeyServed& served, const StatedFact& heard) {
    const Layout::Version version = layout_->version(served.epoch);
    const Shard& shard = version.shard;
    if (shard.primary() == heard.node && shard.first <= served.token && served.token <= shard.last)
      return;
    raise(heard, "not_owner",
          Sentence("{} answered for key {} in epoch {}, in which it does not own that key",
                   heard.node, served.key, served.epoch),
          {version.placed});
  }

 private:
  const Layout* layout_ = nullptr;
  Epoch latest_;
  std::vector<std::uint64_t> edits_;
  std::vector<EventId> committed_in_;
};

const RegisterCheck<ShardOwnership> shard_ownership_check({
    .name = "shard_ownership",
    .summary = "In each epoch, each key lies in exactly one shard, and only that shard's primary "
               "answers for it.",
    .source = "Chang et al. 2006 (Bigtable), 5.2; HBase, hbck",
    .scope = CheckScope::all_groups,
});

// An old primary may still send an answer that its replicas confirmed in time. So an epoch is
// closed only for the requests that begin after a later epoch has answered.
class ShardFencing final : public Checker {
 public:
  explicit ShardFencing(std::span<const Group> groups) {
    for (const Group& group : groups) sharded_ |= group.algorithm == "shard_server";
  }

  void subscribe(Subscriptions& to) override {
    to.subscribe<KeyServed>(this);
    if (sharded_) to.subscribe<Invoked>(this);  // other runs shall not pay for each request
  }

  void on(const Invoked& invoked, const StatedFact&) {
    Floor& floor = by_session_[session_of(invoked.request)];
    floor = by_key_[invoked.key];
    floor.sequence = invoked.request.sequence;
  }

  void on(const KeyServed& served, const StatedFact& heard) {
    Floor& newest = by_key_[served.key.value];
    if (served.epoch > newest.epoch) newest = {served.epoch, heard.node, heard.event};
    const Floor& floor = by_session_[session_of(served.request)];
    if (floor.sequence != served.request.sequence) return;
    decided();
    if (served.epoch >= floor.epoch) return;
    raise(heard, "stale_owner",
          Sentence("{} answered {} for key {} in epoch {}, but {} had answered in epoch {} before "
                   "that request began",
                   heard.node, served.request, served.key, served.epoch, floor.server, floor.epoch),
          {floor.event});
  }

 private:
  // The first answer of the latest epoch that has served a key.
  struct Floor {
    Epoch epoch;
    NodeId server;
    EventId event;
    std::uint64_t sequence = 0;  // in by_session_: the request to which the floor applies
  };
  static std::uint64_t session_of(const RequestId& id) {
    return std::uint64_t{id.client.value} << 32 | id.session;
  }

  bool sharded_ = false;
  std::map<std::uint64_t, Floor> by_key_;
  std::map<std::uint64_t, Floor> by_session_;
};

const RegisterCheck<ShardFencing> shard_fencing_check({
    .name = "shard_fencing",
    .summary = "Once a key has been served in an epoch, no new request for it is served in an "
               "earlier one.",
    .source = "Lin et al. 2008 (PacificA), Primary Invariant",
    .scope = CheckScope::all_groups,
    .counts_decisions = true,
});

}  // namespace
}  // namespace ballast::placement
