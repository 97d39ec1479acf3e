#include "sim/history/linearizability/open_steps.h"

#include "sim/base/sort.h"

namespace ballast::history {

UnknownSteps::UnknownSteps(const Object& object, const ByIndex<KindIndex, Position>& useful_until)
    : kinds_(object.kinds), active_(object.kinds) {
  for (const StepIndex step : object.steps.indexes()) {
    if (!object.steps[step].known()) kinds_[object.steps[step].kind].members.push_back(step);
  }
  for (const KindIndex kind : kinds_.indexes()) {
    kinds_[kind].useful_until = useful_until[kind];
    if (useful_until[kind].exists()) by_expiry_.push_back(kind);
  }
  sort_by(by_expiry_, [&](KindIndex kind) -> std::uint32_t { return useful_until[kind]; });
}

// The search may have gone back since the last call, so kinds may also come back to life.
void UnknownSteps::follow_expiries(Position position) {
  const auto has_expired = [&](KindIndex kind) { return kinds_[kind].useful_until < position; };
  for (; expired_ > 0 && !has_expired(by_expiry_[expired_ - 1]); --expired_) {
    if (is_called(by_expiry_[expired_ - 1])) active_.insert(by_expiry_[expired_ - 1]);
  }
  for (; expired_ < by_expiry_.size() && has_expired(by_expiry_[expired_]); ++expired_)
    active_.erase(by_expiry_[expired_]);
}

void UnknownSteps::use(KindIndex kind, Position position) {
  SIM_ASSERT(next_unused(kind, position).exists(),
             "an unknown operation takes effect at most once");
  used_ = sets_.with(used_, kind,
                     [&](KindIndex other) { return kinds_[other].useful_until < position; });
}

}  // namespace ballast::history
