// The image of a container: the root of a group's nodes, and the defaults of their processes.
#pragma once

#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/images/unpack.h"

namespace ballast::external {

struct Account {
  std::uint32_t user = 0;
  std::uint32_t group = 0;
  std::string home = "/";
};

// All threads share an image. The members throw ProgramError.
class Image {
 public:
  // Takes "PATH" or "PATH#NAME". It reads no layer yet. The result lasts until the simulator ends.
  static const Image& at(const std::string& directory, const std::string& reference);
  // Returns null if the launch has none.
  static const Image* of(const Launch& launch);
  Image(const std::string& path, const std::string& name, std::string reference);

  // The member "config" of the image's configuration, with "Cmd", "Env" and so on. It is null for
  // a plain folder.
  const Value& defaults() const { return defaults_; }
  // That of the configuration, which `docker images` shows as the id. For a plain folder it covers
  // the names, modes, sizes and times of the files.
  std::string digest() const;
  const std::string& root() const { return content().root; }
  const ImageTree& tree() const { return content().tree; }
  // Follows links. Returns null if there is no such file.
  const ImageFile* find(const std::string& path) const;
  // Takes USER or USER:GROUP, each a name or a number, and by default the image's.
  Account account(const std::string& given) const;

 private:
  const Unpacked& content() const;
  ProgramError refusal(const std::string& sentence) const;
  std::vector<std::string> entry_in(const std::string& file, const std::string& word) const;

  std::string path_;
  std::string reference_;
  std::optional<ImageStore> store_;
  StoredImage stored_;
  Value defaults_;
  std::vector<std::string> layer_digests_;
  mutable std::string digest_;
  mutable std::mutex mutex_;
  mutable std::optional<Unpacked> content_;
};

// Returns the folder in which the processes of a launch with an image begin, without links.
std::string working_folder_of(const Launch& launch);
// Takes a result of guest_path(), and returns where the node has that file: in the working folder
// if it was relative, and beyond the image's links. Without an image, that is the same path.
std::string place_on_node(const Launch& launch, const std::string& path);

// Returns a command that words_of() splits into these words.
std::string command_from(const std::vector<std::string>& words);

}  // namespace ballast::external
