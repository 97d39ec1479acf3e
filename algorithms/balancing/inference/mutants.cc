// Mutants of the inference server, which show that the conservation checks can fail.
#include "algorithms/balancing/inference/server.h"

namespace ballast::balancing {
namespace {

// A preempted request keeps its references, so its prompt can never be evicted.
struct PreemptionLeaksBlocks final : Mutant<PreemptionLeaksBlocks, InferenceServer> {
  using Mutant::Mutant;
  void discard(Job& job) override {
    job.hold.entries.clear();
    InferenceServer::discard(job);
  }
};
const RegisterMutant<PreemptionLeaksBlocks> preemption_leaks_blocks("preemption_leaks_blocks");

// A jump over several steps takes the blocks of only one.
struct JumpSkipsBlocks final : Mutant<JumpSkipsBlocks, InferenceServer> {
  using Mutant::Mutant;
  std::uint32_t growth(std::uint64_t) const override { return InferenceServer::growth(1); }
};
const RegisterMutant<JumpSkipsBlocks> jump_skips_blocks("jump_skips_blocks");

// A jump passes the last token of an answer by one step.
struct JumpTooFar final : Mutant<JumpTooFar, InferenceServer> {
  using Mutant::Mutant;
  std::uint64_t steps_to_next_end() const override {
    return decoding_.back().last_step + 1 - steps_;
  }
};
const RegisterMutant<JumpTooFar> jump_too_far("jump_too_far");

}  // namespace

}  // namespace ballast::balancing
