#include "sim/protocol/sidecar.h"

#include <utility>
#include <vector>

#include "sim/base/clone_ptr.h"
#include "sim/protocol/agent.h"

namespace ballast {
namespace {

// The detector's timers are numbered after those of the main process.
class WithSidecar final : public ProcessWrapper {
 public:
  WithSidecar(std::unique_ptr<Process> main, std::unique_ptr<Process> detector,
              std::uint32_t servers)
      : ProcessWrapper(std::move(main)),
        detector_(std::move(detector)),
        first_timer_(main_->timer_count()) {
    for (std::uint32_t node = 1; node <= servers; ++node) members_.push_back({node});
  }

  std::unique_ptr<Process> clone() const override {
    return std::unique_ptr<Process>(new WithSidecar(*this));
  }
  void attach(Pools& pools) override {
    main_->attach(pools);
    detector_->attach(pools);
  }

  void start(StepContext& context) override {
    step_detector(context, [&](StepContext& own) { detector_->start(own); });
    if (context.effects->broken_rule.empty()) main_->start(with_verdicts(context));
  }
  void deliver(NodeId from, PayloadRef payload, StepContext& context) override {
    if (!detector_->owns(payload)) return main_->deliver(from, payload, with_verdicts(context));
    step_detector(context, [&](StepContext& own) { detector_->deliver(from, payload, own); });
  }
  void fire(std::uint32_t timer, StepContext& context) override {
    if (timer < first_timer_) return main_->fire(timer, with_verdicts(context));
    step_detector(context, [&](StepContext& own) { detector_->fire(timer - first_timer_, own); });
  }
  void crash(std::uint64_t durable) override {
    main_->crash(durable);
    detector_->crash(0);
  }

  std::uint32_t timer_count() const override { return first_timer_ + detector_->timer_count(); }
  std::string_view timer_name(std::uint32_t timer) const override {
    return timer < first_timer_ ? main_->timer_name(timer)
                                : detector_->timer_name(timer - first_timer_);
  }

 private:
  StepContext& with_verdicts(StepContext& context) const {
    context.detector = detector_.get();
    return context;
  }

  // REQUIRES that the step has no effects yet.
  template <class Handler>
  void step_detector(StepContext context, Handler handler) {
    context.members = members_;
    handler(context);
    Effects& effects = *context.effects;
    if (effects.records > 0) effects.broken_rule = "a failure_detector writes no records";
    for (TimerChange& change : effects.timers) change.timer += first_timer_;
    effects.reached = 0;
    // The detector does not wait for the flushes of the main process.
    for (const Fact& fact : effects.facts) append(effects.facts_ahead, fact);
    for (const Outgoing& each : effects.sends) append(effects.ahead, each.to, each.payload);
    effects.facts.clear();
    effects.sends.clear();
  }

  ClonePtr<Process> detector_;
  std::uint32_t first_timer_;
  std::vector<NodeId> members_;
};

}  // namespace

bool StepContext::suspects(NodeId node) const {
  return detector != nullptr && detector->suspects(node);
}

std::unique_ptr<Process> with_sidecar(std::unique_ptr<Process> main,
                                      std::unique_ptr<Process> detector, std::uint32_t servers) {
  return std::unique_ptr<Process>(new WithSidecar(std::move(main), std::move(detector), servers));
}

}  // namespace ballast
