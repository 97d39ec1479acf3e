// A worker runs the attempts that the store assigns to it, like a kubelet. It renews its lease,
// restarts crashed tasks with back-off, and copies the data of tasks that have moved. A worker that
// is cut off keeps its tasks running.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "algorithms/recovery/store.h"
#include "sim/protocol/algorithm.h"

namespace ballast::recovery {

// `supervise` has a task as its key.
BALLAST_ENUM(WorkerTimer, renew, supervise, upload);

// Invariants:
//   - The revision in progress_ never falls, and the view's revision does not exceed it.
//   - containers_ holds exactly the attempts that the view assigns to this worker.
//   - A stopped container never runs again.
//   - uploads_ holds at most one chunk for each attempt.
//   - The upload timer is set exactly while uploads_ is not empty.
class Worker : public WithMutants<Worker> {
 public:
  static constexpr std::string_view name = "worker";
  static constexpr std::string_view summary =
      "Runs a controller's tasks under a node lease, restarts them with back-off, and "
      "re-replicates their data.";
  static constexpr bool uses_members = false;
  // The revision is durable, so that an old Assignment cannot revive a stopped attempt.
  struct Progress {
    std::uint64_t incarnation = 0;
    Revision revision = 0;
    BALLAST_DESCRIBE(Progress, incarnation, revision);
  };
  using Config = WorkerConfig;
  using Message = recovery::Message;
  using Record = std::variant<Progress>;
  using Timer = WorkerTimer;
  enum Unhandled { on_request, on_write_error, on_connection_error };
  using State = Progress;

  explicit Worker(const Config& config) : config_(config) {}

  void on_recover(const Record& record) { progress_ = std::get<Progress>(record); }
  void on_start(Step<Worker>& step);
  void on_message(NodeId from, const Message& message, Step<Worker>& step);
  void on_timer(Timer timer, Step<Worker>& step);
  State state() const { return progress_; }

 protected:
  // The delay of a restart, given that of the last one; 0 for none.
  virtual Duration next_backoff(Duration last) const;

  Config config_;

 private:
  struct Container : AttemptStatus {
    Time since = {};  // in this status, on the monotonic clock
    Duration backoff = {};
    std::size_t crashes = 0;
    std::uint64_t asked = 0;   // one bit for each chunk
    std::uint64_t copied = 0;  // the same
    bool stalled = false;      // no chunk has come since the last renewal
  };

  const AssignedTask& assigned(TaskId id) const;
  void follow(const Assignment& assignment, Step<Worker>& step);
  void on_chunk(NodeId from, const Chunk& chunk, Step<Worker>& step);
  void resume_copy(Container& container, Step<Worker>& step);
  void fetch(Container& container, NodeId source, Step<Worker>& step);
  std::optional<Duration> duration_of_status(const Container& container) const;
  void supervise(Container& container, Step<Worker>& step);
  void set_status(Container& container, Status status, Step<Worker>& step);
  void send_effect(const Container& container, Step<Worker>& step) const;
  void end_step(Step<Worker>& step);

  Progress progress_;
  Assignment view_;
  std::vector<Container> containers_;
  std::vector<Chunk> uploads_;  // a queue
  std::uint64_t renewals_ = 0;
  bool must_renew_ = false;
};

}  // namespace ballast::recovery
