// A server keeps totals, so that it can jump over steps. These checks compare the totals with the
// counts of the single requests.
#include "algorithms/balancing/inference/facts.h"
#include "sim/protocol/checking/checker.h"

namespace ballast::balancing {
namespace {

class TokensConserved final : public Checker {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<Generated, EngineAudited>(this); }

  void on(const Generated& f, const StatedFact& heard) {
    // The last token of an answer never passes through the model.
    const std::uint32_t needed = f.prompt + f.wanted - 1;
    if (f.generated != f.wanted) {
      raise(heard, "generated_tokens",
            Sentence("{} generated {} tokens for {}, whose answer has {}", heard.node, f.generated,
                     f.request, f.wanted));
    } else if (f.reused + f.computed - f.discarded != needed) {
      raise(heard, "computed_tokens",
            Sentence("{} reused {}, computed {} and discarded {} tokens for {}, which needs {}",
                     heard.node, f.reused, f.computed, f.discarded, f.request, needed));
    }
  }
  void on(const EngineAudited& f, const StatedFact& heard) {
    if (f.scheduled == f.credited) return;
    raise(heard, "scheduled_tokens",
          Sentence("the steps of {} have computed {} tokens, but its requests have received {}",
                   heard.node, f.scheduled, f.credited));
  }
};

class BlocksConserved final : public Checker {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<EngineAudited>(this); }

  void on(const EngineAudited& f, const StatedFact& heard) {
    if (std::uint64_t{f.empty} + f.cached + f.unshared != f.capacity) {
      raise(heard, "blocks",
            Sentence("{} has {} blocks, but counts {} empty, {} cached and {} private ones",
                     heard.node, f.capacity, f.empty, f.cached, f.unshared));
    } else if (f.references != f.holds) {
      raise(heard, "references",
            Sentence("the cache of {} counts {} references, but its requests hold {}", heard.node,
                     f.references, f.holds));
    }
  }
};

const RegisterCheck<TokensConserved> tokens_conserved_check({
    .name = "tokens_conserved",
    .summary = "An inference server reuses or computes each token of a request, and each token of "
               "a step belongs to one request.",
    .source = "Yu et al., Orca, OSDI 2022",
    .rank = 450,
});
const RegisterCheck<BlocksConserved> blocks_conserved_check({
    .name = "blocks_conserved",
    .summary = "Each block of a KV cache is empty, cached or private, and each reference to a "
               "block belongs to a request.",
    .source = "Kwon et al., PagedAttention, SOSP 2023",
    .rank = 460,
});

}  // namespace
}  // namespace ballast::balancing
