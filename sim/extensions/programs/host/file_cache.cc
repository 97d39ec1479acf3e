#include "sim/extensions/programs/host/file_cache.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <tuple>

#include "sim/base/errors.h"
#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/host/control.h"

namespace ballast::external {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t page_size = 4096;
constexpr Duration comparison_interval{5'000'000'000};

std::string new_folder_name() {
  std::uint64_t word = 0;
  require_success(getentropy(&word, sizeof word) == 0);
  std::error_code error;
  const fs::path parent = fs::absolute(fs::temp_directory_path(error), error);
  return ((error ? "/tmp" : parent) / ("ballast-node-" + to_hex(word))).string();
}

struct stat status_of(const std::string& path) {
  struct stat status{};
  require_success(lstat(path.c_str(), &status) == 0);
  return status;
}

std::string for_people(const std::string& path) {
  constexpr std::string_view here = BALLAST_GUEST_DIRECTORY "/";
  return visible(path.substr(path.starts_with(here) ? here.size() : 0));
}

// A program can forge a record with `persist`.
bool stays_inside(const std::string& entry) {
  return !entry.contains('\0') && (entry + "/").find("/../") == std::string::npos;
}

bool allow_more_descriptors() {
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  return setrlimit(RLIMIT_NOFILE, &limit) == 0;
}

std::string read_bytes(const Descriptor& file, std::uint64_t at, std::uint64_t size) {
  std::string bytes(size, '\0');
  require_success(pread(file.get(), bytes.data(), size, static_cast<off_t>(at)) >= 0);
  return bytes;
}

std::int64_t inode_at(const std::string& path) {
  return static_cast<std::int64_t>(status_of(path).st_ino);
}

// The attributes of a file that was there before the run. The mode 0 stands for the usual one.
FileAttributes first_attributes(std::uint64_t number, bool is_folder, std::uint32_t mode = 0) {
  constexpr std::int64_t time = std::int64_t{first_second} * 1'000'000'000;
  if (mode == 0) mode = is_folder ? 0755 : 0644;
  return {number, (is_folder ? S_IFDIR : S_IFREG) | mode, time, time};
}

}  // namespace

FileCache::FileCache() : folder_(new_folder_name()) {}

// Every incarnation begins with the same changes, so the files keep their numbers. The folders on
// the way get numbers too, so that a start script can remove or rename them.
std::vector<FileChange> FileCache::install(const std::vector<InstalledFile>& files) {
  std::vector<FileChange> changes;
  std::map<std::string, std::uint64_t>& folders = installed_folders_;
  const auto add = [&](const std::string& path, bool is_folder) {
    const std::string parent = parent_of(path);
    changes.push_back({.kind = FileChange::Kind::name,
                       .file = ++last_number_,
                       .is_folder = is_folder,
                       .added = entry_in(folders[parent], path)});
    return last_number_;
  };
  for (const InstalledFile& file : files) {
    for (std::size_t end = 0; (end = file.path.find('/', end + 1)) != std::string::npos;) {
      const std::string folder = file.path.substr(0, end);
      if (!folders.contains(folder)) folders[folder] = add(folder, true);
    }
    const bool is_folder = file.path.ends_with('/');
    const std::uint64_t number = is_folder ? folders[parent_of(file.path)] : add(file.path, false);
    const std::uint32_t mode = file.mode == 0 && file.text.starts_with("#!") ? 0755 : file.mode;
    FileAttributes& attributes = attributes_[number] = first_attributes(number, is_folder, mode);
    if (!file.key.empty())
      std::tie(attributes.user, attributes.group) = std::pair(owner_.user, owner_.group);
    if (is_folder) continue;
    changes.push_back({.file = number, .bytes = file.text});
    if (!file.key.empty()) unopened_[number] = file.key;
  }
  return changes;
}

// The constructor delegates, so that an error still runs the destructor.
FileCache::FileCache(const MachineSetup& setup, const NodeDisk& disk, Owner owner) : FileCache() {
  owner_ = owner;
  tmpfs_folders_ = setup.tmpfs_folders;
  volumes_ = setup.volumes;
  is_ext4_ = setup.file_system == FileSystem::ext4;
  DiskImage installed, changed = disk.durable;
  installed.add(install(setup.files));
  changed.add(disk.cached);
  last_number_ = std::max(last_number_, changed.last_file());
  restore_names(installed, changed);
  for (const auto& [entry, change] : changed.names()) changed_entries_.insert(entry);
  for (const FileAttributes& each : disk.attributes) attributes_[each.file] = each;
  for (auto& [number, file] : files_) {
    if (file.is_folder) continue;
    if (S_ISLNK(attributes_[number].mode)) {
      require_success(fchmod(file.descriptor.get(), mode_of_link_file) == 0);
      has_links_ = true;
    }
    for (const DiskImage* image : {&installed, &changed}) {
      if (const auto* content = image->content_of(number)) restore_content(file, *content);
    }
    file.was_written = changed.content_of(number) != nullptr;
  }
  for (const FileChange& change : disk.cached) cache(change);
  for (const InstalledFile& file : setup.replaced_files) replace(file);
}

void FileCache::restore_content(File& file, const DiskImage::Content& content) {
  const auto resize = [&](std::uint64_t size) {
    require_written(ftruncate(file.descriptor.get(), static_cast<off_t>(size)) == 0);
    file.size = size;
  };
  if (content.least_size) resize(*content.least_size);
  if (content.end > file.size) resize(content.end);
  for (const auto& [at, bytes] : content.extents) {
    const ssize_t written =
        pwrite(file.descriptor.get(), bytes.data(), bytes.size(), static_cast<off_t>(at));
    require_written(written >= 0);
    if (written < std::ssize(bytes)) report_no_space();
  }
}

// A new file takes the name, whatever the server has done to the old one. No power loss undoes
// that.
void FileCache::replace(const InstalledFile& file) {
  const std::string real = folder_ + file.path;
  unlink(real.c_str());
  if (!(std::ofstream(real, std::ios::binary) << file.text << std::flush)) {
    throw ProgramError{
        not_covered,
        formatted(": its new version needs the file {}, but there is no place for it any more",
                  for_people(file.path))};
  }
  // The earlier changes of names must not come back after this one, or be lost before it.
  for (FileChange& change : cache_[0]) change.made = now_ - writeback_age;
  set_wall_time(first_attributes(0, false).modified);
  note_copy(file.path, file.text.starts_with("#!") ? 0755 : 0644);
  unopened_[number_of(inode_at(real))] = file.key;
}

// Returns the numbers of the files on the disk that match, in ascending order.
std::vector<std::uint64_t> FileCache::files_for(std::string_view pattern) const {
  const std::string at_end = formatted("*/{}", pattern.substr(pattern.starts_with('/') ? 1 : 0));
  std::vector<std::uint64_t> numbers;
  for (const auto& [number, file] : files_) {
    if (file.is_folder || lies_in_tmpfs(file.path) || S_ISLNK(attributes_.at(number).mode))
      continue;
    if (pattern == FileDamage::any_file
            ? file.was_written
            : fnmatch(at_end.c_str(), ("/" + file.path).c_str(), 0) == 0)
      numbers.push_back(number);
  }
  return numbers;
}

// Each file is equally likely, so that a small index is hit as often as a large log. Within the
// file, the damage begins at a byte that is not 0, because servers preallocate far more than they
// use. A file that has only zeros is passed over.
std::string FileCache::damage(const FileDamage& damage) {
  Stream draws(damage.seed, Purpose::damage, 0);
  for (std::vector<std::uint64_t> numbers = files_for(damage.file); !numbers.empty();) {
    const std::uint64_t number = numbers[draws.below(numbers.size())];
    std::erase(numbers, number);
    File& file = files_[number];
    const std::string content = read_bytes(file.descriptor, 0, file.size);
    const auto used = content.size() - static_cast<std::size_t>(std::ranges::count(content, '\0'));
    if (used == 0) continue;
    std::size_t at = content.find_first_not_of('\0');
    for (std::uint64_t left = draws.below(used); left > 0; --left)
      at = content.find_first_not_of('\0', at + 1);
    std::string sentence;
    if (damage.truncates) {
      require_written(ftruncate(file.descriptor.get(), static_cast<off_t>(at)) == 0);
      cache({FileChange::Kind::size, number, file.path, now_, file.size = at});
      sentence = formatted("cut {} from {} to {}", file.path, content.size(), counted(at, "byte"));
    } else {
      const std::uint64_t bit = draws.below(8);
      const char flipped = static_cast<char>(content[at] ^ 1 << bit);
      require_written(pwrite(file.descriptor.get(), &flipped, 1, static_cast<off_t>(at)) == 1);
      cache_write(number, at, {&flipped, 1});
      sentence = formatted("flipped bit {} of byte {} of {}", bit, at, file.path);
    }
    // Only what is on the disk can rot, so no power loss may undo the damage or the data around it.
    for (FileChange& change : cache_[number]) change.made = now_ - writeback_age;
    return "bit_rot has " + sentence;
  }
  if (damage.file == FileDamage::any_file) return {};
  constexpr std::size_t max_listed = 8;
  std::vector<std::string> paths;
  for (const std::uint64_t number : files_for(FileDamage::any_file)) {
    if (paths.size() < max_listed) paths.push_back(files_[number].path);
  }
  throw ProgramError{
      scenario_is_wrong,
      formatted(": the file {} of bit_rot matches none with data{}{}", in_quotes(damage.file),
                paths.empty() ? "" : "; the node has ", joined(paths))};
}

FileCache::~FileCache() {
  std::error_code ignored;
  fs::remove_all(folder_, ignored);
}

std::int64_t FileCache::used() const {
  std::int64_t bytes = 0;
  std::error_code error;
  for (fs::recursive_directory_iterator at(folder_, error), end; !error && at != end;
       at.increment(error)) {
    bytes += size_of_name;
    if (at->is_regular_file(error))
      bytes += static_cast<std::int64_t>(at->file_size(error) / at->hard_link_count(error));
  }
  return bytes;
}

void FileCache::report_no_space() const {
  throw OutputError{ErrorCode::cannot_write,
                    fs::path(folder_).parent_path().string() +
                        ": no space is left for the files of the nodes; free some, or set TMPDIR"};
}

void FileCache::require_written(bool succeeded) const {
  if (!succeeded && (errno == ENOSPC || errno == EDQUOT)) report_no_space();
  require_success(succeeded);
}

// Walks down from the machine's folders, so a name whose folder was lost is lost too.
void FileCache::restore_names(const DiskImage& installed, const DiskImage& changed) {
  std::map<std::string, const FileChange*> entries;
  for (const DiskImage* image : {&installed, &changed}) {
    for (const auto& [entry, change] : image->names()) entries[entry] = &change;
  }
  std::erase_if(entries, [](const auto& each) {
    return each.second->added.empty() || !stays_inside(each.first);
  });
  if (entries.empty()) return;
  require_written(mkdir(folder_.c_str(), 0700) == 0);
  std::map<std::uint64_t, std::string> paths;
  // For each folder, how its entries and their paths begin.
  std::vector<std::pair<std::string, std::string>> folders{{"/", "/"}};
  for (std::size_t i = 0; i < folders.size(); ++i) {
    const auto [prefix, place] = folders[i];
    for (auto at = entries.lower_bound(prefix);
         at != entries.end() && at->first.starts_with(prefix); ++at) {
      const FileChange& change = *at->second;
      const std::string path = place + at->first.substr(prefix.size());
      const std::string real = folder_ + path;
      const auto [first, is_new] = paths.try_emplace(change.file, real);
      if (change.is_folder && !is_new) continue;
      std::error_code ignored;
      fs::create_directories(parent_of(real), ignored);
      const int result = !is_new            ? link(first->second.c_str(), real.c_str())
                         : change.is_folder ? mkdir(real.c_str(), 0755)
                                            : creat(real.c_str(), 0644);
      // A folder exists already if it lies on the way to a file in a folder of the machine.
      require_written(result >= 0 || (change.is_folder && errno == EEXIST));
      if (is_new && !change.is_folder) close(result);
      add_entry(at->first, path, change.file);
      if (change.is_folder) folders.emplace_back(formatted("{}/", change.file), path + "/");
    }
  }
}

// Returns 0 for a folder of the machine, and for a file that has lost its name.
std::uint64_t FileCache::number_of(std::int64_t inode) const {
  const auto found = numbers_.find(inode);
  return found == numbers_.end() ? 0 : found->second;
}

std::int64_t FileCache::inode_of(const std::string& path) const { return inode_at(folder_ + path); }

std::string FileCache::entry_of(const std::string& path) const {
  if (path.empty()) return {};
  if (utf8(path) != path) throw ProgramError{not_covered, ": the name of a file is not UTF-8"};
  require_success(path.starts_with('/') && stays_inside(path));
  return entry_in(number_of(inode_at(folder_ + parent_of(path))), path);
}

// Returns the number of the file.
std::uint64_t FileCache::add_entry(const std::string& entry, const std::string& path,
                                   std::uint64_t number_if_new) {
  const std::string real = folder_ + path;
  const struct stat status = status_of(real);
  const auto [inode, number] =
      *numbers_.try_emplace(static_cast<std::int64_t>(status.st_ino), number_if_new).first;
  File& file = files_[number];
  file.path = for_people(path);
  if (file.names++ == 0) {
    file.inode = inode;
    file.is_folder = S_ISDIR(status.st_mode);
    attributes_.try_emplace(number, first_attributes(number, file.is_folder));
    const int flags = (file.is_folder ? O_RDONLY : O_RDWR) | O_CLOEXEC | O_NOFOLLOW;
    file.descriptor.reset(open(real.c_str(), flags));
    if (file.descriptor.get() < 0 && errno == EMFILE && allow_more_descriptors())
      file.descriptor.reset(open(real.c_str(), flags));
    require_success(file.descriptor.get() >= 0);
  }
  last_number_ = std::max(last_number_, number);
  drop_name(std::exchange(entries_[entry], number));
  return number;
}

void FileCache::drop_name(std::uint64_t number) {
  if (number == 0 || --files_[number].names > 0) return;
  numbers_.erase(files_[number].inode);
  if (!files_[number].is_folder) unlinked_[files_[number].inode] = number;
  mapped_.erase(number);
  files_.erase(number);
  // The dirty pages of a deleted file are dropped.
  std::vector<FileChange>& dirty = cache_[number];
  for (; !dirty.empty() && !dirty.back().is_written_back(now_); dirty.pop_back())
    cached_bytes_ -= dirty.back().bytes.size();
}

void FileCache::rename_paths(const std::string& old_folder, const std::string& new_folder) {
  for (auto& [number, file] : files_) {
    if (file.path.starts_with(old_folder + '/'))
      file.path.replace(0, old_folder.size(), new_folder);
  }
}

void FileCache::note_name(const std::string& added, const std::string& removed,
                          std::uint32_t mode) {
  ++attribute_edition_;
  FileChange change{.kind = FileChange::Kind::name,
                    .path = for_people(added.empty() ? removed : added),
                    .made = now_,
                    .added = entry_of(added),
                    .removed = entry_of(removed)};
  // A rename between two names of one file does nothing.
  if (!removed.empty() && access((folder_ + removed).c_str(), F_OK) == 0) return;
  changed_entries_.insert({change.added, change.removed});
  if (!added.empty()) {
    const bool replaces = entries_.contains(change.added);
    const std::uint64_t number_if_new = last_number_ + 1;
    change.file = add_entry(change.added, added, number_if_new);
    // Before a file replaces another, ext4 writes its data (auto_da_alloc).
    if (is_ext4_ && replaces) {
      for (FileChange& each : cache_[change.file]) each.made = now_ - writeback_age;
    }
    change.is_folder = files_[change.file].is_folder;
    FileAttributes& attributes = attributes_[change.file];
    if (change.file == number_if_new)
      attributes = {change.file, (change.is_folder ? S_IFDIR : S_IFREG) | mode,
                    wall_,       wall_,
                    owner_.user, owner_.group};
    attributes.changed = wall_;
  }
  for (const std::string& path : {added, removed}) {
    const std::int64_t folder = path.empty() ? 0 : inode_at(folder_ + parent_of(path));
    if (number_of(folder) != 0) touch(folder);
  }
  if (change.is_folder && !removed.empty()) rename_paths(for_people(removed), change.path);
  if (const auto gone = entries_.extract(change.removed)) {
    change.is_folder = files_[gone.mapped()].is_folder;
    drop_name(gone.mapped());
  }
  cache(std::move(change));
}

// The machine's file has been on its disk all along, so the copy counts as written back.
void FileCache::note_copy(const std::string& path, std::uint32_t mode) {
  const Time now = std::exchange(now_, now_ - writeback_age);
  note_name(path, {}, mode);
  now_ = now;
  write_back_content(path);
}

void FileCache::write_back_content(const std::string& path) {
  const Time now = std::exchange(now_, now_ - writeback_age);
  const struct stat status = status_of(folder_ + path);
  note_write(static_cast<std::int64_t>(status.st_ino), 0,
             static_cast<std::uint64_t>(status.st_size));
  now_ = now;
}

// A link that has survived a power loss has its target.
void FileCache::note_link(const std::string& path) {
  note_name(path, {}, S_IFLNK | ACCESSPERMS);
  write_back_content(path);
  has_links_ = true;
}

FileAttributes* FileCache::attributes_of(std::int64_t inode) {
  if (inode < 0) {
    const auto found = attributes_.find(image_numbers - static_cast<std::uint64_t>(inode));
    if (found != attributes_.end()) return &found->second;
  }
  if (const std::uint64_t number = number_of(inode)) return &attributes_[number];
  return unlinked_.contains(inode) ? &attributes_[unlinked_[inode]] : nullptr;
}

std::vector<FileAttributes> FileCache::attributes() const {
  std::vector<FileAttributes> all;
  for (const auto& [number, each] : attributes_) all.push_back(each);
  return all;
}

void FileCache::touch(std::int64_t inode) {
  if (FileAttributes* attributes = attributes_of(inode))
    attributes->modified = attributes->changed = wall_;
}

void FileCache::note_modification_time(std::int64_t inode, std::int64_t nanoseconds) {
  ++attribute_edition_;
  touch(inode);
  if (FileAttributes* attributes = attributes_of(inode)) attributes->modified = nanoseconds;
}

void FileCache::note_mode(std::int64_t inode, std::uint32_t mode) {
  ++attribute_edition_;
  if (FileAttributes* attributes = attributes_of(inode)) {
    attributes->mode = (attributes->mode & S_IFMT) | mode;
    attributes->changed = wall_;
  }
}

void FileCache::note_owner(std::int64_t inode, std::int64_t user, std::int64_t group) {
  ++attribute_edition_;
  if (FileAttributes* attributes = attributes_of(inode)) {
    if (user != -1) attributes->user = static_cast<std::uint32_t>(user);
    if (group != -1) attributes->group = static_cast<std::uint32_t>(group);
    attributes->changed = wall_;
  }
}

void FileCache::note_socket(std::int64_t inode) {
  ++attribute_edition_;
  if (FileAttributes* attributes = attributes_of(inode))
    attributes->mode = S_IFSOCK | (attributes->mode & ALLPERMS);
}

void FileCache::note_opening(const std::string& path, std::int64_t inode) {
  opened_paths_.push_back(for_people(path));
  if (const auto first = unopened_.extract(number_of(inode))) opened_.push_back(first.mapped());
}

bool FileCache::lies_in_tmpfs(std::string_view path) const {
  const auto holds_it = [&](const std::string& folder) {
    return path.starts_with(folder) && path.substr(folder.size()).starts_with('/');
  };
  return std::ranges::any_of(tmpfs_folders_, holds_it) && std::ranges::none_of(volumes_, holds_it);
}

void FileCache::cache(FileChange change) {
  change.is_in_memory = lies_in_tmpfs(change.path);
  if (change.has_failed) return failed_.push_back(std::move(change));
  if ((cached_bytes_ += change.bytes.size()) > disk_size)
    throw ProgramError{not_covered, ": it has written more than 1 GiB that it has not synced"};
  cache_[change.kind == FileChange::Kind::name ? 0 : change.file].push_back(std::move(change));
}

void FileCache::cache_write(std::uint64_t number, std::uint64_t at, std::string_view bytes) {
  File& file = files_[number];
  has_written_ = has_written_ || !lies_in_tmpfs(file.path);
  while (!bytes.empty()) {
    const std::string_view page = bytes.substr(0, page_size - at % page_size);
    cache({FileChange::Kind::write, number, file.path, now_, at, std::string(page),
           at + page.size() > file.size});
    std::erase_if(failed_, [&](const FileChange& old) {
      return old.file == number && at <= old.at && old.at + old.bytes.size() <= at + page.size();
    });
    bytes.remove_prefix(page.size());
    file.size = std::max(file.size, at += page.size());
  }
}

void FileCache::note_write(std::int64_t inode, std::uint64_t at, std::uint64_t size,
                           std::string_view bytes) {
  touch(inode);
  const std::uint64_t number = number_of(inode);
  if (number == 0 || at > disk_size || size > disk_size) return;
  std::string in_file;
  if (bytes.empty()) bytes = in_file = read_bytes(files_[number].descriptor, at, size);
  cache_write(number, at, bytes);
  if (!mapped_.contains(number)) return;
  mapped_[number].resize(files_[number].size);
  if (!bytes.empty()) mapped_[number].replace(at, bytes.size(), bytes);
}

void FileCache::note_size(std::int64_t inode, std::uint64_t size) {
  touch(inode);
  const std::uint64_t number = number_of(inode);
  if (number == 0 || size > disk_size || std::exchange(files_[number].size, size) == size) return;
  cache({FileChange::Kind::size, number, files_[number].path, now_, size});
  if (mapped_.contains(number)) mapped_[number].resize(size);
}

void FileCache::note_mapping(std::int64_t inode) {
  const std::uint64_t number = number_of(inode);
  if (number != 0 && !mapped_.contains(number))
    mapped_[number] = read_bytes(files_[number].descriptor, 0, files_[number].size);
}

// A store gets the time of the last periodic comparison, so that it never seems younger than it is.
void FileCache::compare_mapping(std::uint64_t number) {
  std::string& old = mapped_[number];
  std::string content = read_bytes(files_[number].descriptor, 0, old.size());
  const Time now = std::exchange(now_, compared_);
  for (std::size_t at = 0; at < content.size(); at += page_size) {
    const std::string_view page = std::string_view(content).substr(at, page_size);
    if (old.compare(at, page_size, page) != 0) cache_write(number, at, page);
  }
  now_ = now;
  if (content != old) note_modification_time(files_[number].inode, wall_);
  old = std::move(content);
}

void FileCache::set_time(Time now) {
  now_ = now;
  if (now - compared_ < comparison_interval) return;
  for (const auto& each : mapped_) compare_mapping(each.first);
  compared_ = now;
}

void FileCache::sync_changes(std::uint64_t number) {
  for (FileChange& change : std::exchange(cache_[number], {})) {
    if (change.is_in_memory) {
      cache_[number].push_back(std::move(change));
      continue;
    }
    cached_bytes_ -= change.bytes.size();
    synced_.push_back(std::move(change));
  }
  if (cache_[number].empty()) cache_.erase(number);
}

void FileCache::sync_folder(const std::string& folder) {
  std::vector<FileChange> names = std::exchange(cache_[0], {});
  const auto is_inside = [&](const FileChange& change) {
    const auto has = [&](const std::string& entry) {
      return !entry.empty() && parent_of(entry) == folder;
    };
    return has(change.added) || has(change.removed);
  };
  std::size_t needed = 0;  // the first ones, in whichever folder
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (is_inside(names[i]) && names[i].follows_all_names()) needed = i;
  }
  for (std::size_t i = 0; i < names.size(); ++i) {
    const bool is_synced = (i < needed || is_inside(names[i])) && !names[i].is_in_memory;
    std::vector<FileChange>& place = is_synced ? synced_ : cache_[0];
    place.push_back(std::move(names[i]));
  }
}

bool FileCache::sync(std::int64_t inode, const std::string& path) {
  const std::size_t before = synced_.size();
  const std::uint64_t number = number_of(inode);
  if (number != 0 && lies_in_tmpfs(files_[number].path + '/')) return false;
  // A sync of any metadata commits ext4's journal, and with it all names.
  const auto is_own_name = [&](const FileChange& each) { return each.file == number; };
  if (is_ext4_ && (!path.empty() || std::ranges::any_of(cache_[0], is_own_name) ||
                   std::ranges::any_of(cache_[number], &FileChange::appends)))
    sync_changes(0);
  if (inode == sync_everything) {
    for (const auto& each : mapped_) compare_mapping(each.first);
    for (auto next = cache_.begin(); next != cache_.end();) sync_changes((next++)->first);
  } else if (!path.empty()) {
    sync_folder(number != 0 ? formatted("{}", number) : path == "/" ? "" : path);
  } else if (number != 0) {
    if (mapped_.contains(number)) compare_mapping(number);
    sync_changes(number);
  }
  return synced_.size() > before;
}

void FileCache::note_failure(std::vector<FileChange> changes) {
  for (FileChange& change : changes) {
    change.has_failed = change.kind == FileChange::Kind::write && !change.is_written_back(now_) &&
                        !mapped_.contains(change.file);
  }
  std::ranges::move(take_cache(), std::back_inserter(changes));
  for (FileChange& change : changes) cache(std::move(change));
}

std::vector<FileChange> FileCache::peek_at_cache() const {
  std::vector<FileChange> changes = failed_;
  for (const auto& [number, each] : cache_) changes.insert(changes.end(), each.begin(), each.end());
  for (const auto& [number, old] : mapped_) {
    const File& file = files_.at(number);
    const std::string content = read_bytes(file.descriptor, 0, old.size());
    for (std::size_t at = 0; at < content.size(); at += page_size) {
      std::string page = content.substr(at, page_size);
      if (old.compare(at, page_size, page) == 0) continue;
      changes.push_back({FileChange::Kind::write, number, file.path, now_, at, std::move(page)});
      changes.back().is_in_memory = lies_in_tmpfs(file.path);
    }
  }
  return changes;
}

// The owner keeps all rights to the copies, and so can remove them.
void FileCache::copy_to(const std::string& target) const try {
  fs::create_directories(target);
  if (!fs::exists(folder_)) return;
  for (const fs::directory_entry& each : fs::recursive_directory_iterator(folder_)) {
    const std::string copy = target + each.path().string().substr(folder_.size());
    const auto found = attributes_.find(number_of(inode_at(each.path())));
    const std::uint32_t mode = found != attributes_.end()
                                   ? found->second.mode
                                   : first_attributes(0, each.is_directory()).mode;
    if (S_ISLNK(mode)) {
      const File& link = files_.at(found->first);
      fs::create_symlink(read_bytes(link.descriptor, 0, link.size), copy);
    }
    if (S_ISSOCK(mode) || S_ISLNK(mode)) continue;
    each.is_directory() ? fs::create_directory(copy) : fs::copy_file(each.path(), copy);
    const std::uint32_t owner = each.is_directory() ? S_IRWXU : S_IRUSR | S_IWUSR;
    fs::permissions(copy, static_cast<fs::perms>((mode & ACCESSPERMS) | owner));
  }
} catch (const fs::filesystem_error& error) {
  throw OutputError{ErrorCode::cannot_write,
                    formatted("{}: cannot write: {}", visible(target), error.code().message())};
}

std::vector<FileChange> FileCache::take_cache() {
  sync(sync_everything, {});
  for (auto& [number, in_memory] : std::exchange(cache_, {}))
    std::ranges::move(in_memory, std::back_inserter(synced_));
  cached_bytes_ = 0;
  // The next incarnation applies these last, so they must have the present bytes.
  for (FileChange& change : std::exchange(failed_, {})) {
    const auto found = files_.find(change.file);
    if (found == files_.end() || found->second.size <= change.at) continue;
    const File& file = found->second;
    change.bytes = read_bytes(file.descriptor, change.at,
                              std::min<std::uint64_t>(change.bytes.size(), file.size - change.at));
    synced_.push_back(std::move(change));
  }
  return take_synced();
}

}  // namespace ballast::external
