#include "sim/extensions/programs/sdk/output.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "sim/base/escape.h"
#include "sim/base/sentence.h"
#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/host/control.h"
#include "sim/extensions/programs/sdk/messages.h"

namespace ballast::external {

std::vector<std::string> sdk_variables(const std::string& folder) {
  return {"ANTITHESIS_OUTPUT_DIR=" + folder,
          "ANTITHESIS_SDK_LOCAL_OUTPUT=" + folder + BALLAST_SDK_LOCAL_FILE};
}

bool is_sdk_variable(const std::string& name) {
  return std::ranges::any_of(sdk_variables(""),
                             [&](const std::string& each) { return each.starts_with(name + "="); });
}

void SdkMessages::add(std::int64_t stream, std::string_view bytes, std::size_t output_before) {
  constexpr std::size_t longest_message = std::size_t{64} << 20;
  std::string& text = unfinished_by_stream_[stream] += bytes;
  std::string_view rest = text;
  // A whole object needs no newline, or a script that forgets it would lose its last assertion.
  while (rest.contains('\n') || (rest.ends_with('}') && parse_sdk_message(rest))) {
    const std::string_view line = take_line(rest);
    if (line.find_first_not_of(" \t\r") != std::string_view::npos)
      messages_.push_back({std::string(line), output_before});
  }
  const std::size_t left = rest.size();
  text.erase(0, text.size() - left);
  if (left == 0 || left > longest_message) unfinished_by_stream_.erase(stream);
  if (left > longest_message) messages_.push_back({"a line of over 64 MiB", output_before});
}

std::vector<SdkMessage> SdkMessages::take() {
  constexpr std::size_t longest_quote = 400;
  for (const auto& [stream, text] : unfinished_by_stream_) {
    if (text.find_first_not_of(" \t\r") == std::string::npos) continue;
    messages_.push_back({.text = text.substr(0, longest_quote), .is_unfinished = true});
    break;
  }
  return std::exchange(messages_, {});
}

SdkFolder::SdkFolder() {
  std::error_code error;
  const auto parent = std::filesystem::absolute(std::filesystem::temp_directory_path(error), error);
  path_ = (error ? "/tmp" : parent) / "ballast-sdk-" += std::string(6, 'X');
  if (mkdtemp(path_.data()) == nullptr)
    throw ProgramError{
        cannot_start,
        formatted(": cannot make the folder {} for its assertions; set TMPDIR", visible(path_))};
  for (Descriptor* file = files_;
       const char* name : {BALLAST_SDK_LOCAL_FILE, BALLAST_SDK_SHARED_FILE}) {
    file->reset(open((path_ + name).c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (file++->get() >= 0) continue;
    const std::string why = std::generic_category().message(errno);
    std::filesystem::remove_all(path_, error);
    throw ProgramError{cannot_start, ": " + why, "; use fewer --jobs or fewer nodes"};
  }
}

SdkFolder::~SdkFolder() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

ChildOptions SdkFolder::offered_to(ChildOptions options) const {
  for (std::string& each : sdk_variables(path_)) options.environment.push_back(std::move(each));
  options.scratch = path_;
  return options;
}

// A program may append, write on at its own offset, or truncate the file before each message.
// Emptying the file serves all three: whatever it holds next is new, after a hole of zero bytes.
std::vector<SdkMessage> SdkFolder::take() {
  for (const Descriptor& file : files_) {
    if (lseek(file.get(), 0, SEEK_DATA) < 0) continue;
    char buffer[4096];
    for (ssize_t size = 0; (size = ::read(file.get(), buffer, sizeof buffer)) > 0;) {
      std::string bytes(buffer, static_cast<std::size_t>(size));
      std::erase(bytes, '\0');
      messages_.add(file.get(), bytes);
    }
    require_success(ftruncate(file.get(), 0) == 0);
  }
  return messages_.take();
}

}  // namespace ballast::external
