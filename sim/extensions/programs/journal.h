// The records that a program has written. Those of its files are also folded into an image, so
// that only one start has to read each of them. Faults may still damage or undo any record.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/extensions/programs/host/disk.h"
#include "sim/extensions/programs/item.h"

namespace ballast::external {

// Records are numbered from the first that the program has ever written.
class ProgramJournal {
 public:
  // Has the records from first() on. The caller may only append to them.
  std::vector<Item>& records() { return records_; }
  const Item& operator[](std::uint64_t index) const { return records_[index - first_]; }
  std::uint64_t first() const { return first_; }
  std::uint64_t size() const { return first_ + records_.size(); }
  // See Process::journal_bytes().
  std::uint64_t bytes() const;

  // The records change these files, in place of an empty disk. REQUIRES that there is none yet.
  void begin_with(const DiskImage& files) { folded_.image = first_image_ = files; }
  void replace(std::uint64_t index, Item record);
  void drop_before(std::uint64_t index);
  void drop_from(std::uint64_t index);

  std::vector<FileChange> changes(std::uint64_t from, std::uint64_t to) const;
  // Returns the files as the records before `end` leave them.
  DiskImage image(std::uint64_t end) const;
  // Returns the image of all records, and lets later calls go on from there.
  const DiskImage& fold_all();

 private:
  // What the first `count` elements of `records_` add up to.
  struct Folded {
    std::size_t count = 0;
    std::uint64_t bytes = 0;
    DiskImage image;
  };

  // The record with this number has changed or gone.
  void unfold(std::uint64_t index);

  std::vector<Item> records_;
  std::uint64_t first_ = 0;
  DiskImage first_image_;
  Folded folded_;
};

}  // namespace ballast::external
