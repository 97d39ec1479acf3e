// The option `like`: the defaults of etcd. tests/algorithms/consensus/raft/etcd_test.py holds them
// to the real program.
#include "algorithms/consensus/raft/config.h"

namespace ballast::raft {

// The options that `like` has set stand for themselves, so a written scenario needs no `like`.
bool read(const Value& v, Config& out, Reader& r, const Limits&) {
  if (!read_fields(v, r, out, Config::fields)) return false;
  if (const std::optional<Product> product = out.like) {
    out.is_product = out.ticks = true;
    out.heartbeat = {100'000'000};
    out.election_timeout = {out.heartbeat * 10, out.heartbeat * 10};
    out.check_quorum = out.ignore_stale_candidates = out.strict_reconfig = true;
    out.membership_rules = MembershipRules::etcd;
    out.parallel_writes = true;
    out.deduplicate = false;
    out.pre_vote = product != Product::etcd_3_4;
    out.forward_requests = out.empty_heartbeats = true;
    out.heartbeats = Heartbeats::after_flush;
    out.peer_timeout = 5_s;         // This is ConnReadTimeout of etcd's rafthttp.
    out.max_in_flight = 512;        // This is maxInflightMsgs.
    out.max_batch_bytes = 1 << 20;  // This is maxSizePerMsg.
    out.trailing_entries = 5000;    // This is DefaultSnapshotCatchUpEntries.
    out.compaction_pause = 30_s;    // This is releaseDelayAfterSnapshot.
    out.reads = Reads::read_index;
    read_fields(v, r, out, Config::fields);
    // etcd's --election-timeout names only the lower end, and is rounded down to whole ticks.
    DurationRange& timeout = out.election_timeout;
    if (timeout.min == timeout.max && timeout.min <= Duration::max() / 2) {
      timeout.min = out.heartbeat * (timeout.min / out.heartbeat);
      timeout.max = timeout.min * 2;
    }
    out.like.reset();
  }
  return accept_unless(out.problem(), v, r);
}

}  // namespace ballast::raft
