// Says how many commands took the fast path.
#include "algorithms/consensus/epaxos/by_instance.h"
#include "algorithms/consensus/epaxos/facts.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/protocol/checking/meter.h"

namespace ballast::epaxos {
namespace {

// An instance took the fast path if it was committed before any replica had accepted it.
class PathNarrator final : public Narrator {
 public:
  void subscribe(Subscriptions& to) override {
    to.subscribe<InstanceAccepted, InstanceCommitted>(this);
  }
  void on(const InstanceAccepted& accepted, const StatedFact&) {
    is_committed_.try_emplace(accepted.instance, false);
  }
  void on(const InstanceCommitted& committed, const StatedFact&) {
    const auto [place, is_new] = is_committed_.try_emplace(committed.instance, false);
    fast_ += is_new;
    commits_ += !std::exchange(*place, true);
  }

  void tell(Findings& findings, Time) const override {
    if (commits_ == 0) return;
    findings
        .add("fast_path_share", {"{} of {} committed on the fast path, in one round trip",
                                 share_text(fast_, commits_), counted(commits_, "instance")})
        .with("fast", fast_)
        .with("commits", commits_);
  }

 private:
  ByInstance<bool> is_committed_;
  std::uint64_t fast_ = 0;
  std::uint64_t commits_ = 0;
};
const RegisterNarrator<PathNarrator> path_narrator("fast_path", {"epaxos"});

}  // namespace
}  // namespace ballast::epaxos
