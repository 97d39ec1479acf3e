// The threads on which all commands run their trials.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

namespace ballast {

// A command makes one pool, and passes it to each of its searches. The pool starts a thread only
// when it has work for one, and keeps it for later work.
//
// run_all() and run_in_order() have the effect of a plain loop over the indexes, for any number of
// jobs. If a task throws, the later ones are cancelled, and the caller gets the exception of the
// lowest index. The calling thread takes part, and all tasks lie within its CancelScope. So both
// functions throw Cancelled if the caller's work is cancelled. No task is running when they return
// or throw.
class WorkerPool {
 public:
  // At most `jobs` tasks run at once. REQUIRES that `jobs` is at least 1.
  explicit WorkerPool(std::uint32_t jobs);
  WorkerPool(const WorkerPool&) = delete;
  WorkerPool& operator=(const WorkerPool&) = delete;
  // Waits for all workers.
  ~WorkerPool();

  std::uint32_t jobs() const { return jobs_; }

  // Calls task(0) to task(count - 1). Each call must write only to its own data.
  void run_all(std::size_t count, const std::function<void(std::size_t)>& task);

  // Has the effect of this loop, for a search that may end early:
  //
  //   for (std::size_t i = 0; i < count; ++i)
  //     if (!consume(i, produce(i))) break;
  //
  // `produce` runs in parallel, and also for some indexes that the loop never reaches, so it must
  // not change shared state. `consume` runs in order and on one thread at a time. It must not
  // change what `produce` reads.
  template <class Produce, class Consume>
  void run_in_order(std::size_t count, const Produce& produce, const Consume& consume) {
    run_batch(count, /*may_end_early=*/true, [&](std::size_t index) -> Consumer {
      return [&consume, index, result = produce(index)]() mutable {
        return consume(index, std::move(result));
      };
    });
  }

  // Runs `work` on a thread of the pool, outside any CancelScope, and does not wait for it. This
  // suits a long-lived worker that the caller supervises. The thread ends with the work, because a
  // sweep may then spend minutes on its last slow runs. `work` must not throw.
  void start_worker(std::function<void()> work) { post({std::move(work), /*ends_thread=*/true}); }

 private:
  class Batch;
  // Consumes the result of one task, and returns whether the batch goes on.
  using Consumer = std::function<bool()>;
  using Producer = std::function<Consumer(std::size_t)>;

  struct Work {
    std::function<void()> run;
    bool ends_thread = false;
  };

  void run_batch(std::size_t count, bool may_end_early, const Producer& produce);
  void post(Work work);
  void serve();

  const std::uint32_t jobs_;

  // The mutex guards all members below.
  std::mutex mutex_;
  std::condition_variable has_work_;
  std::deque<Work> posted_;
  std::size_t live_threads_ = 0;
  std::size_t idle_threads_ = 0;
  bool is_closing_ = false;
  std::vector<std::jthread> threads_;
};

}  // namespace ballast
