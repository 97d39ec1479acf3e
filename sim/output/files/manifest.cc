#include "sim/output/files/manifest.h"

#include <array>
#include <chrono>
#include <ctime>
#include <fstream>

#include "sim/base/describe.h"
#include "sim/base/escape.h"
#include "sim/base/json_writer.h"
#include "sim/base/text.h"
#include "sim/output/files/output.h"
#include "sim/output/files/version.h"

namespace ballast {

std::string manifest_json(const std::string& command_line, std::uint64_t milliseconds) {
  const std::time_t now = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
  std::tm utc{};
  std::array<char, 32> time{};
  if (gmtime_r(&now, &utc) != nullptr) {
    std::strftime(time.data(), time.size(), "%Y-%m-%dT%H:%M:%SZ", &utc);
  }
  std::string text;
  JsonWriter w(text, JsonWriter::Style::indented);
  w.begin_object();
  w.member("tool", tool_version()).member("compiler", compiler());
  w.member("command", std::string_view(command_line));
  w.member("time", std::string_view(time.data())).member("milliseconds", milliseconds);
  w.member("host", std::string_view(host_name()));
  w.end_object();
  return utf8(text) + "\n";
}

// The linker has hashed the whole program into its build id, and put that behind the headers.
std::string build_digest() {
  std::string start(4096, '\0');
  std::ifstream("/proc/self/exe", std::ios::binary).read(start.data(), std::ssize(start));
  return to_hex(digest(start));
}

}  // namespace ballast
