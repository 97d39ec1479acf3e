#include "sim/trials/worker_pool.h"

#include <algorithm>
#include <atomic>
#include <exception>
#include <map>
#include <memory>
#include <utility>

#include "sim/base/assert.h"
#include "sim/base/cancellation.h"

namespace ballast {

// One call of run_all() or run_in_order(). The caller works on it, and recruits helpers from the
// pool while there are more tasks to begin. A helper leaves as soon as it finds none. It may get
// its thread only after the caller has returned, so it shares the ownership of the batch.
class WorkerPool::Batch : public std::enable_shared_from_this<Batch> {
 public:
  Batch(WorkerPool& pool, std::size_t count, bool may_end_early, const Producer& produce)
      : pool_(pool), produce_(produce), may_end_early_(may_end_early), end_(count) {}

  void run_to_end() {
    std::unique_lock lock(mutex_);
    for (;;) {
      task_finished_.wait(lock, [this] { return ready_tasks() > 0 || running_tasks_ == 0; });
      if (ready_tasks() == 0) break;
      run_next_task(lock);
    }
    finished_.clear();
    if (error_) std::rethrow_exception(std::exchange(error_, nullptr));
  }

 private:
  // Returns the number of tasks that may begin now.
  //
  // A search wastes every task beyond the one that ends it, and most searches end at one of their
  // first tasks. So a search speculates only as far as its past justifies: after 10 tasks that have
  // not ended it, the next 2 + 5 may run. Beyond one task, it then wastes at most half as many as
  // it needs, however many jobs there are. A long search still comes to use them all.
  std::size_t ready_tasks() const {
    const std::size_t end = end_;
    const std::size_t limit = may_end_early_ ? std::min(end, consumed_ + 2 + consumed_ / 2) : end;
    return limit > next_ ? limit - next_ : 0;
  }

  void recruit_helpers() {
    while (helpers_ + 1 < pool_.jobs() && helpers_without_thread_ < ready_tasks()) {
      pool_.post({[self = shared_from_this()] { self->help(); }});
      ++helpers_;
      ++helpers_without_thread_;
    }
  }

  void help() {
    std::unique_lock lock(mutex_);
    --helpers_without_thread_;
    while (ready_tasks() > 0) run_next_task(lock);
    --helpers_;
  }

  // Releases the lock while the task runs.
  void run_next_task(std::unique_lock<std::mutex>& lock) {
    const std::size_t index = next_++;
    ++running_tasks_;
    Consumer consumer;
    try {
      recruit_helpers();
      lock.unlock();
      const CancelScope scope([this, index] { return index >= end_; }, scope_of_caller_);
      throw_if_cancelled();
      consumer = produce_(index);
      lock.lock();
    } catch (...) {
      if (!lock.owns_lock()) lock.lock();
      // The exception waits for its turn, because an earlier task may still end the batch.
      consumer = [error = std::current_exception()]() -> bool { std::rethrow_exception(error); };
      end_ = std::min<std::size_t>(end_, index + 1);
    }
    --running_tasks_;
    finished_.emplace(index, std::move(consumer));
    consume_in_order();
    task_finished_.notify_one();
  }

  void consume_in_order() try {
    while (consumed_ < end_ && finished_.contains(consumed_)) {
      const bool goes_on = finished_.extract(consumed_++).mapped()();
      if (!goes_on) end_ = consumed_;
    }
  } catch (...) {
    error_ = std::current_exception();
    end_ = consumed_;
  }

  WorkerPool& pool_;
  // These two belong to the caller. Only a running task uses them.
  const Producer& produce_;
  const CancelScope* const scope_of_caller_ = CancelScope::current();
  const bool may_end_early_;

  // The mutex guards all members below. Running tasks read `end_` without it.
  std::mutex mutex_;
  std::condition_variable task_finished_;  // Only the caller waits for this.
  std::atomic<std::size_t> end_;           // No task from this index on is wanted.
  std::size_t next_ = 0;                   // All tasks before this index have begun.
  std::size_t consumed_ = 0;
  std::size_t running_tasks_ = 0;
  std::size_t helpers_ = 0;
  std::size_t helpers_without_thread_ = 0;
  // A finished task waits here until all earlier ones are consumed.
  std::map<std::size_t, Consumer> finished_;
  std::exception_ptr error_;
};

WorkerPool::WorkerPool(std::uint32_t jobs) : jobs_(jobs) {
  SIM_ASSERT(jobs > 0, "a pool has at least one job");
}

WorkerPool::~WorkerPool() {
  const std::scoped_lock lock(mutex_);
  is_closing_ = true;
  has_work_.notify_all();
  // `threads_` is the last member, so its destructor joins the threads while the others still live.
}

void WorkerPool::run_all(std::size_t count, const std::function<void(std::size_t)>& task) {
  run_batch(count, /*may_end_early=*/false, [&](std::size_t index) -> Consumer {
    task(index);
    return [] { return true; };
  });
}

void WorkerPool::run_batch(std::size_t count, bool may_end_early, const Producer& produce) {
  std::make_shared<Batch>(*this, count, may_end_early, produce)->run_to_end();
}

void WorkerPool::post(Work work) {
  const std::scoped_lock lock(mutex_);
  if (posted_.size() >= idle_threads_ && live_threads_ < jobs_) {
    threads_.emplace_back([this] { serve(); });
    ++live_threads_;
    ++idle_threads_;
  }
  posted_.push_back(std::move(work));
  has_work_.notify_one();
}

void WorkerPool::serve() {
  std::unique_lock lock(mutex_);
  for (;;) {
    has_work_.wait(lock, [this] { return is_closing_ || !posted_.empty(); });
    if (posted_.empty()) return;
    Work work = std::move(posted_.front());
    posted_.pop_front();
    --idle_threads_;
    lock.unlock();
    std::exchange(work.run, nullptr)();
    lock.lock();
    if (work.ends_thread && posted_.empty()) {
      --live_threads_;
      return;
    }
    ++idle_threads_;
  }
}

}  // namespace ballast
