// Finds the images in an archive of `docker save` or in an OCI layout, which may each be a tar file
// or a folder. See https://github.com/opencontainers/image-spec.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "sim/base/value.h"
#include "sim/extensions/programs/images/tar.h"

namespace ballast::external {

struct StoredImage {
  std::vector<std::string> names;
  std::string config;               // This and the layers are files of the store.
  std::vector<std::string> layers;  // The lowest comes first.

  // "redis" is "docker.io/library/redis:latest", as in Docker.
  bool is_called(const std::string& name) const;
};

// All members throw ImageError.
class ImageStore {
 public:
  // Whether the path is anything but a plain folder.
  static bool is_at(const std::string& path);
  explicit ImageStore(std::string path);

  // Leaves out the images of an index that are for other platforms than Linux on x86-64.
  const std::vector<StoredImage>& images() const { return images_; }
  // Returns the text of a small file.
  std::string text_of(const std::string& file) const;
  // Returns the content of a layer, without its compression.
  Pieces open_layer(const std::string& file) const;

 private:
  void read_small_files();
  bool has(const std::string& file) const;
  void add_descriptor(const Value& descriptor, std::vector<std::string> names, int depth);

  std::string path_;
  bool is_folder_;
  // An archive is read once, for these two.
  std::map<std::string, std::string> small_files_;
  std::map<std::string, std::string> links_;
  std::vector<StoredImage> images_;
};

// Parses a file of an image, or throws ImageError.
Value json_of_image(const std::string& text, const std::string& file);
// Returns the strings of a list, which may be null.
std::vector<std::string> texts_of(const Value& list);

}  // namespace ballast::external
