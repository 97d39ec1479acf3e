// The changes that a program makes to its files, and their fate in a power loss. A change waits in
// the machine's cache until a sync makes it a record of the node's journal.
//
// The model follows Pillai et al., "All File Systems Are Not Created Equal" (OSDI 2014).
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sim/base/random.h"
#include "sim/base/value.h"
#include "sim/extensions/programs/host/setup.h"
#include "sim/extensions/programs/item.h"
#include "sim/protocol/host/program_report.h"
#include "sim/protocol/host/program_view.h"

namespace ballast::external {

// Linux writes a dirty page back after this time (vm.dirty_expire_centisecs).
inline constexpr Duration writeback_age{30'000'000'000};

// Files and folders have numbers. An *entry* is a name in a folder: "7/log" in the program's folder
// 7, or a whole path in a folder of the machine. So renaming a folder changes one entry.
struct FileChange {
  // As records: file_write, file_size and file_name.
  enum class Kind : std::uint8_t { write, size, name };

  Kind kind = Kind::write;
  std::uint64_t file = 0;
  std::string path = {};   // for people
  Time made = {};          // on the machine's monotonic clock
  std::uint64_t at = 0;    // write: the offset; size: the new size
  std::string bytes = {};  // write: at most a page. Without any, the file still grows to `at`.
  bool appends = false;    // write
  bool is_folder = false;  // name
  // name: entries, of which one may be empty. A rename has both, and is atomic.
  std::string added = {};
  std::string removed = {};
  bool has_failed =
      false;  // write: a sync has failed, so the bytes can be read but never reach the disk
  // The file lies in a tmpfs. No sync writes the change, and a power loss undoes it.
  bool is_in_memory = false;

  bool is_written_back(Time now) const { return now - made >= writeback_age; }
  bool survives_any_power_loss(Time now) const {
    return is_written_back(now) && !has_failed && !is_in_memory;
  }
  // Whether this reaches the disk only after all earlier changes of names. Otherwise a file could
  // be left in a folder that does not exist.
  bool follows_all_names() const;
  Item record() const;
};

// Of an entry or a path.
inline std::string parent_of(const std::string& name) { return name.substr(0, name.rfind('/')); }
// The number 0 stands for a folder of the machine.
inline std::string entry_in(std::uint64_t folder, const std::string& path) {
  return folder == 0 ? path : std::to_string(folder) + path.substr(path.rfind('/'));
}

inline bool is_file_record(std::string_view type) { return type.starts_with("file_"); }
// Nothing for a record of another type.
std::optional<FileChange> file_change(const Item& record);
// Returns one of the WriteKinds for a change of a file, and the type of any other record.
std::string_view write_kind_of(const Item& record);
// Returns the path of a file_write, with the escapes of JSON. It is empty for any other record.
std::string_view file_written_by(const Item& record);
// Takes an array of {"type": ..., "body": ...}, as in the event `write_error`.
std::vector<FileChange> read_changes(const Value& records);

// Returns the files of which a power loss could undo some of these changes, by path.
std::vector<UnsyncedFile> unsynced_files_in(std::span<const FileChange> cache, Time now);

struct PowerLoss {
  std::vector<FileChange> survivors;
  // Its sentence reads like "the write of bytes 512..900 of log; the rename to state", or
  // "nothing".
  FileLoss undone;
};
// Any sector and any change of a name may survive or not, with three exceptions. Old changes
// survive. The changes of one sector, or of one entry, survive in their order. The writes after a
// lost change of size are lost too. REQUIRES that `cache` has the changes of each file, and those
// of all names, in their order.
//
// With ext4 (data=ordered), the changes of all names survive in their order, and so do the appends
// to a file.
PowerLoss after_power_loss(std::span<const FileChange> cache, FileSystem system, Time now,
                           Stream& draws);

}  // namespace ballast::external
