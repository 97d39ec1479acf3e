#include "sim/command/shipped.h"

#include <filesystem>

#include "sim/base/invocation.h"

namespace ballast {

Home own_home() {
  std::error_code ignored;
  const std::filesystem::path beside = std::filesystem::path(own_path()).parent_path();
  if (beside.empty()) return {};
  if (std::filesystem::exists(beside / "CMakeCache.txt", ignored)) return {beside.string(), true};
  return {beside.parent_path().string(), false};
}

std::string shipped_root() {
  const Home home = own_home();
  if (home.folder.empty()) return {};
  const std::filesystem::path root =
      std::filesystem::path(home.folder + (home.is_build ? "/../../" : "/share/ballast/"))
          .lexically_normal();
  std::error_code ignored;
  return std::filesystem::is_directory(root / "scenarios", ignored) ? root.string() : "";
}

std::string own_or_shipped(const std::string& path) {
  if (!path.starts_with("scenarios/")) return path;
  const std::string file = path.substr(0, path.rfind('@'));
  const auto exists = [](const std::string& place) {
    std::error_code ignored;
    return std::filesystem::exists(std::filesystem::symlink_status(place, ignored));
  };
  if (exists(path) || exists(file)) return path;
  const std::string root = shipped_root();
  return exists(root + file) ? root + path : path;
}

}  // namespace ballast
