// Runs numbered tasks in parallel, within a time limit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

namespace ballast {

// Reads a monotonic wall clock.
std::uint64_t wall_milliseconds();

// The wall clock limits a search but never affects a run. Unless time runs out, the results are the
// same for any number of jobs.
class Trials {
 public:
  // 0 `jobs` means one per CPU; 0 `milliseconds` means no limit. Time also runs out when
  // *interrupted becomes non-zero.
  Trials(std::uint32_t jobs, std::uint64_t milliseconds, const volatile int* interrupted = nullptr);

  // Returns the lowest index for which is_right() holds; nothing if there is none or time runs out.
  // Later indexes may run speculatively, so each call must write only to its own data.
  std::optional<std::size_t> first(std::size_t count,
                                   const std::function<bool(std::size_t)>& is_right);

  // Runs the tasks until time runs out. Returns the number of finished tasks, which form a prefix.
  std::size_t all(std::size_t count, const std::function<void(std::size_t)>& work);

  bool out_of_time() const;
  const volatile int* interrupted() const { return interrupted_; }
  unsigned jobs() const { return jobs_; }

 private:
  unsigned jobs_ = 1;
  std::uint64_t deadline_ = 0;  // in wall_milliseconds(); 0 for none
  const volatile int* interrupted_;
};

}  // namespace ballast
