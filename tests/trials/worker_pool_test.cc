// A pool has the effect of a plain loop, for any number of jobs.
#include "sim/trials/worker_pool.h"

#include <doctest/doctest.h>

#include <atomic>
#include <latch>
#include <numeric>
#include <utility>

#include "sim/base/cancellation.h"

namespace worker_pool_test {

using namespace ballast;

constexpr std::uint32_t job_counts[] = {1, 2, 5, 32};

[[noreturn]] void work_until_cancelled() {
  for (;; std::this_thread::yield()) throw_if_cancelled();
}

TEST_CASE("each task runs once, also in a batch within a batch") {
  for (const std::uint32_t jobs : job_counts) {
    WorkerPool pool(jobs);
    std::vector<int> calls(100, 0);
    pool.run_all(
        10, [&](std::size_t i) { pool.run_all(10, [&](std::size_t j) { ++calls[10 * i + j]; }); });
    CHECK(calls == std::vector<int>(100, 1));
  }
}

TEST_CASE("as many tasks run at once as there are jobs, on threads that serve every batch") {
  for (const std::uint32_t jobs : job_counts) {
    WorkerPool pool(jobs);
    std::atomic<std::uint32_t> threads = 0;
    for (int batch = 0; batch < 5; ++batch) {
      std::latch all_running(jobs);
      pool.run_all(jobs, [&](std::size_t) {
        thread_local const WorkerPool* served = nullptr;
        threads += std::exchange(served, &pool) != &pool;
        all_running.arrive_and_wait();
      });
    }
    CHECK(threads <= jobs + 1);  // The caller is one of them.
  }
}

TEST_CASE("a search consumes its results in order, and wastes a bounded share of its tasks") {
  for (const std::uint32_t jobs : job_counts) {
    WorkerPool pool(jobs);
    for (const std::size_t last : {0U, 1U, 7U, 40U, 199U}) {
      std::atomic<std::size_t> produced = 0;
      std::vector<std::size_t> consumed, wanted(last + 1);
      pool.run_in_order(
          200,
          [&](std::size_t i) {
            ++produced;
            // The other threads get time to run ahead.
            for (int round = 0; i == last && round < 100; ++round) std::this_thread::yield();
            return i;
          },
          [&](std::size_t i, std::size_t result) {
            consumed.push_back(result);
            return i < last;
          });
      std::iota(wanted.begin(), wanted.end(), 0U);
      CHECK(consumed == wanted);
      CHECK(produced <= wanted.size() + 1 + last / 2);
    }
  }
}

TEST_CASE("a search that has its answer cancels the tasks beyond it") {
  WorkerPool pool(2);
  std::latch both_running(2);
  std::size_t consumed = 0;
  pool.run_in_order(
      9,
      [&](std::size_t i) {
        both_running.arrive_and_wait();
        if (i > 0) work_until_cancelled();
        return i;
      },
      [&](std::size_t, std::size_t) { return ++consumed == 0; });
  CHECK(consumed == 1);
}

TEST_CASE("the caller gets the exception of the lowest index, even if another came sooner") {
  WorkerPool pool(3);
  std::latch later_one_was_cancelled(1), all_running(3);
  const auto task = [&](std::size_t i) {
    all_running.arrive_and_wait();
    if (i == 0) later_one_was_cancelled.wait();
    if (i < 2) throw i;
    while (!is_cancelled()) std::this_thread::yield();
    later_one_was_cancelled.count_down();
  };
  std::size_t thrown = 99;
  try {
    pool.run_all(3, task);
  } catch (const std::size_t index) {
    thrown = index;
  }
  CHECK(thrown == 0);
}

TEST_CASE("the caller's scope cancels the tasks on all threads") {
  for (const std::uint32_t jobs : job_counts) {
    WorkerPool pool(jobs);
    std::atomic<std::uint32_t> begun = 0;
    const CancelScope scope([&] { return begun >= jobs; });
    const auto task = [&](std::size_t) {
      ++begun;
      work_until_cancelled();
    };
    CHECK_THROWS_AS(pool.run_all(1000, task), Cancelled);
    CHECK(begun == jobs);
  }
}

}  // namespace worker_pool_test
