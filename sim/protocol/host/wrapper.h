// A Process that passes every call on to another. A subclass overrides the calls that it changes.
#pragma once

#include <utility>

#include "sim/base/clone_ptr.h"
#include "sim/protocol/host/process.h"

namespace ballast {

class ProcessWrapper : public Process {
 public:
  explicit ProcessWrapper(std::unique_ptr<Process> inner) : inner_(std::move(inner)) {}

  void attach(Pools& pools) override { inner_->attach(pools); }
  void start(StepContext& context) override { inner_->start(context); }
  void deliver(NodeId from, PayloadRef payload, StepContext& context) override {
    inner_->deliver(from, payload, context);
  }
  void fire(std::uint32_t timer, StepContext& context) override { inner_->fire(timer, context); }
  bool stop(StepContext& context) override { return inner_->stop(context); }
  void choose_version(std::string_view name) override { inner_->choose_version(name); }
  bool is_ready() const override { return inner_->is_ready(); }
  bool handles_write_errors() const override { return inner_->handles_write_errors(); }
  void write_failed(std::uint64_t records, StepContext& context) override {
    inner_->write_failed(records, context);
  }
  bool handles_connection_errors() const override { return inner_->handles_connection_errors(); }
  FailureCause overload(std::uint64_t queued) const override { return inner_->overload(queued); }
  void refuse(PayloadRef request, FailureCause cause, StepContext& context) override {
    inner_->refuse(request, cause, context);
  }
  bool awaits_answer(const RequestId& request) const override {
    return inner_->awaits_answer(request);
  }
  bool awaits_value(const RequestId& request) const override {
    return inner_->awaits_value(request);
  }
  std::optional<ReportedState> account() const override { return inner_->account(); }
  bool holds(const ReportedState& stated) const override { return inner_->holds(stated); }
  void reseed(std::uint64_t seed) override { inner_->reseed(seed); }
  void thaw() override { inner_->thaw(); }
  void crash(std::uint64_t durable) override { inner_->crash(durable); }
  std::string lose_power(Time monotonic, Stream& draws) override {
    return inner_->lose_power(monotonic, draws);
  }
  std::uint64_t journal_size() const override { return inner_->journal_size(); }
  void drop_before(std::uint64_t record) override { inner_->drop_before(record); }
  std::uint64_t first_record() const override { return inner_->first_record(); }
  std::uint64_t journal_bytes() const override { return inner_->journal_bytes(); }
  std::uint64_t bytes_held() const override { return inner_->bytes_held(); }
  bool mutate_record(std::uint64_t index, Stream& draws) override {
    return inner_->mutate_record(index, draws);
  }
  bool keeps_files() const override { return inner_->keeps_files(); }
  void damage_file(const FileDamage& damage) override { inner_->damage_file(damage); }
  bool remembers() const override { return inner_->remembers(); }
  void set_load(const Load& load) override { inner_->set_load(load); }
  NodeId named_server_of(const RequestId& request) const override {
    return inner_->named_server_of(request);
  }
  std::optional<std::uint32_t> degrade(const Degradation& degradation, Time monotonic) override {
    return inner_->degrade(degradation, monotonic);
  }
  std::optional<std::uint32_t> stall_thread(ThreadStall stall) override {
    return inner_->stall_thread(stall);
  }
  std::uint64_t bytes_exchanged() const override { return inner_->bytes_exchanged(); }
  const ProgramView* program() const override { return inner_->program(); }
  void add_to(ProgramReport& report) const override { inner_->add_to(report); }
  void see_flush(Duration took) override { inner_->see_flush(took); }
  std::string_view algorithm() const override { return inner_->algorithm(); }
  const void* algorithm_object() const override { return inner_->algorithm_object(); }
  std::uint32_t timer_count() const override { return inner_->timer_count(); }
  std::string_view timer_name(std::uint32_t timer) const override {
    return inner_->timer_name(timer);
  }
  std::uint64_t state_digest() const override { return inner_->state_digest(); }
  void write_state(JsonWriter& w) const override { inner_->write_state(w); }
  Standing standing(std::string_view term_field) const override {
    return inner_->standing(term_field);
  }
  std::vector<NodeMetric> metrics(std::span<const NodeId> members) const override {
    return inner_->metrics(members);
  }
  std::uint64_t queue_length(std::span<const NodeId> members) const override {
    return inner_->queue_length(members);
  }
  std::optional<Ratio> busy_share() const override { return inner_->busy_share(); }
  std::uint64_t priming_steps() const override { return inner_->priming_steps(); }
  void add_state_to(NormalisedState& shape) const override { inner_->add_state_to(shape); }
  std::string_view write_kind(std::uint64_t index) const override {
    return inner_->write_kind(index);
  }
  std::string_view written_file(std::uint64_t index) const override {
    return inner_->written_file(index);
  }
  std::string_view record_name(std::uint64_t index) const override {
    return inner_->record_name(index);
  }
  void write_record(std::uint64_t index, JsonWriter& w) const override {
    inner_->write_record(index, w);
  }

 protected:
  ClonePtr<Process> inner_;
};

}  // namespace ballast
