// The promise of a Maelstrom workload; see scenarios/guide/how-to/nodes.md.
#include <set>

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/extensions/programs/maelstrom/body.h"
#include "sim/extensions/programs/maelstrom/harness.h"
#include "sim/extensions/programs/maelstrom/judge.h"
#include "sim/run/liveness/core.h"
#include "sim/run/run_check.h"

namespace ballast {
namespace {

class MaelstromCheck final : public RunCheck, public RunListener {
 public:
  MaelstromCheck(const RunView& run, const maelstrom::Options& options)
      : RunCheck(maelstrom::property, run),
        options_(options),
        servers_(run.scenario.server_count()) {}

  void line(const HistoryLine& line) override {
    const ClientOperation& op = *line.operation;
    const maelstrom::Call& call = *maelstrom::find_call(run_.world, op.request);
    sends_ += line.invocation && op.operation == Operation::enqueue;
    if (line.invocation) return calls_.push_back({call, op});
    calls_[op.number].operation = op;
    calls_[op.number].reply = call.reply;
    calls_[op.number].elements = call.elements;
    succeeded_ += op.succeeded();
    updates_ +=
        op.succeeded() && (op.operation == Operation::add || op.operation == Operation::enqueue);
  }

  // Heals everything, lets the nodes settle, and reads from each of them.
  void extend(RunExtension& extension) override {
    if (!is_eventual(options_.workload)) return;
    World& world = extension.take_over();
    std::vector<NodeId> all;
    for (NodeId node{1}; node.value <= world.node_count(); ++node.value) all.push_back(node);
    heal(all, servers_, true, world);
    for (std::size_t i = servers_; i < all.size(); ++i) maelstrom::stop_client(world, all[i]);
    wait(saturating_add(backlog_delivered_at(all, world), options_.settle), extension);

    std::set<std::uint64_t> keys;
    for (const maelstrom::Call& call : calls_) keys.insert(has_logs() ? call.command.key : 0);
    reading_ = read_all_ = true;
    for (std::size_t i = 0; i < servers_; ++i) {
      for (const std::uint64_t key : keys) {
        if (read_to_end(all[i], key, extension)) continue;
        read_all_ = false;
        if (!stopped_)
          cannot_judge(
              Note("final_read_unanswered", to_text(all[i]) + " did not answer its final read")
                  .with("node", to_text(all[i])));
        break;
      }
    }
  }

  void finish() override {
    if (succeeded_ == 0) return;
    const auto [call, sentence, code] = judge_calls(options_, calls_, read_all_);
    if (call != nullptr) {
      report_.violations.push_back({std::string(maelstrom::property),
                                    sentence,
                                    run_.world.last_event(),
                                    std::min(call->operation.returned, run_.world.now()),
                                    call->id.client,
                                    {},
                                    code});
    } else if (!sentence.empty()) {
      cannot_judge({"consistency_undecided", sentence.text()});
    } else if (is_eventual(options_.workload) && run_.status.is_cut_short) {
      cut_short();
    } else if (is_eventual(options_.workload) && (updates_ == 0 || !reading_)) {
      starve(reading_ ? Note("no_update_succeeded", "no update succeeded")
                      : Note("no_final_reads", "the run ended without final reads"));
    }
  }

  void sum_up() override {
    if (options_.workload != maelstrom::WorkloadKind::lin_kv) tally(succeeded_);
    if (!calls_.empty()) measure();
    if (options_.first_id == 0 && !run_.observer.violations().empty()) {
      report_.notes.push_back(
          {"node_numbers_differ", "Ballast counts the nodes from n1, so its n1 is Maelstrom's n0"});
    }
  }

 private:
  void measure() {
    const auto& [per_operation, median, longest] = maelstrom::metrics;
    std::uint64_t messages = run_.world.counters().sent;
    for (const maelstrom::Call& call : calls_)
      messages -= std::min<std::uint64_t>(messages, call.reply.is(Value::Kind::null) ? 1 : 2);
    MetricValues& values = report_.metrics;
    values.set(per_operation, messages, calls_.size());
    const std::uint64_t tenths = (messages * 10 + calls_.size() / 2) / calls_.size();
    std::string finding =
        formatted("the servers exchanged {}.{} messages per operation", tenths / 10, tenths % 10);
    const auto stable =
        reads_sets(options_.workload) ? stable_latencies(calls_) : std::vector<Duration>();
    if (!stable.empty()) {
      values.set(median, stable[stable.size() / 2]);
      values.set(longest, stable.back());
      finding += formatted("; the stable latency has a median of {} and a maximum of {}",
                           rounded(stable[stable.size() / 2]), rounded(stable.back()));
    }
    if (run_.is_recorded()) report_.findings.push_back({"message_cost", finding});
  }

  bool has_logs() const { return options_.workload == maelstrom::WorkloadKind::kafka; }

  // Executes events until `end`, or until the call with this number has returned.
  void wait(Time end, RunExtension& extension, std::size_t call = SIZE_MAX) {
    while (!stopped_ && (call >= calls_.size() || calls_[call].operation.returned == Time::max())) {
      const RunExtension::Result result = extension.step(end);
      if (result == RunExtension::Result::idle) return extension.take_over().advance(end);
      stopped_ = result == RunExtension::Result::stopped;
    }
  }

  // Reads once, or polls a log until nothing new comes. Returns whether that succeeded.
  bool read_to_end(NodeId server, std::uint64_t key, RunExtension& extension) {
    constexpr int max_failures = 10;  // in a row: the scenario's own message loss goes on
    std::int64_t offset = 0;
    // A log has no more messages than there were sends, unless the node invents some.
    std::size_t polls_left = sends_;
    for (int failures = 0; failures < max_failures && !stopped_;) {
      const std::size_t number = calls_.size();
      const Time end = saturating_add(run_.world.now(), run_.scenario.workload->timeout);
      maelstrom::begin_final_read(extension.take_over(), {servers_ + 1}, server, key, offset);
      wait(end, extension, number);
      if (number == calls_.size() || !calls_[number].operation.succeeded()) {
        wait(end, extension);
        ++failures;
        continue;
      }
      const std::vector<Value>& polled = result_of(options_.workload, calls_[number]).children;
      if (!has_logs() || polled.empty() || polls_left-- == 0) return true;
      const std::int64_t last = *maelstrom::integer_of(polled.back().children[0]);
      if (last < offset) return true;
      offset = last + 1;
      failures = 0;
    }
    return false;
  }

  const maelstrom::Options options_;
  const std::uint32_t servers_;
  std::vector<maelstrom::RecordedCall> calls_;  // by the number of the operation
  std::uint64_t succeeded_ = 0;
  std::uint64_t sends_ = 0;
  std::uint64_t updates_ = 0;  // that succeeded
  bool reading_ = false;       // the final reads have begun
  bool read_all_ = false;
  bool stopped_ = false;  // by a violation or a budget
};

std::unique_ptr<RunCheck> make_maelstrom_check(const RunView& run) {
  const auto options = maelstrom::options_of(run.scenario.groups.front().config);
  return std::unique_ptr<RunCheck>(options ? new MaelstromCheck(run, *options) : nullptr);
}

// This check comes last, because it stops the clients.
const RegisterRunCheck workload_check({maelstrom::property, maelstrom::property_summary, 100,
                                       &make_maelstrom_check});

}  // namespace

}  // namespace ballast
