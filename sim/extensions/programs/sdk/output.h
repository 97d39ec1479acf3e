// Collects the messages that a program writes in the format of Antithesis's SDKs. They never touch
// the simulated disk, so a power loss cannot remove them. See ../README.md.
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
bool is_sdk_variable(const std::string& name);

struct SdkMessage {
  std::string text;
  // These place the message among a server's log lines of the same step: it came after so many
  // bytes of output, whose lines have stated so many facts.
  std::size_t output_before = 0;
  std::size_t facts_before = 0;
  bool is_unfinished = false;  // This is only the beginning of a line.
};

// Joins writes into messages. A message is a line, which may come in pieces.
class SdkMessages {
 public:
  // The pieces of different streams never mix. An endless line becomes a message that is no JSON.
  void add(std::int64_t stream, std::string_view bytes, std::size_t output_before = 0);
  // Returns the new messages. While a line is unfinished, its beginning follows them each time.
  std::vector<SdkMessage> take();

 private:
  std::map<std::int64_t, std::string> unfinished_by_stream_;
  std::vector<SdkMessage> messages_;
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
  std::vector<SdkMessage> take();

 private:
  std::string path_;
  Descriptor files_[2];
  SdkMessages messages_;
};

}  // namespace ballast::external
