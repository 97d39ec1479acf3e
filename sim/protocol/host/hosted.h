// Binds an algorithm to the type-free Process that the kernel runs.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "sim/base/corrupt.h"
#include "sim/base/paged_list.h"
#include "sim/protocol/host/contract.h"
#include "sim/protocol/host/process.h"
#include "sim/protocol/mutant.h"

namespace ballast {

template <Protocol P>
class Hosted final : public Process {
 public:
  explicit Hosted(typename P::Config config) : config_(std::move(config)), node_(config_) {}

  std::unique_ptr<Process> clone() const override {
    return std::unique_ptr<Process>(new Hosted(*this));
  }
  void attach(Pools& pools) override { message_type_ = pools.index_of<typename P::Message>(); }

  void start(StepContext& context) override {
    guarded(context, no_exception::on_start, [&]([[maybe_unused]] Step<P>& step) {
      for (std::size_t i = 0; i < journal_.size(); ++i) node_->on_recover(journal_[i]);
      if constexpr (HasOnStart<P>) node_->on_start(step);
    });
  }

  void deliver(NodeId from, PayloadRef payload, StepContext& context) override {
    if constexpr (requires { &P::on_answer; }) {
      if (payload.type == Pools::answer_type) {
        context.path = context.pools->answers().path(payload.slot);
        guarded(context, no_exception::on_answer, [&](Step<P>& step) {
          node_->on_answer(from, context.pools->answers()[payload.slot], step);
        });
        return;
      }
    }
    if constexpr (HasOnConnectionError<P>) {
      if (const auto* error = context.pools->connection_error(payload)) {
        guarded(context, no_exception::on_connection_error,
                [&](Step<P>& step) { node_->on_connection_error(*error, step); });
        return;
      }
    }
    const StepRule& rule =
        payload.type == Pools::request_type ? no_exception::on_request : no_exception::on_message;
    guarded(context, rule, [&](Step<P>& step) {
      if (payload.type == message_type_) {
        node_->on_message(
            from, context.pools->typed<typename P::Message>(message_type_)[payload.slot], step);
      } else if (payload.type == Pools::request_type) {
        context.path = context.pools->requests().path(payload.slot);
        if constexpr (HasOnRequest<P>)
          node_->on_request(context.pools->requests()[payload.slot], step);
      } else {
        enforce(false, {"foreign_message",
                        "a node is only sent messages of its own algorithm, and requests"});
      }
    });
  }

  void fire(std::uint32_t timer, StepContext& context) override {
    guarded(context, no_exception::on_timer,
            [&](Step<P>& step) { node_->on_timer(static_cast<typename P::Timer>(timer), step); });
  }

  bool stop([[maybe_unused]] StepContext& context) override {
    if constexpr (HasOnStop<P>)
      guarded(context, no_exception::on_stop, [&](Step<P>& step) { node_->on_stop(step); });
    return HasOnStop<P>;
  }

  std::optional<std::uint32_t> degrade([[maybe_unused]] const Degradation& degradation,
                                       [[maybe_unused]] Time monotonic) override {
    if constexpr (requires { &P::on_degradation; }) {
      if (const auto timer = node_->on_degradation(degradation, monotonic))
        return static_cast<std::uint32_t>(*timer);
    }
    return std::nullopt;
  }

  bool handles_connection_errors() const override {
    if constexpr (requires { &P::wants_connection_errors; })
      return node_->wants_connection_errors();
    return HasOnConnectionError<P>;
  }
  bool handles_write_errors() const override { return HasOnWriteError<P>; }
  void write_failed([[maybe_unused]] std::uint64_t records,
                    [[maybe_unused]] StepContext& context) override {
    if constexpr (HasOnWriteError<P>) {
      const std::size_t kept = journal_.size() - records;
      const std::vector<typename P::Record> lost = journal_.slice(kept, journal_.size());
      journal_.truncate(kept);
      guarded(context, no_exception::on_write_error,
              [&](Step<P>& step) { node_->on_write_error(lost, step); });
    }
  }

  void crash(std::uint64_t durable) override {
    dropped_ = std::min(dropped_, durable);
    journal_.truncate(durable - dropped_);
    node_ = NodeOf<P>(config_);
  }
  std::uint64_t journal_size() const override { return dropped_ + journal_.size(); }
  void drop_before(std::uint64_t record) override {
    journal_.drop_front(record - dropped_);
    dropped_ = record;
  }
  std::uint64_t first_record() const override { return dropped_; }
  std::uint64_t journal_bytes() const override {
    Fingerprint content;
    for (std::size_t i = 0; i < journal_.size(); ++i) fold(content, journal_[i]);
    return content.words() * 8;
  }
  std::uint64_t bytes_held() const override {
    if constexpr (requires { node_->bytes_held(); }) return node_->bytes_held();
    return 0;
  }
  bool mutate_record(std::uint64_t index, Stream& draws) override {
    return corrupt_record(journal_.edit(index - dropped_), draws);
  }

  FailureCause overload([[maybe_unused]] std::uint64_t queued) const override {
    if constexpr (requires { &P::is_overloaded; }) {
      if (!node_->is_overloaded(queued)) return {};
      if constexpr (requires { P::Config::admission_option; }) {
        static const FailureCause named(FailureReason::limit, P::Config::admission_option);
        return named;
      }
      return FailureCause::of(FailureReason::limit);
    }
    return {};
  }

  bool remembers() const override {
    if constexpr (requires { node_->remembers(); }) return node_->remembers();
    return true;
  }

  bool owns(PayloadRef payload, [[maybe_unused]] Pools& pools) const override {
    if (payload.type != message_type_) return false;
    if constexpr (requires { &P::handles; }) {
      return P::handles(pools.typed<typename P::Message>(message_type_)[payload.slot]);
    }
    return true;
  }
  void see([[maybe_unused]] const MainStep& main) override {
    if constexpr (HasOnMainStep<P>) node_->on_main_step(main);
  }
  void see_flush([[maybe_unused]] Duration took) override {
    if constexpr (HasOnMainFlush<P>) node_->on_main_flush(took);
  }
  bool detects() const override { return DetectsFailures<P>; }
  bool suspects([[maybe_unused]] NodeId node) const override {
    if constexpr (requires { node_->has_declared_failed(node); }) {
      return node_->has_declared_failed(node);
    }
    return false;
  }

  std::optional<ReportedState> account() const override {
    if constexpr (requires { node_->account(); }) return node_->account();
    return std::nullopt;
  }
  bool holds([[maybe_unused]] const ReportedState& stated) const override {
    if constexpr (requires { node_->account(); }) return node_->account() == stated;
    return false;
  }

  std::string_view algorithm() const override { return P::name; }
  std::uint32_t timer_count() const override {
    return static_cast<std::uint32_t>(enumerators(typename P::Timer{}).size());
  }
  std::string_view timer_name(std::uint32_t timer) const override {
    static constexpr auto names = enumerators(typename P::Timer{});
    return std::span<const std::string_view>(names)[timer];
  }
  std::uint64_t state_digest() const override { return digest(node_->state()); }
  void write_state(JsonWriter& w) const override { write_members(w, node_->state()); }
  Standing standing(std::string_view term_field) const override {
    return Standing::of(node_->state(), term_field);
  }
  std::vector<NodeMetric> metrics([[maybe_unused]] std::span<const NodeId> members) const override {
    if constexpr (!std::empty(P::metric_names)) return node_->metrics(members);
    return {};
  }
  std::uint64_t queue_length([[maybe_unused]] std::span<const NodeId> members) const override {
    if constexpr (requires { node_->queue_length(); }) {
      return node_->queue_length();
    } else {
      std::uint64_t length = 0;
      for (const NodeMetric& each : metrics(members))
        length += each.name == queued_requests ? each.value : 0;
      return length;
    }
  }
  std::optional<Ratio> busy_share() const override {
    if constexpr (requires { node_->busy_share(); }) return node_->busy_share();
    return std::nullopt;
  }
  std::uint64_t priming_steps() const override {
    if constexpr (requires { node_->priming_steps(); }) return node_->priming_steps();
    return 0;
  }
  void add_state_to(NormalisedState& shape) const override { shape.add(node_->state()); }
  std::string_view record_name(std::uint64_t index) const override {
    return name_of(journal_[index - dropped_]);
  }
  void write_record(std::uint64_t index, JsonWriter& w) const override {
    write_members(w, journal_[index - dropped_]);
  }

  const P& node() const { return *node_; }
  const void* algorithm_object() const override { return &node(); }

 private:
  // A failed ensure() and every other exception end here: they become data, and the run a
  // violation.
  template <class Handler>
  void guarded(StepContext& context, const StepRule& throws_nothing, Handler&& handler) {
    Step<P> step(context, message_type_, journal_.tail());
    try {
      handler(step);
    } catch (...) {
      context.record_exception(throws_nothing);
    }
  }

  typename P::Config config_;
  NodeOf<P> node_;
  PagedList<typename P::Record> journal_;  // from record number dropped_ on
  std::uint64_t dropped_ = 0;
  std::uint32_t message_type_ = 0;
};

template <Protocol P>
std::unique_ptr<Process> make_process(typename P::Config config = {}) {
  return std::unique_ptr<Process>(new Hosted<P>(std::move(config)));
}

// For AlgorithmConfig::sidecar(); see sidecar.h.
template <class P>
std::unique_ptr<Process> make_sidecar(typename P::Config config) {
  if constexpr (meets_contract<P, /*IsSidecar=*/true>()) return make_process<P>(std::move(config));
  return nullptr;
}

}  // namespace ballast
