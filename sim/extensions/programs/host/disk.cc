#include "sim/extensions/programs/host/disk.h"

#include <algorithm>
#include <utility>

#include "sim/extensions/programs/host/control.h"

namespace ballast::external {
namespace {

// Makes sure that no extent reaches across this offset.
void split_extent(DiskImage::Content& content, std::uint64_t at) {
  const auto next = content.extents.lower_bound(at);
  if (next == content.extents.begin()) return;
  auto& [begin, bytes] = *std::prev(next);
  if (begin + bytes.size() <= at) return;
  content.extents.emplace_hint(next, at, bytes.substr(at - begin));
  bytes.resize(at - begin);
}

void erase_extents(DiskImage::Content& content, std::uint64_t from, std::uint64_t to) {
  split_extent(content, from);
  split_extent(content, to);
  content.extents.erase(content.extents.lower_bound(from), content.extents.lower_bound(to));
}

void change_content(DiskImage::Content& content, FileChange change) {
  if (change.kind == FileChange::Kind::size) {
    erase_extents(content, change.at, std::max(change.at, content.end));
    content.least_size = std::min(change.at, content.least_size.value_or(change.at));
    content.end = change.at;
    return;
  }
  const std::uint64_t end = change.at + change.bytes.size();
  content.end = std::max(content.end, end);
  if (change.bytes.empty()) return;
  erase_extents(content, change.at, end);
  content.extents.emplace(change.at, std::move(change.bytes));
}

}  // namespace

void DiskImage::add(std::vector<FileChange> changes) {
  std::map<std::uint64_t, Content> changed;
  for (FileChange& change : changes) {
    last_file_ = std::max(last_file_, change.file);
    if (change.kind == FileChange::Kind::name) {
      add_name(std::move(change));
    } else if (change.at <= disk_size) {  // A program can forge a record with `persist`.
      const auto [place, is_first] = changed.try_emplace(change.file);
      if (const Content* before = content_of(change.file); before != nullptr && is_first)
        place->second = *before;
      change_content(place->second, std::move(change));
    }
  }
  for (auto& [file, content] : changed)
    contents_[file] = std::make_shared<const Content>(std::move(content));
}

void DiskImage::add_name(FileChange change) {
  if (const std::string removed = std::exchange(change.removed, {}); !removed.empty())
    names_[removed] = {.kind = FileChange::Kind::name, .removed = removed};
  if (const std::string added = change.added; !added.empty()) names_[added] = std::move(change);
}

const DiskImage::Content* DiskImage::content_of(std::uint64_t file) const {
  const auto found = contents_.find(file);
  return found == contents_.end() ? nullptr : found->second.get();
}

}  // namespace ballast::external
