// How the files of an image become the node's own.
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <ranges>

#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/host/control.h"
#include "sim/extensions/programs/host/file_cache.h"

namespace ballast::external {

// A folder is renamed only once it is the node's own, so the entries of the image's files stay the
// same.
bool FileCache::has_changed_name(const std::string& path) const {
  for (std::string each = path; each.size() > 1; each = parent_of(each)) {
    const auto folder = installed_folders_.find(parent_of(each));
    if (changed_entries_.contains(
            entry_in(folder == installed_folders_.end() ? 0 : folder->second, each)))
      return true;
  }
  return false;
}

void FileCache::note_image_file(const ImageFile& file) {
  constexpr std::int64_t second = 1'000'000'000, latest = 9'000'000'000;
  const std::int64_t time = std::clamp<std::int64_t>(file.modified, 0, latest) * second;
  const std::uint64_t number = image_numbers + file.number;
  attributes_.try_emplace(number, number, file.mode, time, time, file.user, file.group);
}

void FileCache::note_copy_from_image(const std::string& path, std::int64_t number) {
  note_copy(path, 0);
  copy_attributes_from_image(path, number);
}

void FileCache::copy_attributes_from_image(const std::string& path, std::int64_t number) {
  const FileAttributes* original = attributes_of(-number);
  require_success(original != nullptr);
  FileAttributes& copy = *attributes_of(inode_of(path));
  const std::uint64_t own_number = copy.file;
  copy = *original;
  copy.file = own_number;
  has_links_ |= S_ISLNK(copy.mode);
}

// The node's own files in the folder have had whole paths as their entries.
void FileCache::give_number_to_folder(const std::string& path) {
  const Time now = std::exchange(now_, now_ - writeback_age);
  note_name(path, {}, 0);
  const std::uint64_t folder = number_of(inode_of(path));
  std::vector<std::string> inside;
  for (auto at = entries_.lower_bound(path + '/');
       at != entries_.end() && at->first.starts_with(path + '/'); ++at) {
    if (parent_of(at->first) == path) inside.push_back(at->first);
  }
  for (const std::string& entry : inside) {
    const std::uint64_t number = entries_.extract(entry).mapped();
    entries_[entry_in(folder, entry)] = number;
    cache({.kind = FileChange::Kind::name,
           .file = number,
           .path = files_[number].path,
           .made = now_,
           .is_folder = files_[number].is_folder,
           .added = entry_in(folder, entry),
           .removed = entry});
  }
  now_ = now;
}

// The copies count as written back. So must the changes of names in the folder, and those before.
void FileCache::take_over(const ImageTree& files, const std::string& root) {
  const std::string folder = files.begin()->first + '/';
  bool is_needed = false;
  for (FileChange& change : cache_[0] | std::views::reverse) {
    is_needed |= change.added.starts_with(folder) || change.removed.starts_with(folder);
    if (is_needed) change.made = now_ - writeback_age;
  }
  for (const auto& [path, file] : files) {
    const std::string real = folder_ + path;
    if (S_ISDIR(file.mode)) {
      require_written(mkdir(real.c_str(), 0755) == 0 || errno == EEXIST);
      if (number_of(inode_of(path)) == 0) give_number_to_folder(path);
      continue;
    }
    std::error_code error;
    if (S_ISLNK(file.mode)) {
      require_written((std::ofstream(real, std::ios::binary) << file.target << std::flush).good());
    } else {
      require_written(std::filesystem::copy_file(root + path, real, error));
    }
    require_success(chmod(real.c_str(), S_ISLNK(file.mode) ? int{mode_of_link_file} : 0644) == 0);
    note_copy(path, 0);
  }
  // This comes last, because each new name has touched its folder.
  for (const auto& [path, file] : files) copy_attributes_from_image(path, file.number);
}

}  // namespace ballast::external
