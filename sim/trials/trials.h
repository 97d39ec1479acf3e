// Runs numbered tasks in parallel, within a time limit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

namespace ballast {

// The wall clock limits a search but never affects a run. Unless time runs out, the results are the
// same for any number of jobs. If a task throws, the caller gets the first exception once all
// threads have ended.
class Trials {
 public:
  // 0 `jobs` means one per CPU; 0 `milliseconds` means no limit. Time also runs out when
  // *interrupted becomes non-zero.
  Trials(std::uint32_t jobs, std::uint64_t milliseconds, const volatile int* interrupted = nullptr);

  // Returns the lowest index for which matches() holds; nothing if there is none or time runs out.
  // Later indexes may run speculatively, so each call must write only to its own data.
  std::optional<std::size_t> find_first(std::size_t count,
                                        const std::function<bool(std::size_t)>& matches);

  // Runs the tasks until time runs out. Returns n if the tasks 0 to n - 1 have run.
  std::size_t run_all(std::size_t count, const std::function<void(std::size_t)>& work);

  bool out_of_time() const;
  const volatile int* interrupted() const { return interrupted_; }
  unsigned jobs() const { return jobs_; }

 private:
  unsigned jobs_ = 1;
  std::uint64_t deadline_ms_ = 0;  // It is compared with wall_milliseconds(); 0 means no limit.
  const volatile int* interrupted_;
};

}  // namespace ballast
