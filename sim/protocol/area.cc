#include "sim/protocol/area.h"

#include <algorithm>
#include <map>

namespace ballast {
namespace {

std::map<std::string_view, std::string_view>& area_titles_by_folder() {
  static std::map<std::string_view, std::string_view> titles;
  return titles;
}

}  // namespace

RegisterArea::RegisterArea(std::string_view title, const char* file) {
  const std::string_view path = file;
  area_titles_by_folder()[path.substr(0, path.rfind('/') + 1)] = title;
}

std::string_view area_of(std::string_view file) {
  for (const auto& [folder, title] : area_titles_by_folder()) {
    if (file.starts_with(folder)) return title;
  }
  return {};
}

bool is_area(std::string_view title) {
  return std::ranges::any_of(area_titles_by_folder(),
                             [&](const auto& each) { return each.second == title; });
}

}  // namespace ballast
