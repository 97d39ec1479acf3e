// Decides which files of this machine the node of a server can see: software (software.h), the
// text files that its command names, and the folders on the way to them. Data that the same server
// has left here would otherwise enter the run, and its results. A node with an image sees only
// that.
#pragma once

#include <string>
#include <vector>

#include "sim/extensions/programs/host/file_cache.h"
#include "sim/extensions/programs/images/image.h"
#include "sim/protocol/host/program_report.h"

namespace ballast::external {

// Returns the setup with copies of its `real_files` among its `files`. Throws ProgramError if one
// cannot be read, or they do not fit on the disk.
MachineSetup with_real_copies(MachineSetup setup, const Launch& launch);

// Serves one incarnation. A `path` is absolute, and as the node sees it. A `real` path is the
// machine's, and may be relative to the server's folder.
class RealFiles {
 public:
  // The setup and the report must outlive this object.
  RealFiles(const MachineSetup& setup, const Launch& launch, ProgramReport& report);

  // Answers control_look. The report gets a warning if the node may miss a hidden file.
  std::int64_t look_at(const std::string& path, const std::string& real, std::int64_t look,
                       FileCache& own);
  // Answers control_take_folder.
  void take_over_folder(const std::string& path, FileCache& own);
  void warn(Note warning) { report_.warnings.insert(std::move(warning)); }
  void note_execution(const std::string& real);
  // A server tries to change a visible file. Throws ProgramError, with the line to add.
  [[noreturn]] void refuse_change(const std::string& path) const;
  // Any other program sees all files, and has now changed its private copy of one.
  void note_copy(const std::string& path);

 private:
  // Returns an empty path if the file does not exist.
  std::string canonical(const std::string& real) const;
  bool is_visible(const std::string& path, const std::string& real, std::int64_t look);
  bool is_replaced(const std::string& path) const;

  const MachineSetup& setup_;
  const Image* image_;
  ProgramReport& report_;
  std::string directory_;           // canonical
  std::vector<std::string> named_;  // canonical; these are visible, but not the files in them
};

}  // namespace ballast::external
