#include "sim/protocol/host/sidecar.h"

#include <utility>

#include "sim/base/clone_ptr.h"

namespace ballast {
namespace {

// The sidecar's timers are numbered after those of the main process.
class WithSidecar final : public Process {
 public:
  WithSidecar(std::unique_ptr<Process> main, std::unique_ptr<Process> sidecar,
              std::shared_ptr<const std::vector<NodeId>> servers)
      : main_(std::move(main)),
        sidecar_(std::move(sidecar)),
        first_timer_(main_->timer_count()),
        detects_(sidecar_->detects()),
        servers_(std::move(servers)) {}

  std::unique_ptr<Process> clone() const override { return std::make_unique<WithSidecar>(*this); }
  void attach(Pools& pools) override {
    main_->attach(pools);
    sidecar_->attach(pools);
  }

  void start(StepContext& context) override {
    step_sidecar(context, [&](StepContext& own) { sidecar_->start(own); });
    if (context.effects->broken_rule.empty())
      step_main(context, {}, [&] { main_->start(context); });
  }
  void deliver(NodeId from, PayloadRef payload, StepContext& context) override {
    if (sidecar_->owns(payload, *context.pools)) {
      step_sidecar(context, [&](StepContext& own) { sidecar_->deliver(from, payload, own); });
    } else {
      step_main(context, payload, [&] { main_->deliver(from, payload, context); });
    }
  }
  void fire(std::uint32_t timer, StepContext& context) override {
    if (timer < first_timer_) return step_main(context, {}, [&] { main_->fire(timer, context); });
    step_sidecar(context, [&](StepContext& own) { sidecar_->fire(timer - first_timer_, own); });
  }
  bool handles_connection_errors() const override { return main_->handles_connection_errors(); }
  bool handles_write_errors() const override { return main_->handles_write_errors(); }
  void write_failed(std::uint64_t records, StepContext& context) override {
    if (detects_) context.detector = sidecar_.get();
    main_->write_failed(records, context);
  }
  bool is_overloaded(std::uint64_t queued) const override { return main_->is_overloaded(queued); }
  void refuse(PayloadRef request, StepContext& context) override {
    step_main(context, request, [&] { main_->refuse(request, context); });
  }
  std::optional<std::uint32_t> stall_thread(ThreadStall stall) override {
    return main_->stall_thread(stall);
  }
  std::uint64_t bytes_exchanged() const override { return main_->bytes_exchanged(); }
  bool log_waits(NodeId self) const override { return main_->log_waits(self); }
  std::string lose_power(Time monotonic, Stream& draws) override {
    return main_->lose_power(monotonic, draws);
  }
  void crash(std::uint64_t durable) override {
    main_->crash(durable);
    sidecar_->crash(0);
  }
  std::uint32_t timer_count() const override { return first_timer_ + sidecar_->timer_count(); }
  std::string_view timer_name(std::uint32_t timer) const override {
    return timer < first_timer_ ? main_->timer_name(timer)
                                : sidecar_->timer_name(timer - first_timer_);
  }

  void reseed(std::uint64_t seed) override { main_->reseed(seed); }
  std::uint64_t journal_size() const override { return main_->journal_size(); }
  void drop_before(std::uint64_t record) override { main_->drop_before(record); }
  std::uint64_t first_record() const override { return main_->first_record(); }
  std::uint64_t journal_bytes() const override { return main_->journal_bytes(); }
  std::uint64_t bytes_held() const override { return main_->bytes_held() + sidecar_->bytes_held(); }
  bool mutate_record(std::uint64_t index, Stream& draws) override {
    return main_->mutate_record(index, draws);
  }
  void overwrite_record(std::uint64_t onto, std::uint64_t from) override {
    main_->overwrite_record(onto, from);
  }
  bool remembers() const override { return main_->remembers(); }
  std::string_view algorithm() const override { return main_->algorithm(); }
  std::optional<ReportedState> account() const override { return main_->account(); }
  bool holds(const ReportedState& stated) const override { return main_->holds(stated); }
  std::uint64_t state_digest() const override { return main_->state_digest(); }
  Standing standing(std::string_view term_field) const override {
    return main_->standing(term_field);
  }
  void write_state(JsonWriter& w) const override { main_->write_state(w); }
  std::vector<NodeMetric> metrics(std::span<const NodeId> members) const override {
    return main_->metrics(members);
  }
  void see_flush(Duration took) override {
    main_->see_flush(took);
    sidecar_->see_flush(took);
  }
  void add_state_to(NormalisedState& shape) const override { main_->add_state_to(shape); }
  std::string_view record_name(std::uint64_t index) const override {
    return main_->record_name(index);
  }
  void write_record(std::uint64_t index, JsonWriter& w) const override {
    main_->write_record(index, w);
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
    context.main = main_.get();
    handler(context);
    if (effects.records > 0) effects.broken_rule = "a sidecar writes no records";
    for (std::size_t i = earlier_timers; i < effects.timers.size(); ++i) {
      effects.timers[i].timer += first_timer_;
    }
    effects.reached = 0;
    for (const Fact& fact : effects.facts) append(effects.facts_ahead, fact);
    for (const Outgoing& each : effects.sends) append(effects.ahead, each.to, each.payload);
    effects.facts.clear();
    effects.sends.clear();
  }

  ClonePtr<Process> main_;
  ClonePtr<Process> sidecar_;
  std::uint32_t first_timer_;
  bool detects_;
  std::shared_ptr<const std::vector<NodeId>> servers_;
};

}  // namespace

bool StepContext::suspects(NodeId node) const {
  return detector != nullptr && detector->suspects(node);
}

std::string StepContext::main_state() const {
  ensure(main != nullptr, "only a sidecar asks for the state of its main process");
  std::string state;
  JsonWriter w(state);
  main->write_state(w.begin_object());
  w.end_object();
  return state;
}

std::vector<NodeMetric> StepContext::main_metrics() const {
  ensure(main != nullptr, "only a sidecar asks for the metrics of its main process");
  return main->metrics(main_members);
}

std::unique_ptr<Process> with_sidecar(std::unique_ptr<Process> main,
                                      std::unique_ptr<Process> sidecar,
                                      std::shared_ptr<const std::vector<NodeId>> servers) {
  return std::make_unique<WithSidecar>(std::move(main), std::move(sidecar), std::move(servers));
}

}  // namespace ballast
