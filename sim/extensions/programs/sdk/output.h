// Collects the messages that a program writes in the format of Antithesis's SDKs. They never touch
// the simulated disk, so a power loss cannot remove them. See decision 0035.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/extensions/programs/child.h"

namespace ballast::external {

// Returns "NAME=value" for the two variables that lead a program to the files in this folder.
std::vector<std::string> sdk_variables(const std::string& folder);

// Joins writes into messages. A message is a line, which may come in pieces.
class SdkMessages {
 public:
  // The pieces of different streams never mix. An endless line becomes a message that is no JSON.
  void add(std::int64_t stream, std::string_view bytes);
  std::vector<std::string> take() { return std::exchange(messages_, {}); }

 private:
  std::map<std::int64_t, std::string> unfinished_by_stream_;
  std::vector<std::string> messages_;
};

// A temporary folder with the two files, for a program that runs without the host.
class SdkFolder {
 public:
  // Throws ProgramError.
  SdkFolder();
  ~SdkFolder();

  // Returns the options with all that a child needs to find the files.
  ChildOptions offered_to(ChildOptions options) const;
  // Returns the messages since the last call, and empties the files. REQUIRES that the program
  // waits.
  std::vector<std::string> take();

 private:
  std::string path_;
  Descriptor files_[2];
  SdkMessages messages_;
};

}  // namespace ballast::external
