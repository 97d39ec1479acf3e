#include "sim/extensions/programs/host/real_files.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/base/value.h"
#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/host/control.h"
#include "sim/extensions/programs/host/software.h"
#include "sim/scenario/read_file.h"

namespace ballast::external {
namespace {

namespace fs = std::filesystem;

// The first bytes of a file; empty if it is no regular file.
std::string head_of(const fs::path& file) {
  if (std::error_code ignored; !fs::is_regular_file(file, ignored)) return {};
  std::string head(8000, '\0');
  std::ifstream in(file, std::ios::binary);
  head.resize(static_cast<std::size_t>(in.read(head.data(), std::ssize(head)).gcount()));
  return head;
}

// A command names a database too, as in "--dbfilename dump.rdb". Git tells text in the same way.
bool is_text_file(const fs::path& file) {
  std::error_code ignored;
  return fs::is_regular_file(file, ignored) && head_of(file).find('\0') == std::string::npos;
}

// Ballast's own results change with every run, so a run must not depend on them.
bool holds_results(const fs::path& folder) {
  std::error_code ignored;
  return fs::equivalent(folder, "results", ignored) ||
         head_of(folder / "manifest.json").find("\"ballast ") != std::string::npos;
}

// Whether a pattern such as *.conf could have been meant for this file. Patterns skip the names
// that begin with a dot, and no server reads a scenario.
bool may_be_sought(const fs::path& file) {
  if (file.filename().string().starts_with('.') || holds_results(file)) return false;
  return file.extension() != ".json" || head_of(file).find("\"nodes\"") == std::string::npos;
}

// Reads files and folders of the machine. It follows symbolic links, unless the node has a root of
// its own, to whose files those within a folder lead.
struct Copier {
  fs::path directory;
  fs::path image;  // It may lie in a copied folder, and is left out.
  bool keeps_links = false;
  std::vector<InstalledFile> copies = {};
  std::size_t bytes = 0;

  void copy(const fs::path& name, const fs::path& target) {
    const auto refusal = [&](const std::string& why) {
      return ProgramError{cannot_start, ": real_files has " + excerpt(name.string()) + ": " + why};
    };
    std::error_code error;
    const fs::file_status status = fs::status(directory / name, error);
    if (error) throw refusal(error.message());
    const auto mode = static_cast<std::uint32_t>(status.permissions() & fs::perms::all);
    const bool is_file = fs::is_regular_file(status);
    bytes += size_of_name + (is_file ? fs::file_size(directory / name, error) : 0);
    if (bytes > disk_size) throw refusal("the copies exceed the 1 GiB of a node's disk");
    if (is_file) {
      if (!target.has_filename())
        throw refusal("it is a file, so its path on the node must not end with /");
      FileText content = ballast::read_bytes(directory / name, disk_size);
      if (content.status != FileStatus::complete) throw refusal(content.why);
      copies.push_back({guest_path(target), std::move(content.text), name, mode});
    } else if (fs::is_directory(status)) {
      copies.push_back({guest_path(target / ""), "", name, mode});
      std::set<fs::path> names;
      for (fs::directory_iterator each(directory / name, error), end; !error && each != end;
           each.increment(error))
        names.insert(each->path().filename());
      if (error) throw refusal(error.message());
      for (const fs::path& each : names) {
        const fs::path real = directory / name / each;
        if (keeps_links && fs::is_symlink(real, error)) {
          copies.push_back({guest_path(target / each), fs::read_symlink(real, error), name / each,
                            S_IFLNK | ACCESSPERMS});
        } else if (!holds_results(real) && !fs::equivalent(real, image, error)) {
          copy(name / each, target / each);
        }
      }
    }
  }
};

// The words of a command, and their parts: a file may follow "--config=", or stand in a script.
std::vector<std::string> possible_paths(const std::string& command) {
  if (command.empty()) return {};
  std::vector<std::string> paths = words_of(command);
  for (std::size_t from = 0, to = 0; from < command.size(); from = to + 1) {
    to = std::min(command.find_first_of(" \t\n=:,;&|<>()'\"", from), command.size());
    if (to > from) paths.push_back(command.substr(from, to - from));
  }
  return paths;
}

// The two members of a group with which its nodes get a file or a folder of their own.
std::string lines_to_add(const std::string& path, bool is_folder) {
  const std::string name = utf8(scenario_path(path));
  const std::string key = name.starts_with("..") ? utf8(path) : name;  // `files` allows no ".."
  return formatted(R"("real_files": [{}] gives each node a copy, and "files": {} an empty {})",
                   visible(to_json(name)),
                   '{' + visible(to_json(is_folder ? key + '/' : key)) + ": []}",
                   is_folder ? "folder" : "file");
}

}  // namespace

MachineSetup with_real_copies(MachineSetup setup, const Launch& launch) {
  const std::string image = launch.image.substr(0, launch.image.find('#'));
  Copier copier{launch.directory, image.empty() ? "" : fs::path(launch.directory) / image};
  for (const RealFile& each : setup.real_files) {
    copier.keeps_links = !image.empty() || each.target == "/";
    copier.copy(each.source, each.target);
  }
  // Later files replace earlier ones, and those that the scenario spells out come last.
  setup.files.insert(setup.files.begin(), std::make_move_iterator(copier.copies.begin()),
                     std::make_move_iterator(copier.copies.end()));
  return setup;
}

RealFiles::RealFiles(const MachineSetup& setup, const Launch& launch, ProgramReport& report)
    : setup_(setup), image_(Image::of(launch)), report_(report) {
  directory_ = canonical(launch.directory);
  named_ = {directory_, "/home", "/mnt", "/opt", "/srv"};  // Every Linux has these folders.
  for (const std::string& word : possible_paths(setup.command)) {
    const std::string file = canonical(word);
    if (is_text_file(file)) named_.push_back(file);
  }
  // A result does not hold the copies of real files, so they count as a part of the program.
  for (const InstalledFile& file : setup.files) {
    if (file.mode != 0 && !S_ISLNK(file.mode) && !file.key.empty() && !file.path.ends_with('/'))
      note_execution(file.key);
  }
}

std::string RealFiles::canonical(const std::string& real) const {
  std::error_code ignored;
  return fs::canonical(fs::path(directory_) / real, ignored);
}

// A folder of the scenario hides all that the real one holds. A folder that every node has, such as
// /tmp, hides only the real folder itself, because programs may lie in that.
bool RealFiles::is_replaced(const std::string& path) const {
  const std::string as_folder = path + '/';
  return std::ranges::any_of(setup_.files, [&](const InstalledFile& own) {
    if (!own.path.ends_with('/')) return own.path == path;
    return own.key.empty() ? as_folder == own.path : as_folder.starts_with(own.path);
  });
}

std::int64_t RealFiles::look_at(const std::string& path, const std::string& real, std::int64_t look,
                                FileCache& own) {
  if (is_replaced(path)) return 0;
  if (image_ == nullptr) return is_visible(path, real, look);
  const auto found = image_->tree().find(path);
  if (found == image_->tree().end() || own.has_changed_name(path)) return 0;
  own.note_image_file(found->second);
  return found->second.number;
}

void RealFiles::take_over_folder(const std::string& path, FileCache& own) {
  require_success(image_ != nullptr && look_at(path, {}, look_by_name, own) != 0);
  ImageTree files{*image_->tree().find(path)};
  for (auto [each, end] = below(image_->tree(), path); each != end; ++each) {
    if (look_at(each->first, {}, look_by_name, own) != 0) files.insert(*each);
  }
  own.take_over(files, image_->root());
}

bool RealFiles::is_visible(const std::string& path, const std::string& real, std::int64_t look) {
  const std::string file = canonical(real);
  if (file.empty()) return false;
  const auto leads_to = [&](const std::string& named) { return lies_in(named, file); };
  if (std::ranges::any_of(named_, leads_to) || has_software(file, directory_)) return true;
  if (std::error_code ignored; look == look_by_name) {
    warn({"real_file_hidden",
          formatted("the nodes do not see this machine's {}; {}", excerpt(scenario_path(path)),
                    lines_to_add(path, fs::is_directory(file, ignored)))});
  } else if (look == look_in_listing && may_be_sought(file)) {
    warn({"real_folder_listed",
          formatted(R"(a node listed this machine's folder {}, but sees only the software there; )"
                    R"(name any other file that it needs in "real_files")",
                    in_quotes(utf8(scenario_path(fs::path(path).parent_path()))))});
  }
  return false;
}

void RealFiles::note_execution(const std::string& real) {
  report_.executed.insert(canonical(real));
}

void RealFiles::refuse_change(const std::string& path) const {
  std::error_code ignored;
  const bool is_folder = fs::is_directory(canonical(scenario_path(path)), ignored);
  throw ProgramError{changes_real_file,
                     ", " + excerpt(scenario_path(path)) + "; " + lines_to_add(path, is_folder)};
}

void RealFiles::note_copy(const std::string& path) {
  warn({"real_file_copied",
        formatted("a node changed its copy of this machine's {}; every node starts with that file, "
                  "so move it away if it holds old data",
                  excerpt(scenario_path(path)))});
}

}  // namespace ballast::external
