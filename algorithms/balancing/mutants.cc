// Mutants of the balancer: each class breaks one rule (sim/protocol/mutant.h). bugs.json names the
// sources.
#include <map>

#include "algorithms/balancing/balancer.h"
#include "sim/protocol/mutant.h"

namespace ballast {
namespace balancing {
namespace {

// The balancer forgets the requests of an endpoint that is down. Their clients get no answer.
struct CrashedRequestsVanish final : Mutant<CrashedRequestsVanish, Balancer> {
  using Mutant::Mutant;
  void on_attempt_lost(PendingRequest& pending, Step<Balancer>& step) override {
    if (!has_outstanding_attempt(pending)) release_request(pending, step);
  }
};
const RegisterMutant<CrashedRequestsVanish> crashed_requests_vanish("crashed_requests_vanish");

// A completed request counts as load for ever. "Least loaded" then means "least often picked", and
// a slow endpoint gets as many requests as a fast one.
struct NeverCountsCompletions final : Mutant<NeverCountsCompletions, Balancer> {
  using Mutant::Mutant;
  void finish_attempt(Attempt& attempt, AttemptEnd result, Step<Balancer>& step) override {
    if (result == AttemptEnd::succeeded) return hang_up(attempt, step);
    Balancer::finish_attempt(attempt, result, step);
  }
};
const RegisterMutant<NeverCountsCompletions> never_counts_completions("never_counts_completions");

// A request counts as load only while its answer is streamed. A server that is stuck in prompts
// looks idle, and so does every endpoint that answers with a single message.
struct LoadCountedOnAnswer final : Mutant<LoadCountedOnAnswer, Balancer> {
  using Mutant::Mutant;
  std::uint32_t ask_policy(const Pick& pick) override {
    std::vector<Candidate> seen = candidates_;
    for (Candidate& candidate : seen) candidate.active = 0;
    for (std::size_t i = 0; i < pending_.size(); ++i) {
      each_attempt(pending_[i], [&](const Attempt& attempt) {
        const Member& member = members_[attempt.endpoint];
        if (attempt.is_outstanding() && attempt.has_first_token && member.up)
          ++seen[member.candidate_index].active;
      });
    }
    return Balancer::ask_policy(Pick(pick, Candidates(seen)));
  }
};
const RegisterMutant<LoadCountedOnAnswer> load_counted_on_answer("load_counted_on_answer");

// After its first ejection an endpoint needs twice as many failures to be ejected again.
struct LaterEjectionsAreLate final : Mutant<LaterEjectionsAreLate, Balancer> {
  using Mutant::Mutant;
  void finish_attempt(Attempt& attempt, AttemptEnd result, Step<Balancer>& step) override {
    const std::uint32_t endpoint = attempt.endpoint;
    const bool ignored = result != AttemptEnd::succeeded &&
                         failures_since_ejection_.contains(endpoint) &&
                         ++failures_since_ejection_[endpoint] % 2 == 1;
    Balancer::finish_attempt(attempt, ignored ? AttemptEnd::cancelled : result, step);
    if (health_.is_ejected(endpoint)) failures_since_ejection_[endpoint] = 0;
  }
  // Only endpoints that have been ejected have an entry.
  std::map<std::uint32_t, std::uint32_t> failures_since_ejection_;
};
const RegisterMutant<LaterEjectionsAreLate> later_ejections_are_late("later_ejections_are_late");

}  // namespace
}  // namespace balancing

}  // namespace ballast
