#include "sim/extensions/programs/images/store.h"

#include <algorithm>
#include <filesystem>
#include <memory>

#include "sim/base/sentence.h"
#include "sim/extensions/programs/line.h"
#include "sim/scenario/read_file.h"

namespace ballast::external {
namespace {

namespace fs = std::filesystem;
using enum ArchiveReader::Format;

constexpr std::size_t max_small_file = 4 << 20;  // Registries take no larger manifest.
constexpr std::size_t max_small_bytes = 256 << 20;
constexpr int max_nested_indexes = 4;

// Returns the name of a file within the store, which no ".." can leave.
std::string within_store(const fs::path& name) {
  return ("/" / name).lexically_normal().relative_path();
}

std::string blob_of(const Value& descriptor) {
  std::string digest = get(descriptor, "digest").text;
  std::ranges::replace(digest, ':', '/');
  return within_store("blobs/" + digest);
}

std::string full_name(std::string name) {
  name.erase(std::min(name.find('@'), name.size()));
  for (const std::string_view usual : {"docker.io/", "localhost/", "library/"}) {
    if (name.starts_with(usual)) name.erase(0, usual.size());
  }
  return name.find(':', name.rfind('/') + 1) == name.npos ? name + ":latest" : name;
}

bool is_for_another_platform(const Value& descriptor) {
  const Value* platform = descriptor.find("platform");
  return platform != nullptr &&
         (get(*platform, "os").text != "linux" || get(*platform, "architecture").text != "amd64");
}

}  // namespace

Value json_of_image(const std::string& text, const std::string& file) {
  Value value;
  if (const std::string why = parse_line(text, value); !why.empty())
    throw ImageError{formatted("has a {} that is no JSON: {}", in_quotes(file), why)};
  return value;
}

std::vector<std::string> texts_of(const Value& list) {
  std::vector<std::string> texts;
  for (const Value& each : list.children) texts.push_back(each.text);
  return texts;
}

bool StoredImage::is_called(const std::string& name) const {
  return std::ranges::contains(names, full_name(name), full_name);
}

bool ImageStore::is_at(const std::string& path) {
  std::error_code ignored;
  const auto has = [&](const char* name) { return fs::exists(fs::path(path) / name, ignored); };
  return !fs::is_directory(path, ignored) || has("oci-layout") ||
         (has("manifest.json") && has("repositories"));
}

ImageStore::ImageStore(std::string path) : path_(std::move(path)) {
  std::error_code error;
  const fs::file_status status = fs::status(path_, error);
  if (error) throw ImageError{"cannot be read: " + error.message()};
  is_folder_ = fs::is_directory(status);
  if (!is_folder_ && !fs::is_regular_file(status)) throw ImageError{"is no file and no folder"};
  if (!is_folder_) read_small_files();
  if (has("manifest.json")) {
    for (const Value& each : json_of_image(text_of("manifest.json"), "manifest.json").children) {
      images_.push_back({texts_of(get(each, "RepoTags")), within_store(get(each, "Config").text),
                         texts_of(get(each, "Layers"))});
    }
  } else if (has("index.json")) {
    for (const Value& each :
         get(json_of_image(text_of("index.json"), "index.json"), "manifests").children)
      add_descriptor(each, {}, 0);
  } else {
    throw ImageError{
        "is neither an archive of `docker save` nor an OCI layout; unpack an archive of plain "
        "files, as of `docker export`, and name the folder"};
  }
}

void ImageStore::read_small_files() {
  std::size_t bytes = 0;
  ArchiveReader archive(tar, path_);
  while (const std::optional<TarEntry> entry = archive.next()) {
    const std::string name = within_store(entry->path);
    if (!entry->target.empty())
      links_[name] = within_store(fs::path(name).parent_path() / entry->target);
    if (!entry->same_as.empty()) links_[name] = within_store(entry->same_as);
    if (entry->size == 0 || entry->size > max_small_file) continue;
    std::string_view piece = archive.read();
    const std::size_t first = piece.find_first_not_of(" \t\r\n");
    if (first == piece.npos || (piece[first] != '{' && piece[first] != '[')) continue;
    if ((bytes += entry->size) > max_small_bytes) throw ImageError{"has over 256 MiB of manifests"};
    for (std::string& text = small_files_[name]; !piece.empty(); piece = archive.read())
      text += piece;
  }
}

bool ImageStore::has(const std::string& file) const {
  std::error_code ignored;
  return is_folder_ ? fs::exists(fs::path(path_) / file, ignored) : small_files_.contains(file);
}

// A layout may name an image by its tag alone. The name of the layout is then that of the image.
void ImageStore::add_descriptor(const Value& descriptor, std::vector<std::string> names,
                                int depth) {
  if (is_for_another_platform(descriptor) || depth > max_nested_indexes) return;
  for (const char* key : {"io.containerd.image.name", "org.opencontainers.image.ref.name"}) {
    const std::string& name = get(get(descriptor, "annotations"), key).text;
    if (name.empty()) continue;
    names.push_back(name);
    if (name.find_first_of(":/") == name.npos)
      names.push_back((fs::path(path_) / "").parent_path().stem().string() + ':' + name);
  }
  const Value content = json_of_image(text_of(blob_of(descriptor)), blob_of(descriptor));
  for (const Value& each : get(content, "manifests").children)
    add_descriptor(each, names, depth + 1);
  if (content.find("config") == nullptr) return;
  StoredImage& image = images_.emplace_back(names, blob_of(get(content, "config")));
  for (const Value& layer : get(content, "layers").children) image.layers.push_back(blob_of(layer));
}

std::string ImageStore::text_of(const std::string& file) const {
  if (!has(file)) throw ImageError{"lacks its file " + in_quotes(file)};
  if (!is_folder_) return small_files_.at(file);
  FileText content = read_bytes(fs::path(path_) / file, max_small_file);
  if (content.status != FileStatus::complete)
    throw ImageError{formatted("cannot be read: {}: {}", in_quotes(file), content.why)};
  return std::move(content.text);
}

Pieces ImageStore::open_layer(const std::string& file) const {
  std::string name = within_store(file);
  if (links_.contains(name)) name = links_.at(name);
  const std::string missing = "lacks its layer " + in_quotes(file);
  std::shared_ptr<ArchiveReader> layer;
  if (std::error_code ignored; is_folder_) {
    if (!fs::is_regular_file(fs::path(path_) / name, ignored)) throw ImageError{missing};
    layer = std::make_shared<ArchiveReader>(stream, (fs::path(path_) / name).string());
  } else {
    const auto archive = std::make_shared<ArchiveReader>(tar, path_);
    std::optional<TarEntry> entry = archive->next();
    while (entry && within_store(entry->path) != name) entry = archive->next();
    if (!entry) throw ImageError{missing};
    layer = std::make_shared<ArchiveReader>(stream, Pieces([archive] { return archive->read(); }));
  }
  layer->next();
  return [layer] { return layer->read(); };
}

}  // namespace ballast::external
