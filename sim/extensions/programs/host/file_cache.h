// The files of a program during one incarnation. The program works in a private folder, and the
// host reports each change. A sync turns the cached changes of one file or folder into records of
// the node's journal, so that the disk's latency and all its faults apply. See file_change.h.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/host/disk.h"
#include "sim/extensions/programs/images/tree.h"
#include "sim/protocol/host/process.h"

namespace ballast::external {

struct Owner {
  std::uint32_t user = 0;
  std::uint32_t group = 0;
};

// Paths are the program's, and absolute. All members throw ProgramError if the machine's own disk
// fails, or OutputError if it is full.
class FileCache {
 public:
  // Fills a new folder with the installed files, the durable changes, and then those that are still
  // cached. The files that the scenario names belong to `owner`.
  FileCache(const MachineSetup& setup, const NodeDisk& disk, Owner owner = {});
  FileCache(const FileCache&) = delete;
  ~FileCache();

  // The folder exists only once it has a file.
  const std::string& folder() const { return folder_; }

  // Whether the program has written to a file on its disk, in this incarnation.
  bool has_written() const { return has_written_; }

  // Flips a bit in a file, or cuts a file short, before the program starts. Returns a sentence
  // about it, which is empty if the node has no data. Throws ProgramError if the user's pattern
  // matches no file that has data.
  std::string damage(const FileDamage& damage);

  // The bytes that count towards disk_size (control.h).
  std::int64_t used() const;
  [[noreturn]] void report_no_space() const;

  // The time of the changes that follow; see FileChange::made.
  void set_time(Time now);
  // The same for FileAttributes, and the owner of new files.
  void set_wall_time(std::int64_t nanoseconds) { wall_ = nanoseconds; }
  void set_owner(Owner owner) { owner_ = owner; }
  // See control.h. A mode applies if the file is new. Without `bytes`, the file still has them.
  void note_write(std::int64_t inode, std::uint64_t at, std::uint64_t size,
                  std::string_view bytes = {});
  void note_size(std::int64_t inode, std::uint64_t size);
  void note_mapping(std::int64_t inode);
  void note_name(const std::string& added, const std::string& removed, std::uint32_t mode);
  void note_copy(const std::string& path, std::uint32_t mode);
  void note_copy_from_image(const std::string& path, std::int64_t number);
  void note_link(const std::string& path);
  void note_owner(std::int64_t inode, std::int64_t user, std::int64_t group);
  void note_mode(std::int64_t inode, std::uint32_t mode);
  void note_socket(std::int64_t inode);
  void note_modification_time(std::int64_t inode, std::int64_t nanoseconds);
  void note_opening(const std::string& path, std::int64_t inode);

  // Whether the node has removed or replaced the file of this path, or a folder on its way.
  bool has_changed_name(const std::string& path) const;
  // The node sees this file of its image, which from now on has attributes; see control_stat.
  void note_image_file(const ImageFile& file);
  // Replaces a folder of the image by a copy, which can be renamed. `files` has that folder and all
  // that the node sees of the image below it. `root` is the image's real folder.
  void take_over(const ImageTree& files, const std::string& root);
  bool has_links() const { return has_links_; }

  // Null for a folder of the machine. A file that is open keeps its attributes without a name.
  FileAttributes* attributes_of(std::int64_t inode);
  // See ControlAnswer::attribute_edition.
  std::int64_t attribute_edition() const { return attribute_edition_; }
  // Those of all files that have had a name, because a power loss may undo a removal.
  std::vector<FileAttributes> attributes() const;
  // The keys of the scenario's files that the program has opened for the first time.
  std::vector<std::string> take_opened() { return std::exchange(opened_, {}); }
  // See Channel::take_opened_paths().
  std::vector<std::string> take_opened_paths() { return std::exchange(opened_paths_, {}); }

  // Syncs a file, a folder or sync_everything. `path` is that of a folder. Returns whether there
  // was anything to write.
  bool sync(std::int64_t inode, const std::string& path);
  std::vector<FileChange> take_synced() { return std::exchange(synced_, {}); }
  // The journal has refused these changes. As in Linux, their pages count as clean, so no later
  // sync writes them (Rebello et al., ATC 2020). Names and sizes stay dirty, and so do mapped
  // pages, because a repeated store cannot be seen.
  void note_failure(std::vector<FileChange> changes);
  // Returns the changes that no sync has taken, and changes nothing.
  std::vector<FileChange> peek_at_cache() const;
  // Copies the files with their modes into a new folder. Throws OutputError.
  void copy_to(const std::string& target) const;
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
    bool was_written = false;  // An earlier incarnation has changed its content.
  };

  // The attributes of the image's files have numbers beyond those of the node's own.
  static constexpr std::uint64_t image_numbers = std::uint64_t{1} << 30;

  FileCache();
  void require_written(bool succeeded) const;
  std::vector<FileChange> install(const std::vector<InstalledFile>& files);
  void replace(const InstalledFile& file);
  void touch(std::int64_t inode);
  void write_back_content(const std::string& path);
  std::vector<std::uint64_t> files_for(std::string_view pattern) const;
  void restore_names(const DiskImage& installed, const DiskImage& changed);
  void restore_content(File& file, const DiskImage::Content& content);
  std::uint64_t number_of(std::int64_t inode) const;
  std::int64_t inode_of(const std::string& path) const;
  void copy_attributes_from_image(const std::string& path, std::int64_t number);
  void give_number_to_folder(const std::string& path);
  std::uint64_t add_entry(const std::string& entry, const std::string& path,
                          std::uint64_t number_if_new);
  void drop_name(std::uint64_t number);
  void rename_paths(const std::string& old_folder, const std::string& new_folder);
  std::string entry_of(const std::string& path) const;
  bool lies_in_tmpfs(std::string_view path) const;
  void cache(FileChange change);
  void cache_write(std::uint64_t number, std::uint64_t at, std::string_view bytes);
  void compare_mapping(std::uint64_t number);
  void sync_changes(std::uint64_t number);
  void sync_folder(const std::string& folder);

  std::string folder_;
  std::vector<std::string> tmpfs_folders_;
  std::vector<std::string> volumes_;
  bool is_ext4_ = false;
  bool has_written_ = false;
  bool has_links_ = false;
  Time now_;
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, File> files_;            // by number, because inodes differ between runs
  std::map<std::int64_t, std::uint64_t> numbers_;  // by inode
  std::map<std::string, std::uint64_t> entries_;
  std::map<std::string, std::uint64_t> installed_folders_;  // by path
  std::set<std::string> changed_entries_;                   // in any incarnation
  std::int64_t wall_ = 0;
  Owner owner_;
  std::map<std::uint64_t, FileAttributes> attributes_;  // The key is the number of the file.
  std::int64_t attribute_edition_ = 0;
  // Maps the inode of a removed file to its number, because the file may still be open.
  std::map<std::int64_t, std::uint64_t> unlinked_;
  // Maps the number of each installed file that nobody has opened to its key in the scenario.
  std::map<std::uint64_t, std::string> unopened_;
  std::vector<std::string> opened_;
  std::vector<std::string> opened_paths_;
  // The host does not see a store into mapped memory, so such files are compared with a copy.
  std::map<std::uint64_t, std::string> mapped_;
  Time compared_;
  std::map<std::uint64_t, std::vector<FileChange>> cache_;  // by file; all names are under 0
  std::uint64_t cached_bytes_ = 0;
  std::vector<FileChange> synced_;
  std::vector<FileChange> failed_;  // writes that the program has not repeated as a whole
};

}  // namespace ballast::external
