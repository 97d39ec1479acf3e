#include "tests/support/golden.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <vector>

namespace ballast {

std::string first_difference(const std::string& before, const std::string& after) {
  const auto lines_of = [](const std::string& text) {
    std::istringstream in(text);
    std::vector<std::string> lines;
    for (std::string line; std::getline(in, line);) lines.push_back(line);
    return lines;
  };
  std::vector<std::string> a = lines_of(before);
  std::vector<std::string> b = lines_of(after);
  while (!a.empty() && !b.empty() && a.back() == b.back()) {
    a.pop_back();
    b.pop_back();
  }
  std::size_t same = 0;
  while (same < a.size() && same < b.size() && a[same] == b[same]) ++same;
  std::string out = "line " + std::to_string(same + 1) + ":\n";
  const std::size_t most = 20;
  for (std::size_t i = same < 3 ? 0 : same - 3; i < same; ++i) out += "  " + a[i] + "\n";
  for (std::size_t i = same; i < std::min(a.size(), same + most); ++i) out += "- " + a[i] + "\n";
  for (std::size_t i = same; i < std::min(b.size(), same + most); ++i) out += "+ " + b[i] + "\n";
  return out;
}

void check_golden_file(const std::string& path, const std::string& text) {
  std::ostringstream expected;
  expected << std::ifstream(path).rdbuf();
  if (expected.str() == text) return;
  const char* update = std::getenv("BALLAST_UPDATE_GOLDEN");
  if (update != nullptr && std::string(update) == "1") {
    std::filesystem::create_directories(std::filesystem::path(path).parent_path());
    CHECK((std::ofstream(path) << text << std::flush).good());
    return;
  }
  FAIL_CHECK(path << ", " << first_difference(expected.str(), text)
                  << "If this is as it should be: scripts/update golden");
}

void check_golden(const std::string& name, const std::string& text) {
  check_golden_file("tests/golden/" + name + ".txt", text.ends_with('\n') ? text : text + "\n");
}

}  // namespace ballast
