// Sets aside the failures that a scenario lists in `known_failures`, so that a run can go on and
// find other ones. Each failure has a name, which begins with its kind:
//
//   assertion: no balance is negative                 an SDK's message, or a key of `never_logs`
//   exit of parallel_driver_put.py: TypeError: ...    a template's command, and its last words
//   last words: panic: tocommit(28) is out of range   a server that has ended by itself
//
// In an entry, * stands for any text. An entry sets aside only what it names, so that of a command
// without last words matches only a silent failure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sim/base/read.h"
#include "sim/protocol/host/program_tallies.h"

namespace ballast::external {

struct LastWords {
  // Reads the output of a command.
  static LastWords of(std::string_view log);

  std::string text;
  bool are_distinct = false;  // See has_distinct_last_words().
  BALLAST_DESCRIBE(LastWords, text, are_distinct);
};

struct FailureName {
  static FailureName of_assertion(std::string_view message);
  static FailureName of_exit(std::string_view command, const LastWords& words);
  static FailureName of_server_end(const LastWords& words);
  static FailureName of_hang(std::string_view command);

  std::string exact;
  // This leaves out what differs from run to run. It is empty if it would match other failures too.
  std::string suggested_entry;
};

struct KnownFailures {
  // Returns whether an entry matches, and if so counts the failure under the first such entry.
  bool set_aside(const FailureName& failure, ProgramTallies& tallies) const;

  std::vector<std::string> entries;
};

// Reads the list, and reports each entry that begins with none of the kinds.
bool read_known_failures(const Value& list, std::vector<std::string>& entries, Reader& r);

}  // namespace ballast::external
