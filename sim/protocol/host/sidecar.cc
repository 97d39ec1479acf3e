#include "sim/protocol/host/sidecar.h"

#include <utility>

#include "sim/protocol/host/wrapper.h"

namespace ballast {
namespace {

// The sidecar's timers are numbered after those of the main process.
class WithSidecar final : public ProcessWrapper {
 public:
  WithSidecar(std::unique_ptr<Process> main, std::unique_ptr<Process> sidecar,
              std::shared_ptr<const std::vector<NodeId>> servers)
      : ProcessWrapper(std::move(main)),
        sidecar_(std::move(sidecar)),
        first_timer_(inner_->timer_count()),
        detects_(sidecar_->detects()),
        servers_(std::move(servers)) {}

  std::unique_ptr<Process> clone() const override { return std::make_unique<WithSidecar>(*this); }
  void attach(Pools& pools) override {
    inner_->attach(pools);
    sidecar_->attach(pools);
  }

  void start(StepContext& context) override {
    step_sidecar(context, [&](StepContext& own) { sidecar_->start(own); });
    if (!context.effects->broken_rule) step_main(context, {}, [&] { inner_->start(context); });
  }
  void deliver(NodeId from, PayloadRef payload, StepContext& context) override {
    if (sidecar_->owns(payload, *context.pools)) {
      step_sidecar(context, [&](StepContext& own) { sidecar_->deliver(from, payload, own); });
    } else {
      step_main(context, payload, [&] { inner_->deliver(from, payload, context); });
    }
  }
  void fire(std::uint32_t timer, StepContext& context) override {
    if (timer < first_timer_) return step_main(context, {}, [&] { inner_->fire(timer, context); });
    step_sidecar(context, [&](StepContext& own) { sidecar_->fire(timer - first_timer_, own); });
  }
  bool stop(StepContext& context) override {
    bool has_handler = false;
    step_main(context, {}, [&] { has_handler = inner_->stop(context); });
    return has_handler;
  }
  void write_failed(std::uint64_t records, StepContext& context) override {
    if (detects_) context.detector = sidecar_.get();
    inner_->write_failed(records, context);
  }
  void refuse(PayloadRef request, FailureCause cause, StepContext& context) override {
    step_main(context, request, [&] { inner_->refuse(request, cause, context); });
  }
  void thaw() override {
    inner_->thaw();
    sidecar_->thaw();
  }
  void crash(std::uint64_t durable) override {
    inner_->crash(durable);
    sidecar_->crash(0);
  }
  std::uint32_t timer_count() const override { return first_timer_ + sidecar_->timer_count(); }
  std::string_view timer_name(std::uint32_t timer) const override {
    return timer < first_timer_ ? inner_->timer_name(timer)
                                : sidecar_->timer_name(timer - first_timer_);
  }
  std::uint64_t bytes_held() const override {
    return inner_->bytes_held() + sidecar_->bytes_held();
  }
  void add_to(ProgramReport& report) const override {
    inner_->add_to(report);
    sidecar_->add_to(report);
  }
  // The program of a real server's client is a sidecar.
  const ProgramView* program() const override {
    return inner_->program() != nullptr ? inner_->program() : sidecar_->program();
  }
  void see_flush(Duration took) override {
    inner_->see_flush(took);
    sidecar_->see_flush(took);
  }

 private:
  template <class Handler>
  void step_main(StepContext& context, std::optional<PayloadRef> received, Handler handler) {
    if (detects_) context.detector = sidecar_.get();
    handler();
    sidecar_->see({received, *context.effects, *context.pools, context.monotonic});
  }

  // REQUIRES that no main process has run in this step.
  template <class Handler>
  void step_sidecar(StepContext context, Handler handler) {
    Effects& effects = *context.effects;
    const std::size_t earlier_timers = effects.timers.size();
    context.main_members = std::exchange(context.members, *servers_);
    context.main = inner_.get();
    handler(context);
    if (effects.records > 0)
      effects.broken_rule = {.rule = {"sidecar_wrote", "a sidecar writes no records"}};
    for (std::size_t i = earlier_timers; i < effects.timers.size(); ++i) {
      effects.timers[i].timer += first_timer_;
    }
    effects.reached = 0;
    for (const Fact& fact : effects.facts) append(effects.facts_ahead, fact);
    for (const Outgoing& each : effects.sends) append(effects.ahead, each.to, each.payload);
    effects.facts.clear();
    effects.sends.clear();
  }

  ClonePtr<Process> sidecar_;
  std::uint32_t first_timer_;
  bool detects_;
  std::shared_ptr<const std::vector<NodeId>> servers_;
};

}  // namespace

bool StepContext::suspects(NodeId node) const {
  return detector != nullptr && detector->suspects(node);
}

std::optional<bool> StepContext::main_leads() const {
  enforce(main != nullptr,
          {"not_a_sidecar", "only a sidecar asks for the role of its main process"});
  return main->standing({}).leads;
}

std::string StepContext::main_state() const {
  enforce(main != nullptr,
          {"not_a_sidecar", "only a sidecar asks for the state of its main process"});
  std::string state;
  JsonWriter w(state);
  main->write_state(w.begin_object());
  w.end_object();
  return state;
}

std::vector<NodeMetric> StepContext::main_metrics() const {
  enforce(main != nullptr,
          {"not_a_sidecar", "only a sidecar asks for the metrics of its main process"});
  return main->metrics(main_members);
}

std::unique_ptr<Process> with_sidecar(std::unique_ptr<Process> main,
                                      std::unique_ptr<Process> sidecar,
                                      std::shared_ptr<const std::vector<NodeId>> servers) {
  return std::make_unique<WithSidecar>(std::move(main), std::move(sidecar), std::move(servers));
}

}  // namespace ballast
