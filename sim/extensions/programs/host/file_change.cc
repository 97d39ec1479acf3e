#include "sim/extensions/programs/host/file_change.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include "sim/base/json_writer.h"
#include "sim/base/text.h"
#include "sim/extensions/programs/line.h"
#include "sim/protocol/host/effects.h"

namespace ballast::external {
namespace {

constexpr std::array<std::string_view, 3> record_types{"file_write", "file_size", "file_name"};
constexpr auto write_type = record_types[static_cast<std::size_t>(FileChange::Kind::write)];
constexpr std::uint64_t sector_size = 512;

std::uint64_t number_in(const Value& body, std::string_view key) {
  return static_cast<std::uint64_t>(number_at(body, key));
}

std::optional<FileChange> change_in(std::string_view type, const Value& body) {
  const auto found = std::ranges::find(record_types, type);
  if (found == record_types.end()) return std::nullopt;
  const auto kind = static_cast<FileChange::Kind>(found - record_types.begin());
  return FileChange{kind,
                    number_in(body, "file"),
                    get(body, "path").text,
                    Time{integer_of(get(body, "time")).value_or(0)},
                    number_in(body, kind == FileChange::Kind::size ? "size" : "at"),
                    bytes_in(body),
                    get(body, "appends").truth,
                    get(body, "is_folder").truth,
                    get(body, "added").text,
                    get(body, "removed").text};
}

// Decides the fate of each change, and collects the words for those that are lost.
class Writeback {
 public:
  Writeback(FileSystem system, Time now, Stream& draws)
      : is_ordered_(system == FileSystem::ext4), now_(now), draws_(draws) {}

  void add(const FileChange& change) {
    if (change.is_in_memory) return;
    decide(change);
    paths_.resize(undone_.size(), change.path);
    if (change.kind == FileChange::Kind::name) is_removed_[change.path] = change.added.empty();
  }

  PowerLoss take() {
    std::map<std::string_view, std::uint64_t> counts;
    for (const std::string& each : undone_) ++counts[each];
    std::vector<std::string> parts;
    FileLoss loss;
    std::map<std::string_view, std::size_t> places;
    for (std::size_t i = 0; i < undone_.size(); ++i) {
      const std::uint64_t count = std::exchange(counts[undone_[i]], 0);
      if (count == 0) continue;
      parts.push_back(count == 1 ? undone_[i] : formatted("{} ({} times)", undone_[i], count));
      const auto [place, is_new] = places.try_emplace(paths_[i], loss.files.size());
      if (is_new) loss.files.push_back({.path = paths_[i], .was_removed = is_removed_[paths_[i]]});
      loss.files[place->second].changes.push_back(parts.back());
    }
    if (has_lost_name_) loss.remark = "a change of a name needs a sync of its folder";
    loss.sentence = parts.empty() ? "nothing" : joined({joined(parts, "; "), loss.remark}, "; ");
    return {std::move(survivors_), std::move(loss)};
  }

 private:
  // How far the writeback of a file had come. The number 0 stands for the names.
  struct Progress {
    std::uint64_t eighths = 0;  // the chance of each change to survive
    bool keeps_size = false;
    std::set<std::uint64_t> lost_sectors = {};
  };

  void decide(const FileChange& change) {
    if (change.has_failed) {
      return undone_.push_back(formatted("the write of bytes {}..{} of {}, whose sync had failed",
                                         change.at, change.at + change.bytes.size() - 1,
                                         change.path));
    }
    if (change.is_written_back(now_)) return survivors_.push_back(change);
    switch (change.kind) {
      case FileChange::Kind::write:
        return add_write(change);
      case FileChange::Kind::size:
        return add_size(change);
      case FileChange::Kind::name:
        return add_name(change);
    }
  }

  Progress& progress_of(std::uint64_t file) {
    constexpr std::array<std::uint64_t, 6> chances{0, 0, 4, 4, 7, 8};
    const auto [entry, is_new] = files_.try_emplace(file);
    if (is_new) {
      entry->second.eighths = chances[draws_.below(chances.size())];
      entry->second.keeps_size = draws_.below(2) == 0 && !is_ordered_;
    }
    return entry->second;
  }
  bool survives(const Progress& progress) { return draws_.below(8) < progress.eighths; }

  void add_write(const FileChange& change) {
    Progress& progress = progress_of(change.file);
    const std::uint64_t end = change.at + change.bytes.size();
    const bool leaves_zeros = change.appends && progress.keeps_size;
    const auto keep = [&](std::uint64_t from, std::uint64_t to) {
      survivors_.push_back({change.kind, change.file, change.path, change.made, from,
                            change.bytes.substr(from - change.at, to - from)});
    };
    for (std::uint64_t from = change.at, to = 0; from < end; from = to) {
      const std::uint64_t sector = from / sector_size;
      to = std::min((sector + 1) * sector_size, end);
      if (survives(progress) && !progress.lost_sectors.contains(sector)) {
        keep(from, to);
        continue;
      }
      progress.lost_sectors.insert(sector);
      if (is_ordered_ && change.appends) progress.eighths = 0;
      if (leaves_zeros && to == end) keep(end, end);
      if (range_.file != change.file || range_.to != from || range_.line != undone_.size()) {
        undone_.emplace_back();
        range_ = {change.file, from, to, undone_.size()};
      }
      range_.to = to;
      undone_.back() = formatted("the write of bytes {}..{} of {}{}", range_.from, to - 1,
                                 change.path, leaves_zeros ? ", which kept its new size" : "");
    }
  }

  void add_size(const FileChange& change) {
    Progress& progress = progress_of(change.file);
    if (survives(progress)) return survivors_.push_back(change);
    progress = {};
    undone_.push_back(
        formatted("the resizing of {} to {}", change.path, counted(change.at, "byte")));
  }

  void add_name(const FileChange& change) {
    if (survives(progress_of(0)) && !lost_entries_.contains(change.added) &&
        !lost_entries_.contains(change.removed) &&
        (lost_entries_.empty() || (!is_ordered_ && !change.follows_all_names())))
      return survivors_.push_back(change);
    lost_entries_.insert({change.added, change.removed});
    lost_entries_.erase("");
    has_lost_name_ = true;
    undone_.push_back(formatted("the {} {}",
                                change.added.empty()     ? "removal of"
                                : change.removed.empty() ? "creation of"
                                                         : "rename to",
                                change.path));
  }

  bool is_ordered_;
  Time now_;
  Stream& draws_;
  std::map<std::uint64_t, Progress> files_;
  std::set<std::string> lost_entries_;
  std::vector<FileChange> survivors_;
  std::vector<std::string> undone_;
  std::vector<std::string> paths_;  // It has an element for each one of `undone_`.
  std::map<std::string, bool> is_removed_;
  bool has_lost_name_ = false;
  // The last lost bytes, and their place in undone_ from 1.
  struct {
    std::uint64_t file, from, to;
    std::size_t line;
  } range_{};
};

}  // namespace

bool FileChange::follows_all_names() const {
  return !removed.empty() &&
         (is_folder || (!added.empty() && parent_of(added) != parent_of(removed)));
}

Item FileChange::record() const {
  Item item{record_types[static_cast<std::size_t>(kind)], ""};
  JsonWriter w(item.body);
  w.begin_object().member("path", path).member("file", file);
  if (kind == Kind::size) w.member("size", at);
  if (kind == Kind::write) write_bytes(w.member("at", at), bytes);
  if (appends) w.member("appends", true);
  if (is_folder) w.member("is_folder", true);
  if (!added.empty()) w.member("added", added);
  if (!removed.empty()) w.member("removed", removed);
  w.member("time", made.ns).end_object();
  return item;
}

std::optional<FileChange> file_change(const Item& record) {
  if (!is_file_record(record.type)) return std::nullopt;
  // A program can forge a record with `persist`, whose body may be any value.
  const bool is_object = record.body.starts_with('{');
  return change_in(record.type, is_object ? parsed_own(record.body, Bodies::parsed) : Value{});
}

std::string_view write_kind_of(const Item& record) {
  // Most records are pages of data, which need not be parsed.
  if (record.type == write_type) return WriteKinds::write;
  const std::optional<FileChange> change = file_change(record);
  if (!change) return record.type;
  if (change->kind == FileChange::Kind::size) return WriteKinds::truncate;
  if (change->removed.empty()) return WriteKinds::create;
  return change->added.empty() ? WriteKinds::remove : WriteKinds::rename;
}

// FileChange::record() puts the path first, so the page of data need not be parsed.
std::string_view file_written_by(const Item& record) {
  constexpr std::string_view before = R"({"path":")", after = R"(","file":)";
  std::string_view body = record.body;
  if (record.type != write_type || !body.starts_with(before)) return {};
  body.remove_prefix(before.size());
  return body.substr(0, body.find(after));
}

std::vector<FileChange> read_changes(const Value& records) {
  std::vector<FileChange> changes;
  for (const Value& record : records.children) {
    if (auto change = change_in(get(record, "type").text, get(record, "body")))
      changes.push_back(std::move(*change));
  }
  return changes;
}

std::vector<UnsyncedFile> unsynced_files_in(std::span<const FileChange> cache, Time now) {
  std::map<std::string, UnsyncedFile> files;
  std::map<std::string, std::vector<std::pair<std::uint64_t, std::uint64_t>>> written;
  for (const FileChange& change : cache) {
    if (change.is_in_memory || change.survives_any_power_loss(now)) continue;
    UnsyncedFile& file = files[change.path];
    if (change.kind == FileChange::Kind::size) file.is_resized = true;
    if (change.kind == FileChange::Kind::write)
      written[change.path].emplace_back(change.at, change.at + change.bytes.size());
    if (change.kind == FileChange::Kind::name)
      file.naming = change.added.empty()     ? "removed"
                    : change.removed.empty() ? "created"
                                             : "renamed";
  }
  std::vector<UnsyncedFile> result;
  for (auto& [path, file] : files) {
    file.path = path;
    std::ranges::stable_sort(written[path]);
    for (std::uint64_t counted_to = 0; const auto& [from, to] : written[path]) {
      file.bytes += std::max(to, counted_to) - std::max(from, counted_to);
      counted_to = std::max(to, counted_to);
    }
    result.push_back(std::move(file));
  }
  return result;
}

PowerLoss after_power_loss(std::span<const FileChange> cache, FileSystem system, Time now,
                           Stream& draws) {
  Writeback writeback(system, now, draws);
  for (const FileChange& change : cache) writeback.add(change);
  return writeback.take();
}

}  // namespace ballast::external
