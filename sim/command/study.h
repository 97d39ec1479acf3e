// What compare, frontier and curve do around their search: the threads, the progress line, the time
// limit, the folder of results, and what happens at Ctrl-C.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sim/base/cancellation.h"
#include "sim/command/options.h"
#include "sim/output/files/results.h"
#include "sim/output/result.h"
#include "sim/trials/cell_plan.h"
#include "sim/trials/measure.h"

namespace ballast {

// Appends the options that Study and scenario_options() read.
std::vector<OptionSpec> with_study_options(std::vector<OptionSpec> own);

class Study {
 public:
  struct Place {
    std::vector<std::string> inputs;  // The first is a scenario file.
    std::string name;                 // This names the default folder, and the table in it.
    std::string varied;               // This follows in the name of the folder, unless it is empty.
    // Otherwise only --out, --resume and an incomplete search write a folder.
    bool is_saved = false;
  };

  // From here on, Ctrl-C and --for cancel the work of this thread.
  Study(const Arguments& arguments, std::span<const Scenario> scenarios, Place place);

  Trials& trials() { return trials_; }
  RunCounter& counter() { return counter_; }
  const ResultDirectory& directory();

  // Shows and saves the result of the search, whose claims give `code`. If the search was
  // cancelled, the result is marked as incomplete, and its folder lets --resume go on.
  ExitCode finish(Result result, ExitCode code, const ResultTable& table,
                  const std::string& picture, bool draws_picture);

 private:
  const Arguments& arguments_;
  const Place place_;
  const std::uint64_t begun_;
  const std::optional<Duration> time_limit_;
  const std::string path_;
  std::optional<ResultDirectory> directory_;
  std::optional<CancelScope> deadline_;
  RunCounter counter_{"measuring"};
  WorkerPool pool_;
  Trials trials_{pool_, [this] { counter_.count(); }};
};

}  // namespace ballast
