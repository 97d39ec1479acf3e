// The type-erased interface through which the kernel runs a node. Clients, balancers, endpoints and
// consensus servers all implement it, so they can share one world.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sim/protocol/degradation.h"
#include "sim/protocol/host/normalised_state.h"
#include "sim/protocol/host/standing.h"
#include "sim/protocol/reported_state.h"
#include "sim/protocol/step.h"

namespace ballast {

struct ProgramReport;
class ProgramView;

// The changes that faults make to a client's workload.
struct Load {
  Ratio pace{1, 1};        // the multiplier of the request rate
  Ratio twice;             // the share of requests sent twice
  bool elsewhere = false;  // duplicates go to the next server
};

// The fault that holds one thread of a program.
struct ThreadStall {
  std::uint64_t number = 0;  // tells faults apart; 0 for none
  std::uint64_t call = 0;    // the system call since the fault began whose thread is held, from 1
};

// A step of a node's main process, as a sidecar sees it afterwards.
struct MainStep {
  std::optional<PayloadRef> received;  // nothing for a boot or a timer
  const Effects& effects;
  Pools& pools;
  Time monotonic;

  // The request that the step has handled, or null.
  const Request* request() const {
    const bool is_request = received && received->type == Pools::request_type;
    return is_request ? &pools.requests()[received->slot] : nullptr;
  }
  template <class Visit>
  void each_answer(Visit visit) const {
    for (const auto* sends : {&effects.sends, &effects.ahead}) {
      for (const Outgoing& each : *sends) {
        if (each.payload.type == Pools::answer_type) visit(pools.answers()[each.payload.slot]);
      }
    }
  }
};

struct FileDamage {
  // A pattern for the end of the file's path, as in a shell. See `any_file` for the exception.
  std::string file;
  bool truncates = false;  // Otherwise one bit flips.
  std::uint64_t seed = 0;  // This chooses the file among those that match, and the place in it.
  // This pattern matches only the files that the process itself has written.
  static constexpr std::string_view any_file = "*";
  BALLAST_DESCRIBE(FileDamage, file, truncates, seed);
};

class Process {
 public:
  virtual ~Process() = default;
  virtual std::unique_ptr<Process> clone() const = 0;

  // Called once when the process joins a world, before anything else.
  virtual void attach(Pools& pools) = 0;

  // Boots: gives every record of the journal to on_recover, in order, then runs on_start.
  virtual void start(StepContext& context) = 0;
  // Delivers a message, a request or an answer. A payload of a type that the process does not
  // understand means a miswired scenario, and is reported as a broken rule.
  virtual void deliver(NodeId from, PayloadRef payload, StepContext& context) = 0;
  virtual void fire(std::uint32_t timer, StepContext& context) = 0;
  // Handles SIGTERM. Returns false if the process has no handler, and so ends at once.
  virtual bool stop(StepContext&) { return false; }
  // For a real server: makes it run this one of its group's `versions` from its next start on.
  virtual void choose_version(std::string_view /*name*/) {}
  // Whether the process has completed its start, including the recovery of its state.
  virtual bool is_ready() const { return remembers(); }
  // Whether the process goes on after a failed write. If so, write_failed() removes the last
  // `records` records from the journal, and tells the algorithm.
  virtual bool handles_write_errors() const { return false; }
  virtual void write_failed(std::uint64_t /*records*/, StepContext&) {}
  // Whether deliver() takes a ConnectionError.
  virtual bool handles_connection_errors() const { return false; }
  // Admission control: why to refuse a new request, with this many in the CPU's queue. The result
  // is empty if the request is welcome.
  virtual FailureCause overload(std::uint64_t /*queued*/) const { return {}; }
  // Answers a request with Outcome::overloaded, at once and without the algorithm.
  virtual void refuse(PayloadRef request, FailureCause cause, StepContext& context) {
    const Pool<Request>& requests = context.pools->requests();
    context.reply(
        {requests[request.slot].id, {Outcome::overloaded, 0, {}}, {{cause, context.self}}},
        requests.path(request.slot), context.effects->ahead);
  }
  // For a client: whether it still waits for the answer to this request of its own.
  virtual bool awaits_answer(const RequestId&) const { return true; }
  // For a client: whether the answer to this request of its own carries a value.
  virtual bool awaits_value(const RequestId&) const { return false; }
  // The process's actual state, for comparison with its facts; nothing if it does not provide it.
  virtual std::optional<ReportedState> account() const { return std::nullopt; }
  // Whether account() equals the argument. This is faster, because it copies no account.
  virtual bool holds(const ReportedState&) const { return false; }

  // Reseeds the process's own random streams. Clients have some; algorithms do not.
  virtual void reseed(std::uint64_t /*seed*/) {}

  // A pause has ended. The events that have waited follow, all at this instant.
  virtual void thaw() {}

  // Crashes: everything volatile is forgotten, and of the journal only the first `durable` records
  // are left.
  virtual void crash(std::uint64_t durable) = 0;
  // After a crash, for a process whose machine caches its files: the machine loses power. The parts
  // of the cache that survive become durable records. Returns what the files have lost, in words.
  virtual std::string lose_power(Time /*monotonic*/, Stream&) { return {}; }
  // The number of records ever written, minus those lost in crashes. Records count from 0.
  virtual std::uint64_t journal_size() const = 0;
  // Drops the records that this record replaces: all earlier ones.
  virtual void drop_before(std::uint64_t /*record*/) {}
  // The first record that was not dropped.
  virtual std::uint64_t first_record() const { return 0; }
  // The journal's size in bytes of a fixed-width encoding.
  virtual std::uint64_t journal_bytes() const { return 0; }
  // The approximate size of the volatile state, if that grows with the run or with the world.
  virtual std::uint64_t bytes_held() const { return 0; }
  // Silently corrupts one field of a record. Returns false if no field can change.
  virtual bool mutate_record(std::uint64_t, Stream&) { return false; }
  // Whether the process has written files. Their changes are records too, but most of these have
  // long been overwritten or removed. So damage to such a process aims at a file.
  virtual bool keeps_files() const { return false; }
  // Damages a file when the process next starts. REQUIRES keeps_files().
  virtual void damage_file(const FileDamage&) {}
  // Whether the process has its state from before the last crash. Always true if that state is on
  // disk. A diskless algorithm returns false from a crash until it has recovered from its peers.
  virtual bool remembers() const { return true; }
  // Changes a client's request rate and duplicates. Other processes ignore this.
  virtual void set_load(const Load&) {}
  // Returns the server to which a client must send this open request, because a script or one of
  // the workload's extra reads has named it. The result is empty if the client may choose.
  virtual NodeId named_server_of(const RequestId&) const { return {}; }
  // Begins or ends a gray failure, and returns the timer to fire; see degradation.h.
  virtual std::optional<std::uint32_t> degrade(const Degradation&, Time /*monotonic*/) {
    return std::nullopt;
  }
  // For a program with threads: begins or ends a stall, and returns the timer that wakes the
  // program.
  virtual std::optional<std::uint32_t> stall_thread(ThreadStall) { return std::nullopt; }
  // For the same: the bytes of all its events and answers, as a measure of its cost.
  virtual std::uint64_t bytes_exchanged() const { return 0; }
  // For the same: adds what all incarnations so far have done.
  virtual void add_to(ProgramReport&) const {}
  // Returns the program or the real server that the node runs, or null if it runs none.
  virtual const ProgramView* program() const { return nullptr; }

  // For a sidecar (sidecar.h): whether the payload is one of its messages, its handler for the
  // steps of the main process, whether it is a failure detector, and its verdict on a node.
  virtual bool owns(PayloadRef, Pools&) const { return false; }
  virtual void see(const MainStep&) {}
  virtual void see_flush(Duration /*took*/) {}
  virtual bool detects() const { return false; }
  virtual bool suspects(NodeId) const { return false; }

  virtual std::string_view algorithm() const = 0;
  // Points to the object of the algorithm's class, for its invariants. A program has none.
  virtual const void* algorithm_object() const { return nullptr; }
  virtual std::uint32_t timer_count() const = 0;
  virtual std::string_view timer_name(std::uint32_t timer) const = 0;
  // The algorithm's visible state: as a digest, and as members of an open JSON object.
  virtual std::uint64_t state_digest() const = 0;
  virtual void write_state(JsonWriter& w) const = 0;
  virtual Standing standing(std::string_view /*term_field*/) const { return {}; }
  virtual std::vector<NodeMetric> metrics(std::span<const NodeId> /*members*/) const { return {}; }
  // Equals the metric queued_requests, or 0. A run may ask for it after each step.
  virtual std::uint64_t queue_length(std::span<const NodeId> /*members*/) const { return 0; }
  // The share of the node's workers that are busy now, if it has workers.
  virtual std::optional<Ratio> busy_share() const { return std::nullopt; }
  // Grows while the node fills its caches; see AlgorithmConfig::begin_settled().
  virtual std::uint64_t priming_steps() const { return 0; }
  // Adds the visible state for livelock detection; see normalised_state.h.
  virtual void add_state_to(NormalisedState&) const {}
  // The record numbered `index` from 0, for traces.
  virtual std::string_view record_name(std::uint64_t index) const = 0;
  // What a fault calls the record: its name, or one of the WriteKinds for a change of a file.
  virtual std::string_view write_kind(std::uint64_t index) const { return record_name(index); }
  // Returns the path of the file to which the record writes bytes, or else an empty text.
  virtual std::string_view written_file(std::uint64_t /*index*/) const { return {}; }
  virtual void write_record(std::uint64_t index, JsonWriter& w) const = 0;
};

}  // namespace ballast
