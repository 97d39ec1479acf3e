// The files of a program as the node's disk. The program writes into a private folder. Each sync
// turns the changes since the last one into records of the node's journal, so that the disk's
// latency and all its faults apply. After a crash, the records that survived fill a new folder.
//
//   file_write  {"file": 1, "at": 4096, "text": "..."}   at most a block; or with "hex"
//   file_size   {"file": 1, "size": 0}
//   file_names  {"/ballast/1/2/node/log": 1, "/tmp/data": "folder", "/tmp/old": null}
//
// As in a journaling file system, any sync makes all changes of names durable, in one record. Only
// the synced file's content becomes durable.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/base/value.h"
#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/item.h"

namespace ballast::external {

// All members throw ProgramError if the machine's own disk fails, or OutputError if it is full.
class Disk {
 public:
  // `journal` is the member of the event `boot`.
  explicit Disk(const Value& journal);
  Disk(const Disk&) = delete;
  ~Disk();

  static bool is_own_record(std::string_view type) { return type.starts_with("file_"); }

  // The folder exists only once it has a file.
  const std::string& folder() const { return folder_; }

  // The bytes that count towards disk_size (control.h).
  std::int64_t used() const;
  [[noreturn]] void report_no_space() const;

  void note_truncation(std::int64_t inode, std::uint64_t size);
  // Returns whether there was anything to write. See control.h for the special inodes.
  bool sync(std::int64_t inode);
  std::vector<Item> take_records() { return std::exchange(records_, {}); }
  // The journal has lost the last records. The next sync of each file writes all of it, because the
  // program may have written the same bytes again.
  void note_loss();

 private:
  struct File {
    Descriptor descriptor;  // keeps the inode from being used again
    std::uint64_t number = 0;
    std::string synced;
    bool is_in_doubt = false;                      // the journal may lack some of `synced`
    std::uint64_t least_size = ~std::uint64_t{0};  // since the last sync
  };
  using Names = std::map<std::string, std::uint64_t>;  // the number of the file; 0 for a folder

  Disk();
  void restore(const std::map<std::uint64_t, std::string>& contents);
  File& adopt(const std::string& path, std::uint64_t number);
  Names scan(std::int64_t synced);
  void write_content(File& file);
  void write_names(const Names& names);

  std::string folder_;
  std::map<std::int64_t, File> files_;  // by inode
  Names names_;                         // as the journal has them
  bool are_names_lost_ = false;
  std::uint64_t last_number_ = 0;
  std::vector<Item> records_;
};

}  // namespace ballast::external
