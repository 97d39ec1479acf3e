#include "sim/trials/trials.h"

#include <algorithm>
#include <atomic>
#include <exception>
#include <thread>
#include <vector>

#include "sim/trials/wall_clock.h"

namespace ballast {
namespace {

// Runs work(0) on the calling thread, and work(1) to work(count - 1) on a new thread each. Rethrows
// the first exception.
void run_on_threads(std::size_t count, const std::function<void(std::size_t)>& work) {
  std::atomic_flag has_failed;
  std::exception_ptr failure;
  const auto run_and_catch = [&](std::size_t i) {
    try {
      work(i);
    } catch (...) {
      if (!has_failed.test_and_set()) failure = std::current_exception();
    }
  };
  {
    std::vector<std::jthread> others;
    for (std::size_t i = 1; i < count; ++i) others.emplace_back(run_and_catch, i);
    run_and_catch(0);
  }
  if (failure) std::rethrow_exception(failure);
}

}  // namespace

Trials::Trials(std::uint32_t jobs, std::uint64_t milliseconds, const volatile int* interrupted)
    : jobs_(jobs != 0 ? jobs : std::max(1U, std::thread::hardware_concurrency())),
      deadline_ms_(milliseconds == 0 ? 0 : wall_milliseconds() + milliseconds),
      interrupted_(interrupted) {}

bool Trials::out_of_time() const {
  if (interrupted_ != nullptr && *interrupted_ != 0) return true;
  return deadline_ms_ != 0 && wall_milliseconds() >= deadline_ms_;
}

std::optional<std::size_t> Trials::find_first(std::size_t count,
                                              const std::function<bool(std::size_t)>& matches) {
  for (std::size_t next = 0; next < count; next += jobs_) {
    if (out_of_time()) return std::nullopt;
    const std::size_t batch = std::min<std::size_t>(jobs_, count - next);
    // Threads cannot write to neighbouring elements of a vector<bool> safely.
    std::vector<char> matched(batch, 0);
    run_on_threads(batch, [&](std::size_t i) { matched[i] = matches(next + i); });
    const auto found = std::find(matched.begin(), matched.end(), 1);
    if (found != matched.end()) return next + static_cast<std::size_t>(found - matched.begin());
  }
  return std::nullopt;
}

std::size_t Trials::run_all(std::size_t count, const std::function<void(std::size_t)>& work) {
  std::atomic<std::size_t> next{0};
  run_on_threads(std::min<std::size_t>(jobs_, count), [&](std::size_t) {
    while (!out_of_time()) {
      const std::size_t task = next++;
      if (task >= count) return;
      work(task);
    }
  });
  return std::min<std::size_t>(next, count);
}

}  // namespace ballast
