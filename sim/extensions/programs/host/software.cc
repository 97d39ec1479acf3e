#include "sim/extensions/programs/host/software.h"

#include <unistd.h>

#include <deque>
#include <filesystem>
#include <fstream>
#include <map>
#include <mutex>

#include "sim/extensions/programs/regex.h"

namespace ballast::external {
namespace {

namespace fs = std::filesystem;

bool is_folder(const fs::path& path) {
  std::error_code ignored;
  return fs::is_directory(path, ignored);
}

bool is_program_or_library(const fs::path& file) {
  static const Regex library(
      R"(\C*\.(so(\.\d+)*|pyc?|[cm]?js|node|wasm|jar|class|dll|rb|p[lm]|php|lua|beam|(ba)?sh))");
  // These files choose the interpreter or the libraries of a program.
  static const Regex manifest(
      R"(pyvenv\.cfg|package\.json|\.(python|ruby|node)-version|\.tool-versions)");
  std::error_code ignored;
  if (!fs::is_regular_file(file, ignored)) return false;
  const std::string name = file.filename();
  if (library.matches(name) || manifest.matches(name)) return true;
  if (access(file.c_str(), X_OK) != 0) return false;
  // On some file systems every file may be executed, so the first bytes decide.
  std::string head(4, '\0');
  std::ifstream(file, std::ios::binary).read(head.data(), std::ssize(head));
  return head == "\177ELF" || head.starts_with("#!");
}

// An installation is a folder with a `bin`, such as /, /usr/local, a JDK or a Python environment.
// The Filesystem Hierarchy Standard says which of its folders are static, unlike `var`.
// The scenario's own folder is no installation, because a server may leave data anywhere in it.
bool holds_packages(const fs::path& folder, const std::string& project) {
  static const Regex is_static("lib(32|64|exec)?|share|etc|conf");
  static const Regex of_language("node_modules|(site|dist)-packages");
  const std::string name = folder.filename();
  if (folder.string().ends_with("/.local/share")) return false;  // XDG's place for data
  if (of_language.matches(name)) return true;
  // The root of a version manager such as pyenv.
  if (is_folder(folder / "shims") && is_folder(folder / "versions")) return true;
  const bool is_in_project = folder.parent_path() == project && project != "/";
  return !is_in_project && is_static.matches(name) && is_folder(folder.parent_path() / "bin");
}

// The files of /etc that not every user may read hold passwords and keys. A folder such as
// /etc/ssl/private protects its files whatever their own modes are.
bool is_secret(const fs::path& path) {
  fs::perms needed = fs::perms::others_read;
  for (fs::path each = path; lies_in(each, "/etc"); each = each.parent_path()) {
    std::error_code ignored;
    if ((fs::status(each, ignored).permissions() & needed) == fs::perms::none) return true;
    needed = fs::perms::others_exec;
  }
  return false;
}

bool is_installed(const fs::path& path, const std::string& project) {
  for (fs::path folder = path; folder.has_relative_path(); folder = folder.parent_path()) {
    if (holds_packages(folder, project)) return true;
    if (folder == project) break;
  }
  return false;
}

// The search is breadth-first, because software seldom lies deep. It enters no linked folder.
bool has_software_below(const fs::path& top, const std::string& project) {
  for (std::deque<fs::path> folders{top}; !folders.empty(); folders.pop_front()) {
    std::error_code error, ignored;
    for (fs::directory_iterator each(folders.front(), error), end; !error && each != end;
         each.increment(error)) {
      if (!each->is_directory(ignored)) {
        if (is_program_or_library(each->path())) return true;
      } else if (holds_packages(each->path(), project)) {
        return true;
      } else if (!each->is_symlink(ignored)) {
        folders.push_back(each->path());
      }
    }
  }
  return false;
}

}  // namespace

bool lies_in(const std::string& path, const std::string& folder) {
  return folder == "/" || (path + '/').starts_with(folder + '/');
}

bool has_software(const std::string& path, const std::string& project) {
  static std::mutex mutex;
  static std::map<std::pair<std::string, std::string>, bool> known;
  const std::lock_guard lock(mutex);
  const auto [answer, is_new] = known.try_emplace({path, project});
  if (is_new && !is_secret(path)) {
    answer->second = is_installed(path, project) || is_program_or_library(path) ||
                     has_software_below(path, project);
  }
  return answer->second;
}

}  // namespace ballast::external
