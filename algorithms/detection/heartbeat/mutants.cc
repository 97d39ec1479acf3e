// Heartbeat detectors with one published bug each. bugs.json has the sources.
#include "algorithms/detection/heartbeat/heartbeat.h"
#include "sim/protocol/mutant.h"

namespace ballast::detection::heartbeat {
namespace {

// After a pause of its own, the node charges the lost time to every peer and declares all failed.
struct OwnPauseBlamed final : Mutant<OwnPauseBlamed, Heartbeat> {
  explicit OwnPauseBlamed(const Config& config) : Mutant(config) {
    DetectorOptions unguarded = config.detector;
    unguarded.max_local_pause = Duration::max();
    detector_ = Detector(unguarded);
  }
};
const RegisterMutant<OwnPauseBlamed> own_pause_blamed("own_pause_blamed");

// The node waits for a measured gap before it judges. A member that dies after its first heartbeat
// stays alive forever.
struct NeedsTwoHeartbeats final : Mutant<NeedsTwoHeartbeats, Heartbeat> {
  using Mutant::Mutant;
  bool has_failed(NodeId member) const override {
    return peers_[member.value].heartbeats != 1 && Heartbeat::has_failed(member);
  }
};
const RegisterMutant<NeedsTwoHeartbeats> needs_two_heartbeats("needs_two_heartbeats");

// A heartbeat needs a higher counter even after a restart. A restarted member stays failed until
// it has been up for as long as in its previous incarnation.
struct CounterRestarts final : Mutant<CounterRestarts, Heartbeat> {
  using Mutant::Mutant;
  bool is_fresh(const Beat& beat, const Peer& peer) const override {
    return Heartbeat::is_fresh(beat, peer) && beat.sequence > peer.latest.sequence;
  }
};
const RegisterMutant<CounterRestarts> counter_restarts("counter_restarts");

}  // namespace

}  // namespace ballast::detection::heartbeat
