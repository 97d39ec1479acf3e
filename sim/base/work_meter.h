// Counts the work of a thread in a way that is the same on every machine, idle or busy. The default
// budget of a search is an amount of this work; see sim/base/README.md.
#pragma once

#include <cstdint>

namespace ballast {

// The unit is one event of a built-in algorithm, which takes about a microsecond. Whatever else
// takes a noticeable share of some run states its cost in that unit, such as the start of a
// process. Such a cost is an estimate, but it must depend on the run alone, and never on a clock or
// a cache.
void count_work(std::uint64_t units);

// Measures the work that this thread counts from the meter's construction on. That includes the
// reruns which a run makes to explain itself.
class WorkMeter {
 public:
  WorkMeter();
  std::uint64_t units() const;

 private:
  std::uint64_t units_before_;
};

// The work of this thread does not count while such an object lives. A cache is filled under one.
class UncountedWork {
 public:
  UncountedWork();
  UncountedWork(const UncountedWork&) = delete;
  UncountedWork& operator=(const UncountedWork&) = delete;
  ~UncountedWork();

 private:
  std::uint64_t units_before_;
};

}  // namespace ballast
