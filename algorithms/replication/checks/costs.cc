// Measures what a replication scheme costs.
#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "algorithms/replication/checks/preceding_writes.h"
#include "algorithms/replication/checks/stores.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/protocol/checking/meter.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast::replication {
namespace {

namespace metric {
constexpr MetricInfo write_latency{"write_latency", MetricUnit::duration,
                                   "The median latency of writes."};
constexpr MetricInfo read_latency{"read_latency", MetricUnit::duration,
                                  "The median latency of reads."};
constexpr MetricInfo messages{"data_messages", MetricUnit::number,
                              "Messages among clients and replicas per answered operation."};
constexpr MetricInfo stale_reads{
    .name = "stale_reads",
    .unit = MetricUnit::share,
    .summary = "Reads of a value that a completed write had replaced before they began.",
    .needs_shared_keys = true};
constexpr MetricInfo unclean_elections{
    "unclean_elections", MetricUnit::count,
    "Promotions of a replica from outside the in-sync set, which may lose writes."};
}  // namespace metric

// Takes the clients' point of view, so the metrics mean the same for all schemes.
class CostMeter final : public Meter {
 public:
  explicit CostMeter(std::span<const Group> groups) : measured_from_(groups.back().measured_from) {
    for (const Group& group : groups) {
      const bool counts = group.algorithm.empty() || group.algorithm == "replica" ||
                          group.algorithm == "quorum_store";
      for (const NodeId node : group.nodes) on_data_path_[node] = counts;
    }
  }

  void subscribe(Subscriptions& to) override {
    to.subscribe<Invoked, Returned>(this);
    to.messages(this);
  }

  void sent(NodeId from, NodeId to, Time at, std::optional<Time>) override {
    messages_ += at >= measured_from_ && from != to && on_data_path_[from] && on_data_path_[to];
  }
  void on(const Invoked& invoked, const StatedFact& heard) {
    if (invoked.operation != Operation::read && invoked.operation != Operation::work)
      ++writes_of_[{invoked.key, invoked.value}].unanswered;
    open_[session_of(invoked.request)] = {invoked, heard.at, heard.event, last_write_[invoked.key]};
    has_deletes_ |= invoked.operation == Operation::delete_;
  }
  void on(const Returned& returned, const StatedFact& heard) {
    const Open& open = open_[session_of(returned.request)];
    if (open.call.operation == Operation::work)
      return;  // A job goes to a service before the store.
    const bool is_read = open.call.operation == Operation::read;
    const bool has_succeeded = returned.outcome == Completion::ok;
    if (open.at >= measured_from_) {
      if (has_succeeded) (is_read ? reads_ : writes_).push_back(heard.at - open.at);
      (is_read ? failed_reads_ : failed_writes_) += !has_succeeded;
      stale_ += has_succeeded && is_read && is_stale(returned.value, open);
    }
    if (is_read || !has_succeeded) return;
    Writes& of_value = writes_of_[{open.call.key, open.call.value}];
    --of_value.unanswered;
    if (open.call.operation == Operation::cas && returned.value == 0) return;
    of_value.last_end = heard.event;
    EventId& last = last_write_[open.call.key];
    last = std::max(last, open.event);
  }

  void report(MetricValues& out, Time) override {
    if (writes_.size() + failed_writes_ > 0)
      out.set(metric::write_latency, median(writes_, failed_writes_));
    if (reads_.size() + failed_reads_ > 0)
      out.set(metric::read_latency, median(reads_, failed_reads_));
    out.set(metric::messages, messages_, reads_.size() + writes_.size());
    out.set(metric::stale_reads, stale_, reads_.size());
  }

  void tell(Findings& findings, Time) const override {
    if (reads_.empty()) return;
    findings
        .add("stale_reads", stale_ == 0
                                ? Sentence("No read was stale")
                                : Sentence("{} of {} returned a stale value", with_commas(stale_),
                                           counted(reads_.size(), "read")))
        .with("stale", stale_)
        .with("reads", reads_.size());
  }

 private:
  struct Open {
    Invoked call;
    Time at;
    EventId event;
    EventId last_write;  // of its key, when it began
  };

  // The writes of one value to one key.
  struct Writes {
    std::int64_t unanswered = 0;
    EventId last_end;
  };

  // A value is stale if a later write has followed all writes of it. Deletes leave a 0.
  bool is_stale(std::int64_t value, const Open& read) const {
    if (value == 0) return read.last_write && !has_deletes_;
    const auto found = writes_of_.find({read.call.key, value});
    return found != writes_of_.end() && found->second.unanswered == 0 && found->second.last_end &&
           found->second.last_end <= read.last_write;
  }
  // A failure ranks above every success, and the highest value reads "failed".
  static Duration median(std::vector<Duration>& successes, std::size_t failures) {
    std::stable_sort(successes.begin(), successes.end());
    const std::size_t middle = (successes.size() + failures) / 2;
    return middle < successes.size() ? successes[middle] : Duration{MetricValue::most};
  }

  Time measured_from_;
  PerNode<std::uint8_t> on_data_path_;
  FlatMap<SessionKey, Open> open_;
  FlatMap<std::uint64_t, EventId> last_write_;  // by key: the latest start of a completed write
  std::map<std::pair<std::uint64_t, std::int64_t>, Writes> writes_of_;
  std::vector<Duration> reads_;
  std::vector<Duration> writes_;
  std::size_t failed_reads_ = 0;
  std::size_t failed_writes_ = 0;
  std::uint64_t messages_ = 0;
  std::uint64_t stale_ = 0;
  bool has_deletes_ = false;
};

const RegisterMeter<CostMeter> cost_meter({"replica", "quorum_store"},
                                          {metric::write_latency, metric::read_latency,
                                           metric::messages, metric::stale_reads});

class UncleanElectionMeter final : public Meter {
 public:
  explicit UncleanElectionMeter(std::span<const Group> groups) : stores_(groups) {}

  void subscribe(Subscriptions& to) override { to.subscribe<ViewChosen>(this); }
  // Several monitors may announce the same view.
  void on(const ViewChosen& view, const StatedFact& heard) {
    Store& store = stores_.of(heard.node);
    unclean_ += view.unclean && view.epoch > store.chosen;
    store.chosen = std::max(store.chosen, view.epoch);
  }
  void report(MetricValues& out, Time) override { out.set(metric::unclean_elections, unclean_); }

 private:
  struct Store : ReplicaGroup {
    Term chosen;
  };

  Stores<Store> stores_;
  std::uint64_t unclean_ = 0;
};

const RegisterMeter<UncleanElectionMeter> unclean_meter({"replica"}, {metric::unclean_elections});

}  // namespace
}  // namespace ballast::replication
