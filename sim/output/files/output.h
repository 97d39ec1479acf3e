// Writes files atomically, and never over files that Ballast did not write. Each file is prepared
// beside its destination, as NAME.tmp-HOST-PID, and then renamed.
#pragma once

#include <cstddef>
#include <iosfwd>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/errors.h"

namespace ballast {

// Closes a file that was written; throws OutputError if anything went wrong on the way.
void close_or_throw(std::ofstream& out, const std::string& where);

std::string host_name();
// "HOST-PID": tells this process apart from others that write at the same time.
std::string process_name();

// The file or folder to which a path leads through symbolic links, whether or not it exists yet.
// Throws OutputError.
std::string followed(const std::string& path);

// Returns "results/PLACE", for output that the user has not named. Throws OutputError if a part of
// PLACE is a symbolic link; results/ itself may be one.
std::string in_results(const std::string& place);

// This process's temporary name beside a destination. REQUIRES that the symbolic links in `place`
// are resolved.
std::string scratch_name(const std::string& place, unsigned number);

// Temporary files that a process has not renamed to their destination.
struct Leftover {
  enum class Maker { alive, ended, unknown };  // unknown: on another host, without file locks
  std::string path;
  Maker maker = Maker::unknown;
};
std::vector<Leftover> leftovers_of(const std::string& place);

// A running process locks the manifest of the folder that it prepares; the manifest is empty until
// then. A leftover is removed only under that lock, and only if its manifest is not empty.
constexpr std::string_view manifest_file = "manifest.json";
// Makes the file and returns the descriptor that holds its lock, or -1.
int make_locked(const std::string& path);
// Returns the descriptor that holds the lock, or -1 and whether another process has it.
int lock_file(const std::string& path, bool& held_by_other);
// Waits for the lock of the file that has this path, even if another file takes the path meanwhile.
// Returns the descriptor that holds the lock, or -1 if the file is missing or cannot be locked.
int await_lock(const std::string& path);
void unlock(int lock);

// Swaps two folders atomically. Returns false if one is missing or the file system cannot swap.
bool exchange_names(const std::string& a, const std::string& b);

// False for a mount point, and for a folder whose parent is not writable.
bool can_be_renamed(const std::string& path);

// A file that a command writes to a path given by the user.
struct OutputFile {
  std::string path;
  std::string text;
  // The prefix of all files of this kind. An existing file without it belongs to the user.
  std::string begins;
  // False if Ballast has chosen the name. Such a file must not be a symbolic link.
  bool named_by_user = true;
};

// Throws OutputError if the file cannot be written, is an input of the command, or belongs to the
// user. Call this before the work begins; write_files() checks again.
void check_output(const OutputFile& file, const std::vector<std::string>& inputs);

// Writes all files or, on any error, none. Writes directly to pipes and terminals. Creates missing
// folders.
void write_files(const std::vector<OutputFile>& files, const std::vector<std::string>& inputs);

// Makes the texts of files that are too large to hold all at once.
class FileTexts {
 public:
  virtual ~FileTexts() = default;
  virtual std::string text_of(std::size_t index) = 0;
};
// Like the above, but asks for each text once, in place of OutputFile::text.
void write_files(const std::vector<OutputFile>& files, const std::vector<std::string>& inputs,
                 FileTexts* texts);

}  // namespace ballast
