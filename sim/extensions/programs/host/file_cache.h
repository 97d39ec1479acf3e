// The files of a program during one incarnation. The program works in a private folder, and the
// host reports each change. A sync turns the cached changes of one file or folder into records of
// the node's journal, so that the disk's latency and all its faults apply. See file_change.h.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/host/file_change.h"

namespace ballast::external {

// Paths are the program's, and absolute. All members throw ProgramError if the machine's own disk
// fails, or OutputError if it is full.
class FileCache {
 public:
  // Fills a new folder with the installed files, the durable changes, and then those that are still
  // cached.
  FileCache(const MachineSetup& setup, const std::vector<FileChange>& durable,
            std::vector<FileChange> cached);
  FileCache(const FileCache&) = delete;
  ~FileCache();

  // The folder exists only once it has a file.
  const std::string& folder() const { return folder_; }

  // The bytes that count towards disk_size (control.h).
  std::int64_t used() const;
  [[noreturn]] void report_no_space() const;

  // The time of the changes that follow; see FileChange::made.
  void set_time(Time now);
  // See control.h.
  void note_write(std::int64_t inode, std::uint64_t at, std::uint64_t size);
  void note_size(std::int64_t inode, std::uint64_t size);
  void note_mapping(std::int64_t inode);
  void note_name(const std::string& added, const std::string& removed);
  void note_copy(const std::string& path);

  // Syncs a file, a folder or sync_everything. `path` is that of a folder. Returns whether there
  // was anything to write.
  bool sync(std::int64_t inode, const std::string& path);
  std::vector<FileChange> take_synced() { return std::exchange(synced_, {}); }
  // The journal has refused these changes. As in Linux, their pages count as clean, so no later
  // sync writes them (Rebello et al., ATC 2020). Names and sizes stay dirty, and so do mapped
  // pages, because a repeated store cannot be seen.
  void note_failure(std::vector<FileChange> changes);
  // Ends the incarnation.
  std::vector<FileChange> take_cache();

 private:
  // A file or a folder that the program has made, while it has a name.
  struct File {
    Descriptor descriptor;  // keeps the inode from being used again
    std::int64_t inode = 0;
    std::string path;
    bool is_folder = false;
    std::uint32_t names = 0;
    std::uint64_t size = 0;
  };

  FileCache();
  void require_written(bool succeeded) const;
  void restore_names(const std::vector<FileChange>& changes);
  std::uint64_t number_of(std::int64_t inode) const;
  std::uint64_t add_entry(const std::string& entry, const std::string& path,
                          std::uint64_t number_if_new);
  void drop_name(std::uint64_t number);
  std::string entry_of(const std::string& path) const;
  void cache(FileChange change);
  void cache_write(std::uint64_t number, std::uint64_t at, std::string_view bytes);
  void compare_mapping(std::uint64_t number);
  void sync_changes(std::uint64_t number);
  void sync_folder(const std::string& folder);

  std::string folder_;
  bool is_ext4_ = false;
  Time now_;
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, File> files_;            // by number, because inodes differ between runs
  std::map<std::int64_t, std::uint64_t> numbers_;  // by inode
  std::map<std::string, std::uint64_t> entries_;
  // The host does not see a store into mapped memory, so such files are compared with a copy.
  std::map<std::uint64_t, std::string> mapped_;
  Time compared_;
  std::map<std::uint64_t, std::vector<FileChange>> cache_;  // by file; all names are under 0
  std::uint64_t cached_bytes_ = 0;
  std::vector<FileChange> synced_;
  std::vector<FileChange> failed_;  // writes that the program has not repeated as a whole
};

}  // namespace ballast::external
