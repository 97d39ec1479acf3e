#include "sim/extensions/programs/journal.h"

#include <doctest/doctest.h>

#include <map>
#include <string>
#include <vector>

#include "sim/base/random.h"

namespace ballast::external::journal_test {
namespace {

constexpr std::uint64_t file_count = 3, largest = 200;
const std::string installed(largest / 2, 'i');

FileChange random_change(Stream& draws) {
  FileChange change{.file = 1 + draws.below(file_count), .at = draws.below(largest)};
  if (draws.below(5) == 0) {
    change.kind = FileChange::Kind::size;
  } else {
    for (std::uint64_t left = draws.below(40); left > 0; --left)
      change.bytes += static_cast<char>(draws.below(256));
  }
  return change;
}

std::string replayed(const std::vector<FileChange>& changes, std::uint64_t file) {
  std::string bytes = installed;
  for (const FileChange& each : changes) {
    if (each.file != file) continue;
    if (each.kind == FileChange::Kind::size || each.at > bytes.size()) bytes.resize(each.at);
    bytes.replace(each.at, each.bytes.size(), each.bytes);
  }
  return bytes;
}

std::string restored(const DiskImage& image, std::uint64_t file) {
  std::string bytes = installed;
  const DiskImage::Content* content = image.content_of(file);
  if (content == nullptr) return bytes;
  bytes.resize(content->least_size.value_or(bytes.size()));
  if (content->end > bytes.size()) bytes.resize(content->end);
  std::uint64_t covered = 0;
  for (const auto& [at, extent] : content->extents) {
    REQUIRE(at >= covered);
    covered = at + extent.size();
    bytes.replace(at, extent.size(), extent);
  }
  return bytes;
}

TEST_CASE("the image of a journal equals a replay, also after damage and rollbacks") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    Stream draws(seed, Purpose::damage, 0);
    ProgramJournal journal;
    std::vector<FileChange> changes;
    for (int step = 0; step < 60; ++step) {
      journal.records().push_back(changes.emplace_back(random_change(draws)).record());
      const std::uint64_t place = draws.below(changes.size());
      const std::uint64_t action = draws.below(12);
      if (action == 0) journal.replace(place, (changes[place] = random_change(draws)).record());
      if (action == 1) changes.resize(place);
      if (action == 1) journal.drop_from(place);
      if (action > 8) journal.fold_all();
      for (std::uint64_t file = 1; file <= file_count; ++file)
        REQUIRE(restored(journal.image(journal.size()), file) == replayed(changes, file));
      Fingerprint all;
      for (const FileChange& each : changes) fold(all, each.record());
      REQUIRE(journal.bytes() == all.words() * 8);
    }
  }
}

TEST_CASE("an image keeps only the last of many writes to one place, and its copies keep theirs") {
  DiskImage image;
  image.add({{.file = 1, .bytes = "old"}});
  const DiskImage copy = image;
  image.add(std::vector<FileChange>(100, {.file = 1, .bytes = "new"}));
  using Extents = std::map<std::uint64_t, std::string>;
  CHECK(image.content_of(1)->extents == Extents{{0, "new"}});
  CHECK(copy.content_of(1)->extents == Extents{{0, "old"}});
}

}  // namespace
}  // namespace ballast::external::journal_test
