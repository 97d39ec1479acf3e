#include "sim/extensions/programs/journal.h"

#include <algorithm>
#include <span>
#include <utility>

namespace ballast::external {

std::uint64_t ProgramJournal::bytes() const {
  Fingerprint content;
  for (const Item& record : std::span(records_).subspan(folded_.count)) fold(content, record);
  return folded_.bytes + content.words() * sizeof(std::uint64_t);
}

void ProgramJournal::unfold(std::uint64_t index) {
  if (index < first_ + folded_.count) folded_ = {.image = first_image_};
}

void ProgramJournal::replace(std::uint64_t index, Item record) {
  unfold(index);
  records_[index - first_] = std::move(record);
}

void ProgramJournal::drop_before(std::uint64_t index) {
  unfold(first_);
  records_.erase(records_.begin(), records_.begin() + static_cast<std::ptrdiff_t>(index - first_));
  first_ = index;
}

void ProgramJournal::drop_from(std::uint64_t index) {
  unfold(index);
  first_ = std::min(first_, index);
  if (index < size()) records_.resize(index - first_);
}

std::vector<FileChange> ProgramJournal::changes(std::uint64_t from, std::uint64_t to) const {
  std::vector<FileChange> found;
  for (const Item& record : std::span(records_).subspan(from - first_, to - from)) {
    if (auto change = file_change(record)) found.push_back(std::move(*change));
  }
  return found;
}

DiskImage ProgramJournal::image(std::uint64_t end) const {
  Folded start = end >= first_ + folded_.count ? folded_ : Folded{.image = first_image_};
  start.image.add(changes(first_ + start.count, end));
  return std::move(start.image);
}

const DiskImage& ProgramJournal::fold_all() {
  folded_ = {records_.size(), bytes(), image(size())};
  return folded_.image;
}

}  // namespace ballast::external
