// The options of `ballast check`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/command/options.h"
#include "sim/extensions/histories/histories.h"
#include "sim/extensions/histories/reading/workload.h"

namespace ballast {

struct CheckCommand {
  std::string file;  // the history
  history::ReadOptions read;
  std::vector<history::WantedConsistency> consistency;  // each has a verdict of its own
  // Set if the operations are transactions; `isolation` then replaces `consistency`.
  std::optional<history::TransactionModel> transactions;
  history::Isolation isolation = history::Isolation::strict_serializable;
  std::optional<Duration> limit;                 // wall-clock time
  std::uint64_t bytes = std::uint64_t{1} << 30;  // memory limit of the search
  std::uint32_t jobs = 0;                        // objects at a time; 0 for all CPUs
  std::string html;                              // where to write the page; empty for none
  std::vector<Note> notes;                       // These say which options were guessed.
};

// `text` is the content of the file.
ExitCode execute(const CheckCommand& command, const std::string& text, const Arguments& arguments);
ExitCode report(const history::WorkloadVerdict& verdict, const history::PlainHistory& plain,
                const Arguments& arguments);

}  // namespace ballast
