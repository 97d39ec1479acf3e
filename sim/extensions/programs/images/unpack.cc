// The layers are applied to a tree in memory, while the content of each file goes into a real file
// that is named by its number. Only the finished tree becomes real names. So no name or link in an
// archive can lead out of the cache.
#include "sim/extensions/programs/images/unpack.h"

#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>

#include "sim/base/cancellation.h"
#include "sim/base/sentence.h"
#include "sim/base/text.h"
#include "sim/extensions/programs/images/sha256.h"
#include "sim/scenario/read_file.h"

namespace ballast::external {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view removal_prefix = ".wh.", opaque_marker = ".wh..wh..opq";
constexpr std::size_t max_path_size = 4096;

fs::path cache_folder() {
  for (const auto& [name, rest] : {std::pair{"XDG_CACHE_HOME", ""}, {"HOME", ".cache"}}) {
    const char* value = std::getenv(name);
    if (value != nullptr && value[0] == '/') return fs::path(value) / rest / "ballast/images";
  }
  throw ImageError{"needs a cache; set HOME or XDG_CACHE_HOME"};
}

[[noreturn]] void report_failed_write(const fs::path& file) {
  throw fs::filesystem_error("", file, std::error_code(errno, std::generic_category()));
}

class Unpacker {
 public:
  explicit Unpacker(const fs::path& cache) {
    std::string name = cache / ("unpacking-" + std::string(6, 'X'));
    if (mkdtemp(name.data()) == nullptr) report_failed_write(cache);
    folder_ = name;
    fs::create_directory(folder_ / "contents");
  }
  Unpacker(const Unpacker&) = delete;
  ~Unpacker() {
    std::error_code ignored;
    fs::remove_all(folder_, ignored);
  }

  // Returns the digest of the layer.
  std::string add_layer(const Pieces& layer) {
    Sha256 hash;
    const Pieces hashed = [&] {
      throw_if_cancelled();
      const std::string_view piece = layer();
      count(bytes_of_layers_, piece.size());
      hash.add(piece);
      return piece;
    };
    of_this_layer_.clear();
    ArchiveReader archive(ArchiveReader::Format::tar, hashed);
    while (const std::optional<TarEntry> entry = archive.next()) add(*entry, archive);
    while (!hashed().empty()) continue;
    return hash.finish();
  }

  // Another process may have been quicker, and has then made the same.
  void finish(const fs::path& entry) {
    for (const auto& [path, file] : tree_) {
      const fs::path real = (folder_ / "root").concat(path);
      if (S_ISDIR(file.mode)) fs::create_directory(real);
      if (S_ISLNK(file.mode)) fs::create_symlink(file.target, real);
      if (S_ISREG(file.mode)) fs::create_hard_link(content_of(file), real);
    }
    fs::remove_all(folder_ / "contents");
    if (!(std::ofstream(folder_ / "files", std::ios::binary) << listing_of(tree_) << std::flush))
      report_failed_write(folder_);
    std::error_code error;
    fs::rename(folder_, entry, error);
    if (error && !fs::exists(entry / "files")) throw fs::filesystem_error("", entry, error);
  }

 private:
  static void count(std::uint64_t& sum, std::uint64_t bytes) {
    if (bytes > max_image_bytes || (sum += bytes) > max_image_bytes)
      throw ImageError{"has more than 16 GiB in its layers"};
  }

  fs::path content_of(const ImageFile& file) const {
    return folder_ / "contents" / std::to_string(file.number);
  }

  std::string path_of(const std::string& name) const {
    const fs::path normal = ("/" / fs::path(name)).lexically_normal();
    std::string path =
        name_resolved_in(tree_, normal.has_filename() ? normal : normal.parent_path());
    if (path.size() >= max_path_size) throw ImageError{"has a path of more than 4,095 bytes"};
    return path;
  }

  std::uint32_t new_number() {
    if (last_number_ == max_image_files) throw ImageError{"has more than a million files"};
    return ++last_number_;
  }

  // A removal concerns only the layers below its own.
  void remove_lower_files(const std::string& folder) {
    for (auto [each, end] = below(tree_, folder); each != end;)
      each = of_this_layer_.contains(each->first) ? std::next(each) : tree_.erase(each);
  }

  void place(const std::string& path, const ImageFile& file) {
    const std::string parent = fs::path(path).parent_path();
    if (path != "/" && !of_this_layer_.contains(parent)) {
      const auto old = tree_.find(parent);
      const bool is_folder = old != tree_.end() && S_ISDIR(old->second.mode);
      place(parent, is_folder ? ImageFile(old->second) : ImageFile{new_number(), S_IFDIR | 0755});
    }
    if (!S_ISDIR(tree_.at(parent).mode) || (path == "/" && !S_ISDIR(file.mode)))
      throw ImageError{"has a file in the place of the folder " + in_quotes(parent)};
    if (!S_ISDIR(file.mode)) {
      const auto [first, end] = below(tree_, path);
      for (auto each = first; each != end; ++each) of_this_layer_.erase(each->first);
      tree_.erase(first, end);
    }
    tree_[path] = file;
    of_this_layer_.insert(path);
  }

  // Devices and named pipes are left out.
  void add(const TarEntry& entry, ArchiveReader& archive) {
    const fs::path path = path_of(entry.path);
    const std::string name = path.filename();
    if (name == opaque_marker) return remove_lower_files(path.parent_path());
    if (name.starts_with(removal_prefix)) {
      const std::string removed = path.parent_path() / name.substr(removal_prefix.size());
      if (name == removal_prefix) return;
      remove_lower_files(removed);
      if (!of_this_layer_.contains(removed)) tree_.erase(removed);
    } else if (!entry.same_as.empty()) {
      const auto original = tree_.find(path_of(entry.same_as));
      if (original == tree_.end() || S_ISDIR(original->second.mode))
        throw ImageError{"has a hard link to a file that it lacks, " + in_quotes(entry.same_as)};
      place(path, ImageFile(original->second));
    } else if (S_ISREG(entry.mode) || S_ISDIR(entry.mode) || S_ISLNK(entry.mode)) {
      const std::uint32_t mode = S_ISLNK(entry.mode) ? S_IFLNK | ACCESSPERMS : entry.mode;
      const ImageFile file{new_number(), mode,           entry.user,
                           entry.group,  entry.modified, entry.target};
      if (S_ISREG(file.mode)) write_content(content_of(file), entry.size, archive);
      place(path, file);
    }
  }

  void write_content(const fs::path& real, std::uint64_t size, ArchiveReader& archive) {
    count(bytes_of_files_, size);  // A sparse file is larger than its part of the layer.
    std::ofstream out(real, std::ios::binary);
    for (std::string_view piece; out && !(piece = archive.read()).empty();) out << piece;
    if (!out.flush()) report_failed_write(real);
  }

  fs::path folder_;
  std::uint32_t last_number_ = 1;
  ImageTree tree_{{"/", {1, S_IFDIR | 0755}}};
  std::set<std::string> of_this_layer_;  // with the folders on their way
  std::uint64_t bytes_of_layers_ = 0;
  std::uint64_t bytes_of_files_ = 0;
};

// Returns nothing unless the entry has all its files. A cleaner of old files may have removed some.
std::optional<Unpacked> whole_entry(const fs::path& entry) {
  const FileText listing = read_bytes(entry / "files", result_file_bytes);
  if (listing.status != FileStatus::complete) return {};
  Unpacked found{entry / "root", tree_from(listing.text)};
  std::error_code error;
  const auto names_below_root =
      std::distance(fs::recursive_directory_iterator(found.root, error), {});
  if (error || names_below_root + 1 != std::ssize(found.tree)) return {};
  return found;
}

}  // namespace

Unpacked unpacked(const ImageStore& store, const StoredImage& image, const std::string& digest,
                  const std::vector<std::string>& layer_digests) try {
  const fs::path entry = cache_folder() / digest.substr(digest.find(':') + 1);
  if (fs::exists(entry)) {
    if (std::optional<Unpacked> found = whole_entry(entry)) return std::move(*found);
    fs::remove_all(entry);
  }
  if (image.layers.size() != layer_digests.size())
    throw ImageError{"is damaged: its configuration does not list its layers"};
  fs::create_directories(entry.parent_path());
  Unpacker unpacker(entry.parent_path());
  for (std::size_t i = 0; i < image.layers.size(); ++i) {
    if (unpacker.add_layer(store.open_layer(image.layers[i])) != layer_digests[i])
      throw ImageError{formatted("is damaged: its layer {} does not have its digest", i + 1)};
  }
  unpacker.finish(entry);
  if (std::optional<Unpacked> found = whole_entry(entry)) return std::move(*found);
  throw ImageError{"cannot be read from " + entry.string()};
} catch (const fs::filesystem_error& error) {
  throw ImageError{formatted("cannot be unpacked into {}: {}; XDG_CACHE_HOME moves that folder",
                             cache_folder().string(), error.code().message())};
}

}  // namespace ballast::external
