// What the files of a hosted program hold between two incarnations.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/extensions/programs/host/file_change.h"

namespace ballast::external {

// What stat() says about a file or a folder. These values are no part of the journal: they outlast
// every crash, as if the file system wrote them at once.
struct FileAttributes {
  std::uint64_t file = 0;  // This is the same number as in FileChange.
  std::uint32_t mode = 0;  // with the bits of its type
  // In nanoseconds on the program's wall clock: the last change of the content, and of anything.
  std::int64_t modified = 0;
  std::int64_t changed = 0;
  std::uint32_t user = 0;  // Only a node with an image shows these two.
  std::uint32_t group = 0;
  BALLAST_DESCRIBE(FileAttributes, file, mode, modified, changed, user, group);
};

// The net effect of a series of changes, on whichever files were installed before them. It has no
// byte that a later change has replaced. Copies share the content of their files.
class DiskImage {
 public:
  // To apply it, resize the file to `least_size`, let it grow to `end`, and write the extents.
  struct Content {
    std::optional<std::uint64_t> least_size;
    std::map<std::uint64_t, std::string> extents;  // The key is the offset. They do not overlap.
    std::uint64_t end = 0;
  };

  // Costs as much as the files that these changes touch.
  void add(std::vector<FileChange> changes);

  bool empty() const { return names_.empty() && contents_.empty(); }
  // Has the last change of each entry, which either adds or removes it.
  const std::map<std::string, FileChange>& names() const { return names_; }
  // Returns null if no change has touched the bytes or the size of the file.
  const Content* content_of(std::uint64_t file) const;
  std::uint64_t last_file() const { return last_file_; }  // the highest number in any change

 private:
  void add_name(FileChange change);

  std::map<std::string, FileChange> names_;
  std::map<std::uint64_t, std::shared_ptr<const Content>> contents_;
  std::uint64_t last_file_ = 0;
};

struct NodeDisk {
  DiskImage durable;
  std::vector<FileChange> cached = {};  // No sync has taken these.
  std::vector<FileAttributes> attributes = {};
};

}  // namespace ballast::external
