// A sweep first makes up to three short runs without random faults. They measure the system's pace,
// and show which changes to the scenario its code can bear.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "sim/fault/profile.h"
#include "sim/scenario/scenario.h"

namespace ballast {

struct Baseline {
  // Estimates for the whole duration; 0 if the scenario must stay as it is, or fails by itself.
  std::uint64_t events = 0;
  std::uint64_t requests = 0;
  // The group that keeps the clients' data, if it is small. The other members need one.
  std::optional<std::size_t> store;
  Duration latency;  // the median
  Time first_answer;
  std::uint32_t fewest_nodes = 0;  // with which the store still survives the loss of one
  bool takes_fresh_keys = false;
  std::string why_no_fresh_keys;  // although the clients read and write
};

// Makes the runs once, when they are first needed. Threads and copies may share the result.
class BaselineRuns {
 public:
  // REQUIRES the same arguments in every call, apart from the seed.
  const Baseline& of(const Scenario& scenario, const Profile& profile) const;

 private:
  struct Shared {
    std::mutex mutex;
    std::optional<Baseline> baseline;
  };
  std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

// Whether the scenario keeps its meaning when it is shortened.
bool may_end_early(const Scenario& scenario);

}  // namespace ballast
