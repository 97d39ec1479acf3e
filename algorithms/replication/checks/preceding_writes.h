// Tracks, for each open request, the latest write that was acknowledged before it began.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "algorithms/common/machine.h"
#include "algorithms/replication/facts.h"
#include "sim/protocol/checking/checker.h"

namespace ballast::replication {

// The nodes that run an algorithm. The checks hear frequent facts only if there are any, so that
// other algorithms do not pay for them.
inline std::vector<NodeId> nodes_running(std::string_view algorithm,
                                         std::span<const Group> groups) {
  std::vector<NodeId> nodes;
  for (const Group& group : groups) {
    if (group.algorithm != algorithm) continue;
    for (const NodeId node : group.nodes) nodes.push_back(node);
  }
  return nodes;
}

class PrecedingWrites final : public FactListener {
 public:
  struct Write {
    EventId event;
    LogIndex index;   // in a log
    Term epoch;       // in a log: when it was first acknowledged
    Version version;  // in the quorum store
  };

  void subscribe(Subscriptions& to) override {
    to.subscribe<Invoked, WriteAcknowledged, QuorumWritten>(this);
  }

  void on(const Invoked& invoked, const StatedFact&) {
    sessions_[session_of(invoked.request)] = {invoked.request.sequence, latest_[invoked.key]};
  }
  void on(const WriteAcknowledged& write, const StatedFact& heard) {
    Write& latest = latest_[write.key.value];
    if (write.index > latest.index) latest = {heard.event, write.index, write.epoch, {}};
  }
  void on(const QuorumWritten& write, const StatedFact& heard) {
    Write& latest = latest_[write.key.value];
    if (write.version > latest.version) latest = {heard.event, {}, {}, write.version};
  }

  // An empty Write if the key had none, or if the session has moved on.
  Write before(const RequestId& request) const {
    const auto* open = sessions_.find(session_of(request));
    return open && open->first == request.sequence ? open->second : Write{};
  }

 private:
  FlatMap<std::uint64_t, Write> latest_;  // by key
  FlatMap<SessionKey, std::pair<std::uint64_t, Write>> sessions_;
};

}  // namespace ballast::replication
